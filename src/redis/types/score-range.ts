// Parses and resolves sorted set ranges: by rank, by score or lexicographic, in either direction.

import { CommandError, integerOf, shortInteger, textOf } from "./args.js";
import type { Range, ScoredMember, Scores } from "./collection-access.js";
import { indexRange } from "./collections.js";

/** The range that a client requests. Without `limit`, all of it is returned. */
export type RangeOptions = {
  readonly by: "rank" | "score" | "name";
  readonly isReverse: boolean;
  /** The bounds in the client's order: for a reverse range, the maximum comes first. */
  readonly from: Uint8Array | undefined;
  readonly to: Uint8Array | undefined;
  readonly limit?: { readonly offset: number; readonly count: number } | undefined;
};

const decimal = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;

/** @throws {CommandError} with `failure` when the argument is not a number */
export function scoreOf(
  arg: Uint8Array | undefined,
  failure = "ERR value is not a valid float",
): number {
  const short = shortInteger(arg);
  if (short !== undefined) return short;
  const text = arg === undefined ? "" : textOf(arg);
  const infinite = /^([+-]?)inf(?:inity)?$/i.exec(text);
  if (infinite !== null)
    return infinite[1] === "-" ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  const value = decimal.test(text) ? Number(text) : Number.NaN;
  // Numbers that are too large or too small are refused, not rounded.
  const isRounded = value === 0 && /^[^e]*[1-9]/i.test(text);
  if (Number.isFinite(value) && !isRounded) return value;
  throw new CommandError(failure);
}

type Bound<T> = { readonly value: T; readonly isOpen: boolean };

function scoreBound(arg: Uint8Array | undefined): Bound<number> {
  const isOpen = arg?.[0] === "(".charCodeAt(0);
  const number = isOpen ? arg?.subarray(1) : arg;
  const short = shortInteger(number);
  if (short !== undefined) return { value: short, isOpen };
  // Unlike a score, a bound may be empty, or be rounded to zero or infinity.
  const text = number === undefined ? "" : textOf(number);
  if (text === "" || decimal.test(text)) return { value: Number(text), isOpen };
  return { value: scoreOf(number, "ERR min or max is not a float"), isOpen };
}

/** Parses a lexicographic bound. "-" and "+" are unbounded. */
function nameBound(arg: Uint8Array | undefined): Bound<string> | "-" | "+" {
  const text = arg === undefined ? "" : textOf(arg);
  if (text === "-" || text === "+") return text;
  if (!/^[[(]/.test(text)) throw new CommandError("ERR min or max not valid string range item");
  return { value: text.slice(1), isOpen: text.startsWith("(") };
}

/** The ranks of the first member within two bounds, and of the first member above them. */
function rankBoundsOf(
  by: "score" | "name",
  minimum: Uint8Array | undefined,
  maximum: Uint8Array | undefined,
): (scores: Scores) => [number, number] {
  if (by === "score") {
    const [min, max] = [scoreBound(minimum), scoreBound(maximum)];
    return (scores) => [
      scores.countBelow(min.value, min.isOpen),
      scores.countBelow(max.value, !max.isOpen),
    ];
  }
  const [min, max] = [nameBound(minimum), nameBound(maximum)];
  const rankOf = (scores: Scores, bound: ReturnType<typeof nameBound>, isMin: boolean) => {
    if (typeof bound === "string") return bound === "-" ? 0 : scores.size;
    return scores.countBelowName(bound.value, bound.isOpen === isMin);
  };
  return (scores) => [rankOf(scores, min, true), rankOf(scores, max, false)];
}

/**
 * Returns a function that resolves the range in a sorted set.
 * @throws {CommandError} at once, when the bounds are malformed
 */
export function rangeResolver({
  by,
  isReverse,
  from,
  to,
  limit,
}: RangeOptions): (scores: Scores) => Range {
  if (by === "rank") {
    const [start, end] = [integerOf(from), integerOf(to)];
    return ({ size }) => {
      const { index, count } = indexRange(size, start, end);
      return { index: isReverse ? size - index - count : index, count };
    };
  }
  const bounds = isReverse ? rankBoundsOf(by, to, from) : rankBoundsOf(by, from, to);
  return (scores) => {
    const [first, last] = bounds(scores);
    const length = Math.max(0, last - first);
    if (limit === undefined) return { index: first, count: length };
    const { offset, count: max } = limit;
    const rest = offset < 0 ? 0 : Math.max(0, length - offset);
    const count = max < 0 ? rest : Math.min(rest, max);
    return { index: isReverse ? last - offset - count : first + offset, count };
  };
}

/** The members in a range, in the requested direction. */
export function membersOf(
  scores: Scores,
  { index, count }: Range,
  isReverse: boolean,
): ScoredMember[] {
  const members = [...scores.from(index, count)];
  return isReverse ? members.reverse() : members;
}
