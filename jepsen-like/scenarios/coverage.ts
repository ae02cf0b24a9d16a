// Counts what happened in a run: a run without a failover proves nothing about failover.

import { reportedKind } from "../../src/core/control/state/history.js";
import type { EventCounts } from "../world/sim/facts.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";

/** Counts of the events that the suite should provoke. */
export type Coverage = {
  readonly failover: number;
  readonly coldStart: number;
  /** Shards that a standby took over and served. */
  readonly standbyPromotion: number;
  readonly resumption: number;
  /** New epochs of primaries that had used half of their sequences. */
  readonly renewal: number;
  readonly leaseExpiredUnderClient: number;
  readonly rewind: number;
  /** Full catch-ups of a shard's replica. */
  readonly snapshotInstall: number;
  /** Snapshots of the control state that replaced a node's log. */
  readonly controlSnapshotInstall: number;
  readonly compaction: number;
  readonly handOver: number;
  readonly handOverAborted: number;
  /** Replicas that moved between nodes, and moves that were aborted. */
  readonly moveCommitted: number;
  readonly moveAborted: number;
  readonly split: number;
  readonly merge: number;
  /** Changes of the control plane's voters. */
  readonly membershipChange: number;
  readonly election: number;
  readonly forward: number;
  readonly copiesCompared: number;
  /** Ranges that the nodes compared. Runs with random faults count only those during the faults. */
  readonly rangesVerified: number;
  readonly lossesCounted: number;
  /** Changes and flushes of namespaces that were committed under load. */
  readonly configChange: number;
  /** Mutations that were deduplicated. */
  readonly retryDeduplicated: number;
  /** Redirects caused by a stale shard map. */
  readonly redirect: number;
  readonly eviction: number;
  readonly outOfMemory: number;
  readonly emptyRestart: number;
  readonly rollingRestart: number;
  readonly diskFailure: number;
  readonly lostTail: number;
  readonly tornTail: number;
  readonly refusedStore: number;
  /** Nodes that were removed from the cluster, and whose process then exited. */
  readonly removal: number;
  /** A process exited because of a duplicate node ID. */
  readonly namesakeEnded: number;
  readonly phasePause: number;
  readonly callBehindPause: number;
  readonly probeAnswer: number;
  /** Successful admin commands, and admin requests that got more than one response. */
  readonly adminDone: number;
  readonly adminRepeat: number;
  /** Replies while a change of their namespace was committed but not yet effective everywhere. */
  readonly replyUnderChange: number;
  /** Streams of map changes that were opened, and changes that arrived on them. */
  readonly mapReset: number;
  readonly mapDelta: number;
  /** Near cache hits, received invalidations, and gaps in their streams. */
  readonly nearHit: number;
  readonly nearInvalidated: number;
  readonly streamGap: number;
  /** Load leases granted, and fills that came too late. */
  readonly loadLease: number;
  readonly fillFenced: number;
  /** Stored results of nested loads. */
  readonly fillDerived: number;
  /** Redis transactions whose replies were checked. */
  readonly redisTransaction: number;
};

/** The coverage of a run in which nothing happened. */
export const noCoverage: Coverage = {
  failover: 0,
  coldStart: 0,
  standbyPromotion: 0,
  resumption: 0,
  renewal: 0,
  leaseExpiredUnderClient: 0,
  rewind: 0,
  snapshotInstall: 0,
  controlSnapshotInstall: 0,
  compaction: 0,
  handOver: 0,
  handOverAborted: 0,
  moveCommitted: 0,
  moveAborted: 0,
  split: 0,
  merge: 0,
  membershipChange: 0,
  election: 0,
  forward: 0,
  copiesCompared: 0,
  rangesVerified: 0,
  lossesCounted: 0,
  configChange: 0,
  retryDeduplicated: 0,
  redirect: 0,
  eviction: 0,
  outOfMemory: 0,
  emptyRestart: 0,
  rollingRestart: 0,
  diskFailure: 0,
  lostTail: 0,
  tornTail: 0,
  refusedStore: 0,
  removal: 0,
  namesakeEnded: 0,
  phasePause: 0,
  callBehindPause: 0,
  probeAnswer: 0,
  adminDone: 0,
  adminRepeat: 0,
  replyUnderChange: 0,
  mapReset: 0,
  mapDelta: 0,
  nearHit: 0,
  nearInvalidated: 0,
  streamGap: 0,
  loadLease: 0,
  redisTransaction: 0,
  fillFenced: 0,
  fillDerived: 0,
};

