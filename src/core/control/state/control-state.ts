// The state of the control plane, which every node computes from the Raft log with the same result
// (PROTOCOL §2). Values are immutable; `apply` shares unchanged parts. Maps are in key order on
// every node, even after a snapshot, so that iteration is deterministic.

import {
  counter,
  double,
  encodedAs,
  enumOf,
  flag,
  flags,
  joined,
  list,
  omittable,
  optional,
  type Shape,
  since,
  struct,
  text,
  type ValueOf,
} from "../../../base/schema.js";
import { SortedMap } from "../../../base/sorted-map.js";
import type { ClusterVersion } from "../../../model/cluster-version.js";
import type {
  ClusterId,
  Epoch,
  Incarnation,
  MapVersion,
  NamespaceId,
  NodeId,
  ShardId,
} from "../../../model/ids.js";
import { isMirrored } from "../../../model/import-losses.js";
import { namespaceConfig, type ReadMode } from "../../../model/namespace-config.js";
import { defaultSettings, settings } from "../../../model/settings.js";
import { member, nodeState, promotedItems, registration, shard } from "../../../model/shard-map.js";
import { type SlotRange, slotRange } from "../../../model/shard-parts.js";
import { type User, type Users, user } from "../../../model/user.js";
import { type OperationRecord, type Operations, operation } from "./operation.js";
import { inKeyOrder } from "./ordered.js";
import { type Request, type RequestRow, RequestTable, request } from "./request-table.js";

const pendingCheckpoint = struct({
  writer: counter<Incarnation>(),
  /** The node's wall clock at its latest registration. */
  registeredAt: double(),
  /** The time that earlier starts have spent on it. */
  blockedMs: double(),
});

const node = joined(
  struct({
    id: text<NodeId>(),
    incarnation: counter<Incarnation>(),
    ...registration.fields,
    state: nodeState,
    /**
     * Whether this registration has its predecessor's storeId. Unused, since a cloned machine has
     * it too, but early releases include it in the state hash.
     */
    provesPredecessorDead: flag,
    /**
     * The leader's wall clock when the process announced a graceful shutdown, after which its node
     * returns with its replicas; undefined means that it did not.
     */
    leftAt: omittable(since(3, optional(double()), undefined), undefined),
    /**
     * Set from the time the node joins until it has its share of the shards, or an operator cancels
     * the rebalance.
     */
    isNewcomer: omittable(since(3, optional(flag), undefined), undefined),
    /** Set until the process activates the replicas of the checkpoint that it registered with. */
    checkpoint: omittable(since(9, optional(pendingCheckpoint), undefined), undefined),
    /** Set from such a registration until the leader has looked for other stopped nodes. */
    hasReturned: omittable(since(9, optional(flag), undefined), undefined),
    /** Whether the process was stopped, or is presumed so. Its last replicas are then awaited. */
    isAwaited: omittable(since(9, optional(flag), undefined), undefined),
  }),
  flags({
    /** Temporarily DRAINING, until the leader reactivates the node. */
    resting: 1,
    /**
     * Drained by an operator. The node stays DRAINING across restarts and outages until an operator
     * reactivates it.
     */
    drained: 2,
  }),
);
export type NodeRecord = ValueOf<typeof node>;

/** The settings of a namespace that CONFIG SET can change. */
export const overridableSettings = ["eviction", "keyspaceEvents"] as const;
const override = struct({ setting: enumOf(overridableSettings), before: text() });

/** The data that a namespace has lost in the current phase of its live migration. */
const importLoss = struct({
  /** The log index of the latest loss. */
  at: counter(),
  /** The slots of the clients' keys; empty once the loss is accepted. */
  slots: list(slotRange),
});

