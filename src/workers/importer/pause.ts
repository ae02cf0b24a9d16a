// Bounds the time for which a cutover or rollback holds requests, and tells a refusal from a
// failure that leaves the phase unknown.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { messageOf } from "./connection.js";

/** A phase change that was rejected without effect. Any other error must end the term. */
export class Refusal extends Error {
  override readonly name = "Refusal";
}

export type Pause = { readonly msMax: number; readonly throwIfCancelled: () => void };

/** Held requests time out after five seconds. */
export const defaultPauseMs = 3000;
const cancellationCheckMs = 250;

/** Runs work that leaves the phase unchanged. @throws {Refusal} on any error */
export async function rejectOnError<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof Refusal ? error : new Refusal(messageOf(error));
  }
}

/**
 * @throws {CacheError} DEADLINE_EXCEEDED if the work outlasts the pause that began at `heldAt`
 * @throws {Refusal} if the operator cancels the phase change
 */
export async function withinPause(
  work: Promise<void>,
  pause: Pause,
  heldAt: number,
): Promise<void> {
  const done = work.then(() => true);
  const remainingMs = (): number => Math.max(0, heldAt + pause.msMax - performance.now());
  do {
    const interval = delay(Math.min(remainingMs(), cancellationCheckMs), false);
    if (await Promise.race([done, interval])) return;
    pause.throwIfCancelled();
  } while (remainingMs() > 0);
  throw new CacheError(
    "DEADLINE_EXCEEDED",
    `copying the final changes took over ${pause.msMax / 1000} s: a large key may be changing ` +
      "constantly, or a server is slow; allow a longer pause with --max-pause",
  );
}
