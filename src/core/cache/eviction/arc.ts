// The ARC eviction algorithm: one list for items requested once and one for items requested more
// often. Their sizes adapt to hits on their recently evicted keys (ghosts). Source: Megiddo, Modha,
// "ARC: A Self-Tuning, Low Overhead Replacement Cache" (FAST 2003).
// Hot path: `npm run bench -- hit-ratio`.

import type { EvictionAlgorithm, Visit } from "./algorithm.js";
import type { GhostTable } from "./ghost-table.js";
import { type Handle, none } from "./item-access.js";
import { LruAlgorithm } from "./lru.js";
import { main, type OrderSegments, retained, type SegmentId, young } from "./segments.js";
import { TinyLfuAlgorithm } from "./tinylfu.js";

/** The list that exceeds its share evicts its least recently used item. */
export class ArcAlgorithm implements EvictionAlgorithm {
  readonly usesGhosts = true;
  readonly #segments: OrderSegments;
  readonly #ghosts: GhostTable;
  readonly #reference: ArcAlgorithm | undefined;
  #youngShare = 0;

  /**
   * @param reference another cache's instance whose list sizes are used. By default, they adapt to
   * its own ghost hits
   */
  constructor(segments: OrderSegments, ghosts: GhostTable, reference?: ArcAlgorithm) {
    this.#segments = segments;
    this.#ghosts = ghosts;
    this.#reference = reference;
  }

  /** The target share of items that were requested once. */
  get youngShare(): number {
    return this.#reference === undefined ? this.#youngShare : this.#reference.youngShare;
  }

  /**
   * Adopts the previous algorithm's lists. Under W-TinyLFU, only protected items were requested
   * more than once; the smaller of the other two lists is evicted first.
   */
  takeOver(from: EvictionAlgorithm): void {
    const segments = this.#segments;
    // LRU does not track which items were requested once, so preserve its order.
    if (from instanceof LruAlgorithm) segments.swapLists(main, young, retained);
    if (!(from instanceof TinyLfuAlgorithm)) return;
    if (segments.main.bytes > segments.young.bytes) segments.swapLists(main, retained, young);
    else segments.swapLists(young, retained, main);
  }

  insert(item: Handle): void {
    const segments = this.#segments;
    const ghosts = this.#ghosts;
    const hash = segments.items.keyHash(item);
    // With the new item, the cache is full. Each ghost list gets the capacity that its segment
    // leaves unused.
    const capacity = segments.size + 1;
    ghosts.limit(0, Math.max(0, capacity - segments.young.size));
    ghosts.limit(1, capacity - ghosts.size(0));
    const [youngGhosts, mainGhosts] = [ghosts.size(0), ghosts.size(1)];
    if (ghosts.take(hash, 0)) this.#adaptTarget(Math.max(1, mainGhosts / youngGhosts));
    else if (ghosts.take(hash, 1)) this.#adaptTarget(-Math.max(1, youngGhosts / mainGhosts));
    else {
      segments.place(item, young, 0);
      return;
    }
    segments.place(item, main, 0);
  }

  seedSegment(uses: number): SegmentId {
    return uses > 0 ? main : young;
  }

  hit(item: Handle): void {
    const segments = this.#segments;
    segments.recordUse(item);
    segments.move(item, main, segments.uses(item));
  }

  visit(visit: Visit): void {
    const segments = this.#segments;
    const { items } = segments;
    const share = this.youngShare * segments.bytes;
    let youngBytes = segments.young.bytes;
    let fresh = segments.young.coldest;
    // Items inherited from another algorithm go first: everything in the main list is more recent.
    let old = segments.firstOld(retained);
    while (fresh !== none || old !== none) {
      let item = fresh;
      if (fresh !== none && (youngBytes > share || old === none)) {
        youngBytes -= items.bytes(item);
        fresh = items.hotter(item);
      } else {
        item = old;
        old = segments.nextOld(item, retained);
      }
      if (!visit(item)) return;
    }
  }

  hottest(): Handle {
    return this.#segments.hottest(main, retained, young);
  }

  onEvict(): void {}

  #adaptTarget(items: number): void {
    const share = this.#youngShare + items / Math.max(1, this.#segments.size);
    this.#youngShare = Math.min(1, Math.max(0, share));
  }
}
