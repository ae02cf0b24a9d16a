// The changes of a row that write-behind has yet to send to the database. They are stored beside
// the item's value, so that the rows end up as with write-through (PROTOCOL §14). A set of a row
// changes only the columns that it names, so it supersedes neither an earlier set nor an earlier
// delete.

import { counter, flag, list, optional, struct, text, type ValueOf } from "../base/schema.js";
import type { FlushRow } from "./flush.js";
import type { Sequence } from "./ids.js";
import { mergeRows, parseRow, type Row } from "./row-value.js";

const pendingColumn = struct({
  name: text(),
  /** The record that set it; 0 means the item's latest. */
  version: counter<Sequence>(),
  /** Its JSON, if the item's value lacks it because the mapping was unknown. */
  json: optional(text()),
});
export type PendingColumn = ValueOf<typeof pendingColumn>;

export const pendingChanges = struct({
  /** The record of a delete that the origin must get before the value; 0 means none. */
  deletedAt: counter<Sequence>(),
  /** The unflushed columns. Empty if the value is exactly what the latest set has to write. */
  columns: list(pendingColumn),
  /**
   * Nonzero if the value lacks columns that only the origin has. While this number stays the same,
   * the value has every column that flushes change.
   */
  partialId: counter(),
  /** Whether the origin's row may differ from the value, for example by a default. */
  needsReload: flag,
});
export type PendingChanges = ValueOf<typeof pendingChanges>;

export const noPendingChanges: PendingChanges = {
  deletedAt: 0 as Sequence,
  columns: [],
  partialId: 0,
  needsReload: false,
};

/** The `partialId` of a row that the origin is known to lack. It is no write's sequence. */
export const newRowId = 1;

/** How the item holds its unflushed columns; undefined if they are not listed. */
export function columnStateOf({ columns }: PendingChanges): "merged" | "set-aside" | undefined {
  if (columns.length === 0) return undefined;
  return columns.every(({ json }) => json === undefined) ? "merged" : "set-aside";
}

/** What remains once the origin has all changes up to an earlier version of the item. */
export function pendingAfter(pending: PendingChanges, flushed: Sequence): PendingChanges {
  return {
    ...pending,
    partialId: pending.partialId === newRowId ? flushed : pending.partialId,
    deletedAt: pending.deletedAt > flushed ? pending.deletedAt : (0 as Sequence),
    columns: pending.columns.filter(({ version }) => version === 0 || version > flushed),
  };
}

/** An estimate of the memory and message size. */
export function pendingBytes({ columns }: PendingChanges = noPendingChanges): number {
  return columns.reduce((sum, { name, json }) => sum + 16 + name.length + (json?.length ?? 0), 0);
}

/** Whether a reader can complete the value with the origin's current row. */
export function isCompletable(pending: PendingChanges): boolean {
  // ⚑ deleted-row-is-no-base
  if (pending.deletedAt !== 0) return false;
  return columnStateOf(pending) !== "set-aside";
}

/** The JSON of these columns, given the item's value. */
export function valuesOf(columns: readonly PendingColumn[], item: Row | undefined): Row {
  return new Map(columns.map(({ name, json }) => [name, json ?? item?.get(name) ?? "null"]));
}

/** What to write for a dirty item. It omits the columns that were only cached for readers. */
export function flushRowOf(
  key: Uint8Array,
  value: Uint8Array,
  { columns }: PendingChanges = noPendingChanges,
): FlushRow {
  const item = columns.length === 0 ? undefined : parseRow(value);
  if (item === undefined) return { key, value };
  const latest = columns.filter(({ version }) => version === 0);
  const carried = columns.filter(({ version }) => version !== 0).map(({ name }) => name);
  const own = latest.length === item.size ? value : mergeRows(valuesOf(latest, item));
  if (carried.length === 0) return { key, value: own };
  return { key, value: own, merged: { value: mergeRows(valuesOf(columns, item)), carried } };
}
