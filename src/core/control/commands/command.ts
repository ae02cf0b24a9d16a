// The commands of the control plane: the only things that change its state. A command that touches
// a shard carries the state it expects; if that has changed, it does nothing and returns CONFLICT.

import { assert } from "../../../base/assert.js";
import {
  counter,
  double,
  encodedAs,
  enumOf,
  flag,
  kindSince,
  list,
  omittable,
  optional,
  outcome,
  since,
  struct,
  text,
  union,
  type ValueOf,
} from "../../../base/schema.js";
import { errorCode } from "../../../model/cache-error.js";
import type { ClusterVersion } from "../../../model/cluster-version.js";
import type {
  ClusterId,
  Epoch,
  Incarnation,
  NamespaceId,
  NodeId,
  Sequence,
  ShardId,
  ShardTime,
  Slot,
} from "../../../model/ids.js";
import { incomingLink } from "../../../model/links.js";
import { namespaceConfig } from "../../../model/namespace-config.js";
import { eventScopes, journalModes, settings } from "../../../model/settings.js";
import { member, promotedItems, registration, shardExpectation } from "../../../model/shard-map.js";
import { slotRange } from "../../../model/shard-parts.js";
import { grant } from "../../../model/user.js";
import { registeredJob } from "../../../model/worker-jobs.js";

const expect = shardExpectation;
const config = namespaceConfig;
const reason = text();

/** An optional node id, encoded as an empty string if absent. */
const optionalNodeId = encodedAs<NodeId | undefined, string>(text(), {
  to: (node) => node ?? "",
  from: (name) => (name || undefined) as NodeId | undefined,
});

/** Installs a primary on a shard without one: from the in-sync set, or cold (empty). */
const failoverItem = struct({
  expect,
  to: member,
  cold: flag,
  /** The last sequence `to` reported: all records up to it survive. 0 when cold. */
  keptThrough: counter(),
  /** Set if `to` has proof that the previous primary acknowledged no later write. */
  isFinal: omittable(since(10, optional(flag), undefined), undefined),
});

/**
 * Moves one replica of a shard between processes. It carries no shard version, so other changes of
 * the shard do not conflict with it.
 */
const moveItem = struct({ shard: counter<ShardId>(), from: member, to: member });

/**
 * The replicas that a process checkpointed at shutdown ⚑, including everything that they had
 * applied or acknowledged. Valid only while the shards still list that process.
 */
export const sealedReplicas = struct({
  incarnation: counter<Incarnation>(),
  copies: list(
    struct({
      shard: counter<ShardId>(),
      lo: counter<Slot>(),
      hi: counter<Slot>(),
      last: counter<Sequence>(),
      /** Whether no earlier process could still serve the shard. */
      alone: flag,
    }),
  ),
});

const offerItem = struct({
  shard: counter<ShardId>(),
  since: counter<Epoch>(),
  last: counter<Sequence>(),
  isWhole: flag,
  lacking: list(counter<NamespaceId>()),
  /** Whether the journal has every write that the node acknowledged in the other namespaces. */
  isIntact: flag,
  isFailed: flag,
  /** Whether the node has seen the shard closed for `recovery_timeout`. */
  isOverdue: flag,
  /**
   * Set once the node has seen the shard closed for the whole period in which offers are compared.
   */
  isComparisonOver: omittable(since(5, optional(flag), undefined), undefined),
  problem: omittable(since(5, optional(text()), undefined), undefined),
});

