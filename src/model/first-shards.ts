// The number of shards that a new cluster gets unless its operator chooses one.

/**
 * Each shard costs memory, messages, and a record for each invalidation. But with fewer than four
 * per node, some nodes hold a quarter more than others, and run out of memory first. A power of two
 * gives every shard the same number of slots.
 */
export function defaultShardCount(nodes: number): number {
  return nodes <= 4 ? 16 : Math.max(64, 2 ** Math.ceil(Math.log2(4 * nodes)));
}

/** The help text of the corresponding flag. */
export const shardCountHelp =
  "shards of a new cluster (default: 16, 64 from 5 nodes, 4 to 8 per node from 17)";
