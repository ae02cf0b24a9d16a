// What a reader sees of a stored item. Hot path: bench:engine.

import { viewOf } from "../base/byte-ranges.js";
import { isCompletable, valuesOf } from "../model/pending-changes.js";
import { mergeRows, parseRow } from "../model/row-value.js";
import type { ReadResult } from "../model/shard-store.js";
import type { Handle } from "./eviction/item-access.js";
import { hashOf } from "./key-hash.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** Fills in the result of a read that found this live item, except for its write time. */
export function readItem(
  state: ShardState,
  namespace: Namespace,
  item: Handle,
  out: ReadResult,
): void {
  const row = state.dirty.isEmpty ? undefined : unflushedRow(state, namespace, item);
  state.items.readInto(item, out);
  out.partialId = row?.partialId;
  if (row?.value === undefined) return;
  out.bytes = row.value;
  out.view = viewOf(row.value);
  out.start = 0;
  out.length = row.value.length;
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
    const isPartial = mayComplete && pending.partialId !== 0;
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
