// LFU with dynamic aging. A new item's priority is the cache's age, each request adds one, and the
// age follows the priority of evicted items. An item's frequency is its priority minus the age, so
// old requests lose their weight. After Arlitt et al., "Evaluating Content Management Techniques
// for Web Proxy Caches" (2000), where frequencies themselves do not decay.
// Hot path: `npm run bench -- hit-ratio`.

import { assert } from "../../../base/assert.js";
import type { AccessBuffer } from "./access-buffer.js";
import type { Visit } from "./algorithm.js";
import type { PolicyOrder } from "./eviction-order.js";
import { HandleList } from "./handle-list.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";

/** The minimum number of evictions before an unchanged age counts as stuck, for small orders. */
const stuckEvictionsMin = 64;

/** Evicts the least frequently used item, and among equals the least recently used one. */
export class LfuOrder implements PolicyOrder {
  readonly #items: ItemAccess;
  /** Priorities form a ring of lists. An item's mark is the index of its list. */
  readonly #lists: (HandleList | undefined)[];
  /**
   * The number of lists − 1. It is also the highest frequency, which limits how long an unused item
   * stays.
   */
  readonly #ringMask: number;
  #size = 0;
  /**
   * Invariant: age ≤ every priority < age + the highest frequency. Stored as an index on the ring.
   */
  #age = 0;
  /** Evictions since the age last rose. */
  #evictionsAtAge = 0;

  /** @param ringSize a power of two, and the number of marks that it uses */
  constructor(items: ItemAccess, ringSize = 128) {
    this.#lists = new Array(ringSize).fill(undefined);
    this.#ringMask = ringSize - 1;
    this.#items = items;
  }

  get size(): number {
    return this.#size;
  }

  get tableBytes(): number {
    return this.#lists.length * 8;
  }

  insert(item: Handle): void {
    this.adopt(item, 1);
  }

  seed(item: Handle, frequency: number): void {
    this.#add(item, Math.max(1, frequency), true);
  }

  /**
   * If the age has not risen after as many evictions as there are items, new items only evict each
   * other. From then on, they start above the age, so that it can rise.
   */
  adopt(item: Handle, frequency: number): void {
    const isStuck = this.#evictionsAtAge > Math.max(stuckEvictionsMin, this.#size);
    this.#add(item, Math.max(isStuck ? 2 : 1, frequency));
  }

  hit(item: Handle): void {
    const frequency = this.#frequency(item);
    this.#unlink(item);
    this.#add(item, Math.min(frequency + 1, this.#ringMask));
  }

  hitAll(accesses: AccessBuffer): void {
    accesses.visitAll((item) => this.hit(item));
  }

  remove(item: Handle, evicted: boolean): void {
    const last = this.#items.mark(item);
    this.#unlink(item);
    if (!evicted) return;
    const before = this.#age;
    // Never advance past a remaining item: on a backup, victims need not have the lowest priority.
    while (this.#age !== last && this.#lists[this.#age] === undefined) {
      this.#age = (this.#age + 1) & this.#ringMask;
    }
    this.#evictionsAtAge = this.#age === before ? this.#evictionsAtAge + 1 : 0;
  }

  onMoved(_from: Handle, to: Handle): void {
    this.#listOf(to).onMoved(to);
  }

  onResized(item: Handle, bytes: number): void {
    this.#listOf(item).onResized(bytes);
  }

  visit(visit: Visit): void {
    const items = this.#items;
    for (let above = 0; above <= this.#ringMask; above++) {
      const list = this.#lists[(this.#age + above) & this.#ringMask];
      if (list === undefined) continue;
      for (let item = list.coldest; item !== none; item = items.hotter(item)) {
        if (!visit(item)) return;
      }
    }
  }

  hottest(): Handle {
    for (let above = this.#ringMask; above >= 0; above--) {
      const list = this.#lists[(this.#age + above) & this.#ringMask];
      if (list !== undefined) return list.hottest;
    }
    return none;
  }

  visitHottest(visit: Visit): void {
    for (let above = this.#ringMask; above >= 0; above--) {
      const list = this.#lists[(this.#age + above) & this.#ringMask];
      if (list?.visitHottest(visit) === false) return;
    }
  }

  uses(item: Handle): number {
    return this.#frequency(item) - 1;
  }

  frequency(item: Handle): number {
    return Math.min(15, this.#frequency(item));
  }

  checkInvariants(): void {
    let size = 0;
    for (const [index, list] of this.#lists.entries()) {
      list?.checkInvariants((item) => {
        assert(this.#items.mark(item) === index, "an item's mark names its priority's list");
        assert(this.#frequency(item) <= this.#ringMask, "priorities lie on the ring");
        size++;
      });
    }
    assert(size === this.#size, "the lists count their items");
  }

  #frequency(item: Handle): number {
    return ((this.#items.mark(item) - this.#age) & this.#ringMask) + 1;
  }

  #add(item: Handle, frequency: number, coldest = false): void {
    // Frequency 1 has priority `age`, so the highest priority is age + ringMask − 1.
    const index = (this.#age + frequency - 1) & this.#ringMask;
    let list = this.#lists[index];
    if (list === undefined) {
      list = new HandleList(this.#items);
      this.#lists[index] = list;
    }
    this.#items.setMark(item, index);
    if (coldest) list.addColdest(item);
    else list.addHottest(item);
    this.#size++;
  }

  #unlink(item: Handle): void {
    const index = this.#items.mark(item);
    const list = this.#listOf(item);
    list.remove(item);
    if (list.size === 0) this.#lists[index] = undefined;
    this.#size--;
  }

  #listOf(item: Handle): HandleList {
    const list = this.#lists[this.#items.mark(item)];
    assert(list !== undefined, "an item's priority has a list");
    return list;
  }
}
