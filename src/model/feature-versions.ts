// The cluster version that introduced each rule of the control plane. A log keeps its old entries
// until it is compacted, and every node must replay them with their original results, so these
// entries are frozen. Only the replay and the readers of old files may import this table: all other
// code runs at a supported version. Encoded fields declare their version in their format (`since`).

export const introducedIn = {
  // Release 0.2.0
  historyRetention: 2,
  emptyLossesIgnored: 2,
  explicitReadMode: 2,
  handoverOnJoin: 2,
  secondStateHash: 2,
  /** Atomic operations, whose results are stored for retries. */
  steps: 2,
  users: 2,

  // Release 0.3.0
  newcomers: 3,
  primaryChoices: 3,
  pinnedReplicas: 3,

  // Release 0.4.0
  /** Memory grants, and the pool of `max_bytes=auto`. */
  grants: 4,
  newDefaults: 4,
  rewordedMessages: 4,

  // Release 0.5.0
  /** Recoveries compare journals, stop at damage and record gaps. */
  checkedRecovery: 5,
  configSetMarker: 5,
  /** A cluster can start at a version, or rise to it from any earlier one. */
  directVersions: 5,
  /** Stored positions, incoming links, and gaps that spare unevictable items. */
  linkState: 5,

  // Release 0.6.0
  /** History events have the old and new value of each setting, and who started an operation. */
  detailedHistory: 6,
  /** Write-behind keeps unflushed columns and deletes, and starts with an empty cache. */
  pendingChanges: 6,

  // Release 0.7.0
  /** Cold starts also wait for the changes that remain unflushed after write-behind has ended. */
  backlogReports: 7,
  /** A primary's new epoch is a clean takeover, with a history event of its own. */
  epochRenewals: 7,
  /** Removed nodes do not count towards the node limit. */
  uncountedRemovals: 7,
  /** A region that is declared lost is not awaited, and promotions report unevictable items. */
  lostRegions: 7,
  /** The pool's evictable items may use more of a node's memory. */
  largerPool: 7,

  // Release 1.0.0-rc.1
  /** A checkpoint is complete even if a handover promoted its replica after the seal. */
  sealedSuccessors: 8,
  /** A user's certificates stay revoked after its deletion. */
  deletedUsers: 8,

  // Release 1.0.0-rc.2
  /** A checkpoint stays usable until its replicas are activated, and planned stops are awaited. */
  activation: 9,
  /** A move does not wait for a replacement on a witness, or in a region that needs none. */
  usableSpares: 9,

  // Release 1.0.0-rc.3
  /** A third node notes what a shard's last backup misses, so that it can still be promoted. */
  standbys: 10,
  /** An importing namespace records the slots in which it has lost data. */
  importLosses: 10,

  // Release 1.0.0-rc.4
  /** Loss records have a time. */
  lossTimes: 11,
  /** A `trusted_outage` of one minute, the former default, becomes `auto`. */
  automaticOutages: 11,
  /** Durable namespaces are `insync`, and only `on_loss=empty` gives up on an absent journal. */
  durableDefaults: 11,
  /** A recovered cluster keeps its unevictable namespaces closed until they are imported. */
  awaitedImports: 11,
  /** A node with out-of-sync replicas is the last choice for keeping a standby's notes. */
  responsiveKeepers: 11,
  /** Memory that no other node can match with a replica does not count towards the budget. */
  unevenMemory: 11,
} as const;
