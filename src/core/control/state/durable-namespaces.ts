// Finds the durable namespaces of the cluster and of a shard (PROTOCOL §21).

import type { NamespaceId } from "../../../model/ids.js";
import { isUnevictable } from "../../../model/namespace-config.js";
import { namespaceSlotOf } from "../../../model/one-slot.js";
import type { SlotRange } from "../../../model/shard-map.js";
import type { ControlState, NamespaceRecord } from "./control-state.js";

type Namespaces = Pick<ControlState, "namespaces">;

/** Cached, since every entry and shard needs this and there may be thousands of namespaces. */
const cache = new WeakMap<ControlState["namespaces"], readonly NamespaceRecord[]>();

/** Returns the durable namespaces, ordered by id. */
export function durableNamespaces({ namespaces }: Namespaces): readonly NamespaceRecord[] {
  const durable =
    cache.get(namespaces) ??
    [...namespaces.values()].filter(({ config }) => config.durable).sort((a, b) => a.id - b.id);
  cache.set(namespaces, durable);
  return durable;
}

/** Whether keys of the namespace can be in these slots. */
export function hasItemsIn({ id, config }: NamespaceRecord, { lo, hi }: SlotRange): boolean {
  if (!config.oneSlot) return true;
  const home = namespaceSlotOf(id);
  return lo <= home && home <= hi;
}

export function durableIdsIn(state: Namespaces, slots: SlotRange): NamespaceId[] {
  return durableNamespaces(state).flatMap((one) => (hasItemsIn(one, slots) ? [one.id] : []));
}

/** Whether the namespace may have unevictable items that no journal holds. */
export function isUnjournaled(
  { config }: NamespaceRecord,
  { settings }: Pick<ControlState, "settings">,
): boolean {
  return isUnevictable(config) && (!config.durable || settings.journal === "off");
}
