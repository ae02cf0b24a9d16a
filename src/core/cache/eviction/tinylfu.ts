// The W-TinyLFU eviction algorithm. New items enter a window. When they leave it, they stay only if
// they replace an item with fewer requests. The others are on probation until they are requested
// again, which protects them. Source: Einziger, Friedman, Manes, "TinyLFU" (2017), with the sizes
// and the hash flooding protection of the Caffeine library. Hot path: `npm run bench -- hit-ratio`.

import { mix32 } from "../../../base/hash.js";
import { type EvictionAlgorithm, movesPerCall, type Visit } from "./algorithm.js";
import type { FrequencySketch } from "./frequency-sketch.js";
import { type Handle, none } from "./item-access.js";
import { main, type OrderSegments, retained, type SegmentId, young } from "./segments.js";

/** The window's share of the cache unless it adapts. */
export const windowShare = 0.01;
/**
 * A fifth of the rest is for items on probation. If the window grows, fewer items are protected.
 */
export const probationShare = 0.2 * (1 - windowShare);

/**
 * A candidate with at least this many requests is admitted one time in 128, even if it is no more
 * frequent than the victim. An attacker could otherwise raise the count of a cold item by keys that
 * share its counters, and this item would block the cache forever.
 */
const randomAdmitMin = 6;
const randomAdmitMask = 127;

/** The window's share of the cache, which may adapt to the requests. */
export interface WindowShare {
  readonly share: number;
  /** Counts a request in a full cache, and returns by how much the share has changed. */
  recordRequest?(hit: boolean, items: number): number;
}

export type TinyLfuOptions = {
  readonly window?: WindowShare;
  /**
   * The frequency lead over the victim that a candidate needs for admission. Default: 1, as
   * published. A lead of 2 retains items under cyclic access, where halved counts differ by one by
   * chance.
   */
  readonly lead?: number;
};

/** Evicts the coldest item of the window or of the rest, whichever had fewer requests. */
export class TinyLfuAlgorithm implements EvictionAlgorithm {
  readonly #segments: OrderSegments;
  readonly #sketch: FrequencySketch;
  readonly #window: WindowShare;
  readonly #lead: number;
  /** Bytes to move into the window since its share changed; negative means out of it. */
  #bytesToMove = 0;
  /** The number of evictions. Until the first one, the cache's size is unknown. */
  #evictions = 0;

  constructor(
    segments: OrderSegments,
    sketch: FrequencySketch,
    { window = { share: windowShare }, lead = 1 }: TinyLfuOptions = {},
  ) {
    this.#segments = segments;
    this.#sketch = sketch;
    this.#window = window;
    this.#lead = lead;
  }

  /**
   * Protects the items of another algorithm until they have had a chance to be requested. Under
   * cyclic access, each new item would otherwise replace the one that comes next.
   */
  takeOver(from: EvictionAlgorithm): void {
    const segments = this.#segments;
    // Age the counts, or no new item could match the old items' frequencies while in the window.
    this.#sketch.age();
    if (!(from instanceof TinyLfuAlgorithm) && segments.main.bytes > segments.retained.bytes)
      segments.swapLists(young, retained, main);
  }

  recordRequest(hit: boolean): void {
    if (this.#evictions === 0 || this.#window.recordRequest === undefined) return;
    const { size, bytes } = this.#segments;
    this.#bytesToMove += this.#window.recordRequest(hit, size) * bytes;
    if (this.#bytesToMove !== 0) this.#resizeWindow();
  }

  insert(item: Handle): void {
    const segments = this.#segments;
    // While nothing has to be evicted, there is room outside the window.
    for (let moves = 0; moves < movesPerCall; moves++) {
      if (segments.young.bytes <= this.#windowBytes() + 2 * segments.items.bytes(item)) break;
      const oldest = segments.young.coldest;
      segments.move(oldest, main, segments.uses(oldest));
    }
    segments.place(item, young, 0);
  }

  seedSegment(uses: number): SegmentId {
    return uses > 0 ? retained : main;
  }

  hit(item: Handle): void {
    const segments = this.#segments;
    segments.recordUse(item);
    if (segments.segmentOf(item) === young) {
      segments.young.moveToHottest(item);
      return;
    }
    segments.move(item, retained, segments.uses(item));
    this.#demote();
  }

  visit(visit: Visit): void {
    const segments = this.#segments;
    const { items } = segments;
    const admitted: Handle[] = [];
    const window = this.#windowBytes();
    let windowBytes = segments.young.bytes;
    let candidate = segments.young.coldest;
    let old = segments.firstOld(main);
    while (candidate !== none || old !== none) {
      let item = candidate;
      if (candidate === none || (old !== none && windowBytes + items.bytes(candidate) <= window)) {
        item = old;
      } else if (old !== none && this.#shouldAdmit(candidate, old)) {
        windowBytes -= items.bytes(candidate);
        admitted.push(candidate);
        candidate = items.hotter(candidate);
        item = old;
      }
      if (item === old) {
        old = segments.nextOld(item, main);
      } else {
        windowBytes -= items.bytes(item);
        candidate = items.hotter(item);
      }
      if (!visit(item)) return;
    }
    for (const item of admitted) if (!visit(item)) return;
  }

  hottest(): Handle {
    return this.#segments.hottest(retained, main, young);
  }

  onEvict(victim: Handle): void {
    const segments = this.#segments;
    if (segments.segmentOf(victim) !== young) this.#admit(victim);
    this.#evictions++;
  }

  /** Moves the items that won against the victim out of the window. */
  #admit(victim: Handle): void {
    const segments = this.#segments;
    const { items } = segments;
    let room = items.bytes(victim);
    for (let moves = 0; moves < movesPerCall && room > 0; moves++) {
      const candidate = segments.young.coldest;
      if (
        candidate === none ||
        segments.young.bytes + items.bytes(candidate) <= this.#windowBytes()
      )
        return;
      if (!this.#shouldAdmit(candidate, victim)) return;
      room -= items.bytes(candidate);
      segments.move(candidate, main, segments.uses(candidate));
    }
  }

  /** Moves a few items into or out of the window, whose share has changed. */
  #resizeWindow(): void {
    const segments = this.#segments;
    const grows = this.#bytesToMove > 0;
    for (let moves = 0; moves < movesPerCall; moves++) {
      const item = grows ? segments.firstOld(main) : segments.young.coldest;
      const bytes = item === none ? Number.POSITIVE_INFINITY : segments.items.bytes(item);
      if (bytes > Math.abs(this.#bytesToMove)) {
        this.#bytesToMove = 0;
        break;
      }
      segments.move(item, grows ? young : main, 0);
      this.#bytesToMove -= grows ? bytes : -bytes;
    }
    this.#demote();
  }

  /** Reduces the protected items to their share. */
  #demote(): void {
    const segments = this.#segments;
    const max = (1 - probationShare - this.#window.share) * segments.bytes;
    for (let moves = 0; moves < movesPerCall && segments.retained.bytes > max; moves++) {
      segments.move(segments.retained.coldest, main, 0);
    }
  }

  #windowBytes(): number {
    return this.#segments.bytes * this.#window.share;
  }

  #shouldAdmit(candidate: Handle, old: Handle): boolean {
    const { items } = this.#segments;
    const hash = items.keyHash(candidate);
    const frequency = this.#sketch.estimate(hash);
    if (frequency >= this.#sketch.estimate(items.keyHash(old)) + this.#lead) return true;
    return frequency >= randomAdmitMin && (mix32(hash ^ this.#evictions) & randomAdmitMask) === 0;
  }
}
