// Queues the calls that an outage keeps the client from sending, until they can proceed or time
// out.

import type { CacheError } from "../../model/cache-error.js";

/** Why a call cannot be sent. At `until` it fails with the error. */
export type Obstacle = { readonly until: number; readonly error: () => CacheError };

export type HeldCall = {
  obstacle(): Obstacle | undefined;
  proceed(): void;
  fail(error: CacheError): void;
};

export class HeldCalls {
  readonly #now: () => number;
  /** In the order of their arrival, in which they also proceed. */
  readonly #timers = new Map<HeldCall, NodeJS.Timeout>();
  #isWaking = false;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Lets the call proceed, fails it or holds it. */
  admit(call: HeldCall, now: number = this.#now()): void {
    const obstacle = call.obstacle();
    clearTimeout(this.#timers.get(call));
    if (obstacle !== undefined && now < obstacle.until) {
      const { until } = obstacle;
      this.#timers.set(
        call,
        setTimeout(() => this.admit(call, until), until - now),
      );
      return;
    }
    this.#timers.delete(call);
    if (obstacle === undefined) call.proceed();
    else call.fail(obstacle.error());
  }

  /** Checks all calls again, before new ones can overtake them. */
  wake(): void {
    if (this.#isWaking || this.#timers.size === 0) return;
    this.#isWaking = true;
    queueMicrotask(() => {
      this.#isWaking = false;
      for (const call of [...this.#timers.keys()]) this.admit(call);
    });
  }
}
