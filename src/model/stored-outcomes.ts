// A shard stores the result (outcome) of each write to recognize its retry. These are the types and
// records with which a primary discards those that clients never acknowledge (PROTOCOL §5).

import type { DataRecord } from "./data-record.js";
import { type ClientId, type Sequence, shardTime } from "./ids.js";

/** A client's outcomes up to a request number. */
export type OutcomeCut = {
  readonly clientId: ClientId;
  readonly upTo: number;
  /** The memory of all of the client's outcomes in the shard, before the cut. */
  readonly clientBytes: number;
};

/** A read-only view of a shard's deduplication table. */
export type StoredOutcomes = {
  /** The estimated heap memory that cuts can free. */
  readonly bytes: number;
  /**
   * The cuts that discard the outcomes which were logged up to a sequence.
   * @param sparedBytes omits a client that uses no more than this, and has no later outcome
   */
  cutsThrough(sequence: Sequence, sparedBytes?: number): OutcomeCut[];
  /** The cuts that discard the older half of each client's outcomes. */
  halvingCuts(): OutcomeCut[];
  /** The cuts that discard every outcome, including those that free no memory. */
  allCuts(): OutcomeCut[];
};

/**
 * Acknowledges outcomes on the client's behalf, with a record that every release applies. Clients
 * count from 1, so no retry finds the outcome of this record itself.
 */
export function recordOfCut({ clientId, upTo }: OutcomeCut): DataRecord {
  const outcome = { status: "MISS", value: 0, expiresAt: shardTime(0) } as const;
  const dedupe = { clientId, requestSeq: 0, ackedUpTo: upTo, outcome };
  return { kind: "outcome", dedupe, insync: false };
}
