// Queries the control state about nodes that were stopped on purpose: which replicas are expected
// back, and whether a quorum will remain (PROTOCOL §12).

import type { NodeId } from "../../../model/ids.js";
import type { Member, Shard } from "../../../model/shard-map.js";
import type { ControlState, NodeRecord } from "./control-state.js";
import { currentRecord } from "./registry.js";

type Nodes = ControlState["nodes"];

/** The shard's in-sync replicas that are expected to return from a checkpoint. */
export function awaitedReplicas(nodes: Nodes, { inSync }: Shard): Member[] {
  return inSync.filter((member) => {
    const record = currentRecord(nodes, member);
    return record !== undefined && (record.checkpoint !== undefined || isStopped(record));
  });
}

/**
 * Whether the voters will lack a quorum once the stopping nodes have exited.
 * @param isLeaving names the nodes whose stop may not be recorded yet
 */
export function isQuorumEnding(
  nodes: Nodes,
  voters: readonly NodeId[],
  isLeaving: (node: NodeRecord) => boolean,
): boolean {
  const absent = voters.filter((id) => {
    const record = nodes.get(id);
    if (record === undefined) return true;
    return record.state === "FENCED" || isStopped(record) || isLeaving(record);
  });
  return absent.length > 0 && 2 * absent.length >= voters.length;
}

/** Before cluster version 9, only `leftAt` records a stop. */
export function isStopped({ isAwaited, leftAt, drained }: NodeRecord): boolean {
  return isAwaited === true || (leftAt !== undefined && !drained);
}
