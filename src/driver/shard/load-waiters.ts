// Bounds the number of callers that wait on one node, for a load or in a blocked step.

import { limits } from "../../model/limits.js";

export class LoadWaiters {
  #count = 0;

  /** Counts a waiter. Returns false at the limit. */
  tryAcquire(): boolean {
    if (this.#count >= limits.loadWaitersPerNodeMax) return false;
    this.#count++;
    return true;
  }

  release(): void {
    this.#count--;
  }
}
