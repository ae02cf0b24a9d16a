// Checks that a namespace whose keys are all in one hash slot fits into the memory of a single
// node. The cluster's total capacity does not guarantee that.

import { introducedIn } from "../../../model/feature-versions.js";
import type { NamespaceConfig } from "../../../model/namespace-config.js";
import { namespaceSlotOf } from "../../../model/one-slot.js";
import { replicasOf } from "../../../model/shard-map.js";
import { slotCount } from "../../../model/slot.js";
import type { ControlState } from "../state/control-state.js";
import { withReserve } from "./budget.js";
import type { Refusal } from "./outcome.js";

type BudgetInputs = Pick<ControlState, "nodes" | "namespaces" | "shards" | "clusterVersion">;

/**
 * Explains why a fixed size does not fit alongside the other reservations of some node with
 * replicas, to any of which the slot may move. A change that needs no more than before always fits.
 */
export function oneSlotRefusal(
  basis: BudgetInputs,
  name: string,
  config: NamespaceConfig,
  before: NamespaceConfig | undefined,
): Refusal | undefined {
  if (
    basis.clusterVersion < introducedIn.grants ||
    bytesInOneSlot(config) <= bytesInOneSlot(before)
  ) {
    return undefined;
  }
  const others = [...basis.namespaces.values()].filter(
    (one) => one.name !== name && one.config.maxBytesPct === 0,
  );
  const spreadBytes = others.reduce(
    (sum, one) => sum + (one.config.oneSlot ? 0 : one.config.maxBytes),
    0,
  );
  const singleSlots = others
    .filter((one) => one.config.oneSlot)
    .map((one) => ({ slot: namespaceSlotOf(one.id), bytes: one.config.maxBytes }));
  const reserved = new Map<string, number>();
  for (const shard of basis.shards) {
    const { lo, hi } = shard.slots;
    let bytes = Math.floor((spreadBytes * (hi - lo + 1)) / slotCount);
    for (const home of singleSlots) if (lo <= home.slot && home.slot <= hi) bytes += home.bytes;
    for (const { node } of replicasOf(shard)) reserved.set(node, (reserved.get(node) ?? 0) + bytes);
  }
  for (const { id, state, memoryBytes } of basis.nodes.values()) {
    const bytes = reserved.get(id);
    if (state !== "ACTIVE" || bytes === undefined) continue;
    const needed = withReserve(bytes + config.maxBytes, 1);
    if (needed <= memoryBytes) continue;
    const message =
      `one_slot: all of ${name} must fit on one node; with it, the namespaces on ${id} ` +
      `need ${needed} bytes and have ${memoryBytes}; lower max_bytes, or use max_bytes=auto`;
    return { code: "BUDGET_EXCEEDED", message };
  }
  return undefined;
}

function bytesInOneSlot(config: NamespaceConfig | undefined): number {
  return config?.oneSlot && config.maxBytesPct === 0 ? config.maxBytes : 0;
}
