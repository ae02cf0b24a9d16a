// Redis sorted set commands, such as ZADD, ZRANGE and ZPOPMIN.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { doubleText } from "../../protocol/resp/reply-writer.js";
import type { Args } from "../types/args.js";
import {
  bigintOf,
  bytesOf,
  CommandError,
  integerOf,
  shortInteger,
  syntaxError,
  textOf,
  upper,
} from "../types/args.js";
import type { Range, ScoredMember, Scores } from "../types/collection-access.js";
import type { Items } from "../types/items.js";
import { sample } from "../types/random-elements.js";
import { membersOf, type RangeOptions, rangeResolver, scoreOf } from "../types/score-range.js";
import { SmallScores } from "../types/small-collections.js";
import { type ItemCommand, itemCommands, removalCommand } from "./command.js";
import { scanItem } from "./item-scan.js";
import { keysAfterCount } from "./several-keys.js";

const none = emptyBytes;
const notPositive = "ERR value is out of range, must be positive";

function double(value: number): Reply {
  return { kind: "double", value };
}

/** Members, with their scores if requested. */
export function entriesReply(members: readonly ScoredMember[], withScores: boolean): Reply {
  if (!withScores) return members.map((one) => bytesOf(one[0]));
  const entries = members.map((one) => [bytesOf(one[0]), double(one[1])] as const);
  return { kind: "pairs", entries };
}

type AddOptions = ReadonlySet<string>;
const addOptions = ["NX", "XX", "GT", "LT", "CH", "INCR"];
const noOptions: AddOptions = new Set();
const onlyIncrement: AddOptions = new Set(["INCR"]);

/** @throws {CommandError} when the options conflict */
function checkAddOptions(options: AddOptions, pairs: number): void {
  const [isNx, isComparing] = [options.has("NX"), options.has("GT") || options.has("LT")];
  if (isNx && options.has("XX")) {
    throw new CommandError("ERR XX and NX options at the same time are not compatible");
  }
  if ((isNx && isComparing) || (options.has("GT") && options.has("LT"))) {
    throw new CommandError("ERR GT, LT, and/or NX options at the same time are not compatible");
  }
  if (options.has("INCR") && pairs > 1) {
    throw new CommandError("ERR INCR option supports a single increment-element pair");
  }
}

/** The new score; undefined means the options forbid it. */
function nextScore(
  current: number | undefined,
  given: number,
  options: AddOptions,
): number | undefined {
  if (current === undefined) return options.has("XX") ? undefined : given;
  if (options.has("NX")) return undefined;
  const score = options.has("INCR") ? current + given : given;
  if (Number.isNaN(score)) throw new CommandError("ERR resulting score is not a number (NaN)");
  if (options.has("GT") && score <= current) return undefined;
  return options.has("LT") && score >= current ? undefined : score;
}

/** ZADD. @param implied options that the command implies, as INCR for ZINCRBY */
export function addScores(items: Items, args: Args, implied = noOptions): Reply {
  let options = implied;
  let at = 2;
  while (shortInteger(args[at]) === undefined && addOptions.includes(upper(args[at]))) {
    options = new Set(options).add(upper(args[at++]));
  }
  const pairs = (args.length - at) / 2;
  if (pairs === 0 || !Number.isInteger(pairs)) throw new CommandError(syntaxError);
  if (options !== implied) checkAddOptions(options, pairs);
  const key = args[1] ?? none;
  // A malformed score must fail the command before anything is changed.
  const given = new Array<number>(pairs);
  for (let i = 0; i < given.length; i++) given[i] = scoreOf(args[at + 2 * i]);
  const scores = items.scores(key);
  const before = scores.size;
  let updated = 0;
  let last: number | undefined;
  for (let i = 0; i < given.length; i++) {
    const member = textOf(args[at + 2 * i + 1] ?? none);
    const current = scores.get(member);
    last = nextScore(current, given[i] ?? 0, options);
    if (last === undefined || last === current) continue;
    scores.set(member, last);
    if (current !== undefined) updated++;
  }
  const added = scores.size - before;
  if (added + updated > 0) items.putScores(key, scores);
  if (options.has("INCR")) return last === undefined ? null : double(last);
  return options.has("CH") ? added + updated : added;
}

