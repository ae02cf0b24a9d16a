// Lookup, insertion and removal within one segment of a shard's hash table. Entries are ordered by
// hash, with gaps, so that a look-up begins where the hash would be if all were spread evenly.
// Source: Amble, Knuth, "Ordered hash tables" (1974). Hot path: `npm run bench -- engine`.

import { assert } from "../../../base/assert.js";
import { type Handle, none } from "../eviction/item-access.js";
import { columnMax, driftMax, dueUnit, encodeDueUnit, neverDue } from "./expiry-hints.js";
import type { IndexedItems } from "./indexed-items.js";
import { type SegmentTable, scratchEntries } from "./segment-table.js";
import { pageSlots } from "./slot-pages.js";

/** The load factor at which a segment gets another page. */
const loadMax = 0.92;
/** The size at which a segment splits. It grows further only if its hashes are too clustered. */
const pagesMax = 13;
/** A shrinking segment checks its number of pages after this many items. */
const sizeStep = 32;
const lastInPage = pageSlots - 1;
/**
 * An expiry further ahead than this means that the index has not been given the current time yet.
 */
const unitsAheadMax = 2 * columnMax;

/** The pages needed for this many items. */
function pagesFor(items: number): number {
  return Math.max(1, Math.ceil(items / (pageSlots * loadMax)));
}

/** The segments of one shard. A slot has two words: tag and stored expiry, then the item. */
export class IndexSegments {
  readonly table: SegmentTable;
  /** The last known time, in units. */
  now = 0;
  readonly #items: IndexedItems;

  constructor(items: IndexedItems, table: SegmentTable) {
    this.table = table;
    this.#items = items;
  }

  create(depth: number): number {
    const segment = this.table.create(depth);
    this.table.fill(segment, 1, 0, 0);
    return segment;
  }

  /** Whether another item would make the segment too large. */
  isFull(segment: number): boolean {
    return this.table.sizes[this.table.row(segment)]! >= pagesMax * pageSlots * loadMax;
  }

  /** Reserves space for this many items. Returns false if they exceed one segment. */
  reserve(segment: number, items: number): boolean {
    const pages = pagesFor(items);
    if (pages >= pagesMax) return false;
    if (this.table.slots(segment) < pages * pageSlots) this.#resize(segment, pages);
    return true;
  }

  add(segment: number, tag: number, added: Handle, expiresAt: number): void {
    const { table } = this;
    const size = ++table.sizes[table.row(segment)]!;
    const slots = table.slots(segment);
    let item = added;
    let word = (tag << 16) | this.#encodeExpiry(segment, expiresAt);
    let slot = table.home(segment, tag);
    let region = table.regionOf(segment, slot);
    let at = table.wordOf(segment, slot);
    let placed = false;
    while (region[at + 1] !== none) {
      const occupant = region[at]!;
      // From the insertion point on, each item shifts by one slot.
      if (placed || occupant >>> 16 > tag) {
        const pushed = region[at + 1]!;
        region[at] = word;
        region[at + 1] = item;
        word = occupant;
        item = pushed;
        placed = true;
      }
      at += 2;
      if ((++slot & lastInPage) === 0) {
        region = table.regionOf(segment, slot);
        at = table.wordOf(segment, slot);
      }
    }
    region[at] = word;
    region[at + 1] = item;
    // Items that reach the end need more overflow slots, regardless of the load factor.
    if (slot === slots - 1) this.#resize(segment, slots / pageSlots + 1 + (slots >>> 10));
    else if (size > slots * loadMax) this.#resize(segment, pagesFor(size + 1));
  }

  remove(segment: number, tag: number, item: Handle): void {
    const { table } = this;
    let slot = this.#slotOf(segment, tag, item);
    let region = table.regionOf(segment, slot);
    let at = table.wordOf(segment, slot);
    // Shift displaced items back towards their home slots.
    for (;;) {
      slot++;
      const isSamePage = (slot & lastInPage) !== 0;
      const nextRegion = isSamePage ? region : table.regionOf(segment, slot);
      const next = isSamePage ? at + 2 : table.wordOf(segment, slot);
      const word = nextRegion[next]!;
      if (nextRegion[next + 1] === none || table.home(segment, word >>> 16) === slot) break;
      region[at] = word;
      region[at + 1] = nextRegion[next + 1]!;
      region = nextRegion;
      at = next;
    }
    region[at] = 0;
    region[at + 1] = none;
    const size = --table.sizes[table.row(segment)]!;
    if (size % sizeStep !== 0) return;
    // Only remove a page if two are unused, or it would soon be needed again.
    const pages = pagesFor(size);
    if ((pages + 1) * pageSlots < table.slots(segment)) this.#resize(segment, pages);
  }

  replace(segment: number, tag: number, from: Handle, to: Handle): void {
    const slot = this.#slotOf(segment, tag, from);
    this.table.regionOf(segment, slot)[this.table.wordOf(segment, slot) + 1] = to;
  }

