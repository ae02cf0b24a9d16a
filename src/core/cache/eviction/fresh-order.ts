// The default eviction policy: a FIFO queue of recent writes in front of the adaptive order. The
// best algorithm for a workload may evict an unread item at once, which would lose one-time codes
// and new sessions before their first read. Hot path: `npm run bench -- hit-ratio`.

import { assert } from "../../../base/assert.js";
import type { AccessBuffer } from "./access-buffer.js";
import { AdaptiveOrder } from "./adaptive-order.js";
import { movesPerCall, type Visit } from "./algorithm.js";
import { ensembleMarks } from "./ensemble-order.js";
import type { PolicyOrder } from "./eviction-order.js";
import { HandleList } from "./handle-list.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";
import type { ShadowCaches } from "./shadow-caches.js";

/** An item stays in the queue until this fraction of the namespace has been added after it. */
const freshShare = 0.04;
/** The limit on overwritten items in the queue, which could otherwise displace all that is read. */
const requeuedShare = 1 / 16;
/** An item with this many uses is established, so an overwrite is only another use. */
const establishedUses = 2;

/** A queued item's mark is this base plus its uses and flags. */
const queuedMark = ensembleMarks;
const usesMask = 0b111;
/** The item is not new, so it does not count as turnover. */
const requeuedBit = 0b1000;
/** The item was overwritten while queued. Moving it then would shorten the others' stay. */
const overwrittenBit = 0b1_0000;

export class FreshOrder implements PolicyOrder {
  readonly #items: ItemAccess;
  readonly #queue: HandleList;
  readonly #rest: AdaptiveOrder;
  #requeuedBytes = 0;
  /** The namespace's bytes in other orders of this node, as of the last insertion. */
  #otherBytes = 0;
  /** The unevictable items that selections have skipped since the last eviction. */
  #skips = 0;

  constructor(items: ItemAccess, shadows?: ShadowCaches) {
    this.#items = items;
    this.#queue = new HandleList(items);
    this.#rest = new AdaptiveOrder(items, shadows);
  }

  get size(): number {
    return this.#queue.size + this.#rest.size;
  }

  get tableBytes(): number {
    return this.#rest.tableBytes;
  }

  insert(item: Handle, namespaceBytes = 0): void {
    this.#enqueue(item, 0);
    this.#otherBytes = Math.max(0, namespaceBytes - this.#queue.bytes - this.#rest.bytes);
    this.#releaseOldest();
  }

  seed(item: Handle, frequency: number): void {
    this.#rest.seed(item, frequency);
  }

  adopt(item: Handle, frequency: number): void {
    this.#rest.adopt(item, frequency);
  }