/** `version` is the log index of its last change of config or generation, or of `importLoss.at`. */
const namespace = struct({
  id: counter<NamespaceId>(),
  name: text(),
  version: counter(),
  /** The highest version known to be applied by all primaries. */
  effectiveVersion: counter(),
  /** Starts at 1 and increases with each flush. */
  generation: counter(),
  config: namespaceConfig,
  /**
   * Whether the configured read mode is the default for reads. False for a mode stored while it had
   * no effect, since applications would suddenly read older values.
   */
  hasReadMode: omittable(since(2, optional(flag), undefined), undefined),
  /** The longest TTL of any granted lock, as an upper bound; undefined if none was granted. */
  lockTtlMs: omittable(since(4, optional(counter()), undefined), undefined),
  /** The log index at which the namespace was last linked; undefined if unknown or never. */
  linkedAt: omittable(since(5, optional(counter()), undefined), undefined),
  /** The settings that CONFIG SET has changed, with the values that they had before. */
  overridden: omittable(since(5, optional(list(override)), undefined), undefined),
  /** Set from the end of write-behind until no primary has dirty items. */
  mayHaveBacklog: omittable(since(7, optional(flag), undefined), undefined),
  /** The log index of the last flush of a link that was skipped, until an operator acts. */
  missedFlushAt: omittable(since(9, optional(counter()), undefined), undefined),
  importLoss: omittable(since(10, optional(importLoss), undefined), undefined),
  /** Set from a disaster recovery until the namespace's items are imported or given up. */
  awaitsImport: omittable(since(11, optional(flag), undefined), undefined),
});
export type NamespaceRecord = ValueOf<typeof namespace>;

/** The slots that are no longer copied to the source server of an import. */
export function lostSlotsOf({ config, importLoss }: NamespaceRecord): readonly SlotRange[] {
  return isMirrored(config.import) ? (importLoss?.slots ?? []) : [];
}

/** The default read mode. */
export function readModeOf({ config, hasReadMode }: NamespaceRecord): ReadMode {
  return hasReadMode === true ? config.readMode : "linearizable";
}

/**
 * `closed` means that a later record has the outcome; `lossy` means writes may be lost, and deleted
 * items may reappear.
 */
const durableOutcomes = ["closed", "exact", "lossy", "lost"] as const;

/** The writes that a failover may have lost. */
const loss = struct({
  shard: counter<ShardId>(),
  fromEpoch: counter<Epoch>(),
  toEpoch: counter<Epoch>(),
  /** The replica that had the missing records. */
  from: optional(member),
  clean: flag,
  /** Every record up to this sequence was kept; 0 after a cold start. */
  keptThrough: counter(),
  /** "unknown" until the deposed primary returns, which it may never do. */
  lostCount: encodedAs<number | "unknown", number | undefined>(optional(counter()), {
    to: (count) => (count === "unknown" ? undefined : count),
    from: (count) => count ?? "unknown",
  }),
  /** Set if no failover happened, but an outage made items of these namespaces stale. */
  staleIn: omittable(since(4, optional(list(text())), undefined), undefined),
  /** The outcome for the shard's durable namespaces; undefined if it is the same for all. */
  durable: omittable(since(4, optional(enumOf(durableOutcomes)), undefined), undefined),
  /** Set if an exact journal could not be checked against those of all other in-sync replicas. */
  isUnconfirmed: omittable(since(5, optional(flag), undefined), undefined),
  /** Set if the promotion of a read replica, not an outage, made the items of `staleIn` stale. */
  isPromotion: omittable(since(7, optional(flag), undefined), undefined),
  /** Set if a standby took over. It reports its items once it has begun the epoch. */
  standby: omittable(
    since(10, optional(struct({ items: optional(promotedItems) })), undefined),
    undefined,
  ),
  /** The Unix time of the entry that recorded it, in milliseconds. */
  time: omittable(since(11, optional(double()), undefined), undefined),
  /** When the former primary reported lost writes, which may be much later. */
  countedAt: omittable(since(11, optional(double()), undefined), undefined),
  /** The namespaces that then had unflushed changes from an earlier `write_behind`, if any. */
  backlogs: omittable(since(11, optional(list(text())), undefined), undefined),
  /** Set if this node has deleted a checkpoint with items of `staleIn`, for its space. */
  deletedOn: omittable(since(11, optional(text<NodeId>()), undefined), undefined),
});
export type LossRecord = ValueOf<typeof loss>;

