// The commands that appoint, promote and dismiss a shard's standby: its last backup, which has
// fallen out of sync but can still take over (PROTOCOL §6.10). See replication/standby/notes.ts for
// the idea.

import type { Epoch, NodeId } from "../../../model/ids.js";
import {
  hasMember,
  type Member,
  memberText,
  type Shard,
  type Standby,
  sameMember,
} from "../../../model/shard-map.js";
import type { ControlState } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { isStopped } from "../state/planned-stops.js";
import { currentRecord, isEligible } from "../state/registry.js";
import {
  canKeepNotes,
  chooseKeeper,
  laggingNodes,
  mayHaveStandby,
} from "../state/standby-rules.js";
import type { CommandResult, EndStandby, PromoteStandby, ReportPromotion } from "./command.js";
import { withLockWait } from "./lock-waits.js";
import { Batch, conflict, done, type Refusal, refused } from "./outcome.js";
import { backupsAfter, hasEpochsLeft, withNewEpoch } from "./shard-change.js";

/** Names and ends standbys after any command, so that no command needs to know of them. */
export function updateStandbys(draft: Draft, before: ControlState): void {
  let lagging: ReadonlySet<NodeId> | undefined;
  for (const shard of draft.shards) {
    const earlier = before.shards[shard.id];
    if (earlier === shard && shard.standby === undefined) continue;
    if (shard.standby && standbyEndCause(draft, shard, shard.standby, before) === undefined)
      continue;
    const member = newStandbyMember(draft, shard, earlier);
    let standby: Standby | undefined;
    if (member !== undefined) {
      lagging ??= laggingNodes(draft);
      const keeper = chooseKeeper(draft.nodes, shard, member, lagging);
      standby = keeper && { member, keeper, since: draft.index };
    }
    if (standby !== shard.standby) draft.putShard({ ...shard, standby });
  }
}

function newStandbyMember(
  draft: Draft,
  shard: Shard,
  earlier: Shard | undefined,
): Member | undefined {
  if (shard.inSync.length !== 1 || earlier === undefined || earlier.inSync.length < 2) {
    return undefined;
  }
  const left = earlier.inSync.filter(
    (member) => !hasMember(shard.inSync, member) && canStandBy(draft, shard, member),
  );
  const member = left.find((one) => isEligible(draft.nodes, one)) ?? left[0];
  // ⚑ last-backup-stands-by
  if (member === undefined || !mayHaveStandby(draft, shard)) return undefined;
  return member;
}

/** Why a change of the state ends a standby; undefined if it does not. Only logs show the text. */
export function standbyEndCause(
  state: Pick<ControlState, "clusterVersion" | "settings" | "namespaces" | "nodes">,
  shard: Shard,
  standby: Standby,
  before: ControlState,
): string | undefined {
  const { primary } = shard;
  if (shard.inSync.length > 1) return "a backup is in sync";
  // ⚑ new-epoch-ends-standby
  if (!continuesLog(shard, before.shards[shard.id])) return "the shard has begun a new epoch";
  if (!canStandBy(state, shard, standby.member)) return "its replica was stopped or dropped";
  if (!mayHaveStandby(state, shard)) return "a namespace or a cluster setting prevents standbys";
  const keeper = currentRecord(state.nodes, standby.keeper);
  if (keeper === undefined || keeper.state === "GONE") return "the keeper restarted or was removed";
  // Without a primary, no write waits for the keeper, so even a fenced one may return in time.
  if (primary === undefined || !isEligible(state.nodes, primary)) return undefined;
  // The standby may have sealed the notes meanwhile.
  // ⚑ returned-primary-ends-standby
  if (!isEligible(before.nodes, primary)) return "the primary has returned from its fence";
  // ⚑ fenced-keeper-ends-standby
  return canKeepNotes(keeper) ? undefined : "the keeper is fenced or stopping";
}

/**
 * The notes cover the records of one primary for one range of slots. An aborted handover begins an
 * epoch that changes neither, and a stall of the backup is the usual reason for it.
 */
