// Metadata of the segments that make up the hash tables of a node's shards (hash-index.ts): each
// segment's hash prefix length (depth), memory pages and counters.
// Hot path: `npm run bench -- engine`.

import { none } from "../eviction/item-access.js";
import { neverDue } from "./expiry-hints.js";
import { IndexPages, pageSlots } from "./slot-pages.js";

/** The words per record: one CPU cache line. */
const recordWords = 16;
/** The pages listed per record. A larger segment continues in an overflow record. */
const recordPages = 14;
const linkWord = 15;
const depthBits = 5;
/** Overflow slots for items that probe past the last home slot. */
const spareSlots = 16;
const homesMax = 0x1_0000;

/** Scratch space for entries being moved between slots, two words each. */
export let scratchEntries = new Uint32Array(4096);

/** A segment is identified by the offset of its record. */
export class SegmentTable {
  /** For each segment: its home slot count and depth, its pages, and its overflow record. */
  records = new Uint32Array(2 * recordWords);
  /** The number of items in each segment, by {@link SegmentTable.row}. */
  sizes = new Uint32Array(2);
  /** The base of each segment's stored expiries, in units. */
  bases = new Float64Array(2);
  /** A lower bound on the time unit of each segment's next expiry. */
  nextExpiries = new Float64Array(2);
  #pageCounts = new Uint32Array(2);
  readonly #free: number[] = [];
  #end = 0;
  count = 0;
  readonly pages = new IndexPages();
  /** A segment shared by all empty shards, so that they allocate nothing here. */
  readonly empty = this.create(0);

  constructor() {
    this.fill(this.empty, 1, 0, 0);
  }

  get bytes(): number {
    const rows = this.sizes.length;
    return this.pages.bytes + rows * (recordWords * 4 + 4 + 8 + 8 + 4);
  }

  /** The index of a segment in the columns. */
  row(segment: number): number {
    return segment >>> 4;
  }

  /** A new segment without pages. {@link SegmentTable.fill} adds them. */
  create(depth: number): number {
    const segment = this.#addRecord();
    this.records[segment] = depth;
    const row = this.row(segment);
    this.sizes[row] = 0;
    this.#pageCounts[row] = 0;
    this.bases[row] = 0;
    this.nextExpiries[row] = neverDue;
    this.count++;
    return segment;
  }

  delete(segment: number): void {
    this.#setPages(segment, 0);
    this.#free.push(segment);
    this.count--;
  }

  depth(segment: number): number {
    return this.records[segment]! & 31;
  }

  /** The 16 bits of a hash that follow the segment's common prefix. */
  tagOf(segment: number, hash: number): number {
    return (hash << this.records[segment]!) >>> 16;
  }

  /** Returns an item's home slot. The item is there or in the contiguous run that follows. */
  home(segment: number, tag: number): number {
    return Math.imul(tag, this.records[segment]! >>> depthBits) >>> 16;
  }

  setDepth(segment: number, depth: number): void {
    this.records[segment] = (this.records[segment]! & ~31) | depth;
  }

  slots(segment: number): number {
    return this.#pageCounts[this.row(segment)]! * pageSlots;
  }