const settingsChange = struct({
  leaseMs: optional(counter()),
  copies: optional(counter()),
  autoUpgrade: optional(flag),
  autoVoters: omittable(optional(flag), undefined),
  /** Empty means none. */
  home: omittable(optional(text()), undefined),
  survive: omittable(optional(enumOf(["zone", "region"])), undefined),
  followers: omittable(optional(counter()), undefined),
  regionPatienceMs: omittable(optional(counter()), undefined),
  onHomeLost: omittable(optional(enumOf(["cold", "stale"])), undefined),
  nextRegion: omittable(optional(text()), undefined),
  givenUp: omittable(optional(text()), undefined),
  returnWaitMs: omittable(since(3, optional(counter()), undefined), undefined),
  leaseUsualMs: omittable(since(3, optional(counter()), undefined), undefined),
  autoBalance: omittable(since(3, optional(flag), undefined), undefined),
  autoSplit: omittable(since(3, optional(flag), undefined), undefined),
  journal: omittable(since(4, optional(enumOf(journalModes)), undefined), undefined),
  recoveryTimeoutMs: omittable(since(4, optional(counter()), undefined), undefined),
  links: omittable(since(4, optional(text()), undefined), undefined),
  redisEvents: omittable(since(5, optional(enumOf(eventScopes)), undefined), undefined),
  autoVerify: omittable(since(9, optional(flag), undefined), undefined),
});