function continuesLog(shard: Shard, earlier: Shard | undefined): boolean {
  if (shard.slots.lo !== earlier?.slots.lo || shard.slots.hi !== earlier.slots.hi) return false;
  if (shard.epoch === earlier.epoch) return true;
  const hasSameItems = shard.beginning === "kept" && shard.staleEpoch === earlier.staleEpoch;
  // ⚑ aborted-handover-keeps-standby
  return hasSameItems && sameMember(shard.primary, earlier.primary);
}

/** A process that is shutting down is about to lose its place in the shard anyway. */
function canStandBy(
  { nodes }: Pick<ControlState, "nodes">,
  { backups }: Shard,
  member: Member,
): boolean {
  const record = currentRecord(nodes, member);
  return record !== undefined && !isStopped(record) && hasMember(backups, member);
}

export function applyEndStandby(draft: Draft, command: EndStandby): CommandResult {
  const { by, since } = command;
  const shard = draft.shard(command.shard);
  if (shard?.standby?.since !== since) {
    return refused(draft, "CONFLICT", `shard ${command.shard} has no such standby`);
  }
  // A primary that was fenced meanwhile is why the standby exists.
  if (!isEligible(draft.nodes, by)) {
    return refused(draft, "CONFLICT", `${memberText(by)} is fenced`);
  }
  draft.putShard({ ...shard, standby: undefined });
  return done(draft);
}

export function applyPromoteStandby(draft: Draft, { by, items }: PromoteStandby): CommandResult {
  const batch = new Batch(draft);
  for (const item of items) {
    // A delayed proposal may rest on the notes of an earlier standby.
    // ⚑ promotion-names-its-standby
    batch.applyIfCurrent(item.expect, (shard) => {
      const refusal = promotionRefusal(draft, shard, by);
      if (refusal === undefined) promote(draft, shard, by, item);
      return refusal;
    });
  }
  return batch.result();
}

function promotionRefusal(draft: Draft, shard: Shard, by: Member): Refusal | undefined {
  if (!hasEpochsLeft(shard)) return conflict(`shard ${shard.id} has used up its epochs`);
  if (!sameMember(shard.standby?.member, by) || !isEligible(draft.nodes, by)) {
    return conflict(`${memberText(by)} does not stand by for shard ${shard.id}`);
  }
  const alive = shard.inSync.find((member) => isEligible(draft.nodes, member));
  return alive && conflict(`${memberText(alive)} is in sync in shard ${shard.id} and not fenced`);
}

function promote(
  draft: Draft,
  shard: Shard,
  to: Member,
  { keptThrough, notedThrough }: PromoteStandby["items"][number],
): void {
  const { primary: from, epoch: fromEpoch } = shard;
  const epoch = draft.index as Epoch;
  draft.endHandOver(shard, "superseded");
  const promoted: Shard = {
    ...withNewEpoch(shard, { index: epoch, primary: to, takeover: "fenced", beginning: "kept" }),
    backups: backupsAfter(shard, to),
    inSync: [to],
    staleEpoch: epoch,
    fromStandby: { epoch, notedThrough },
  };
  // ⚑ promotion-awaits-lost-locks
  draft.putShard(withLockWait(draft, promoted));
  const loss = { shard: shard.id, fromEpoch, toEpoch: epoch, from, clean: false, keptThrough };
  draft.addLoss({ ...loss, lostCount: "unknown", standby: { items: undefined } });
  const reason = "no in-sync replica is left, so the standby drops the items that it has missed";
  const names = { from: from?.node ?? "", to: to.node };
  draft.record({ kind: "promotion", shards: [shard.id], ...names, reason });
}

/** Writes the numbers of kept and dropped items into the promotion's loss record. */
export function applyReportPromotion(draft: Draft, command: ReportPromotion): CommandResult {
  const { shard, epoch, items } = command;
  const index = draft.losses.findIndex(
    (loss) => loss.shard === shard && loss.toEpoch === epoch && loss.standby !== undefined,
  );
  const loss = draft.losses[index];
  if (loss === undefined) {
    return refused(
      draft,
      "NOT_FOUND",
      `no promotion is recorded of shard ${shard}, epoch ${epoch}`,
    );
  }
  draft.replaceLoss(index, { ...loss, standby: { items } });
  return done(draft);
}
