// Applies a shard merge to local replicas (PROTOCOL §7). Those that have all records up to their
// primary's pause become replicas of the new shards; the others are dropped.

import { assert } from "../../base/assert.js";
import type { Instant } from "../../base/time.js";
import type { MergedReplica } from "../../core/replication/replica.js";
import type { ShardTime } from "../../model/ids.js";
import {
  allReplicasOf,
  hasMember,
  isWithin,
  type Member,
  type Merge,
  type MergedPart,
  type Shard,
} from "../../model/shard-map.js";
import type { CacheEngine, ShardStore } from "../../model/shard-store.js";
import type { ShardDriver } from "./shard-driver.js";

/** A merged shard and the local replicas of all its sources. */
export type LocalMerge = {
  readonly shard: Shard;
  readonly merge: Merge;
  readonly parts: readonly (MergedPart & { readonly driver: ShardDriver })[];
};

/**
 * The merges that this process can perform, sorted by id so that each id is free when needed.
 * @param replaced the replicas of shards that no longer exist
 */
export function localMergesOf(
  replaced: readonly ShardDriver[],
  shards: readonly Shard[],
  self: Member,
): readonly LocalMerge[] {
  return shards.flatMap((shard) => {
    const { merge } = shard;
    if (merge?.epoch !== shard.coldEpoch || !hasMember(allReplicasOf(shard), self)) return [];
    // A process that also missed a split cannot have been in sync.
    if (!merge.parts.every(({ slots }) => isWithin(slots, shard.slots))) return [];
    const parts = merge.parts.flatMap((part) => {
      const replicas = replaced.filter(({ record }) => record?.slots.lo === part.slots.lo);
      const [driver] = replicas.filter((one) => isReleased(one, part));
      assert(
        driver !== undefined || replicas.length === 0 || !hasMember(shard.inSync, self),
        () => `I10: an in-sync replica of shard ${shard.id} lacks records from before its merge`,
      );
      return driver === undefined ? [] : [{ ...part, driver }];
    });
    return parts.length === merge.parts.length ? [{ shard, merge, parts }] : [];
  });
}

function isReleased({ replica }: ShardDriver, part: MergedPart): boolean {
  const { epoch, last, staged, complete } = replica.position();
  // ⚑ merged-at-the-release
  return complete && !staged && epoch === part.epoch && last === part.last;
}

/** Combines the source stores, and returns the merged replica's starting position. */
export function mergeStores(
  engine: CacheEngine,
  { shard, merge, parts }: LocalMerge,
  now: Instant,
): { readonly store: ShardStore; readonly merged: MergedReplica } {
  const histories = parts.map(({ driver, slots, behindMs }) => {
    return { shard: driver.shard, slots, behindMs, lost: driver.replica.lostRanges(merge) };
  });
  const times = parts.map(({ driver, behindMs }) => driver.replica.shardTime(now) + behindMs);
  const time = Math.max(merge.time, ...times) as ShardTime;
  const merged = { merge, time, now, parts: parts.map(({ driver }) => driver.replica) };
  return { store: engine.merge(shard.id, histories, merge), merged };
}
