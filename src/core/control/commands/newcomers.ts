// Tracks nodes that joined after the initial placement and await their share of shards (PROTOCOL
// §7). The flag is replicated, so any leader can continue, and is cleared only once, so that
// automatic rebalancing never undoes later manual placement.

import { introducedIn } from "../../../model/feature-versions.js";
import type { NodeRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { currentRecord } from "../state/registry.js";
import type { CommandResult, SettleNewcomers } from "./command.js";
import { done } from "./outcome.js";

/**
 * Whether a node is a newcomer after this registration.
 * @param before the node's previous record
 */
export function registersAsNewcomer(draft: Draft, before: NodeRecord | undefined): boolean {
  if (draft.clusterVersion < introducedIn.newcomers) return false;
  // ⚑ newcomer-across-restarts
  if (before?.isNewcomer === true) return true;
  const isNew = before === undefined || before.state === "GONE";
  return isNew && draft.shards.some(({ epoch }) => epoch > 0);
}

/** Marks nodes that joined after the first placement, but before newcomers were tracked. */
export function backfillNewcomers(draft: Draft): void {
  for (const node of [...draft.nodes.values()]) {
    const isLate = draft.shards.every(
      ({ coldEpoch }) => 0 < coldEpoch && coldEpoch < node.incarnation,
    );
    if (isLate && node.state !== "GONE") draft.putNode({ ...node, isNewcomer: true });
  }
}

/** A node that has restarted meanwhile stays a newcomer: it may have lost its share again. */
export function applySettleNewcomers(draft: Draft, { nodes }: SettleNewcomers): CommandResult {
  for (const member of nodes) clearNewcomer(draft, currentRecord(draft.nodes, member));
  return done(draft);
}

/**
 * Clears all flags when an operator cancels a rebalance, so that the leader does not start another.
 */
export function clearAllNewcomers(draft: Draft): void {
  for (const node of [...draft.nodes.values()]) clearNewcomer(draft, node);
}

function clearNewcomer(draft: Draft, node: NodeRecord | undefined): void {
  if (node?.isNewcomer === true) draft.putNode({ ...node, isNewcomer: undefined });
}
