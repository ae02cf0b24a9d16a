// Checks in the clients' history that a partitioned primary stops responding once its lease has
// expired (invariant I7). The epoch in a response distinguishes it from its successor.

import { demand } from "../../src/drill/checkers/violation.js";
import { type History, operationText } from "../../src/drill/history/history.js";

/** A primary that could not get a lease between two times. */
export type CutOff = {
  readonly node: string;
  /** The shards for which it was primary, with their epochs. */
  readonly shards: ReadonlyMap<number, number>;
  readonly from: number;
  readonly to: number;
  /** The longest lease that the cluster had meanwhile. */
  readonly leaseMs: number;
  /** Clients that contacted only this node. */
  readonly probes: readonly number[];
};

/** The results of the probes' operations that began after a lease had expired. */
export type CutOffCounts = { readonly answered: number; readonly refused: number };

/** Tolerances for clock drift, and for the delay in recording the start of the partition. */
const drift = 1.02;
const detectionMs = 50;

/**
 * Checks every operation that began after the lease of a partitioned primary had definitely
 * expired.
 * @returns how many such operations there were: a run without any proves nothing
 */
export function checkCutOff(history: History, cutOffs: readonly CutOff[]): CutOffCounts {
  let answered = 0;
  let refused = 0;
  for (const { node, shards, from, to, leaseMs, probes } of cutOffs) {
    const expiredAt = from + leaseMs * drift + detectionMs;
    for (const operation of history.operations) {
      const { answer, client, ending, endedAt, invokedAt, linearizable } = operation;
      if (invokedAt < expiredAt || invokedAt >= to) continue;
      const isProbe = probes.includes(client);
      if (isProbe && ending !== "ok") refused++;
      if (ending !== "ok" || answer === undefined || endedAt >= to || !linearizable) continue;
      if (isProbe) answered++;
      const epoch = shards.get(answer.shard);
      demand(epoch === undefined || answer.epoch > epoch, "I7", () => {
        const since = Math.round(invokedAt - expiredAt);
        return `${node} answered ${since} ms after its lease was over: ${operationText(operation)}`;
      });
    }
  }
  return { answered, refused };
}
