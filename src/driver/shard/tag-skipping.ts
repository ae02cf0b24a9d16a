// Skips the tags of an invalidation that no item in a primary's shard can have (PROTOCOL §C3). The
// invalidations themselves advance the scan that builds the tag filter, so other workloads pay
// nothing.

import type { Instant } from "../../base/time.js";
import type { NamespaceId, Sequence, Slot } from "../../model/ids.js";
import type { HashedTag } from "../../model/tag-skips.js";
import type { Replica } from "../../replication/replica.js";
import type { ShardDriver } from "./shard-driver.js";

export type TagProbe = {
  readonly id: NamespaceId;
  readonly home: Slot;
  readonly tags: readonly HashedTag[];
  /** Whether the invalidation also confirms all earlier changes. */
  readonly isBarrier: boolean;
  readonly now: Instant;
};

/** A shard scans one item per slot and round, so the cost does not depend on the shard count. */
const scanBatchMin = 64;
const noTags: readonly string[] = [];

/** Returns the tags that must be logged; undefined means all. The caller has checked the lease. */
export function skipTags(
  { record, fastPath, store, replica }: ShardDriver,
  epoch: number,
  { id, home, tags, isBarrier, now }: TagProbe,
): readonly string[] | undefined {
  if (record === undefined || !fastPath.servesAt(epoch)) return undefined;
  const { lo, hi } = record.slots;
  // ⚑ home-shard-logs
  if (lo <= home && home <= hi) return undefined;
  const { skips } = store;
  const last = replica.last();
  const base = skips.build(last, Math.max(scanBatchMin, hi - lo));
  // Before the end of the scan, a replica or a journal may have items that the scan did not see.
  if (base > 0 && isFullyReplicated(replica, base)) skips.adopt();
  // Near caches need no record: their marks cover the whole log.
  // ⚑ barrier-awaits-replicas
  if (isBarrier && !isFullyReplicated(replica, last)) return undefined;
  let toLog: string[] | undefined;
  for (const tag of tags) {
    if (skips.skip(id, tag, last, now)) continue;
    toLog ??= [];
    toLog.push(tag.name);
  }
  return toLog ?? noTags;
}

/** Whether all replicas and the journal have the log up to `base`. */
function isFullyReplicated(replica: Replica, base: Sequence): boolean {
  // ⚑ filter-awaits-replicas
  return replica.acked() >= base && replica.status().copies.every(({ acked }) => acked >= base);
}
