// The flags of every `holdfast` command, as tables that commander parses and prints. Usage errors
// are reported in one line.

import { Command, CommanderError, type Option } from "commander";
import { redactUrl } from "../../base/redaction.js";
import { DataDirectoryError } from "../../platform/data-directory-error.js";

/** A bad flag, file or value. The message is shown to the user verbatim. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** The exit code when a program cannot start: 2 if a flag, file or directory is wrong. */
export function startupExitCode(error: unknown): 1 | 2 {
  if (error instanceof UsageError) return 2;
  return error instanceof DataDirectoryError && error.problem === "unusable" ? 2 : 1;
}

export type FlagSpec = {
  /** The placeholder for its value; undefined means the flag takes no value. */
  readonly value?: string | undefined;
  readonly help: string;
  /** Shown in the help. The caller applies it, because a file may give the value instead. */
  readonly default?: string;
};

/** Flags by name, without the dashes. */
export type FlagSpecs = Readonly<Record<string, FlagSpec>>;

/** The flags given, with their values; "" for flags without one. */
export type Flags = ReadonlyMap<string, string>;

export const helpFlag: FlagSpec = { help: "show this help and exit" };

export function flagDescription(spec: FlagSpec): string {
  return spec.default === undefined ? spec.help : `${spec.help} (default: ${spec.default})`;
}

function commandOf(specs: FlagSpecs): Command {
  const command = new Command("holdfast").helpOption(false).allowExcessArguments().exitOverride();
  for (const [name, spec] of Object.entries(specs)) {
    command.option(`--${name}${spec.value ? ` <${spec.value}>` : ""}`, flagDescription(spec));
  }
  return command.configureOutput({ outputError: () => undefined });
}

/** @throws {UsageError} on unknown or repeated flags, missing values and positional arguments */
export function parseFlags(args: readonly string[], specs: FlagSpecs): Flags {
  const flags = new Map<string, string>();
  const command = commandOf(specs);
  for (const [name, spec] of Object.entries(specs)) {
    command.on(`option:${name}`, (value?: string) => {
      if (flags.has(name)) throw new UsageError(`--${name} is given twice`);
      // After an unset shell variable, commander would take the next flag for the value.
      const isNextFlag = value?.startsWith("--") && !args.includes(`--${name}=${value}`);
      if (value === "" || isNextFlag)
        throw new UsageError(`--${name} requires a value: ${spec.value}`);
      flags.set(name, value ?? "");
    });
  }
  try {
    command.parse(args, { from: "user" });
  } catch (error) {
    throw error instanceof CommanderError ? usageErrorOf(error, specs) : error;
  }
  const [extra] = command.args;
  if (extra === undefined) return flags;
  throw new UsageError(`unexpected argument "${redactUrl(extra)}"; see --help`);
}

function usageErrorOf({ message }: CommanderError, specs: FlagSpecs): UsageError {
  const name = /'--([^=']+)=/.exec(message)?.[1] ?? "";
  if (Object.hasOwn(specs, name)) return new UsageError(`--${name} takes no value`);
  // The value of an unknown flag may be a secret.
  const line = message.replace(/^error: /, "").replace(/^(unknown[^=]*)=.*'/s, "$1'");
  return new UsageError(`${line.replaceAll("\n", " ")}; see --help`);
}

/** @param usage what follows `holdfast` on the command line, without the options */
export function helpText(usage: string, summary: string, specs: FlagSpecs): string {
  const optionTerm = ({ flags }: Option): string => flags.replace(/[<>]/g, "");
  return commandOf(specs)
    .usage(`${usage} [options]`.trim())
    .description(summary)
    .configureHelp({ optionTerm, helpWidth: process.stdout.columns || 120 })
    .helpInformation();
}

/** @throws {UsageError} when the text is not an integer in the range */
export function integerFlag(name: string, text: string, low: number, high: number): number {
  const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= low && value <= high) return value;
  throw new UsageError(`${name} is "${text}"; it must be an integer from ${low} to ${high}`);
}
