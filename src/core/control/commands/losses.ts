// Records data loss in the control plane: how many unreplicated writes a former primary had when it
// returned (PROTOCOL §6.6), and how many unevictable items an outage made stale (§12).

import { introducedIn } from "../../../model/feature-versions.js";
import { memberText, sameMember } from "../../../model/shard-map.js";
import type { LossRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import type { CommandResult, ReportLoss, ReportStale } from "./command.js";
import { done, refused } from "./outcome.js";

function isTakeover({ staleIn, durable }: LossRecord): boolean {
  return staleIn === undefined && durable !== "lost";
}

export function applyReportStale(draft: Draft, command: ReportStale): CommandResult {
  const { shard, epoch, namespaces: staleIn, items: lostCount, isPromotion, deletedOn } = command;
  const where = { shard, fromEpoch: epoch, toEpoch: epoch, from: undefined };
  draft.addLoss({
    ...where,
    clean: false,
    keptThrough: 0,
    lostCount,
    staleIn,
    ...(isPromotion && { isPromotion }),
    ...(deletedOn && { deletedOn }),
  });
  const cause = isPromotion ? "the promotion of a read replica" : "an outage";
  const reason = deletedOn
    ? `${deletedOn} deleted an old checkpoint with items of ${staleIn.join(", ")}`
    : `${lostCount} items of ${staleIn.join(", ")} are stale after ${cause}`;
  draft.record({ kind: "loss", shards: [shard], reason });
  return done(draft);
}

/**
 * Writes the count into the loss record of the ended epoch, once. The reporter compared its log
 * with the primary of the epoch it names: the one that took over, or a later one.
 */
export function applyReportLoss(draft: Draft, command: ReportLoss): CommandResult {
  const { lostCount } = command;
  if (!Number.isSafeInteger(lostCount) || lostCount < 0) {
    return refused(draft, "INVALID_ARGUMENT", "lostCount must be a whole number");
  }
  const index = draft.losses.findIndex(
    (one) => one.shard === command.shard && one.fromEpoch === command.fromEpoch && isTakeover(one),
  );
  const loss = draft.losses[index];
  if (loss === undefined || command.toEpoch < loss.toEpoch) {
    const what = `shard ${command.shard}, epoch ${command.fromEpoch}`;
    return refused(draft, "NOT_FOUND", `no loss is recorded of ${what}`);
  }
  if (!sameMember(loss.from, command.by)) {
    return refused(draft, "CONFLICT", `the loss is not ${memberText(command.by)}'s to report`);
  }
  if (loss.lostCount !== "unknown") {
    return refused(draft, "CONFLICT", `the loss is known already: ${loss.lostCount}`);
  }
  const isTimed = lostCount > 0 && draft.clusterVersion >= introducedIn.lossTimes;
  draft.replaceLoss(index, { ...loss, lostCount, ...(isTimed && { countedAt: draft.time }) });
  // Each shard reports separately. If nothing was lost, the loss record is enough: a thousand such
  // rows would push the failover itself out of the history.
  if (lostCount === 0 && draft.clusterVersion >= introducedIn.emptyLossesIgnored)
    return done(draft);
  draft.record({
    kind: "loss",
    shards: [loss.shard],
    from: command.by.node,
    reason: `${lostCount} unreplicated records of epoch ${loss.fromEpoch} were lost`,
  });
  return done(draft);
}
