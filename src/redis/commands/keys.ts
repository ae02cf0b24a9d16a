// Redis commands on keys of any type, such as DEL, EXPIRE, TTL, RENAME, COPY and OBJECT.

import { bytesEqual, emptyBytes } from "../../base/bytes.js";
import type { StepItem } from "../../model/atomic-operation.js";
import { ok, type Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  CommandError,
  integerOf,
  parseTtlMs,
  syntaxError,
  textOf,
  unsupported,
  upper,
} from "../types/args.js";
import type { List } from "../types/collection-access.js";
import { isPaged } from "../types/collections.js";
import type { Items } from "../types/items.js";
import { everyKey, itemCommands } from "./command.js";

const none = emptyBytes;

function count(predicate: (items: Items, key: Uint8Array) => boolean) {
  return (items: Items, [, ...keys]: Args): Reply =>
    keys.reduce((sum, key) => sum + (predicate(items, key) ? 1 : 0), 0);
}

const exists = count((items, key) => items.item(key) !== undefined);
const remove = count((items, key) => items.invalidate(key));

/** Whether the options let the new expiry replace the old one. */
function mayExpire(options: ReadonlySet<string>, ms: number, current: number): boolean {
  if (options.size === 0) return true;
  const isPersistent = current === Number.POSITIVE_INFINITY;
  if (options.has("NX")) return isPersistent;
  if (options.has("XX") && isPersistent) return false;
  if (options.has("GT")) return ms > current;
  return !options.has("LT") || ms < current;
}

const noOptions: ReadonlySet<string> = new Set();

/** @throws {CommandError} when options are unknown or conflict */
function expireOptions(args: Args): ReadonlySet<string> {
  if (args.length === 3) return noOptions;
  const options = new Set(args.slice(3).map(upper));
  const unknown = args.slice(3).find((one) => !["NX", "XX", "GT", "LT"].includes(upper(one)));
  if (unknown !== undefined) throw new CommandError(`ERR Unsupported option ${textOf(unknown)}`);
  if (options.has("NX") && options.size > 1) {
    throw new CommandError("ERR NX and XX, GT or LT options at the same time are not compatible");
  }
  if (options.has("GT") && options.has("LT")) {
    throw new CommandError("ERR GT and LT options at the same time are not compatible");
  }
  return options;
}

function expire(unitMs: 1 | 1000, isAbsolute: boolean) {
  const command = `${unitMs === 1 ? "p" : ""}expire${isAbsolute ? "at" : ""}`;
  return (items: Items, args: Args): Reply => {
    const [, key = none, time] = args;
    const options = expireOptions(args);
    const ms = parseTtlMs(time, { unitMs, isAbsolute, command, wall: items.wall });
    const current = items.ttlOf(key);
    // Like DEL: a load may be running, or a linked cluster may have the key.
    if (current === undefined && ms <= 0 && args.length === 3) items.invalidate(key);
    if (current === undefined || !mayExpire(options, ms, current)) return 0;
    items.expireIn(key, ms);
    return 1;
  };
}

/** @param read converts the remaining milliseconds to the reply */
function ttlHandler(read: (ms: number, wall: number) => number) {
  return (items: Items, [, key = none]: Args): Reply => {
    const ms = items.ttlOf(key);
    if (ms === undefined) return -2;
    return ms === Number.POSITIVE_INFINITY ? -1 : read(ms, items.wall);
  };
}

function rename(items: Items, from: Uint8Array, to: Uint8Array): boolean {
  if (items.item(from) === undefined) return false;
  items.rename(from, to);
  return true;
}

/** Whether COPY may replace its target. @throws {CacheError} when it names another database */
export function copyReplaces(args: Args): boolean {
  let replaces = false;
  for (let at = 3; at < args.length; at++) {
    const option = upper(args[at]);
    if (option === "REPLACE") replaces = true;
    else if (option === "DB" && at + 1 < args.length) {
      integerOf(args[++at]);
      throw unsupported("ERR COPY to another database is not supported by Holdfast");
    } else throw new CommandError(syntaxError);
  }
  return replaces;
}

function copy(items: Items, args: Args): Reply {
  const [, from = none, to = none] = args;
  const replaces = copyReplaces(args);
  if (bytesEqual(from, to)) {
    throw new CommandError("ERR source and destination objects are the same");
  }
  const item = items.item(from);
  if (item === undefined || (items.item(to) !== undefined && !replaces)) return 0;
  items.copy(from, to);
  return 1;
}

/** The element count and size up to which Redis uses a compact encoding. */
const smallBytes = 64;
const smallSizes = { hash: 512, set: 128, zset: 128 } as const;
const smallListBytes = 8192;
const largeEncodings = { hash: "hashtable", set: "hashtable", zset: "skiplist" } as const;

/** The encoding that Redis would use for a value. Tools depend on it. */
function encodingOf(items: Items, key: Uint8Array, item: StepItem): string {
  const kind = items.kind(key);
  if (kind === "string" || kind === "none") {
    if (isInteger(textOf(item.range(0, 21)))) return "int";
    return item.length <= 44 ? "embstr" : "raw";
  }
  if (kind === "stream") return "stream";
  if (kind === "list") {
    const isSmall = isPaged(item.value) ? isShort(items.list(key)) : item.length <= smallListBytes;
    return isSmall ? "listpack" : "quicklist";
  }
  if (sizeOf(items, key, kind) > smallSizes.hash) return largeEncodings[kind];
  const names = namesIn(items, key, kind);
  const isSmall = names.every((name) => name.length <= smallBytes);
  if (kind === "set" && names.length <= 512 && names.every(isInteger)) return "intset";
  const limit = smallSizes[kind] * (kind === "hash" ? 2 : 1);
  return isSmall && names.length <= limit ? "listpack" : largeEncodings[kind];
}

