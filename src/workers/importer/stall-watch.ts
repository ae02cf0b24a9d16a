// Detects that this process was paused. A node sends the time that remains for a request, which
// does not account for the time that the request then spends in a socket buffer.

const tickMs = 250;
/** A longer gap between two ticks is a stall. */
const stallMs = 1500;
/** The time allowed for reading the requests that arrived during a stall. */
const backlogMs = 500;

export class StallWatch {
  readonly #timer = setInterval(() => this.#tick(), tickMs).unref();
  #tickedAt = performance.now();
  #backlogUntil = 0;

  /** Whether a request that is read now may have been sent before the end of a stall. */
  hasBacklog(): boolean {
    // After a stall, sockets may be read before the timer fires.
    this.#tick();
    return this.#tickedAt < this.#backlogUntil;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #tick(): void {
    const now = performance.now();
    if (now - this.#tickedAt > stallMs) this.#backlogUntil = now + backlogMs;
    this.#tickedAt = now;
  }
}
