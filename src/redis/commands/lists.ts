// Redis list commands. The blocking variants are in blocking.ts.

import { bytesEqual, emptyBytes } from "../../base/bytes.js";
import { ok, type Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bigintOf,
  CommandError,
  integerOf,
  syntaxError,
  upper,
  wrongArity,
} from "../types/args.js";
import type { List, ListEnd } from "../types/collection-access.js";
import { indexRange } from "../types/collections.js";
import type { Items } from "../types/items.js";
import { SmallList } from "../types/small-collections.js";
import { type ItemCommand, itemCommands, removalCommand } from "./command.js";
import { keysAfterCount } from "./several-keys.js";

const none = emptyBytes;
const notPositive = "ERR value is out of range, must be positive";
/** Advice for when a list is too large for one command. */
const splitHint = "read it in parts with LRANGE";

function push(end: ListEnd, needsList: boolean): ItemCommand["run"] {
  return (items, args) => {
    const key = args[1] ?? none;
    const list = items.list(key);
    if (needsList && list.size === 0) return 0;
    list.push(end, args.slice(2));
    items.putList(key, list);
    return list.size;
  };
}

function pop(end: ListEnd): ItemCommand["run"] {
  return (items, args) => {
    const [, key = none, requested] = args;
    if (args.length > 3) throw new CommandError(wrongArity(end === "LEFT" ? "lpop" : "rpop"));
    const count = requested === undefined ? 1 : Number(bigintOf(requested, notPositive));
    if (count < 0) throw new CommandError(notPositive);
    const list = items.list(key);
    if (list.size === 0) return requested === undefined ? null : { kind: "null-array" };
    items.work.spend(Math.min(count, list.size), splitHint);
    const elements = list.take(end, count);
    if (elements.length > 0) items.putList(key, list);
    return requested === undefined ? (elements[0] ?? null) : elements;
  };
}

function parseEnd(arg: Uint8Array | undefined): ListEnd {
  const end = upper(arg);
  if (end === "LEFT" || end === "RIGHT") return end;
  throw new CommandError(syntaxError);
}

function popFirst(items: Items, args: Args): Reply {
  const { keys, rest } = keysAfterCount(args, 1);
  const [end, option, given] = rest;
  const from = parseEnd(end);
  if (rest.length !== 1 && (rest.length !== 3 || upper(option) !== "COUNT")) {
    throw new CommandError(syntaxError);
  }
  const countError = "ERR count should be greater than 0";
  const count = given === undefined ? 1 : Number(bigintOf(given, countError));
  if (count < 1) throw new CommandError(countError);
  for (const key of keys) {
    const list = items.list(key);
    if (list.size === 0) continue;
    items.work.spend(Math.min(count, list.size), splitHint);
    const elements = list.take(from, count);
    items.putList(key, list);
    return [key, elements];
  }
  return { kind: "null-array" };
}

type Move = {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly ends: [ListEnd, ListEnd];
};

function move(items: Items, { from, to, ends: [fromEnd, toEnd] }: Move): Reply {
  const source = items.list(from);
  if (source.size === 0) return null;
  // Check the destination's type before changing anything.
  const isSame = bytesEqual(from, to);
  const target = isSame ? source : items.list(to);
  const [moved = none] = source.take(fromEnd, 1);
  target.push(toEnd, [moved]);
  if (!isSame) items.putList(from, source);
  items.putList(to, target);
  return moved;
}

/** The elements that a search reads at a time. It starts small, as most searches stop early. */
const searchBatch = { min: 32, max: 1024 };

/** Comparing an element in its page costs far less than reading or changing it. */
const comparisonWeight = 1 / 16;

type Search = {
  readonly value: Uint8Array;
  readonly from: ListEnd;
  /** The search stops after this many matches, or after this many elements. */
  readonly matchesMax: number;
  readonly scannedMax?: number;
};

