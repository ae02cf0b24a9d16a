// Describes changes for the history, in the names and units of the command line. These texts are
// part of the state hash, so any change to them or to the formatting of a setting needs a cluster
// version. A new setting does not, since only settings that differ are listed.

import { getOrCreate } from "../../../base/maps.js";
import { clusterSettingTexts } from "../../../model/cluster-settings.js";
import { introducedIn } from "../../../model/feature-versions.js";
import { type NamespaceConfig, newNamespaceConfigAt } from "../../../model/namespace-config.js";
import { configTexts } from "../../../model/namespace-schema.js";
import { fieldChanges, type SettingTexts } from "../../../model/policy.js";
import { formatSize } from "../../../model/quantity.js";
import type { Settings } from "../../../model/settings.js";
import { type ControlState, type NamespaceRecord, readModeOf } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";

/** A policy may create a thousand namespaces in one entry. */
const defaultTexts = new WeakMap<NamespaceConfig, SettingTexts>();

export function hasDetailedHistory({ clusterVersion }: Draft): boolean {
  return clusterVersion >= introducedIn.detailedHistory;
}

/** The settings of a new namespace that differ from the defaults. */
export function creationText({ clusterVersion }: Draft, config: NamespaceConfig): string {
  const defaults = newNamespaceConfigAt(clusterVersion);
  const before = getOrCreate(defaultTexts, defaults, () => configTexts(defaults));
  return fieldChanges(before, configTexts(config))
    .map(({ name, to }) => `${name}=${to}`)
    .join(" ");
}

export function namespaceChangeText(before: NamespaceRecord, after: NamespaceRecord): string {
  const textsOf = (namespace: NamespaceRecord): SettingTexts =>
    configTexts({ ...namespace.config, readMode: readModeOf(namespace) });
  const effect = after.generation === before.generation ? "" : "; cached items were flushed";
  return (differenceText(textsOf(before), textsOf(after)) || "no changes") + effect;
}

/** Empty if nothing has changed. */
export function settingsChangeText(before: Settings, after: Settings): string {
  const textsOf = (settings: Settings): SettingTexts => ({
    ...clusterSettingTexts({ ...settings, leaseMs: settings.leaseGoalMs ?? settings.leaseMs }),
    lost_region: settings.givenUp || "none",
  });
  const [from, to] = [textsOf(before), textsOf(after)];
  const text = differenceText(from, to);
  const isExtended = after.leaseUsualMs !== undefined;
  const notes = [
    isExtended &&
      from["lease"] !== to["lease"] &&
      "the lease is extended automatically while the leader is short of CPU",
    !isExtended && before.leaseUsualMs !== undefined && "the lease is no longer extended",
  ];
  return [text, ...notes].filter(Boolean).join("; ");
}

/** @param releasedText the text before cluster version 6 */
export function recordResize(
  draft: Draft,
  { name, config }: NamespaceRecord,
  maxBytes: number,
  releasedText: string,
): void {
  const text = `automatic size ${formatSize(config.maxBytes)} → ${formatSize(maxBytes)}`;
  const reason = hasDetailedHistory(draft) ? text : releasedText;
  draft.record({ kind: "namespace-set", to: name, reason });
}

/** The leader completes an operation, so only this event can name the user who requested it. */
export function recordStartedOperations(draft: Draft, before: ControlState): void {
  if (!hasDetailedHistory(draft) || draft.inProgress === before.inProgress) return;
  for (const operation of draft.inProgress.values()) {
    const { id, kind } = operation;
    const isPart = operation.kind === "move" && draft.inProgress.has(operation.parent);
    // A drain has an event of its own.
    if (before.inProgress.has(id) || isPart || kind === "drain") continue;
    const shards = "shard" in operation ? [operation.shard] : [];
    draft.record({ kind: "operation-start", shards, reason: `${kind} (operation ${id})` });
  }
}

function differenceText(before: SettingTexts, after: SettingTexts): string {
  const texts = fieldChanges(before, after).map(({ name, from, to }) => `${name} ${from} → ${to}`);
  return texts.join(", ");
}
