// The commands that begin, complete and abort a planned change of primary, or handover
// (PROTOCOL §7). Once the primary has stopped serving (released) the shard, only a committed entry
// can make it serve again.

import { introducedIn } from "../../../model/feature-versions.js";
import type { NodeId } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import {
  hasMember,
  type Member,
  memberText,
  type PrimaryOverride,
  type Shard,
  sameMember,
} from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import {
  activeMerge,
  type HandOverRecord,
  type MoveRecord,
  movesByShard,
  shardsPausedBy,
  splitsByShard,
} from "../state/operation.js";
import { isActive, isEligible } from "../state/registry.js";
import type {
  AbortHandOver,
  BeginHandOver,
  CommandResult,
  HandOverShard,
  Transfer,
} from "./command.js";
import { withoutMovedReplica } from "./moved-replica.js";
import { Batch, conflict, done, type Refusal, refused } from "./outcome.js";
import { backupsAfter, hasEpochsLeft, withNewEpoch } from "./shard-change.js";

/** Begins the handovers that are possible; the result's value is the first operation's id. */
export function applyBeginHandOver(draft: Draft, command: BeginHandOver): CommandResult {
  const batch = new Batch(draft);
  let first = 0;
  for (const { expect, to } of command.items) {
    batch.applyIfCurrent(expect, (shard) => {
      const refusal = beginRefusal(draft, shard, to);
      if (refusal !== undefined) return refusal;
      const operation = beginHandOver(draft, shard, { to, reason: command.reason });
      if (first === 0) first = operation;
      return undefined;
    });
  }
  return batch.result(first);
}

/**
 * Begins the handover of one shard in its current state; the result's value is the operation's id.
 * Refused with NOT_FOUND for an unknown shard or node, NOT_ENOUGH_REPLICAS if no replica can take
 * over, CONFLICT if the requested one cannot.
 */
export function applyHandOverShard(draft: Draft, command: HandOverShard): CommandResult {
  const shard = draft.shard(command.shard);
  if (shard === undefined) {
    const range = `the cluster has shards 0 to ${draft.shards.length - 1}`;
    return refused(draft, "NOT_FOUND", `no shard ${command.shard}; ${range}`);
  }
  const to = successorOf(draft, shard, command.to);
  if ("code" in to) return refused(draft, to.code, to.message);
  const refusal = beginRefusal(draft, shard, to);
  if (refusal !== undefined) return refused(draft, refusal.code, refusal.message);
  const chosen =
    draft.clusterVersion < introducedIn.primaryChoices
      ? undefined
      : primaryChoiceOf(shard, to, command.relieves);
  return done(draft, beginHandOver(draft, shard, { to, reason: command.reason, chosen }));
}

/** The record of an explicitly requested primary. */
function primaryChoiceOf(
  { chosen, primary }: Shard,
  to: Member,
  relieves = false,
): PrimaryOverride | undefined {
  const over = chosen?.over ?? primary?.node;
  if (over === undefined || over === to.node) return undefined;
  return { over, why: relieves ? "hot key" : "asked" };
}

function successorOf(draft: Draft, shard: Shard, wanted: NodeId | undefined): Member | Refusal {
  const { id, inSync, primary } = shard;
  const eligible = inSync.filter(
    (member) => !sameMember(member, primary) && isActive(draft.nodes, member),
  );
  if (wanted === undefined) {
    const message = `shard ${id} has no other in-sync replica; wait for a backup to catch up`;
    return eligible[0] ?? { code: "NOT_ENOUGH_REPLICAS", message };
  }
  if (!draft.nodes.has(wanted))
    return { code: "NOT_FOUND", message: `node "${wanted}" does not exist` };
  const names = eligible.map(({ node }) => node).join(", ") || "none";
  return (
    eligible.find(({ node }) => node === wanted) ??
    conflict(`${wanted} has no in-sync replica of shard ${id}; eligible nodes: ${names}`)
  );
}

type HandOverStart = Pick<HandOverRecord, "to" | "reason" | "chosen">;

function beginHandOver(draft: Draft, shard: Shard, start: HandOverStart): number {
  const { id, epoch: basis } = shard;
  const phase = "releasing";
  const pendingOp = draft.beginOperation({ kind: "hand-over", shard: id, basis, phase, ...start });
  draft.putShard({ ...shard, pendingOp });
  return pendingOp;
}

/**
 * Starts the handover to a move's target in the entry that made the target in-sync, which saves an
 * entry. If a node already has too many handovers, the leader starts it later.
 * @param before the shard's record before that entry
 */
export function handOverToMoveTarget(
  draft: Draft,
  move: MoveRecord,
  before: Shard | undefined,
): void {
  const { id, from, to, what } = move;
  const shard = draft.shard(move.shard);
  if (draft.clusterVersion < introducedIn.handoverOnJoin || what !== "copy" || shard === before)
    return;
  if (shard === undefined || before === undefined || hasMember(before.inSync, to)) return;
  if (!sameMember(shard.primary, from) || beginRefusal(draft, shard, to) !== undefined) return;
  // ⚑ moved-in-small-numbers
  if (countHandOvers(draft, from.node) >= limits.handOversPerNodeMax) return;
  beginHandOver(draft, shard, { to, reason: `operation ${id} moves it` });
}

function countHandOvers({ shards }: Draft, node: NodeId): number {
  return shards.filter(
    ({ pendingOp, primary }) => pendingOp !== undefined && primary?.node === node,
  ).length;
}

