// Routes around a partial network partition. If the client cannot reach a primary but another node
// can, requests go through that node instead of each timing out at the primary first.

export type RelayRoutesDeps = {
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** Pings a node. Resolves within about a second. */
  readonly ping: (address: string) => Promise<boolean>;
};

/** Milliseconds between pings of a bypassed primary. */
const probeIntervalMs = 1000;

type RelayRoute = { readonly via: string; requestedAt: number };

export class RelayRoutes {
  readonly #deps: RelayRoutesDeps;
  /** Keyed by the address of the unreachable primary. */
  readonly #relays = new Map<string, RelayRoute>();

  constructor(deps: RelayRoutesDeps) {
    this.#deps = deps;
  }

  get isEmpty(): boolean {
    return this.#relays.size === 0;
  }

  /** The node that relays requests to this primary; undefined means connect directly. */
  relayFor(primary: string | undefined): string | undefined {
    const relay = primary === undefined ? undefined : this.#relays.get(primary);
    if (primary === undefined || relay === undefined) return undefined;
    this.#probe(primary, relay);
    return relay.via;
  }

  /**
   * Any relay, for requests to several shards.
   * @param isPrimary whether a node is still a primary; relays around dead nodes are ignored
   */
  anyRelay(isPrimary: (address: string) => boolean): string | undefined {
    for (const primary of this.#relays.keys())
      if (isPrimary(primary)) return this.relayFor(primary);
    return undefined;
  }

  /** Records that `via` served a request for an unresponsive primary. */
  recordRelay(primary: string, via: string): void {
    this.#relays.set(primary, { via, requestedAt: this.#deps.now() });
  }

  /** Removes the relays through a node that failed. */
  removeRelay(via: string): void {
    for (const [primary, relay] of this.#relays)
      if (relay.via === via) this.#relays.delete(primary);
  }

  /** Pings the primary in the background, and removes the relay once it responds. */
  #probe(primary: string, relay: RelayRoute): void {
    const { now, ping } = this.#deps;
    if (now() - relay.requestedAt < probeIntervalMs) return;
    relay.requestedAt = now();
    void ping(primary).then((isReachable) => {
      if (isReachable && this.#relays.get(primary) === relay) this.#relays.delete(primary);
    });
  }
}
