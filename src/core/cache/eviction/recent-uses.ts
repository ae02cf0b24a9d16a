// Tracks the most heavily used recent keys. Eviction policies cannot supply them: some track only
// which items they would evict last, and others do not reorder on access. Hot path: bench:engine.

/** The number of accesses tracked, which also bounds the number of keys. */
const usesRetained = 4096;
const mask = usesRetained - 1;
/** A count is packed above its 32-bit hash, so that one numeric sort ranks the keys. */
const countUnit = 2 ** 32;

export class RecentUses {
  readonly #hashes = new Uint32Array(usesRetained);
  #count = 0;

  get tableBytes(): number {
    return this.#hashes.byteLength;
  }

  record(hash: number): void {
    this.#hashes[this.#count++ & mask] = hash;
  }

  /** The hashes of the keys, most used first. */
  mostUsed(): number[] {
    const hashes = this.#hashes.slice(0, Math.min(this.#count, usesRetained)).sort();
    const counted = new Float64Array(hashes.length);
    let keys = 0;
    for (let from = 0, to = 0; from < hashes.length; from = to) {
      const hash = hashes[from]!;
      while (hashes[to] === hash) to++;
      counted[keys++] = (to - from) * countUnit + hash;
    }
    return Array.from(counted.subarray(0, keys).sort().reverse(), (one) => one % countUnit);
  }
}
