// The number of concurrent database loads is limited by permits. This file makes a loader give up
// its permit while it waits for nested loads, which may need that very permit (PROTOCOL §C5).
//
//   held ── a wait outlasts the grace ──→ paused ── the last wait ends ──→ resuming ──→ held

/** The right to query an origin whose concurrency is limited. No method rejects. */
export type Permit = {
  /** How long a wait may last before a pause is worth its cost. */
  readonly graceMs: number;
  pause(): Promise<void> | void;
  /** Resolves when the permit is back, or after `timeoutMs`. */
  resume(timeoutMs: number): Promise<void> | void;
};

export class PermitHolder {
  readonly #permit: Permit;
  #waits = 0;
  #timer: NodeJS.Timeout | undefined;
  #isPaused = false;
  #isClosed = false;
  /** The latest change. Each waits for the previous one, so that none overtakes another. */
  #change: Promise<void> | undefined;

  constructor(permit: Permit) {
    this.#permit = permit;
  }

  beginWait(): void {
    if (this.#waits++ > 0 || this.#isClosed) return;
    this.#timer = setTimeout(() => {
      this.#isPaused = true;
      // ⚑ waiting-loader-pauses
      this.#queue(() => this.#permit.pause());
    }, this.#permit.graceMs);
  }

  /**
   * Resolves when the loader may continue. While it has other waits, it is assumed to await those
   * too, since a permit for each would halve the throughput of a wide load.
   * @param deadline by `performance.now()`
   */
  endWait(deadline: number): Promise<void> | undefined {
    if (--this.#waits > 0) return undefined;
    clearTimeout(this.#timer);
    // ⚑ paused-loader-resumes
    if (this.#isPaused) this.#queue(() => this.#permit.resume(deadline - performance.now()));
    this.#isPaused = false;
    return this.#change;
  }

  /** Call this when the loader has ended. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #queue(change: () => Promise<void> | void): void {
    const previous = this.#change ?? Promise.resolve();
    this.#change = previous.then(() => (this.#isClosed ? undefined : change()));
  }
}
