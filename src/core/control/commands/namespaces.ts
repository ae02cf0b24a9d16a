// The commands that create, update, flush and delete namespaces (PROTOCOL §8). A change's version
// is its log index, and `Effective` records that every primary has applied it.

import { introducedIn } from "../../../model/feature-versions.js";
import type { NamespaceId } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { defaultNamespaceName, type NamespaceConfig } from "../../../model/namespace-config.js";
import type { NamespaceRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { budgetRefusal } from "./budget.js";
import type {
  CommandResult,
  CreateNamespace,
  DeleteNamespace,
  DismissFlush,
  Effective,
  FlushNamespace,
  MissFlush,
  SetNamespace,
} from "./command.js";
import { creationText, hasDetailedHistory, namespaceChangeText } from "./history-details.js";
import { withoutOutdatedLoss } from "./import-losses.js";
import { oneSlotRefusal } from "./one-slot-budget.js";
import { done, type Refusal, refused } from "./outcome.js";
import { updateOverrides } from "./overrides.js";

export function newNamespace(
  index: number,
  name: string,
  config: NamespaceConfig,
): NamespaceRecord {
  const id = index as NamespaceId;
  return { id, name, version: index, effectiveVersion: 0, generation: 1, config };
}

/** The result's value is the id. An existing namespace is refused, even with an equal config. */
export function applyCreateNamespace(draft: Draft, command: CreateNamespace): CommandResult {
  const { name, config } = command;
  const refusal =
    nameRefusal(name) ?? configRefusal(draft, config) ?? databaseRefusal(draft, name, config);
  if (refusal !== undefined) return refused(draft, refusal.code, refusal.message);
  if (draft.namespaces.has(name)) {
    return refused(draft, "NAMESPACE_EXISTS", `namespace ${name} exists already`);
  }
  if (draft.namespaces.size >= limits.namespacesMax) {
    const message = `the limit of ${limits.namespacesMax} namespaces is reached; delete one first`;
    return refused(draft, "INVALID_ARGUMENT", message);
  }
  const tooLarge =
    budgetRefusal(draft, { namespace: name, config }) ??
    oneSlotRefusal(draft, name, config, undefined);
  if (tooLarge !== undefined) return refused(draft, tooLarge.code, tooLarge.message);
  return done(draft, addNamespace(draft, name, config));
}

/** Adds a namespace without validating it. */
export function addNamespace(draft: Draft, name: string, config: NamespaceConfig): NamespaceId {
  const id = draft.nextNamespaceId();
  const readMode =
    draft.clusterVersion >= introducedIn.explicitReadMode ? { hasReadMode: true } : {};
  draft.putNamespace({
    ...newNamespace(draft.index, name, config),
    id,
    ...readMode,
    ...linkFields(draft, config),
  });
  const reason = hasDetailedHistory(draft) ? creationText(draft, config) : "";
  draft.record({ kind: "namespace-create", to: name, reason });
  return id;
}

export function applySetNamespace(draft: Draft, command: SetNamespace): CommandResult {
  const { name, config, expectVersion } = command;
  const namespace = draft.namespaces.get(name);
  if (namespace === undefined) return unknownNamespace(draft, name);
  // ⚑ set-expects-version
  if (expectVersion !== undefined && expectVersion !== namespace.version) {
    const message = `namespace ${name} is at version ${namespace.version}, not ${expectVersion}`;
    return refused(draft, "CONFLICT", message);
  }
  const refusal =
    configRefusal(draft, config) ??
    databaseRefusal(draft, name, config) ??
    budgetRefusal(draft, { namespace: name, config }) ??
    oneSlotRefusal(draft, name, config, namespace.config);
  if (refusal !== undefined) return refused(draft, refusal.code, refusal.message);
  const readMode =
    command.setsReadMode && draft.clusterVersion >= introducedIn.explicitReadMode
      ? { hasReadMode: true }
      : {};
  const isConfigSet =
    command.isConfigSet === true && draft.clusterVersion >= introducedIn.configSetMarker;
  const changed = updateOverrides(namespace, config, isConfigSet);
  replaceConfig(draft, { ...changed, ...readMode }, config);
  return done(draft, namespace.id);
}

/** Replaces a namespace's config without validating it. */
export function replaceConfig(
  draft: Draft,
  namespace: NamespaceRecord,
  config: NamespaceConfig,
): void {
  // Changing one_slot maps keys to other slots, where existing items would never be found.
  const isRemapped = config.oneSlot !== namespace.config.oneSlot;
  // Values that were set in the cache alone must not become the base of a write-behind write. A new
  // generation spares unflushed items.
  // ⚑ write-behind-starts-empty
  const startsWriteBehind =
    draft.clusterVersion >= introducedIn.pendingChanges &&
    namespace.config.writePolicy !== "write_behind" &&
    config.writePolicy === "write_behind";
  const generation = namespace.generation + (isRemapped || startsWriteBehind ? 1 : 0);
  const linked = namespace.config.link === "none" && linkFields(draft, config);
  const endsWriteBehind =
    draft.clusterVersion >= introducedIn.backlogReports &&
    namespace.config.writePolicy === "write_behind" &&
    config.writePolicy !== "write_behind";
  const backlog = endsWriteBehind && { mayHaveBacklog: true };
  const before = draft.namespaces.get(namespace.name) ?? namespace;
  const retained = withoutOutdatedLoss(namespace, config);
  // The source of a live migration serves the namespace, and receives its deletes.
  const opened = namespace.awaitsImport &&
    config.import === "following" && { awaitsImport: undefined };
  const changed = { ...linked, ...backlog, ...opened };
  const after = { ...retained, version: draft.index, generation, config, ...changed };
  draft.putNamespace(after);
  const reason = hasDetailedHistory(draft) ? namespaceChangeText(before, after) : "";
  draft.record({ kind: "namespace-set", to: namespace.name, reason });
}

/** Data lost before a namespace was linked does not cause a gap in its links. */
function linkFields(draft: Draft, { link }: NamespaceConfig): Pick<NamespaceRecord, "linkedAt"> {
  return link === "none" || draft.clusterVersion < introducedIn.linkState
    ? {}
    : { linkedAt: draft.index };
}

export function applyFlushNamespace(draft: Draft, command: FlushNamespace): CommandResult {
  const namespace = draft.namespaces.get(command.name);
  if (namespace === undefined) return unknownNamespace(draft, command.name);
  const generation = namespace.generation + 1;
  // This flush does not reach an authoritative source server either.
  const isRelayed = ["following", "returning"].includes(namespace.config.import);
  const cleared = !isRelayed &&
    namespace.missedFlushAt !== undefined && { missedFlushAt: undefined };
  draft.putNamespace({ ...namespace, version: draft.index, generation, ...cleared });
  draft.record({ kind: "namespace-flush", to: command.name });
  return done(draft, namespace.id);
}

export function applyMissFlush(draft: Draft, { name }: MissFlush): CommandResult {
  const namespace = draft.namespaces.get(name);
  if (namespace === undefined) return unknownNamespace(draft, name);
  draft.putNamespace({ ...namespace, missedFlushAt: draft.index });
  if (namespace.missedFlushAt === undefined) {
    draft.record({ kind: "namespace-set", to: name, reason: "skipped a linked cluster's flush" });
  }
  return done(draft, namespace.id);
}

export function applyDismissFlush(draft: Draft, { name, through }: DismissFlush): CommandResult {
  const namespace = draft.namespaces.get(name);
  if (namespace === undefined) return unknownNamespace(draft, name);
  const { missedFlushAt } = namespace;
  if (missedFlushAt !== undefined && missedFlushAt <= (through ?? draft.index)) {
    draft.putNamespace({ ...namespace, missedFlushAt: undefined });
    const reason = `skipped flush ${through === undefined ? "dismissed" : "repeated"}`;
    draft.record({ kind: "namespace-set", to: name, reason });
  }
  return done(draft, namespace.id);
}

/** Namespace `default` cannot be deleted. */
export function applyDeleteNamespace(draft: Draft, command: DeleteNamespace): CommandResult {
  const namespace = draft.namespaces.get(command.name);
  if (namespace === undefined) return unknownNamespace(draft, command.name);
  if (command.name === defaultNamespaceName) {
    const message = "namespace default cannot be deleted; flush it instead";
    return refused(draft, "INVALID_ARGUMENT", message);
  }
  draft.dropNamespace(command.name);
  draft.record({ kind: "namespace-delete", from: command.name });
  return done(draft, namespace.id);
}

/** Raises `effectiveVersion`; skips items that are older, deleted or unknown. */
export function applyEffective(draft: Draft, command: Effective): CommandResult {
  const names = new Map([...draft.namespaces.values()].map(({ id, name }) => [id, name]));
  for (const { namespace, version } of command.items) {
    const name = names.get(namespace);
    const record = name === undefined ? undefined : draft.namespaces.get(name);
    if (record === undefined || version > record.version) continue;
    if (command.isFlushed && version === record.version) {
      draft.putNamespace({ ...record, effectiveVersion: version, mayHaveBacklog: undefined });
    } else if (version > record.effectiveVersion) {
      draft.putNamespace({ ...record, effectiveVersion: version });
    }
  }
  return done(draft);
}

function unknownNamespace(draft: Draft, name: string): CommandResult {
  return refused(draft, "UNKNOWN_NAMESPACE", `namespace "${name}" does not exist`);
}

function nameRefusal(name: string): Refusal | undefined {
  if (name.length > 0 && name.length <= limits.namespaceNameMax) return undefined;
  const message = `a namespace's name has 1–${limits.namespaceNameMax} characters`;
  return { code: "INVALID_ARGUMENT", message };
}

/** Two namespaces cannot share a Redis database number. */
export function databaseRefusal(
  draft: Draft,
  name: string,
  { redisDb }: NamespaceConfig,
): Refusal | undefined {
  if (redisDb === 0) return undefined;
  const other = [...draft.namespaces.values()].find(
    (one) => one.name !== name && one.config.redisDb === redisDb,
  );
  if (other === undefined) return undefined;
  const message = `redis_db ${redisDb} is already assigned to namespace ${other.name}`;
  return { code: "INVALID_ARGUMENT", message };
}

/** Checks only what applying depends on; namespace-schema does the full check with clear errors. */
export function configRefusal(draft: Draft, config: NamespaceConfig): Refusal | undefined {
  const { copies } = draft.settings;
  if (!Number.isSafeInteger(config.maxBytes) || config.maxBytes <= 0) {
    return { code: "INVALID_ARGUMENT", message: "max_bytes must be a whole number above 0" };
  }
  if (config.minInSync <= copies) return undefined;
  const message = `min_in_sync of ${config.minInSync} exceeds the cluster's ${copies} copies`;
  return { code: "INVALID_ARGUMENT", message };
}
