// Paces the handovers and replica removals of a departing node.

import { limits } from "../../../model/limits.js";

/**
 * How many of the shards or replicas that are left go at once. Each waits for the work of its whole
 * group, so groups are small; but they grow with what is left, since the node has little time.
 */
export function groupOf(left: number): number {
  return Math.max(limits.leavingGroupMin, Math.ceil(left / limits.leavingGroupsMax));
}