/** One change of the control state. Add new kinds at the end, with their version. */
const command = union({
  /** The first command of a cluster: settings, empty shards, namespace `default`. */
  bootstrap: struct({
    clusterId: text<ClusterId>(),
    settings,
    shardCount: counter(),
    /** The cluster version to start at, with the defaults of a new cluster; 1 if absent. */
    version: omittable(since(5, optional(counter<ClusterVersion>()), undefined), undefined),
  }),
  /**
   * Registers a process; the index of this entry becomes its incarnation. `basisIndex` must be the
   * process's own applied index, not a forwarder's: a delayed registration may come from a dead
   * process, and proves nothing about a predecessor it did not know.
   */
  register: struct({
    node: text<NodeId>(),
    ...registration.fields,
    /**
     * The replicas that its predecessor left in the data directory; the process has yet to read
     * them.
     */
    sealed: omittable(since(2, optional(sealedReplicas), undefined), undefined),
  }),
  /**
   * Fences a node (optional) and fails over shards; each item succeeds or conflicts independently.
   */
  failover: struct({ fence: optional(member), items: list(failoverItem), reason }),
  /** Allows a fenced node that has returned to hold replicas and leases again. */
  unfence: struct({ node: member }),
  /** Starts or ends the draining of a node, or removes it. */
  "set-node-state": struct({
    node: member,
    state: enumOf(["ACTIVE", "DRAINING", "GONE"]),
    /** With DRAINING: the leader reactivates the node once it has held its lease for a while. */
    resting: flag,
    reason,
    /** With DRAINING: the process is stopping, and the node will return with its checkpoint. */
    returns: omittable(since(3, optional(flag), undefined), undefined),
  }),
  /** Adds joining replicas and drops replicas that are not in sync. Sent by the leader. */
  "change-copies": struct({
    items: list(struct({ expect, join: list(member), drop: list(member) })),
  }),
  /** Sent by a primary to change its in-sync set; a joining member in it becomes a backup. */
  "change-in-sync": struct({ expect, by: member, inSync: list(member) }),
  /** Begins planned handovers of shards to in-sync members. */
  "begin-hand-over": struct({ items: list(struct({ expect, to: member })), reason }),
  /**
   * Ends handovers after the primary's release: the target becomes primary at a new, clean epoch.
   */
  transfer: struct({
    /** `lastSequence` comes from the Release. */
    items: list(struct({ expect, to: member, lastSequence: counter() })),
  }),
  /** Aborts handovers: the old primary may have released, so it gets a new epoch. */
  "abort-hand-over": struct({ items: list(struct({ expect })), reason }),
  "create-namespace": struct({ name: text(), config }),
  /** Replaces a namespace's config; an undefined `expectVersion` matches any version. */
  "set-namespace": struct({
    name: text(),
    config,
    expectVersion: optional(counter()),
    /** Whether the operator set the read mode explicitly. */
    setsReadMode: omittable(since(2, optional(flag), undefined), undefined),
    /** Set if the change comes from a Redis client's CONFIG SET. */
    isConfigSet: omittable(since(5, optional(flag), undefined), undefined),
  }),
  /** Raises a namespace's generation, which empties it. */
  "flush-namespace": struct({ name: text() }),
  "delete-namespace": struct({ name: text() }),
  /** Every shard's primary now runs this version (and generation) of the namespace. */
  effective: struct({
    items: list(struct({ namespace: counter<NamespaceId>(), version: counter() })),
    /** Whether every shard has also reported that it has no dirty items. */
    isFlushed: omittable(since(7, optional(flag), undefined), undefined),
  }),
  /** A deposed primary returned and reports how many records only it had. */
  "report-loss": struct({
    shard: counter<ShardId>(),
    /** The epoch whose primary lost records, and the epoch that took over. */
    fromEpoch: counter<Epoch>(),
    toEpoch: counter<Epoch>(),
    by: member,
    lostCount: counter(),
  }),
  /**
   * Requests moves. With `together` they form one rebalance and the result's value is its id;
   * otherwise it is the id of the first move.
   */
  "begin-moves": struct({
    items: list(moveItem),
    together: flag,
    /** The drain or merge that they belong to; 0 means none. */
    parent: counter(),
    reason,
  }),
  /** Moves all replicas off a node, which stays DRAINING until an operator undoes it. */
  "begin-drain": struct({ node: member, reason }),
  /** Cancels an operation and everything that belongs to it. */
  "cancel-operation": struct({ id: counter(), reason }),
  /** Requests a split: the slots from `at` on become a new shard. */
  "begin-split": struct({
    shard: counter<ShardId>(),
    at: counter<Slot>(),
    reason,
    /** Whether the split was automatic, so that the halves may merge again automatically. */
    isAutomatic: omittable(since(3, optional(flag), undefined), undefined),
  }),
  /**
   * Splits a shard whose primary released it to itself. Both halves keep the replicas and get a new
   * epoch. `lastSequence` comes from the Release: it is the sequence of the SPLIT record.
   */
  split: struct({ expect, lastSequence: counter() }),
  /**
   * An operator's request to hand a shard over to another in-sync replica. The command carries no
   * shard version, so other changes do not conflict with it. Without `to`, any suitable replica is
   * chosen.
   */
  "hand-over-shard": struct({
    shard: counter<ShardId>(),
    to: optionalNodeId,
    reason,
    /** Whether this temporarily offloads a node with a hot key. */
    relieves: omittable(since(3, optional(flag), undefined), undefined),
  }),
  /**
   * Moves the cluster to a later version, `to`. Proposed only while every node supports it; nodes
   * that do not are then rejected.
   */
  "raise-version": kindSince(2, struct({ to: counter<ClusterVersion>(), reason })),
  /** Records a change of leader or voters, which Raft makes without a command, in the history. */
  "note-change": kindSince(
    2,
    struct({
      of: enumOf(["leader", "voters"]),
      /** A node, or several separated by commas. */
      to: text(),
      reason,
    }),
  ),
  /** An operator changes settings of the whole cluster; undefined means unchanged. */
  "change-settings": kindSince(2, struct({ change: settingsChange })),
  /** Advances a change of the lease duration by one step (see lease/length.ts). */
  "step-lease": kindSince(
    2,
    struct({
      /** The settings on which the step was decided. */
      expect: struct({ leaseMs: double(), leaseWaitMs: double(), leaseGoalMs: optional(double()) }),
    }),
  ),
  "create-user": kindSince(2, struct({ name: text(), grants: list(grant) })),
  "delete-user": kindSince(2, struct({ name: text() })),
  "change-grants": kindSince(2, struct({ name: text(), add: list(grant), remove: list(grant) })),
  /** The client generates the token and sends only its hash, so a retry is harmless. */
  "add-token": kindSince(
    2,
    struct({ name: text(), id: text(), hash: text(), expiresAt: optional(double()) }),
  ),
  "revoke-access": kindSince(
    2,
    struct({
      name: text(),
      /** Ids of tokens. */
      tokens: list(text()),
      allTokens: flag,
      /** Refuses certificates issued before this time, in seconds since 1970; 0 means none. */
      certificatesBefore: counter(),
    }),
  ),
  /** Adds and drops read replicas. Sent by the leader. */
  "change-followers": kindSince(
    2,
    struct({ items: list(struct({ expect, join: list(member), drop: list(member) })) }),
  ),
  /**
   * Promotes read replicas of shards that lost every in-sync replica. Their items start out stale,
   * since they may lack acknowledged writes.
   */
  "promote-followers": kindSince(
    2,
    struct({
      /** `keptThrough` is the last sequence that `to` reported. */
      items: list(struct({ expect, to: member, keptThrough: counter() })),
      reason,
    }),
  ),
  /**
   * With survive = region: in-sync writes do not wait for these regions until they have caught up.
   */
  "leave-regions-out": kindSince(
    3,
    struct({
      /** Separated by commas; empty means no region is excluded. */
      regions: text(),
      reason,
    }),
  ),
  /** Lowers one namespace's `max_bytes` and raises another's. */
  "move-memory": kindSince(
    3,
    struct({
      from: text(),
      to: text(),
      bytes: counter(),
      /** The expected versions of both namespaces; empty to skip the check. */
      expectVersions: list(counter()),
      reason,
    }),
  ),
  /** Records that the leader has nothing more to move to these new nodes. */
  "settle-newcomers": kindSince(3, struct({ nodes: list(member) })),
  /** Requests a merge of the shards that own slots `at - 1` and `at`. */
  "begin-merge": kindSince(3, struct({ at: counter<Slot>(), reason })),
  /** Merges shards that their primaries released to themselves; `items` come from the Releases. */
  merge: kindSince(
    3,
    struct({
      items: list(
        struct({ expect, lastSequence: counter<Sequence>(), time: counter<ShardTime>() }),
      ),
    }),
  ),
  /** Makes settings, namespaces and users match a policy, atomically. */
  "apply-policy": kindSince(
    4,
    struct({
      settings: settingsChange,
      namespaces: list(struct({ name: text(), config })),
      users: list(struct({ name: text(), grants: list(grant) })),
      prunesNamespaces: flag,
      prunesUsers: flag,
      /** Namespaces that may lose their items: the sender found them empty, or was forced. */
      discards: list(counter<NamespaceId>()),
      /** What may be pruned; undefined means anything. */
      permittedDeletions: omittable(
        since(8, optional(struct({ namespaces: list(text()), users: list(text()) })), undefined),
        undefined,
      ),
    }),
  ),
  /** A primary is about to grant a lock with a longer TTL than any before in the namespace. */
  "raise-lock-ttl": kindSince(4, struct({ name: text(), ttlMs: counter() })),
  /** The locks that were lost in the epoch `since` have expired, up to this TTL. */
  "end-lock-wait": kindSince(4, struct({ since: counter<Epoch>(), ttlMs: counter() })),
  /** A primary reports the unevictable items that became stale after an outage. */
  "report-stale": kindSince(
    4,
    struct({
      shard: counter<ShardId>(),
      epoch: counter<Epoch>(),
      namespaces: list(text()),
      items: counter(),
      isPromotion: omittable(since(7, optional(flag), undefined), undefined),
      /** Set if this node has instead deleted a checkpoint with such items, for its space. */
      deletedOn: omittable(since(11, optional(text<NodeId>()), undefined), undefined),
    }),
  ),
  /** Reports the data that a node's journal holds for closed shards. */
  offer: kindSince(4, struct({ by: member, items: list(offerItem) })),
  /** The chosen node has replayed its journal, and takes over the closed shard. */
  restore: kindSince(4, struct({ shard: counter<ShardId>(), since: counter<Epoch>(), by: member })),
  /** An operator ends a namespace's wait for missing journals, or else for lost locks. */
  "recover-namespace": kindSince(4, struct({ name: text(), locks: flag })),
  "add-links": kindSince(5, struct({ names: list(text()) })),
  /** Removes the outgoing and the incoming link of this name. */
  "remove-link": kindSince(5, struct({ name: text() })),
  /** Adds or updates an incoming link, and removes those of the clusters that it replaces. */
  "put-incoming-link": kindSince(5, struct({ link: incomingLink, replaces: list(text()) })),
  /** Records who requested a change of leader or voters, since Raft's own entries name no user. */
  "note-request": kindSince(
    6,
    struct({
      reason,
      /** The replica that is rebuilt, if the request is a repair. */
      repair: omittable(
        since(9, optional(struct({ shard: counter<ShardId>(), node: text() })), undefined),
        undefined,
      ),
    }),
  ),
  /** A process has loaded these replicas. Once they may change, its checkpoint is outdated. */
  activate: kindSince(9, struct({ node: member, copies: sealedReplicas.fields.copies })),
  /** Nodes have returned from planned stops, so the missing ones were presumably stopped too. */
  "settle-returns": kindSince(9, struct({ returned: list(member), missing: list(member) })),
  /** A namespace has skipped a link's flush. */
  "miss-flush": kindSince(9, struct({ name: text() })),
  /** Ends the report of skipped flushes, unless one is later than the index `through`. */
  "dismiss-flush": kindSince(9, struct({ name: text(), through: optional(counter()) })),
  /** Sent by a primary whose keeper is late, or by a standby that will not take over. */
  "end-standby": kindSince(10, struct({ shard: counter<ShardId>(), since: counter(), by: member })),
  /** A standby has its notes, and takes over shards that have no in-sync replica left. */
  "promote-standby": kindSince(
    10,
    struct({
      by: member,
      items: list(struct({ expect, keptThrough: counter(), notedThrough: counter<Sequence>() })),
    }),
  ),
  /** The standby that was promoted at this epoch has counted its items. */
  "report-promotion": kindSince(
    10,
    struct({ shard: counter<ShardId>(), epoch: counter<Epoch>(), items: promotedItems }),
  ),
  /** An importing namespace has lost items that were stored in these slots. */
  "report-import-loss": kindSince(10, struct({ name: text(), slots: list(slotRange) })),
  /** Lets the importer copy the lost slots again, unless a loss is later than `through`. */
  "accept-import-loss": kindSince(10, struct({ name: text(), through: counter() })),
  "register-jobs": kindSince(10, struct({ jobs: list(registeredJob) })),
  /** Without names, it forgets all jobs of the kind. */
  "forget-jobs": kindSince(10, struct({ jobKind: registeredJob.fields.kind, names: list(text()) })),
});

