// Records the slots in which a namespace has lost data during a live migration (PROTOCOL §19). The
// loss table cannot serve as this evidence: it is bounded, and shard ids change with resharding.
//
// Invariant: once a read can miss an item because of a loss, the item's slot is recorded. Each loss
// also raises the namespace's version, so a cutover or rollback that was prepared before it fails.

import { introducedIn } from "../../../model/feature-versions.js";
import type { NamespaceId, Slot } from "../../../model/ids.js";
import { isImporting, isMirrored } from "../../../model/import-losses.js";
import type { NamespaceConfig } from "../../../model/namespace-config.js";
import { namespaceSlotOf } from "../../../model/one-slot.js";
import type { Shard, SlotRange } from "../../../model/shard-map.js";
import { allSlots, includes, type Range, union } from "../../../model/slot-ranges.js";
import type { ControlState, NamespaceRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import type { AcceptImportLoss, CommandResult, ReportImportLoss } from "./command.js";
import { done, refused } from "./outcome.js";

/** Beyond this many ranges, one covers them all. */
const rangesMax = 1024;

/** Records cold starts and promotions after any command, so that none needs to know of imports. */
export function updateImportLosses(draft: Draft, before: ControlState): void {
  if (draft.shards === before.shards || draft.clusterVersion < introducedIn.importLosses) return;
  const importing = [...draft.namespaces.values()].filter(({ config }) =>
    isImporting(config.import),
  );
  if (importing.length === 0) return;
  const changed = draft.shards.filter((shard) => shard !== before.shards[shard.id]);
  for (const namespace of importing) {
    const lost = changed.filter((shard) => hasLost(draft, shard, before, namespace.id));
    // ⚑ import-loss-is-recorded
    recordLoss(
      draft,
      namespace,
      lost.map(({ slots }) => slots),
    );
  }
}

function hasLost(draft: Draft, shard: Shard, before: ControlState, id: NamespaceId): boolean {
  // A durable namespace serves nothing until its recovery has shown what is lost.
  if (shard.recovery?.namespaces.includes(id)) return false;
  const wasClosed = before.shards.some(
    ({ slots, recovery }) => recovery?.namespaces.includes(id) && includes([slots], shard.slots.lo),
  );
  if (wasClosed) return !isRestoredExactly(draft, shard, id);
  if (shard.epoch !== draft.index) return false;
  return shard.beginning === "cold" || shard.staleEpoch === shard.epoch;
}

function isRestoredExactly(draft: Draft, { id, restored }: Shard, namespace: NamespaceId): boolean {
  if (restored?.epoch !== draft.index || !restored.namespaces.includes(namespace)) return false;
  return draft.addedLosses.some(
    ({ shard, durable, isUnconfirmed }) => shard === id && durable === "exact" && !isUnconfirmed,
  );
}

/** The slots of the clients' keys that are stored in these slots. */
export function clientSlotsOf(
  { id, config }: NamespaceRecord,
  stored: readonly Range[],
): readonly Range[] {
  if (!config.oneSlot) return stored;
  return includes(stored, namespaceSlotOf(id)) ? allSlots : [];
}

function recordLoss(draft: Draft, namespace: NamespaceRecord, stored: readonly Range[]): void {
  const lost = clientSlotsOf(namespace, stored);
  if (lost.length === 0) return;
  const all = union(namespace.importLoss?.slots ?? [], lost).map(slotRangeOf);
  const hull = slotRangeOf({ lo: all[0]?.lo ?? 0, hi: all.at(-1)?.hi ?? 0 });
  const importLoss = { at: draft.index, slots: all.length > rangesMax ? [hull] : all };
  // ⚑ import-loss-raises-version
  draft.putNamespace({ ...namespace, version: draft.index, importLoss });
}

function slotRangeOf({ lo, hi }: Range): SlotRange {
  return { lo: lo as Slot, hi: hi as Slot };
}

export function applyReportImportLoss(draft: Draft, command: ReportImportLoss): CommandResult {
  const namespace = draft.namespaces.get(command.name);
  if (namespace !== undefined && isImporting(namespace.config.import)) {
    recordLoss(draft, namespace, command.slots);
  }
  return done(draft);
}

export function applyAcceptImportLoss(draft: Draft, command: AcceptImportLoss): CommandResult {
  const { name, through } = command;
  const namespace = draft.namespaces.get(name);
  if (namespace === undefined) {
    return refused(draft, "UNKNOWN_NAMESPACE", `namespace "${name}" does not exist`);
  }
  const { importLoss } = namespace;
  if (importLoss === undefined || importLoss.slots.length === 0) return done(draft, namespace.id);
  if (importLoss.at > through) {
    const message = `namespace ${name} has lost more data meanwhile; see cachectl import status`;
    return refused(draft, "CONFLICT", message);
  }
  draft.putNamespace({ ...namespace, importLoss: { ...importLoss, slots: [] } });
  draft.record({ kind: "namespace-set", to: name, reason: "data loss accepted for the import" });
  return done(draft, namespace.id);
}

/** A loss is forgotten when the authoritative side changes, or the migration ends. */
export function withoutOutdatedLoss(
  namespace: NamespaceRecord,
  { import: phase }: NamespaceConfig,
): NamespaceRecord {
  const before = namespace.config.import;
  const isSameSide = phase === before || (isMirrored(phase) && isMirrored(before));
  if (isSameSide || namespace.importLoss === undefined) return namespace;
  return { ...namespace, importLoss: undefined };
}
