// Estimates how often each key was recently requested: a count-min sketch of 4-bit counters, which
// are halved periodically. Source: Einziger, Friedman, Manes, "TinyLFU: A Highly Efficient Cache
// Admission Policy" (2017). Hot path: `npm run bench -- hit-ratio`.

import { mix32 } from "../../../base/hash.js";
import { accessesMax } from "./access-buffer.js";

const countersPerWord = 8;
/** The table grows by regions of this many words. They never move, so growing leaves no holes. */
const regionWords = 4096;
/** Words per key while the table is small: 16 counters, as in the Caffeine library. */
const wordsPerKey = 2;
/** Up to this many words, there is more than one word per key. */
const smallWords = 16_384;
/** Above this many keys, the table has less than one word per key, and may have any length. */
export const largeKeys = 32_768;
const wordsPerLargeKey = 0.7;
/** Requests per expected key after which all counters are halved. */
const requestsPerKey = 10;
/**
 * The number of words halved per request during aging. Meanwhile some keys seem to have had twice
 * as many requests as others, so the table of a small cache is halved at once.
 */
const wordsPerRequest = 4096;
const counterMax = 15;
const rows = 4;
const stepSalt = 0x9e3779b9;

/** Scratch space for the counter indexes of one or more keys. */
const counterIndexes = new Uint32Array(rows * accessesMax);

/** Counts up to 15 requests for each key. */
export class FrequencySketch {
  /** All regions except the first have {@link regionWords}. */
  #regions = [new Uint32Array(countersPerWord)];
  /** The total length of all regions, in words. */
  #length = countersPerWord;
  /** The smallest power of two, minus 1, that covers every counter's number. */
  #mask = 0;
  /** The peak number of keys in the cache. */
  #keys = 1;
  #requests = 0;
  /** Words before this one are halved. The table's length when no halving is in progress. */
  #agingCursor = 0;
  /** The values prefetched by {@link FrequencySketch.addAll}. */
  fetched = 0;

  constructor() {
    this.#updateGeometry();
  }

  get tableBytes(): number {
    return this.#length * Uint32Array.BYTES_PER_ELEMENT;
  }

  /** Sizes the table for this many keys. A small table halves its counts when it grows. */
  ensure(keys: number): void {
    if (keys <= this.#keys) return;
    this.#keys = keys;
    const minWords = Math.max(keys, Math.min(keys * wordsPerKey, smallWords));
    const powerOfTwo = 1 << (32 - Math.clz32(Math.ceil(minWords) - 1));
    const wanted = keys > largeKeys ? keys * wordsPerLargeKey : powerOfTwo;
    if (this.#length >= wanted) return;
    while (this.#length < wanted) this.#enlarge();
    if (keys > largeKeys) return;
    // Copied counters count each key twice. Without halving, that adds up while a cache fills.
    this.age();
    this.#halve(this.#length);
  }

  /** Clears all counts, and sizes the table for this many keys. */
  restart(keys: number): void {
    this.#regions = [new Uint32Array(countersPerWord)];
    this.#requests = 0;
    this.#keys = 1;
    this.#updateGeometry();
    this.ensure(keys);
  }

  /** Counts a request. */
  add(hash: number): void {
    this.#locateCounters(hash, 0);
    this.#increment(0);
  }

  /** Counts these requests, up to {@link accessesMax}. Their counters are read at the same time. */
  addAll(hashes: Uint32Array, count: number): void {
    for (let i = 0; i < count; i++) this.#locateCounters(hashes[i]!, i * rows);
    let fetched = 0;
    for (let i = 0; i < count * rows; i++) {
      const counter = counterIndexes[i]!;
      fetched ^= this.#regions[counter >>> 15]![(counter >>> 3) & (regionWords - 1)]!;
    }
    this.fetched = fetched;
    for (let i = 0; i < count; i++) this.#increment(i * rows);
  }

  /** Halves all counters gradually. */
  age(): void {
    if (this.#agingCursor < this.#length) return;
    this.#requests >>>= 1;
    this.#agingCursor = 0;
  }

  /** The estimated number of requests, 0 to 15. */
  estimate(hash: number): number {
    this.#locateCounters(hash, 0);
    return this.#min(0);
  }

  /** Stores a key's counter indexes in the scratch array, starting at `first`. */
  #locateCounters(hash: number, first: number): void {
    const mixed = mix32(hash);
    const step = mix32(mixed ^ stepSalt) | 1;
    for (let row = 0, at = mixed; row < rows; row++, at = (at + step) >>> 0) {
      counterIndexes[first + row] = this.#counter(at);
    }
  }

  /** The minimum of a key's counters, whose indexes start at `first` in the scratch array. */
  #min(first: number): number {
    let min = counterMax;
    for (let at = first; at < first + rows; at++) {
      const counter = counterIndexes[at]!;
      const word = this.#regions[counter >>> 15]![(counter >>> 3) & (regionWords - 1)]!;
      const count = (word >>> ((counter & 7) << 2)) & counterMax;
      // Without a branch, the CPU can continue while the counter is loaded from memory.
      min += (count - min) & ((count - min) >> 31);
    }
    return min;
  }

  /**
   * Increments a key's counters. A dense table increments only the lowest ones (conservative
   * update), since higher ones include other keys.
   */
  #increment(first: number): void {
    if (this.#agingCursor < this.#length) this.#halve(wordsPerRequest);
    const min = this.#min(first);
    if (min === counterMax) return;
    const isDense = this.#length < this.#keys * wordsPerKey;
    const highest = isDense ? min : counterMax - 1;
    for (let at = first; at < first + rows; at++) {
      const counter = counterIndexes[at]!;
      const shift = (counter & 7) << 2;
      const words = this.#regions[counter >>> 15]!;
      const wordIndex = (counter >>> 3) & (regionWords - 1);
      const word = words[wordIndex]!;
      const increment = (((word >>> shift) & counterMax) - highest - 1) >>> 31;
      words[wordIndex] = word + (increment << shift);
    }
    if (++this.#requests >= this.#keys * requestsPerKey) this.age();
  }

  /** The counter for a hash. The table may have any length, as in linear hashing. */
  #counter(hash: number): number {
    const counter = hash & this.#mask;
    return counter < this.#length * countersPerWord ? counter : counter & (this.#mask >>> 1);
  }

  /** Doubles the first region, or adds one. New counters copy those that they split from. */
  #enlarge(): void {
    this.#halve(this.#length);
    const regions = this.#regions;
    const first = regions[0]!;
    if (first.length < regionWords) {
      const words = new Uint32Array(2 * first.length);
      words.set(first);
      words.set(first, first.length);
      regions[0] = words;
    } else {
      const until = 2 ** (31 - Math.clz32(regions.length));
      regions.push(regions[regions.length - until]!.slice());
    }
    this.#updateGeometry();
  }

  /** Adjusts to the current regions, with no halving in progress. */
  #updateGeometry(): void {
    const { length } = this.#regions;
    this.#length = length === 1 ? this.#regions[0]!.length : length * regionWords;
    this.#agingCursor = this.#length;
    this.#mask = 2 ** (32 - Math.clz32(this.#length - 1)) * countersPerWord - 1;
  }

  #halve(words: number): void {
    const end = Math.min(this.#length, this.#agingCursor + words);
    for (let at = this.#agingCursor; at < end; at++) {
      const region = this.#regions[at >>> 12]!;
      const word = at & (regionWords - 1);
      region[word] = (region[word]! >>> 1) & 0x77777777;
    }
    this.#agingCursor = end;
  }
}