  hit(item: Handle): void {
    if (this.#isQueued(item)) this.#countUse(item);
    else this.#rest.hit(item);
  }

  hitAll(accesses: AccessBuffer): void {
    const { items, hashes, count } = accesses;
    accesses.count = 0;
    for (let i = 0; i < count; i++) {
      if (this.#isQueued(items[i]!)) this.#countUse(items[i]!);
      else accesses.record(items[i]!, hashes[i]!);
    }
    this.#rest.hitAll(accesses);
  }

  miss(hash: number): void {
    this.#rest.miss(hash);
  }

  onOverwritten(item: Handle): void {
    if (this.#isQueued(item)) {
      this.#items.setMark(item, this.#items.mark(item) | overwrittenBit);
    } else if (this.#rest.uses(item) < establishedUses && this.#mayRequeue()) {
      const uses = this.#rest.uses(item);
      this.#rest.remove(item, false);
      this.#enqueue(item, requeuedBit | uses);
    }
  }

  promote(item: Handle): void {
    if (!this.#isQueued(item)) this.#rest.promote(item);
    // The only evictable items may be queued, beyond the reach of a bounded search.
    if (++this.#skips > this.#rest.size && this.#queue.size > 0) this.#release(this.#queue.coldest);
  }

  remove(item: Handle, evicted: boolean): void {
    if (evicted) this.#skips = 0;
    if (this.#isQueued(item)) this.#dequeue(item);
    else this.#rest.remove(item, evicted);
  }

  onMoved(from: Handle, to: Handle): void {
    if (this.#isQueued(to)) this.#queue.onMoved(to);
    else this.#rest.onMoved(from, to);
  }

  onResized(item: Handle, bytes: number): void {
    if (this.#isQueued(item)) {
      this.#queue.onResized(bytes);
      if (this.#isRequeued(item)) this.#requeuedBytes += bytes;
    } else this.#rest.onResized(item, bytes);
  }

  visit(visit: Visit): void {
    let shouldContinue = true;
    this.#rest.visit((item) => {
      shouldContinue = visit(item);
      return shouldContinue;
    });
    let item = this.#queue.coldest;
    while (shouldContinue && item !== none && visit(item)) item = this.#items.hotter(item);
  }

  hottest(): Handle {
    return this.#queue.hottest || this.#rest.hottest();
  }

  /** Queued items come last, since most of them have never been read. */
  visitHottest(visit: Visit): void {
    let shouldContinue = true;
    this.#rest.visitHottest((item) => {
      shouldContinue = visit(item);
      return shouldContinue;
    });
    if (shouldContinue) this.#queue.visitHottest(visit);
  }

  uses(item: Handle): number {
    return this.#isQueued(item) ? this.#items.mark(item) & usesMask : this.#rest.uses(item);
  }

  frequency(item: Handle): number {
    return this.#isQueued(item) ? 1 + this.uses(item) : this.#rest.frequency(item);
  }

  checkInvariants(): void {
    this.#rest.checkInvariants();
    let requeued = 0;
    this.#queue.checkInvariants((item) => {
      assert(this.#isQueued(item), "a queued item is marked as such");
      if (this.#isRequeued(item)) requeued += this.#items.bytes(item);
    });
    assert(requeued === this.#requeuedBytes, "the queue counts its overwritten items");
  }

  #releaseOldest(): void {
    const queue = this.#queue;
    // ⚑ fresh-write-stays
    const turnover = freshShare * this.#namespaceBytes();
    for (let moves = 0; moves < movesPerCall && queue.size > 0; moves++) {
      const item = queue.coldest;
      const ownBytes = this.#isRequeued(item) ? 0 : this.#items.bytes(item);
      if (queue.bytes - this.#requeuedBytes - ownBytes < turnover) return;
      const mark = this.#items.mark(item);
      const uses = mark & usesMask;
      if ((mark & overwrittenBit) !== 0 && uses < usesMask && this.#mayRequeue()) {
        this.#dequeue(item);
        this.#enqueue(item, requeuedBit | uses);
      } else this.#release(item);
    }
  }

  /** Passes an item on to the adaptive order, with the uses that it has had meanwhile. */
  #release(item: Handle): void {
    const uses = this.#items.mark(item) & usesMask;
    this.#dequeue(item);
    this.#rest.insert(item);
    for (let use = 0; use < uses; use++) this.#rest.hit(item);
  }

  #countUse(item: Handle): void {
    const mark = this.#items.mark(item);
    if ((mark & usesMask) < usesMask) this.#items.setMark(item, mark + 1);
  }

  #enqueue(item: Handle, state: number): void {
    this.#items.setMark(item, queuedMark | state);
    this.#queue.addHottest(item);
    if (this.#isRequeued(item)) this.#requeuedBytes += this.#items.bytes(item);
  }

  #dequeue(item: Handle): void {
    this.#queue.remove(item);
    if (this.#isRequeued(item)) this.#requeuedBytes -= this.#items.bytes(item);
  }

  #namespaceBytes(): number {
    return this.#queue.bytes + this.#rest.bytes + this.#otherBytes;
  }

  #mayRequeue(): boolean {
    return this.#requeuedBytes < requeuedShare * this.#namespaceBytes();
  }

  #isQueued(item: Handle): boolean {
    return this.#items.mark(item) >= queuedMark;
  }

  #isRequeued(item: Handle): boolean {
    return (this.#items.mark(item) & requeuedBit) !== 0;
  }
}
