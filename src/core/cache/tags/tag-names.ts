// Interns the recently invalidated tags of all namespaces and shards on a node. Each is stored
// once, off-heap, and identified by a small number. Every primary sees every tag, so without this a
// node would store one copy of the text for each shard. Hot path: `npm run bench -- tags`.

import { assert } from "../../../base/assert.js";
import { hashRange } from "../../../base/hash.js";
import type { NamespaceId } from "../../../model/ids.js";

/** The namespace of a tag. Equal strings in different namespaces are distinct tags. */
export type TagOwner = {
  readonly id: NamespaceId;
  /** The hash seed for its tags. */
  readonly seed: number;
};

const numbersMin = 64;
const textsMin = 1024;
/** Bytes per tag number: hash, owner, text offset and reference count. */
const rowBytes = 20;
/** The size of the length prefix of each text. */
const lengthBytes = 2;

/** Interns tags as numbers, starting at 1. Released numbers are reused. */
export class TagNames {
  // These arrays are indexed by tag number.
  #hashes = new Uint32Array(numbersMin);
  #owners = new Float64Array(numbersMin);
  /** The start of the text. For a free number, the next free one. */
  #starts = new Uint32Array(numbersMin);
  #refCounts = new Uint32Array(numbersMin);
  /** Hash table of numbers with linear probing, with twice as many buckets as numbers. */
  #buckets = new Uint32Array(2 * numbersMin);
  #texts = new Uint8Array(textsMin);
  #textsEnd = 0;
  #textsUsed = 0;
  #free = 0;
  /** The lowest number that was never used. */
  #next = 1;
  #size = 0;
  /** The memory for the stamps and filters of all shards, which they report here. */
  stampBytes = 0;
  /** The cumulative number of tags interned. */
  added = 0;

  /** The number of tags currently interned. */
  get size(): number {
    return this.#size;
  }

