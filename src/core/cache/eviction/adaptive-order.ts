// The core of the default eviction policy. It simulates several algorithms, such as LRU and ARC, on
// keys without values (shadow caches). A small cache simulates every key and combines the
// algorithms in an ensemble, weighted by their hits; a larger one uses the algorithm that does best
// on a sample.
//
// No single algorithm suits every workload: LRU follows a changing working set, but a scan empties
// it, whereas those that count uses resist scans and adapt slowly. Operators rarely know which they
// need, and the answer changes. So the cache measures the hits that each algorithm would have had.
// Hot path: `npm run bench -- hit-ratio`.

import { assert } from "../../../base/assert.js";
import type { AccessBuffer } from "./access-buffer.js";
import type { EvictionAlgorithm, Visit } from "./algorithm.js";
import { EnsembleOrder } from "./ensemble-order.js";
import type { PolicyOrder } from "./eviction-order.js";
import type { Handle, ItemAccess } from "./item-access.js";
import { SegmentedOrder } from "./segmented-order.js";
import { ShadowCaches } from "./shadow-caches.js";

/** The item limit for the ensemble, since shadow caches have no byte limit before first use. */
const ensembleItemsMax = 4096;

export class AdaptiveOrder implements PolicyOrder {
  readonly #items: ItemAccess;
  readonly #shadows: ShadowCaches;
  #order: EnsembleOrder | SegmentedOrder;
  /** The algorithms for a large cache, indexed like the shadow caches. */
  #algorithms: readonly EvictionAlgorithm[] = [];
  #current = 0;
  /** Whether any item was accessed locally, as opposed to only replicated. */
  #isAccessed = false;
  /** Its size in bytes when full. Unknown before the first eviction. */
  #capacity = Number.POSITIVE_INFINITY;

  constructor(items: ItemAccess, shadows = new ShadowCaches()) {
    this.#items = items;
    this.#shadows = shadows;
    this.#order = shadows.samplesAllKeys
      ? new EnsembleOrder(items, shadows)
      : this.#createBestOrder();
  }

  get size(): number {
    return this.#order.size;
  }

  get bytes(): number {
    return this.#order.bytes;
  }

  get tableBytes(): number {
    return this.#order.tableBytes + this.#shadows.tableBytes;
  }

  insert(item: Handle): void {
    this.adopt(item, 1);
  }