/** The indexes of a value, in the order in which they are found. */
function search(items: Items, list: List, requested: Search): number[] {
  const { value, from, matchesMax, scannedMax = list.size } = requested;
  const end = Math.min(list.size, scannedMax);
  const indexes: number[] = [];
  for (let scanned = 0; scanned < end && indexes.length < matchesMax; ) {
    const size = Math.min(searchBatch.max, Math.max(searchBatch.min, scanned));
    const count = Math.min(size, end - scanned);
    const first = from === "LEFT" ? scanned : list.size - scanned - count;
    const matches = indexesOf(list, value, first, count);
    indexes.push(...(from === "LEFT" ? matches : matches.reverse()));
    // Elements after the last wanted match do not count against the limit.
    const last = indexes[matchesMax - 1];
    const reached =
      last === undefined ? scanned + count : from === "LEFT" ? last + 1 : list.size - last;
    items.work.spend(reached - scanned, splitHint, comparisonWeight);
    scanned += count;
  }
  return indexes.slice(0, matchesMax);
}

function indexesOf(list: List, value: Uint8Array, first: number, count: number): number[] {
  if (list.indexesOf !== undefined) return list.indexesOf(value, first, count);
  const indexes: number[] = [];
  let at = first;
  for (const one of list.from(first, count)) {
    if (bytesEqual(one, value)) indexes.push(at);
    at++;
  }
  return indexes;
}

function insert(items: Items, [, key = none, where, pivot = none, value = none]: Args): Reply {
  const side = upper(where);
  if (side !== "BEFORE" && side !== "AFTER") throw new CommandError(syntaxError);
  const list = items.list(key);
  if (list.size === 0) return 0;
  const [at] = search(items, list, { value: pivot, from: "LEFT", matchesMax: 1 });
  if (at === undefined) return -1;
  list.insert(side === "BEFORE" ? at : at + 1, value);
  items.putList(key, list);
  return list.size;
}

function remove(items: Items, [, key = none, requested, value = none]: Args): Reply {
  const count = integerOf(requested);
  if (bigintOf(requested) === -(2n ** 63n)) {
    const range = "between -9223372036854775807 and 9223372036854775807";
    throw new CommandError(`ERR value is out of range, value must ${range}`);
  }
  const list = items.list(key);
  const matchesMax = count === 0 ? list.size : Math.abs(count);
  const indexes = search(items, list, {
    value,
    from: count < 0 ? "RIGHT" : "LEFT",
    matchesMax,
  });
  // Remove from the end, so that earlier indexes stay valid.
  for (const at of indexes.sort((a, b) => b - a)) list.remove(at, 1);
  if (indexes.length > 0) items.putList(key, list);
  return indexes.length;
}

/** Converts an index to zero-based form. Negative indexes count from the end. */
function resolveIndex({ size }: List, index: number): number {
  return index < 0 ? size + index : index;
}

const zeroRankError =
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
  "or use negative to start from the end of the list";

function lpos(items: Items, args: Args): Reply {
  const [, key = none, value = none] = args;
  let [rank, length] = [1, 0];
  let count: number | undefined;
  const parseNonNegative = (arg: Uint8Array | undefined, name: string): number => {
    const failure = `ERR ${name} can't be negative`;
    const given = Number(bigintOf(arg, failure));
    if (given < 0) throw new CommandError(failure);
    return given;
  };
  for (let at = 3; at < args.length; at += 2) {
    const option = upper(args[at]);
    const arg = args[at + 1];
    if (arg === undefined) throw new CommandError(syntaxError);
    if (option === "RANK") rank = integerOf(arg);
    else if (option === "COUNT") count = parseNonNegative(arg, "COUNT");
    else if (option === "MAXLEN") length = parseNonNegative(arg, "MAXLEN");
    else throw new CommandError(syntaxError);
    if (rank === 0) throw new CommandError(zeroRankError);
    if (rank <= -(2 ** 63)) throw new CommandError("ERR value is out of range");
  }
  const list = items.list(key);
  const skipped = Math.abs(rank) - 1;
  const matches = search(items, list, {
    value,
    from: rank < 0 ? "RIGHT" : "LEFT",
    matchesMax: skipped + ((count ?? 1) || list.size),
    scannedMax: length || list.size,
  }).slice(skipped);
  return count === undefined ? (matches[0] ?? null) : matches;
}

