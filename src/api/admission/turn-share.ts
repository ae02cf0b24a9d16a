// Limits the time that client requests may take in one event loop iteration, so that the node still
// sends heartbeats under overload.

import { performance } from "node:perf_hooks";
import { RingBuffer } from "../../base/ring-buffer.js";

/** Milliseconds of work on requests before timers run again. */
const shareMs = 10;

/** The time share that all clients of a listener use together. */
export class TurnShare {
  #since: number | undefined;
  readonly #waiting = new RingBuffer<() => void>();

  /** Whether the share is used up, so that other frames have to wait for the next turn. */
  get isSpent(): boolean {
    if (this.#since !== undefined) return performance.now() - this.#since >= shareMs;
    this.#begin();
    return false;
  }

  /** Continues a stream in a later turn, after those that already wait. */
  await(resume: () => void): void {
    this.#waiting.push(resume);
    if (this.#since === undefined) this.#begin();
  }

  #begin(): void {
    this.#since = performance.now();
    setImmediate(() => this.#next());
  }

  #next(): void {
    this.#since = undefined;
    for (let left = this.#waiting.length; left > 0 && !this.isSpent; left--) {
      this.#waiting.shift()?.();
    }
  }
}
