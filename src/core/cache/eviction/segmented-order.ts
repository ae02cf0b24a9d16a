// Ranks items for eviction by running one algorithm, such as LRU or ARC, on the item lists of
// segments.ts. Hot path: `npm run bench -- hit-ratio`.

import type { AccessBuffer } from "./access-buffer.js";
import type { EvictionAlgorithm, Visit } from "./algorithm.js";
import type { PolicyOrder } from "./eviction-order.js";
import { FrequencySketch } from "./frequency-sketch.js";
import { GhostTable } from "./ghost-table.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";
import { OrderSegments, usesMax, young } from "./segments.js";

/** The data structures of an algorithm. Tables are maintained only if it needs them. */
export type AlgorithmContext = {
  readonly segments: OrderSegments;
  readonly ghosts: GhostTable;
  readonly sketch: FrequencySketch;
};

/** Which tables to keep. */
export type RequiredTables = {
  readonly ghosts: boolean;
  readonly sketch: boolean;
};

/** With more items, only the table that the current algorithm needs is kept. */
const largeItems = 32_768;

function usesOf(frequency: number): number {
  return Math.min(usesMax, Math.max(0, frequency - 1));
}

export class SegmentedOrder implements PolicyOrder {
  readonly context: AlgorithmContext;
  readonly #segments: OrderSegments;
  readonly #required: RequiredTables;
  /** The current algorithm, which may change at any time. */
  algorithm: EvictionAlgorithm;
  #isLarge = false;

  constructor(
    items: ItemAccess,
    required: RequiredTables,
    algorithm: (context: AlgorithmContext) => EvictionAlgorithm,
  ) {
    this.#segments = new OrderSegments(items);
    this.#required = required;
    const sketch = new FrequencySketch();
    this.context = { segments: this.#segments, ghosts: new GhostTable(), sketch };
    this.algorithm = algorithm(this.context);
  }

  /**
   * Presizes the sketch before a bulk insert, since growing it later makes the counts inaccurate.
   */
  reserve(items: number): void {
    if (this.#hasSketch()) this.context.sketch.ensure(items);
  }

  setAlgorithm(algorithm: EvictionAlgorithm): void {
    algorithm.takeOver?.(this.algorithm);
    this.algorithm = algorithm;
    if (!this.#isLarge) return;
    if (!this.#hasGhosts()) this.context.ghosts.clear();
    if (!this.#hasSketch()) this.context.sketch.restart(1);
  }

  get size(): number {
    return this.#segments.size;
  }

  get bytes(): number {
    return this.#segments.bytes;
  }

  get tableBytes(): number {
    const { ghosts, sketch } = this.context;
    return ghosts.tableBytes + sketch.tableBytes;
  }

  insert(item: Handle): void {
    this.adopt(item, 1);
  }

  seed(item: Handle, frequency: number, isUnordered = false): void {
    const uses = usesOf(frequency);
    // An old item that was never used must not keep a new one out.
    this.#prepare(item, uses === 0 ? 0 : frequency);
    this.#segments.placeColdest(item, this.algorithm.seedSegment(uses, isUnordered), uses);
  }

  adopt(item: Handle, frequency: number): void {
    this.#prepare(item, frequency);
    this.algorithm.recordRequest?.(false);
    this.algorithm.insert(item);
    for (let use = usesOf(frequency); use > 0; use--) this.#segments.recordUse(item);
  }

  hit(item: Handle): void {
    this.algorithm.recordRequest?.(true);
    if (this.#hasSketch()) this.context.sketch.add(this.#segments.items.keyHash(item));
    this.algorithm.hit(item);
  }

  hitAll({ items, hashes, count }: AccessBuffer): void {
    if (this.#hasSketch()) this.context.sketch.addAll(hashes, count);
    for (let i = 0; i < count; i++) {
      this.algorithm.recordRequest?.(true);
      this.algorithm.hit(items[i]!);
    }
  }

  promote(item: Handle): void {
    this.algorithm.promote?.(item);
  }

  remove(item: Handle, evicted: boolean): void {
    const segments = this.#segments;
    if (evicted) {
      this.algorithm.onEvict(item);
      if (this.#hasGhosts()) {
        const listId = segments.segmentOf(item) === young ? 0 : 1;
        this.context.ghosts.ensure(segments.size);
        this.context.ghosts.add(segments.items.keyHash(item), listId);
      }
    }
    segments.remove(item);
  }

  onMoved(_from: Handle, to: Handle): void {
    this.#segments.list(this.#segments.segmentOf(to)).onMoved(to);
  }

  onResized(item: Handle, bytes: number): void {
    this.#segments.list(this.#segments.segmentOf(item)).onResized(bytes);
  }

  visit(visit: Visit): void {
    this.algorithm.visit(visit);
  }

  hottest(): Handle {
    return this.algorithm.hottest();
  }

  visitHottest(visit: Visit): void {
    const segments = this.#segments;
    const hottest = this.algorithm.hottest();
    if (hottest === none) return;
    const first = segments.list(segments.segmentOf(hottest));
    const rest = [segments.retained, segments.main, segments.young].filter(
      (list) => list !== first,
    );
    [first, ...rest].every((list) => list.visitHottest(visit));
  }

  uses(item: Handle): number {
    return this.#segments.uses(item);
  }

  /** The sketch alone would not do: it halves its counts as it ages, and whenever it grows. */
  frequency(item: Handle): number {
    const requests = 1 + (this.algorithm.totalUses?.(item) ?? this.uses(item));
    if (!this.#hasSketch()) return requests;
    return Math.max(requests, this.context.sketch.estimate(this.#segments.items.keyHash(item)));
  }

  /** A large order keeps only the table that its algorithm needs. */
  #hasGhosts(): boolean {
    return this.#required.ghosts && (!this.#isLarge || this.algorithm.usesGhosts === true);
  }

  #hasSketch(): boolean {
    return this.#required.sketch && (!this.#isLarge || this.algorithm.usesGhosts !== true);
  }

  /** Grows the tables for another item, and counts its requests. */
  #prepare(item: Handle, requests: number): void {
    const { ghosts, sketch, segments } = this.context;
    const isLarge = segments.size >= largeItems;
    if (isLarge !== this.#isLarge) {
      this.#isLarge = isLarge;
      if (!this.#hasGhosts()) ghosts.clear();
    }
    if (!this.#hasSketch()) return;
    sketch.ensure(segments.size + 1);
    const hash = segments.items.keyHash(item);
    for (let i = 0; i < requests; i++) sketch.add(hash);
  }

  checkInvariants(): void {
    this.#segments.checkInvariants();
  }
}
