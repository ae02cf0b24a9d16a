// Yields to the event loop during long work, such as rendering metrics, so that requests can run.

/** Milliseconds of work at a time. */
const sliceMs = 4;

export class TimeSlicer {
  #endsAt = performance.now() + sliceMs;

  /** Whether the time slice is used up, so that the caller should yield. */
  get shouldYield(): boolean {
    return performance.now() >= this.#endsAt;
  }

  /** Yields to the event loop. */
  pause(): Promise<void> {
    return new Promise((resolve) => {
      setImmediate(() => {
        this.#endsAt = performance.now() + sliceMs;
        resolve();
      });
    });
  }
}
