// The control plane commands that change cluster settings and the lease duration.

import { isReplicationFactor, isValidLease } from "../../../model/cluster-settings.js";
import type { Settings } from "../../../model/settings.js";
import { nextLeaseStep, withAdaptiveLease } from "../lease/length.js";
import type { Draft } from "../state/draft.js";
import { resizeDefaultNamespace, settingsRefusal } from "./budget.js";
import type { ChangeSettings, CommandResult, StepLease } from "./command.js";
import { hasDetailedHistory, settingsChangeText } from "./history-details.js";
import { withLinks } from "./links.js";
import { conflict, done, type Refusal, refused } from "./outcome.js";
import { placementRefusal, regionChange, withRegionTimeouts } from "./region-settings.js";

/** Applies all given settings, or none. */
export function applyChangeSettings(draft: Draft, command: ChangeSettings): CommandResult {
  const { leaseMs, leaseUsualMs, copies, returnWaitMs, links, ...others } = command.change;
  const { autoUpgrade, autoVoters, autoBalance, autoSplit, autoVerify, ...rest } = others;
  const { journal, recoveryTimeoutMs, redisEvents, ...regional } = rest;
  const refusal =
    leaseMs !== undefined && !isValidLease(leaseMs)
      ? invalidSetting(`a lease of ${leaseMs} ms`)
      : copies === undefined
        ? undefined
        : replicaCountRefusal(draft, copies);
  if (refusal !== undefined) return refused(draft, refusal.code, refusal.message);
  const regions = regionChange(draft, regional);
  if ("code" in regions) return refused(draft, regions.code, regions.message);
  const before = draft.settings;
  let settings: Settings = { ...before, ...regions.settings };
  if (copies !== undefined) settings = { ...settings, copies };
  if (autoUpgrade !== undefined) settings = { ...settings, autoUpgrade };
  if (autoVoters !== undefined) settings = { ...settings, autoVoters };
  if (autoBalance !== undefined) settings = { ...settings, autoBalance };
  if (autoSplit !== undefined) settings = { ...settings, autoSplit };
  if (autoVerify !== undefined) settings = { ...settings, autoVerify };
  if (returnWaitMs !== undefined) settings = { ...settings, returnWaitMs };
  if (journal !== undefined) settings = { ...settings, journal };
  if (recoveryTimeoutMs !== undefined) settings = { ...settings, recoveryTimeoutMs };
  if (redisEvents !== undefined) settings = { ...settings, redisEvents };
  if (links !== undefined) settings = { ...settings, ...withLinks(draft, links) };
  if (leaseMs !== undefined) settings = withAdaptiveLease(settings, leaseMs, leaseUsualMs);
  else if (regions.changes.length > 0) settings = withRegionTimeouts(settings, before);
  draft.changeSettings(settings);
  if (settings.home !== before.home || settings.survive !== before.survive) {
    resizeDefaultNamespace(draft, before);
  }
  const misplaced = settings.home === "" ? undefined : placementRefusal(draft, before);
  if (misplaced !== undefined) return refused(draft, misplaced.code, misplaced.message);
  const releasedTexts = [
    leaseMs === undefined ? [] : [`lease ${before.leaseGoalMs ?? before.leaseMs} → ${leaseMs} ms`],
    leaseUsualMs === undefined ? [] : ["the leader's machine is slow"],
    copies === undefined ? [] : [`copies ${before.copies} → ${copies}`],
    autoUpgrade === undefined ? [] : [`auto_upgrade ${autoUpgrade ? "on" : "off"}`],
    autoVoters === undefined ? [] : [`auto_voters ${autoVoters ? "on" : "off"}`],
    autoBalance === undefined ? [] : [`auto_balance ${autoBalance ? "on" : "off"}`],
    autoSplit === undefined ? [] : [`auto_split ${autoSplit ? "on" : "off"}`],
    returnWaitMs === undefined ? [] : [`return_wait ${before.returnWaitMs} → ${returnWaitMs} ms`],
    links === undefined ? [] : [`links ${before.links || "none"} → ${links || "none"}`],
    journal === undefined ? [] : [`journal ${before.journal} → ${journal}`],
    recoveryTimeoutMs === undefined ? [] : [`recovery_timeout ${recoveryTimeoutMs} ms`],
    redisEvents === undefined ? [] : [`redis_events ${redisEvents}`],
    regions.changes,
  ];
  const reason = hasDetailedHistory(draft)
    ? settingsChangeText(before, settings)
    : releasedTexts.flat().join(", ");
  if (reason !== "" || !hasDetailedHistory(draft)) draft.record({ kind: "settings", reason });
  return done(draft);
}

/** Advances a change of the lease duration by one step, unless the settings changed meanwhile. */
export function applyStepLease(draft: Draft, { expect }: StepLease): CommandResult {
  const { leaseMs, leaseWaitMs, leaseGoalMs } = draft.settings;
  const isUnchanged = leaseMs === expect.leaseMs && leaseWaitMs === expect.leaseWaitMs;
  if (!isUnchanged || leaseGoalMs !== expect.leaseGoalMs) {
    const { code, message } = conflict("the lease was changed again meanwhile");
    return refused(draft, code, message);
  }
  draft.changeSettings(nextLeaseStep(draft.settings));
  return done(draft);
}

function replicaCountRefusal(draft: Draft, replicaCount: number): Refusal | undefined {
  if (!isReplicationFactor(replicaCount)) return invalidSetting(`${replicaCount} copies`);
  for (const { name, config } of draft.namespaces.values()) {
    if (config.minInSync <= replicaCount) continue;
    const message = `namespace ${name} has min_in_sync=${config.minInSync}: lower that first`;
    return { code: "CONFLICT", message };
  }
  if (replicaCount <= draft.settings.copies) return undefined;
  return settingsRefusal(
    draft,
    { ...draft.settings, copies: replicaCount },
    `${replicaCount} copies`,
  );
}

function invalidSetting(what: string): Refusal {
  return { code: "INVALID_ARGUMENT", message: `the settings cannot have ${what}` };
}
