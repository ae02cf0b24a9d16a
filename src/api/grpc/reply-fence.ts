// The fields that every reply of a shard has.

import type { cache } from "../../gen/messages.js";
import type { ReplyFence } from "../../model/data-request.js";

export function fenced(fence: ReplyFence): {
  mapVersion: number;
  fence: cache.v1.Fence.$Properties;
} {
  const { shard, epoch, sequence, mapVersion } = fence;
  return { mapVersion, fence: { shard, epoch, sequence } };
}