const kinds = { BYSCORE: "score", BYLEX: "name" } as const;

/** ZRANGE and ZRANGESTORE. @param at the index of the first bound */
function rangeOptions(args: Args, at: number): RangeOptions & { readonly withScores: boolean } {
  let by: RangeOptions["by"] = "rank";
  let limit: RangeOptions["limit"];
  let [isReverse, withScores] = [false, false];
  for (let next = at + 2; next < args.length; next++) {
    const option = upper(args[next]);
    if (option === "BYSCORE" || option === "BYLEX") by = kinds[option];
    else if (option === "REV") isReverse = true;
    else if (option === "WITHSCORES" && at === 2) withScores = true;
    else if (option === "LIMIT" && next + 2 < args.length) {
      limit = { offset: integerOf(args[++next]), count: integerOf(args[++next]) };
    } else throw new CommandError(syntaxError);
  }
  if (limit !== undefined && by === "rank") {
    const rule = "LIMIT is only supported in combination with either BYSCORE or BYLEX";
    throw new CommandError(`${syntaxError}, ${rule}`);
  }
  if (withScores && by === "name") {
    const rule = "WITHSCORES not supported in combination with BYLEX";
    throw new CommandError(`${syntaxError}, ${rule}`);
  }
  return { by, isReverse, from: args[at], to: args[at + 1], limit, withScores };
}

/** The members in the requested range. */
function membersInRange(
  items: Items,
  key: Uint8Array,
  find: ReturnType<typeof rangeResolver>,
  isReverse: boolean,
): ScoredMember[] {
  const scores = items.scores(key);
  const { index, count } = find(scores);
  return membersOf(scores, items.replyRange(index, count, isReverse), isReverse);
}

/** Creates a legacy range command, such as ZRANGEBYSCORE, with a fixed range type and direction. */
function range(by: RangeOptions["by"], isReverse: boolean): ItemCommand["run"] {
  return (items, args) => {
    const [, key = none, from, to] = args;
    let limit: RangeOptions["limit"];
    let withScores = false;
    for (let at = 4; at < args.length; at++) {
      const option = upper(args[at]);
      if (option === "WITHSCORES" && by !== "name") withScores = true;
      else if (option === "LIMIT" && by !== "rank" && at + 2 < args.length) {
        limit = { offset: integerOf(args[++at]), count: integerOf(args[++at]) };
      } else throw new CommandError(syntaxError);
    }
    const find = rangeResolver({ by, isReverse, from, to, limit });
    return entriesReply(membersInRange(items, key, find, isReverse), withScores);
  };
}

function count(by: "score" | "name"): ItemCommand["run"] {
  return (items, [, key = none, from, to]) =>
    rangeResolver({ by, isReverse: false, from, to })(items.scores(key)).count;
}

function removeRange(by: RangeOptions["by"]): ItemCommand["run"] {
  return (items, [, key = none, from, to]) => {
    const find = rangeResolver({ by, isReverse: false, from, to });
    const scores = items.scores(key);
    const part = find(scores);
    const { index, count: removedCount } = part;
    const left = scores.size - removedCount;
    items.work.spend(Math.min(removedCount, left), "remove a smaller range");
    if (removedCount <= left) removeAt(items, key, scores, part);
    else if (removedCount > 0) {
      // Rewriting the remaining members is cheaper, and the old pages are freed incrementally.
      const rest = [...scores.from(0, index), ...scores.from(index + removedCount, left)];
      items.putScores(key, new SmallScores(rest));
    }
    return part.count;
  };
}

