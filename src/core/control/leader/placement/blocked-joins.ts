// Finds another node for a new replica whose own node has no room for it (PROTOCOL §6.8). No
// eviction makes room for unevictable items, so the replica would otherwise keep joining forever.

import { after } from "../../../../base/time.js";
import type { NodeId } from "../../../../model/ids.js";
import { replicasOf, type Shard } from "../../../../model/shard-map.js";
import type { LeaderView } from "../roster.js";
import { memoryReports, recheckMs } from "./rebuild-cost.js";
import { planReplicas, type ReplicaPlan } from "./replica-plans.js";

/**
 * Plans a second new replica for those shards whose only one lacks room. Whichever is in sync first
 * stays.
 * @param joining the shards whose only joining replica would complete them
 * @param absent the nodes whose replicas do not count
 */
export function planAroundFullNodes(
  joining: readonly Shard[],
  absent: ReadonlySet<NodeId>,
  cluster: LeaderView,
): ReplicaPlan[] {
  if (joining.length === 0) return [];
  const { state, time } = cluster;
  const { free, sizes } = memoryReports(cluster);
  const bytesOf = ({ id }: Shard): number => sizes.get(id)?.bytes ?? 0;
  const unevictable = joining.filter(({ id }) => sizes.get(id)?.hasUnevictable);
  if (unevictable.length > 0) time.hasPassed(after(time.now, recheckMs));
  const blocked = unevictable.filter((shard) =>
    shard.joining.every(
      ({ node }) => (free.get(node) ?? Number.POSITIVE_INFINITY) < bytesOf(shard),
    ),
  );
  const reserve = (shard: Shard, members: Shard["joining"]): void => {
    for (const { node } of members) free.set(node, (free.get(node) ?? 0) - bytesOf(shard));
  };
  if (blocked.length > 0) for (const shard of state.shards) reserve(shard, shard.joining);
  return blocked.flatMap((shard) => {
    const holders = replicasOf(shard).map(({ node }) => node);
    const full = [...state.nodes.keys()].filter(
      (node) => !holders.includes(node) && (free.get(node) ?? 0) < bytesOf(shard),
    );
    const unusable = [...shard.joining.map(({ node }) => node), ...full];
    const plans = planReplicas(state, [shard], absent, undefined, () => unusable);
    for (const { join } of plans) reserve(shard, join);
    return plans;
  });
}
