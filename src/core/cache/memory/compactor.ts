// Defragments item memory incrementally. It moves items from sparse pages into fuller ones of their
// size class, and then empties whole buffers (regions), so that their memory returns to the system.

import { type Handle, none } from "../eviction/item-access.js";
import { type Regions, regionPagesMax } from "./regions.js";
import type { SlotPages } from "./slot-pages.js";

/** Each size class keeps one page of free slots, plus one per this many pages. */
const pagesPerSpare = 128;

/** Called after the slot `from` was copied to `to`. It must not allocate or free anything. */
export type OnMoved = (from: Handle, to: Handle) => void;

/** Empties one page or one region at a time, from which no slots are allocated meanwhile. */
export class Compactor {
  readonly #regions: Regions;
  readonly #pages: SlotPages;
  /** The page that is being emptied, if no region is; 0 means none. */
  #page = 0;

  constructor(regions: Regions, pages: SlotPages) {
    this.#regions = regions;
    this.#pages = pages;
  }

  /**
   * Moves at most `slotsMax` slots. Returns 0 if nothing is worth moving, or memory is exhausted.
   */
  run(slotsMax: number, onMoved: OnMoved): number {
    let done = 0;
    while (done < slotsMax && (this.#isActive() || this.#chooseTarget())) {
      const from = this.#pages.firstUsed(
        this.#regions.isEvacuating ? this.#regions.evacuatingPage(0) : this.#page,
      );
      const to = this.#takeSlot(this.#pages.sizeClassOf(from));
      if (to === none) {
        this.stop();
        break;
      }
      this.#copy(from, to);
      onMoved(from, to);
      this.#pages.free(from);
      done++;
    }
    return done;
  }

  /** Cancels compaction and makes its slots available again. Returns false if it was idle. */
  stop(): boolean {
    if (!this.#isActive()) return false;
    if (this.#regions.isEvacuating) {
      this.#eachEvacuating((page) => this.#pages.offer(page));
      this.#regions.cancelEvacuation();
    } else {
      this.#pages.offer(this.#page);
    }
    return true;
  }

  /** Returns false if everything selected for compaction is already empty. */
  #isActive(): boolean {
    return this.#regions.isEvacuating || this.#pages.isWithheld(this.#page);
  }

  #chooseTarget(): boolean {
    this.#page = this.#pages.findSparsePage(pagesPerSpare);
    if (this.#page !== 0) {
      this.#pages.withhold(this.#page);
      return true;
    }
    if (!this.#regions.beginEvacuation()) return false;
    this.#eachEvacuating((page) => this.#pages.withhold(page));
    return true;
  }

  #eachEvacuating(visit: (page: number) => void): void {
    for (let page = this.#regions.evacuatingPage(0); page !== 0; ) {
      visit(page);
      page = this.#regions.evacuatingPage((page % regionPagesMax) + 1);
    }
  }

  /** Allocates a destination slot. Evacuating a region may open a new page. */
  #takeSlot(sizeClass: number): Handle {
    const slot = this.#pages.take(sizeClass);
    if (slot !== none || !this.#regions.isEvacuating || !this.#pages.open(sizeClass)) return slot;
    return this.#pages.take(sizeClass);
  }

  #copy(from: Handle, to: Handle): void {
    const source = this.#regions.words[from >>> 22]!;
    const target = this.#regions.words[to >>> 22]!;
    const start = firstWord(from);
    target.set(source.subarray(start, start + this.#pages.slotBytes(from) / 4), firstWord(to));
  }
}

function firstWord(slot: Handle): number {
  return (slot & 0x3fffff) << 1;
}
