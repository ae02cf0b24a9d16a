// The limits that several components share, with units and reasons. A limit that only one component
// uses is defined there.

const kib = 1024;
const mib = 1024 * kib;

export const limits = {
  /** Bytes of a key: an item's head stores the length in 16 bits. */
  keyBytesMax: 64 * kib,
  /** Bytes of a value: it must fit into a replication frame and a gRPC message. */
  valueBytesMax: 8 * mib,
  /** Tags on one item: item runs read the count as one byte of a varint. */
  tagsPerItemMax: 127,
  /** Bytes of one tag. */
  tagBytesMax: 256,
  /** Characters of a namespace's name. */
  namespaceNameMax: 128,
  /** Namespaces in a cluster: every shard logs the config of each. */
  namespacesMax: 1024,
  /** Nodes that one `holdfast --processes` runs. */
  processesMax: 64,
  /** Characters of a client's identity. */
  clientIdMax: 64,
  /** Keys that a node treats as hot. Each causes, or recently caused, a tenth of its load. */
  hotKeysMax: 32,
  /** A key becomes hot at this percentage of its node's capacity, and cools at half of it. */
  hotKeyPct: 10,
  /** The busiest keys that are listed if none is hot. */
  busiestKeysShown: 10,
  /** Limits on the count and size of remote primaries' responses that a node caches briefly. */
  rememberedReadsMax: 256,
  rememberedReadBytesMax: 16 * mib,
  /** Milliseconds of the longest TTL: 10 years. */
  ttlMsMax: 10 * 365 * 24 * 3_600_000,
  /** Items of one Batch request. */
  batchItemsMax: 4096,
  /** In-flight operations on one request stream. */
  sessionOperationsMax: 16_384,
  /** Bytes of in-flight large writes beyond which a node stops reading their stream. */
  sessionLargeBytesMax: 12 * mib,
  /**
   * Bytes of replies that may wait on one request stream before it stops reading requests. They
   * make up one frame, and most languages' clients accept frames only up to 4 MiB.
   */
  sessionReplyBytesMax: mib,
  /** Bytes of a session's token: a few for each shard, sometimes repeated. */
  sessionTokenBytesMax: 256 * kib,
  /** Keys or tags of one Invalidate request. */
  invalidateTargetsMax: 1024,
  /** Namespaces that one call invalidates at the same time. Each one fans out to every shard. */
  invalidateConcurrency: 32,
  /** Milliseconds after which a round of tag invalidations expires and must be repeated. */
  roundMsMax: 30_000,
  /** Open rounds that a node tracks, one per namespace. Others stay open until they expire. */
  openRoundsMax: 4096,
  /** Milliseconds for which a new primary rejects derived loads. All nodes must agree on it. */
  derivedPauseMs: 500,
  /** Bytes of one gRPC message, with room for the largest value and its envelope. */
  messageBytesMax: 16 * mib,
  /** Clients that may subscribe to one node's invalidations: each gets a copy of every event. */
  subscriptionsMax: 4096,
  /**
   * Milliseconds without a message from a shard after which a near cache must not serve its keys.
   */
  nearStalenessMs: 1000,
  /** Shards of a cluster: a shard owns at least one slot. */
  shardsMax: 16_384,
  /** Nodes of a cluster, not counting removed ones. */
  nodesMax: 1024,
  /** Items that one step may change. They form one record. */
  longStepChangesMax: 65_536,
  /** The limit for a client's commands, as opposed to scripts. More could cause an election. */
  commandChangesMax: 16_384,
  /** The additional pages of large collections that one step may change. */
  longStepPagesMax: 65_536,
  /** Bytes of keys and values that a step may write on the main thread. */
  stepBytesMax: 9 * mib,
  /** The limit in the background, for a record that is replicated in parts: 64 MiB and overhead. */
  longStepBytesMax: 80 * mib,
  /** The largest step result that is stored for retries in every namespace. */
  stepResultBytesMax: 4 * kib,
  /** The limit in unevictable namespaces: 1 MiB, with overhead. */
  unevictableResultBytesMax: mib + 4 * kib,
  /** The maximum arguments per Redis request. More would delay other clients for too long. */
  respArgsMax: 128 * 1024,
  /** Commands of one transaction. */
  respQueuedCommandsMax: 128 * 1024,
  /** Distinct keys of a transaction across slots. A larger one is not isolated. */
  transactionHoldsMax: 4096,
  /** The keys that transactions and renames may hold on one node. */
  keyHoldsMax: 256 * 1024,
  /** Bytes of one argument: a value, with a little more for scripts. */
  respBulkBytesMax: 8 * mib + 64 * kib,
  /** Bytes of a Lua script: a longer one would block its node while it is compiled. */
  respScriptBytesMax: mib,
  /** The size limits of a whole request and of an inline command. */
  respRequestBytesMax: 32 * mib,
  respLineBytesMax: 64 * kib,
  /** The limit for unauthenticated clients: the arguments of HELLO and AUTH are short. */
  respUnauthenticatedArgsMax: 10,
  respUnauthenticatedBulkBytesMax: 16 * kib,
  /** Bytes of one reply of a step: it must fit into a message to the requesting node. */
  respReplyBytesMax: 15 * mib,
  /** The reply limit for a long operation, and for a collection that is read in parts. */
  respLongReplyBytesMax: 80 * mib,
  /** The reply limit for a cross-slot MGET, whose reply is copied once more before it is sent. */
  respSpreadReplyBytesMax: 128 * mib,
  /**
   * Bytes that one client of the Redis protocol may leave unread. Only push messages can reach this
   * limit: its requests are not read while replies wait.
   */
  respUnreadBytesMax: 32 * mib,
  /** The total request and reply bytes that a node buffers for the clients of all listeners. */
  clientBuffersBytesMax: 256 * mib,
  /** Redis clients per node. Each needs a socket, so a low open file limit reduces this. */
  respClientsMax: 50_000,
  /** Keys that a client may request in one Scan. */
  scanKeysMax: 10_000,
  /** Keys that one scan examines, which takes a fraction of a millisecond. */
  scanVisitsMax: 1024,
  /** Items that one write may evict. If it needs more, they are evicted incrementally first. */
  evictionsPerWriteMax: 2048,
  /**
   * Tags whose last invalidation a shard's replica remembers for running loads. Fewer if they would
   * need more than a sixteenth of the node's memory.
   */
  tagsRememberedPerShardMax: 2 ** 20,
  /**
   * The time limit for loading a tagged value. After that, its tags' invalidations may have been
   * discarded.
   */
  loadMsMax: 10 * 60_000,
  /** Buckets of a shard's key stamps: hash of the key → sequence of the last delete. */
  keyStampBuckets: 4096,
  /** Outcomes that a shard remembers for one client's retries. */
  dedupeRowsPerClientMax: 16_384,
  /** Clients whose outcomes a shard remembers. */
  dedupeClientsMax: 8192,
  /** Heap bytes of the outcomes in all primaries of a node. Backups hold the same outcomes. */
  dedupeBytesMax: 32 * mib,
  /** Milliseconds within which clients must finish their retries. */
  retryWindowMs: 60_000,
  /** Milliseconds after which an outcome is discarded, and the session of an idle client ends. */
  clientSessionMs: 10 * 60_000,
  /** Concurrent load leases per shard: each is a row in its tables. */
  loadLeasesPerShardMax: 16_384,
  /** Milliseconds until a load lease expires: the most a caller may request, and the default. */
  loadLeaseMsMax: 60_000,
  loadLeaseMs: 10_000,
  /** Milliseconds that a caller may wait for another's load in one request. */
  loadWaitMsMax: 60_000,
  /** Callers that may wait for the load of one key, and for all loads of a node. */
  loadWaitersPerKeyMax: 32_768,
  loadWaitersPerNodeMax: 65_536,
  /** The items, and the approximate bytes, in one shard's write-behind batch. */
  flushItemsMax: 1000,
  flushBytesMax: mib,
  /** Dirty items of one namespace in one shard. Their rows are part of the shard's tables. */
  dirtyItemsMax: 16_384,
  /** Unfinished tasks that a node has assigned to one origin worker, or queued for the next. */
  originTasksMax: 4096,
  /** Items that one inspection of an origin compares. */
  inspectedItemsMax: 10_000,
  /** The callers and users that a node tracks for rate limiting. */
  boundedCallersMax: 10_000,
  /** Keys of one origin on a node that are tracked for backoff after failed loads. */
  backoffKeysMax: 10_000,
  /** Records a replica keeps in its replication log for resume and rewind. */
  replicationLogRecordsMax: 65_536,
  /** Bytes in the replication logs of all replicas on a node. A small node keeps less. */
  replicationLogsBytesMax: 256 * mib,
  /**
   * The part of those logs for fully replicated records, which near caches and lagging replicas
   * need after a failover. About a second of small writes.
   */
  spareRecordsBytesMax: 32 * mib,
  /** Bytes that a replica stages while it rewinds. */
  rewindBytesMax: 16 * mib,
  /** Bytes of records in flight to one backup of one shard. */
  replicationInFlightBytesMax: mib,
  /** Bytes of the notes that a node keeps for all standbys. */
  noteBytesMax: 16 * mib,
  /** Bytes of one snapshot or rewind chunk. */
  catchUpChunkBytes: 128 * kib,
  /** Concurrent moves per node. Each costs memory and slows the node's writes. */
  transfersPerNodeMax: 1,
  /**
   * For individually requested moves, the limit on replicas that are being filled, and on these
   * plus replicas that await their handover. The next one can thus be filled meanwhile.
   */
  askedFillsPerNodeMax: 2,
  askedTransfersPerNodeMax: 4,
  /** Shards that a node hands over at once, unless it is stopping: each pauses its writes. */
  handOversPerNodeMax: 2,
  /** For a stopping node: the minimum group size, and the number of groups for the remainder. */
  leavingGroupMin: 4,
  leavingGroupsMax: 5,
  /** Moves of one rebalance: they are all in one log entry. */
  movesPerRebalanceMax: 4096,
  /** Replies that a shard holds back while it waits for a takeover or acknowledgement. */
  heldRepliesMax: 16_384,
  /** Shards that the error of an invalidation lists. More might not fit into a trailer. */
  unreachedShardsMax: 64,
  /** Bytes and age of the failed invalidations that an SDK client keeps for a replay. */
  replayBytesMax: 8 * mib,
  replayAgeMsMax: 3_600_000,
  /** Requests a node parks while a shard has no primary. */
  parkedRequestsMax: 16_384,
  /** Bytes of values in requests that a node parks. */
  parkedBytesMax: 64 * mib,
  /** Milliseconds a node waits for an owner before it refuses with NO_PRIMARY. */
  ownerWaitMs: 1000,
  /**
   * The wait for Redis clients, which do not retry, and for callers already waiting for a load. It
   * outlasts most failovers.
   */
  longOwnerWaitMs: 3000,
  /** Leases that a Redis command on unevictable items waits: an election, a failover and slack. */
  ownerWaitLeases: 3,
  /** The wait for unary gRPC calls. Deduplication assumes that retries end within a minute. */
  failoverWaitMs: 30_000,
  /** Milliseconds for a request without a deadline. */
  defaultDeadlineMs: 5000,
  /** Milliseconds for a Redis request that takes long, blocks, or runs on an import's source. */
  longDeadlineMs: 30_000,
  /** Admin requests whose results are remembered for retries. */
  adminRequestsMax: 10_000,
  /** Rows of the failover history kept in the control state. */
  historyRowsMax: 1000,
  /** Ended operations kept in the control state. */
  operationRowsMax: 1000,
  /** Loss records kept in the control state. */
  lossRowsMax: 1000,
  /** Bytes that wait in the outgoing queue to one peer before messages are dropped. */
  peerQueueBytesMax: 64 * mib,
  /** Users of the cluster, and tokens and roles of each: every node holds all of them. */
  usersMax: 4096,
  tokensPerUserMax: 16,
  grantsPerUserMax: 64,
  /** In-flight calls to one peer. */
  peerCallsMax: 16_384,
  /** Kinds of requests that a node counts separately: by listener, operation and namespace. */
  meteredRequestsMax: 2048,
  /** Namespaces whose last hour of traffic a node keeps. The busiest are chosen. */
  trafficNamespacesMax: 64,
  /** Namespaces whose hit ratios at other sizes a node simulates. */
  curvesMax: 64,
  /** The target total of keys in those namespaces' largest miniature caches. */
  curveKeysMax: 64_000,
  /** Requests that a node simulates per second. Under the `adaptive` policy, each counts as six. */
  curveWorkPerSecond: 1800,
  /** The key bytes kept for a sampled item, and for a large item, which users may look up. */
  sampledKeyBytesMax: 256,
  namedKeyBytesMax: 2 * kib,
  /** Namespaces in one sample of a node's items, and the largest items listed for each. */
  sampledNamespacesMax: 64,
  largestItemsMax: 10,
  /** The maximum number of events that a rate limit admits within its period. */
  limitMax: 1_000_000_000,
  /** Callers that wait for one lock. Each change of the lock rewrites their names. */
  lockWaitersMax: 1000,
  /** Pages of the console that one node serves at the same time. */
  consolePagesMax: 32,
  /** Bytes of an action that a page of the console sends. */
  consoleActionBytesMax: 128 * kib,
  /**
   * A node's own proposals that wait for the leader's response. Its shards retry the rest later.
   */
  offersMax: 256,
} as const;

/** The item memory that a process can address with the default page size, rounded down to GiB. */
export const arenaBytesMax = 31 * 1024 ** 3;
