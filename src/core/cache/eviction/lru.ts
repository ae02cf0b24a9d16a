// The exact LRU eviction algorithm, on the item lists of segments.ts. An access moves an item to
// the hot end of the list `young`. Items that the previous algorithm left in other lists are
// evicted first. Hot path: `npm run bench -- hit-ratio`.

import type { EvictionAlgorithm, Visit } from "./algorithm.js";
import { type Handle, none } from "./item-access.js";
import { main, type OrderSegments, retained, type SegmentId, usesMax, young } from "./segments.js";

/** Evicts the least recently used item. */
export class LruAlgorithm implements EvictionAlgorithm {
  readonly #segments: OrderSegments;

  constructor(segments: OrderSegments) {
    this.#segments = segments;
  }

  insert(item: Handle): void {
    this.#segments.place(item, young, 0);
  }

  /** Where the order of use is lost, the number of uses is the best substitute. */
  seedSegment(uses: number, isUnordered: boolean): SegmentId {
    if (!isUnordered || uses === 0) return main;
    return uses < usesMax ? retained : young;
  }

  hit(item: Handle): void {
    const segments = this.#segments;
    segments.recordUse(item);
    segments.move(item, young, segments.uses(item));
  }

  visit(visit: Visit): void {
    const segments = this.#segments;
    for (let item = segments.firstOld(main); item !== none; item = segments.nextOld(item, main)) {
      if (!visit(item)) return;
    }
    const { items } = segments;
    for (let item = segments.young.coldest; item !== none; item = items.hotter(item)) {
      if (!visit(item)) return;
    }
  }

  hottest(): Handle {
    return this.#segments.hottest(young, retained, main);
  }

  onEvict(): void {}
}
