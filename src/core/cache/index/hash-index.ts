// The hash table that maps one shard's keys to items. Its directory points to segments that grow,
// split and merge one at a time, so no call takes long, however many items there are. No segment
// has items of two shards, so scanning or dropping a shard touches only its own. Source: Fagin et
// al., "Extendible Hashing" (1979). Hot path: `npm run bench -- engine`.

import { assert } from "../../../base/assert.js";
import { type Handle, none } from "../eviction/item-access.js";
import { dueUnit, dueUnitMs, neverDue } from "./expiry-hints.js";
import type { IndexedItems } from "./indexed-items.js";
import type { SegmentTable } from "./segment-table.js";
import { IndexSegments } from "./segments.js";
import { pageSlots } from "./slot-pages.js";

const hashSpace = 2 ** 32;
/** Two adjacent segments merge when they have this many items together. */
const mergedSize = 640;
/** How many bits deeper the directory may be than for equally filled segments. */
const unevenBits = 4;
const bitsMax = 28;
/** A run of this many inserts in hash order indicates a bulk load, and predicts its density. */
const runMin = 128;
/** The maximum depth to preallocate for expected items, enough for about 20 million. */
const expectedBitsMax = 14;
/** The maximum number of slots that one search for expired items examines. */
const expiryScanSlots = 8192;

/**
 * The number of hashes in a segment of this depth. Exponentiation would take as long as a look-up.
 */
function widthAt(depth: number): number {
  return hashSpace / (1 << depth);
}

/** An ascending run of inserts: its length, and its first and last hash, halved. */
type InsertRun = { length: number; from: number; to: number };

const emptyRun = (): InsertRun => ({ length: 0, from: 0, to: 0 });

/** Finds items by the hash of their keys. Several items may share a hash. */
export class HashIndex {
  readonly #items: IndexedItems;
  readonly #table: SegmentTable;
  readonly #segments: IndexSegments;
  #segmentCount = 1;
  /** Segments by the first `#bits` bits of a hash. Shallower ones appear several times. */
  #directory = new Uint32Array(2);
  #bits = 1;
  /** The number of segments of each depth. */
  readonly #depths = new Uint32Array(bitsMax + 1);
  #size = 0;
  /** Where `next` continues: the slot, and the hash as a signed integer. */
  #slot = 0;
  #seekHash = 0;
  /** A lower bound on the time unit of the next expiry. */
  #nextExpiry = neverDue;
  /** The hash where the search for expired items continues. */
  #expiryCursor = 0;
  readonly #matches: Handle[] = [];
  /** The current runs. They are separate, so that writes during a catch-up do not end its run. */
  #writtenRun = emptyRun();
  #copiedRun = emptyRun();
  /** The number of items inserted in long runs. The rest are spread evenly over all hashes. */
  #inRuns = 0;

  constructor(items: IndexedItems, table: SegmentTable) {
    this.#items = items;
    this.#table = table;
    this.#segments = new IndexSegments(items, table);
    this.#reset();
  }

  get size(): number {
    return this.#size;
  }

  /**
   * Returns the first candidate for this hash, usually the only one, or `none`. {@link
   * HashIndex.next} returns the others.
   */
  seek(hash: number): Handle {
    const table = this.#table;
    const segment = this.#segmentOf(hash);
    const tag = table.tagOf(segment, hash);
    this.#seekHash = hash | 0;
    return this.#match(segment, tag, table.home(segment, tag));
  }

  /** The next item after the one that `seek` or `next` found. Nothing may change in between. */
  next(): Handle {
    const segment = this.#segmentOf(this.#seekHash);
    const tag = this.#table.tagOf(segment, this.#seekHash);
    return this.#match(segment, tag, this.#slot + 1);
  }

