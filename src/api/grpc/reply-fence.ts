// Builds the fields common to all shard responses: the map version and the fence (shard, epoch and
// sequence).

import type { cache } from "../../gen/messages.js";
import type { ReplyFence } from "../../model/data-request.js";

export function fenced(fence: ReplyFence): {
  mapVersion: number;
  fence: cache.v1.Fence.$Properties;
} {
  const { shard, epoch, sequence, mapVersion } = fence;
  return { mapVersion, fence: { shard, epoch, sequence } };
}
