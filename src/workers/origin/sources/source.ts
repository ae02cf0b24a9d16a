// The worker's interface to the origin of a namespace: a PostgreSQL table or an HTTP service.

import type { Flushed, FlushPart, TableMapping, WriteCondition } from "../../../model/flush.js";
import { isRefusedCommit } from "../../postgres/server-errors.js";

/** An item as stored in the origin. */
export type SourceItem = {
  readonly value: Uint8Array;
  readonly tags: readonly string[];
  /** In milliseconds. 0 means do not cache; undefined means the namespace's default. */
  readonly ttlMs: number | undefined;
};

/** The result of a set has the item as stored. That of a delete says whether there was one. */
export type Written = { readonly item?: SourceItem | undefined; readonly existed?: boolean };

/** Loads may succeed while all writes fail, so they are judged separately. */
export type Access = "read" | "write";

export type Source = {
  /** Why the mapping is too ambiguous for such tasks, which then fail; undefined if it is not. */
  readonly refusal?: (access: Access) => string | undefined;
  readonly mapping?: TableMapping;
  /** Reads the columns of `mapping`. Writes do this themselves. */
  readonly prepare?: () => Promise<void>;
  /** Checks that the origin can be read, without reading an item. */
  readonly probe?: (signal: AbortSignal) => Promise<void>;
  /** The current item; undefined means that there is none. */
  readonly load: (key: string, signal: AbortSignal) => Promise<SourceItem | undefined>;
  /**
   * Writes an item, or with `value` undefined deletes it. Nothing is written once the signal is
   * aborted: the caller has given up, and may have written again.
   * @throws {UnknownOutcome} when the write may have succeeded
   * @throws {ConditionNotMet}
   */
  readonly write?: (
    key: string,
    value: Uint8Array | undefined,
    signal: AbortSignal,
    condition?: WriteCondition,
  ) => Promise<Written>;
  /**
   * Writes many changes in one transaction.
   * @throws {UnknownOutcome} when the write may have succeeded
   */
  readonly flush?: (
    namespace: string,
    parts: readonly FlushPart[],
    signal: AbortSignal,
  ) => Promise<Flushed>;
  /** Takes the namespace's slots back from other clusters, and returns their number. */
  readonly reclaim?: (namespace: string, signal: AbortSignal) => Promise<number>;
};

/** A write whose outcome is unknown. */
export class UnknownOutcome extends Error {
  override readonly name = "UnknownOutcome";
}

/** A conditional write that changed nothing. */
export class ConditionNotMet extends Error {
  override readonly name = "ConditionNotMet";
}

/** The error for a failed COMMIT, which may have succeeded unless PostgreSQL reports otherwise. */
export function commitError(error: unknown): unknown {
  if (isRefusedCommit(error)) return error;
  return new UnknownOutcome("the connection was lost during COMMIT; the outcome is unknown", {
    cause: error,
  });
}
