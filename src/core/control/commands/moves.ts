// The commands that start and cancel replica moves and node drains (PROTOCOL §7). They only record
// the desired state; the leader works towards it, and `settleOperations` detects completion.

import type { NodeId } from "../../../model/ids.js";
import {
  hasMember,
  type Member,
  memberText,
  replicasOf,
  type Shard,
  sameMember,
} from "../../../model/shard-map.js";
import type { NodeRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import {
  drainOf,
  isInProgress,
  type MoveRecord,
  movesByShard,
  type OperationRecord,
} from "../state/operation.js";
import { currentRecord, holdsItems, isActive } from "../state/registry.js";
import { isAtSite, sitesOf } from "../state/sites.js";
import type { BeginDrain, BeginMoves, CancelOperation, CommandResult } from "./command.js";
import { abortHandOver } from "./hand-over.js";
import { resumePausedShards } from "./merges.js";
import { clearAllNewcomers } from "./newcomers.js";
import { Batch, conflict, done, type Refusal, refused } from "./outcome.js";
import { cancelSplit } from "./splits.js";

export function applyBeginMoves(draft: Draft, command: BeginMoves): CommandResult {
  const { items, together, parent, reason } = command;
  const other = [...draft.inProgress.values()].find((one) => one.kind === "rebalance");
  if (together && other !== undefined) {
    return refused(draft, "CONFLICT", `a rebalance is already in progress (operation ${other.id})`);
  }
  const moving = new Set(movesByShard(draft.inProgress).keys());
  const accepted: { readonly shard: Shard; readonly from: Member; readonly to: Member }[] = [];
  const batch = new Batch(draft);
  for (const { shard: id, from, to } of items) {
    batch.shard(id, (shard) => {
      const refusal = moving.has(shard.id)
        ? conflict(`shard ${shard.id} is being moved already`)
        : moveRefusal(draft, shard, { from, to });
      if (refusal !== undefined) return refusal;
      moving.add(shard.id);
      accepted.push({ shard, from, to });
      return undefined;
    });
  }
  if (accepted.length === 0) return batch.result();
  const group = together
    ? draft.beginOperation({ kind: "rebalance", moves: accepted.length, phase: "moving", reason })
    : parent;
  const ids = accepted.map((move) => beginMove(draft, move, { parent: group, reason }));
  return batch.result(together ? group : (ids[0] ?? 0));
}

function beginMove(
  draft: Draft,
  { shard, from, to }: { readonly shard: Shard; readonly from: Member; readonly to: Member },
  { parent, reason }: { readonly parent: number; readonly reason: string },
): number {
  const what = hasMember(shard.inSync, to) ? "role" : "copy";
  const head = { kind: "move", shard: shard.id, basis: shard.epoch, phase: "queued" } as const;
  return draft.beginOperation({ ...head, from, to, what, parent, reason });
}

function moveRefusal(
  draft: Draft,
  shard: Shard,
  { from, to }: { from: Member; to: Member },
): Refusal | undefined {
  if (!hasMember(replicasOf(shard), from)) {
    return conflict(`${memberText(from)} has no copy of shard ${shard.id}`);
  }
  if (!isActive(draft.nodes, to)) return conflict(`${memberText(to)} is not active`);
  const target = draft.nodes.get(to.node);
  if (draft.clusterVersion > 1 && target !== undefined && !holdsItems(target)) {
    return conflict(`${to.node} is a witness: it votes, but holds no items`);
  }
  const sites = sitesOf(draft);
  if (!sites.some((site) => isAtSite(site, target))) {
    const regions = sites.map(({ region }) => region).join(" and ");
    return conflict(`replicas must be in ${regions}, but ${to.node} is in ${target?.region}`);
  }
  if (!replicasOf(shard).some(({ node }) => node === to.node)) return undefined;
  if (sameMember(shard.primary, from) && !sameMember(from, to) && hasMember(shard.inSync, to)) {
    return undefined;
  }
  return conflict(`${to.node} has a copy of shard ${shard.id} already`);
}

/** Starts draining a node. Rejected if the other nodes cannot hold all replicas. */
export function applyBeginDrain(draft: Draft, command: BeginDrain): CommandResult {
  const { node: member, reason } = command;
  const node = currentRecord(draft.nodes, member);
  if (node === undefined) {
    return refused(draft, "CONFLICT", `${memberText(member)} is not registered`);
  }
  // A node that is expected to return must have no replicas when it does.
  const isAbsent = node.state === "FENCED";
  if ((isAbsent && node.leftAt === undefined) || node.state === "GONE") {
    return refused(draft, "CONFLICT", `${node.id} is ${node.state}`);
  }
  const existing = drainOf(draft.inProgress, node.id);
  if (existing !== undefined) return done(draft, existing.id);
  const others = [...draft.nodes.values()].filter(
    ({ id, state }) => id !== node.id && state === "ACTIVE",
  );
  const refusal = drainRefusal(draft, node.id, others);
  if (refusal !== undefined) return refused(draft, refusal.code, refusal.message);
  const id = draft.beginOperation({ kind: "drain", node: node.id, phase: "moving", reason });
  const state = isAbsent ? "FENCED" : "DRAINING";
  draft.putNode({ ...node, state, resting: false, drained: true });
  draft.record({ kind: "drain", from: node.id, reason });
  return done(draft, id);
}

/** Explains why the remaining nodes could not hold all replicas in their required regions. */
function drainRefusal(
  draft: Draft,
  without: NodeId,
  others: readonly NodeRecord[],
): Refusal | undefined {
  for (const site of sitesOf(draft)) {
    const left = others.filter((one) => isAtSite(site, one) && holdsItems(one)).length;
    if (left >= site.wanted || !isAtSite(site, draft.nodes.get(without))) continue;
    const where = site.region === undefined ? "" : ` in ${site.region}`;
    const what = `${left} active nodes remain${where} for ${site.wanted} copies`;
    return conflict(`without ${without} ${what}`);
  }
  return undefined;
}

/** Cancels the parts of an operation that are not done yet. */
export function applyCancelOperation(draft: Draft, command: CancelOperation): CommandResult {
  const { id, reason } = command;
  const operation = draft.operations.get(id);
  if (operation === undefined) return refused(draft, "NOT_FOUND", `no operation ${id}`);
  if (!isInProgress(operation)) {
    return refused(draft, "CONFLICT", `operation ${id} has ended: ${operation.phase}`);
  }
  const refusal = cancel(draft, operation, reason);
  if (refusal !== undefined) return refused(draft, refusal.code, refusal.message);
  return done(draft, id);
}

function cancel(draft: Draft, operation: OperationRecord, reason: string): Refusal | undefined {
  if (operation.kind === "hand-over") {
    const shard = draft.shard(operation.shard);
    return shard === undefined ? undefined : abortHandOver(draft, shard, reason);
  }
  if (operation.kind === "move") return cancelMove(draft, operation, reason);
  if (operation.kind === "split") return cancelSplit(draft, operation, reason);
  const refusal =
    operation.kind === "merge" ? resumePausedShards(draft, operation, reason) : undefined;
  if (refusal !== undefined) return refusal;
  for (const move of movesByShard(draft.inProgress).values()) {
    // A move that can no longer be undone runs to completion.
    if (move.parent === operation.id) cancelMove(draft, move, reason);
  }
  const ended = { phase: "aborted", outcome: reason, endedAt: draft.index } as const;
  draft.putOperation({ ...operation, ...ended });
  if (operation.kind === "drain") undrain(draft, operation.node, reason);
  if (operation.kind === "merge") {
    draft.record({ kind: "merge-aborted", shards: [operation.shard, operation.other], reason });
  }
  // ⚑ cancelled-share-stays-cancelled
  if (operation.kind === "rebalance") clearAllNewcomers(draft);
  return undefined;
}

/**
 * Cancels a move, unless its target serves the shard already. This entry drops a replica that is
 * still joining. An in-sync replica stays until the leader has the primary drop a surplus replica.
 * The move's handover, if begun, is aborted.
 */
export function cancelMove(draft: Draft, move: MoveRecord, reason: string): Refusal | undefined {
  const { to, from } = move;
  const shard = draft.shard(move.shard);
  if (shard !== undefined && move.what === "copy" && move.phase === "moving") {
    const wasHandedOver = sameMember(shard.primary, to) && hasMember(replicasOf(shard), from);
    if (wasHandedOver) {
      return conflict(`${to.node} serves shard ${shard.id} already; move it back instead`);
    }
  }
  if (shard !== undefined && sameMember(draft.handOverOf(shard)?.to, to)) {
    const refusal = abortHandOver(draft, shard, reason);
    if (refusal !== undefined) return refusal;
  }
  const current = draft.shard(move.shard);
  if (current !== undefined && hasMember(current.joining, to)) {
    const joining = current.joining.filter((member) => !sameMember(member, to));
    draft.putShard({ ...current, joining });
  }
  draft.putOperation({ ...move, phase: "aborted", outcome: reason, endedAt: draft.index });
  const note = { shards: [move.shard], from: from.node, to: to.node, reason };
  draft.record({ kind: "move-aborted", ...note });
  return undefined;
}

function undrain(draft: Draft, id: Member["node"], reason: string): void {
  const node = draft.nodes.get(id);
  if (node?.state !== "DRAINING") return;
  draft.putNode({ ...node, state: "ACTIVE", resting: false, drained: false });
  draft.record({ kind: "undrain", from: id, reason });
}
