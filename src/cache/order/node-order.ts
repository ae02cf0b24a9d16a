// The eviction order of a namespace on a node: one for the items of all shards that it leads
// (ADR 42). Items that a copy got as a backup wait in its own order, and join when their turn to
// be evicted comes, so a failover neither pauses nor puts one shard's items before all others.

import type { EvictionPolicy } from "../../model/namespace-config.js";
import type { ItemAccess } from "./item-access.js";
import { LiveOrder } from "./live-order.js";

/** A shard's namespace that may have items outside the node's order. */
export type Latecomer = {
  /** All of its items. */
  readonly size: number;
  /** The evictions that it has not brought an item for. Negative = it is ahead. */
  owed: number;
  /** Moves its coldest item into the node's order. False = it has none to give. */
  bringColdest(): boolean;
};

export class NodeOrder {
  readonly order: LiveOrder;
  readonly latecomers = new Set<Latecomer>();
  /** How many copies have, or had, items of the namespace that are not freed yet. */
  users = 0;
  #version = 0;

  constructor(items: ItemAccess) {
    this.order = new LiveOrder(items, "none");
  }

  /** Takes the policy of the newest config. A copy that has just taken over may know an older one. */
  follow(version: number, policy: EvictionPolicy): void {
    if (version < this.#version) return;
    this.#version = version;
    this.order.switchTo(policy);
  }

  /**
   * Brings the latecomers' part of the next victims to the cold end, where the policy judges them.
   * @param among the items of which the victims are chosen; 0 = each latecomer gives `victims`
   * @returns whether any item has come
   */
  gather(victims: number, among: number): boolean {
    let hasCome = false;
    for (const one of this.latecomers) {
      one.owed = among === 0 ? victims : one.owed + (victims * one.size) / among;
      for (; one.owed > 0 && one.bringColdest(); one.owed--) hasCome = true;
      if (one.owed <= 0) continue;
      one.owed = 0;
      this.latecomers.delete(one);
    }
    return hasCome;
  }
}
