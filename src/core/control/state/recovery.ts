// Builds a new cluster's initial state after a permanent loss of quorum (PROTOCOL §11): the old
// settings, shards without replicas, and indexes above all earlier ones.

import type { ClusterId, ConfigVersion, MapVersion } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { ordinalLimit } from "../../../model/sequence.js";
import type { ControlState } from "./control-state.js";
import { isInProgress, type Operations } from "./operation.js";
import { appendBounded } from "./ordered.js";

/**
 * How far the new generation starts above the old one, in log indexes and terms. Surviving old
 * nodes never get that far, so epochs never decrease and no old voter is accepted as leader.
 */
export const generationStep = 2 ** 32;

/** A bound on the epochs that the lost voters may have started unknown to the surviving node. */
const unknownEpochsMax = 4096;

/**
 * The state at the first index of a new cluster. All nodes are GONE: they return as new ones with
 * empty data directories, even the node whose store this was read from.
 */
export function recoveredState(
  lost: ControlState,
  next: { readonly clusterId: ClusterId; readonly index: number; readonly at: number },
): ControlState {
  const { clusterId, index, at: time } = next;
  const reason = `cluster ${lost.clusterId} was given up at index ${lost.appliedIndex}`;
  const row = { index, time, kind: "recovery", shards: [], from: "", to: "", reason };
  return {
    ...lost,
    appliedIndex: index,
    clusterId,
    mapVersion: index as MapVersion,
    // ⚑ recovery-knows-no-node
    nodes: new Map([...lost.nodes].map(([id, node]) => [id, { ...node, state: "GONE" }])),
    shards: lost.shards.map((shard) => ({
      ...shard,
      // ⚑ recovery-above-old-ordinals
      ordinal: laterOrdinal(shard.ordinal),
      configVersion: index as ConfigVersion,
      primary: undefined,
      backups: [],
      joining: [],
      inSync: [],
      followers: undefined,
      pendingOp: undefined,
      // Discard the recovery's offers and timeouts. The first cold start closes the shard again.
      recovery: undefined,
    })),
    operations: abortOperations(lost.operations, index, reason),
    inProgress: new Map(),
    history: appendBounded(lost.history, [row], limits.historyRowsMax),
    // It is unknown whether requests in flight at that time were applied.
    // ⚑ recovery-expires-requests
    requestFloor: index,
  };
}

/**
 * Higher than any ordinal that the shard may have used. Sequences, and so fencing tokens, never
 * repeat.
 */
function laterOrdinal(ordinal: number): number {
  return ordinal === 0 ? 0 : Math.min(ordinal + unknownEpochsMax, ordinalLimit - 2);
}

function abortOperations(operations: Operations, index: number, outcome: string): Operations {
  return new Map(
    [...operations].map(([id, one]) => {
      return [id, isInProgress(one) ? { ...one, phase: "aborted", outcome, endedAt: index } : one];
    }),
  );
}
