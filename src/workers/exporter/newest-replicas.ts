// Chooses the replica from which each slot of each namespace is exported. Replicas are never merged
// key by key, since an older one would bring back deleted keys.

import type { ControlState } from "../../core/control/state/control-state.js";
import { overlapOf, withoutRange } from "../../driver/journal/slot-ranges.js";
import type { NamespaceId, NodeId, Slot } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";
import type { StoredReplica } from "./stored-replicas.js";

export type ReplicaPart = { readonly namespace: NamespaceId; readonly slots: SlotRange };

const allSlots: readonly SlotRange[] = [{ lo: 0 as Slot, hi: (slotCount - 1) as Slot }];

/** Chooses by namespace, because the newest replica may be a journal, which lacks most of them. */
export function chooseNewest(
  replicas: readonly StoredReplica[],
): Map<StoredReplica, ReplicaPart[]> {
  const missing = new Map<NamespaceId, readonly SlotRange[]>();
  const chosen = new Map<StoredReplica, ReplicaPart[]>();
  for (const replica of replicas.toSorted(bestFirst)) {
    const parts: ReplicaPart[] = [];
    for (const namespace of replica.namespaces) {
      const ranges = missing.get(namespace) ?? allSlots;
      const shared = ranges.flatMap((range) => overlapOf(range, replica.slots) ?? []);
      parts.push(...shared.map((slots) => ({ namespace, slots })));
      missing.set(namespace, withoutRange(ranges, replica.slots));
    }
    if (parts.length > 0) chosen.set(replica, parts);
  }
  return chosen;
}

/** The sequences of a slot also grow across failovers, splits and merges. */
function bestFirst(a: StoredReplica, b: StoredReplica): number {
  const flawless = (flaw: "isSalvaged" | "isPartial"): number =>
    Number(a[flaw] === true) - Number(b[flaw] === true);
  return flawless("isSalvaged") || b.last - a.last || flawless("isPartial");
}

/**
 * Whether no node can have had newer items. A node cannot know that it was dropped after its stop,
 * so this requires the directories of all in-sync replicas.
 * @param given the nodes whose directories were read
 */
export function isKnownCurrent(
  { namespace, slots }: ReplicaPart,
  { shards }: ControlState,
  given: { readonly nodes: ReadonlySet<NodeId>; readonly replicas: readonly StoredReplica[] },
): boolean {
  return shards.every((shard) => {
    const shared = overlapOf(shard.slots, slots);
    if (shared === undefined) return true;
    const members = [...shard.inSync, ...((shard.recovery && shard.recoverySet) ?? [])];
    const isInSync = (replica: StoredReplica): boolean =>
      overlapOf(replica.slots, shared) !== undefined &&
      !replica.isSuperseded &&
      replica.namespaces.includes(namespace) &&
      members.some(({ node }) => node === replica.node);
    return members.every(({ node }) => given.nodes.has(node)) && given.replicas.some(isInSync);
  });
}

/** The number of distinct slots. */
export function countSlots(parts: readonly { readonly slots: SlotRange }[]): number {
  const missing = parts.reduce((rest, { slots }) => withoutRange(rest, slots), allSlots);
  return missing.reduce((count, { lo, hi }) => count - (hi + 1 - lo), slotCount);
}
