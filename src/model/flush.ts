// The write-behind messages between shard primaries and the workers that write to the database
// (PROTOCOL §14).

import type { SlotRange } from "./shard-map.js";

/**
 * A flush that runs out of time leaves rows for later ones. These write the stages in order, so
 * that no backlog holds up new changes.
 */
export const flushStages = {
  fresh: 0,
  /** An earlier flush did not reach the row. */
  postponed: 1,
  /** The row timed out or was rejected. */
  failed: 2,
} as const;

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
  /** One of {@link flushStages}. Default: fresh */
  readonly stage?: number;
};

/** The most that a row adds to a message. */
export function flushBytesOf({ key, value, merged }: FlushRow): number {
  return key.length + Math.max(value?.length ?? 0, merged?.value.length ?? 0);
}

/** See TableMapping in origin.proto. */
export type TableMapping = {
  readonly isRow: boolean;
  readonly columns: readonly string[];
  readonly byKey?: readonly KeyMapping[];
};

export type KeyMapping = Omit<TableMapping, "byKey"> & { readonly key: string };

/** Restricts a write-through to an existing item, and to one with this value if there is one. */
export type WriteCondition = { readonly value: Uint8Array | undefined };

/** A shard's part of a transaction. */
export type FlushPart = {
  /** The origin accepts a batch only if its id exceeds the stored id of every slot. */
  readonly batch: number;
  readonly rows: readonly FlushRow[];
  /** Additional slots whose fence is raised to this batch, beyond the rows' own slots. */
  readonly fence: SlotRange | undefined;
  /** The cluster's registration in the origin, as known before the batch began. */
  readonly registration?: string | undefined;
};

/** The outcome of a flush transaction. */
export type Flushed = {
  /** Parts with a batch that is not the newest. If there are any, nothing was written. */
  readonly outdated: readonly number[];
  /** Rows that the origin rejected. */
  readonly refused: readonly RefusedRow[];
  /** Rows deferred because of a lock or for lack of time. Rows in neither list were written. */
  readonly delayed: readonly DelayedRow[];
  /** Rows that the origin stored with other values than it was given. */
  readonly altered?: readonly RowPosition[];
  /** The current registration, if the parts are outdated because they had another one. */
  readonly registration?: string;
  /** Whether the outdated parts are those whose slots another cluster has. */
  readonly isTaken?: boolean;
  /** From a worker of 1.0.0-rc.3: parts whose fence has left some slots to another cluster. */
  readonly yielded?: readonly number[];
};

/** Both indexes are zero-based. */
export type RowPosition = { readonly part: number; readonly row: number };

export type RefusedRow = RowPosition & {
  /** The origin's response. */
  readonly message: string;
};

export type DelayedRow = RefusedRow & {
  /** Its next stage. Default: it is retried after a pause. */
  readonly stage?: number;
};
