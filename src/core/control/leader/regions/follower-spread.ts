// Rebalances the read replicas among a region's nodes, typically after a node joins. Pure.

import type { NodeId } from "../../../../model/ids.js";
import { allReplicasOf, type Member, type Shard } from "../../../../model/shard-map.js";
import type { NodeRecord } from "../../state/control-state.js";
import { memberOf } from "../../state/registry.js";
import { loadTolerance, weightOf } from "../placement/placement.js";

export type ShardFollowers = {
  readonly shard: Shard;
  /** The shard's read replicas in the region, excluding those due for removal. */
  readonly followers: readonly Member[];
  /** Whether one of them may be replaced now. */
  readonly isMovable: boolean;
};

/** A new read replica, which allows an older one on a fuller node to be removed. */
export type AddedFollower = { readonly shard: Shard; readonly to: Member };

/**
 * Returns up to `max` read replicas to add, bringing each node closer to its weighted share.
 * Returns none while all nodes are within `loadTolerance`.
 */
export function spreadFollowers(
  nodes: readonly NodeRecord[],
  shards: readonly ShardFollowers[],
  max: number,
): readonly AddedFollower[] {
  const byNode = new Map<NodeId, ShardFollowers[]>(nodes.map(({ id }) => [id, []]));
  for (const one of shards) for (const { node } of one.followers) byNode.get(node)?.push(one);
  const loads = nodes.map((node) => {
    const shards = byNode.get(node.id) ?? [];
    return { node, shards, count: shards.length };
  });
  const total = loads.reduce((sum, { count }) => sum + count, 0);
  const weight = nodes.reduce((sum, node) => sum + weightOf(node), 0);
  const shareOf = (node: NodeRecord): number => (total * weightOf(node)) / weight;
  const isWorthwhile = (from: Load, to: Load): boolean => {
    const [sourceShare, targetShare] = [shareOf(from.node), shareOf(to.node)];
    const isNeeded =
      from.count > Math.ceil(sourceShare * (1 + loadTolerance)) ||
      to.count < Math.floor(targetShare * (1 - loadTolerance));
    return (
      isNeeded &&
      from.count - 1 >= Math.floor(sourceShare) &&
      to.count + 1 <= Math.ceil(targetShare)
    );
  };
  const added = new Map<Shard, AddedFollower>();
  const moveOne = (): boolean => {
    loads.sort((a, b) => a.count / weightOf(a.node) - b.count / weightOf(b.node));
    for (const to of loads) {
      for (const from of loads.toReversed()) {
        if (!isWorthwhile(from, to)) break;
        const moved = from.shards.find(
          ({ shard, isMovable }) =>
            isMovable &&
            !added.has(shard) &&
            allReplicasOf(shard).every(({ node }) => node !== to.node.id),
        );
        if (moved === undefined) continue;
        added.set(moved.shard, { shard: moved.shard, to: memberOf(to.node) });
        from.count -= 1;
        to.count += 1;
        return true;
      }
    }
    return false;
  };
  // Every step brings two nodes nearer to their shares, so the loop terminates.
  while (added.size < max && moveOne());
  return [...added.values()];
}

type Load = {
  readonly node: NodeRecord;
  readonly shards: readonly ShardFollowers[];
  count: number;
};
