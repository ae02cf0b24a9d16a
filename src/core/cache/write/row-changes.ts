// With write-behind, a write reaches the database later. This file merges a new write of a row with
// the earlier changes that have not reached it yet (PROTOCOL §14).

import type { WriteBehindRequest } from "../../../model/data-request.js";
import type { Sequence } from "../../../model/ids.js";
import {
  newRowId,
  noPendingChanges,
  type PendingChanges,
  type PendingColumn,
  valuesOf,
} from "../../../model/pending-changes.js";
import { columnsMax, mergeRows, parseRow, type Row } from "../../../model/row-value.js";
import type { DirtyItem } from "../../../model/shard-store.js";

type RowChange = {
  readonly value: Uint8Array;
  readonly mapping: WriteBehindRequest["mapping"];
  /** The key's unflushed change. */
  readonly dirty: DirtyItem | undefined;
  /** The key's cached value, dirty or not. */
  readonly cached: Uint8Array | undefined;
  /** Whether the cached value's other columns are known to be the origin's. */
  readonly isBase: boolean;
  /** Whether the origin is known to have no such row. */
  readonly isNew: boolean;
  /** A number that no earlier write of the key had. */
  readonly id: number;
};

/** The value for readers, and what a flush needs in addition. */
type Combined = { readonly value: Uint8Array; readonly pending: PendingChanges | undefined };

/** With `too-wide`, the result would have more columns than any table. */
export function combineChange(change: RowChange): Combined | "too-wide" {
  const { value, mapping, dirty } = change;
  const before = dirty?.pending ?? noPendingChanges;
  // ⚑ set-keeps-earlier-delete
  const deletedAt = dirty?.isGone ? dirty.version : before.deletedAt;
  const combined = mapping === "value" ? undefined : combineColumns(change, before.partialId);
  if (combined === "too-wide") return combined;
  if (combined === undefined && deletedAt === 0) return { value, pending: undefined };
  const pending = { ...(combined?.pending ?? noPendingChanges), deletedAt };
  return { value: combined?.value ?? value, pending };
}

/** Returns undefined if the new value replaces the old one completely. */
function combineColumns(change: RowChange, partialId: number): Combined | "too-wide" | undefined {
  const { value, mapping, dirty, id } = change;
  const given = parseRow(value);
  const cached = change.cached && parseRow(change.cached);
  // ⚑ set-keeps-earlier-columns
  const earlier = unflushedColumns(dirty, cached).filter(({ name }) => !given?.has(name));
  if (earlier.length === 0 && (given === undefined || mapping === "whole-row")) return undefined;
  const carried = valuesOf(earlier, cached);
  const latest = columnsOf(given);
  const partial = { ...noPendingChanges, partialId: id, needsReload: true };
  // Readers must not get a mixture of two documents, so the columns are only set aside.
  // ⚑ only-rows-are-merged
  if (mapping === undefined || given === undefined) {
    const aside = earlier.map((column) => ({ ...column, json: carried.get(column.name) }));
    const columns = aside.length === 0 ? [] : [...aside, ...latest];
    return { value, pending: { ...partial, columns } };
  }
  const columns = [...earlier.map((column) => ({ ...column, json: undefined })), ...latest];
  // Without a list of columns, a flush would write the base too.
  const base = change.isBase && latest.length > 0 ? cached : undefined;
  const merged = new Map([...(base ?? []), ...carried, ...given]);
  if (merged.size > columnsMax) return "too-wide";
  const firstId = change.isNew ? newRowId : id;
  return {
    value: mergeRows(merged),
    pending: { ...partial, columns, partialId: base === undefined ? firstId : partialId },
  };
}

function unflushedColumns(
  dirty: DirtyItem | undefined,
  cached: Row | undefined,
): readonly PendingColumn[] {
  if (dirty === undefined) return [];
  const columns = dirty.pending?.columns.length ? dirty.pending.columns : columnsOf(cached);
  return columns.map((column) => ({ ...column, version: column.version || dirty.version }));
}

function columnsOf(row: Row | undefined): readonly PendingColumn[] {
  const version = 0 as Sequence;
  return Array.from(row?.keys() ?? [], (name) => ({ name, version, json: undefined }));
}