export type Command = ValueOf<typeof command>;
type CommandOf<Kind extends Command["kind"]> = Extract<Command, { kind: Kind }>;
export type SealedReplicas = ValueOf<typeof sealedReplicas>;
export type SealedReplica = SealedReplicas["copies"][number];
export type FailoverItem = ValueOf<typeof failoverItem>;
export type MoveItem = ValueOf<typeof moveItem>;
export type Bootstrap = CommandOf<"bootstrap">;
export type Register = CommandOf<"register">;
export type Activate = CommandOf<"activate">;
export type SettleReturns = CommandOf<"settle-returns">;
export type Failover = CommandOf<"failover">;
export type Unfence = CommandOf<"unfence">;
export type SetNodeState = CommandOf<"set-node-state">;
export type ChangeReplicas = CommandOf<"change-copies">;
export type ChangeInSync = CommandOf<"change-in-sync">;
export type ChangeFollowers = CommandOf<"change-followers">;
export type PromoteFollowers = CommandOf<"promote-followers">;
export type EndStandby = CommandOf<"end-standby">;
export type PromoteStandby = CommandOf<"promote-standby">;
export type ReportPromotion = CommandOf<"report-promotion">;
export type BeginHandOver = CommandOf<"begin-hand-over">;
export type HandOverShard = CommandOf<"hand-over-shard">;
export type Transfer = CommandOf<"transfer">;
export type AbortHandOver = CommandOf<"abort-hand-over">;
export type BeginMoves = CommandOf<"begin-moves">;
export type BeginSplit = CommandOf<"begin-split">;
export type Split = CommandOf<"split">;
export type BeginMerge = CommandOf<"begin-merge">;
export type MergeShards = CommandOf<"merge">;
export type BeginDrain = CommandOf<"begin-drain">;
export type CancelOperation = CommandOf<"cancel-operation">;
export type CreateNamespace = CommandOf<"create-namespace">;
export type SetNamespace = CommandOf<"set-namespace">;
export type MoveMemory = CommandOf<"move-memory">;
export type FlushNamespace = CommandOf<"flush-namespace">;
export type DeleteNamespace = CommandOf<"delete-namespace">;
export type Effective = CommandOf<"effective">;
export type ReportLoss = CommandOf<"report-loss">;
export type ReportStale = CommandOf<"report-stale">;
export type RaiseLockTtl = CommandOf<"raise-lock-ttl">;
export type EndLockWait = CommandOf<"end-lock-wait">;
export type OfferItem = ValueOf<typeof offerItem>;
export type MakeOffers = CommandOf<"offer">;
export type Restore = CommandOf<"restore">;
export type RecoverNamespace = CommandOf<"recover-namespace">;
export type RaiseVersion = CommandOf<"raise-version">;
export type ChangeSettings = CommandOf<"change-settings">;
export type StepLease = CommandOf<"step-lease">;
export type LeaveRegionsOut = CommandOf<"leave-regions-out">;
export type SettleNewcomers = CommandOf<"settle-newcomers">;
export type NoteChange = CommandOf<"note-change">;
export type NoteRequest = CommandOf<"note-request">;
export type ApplyPolicy = CommandOf<"apply-policy">;
export type AddLinks = CommandOf<"add-links">;
export type MissFlush = CommandOf<"miss-flush">;
export type DismissFlush = CommandOf<"dismiss-flush">;
export type ReportImportLoss = CommandOf<"report-import-loss">;
export type AcceptImportLoss = CommandOf<"accept-import-loss">;
export type RegisterJobs = CommandOf<"register-jobs">;
export type ForgetJobs = CommandOf<"forget-jobs">;
export type RemoveLink = CommandOf<"remove-link">;
export type PutIncomingLink = CommandOf<"put-incoming-link">;
export type CreateUser = CommandOf<"create-user">;
export type DeleteUser = CommandOf<"delete-user">;
export type ChangeGrants = CommandOf<"change-grants">;
export type AddToken = CommandOf<"add-token">;
export type RevokeAccess = CommandOf<"revoke-access">;

