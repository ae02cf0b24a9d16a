// Types and constants for memory grants (PROTOCOL §C2). Each node grants memory to the primaries of
// its replicas, and a write must fit the grant of every node that hosts its shard.

import { counter, flag, signed, struct, type ValueOf } from "../../base/schema.js";

/** The fraction of memory for items. The rest allows for fragmentation (PROTOCOL §C2: 12 %). */
export const itemsFraction = 1 / 1.12;

/**
 * The fraction that the pool may use of the memory left by other namespaces. The rest absorbs
 * delays. Commands depend on it, so a change needs a cluster version.
 */
export const poolFraction = 0.98;

/** The fraction for the pool's unevictable items. The rest keeps caches working beside them. */
export const pinnedFraction = 0.9;

/** Evictable bytes, and how many of them were read recently. */
const evictable = struct({ bytes: counter(), hot: counter() });
export type Evictable = ValueOf<typeof evictable>;

/** A shard's memory usage, in charged bytes. */
export const shardUsage = struct({
  bytes: counter(),
  /** Usage in pooled namespaces (`max_bytes_pct`) and in fixed-size namespaces. */
  pool: evictable,
  fixed: evictable,
  /** Unevictable bytes in the pool. */
  poolPinned: counter(),
});
export type ShardUsage = ValueOf<typeof shardUsage>;

/** The bytes of a shard that cannot be evicted. */
export function unevictableBytesOf({ bytes, pool, fixed }: ShardUsage): number {
  return bytes - pool.bytes - fixed.bytes;
}

/** The highest score is evicted first. A hot byte weighs 1/32 of a cold one. */
export function evictionScore({ bytes, hot }: Evictable): number {
  return bytes - (Math.min(hot, bytes) * 31) / 32;
}

/**
 * A node's memory grant to one primary. Limits refer to the counters of its {@link MemoryAccount}.
 */
export const memoryGrant = struct({
  /** The node's memory for items. */
  capacity: counter(),
  limit: signed,
  pinnedLimit: signed,
  /** The largest write for which evictions could make room. */
  largestWrite: counter(),
  /**
   * A write of at least this size evicts if it exceeds the grant. A smaller one waits for the next
   * grant.
   */
  evictsFrom: counter(),
  /** Whether the node is full: all writes evict, and usage above the grant must be evicted. */
  isFull: flag,
  /** Whether the pool is used up, so that namespaces with a fixed size are evicted. */
  evictsFixed: flag,
  /** Whether another primary has colder data on the node. */
  hasColderPeer: flag,
  /** Whether that primary has so much more cold data that writes wait for it to evict instead. */
  defersToPeer: flag,
});
export type MemoryGrant = ValueOf<typeof memoryGrant>;

const unlimitedGrant: MemoryGrant = {
  capacity: Number.POSITIVE_INFINITY,
  limit: Number.POSITIVE_INFINITY,
  pinnedLimit: Number.POSITIVE_INFINITY,
  largestWrite: Number.POSITIVE_INFINITY,
  evictsFrom: Number.POSITIVE_INFINITY,
  isFull: false,
  evictsFixed: false,
  hasColderPeer: false,
  defersToPeer: false,
};

/**
 * A primary's memory grant and usage on one node, for all of its shards that have a replica there.
 */
export class MemoryAccount {
  /** The net growth of those shards since the account was opened. Handovers do not change it. */
  grown = 0;
  /** The counter for unevictable bytes in the pool. */
  pinned = 0;
  /** The bytes evicted to stay within this grant. */
  evicted = 0;
  /** The size of the largest waiting write. */
  waitingBytes = 0;
  /** Bytes to evict although they were granted: free memory is too fragmented, or still in use. */
  shortBy = 0;
  /** Unlimited until the first grant. */
  grant = unlimitedGrant;
  /** Whether the node is unresponsive, in which case writes must not wait for it. */
  isUnresponsive = false;
  /** Whether the grant is exceeded and nothing is evictable. */
  isStuck = false;

  /** Negative if the shards exceed their grant. */
  get headroom(): number {
    return this.grant.limit - this.grown;
  }

  get pinnedHeadroom(): number {
    return this.grant.pinnedLimit - this.pinned;
  }

  /** The bytes that must be evicted even without writes. */
  get bytesToEvict(): number {
    return this.isStuck ? 0 : Math.max(this.shortBy, this.grant.isFull ? -this.headroom : 0);
  }
}
