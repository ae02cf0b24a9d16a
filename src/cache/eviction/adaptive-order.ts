// The default, adaptive eviction policy. It simulates several algorithms, such as LRU and ARC, on
// keys without values (shadow caches). A small cache simulates every key and combines the
// algorithms in an ensemble, weighted by their hits; a larger one uses the algorithm that does best
// on a sample.
// Hot path: bench:hit-ratio.

import { assert } from "../../base/assert.js";
import type { AccessBuffer } from "./access-buffer.js";
import type { PolicyOrder } from "./eviction-order.js";
import type { Handle, ItemAccess } from "./item-access.js";
import type { Rule, Visit } from "./rule.js";
import { RuleTrials } from "./rule-trials.js";
import { SegmentedOrder } from "./segmented-order.js";
import { VotedOrder } from "./voted-order.js";

/** The item limit for the ensemble, since shadow caches have no byte limit before first use. */
const votedMax = 4096;

export class AdaptiveOrder implements PolicyOrder {
  readonly #items: ItemAccess;
  readonly #trials: RuleTrials;
  #order: VotedOrder | SegmentedOrder;
  /** The algorithms for a large cache, indexed like the shadow caches. */
  #rules: readonly Rule[] = [];
  #current = 0;
  /** Whether any item was accessed locally, as opposed to only replicated. */
  #isUsed = false;
  /** Its size in bytes when full. Unknown before the first eviction. */
  #capacity = Number.POSITIVE_INFINITY;

  constructor(items: ItemAccess, trials = new RuleTrials()) {
    this.#items = items;
    this.#trials = trials;
    this.#order = trials.samplesAllKeys ? new VotedOrder(items, trials) : this.#withBestRule();
  }

  get size(): number {
    return this.#order.size;
  }

  get tableBytes(): number {
    return this.#order.tableBytes + this.#trials.tableBytes;
  }

  insert(item: Handle): void {
    this.adopt(item, 1);
  }

  seed(item: Handle, frequency: number): void {
    // Before the first access, the shadow caches cannot determine their sample size.
    if (this.#isUsed) this.#addToTrials(item, frequency);
    this.#order.seed(item, frequency);
    this.#afterInsert();
  }

  adopt(item: Handle, frequency: number): void {
    this.#recordRequest(item);
    this.#order.adopt(item, frequency);
    this.#afterInsert();
    this.#trials.setItemCount(this.size);
  }

  hit(item: Handle): void {
    this.#recordRequest(item);
    this.#order.hit(item);
    this.#selectOrder();
  }

  hitAll(uses: AccessBuffer): void {
    const order = this.#order;
    if (order instanceof VotedOrder) {
      // Apply hits one at a time, since each may change which keys the shadow caches hold.
      uses.each((item) => this.hit(item));
      return;
    }
    const { items, hashes, count } = uses;
    this.#markUsed();
    for (let i = 0; i < count; i++) this.#feedTrials(items[i]!, hashes[i]!);
    order.hitAll(uses);
    this.#selectOrder();
  }

  spare(item: Handle): void {
    if (this.#order instanceof SegmentedOrder) this.#order.spare(item);
  }

  remove(item: Handle, evicted: boolean): void {
    if (evicted) {
      this.#capacity = this.#order.bytes;
    } else {
      const hash = this.#items.keyHash(item);
      if (this.#trials.isSampled(hash)) this.#trials.forgotten(hash);
    }
    this.#order.remove(item, evicted);
  }

  moved(from: Handle, to: Handle): void {
    this.#order.moved(from, to);
  }

  grew(item: Handle, bytes: number): void {
    this.#order.grew(item, bytes);
  }

  visit(visit: Visit): void {
    this.#order.visit(visit);
  }

  hottest(): Handle {
    return this.#order.hottest();
  }

  visitHottest(visit: Visit): void {
    this.#order.visitHottest(visit);
  }

  mostUsed(): readonly number[] {
    return this.#order.mostUsed();
  }

  frequency(item: Handle): number {
    return this.#order.frequency(item);
  }

  checkInvariants(): void {
    this.#order.checkInvariants();
    this.#trials.checkInvariants();
    const order = this.#order;
    if (order instanceof VotedOrder) return;
    assert(order.rule === this.#rules[this.#current], "the current rule governs");
  }

  /** Simulates a request for an item in the shadow caches. */
  #recordRequest(item: Handle): void {
    this.#markUsed();
    this.#feedTrials(item, this.#items.keyHash(item));
  }

  #feedTrials(item: Handle, hash: number): void {
    if (!this.#trials.isSampled(hash)) return;
    this.#trials.requested(hash, this.#items.bytes(item), this.#capacity);
  }

  #afterInsert(): void {
    if (this.#order.bytes > this.#capacity) this.#capacity = this.#order.bytes;
    this.#selectOrder();
  }

  #markUsed(): void {
    if (this.#isUsed) return;
    this.#isUsed = true;
    this.#addAllToTrials();
  }

  /** Items that were copied, or ranked by another policy, are unknown to the shadow caches. */
  #addAllToTrials(): void {
    if (this.size === 0 || this.size > votedMax) return;
    // First adjust the size of the frequency counters.
    this.#trials.setItemCount(this.size);
    this.#order.visitHottest((item) => {
      this.#addToTrials(item, this.#order.frequency(item));
      return true;
    });
    if (this.#order instanceof VotedOrder) this.#order.recount();
  }

  #addToTrials(item: Handle, frequency: number): void {
    const hash = this.#items.keyHash(item);
    if (!this.#trials.isSampled(hash)) return;
    this.#trials.addExisting(hash, this.#items.bytes(item), frequency);
  }

  /** Switches between the ensemble and a single algorithm, or to the best algorithm. */
  #selectOrder(): void {
    const trials = this.#trials;
    const order = this.#order;
    const isVoted = order instanceof VotedOrder;
    // A switch visits all items, so use hysteresis.
    const votes = trials.samplesAllKeys && this.size <= (isVoted ? votedMax : votedMax / 2);
    if (votes !== isVoted) {
      this.#replace(votes);
    } else if (!isVoted && this.#current !== trials.best) {
      this.#current = trials.best;
      order.setRule(this.#rules[this.#current]!);
    }
  }

  /** Moves all items into a new ensemble or single-algorithm order. */
  #replace(votes: boolean): void {
    const old = this.#order;
    const items: [Handle, number][] = [];
    old.visitHottest((item) => items.push([item, old.frequency(item)]) > 0);
    const order = votes ? new VotedOrder(this.#items, this.#trials) : this.#withBestRule();
    if (order instanceof SegmentedOrder) order.expect(items.length);
    for (const [item, frequency] of items) order.seed(item, frequency);
    this.#order = order;
    if (votes) this.#addAllToTrials();
  }

  #withBestRule(): SegmentedOrder {
    this.#current = this.#trials.best;
    return new SegmentedOrder(this.#items, { ghosts: true, sketch: true }, (context) => {
      this.#rules = this.#trials.rulesFor(context);
      return this.#rules[this.#current]!;
    });
  }
}
