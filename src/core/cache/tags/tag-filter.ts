// A Bloom filter of tag hashes. At its capacity, the false positive rate is about 1 in 1,700.

import { mix32 } from "../../../base/hash.js";

const bytesPerTag = 2;
const probes = 8;

export class TagFilter {
  readonly capacity: number;
  /** The approximate number of distinct tags. */
  size = 0;
  readonly #bits: Uint8Array;

  /** @param capacity a power of two */
  constructor(capacity: number) {
    this.capacity = capacity;
    this.#bits = new Uint8Array(capacity * bytesPerTag);
  }

  get bytes(): number {
    return this.#bits.length;
  }

  mayHave(hash: number): boolean {
    for (let probe = 0; probe < probes; probe++) {
      const bit = this.#bitOf(hash, probe);
      if ((this.#bits[bit >>> 3]! & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }

  add(hash: number): void {
    if (this.mayHave(hash)) return;
    this.size++;
    for (let probe = 0; probe < probes; probe++) {
      const bit = this.#bitOf(hash, probe);
      this.#bits[bit >>> 3]! |= 1 << (bit & 7);
    }
  }

  #bitOf(hash: number, probe: number): number {
    return mix32(hash ^ Math.imul(probe, 0x9e3779b9)) & (8 * this.#bits.length - 1);
  }
}
