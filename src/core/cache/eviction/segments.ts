// The three item lists that the eviction algorithms LRU, S3-FIFO, ARC and W-TinyLFU share, so that
// one algorithm can replace another without touching any item.
// Hot path: `npm run bench -- hit-ratio`.

import { assert } from "../../../base/assert.js";
import { HandleList } from "./handle-list.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";

/** The three lists: new items, admitted items, and protected items. */
export const young = 0;
export const main = 1;
export const retained = 2;
export type SegmentId = typeof young | typeof main | typeof retained;

const segmentMask = 0b11;
const usesShift = 2;
/** The highest count of uses since an item was placed. */
export const usesMax = 3;

/** The items of one order in three lists. A mark has 2 bits for the list and 2 bits for uses. */
export class OrderSegments {
  readonly items: ItemAccess;
  young: HandleList;
  main: HandleList;
  retained: HandleList;
  /** The segment for each list number in a mark, and the number for each segment. */
  #segments: readonly SegmentId[] = [young, main, retained];
  #listNumbers: readonly SegmentId[] = [young, main, retained];

  constructor(items: ItemAccess) {
    this.items = items;
    this.young = new HandleList(items);
    this.main = new HandleList(items);
    this.retained = new HandleList(items);
  }

  get size(): number {
    return this.young.size + this.main.size + this.retained.size;
  }

  get bytes(): number {
    return this.young.bytes + this.main.bytes + this.retained.bytes;
  }

  segmentOf(item: Handle): SegmentId {
    return this.#segments[this.items.mark(item) & segmentMask]!;
  }

  /** Changes which lists are `young`, `main` and `retained`. */
  swapLists(...from: readonly [SegmentId, SegmentId, SegmentId]): void {
    const [first, second, third] = from;
    const names = this.#listNumbers;
    this.#listNumbers = from.map((segment) => names[segment]!);
    this.#segments = [0, 1, 2].map(
      (name) => this.#listNumbers.indexOf(name as SegmentId) as SegmentId,
    );
    [this.young, this.main, this.retained] = [
      this.list(first),
      this.list(second),
      this.list(third),
    ];
  }

  /** Requests of an item since it was placed, 0 to {@link usesMax}. */
  uses(item: Handle): number {
    return this.items.mark(item) >>> usesShift;
  }

  recordUse(item: Handle): void {
    const mark = this.items.mark(item);
    if (mark >>> usesShift < usesMax) this.items.setMark(item, mark + (1 << usesShift));
  }

  list(segment: SegmentId): HandleList {
    return segment === young ? this.young : segment === main ? this.main : this.retained;
  }

  /** Adds an item at the hot end of a list. */
  place(item: Handle, segment: SegmentId, uses: number): void {
    this.#setMark(item, segment, uses);
    this.list(segment).addHottest(item);
  }

  /** Adds an item at the cold end of a list. */
  placeColdest(item: Handle, segment: SegmentId, uses: number): void {
    this.#setMark(item, segment, uses);
    this.list(segment).addColdest(item);
  }

  /** Moves an item to the hot end of a list. */
  move(item: Handle, segment: SegmentId, uses: number): void {
    const from = this.segmentOf(item);
    if (from === segment) {
      this.#setMark(item, segment, uses);
      this.list(segment).moveToHottest(item);
    } else {
      this.list(from).remove(item);
      this.place(item, segment, uses);
    }
  }

  remove(item: Handle): void {
    this.list(this.segmentOf(item)).remove(item);
  }

  /** The hottest item of the first non-empty list. */
  hottest(first: SegmentId, second: SegmentId, third: SegmentId): Handle {
    return this.list(first).hottest || this.list(second).hottest || this.list(third).hottest;
  }

  /** The first item outside `young`, starting with this list. */
  firstOld(first: typeof main | typeof retained): Handle {
    const { main: one, retained: other } = this;
    if (first === main) return one.coldest === none ? other.coldest : one.coldest;
    return other.coldest === none ? one.coldest : other.coldest;
  }

  /** The next item outside `young`, in the same order. */
  nextOld(item: Handle, first: typeof main | typeof retained): Handle {
    const next = this.items.hotter(item);
    if (next !== none || this.segmentOf(item) !== first) return next;
    return first === main ? this.retained.coldest : this.main.coldest;
  }

  /** @throws {AssertionError} when links, counts or marks are wrong */
  checkInvariants(): void {
    for (const segment of [young, main, retained] as const) {
      this.list(segment).checkInvariants((item) => {
        assert(this.segmentOf(item) === segment, "an item's mark names its list");
        assert(this.items.mark(item) < 16, "an item's mark is 4 bits");
      });
    }
  }

  #setMark(item: Handle, segment: SegmentId, uses: number): void {
    this.items.setMark(item, this.#listNumbers[segment]! | (uses << usesShift));
  }
}
