// Rate-limits a client's loads from a namespace's origin while the cache is unreachable. Nodes send
// each client its share in advance, so the total stays near the origin's limit without
// coordination.

/** A node's rate is dropped once it is this many milliseconds older than the newest. */
const retainedMs = 60_000;

export class OriginRateLimiter {
  readonly #random: () => number;
  /** Each node's latest rate, in loads per second. */
  readonly #rates = new Map<string, { readonly perSecond: number; readonly at: number }>();
  /** When the next load may begin. */
  #next = Number.NEGATIVE_INFINITY;

  constructor(random: () => number = Math.random) {
    this.#random = random;
  }

  /** The allowed loads per second for the namespace; undefined if its origin has no limit. */
  get perSecond(): number | undefined {
    if (this.#rates.size === 0) return undefined;
    let sum = 0;
    for (const { perSecond } of this.#rates.values()) sum += perSecond;
    return sum;
  }

  /** @param perSecond 0 means that the node does not know, or the origin no longer has a limit */
  setRate(node: string, perSecond: number, now: number): void {
    if (perSecond === 0) this.#rates.delete(node);
    else this.#rates.set(node, { perSecond, at: now });
    for (const [one, { at }] of this.#rates) if (at < now - retainedMs) this.#rates.delete(one);
  }

  /**
   * Reserves the next load. Returns the wait in milliseconds, or undefined if it exceeds
   * `timeoutMs`. The spacing is jittered, so that clients that lost the cache together do not load
   * together.
   */
  take(now: number, timeoutMs: number): number | undefined {
    const { perSecond } = this;
    if (perSecond === undefined) return 0;
    const intervalMs = 1000 / perSecond;
    // The first load after an idle period is jittered too, since others may have been idle.
    const at = Math.max(this.#next, now + this.#random() * intervalMs);
    if (at - now > timeoutMs) return undefined;
    this.#next = at + intervalMs * (0.5 + this.#random());
    return at - now;
  }
}
