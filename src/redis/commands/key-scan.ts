// Parses SCAN's arguments, and implements SCAN and KEYS for scripts in a single-slot database.
// Outside scripts they cover all shards; see api/resp/keyspace.ts.

import { emptyBytes } from "../../base/bytes.js";
import { limits } from "../../model/limits.js";
import type { Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bytesOf,
  CommandError,
  integerOf,
  syntaxError,
  textOf,
  upper,
} from "../types/args.js";
import type { ValueKind } from "../types/collections.js";
import type { Items } from "../types/items.js";

export type ScanOptions = {
  readonly cursor: number;
  readonly count: number;
  /** Empty means every key. */
  readonly pattern: Uint8Array;
  readonly kind: ValueKind | undefined;
  /** Upstash's WITHTYPE: each key is followed by its type. */
  readonly hasTypes: boolean;
};

/** The minimum number of items that a call examines, to amortize its cost. */
const visitsMin = 64;

/** @throws {CommandError} when the arguments of a SCAN are malformed */
export function scanOptions(args: Args): ScanOptions {
  const text = textOf(args[1] ?? emptyBytes);
  const cursor = Number(text);
  if (!/^\d{1,16}$/.test(text) || !Number.isSafeInteger(cursor)) {
    throw new CommandError("ERR invalid cursor");
  }
  let [count, pattern, hasTypes]: [number, Uint8Array, boolean] = [10, emptyBytes, false];
  let kind: ValueKind | undefined;
  for (let at = 2; at < args.length; at++) {
    const option = upper(args[at]);
    if (option === "WITHTYPE") {
      hasTypes = true;
      continue;
    }
    const value = args[++at];
    if (value === undefined) throw new CommandError(syntaxError);
    if (option === "MATCH") pattern = value;
    else if (option === "COUNT") count = integerOf(value);
    else if (option === "TYPE") kind = textOf(value).toLowerCase() as ValueKind;
    else throw new CommandError(syntaxError);
  }
  if (count < 1) throw new CommandError(syntaxError);
  return { cursor, count, pattern, kind, hasTypes };
}

/** The matching keys among about `count` items, and the next cursor. */
function keysFrom(
  items: Items,
  { cursor: from, count, pattern }: Pick<ScanOptions, "cursor" | "count" | "pattern">,
): [cursor: number, keys: Uint8Array[]] {
  const keys: Uint8Array[] = [];
  let [cursor, left] = [from, Math.max(count, visitsMin)];
  do {
    const visits = Math.min(left, limits.scanVisitsMax);
    const page = items.keys(cursor, visits, pattern);
    for (const key of page.keys) keys.push(key);
    cursor = page.cursor;
    left -= visits;
  } while (cursor !== 0 && left > 0);
  return [cursor, keys];
}

/** @throws {CommandError} when the arguments are malformed */
export function scanKeys(items: Items, args: Args): Reply {
  const { kind, hasTypes, ...options } = scanOptions(args);
  const pattern = options.pattern.length === 0 ? bytesOf("*") : options.pattern;
  const [cursor, found] = keysFrom(items, { ...options, pattern });
  const keys = kind === undefined ? found : found.filter((key) => items.kind(key) === kind);
  return [String(cursor), hasTypes ? keys.flatMap((key) => [key, items.kind(key)]) : keys];
}

export function allKeys(items: Items, [, pattern = emptyBytes]: Args): Reply {
  return keysFrom(items, { cursor: 0, count: Number.POSITIVE_INFINITY, pattern })[1];
}