/** Reads the coverage from a cluster. */
export function coverageOf(cluster: SimCluster): Coverage {
  const { history, operations, losses } = cluster.control.newest;
  const rows = (kind: string): number => history.filter((row) => reportedKind(row) === kind).length;
  const ended = (kind: string, phase: string): number =>
    [...operations.values()].filter((one) => one.kind === kind && one.phase === phase).length;
  const { metrics, serving } = cluster;
  const events = (kind: string): number =>
    metrics.value(`holdfast_replication_events_total{${kind}}`);
  let election = 0;
  let installs = 0;
  for (const node of cluster.nodes.values()) {
    installs += node.disk.snapshotsInstalled;
    election = Math.max(election, node.running?.driver.raftStatus().term ?? 0);
  }
  return {
    failover: rows("failover"),
    coldStart: rows("cold-start"),
    standbyPromotion: cluster.promotedItems.count,
    resumption: history.filter((row) => reportedKind(row) === "failover" && row.from === row.to)
      .length,
    renewal: rows("renewal"),
    leaseExpiredUnderClient: serving.lapses,
    rewind: events("rewound"),
    snapshotInstall: events("snapshot-begun"),
    controlSnapshotInstall: installs,
    compaction: metrics.value("holdfast_raft_snapshots_total"),
    handOver: ended("hand-over", "done"),
    handOverAborted: ended("hand-over", "aborted"),
    moveCommitted: ended("move", "done"),
    moveAborted: ended("move", "aborted"),
    split: ended("split", "done"),
    merge: ended("merge", "done"),
    election: Math.max(0, election - (cluster.knobs.age?.lastTerm ?? 0)),
    forward: metrics.value("holdfast_forwards_total"),
    copiesCompared: cluster.copiesCompared,
    rangesVerified: metrics.value("holdfast_verified_ranges_total"),
    lossesCounted: losses.filter((loss) => loss.lostCount !== "unknown").length,
    configChange: rows("namespace-set") + rows("namespace-flush"),
    ...ofFacts(cluster.facts),
    adminDone: cluster.adminHistory.operations.filter(({ ending }) => ending === "ok").length,
    adminRepeat: cluster.adminHistory.operations.filter(({ replies }) => replies.length > 1).length,
    replyUnderChange: cluster.configs.repliesUnderChange,
    mapReset: cluster.mapStreams.resets,
    mapDelta: cluster.mapStreams.deltas,
    outOfMemory: cluster.history.operations.filter(({ error }) => error === "OUT_OF_MEMORY").length,
  };
}

function ofFacts(facts: EventCounts) {
  return {
    retryDeduplicated: facts.repeated,
    redirect: facts.redirects,
    membershipChange: facts.voterChanges,
    eviction: facts.evictions,
    emptyRestart: facts.emptyRestarts,
    rollingRestart: facts.rollingRestarts,
    copyKept: facts.replicasCheckpointed,
    diskFailure: facts.diskFailures,
    lostTail: facts.lostTails,
    tornTail: facts.tornTails,
    refusedStore: facts.refusedStores,
    removal: facts.removals,
    namesakeEnded: facts.duplicateIdExits,
    phasePause: facts.phasePauses,
    callBehindPause: facts.callsBehindPause,
    probeAnswer: facts.probeReplies,
    nearHit: facts.nearHits,
    nearInvalidated: facts.nearEvents,
    streamGap: facts.nearGaps,
    loadLease: facts.loadLeases,
    redisTransaction: facts.redisTransactions,
    fillFenced: facts.fencedFills,
    fillDerived: facts.derivedFills,
  };
}

export function addCoverage(a: Coverage, b: Coverage): Coverage {
  const sum = { ...a } as Record<keyof Coverage, number>;
  for (const key of Object.keys(b) as (keyof Coverage)[]) sum[key] += b[key];
  return sum;
}