const historyRow = struct({
  index: counter(),
  /** Leader's wall clock in milliseconds, for display only. */
  time: double(),
  /** `failover`, `handover`, `register`, `fence`, `unfence`, `namespace-create`, … */
  kind: text(),
  shards: list(counter<ShardId>()),
  from: text(),
  to: text(),
  reason: text(),
  /** The requesting user; undefined for anonymous users and for the cluster itself. */
  by: omittable(since(2, optional(text()), undefined), undefined),
});
export type HistoryRow = ValueOf<typeof historyRow>;

/** A map keyed by a field of its records, stored as a list in snapshots. */
function keyedList<K extends string | number, T>(
  record: Shape<T>,
  keyOf: (one: T) => K,
  from: (entries: readonly (readonly [K, T])[]) => ReadonlyMap<K, T>,
): Shape<ReadonlyMap<K, T>> {
  return encodedAs(list(record), {
    to: (map) => [...map.values()],
    from: (recordShapes) => from(recordShapes.map((one) => [keyOf(one), one])),
  });
}

const deletedUser = struct({ name: text(), certificatesSince: counter() });

const noUsers: Users = SortedMap.of<string, User>([]);

/** Everything that the Raft log determines, as stored in snapshots. */
export const storedState = struct({
  /** Index of the last applied command. */
  appliedIndex: counter(),
  /** undefined until Bootstrap was applied. */
  clusterId: optional(text<ClusterId>()),
  mapVersion: counter<MapVersion>(),
  settings,
  nodes: keyedList(node, ({ id }) => id, inKeyOrder),
  /** A dense array indexed by shard id. */
  shards: list(shard),
  namespaces: keyedList(namespace, ({ name }) => name, SortedMap.of),
  /** Running and recently finished operations, by id. */
  operations: keyedList(operation, ({ id }) => id, SortedMap.of),
  /** Operations begun so far, which is also the greatest operation id. */
  operationsBegun: counter(),
  losses: list(loss),
  history: list(historyRow),
  /** Keyed by request id, in log order. */
  requests: encodedAs<ReadonlyMap<string, RequestRow>, readonly Request[]>(list(request), {
    to: (requests) => [...requests],
    from: (requests) => RequestTable.of(new Map(requests)),
  }),
  /** Unknown requests with a lower basis are refused as REQUEST_EXPIRED. */
  requestFloor: counter(),
  users: since(
    2,
    keyedList(user, ({ name }) => name, SortedMap.of),
    noUsers,
  ),
  /** The greatest namespace id that was ahead of the index of its entry; 0 means none. */
  namespaceIdFloor: since(4, counter(), 0),
  /** The certificate cutoffs of deleted users, in ascending order. */
  deletedUsers: since(8, list(deletedUser), []),
});

export type ControlState = ValueOf<typeof storedState> & {
  /** Which formats and rules the cluster uses; see model/cluster-version.ts. */
  readonly clusterVersion: ClusterVersion;
  /** The few operations that are in progress. */
  readonly inProgress: Operations;
};

/** The records that are hashed one by one. */
export const recordShapes = {
  node,
  shard,
  namespace,
  operation,
  loss,
  historyRow,
  request,
  user,
  deletedUser,
};

/** The state before the first command. */
export const initialControlState: ControlState = {
  clusterVersion: 1,
  appliedIndex: 0,
  clusterId: undefined,
  mapVersion: 0 as MapVersion,
  settings: defaultSettings,
  nodes: new Map(),
  shards: [],
  namespaces: SortedMap.of<string, NamespaceRecord>([]),
  operations: SortedMap.of<number, OperationRecord>([]),
  inProgress: SortedMap.of<number, OperationRecord>([]),
  operationsBegun: 0,
  losses: [],
  history: [],
  requests: RequestTable.of(new Map()),
  requestFloor: 0,
  users: noUsers,
  namespaceIdFloor: 0,
  deletedUsers: [],
};