  /**
   * Adds an item that is not in the index. `expiresAt` is shard time in ms, 0 means never.
   * @param isCopied whether the item comes from a scan of another index
   */
  add(hash: number, item: Handle, expiresAt: number, isCopied = false): void {
    if (this.#size === 0) this.#directory.fill(this.#segments.create(0));
    this.#recordOrder(isCopied ? this.#copiedRun : this.#writtenRun, hash);
    let segment = this.#segmentOf(hash);
    while (this.#segments.isFull(segment) && this.#split(segment, hash)) {
      segment = this.#segmentOf(hash);
    }
    const table = this.#table;
    this.#segments.add(segment, table.tagOf(segment, hash), item, expiresAt);
    this.#nextExpiry = Math.min(this.#nextExpiry, table.nextExpiries[table.row(segment)]!);
    this.#size++;
  }

  /** Removes an item that is in the index. */
  remove(hash: number, item: Handle): void {
    const table = this.#table;
    const segment = this.#segmentOf(hash);
    this.#segments.remove(segment, table.tagOf(segment, hash), item);
    if (--this.#size === 0) this.#releaseSegments();
    else if (table.sizes[table.row(segment)]! < mergedSize / 2) this.#merge(segment, hash);
  }

  /** Updates the index after an item has moved in memory. */
  onMoved(hash: number, from: Handle, to: Handle): void {
    const segment = this.#segmentOf(hash);
    this.#segments.replace(segment, this.#table.tagOf(segment, hash), from, to);
  }

  /** Updates an item's expiry: shard time in ms, or 0 for never. */
  setExpiry(hash: number, item: Handle, expiresAt: number): void {
    const table = this.#table;
    const segment = this.#segmentOf(hash);
    this.#segments.setExpiry(segment, table.tagOf(segment, hash), item, expiresAt);
    this.#nextExpiry = Math.min(this.#nextExpiry, table.nextExpiries[table.row(segment)]!);
  }

  /**
   * One step of a scan over all items. Clears `out` and fills it with the items from hash `from`
   * on, in ascending order, about `max` of them, or some 1,500 at most. Never splits a hash.
   * Returns the hash to continue from, or 2³² at the end. An item that exists during the whole scan
   * is seen exactly once, whatever changes between the steps.
   */
  range(from: number, out: Handle[], max = Number.POSITIVE_INFINITY): number {
    out.length = 0;
    if (from >= hashSpace) return hashSpace;
    const segment = this.#segmentOf(from);
    const tag = this.#segments.collect(segment, from, out, max);
    return tag < 0 ? this.#rangeEnd(segment, from) : this.#hashOf(segment, from, tag);
  }

  /** Whether some item has expired by `now`. May notice an expiry about a second late. */
  hasDue(now: number): boolean {
    const unit = Math.floor(now / dueUnitMs);
    this.#segments.now = unit;
    if (unit < this.#nextExpiry) return false;
    this.#findExpired(now, unit, 1, expiryScanSlots);
    const item = this.#matches[0];
    if (item === undefined) return false;
    // Start the next search for expired items at this item.
    this.#expiryCursor = this.#items.computeHash(item);
    return true;
  }

  /**
   * Visits up to `max` items with expiresAt ≤ now, looking at about `slotsMax` slots. The next call
   * continues there. `visit` may remove the item; otherwise it is visited again. Returns the number
   * of visited items.
   */
  visitDue(
    now: number,
    limits: { readonly max: number; readonly slotsMax: number },
    visit: (item: Handle) => void,
  ): number {
    const unit = dueUnit(now);
    this.#segments.now = unit;
    if (unit < this.#nextExpiry || limits.max <= 0) return 0;
    this.#findExpired(now, unit, limits.max, limits.slotsMax);
    for (const item of this.#matches) visit(item);
    return this.#matches.length;
  }

  /**
   * One step of emptying an index that is no longer used: fills `out` with the items of the segment
   * that begins at `from`, and frees the segment. Returns the start of the next segment, or 2³².
   */
  drop(from: number, out: Handle[]): number {
    const segment = this.#segmentOf(from);
    const to = this.range(from, out);
    if (segment !== this.#table.empty) this.#table.delete(segment);
    return to;
  }

  #releaseSegments(): void {
    for (let from = 0; from < hashSpace; ) {
      const segment = this.#segmentOf(from);
      from = this.#rangeEnd(segment, from);
      this.#table.delete(segment);
    }
    this.#reset();
  }

  #reset(): void {
    if (this.#bits > 1) this.#directory = new Uint32Array(2);
    this.#directory.fill(this.#table.empty);
    this.#bits = 1;
    this.#segmentCount = 1;
    this.#depths.fill(0);
    this.#depths[0] = 1;
    this.#writtenRun = emptyRun();
    this.#copiedRun = emptyRun();
    this.#inRuns = 0;
    this.#nextExpiry = neverDue;
    this.#expiryCursor = 0;
  }

  /** @throws {AssertionError} when an item would not be found, or a count is wrong */
  checkInvariants(): void {
    const table = this.#table;
    let size = 0;
    let segments = 0;
    for (let from = 0; from < hashSpace; ) {
      const segment = this.#segmentOf(from);
      this.#segments.checkInvariants(segment);
      const row = table.row(segment);
      assert(
        this.#nextExpiry <= table.nextExpiries[row]!,
        "the index knows when something may be due",
      );
      const end = this.#rangeEnd(segment, from);
      const width = widthAt(table.depth(segment));
      assert(end - from === width, "a segment begins where its range does");
      assert(this.#segmentOf(end - 1) === segment, "a segment has its whole range");
      size += table.sizes[row]!;
      segments++;
      from = end;
    }
    assert(size === this.#size, () => `the index counts ${this.#size} items and holds ${size}`);
    assert(segments === this.#segmentCount, "every segment is in the directory");
  }

  #segmentOf(hash: number): number {
    return this.#directory[hash >>> (32 - this.#bits)]!;
  }

  /**
   * A replica is filled in hash order, so its items would cluster at one end of a segment and each
   * insert would probe past all earlier ones. Segments are therefore created at their final depth.
   */
  #recordOrder(run: InsertRun, hash: number): void {
    const half = hash >>> 1;
    if (half <= run.to) {
      run.length = 0;
      run.from = half;
    }
    run.to = half;
    if (++run.length < runMin) return;
    this.#inRuns += run.length === runMin ? runMin : 1;
    const spread = Math.max(0, this.#size - this.#inRuns);
    const expected = spread + (run.length * (hashSpace / 2)) / (half - run.from + 1);
    for (let segment = this.#segmentOf(hash); ; segment = this.#segmentOf(hash)) {
      const depth = this.#table.depth(segment);
      if (this.#segments.reserve(segment, expected / (1 << depth))) return;
      if (depth >= expectedBitsMax) return;
      this.#halve(segment, hash);
    }
  }

  #match(segment: number, tag: number, from: number): Handle {
    const table = this.#table;
    for (let slot = from; ; ) {
      const region = table.regionOf(segment, slot);
      let at = table.wordOf(segment, slot);
      do {
        const item = region[at + 1]!;
        if (item === none) return none;
        const slotTag = region[at]! >>> 16;
        if (slotTag >= tag) {
          this.#slot = slot;
          return slotTag === tag ? item : none;
        }
        at += 2;
        slot++;
      } while ((slot & (pageSlots - 1)) !== 0);
    }
  }

  /** Visits each segment at most once, and fills `#matches` with up to `max` expired items. */
  #findExpired(now: number, unit: number, max: number, slotsMax: number): void {
    const table = this.#table;
    const matches = this.#matches;
    matches.length = 0;
    let slots = slotsMax;
    let due = neverDue;
    let from = this.#expiryCursor;
    // If the search started mid-segment, that segment is revisited at the end.
    for (
      let i = 0;
      i < this.#segmentCount || (i === this.#segmentCount && matches.length === 0);
      i++
    ) {
      const segment = this.#segmentOf(from);
      const row = table.row(segment);
      const end = this.#rangeEnd(segment, from);
      if (table.nextExpiries[row]! <= unit) {
        if (slots <= 0) {
          this.#expiryCursor = from;
          return;
        }
        slots -= table.slots(segment);
        const first = table.tagOf(segment, from);
        const tag = this.#segments.collectDue(segment, now, first, matches, max);
        if (matches.length >= max) {
          this.#expiryCursor = (tag < 0 ? end : this.#hashOf(segment, from, tag)) % hashSpace;
          return;
        }
      }
      due = Math.min(due, table.nextExpiries[row]!);
      from = end % hashSpace;
    }
    this.#expiryCursor = from;
    this.#nextExpiry = due;
  }

  /** Splits a segment, unless the directory would become too large for so few segments. */
  #split(segment: number, hash: number): boolean {
    const table = this.#table;
    const depth = table.depth(segment);
    const max = 32 - Math.clz32(this.#segmentCount) + unevenBits;
    if (depth >= Math.min(max, bitsMax)) return false;
    this.#halve(segment, hash);
    return true;
  }

  #halve(segment: number, hash: number): void {
    const depth = this.#table.depth(segment);
    if (depth === this.#bits) {
      const old = this.#directory;
      this.#directory = new Uint32Array(2 * old.length).map((_, i) => old[i >>> 1]!);
      this.#bits++;
    }
    const end = this.#rangeEnd(segment, hash);
    const right = this.#segments.split(segment);
    this.#segmentCount++;
    this.#depths[depth]!--;
    this.#depths[depth + 1]! += 2;
    this.#put(right, end - widthAt(depth + 1));
  }

  /** Merges a segment with its neighbour if both are small. */
  #merge(segment: number, hash: number): void {
    const table = this.#table;
    const depth = table.depth(segment);
    if (depth === 0) return;
    const width = widthAt(depth);
    const from = this.#rangeEnd(segment, hash) - width;
    const isLeft = (from / width) % 2 === 0;
    const other = this.#segmentOf(isLeft ? from + width : from - width);
    const size = table.sizes[table.row(segment)]! + table.sizes[table.row(other)]!;
    if (table.depth(other) !== depth || size > mergedSize) return;
    const left = isLeft ? segment : other;
    this.#segments.merge(left, isLeft ? other : segment);
    this.#segmentCount--;
    this.#depths[depth]! -= 2;
    this.#depths[depth - 1]!++;
    this.#put(left, isLeft ? from : from - width);
    while (this.#bits > 1 && this.#depths[this.#bits] === 0) {
      this.#directory = this.#directory.filter((_, i) => i % 2 === 0);
      this.#bits--;
    }
  }

  /** Enters a segment whose range begins at `from` into the directory. */
  #put(segment: number, from: number): void {
    const first = from >>> (32 - this.#bits);
    const entries = 2 ** (this.#bits - this.#table.depth(segment));
    this.#directory.fill(segment, first, first + entries);
  }

  /** The first hash with a tag, in the segment that contains `hash`. */
  #hashOf(segment: number, hash: number, tag: number): number {
    const width = widthAt(this.#table.depth(segment));
    return Math.floor(hash / width) * width + Math.ceil((tag * width) / 0x1_0000);
  }

  /** The first hash after the range of the segment that contains `hash`. */
  #rangeEnd(segment: number, hash: number): number {
    const width = widthAt(this.#table.depth(segment));
    return (Math.floor(hash / width) + 1) * width;
  }
}
