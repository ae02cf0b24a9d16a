// Yields to the event loop during long work, such as rendering metrics, so that requests can run.

/** Milliseconds of work at a time. */
const sliceMs = 4;

export class Slices {
  #endsAt = performance.now() + sliceMs;

  /** Whether others have waited long enough: then `await rest()`. */
  get isOver(): boolean {
    return performance.now() >= this.#endsAt;
  }

  /** Resolves once everything that was waiting has had its turn. */
  pause(): Promise<void> {
    return new Promise((resolve) => {
      setImmediate(() => {
        this.#endsAt = performance.now() + sliceMs;
        resolve();
      });
    });
  }
}
