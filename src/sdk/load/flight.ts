// Request coalescing (single flight) within one process. One read or load serves all callers that
// arrived before it was sent. A later caller may know of a newer change, so it needs its own.

import { freshlyLoaded, type Provenance } from "./provenance.js";

export class Flight<Result> {
  /** Set by the caller that starts the flight, which also calls {@link markValidFor}. */
  declare result: Promise<Result>;
  /**
   * The `performance.now()` at the end of the turn in which the flight began; undefined until then.
   */
  sentAt: number | undefined;
  /** Copies the result for each caller after the first; undefined if they may share it. */
  copy: (() => Result) | undefined;
  /** Whether the result now depends on a running loader. */
  isLoading = false;
  /**
   * Whether loaders that joined too late take the result as stale. Without the cache, every load
   * has late callers, so waiting for the next would double the time at each level of nesting.
   */
  servesLateInputs = false;
  /** How many loaders enclose the call that has started it. */
  depth = 0;
  /** Where the result, or the error, came from. */
  provenance: Provenance = freshlyLoaded;
  #callers = 0;
  #validThrough = 0;

  /** Adds a caller. Returns its ticket. */
  join(): number {
    return ++this.#callers;
  }

  /** The number of callers so far, for {@link markValidFor}. */
  get callers(): number {
    return this.#callers;
  }

  /** Marks the result as valid for at least the first `callers` callers. */
  markValidFor(callers: number): void {
    this.#validThrough = Math.max(this.#validThrough, callers);
  }

  /** Whether the result is valid for the caller with this ticket. */
  isValidFor(ticket: number): boolean {
    return ticket <= this.#validThrough;
  }
}