function beginRefusal(draft: Draft, shard: Shard, to: Member): Refusal | undefined {
  const { primary } = shard;
  if (primary === undefined || !isEligible(draft.nodes, primary)) {
    return conflict(`shard ${shard.id} has no live primary; wait for its failover`);
  }
  if (shard.pendingOp !== undefined) {
    return conflict(
      `operation ${shard.pendingOp} is in progress on shard ${shard.id}; wait for it to finish`,
    );
  }
  if (sameMember(primary, to) && !isResharding(draft, shard)) {
    return conflict(`${memberText(to)} is the primary of shard ${shard.id} already`);
  }
  if (!hasMember(shard.inSync, to)) {
    return conflict(`${memberText(to)} is not in sync in shard ${shard.id}`);
  }
  return isActive(draft.nodes, to) ? undefined : conflict(`${memberText(to)} is not active`);
}

/** A shard is split or merged by a handover to its own primary. */
function isResharding({ inProgress, shards }: Draft, shard: Shard): boolean {
  const merge = activeMerge(inProgress);
  if (merge !== undefined) return shardsPausedBy(merge, shards).includes(shard);
  return splitsByShard(inProgress).has(shard.id);
}

/** Makes each target the primary at a new epoch, without a wait: the old primary released. */
export function applyTransfer(draft: Draft, command: Transfer): CommandResult {
  const batch = new Batch(draft);
  for (const { expect, to } of command.items) {
    batch.applyIfCurrent(expect, (shard) => {
      const refusal = transferRefusal(draft, shard, to);
      if (refusal !== undefined) return refusal;
      const { reason = "", chosen } = draft.handOverOf(shard) ?? {};
      draft.endHandOver(shard, "done");
      const next = withNewEpoch(shard, {
        index: draft.index,
        primary: to,
        takeover: "clean",
        beginning: "kept",
      });
      // The old primary waited for every in-sync member, so all of them have every record.
      const backups = backupsAfter(shard, to);
      const isMoved = chosen === undefined && isMovedOnRequest(draft, shard, to);
      const choice = isMoved ? primaryChoiceOf(shard, to) : chosen;
      const updated = choice === undefined ? next : { ...next, chosen: choice };
      draft.putShard(withoutMovedReplica(draft, { ...updated, backups }));
      recordHandOver(draft, shard, { kind: "hand-over", to, reason });
      return undefined;
    });
  }
  return batch.result();
}

/** Whether an operator explicitly requested this shard's move to the target. */
function isMovedOnRequest(draft: Draft, { id }: Shard, to: Member): boolean {
  if (draft.clusterVersion < introducedIn.primaryChoices) return false;
  const move = movesByShard(draft.inProgress).get(id);
  return move?.parent === 0 && sameMember(move.to, to);
}

function transferRefusal(draft: Draft, shard: Shard, to: Member): Refusal | undefined {
  const operation = draft.handOverOf(shard);
  if (operation === undefined || shard.primary === undefined || sameMember(shard.primary, to)) {
    return conflict(`no hand-over is under way on shard ${shard.id}`);
  }
  if (!sameMember(operation.to, to)) {
    return conflict(`shard ${shard.id} is handed to ${memberText(operation.to)}`);
  }
  if (!hasMember(shard.inSync, to)) {
    return conflict(`${memberText(to)} is not in sync in shard ${shard.id}`);
  }
  if (!hasEpochsLeft(shard)) return conflict(`shard ${shard.id} has used up its epochs`);
  return isEligible(draft.nodes, to) ? undefined : conflict(`${memberText(to)} is fenced or stale`);
}

export function applyAbortHandOver(draft: Draft, command: AbortHandOver): CommandResult {
  const batch = new Batch(draft);
  for (const { expect } of command.items) {
    batch.applyIfCurrent(expect, (shard) => abortHandOver(draft, shard, command.reason));
  }
  return batch.result();
}

/**
 * Aborts a shard's handover. The primary may have released, so it is installed again at a new
 * epoch. The new epoch keeps the `takeover` of the current one: a primary that still waits for its
 * predecessor's lease must continue waiting, and a clean epoch would let it serve at once (I7).
 */
export function abortHandOver(draft: Draft, shard: Shard, reason: string): Refusal | undefined {
  const { primary } = shard;
  const operation = draft.handOverOf(shard);
  if (operation === undefined || primary === undefined) {
    return conflict(`no hand-over is under way on shard ${shard.id}`);
  }
  if (!isEligible(draft.nodes, primary)) return conflict(`${memberText(primary)} is fenced`);
  if (!hasEpochsLeft(shard)) return conflict(`shard ${shard.id} has used up its epochs`);
  draft.endHandOver(shard, "aborted", reason);
  const { takeover } = shard;
  // ⚑ abort-begins-epoch
  draft.putShard(withNewEpoch(shard, { index: draft.index, primary, takeover, beginning: "kept" }));
  recordHandOver(draft, shard, { kind: "hand-over-aborted", to: operation.to, reason });
  return undefined;
}

function recordHandOver(
  draft: Draft,
  shard: Shard,
  note: { kind: "hand-over" | "hand-over-aborted"; to: Member; reason: string },
): void {
  draft.record({ ...note, shards: [shard.id], from: shard.primary?.node ?? "", to: note.to.node });
}
