// Yields to the event loop during long work, such as a large request, so that others can run.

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

/**
 * Performs the steps in time slices. The result is undefined if they all ran in the caller's turn.
 * @param steps each iteration should take well under a slice
 * @param atOnce this many steps never yield, so that a small request does not read the clock
 */
export function runInSlices(steps: Iterator<unknown>, atOnce: number): Promise<void> | undefined {
  for (let count = 0; count <= atOnce; count++) if (steps.next().done) return undefined;
  return finishInSlices(steps);
}

async function finishInSlices(steps: Iterator<unknown>): Promise<void> {
  const slicer = new TimeSlicer();
  while (!steps.next().done) if (slicer.shouldYield) await slicer.pause();
}
