// Builds the fields common to all data responses: the shard map version, and the "fence", which
// names the shard, its primary's epoch and the replication sequence number.

import type { cache } from "../../gen/messages.js";
import type { ReplyFence } from "../../model/data-request.js";

export function fenceFields(fence: ReplyFence): {
  mapVersion: number;
  fence: cache.v1.Fence.$Properties;
} {
  const { shard, epoch, sequence, mapVersion } = fence;
  return { mapVersion, fence: { shard, epoch, sequence } };
}
