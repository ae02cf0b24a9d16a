// Rebalances onto nodes that return after their replicas were rebuilt elsewhere, and onto late
// starters of a new cluster. They would otherwise stay idle. newcomers.ts handles new nodes.

import { isNodeId, type NodeId } from "../../../../model/ids.js";
import { replicasOf, type Shard } from "../../../../model/shard-map.js";
import type { ControlState } from "../../state/control-state.js";
import { movesByShard } from "../../state/operation.js";
import { sitesOf, totalReplicas } from "../../state/sites.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";
import { loadsOf, planMovesOnto, underloadedNodes } from "./rebalance.js";

/** Tracks returning nodes for one leader term. */
export class ReturnedNodes {
  /** Nodes that returned and have not been handled yet. */
  readonly #pending = new Set<NodeId>();
  /** Those that returned to a shard with a surplus replica, and may therefore lose their own. */
  readonly #replaced = new Set<NodeId>();
  /** The last index of the history that was read. */
  #lastReadIndex = 0;
  /** The cluster's initial node count. */
  readonly #expectedNodes: number;

  constructor(expectedNodes: number) {
    this.#expectedNodes = expectedNodes;
  }

  plan(cluster: LeaderView, proposals: ProposalTracker): void {
    const { state, roster } = cluster;
    const isNewCluster = state.nodes.size <= this.#expectedNodes;
    let withSurplus: ReadonlySet<NodeId> | undefined;
    for (const id of returnedSince(state, this.#lastReadIndex, isNewCluster)) {
      this.#pending.add(id);
      withSurplus ??= nodesOfOverreplicatedShards(state);
      // ⚑ replaced-node-regains-its-share
      if (withSurplus.has(id)) this.#replaced.add(id);
    }
    this.#lastReadIndex = state.appliedIndex;
    if (this.#pending.size === 0 || !isClusterStable(cluster, proposals)) return;
    // The shares are known only once the surplus replicas are dropped.
    if (this.#replaced.size > 0 && hasSurplusInSync(state)) return;
    const underloaded = underloadedNodes(state);
    for (const { record } of roster.active) {
      const isUnderloaded = this.#pending.delete(record.id) && underloaded.has(record.id);
      const isReplaced = this.#replaced.delete(record.id) && state.settings.autoBalance;
      if (!isUnderloaded && !isReplaced) continue;
      // The next node is handled once these moves have finished.
      if (rebalanceOnto(record.id, isReplaced, state, proposals)) return;
    }
  }
}

function hasSurplusInSync(state: ControlState): boolean {
  const wanted = totalReplicas(sitesOf(state));
  return state.shards.some(({ inSync }) => inSync.length > wanted);
}

/** The extra replica of a move does not count. */
function nodesOfOverreplicatedShards(state: ControlState): ReadonlySet<NodeId> {
  const wanted = totalReplicas(sitesOf(state));
  const moves = movesByShard(state.inProgress);
  const members = state.shards.flatMap((shard) => {
    const replicas = replicasOf(shard);
    return replicas.length > wanted && !moves.has(shard.id) ? replicas : [];
  });
  return new Set(members.map(({ node }) => node));
}

/**
 * Nodes that registered a new process, or whose old one was unfenced, after this entry. Nodes that
 * never registered before count only if they are expected.
 */
function* returnedSince(
  { history }: ControlState,
  index: number,
  areNewExpected: boolean,
): Generator<NodeId> {
  for (let at = history.length - 1; at >= 0; at--) {
    const row = history[at];
    if (row === undefined || row.index <= index) return;
    const isKnown = row.from === row.to || areNewExpected;
    const isBack = row.kind === "unfence" || (row.kind === "register" && isKnown);
    if (isBack && isNodeId(row.to)) yield row.to;
  }
}

/**
 * Moves replicas to the node until it has its share. Unless it was replaced, it must have less than
 * half of that, since an operator may have chosen a smaller imbalance. The other nodes' primaries
 * stay where they are. Returns whether anything has to be moved.
 */
function rebalanceOnto(
  node: NodeId,
  isReplaced: boolean,
  state: ControlState,
  proposals: ProposalTracker,
): boolean {
  const items = planMovesOnto(state, [node]);
  const isMostlyEmpty = items.length > (loadsOf(state).get(node)?.copies ?? 0);
  if (items.length === 0 || !(isMostlyEmpty || isReplaced)) return false;
  const reason = isMostlyEmpty ? `${node} had too few replicas` : `${node} has returned`;
  const shards = items.map(({ shard }) => shard);
  proposals.propose(
    { kind: "begin-moves", items, together: true, parent: 0, reason },
    { shards, nodes: [] },
  );
  return true;
}

/**
 * Whether every shard has all its replicas: missing ones are restored first, and differing ones
 * repaired. Shards that cannot get theirs for lack of memory do not count.
 */
export function isClusterStable(
  { state, roster, slow }: LeaderView,
  proposals: ProposalTracker,
): boolean {
  if (roster.hasFailedVerification()) return false;
  const replicaCount = Math.min(state.settings.copies, roster.active.length);
  const isComplete = (shard: Shard): boolean =>
    roster.isServed(shard) &&
    shard.pendingOp === undefined &&
    (slow.has(shard.id) || (shard.joining.length === 0 && shard.inSync.length >= replicaCount)) &&
    !proposals.isShardBusy(shard.id);
  return state.inProgress.size === 0 && state.shards.every(isComplete);
}
