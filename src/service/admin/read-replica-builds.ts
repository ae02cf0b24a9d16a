// Reports the read replicas that a node is still receiving. The control state lists them from the
// start, so only the node knows that they are incomplete.

import type { NodeDriver } from "../../driver/node.js";
import { allReplicasOf, followersOf, hasMember, type Shard } from "../../model/shard-map.js";

/**
 * Describes the builds in progress; undefined if there are none. A replica that has no memory or
 * cannot reach its primary is left out, because waiting for it would block a rollout forever.
 */
export function readReplicaBuilds(node: NodeDriver): string | undefined {
  const { state, member, self, options } = node;
  if (member === undefined || state.settings.home === "") return undefined;
  const mayReceive =
    state.settings.followers > 0 &&
    options.memoryBytes > 0 &&
    state.nodes.get(self)?.state === "ACTIVE";
  // A restarted node may get its lease just before the leader assigns its read replicas.
  const isDue = (shard: Shard): boolean =>
    mayReceive &&
    !allReplicasOf(shard).some((one) => state.nodes.get(one.node)?.region === options.region);
  const assigned = state.shards.filter(
    (shard) => hasMember(followersOf(shard), member) || isDue(shard),
  );
  const building = assigned.filter(({ id, primary }) => {
    const replica = node.shard(id)?.replica;
    if (primary === undefined || replica?.position().complete || replica?.isOutOfMemory)
      return false;
    return options.ports.transport.peerInfo(primary.node) !== undefined;
  });
  if (building.length === 0) return undefined;
  return `${self} is still copying ${building.length} of its ${assigned.length} read replicas`;
}
