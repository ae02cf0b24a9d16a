// The sequence numbers of a shard's replication records: `ordinal · 2^32 + counter`, so that they
// can be compared across failovers. The ordinal counts the shard's epochs. A new epoch starts above
// everything before it (PROTOCOL §1).

import { assert } from "../base/assert.js";
import { intRange, type Shape } from "../base/schema.js";
import type { Sequence } from "./ids.js";

const countersPerEpoch = 2 ** 32;

/** Ordinals stay below this, so that every sequence is a safe integer. */
export const ordinalLimit = 2 ** 21;

/** A sequence in records and messages of replication. */
export const streamSequence: Shape<Sequence> = intRange(0, ordinalLimit * countersPerEpoch - 1);

/** The counters at which a primary acts, so that its epoch never runs out of sequences. */
export const counterThresholds = {
  /** It requests a new epoch at a convenient moment. */
  renew: countersPerEpoch / 2,
  /** It no longer waits for such a moment. */
  renewNow: (countersPerEpoch / 4) * 3,
  /** It rejects writes. The rest is for expirations, evictions and load leases. */
  rejectWrites: countersPerEpoch - 2 ** 24,
  /** It logs nothing more. The rest covers the time until the next check. */
  stop: countersPerEpoch - 2 ** 23,
} as const;

/** The sequence before the first record of every shard. */
export const noSequence = 0 as Sequence;

/**
 * A load stamp from before every invalidation. With `ignoreDeletes`, it stands for the creation of
 * the namespace, if the primary knows that.
 */
export const earliestStamp = 1;

/** The first sequence of the epoch with this ordinal, which its EPOCH record has. */
export function firstSequence(ordinal: number): Sequence {
  assert(
    Number.isInteger(ordinal) && ordinal > 0 && ordinal < ordinalLimit,
    () => `ordinal ${ordinal}`,
  );
  return (ordinal * countersPerEpoch) as Sequence;
}

/** The next sequence in the same epoch. */
export function nextSequence(current: Sequence): Sequence {
  const next = current + 1;
  assert(counterOf(next as Sequence) !== 0, () => `epoch of sequence ${current} is full`);
  return next as Sequence;
}

/** The ordinal of a sequence's epoch. */
export function ordinalOf(value: Sequence): number {
  return Math.floor(value / countersPerEpoch);
}

export function counterOf(value: Sequence): number {
  return value >>> 0;
}

/** A load stamp that every cluster accepts. It only marks the value as reloadable. */
export const unconditionalStamp = Number.MAX_SAFE_INTEGER;
