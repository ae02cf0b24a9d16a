// Tracks the recent primaries of each slot. It uses slots because shards split and merge, and reads
// the shard map because a node can become primary of a shard that it never replicated.

import type { Instant } from "../../base/time.js";
import type { NodeId, Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Shard, SlotRange } from "../../model/shard-map.js";

type FormerPrimary = { readonly node: NodeId; readonly slots: SlotRange; readonly until: Instant };

/** Enough for every shard of the largest map to change its primary twice. */
const entriesMax = 2 * limits.shardsMax;

export class FormerPrimaries {
  /** Oldest first. */
  readonly #entries: FormerPrimary[] = [];

  /** Records the primaries that lose slots in a map change. The entries expire at `until`. */
  reconfigure(next: readonly Shard[], before: readonly Shard[], until: Instant): void {
    for (const old of before) {
      const current = next[old.id];
      if (current === old || old.primary === undefined) continue;
      const { slots, primary } = old;
      const hasSameSlots = current?.slots.lo === slots.lo && current.slots.hi === slots.hi;
      if (hasSameSlots && current.primary?.node === primary.node) continue;
      this.#entries.push({ node: primary.node, slots, until });
    }
    const surplus = this.#entries.length - entriesMax;
    if (surplus > 0) this.#entries.splice(0, surplus);
  }

  nodesFor(slot: Slot, now: Instant): ReadonlySet<NodeId> {
    const entries = this.#entries;
    entries.splice(0, entries.findLastIndex(({ until }) => until <= now) + 1);
    const nodes = new Set<NodeId>();
    for (const { node, slots } of entries) {
      if (slots.lo <= slot && slot <= slots.hi) nodes.add(node);
    }
    return nodes;
  }
}
