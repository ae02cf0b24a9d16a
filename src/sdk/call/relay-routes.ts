// Routes around a partial network partition. If the client cannot reach a primary but another node
// can, requests go through that node instead of each timing out at the primary first.

export type DetourDeps = {
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** Pings a node. Resolves within about a second. */
  readonly ping: (address: string) => Promise<boolean>;
};

/** Milliseconds between pings of a bypassed primary. */
const probeIntervalMs = 1000;

type Detour = { readonly via: string; requestedAt: number };

export class Detours {
  readonly #deps: DetourDeps;
  /** Keyed by the address of the unreachable primary. */
  readonly #detours = new Map<string, Detour>();

  constructor(deps: DetourDeps) {
    this.#deps = deps;
  }

  get isEmpty(): boolean {
    return this.#detours.size === 0;
  }

  /** The node that relays requests to this primary; undefined means connect directly. */
  relayFor(primary: string | undefined): string | undefined {
    const detour = primary === undefined ? undefined : this.#detours.get(primary);
    if (primary === undefined || detour === undefined) return undefined;
    this.#probe(primary, detour);
    return detour.via;
  }

  /**
   * Any detour node, for requests to several shards.
   * @param isPrimary whether a node is still a primary; detours around dead nodes are ignored
   */
  anyRelay(isPrimary: (address: string) => boolean): string | undefined {
    for (const primary of this.#detours.keys())
      if (isPrimary(primary)) return this.relayFor(primary);
    return undefined;
  }

  /** Records that `via` served a request for an unresponsive primary. */
  recordDetour(primary: string, via: string): void {
    this.#detours.set(primary, { via, requestedAt: this.#deps.now() });
  }

  /** Removes the detours through a node that failed. */
  removeRelay(via: string): void {
    for (const [primary, detour] of this.#detours)
      if (detour.via === via) this.#detours.delete(primary);
  }

  /** Pings the primary in the background, and removes the detour once it responds. */
  #probe(primary: string, detour: Detour): void {
    const { now, ping } = this.#deps;
    if (now() - detour.requestedAt < probeIntervalMs) return;
    detour.requestedAt = now();
    void ping(primary).then((isReachable) => {
      if (isReachable && this.#detours.get(primary) === detour) this.#detours.delete(primary);
    });
  }
}
