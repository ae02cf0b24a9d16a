// Starts the steps of a drill at a fixed rate. They do not wait for each other, so that one
// unavailable shard does not stop the requests to all others.

import { setTimeout as delay } from "node:timers/promises";

/** Beyond this, the cluster is not keeping up, and more requests would only harm it. */
const inFlightMax = 512;
const tickMs = 5;
/** After a stall, it catches up on this much time at most. */
const burstMs = 50;

export type Pace = {
  readonly perSecond: number;
  /** The number of operations that have begun. */
  readonly count: () => number;
  /** Starts a step; undefined ends the run. */
  readonly next: () => Promise<unknown> | undefined;
  readonly isOver: () => boolean;
};

/** Resolves when all steps have ended. @throws the first error of a step */
export async function runPaced({ perSecond, count, next, isOver }: Pace): Promise<void> {
  const inFlight = new Set<Promise<unknown>>();
  const errors: unknown[] = [];
  // When the next step may start, in milliseconds.
  let dueAt = performance.now();
  let counted = count();
  while (!isOver() && errors.length === 0) {
    dueAt = Math.max(dueAt, performance.now() - burstMs);
    dueAt += ((count() - counted) * 1000) / perSecond;
    counted = count();
    if (performance.now() < dueAt || inFlight.size >= inFlightMax) {
      await delay(tickMs);
      continue;
    }
    const step = next();
    if (step === undefined) break;
    const settled: Promise<unknown> = step
      .catch((error: unknown) => errors.push(error))
      .finally(() => inFlight.delete(settled));
    inFlight.add(settled);
  }
  await Promise.all(inFlight);
  if (errors.length > 0) throw errors[0];
}
