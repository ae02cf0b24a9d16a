// Starts a simulated cluster as if it had run for years: with a compacted Raft log, many past
// epochs and nodes, old clocks, and counters that are about to pass 2³¹ or 2³².

import { encodeControlState } from "../../../src/core/control/codec.js";
import { applyCommand } from "../../../src/core/control/commands/apply.js";
import {
  type ControlState,
  initialControlState,
  type NodeRecord,
} from "../../../src/core/control/state/control-state.js";
import type { GroupMember } from "../../../src/core/raft/membership.js";
import { encodeHardState, encodeSnapshot } from "../../../src/core/raft/record-codec.js";
import { makeSnapshot } from "../../../src/core/raft/snapshot.js";
import type { SimulatedAge } from "../../../src/core/replication/primary.js";
import * as ids from "../../../src/model/ids.js";
import type { Settings } from "../../../src/model/settings.js";
import type { StoreBatch } from "../../../src/ports/log-store.js";

export type ClusterAge = {
  /** What the monotonic clocks and the shard clocks show at the start. */
  readonly uptimeMs: number;
  /** The position of the Raft snapshot. */
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly pastEpochs: number;
  readonly removedNodes: number;
  /** The counters at which each shard's next epochs begin. Later ones begin at 0. */
  readonly counters: readonly number[];
  /** Replaces the budget for stored outcomes, which a short run could not reach. */
  readonly dedupeBytesMax: number;
};

type OldCluster = {
  readonly age: ClusterAge;
  readonly settings: Settings;
  readonly shardCount: number;
  readonly version: number;
  readonly voters: readonly GroupMember[];
};

export function simulatedAgeOf({ counters, pastEpochs, uptimeMs }: ClusterAge): SimulatedAge {
  return ({ ordinal }) => ({
    records: counters[ordinal - pastEpochs - 1] ?? 0,
    time: ids.shardTime(uptimeMs),
  });
}

/** Each voter's Raft store. The shards have no replicas, so they begin with a cold start. */
export function oldRaftStore(cluster: OldCluster): StoreBatch {
  const lastIndex = ids.logIndex(cluster.age.lastIndex);
  const lastTerm = ids.term(cluster.age.lastTerm);
  const membership = { voters: cluster.voters, learners: [] };
  const state = encodeControlState(oldControlState(cluster));
  const positions = { commitIndex: lastIndex, lastDurableIndex: lastIndex };
  return {
    version: cluster.version,
    hardState: encodeHardState({ term: lastTerm, votedFor: undefined, ...positions }),
    snapshot: encodeSnapshot(makeSnapshot({ lastIndex, lastTerm, membership, state })),
    entries: [],
  };
}

function oldControlState({ age, settings, shardCount, version }: OldCluster): ControlState {
  const clusterId = ids.clusterId("old-cluster");
  const command = { kind: "bootstrap", clusterId, settings, shardCount, version } as const;
  const logged = { requestId: undefined, basisIndex: 0, at: 0, command };
  const { state } = applyCommand(initialControlState, 1, logged);
  const index = age.lastIndex;
  const removed = Array.from({ length: age.removedNodes }, (_, at) => removedNode(at));
  return {
    ...state,
    appliedIndex: index,
    mapVersion: index as ids.MapVersion,
    nodes: new Map(removed.map((node) => [node.id, node])),
    shards: state.shards.map((shard) => ({
      ...shard,
      epoch: ids.epoch(index),
      coldEpoch: ids.epoch(index),
      configVersion: ids.configVersion(index),
      ordinal: age.pastEpochs,
    })),
  };
}

function removedNode(number: number): NodeRecord {
  const name = `gone-${String(number).padStart(5, "0")}`;
  return {
    id: ids.nodeId(name),
    storeId: ids.storeId(name),
    bootId: name,
    incarnation: ids.incarnation(2 + number),
    address: `${name}:7401`,
    httpAddress: `${name}:7501`,
    region: "local",
    zone: name,
    memoryBytes: 1024 ** 3,
    state: "GONE",
    drained: true,
    resting: false,
    provesPredecessorDead: false,
  };
}
