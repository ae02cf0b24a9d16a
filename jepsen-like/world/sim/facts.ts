// Counts events of a simulated run that neither the control state nor the metrics show, so that the
// suite can report which situations it has exercised.

/** Counts since the world began. */
export type EventCounts = {
  /** Processes that came back with an empty disk under their old node id. */
  emptyRestarts: number;
  /** Restarts of all nodes in turn that were completed. */
  rollingRestarts: number;
  /** Processes that exited because their disk could not be written. */
  diskFailures: number;
  /** Crashes that lost writes in flight. */
  lostTails: number;
  /** Crashes that left half of a record behind. */
  tornTails: number;
  /** Processes that refused to start from a damaged store. */
  refusedStores: number;
  /** Processes that exited because their node was removed from the cluster. */
  removals: number;
  /** Processes that exited because of a duplicate node ID. */
  duplicateIdExits: number;
  /** Processes that were paused exactly inside a phase of a handover. */
  phasePauses: number;
  /** Calls that waited for a paused process, which served them after it resumed. */
  callsBehindPause: number;
  /** Probe calls that succeeded. */
  probeReplies: number;
  /** Mutations that were deduplicated. */
  repeated: number;
  /** Items that were evicted, on every replica. */
  evictions: number;
  redirects: number;
  /** Changes of the control plane's voters that its leader began. */
  voterChanges: number;
  /** Near cache hits, received events and gaps. */
  nearHits: number;
  nearEvents: number;
  nearGaps: number;
  /** Load leases granted, and fills that came too late. */
  loadLeases: number;
  fencedFills: number;
  /** Stored values that were built from other cached values. */
  derivedFills: number;
  /** Redis transactions whose replies were checked. */
  redisTransactions: number;
  /** Replicas written to shutdown checkpoints. */
  replicasCheckpointed: number;
};

export function zeroEventCounts(): EventCounts {
  return {
    emptyRestarts: 0,
    rollingRestarts: 0,
    diskFailures: 0,
    lostTails: 0,
    tornTails: 0,
    refusedStores: 0,
    removals: 0,
    duplicateIdExits: 0,
    phasePauses: 0,
    callsBehindPause: 0,
    probeReplies: 0,
    repeated: 0,
    evictions: 0,
    redirects: 0,
    voterChanges: 0,
    nearHits: 0,
    nearEvents: 0,
    nearGaps: 0,
    loadLeases: 0,
    fencedFills: 0,
    derivedFills: 0,
    redisTransactions: 0,
    replicasCheckpointed: 0,
  };
}
