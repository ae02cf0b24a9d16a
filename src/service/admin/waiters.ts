// Callers that wait for a condition of the node's state, each with a deadline.

import { distantFuture, type Instant } from "../../base/time.js";

type Waiter = {
  readonly condition: () => boolean;
  readonly deadline: Instant;
  readonly done: (inTime: boolean) => void;
};

/** Pending conditions, which are checked after every change. */
export class Waiters {
  readonly #waiting = new Set<Waiter>();

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** Calls `done` once: with true as soon as the condition holds, or with false at the deadline. */
  wait(condition: () => boolean, deadline: Instant, done: (inTime: boolean) => void): void {
    if (condition()) done(true);
    else this.#waiting.add({ condition, deadline, done });
  }

  /** Ends the waits whose condition holds now. */
  check(): void {
    for (const waiter of this.#waiting) {
      if (!waiter.condition()) continue;
      this.#waiting.delete(waiter);
      waiter.done(true);
    }
  }

  /** Ends all waits, since the node is stopping. */
  stop(): void {
    this.expire(distantFuture);
  }

  /** Ends the waits whose deadline has passed. */
  expire(now: Instant): void {
    for (const waiter of this.#waiting) {
      if (waiter.deadline > now) continue;
      this.#waiting.delete(waiter);
      waiter.done(waiter.condition());
    }
  }
}
