// Redis string and counter commands, such as GET, SET, INCR and MGET.

import { bytesEqual, emptyBytes, utf8 } from "../../base/bytes.js";
import { ok, type Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bigintOf,
  CommandError,
  integerOf,
  parseTtlMs,
  requireLength,
  syntaxError,
  type TimeFormat,
  textOf,
  unsupported,
  upper,
  wrongArity,
} from "../types/args.js";
import { decimalLengthMax, decimalOf, sumText } from "../types/decimals.js";
import { boundedTtl, type Items, type Ttl } from "../types/items.js";
import { everyKey, type ItemCommand, itemCommands } from "./command.js";

const none = emptyBytes;
const infinityError = "ERR increment would produce NaN or Infinity";
const pairs = { first: 1, last: -1, step: 2 } as const;

/** IFEQ or IFNE, with its argument. */
type Comparison = { readonly isEqual: boolean; readonly value: Uint8Array };

/** The options of SET, in any order. */
export type SetOptions = {
  readonly condition: "NX" | "XX" | Comparison | undefined;
  readonly returnsOld: boolean;
  /** A number is in milliseconds from now; 0 or less means already expired. */
  readonly ttl: Ttl;
  readonly tags: readonly string[];
};

type Unit = Pick<TimeFormat, "unitMs" | "isAbsolute">;
const seconds: Unit = { unitMs: 1000, isAbsolute: false };
const milliseconds: Unit = { unitMs: 1, isAbsolute: false };
const units: Readonly<Record<string, Unit>> = {
  EX: seconds,
  PX: milliseconds,
  EXAT: { unitMs: 1000, isAbsolute: true },
  PXAT: { unitMs: 1, isAbsolute: true },
};

/** Milliseconds from now. @throws {CommandError} when the time is invalid */
function parseTtl(
  arg: Uint8Array | undefined,
  { unitMs, isAbsolute }: Unit,
  command: string,
  wall: number,
): number {
  const ms = parseTtlMs(arg, { unitMs, isAbsolute, command, wall });
  if (integerOf(arg) > 0) return ms;
  throw new CommandError(`ERR invalid expire time in '${command}' command`);
}

/**
 * Parses the condition at an index; undefined if there is none or it conflicts with an earlier one.
 */
function parseCondition(
  args: Args,
  at: number,
  earlier: SetOptions["condition"],
): SetOptions["condition"] {
  const [option, value] = [upper(args[at]), args[at + 1]];
  if (option === "NX" || option === "XX")
    return (earlier ?? option) === option ? option : undefined;
  if ((option !== "IFEQ" && option !== "IFNE") || value === undefined) return undefined;
  const isEqual = option === "IFEQ";
  const isCompatible =
    earlier === undefined || (typeof earlier === "object" && earlier.isEqual === isEqual);
  return isCompatible ? { isEqual, value } : undefined;
}

/**
 * Whether a SET condition is met. @throws {CommandError} when the compared value is not a string
 */
function isConditionMet(
  items: Items,
  key: Uint8Array,
  condition: SetOptions["condition"],
): boolean {
  if (condition === undefined) return true;
  if (typeof condition === "string")
    return (items.item(key) === undefined) === (condition === "NX");
  const { value, isEqual } = condition;
  const isSameLength = items.textLength(key) === value.length;
  return (isSameLength && bytesEqual(items.text(key) ?? none, value)) === isEqual;
}

/**
 * @param from the index of the first option
 * @throws {CommandError} when the options are malformed or conflict
 */