  seed(item: Handle, frequency: number): void {
    // Before the first access, the shadow caches cannot determine their sample size.
    if (this.#isAccessed) this.#seedShadows(item, frequency);
    this.#order.seed(item, frequency);
    this.#afterInsert();
  }

  adopt(item: Handle, frequency: number): void {
    this.#recordRequest(item);
    this.#order.adopt(item, frequency);
    this.#afterInsert();
    this.#shadows.setItemCount(this.size);
  }

  hit(item: Handle): void {
    this.#recordRequest(item);
    this.#order.hit(item);
    this.#selectOrder();
  }

  hitAll(accesses: AccessBuffer): void {
    const order = this.#order;
    if (order instanceof EnsembleOrder) {
      // Apply hits one at a time, since each may change which keys the shadow caches hold.
      accesses.visitAll((item) => this.hit(item));
      return;
    }
    const { items, hashes, count } = accesses;
    this.#markAccessed();
    for (let i = 0; i < count; i++) this.#simulateRequest(items[i]!, hashes[i]!);
    order.hitAll(accesses);
    this.#selectOrder();
  }

  miss(hash: number): void {
    if (!this.#shadows.isSampled(hash)) return;
    this.#shadows.recordMiss(hash);
    this.#selectOrder();
  }

  uses(item: Handle): number {
    return this.#order.uses(item);
  }

  promote(item: Handle): void {
    if (this.#order instanceof SegmentedOrder) this.#order.promote(item);
  }

  remove(item: Handle, evicted: boolean): void {
    if (evicted) {
      this.#capacity = this.#order.bytes;
    } else {
      const hash = this.#items.keyHash(item);
      if (this.#shadows.isSampled(hash)) this.#shadows.recordRemoval(hash);
    }
    this.#order.remove(item, evicted);
  }

  onMoved(from: Handle, to: Handle): void {
    this.#order.onMoved(from, to);
  }

  onResized(item: Handle, bytes: number): void {
    this.#order.onResized(item, bytes);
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

  frequency(item: Handle): number {
    return this.#order.frequency(item);
  }

  checkInvariants(): void {
    this.#order.checkInvariants();
    this.#shadows.checkInvariants();
    const order = this.#order;
    if (order instanceof EnsembleOrder) return;
    assert(order.algorithm === this.#algorithms[this.#current], "the selected algorithm is in use");
  }

  /** Simulates a request for an item in the shadow caches. */
  #recordRequest(item: Handle): void {
    this.#markAccessed();
    this.#simulateRequest(item, this.#items.keyHash(item));
  }

  #simulateRequest(item: Handle, hash: number): void {
    if (!this.#shadows.isSampled(hash)) return;
    this.#shadows.recordRequest(hash, this.#items.bytes(item), this.#capacity);
  }

  #afterInsert(): void {
    if (this.#order.bytes > this.#capacity) this.#capacity = this.#order.bytes;
    this.#selectOrder();
  }

  #markAccessed(): void {
    if (this.#isAccessed) return;
    this.#isAccessed = true;
    this.#seedAllShadows();
  }

  /** Items that were copied, or ranked by another policy, are unknown to the shadow caches. */
  #seedAllShadows(): void {
    if (this.size === 0 || this.size > ensembleItemsMax) return;
    // First adjust the size of the frequency counters.
    this.#shadows.setItemCount(this.size);
    this.#order.visitHottest((item) => {
      this.#seedShadows(item, this.#order.frequency(item));
      return true;
    });
    if (this.#order instanceof EnsembleOrder) this.#order.recount();
  }

  #seedShadows(item: Handle, frequency: number): void {
    const hash = this.#items.keyHash(item);
    if (!this.#shadows.isSampled(hash)) return;
    this.#shadows.addExisting(hash, this.#items.bytes(item), frequency);
  }

  /** Switches between the ensemble and a single algorithm, or to the best algorithm. */
  #selectOrder(): void {
    const shadows = this.#shadows;
    const order = this.#order;
    const isEnsemble = order instanceof EnsembleOrder;
    // A switch visits all items, so use hysteresis.
    const useEnsemble =
      shadows.samplesAllKeys && this.size <= (isEnsemble ? ensembleItemsMax : ensembleItemsMax / 2);
    if (useEnsemble !== isEnsemble) {
      this.#rebuildOrder(useEnsemble);
    } else if (!isEnsemble && this.#current !== shadows.best) {
      this.#current = shadows.best;
      order.setAlgorithm(this.#algorithms[this.#current]!);
    }
  }

  /** Moves all items into a new ensemble or single-algorithm order. */
  #rebuildOrder(useEnsemble: boolean): void {
    const old = this.#order;
    const items: [Handle, number][] = [];
    old.visitHottest((item) => items.push([item, old.frequency(item)]) > 0);
    const order = useEnsemble
      ? new EnsembleOrder(this.#items, this.#shadows)
      : this.#createBestOrder();
    if (order instanceof SegmentedOrder) order.reserve(items.length);
    for (const [item, frequency] of items) order.seed(item, frequency);
    this.#order = order;
    if (useEnsemble) this.#seedAllShadows();
  }

  #createBestOrder(): SegmentedOrder {
    this.#current = this.#shadows.best;
    return new SegmentedOrder(this.#items, { ghosts: true, sketch: true }, (context) => {
      this.#algorithms = this.#shadows.createAlgorithms(context);
      return this.#algorithms[this.#current]!;
    });
  }
}
