// Result types of the admin API's namespace and region statistics.

import type { cache } from "../../gen/messages.js";

/** The size of a namespace, and its counters since node start. */
export type NamespaceStatsView = {
  readonly namespace: string;
  /** The shard id; null in the total over all shards. */
  readonly shard: number | null;
  readonly items: number;
  /** The memory used by the items, in bytes. */
  readonly bytes: number;
  /** The memory limit, in bytes. */
  readonly budgetBytes: number;
  readonly hits: number;
  readonly misses: number;
  /** Reads that returned a stale value. */
  readonly stale: number;
  /** Reads that found a cached "not found" result. */
  readonly negative: number;
  /** hits / (hits + misses). null before the first read. */
  readonly hitRatio: number | null;
  /** Evicted items, by reason. */
  readonly evictions: {
    readonly maxBytes: number;
    readonly maxItems: number;
    /** Items evicted because the budget was reduced. */
    readonly shrunk: number;
    /** Items that had already expired or been invalidated when they were evicted. */
    readonly dead: number;
  };
  /** The mean age of evicted live items in milliseconds; null if none was evicted. */
  readonly evictionAgeMs: number | null;
  readonly expirations: number;
  readonly invalidations: number;
  /** Write-behind changes that have not reached the origin. */
  readonly unflushed: number;
};

/** The result of `admin.namespaceStats`. */
export type NamespaceStatsReport = {
  /** Sorted by namespace and shard. A namespace's total precedes its shards. */
  readonly stats: readonly NamespaceStatsView[];
  /** Nodes that did not respond. Their items and counters are missing from the report. */
  readonly silentNodes: readonly string[];
  /** Sorted by name; empty in a single-region cluster. */
  readonly regions: readonly RegionStatsView[];
};

/** The counters of a region's nodes since node start. */
export type RegionStatsView = {
  readonly region: string;
  readonly nodes: number;
  /** Reads served by non-primary replicas in this region. */
  readonly copyReads: number;
  /** The maximum replica lag in milliseconds; null if it is unknown or there is no replica. */
  readonly stalenessMs: number | null;
  /** Bytes sent to other regions. */
  readonly sentBytes: number;
};

export function regionStatsViewOf(stats: cache.v1.RegionStats): RegionStatsView {
  const { region, nodes, copyReads, stalenessMs, sentBytes } = stats;
  return { region, nodes, copyReads, stalenessMs: stalenessMs ?? null, sentBytes };
}

export function namespaceStatsViewOf(stats: cache.v1.NamespaceStats): NamespaceStatsView {
  const { hits, misses, evictedForBytes, evictedForItems, evictedByShrinking } = stats;
  const evicted = evictedForBytes + evictedForItems + evictedByShrinking;
  const { evictedDead: dead } = stats;
  return {
    namespace: stats.namespace,
    shard: stats.shard ?? null,
    items: stats.items,
    bytes: stats.bytes,
    budgetBytes: stats.budgetBytes,
    hits,
    misses,
    stale: stats.stale,
    negative: stats.negative,
    hitRatio: hits + misses === 0 ? null : hits / (hits + misses),
    evictions: {
      maxBytes: evictedForBytes,
      maxItems: evictedForItems,
      shrunk: evictedByShrinking,
      dead,
    },
    evictionAgeMs: evicted === 0 ? null : Math.round(stats.evictedAgeMs / evicted),
    expirations: stats.expirations,
    invalidations: stats.invalidations,
    unflushed: stats.unflushed ?? 0,
  };
}
