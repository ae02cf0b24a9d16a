// The per-namespace counters of a shard replica, and their aggregation.

import { counter, encodedAs, struct, type ValueOf } from "../../base/schema.js";
import type { NamespaceId } from "../ids.js";

const count = encodedAs<number, number>(counter(), { to: Math.round, from: (value) => value });

/** Gauges for the current contents, and counters since the replica was opened. */
export const namespaceCounts = struct({
  /** Present items, including dead ones that are not freed yet. */
  items: count,
  /** The memory that the items take, and the share of max_bytes that they may take. */
  bytes: count,
  shareBytes: count,
  hits: count,
  misses: count,
  /** Reads that returned a stale value, and reads that returned a negative entry. */
  stale: count,
  negative: count,
  /** Evictions to stay below max_bytes, to stay below max_items, and after a share shrank. */
  evictedForBytes: count,
  evictedForItems: count,
  evictedByShrinking: count,
  /** Evicted items that had already expired or been invalidated. */
  evictedDead: count,
  /** Total milliseconds from the last write of each evicted live item to its eviction. */
  evictedAgeMs: count,
  expirations: count,
  /** Invalidations of tags and of the whole namespace, not the items that they removed. */
  invalidations: count,
});
export type NamespaceCounts = ValueOf<typeof namespaceCounts>;

/** The counters of one namespace in one replica of a shard. */
export type NamespaceStats = NamespaceCounts & {
  readonly namespace: NamespaceId;
  readonly name: string;
};

export const countNames = Object.keys(namespaceCounts.fields) as (keyof NamespaceCounts)[];

export const noCounts = Object.fromEntries(countNames.map((name) => [name, 0])) as NamespaceCounts;

/**
 * Adds the counters of two replicas.
 * @param times how many replicas have the counters `b`
 */
export function sumOfCounts(a: NamespaceCounts, b: NamespaceCounts, times = 1): NamespaceCounts {
  const sum = { ...noCounts };
  for (const name of countNames) sum[name] = a[name] + b[name] * times;
  return sum;
}

/** Evicted live items, for any reason. */
export function evictionsOf(counts: NamespaceCounts): number {
  return counts.evictedForBytes + counts.evictedForItems + counts.evictedByShrinking;
}
