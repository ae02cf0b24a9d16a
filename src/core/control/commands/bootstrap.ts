// The first command of a cluster: its identity, its settings, and its shards without primaries.

import type { ConfigVersion, Epoch, ShardId } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { defaultNamespaceName, initialNamespaceConfig } from "../../../model/namespace-config.js";
import type { Settings } from "../../../model/settings.js";
import type { Shard } from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import { slotRanges } from "../state/shard-map-view.js";
import type { Bootstrap, CommandResult } from "./command.js";
import { newNamespace } from "./namespaces.js";
import { done, refused } from "./outcome.js";
import { migrate } from "./versions.js";

export function applyBootstrap(draft: Draft, command: Bootstrap): CommandResult {
  if (draft.isBootstrapped) return refused(draft, "CONFLICT", "the cluster exists already");
  const { shardCount, settings, clusterId } = command;
  if (clusterId === "") return refused(draft, "INVALID_ARGUMENT", "clusterId must not be empty");
  if (shardCount < 1 || shardCount > limits.shardsMax) {
    const message = `a cluster has 1–${limits.shardsMax} shards, not ${shardCount}`;
    return refused(draft, "INVALID_ARGUMENT", message);
  }
  const problem = findInvalidSetting(settings);
  if (problem !== undefined) {
    return refused(draft, "INVALID_ARGUMENT", `settings: ${problem} is out of range`);
  }
  const shards = slotRanges(shardCount).map(
    (slots, id): Shard => ({
      id: id as ShardId,
      slots,
      epoch: 0 as Epoch,
      ordinal: 0,
      configVersion: draft.index as ConfigVersion,
      primary: undefined,
      takeover: "clean",
      beginning: "cold",
      coldEpoch: 0 as Epoch,
      backups: [],
      joining: [],
      inSync: [],
      pendingOp: undefined,
    }),
  );
  draft.bootstrapCluster({ clusterId, settings, shards });
  const config = { ...initialNamespaceConfig, oneSlot: settings.oneSlotDatabases === true };
  // No budget check: no node is registered yet (see clampDefaultNamespace).
  draft.putNamespace(newNamespace(draft.index, defaultNamespaceName, config));
  draft.record({ kind: "bootstrap", reason: `${shardCount} shards, ${settings.copies} copies` });
  migrate(draft, command.version ?? 1, { isNew: true });
  return done(draft);
}

/** The name of the first invalid setting, if any. */
function findInvalidSetting(settings: Settings): keyof Settings | undefined {
  const positive = ["leaseMs", "leaseWaitMs", "heartbeatMs", "inSyncTimeoutMs"] as const;
  const notNegative = ["slackMs", "coldAfterMs", "restoreAfterMs", "driftPct"] as const;
  const { copies } = settings;
  return (
    positive.find((name) => !(Number.isFinite(settings[name]) && settings[name] > 0)) ??
    notNegative.find((name) => !(Number.isFinite(settings[name]) && settings[name] >= 0)) ??
    (settings.leaseWaitMs < settings.leaseMs ? "leaseWaitMs" : undefined) ??
    (settings.driftPct >= 100 ? "driftPct" : undefined) ??
    (copies < 1 || copies > limits.nodesMax ? "copies" : undefined)
  );
}
