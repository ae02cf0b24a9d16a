// Ends long-running operations, such as moves and drains, that are complete or can no longer
// succeed. It runs after every command, since any command may end one, so a leader change cannot
// leave an operation dangling.

import { introducedIn } from "../../../model/feature-versions.js";
import {
  hasMember,
  type Member,
  replicasOf,
  type Shard,
  sameMember,
} from "../../../model/shard-map.js";
import type { ControlState } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import {
  type DrainRecord,
  type MoveRecord,
  movesByShard,
  type OperationRecord,
  type RebalanceRecord,
} from "../state/operation.js";
import { currentRecord, holdsItems, isCurrent, isEligible } from "../state/registry.js";
import { countAtSite, isAtSite, sitesOf, totalReplicas } from "../state/sites.js";
import { handOverToMoveTarget } from "./hand-over.js";
import { cancelMove } from "./moves.js";

/** A move's phase, as derived from the current state. */
type MoveStatus = { readonly phase: "moving" | "done" | "aborted"; readonly outcome: string };

const moving: MoveStatus = { phase: "moving", outcome: "" };
const done: MoveStatus = { phase: "done", outcome: "" };

/**
 * Ends the operations that the current command completed or made impossible.
 * @param before the state that the command was applied to
 */
export function settleOperations(draft: Draft, before: ControlState): void {
  const open = [...draft.inProgress.values()];
  const moves = open.filter((one) => one.kind === "move");
  for (const move of moves) if (isAffected(draft, before, move)) settleMove(draft, move);
  for (const move of moves) if (isAffected(draft, before, move)) cancelIfTargetDrained(draft, move);
  for (const { id, shard } of moves) {
    const move = draft.inProgress.get(id);
    // ⚑ moved-once-in-sync
    if (move?.kind === "move") handOverToMoveTarget(draft, move, before.shards[shard]);
  }
  for (const operation of open) {
    if (operation.kind === "drain") settleDrain(draft, operation);
    else if (operation.kind === "rebalance") settleRebalance(draft, operation);
  }
}

/**
 * Whether the command changed anything that the move depends on. There may be thousands of moves,
 * and each takes several commands.
 */
function isAffected(draft: Draft, before: ControlState, { id, shard }: MoveRecord): boolean {
  if (draft.nodes !== before.nodes || draft.shard(shard) !== before.shards[shard]) return true;
  return draft.inProgress.get(id) !== before.inProgress.get(id);
}

function settleMove(draft: Draft, move: MoveRecord): void {
  const shard = draft.shard(move.shard);
  const status =
    shard &&
    (move.what === "copy" ? replicaStatus(draft, move, shard) : roleStatus(draft, move, shard));
  if (status === undefined || status.phase === move.phase) return;
  if (status.phase === "moving") {
    draft.putOperation({ ...move, phase: "moving" });
    return;
  }
  const { phase, outcome } = status;
  draft.putOperation({ ...move, phase, outcome, endedAt: draft.index });
  if (phase === "done") recordPinned(draft, move);
  draft.record({
    kind: phase === "done" ? "move" : "move-aborted",
    shards: [move.shard],
    from: move.from.node,
    to: move.to.node,
    reason: outcome === "" ? move.reason : outcome,
  });
}

/** Pins a manually placed replica, and removes the pins of replicas that no longer exist. */
function recordPinned(draft: Draft, { shard: id, to, what, parent }: MoveRecord): void {
  const shard = draft.shard(id);
  if (shard === undefined || draft.clusterVersion < introducedIn.pinnedReplicas || what !== "copy")
    return;
  const isManual = parent === 0;
  if (!isManual && shard.pinned === undefined) return;
  const pinned = replicasOf(shard)
    .map(({ node }) => node)
    .filter((node) => (node === to.node ? isManual : shard.pinned?.includes(node)));
  draft.putShard({ ...shard, pinned: pinned.length === 0 ? undefined : pinned });
}

/** Cancels a move whose target is being drained, unless the target serves the shard already. */
function cancelIfTargetDrained(draft: Draft, { id, to }: MoveRecord): void {
  const move = draft.inProgress.get(id);
  if (move?.kind !== "move") return;
  const target = currentRecord(draft.nodes, to);
  // ⚑ no-move-to-drained
  if (target?.state === "DRAINING" && target.drained) {
    cancelMove(draft, move, `${to.node} is being emptied`);
  }
}