function removeAt(
  items: Items,
  key: Uint8Array,
  scores: Scores,
  { index, count: removedCount }: Range,
): void {
  if (removedCount === 0) return;
  if (removedCount === scores.size) {
    items.remove(key);
    return;
  }
  scores.remove(index, removedCount);
  items.putScores(key, scores);
}

/** Removes and returns members from one end. */
function popMembers(
  items: Items,
  key: Uint8Array,
  options: { isMax: boolean; max: number },
): ScoredMember[] {
  const scores = items.scores(key);
  const popCount = Math.min(options.max, scores.size);
  items.work.spend(popCount, "use a smaller count");
  const part = { index: options.isMax ? scores.size - popCount : 0, count: popCount };
  const entries = membersOf(scores, part, options.isMax);
  removeAt(items, key, scores, part);
  return entries;
}

function rank(isReverse: boolean): ItemCommand["run"] {
  return (items, args) => {
    const [, key = none, member = none, option] = args;
    if (args.length > 4 || (option !== undefined && upper(option) !== "WITHSCORE")) {
      throw new CommandError(syntaxError);
    }
    const scores = items.scores(key);
    const score = scores.get(textOf(member));
    if (score === undefined) return option === undefined ? null : { kind: "null-array" };
    const index = scores.rankOf(textOf(member));
    const at = isReverse ? scores.size - 1 - index : index;
    return option === undefined ? at : [at, double(score)];
  };
}

function pop(isMax: boolean): ItemCommand["run"] {
  return (items, args) => {
    const [, key = none, countArg] = args;
    if (args.length > 3) throw new CommandError(syntaxError);
    const max = countArg === undefined ? 1 : Number(bigintOf(countArg, notPositive));
    if (max < 0) throw new CommandError(notPositive);
    const entries = popMembers(items, key, { isMax, max });
    if (countArg !== undefined) return entriesReply(entries, true);
    return entries.flatMap(([member, score]) => [bytesOf(member), double(score)]);
  };
}

function popFirst(items: Items, args: Args): Reply {
  const { keys, rest } = keysAfterCount(args, 1);
  const [end, option, given] = rest;
  const isMax = upper(end) === "MAX";
  if (!isMax && upper(end) !== "MIN") throw new CommandError(syntaxError);
  if (rest.length !== 1 && (rest.length !== 3 || upper(option) !== "COUNT")) {
    throw new CommandError(syntaxError);
  }
  const none = "ERR count should be greater than 0";
  const max = given === undefined ? 1 : Number(bigintOf(given, none));
  if (max < 1) throw new CommandError(none);
  for (const key of keys) {
    const entries = popMembers(items, key, { isMax, max });
    if (entries.length === 0) continue;
    return [key, entries.map(([member, score]) => [bytesOf(member), double(score)])];
  }
  return { kind: "null-array" };
}

function random(items: Items, args: Args): Reply {
  const [, key = none, countArg, option] = args;
  if (args.length > 4 || (option !== undefined && upper(option) !== "WITHSCORES")) {
    throw new CommandError(syntaxError);
  }
  const max = countArg === undefined ? 1 : integerOf(countArg);
  const scores = items.scores(key);
  const chosen = sample(scores, max, items);
  if (countArg !== undefined) return entriesReply(chosen, option !== undefined);
  return chosen[0] === undefined ? null : bytesOf(chosen[0][0]);
}

function scan(items: Items, args: Args): Reply {
  return scanItem(
    { args, work: items.work },
    () => items.scores(args[1] ?? none),
    ([name, score]) => [bytesOf(name), doubleText(score)],
    "NOSCORES",
  );
}

