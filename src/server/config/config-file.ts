// Reads JSON configuration files, and rejects mistakes that JSON.parse accepts. Every error names
// the file, and the line if possible.

import { readFileSync } from "node:fs";
import { parse, type ValueNode } from "@humanwhocodes/momoa";
import { decodeTextFile } from "../../base/text-files.js";
import { UsageError } from "./flags.js";

/**
 * The fields of the JSON object in the file.
 * @throws {UsageError} when it cannot be read, is not an object, or repeats a field
 */
export function readConfigObject(path: string): Readonly<Record<string, unknown>> {
  const value = readJsonFile(path);
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    return value as Readonly<Record<string, unknown>>;
  }
  throw new UsageError(`${path} must contain a JSON object`);
}

/** @throws {UsageError} when the file is not readable JSON, or an object repeats a field */
export function readJsonFile(path: string): unknown {
  const text = readText(path);
  if (text.trim() === "") throw new UsageError(`cannot read ${path}: it is empty`);
  const { body, value } = parseJson(text, path);
  const repeated = findDuplicateKey(body);
  if (repeated !== undefined) {
    const { name, lines } = repeated;
    throw new UsageError(`${path}: "${name}" is given twice, in lines ${lines.join(" and ")}`);
  }
  return value;
}

function readText(path: string): string {
  try {
    return decodeTextFile(readFileSync(path));
  } catch (error) {
    throw new UsageError(`cannot read ${path}: ${messageOf(error)}`);
  }
}

/**
 * Parses the text into a syntax tree, for line numbers, and a value. Both parsers must accept it.
 */
function parseJson(text: string, path: string): { body: ValueNode; value: unknown } {
  try {
    return { body: parse(text).body, value: JSON.parse(text) };
  } catch (error) {
    throw new UsageError(
      `cannot read ${path}: it is not valid JSON; ${describeSyntaxError(text, error)}`,
    );
  }
}

/** Describes a syntax error and its location. */
function describeSyntaxError(text: string, error: unknown): string {
  const { line, offset } = error as { readonly line?: number; readonly offset?: number };
  if (/end of input/i.test(messageOf(error))) return "unexpected end of file";
  if (line === undefined || offset === undefined) return messageOf(error);
  return `line ${line} has an unexpected ${[...text.slice(offset, offset + 2)][0]}`;
}

/** The first repeated name in one object. JSON.parse silently ignores all but the last. */
function findDuplicateKey(value: ValueNode): { name: string; lines: number[] } | undefined {
  if (value.type === "Array") return firstOf(value.elements, (one) => findDuplicateKey(one.value));
  if (value.type !== "Object") return undefined;
  const lines = new Map<string, number>();
  return firstOf(value.members, (member) => {
    const name = member.name.type === "String" ? member.name.value : member.name.name;
    const { line } = member.loc.start;
    const before = lines.get(name);
    if (before !== undefined) return { name, lines: [before, line] };
    lines.set(name, line);
    return findDuplicateKey(member.value);
  });
}

function firstOf<T, U>(items: readonly T[], find: (item: T) => U | undefined): U | undefined {
  for (const item of items) {
    const inner = find(item);
    if (inner !== undefined) return inner;
  }
  return undefined;
}

function messageOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).split("\n", 1)[0] ?? "";
}
