// The interface and shared constants of eviction algorithms, such as LRU and ARC. Each arranges
// items in the lists of segments.ts.

import type { Handle } from "./item-access.js";
import type { SegmentId } from "./segments.js";

/** Called with items in eviction order. Return false to stop. */
export type Visit = (item: Handle) => boolean;

/** Arranges the items in the segments, starting from the previous algorithm's arrangement. */
export interface EvictionAlgorithm {
  /** Whether it uses recently evicted keys instead of request frequencies. */
  readonly usesGhosts?: boolean;
  /** Called for every request, before `insert` or `hit`. */
  recordRequest?(hit: boolean): void;
  /** Called when this algorithm replaces `from`. */
  takeOver?(from: EvictionAlgorithm): void;
  insert(item: Handle): void;
  /** The list for an item copied from elsewhere, by its uses there; see `EvictionOrder.seed`. */
  seedSegment(uses: number, isUnordered: boolean): SegmentId;
  /** An item's uses, for an algorithm that resets the count when it promotes the item. */
  totalUses?(item: Handle): number;
  hit(item: Handle): void;
  /** Moves an item away from the cold end, if `hit` does not. */
  promote?(item: Handle): void;
  /** Visits all items in the order of eviction. Changes nothing. */
  visit(visit: Visit): void;
  /** Approximately the last item to be evicted. */
  hottest(): Handle;
  /** Called on eviction, to reposition the items that the selection skipped. */
  onEvict(item: Handle): void;
}

/**
 * The maximum number of additional items that one operation moves, so that no operation takes long.
 */
export const movesPerCall = 8;

/** The maximum items skipped per selection. */
export const skipsMax = 1024;
