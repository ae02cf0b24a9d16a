// The worker's interface to the origin of a namespace: a PostgreSQL table or an HTTP service.

import type { Flushed, FlushPart } from "../../model/flush.js";

/** An item as the origin has it. */
export type SourceItem = {
  readonly value: Uint8Array;
  readonly tags: readonly string[];
  /** Milliseconds; 0 = it must not be kept; undefined = as the namespace says. */
  readonly ttlMs: number | undefined;
};

export type Source = {
  /** The current item; undefined = there is none. */
  readonly load: (key: string, signal: AbortSignal) => Promise<SourceItem | undefined>;
  /**
   * Writes an item, or with `value` undefined deletes it. Returns what the origin then has. Nothing
   * is written once the signal is aborted: the caller has given up, and may have written again.
   * @throws {UnknownOutcome} when it may have happened
   */
  readonly write?: (
    key: string,
    value: Uint8Array | undefined,
    signal: AbortSignal,
  ) => Promise<SourceItem | undefined>;
  /**
   * Writes many changes in one transaction.
   * @param mayDelay whether rows may be left for later that others hold
   * @throws {UnknownOutcome} when it may have happened
   */
  readonly flush?: (
    namespace: string,
    parts: readonly FlushPart[],
    signal: AbortSignal,
    mayDelay?: boolean,
  ) => Promise<Flushed>;
};

/** A write may have happened, or not. */
export class UnknownOutcome extends Error {
  override readonly name = "UnknownOutcome";
}