function isShort(list: List): boolean {
  let bytes = 0;
  for (const { length } of list.from(0, smallListBytes)) {
    bytes += length + 1;
    if (bytes > smallListBytes) return false;
  }
  return true;
}

function sizeOf(items: Items, key: Uint8Array, kind: "hash" | "set" | "zset"): number {
  if (kind === "hash") return items.hash(key).size;
  return kind === "set" ? items.members(key).size : items.scores(key).size;
}

function namesIn(items: Items, key: Uint8Array, kind: "hash" | "set" | "zset"): string[] {
  if (kind === "set") return [...items.work.all(items.members(key))];
  if (kind === "zset") return Array.from(items.work.all(items.scores(key)), ([member]) => member);
  return [...items.work.all(items.hash(key))].flatMap((field) => field.map(textOf));
}

function isInteger(text: string): boolean {
  return /^(?:0|-?[1-9]\d{0,18})$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text);
}

function object(items: Items, [, subcommand = none, key = none]: Args): Reply {
  const name = upper(subcommand);
  const item = items.item(key);
  if (item === undefined) return null;
  if (name === "ENCODING") return encodingOf(items, key, item);
  if (name === "FREQ") return item.frequency;
  if (name === "REFCOUNT") return 1;
  throw new CommandError(
    "ERR An LFU maxmemory policy is selected, idle time not tracked; use OBJECT FREQ instead",
  );
}

/** SAMPLES is validated but has no effect: the size is known exactly. */
function memoryUsage(items: Items, [, , key = none, ...options]: Args): Reply {
  for (let at = 0; at < options.length; at += 2) {
    const isSamples = upper(options[at]) === "SAMPLES" && at + 1 < options.length;
    if (!isSamples || integerOf(options[at + 1]) < 0) throw new CommandError(syntaxError);
  }
  return items.item(key)?.bytes ?? null;
}

const twoKeys = { first: 1, last: 2, step: 1 } as const;
const afterSubcommand = { first: 2, last: 2, step: 1 } as const;
const noSuchKey = "ERR no such key";

export const keyCommands = itemCommands("generic", {
  del: [
    -2,
    "Deletes keys.",
    { operation: "delete", writes: true, keys: everyKey, spread: "sum", run: remove },
  ],
  unlink: [
    -2,
    "Deletes keys.",
    { operation: "delete", writes: true, keys: everyKey, spread: "sum", run: remove },
  ],
  exists: [-2, "Counts the keys that exist.", { keys: everyKey, spread: "sum", run: exists }],
  touch: [
    -2,
    "Marks keys as used, and counts those that exist.",
    { touches: true, keys: everyKey, spread: "sum", run: exists },
  ],
  type: [
    2,
    "Returns the type of a value.",
    { touches: false, run: (items, [, key = none]) => ({ kind: "status", text: items.kind(key) }) },
  ],
  expire: [-3, "Sets the TTL of a key in seconds.", { writes: true, run: expire(1000, false) }],
  pexpire: [-3, "Sets the TTL of a key in milliseconds.", { writes: true, run: expire(1, false) }],
  expireat: [
    -3,
    "Sets the expiry of a key as Unix time in seconds.",
    { writes: true, run: expire(1000, true) },
  ],
  pexpireat: [
    -3,
    "Sets the expiry of a key as Unix time in milliseconds.",
    { writes: true, run: expire(1, true) },
  ],
  persist: [
    2,
    "Removes the TTL of a key.",
    {
      writes: true,
      run: (items, [, key = none]) => {
        const hasTtl = Number.isFinite(items.ttlOf(key) ?? Number.NaN);
        return hasTtl && items.expireIn(key, "none") ? 1 : 0;
      },
    },
  ],
  ttl: [
    2,
    "Returns the TTL of a key in seconds.",
    { touches: false, run: ttlHandler((ms) => Math.round(ms / 1000)) },
  ],
  pttl: [
    2,
    "Returns the TTL of a key in milliseconds.",
    { touches: false, run: ttlHandler((ms) => Math.ceil(ms)) },
  ],
  expiretime: [
    2,
    "Returns the expiry of a key as Unix time in seconds.",
    { touches: false, run: ttlHandler((ms, wall) => Math.round((wall + ms) / 1000)) },
  ],
  pexpiretime: [
    2,
    "Returns the expiry of a key as Unix time in milliseconds.",
    { touches: false, run: ttlHandler((ms, wall) => Math.round(wall + ms)) },
  ],
  rename: [
    3,
    "Renames a key.",
    {
      writes: true,
      keys: twoKeys,
      run: (items, [, from = none, to = none]) => {
        if (!rename(items, from, to)) throw new CommandError(noSuchKey);
        return ok;
      },
    },
  ],
  renamenx: [
    3,
    "Renames a key if the new key does not exist.",
    {
      writes: true,
      keys: twoKeys,
      run: (items, [, from = none, to = none]) => {
        if (items.item(from) === undefined) throw new CommandError(noSuchKey);
        if (items.item(to) !== undefined) return 0;
        return rename(items, from, to) ? 1 : 0;
      },
    },
  ],
  copy: [-3, "Copies a value.", { writes: true, keys: twoKeys, run: copy, precheck: copyReplaces }],
  object: [
    -2,
    "Returns the encoding (ENCODING) or access frequency (FREQ) of a value.",
    {
      keys: afterSubcommand,
      parts: { encoding: 3, freq: 3, idletime: 3, refcount: 3 },
      touches: false,
      run: object,
    },
  ],
  memory: [
    -2,
    "Returns the bytes that a key uses (MEMORY USAGE).",
    {
      keys: afterSubcommand,
      parts: { usage: -3 },
      touches: false,
      run: memoryUsage,
    },
  ],
});
