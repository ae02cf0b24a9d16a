// Rebalances onto nodes that return empty after their replicas were rebuilt elsewhere, and onto
// late starters of a new cluster. They would otherwise stay idle. newcomers.ts handles new nodes.

import { isNodeId, type NodeId } from "../../../../model/ids.js";
import type { Shard } from "../../../../model/shard-map.js";
import type { ControlState } from "../../state/control-state.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";
import { loadsOf, planMovesOnto, underloadedNodes } from "./rebalance.js";

/** Tracks returning nodes for one leader term. */
export class ReturnedNodes {
  /** Nodes that returned and have not been handled yet. */
  readonly #pending = new Set<NodeId>();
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
    for (const id of returnedSince(state, this.#lastReadIndex, isNewCluster)) this.#pending.add(id);
    this.#lastReadIndex = state.appliedIndex;
    if (this.#pending.size === 0 || !isClusterStable(cluster, proposals)) return;
    const underloaded = underloadedNodes(state);
    for (const { record } of roster.active) {
      const isUnderloaded = this.#pending.delete(record.id) && underloaded.has(record.id);
      // The next node is handled once these moves have finished.
      if (isUnderloaded && rebalanceOnto(record.id, state, proposals)) return;
    }
  }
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
 * Moves replicas to the node until it has its share, if it has less than half of that. The other
 * nodes' primaries stay where they are. Returns whether anything has to be moved.
 */
function rebalanceOnto(node: NodeId, state: ControlState, proposals: ProposalTracker): boolean {
  const items = planMovesOnto(state, [node]);
  if (items.length <= (loadsOf(state).get(node)?.copies ?? 0)) return false;
  const reason = `${node} has started empty`;
  const shards = items.map(({ shard }) => shard);
  proposals.propose(
    { kind: "begin-moves", items, together: true, parent: 0, reason },
    { shards, nodes: [] },
  );
  return true;
}

/**
 * Whether every shard has all its replicas: missing replicas are restored first. Shards that cannot
 * get theirs for lack of memory do not count.
 */
export function isClusterStable(
  { state, roster, slow }: LeaderView,
  proposals: ProposalTracker,
): boolean {
  const replicaCount = Math.min(state.settings.copies, roster.active.length);
  const isComplete = (shard: Shard): boolean =>
    roster.isServed(shard) &&
    shard.pendingOp === undefined &&
    (slow.has(shard.id) || (shard.joining.length === 0 && shard.inSync.length >= replicaCount)) &&
    !proposals.isShardBusy(shard.id);
  return state.inProgress.size === 0 && state.shards.every(isComplete);
}
