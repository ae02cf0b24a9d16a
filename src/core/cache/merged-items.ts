// Migrates items from two merged shards into the new shard, on access or in the background, hottest
// first. Sequence numbers of different shards are not comparable, so each item is checked against
// its source shard's invalidations, and the new shard starts with no invalidations.

import type { NamespaceId, Sequence, ShardTime } from "../../model/ids.js";
import type { StoreHistory } from "../../model/shard-store.js";
import { DedupeTable } from "./dedupe.js";
import { DirtyItems } from "./dirty-items.js";
import { type Handle, none } from "./eviction/item-access.js";
import { neverFresh } from "./expiry/expirations.js";
import { ItemMigration } from "./item-migration.js";
import { reloadableDeleteLimits } from "./limits.js";
import { MergeHistory } from "./merge-history.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** A source shard of a merge. */
export type MergedState = StoreHistory & { readonly state: ShardState };

/**
 * Merges the parts' tables into an empty shard, and returns their items. The result depends only on
 * state that is equal on all replicas of the parts.
 * @param at a position at or after those of all sources
 */
export function mergeInto(
  merged: ShardState,
  parts: readonly MergedState[],
  at: { readonly last: Sequence; readonly time: ShardTime },
): ItemMigration {
  const { last, time } = at;
  merged.last = last;
  mergeNamespaces(merged, parts, last);
  merged.expirations.load(time, last);
  // ⚑ merged-knows-requests
  const outcomes = parts.map(({ state, behindMs }) => ({ table: state.dedupe, behindMs }));
  merged.dedupe = DedupeTable.union(outcomes, merged.limits.dedupe);
  const deletes = parts.map(({ state, behindMs }) => ({
    table: state.reloadableDeletes,
    behindMs,
  }));
  merged.reloadableDeletes = DedupeTable.union(deletes, reloadableDeleteLimits);
  merged.dirty = DirtyItems.union(parts.map(dirtyItemsOf));
  merged.durable = [...new Set(parts.flatMap(({ state }) => state.durable))].sort((a, b) => a - b);
  merged.mergeHistory = MergeHistory.of(
    parts.map((part) => ({ ...part, past: part.state.mergeHistory })),
    last,
  );
  const sources = parts.map((part) => {
    part.state.successorFor = () => (merged.migration === undefined ? undefined : merged);
    const transfer = (item: Handle) => (moveItem(item, part, merged) ? merged : undefined);
    return { state: part.state, transfer };
  });
  return new ItemMigration(sources, [{ state: merged, part: 1 }]);
}

/**
 * A part that was released earlier may lack a config. Apply it now, including the invalidations
 * that it implies.
 */
function mergeNamespaces(merged: ShardState, parts: readonly MergedState[], last: Sequence): void {
  const views = parts.flatMap(({ state }) => state.namespaces.views());
  for (const view of views.sort((a, b) => a.version - b.version)) {
    merged.namespaces.configure(view, { sequence: 0 as Sequence, counts: false });
  }
  const next = { sequence: (last + 1) as Sequence, counts: false };
  for (const { state } of parts) {
    for (const { id, loadMs, droppedAt, settings } of [...state.namespaces.values()]) {
      const namespace = droppedAt === 0 ? merged.namespace(id) : undefined;
      if (namespace === undefined) continue;
      namespace.loadMs = Math.max(namespace.loadMs, loadMs);
      // The source keeps its own budget share, which limits how much it may transfer.
      const view = { ...namespace.settings, shareBytes: settings.shareBytes };
      state.namespace(id)?.settleFlushes(last);
      // ⚑ merged-parts-are-flushed
      state.namespaces.configure(view, next);
    }
  }
}

/** Returns a source shard's dirty items. Invalidated items are removed once they are clean. */
function dirtyItemsOf({ state, behindMs }: MergedState): DirtyItems {
  const { namespaces, fenced } = state.dirty.tables();
  const isKilled = (id: NamespaceId, key: Uint8Array): boolean => {
    const namespace = state.usedNamespace(id);
    const item = namespace === undefined ? none : state.find(namespace, key);
    if (namespace === undefined || item === none) return false;
    return namespace.invalidatedBy(item) !== 0 || namespace.softenedBy(item) !== undefined;
  };
  const shifted = namespaces.map(({ id, rows }) => ({
    id,
    rows: rows.map((row) => ({
      ...row,
      // ⚑ merged-dirty-stays-killed
      isKilled: row.isKilled || isKilled(id, row.key),
      expiresAt: shiftExpiry(row.expiresAt, behindMs),
      since: (row.since + behindMs) as ShardTime,
    })),
  }));
  return new DirtyItems({ namespaces: shifted, fenced });
}

/** Moves an item to the merged shard, or frees it. Returns whether it has moved. */
function moveItem(item: Handle, { state, behindMs }: MergedState, merged: ShardState): boolean {
  const namespace = state.ownerOf(item);
  // A page follows its item, which may have moved already.
  const isPage = state.isPage(namespace, item);
  const expiresAt = isPage ? state.items.expiresAt(item) : expiryOf(state, namespace, item);
  if (expiresAt === undefined || merged.migration === undefined) {
    state.remove(item, false);
    return false;
  }
  return state.transfer(item, merged, true, {
    behindMs,
    expiresAt: shiftExpiry(expiresAt, behindMs),
  });
}

/** When an item expires, or became stale; undefined if it is dead. */
function expiryOf(state: ShardState, namespace: Namespace, item: Handle): ShardTime | undefined {
  // ⚑ merge-omits-dead-items
  if (state.isDead(namespace, item)) return undefined;
  const expiresAt = state.items.expiresAt(item);
  // ⚑ merged-stale-stays-stale
  const softened = state.isDirty(namespace, item) ? undefined : namespace.softenedBy(item);
  if (softened === undefined) return expiresAt;
  // Drop a negative entry, since the origin may now have the value.
  if (expiresAt === neverFresh) return undefined;
  const staleAt = Math.max(softened.time, neverFresh + 1);
  return (expiresAt === 0 ? staleAt : Math.min(expiresAt, staleAt)) as ShardTime;
}

/** Converts an expiry to the merged shard's clock. A negative entry may expire sooner. */
function shiftExpiry(expiresAt: ShardTime, behindMs: number): ShardTime {
  return expiresAt <= neverFresh ? expiresAt : ((expiresAt + behindMs) as ShardTime);
}
