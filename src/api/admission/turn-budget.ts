// Limits the time that client requests may take in one event loop iteration, so that the node still
// sends heartbeats under overload.

import { performance } from "node:perf_hooks";
import { RingBuffer } from "../../base/ring-buffer.js";

/** Milliseconds of work on requests before timers run again. */
const budgetMs = 10;

/** The time budget shared by all clients of a listener. */
export class TurnBudget {
  #startedAt: number | undefined;
  readonly #waiting = new RingBuffer<() => void>();

  /** Whether the budget is exhausted, so that further requests must wait for the next turn. */
  get isSpent(): boolean {
    if (this.#startedAt !== undefined) return performance.now() - this.#startedAt >= budgetMs;
    this.#begin();
    return false;
  }

  /** Resumes a stream in a later turn, in FIFO order. */
  enqueue(resume: () => void): void {
    this.#waiting.push(resume);
    if (this.#startedAt === undefined) this.#begin();
  }

  #begin(): void {
    this.#startedAt = performance.now();
    setImmediate(() => this.#onNextTurn());
  }

  #onNextTurn(): void {
    this.#startedAt = undefined;
    for (let left = this.#waiting.length; left > 0 && !this.isSpent; left--) {
      this.#waiting.shift()?.();
    }
  }
}
