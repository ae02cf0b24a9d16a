// The adaptive eviction policy for small caches. Several eviction algorithms are simulated on all
// keys, and each votes to keep the items that its simulated cache holds.
// Hot path: `npm run bench -- hit-ratio`.

import { assert } from "../../../base/assert.js";
import { skipsMax, type Visit } from "./algorithm.js";
import type { EvictionOrder } from "./eviction-order.js";
import { HandleList } from "./handle-list.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";
import { evictionsRetained, type ShadowCaches, voterSets } from "./shadow-caches.js";

/** A mark has 5 bits for the set of voters, and 2 bits for uses since the item was placed. */
const setMask = voterSets - 1;
const usesUnit = voterSets;
const usesMax = 2;
/** The number of marks in use. The higher ones are left to fresh-order.ts. */
export const ensembleMarks = (usesMax + 1) * usesUnit;

/** The approximate size of an entry in a `Map` of numbers. */
const entryBytes = 32;

/**
 * Evicts the items that the fewest algorithms would keep, weighted by their performance. Algorithms
 * that take turns leading therefore share the cache. With a single winner, each switch would lose
 * the items that only the previous winner kept.
 */
export class EnsembleOrder implements EvictionOrder {
  readonly #items: ItemAccess;
  readonly #shadows: ShadowCaches;
  /** One list for each set of voters. Most sets never occur. */
  readonly #lists: (HandleList | undefined)[] = new Array(voterSets).fill(undefined);
  /** The items by their keys' hashes. If two keys have the same hash, only one is here. */
  readonly #byHash = new Map<number, Handle>();
  #size = 0;
  #bytes = 0;
  /** The number of shadow cache evictions processed so far. */
  #evictionsSeen: number;

  constructor(items: ItemAccess, shadows: ShadowCaches) {
    this.#items = items;
    this.#shadows = shadows;
    this.#evictionsSeen = shadows.evictions;
  }

  get size(): number {
    return this.#size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get tableBytes(): number {
    return this.#byHash.size * entryBytes;
  }

  insert(item: Handle): void {
    this.adopt(item, 1);
  }

  seed(item: Handle, frequency: number): void {
    this.#listOf(this.#register(item, frequency)).addColdest(item);
  }

  adopt(item: Handle, frequency: number): void {
    this.#listOf(this.#register(item, frequency)).addHottest(item);
    this.#syncEvictions();
  }

  hit(item: Handle): void {
    const mark = this.#items.mark(item);
    if (mark < usesMax * usesUnit) this.#items.setMark(item, mark + usesUnit);
    this.#reclassify(item);
    this.#syncEvictions();
  }

  remove(item: Handle): void {
    this.#listOf(item).remove(item);
    this.#size--;
    this.#bytes -= this.#items.bytes(item);
    const hash = this.#items.keyHash(item);
    if (this.#byHash.get(hash) === item) this.#byHash.delete(hash);
  }

  onMoved(from: Handle, to: Handle): void {
    this.#listOf(to).onMoved(to);
    const hash = this.#items.keyHash(to);
    if (this.#byHash.get(hash) === from) this.#byHash.set(hash, to);
  }

  onResized(item: Handle, bytes: number): void {
    this.#listOf(item).onResized(bytes);
    this.#bytes += bytes;
  }

  /** Counts all votes again. */
  recount(): void {
    const items: Handle[] = [];
    this.visitHottest((item) => items.push(item) > 0);
    for (const item of items.reverse()) this.#reclassify(item);
    this.#evictionsSeen = this.#shadows.evictions;
  }

  visit(visit: Visit): void {
    const items = this.#items;
    let next: Handle = none;
    this.#visitSets(false, (set, list) => {
      if (next === none && this.#shadows.includesHeaviest(set)) {
        next = this.#nextOfHeaviest();
        if (next !== none && !visit(next)) return false;
      }
      for (let item = list.coldest; item !== none; item = items.hotter(item)) {
        if (item !== next && !visit(item)) return false;
      }
      return true;
    });
  }