/**
 * The cluster version that introduced a command. The command that raises the version works in any.
 */
export function firstVersionOf(kind: Command["kind"]): ClusterVersion {
  return kind === "raise-version" ? 1 : command.since(kind);
}

/**
 * The version to encode a command in. A command that sets the version is written in the new
 * one: a node that cannot read it must stop there.
 */
export function versionToWrite(proposed: Command, current: ClusterVersion): ClusterVersion {
  if (proposed.kind === "bootstrap") return proposed.version ?? current;
  const version = proposed.kind === "raise-version" ? proposed.to : current;
  const first = command.since(proposed.kind);
  assert(version >= first, () => `${proposed.kind} in cluster version ${version}`);
  return version;
}

/** A command as stored in the log. */
export const loggedCommand = struct({
  /** Identity of an admin request; undefined for the leader's own, which carry `expect`. */
  requestId: optional(text()),
  /** The index that the sender had applied. */
  basisIndex: counter(),
  /** The sender's wall clock. It is displayed, and measures how long failed starts took. */
  at: double(),
  /** The requesting user; undefined if anonymous. */
  by: omittable(since(2, optional(text()), undefined), undefined),
  command,
});
export type LoggedCommand = ValueOf<typeof loggedCommand>;

export const commandResult = outcome(
  struct({
    index: counter(),
    /**
     * Shards whose item was not applied because its expectation or another condition failed. The
     * other items were applied; if none was, the result is not ok.
     */
    conflicts: list(counter<ShardId>()),
    /** The incarnation of a Register, the id of a namespace or first operation; else 0. */
    value: counter(),
  }),
  struct({
    index: counter(),
    code: errorCode,
    message: text(),
  }),
);
export type CommandResult = ValueOf<typeof commandResult>;
