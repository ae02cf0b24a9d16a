// The worker's interface to the origin of a namespace: a PostgreSQL table or an HTTP service.

import type { Flushed, FlushPart, TableMapping, WriteCondition } from "../../../model/flush.js";

/** An item as stored in the origin. */
export type SourceItem = {
  readonly value: Uint8Array;
  readonly tags: readonly string[];
  /** In milliseconds. 0 means do not cache; undefined means the namespace's default. */
  readonly ttlMs: number | undefined;
};

export type Source = {
  readonly mapping?: TableMapping;
  /** Reads the columns of `mapping`. Writes do this themselves. */
  readonly prepare?: () => Promise<void>;
  /** The current item; undefined means that there is none. */
  readonly load: (key: string, signal: AbortSignal) => Promise<SourceItem | undefined>;
  /**
   * Writes an item, or with `value` undefined deletes it. Returns the item as stored. Nothing is
   * written once the signal is aborted: the caller has given up, and may have written again.
   * @throws {UnknownOutcome} when the write may have succeeded
   * @throws {ConditionNotMet}
   */
  readonly write?: (
    key: string,
    value: Uint8Array | undefined,
    signal: AbortSignal,
    condition?: WriteCondition,
  ) => Promise<SourceItem | undefined>;
  /**
   * Writes many changes in one transaction.
   * @param mayDelay whether locked rows may be deferred
   * @throws {UnknownOutcome} when the write may have succeeded
   */
  readonly flush?: (
    namespace: string,
    parts: readonly FlushPart[],
    signal: AbortSignal,
    mayDelay?: boolean,
  ) => Promise<Flushed>;
};

/** A write whose outcome is unknown. */
export class UnknownOutcome extends Error {
  override readonly name = "UnknownOutcome";
}

/** A conditional write that changed nothing. */
export class ConditionNotMet extends Error {
  override readonly name = "ConditionNotMet";
}
