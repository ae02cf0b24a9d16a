// A sliding-window rate limiter that stores the last period's events in at most 32 buckets (marks).
// Events close in time are merged at the later time, so no period admits more than `max`, and quota
// is released at most 1/32 of a period late.

import { counter, list, struct, type ValueOf } from "../../base/schema.js";
import { invalid } from "../cache-error.js";

/** Above this many marks, adjacent ones are merged. */
const bucketsMax = 32;

export const windowBuckets = list(
  struct({
    /** Shard time in whole milliseconds, rounded up. */
    at: counter(),
    count: counter(),
  }),
);
export type WindowBuckets = ValueOf<typeof windowBuckets>;

export type RateLimit = {
  readonly max: number;
  readonly periodMs: number;
  /** The number of units to consume. 0 only queries the limit. */
  readonly cost: number;
};

export type LimitResult = {
  readonly allowed: boolean;
  readonly remaining: number;
  /** Milliseconds until the requested units are available; 0 if they were granted. */
  readonly retryAfterMs: number;
  /** Milliseconds until the full limit is available again. */
  readonly resetMs: number;
  /** The updated marks, or undefined if unchanged. */
  readonly marks: WindowBuckets | undefined;
};

/** @throws {CacheError} INVALID_ARGUMENT when the cost exceeds the limit */
export function consumeQuota(
  before: WindowBuckets,
  { max, periodMs, cost }: RateLimit,
  now: number,
): LimitResult {
  if (cost > max) {
    throw invalid(`cost ${cost} exceeds the rate limit's max of ${max}`);
  }
  // A mark counts until a whole period has passed.
  const marks = before.filter(({ at }) => at + periodMs > now);
  const used = marks.reduce((sum, { count }) => sum + count, 0);
  const allowed = used + cost <= max;
  const isConsumed = allowed && cost > 0;
  const after = isConsumed
    ? mergeBuckets([...marks, { at: Math.ceil(now), count: cost }], periodMs)
    : marks;
  const last = after.at(-1);
  return {
    allowed,
    remaining: Math.max(0, max - used - (isConsumed ? cost : 0)),
    retryAfterMs: allowed ? 0 : msUntilFree(marks, used + cost - max, now - periodMs),
    resetMs: last === undefined ? 0 : Math.ceil(last.at + periodMs - now),
    marks: isConsumed ? after : undefined,
  };
}

/** Milliseconds until this many units are free. @param since marks up to this time have expired */
function msUntilFree(marks: WindowBuckets, missing: number, since: number): number {
  let freed = 0;
  for (const { at, count } of marks) {
    freed += count;
    if (freed >= missing) return Math.max(1, Math.ceil(at - since));
  }
  return 0;
}

function mergeBuckets(marks: WindowBuckets, periodMs: number): WindowBuckets {
  if (marks.length <= bucketsMax) return marks;
  const merged: { at: number; count: number }[] = [];
  const bucketMs = periodMs / bucketsMax;
  for (const { at, count } of marks) {
    const last = merged.at(-1);
    // ⚑ joined-marks-count-longer
    if (last !== undefined && Math.floor(last.at / bucketMs) === Math.floor(at / bucketMs))
      last.at = at;
    else merged.push({ at, count: 0 });
    const current = merged.at(-1);
    if (current !== undefined) current.count += count;
  }
  return merged;
}
