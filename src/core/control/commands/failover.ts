// Applies a failover (PROTOCOL §6): one entry fences a node and reassigns its shards. The old
// primary has not agreed to stop, so the conditions here prevent split brain (invariant I7) and the
// loss of acknowledged writes (I10).

import { introducedIn } from "../../../model/feature-versions.js";
import type { Epoch } from "../../../model/ids.js";
import {
  followersOf,
  hasMember,
  type Member,
  memberText,
  type Shard,
  sameMember,
  withFollowers,
  withoutMember,
} from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import { renewalReason } from "../state/history.js";
import { currentRecord, isActive, isEligible } from "../state/registry.js";
import { clampDefaultNamespace } from "./budget.js";
import type { CommandResult, Failover, FailoverItem } from "./command.js";
import { withLockWait } from "./lock-waits.js";
import { Batch, conflict, type Refusal } from "./outcome.js";
import { backupsAfter, hasEpochsLeft, withNewEpoch } from "./shard-change.js";

/**
 * Fences the node if that process is still the current one, then applies each item whose
 * preconditions hold.
 */
export function applyFailover(draft: Draft, command: Failover): CommandResult {
  const batch = new Batch(draft);
  if (command.fence !== undefined) batch.addOutcome(fence(draft, command.fence, command.reason));
  let isFirstInstall = false;
  for (const item of command.items) {
    batch.applyIfCurrent(item.expect, (shard) => {
      const refusal = failoverRefusal(draft, shard, item);
      if (refusal !== undefined) return refusal;
      isFirstInstall ||= shard.ordinal === 0;
      const isRenewal =
        draft.clusterVersion >= introducedIn.epochRenewals &&
        command.reason === renewalReason &&
        sameMember(shard.primary, item.to);
      if (isRenewal) renewEpoch(draft, shard, item.to);
      else failOver(draft, shard, { item, reason: command.reason });
      return undefined;
    });
  }
  if (isFirstInstall) clampDefaultNamespace(draft);
  return batch.result();
}

function fence(draft: Draft, member: Member, reason: string): Refusal | undefined {
  const node = currentRecord(draft.nodes, member);
  if (node === undefined) return conflict(`${memberText(member)} is superseded`);
  if (node.state === "GONE") return conflict(`${memberText(member)} is gone`);
  if (node.state === "FENCED") return undefined;
  draft.putNode({ ...node, state: "FENCED" });
  draft.record({ kind: "fence", from: node.id, reason });
  return undefined;
}

function failoverRefusal(draft: Draft, shard: Shard, item: FailoverItem): Refusal | undefined {
  const { to } = item;
  if (!hasEpochsLeft(shard)) return conflict(`shard ${shard.id} has used up its epochs`);
  if (!canReplacePrimary(draft, shard, to)) {
    return conflict(`${memberText(shard.primary)} leads shard ${shard.id} and is not fenced`);
  }
  if (item.cold) return coldRefusal(draft, shard, to);
  if (!hasMember(shard.inSync, to)) {
    return conflict(`${memberText(to)} is not in sync in shard ${shard.id}`);
  }
  return isEligible(draft.nodes, to) ? undefined : conflict(`${memberText(to)} is fenced or stale`);
}

/** Whether the shard has no usable primary, or keeps its current one. */
function canReplacePrimary(draft: Draft, shard: Shard, to: Member): boolean {
  const { primary } = shard;
  return primary === undefined || sameMember(primary, to) || !isEligible(draft.nodes, primary);
}

/**
 * A cold start discards the data of the in-sync replicas. Refused while one is on a live node. For
 * one on a fenced node, the leader has waited `coldAfterMs`.
 */
function coldRefusal(draft: Draft, shard: Shard, to: Member): Refusal | undefined {
  if (!isActive(draft.nodes, to)) return conflict(`${memberText(to)} is not active`);
  const alive = shard.inSync.find((member) => isEligible(draft.nodes, member));
  if (alive !== undefined) {
    return conflict(`${memberText(alive)} is in sync in shard ${shard.id} and not fenced`);
  }
  return undefined;
}

/**
 * The takeover is clean: a primary requests a renewal only after its own takeover wait, so no other
 * node can serve, and it keeps every record.
 */
function renewEpoch(draft: Draft, shard: Shard, primary: Member): void {
  const { index } = draft;
  const { node } = primary;
  draft.endHandOver(shard, "superseded");
  draft.putShard(withNewEpoch(shard, { index, primary, takeover: "clean", beginning: "kept" }));
  draft.record({
    kind: "renewal",
    shards: [shard.id],
    from: node,
    to: node,
    reason: renewalReason,
  });
}

function failOver(
  draft: Draft,
  shard: Shard,
  { item, reason }: { item: FailoverItem; reason: string },
): void {
  const { to, cold } = item;
  const from = shard.primary;
  const isFirst = shard.ordinal === 0;
  // The primary sealed its replica before exiting, so it serves no requests and nothing is lost.
  // ⚑ sealed-tail-is-kept
  const isSealed = !cold && shard.sealedAt !== undefined && item.keptThrough >= shard.sealedAt;
  // ⚑ failover-ends-operation
  draft.endHandOver(shard, "superseded");
  const next = withNewEpoch(shard, {
    index: draft.index,
    primary: to,
    // No node holds a lease before the first epoch either, so there is nothing to wait for.
    takeover: isFirst || isSealed ? "clean" : "fenced",
    beginning: cold ? "cold" : "kept",
  });
  const lists = cold
    ? { backups: [], joining: [], inSync: [to], staleEpoch: undefined }
    : { backups: backupsAfter(shard, to), inSync: inSyncAfter(shard, to) };
  const changed = withFollowers({ ...next, ...lists }, withoutMember(followersOf(shard), to));
  draft.putShard(cold ? withLockWait(draft, changed) : changed);
  const isResumption = !cold && sameMember(from, to);
  // ⚑ proof-rules-out-a-loss
  const isLossless = isSealed || item.isFinal === true;
  // ⚑ loss-is-recorded
  if (!isFirst && !isResumption && !isLossless) {
    draft.addLoss({
      shard: shard.id,
      fromEpoch: shard.epoch,
      toEpoch: draft.index as Epoch,
      from,
      clean: false,
      keptThrough: cold ? 0 : item.keptThrough,
      lostCount: "unknown",
      ...(cold && shard.recoverySet !== undefined ? { durable: "closed" } : {}),
    });
  }
  draft.record({
    kind: isFirst ? "install" : cold ? "cold-start" : "failover",
    shards: [shard.id],
    from: from?.node ?? "",
    to: to.node,
    reason,
  });
}

/** The failed primary leaves the in-sync set. */
function inSyncAfter(shard: Shard, to: Member): readonly Member[] {
  const { primary, inSync } = shard;
  if (primary === undefined || sameMember(primary, to)) return inSync;
  return withoutMember(inSync, primary);
}
