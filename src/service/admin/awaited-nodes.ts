// Describes the absent nodes that the leader still awaits, and what waits for each (PROTOCOL §12).

import type { Instant } from "../../base/time.js";
import { isExpectedBack } from "../../core/control/leader/absences.js";
import type { ControlState, NodeRecord } from "../../core/control/state/control-state.js";
import { memberOf } from "../../core/control/state/registry.js";
import type { NodeDriver } from "../../driver/node.js";
import { newStoreProblem } from "../../model/disk-health.js";
import { rangesText } from "../../model/id-ranges.js";
import type { NodeId } from "../../model/ids.js";
import { hasMember, holdsReplica } from "../../model/shard-map.js";
import type { NodeReport } from "./node-report.js";

export type AwaitedNode = {
  readonly node: string;
  readonly inMs: number;
  readonly waits: string[];
  readonly hasNewStore: boolean;
};

/** The leader's deadlines, for its report. */
export function reportedReturns(
  { state, asLeader: { returns } }: NodeDriver,
  now: Instant,
): NodeReport["returns"] {
  if (returns === undefined) return undefined;
  return [...state.nodes.values()].flatMap(({ id: node, state: nodeState }) => {
    const deadline = returns.deadlineOf(node, now);
    const deferral = returns.deferralOf(node, now);
    const isDeferralNext = deferral !== undefined && (deadline <= now || deferral.until < deadline);
    const inMs = Math.ceil((isDeferralNext ? deferral.until : deadline) - now);
    if (!returns.isAbsent(node) || nodeState === "GONE" || inMs <= 0) return [];
    return { node, inMs, deferredFor: [...(deferral?.shards ?? [])] };
  });
}

/** @param leader the leader's report */
export function awaitedNodes(
  state: ControlState,
  voters: readonly NodeId[],
  leader: NodeReport | undefined,
): AwaitedNode[] {
  return (leader?.returns ?? []).flatMap(({ node, inMs, deferredFor }) => {
    const record = state.nodes.get(node);
    if (record === undefined) return [];
    const isVoter = voters.includes(node) && state.settings.autoVoters === true && !record.drained;
    const hasNewStore = deferredFor.length > 0;
    const waits = [
      ...shardsWaitingFor(record, state, leader?.coldStarts ?? []),
      ...(hasNewStore ? ["its registration with another data directory"] : []),
      ...(awaitsRebuild(record, state) ? ["the rebuild of its replicas"] : []),
      ...(isVoter ? ["any replacement of its vote"] : []),
    ];
    return waits.length === 0 ? [] : { node, inMs, waits, hasNewStore };
  });
}

/** The nodes whose registration the leader defers, as health problems. */
export function deferredNodes(leader: NodeReport | undefined): string[] {
  return (leader?.returns ?? []).flatMap(({ node, deferredFor }) =>
    deferredFor.length === 0 ? [] : newStoreProblem(node, deferredFor),
  );
}

function shardsWaitingFor(
  record: NodeRecord,
  { shards }: ControlState,
  waiting: NonNullable<NodeReport["coldStarts"]>,
): string[] {
  const ids = waiting
    .map(({ shard }) => shard)
    .filter((id) => hasMember(shards[id]?.inSync ?? [], memberOf(record)))
    .sort((a, b) => a - b);
  return ids.length === 0 ? [] : [`${ids.length === 1 ? "shard" : "shards"} ${rangesText(ids)}`];
}

function awaitsRebuild(record: NodeRecord, { shards }: ControlState): boolean {
  return isExpectedBack(record) && shards.some((shard) => holdsReplica(shard, memberOf(record)));
}
