// Migrates the control state to a later cluster version.

import type { ClusterVersion } from "../../../model/cluster-version.js";
import { introducedIn } from "../../../model/feature-versions.js";
import {
  defaultNamespaceConfig,
  defaultNamespaceName,
  initialNamespaceConfig,
} from "../../../model/namespace-config.js";
import { formerRecoveryTimeoutMs } from "../../../model/settings.js";
import type { NamespaceRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { durableNamespaces } from "../state/durable-namespaces.js";
import { autoSizeDefaultNamespace, moveDatabasesToPool, resizeAutoNamespaces } from "./budget.js";
import type { CommandResult, RaiseVersion } from "./command.js";
import { replaceConfig } from "./namespaces.js";
import { backfillNewcomers } from "./newcomers.js";
import { done, refused } from "./outcome.js";

export function applyRaiseVersion(draft: Draft, { to, reason }: RaiseVersion): CommandResult {
  const current = draft.clusterVersion;
  const isDirect = to >= introducedIn.directVersions;
  if (isDirect ? to <= current : to !== current + 1) {
    const message = `the cluster has version ${current}; version ${to} does not follow it`;
    return refused(draft, "CONFLICT", message);
  }
  // Earlier releases did not record that a cluster is new, but inferred it from a shard that still
  // had its first primary. Entries that they can apply must have the same result here.
  const isNew = !isDirect && draft.shards.some((shard) => shard.ordinal <= 1);
  migrate(draft, to, { isNew });
  draft.record({ kind: "upgrade", reason: `cluster version ${to}: ${reason}` });
  return done(draft, to);
}

/** An existing cluster keeps its defaults, on which its users rely, unless they lose data. */
export function migrate(
  draft: Draft,
  to: ClusterVersion,
  { isNew }: { readonly isNew: boolean },
): void {
  const from = draft.clusterVersion;
  const crosses = (version: ClusterVersion): boolean => from < version && version <= to;
  draft.raiseVersion(to);
  if (crosses(3) && isNew) {
    autoSizeDefaultNamespace(draft);
    draft.changeSettings({ ...draft.settings, autoBalance: true, autoSplit: true });
    backfillNewcomers(draft);
  }
  if (crosses(4)) {
    removeElementLimits(draft);
    moveDatabasesToPool(draft);
    if (isNew) useAutomaticTrustedOutage(draft, draft.namespaces.get(defaultNamespaceName));
  }
  if (crosses(introducedIn.largerPool)) resizeAutoNamespaces(draft);
  if (crosses(introducedIn.automaticOutages)) {
    for (const namespace of draft.namespaces.values()) useAutomaticTrustedOutage(draft, namespace);
  }
  if (crosses(introducedIn.durableDefaults)) useDurableDefaults(draft);
}

/** The former defaults lost acknowledged writes of durable namespaces. */
function useDurableDefaults(draft: Draft): void {
  for (const namespace of durableNamespaces(draft)) {
    const { config } = namespace;
    if (config.writeConcern !== "async") continue;
    replaceConfig(draft, namespace, { ...config, writeConcern: "insync" });
  }
  if (draft.settings.recoveryTimeoutMs !== formerRecoveryTimeoutMs) return;
  draft.changeSettings({ ...draft.settings, recoveryTimeoutMs: 0 });
}

/** Long operations no longer block their node, so the former default cap has lost its purpose. */
function removeElementLimits(draft: Draft): void {
  for (const namespace of draft.namespaces.values()) {
    if (namespace.config.maxStepElements !== defaultNamespaceConfig.maxStepElements) continue;
    // Shards do not store this setting, so the config's version stays.
    draft.putNamespace({ ...namespace, config: { ...namespace.config, maxStepElements: 0 } });
  }
}

/** One minute was the default before `auto`, so nobody has chosen it. */
function useAutomaticTrustedOutage(draft: Draft, namespace: NamespaceRecord | undefined): void {
  if (namespace?.config.trustedOutageMs !== initialNamespaceConfig.trustedOutageMs) return;
  if (namespace.config.trustedOutageAuto) return;
  draft.putNamespace({ ...namespace, config: { ...namespace.config, trustedOutageAuto: true } });
}
