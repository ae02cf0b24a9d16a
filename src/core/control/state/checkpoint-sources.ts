// Matches the replicas of a shutdown checkpoint with the current shards (PROTOCOL §12). The control
// state and the node that loads the checkpoint must agree on this.

import type { Sequence, ShardId } from "../../../model/ids.js";
import { isWithin, type Merge, type Shard, type SlotRange } from "../../../model/shard-map.js";

type SavedReplica = SlotRange & { readonly shard: ShardId; readonly last: Sequence };

export type CheckpointSources<T> = {
  /** One replica, or one for each part of `merge`. */
  readonly replicas: readonly T[];
  /** The merge that the replicas have missed. */
  readonly merge?: Merge;
  readonly last: Sequence;
};

/**
 * The saved replicas that make up a shard; undefined if there are none.
 * @param isInSync a split or merge can commit after all in-sync replicas were saved. They cannot
 * miss a second one, which would need their acknowledgements
 */
export function checkpointSourcesOf<T extends SavedReplica>(
  shard: Shard,
  saved: readonly T[],
  isInSync: boolean,
): CheckpointSources<T> | undefined {
  const { id, slots, merge } = shard;
  const same = saved.find((one) => one.shard === id && hasSlots(one, slots));
  if (same !== undefined) return { replicas: [same], last: same.last };
  // ⚑ checkpoint-follows-resharding
  if (!isInSync) return undefined;
  const parent = saved.find((one) => isWithin(slots, one) && !hasSlots(one, slots));
  if (parent !== undefined) return { replicas: [parent], last: parent.last };
  if (merge?.epoch !== shard.coldEpoch) return undefined;
  const replicas = merge.parts.flatMap((part) => {
    return saved.find((one) => hasSlots(one, part.slots) && one.last === part.last) ?? [];
  });
  return replicas.length === merge.parts.length ? { replicas, merge, last: merge.last } : undefined;
}

function hasSlots({ lo, hi }: SlotRange, slots: SlotRange): boolean {
  return lo === slots.lo && hi === slots.hi;
}
