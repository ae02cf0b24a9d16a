// Routes around a partial network partition. If the client cannot reach a primary but another node
// can, requests go through that node instead of each timing out at the primary first.

export type DetourParts = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Pings a node. Resolves within about a second. */
  readonly answers: (address: string) => Promise<boolean>;
};

/** Milliseconds between pings of a bypassed primary. */
const askMs = 1000;

type Detour = { readonly via: string; askedAt: number };

export class Detours {
  readonly #parts: DetourParts;
  /** Keyed by the address of the unreachable primary. */
  readonly #ways = new Map<string, Detour>();

  constructor(parts: DetourParts) {
    this.#parts = parts;
  }

  get isEmpty(): boolean {
    return this.#ways.size === 0;
  }

  /** The node that reaches this primary for the client; undefined = ask the primary itself. */
  to(primary: string | undefined): string | undefined {
    const way = primary === undefined ? undefined : this.#ways.get(primary);
    if (primary === undefined || way === undefined) return undefined;
    this.#ask(primary, way);
    return way.via;
  }

  /**
   * Any detour node, for requests to several shards.
   * @param leads whether a node is still a primary; detours around dead nodes are ignored
   */
  toAny(leads: (address: string) => boolean): string | undefined {
    for (const primary of this.#ways.keys()) if (leads(primary)) return this.to(primary);
    return undefined;
  }

  /** Records that `via` served a request for an unresponsive primary. */
  noteDetour(primary: string, via: string): void {
    this.#ways.set(primary, { via, askedAt: this.#parts.now() });
  }

  /** Removes the detours through a node that failed. */
  failed(via: string): void {
    for (const [primary, way] of this.#ways) if (way.via === via) this.#ways.delete(primary);
  }

  /** Pings the primary in the background, and removes the detour once it responds. */
  #ask(primary: string, way: Detour): void {
    const { now, answers } = this.#parts;
    if (now() - way.askedAt < askMs) return;
    way.askedAt = now();
    void answers(primary).then((isBack) => {
      if (isBack && this.#ways.get(primary) === way) this.#ways.delete(primary);
    });
  }
}
