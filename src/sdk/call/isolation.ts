// Detects that the client's region is cut off: its nodes say so, and no other node answers.
// Whatever needs a primary then fails at once.

import type { Detours } from "./detours.js";
import type { NodeHealth } from "./node-health.js";

export type IsolationParts = {
  readonly health: Pick<NodeHealth, "isSuspect" | "silent">;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly nodes: {
    /** All nodes of the cluster. */
    readonly addresses: readonly string[];
    /** Those in the client's region, and in others. */
    readonly nearby: readonly string[];
    readonly elsewhere: readonly string[];
  };
  /** Whether a node answers. Resolves within a second or so. */
  readonly answers: (address: string) => Promise<boolean>;
  /** Hears of a node elsewhere that answers, for each one there that does not. */
  readonly detours?: Pick<Detours, "noteDetour">;
};

/** For so many milliseconds a node that said that it is cut off is not asked by others. */
const believedMs = 5000;
/** Milliseconds between two questions to the silent nodes. */
const askMs = 1000;
/** Nodes that are asked at once whether they are there. */
const askedMax = 8;
const never = Number.NEGATIVE_INFINITY;

export class Isolation {
  readonly #parts: IsolationParts;
  /** When each node last said that it is cut off. */
  readonly #saidAt = new Map<string, number>();
  #entry: string | undefined;
  #timer: NodeJS.Timeout | undefined;
  #turn = 0;
  #restAskedAt = never;
  /** When a node elsewhere last answered although those near by are cut off. */
  #reachedAt = never;

  constructor(parts: IsolationParts) {
    this.#parts = parts;
  }

  /** The node that answers for the region while it is cut off; undefined = it is not. */
  get entry(): string | undefined {
    return this.#entry;
  }

  /**
   * A node refused because it is cut off. Returns whether there is no other node to ask. The nodes
   * of the client's own region are believed at once: a question to any other would be as silent as
   * theirs were, and the caller would wait for it. Whether one of those does answer this client is
   * found out meanwhile.
   */
  refused(address: string): boolean {
    const { health, now, nodes } = this.#parts;
    const at = now();
    this.#saidAt.set(address, at);
    if (this.#entry !== undefined) return true;
    const isOut = (one: string): boolean => this.#isCutOff(one, at) || health.isSuspect(one, at);
    const rest = nodes.addresses.filter((one) => !isOut(one));
    // An answer from the own region says nothing about the others.
    const far = rest.filter((one) => nodes.elsewhere.includes(one));
    const isReached = at - this.#reachedAt < 2 * askMs;
    const isBelieved = !isReached && nodes.nearby.length > 0 && nodes.nearby.every(isOut);
    if (far.length > 0) this.#askRest(far, at);
    if (rest.length > 0 && !isBelieved) return false;
    this.#entry = address;
    this.#askLater();
    return true;
  }

  /** A node of the client's region that has not said yet whether it is cut off. */
  get undecided(): string | undefined {
    const { health, now, nodes } = this.#parts;
    const at = now();
    return nodes.nearby.find((one) => !this.#isCutOff(one, at) && !health.isSuspect(one, at));
  }

  /** A primary answered, or the entry is gone. */
  end(): void {
    if (this.#entry === undefined) return;
    clearTimeout(this.#timer);
    this.#entry = undefined;
    this.#saidAt.clear();
  }

  #isCutOff(address: string, at: number): boolean {
    return at - (this.#saidAt.get(address) ?? never) < believedMs;
  }

  /**
   * Asks the nodes of which nothing is known yet, all together. Otherwise requests would find out
   * one after the other, and each would wait for a silent node.
   */
  #askRest(rest: readonly string[], at: number): void {
    if (at - this.#restAskedAt < askMs) return;
    this.#restAskedAt = at;
    const { health, answers, now } = this.#parts;
    let way: string | undefined;
    for (let count = 0; count < Math.min(askedMax, rest.length); count++) {
      const address = rest[this.#turn++ % rest.length] ?? "";
      void answers(address).then((isThere) => {
        if (isThere) {
          way ??= address;
          this.#reached();
        } else health.silent(address, at, now());
        if (way !== undefined) this.#noteWay(way);
      });
    }
  }

  /** Other nodes may answer this client again before they reach its region. */
  #askLater(): void {
    this.#timer = setTimeout(async () => {
      const { nodes, answers, now } = this.#parts;
      const asked = nodes.elsewhere.length > 0 ? nodes.elsewhere : nodes.addresses;
      const silent = asked.filter((one) => !this.#isCutOff(one, now()));
      const next = silent[this.#turn++ % Math.max(1, silent.length)];
      const isBack = next !== undefined && (await answers(next));
      if (this.#entry === undefined) return;
      if (isBack) {
        this.#noteWay(next);
        this.#reached();
      } else this.#askLater();
    }, askMs);
    this.#timer.unref();
  }

  /** The next request may come much later, and must not have to find the way again. */
  #noteWay(via: string): void {
    const { nodes, health, detours, now } = this.#parts;
    for (const one of nodes.elsewhere) {
      if (one !== via && health.isSuspect(one, now())) detours?.noteDetour(one, via);
    }
  }

  #reached(): void {
    this.#reachedAt = this.#parts.now();
    this.end();
  }
}
