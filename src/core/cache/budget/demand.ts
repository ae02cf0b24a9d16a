// The memory and item count that a write needs, and the reasons why its namespace or a node may be
// unable to provide them.

import type { ShardTime } from "../../../model/ids.js";
import type { Handle } from "../eviction/item-access.js";
import type { Amount } from "./shared-budget.js";

export type Demand = {
  /** The amount by which a write grows its namespace. */
  readonly growth: Amount;
  /** The items that the write replaces. Their memory is freed, and they are never victims. */
  readonly replaced: readonly Handle[];
  readonly now: ShardTime;
  /** The footprint of its largest item. */
  readonly largest: number;
  /** Whether it may write an item without a TTL. */
  readonly isPersistent: boolean;
  /** Whether it may use the margin beyond the limits if nothing can be evicted. */
  readonly mayExceedLimit?: boolean;
};

/**
 * Why a write does not fit its namespace or a node. "later" means that it must wait for eviction;
 * otherwise nothing is evictable.
 */
export type Shortage = "later" | "never" | "node-later" | "node-full";