  /** The array that contains a slot and all others of the same page. */
  regionOf(segment: number, slot: number): Uint32Array {
    return this.pages.regionOf(this.records[this.#pageWord(segment, slot >>> 7)]!);
  }

  /** The offset of a slot in its region. */
  wordOf(segment: number, slot: number): number {
    const page = this.records[this.#pageWord(segment, slot >>> 7)]!;
    return this.pages.wordOf(page) + 2 * (slot & (pageSlots - 1));
  }

  /** Copies all entries to `scratchEntries`, after the first `count`. */
  copyToScratch(segment: number, count: number): void {
    const size = this.sizes[this.row(segment)]!;
    if (scratchEntries.length < 2 * (count + size)) {
      const wider = new Uint32Array(4 * (count + size));
      wider.set(scratchEntries);
      scratchEntries = wider;
    }
    const slots = this.slots(segment);
    let to = 2 * count;
    for (let slot = 0; slot < slots; slot += pageSlots) {
      const region = this.regionOf(segment, slot);
      const first = this.wordOf(segment, slot);
      for (let at = first; at < first + 2 * pageSlots; at += 2) {
        const item = region[at + 1]!;
        if (item === none) continue;
        scratchEntries[to] = region[at]!;
        scratchEntries[to + 1] = item;
        to += 2;
      }
    }
  }

  /** Resizes a segment to at least `pagesMin` pages, and fills it from `moving[from, to)`. */
  fill(segment: number, pagesMin: number, from: number, to: number): void {
    let pages = pagesMin;
    while (!this.#fits(segment, pages, from, to)) pages++;
    this.#setPages(segment, pages);
    this.sizes[this.row(segment)] = to - from;
    let slot = -1;
    let at = 2 * from;
    for (let first = 0; first < pages * pageSlots; first += pageSlots) {
      const region = this.regionOf(segment, first);
      const word = this.wordOf(segment, first);
      region.fill(0, word, word + 2 * pageSlots);
      for (; at < 2 * to; at += 2) {
        const next = Math.max(slot + 1, this.home(segment, scratchEntries[at]! >>> 16));
        if (next >= first + pageSlots) break;
        slot = next;
        region[word + 2 * (slot - first)] = scratchEntries[at]!;
        region[word + 2 * (slot - first) + 1] = scratchEntries[at + 1]!;
      }
    }
  }

  /**
   * Sets the home slot count for this many pages. Returns whether the entries leave the last slot
   * empty.
   */
  #fits(segment: number, pages: number, from: number, to: number): boolean {
    const slots = pages * pageSlots;
    const homes = Math.min(homesMax, slots - spareSlots);
    this.records[segment] = (homes << depthBits) | this.depth(segment);
    let slot = -1;
    for (let at = 2 * from; at < 2 * to; at += 2) {
      slot = Math.max(slot + 1, Math.imul(scratchEntries[at]! >>> 16, homes) >>> 16);
    }
    return slot < slots - 1;
  }

  #setPages(segment: number, pages: number): void {
    const row = this.row(segment);
    let count = this.#pageCounts[row]!;
    for (; count < pages; count++) {
      if (count > 0 && count % recordPages === 0) {
        const overflow = this.#addRecord();
        this.records[this.#pageWord(segment, count - 1) + linkWord - recordPages] = overflow;
      }
      const word = this.#pageWord(segment, count);
      this.records[word] = this.pages.add(word);
    }
    while (count > pages) {
      const word = this.#pageWord(segment, --count);
      const page = this.records[word]!;
      const moved = this.pages.remove(page);
      if (moved !== 0) this.records[moved] = page;
      if (count > 0 && count % recordPages === 0) this.#free.push(word - 1);
    }
    this.#pageCounts[row] = pages;
  }

  /** The word that lists a page, in a segment's record or one of its overflow records. */
  #pageWord(segment: number, index: number): number {
    let record = segment;
    let page = index;
    for (; page >= recordPages; page -= recordPages) record = this.records[record + linkWord]!;
    return record + 1 + page;
  }

  #addRecord(): number {
    const free = this.#free.pop();
    if (free !== undefined) return free;
    const record = this.#end;
    this.#end += recordWords;
    if (record === this.records.length) this.#grow(2 * this.sizes.length);
    return record;
  }

  #grow(rows: number): void {
    const wider = <T extends Uint32Array | Float64Array>(into: T, old: T): T => {
      into.set(old);
      return into;
    };
    this.records = wider(new Uint32Array(rows * recordWords), this.records);
    this.sizes = wider(new Uint32Array(rows), this.sizes);
    this.bases = wider(new Float64Array(rows), this.bases);
    this.nextExpiries = wider(new Float64Array(rows), this.nextExpiries);
    this.#pageCounts = wider(new Uint32Array(rows), this.#pageCounts);
  }
}
