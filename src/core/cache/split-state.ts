// Copies a shard's metadata to the shards that result from splitting it. Their items follow later
// (item-migration.ts).

import type { SlotRange } from "../../model/shard-map.js";
import { LinkLog } from "./link-log.js";
import { MergeHistory } from "./merge-history.js";
import { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** Takes over all state of another shard, except its items. */
export function inheritState(state: ShardState, from: ShardState, slots: SlotRange): void {
  state.namespaces.inherit(from.namespaces);
  for (const { id, settings, stamps, soft, loadMs, droppedAt } of from.namespaces.values()) {
    if (droppedAt !== 0) continue;
    const namespace = new Namespace(id, settings, state);
    namespace.loadMs = loadMs;
    state.addNamespace(namespace);
    // ⚑ halves-know-stamps
    namespace.stamps.load(stamps);
    namespace.soft.load(soft);
  }
  state.rebuildNames();
  state.expirations.load(from.expirations.through, from.expirations.passedAt);
  state.keyStamps.copy(from.keyStamps);
  state.tags.inherit(from.tags);
  // ⚑ halves-know-requests
  state.dedupe = from.dedupe.copy();
  state.reloadableDeletes = from.reloadableDeletes.copy();
  state.leases = from.leases.copy();
  // ⚑ halves-know-link-log
  state.links = new LinkLog(from.links.tables());
  // ⚑ halves-know-dirty-items
  state.dirty = from.dirty.within(slots);
  state.durable = from.durable;
  // ⚑ halves-know-merges
  state.mergeHistory = new MergeHistory(from.mergeHistory.tables);
  state.counts = from.counts;
  state.isPrimary = from.isPrimary;
  state.accounts = from.accounts;
  state.isReleased = from.isReleased;
  state.primarySince = from.primarySince;
}
