// The control plane commands that change cluster settings, the cluster version and the lease
// duration.

import { isCopies, isLease } from "../../model/cluster-settings.js";
import {
  defaultNamespaceConfig,
  defaultNamespaceName,
  firstNamespaceConfig,
} from "../../model/namespace-config.js";
import type { Settings } from "../../model/settings.js";
import { nextLeaseStep, withPatience } from "../lease/length.js";
import type { Draft } from "../state/draft.js";
import {
  freeFirstNamespace,
  poolDatabases,
  recutFirstNamespace,
  settingsRefusal,
} from "./budget.js";
import type { ChangeSettings, CommandResult, RaiseVersion, StepLease } from "./command.js";
import { noteEarlyNewcomers } from "./newcomers.js";
import { conflict, done, type Refusal, refused } from "./outcome.js";
import { placementRefusal, regionChange, timedForRegions } from "./region-settings.js";

/** Applies all given settings, or none. */
export function applyChangeSettings(draft: Draft, command: ChangeSettings): CommandResult {
  const { leaseMs, leaseUsualMs, copies, returnWaitMs, links, ...others } = command.change;
  const { autoUpgrade, autoVoters, autoBalance, autoSplit, ...rest } = others;
  const { journal, recoveryTimeoutMs, ...regional } = rest;
  const refusal =
    leaseMs !== undefined && !isLease(leaseMs)
      ? malformed(`a lease of ${leaseMs} ms`)
      : copies === undefined
        ? undefined
        : refusalOfCopies(draft, copies);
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
  if (returnWaitMs !== undefined) settings = { ...settings, returnWaitMs };
  if (journal !== undefined) settings = { ...settings, journal };
  if (recoveryTimeoutMs !== undefined) settings = { ...settings, recoveryTimeoutMs };
  if (links !== undefined) settings = { ...settings, links };
  if (leaseMs !== undefined) settings = withPatience(settings, leaseMs, leaseUsualMs);
  else if (regions.changes.length > 0) settings = timedForRegions(settings, before);
  draft.changeSettings(settings);
  if (settings.home !== before.home || settings.survive !== before.survive) {
    recutFirstNamespace(draft, before);
  }
  const misplaced = settings.home === "" ? undefined : placementRefusal(draft, before);
  if (misplaced !== undefined) return refused(draft, misplaced.code, misplaced.message);
  const changes = [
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
    regions.changes,
  ];
  draft.note({ kind: "settings", reason: changes.flat().join(", ") });
  return done(draft);
}

/** Takes the next step of a change of the lease, unless the settings changed meanwhile. */
export function applyStepLease(draft: Draft, { expect }: StepLease): CommandResult {
  const { leaseMs, leaseWaitMs, leaseGoalMs } = draft.settings;
  const isSeen = leaseMs === expect.leaseMs && leaseWaitMs === expect.leaseWaitMs;
  if (!isSeen || leaseGoalMs !== expect.leaseGoalMs) {
    const { code, message } = conflict("the lease was changed again meanwhile");
    return refused(draft, code, message);
  }
  draft.changeSettings(nextLeaseStep(draft.settings));
  return done(draft);
}

/** Everything that a later version adds to the state starts here with its default. */
export function applyRaiseVersion(draft: Draft, command: RaiseVersion): CommandResult {
  const present = draft.clusterVersion;
  if (command.to !== present + 1) {
    const message = `the cluster has version ${present}; version ${command.to} does not follow it`;
    return refused(draft, "CONFLICT", message);
  }
  draft.raiseVersion(command.to);
  // Those who run a cluster from before rely on what it did so far.
  if (command.to === 3 && isNewCluster(draft)) {
    freeFirstNamespace(draft);
    draft.changeSettings({ ...draft.settings, autoBalance: true, autoSplit: true });
    noteEarlyNewcomers(draft);
  }
  if (command.to === 4) {
    liftElementCaps(draft);
    poolDatabases(draft);
  }
  const first = draft.namespaces.get(defaultNamespaceName);
  if (command.to === 4 && isNewCluster(draft) && first !== undefined) {
    const trustedOutageAuto = first.config.trustedOutageMs === firstNamespaceConfig.trustedOutageMs;
    draft.putNamespace({ ...first, config: { ...first.config, trustedOutageAuto } });
  }
  draft.note({ kind: "upgrade", reason: `cluster version ${command.to}: ${command.reason}` });
  return done(draft, command.to);
}

/** Long operations no longer block their node, so the former default cap has lost its purpose. */
function liftElementCaps(draft: Draft): void {
  for (const namespace of draft.namespaces.values()) {
    if (namespace.config.maxStepElements !== defaultNamespaceConfig.maxStepElements) continue;
    // Shards do not store this setting, so the config's version stays.
    draft.putNamespace({ ...namespace, config: { ...namespace.config, maxStepElements: 0 } });
  }
}

/** A cluster from before has no first primary left, since the program was replaced. */
function isNewCluster({ shards }: Draft): boolean {
  return shards.some((shard) => shard.ordinal <= 1);
}

function refusalOfCopies(draft: Draft, copies: number): Refusal | undefined {
  if (!isCopies(copies)) return malformed(`${copies} copies`);
  for (const { name, config } of draft.namespaces.values()) {
    if (config.minInSync <= copies) continue;
    const message = `namespace ${name} has min_in_sync=${config.minInSync}: lower that first`;
    return { code: "CONFLICT", message };
  }
  if (copies <= draft.settings.copies) return undefined;
  return settingsRefusal(draft, { ...draft.settings, copies }, `${copies} copies`);
}

function malformed(what: string): Refusal {
  return { code: "INVALID_ARGUMENT", message: `the settings cannot have ${what}` };
}
