// Chooses where the replicas of a draining node go, for the leader and for a dry run.

import type { NodeId } from "../../../../model/ids.js";
import { type Member, replicasOf, type Shard } from "../../../../model/shard-map.js";
import type { MoveItem } from "../../commands/command.js";
import type { ControlState } from "../../state/control-state.js";
import { movesByShard } from "../../state/operation.js";
import { needsJournal } from "./bad-disks.js";
import type { PlannedMove } from "./rebalance.js";
import { planReplicas, type ReplicaPlan } from "./replica-plans.js";

type NodeHealth = {
  badDisks(): readonly NodeId[];
  isLive(member: Member): boolean;
};

/** The moves of these shards' replicas off `node`. Shards without a target are left out. */
export function drainMoves(
  state: ControlState,
  node: NodeId,
  held: readonly Shard[],
  health: NodeHealth,
): readonly MoveItem[] {
  const leaving = [...state.nodes.values()].filter((one) => one.state !== "ACTIVE");
  const plan = (shards: readonly Shard[], avoided: readonly NodeId[]): readonly ReplicaPlan[] =>
    shards.length === 0
      ? []
      : planReplicas(state, shards, new Set([...leaving.map(({ id }) => id), ...avoided]));
  const badDisks = health.badDisks();
  const isRestricted = (shard: Shard): boolean => badDisks.length > 0 && needsJournal(shard, state);
  const unrestricted = held.filter((shard) => !isRestricted(shard));
  const plans = [...plan(unrestricted, []), ...plan(held.filter(isRestricted), badDisks)];
  const items: MoveItem[] = [];
  for (const { shard, join } of plans) {
    const from = replicasOf(shard).find((member) => member.node === node);
    const to = join.find((member) => health.isLive(member));
    if (from !== undefined && to !== undefined) items.push({ shard: shard.id, from, to });
  }
  return items;
}

/**
 * The remaining moves of a drain that has begun in `state`. Only the leader knows the health of
 * nodes, so this assumes that all active ones can take replicas.
 */
export function previewDrain(state: ControlState, node: NodeId): readonly PlannedMove[] {
  const running = [...movesByShard(state.inProgress).values()].filter(
    ({ from, what }) => from.node === node && what === "copy",
  );
  const moving = new Set(running.map(({ shard }) => shard));
  const held = state.shards.filter(
    (shard) => !moving.has(shard.id) && replicasOf(shard).some((member) => member.node === node),
  );
  const planned = drainMoves(state, node, held, { badDisks: () => [], isLive: () => true });
  return [...running, ...planned]
    .map(({ shard, from, to }): PlannedMove => ({ shard, from, to, what: "copy" }))
    .sort((a, b) => a.shard - b.shard);
}
