// Tells a burst from an overload or an outage: the send queue of a burst gets shorter.

/** The period over which arrivals and departures are compared. */
const periodMs = 500;
/** A longer period means that this process was too busy to send, which says nothing of the node. */
const periodMsMax = 2000;

export class BacklogTrend {
  /** Operations queued in this period, less those that were sent from the queue. */
  growth = 0;
  #since = Number.NEGATIVE_INFINITY;
  #isDraining = false;

  isDraining(now: number): boolean {
    const elapsedMs = now - this.#since;
    if (elapsedMs < periodMs) return this.#isDraining;
    this.#isDraining = this.growth < 0 || elapsedMs > periodMsMax;
    this.growth = 0;
    this.#since = now;
    return this.#isDraining;
  }
}