/** The status of a replica move; undefined if unchanged. */
function replicaStatus(draft: Draft, move: MoveRecord, shard: Shard): MoveStatus | undefined {
  const { from, to, phase } = move;
  const replicas = replicasOf(shard);
  const hasSource = hasMember(replicas, from);
  if (!isCurrent(draft.nodes, to)) return abort(`${to.node} was restarted or has left`);
  if (hasMember(replicas, to)) {
    if (!hasMember(shard.inSync, to)) return moving;
    // ⚑ move-ends-without-source
    if (!hasSource || isDefunct(draft, shard, from)) return done;
    return isSourceRequired(draft, shard, from)
      ? abort("no copy can be spared: every node has one")
      : moving;
  }
  if (phase === "moving") return abort(`the copy on ${to.node} was dropped`);
  return hasSource ? undefined : abort(`${from.node} has no copy any more`);
}

/**
 * Whether the shard can neither spare a replica nor get another. Then the target joined while a
 * replica was missing, and the move would wait for the source replica's removal forever.
 */
function isSourceRequired(draft: Draft, shard: Shard, from: Member): boolean {
  const { nodes } = draft;
  const sites = sitesOf(draft);
  const { inSync } = shard;
  const replicas = replicasOf(shard);
  // A replica that is partitioned, or whose node is full, does not count as a replacement.
  if (inSync.filter((member) => isEligible(nodes, member)).length > totalReplicas(sites))
    return false;
  const holders = replicas.map(({ node }) => node);
  const free = [...nodes.values()].filter(
    (node) =>
      node.state === "ACTIVE" &&
      !holders.includes(node.id) &&
      sites.some((site) => isAtSite(site, node)),
  );
  if (draft.clusterVersion < introducedIn.usableSpares) return free.length === 0;
  // The leader adds a replica only at a site that lacks one, and never on a witness.
  const staying = holders.filter((node) => node !== from.node);
  const lacking = sites.filter((site) => countAtSite(site, staying, nodes) < site.replicaCount);
  const usable = lacking.length > 0 ? lacking : sites;
  return !free.some((node) => holdsItems(node) && usable.some((site) => isAtSite(site, node)));
}

/** Whether a replica is unusable, and remains listed only to report a loss. */
function isDefunct(draft: Draft, shard: Shard, member: Member): boolean {
  return !isEligible(draft.nodes, member) && !hasMember(shard.inSync, member);
}

function roleStatus(draft: Draft, { from, to }: MoveRecord, shard: Shard): MoveStatus | undefined {
  if (sameMember(shard.primary, to)) return done;
  if (!sameMember(shard.primary, from)) return abort(`${from.node} is not the primary any more`);
  const isSuccessor = isCurrent(draft.nodes, to) && hasMember(shard.inSync, to);
  return isSuccessor ? moving : abort(`${to.node} is not in sync any more`);
}

function abort(outcome: string): MoveStatus {
  return { phase: "aborted", outcome };
}

function settleDrain(draft: Draft, drain: DrainRecord): void {
  const state = draft.nodes.get(drain.node)?.state;
  const hasReplica = (shard: Shard) =>
    replicasOf(shard).some((one) => one.node === drain.node && !isDefunct(draft, shard, one));
  if (state === "ACTIVE") {
    const outcome = `${drain.node} was taken back`;
    for (const move of movesByShard(draft.inProgress).values()) {
      if (move.parent === drain.id) cancelMove(draft, move, outcome);
    }
    draft.putOperation({ ...drain, phase: "aborted", outcome, endedAt: draft.index });
  } else if (!draft.shards.some(hasReplica)) {
    draft.putOperation({ ...drain, phase: "done", endedAt: draft.index });
  }
}

function settleRebalance(draft: Draft, rebalance: RebalanceRecord): void {
  const isChild = (one: OperationRecord): one is MoveRecord =>
    one.kind === "move" && one.parent === rebalance.id;
  if ([...draft.inProgress.values()].some(isChild)) return;
  const moves = [...draft.operations.values()].filter(isChild);
  const abortedCount = moves.filter(({ phase }) => phase === "aborted").length;
  const phase = abortedCount === 0 ? "done" : "aborted";
  const outcome =
    abortedCount === 0 ? "" : `${abortedCount} of ${moves.length} moves were given up`;
  draft.putOperation({ ...rebalance, phase, outcome, endedAt: draft.index });
}
