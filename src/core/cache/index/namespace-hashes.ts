// A sorted set of the key hashes that one namespace has in a shard; see namespace-scans.ts. It is
// kept in chunks, so that no change moves more than a kilobyte.

import { scanEnd } from "../../../model/shard-store.js";

/** A chunk's first word is its count, and its hashes follow. */
const chunkWords = { min: 4, max: 256 };

export class NamespaceHashes {
  /** The set is complete below this hash, and has none from there on. */
  knownTo = scanEnd;
  #chunks: Uint32Array[] = [];
  /** The lowest hash that belongs in each chunk. The first is 0. */
  #bounds: number[] = [];

  add(hash: number): void {
    if (this.#chunks.length === 0) {
      this.#chunks = [new Uint32Array(chunkWords.min)];
      this.#bounds = [0];
    }
    const index = this.#indexOf(hash);
    const chunk = this.#chunks[index]!;
    const count = chunk[0]!;
    const at = positionIn(chunk, hash);
    if (at <= count && chunk[at] === hash) return;
    chunk.copyWithin(at + 1, at, count + 1);
    chunk[at] = hash;
    chunk[0] = count + 1;
    if (count + 2 === chunk.length) this.#makeRoom(index);
  }

  delete(hash: number): void {
    const index = this.#indexOf(hash);
    const chunk = this.#chunks[index];
    if (chunk === undefined) return;
    const count = chunk[0]!;
    const at = positionIn(chunk, hash);
    if (at > count || chunk[at] !== hash) return;
    chunk.copyWithin(at, at + 1, count + 1);
    chunk[0] = count - 1;
    if (count < chunkWords.max / 4 && !this.#merge(index)) this.#merge(index - 1);
  }

  /** Empties the set, which then knows no hash. */
  forget(): void {
    this.knownTo = 0;
    this.#chunks = [];
    this.#bounds = [];
  }

  /** Visits up to `max` hashes from `from` on, ascending. Returns the hash to continue from. */
  visit(from: number, max: number, visit: (hash: number) => void): number {
    let left = max;
    for (let index = this.#indexOf(from); index < this.#chunks.length; index++) {
      const chunk = this.#chunks[index]!;
      for (let at = positionIn(chunk, from); at <= chunk[0]!; at++) {
        if (left-- <= 0) return chunk[at]!;
        visit(chunk[at]!);
      }
    }
    return this.knownTo;
  }

  #indexOf(hash: number): number {
    const bounds = this.#bounds;
    let low = 0;
    for (let high = bounds.length; high - low > 1; ) {
      const middle = (low + high) >>> 1;
      if (bounds[middle]! <= hash) low = middle;
      else high = middle;
    }
    return low;
  }

  /** Enlarges or splits a full chunk. */
  #makeRoom(index: number): void {
    const chunk = this.#chunks[index]!;
    const added = new Uint32Array(Math.min(2 * chunk.length, chunkWords.max));
    if (added.length > chunk.length) {
      added.set(chunk);
      this.#chunks[index] = added;
      return;
    }
    const kept = chunk[0]! >>> 1;
    added.set(chunk.subarray(kept + 1), 1);
    added[0] = chunk[0]! - kept;
    chunk[0] = kept;
    this.#chunks.splice(index + 1, 0, added);
    this.#bounds.splice(index + 1, 0, added[1]!);
  }

  /** Joins a chunk with the next, if both exist and then fill at most three quarters of it. */
  #merge(index: number): boolean {
    const chunk = index < 0 ? undefined : this.#chunks[index];
    const next = this.#chunks[index + 1];
    if (chunk === undefined || next === undefined) return false;
    const count = chunk[0]! + next[0]!;
    if (count > (3 * chunkWords.max) / 4) return false;
    chunk.set(next.subarray(1, next[0]! + 1), chunk[0]! + 1);
    chunk[0] = count;
    this.#chunks.splice(index + 1, 1);
    this.#bounds.splice(index + 1, 1);
    return true;
  }
}

/** The word of the first hash that is not below `hash`, or the one after the last. */
function positionIn(chunk: Uint32Array, hash: number): number {
  let low = 1;
  for (let high = chunk[0]! + 1; low < high; ) {
    const middle = (low + high) >>> 1;
    if (chunk[middle]! < hash) low = middle + 1;
    else high = middle;
  }
  return low;
}
