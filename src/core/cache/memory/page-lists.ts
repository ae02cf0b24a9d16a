// The slab allocator's lists of pages with free slots, by size class and by how full the pages are.
// So the fullest pages are filled first, and the emptiest are emptied first.
// Hot path: `npm run bench -- engine`.

import { assert } from "../../../base/assert.js";
import { regionPagesMax } from "./regions.js";
import { slotUnits } from "./size-class.js";

/** Lists for each size class; list 0 has its emptiest pages. */
export const listCount = 16;

/** Marks a page that is in no list. */
const unlisted = listCount;

/** In no list, and not to be listed until released. */
const withheld = listCount + 1;

/** Doubly linked lists of pages by number; number 0 means none. */
export class PageLists {
  /** For each size class, a bitmap of the non-empty page lists. */
  readonly #nonEmpty = new Uint16Array(slotUnits.length);
  readonly #heads = new Uint32Array(slotUnits.length * listCount);
  // Indexed by page.
  #list = new Uint8Array(2 * regionPagesMax).fill(unlisted);
  #previous = new Uint32Array(2 * regionPagesMax);
  #next = new Uint32Array(2 * regionPagesMax);

  /** A page of the highest list; 0 means all lists are empty. */
  fullest(sizeClass: number): number {
    const filled = this.#nonEmpty[sizeClass]!;
    return filled === 0 ? 0 : this.#heads[sizeClass * listCount + 31 - Math.clz32(filled)]!;
  }

  /** A page of the lowest list; 0 means all lists are empty. */
  emptiest(sizeClass: number): number {
    const filled = this.#nonEmpty[sizeClass]!;
    if (filled === 0) return 0;
    return this.#heads[sizeClass * listCount + 31 - Math.clz32(filled & -filled)]!;
  }

  /**
   * Moves the page into this list of its class, unless it is withheld. `listCount` means no list.
   */
  put(page: number, sizeClass: number, list: number): void {
    const old = this.#list[page]!;
    if (list === old || old === withheld) return;
    this.#unlink(page, sizeClass);
    this.#list[page] = list;
    if (list === unlisted) return;
    const at = sizeClass * listCount + list;
    const head = this.#heads[at]!;
    this.#previous[page] = 0;
    this.#next[page] = head;
    this.#previous[head] = page;
    this.#heads[at] = page;
    this.#nonEmpty[sizeClass]! |= 1 << list;
  }

  isWithheld(page: number): boolean {
    return this.#list[page] === withheld;
  }

  /** Keeps the page out of all lists until `release`. */
  withhold(page: number, sizeClass: number): void {
    this.#unlink(page, sizeClass);
    this.#list[page] = withheld;
  }

  /** Takes the page out of its list, and allows it to be listed again. */
  release(page: number, sizeClass: number): void {
    this.#unlink(page, sizeClass);
    this.#list[page] = unlisted;
  }

  resize(pages: number): void {
    const list = new Uint8Array(pages).fill(unlisted);
    list.set(this.#list);
    this.#list = list;
    const before = new Uint32Array(pages);
    before.set(this.#previous);
    this.#previous = before;
    const after = new Uint32Array(pages);
    after.set(this.#next);
    this.#next = after;
  }

  /**
   * @param visit called with each listed page, its class and its list
   * @throws {AssertionError} when links are wrong
   */
  checkInvariants(visit: (page: number, sizeClass: number, list: number) => void): void {
    for (let at = 0; at < this.#heads.length; at++) {
      const sizeClass = Math.floor(at / listCount);
      const list = at % listCount;
      const isFilled = (this.#nonEmpty[sizeClass]! & (1 << list)) !== 0;
      assert(isFilled === (this.#heads[at] !== 0), "a list that has pages is known to");
      let before = 0;
      for (let page = this.#heads[at]!; page !== 0; page = this.#next[page]!) {
        assert(this.#previous[page] === before, "neighbours in a list of pages agree");
        assert(this.#list[page] === list, "a page knows its list");
        visit(page, sizeClass, list);
        before = page;
      }
    }
  }

  #unlink(page: number, sizeClass: number): void {
    const list = this.#list[page]!;
    if (list >= unlisted) return;
    const before = this.#previous[page]!;
    const after = this.#next[page]!;
    this.#previous[after] = before;
    if (before !== 0) {
      this.#next[before] = after;
      return;
    }
    this.#heads[sizeClass * listCount + list] = after;
    if (after === 0) this.#nonEmpty[sizeClass]! &= ~(1 << list);
  }
}
