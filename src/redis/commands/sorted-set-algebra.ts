// Sorted set intersection, union and difference. A plain set counts as a sorted set whose scores
// are all 1.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, CommandError, syntaxError, textOf, upper } from "../types/args.js";
import type { ScoredMember, Scores } from "../types/collection-access.js";
import type { Items } from "../types/items.js";
import { scoreOf } from "../types/score-range.js";
import { SmallScores } from "../types/small-collections.js";
import { type ItemCommand, itemCommands } from "./command.js";
import { keysAfterCount, parseLimit } from "./several-keys.js";
import { entriesReply } from "./sorted-sets.js";

const none = emptyBytes;
type Kind = "inter" | "union" | "diff";
type Aggregate = (a: number, b: number) => number;

/** A sum of opposite infinities counts as 0, as in Redis. */
const zeroIfNaN = (value: number): number => (Number.isNaN(value) ? 0 : value);
const sum: Aggregate = (a, b) => zeroIfNaN(a + b);

const aggregates: Readonly<Record<string, Aggregate>> = {
  SUM: sum,
  MIN: Math.min,
  MAX: Math.max,
};

/** The operations on a set or sorted set that these commands need. */
type Input = Pick<Scores, "size" | "get"> & { readonly all: () => Iterable<ScoredMember> };

function inputOf(items: Items, key: Uint8Array): Input {
  if (items.kind(key) !== "set") {
    const scores = items.scores(key);
    return { size: scores.size, get: (one) => scores.get(one), all: () => items.work.all(scores) };
  }
  const members = items.members(key);
  return {
    size: members.size,
    get: (one) => (members.has(one) ? 1 : undefined),
    all: () => Array.from(items.work.all(members), (one) => [one, 1] as const),
  };
}

type CombineOptions = {
  readonly weights: readonly number[];
  readonly aggregate: Aggregate;
  readonly withScores: boolean;
};

/** @throws {CommandError} when the options are malformed */
function optionsOf(
  rest: Args,
  kind: Kind,
  { count, isStored }: { count: number; isStored: boolean },
): CombineOptions {
  let weights: readonly number[] = [];
  let aggregate: Aggregate = sum;
  let withScores = false;
  for (let at = 0; at < rest.length; at++) {
    const option = upper(rest[at]);
    const chosen = aggregates[upper(rest[at + 1])];
    if (option === "WEIGHTS" && kind !== "diff" && at + count < rest.length) {
      const given = rest.slice(at + 1, at + 1 + count);
      weights = given.map((one) => scoreOf(one, "ERR weight value is not a float"));
      at += count;
    } else if (option === "AGGREGATE" && kind !== "diff" && chosen !== undefined) {
      aggregate = chosen;
      at++;
    } else if (option === "WITHSCORES" && !isStored) withScores = true;
    else throw new CommandError(syntaxError);
  }
  return { weights, aggregate, withScores };
}

/** Only a union reads all inputs. The other operations look members up in the larger inputs. */
function combine(
  inputs: readonly Input[],
  kind: Kind,
  { weights, aggregate }: CombineOptions,
): SmallScores {
  const result = new SmallScores();
  const add = (member: string, score: number, at: number): void => {
    const weighted = zeroIfNaN(score * (weights[at] ?? 1));
    const current = result.get(member);
    result.set(member, current === undefined ? weighted : aggregate(current, weighted));
  };
  if (kind === "union") {
    for (const [at, input] of inputs.entries()) {
      for (const [member, score] of input.all()) add(member, score, at);
    }
  } else if (kind === "diff") {
    const [first, ...others] = inputs;
    for (const [member, score] of first?.all() ?? []) {
      if (others.every((other) => other.get(member) === undefined)) add(member, score, 0);
    }
  } else {
    const min = inputs.reduce((a, b) => (b.size < a.size ? b : a));
    for (const [member, minScore] of min.all()) {
      const scores = inputs.map((input) => (input === min ? minScore : input.get(member)));
      if (scores.includes(undefined)) continue;
      for (const [at, score = 0] of scores.entries()) add(member, score, at);
    }
  }
  return result;
}

/** @param at the index of the number of keys */
function inputsOf(items: Items, args: Args, at: number) {
  const name = textOf(args[0] ?? none).toLowerCase();
  const tooFew = `ERR at least 1 input key is needed for '${name}' command`;
  const { keys, rest } = keysAfterCount(args, at, { tooFew, tooMany: syntaxError });
  return { inputs: keys.map((key) => inputOf(items, key)), rest };
}

function replyHandler(kind: Kind): ItemCommand["run"] {
  return (items, args) => {
    const { inputs, rest } = inputsOf(items, args, 1);
    const options = optionsOf(rest, kind, { count: inputs.length, isStored: false });
    const result = combine(inputs, kind, options);
    return entriesReply([...result.from(0, result.size)], options.withScores);
  };
}

function storeHandler(kind: Kind): ItemCommand["run"] {
  return (items, args) => {
    const [, to = none] = args;
    const { inputs, rest } = inputsOf(items, args, 2);
    const options = optionsOf(rest, kind, { count: inputs.length, isStored: true });
    const result = combine(inputs, kind, options);
    items.remove(to);
    items.putScores(to, result);
    return result.size;
  };
}

function count(items: Items, args: Args): Reply {
  const { inputs, rest } = inputsOf(items, args, 1);
  const limit = parseLimit(rest, upper(rest[0]));
  const options = optionsOf([], "inter", { count: 0, isStored: false });
  const { size } = combine(inputs, "inter", options);
  return limit === 0 ? size : Math.min(size, limit);
}

const readsKeys = { keys: { count: 1 } } as const;
const storesResult = { writes: true, keys: { count: 2, store: 1 } } as const;

export const sortedSetAlgebraCommands = itemCommands("sorted-set", {
  zinter: [
    -3,
    "Returns the intersection of sorted sets.",
    { ...readsKeys, run: replyHandler("inter") },
  ],
  zinterstore: [
    -4,
    "Stores the intersection of sorted sets.",
    { ...storesResult, run: storeHandler("inter") },
  ],
  zintercard: [-3, "Counts the intersection of sorted sets.", { ...readsKeys, run: count }],
  zunion: [-3, "Returns the union of sorted sets.", { ...readsKeys, run: replyHandler("union") }],
  zunionstore: [
    -4,
    "Stores the union of sorted sets.",
    { ...storesResult, run: storeHandler("union") },
  ],
  zdiff: [
    -3,
    "Returns the difference of sorted sets.",
    { ...readsKeys, run: replyHandler("diff") },
  ],
  zdiffstore: [
    -4,
    "Stores the difference of sorted sets.",
    { ...storesResult, run: storeHandler("diff") },
  ],
});
