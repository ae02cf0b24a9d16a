// Limits the loads that `holdfast/fetch` runs without the cache, by the rules of the SDK's
// load/local-permits.ts. Waiting loads poll, because edge runtimes drop a request's pending work
// when the request ends: no load can rely on another to wake it.

/** It has ended once it has an outcome, and counts as abandoned after the `Date.now()` `until`. */
type Load = { readonly until: number; readonly outcome?: unknown };

const loadsMax = 32;
/** If no load ends for this many milliseconds, another may start, since a loader may await it. */
const stallMs = 100;

export class FetchPermits {
  readonly #running = new Set<Load>();
  readonly #queue: Load[] = [];
  #changedAt = 0;

  enqueue(load: Load): void {
    this.#queue.push(load);
  }

  /** Whether a queued load has got a permit, or has timed out and runs regardless. */
  mayBegin(load: Load): boolean {
    const now = Date.now();
    const running = this.#running;
    for (const one of running) {
      if (one.outcome === undefined && now < one.until) continue;
      running.delete(one);
      this.#changedAt = now;
    }
    while (running.size < loadsMax || now - this.#changedAt >= stallMs) {
      // The newest load is the most likely one to be nested.
      const newest = this.#queue.pop();
      if (newest === undefined) break;
      running.add(newest);
      this.#changedAt = now;
    }
    return running.has(load) || now >= load.until;
  }
}
