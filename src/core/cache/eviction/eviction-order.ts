// The interface of an eviction order. It ranks items of one namespace by which to evict first, but
// removes none itself: only applying a replication record does.
// Hot path: `npm run bench -- hit-ratio`.

import type { AccessBuffer } from "./access-buffer.js";
import type { Handle } from "./item-access.js";

/**
 * The order in which items are evicted. Choosing victims changes nothing, so `visit` may be called
 * at any time. `remove` accepts any item, because another replica with other frequencies may have
 * chosen it.
 */
export interface EvictionOrder {
  readonly size: number;
  /** The memory used by the policy's tables, excluding fields stored in items. */
  readonly tableBytes: number;
  /**
   * Adds a new item, which was just requested.
   * @param namespaceBytes the namespace's size on this node, including items in other orders
   */
  insert(item: Handle, namespaceBytes?: number): void;
  /**
   * Adds an item copied from elsewhere. Items come hottest first, so each is evicted before the
   * earlier ones. `frequency` is the result of {@link EvictionOrder.frequency} there; 0 means
   * unknown.
   * @param isUnordered whether they may come in any order instead
   */
  seed(item: Handle, frequency: number, isUnordered?: boolean): void;
  /**
   * Adds an item from another order of the same cache. Items come coldest first, mixed with new
   * ones. `frequency` is the other order's value.
   */
  adopt(item: Handle, frequency: number): void;
  /** Records a read of an absent key. */
  miss?(hash: number): void;
  /** Records a read or overwrite of the item. */
  hit(item: Handle): void;
  /** Call this before removing the item. `evicted` marks an eviction. */
  remove(item: Handle, evicted: boolean): void;
  /** Call this after relocating an item, with its links and mark, to `to`. */
  onMoved(from: Handle, to: Handle): void;
  /** Records a change in the item's size. */
  onResized(item: Handle, bytes: number): void;
  /** Visits all items in the order of eviction, while `visit` returns true. */
  visit(visit: (item: Handle) => boolean): void;
  /** Approximately the last item to be evicted; `none` without items. */
  hottest(): Handle;
  /** Visits all items in approximately the reverse order, while `visit` returns true. */
  visitHottest(visit: (item: Handle) => boolean): void;
  /** The approximate number of recent requests for the item, including its write: 1 to 15. */
  frequency(item: Handle): number;
  /** @throws {AssertionError} when its links or counts are wrong */
  checkInvariants(): void;
}

/** The order of one policy, which may be notified of several uses at once. */
export interface PolicyOrder extends EvictionOrder {
  /** Does the same as `hit` for each use. */
  hitAll(accesses: AccessBuffer): void;
  /** The uses in the item's mark: less complete than its frequency, but free to read. */
  uses(item: Handle): number;
  /** Called before the `hit` of an overwrite. */
  onOverwritten?(item: Handle): void;
  /** Moves a just-used item away from the cold end, for policies in which an access does not. */
  promote?(item: Handle): void;
  /** Visits the items that `visit` leaves out, since the policy never evicts them. */
  visitExempt?(visit: (item: Handle) => boolean): void;
}