  setExpiry(segment: number, tag: number, item: Handle, expiresAt: number): void {
    const slot = this.#slotOf(segment, tag, item);
    const word = (tag << 16) | this.#encodeExpiry(segment, expiresAt);
    this.table.regionOf(segment, slot)[this.table.wordOf(segment, slot)] = word;
  }

  /** Makes a segment the left half of its range, and returns the right half. */
  split(segment: number): number {
    const { table } = this;
    table.copyToScratch(segment, 0);
    const size = table.sizes[table.row(segment)]!;
    let middle = 0;
    while (middle < size && scratchEntries[2 * middle]! >>> 31 === 0) middle++;
    const depth = table.depth(segment) + 1;
    const right = table.create(depth);
    table.bases[table.row(right)] = table.bases[table.row(segment)]!;
    table.nextExpiries[table.row(right)] = table.nextExpiries[table.row(segment)]!;
    table.setDepth(segment, depth);
    this.#retag(segment, 0, middle);
    this.#retag(right, middle, size);
    table.fill(segment, pagesFor(middle), 0, middle);
    table.fill(right, pagesFor(size - middle), middle, size);
    return right;
  }

  /** Extends the left half to the whole range, and deletes the right one. */
  merge(left: number, right: number): void {
    const { table } = this;
    const base = Math.max(table.bases[table.row(left)]!, table.bases[table.row(right)]!);
    this.#rebase(left, base);
    this.#rebase(right, base);
    const row = table.row(left);
    table.nextExpiries[row] = Math.min(
      table.nextExpiries[row]!,
      table.nextExpiries[table.row(right)]!,
    );
    const middle = table.sizes[row]!;
    const size = middle + table.sizes[table.row(right)]!;
    table.copyToScratch(left, 0);
    table.copyToScratch(right, middle);
    for (let at = 0; at < 2 * size; at += 2) {
      const word = scratchEntries[at]!;
      const half = at < 2 * middle ? 0 : 0x8000_0000;
      scratchEntries[at] = half | ((word >>> 1) & 0x7fff_0000) | (word & columnMax);
    }
    table.delete(right);
    table.setDepth(left, table.depth(left) - 1);
    table.fill(left, pagesFor(size), 0, size);
  }

  /**
   * Adds the items from hash `from` on to `out`, in the order of hashes, until it has `max`
   * and all items of the last tag. Returns the tag to continue from, or -1 at the end.
   */
  collect(segment: number, from: number, out: Handle[], max: number): number {
    const { table } = this;
    const first = table.tagOf(segment, from);
    const slots = table.slots(segment);
    let before = -1;
    let sameTag = 0;
    for (let slot = table.home(segment, first); slot < slots; slot++) {
      const region = table.regionOf(segment, slot);
      const at = table.wordOf(segment, slot);
      const item = region[at + 1]!;
      const tag = region[at]! >>> 16;
      if (item === none || tag < first) continue;
      if (tag === first && this.#items.computeHash(item) < from) continue;
      if (out.length >= max && tag !== before) return tag;
      sameTag = tag === before ? sameTag + 1 : 0;
      before = tag;
      out.push(item);
      // Slots are not ordered within equal tags.
      if (sameTag > 0) this.#insertSorted(out, sameTag);
    }
    return -1;
  }

  /**
   * Adds items with expiresAt ≤ now to `out`, starting at a tag, until it has `max`. Returns the
   * tag to continue from, or -1 at the end. If it began at tag 0 and found nothing, it also updates
   * the segment's next expiry.
   */
  collectDue(segment: number, now: number, from: number, out: Handle[], max: number): number {
    const { table } = this;
    const unit = dueUnit(now);
    const row = table.row(segment);
    if (Math.abs(unit - table.bases[row]!) > driftMax) this.#rebase(segment, unit);
    const base = table.bases[row]!;
    const last = Math.max(1, unit - base);
    const before = out.length;
    const slots = table.slots(segment);
    let due = neverDue;
    for (let slot = table.home(segment, from); slot < slots; ) {
      const region = table.regionOf(segment, slot);
      const end = table.wordOf(segment, slot | lastInPage) + 2;
      for (let at = table.wordOf(segment, slot); at < end; at += 2) {
        const word = region[at]!;
        const column = word & columnMax;
        if (column === 0) continue;
        if (column > last) {
          if (base + column < due) due = base + column;
          continue;
        }
        const expiresAt = this.#items.endsAt(region[at + 1]!);
        if (expiresAt <= now) {
          out.push(region[at + 1]!);
          if (out.length >= max) return (word >>> 16) + 1 > columnMax ? -1 : (word >>> 16) + 1;
        } else {
          // The stored expiry was too early, or its time unit has not ended yet.
          const storedUnit = dueUnit(expiresAt);
          region[at] = (word & ~columnMax) | encodeDueUnit(storedUnit, base);
          due = Math.min(due, storedUnit, base + columnMax);
        }
      }
      slot = (slot | lastInPage) + 1;
    }
    if (from === 0 && out.length === before) table.nextExpiries[row] = due;
    return -1;
  }

  /** @throws {AssertionError} when an item would not be found */
  checkInvariants(segment: number): void {
    const { table } = this;
    const row = table.row(segment);
    const slots = table.slots(segment);
    let size = 0;
    let before = 0;
    let gap = -1;
    for (let slot = 0; slot < slots; slot++) {
      const region = table.regionOf(segment, slot);
      const at = table.wordOf(segment, slot);
      const item = region[at + 1]!;
      const tag = region[at]! >>> 16;
      if (item === none) {
        assert(region[at] === 0, "an empty slot is 0");
        gap = slot;
        continue;
      }
      size++;
      const home = table.home(segment, tag);
      assert(
        tag === table.tagOf(segment, this.#items.computeHash(item)),
        "a slot has its item's tag",
      );
      assert(tag >= before, "slots are ordered by tag");
      assert(home <= slot && home > gap, "no gap before an item");
      before = tag;
      const column = region[at]! & columnMax;
      const expiresAt = this.#items.endsAt(item);
      assert((column === 0) === (expiresAt === 0), "what expires is filed");
      if (column === 0) continue;
      const storedUnit = table.bases[row]! + column;
      assert(column === 1 || storedUnit <= dueUnit(expiresAt), "nothing is filed late");
      const due = Math.min(dueUnit(expiresAt), storedUnit);
      assert(table.nextExpiries[row]! <= due, "a segment knows when something may be due");
    }
    assert(gap === slots - 1, "the last slot is empty");
    assert(size === table.sizes[row], "a segment counts its items");
  }

  #slotOf(segment: number, tag: number, item: Handle): number {
    const { table } = this;
    let slot = table.home(segment, tag);
    let region = table.regionOf(segment, slot);
    let at = table.wordOf(segment, slot);
    while (region[at + 1] !== item) {
      assert(region[at + 1] !== none, "the index holds the item");
      at += 2;
      if ((++slot & lastInPage) === 0) {
        region = table.regionOf(segment, slot);
        at = table.wordOf(segment, slot);
      }
    }
    return slot;
  }

  #resize(segment: number, pages: number): void {
    const size = this.table.sizes[this.table.row(segment)]!;
    this.table.copyToScratch(segment, 0);
    this.table.fill(segment, pages, 0, size);
  }

