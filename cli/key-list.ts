// Lists of keys, as `keys` writes them and `invalidate` and `delete` read them. A list is validated
// completely before its first key is used. Messages name lines, since keys may be secret.

import type { Command } from "commander";
import { isKeysOutput, keyName, namedKey } from "../src/model/key-name.js";
import { limits } from "../src/model/limits.js";
import type { Key } from "../src/sdk/index.js";
import type { Context } from "./context.js";
import { UsageError } from "./exit-code.js";
import { type KeyFileFlag, readKeys } from "./key-file.js";
import { jsonBytes } from "./output/json.js";
import { readText } from "./saved-file.js";
import { type Call, choiceOption, collect } from "./verb.js";

export const keyFormats = ["lines", "json"] as const;
export type KeyFormat = (typeof keyFormats)[number];

export type KeyListFlags = KeyFileFlag & {
  readonly keysFrom?: readonly string[];
  readonly keyFormat?: KeyFormat;
};

const batchBytesMax = 1024 * 1024;

export function withKeyListOptions(command: Command): Command {
  return command
    .option("--keys-from <file>", "read one key per line; `-` reads stdin (repeatable)", collect)
    .option(
      "--key-format <format>",
      "format of --keys-from, if not the plain output of `keys`: lines (literal), or json",
      choiceOption(keyFormats),
    );
}

/** The command's arguments, or the distinct keys of `--keys-from`. @throws {UsageError} */
export async function readKeyList(
  context: Context,
  { args, options }: Call<KeyListFlags>,
): Promise<readonly Key[]> {
  const { keysFrom, keyFormat, keyFile } = options;
  if (keysFrom === undefined) {
    if (keyFormat !== undefined) throw new UsageError("--key-format requires --keys-from");
    if (!keyFile && args.includes("-")) {
      context.note('cachectl: "-" is taken as a key; to read keys from stdin, use --keys-from -');
    }
    return readKeys(context, args, options);
  }
  if (args.length > 0 || keyFile) {
    throw new UsageError("--keys-from cannot be combined with key arguments or --key-file");
  }
  const keys = new Map<string, readonly Key[]>();
  for (const path of new Set(keysFrom)) {
    const lines = (await readText(context.terminal, path)).split(/\r*\n|\r/);
    const placeOf = (at: number): string => `line ${at + 1} of ${path === "-" ? "stdin" : path}`;
    for (const [at, line] of lines.entries()) {
      if (!isBlank(line) && !keys.has(line))
        keys.set(line, parseLine(line, keyFormat, placeOf(at)));
    }
  }
  return [...keys.values()].flat();
}

function isBlank(line: string): boolean {
  return line.trim() === "";
}

function parseLine(line: string, format: KeyFormat | undefined, place: string): Key[] {
  if (format === "json") return parseJsonLine(line, place).map((key) => checkedKey(key, place));
  if (format === "lines") return [checkedKey(line, place)];
  // Taken as a key, either kind of line would silently leave the intended key in place.
  if (line !== line.trim()) {
    const fix = "remove it, or pass --key-format lines if it is part of the key";
    throw new UsageError(`${place} begins or ends with white space; ${fix}`);
  }
  if (isKeysOutput(line)) {
    const fix = "pass --key-format json, or --key-format lines if it is the key itself";
    throw new UsageError(`${place} is JSON as \`keys\` writes it; ${fix}`);
  }
  return [checkedKey(namedKey(line), place)];
}

function checkedKey(key: Key, place: string): Key {
  const bytes = Buffer.byteLength(key);
  if (bytes > 0 && bytes <= limits.keyBytesMax) return key;
  throw new UsageError(`${place} has a key of ${bytes} bytes; expected 1 to ${limits.keyBytesMax}`);
}

type JsonKey = string | { key?: unknown; encoding?: unknown; keys?: unknown } | null;

/** One key, or all those of `keys --output json`. */
function parseJsonLine(line: string, place: string): Key[] {
  let parsed: JsonKey;
  try {
    parsed = JSON.parse(line.trim());
  } catch {
    parsed = null;
  }
  const list = typeof parsed === "object" ? parsed?.keys : undefined;
  const keys = (Array.isArray(list) ? list : [parsed]).map(parseJsonKey);
  if (keys.every((key) => key !== undefined)) return keys;
  const expected = 'a JSON string, or {"key": "…", "encoding": "utf8" or "base64"}';
  throw new UsageError(`${place} is not a key: expected ${expected}`);
}

function parseJsonKey(parsed: JsonKey): Key | undefined {
  const { key, encoding = "utf8" } = typeof parsed === "string" ? { key: parsed } : (parsed ?? {});
  if (typeof key !== "string" || (encoding !== "utf8" && encoding !== "base64")) return undefined;
  const bytes = Buffer.from(key, encoding);
  // Node.js silently repairs malformed text, which would name another key.
  if (bytes.toString(encoding) !== key) return undefined;
  return encoding === "utf8" ? key : bytes;
}

export function keyRecord(key: Key): { key: string; encoding: "utf8" | "base64" } {
  const { value, encoding } = jsonBytes(typeof key === "string" ? Buffer.from(key) : key);
  return { key: value, encoding };
}

/** The key as a user can pass it to the next command. */
export function nameOf(key: Key): string {
  return keyName(Buffer.from(key));
}

/** @throws {UsageError} if the format cannot represent the key */
export function keyLine(key: Key, format: KeyFormat | undefined): string {
  if (format === undefined) return nameOf(key);
  const record = keyRecord(key);
  if (format === "json") {
    // ASCII survives any terminal, and the pipes of Windows PowerShell.
    return JSON.stringify(record).replace(/[^ -~]/g, (unit) => {
      return `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
    });
  }
  const { key: text, encoding } = record;
  if (encoding === "utf8" && !isBlank(text) && !/\p{Cc}|^\ufeff/u.test(text)) return text;
  throw new UsageError("a key is binary, blank or has control characters; use --key-format json");
}

/** Changes the keys one batch at a time, so that each batch has the whole `--timeout`. */
export async function changeInBatches<Result>(
  context: Context,
  { what, keys, batchKeysMax }: { what: string; keys: readonly Key[]; batchKeysMax: number },
  change: (batch: readonly Key[]) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  let done = 0;
  const run = async (): Promise<void> => {
    while (done < keys.length && !context.isInterrupted) {
      let bytes = 0;
      const batch = keys.slice(done, done + batchKeysMax).filter((key, at) => {
        bytes += Buffer.byteLength(key);
        return at === 0 || bytes <= batchBytesMax;
      });
      results.push(await change(batch));
      done += batch.length;
    }
    if (done < keys.length) throw new Error("interrupted");
  };
  await context.change(what, run()).catch((error: unknown) => {
    if (done > 0) context.note(`cachectl: the first ${done} of ${keys.length} keys are done`);
    throw error;
  });
  return results;
}
