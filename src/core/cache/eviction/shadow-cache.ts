// A cache of keys without values, small enough to run beside the real one. It shows how another
// eviction algorithm would do on a sample of the keys. Source: Waldspurger et al., "Cache Modeling
// and Optimization using Miniature Simulations" (ATC 2017). Hot path: `npm run bench -- hit-ratio`.

import type { EvictionOrder } from "./eviction-order.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";
import type { SegmentedOrder } from "./segmented-order.js";

const entriesMin = 32;
/** The maximum number of keys of a shadow by default, however small their items. */
const defaultKeysMax = 8192;
/** The size of an entry in the arrays below. */
const entryBytes = 2 + 2 + 2 + 2 + 1 + 4 + 4;

export class ShadowCache<Order extends EvictionOrder = SegmentedOrder> implements ItemAccess {
  #colder = new Uint16Array(entriesMin);
  #hotter = new Uint16Array(entriesMin);
  #chain = new Uint16Array(entriesMin);
  #marks = new Uint8Array(entriesMin);
  #hashes = new Uint32Array(entriesMin);
  #sizes = new Uint32Array(entriesMin);
  /** Heads of the chains. */
  #index = new Uint16Array(entriesMin);
  #free: Handle = none;
  /** The number of entries ever used. Entry 0 stands for none. */
  #nextUnused = 1;
  #bytes = 0;
  readonly order: Order;
  readonly #onEvicted: (hash: number, key: Handle) => void;
  readonly #keysMax: number;

  /**
   * @param evicted called with every evicted key
   * @param keysMax below 65,536
   */
  constructor(
    order: (keys: ItemAccess) => Order,
    evicted: (hash: number, key: Handle) => void,
    keysMax = defaultKeysMax,
  ) {
    this.#keysMax = keysMax;
    this.order = order(this);
    this.#onEvicted = evicted;
  }

  get size(): number {
    return this.order.size;
  }

  get tableBytes(): number {
    return this.#colder.length * entryBytes + this.order.tableBytes;
  }

  /** Simulates a request for an item of this size. Returns whether it was a hit. */
  request(hash: number, bytes: number, capacity: number, keysMax = this.#keysMax): boolean {
    const entry = this.find(hash);
    if (entry !== none) {
      const grown = bytes - this.bytes(entry);
      if (grown !== 0) {
        this.order.onResized(entry, grown);
        this.#sizes[entry] = bytes;
        this.#bytes += grown;
      }
      this.order.hit(entry);
      return true;
    }
    this.#evictTo(capacity - bytes, Math.min(keysMax, this.#keysMax));
    this.order.insert(this.#add(hash, bytes));
    return false;
  }

  /** Adds a key that the real cache already holds. It ranks behind earlier ones. */
  seed(hash: number, bytes: number, frequency: number): void {
    if (this.size < this.#keysMax && !this.has(hash))
      this.order.seed(this.#add(hash, bytes), frequency);
  }

  /** Returns the entry with this hash, or {@link none}. */
  find(hash: number): Handle {
    let item = this.#index[this.#bucket(hash)]!;
    while (item !== none && this.#hashes[item] !== hash) item = this.#chain[item]!;
    return item;
  }

  has(hash: number): boolean {
    return this.find(hash) !== none;
  }

  /** Removes a key that the real cache removed other than by eviction. */
  remove(hash: number): void {
    const entry = this.find(hash);
    if (entry !== none) this.#drop(entry, false);
  }

  /** Removes all keys for which `predicate` is false. */
  retain(predicate: (hash: number) => boolean): void {
    for (let item = 1; item < this.#nextUnused; item++) {
      const hash = this.#hashes[item]!;
      if (this.find(hash) === item && !predicate(hash)) this.#drop(item, false);
    }
  }

  colder(item: Handle): Handle {
    return this.#colder[item]!;
  }

  setColder(item: Handle, to: Handle): void {
    this.#colder[item] = to;
  }

  hotter(item: Handle): Handle {
    return this.#hotter[item]!;
  }

  setHotter(item: Handle, to: Handle): void {
    this.#hotter[item] = to;
  }

  mark(item: Handle): number {
    return this.#marks[item]!;
  }

  setMark(item: Handle, mark: number): void {
    this.#marks[item] = mark;
  }

  keyHash(item: Handle): number {
    return this.#hashes[item]!;
  }

  bytes(item: Handle): number {
    return this.#sizes[item]!;
  }

  checkInvariants(): void {
    this.order.checkInvariants();
  }

  #evictTo(max: number, keysMax: number): void {
    while (this.order.size > 0 && (this.#bytes > max || this.order.size >= keysMax)) {
      let victim = none;
      this.order.visit((item) => {
        victim = item;
        return false;
      });
      const hash = this.#hashes[victim]!;
      this.#drop(victim, true);
      this.#onEvicted(hash, victim);
    }
  }

  #bucket(hash: number): number {
    return (hash ^ (hash >>> 16)) & (this.#index.length - 1);
  }

  #add(hash: number, bytes: number): Handle {
    let item = this.#free;
    if (item !== none) {
      this.#free = this.#chain[item]!;
    } else {
      if (this.#nextUnused === this.#colder.length) this.#grow();
      item = this.#nextUnused++;
    }
    const bucket = this.#bucket(hash);
    this.#hashes[item] = hash;
    this.#sizes[item] = bytes;
    this.#chain[item] = this.#index[bucket]!;
    this.#index[bucket] = item;
    this.#bytes += bytes;
    return item;
  }

  #drop(item: Handle, evicted: boolean): void {
    this.order.remove(item, evicted);
    this.#bytes -= this.#sizes[item]!;
    const bucket = this.#bucket(this.#hashes[item]!);
    let at = this.#index[bucket]!;
    if (at === item) {
      this.#index[bucket] = this.#chain[item]!;
    } else {
      while (this.#chain[at] !== item) at = this.#chain[at]!;
      this.#chain[at] = this.#chain[item]!;
    }
    this.#chain[item] = this.#free;
    this.#free = item;
  }

  #grow(): void {
    const entries = this.#colder.length * 2;
    const copyInto = <T extends Uint8Array | Uint16Array | Uint32Array>(into: T, old: T): T => {
      into.set(old);
      return into;
    };
    this.#colder = copyInto(new Uint16Array(entries), this.#colder);
    this.#hotter = copyInto(new Uint16Array(entries), this.#hotter);
    this.#chain = new Uint16Array(entries);
    this.#marks = copyInto(new Uint8Array(entries), this.#marks);
    this.#hashes = copyInto(new Uint32Array(entries), this.#hashes);
    this.#sizes = copyInto(new Uint32Array(entries), this.#sizes);
    this.#index = new Uint16Array(entries);
    // No entry is free here, so each belongs to a chain.
    for (let item = 1; item < this.#nextUnused; item++) {
      const bucket = this.#bucket(this.#hashes[item]!);
      this.#chain[item] = this.#index[bucket]!;
      this.#index[bucket] = item;
    }
  }
}
