// Assigns the replicas of a shutdown checkpoint to the shards that a process holds (PROTOCOL §12).

import type { SealedReplica } from "../../core/control/commands/command.js";
import {
  type CheckpointSources,
  checkpointSourcesOf,
} from "../../core/control/state/checkpoint-sources.js";
import type { RestoredReplica } from "../../core/replication/sealed-replica.js";
import { hasMember, holdsReplica, type Member, type Shard } from "../../model/shard-map.js";
import type { ShardStore } from "../../model/shard-store.js";

export type LoadedReplica = SealedReplica & {
  readonly store: ShardStore;
  readonly replica: RestoredReplica;
};

type Assignment<T> = CheckpointSources<T> & { readonly shard: Shard };

/** The shards of this process that these replicas can restore, in the order of their ids. */
export function assignReplicas<T extends SealedReplica>(
  replicas: readonly T[],
  shards: readonly Shard[],
  self: Member,
): Assignment<T>[] {
  return shards.flatMap((shard) => {
    if (!holdsReplica(shard, self)) return [];
    const sources = checkpointSourcesOf(shard, replicas, hasMember(shard.inSync, self));
    return sources === undefined ? [] : { shard, ...sources };
  });
}

/** Each assigned replica once, although both halves of a split use it. */
export function assignedReplicas<T>(assignments: readonly Assignment<T>[]): T[] {
  return [...new Set(assignments.flatMap(({ replicas }) => replicas))];
}
