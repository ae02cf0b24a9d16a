// Allocates item pages from a few large buffers (regions), each freed with its last used page.
// Lower pages are used first, since the operating system commits memory only when it is touched.

import { assert } from "../../../base/assert.js";
import type { HeldMemory } from "./held-memory.js";

/** Pages of the largest region. A page's number is its region × this + its index in the region. */
export const regionPagesMax = 128;

/** Handles have ten bits for the region. There is no region 0, so that no slot has address 0. */
const regionCount = 1024;

/** Free pages that are always kept, so that memory is not allocated and freed for single items. */
const sparePages = 4;

/** In addition, one spare page is kept per this many used pages. */
const usedPerSpare = 64;

type Region = {
  readonly pages: number;
  used: number;
  /** The number of pages, from the lowest on, that were ever used and so are committed. */
  touched: number;
  /** 1 for each page in use. */
  readonly taken: Uint8Array;
};

const emptyBuffer = new ArrayBuffer(0);

/** The regions, and which of their pages are in use. */
export class Regions {
  /** Each region's memory and its bitmap of free slots. Empty for unused region numbers. */
  readonly words: Uint32Array[] = [new Uint32Array(emptyBuffer)];
  readonly bytes: Uint8Array[] = [new Uint8Array(emptyBuffer)];
  readonly views: DataView[] = [new DataView(emptyBuffer)];
  readonly freeBits: Int32Array[] = [new Int32Array(emptyBuffer)];
  readonly #regions: (Region | undefined)[] = [undefined];
  readonly #memory: HeldMemory;
  readonly #pageBytes: number;
  readonly #bitWords: number;
  #used = 0;
  #touched = 0;
  #evacuating = 0;

  /** @param bitWords the number of `freeBits` words per page */
  constructor(memory: HeldMemory, pageBytes: number, bitWords: number) {
    this.#memory = memory;
    this.#pageBytes = pageBytes;
    this.#bitWords = bitWords;
  }

  /** The memory of all pages that were ever used. */
  get heldBytes(): number {
    return this.#touched * this.#pageBytes;
  }

  /** Whether a region is being emptied. It provides no pages, and is freed with its last one. */
  get isEvacuating(): boolean {
    return this.#evacuating !== 0;
  }

