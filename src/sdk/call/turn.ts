// Tracks the current event loop iteration (turn). Operations issued in one turn share a cached
// clock reading and one frame per node.

import { nextTick } from "../next-tick.js";

/** The number of calls in one turn that share a clock reading. */
const callsPerCheck = 8;

export class Turn {
  #calls = 0;
  #time = 0;
  #isOpen = false;
  readonly #atEnd: (() => void)[] = [];

  /**
   * The monotonic clock, in milliseconds. In a long turn, the time may lag a little behind the
   * clock.
   */
  now(): number {
    if (this.#isOpen) {
      if (++this.#calls % callsPerCheck === 0) this.#time = performance.now();
    } else {
      this.#isOpen = true;
      this.#time = performance.now();
      // Runs after all continuations of the data that arrived in this turn.
      nextTick(this.#end);
    }
    return this.#time;
  }

  /** Like {@link now}, but always reads the clock. */
  freshNow(): number {
    if (this.#isOpen) this.#time = performance.now();
    return this.now();
  }

  /** Calls back at the end of this turn. Call {@link now} first, which opens the turn. */
  atEnd(callback: () => void): void {
    this.#atEnd.push(callback);
  }

  readonly #end = (): void => {
    this.#isOpen = false;
    const callbacks = this.#atEnd;
    for (let at = 0; at < callbacks.length; at++) callbacks[at]?.();
    callbacks.length = 0;
  };
}
