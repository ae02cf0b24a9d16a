// A slab allocator: divides pages into equal slots and tracks the free ones. Hot path:
// `npm run bench -- engine`.

import { assert } from "../../../base/assert.js";
import { type Handle, none } from "../eviction/item-access.js";
import { listCount, PageLists } from "./page-lists.js";
import { type Regions, regionPagesMax } from "./regions.js";
import { slotUnits, unitBytes } from "./size-class.js";

/** Slots of all classes. Pages have numbers (see regions.ts); 0 means none. */
export class SlotPages {
  readonly #regions: Regions;
  readonly #lists = new PageLists();
  readonly #freeBits: readonly Int32Array[];
  readonly #bitWords: number;
  /** Bits of an offset within its page, in units. */
  readonly #pageShift: number;

  // Indexed by size class.
  readonly #capacity: Uint16Array;
  /** How many low bits of the used slots' count do not affect the page's list. */
  readonly #listShift: Uint8Array;
  readonly #pages = new Uint32Array(slotUnits.length);
  readonly #freeSlots = new Uint32Array(slotUnits.length);

  // Indexed by page.
  #sizeClass = new Uint8Array(2 * regionPagesMax);
  #used = new Uint16Array(2 * regionPagesMax);
  /** The page has no free slot below this word of its free bits. */
  #firstWord = new Uint8Array(2 * regionPagesMax);

  #usedUnits = 0;

