// The cluster version that introduced each behavior. Code compares the cluster's version with an
// entry of this table, never with a number. Encoded fields declare theirs in their format
// (`since`). The entries of released versions are frozen.

export const introducedIn = {
  // Release 0.2.0
  historyRetention: 2,
  checkpoints: 2,
  clusterWatch: 2,
  emptyLossesIgnored: 2,
  explicitReadMode: 2,
  hotKeyReports: 2,
  keyScans: 2,
  refusedItems: 2,
  regions: 2,
  replicaAges: 2,
  handoverOnJoin: 2,
  secondStateHash: 2,
  /** Atomic operations, whose results are stored for retries. */
  steps: 2,
  tagStampRetention: 2,
  users: 2,

  // Release 0.3.0
  adaptiveLeases: 3,
  homeVotes: 3,
  idleTiming: 3,
  indirectProbes: 3,
  memoryReports: 3,
  multiScriptSteps: 3,
  nearbyReads: 3,
  newcomers: 3,
  numberedFrames: 3,
  /** Large collections are stored in pages, and read in parts. */
  pages: 3,
  pipelineSteps: 3,
  primaryChoices: 3,
  publishBatches: 3,
  regionSurvival: 3,
  restartNotices: 3,
  pinnedReplicas: 3,
  /** A shard may exceed its share. */
  sharedBudgets: 3,
  thirdDeliveryFormat: 3,
  thirdStepFormat: 3,
  thirdTrafficFormat: 3,
  voterSpread: 3,

  // Release 0.4.0
  /** Published messages name their namespace, and requests their viewer. */
  channelAccess: 4,
  deliveryFlags: 4,
  durableNamespaces: 4,
  forwardBatches: 4,
  fourthFanOutFormat: 4,
  /** Memory grants, and the pool of `max_bytes=auto`. */
  grants: 4,
  localInvalidations: 4,
  lockWaits: 4,
  /** The client's node knows how to wait for a long operation. */
  longSteps: 4,
  newDefaults: 4,
  orderedRequests: 4,
  orderedSteps: 4,
  rewordedMessages: 4,
  /** A script's own error is a reply, and the script is undone. */
  scriptRollback: 4,
  /** Loss records for stale items. */
  staleItemLosses: 4,
  /** In a checkpoint, the unevictable items of all replicas precede the evictable ones. */
  unevictableFirst: 4,
  loadedFlag: 4,
  /** Forwarded sets keep this flag. */
  ignoreDeletes: 4,

  // Release 0.5.0
  /** Recoveries compare journals, stop at damage and record gaps. */
  checkedRecovery: 5,
  configSetMarker: 5,
  confirmedSubscriptions: 5,
  crossSlotMoves: 5,
  /** A cluster can start at a version, or rise to it from any earlier one. */
  directVersions: 5,
  forwardedRuns: 5,
  /** A request with a payload gets the newer fields. */
  fullNodeReports: 5,
  gapRecords: 5,
  /** Stored positions, incoming links, and gaps that spare unevictable items. */
  linkState: 5,
  lossNotices: 5,
  /** Earlier primaries end a step of reads after a few kilobytes. */
  readPipelineSteps: 5,
  resultTransfers: 5,
  /** A script without keys runs in the slot of its step. */
  scriptSlots: 5,
  shardExports: 5,
  /** Earlier primaries would accept loads that their predecessor has invalidated. */
  tagSkips: 5,

  // Release 0.6.0
  /** Rounds of tag invalidations reject the derived fills that overlap them. */
  derivedFills: 6,
  unflushedCounts: 6,
  writeFingerprints: 6,
  expiryReports: 6,
  /** Published messages skip the nodes that have no subscriber. */
  subscriberLeases: 6,
  /** Moves between slots hold both keys. */
  keyHolds: 6,
  /** History events have the old and new value of each setting, and who started an operation. */
  detailedHistory: 6,
  oneSlotDatabases: 6,
  /** Primaries decide whether cleanup may remove an item, and mark those that clients loaded. */
  reloadableRules: 6,
  /** Write-behind keeps unflushed columns and deletes, and starts with an empty cache. */
  pendingChanges: 6,
  /** Nodes test their disks for peers, and report a bad disk in their heartbeats. */
  diskReports: 6,
  /** The leader's status report says when lost shards will start empty. */
  coldStartReports: 6,

  // Release 0.7.0
  /** An item may have more than 16 tags. */
  manyTags: 7,
  /** Hangs and lost quorums count towards an explicit `trusted_outage`. */
  interruptions: 7,
  /** Primaries check that a late tag invalidation removes only reloadable items. */
  tagReplays: 7,
  /** Primaries deduplicate deletes, and grant each write-through to one attempt. */
  writeClaims: 7,
  /** Write-behind tells readers which partial rows are new. */
  newRows: 7,
  /** Cold starts also wait for the changes that remain unflushed after write-behind has ended. */
  backlogReports: 7,
  /** A primary's new epoch is a clean takeover, with a history event of its own. */
  epochRenewals: 7,
  /** Removed nodes do not count towards the node limit. */
  uncountedRemovals: 7,
  /** Replicas acknowledge each part of a shard's tables. */
  tablePartAcks: 7,
  /** Status reports list the warnings of their node. */
  warningReports: 7,
  /** A region that is declared lost is not awaited, and promotions report unevictable items. */
  lostRegions: 7,
  /** The pool's evictable items may use more of a node's memory. */
  largerPool: 7,
  /** A primary can discard the outcomes that a merge has left below their client's floor. */
  mergedOutcomeCuts: 7,

  // Release 1.0.0-rc.1
  /** Steps carry CLIENT NO-TOUCH. */
  noTouchSteps: 8,
  /** A checkpoint is complete even if a handover promoted its replica after the seal. */
  sealedSuccessors: 8,
  /** The records of unevictable namespaces store results of up to 1 MiB. */
  largeResults: 8,
  /** The fingerprint of a stored outcome identifies its namespace. */
  namespaceFingerprints: 8,
  /** A user's certificates stay revoked after its deletion. */
  deletedUsers: 8,
  /** During a live migration, links forward the clients' changes instead of the importer's. */
  linkedImports: 8,

  // Release 1.0.0-rc.2
  /** A change of the eviction policy neither revives nor removes a flushed lock. */
  settledFlushes: 9,
  /** Replicas compare digests of their items, and can be rebuilt on request. */
  verification: 9,
  /** A checkpoint stays usable until its replicas are activated, and planned stops are awaited. */
  activation: 9,
  /** An importing namespace records the flushes of links that it skips, and their waits fail. */
  missedFlushes: 9,
  /** Deletes in evictable namespaces store their outcomes, in a table of their own. */
  reloadableDeletes: 9,
  /** A request for hot keys that has a payload gets the busiest keys instead. */
  busiestKeys: 9,
  /** A move does not wait for a replacement on a witness, or in a region that needs none. */
  usableSpares: 9,

  // Release 1.0.0-rc.3
  /** A third node notes what a shard's last backup misses, so that it can still be promoted. */
  standbys: 10,
  /** Nodes report the protocol and request count of their clients to the console. */
  clientProtocols: 10,
  /** A Redis listener asks the leader whether a node that it has lost is alive. */
  listenerProbes: 10,
  /** Heartbeats name the backups that a primary cannot reach, and the leader replaces them. */
  silentBackups: 10,
  /** An importing namespace records the slots in which it has lost data. */
  importLosses: 10,
  /** Under a volatile policy, an outage spares the items without a TTL. */
  volatileOutages: 10,
  /** A primary proves to a stopping backup that its checkpoint lacks no write. */
  finalSequences: 10,
  /** The leader reports the deadline of each absent node. */
  returnReports: 10,
  /** Write-behind batches carry the cluster's registration, so that its fence can be reclaimed. */
  registrations: 10,
  /** Nodes choose by the key among the mappings of a namespace's tables. */
  keyMappings: 10,
  /** A load gives up its origin permit while it waits for nested loads. */
  pausedLoads: 10,
  /** Link logs tell writes and local invalidations from others, and requests can be repeats. */
  linkRepeats: 10,
  /** The cluster remembers the jobs of its workers, so that it can report a missing one. */
  workerJobs: 10,
} as const;
