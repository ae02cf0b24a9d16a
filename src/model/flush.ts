// The write-behind messages between shard primaries and the workers that write to the database
// (PROTOCOL §14).

import type { SlotRange } from "./shard-map.js";

/** A row to write to the origin, or to delete if it has no value. */
export type FlushRow = {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  /** The columns of `value` that come from earlier sets. */
  readonly carried?: readonly string[];
  /** On a node: what to send instead if the worker maps items to rows. */
  readonly merged?: { readonly value: Uint8Array; readonly carried: readonly string[] };
  /** On a node: whether a set waits for this delete. */
  readonly precedesSet?: boolean;
};

/** The most that a row adds to a message. */
export function flushBytesOf({ key, value, merged }: FlushRow): number {
  return key.length + Math.max(value?.length ?? 0, merged?.value.length ?? 0);
}

/** See TableMapping in origin.proto. */
export type TableMapping = { readonly isRow: boolean; readonly columns: readonly string[] };

/** Restricts a write-through to an existing item, and to one with this value if there is one. */
export type WriteCondition = { readonly value: Uint8Array | undefined };

/** A shard's part of a transaction. */
export type FlushPart = {
  /** The origin accepts a batch only if its id exceeds the stored id of every slot. */
  readonly batch: number;
  readonly rows: readonly FlushRow[];
  /** Additional slots whose fence is raised to this batch, beyond the rows' own slots. */
  readonly fence: SlotRange | undefined;
};

/** The outcome of a flush transaction. */
export type Flushed = {
  /** Parts with a batch that is not the newest. If there are any, nothing was written. */
  readonly outdated: readonly number[];
  /** Rows that the origin rejected permanently. */
  readonly refused: readonly RefusedRow[];
  /** Rows deferred because they are locked. Rows in neither list were written. */
  readonly delayed: readonly RefusedRow[];
  /** Rows that the origin stored with other values than it was given. */
  readonly altered?: readonly RowPosition[];
};

/** Both indexes are zero-based. */
export type RowPosition = { readonly part: number; readonly row: number };

export type RefusedRow = RowPosition & {
  /** The origin's response. */
  readonly message: string;
};
