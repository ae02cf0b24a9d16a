// Runs a request that spans many hash slots in rounds, and serves other clients in between. Each
// round runs the operations of several slots concurrently.

import { setImmediate as nextTurn } from "node:timers/promises";
import { allOf, type MaybeAsync } from "./maybe-async.js";

/** The maximum number of slots per round. */
const slotsPerRoundMax = 256;
/** The first round of reads is smaller, since the size of remote values is not yet known. */
export const firstReadsMax = 64;
/** A request of more slots has already taken long to parse, so its first round has only one. */
const largeSlots = 4096;
const roundBytes = 2 * 1024 * 1024;

/** The values that a request transfers. */
type Transfer = {
  /** Their total size so far. */
  readonly bytes: () => number;
  readonly isRead: boolean;
};
const noTransfer: Transfer = { bytes: () => 0, isRead: false };

export function runInRounds<S, T>(
  slots: readonly S[],
  run: (slot: S) => MaybeAsync<T>,
  { bytes, isRead }: Transfer = noTransfer,
): MaybeAsync<T[]> {
  const results: MaybeAsync<T>[] = [];
  const round = (count: number): MaybeAsync<T[]> => {
    const from = results.length;
    const end = Math.min(slots.length, from + count);
    const before = bytes();
    while (results.length < end && bytes() - before < roundBytes) {
      results.push(run(slots[results.length] as S));
    }
    if (results.length === slots.length) return allOf(results);
    return Promise.all(results.slice(from)).then(async ({ length }) => {
      await nextTurn();
      // Remote values arrive over several turns, so more of them may be in flight.
      const slotBudget = Math.ceil((4 * roundBytes * length) / (bytes() - before));
      return round(Math.min(slotsPerRoundMax, slotBudget));
    });
  };
  if (slots.length > largeSlots) return round(1);
  return round(isRead ? firstReadsMax : slotsPerRoundMax);
}
