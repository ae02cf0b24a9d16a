// Checks whether a node that is still starting has a replica of a shard that no other node serves.
// No I/O.

import type { ControlState } from "../../core/control/state/control-state.js";
import { isEligible } from "../../core/control/state/registry.js";
import type { NodeId } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";

/** Whether a shard that no other node serves has an in-sync replica on this one. */
export function hasUnservedReplica({ shards, nodes }: ControlState, self: NodeId): boolean {
  const isOther = (one: Member): boolean => one.node !== self && isEligible(nodes, one);
  return shards.some(
    ({ inSync, primary }) =>
      inSync.some(({ node }) => node === self) && !(primary && isOther(primary)),
  );
}
