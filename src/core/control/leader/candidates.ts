// Chooses a failed primary's successor from the positions of the in-sync replicas (PROTOCOL §6.2).
// Eligibility is checked again when the entry is applied.

import type { NodeId, Sequence } from "../../../model/ids.js";
import { hasMember, type Member, type Shard } from "../../../model/shard-map.js";
import type { ControlState, NodeRecord } from "../state/control-state.js";
import { currentRecord, isEligible } from "../state/registry.js";

/** The position that a member reported for its replica. */
export type ReportedPosition = {
  readonly member: Member;
  readonly position: Sequence;
  /** Whether it is rewinding, or lacks evictable items. */
  readonly staged?: boolean;
};

export type SuccessorInput<P extends ReportedPosition> = {
  readonly nodes: ControlState["nodes"];
  readonly shard: Shard;
  /**
   * The responses of this round. A member without a response is not a candidate, but may be alive.
   */
  readonly positions: readonly P[];
  /** Primaries per node, including those chosen earlier in this round. */
  readonly primaries: ReadonlyMap<NodeId, number>;
};

/**
 * The response of the member to promote: in sync, of a current incarnation, on a node that may
 * serve (the old primary included). Order: ACTIVE before DRAINING, greatest position, another zone
 * than the failed primary's, fewest primaries, id. Returns undefined if no candidate responded; the
 * caller retries.
 */
export function chooseSuccessor<P extends ReportedPosition>(
  request: SuccessorInput<P>,
): P | undefined {
  const { nodes, shard, positions, primaries } = request;
  const failed = shard.primary === undefined ? undefined : nodes.get(shard.primary.node);
  const candidates = positions.flatMap((report) => {
    const { member } = report;
    const node = currentRecord(nodes, member);
    if (node === undefined || !hasMember(shard.inSync, member)) return [];
    if (!isEligible(nodes, member)) return [];
    return [{ report, node }];
  });
  const inOrder = candidates.toSorted(
    (a, b) =>
      Number(a.node.state !== "ACTIVE") - Number(b.node.state !== "ACTIVE") ||
      // ⚑ longest-replica-follows
      b.report.position - a.report.position ||
      Number(a.report.staged === true) - Number(b.report.staged === true) ||
      Number(sharesZone(a.node, failed)) - Number(sharesZone(b.node, failed)) ||
      (primaries.get(a.node.id) ?? 0) - (primaries.get(b.node.id) ?? 0) ||
      (a.node.id < b.node.id ? -1 : 1),
  );
  return inOrder[0]?.report;
}

/** Counts the primaries on each node, omitting nodes that have none. */
export function primaryCounts(shards: readonly Shard[]): Map<NodeId, number> {
  const counts = new Map<NodeId, number>();
  for (const { primary } of shards) {
    if (primary !== undefined) counts.set(primary.node, (counts.get(primary.node) ?? 0) + 1);
  }
  return counts;
}

/** An unset zone is shared with no node. */
function sharesZone(node: NodeRecord, failed: NodeRecord | undefined): boolean {
  if (failed === undefined || node.id === failed.id || node.zone === "") return false;
  return node.zone === failed.zone && node.region === failed.region;
}
