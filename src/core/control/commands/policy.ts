// Applies a policy (declarative settings, namespaces and roles) in one Raft entry (PROTOCOL §8).
// The command carries the desired state, not a list of edits, so it needs no expected version and a
// repetition changes nothing. Only the final state is validated: two namespaces can swap their
// memory or their Redis databases.

import { applyGrantChange } from "../../../model/access.js";
import type { SettingsChange } from "../../../model/cluster-settings.js";
import { introducedIn } from "../../../model/feature-versions.js";
import { limits } from "../../../model/limits.js";
import {
  defaultNamespaceName,
  isUnevictable,
  type NamespaceConfig,
  settingRows,
} from "../../../model/namespace-config.js";
import { configuredLease, type Settings } from "../../../model/settings.js";
import { adminName } from "../../../model/user.js";
import { type ControlState, type NamespaceRecord, readModeOf } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { growthRefusal } from "./budget.js";
import type { ApplyPolicy, CommandResult } from "./command.js";
import { linksAfterPolicy } from "./links.js";
import { addNamespace, configRefusal, databaseRefusal, replaceConfig } from "./namespaces.js";
import { oneSlotRefusal } from "./one-slot-budget.js";
import { conflict, done, type Refusal, refused } from "./outcome.js";
import { overridingValues, pruneOverrides } from "./overrides.js";
import { applyChangeSettings } from "./settings.js";
import { applyChangeGrants, applyCreateUser, applyDeleteUser } from "./users.js";

type Namespaces = ControlState["namespaces"];
type DeclaredNamespaces = ApplyPolicy["namespaces"];

/** Created by bootstrap, the query cache and the importer. */
const builtInNames: readonly string[] = [defaultNamespaceName, "queries", "imports"];

const noChange: SettingsChange = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };

/** A refusal discards the draft, and with it every part that was already applied. */
export function applyPolicy(draft: Draft, command: ApplyPolicy): CommandResult {
  const refusal = applyNamespacesAndSettings(draft, command) ?? applyUsers(draft, command);
  return refusal === undefined ? done(draft) : refused(draft, refusal.code, refusal.message);
}

/** Whether a namespace may hold data that exists nowhere else. */
export function isIrreplaceable(config: NamespaceConfig): boolean {
  return isUnevictable(config) || config.writePolicy === "write_behind";
}

/** The namespaces whose items the policy would discard although they may be irreplaceable. */
export function discardedNamespaces(
  command: ApplyPolicy,
  namespaces: Namespaces,
): NamespaceRecord[] {
  const unevictable = prunedNamespaces(command, namespaces).filter(({ config }) =>
    isIrreplaceable(config),
  );
  const remapped = command.namespaces.flatMap(({ name, config }) => {
    const current = namespaces.get(name);
    return current !== undefined && current.config.oneSlot !== config.oneSlot ? [current] : [];
  });
  return [...unevictable, ...remapped];
}

/** Drops the settings that already have their value: setting `home` again has side effects. */
export function differingSettings(change: SettingsChange, settings: Settings): SettingsChange {
  const autoVoters = settings.autoVoters !== false;
  const current = { ...settings, autoVoters, leaseMs: configuredLease(settings) };
  const differing = Object.entries(change).filter(
    ([key, value]) => value !== current[key as keyof SettingsChange],
  );
  return { ...noChange, ...Object.fromEntries(differing) };
}

export function prunedNamespaces(command: ApplyPolicy, namespaces: Namespaces): NamespaceRecord[] {
  if (!command.prunesNamespaces) return [];
  const retained = new Set([...builtInNames, ...command.namespaces.map(({ name }) => name)]);
  return [...namespaces.values()].filter(
    ({ name, config: { redisDb } }) =>
      !retained.has(name) && !(redisDb > 0 && name === `db${redisDb}`),
  );
}

function applyNamespacesAndSettings(draft: Draft, command: ApplyPolicy): Refusal | undefined {
  const before = draft.namespaces;
  const unchecked = discardedNamespaces(command, before).find(
    ({ id }) => !command.discards.includes(id),
  );
  // ⚑ policy-discards-only-checked
  if (unchecked !== undefined) {
    return conflict(`namespace ${unchecked.name} changed concurrently; apply the policy again`);
  }
  for (const { name } of prunedNamespaces(command, before)) {
    if (command.permittedDeletions?.namespaces.includes(name) === false)
      return unexpectedDeletion(`namespace ${name}`);
    draft.dropNamespace(name);
    draft.record({ kind: "namespace-delete", from: name });
  }
  for (const { name, config } of command.namespaces) {
    const current = before.get(name);
    if (current?.overridden !== undefined) draft.putNamespace(pruneOverrides(current, config));
  }
  const declared = withComputedValues(command.namespaces, draft.namespaces);
  putNamespaces(draft, declared);
  // A new home region adjusts the lease and the size of `default`. Declared values override both.
  const { leaseMs, links: listed } = command.settings;
  const isAdditive = draft.clusterVersion >= introducedIn.linkState;
  const links = isAdditive ? linksAfterPolicy(draft.settings, listed) : listed;
  const refusal =
    changeSettings(draft, { ...command.settings, links, leaseMs: undefined }) ??
    changeSettings(draft, { ...noChange, leaseMs });
  if (refusal !== undefined) return withPath("cluster", refusal);
  putNamespaces(draft, declared);
  return namespacesRefusal(draft, before);
}

