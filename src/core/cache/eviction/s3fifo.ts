// The S3-FIFO eviction algorithm. New items enter a small queue, where a single request is not
// enough to stay. Items with more requests, or whose keys were evicted recently (ghosts), enter the
// main queue, which gives second chances. Source: Yang et al., "FIFO Queues are All You Need for
// Cache Eviction" (SOSP 2023). Hot path: `npm run bench -- hit-ratio`.

import { type EvictionAlgorithm, skipsMax, type Visit } from "./algorithm.js";
import type { GhostTable } from "./ghost-table.js";
import { type Handle, none } from "./item-access.js";
import { main, type OrderSegments, retained, type SegmentId, usesMax, young } from "./segments.js";

/** The small queue's share of the cache. */
const smallShare = 0.1;
/** Ghosts per cached item. */
const ghostShare = 0.9;
/** The number of accesses that promote an item from the small queue to the main queue. */
const usesToPromote = 2;

/** Evicts items with a single request first, then unused ones of the main queue. */
export class S3FifoAlgorithm implements EvictionAlgorithm {
  readonly usesGhosts = true;
  readonly #segments: OrderSegments;
  readonly #ghosts: GhostTable;
  readonly #reference: S3FifoAlgorithm | undefined;

  /**
   * @param reference an instance that has run from the start, whose small queue size this one
   * copies
   */
  constructor(segments: OrderSegments, ghosts: GhostTable, reference?: S3FifoAlgorithm) {
    this.#segments = segments;
    this.#ghosts = ghosts;
    this.#reference = reference;
  }

  /** Above this size, victims come from the small queue first. */
  #smallBytes(): number {
    return this.#segments.bytes * Math.max(smallShare, this.#reference?.youngShare ?? 0);
  }

  /** The small queue's actual share, including capacity that the main queue has not claimed. */
  get youngShare(): number {
    const { young: fresh, bytes } = this.#segments;
    return fresh.bytes / Math.max(1, bytes);
  }

  insert(item: Handle): void {
    const segments = this.#segments;
    const ghosts = this.#ghosts;
    // Only keys evicted from the small queue become ghosts.
    ghosts.limit(0, (segments.size + 1) * ghostShare);
    ghosts.limit(1, 0);
    const isGhost = ghosts.take(segments.items.keyHash(item), 0);
    segments.place(item, isGhost ? main : young, 0);
  }

  seedSegment(uses: number): SegmentId {
    return uses > 0 ? main : young;
  }

  totalUses(item: Handle): number {
    const isPromoted = this.#segments.segmentOf(item) !== young;
    return this.#segments.uses(item) + (isPromoted ? 1 : 0);
  }

  hit(item: Handle): void {
    this.#segments.recordUse(item);
  }

  promote(item: Handle): void {
    this.#segments.move(item, main, 0);
  }

  visit(visit: Visit): void {
    const segments = this.#segments;
    const { items } = segments;
    const skipped: Handle[] = [];
    const small = this.#smallBytes();
    let smallBytes = segments.young.bytes;
    let fresh = segments.young.coldest;
    let old = segments.firstOld(retained);
    let skips = 0;
    // Each victim raises the skip limit by one.
    let skipsLeft = skipsMax;
    while (fresh !== none || old !== none) {
      let item: Handle;
      let isRetained: boolean;
      if (fresh !== none && (smallBytes + items.bytes(fresh) > small || old === none)) {
        item = fresh;
        fresh = items.hotter(item);
        smallBytes -= items.bytes(item);
        isRetained = segments.uses(item) >= usesToPromote;
      } else {
        item = old;
        old = segments.nextOld(item, retained);
        isRetained = segments.uses(item) > 0;
      }
      if (isRetained && skips < skipsLeft) {
        skips++;
        skipped.push(item);
      } else if (!visit(item)) {
        return;
      } else {
        skipsLeft++;
      }
    }
    for (let uses = 0; uses <= usesMax; uses++) {
      for (const item of skipped) if (segments.uses(item) === uses && !visit(item)) return;
    }
  }

  hottest(): Handle {
    return this.#segments.hottest(main, retained, young);
  }

  onEvict(victim: Handle): void {
    const segments = this.#segments;
    const small = this.#smallBytes();
    for (let moves = 0; moves < skipsMax; moves++) {
      const fresh = segments.young.coldest;
      const old = segments.firstOld(retained);
      if (
        fresh !== none &&
        (segments.young.bytes + segments.items.bytes(fresh) > small || old === none)
      ) {
        if (fresh === victim || segments.uses(fresh) < usesToPromote) return;
        segments.move(fresh, main, 0);
      } else {
        if (old === victim || old === none || segments.uses(old) === 0) return;
        segments.move(old, main, segments.uses(old) - 1);
      }
    }
  }
}
