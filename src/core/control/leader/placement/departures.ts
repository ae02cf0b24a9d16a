// Decides how many shards a node that is shutting down hands over at a time.

import { limits } from "../../../../model/limits.js";

/**
 * How many of the remaining shards or replicas move together. Each waits for its whole group, so
 * groups are small, but they scale with the remainder because the node has little time.
 */
export function departureBatchSize(remaining: number): number {
  return Math.max(limits.leavingGroupMin, Math.ceil(remaining / limits.leavingGroupsMax));
}
