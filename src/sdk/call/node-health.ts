// A circuit breaker for each node that timed out or disconnected. While it is open, other nodes are
// tried first, so a dead node costs one timeout instead of one per request. It then becomes
// half-open: a single request probes the node, and the others follow once it succeeds. This
// protects a restarted node from a thundering herd.

export type BreakerOptions = {
  /** Milliseconds for which an unresponsive node is avoided. */
  readonly silentMs: number;
  /**
   * The backoff for a node without a connection: a random time in this range. All its clients lost
   * their connections together, and other nodes can serve them in the meantime.
   */
  readonly unreachableMs: { readonly min: number; readonly max: number };
  /** A number in [0, 1). */
  readonly random: () => number;
};

/** With these times, about 200 of 10,000 clients reconnect within 100 ms. */
const defaultBreaker: BreakerOptions = {
  silentMs: 1000,
  unreachableMs: { min: 500, max: 10_000 },
  random: Math.random,
};

/**
 * If no request has probed a node for this many milliseconds after its backoff, it counts as
 * healthy. Its shards may have moved, so that no request is routed to it.
 */
const halfOpenMs = 10_000;
const never = Number.NEGATIVE_INFINITY;

type Breaker = {
  openUntil: number;
  /** The deadline of the probe request. */
  probeUntil: number;
  respondedAt: number;
};

/** The breakers of all nodes, by address. */
export class NodeHealth {
  readonly #breakers = new Map<string, Breaker>();
  readonly #options: BreakerOptions;
  /** No node is suspect after this time. */
  #suspectUntil = never;

  readonly #excluded = new Set<string>();

  /** When any node last responded. */
  respondedAt = never;

  /** Called once for each node that becomes suspect. */
  onSuspect: (address: string) => void = () => {};

  constructor(options: BreakerOptions = defaultBreaker) {
    this.#options = options;
  }

  /**
   * Records that an attempt that began at `startedAt` had no response in time. If the node has
   * responded to anything else since then, it is slow with this request, not unresponsive.
   */
  recordTimeout(address: string, startedAt: number, now: number): void {
    const breaker = this.#breakerOf(address);
    if (breaker.respondedAt < startedAt) this.#open(address, now, this.#options.silentMs);
  }

  /** Records that the connection was lost, or could not be made. */
  recordUnreachable(address: string, now: number): void {
    if (now < this.suspectUntil(address)) return;
    const { min, max } = this.#options.unreachableMs;
    this.#open(address, now, min + (max - min) * this.#options.random());
  }

  /** Records any response, including an error. */
  recordResponse(address: string, now: number): void {
    const breaker = this.#breakerOf(address);
    breaker.respondedAt = now;
    this.respondedAt = now;
    breaker.openUntil = never;
  }

  /** Addresses at which this client cannot reach the expected node. They are never probed. */
  get excluded(): ReadonlySet<string> {
    return this.#excluded;
  }

  exclude(address: string): void {
    if (this.#excluded.has(address)) return;
    this.#excluded.add(address);
    if (this.suspectUntil(address) === never) this.onSuspect(address);
  }

  /** Returns whether the address was excluded. */
  include(address: string): boolean {
    return this.#excluded.delete(address);
  }

  /** Drops the breakers of addresses that are no longer needed, unless they are still open. */
  prune(isNeeded: (address: string) => boolean, now: number): void {
    for (const address of this.#breakers.keys()) {
      if (!isNeeded(address) && !this.isSuspect(address, now)) this.#breakers.delete(address);
    }
  }

  /** Whether any node may be suspect: a quick check before looking at each. */
  anySuspect(now: number): boolean {
    return this.#excluded.size > 0 || now < this.#suspectUntil;
  }

  /** Whether other nodes should be tried first. */
  isSuspect(address: string, now: number): boolean {
    return this.#excluded.has(address) || now < this.suspectUntil(address) + halfOpenMs;
  }

  /** Whether a request may go to the node now: the node is healthy, or this request probes it. */
  admits(address: string, now: number): boolean {
    if (!this.isSuspect(address, now)) return true;
    if (this.#excluded.has(address)) return false;
    const breaker = this.#breakerOf(address);
    if (now < Math.max(breaker.openUntil, breaker.probeUntil)) return false;
    breaker.probeUntil = now + this.#options.silentMs;
    return true;
  }

  /** The time until which the node is avoided. It is in the past if the node is usable. */
  suspectUntil(address: string): number {
    return this.#breakers.get(address)?.openUntil ?? never;
  }

  #open(address: string, now: number, ms: number): void {
    const breaker = this.#breakerOf(address);
    const wasSuspect = this.isSuspect(address, now);
    breaker.openUntil = now + ms;
    this.#suspectUntil = Math.max(this.#suspectUntil, breaker.openUntil + halfOpenMs);
    if (!wasSuspect) this.onSuspect(address);
  }

  #breakerOf(address: string): Breaker {
    let breaker = this.#breakers.get(address);
    if (breaker === undefined) {
      breaker = { openUntil: never, probeUntil: never, respondedAt: never };
      this.#breakers.set(address, breaker);
    }
    return breaker;
  }
}