function changeSettings(draft: Draft, declared: SettingsChange): Refusal | undefined {
  const change = differingSettings(declared, draft.settings);
  if (Object.values(change).every((value) => value === undefined)) return undefined;
  const result = applyChangeSettings(draft, { kind: "change-settings", change });
  return result.ok ? undefined : result;
}

/** Preserves values managed elsewhere: automatic sizes, the import phase, and CONFIG SET. */
function withComputedValues(
  declared: DeclaredNamespaces,
  namespaces: Namespaces,
): DeclaredNamespaces {
  const balanced = balancedNames(declared, namespaces);
  return declared.map(({ name, config }) => {
    const record = namespaces.get(name);
    if (record === undefined) return { name, config };
    const current = record.config;
    const { maxBytes } = config.maxBytesPct > 0 || balanced.has(name) ? current : config;
    return {
      name,
      config: { ...config, ...overridingValues(record), maxBytes, import: current.import },
    };
  });
}

/** The namespaces that keep the balancer's sizes, because their declared total has not changed. */
function balancedNames(declared: DeclaredNamespaces, namespaces: Namespaces): ReadonlySet<string> {
  const names = new Set<string>();
  let growth = 0;
  let hasFixedTotal = true;
  for (const { name, config } of declared) {
    const current = namespaces.get(name)?.config;
    if (config.balance !== "auto" || current?.balance !== "auto") continue;
    if (config.maxBytesPct !== current.maxBytesPct) continue;
    names.add(name);
    growth += config.maxBytes - current.maxBytes;
    hasFixedTotal &&= config.maxBytesPct === 0;
  }
  return hasFixedTotal && growth !== 0 ? new Set() : names;
}

function putNamespaces(draft: Draft, declared: DeclaredNamespaces): void {
  for (const { name, config } of declared) {
    const current = draft.namespaces.get(name);
    if (current === undefined) addNamespace(draft, name, config);
    else if (!hasConfig(current, config)) {
      replaceConfig(draft, { ...current, hasReadMode: true }, config);
    }
  }
}

function hasConfig(namespace: NamespaceRecord, config: NamespaceConfig): boolean {
  const current = { ...namespace.config, readMode: readModeOf(namespace) };
  return settingRows.every(([key]) => current[key] === config[key]);
}

function namespacesRefusal(draft: Draft, before: Namespaces): Refusal | undefined {
  if (draft.namespaces.size > limits.namespacesMax) {
    const message = `namespaces: a cluster can have at most ${limits.namespacesMax}`;
    return { code: "INVALID_ARGUMENT", message };
  }
  for (const { name, config, version } of draft.namespaces.values()) {
    if (version !== draft.index) continue;
    const refusal =
      withPath(`namespaces.${name}.min_in_sync`, configRefusal(draft, config)) ??
      withPath(`namespaces.${name}.redis_db`, databaseRefusal(draft, name, config));
    if (refusal !== undefined) return refusal;
  }
  let refusal = growthRefusal(draft, before);
  for (const { name, config } of draft.namespaces.values()) {
    refusal ??= oneSlotRefusal(draft, name, config, before.get(name)?.config);
  }
  return withPath("namespaces", refusal);
}

function applyUsers(draft: Draft, command: ApplyPolicy): Refusal | undefined {
  const { users, prunesUsers, permittedDeletions } = command;
  const retained = new Set([adminName, ...users.map(({ name }) => name)]);
  for (const name of prunesUsers ? draft.users.keys() : []) {
    if (retained.has(name)) continue;
    if (permittedDeletions?.users.includes(name) === false)
      return unexpectedDeletion(`user ${name}`);
    applyDeleteUser(draft, { kind: "delete-user", name });
  }
  for (const { name, grants } of users) {
    const current = draft.users.get(name)?.grants;
    const add = applyGrantChange(grants, { add: [], remove: current ?? [] });
    const remove = applyGrantChange(current ?? [], { add: [], remove: grants });
    if (current !== undefined && add.length + remove.length === 0) continue;
    const result =
      current === undefined
        ? applyCreateUser(draft, { kind: "create-user", name, grants })
        : applyChangeGrants(draft, { kind: "change-grants", name, add, remove });
    if (!result.ok) return withPath(`users.${name}`, result);
  }
  return undefined;
}

function unexpectedDeletion(subject: string): Refusal {
  return conflict(`the preview did not show that ${subject} would be pruned; review it again`);
}

/** Prefixes a refusal with its path in the policy. */
function withPath(path: string, refusal: Refusal | undefined): Refusal | undefined {
  return refusal && { code: refusal.code, message: `${path}: ${refusal.message}` };
}
