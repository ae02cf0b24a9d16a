// The write-behind messages between shard primaries and the workers that write to the database
// (PROTOCOL §14).

import type { SlotRange } from "./shard-map.js";

/** A row to write to the origin, or to delete if it has no value. */
export type FlushRow = { readonly key: Uint8Array; readonly value: Uint8Array | undefined };

/** A shard's part of a transaction. */
export type FlushPart = {
  /** The origin takes it only if it had no such or higher one for any of the slots. */
  readonly batch: number;
  readonly rows: readonly FlushRow[];
  /** Slots that are raised to this batch, besides those of the rows. */
  readonly fence: SlotRange | undefined;
};

/** What became of a transaction. */
export type Flushed = {
  /** Parts with a batch that is not the newest. If there are any, nothing was written. */
  readonly outdated: readonly number[];
  /** Rows that the origin will never take as they are. */
  readonly refused: readonly RefusedRow[];
  /** Rows that it could not take now, since others hold them. All but these two are written. */
  readonly delayed: readonly RefusedRow[];
};

export type RefusedRow = {
  /** Both counted from 0. */
  readonly part: number;
  readonly row: number;
  /** The origin's response. */
  readonly message: string;
};
