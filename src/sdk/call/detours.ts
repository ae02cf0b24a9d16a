// Routes around a partial network partition. If the client cannot reach a primary but another node
// can, requests go through that node instead of each timing out at the primary first.

export type DetourParts = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Whether a node answers. Resolves within a second or so. */
  readonly answers: (address: string) => Promise<boolean>;
};

/** Milliseconds between two questions to a primary that is passed round. */
const askMs = 1000;

type Detour = { readonly via: string; askedAt: number };

export class Detours {
  readonly #parts: DetourParts;
  /** By the address of the primary that does not answer this client. */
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
   * Some node that reaches what the client does not, for requests to several shards.
   * @param leads whether a node still is a primary: one that died is never passed round again
   */
  toAny(leads: (address: string) => boolean): string | undefined {
    for (const primary of this.#ways.keys()) if (leads(primary)) return this.to(primary);
    return undefined;
  }

  /** A node has answered for a primary that was silent. */
  noteDetour(primary: string, via: string): void {
    this.#ways.set(primary, { via, askedAt: this.#parts.now() });
  }

  /** This node did not help. */
  failed(via: string): void {
    for (const [primary, way] of this.#ways) if (way.via === via) this.#ways.delete(primary);
  }

  /** Requests return to the primary once it answers: none of them has to find that out. */
  #ask(primary: string, way: Detour): void {
    const { now, answers } = this.#parts;
    if (now() - way.askedAt < askMs) return;
    way.askedAt = now();
    void answers(primary).then((isBack) => {
      if (isBack && this.#ways.get(primary) === way) this.#ways.delete(primary);
    });
  }
}
