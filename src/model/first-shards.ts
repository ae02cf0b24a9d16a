// The number of shards that a new cluster gets unless its operator chooses one.

/**
 * Each shard costs memory, messages, and a record for each invalidation. But with fewer than four
 * per node, some nodes hold a quarter more than others, and run out of memory first.
 */
export function defaultShardCount(nodes: number): number {
  return nodes <= 4 ? 16 : 64;
}

/** The help text of the corresponding flag. */
export const shardCountHelp = "shards of a new cluster (default: 16, or 64 with 5 or more nodes)";