export function setOptions(args: Args, wall: number, from = 3, name = "set"): SetOptions {
  let condition: SetOptions["condition"];
  let returnsOld = false;
  let keepsTtl = false;
  let time: { readonly arg: Uint8Array | undefined; readonly unit: Unit } | undefined;
  let tags: string[] = [];
  for (let at = from; at < args.length; at++) {
    const option = upper(args[at]);
    const hasNext = at + 1 < args.length;
    const unit = units[option];
    const given = unit === undefined ? parseCondition(args, at, condition) : undefined;
    if (given !== undefined) {
      condition = given;
      if (typeof given === "object") at++;
    } else if (option === "GET") returnsOld = true;
    else if (option === "KEEPTTL" && time === undefined) keepsTtl = true;
    else if (unit !== undefined && !keepsTtl && time === undefined && hasNext) {
      time = { arg: args[++at], unit };
    } else if (option === "TAGS" && hasNext && upper(args[0]) === "HOLDFAST.SET") {
      tags = args.slice(at + 1).map((arg) => Buffer.from(arg).toString("utf8"));
      break;
    } else throw new CommandError(syntaxError);
  }
  // An invalid option is reported before an invalid time.
  const ttl = time && parseTtl(time.arg, time.unit, name, wall);
  return { condition, returnsOld, ttl: ttl ?? (keepsTtl ? "keep" : "default"), tags };
}

/** SET, and HOLDFAST.SET with tags. */
export function set(items: Items, args: Args): Reply {
  const [, key = none, value = none] = args;
  const { condition, returnsOld, ttl, tags } = setOptions(args, items.wall);
  const old = returnsOld ? (items.text(key) ?? null) : null;
  if (!isConditionMet(items, key, condition)) return old;
  store(items, key, value, ttl, tags);
  return returnsOld ? old : ok;
}

function store(
  items: Items,
  key: Uint8Array,
  value: Uint8Array,
  ttl: Ttl,
  tags: SetOptions["tags"],
): void {
  if (typeof ttl === "number" && ttl <= 0) items.invalidate(key);
  else items.put(key, value, typeof ttl === "number" ? boundedTtl(ttl) : ttl, tags);
}

function msetex(items: Items, args: Args): Reply {
  const invalid = "ERR invalid numkeys value";
  const count = Number(bigintOf(args[1], invalid));
  if (count < 1 || count >= 2 ** 31) throw new CommandError(invalid);
  const end = 2 + 2 * count;
  if (end > args.length) throw new CommandError("ERR wrong number of key-value pairs");
  const { condition, returnsOld, ttl, tags } = setOptions(args, items.wall, end, "msetex");
  if (returnsOld || typeof condition === "object") throw new CommandError(syntaxError);
  for (let at = 2; at < end; at += 2)
    if (!isConditionMet(items, args[at] ?? none, condition)) return 0;
  for (let at = 2; at < end; at += 2)
    store(items, args[at] ?? none, args[at + 1] ?? none, ttl, tags);
  return 1;
}

