// Counts a client's in-flight writes so that `close` can wait for them, since callers often do not
// await their writes.

/** The maximum time that closing waits. */
const endMsMax = 3000;

export class InFlightWrites {
  #count = 0;
  #onDrained: (() => void) | undefined;
  #ending: Promise<void> | undefined;

  /** Tracks a write until it completes, and returns the same promise. */
  add<Result>(write: Promise<Result>): Promise<Result> {
    this.begun();
    write.then(this.ended, this.ended);
    return write;
  }

  /**
   * Counts a write until {@link ended} is called for it, which avoids the promise that `add`
   * allocates.
   */
  begun(): void {
    this.#count++;
  }

  /** Resolves when all writes complete or the wait times out; undefined if there are none. */
  end(): Promise<void> | undefined {
    if (this.#count === 0) return undefined;
    this.#ending ??= new Promise((resolve) => {
      const timer = setTimeout(resolve, endMsMax);
      this.#onDrained = () => {
        clearTimeout(timer);
        resolve();
      };
    });
    return this.#ending;
  }

  readonly ended = (): void => {
    if (--this.#count === 0) this.#onDrained?.();
  };
}
