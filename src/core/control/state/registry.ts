// Looks up the currently registered process (incarnation) of a node, and what it may do. Only this
// file decides whether a process has been superseded by a restart (invariant I15).

import type { Incarnation, NodeId } from "../../../model/ids.js";
import type { Member, NodeState } from "../../../model/shard-map.js";

/** The fields that determine a member's eligibility, common to control state and shard map. */
export type NodeStatus = { readonly incarnation: Incarnation; readonly state: NodeState };

export type Registry<T extends NodeStatus = NodeStatus> = ReadonlyMap<NodeId, T>;

/** The record of the member's node, if the member is its current process. */
export function currentRecord<T extends NodeStatus>(
  nodes: Registry<T>,
  member: Member,
): T | undefined {
  const record = nodes.get(member.node);
  return record?.incarnation === member.incarnation ? record : undefined;
}

/** Whether the process is its node's current one and has not left permanently. */
export function isCurrent(nodes: Registry, member: Member): boolean {
  const record = currentRecord(nodes, member);
  return record !== undefined && record.state !== "GONE";
}

/** Whether the process may be a primary: ACTIVE, or DRAINING until it is empty. */
export function isEligible(nodes: Registry, member: Member): boolean {
  const state = currentRecord(nodes, member)?.state;
  return state === "ACTIVE" || state === "DRAINING";
}

/** Whether the process may be given new replicas and primaries. */
export function isActive(nodes: Registry, member: Member): boolean {
  return currentRecord(nodes, member)?.state === "ACTIVE";
}

/** The number of nodes, without the removed ones, whose records stay forever. */
export function memberCount(nodes: Registry): number {
  let count = 0;
  for (const { state } of nodes.values()) if (state !== "GONE") count++;
  return count;
}

export function memberOf(record: { id: NodeId; incarnation: Incarnation }): Member {
  return { node: record.id, incarnation: record.incarnation };
}

/** Whether the node may hold replicas. A witness only votes; it registers without memory. */
export function holdsItems(node: { readonly memoryBytes: number }): boolean {
  return node.memoryBytes > 0;
}
