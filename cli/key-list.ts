// Lists of keys, as `keys` writes them and `invalidate` and `delete` read them. A list is validated
// completely before its first key is used. Messages name lines, since keys may be secret.

import type { Command } from "commander";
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
      "format of --keys-from: lines (literal; the default), or json as `keys` writes it",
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
  const keys = new Map<string, Key>();
  for (const path of new Set(keysFrom)) {
    const lines = (await readText(context.terminal, path)).split(/\r*\n|\r/);
    const placeOf = (at: number): string => `line ${at + 1} of ${path === "-" ? "stdin" : path}`;
    for (const [at, line] of lines.entries()) {
      if (!isBlank(line) && !keys.has(line))
        keys.set(line, parseLine(line, keyFormat, placeOf(at)));
    }
  }
  return [...keys.values()];
}

function isBlank(line: string): boolean {
  return line.trim() === "";
}

function parseLine(line: string, format: KeyFormat | undefined, place: string): Key {
  // Such space is usually unintended, and the intended key would silently stay.
  if (format === undefined && line !== line.trim()) {
    const fix = "remove it, or pass --key-format lines if it is part of the key";
    throw new UsageError(`${place} begins or ends with white space; ${fix}`);
  }
  const key = format === "json" ? parseJsonKey(line.trim()) : line;
  if (key === undefined) {
    const expected = 'a JSON string, or {"key": "…", "encoding": "utf8" or "base64"}';
    throw new UsageError(`${place} is not a key: expected ${expected}`);
  }
  const bytes = Buffer.byteLength(key);
  if (bytes > 0 && bytes <= limits.keyBytesMax) return key;
  throw new UsageError(`${place} has a key of ${bytes} bytes; expected 1 to ${limits.keyBytesMax}`);
}

function parseJsonKey(line: string): Key | undefined {
  let parsed: string | { key?: unknown; encoding?: unknown } | null;
  try {
    parsed = JSON.parse(line);
  } catch {
    return undefined;
  }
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

/** @throws {UsageError} if the format cannot represent the key */
export function keyLine(key: Key, format: KeyFormat): string {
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
