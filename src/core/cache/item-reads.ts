// Builds the result of a read from a stored item, including stale values and cached absences
// (negative entries). Hot path: `npm run bench -- engine`.

import { viewOf } from "../../base/byte-ranges.js";
import type { NamespaceId, ShardTime } from "../../model/ids.js";
import { isCompletable, newRowId, valuesOf } from "../../model/pending-changes.js";
import type { ReadResult } from "../../model/read-result.js";
import { mergeRows, parseRow } from "../../model/row-value.js";
import { type Handle, none } from "./eviction/item-access.js";
import { staleness } from "./expiry/stale.js";
import { hashOf } from "./key-hash.js";
import type { Namespace } from "./namespace.js";
import { itemsAt } from "./shard-queries.js";
import type { ShardState } from "./shard-state.js";

/** Builds the result of a read that found this item, or none. */
export function fillResult(
  state: ShardState,
  namespace: Namespace,
  item: Handle,
  hash: number,
  now: ShardTime,
  out: ReadResult,
  isUse = true,
): boolean {
  if (item === none || !state.isLive(namespace, item, now)) {
    // ⚑ miss-waits-for-replicas
    out.setMiss(state.missDependency(namespace, hash >>> 0, item));
    namespace.countLookup(none, hash >>> 0, now, isUse);
    return false;
  }
  namespace.countLookup(item, hash >>> 0, now, isUse);
  readItem(state, namespace, item, out);
  return true;
}

/** Counts reads that another replica served as uses of the items with these hashes. */
export function recordReads(state: ShardState, hashes: readonly number[]): void {
  const found: Handle[] = [];
  for (const hash of hashes) {
    itemsAt(state, hash, found);
    for (const item of found) {
      const namespace = state.ownerOf(item);
      if (state.isPage(namespace, item)) continue;
      namespace.recordUse(item, hash, true);
      state.memory.heat.read(namespace, hash, state.items.bytes(item));
    }
  }
}

/** Looks again, after a miss, for a value in its grace period or a negative entry. */
export function readStale(
  state: ShardState,
  id: NamespaceId,
  key: Uint8Array,
  now: ShardTime,
  out: ReadResult,
  acceptsStale: boolean,
): "stale" | "negative" | "miss" {
  const namespace = state.namespace(id);
  if (namespace === undefined) return "miss";
  const item = state.find(namespace, key);
  const freshness = staleness(state, namespace, item, now);
  if (freshness === "miss" || (freshness === "stale" && !acceptsStale)) return "miss";
  namespace.counts.misses--;
  namespace.counts[freshness]++;
  namespace.recordUse(item, state.items.keyHash(item), true);
  state.items.recordRead(item);
  // A stale value is loaded again, so it stays a miss for the miss ratio curve.
  if (freshness === "negative") {
    namespace.sampler?.uncount(false);
    namespace.sampler?.read(namespace, state.items.keyHash(item), item, now);
  }
  state.items.readInto(item, out);
  out.writtenAt = state.writtenAt(item);
  // A merge turns the soft invalidations of its source shards into expiry.
  const isMerged = state.items.isTagged(item) && out.version <= state.mergeHistory.tables.through;
  // ⚑ expiry-is-no-invalidation
  out.isOnlyExpired = namespace.softenedBy(item) === undefined && !isMerged;
  return freshness;
}

/** Fills in the result of a read that found this live item, except for its write time. */
function readItem(state: ShardState, namespace: Namespace, item: Handle, out: ReadResult): void {
  const row = state.dirty.isEmpty ? undefined : unflushedRow(state, namespace, item);
  state.items.readInto(item, out);
  out.partialId = row?.partialId;
  if (row?.value !== undefined) out.setValue(row.value, viewOf(row.value), 0, row.value.length);
}

type UnflushedRow = {
  /** Replaces the stored value. */
  readonly value: Uint8Array | undefined;
  /** See {@link ReadResult.partialId}. */
  readonly partialId: string | undefined;
};

/**
 * A dirty item outlives invalidations, but the columns that were loaded into it must not. Returns
 * undefined unless the item is a partly changed row.
 */
export function unflushedRow(
  state: ShardState,
  namespace: Namespace,
  item: Handle,
): UnflushedRow | undefined {
  const dirty = state.dirty.get(namespace.id, state.items.key(item));
  if (!dirty?.pending?.needsReload) return undefined;
  const { key, version, pending, isKilled } = dirty;
  const invalidatedAt = Math.max(
    isKilled ? Math.max(version, state.deletedAt(hashOf(namespace.id, key))) : 0,
    namespace.stamps.staleBy(state.items.stamp(item), []),
    namespace.softenedBy(item)?.sequence ?? 0,
  );
  const mayComplete = isCompletable(pending);
  if (invalidatedAt === 0) {
    const isPartial = mayComplete && pending.partialId !== 0 && pending.partialId !== newRowId;
    return { value: undefined, partialId: isPartial ? `${pending.partialId}` : undefined };
  }
  const own = pending.columns.filter(({ json }) => json === undefined);
  const row = own.length === 0 ? undefined : parseRow(state.items.value(item));
  return {
    value: row && row.size > own.length ? mergeRows(valuesOf(own, row)) : undefined,
    // A loaded row is outdated by each invalidation, and by each flush that removes a column here.
    partialId: mayComplete ? `${version}/${invalidatedAt}/${own.length}` : undefined,
  };
}