/** A trim that keeps at most this fraction and this many elements rewrites the list. */
const [rewriteRatio, rewrittenMax] = [32, 5000];

const writes = { writes: true } as const;
const twoKeys = { writes: true, keys: { first: 1, last: 2, step: 1 } } as const;

export const listCommands = itemCommands("list", {
  lpush: [-3, "Prepends elements to a list.", { ...writes, run: push("LEFT", false) }],
  rpush: [-3, "Appends elements to a list.", { ...writes, run: push("RIGHT", false) }],
  lpushx: [-3, "Prepends elements to an existing list.", { ...writes, run: push("LEFT", true) }],
  rpushx: [-3, "Appends elements to an existing list.", { ...writes, run: push("RIGHT", true) }],
  lpop: [-2, "Removes and returns the first elements.", { ...writes, run: pop("LEFT") }],
  rpop: [-2, "Removes and returns the last elements.", { ...writes, run: pop("RIGHT") }],
  lmpop: [
    -4,
    "Removes and returns elements of the first non-empty list.",
    { ...writes, keys: { count: 1 }, run: popFirst },
  ],
  lmove: [
    5,
    "Moves an element from one list to another.",
    {
      ...twoKeys,
      run: (items, [, from = none, to = none, fromEnd, toEnd]) =>
        move(items, { from, to, ends: [parseEnd(fromEnd), parseEnd(toEnd)] }),
    },
  ],
  rpoplpush: [
    3,
    "Moves the last element of a list to the front of another.",
    {
      ...twoKeys,
      run: (items, [, from = none, to = none]) =>
        move(items, { from, to, ends: ["RIGHT", "LEFT"] }),
    },
  ],
  llen: [
    2,
    "Returns the length of a list.",
    { run: (items, [, key = none]) => items.list(key).size },
  ],
  lrange: [
    4,
    "Returns a range of a list.",
    {
      isLong: true,
      run: (items, [, key = none, from, to]) => {
        const [start, end] = [integerOf(from), integerOf(to)];
        const list = items.list(key);
        const requested = indexRange(list.size, start, end);
        const { index, count } = items.replyRange(requested.index, requested.count);
        return [...list.from(index, count)];
      },
    },
  ],
  lindex: [
    3,
    "Returns an element by index.",
    {
      run: (items, [, key = none, at]) => {
        const list = items.list(key);
        return list.size === 0 ? null : (list.at(resolveIndex(list, integerOf(at))) ?? null);
      },
    },
  ],
  lset: [
    4,
    "Replaces an element by index.",
    {
      ...writes,
      run: (items, [, key = none, at, value = none]) => {
        const list = items.list(key);
        if (list.size === 0) throw new CommandError("ERR no such key");
        const index = resolveIndex(list, integerOf(at));
        if (list.at(index) === undefined) throw new CommandError("ERR index out of range");
        list.set(index, value);
        items.putList(key, list);
        return ok;
      },
    },
  ],
  linsert: [5, "Inserts an element before or after another.", { ...writes, run: insert }],
  lrem: [4, "Removes elements equal to a value.", removalCommand(remove)],
  ltrim: [
    4,
    "Trims a list to a range.",
    {
      ...writes,
      run: (items, [, key = none, from, to]) => {
        const [start, end] = [integerOf(from), integerOf(to)];
        const list = items.list(key);
        const { size } = list;
        const { index, count } = indexRange(size, start, end);
        if (count === size) return ok;
        if (count === 0) {
          items.remove(key);
          return ok;
        }
        // The pages of a list that is replaced are freed incrementally.
        if (count < size / rewriteRatio && count <= rewrittenMax) {
          items.putList(key, new SmallList([...list.from(index, count)]));
          return ok;
        }
        list.remove(index + count, size - index - count);
        list.remove(0, index);
        items.putList(key, list);
        return ok;
      },
    },
  ],
  lpos: [-3, "Returns the index of matching elements.", { run: lpos }],
});
