// Finds the heaviest items of a stream in bounded memory: Space-Saving (Metwally, Agrawal and El
// Abbadi, ICDT 2005). An item is identified by its 32-bit hash.

export class SpaceSaving {
  readonly #hashes: Uint32Array;
  readonly #weights: Float64Array;
  #used = 0;

  /** @param capacity the number of counters; any item above 1/capacity of the total is found */
  constructor(capacity: number) {
    this.#hashes = new Uint32Array(capacity);
    this.#weights = new Float64Array(capacity);
  }

  /** Returns an item's counter index, or −1. */
  find(hash: number): number {
    const at = this.#hashes.indexOf(hash);
    return at < this.#used ? at : -1;
  }

  /**
   * Assigns a counter to an item that {@link find} missed. If none is free, it inherits the
   * lightest item's counter and weight, so that a heavy item that arrives late is not displaced.
   */
  take(hash: number): number {
    let at = this.#used;
    if (at < this.#hashes.length) {
      this.#used++;
      this.#weights[at] = 0;
    } else {
      at = 0;
      for (let other = 1; other < this.#used; other++) {
        if ((this.#weights[other] ?? 0) < (this.#weights[at] ?? 0)) at = other;
      }
    }
    this.#hashes[at] = hash;
    return at;
  }

  /** Adds weight to the item at an index. */
  add(at: number, weight: number): void {
    this.#weights[at] = (this.#weights[at] ?? 0) + weight;
  }

  clear(): void {
    this.#hashes.fill(0);
    this.#used = 0;
  }
}
