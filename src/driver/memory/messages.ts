// The messages about memory between the nodes that hold replicas of a shard (PROTOCOL §C2).

import { bits32, list, message, struct, union, type ValueOf, within } from "../../base/shape.js";
import type { ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";

/** The cluster version that introduced them. */
export const memoryMessagesSince = 4;

const shard = within<ShardId>(0, limits.shardsMax - 1);

const kinds = union({
  /** A sample of the reads that the sender has answered. Only a hint for eviction policies. */
  reads: struct({ shards: list(struct({ shard, hashes: list(bits32) })) }),
});

export type MemoryMessage = ValueOf<typeof kinds>;
export const memoryMessage = message(kinds);
