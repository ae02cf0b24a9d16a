// Defers the rebuild of an absent node's replicas if it would evict items (PROTOCOL §6.8). Most
// absent nodes return within seconds, but evictions are permanent.

import { after, type Duration } from "../../../../base/time.js";
import type { NodeId, ShardId } from "../../../../model/ids.js";
import type { Shard } from "../../../../model/shard-map.js";
import type { MemoryReport } from "../../lease/message.js";
import type { LeaderView } from "../roster.js";
import type { ReplicaPlan } from "./replica-plans.js";

/** Memory reports change with every heartbeat, so they start no planning pass themselves. */
export const recheckMs: Duration = 1000;

/**
 * The plans to start now: all if they fit into free memory, otherwise those that cannot wait.
 * @param canWait whether the shard's absent replicas may return, and it can wait for them
 * @param areMoreDue whether these are only some of the missing replicas
 */
export function affordablePlans(
  plans: readonly ReplicaPlan[],
  canWait: (shard: Shard) => boolean,
  areMoreDue: boolean,
  cluster: LeaderView,
): readonly ReplicaPlan[] {
  if (plans.length === 0) return plans;
  const { time } = cluster;
  const { free, sizes } = memoryReports(cluster);
  if (free.size === 0) return plans;
  // ⚑ rebuild-evicts-nothing
  if (!areMoreDue && fitWithoutEviction(plans, cluster)) return plans;
  time.hasPassed(after(time.now, recheckMs));
  return plans.filter(({ shard }) => {
    // ⚑ unevictable-is-rebuilt-at-once
    if (sizes.get(shard.id)?.hasUnevictable) return true;
    return !canWait(shard);
  });
}

/** Whether the new replicas fit into the free memory of their nodes. */
export function fitWithoutEviction(plans: readonly ReplicaPlan[], cluster: LeaderView): boolean {
  const { free, sizes } = memoryReports(cluster);
  if (free.size === 0) return true;
  for (const { shard, join } of plans) {
    // A new primary reports the shard with its next heartbeat.
    const bytes = sizes.get(shard.id)?.bytes ?? Number.POSITIVE_INFINITY;
    for (const { node } of join) free.set(node, (free.get(node) ?? 0) - bytes);
  }
  const fits = [...free.values()].every((bytes) => bytes >= 0);
  if (!fits) cluster.time.hasPassed(after(cluster.time.now, recheckMs));
  return fits;
}

export function memoryReports({ roster, state }: LeaderView): {
  readonly free: Map<NodeId, number>;
  readonly sizes: ReadonlyMap<ShardId, MemoryReport["shards"][number]>;
} {
  const free = new Map<NodeId, number>();
  const sizes = new Map<ShardId, MemoryReport["shards"][number]>();
  for (const { record, heartbeat } of roster.live) {
    if (heartbeat?.memory === undefined) continue;
    free.set(record.id, heartbeat.memory.freeBytes);
    for (const one of heartbeat.memory.shards) {
      if (state.shards[one.shard]?.primary?.node === record.id) sizes.set(one.shard, one);
    }
  }
  return { free, sizes };
}