  /** The memory for tags, including their stamps; 0 without tags. */
  get bytes(): number {
    if (this.#size === 0) return 0;
    const own = this.#texts.byteLength + this.#buckets.byteLength + this.#hashes.length * rowBytes;
    return own + this.stampBytes;
  }

  /** The number of the tag in `bytes` from `start` up to `end`, or 0 if not interned. */
  find(owner: TagOwner, bytes: Uint8Array, start = 0, end = bytes.length): number {
    if (this.#size === 0) return 0;
    const hash = hashRange(bytes, start, end, owner.seed);
    return this.#buckets[this.#bucketOf(owner, hash, bytes, start, end)]!;
  }

  /** Returns the tag's number and increments its reference count. */
  use(owner: TagOwner, text: Uint8Array): number {
    const hash = hashRange(text, 0, text.length, owner.seed);
    const existing = this.#buckets[this.#bucketOf(owner, hash, text, 0, text.length)]!;
    const number = existing || this.#add(owner, hash, text);
    this.#refCounts[number]!++;
    return number;
  }

  /** Increments the reference count of a number that is in use. */
  retain(number: number): void {
    assert(this.#refCounts[number]! > 0, () => `tag ${number} is in use`);
    this.#refCounts[number]!++;
  }

  /** Decrements the reference count, and removes the tag at zero. */
  release(number: number): void {
    assert(this.#refCounts[number]! > 0, () => `tag ${number} is in use`);
    if (--this.#refCounts[number]! === 0) this.#remove(number);
  }

  /** The text of a number in use. The view is valid until another tag gets a number. */
  textOf(number: number): Uint8Array {
    const start = this.#starts[number]! + lengthBytes;
    return this.#texts.subarray(start, start + this.#lengthOf(number));
  }

  /** The namespace of a number in use. */
  ownerOf(number: number): NamespaceId {
    return this.#owners[number]! as NamespaceId;
  }

  /** @throws {AssertionError} when a tag would not be found, or a count is wrong */
  checkInvariants(): void {
    const numbers = this.#buckets.filter((number) => number !== 0);
    assert(numbers.length === this.#size, "every tag has one place");
    let texts = 0;
    for (const number of numbers) {
      const home = this.#hashes[number]! & (this.#buckets.length - 1);
      for (let bucket = home; this.#buckets[bucket] !== number; bucket = this.#nextBucket(bucket)) {
        assert(this.#buckets[bucket] !== 0, "a tag is found from its hash on");
      }
      assert(this.#refCounts[number]! > 0, "a tag with a number is in use");
      texts += lengthBytes + this.#lengthOf(number);
    }
    assert(texts === this.#textsUsed, "the texts in use are counted");
  }

  /** The bucket that holds the tag's number, or the empty bucket where it belongs. */
  #bucketOf(owner: TagOwner, hash: number, bytes: Uint8Array, start: number, end: number): number {
    for (let bucket = hash & (this.#buckets.length - 1); ; bucket = this.#nextBucket(bucket)) {
      const number = this.#buckets[bucket]!;
      if (number === 0) return bucket;
      if (this.#hashes[number] !== hash || this.#owners[number] !== owner.id) continue;
      if (this.#hasText(number, bytes, start, end)) return bucket;
    }
  }

  #nextBucket(bucket: number): number {
    return (bucket + 1) & (this.#buckets.length - 1);
  }

  #lengthOf(number: number): number {
    const start = this.#starts[number]!;
    return this.#texts[start]! | (this.#texts[start + 1]! << 8);
  }

  #hasText(number: number, bytes: Uint8Array, start: number, end: number): boolean {
    const length = end - start;
    if (this.#lengthOf(number) !== length) return false;
    const own = this.#starts[number]! + lengthBytes;
    for (let i = 0; i < length; i++) if (this.#texts[own + i] !== bytes[start + i]) return false;
    return true;
  }

  #add(owner: TagOwner, hash: number, text: Uint8Array): number {
    const number = this.#allocateNumber();
    this.#hashes[number] = hash;
    this.#owners[number] = owner.id;
    this.#starts[number] = this.#write(text);
    this.#size++;
    this.added++;
    this.#insert(number);
    return number;
  }

  #allocateNumber(): number {
    const number = this.#free;
    if (number !== 0) {
      this.#free = this.#starts[number]!;
      return number;
    }
    if (this.#next === this.#hashes.length) this.#grow();
    return this.#next++;
  }

  #grow(): void {
    const length = 2 * this.#hashes.length;
    const copyInto = <T extends Uint32Array | Float64Array>(to: T, from: T): T => {
      to.set(from);
      return to;
    };
    this.#hashes = copyInto(new Uint32Array(length), this.#hashes);
    this.#owners = copyInto(new Float64Array(length), this.#owners);
    this.#starts = copyInto(new Uint32Array(length), this.#starts);
    this.#refCounts = copyInto(new Uint32Array(length), this.#refCounts);
    const oldBuckets = this.#buckets;
    this.#buckets = new Uint32Array(2 * length);
    for (const number of oldBuckets) if (number !== 0) this.#insert(number);
  }

  #insert(number: number): void {
    let bucket = this.#hashes[number]! & (this.#buckets.length - 1);
    while (this.#buckets[bucket] !== 0) bucket = this.#nextBucket(bucket);
    this.#buckets[bucket] = number;
  }

  #remove(number: number): void {
    const mask = this.#buckets.length - 1;
    let hole = this.#hashes[number]! & mask;
    while (this.#buckets[hole] !== number) hole = this.#nextBucket(hole);
    // Backward-shift deletion keeps later entries reachable by linear probing.
    for (let at = this.#nextBucket(hole); this.#buckets[at] !== 0; at = this.#nextBucket(at)) {
      const home = this.#hashes[this.#buckets[at]!]! & mask;
      if (((at - home) & mask) < ((at - hole) & mask)) continue;
      this.#buckets[hole] = this.#buckets[at]!;
      hole = at;
    }
    this.#buckets[hole] = 0;
    this.#textsUsed -= lengthBytes + this.#lengthOf(number);
    this.#starts[number] = this.#free;
    this.#free = number;
    if (--this.#size === 0 && this.#next > numbersMin) this.#shrink();
  }

  /** Releases nearly all memory when there are no tags. */
  #shrink(): void {
    this.#hashes = new Uint32Array(numbersMin);
    this.#owners = new Float64Array(numbersMin);
    this.#starts = new Uint32Array(numbersMin);
    this.#refCounts = new Uint32Array(numbersMin);
    this.#buckets = new Uint32Array(2 * numbersMin);
    this.#texts = new Uint8Array(textsMin);
    this.#textsEnd = 0;
    this.#free = 0;
    this.#next = 1;
  }

  /** Appends a text and returns its start. */
  #write(text: Uint8Array): number {
    const bytes = lengthBytes + text.length;
    if (this.#textsEnd + bytes > this.#texts.length) this.#compact(bytes);
    const start = this.#textsEnd;
    this.#texts[start] = text.length;
    this.#texts[start + 1] = text.length >>> 8;
    this.#texts.set(text, start + lengthBytes);
    this.#textsEnd += bytes;
    this.#textsUsed += bytes;
    return start;
  }

  /** Moves the texts in use to a new buffer of twice the required size. */
  #compact(extraBytes: number): void {
    const before = this.#texts;
    const texts = new Uint8Array(Math.max(textsMin, 2 * (this.#textsUsed + extraBytes)));
    let end = 0;
    for (const number of this.#buckets) {
      if (number === 0) continue;
      const start = this.#starts[number]!;
      const bytes = lengthBytes + (before[start]! | (before[start + 1]! << 8));
      texts.set(before.subarray(start, start + bytes), end);
      this.#starts[number] = end;
      end += bytes;
    }
    this.#texts = texts;
    this.#textsEnd = end;
  }
}
