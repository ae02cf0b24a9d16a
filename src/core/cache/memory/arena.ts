// Memory for items outside the JavaScript heap: slots in size classes, within one limit.
// Hot path: `npm run bench -- engine`.

import { assert } from "../../../base/assert.js";
import { type Handle, none } from "../eviction/item-access.js";
import { Compactor, type OnMoved } from "./compactor.js";
import { type AllocateBuffer, allocateBuffer, HeldMemory } from "./held-memory.js";
import { Regions, regionPagesMax } from "./regions.js";
import { classFor, slotBytesMaxOf, slotBytesMin } from "./size-class.js";
import { SlotPages } from "./slot-pages.js";

export type ArenaOptions = {
  /** The memory limit in bytes. Default: no limit. */
  readonly bytesMax?: number;
  /**
   * The page size: a power of two from 1 KiB to 256 KiB, the default. Smaller pages suit small
   * caches. `slotBytesMax` and the addressable total (31 GiB) shrink with them.
   */
  readonly pageBytes?: number;
  /** Allocates zeroed memory, or returns undefined on failure. Defaults to the system allocator. */
  readonly allocate?: AllocateBuffer;
  /** Whether to reserve address space for the whole limit up front, as nodes do. Default: false. */
  readonly preallocates?: boolean;
};

const pageBytesMin = 1024;
const pageBytesMax = 256 * 1024;

/**
 * A slab allocator. A slot's handle is its address: `handle >>> 22` is its region, and `handle &
 * 0x3fffff` its offset there in units of 8 bytes.
 */
export class Arena {
  /** Views of the regions by number. A view is valid as long as its region has a used slot. */
  readonly words: readonly Uint32Array[];
  /** Views of the same memory, for byte access and for unaligned words. */
  readonly bytes: readonly Uint8Array[];
  readonly views: readonly DataView[];
  /** The largest slot in bytes: 18 KiB with pages of the default size. */
  readonly slotBytesMax: number;
  readonly #memory: HeldMemory;
  readonly #regions: Regions;
  readonly #pages: SlotPages;
  readonly #compactor: Compactor;

  constructor(options: ArenaOptions = {}) {
    const pageBytes = options.pageBytes ?? pageBytesMax;
    const isPage = Number.isInteger(Math.log2(pageBytes)) && pageBytes >= pageBytesMin;
    assert(isPage && pageBytes <= pageBytesMax, "a page is a power of two, 1 KiB to 256 KiB");
    const bitWords = pageBytes / slotBytesMin / 32;
    const bytesMax = options.bytesMax ?? Number.POSITIVE_INFINITY;
    this.#memory = new HeldMemory(bytesMax, options.allocate ?? allocateBuffer);
    if (options.preallocates) this.#memory.preallocate(regionPagesMax * pageBytes);
    this.#regions = new Regions(this.#memory, pageBytes, bitWords);
    this.#pages = new SlotPages(this.#regions, pageBytes, bitWords);
    this.#compactor = new Compactor(this.#regions, this.#pages);
    this.words = this.#regions.words;
    this.bytes = this.#regions.bytes;
    this.views = this.#regions.views;
    this.slotBytesMax = slotBytesMaxOf(pageBytes);
  }

  /** The committed memory: all pages that were ever used. */
  get heldBytes(): number {
    return this.#memory.bytes;
  }

  get usedBytes(): number {
    return this.#pages.usedBytes;
  }

  /**
   * Allocates the smallest slot of at least `bytes` (0 to `slotBytesMax`), uninitialized. `none`
   * means that the limit is reached, or the system has no memory.
   */
  allocate(bytes: number): Handle {
    assert(bytes <= this.slotBytesMax, "a slot is at most slotBytesMax");
    const sizeClass = classFor(bytes);
    const slot = this.#pages.take(sizeClass);
    return slot !== none ? slot : this.#allocateInNewPage(sizeClass);
  }

  /** Sets how much of the limit is currently used elsewhere. */
  setExternalBytes(bytes: number): void {
    this.#memory.setExternalBytes(bytes);
  }

  free(slot: Handle): void {
    this.#pages.free(slot);
  }

  /** The actual size of the slot: the requested size, or up to an eighth more. */
  slotBytes(slot: Handle): number {
    return this.#pages.slotBytes(slot);
  }

  /**
   * Moves at most `slotsMax` slots out of sparse pages and regions, so that `heldBytes` follows
   * `usedBytes`. Calls `moved` for each slot after it was copied and before `from` is reused.
   * Returns the number of moves; 0 if there is nothing worth moving. About one move for each freed
   * slot keeps up with any change of sizes.
   */
  compact(slotsMax: number, moved: OnMoved): number {
    return this.#compactor.run(slotsMax, moved);
  }

  /** @throws {AssertionError} when counts, lists or limits are wrong */
  checkInvariants(): void {
    this.#regions.checkInvariants();
    this.#pages.checkInvariants();
    assert(this.#regions.heldBytes === this.heldBytes, "an arena holds its pages");
    assert(this.#memory.isWithinBound, "an arena keeps to its bound");
    assert(this.usedBytes <= this.heldBytes, "an arena holds what is in use");
  }

  /** If no page is left, uses slots of pages that were being emptied. */
  #allocateInNewPage(sizeClass: number): Handle {
    if (this.#pages.open(sizeClass)) return this.#pages.take(sizeClass);
    if (!this.#compactor.stop()) return none;
    const slot = this.#pages.take(sizeClass);
    if (slot !== none || !this.#pages.open(sizeClass)) return slot;
    return this.#pages.take(sizeClass);
  }
}