  /** @param bitWords the number of `Regions.freeBits` words per page */
  constructor(regions: Regions, pageBytes: number, bitWords: number) {
    this.#regions = regions;
    this.#freeBits = regions.freeBits;
    this.#bitWords = bitWords;
    this.#pageShift = Math.log2(pageBytes / unitBytes);
    this.#capacity = slotUnits.map((units) => pageBytes / unitBytes / units);
    const listDigits = Math.log2(listCount);
    this.#listShift = Uint8Array.from(this.#capacity, (slots) =>
      Math.max(0, 32 - Math.clz32(slots) - listDigits),
    );
  }

  get usedBytes(): number {
    return this.#usedUnits * unitBytes;
  }

  /** Takes a slot from one of the class's fullest pages that has a free slot, or returns `none`. */
  take(sizeClass: number): Handle {
    const page = this.#lists.fullest(sizeClass);
    if (page === 0) return none;
    const bits = this.#freeBits[page >>> 7]!;
    const firstBits = (page & 127) * this.#bitWords;
    let word = this.#firstWord[page]!;
    while (bits[firstBits + word] === 0) word++;
    const free = bits[firstBits + word]!;
    bits[firstBits + word] = free & (free - 1);
    this.#firstWord[page] = word;
    this.#freeSlots[sizeClass]!--;
    const units = slotUnits[sizeClass]!;
    this.#usedUnits += units;
    this.#setUsed(page, sizeClass, this.#used[page]! + 1);
    return this.#handle(page, (word * 32 + lowestBit(free)) * units);
  }

  /** Frees a slot, and its page when that becomes empty. */
  free(slot: Handle): void {
    const page = this.pageOf(slot);
    const sizeClass = this.#sizeClass[page]!;
    const units = slotUnits[sizeClass]!;
    const index = ((slot & ((1 << this.#pageShift) - 1)) / units) | 0;
    const word = index >>> 5;
    const bits = this.#freeBits[page >>> 7]!;
    const at = (page & 127) * this.#bitWords + word;
    const free = bits[at]!;
    assert((free & (1 << index)) === 0, "a slot that is freed is in use");
    bits[at] = free | (1 << index);
    if (word < this.#firstWord[page]!) this.#firstWord[page] = word;
    this.#freeSlots[sizeClass]!++;
    this.#usedUnits -= units;
    const used = this.#used[page]! - 1;
    if (used > 0) this.#setUsed(page, sizeClass, used);
    else this.#close(page, sizeClass);
  }

  sizeClassOf(slot: Handle): number {
    return this.#sizeClass[this.pageOf(slot)]!;
  }

  slotBytes(slot: Handle): number {
    return slotUnits[this.sizeClassOf(slot)]! * unitBytes;
  }

  pageOf(slot: Handle): number {
    return ((slot >>> 22) << 7) | ((slot & 0x3fffff) >>> this.#pageShift);
  }

  /** Divides a free page into slots of the class. Returns false if out of memory. */
  open(sizeClass: number): boolean {
    const page = this.#regions.take();
    if (page === 0) return false;
    if (page >= this.#used.length) this.#grow();
    const capacity = this.#capacity[sizeClass]!;
    const bits = this.#freeBits[page >>> 7]!;
    const firstBits = (page & 127) * this.#bitWords;
    const lastBits = firstBits + (capacity >>> 5);
    bits.fill(-1, firstBits, lastBits);
    if ((capacity & 31) !== 0) bits[lastBits] = (1 << capacity) - 1;
    this.#sizeClass[page] = sizeClass;
    this.#firstWord[page] = 0;
    this.#pages[sizeClass]!++;
    this.#freeSlots[sizeClass]! += capacity;
    this.#setUsed(page, sizeClass, 0);
    return true;
  }

  isWithheld(page: number): boolean {
    return this.#lists.isWithheld(page);
  }

  /** Stops allocating from the page until it is empty or offered again. */
  withhold(page: number): void {
    this.#lists.withhold(page, this.#sizeClass[page]!);
  }

  /** Ends `withhold`. */
  offer(page: number): void {
    const sizeClass = this.#sizeClass[page]!;
    this.#lists.release(page, sizeClass);
    this.#setUsed(page, sizeClass, this.#used[page]!);
  }

  /** The lowest used slot of a page that has any. */
  firstUsed(page: number): Handle {
    const bits = this.#freeBits[page >>> 7]!;
    const firstBits = (page & 127) * this.#bitWords;
    let word = 0;
    while (bits[firstBits + word] === -1) word++;
    const index = word * 32 + lowestBit(~bits[firstBits + word]!);
    return this.#handle(page, index * slotUnits[this.#sizeClass[page]!]!);
  }

  /**
   * Picks a page to evacuate from the class with the most free slots beyond its spare allowance
   * (one page in `pagesPerSpare`); 0 means none. The page's slots fit into others of its class.
   */
  findSparsePage(pagesPerSpare: number): number {
    let max = 1;
    let sparsest = 0;
    for (let sizeClass = 0; sizeClass < slotUnits.length; sizeClass++) {
      const spare = this.#pages[sizeClass]! / pagesPerSpare;
      const surplus = this.#freeSlots[sizeClass]! / this.#capacity[sizeClass]! - spare;
      // This is NaN for slots larger than small pages, so the comparison is false.
      if (surplus > max) {
        max = surplus;
        sparsest = this.#lists.emptiest(sizeClass);
      }
    }
    return sparsest;
  }

  /** @throws {AssertionError} when counts, lists or bits are wrong */
  checkInvariants(): void {
    const pages = new Uint32Array(slotUnits.length);
    const freeSlots = new Uint32Array(slotUnits.length);
    let usedUnits = 0;
    for (let page = 0; page < this.#used.length; page++) {
      const used = this.#used[page]!;
      if (used === 0) continue;
      const sizeClass = this.#sizeClass[page]!;
      const free = this.#capacity[sizeClass]! - used;
      assert(this.#countFree(page) === free, "a page counts its slots in use");
      pages[sizeClass]!++;
      freeSlots[sizeClass]! += free;
      usedUnits += used * slotUnits[sizeClass]!;
    }
    assert(`${pages}` === `${this.#pages}`, "size classes count their pages");
    assert(`${freeSlots}` === `${this.#freeSlots}`, "size classes count their free slots");
    assert(usedUnits === this.#usedUnits, "pages add up their slots in use");
    this.#lists.checkInvariants((page, sizeClass, list) => {
      const used = this.#used[page]!;
      assert(this.#sizeClass[page] === sizeClass, "a page is listed in its class");
      assert(used > 0 && used < this.#capacity[sizeClass]!, "a listed page can give a slot");
      assert(used >>> this.#listShift[sizeClass]! === list, "a page is listed as full as it is");
    });
  }

  #countFree(page: number): number {
    const firstBits = (page & 127) * this.#bitWords;
    const words = Math.ceil(this.#capacity[this.#sizeClass[page]!]! / 32);
    let count = 0;
    for (const word of this.#freeBits[page >>> 7]!.subarray(firstBits, firstBits + words)) {
      for (let rest = word; rest !== 0; rest &= rest - 1) count++;
    }
    return count;
  }

  #handle(page: number, units: number): Handle {
    return (((page >>> 7) << 22) | ((page & 127) << this.#pageShift) | units) >>> 0;
  }

  #setUsed(page: number, sizeClass: number, used: number): void {
    this.#used[page] = used;
    const isFull = used === this.#capacity[sizeClass];
    this.#lists.put(page, sizeClass, isFull ? listCount : used >>> this.#listShift[sizeClass]!);
  }

  #close(page: number, sizeClass: number): void {
    this.#used[page] = 0;
    this.#lists.release(page, sizeClass);
    this.#pages[sizeClass]!--;
    this.#freeSlots[sizeClass]! -= this.#capacity[sizeClass]!;
    this.#regions.free(page);
  }

  #grow(): void {
    const pages = 2 * this.#used.length;
    const sizeClass = new Uint8Array(pages);
    sizeClass.set(this.#sizeClass);
    this.#sizeClass = sizeClass;
    const used = new Uint16Array(pages);
    used.set(this.#used);
    this.#used = used;
    const firstWord = new Uint8Array(pages);
    firstWord.set(this.#firstWord);
    this.#firstWord = firstWord;
    this.#lists.resize(pages);
  }
}

function lowestBit(word: number): number {
  return 31 - Math.clz32(word & -word);
}
