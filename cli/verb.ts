// The type of a `cachectl` command handler (a "verb"), and shared argument and option parsers. A
// parse error ends the command with a one-line message and exit code 2.

import type { Command } from "commander";
import { InvalidArgumentError, Option } from "commander";
import { limits } from "../src/model/limits.js";
import { findChoice } from "../src/model/namespace-schema.js";
import {
  durationProblem,
  parseDuration,
  parseDurationWithUnit,
  parseSize,
} from "../src/model/quantity.js";
import type { Context } from "./context.js";
import { type ExitCode, UsageError } from "./exit-code.js";

/** The positional arguments and options of an invocation. */
export type Call<Options> = { readonly args: readonly string[]; readonly options: Options };

export type Verb<Options> = (context: Context, call: Call<Options>) => Promise<ExitCode>;

/** Registers a function as a command's action. */
export type RegisterVerb = <Options>(
  command: Command,
  verb: Verb<Options>,
  traits?: {
    /** Whether it accepts `--namespace`. */
    readonly namespace?: boolean;
    /** Replaces exit code 1 for errors, if the command uses that code for a result. */
    readonly failureCode?: ExitCode;
  },
) => void;

/** A positive duration such as 10m, in milliseconds. */
export function durationOption(text: string): number {
  const ms = parseDurationWithUnit(text);
  if (ms !== parseDuration(text)) throw new InvalidArgumentError(`${durationProblem(text)}.`);
  if (ms !== undefined && ms >= 1 && ms <= limits.ttlMsMax) return ms;
  throw new InvalidArgumentError("Expected a positive duration such as 500ms, 10s or 2h.");
}

/** A size such as 64kb, in bytes. */
export function sizeOption(text: string): number {
  const bytes = parseSize(text);
  if (bytes !== undefined) return bytes;
  throw new InvalidArgumentError("Expected a size such as 100, 64kb or 1mb.");
}

/** A parser of integers within bounds. */
export function integerOption(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`);
  };
}

/** Creates a parser for an enumerated option. */
export function choiceOption<Choice extends string>(
  choices: readonly Choice[],
): (text: string) => Choice {
  return (text) => {
    const choice = findChoice(choices, text);
    if (choice !== undefined) return choice;
    throw new InvalidArgumentError(`Expected one of ${choices.join(", ")}.`);
  };
}

/** Collects an option that may be given more than once. */
export function collect(text: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), text];
}

/** Parses a shard ID. @throws {UsageError} if it is invalid */
export function shardArgument(text: string | undefined): number {
  if (text !== undefined && /^\d{1,5}$/.test(text) && Number(text) < limits.shardsMax) {
    return Number(text);
  }
  throw new UsageError(`invalid shard ID "${text ?? ""}": expected 0 to ${limits.shardsMax - 1}`);
}

/** Parses an operation ID. @throws {UsageError} if it is invalid */
export function operationArgument(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new UsageError(`invalid operation ID "${text}": expected a positive integer`);
}

/** A required argument, which commander has checked. */
export function argument(call: Call<unknown>, index: number): string {
  return call.args[index] ?? "";
}

/** Accepts `--wait` on a command that waits anyway, since other commands need it. */
export function withDefaultWait(command: Command): Command {
  const wait = new Option("--wait", "wait for completion (the default)");
  return command.addOption(wait.conflicts("detach"));
}