export const sortedSetCommands = itemCommands("sorted-set", {
  zadd: [
    -4,
    "Adds members with scores, or changes their scores.",
    { writes: true, run: addScores },
  ],
  zincrby: [
    4,
    "Increments the score of a member.",
    { writes: true, run: (items, args) => addScores(items, args, onlyIncrement) },
  ],
  zrem: [
    -3,
    "Removes members.",
    removalCommand((items, [, key = none, ...members]) => {
      const scores = items.scores(key);
      const removedCount = members.filter((one) => scores.delete(textOf(one))).length;
      if (removedCount > 0) items.putScores(key, scores);
      return removedCount;
    }),
  ],
  zcard: [2, "Counts the members.", { run: (items, [, key = none]) => items.scores(key).size }],
  zscore: [
    3,
    "Returns the score of a member.",
    {
      run: (items, [, key = none, member = none]) => {
        const score = items.scores(key).get(textOf(member));
        return score === undefined ? null : double(score);
      },
    },
  ],
  zmscore: [
    -3,
    "Returns the scores of several members.",
    {
      run: (items, [, key = none, ...members]) => {
        const scores = items.scores(key);
        return members.map((one) => {
          const score = scores.get(textOf(one));
          return score === undefined ? null : double(score);
        });
      },
    },
  ],
  zrank: [-3, "Returns the rank of a member by ascending score.", { run: rank(false) }],
  zrevrank: [-3, "Returns the rank of a member by descending score.", { run: rank(true) }],
  zcount: [4, "Counts the members with scores in a range.", { run: count("score") }],
  zlexcount: [4, "Counts the members in a lexicographic range.", { run: count("name") }],
  zrange: [
    -4,
    "Returns members by rank, score or lexicographic range.",
    {
      isLong: true,
      run: (items, args) => {
        const options = rangeOptions(args, 2);
        const find = rangeResolver(options);
        const entries = membersInRange(items, args[1] ?? none, find, options.isReverse);
        return entriesReply(entries, options.withScores);
      },
    },
  ],
  zrangestore: [
    -5,
    "Stores a range of a sorted set in another key.",
    {
      writes: true,
      keys: { first: 1, last: 2, step: 1 },
      run: (items, args) => {
        const [, to = none, from = none] = args;
        const find = rangeResolver(rangeOptions(args, 3));
        const scores = items.scores(from);
        const part = find(scores);
        items.work.spend(part.count, "store a smaller range");
        const entries = membersOf(scores, part, false);
        items.remove(to);
        items.putScores(to, new SmallScores(entries));
        return entries.length;
      },
    },
  ],
  zrevrange: [
    -4,
    "Returns members by rank, in descending order.",
    { isLong: true, run: range("rank", true) },
  ],
  zrangebyscore: [-4, "Returns members by score.", { isLong: true, run: range("score", false) }],
  zrevrangebyscore: [
    -4,
    "Returns members by score, in descending order.",
    { isLong: true, run: range("score", true) },
  ],
  zrangebylex: [-4, "Returns a lexicographic range.", { isLong: true, run: range("name", false) }],
  zrevrangebylex: [
    -4,
    "Returns a lexicographic range, in descending order.",
    { isLong: true, run: range("name", true) },
  ],
  zremrangebyrank: [4, "Removes members by rank.", { writes: true, run: removeRange("rank") }],
  zremrangebyscore: [4, "Removes members by score.", { writes: true, run: removeRange("score") }],
  zremrangebylex: [4, "Removes a lexicographic range.", { writes: true, run: removeRange("name") }],
  zpopmin: [
    -2,
    "Removes and returns the lowest-scored members.",
    { writes: true, run: pop(false) },
  ],
  zpopmax: [
    -2,
    "Removes and returns the highest-scored members.",
    { writes: true, run: pop(true) },
  ],
  zmpop: [
    -4,
    "Removes and returns members of the first non-empty sorted set.",
    { writes: true, keys: { count: 1 }, run: popFirst },
  ],
  zrandmember: [-2, "Returns random members.", { run: random }],
  zscan: [-3, "Iterates over the members with a cursor.", { run: scan }],
});