  #encodeExpiry(segment: number, expiresAt: number): number {
    if (expiresAt === 0) return 0;
    const { bases, nextExpiries } = this.table;
    const row = this.table.row(segment);
    const unit = dueUnit(expiresAt);
    if (nextExpiries[row] === neverDue) {
      bases[row] = unit - this.now > unitsAheadMax ? unit - driftMax : this.now;
    }
    nextExpiries[row] = Math.min(nextExpiries[row]!, unit, bases[row]! + columnMax);
    return encodeDueUnit(unit, bases[row]!);
  }

  /** Converts all stored expiries to another base. Out-of-range values are clamped. */
  #rebase(segment: number, base: number): void {
    const { table } = this;
    const row = table.row(segment);
    const delta = base - table.bases[row]!;
    if (delta === 0) return;
    const slots = table.slots(segment);
    for (let slot = 0; slot < slots; slot++) {
      const region = table.regionOf(segment, slot);
      const at = table.wordOf(segment, slot);
      const column = region[at]! & columnMax;
      if (column > 1) region[at] = (region[at]! & ~columnMax) | encodeDueUnit(column, delta);
    }
    table.bases[row] = base;
    if (table.nextExpiries[row] !== neverDue) {
      table.nextExpiries[row] = Math.min(table.nextExpiries[row]!, base + columnMax);
    }
  }

  /** Computes new tags for entries whose segment is now one bit deeper. */
  #retag(segment: number, from: number, to: number): void {
    for (let at = 2 * from; at < 2 * to; at += 2) {
      const item = scratchEntries[at + 1]!;
      const column = scratchEntries[at]! & columnMax;
      const tag = this.table.tagOf(segment, this.#items.computeHash(item));
      let cursor = at;
      // Only entries that had equal tags can be out of order.
      for (; cursor > 2 * from && scratchEntries[cursor - 2]! >>> 16 > tag; cursor -= 2) {
        scratchEntries[cursor] = scratchEntries[cursor - 2]!;
        scratchEntries[cursor + 1] = scratchEntries[cursor - 1]!;
      }
      scratchEntries[cursor] = (tag << 16) | column;
      scratchEntries[cursor + 1] = item;
    }
  }

  /** Moves the last item of `out` to its place among the `sameTag` items before it. */
  #insertSorted(out: Handle[], sameTag: number): void {
    const item = out[out.length - 1]!;
    const hash = this.#items.computeHash(item);
    let at = out.length - 1;
    const min = at - sameTag;
    for (; at > min && this.#items.computeHash(out[at - 1]!) > hash; at--) {
      out[at] = out[at - 1]!;
    }
    out[at] = item;
  }
}
