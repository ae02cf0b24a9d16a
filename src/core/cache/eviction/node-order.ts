// Ranks a namespace's items for eviction across all primary shards of a node, so that the coldest
// item of the node goes first (ADR 42).

import type { EvictionPolicy } from "../../../model/namespace-config.js";
import type { ItemAccess } from "./item-access.js";
import { LiveOrder } from "./live-order.js";

export class NodeOrder {
  readonly order: LiveOrder;
  /**
   * The owners of items that may be evicted, but are not in the order yet, as after a failover.
   * Each item is added when it is due for eviction.
   */
  readonly unmergedOwners = new Set<number>();
  /** The number of replicas, including dropped ones, with unfreed items of the namespace. */
  users = 0;
  evictions = 0;
  /**
   * The last selection's overshoot, since items are evicted whole. Shards that join later are
   * charged for it too.
   */
  overshoot = 0;
  #version = 0;

  constructor(items: ItemAccess) {
    this.order = new LiveOrder(items, "none");
  }

  /** Adopts the policy of the newest config, which a newly promoted replica may lack. */
  configure(version: number, policy: EvictionPolicy): void {
    if (version < this.#version) return;
    this.#version = version;
    this.order.switchTo(policy);
  }
}
