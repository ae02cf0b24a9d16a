// Schedules replica moves (PROTOCOL §7): starts a few at a time, cancels those whose target is
// unreachable, and creates the moves of a drain. "One shard move" in
// docs/internals/architecture.md lists the steps that follow.

import { after, type Instant } from "../../../../base/time.js";
import type { NodeId, ShardId } from "../../../../model/ids.js";
import { limits } from "../../../../model/limits.js";
import {
  expectationOf,
  hasMember,
  type Member,
  replicasOf,
  type Shard,
} from "../../../../model/shard-map.js";
import type { ChangeReplicas } from "../../commands/command.js";
import { type DrainRecord, type MoveRecord, movesByShard } from "../../state/operation.js";
import { isActive } from "../../state/registry.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";
import { isBlockedByDisk } from "./bad-disks.js";
import { drainMoves } from "./drain-plan.js";
import { isTransferDone, MoveThrottle } from "./move-pace.js";

/** At most one proposal that adds move targets is in flight. */
const topic = "joins of moves";

/** Schedules moves for one leader term. */
export class MoveSchedule {
  /** When each move's target became unavailable, by operation. */
  readonly #downSince = new Map<number, Instant>();
  readonly #throttle = new MoveThrottle();

  plan(cluster: LeaderView, proposals: ProposalTracker): void {
    const { inProgress } = cluster.state;
    const moves = movesByShard(inProgress);
    for (const id of this.#downSince.keys()) if (!inProgress.has(id)) this.#downSince.delete(id);
    const all = [...moves.values()];
    const quota = this.#throttle.capacity(all, cluster);
    if (all.length > 0) {
      joinTargets(all, quota, cluster, proposals);
      this.#cancelStuck(all, cluster, proposals);
    }
    for (const operation of inProgress.values()) {
      if (operation.kind === "drain") planDrainMoves(operation, moves, cluster, proposals);
    }
  }

  /** Abandons moves whose target is down, or has a bad disk, beyond the wait for lost replicas. */
  #cancelStuck(
    moves: readonly MoveRecord[],
    cluster: LeaderView,
    proposals: ProposalTracker,
  ): void {
    const { state, roster, time } = cluster;
    for (const { id, shard, to } of moves) {
      const record = state.shards[shard];
      // ⚑ move-to-bad-disk-ends
      const isBlocked = record !== undefined && isBlockedByDisk(record, to, cluster);
      if (roster.isLive(to) && !isBlocked) {
        this.#downSince.delete(id);
        continue;
      }
      const since = this.#downSince.get(id) ?? time.now;
      this.#downSince.set(id, since);
      const timeout = state.settings.leaseMs + state.settings.restoreAfterMs;
      // ⚑ dead-target-given-up
      if (!time.hasPassed(after(since, timeout)) || proposals.isShardBusy(shard)) continue;
      const reason = `${to.node} ${isBlocked ? "cannot write its journal" : "is unreachable"}`;
      proposals.propose({ kind: "cancel-operation", id, reason }, { shards: [shard], nodes: [] });
    }
  }
}

/**
 * Lets the targets of queued moves join, within the limits of their nodes and primaries. At most
 * `quota` of them belong to a rebalance or drain.
 */
function joinTargets(
  moves: readonly MoveRecord[],
  quota: number,
  cluster: LeaderView,
  proposals: ProposalTracker,
): void {
  const { state, roster, slow } = cluster;
  // The joins proposed a moment ago are not yet counted among the transfers.
  if (proposals.isTopicBusy(topic)) return;
  const queued = sortByPriority(
    moves.filter(
      ({ phase, what, parent }) =>
        phase === "queued" && what === "copy" && (quota > 0 || parent === 0),
    ),
    cluster,
  );
  if (queued.length === 0) return;
  const busy = transfersOf(state.shards, moves, slow);
  const items: ChangeReplicas["items"][number][] = [];
  let left = quota;
  for (const { shard: id, to, parent } of queued) {
    const shard = state.shards[id];
    if (shard?.primary === undefined || shard.pendingOp !== undefined) continue;
    if (proposals.isShardBusy(id) || !roster.isServed(shard) || !isActive(state.nodes, to))
      continue;
    if (!roster.isLive(to)) continue;
    const endpoints = [to.node, shard.primary.node];
    if (!endpoints.every((node) => busy.hasCapacity(node, parent === 0))) continue;
    if (parent !== 0 && left-- <= 0) continue;
    for (const node of endpoints) busy.add(node, true);
    items.push({ expect: expectationOf(shard), join: [to], drop: [] });
  }
  if (items.length === 0) return;
  const shards = items.map(({ expect }) => expect.shard);
  proposals.propose({ kind: "change-copies", items }, { shards, nodes: [], topic });
}