  /** Takes a free page. Returns 0 if out of memory. */
  take(): number {
    const number = this.#fullest() || this.#add();
    const region = this.#regions[number];
    if (region === undefined) return 0;
    const index = region.taken.indexOf(0);
    if (index === region.touched) {
      if (!this.#memory.hold(this.#pageBytes)) return 0;
      region.touched++;
      this.#touched++;
    }
    region.taken[index] = 1;
    region.used++;
    this.#used++;
    return number * regionPagesMax + index;
  }

  free(page: number): void {
    const number = Math.floor(page / regionPagesMax);
    const region = this.#regionAt(number);
    region.taken[page % regionPagesMax] = 0;
    region.used--;
    this.#used--;
    if (region.used > 0) return;
    if (number === this.#evacuating) this.#drop(number);
    else if (this.#hasExcessPages()) this.dropEmpty();
  }

  /** Frees every region without a used page. */
  dropEmpty(): void {
    for (let number = 1; number < this.#regions.length; number++) {
      if (this.#regions[number]?.used === 0) this.#drop(number);
    }
  }

  /**
   * Chooses the region with the fewest used pages to be emptied, if too many pages are free and its
   * contents fit elsewhere. The memory for them is allocated at once: if that failed half-way,
   * moved slots would be moved back and forth forever.
   */
  beginEvacuation(): boolean {
    if (this.#hasExcessPages()) this.dropEmpty();
    if (!this.#hasExcessPages()) return false;
    let min = 0;
    for (let number = 1; number < this.#regions.length; number++) {
      const used = this.#regions[number]?.used;
      if (used !== undefined && used < (this.#regions[min]?.used ?? regionPagesMax + 1)) {
        min = number;
      }
    }
    const region = this.#regionAt(min);
    const freeElsewhere = this.#touched - this.#used - (region.touched - region.used);
    const room = Math.floor(this.#memory.freeBytes / this.#pageBytes);
    if (region.used > freeElsewhere + room) return false;
    this.#evacuating = min;
    if (!this.#hasPages(region.used) && this.#add(region.used) === 0) this.#evacuating = 0;
    return this.isEvacuating;
  }

  /** Cancels emptying a region, so that it provides pages again. */
  cancelEvacuation(): void {
    this.#evacuating = 0;
  }

  /** The first used page at or after `index` in the region being emptied; 0 means none. */
  evacuatingPage(index: number): number {
    const taken = this.#regionAt(this.#evacuating).taken.indexOf(1, index);
    return taken < 0 ? 0 : this.#evacuating * regionPagesMax + taken;
  }

  /** @throws {AssertionError} when its counts are wrong */
  checkInvariants(): void {
    let used = 0;
    let touched = 0;
    for (const region of this.#regions) {
      if (region === undefined) continue;
      const taken = region.taken.reduce((sum, one) => sum + one, 0);
      assert(taken === region.used, "a region counts its pages in use");
      assert(region.taken.lastIndexOf(1) < region.touched, "a page in use was touched");
      assert(region.touched <= region.pages, "a region has the pages that were touched");
      used += region.used;
      touched += region.touched;
    }
    assert(used === this.#used, "regions add up their pages in use");
    assert(touched === this.#touched, "regions add up their touched pages");
  }

  #regionAt(number: number): Region {
    const region = this.#regions[number];
    assert(region !== undefined, () => `region ${number} exists`);
    return region;
  }

  /** Whether the free pages exceed the spare allowance. */
  #hasExcessPages(): boolean {
    return this.#touched - this.#used > sparePages + this.#used / usedPerSpare;
  }

  /**
   * The region to take a page from; 0 means all are full. Prefers regions with free pages that were
   * used before, and of these the fullest, so that the others can become empty.
   */
  #fullest(): number {
    let best = 0;
    let bestRank = -1;
    for (let number = 1; number < this.#regions.length; number++) {
      const region = this.#regions[number];
      if (region === undefined || number === this.#evacuating) continue;
      if (region.used === region.pages) continue;
      const rank = region.used + (region.used < region.touched ? regionPagesMax : 0);
      if (rank > bestRank) {
        best = number;
        bestRank = rank;
      }
    }
    return best;
  }

  /** Whether this many pages are free, used before or not. */
  #hasPages(count: number): boolean {
    let free = 0;
    for (const [number, region] of this.#regions.entries()) {
      if (region !== undefined && number !== this.#evacuating) free += region.pages - region.used;
    }
    return free >= count;
  }

  /**
   * Adds a region as large as all others together, of at least `pagesMin` pages; 0 if out of
   * memory.
   */
  #add(pagesMin = 1): number {
    if (this.#memory.freeBytes < this.#pageBytes) return 0;
    let others = 0;
    let number = this.#regions.length;
    for (let one = this.#regions.length - 1; one > 0; one--) {
      const region = this.#regions[one];
      if (region === undefined) number = one;
      else if (one !== this.#evacuating) others += region.pages;
    }
    if (number === regionCount) return 0;
    const pages = Math.min(Math.max(others, pagesMin), regionPagesMax);
    const buffer = this.#memory.buffer(pages * this.#pageBytes);
    if (buffer === undefined) return 0;
    this.words[number] = new Uint32Array(buffer);
    this.bytes[number] = new Uint8Array(buffer);
    this.views[number] = new DataView(buffer);
    this.freeBits[number] = new Int32Array(pages * this.#bitWords);
    this.#regions[number] = { pages, used: 0, touched: 0, taken: new Uint8Array(pages) };
    return number;
  }

  #drop(number: number): void {
    const { touched } = this.#regionAt(number);
    this.#touched -= touched;
    this.#memory.release(touched * this.#pageBytes);
    this.#regions[number] = undefined;
    this.#memory.freeBuffer(this.words[number]!.buffer);
    this.words[number] = new Uint32Array(emptyBuffer);
    this.bytes[number] = new Uint8Array(emptyBuffer);
    this.views[number] = new DataView(emptyBuffer);
    this.freeBits[number] = new Int32Array(emptyBuffer);
    if (number === this.#evacuating) this.#evacuating = 0;
  }
}