  hottest(): Handle {
    let hottest = none;
    this.#visitSets(true, (_, list) => {
      hottest = list.hottest;
      return false;
    });
    return hottest;
  }

  visitHottest(visit: Visit): void {
    this.#visitSets(true, (_, list) => list.visitHottest(visit));
  }

  uses(item: Handle): number {
    return Math.floor(this.#items.mark(item) / usesUnit);
  }

  frequency(item: Handle): number {
    return Math.max(1 + this.uses(item), this.#shadows.frequency(this.#items.keyHash(item)));
  }

  checkInvariants(): void {
    let size = 0;
    let bytes = 0;
    for (const [set, list] of this.#lists.entries()) {
      if (list === undefined) continue;
      list.checkInvariants((item) => {
        assert(this.#votersOf(item) === set, "an item's mark names its voters");
      });
      size += list.size;
      bytes += list.bytes;
    }
    assert(size === this.#size && bytes === this.#bytes, "the order counts its items and bytes");
    for (const [hash, item] of this.#byHash) {
      assert(this.#items.keyHash(item) === hash, "items are found by their keys' hashes");
    }
  }

  /** Counts a new item, and marks it for the list of its voters. */
  #register(item: Handle, frequency: number): Handle {
    const hash = this.#items.keyHash(item);
    const uses = Math.min(usesMax, Math.max(0, frequency - 1));
    this.#items.setMark(item, this.#shadows.votersFor(hash) + uses * usesUnit);
    this.#byHash.set(hash, item);
    this.#size++;
    this.#bytes += this.#items.bytes(item);
    return item;
  }

  /** Moves an item to the hot end of the list for its current voters. */
  #reclassify(item: Handle): void {
    const items = this.#items;
    this.#listOf(item).remove(item);
    const voters = this.#shadows.votersFor(items.keyHash(item));
    items.setMark(item, (items.mark(item) & ~setMask) | voters);
    this.#listOf(item).addHottest(item);
  }

  /** Processes the keys that have left any shadow cache since the last call. */
  #syncEvictions(): void {
    const shadows = this.#shadows;
    if (shadows.evictions - this.#evictionsSeen > evictionsRetained) {
      this.recount();
      return;
    }
    for (; this.#evictionsSeen < shadows.evictions; this.#evictionsSeen++) {
      const hash = shadows.evictedHash(this.#evictionsSeen);
      const item = this.#byHash.get(hash);
      if (item === undefined) continue;
      if (this.#votersOf(item) !== shadows.votersFor(hash)) this.#reclassify(item);
    }
  }

  /**
   * The next victim of the highest-weighted algorithm, whose shadow cache has not yet evicted for
   * the current request.
   */
  #nextOfHeaviest(): Handle {
    let next = none;
    let skips = 0;
    this.#shadows.visitHeaviest((hash) => {
      const item = this.#byHash.get(hash);
      if (item !== undefined && this.#shadows.includesHeaviest(this.#votersOf(item))) next = item;
      return next === none && ++skips < skipsMax;
    });
    return next;
  }

  /** Visits the lists that have items, by the weight of their voters. */
  #visitSets(isDescending: boolean, visit: (set: number, list: HandleList) => boolean): void {
    const weights = this.#shadows.weights();
    const sign = isDescending ? -1 : 1;
    let visited = 0;
    for (;;) {
      let next = -1;
      for (let set = 0; set < voterSets; set++) {
        if ((visited >>> set) & 1 || !this.#lists[set]?.size) continue;
        if (next < 0 || sign * weights[set]! < sign * weights[next]!) next = set;
      }
      const list = this.#lists[next];
      if (list === undefined || !visit(next, list)) return;
      visited |= 1 << next;
    }
  }

  #listOf(item: Handle): HandleList {
    const voters = this.#votersOf(item);
    this.#lists[voters] ??= new HandleList(this.#items);
    return this.#lists[voters];
  }

  #votersOf(item: Handle): number {
    return this.#items.mark(item) & setMask;
  }
}