/**
 * The order of moves. Moves of a rebalance come after those that a drain needs: its own, and any
 * other move of a shard with a replica on the drained node. Last come moves to a node where another
 * replica is slow to join, since it may lack memory.
 */
function sortByPriority(
  moves: readonly MoveRecord[],
  { state, slow }: LeaderView,
): readonly MoveRecord[] {
  const full = new Set(
    [...slow].flatMap((id) => state.shards[id]?.joining ?? []).map(({ node }) => node),
  );
  const isDrained = ({ node }: Member): boolean => state.nodes.get(node)?.state === "DRAINING";
  const isUrgent = ({ shard: id, parent }: MoveRecord): boolean => {
    const shard = state.shards[id];
    return (
      state.inProgress.get(parent)?.kind !== "rebalance" ||
      (shard !== undefined && replicasOf(shard).some(isDrained))
    );
  };
  const rank = (move: MoveRecord): number =>
    (full.has(move.to.node) ? 2 : 0) + (isUrgent(move) ? 0 : 1);
  return moves.toSorted((a, b) => rank(a) - rank(b));
}

/**
 * How many replicas each node sends or receives in full, or still has to hand over for a move: for
 * a small shard, a handover takes as long as the transfer.
 */
class TransferCounts {
  readonly #all = new Map<NodeId, number>();
  readonly #fullSyncs = new Map<NodeId, number>();

  add(node: NodeId, isFullSync: boolean): void {
    this.#all.set(node, (this.#all.get(node) ?? 0) + 1);
    if (isFullSync) this.#fullSyncs.set(node, (this.#fullSyncs.get(node) ?? 0) + 1);
  }

  /** @param isManual whether an operator is waiting for the new move */
  hasCapacity(node: NodeId, isManual: boolean): boolean {
    const all = this.#all.get(node) ?? 0;
    if (!isManual) return all < limits.transfersPerNodeMax;
    const fullSyncs = this.#fullSyncs.get(node) ?? 0;
    return fullSyncs < limits.askedFillsPerNodeMax && all < limits.askedTransfersPerNodeMax;
  }
}

function transfersOf(
  shards: readonly Shard[],
  moves: readonly MoveRecord[],
  slow: ReadonlySet<ShardId>,
): TransferCounts {
  const transfers = new TransferCounts();
  for (const { id, primary, joining } of shards) {
    if (slow.has(id)) continue;
    for (const { node } of joining) {
      transfers.add(node, true);
      if (primary !== undefined) transfers.add(primary.node, true);
    }
  }
  for (const { phase, shard, from, to } of moves) {
    if (phase !== "moving" || shards[shard]?.joining.length !== 0) continue;
    if (isTransferDone(shards[shard], from, to)) continue;
    transfers.add(from.node, false);
    transfers.add(to.node, false);
  }
  return transfers;
}

/** Requests moves of the replicas that a draining node still holds. */
function planDrainMoves(
  { id: parent, node }: DrainRecord,
  moves: ReadonlyMap<ShardId, MoveRecord>,
  { state, roster }: LeaderView,
  proposals: ProposalTracker,
): void {
  const held = state.shards.filter(
    (shard) =>
      !moves.has(shard.id) &&
      !proposals.isShardBusy(shard.id) &&
      roster.isServed(shard) &&
      replicasOf(shard).some(
        (member) =>
          member.node === node && (roster.isLive(member) || hasMember(shard.inSync, member)),
      ),
  );
  if (held.length === 0) return;
  const items = drainMoves(state, node, held, roster);
  if (items.length === 0) return;
  const shards = items.map(({ shard }) => shard);
  const reason = `${node} is draining`;
  proposals.propose(
    { kind: "begin-moves", items, together: false, parent, reason },
    { shards, nodes: [] },
  );
}
