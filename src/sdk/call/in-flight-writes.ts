// Counts a client's in-flight writes so that `close` can wait for them, since callers often do not
// await their writes.

/** The maximum time that closing waits. */
const drainMsMax = 3000;

export class InFlightWrites {
  #count = 0;
  #onDrained: (() => void) | undefined;
  #draining: Promise<void> | undefined;

  /** Tracks a write until it completes, and returns the same promise. */
  add<Result>(write: Promise<Result>): Promise<Result> {
    this.onStart();
    write.then(this.onEnd, this.onEnd);
    return write;
  }

  /**
   * Counts a write until {@link onEnd} is called for it, which avoids the promise that `add`
   * allocates.
   */
  onStart(): void {
    this.#count++;
  }

  /** Resolves when all writes complete or the wait times out; undefined if there are none. */
  drain(): Promise<void> | undefined {
    if (this.#count === 0) return undefined;
    this.#draining ??= new Promise((resolve) => {
      const timer = setTimeout(resolve, drainMsMax);
      this.#onDrained = () => {
        clearTimeout(timer);
        resolve();
      };
    });
    return this.#draining;
  }

  readonly onEnd = (): void => {
    if (--this.#count === 0) this.#onDrained?.();
  };
}