function delex(items: Items, args: Args): Reply {
  const [, key = none] = args;
  if (args.length !== 2 && args.length !== 4) throw new CommandError(wrongArity("delex"));
  if (args.length === 2) return items.invalidate(key) ? 1 : 0;
  const kind = items.kind(key);
  if (kind === "none") return 0;
  if (kind !== "string") {
    throw new CommandError("ERR Key should be of string type if conditions are specified");
  }
  if (/^IFD(?:EQ|NE)$/.test(upper(args[2]))) {
    throw unsupported("ERR digests are not supported by Holdfast: use IFEQ or IFNE");
  }
  const condition = parseCondition(args, 2, undefined);
  if (typeof condition !== "object") {
    throw new CommandError("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  }
  return isConditionMet(items, key, condition) && items.invalidate(key) ? 1 : 0;
}

function setWithTtl(unit: Unit, command: string) {
  return (items: Items, [, key = none, time, value = none]: Args): Reply => {
    const ms = parseTtl(time, unit, command, items.wall);
    items.put(key, value, boundedTtl(ms));
    return ok;
  };
}

/** The text of a number. A longer string is cut, but stays too long for one. */
function numberText(items: Items, key: Uint8Array): Uint8Array | undefined {
  const isLong = (items.textLength(key) ?? 0) > decimalLengthMax;
  return isLong ? items.textRange(key, 0, decimalLengthMax + 1) : items.text(key);
}

function add(items: Items, key: Uint8Array, delta: bigint): Reply {
  const current = numberText(items, key);
  const result = (current === undefined ? 0n : bigintOf(current)) + delta;
  if (BigInt.asIntN(64, result) !== result) {
    throw new CommandError("ERR increment or decrement would overflow");
  }
  items.put(key, utf8(String(result)), "keep");
  return result;
}

function getex(items: Items, args: Args): Reply {
  const [, key = none] = args;
  let persists = false;
  let time: { readonly arg: Uint8Array | undefined; readonly unit: Unit } | undefined;
  for (let at = 2; at < args.length; at++) {
    const option = upper(args[at]);
    const unit = units[option];
    if (option === "PERSIST" && time === undefined) persists = true;
    else if (unit !== undefined && !persists && time === undefined && at + 1 < args.length) {
      time = { arg: args[++at], unit };
    } else throw new CommandError(syntaxError);
  }
  const value = items.text(key);
  if (value === undefined) return null;
  if (persists) items.expireIn(key, "none");
  if (time !== undefined) {
    items.expireIn(key, parseTtl(time.arg, time.unit, "getex", items.wall));
  }
  return value;
}

/** The bounds of the part from `start` to `end`, inclusive; negative indexes count from the end. */
function boundsOf(length: number, start: number, end: number): [start: number, end: number] {
  if (start < 0 && end < 0 && start > end) return [0, 0];
  const fromStart = (at: number) => (at < 0 ? Math.max(0, length + at) : at);
  return [fromStart(start), fromStart(end) + 1];
}

export function rangeOf(value: Uint8Array, start: number, end: number): Uint8Array {
  return value.subarray(...boundsOf(value.length, start, end));
}

const getrange: ItemCommand["run"] = (items, [, key = none, start, end]) => {
  const [from, to] = [integerOf(start), integerOf(end)];
  return items.textRange(key, ...boundsOf(items.textLength(key) ?? 0, from, to));
};

function setrange(items: Items, [, key = none, at, part = none]: Args): Reply {
  const offset = integerOf(at);
  if (offset < 0) throw new CommandError("ERR offset is out of range");
  const length = items.textLength(key) ?? 0;
  if (part.length === 0) return length;
  requireLength(
    offset + part.length,
    "ERR string exceeds maximum allowed size (proto-max-bulk-len)",
  );
  items.editText(key, [{ at: offset, bytes: part }]);
  return Math.max(length, offset + part.length);
}

function putPairs(items: Items, args: Args): void {
  for (let at = 1; at < args.length; at += 2) {
    items.put(args[at] ?? none, args[at + 1] ?? none, "default");
  }
}

function requirePairs(args: Args): void {
  if (args.length % 2 === 1) return;
  throw new CommandError(wrongArity(textOf(args[0] ?? none).toLowerCase()));
}

export const stringCommands = itemCommands("string", {
  get: [
    2,
    "Returns a string.",
    { operation: "get", run: (items, [, key = none]) => items.text(key) ?? null },
  ],
  set: [
    -3,
    "Sets a string, with an optional condition and TTL.",
    { operation: "set", writes: true, run: set },
  ],
  setnx: [
    3,
    "Sets a string if the key does not exist.",
    {
      writes: true,
      run: (items, [, key = none, value = none]) => {
        if (items.item(key) !== undefined) return 0;
        items.put(key, value, "default");
        return 1;
      },
    },
  ],
  setex: [
    4,
    "Sets a string with a TTL in seconds.",
    { writes: true, run: setWithTtl(seconds, "setex") },
  ],
  psetex: [
    4,
    "Sets a string with a TTL in milliseconds.",
    { writes: true, run: setWithTtl(milliseconds, "psetex") },
  ],
  getset: [
    3,
    "Sets a string and returns the previous value.",
    {
      reads: true,
      writes: true,
      run: (items, [, key = none, value = none]) => {
        const old = items.text(key) ?? null;
        items.put(key, value, "default");
        return old;
      },
    },
  ],
  getdel: [
    2,
    "Returns a string and deletes it.",
    {
      reads: true,
      writes: true,
      run: (items, [, key = none]) => {
        const value = items.text(key) ?? null;
        items.invalidate(key);
        return value;
      },
    },
  ],
  delex: [
    -2,
    "Deletes a key, optionally only if its value equals or differs from a given one.",
    { writes: true, run: delex },
  ],
  delifeq: [
    3,
    "Deletes a string if it equals the given value.",
    {
      writes: true,
      run: (items, [, key = none, value = none]) =>
        isConditionMet(items, key, { isEqual: true, value }) && items.invalidate(key) ? 1 : 0,
    },
  ],
  getex: [
    -2,
    "Returns a string and changes its time to live.",
    { reads: true, writes: true, run: getex },
  ],
  append: [
    3,
    "Appends to a string.",
    {
      writes: true,
      run: (items, [, key = none, part = none]) => {
        const at = items.textLength(key) ?? 0;
        items.editText(key, [{ at, bytes: part }]);
        return at + part.length;
      },
    },
  ],
  strlen: [
    2,
    "Returns the length of a string.",
    { run: (items, [, key = none]) => items.textLength(key) ?? 0 },
  ],
  getrange: [4, "Returns a substring.", { run: getrange }],
  substr: [4, "Returns a substring; an older name of GETRANGE.", { run: getrange }],
  setrange: [4, "Overwrites a part of a string.", { writes: true, run: setrange }],
  incr: [
    2,
    "Increments an integer by one.",
    { operation: "increment", writes: true, run: (items, [, key = none]) => add(items, key, 1n) },
  ],
  decr: [
    2,
    "Decrements an integer by one.",
    { operation: "increment", writes: true, run: (items, [, key = none]) => add(items, key, -1n) },
  ],
  incrby: [
    3,
    "Increments an integer.",
    {
      operation: "increment",
      writes: true,
      run: (items, [, key = none, by]) => add(items, key, bigintOf(by)),
    },
  ],
  decrby: [
    3,
    "Decrements an integer.",
    {
      operation: "increment",
      writes: true,
      run: (items, [, key = none, by]) => {
        const delta = -bigintOf(by);
        if (BigInt.asIntN(64, delta) !== delta) {
          throw new CommandError("ERR decrement would overflow");
        }
        return add(items, key, delta);
      },
    },
  ],
  incrbyfloat: [
    3,
    "Increments a floating-point number.",
    {
      writes: true,
      run: (items, [, key = none, by]) => {
        const floatError = "ERR value is not a valid float";
        const current = numberText(items, key);
        const old = current === undefined ? 0n : decimalOf(current, floatError);
        const sum = sumText(old, decimalOf(by, floatError), infinityError);
        const text = utf8(sum);
        items.put(key, text, "keep");
        return text;
      },
    },
  ],
  mget: [
    -2,
    "Returns several strings; null for each that is missing.",
    {
      keys: everyKey,
      spread: "list",
      run: (items, [, ...keys]) =>
        keys.map((key) => (items.kind(key) === "string" ? (items.text(key) ?? null) : null)),
    },
  ],
  mset: [
    -3,
    "Sets several strings.",
    {
      writes: true,
      keys: pairs,
      spread: "ok",
      run: (items, args) => {
        requirePairs(args);
        putPairs(items, args);
        return ok;
      },
    },
  ],
  msetex: [
    -4,
    "Sets several strings in one slot, with an optional condition and TTL.",
    { writes: true, keys: { count: 1, step: 2 }, run: msetex },
  ],
  msetnx: [
    -3,
    "Sets several strings in one slot if none of the keys exists.",
    {
      writes: true,
      keys: pairs,
      run: (items, args) => {
        requirePairs(args);
        const anyExists = args.some((key, at) => at % 2 === 1 && items.item(key) !== undefined);
        if (!anyExists) putPairs(items, args);
        return anyExists ? 0 : 1;
      },
    },
  ],
});
