// Result types of the admin API for nodes, shards, namespaces, history and Raft, and their
// conversion from protobuf messages to plain objects.

import type { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import type { DiskStatus } from "../../model/disk-health.js";
import type { NamespaceConfig } from "../../model/namespace-config.js";
import { configFromMessage } from "../../model/namespace-schema.js";
import type { PolicyChange } from "../../model/policy.js";
import type { NodeState } from "../../model/shard-map.js";
import type { NodeDelays } from "../../model/slow-nodes.js";
import {
  type RegionSettingsView,
  regionSettingsOf,
  type VersionView,
  versionViewOf,
} from "../map/cluster-view.js";
import type { ShardView } from "../map/shard-view.js";
import { nodeStateOf, shardViewOf } from "../map/wire-records.js";

/** A node's role in the Raft group. Learners replicate the log but do not vote. */
export type RaftRole = "leader" | "follower" | "candidate" | "learner" | "unknown";

/** The freshness of an admin response. Nodes respond even without a Raft leader. */
export type AsOf = {
  /** The id of the responding node. */
  readonly node: string;
  /** Whether the Raft leader confirmed the response. If not, it may be stale. */
  readonly confirmed: boolean;
  /** Milliseconds since that node last knew a leader; 0 if it knows one. */
  readonly leaderlessMs: number;
};

/** The status of a node. */
export type NodeView = {
  readonly id: string;
  /** The advertised gRPC address, "host:port". */
  readonly address: string;
  /** The HTTP address, "host:port"; empty if the node has no HTTP listener. */
  readonly httpAddress: string;
  /** The process id; null if the node is down. */
  readonly pid: number | null;
  readonly region: string;
  readonly zone: string;
  /** The node's membership state. */
  readonly state: NodeState;
  /** Identifies the node's current process: the Raft index of its registration. */
  readonly incarnation: number;
  readonly raftRole: RaftRole;
  /** The number of shards whose primary is on this node. */
  readonly primaries: number;
  /** The number of shards with a backup replica on this node. */
  readonly backups: number;
  /** The memory available for items, in bytes. */
  readonly memoryBytes: number;
  /** How many of its primaries hold a lease now; null if the node does not report it. */
  readonly serving: number | null;
  /** What its removal could lose; absent unless it may have the last replica of a shard. */
  readonly removalWarning?: string;
};

/** An overview of the cluster's health. */
export type ClusterStatus = VersionView & {
  readonly clusterId: string;
  /** The id of the Raft leader; null if the responding node knows none. */
  readonly leader: string | null;
  /** The current Raft term. */
  readonly term: number;
  /** The Raft index of the last change to the shard map. */
  readonly mapVersion: number;
  /** The last Raft index that the responding node has applied. */
  readonly appliedIndex: number;
  /** All nodes, sorted by id. */
  readonly nodes: readonly NodeView[];
  readonly shards: {
    readonly total: number;
    /** Shards whose primary holds a confirmed lease now. */
    readonly serving: number;
    /** Shards with fewer in-sync replicas than `copies`, or than the nodes could hold. */
    readonly underReplicated: number;
    /** Shards that reject `insync` writes because only one region has in-sync replicas. */
    readonly refusing: number;
    /** The ids of the unavailable shards. Nodes of version 0.1 report none. */
    readonly unserved: readonly number[];
    /** The ids of the under-replicated shards. Nodes of version 0.1 report none. */
    readonly shortOfCopies: readonly number[];
    /** The ids of the shards whose only other replica is a standby; absent if there are none. */
    readonly standbyOnly?: readonly number[];
  };
  /** Raft voters that cannot vote because their data directory was replaced. */
  readonly lostVotes: readonly string[];
  /** Why the responding node's cluster may not be the intended one, if anything suggests that. */
  readonly identityProblem?: string;
  /** Namespaces that are closed for recovery, or grant no locks, in some shards. */
  readonly recovering: readonly {
    readonly name: string;
    readonly shards: readonly number[];
    /** The nodes whose journals it waits for. */
    readonly awaited: readonly string[];
    /** Whether only locks are unavailable, until those lost with the shard have expired. */
    readonly locksOnly: boolean;
    /** Where journals are corrupt or truncated, and why others cannot be read or replayed. */
    readonly damage?: readonly string[];
    readonly failures?: readonly string[];
  }[];
  /** The nodes whose disks need attention. */
  readonly disks?: readonly DiskStatus[];
  /** A description of each late or dead link to or from another cluster. */
  readonly linkProblems?: readonly string[];
  /** Why shards that have lost all replicas wait instead of starting empty, and for how long. */
  readonly shardWaits?: readonly string[];
  /** Which namespaces prevent standbys, and which splits wait for one to end; absent if none. */
  readonly standbyNotices?: readonly string[];
  /** The absent nodes that are awaited, the rest of `return_wait`, and what waits for each. */
  readonly awaitedNodes?: readonly {
    readonly node: string;
    readonly inMs: number;
    readonly waits: readonly string[];
    /** Set if a process with another data directory waits to register as this node. */
    readonly hasNewStore?: true;
  }[];
  /** Conditions that need attention, but leave the cluster healthy, such as an expiring token. */
  readonly warnings?: readonly string[];
  /** Requests rejected in the last hour that Redis might have accepted, by reason. */
  readonly redisRejections?: Readonly<Record<string, number>>;
  /** The responding node's URL for standalone Redis clients, if it reports one. */
  readonly redisUrl?: string;
  /** The ids of the Raft voters. */
  readonly voters: readonly string[];
  /** Each node's recent delays. */
  readonly delays: readonly NodeDelays[];
  /** The bytes of all replicas on the nodes that respond. */
  readonly itemBytes: number;
  /** The ids of the voters that do not respond. */
  readonly silentVoters: readonly string[];
  /** The replication factor, including the primary; may exceed the node count. */
  readonly copies: number;
  /** The multi-region settings; null without a home region. */
  readonly regions: RegionSettingsView | null;
  /** The freshness of this status. */
  readonly asOf: AsOf;
  /** The id of the responding node. */
  readonly answeredBy: string;
};

/** A shard and its state. */
export type ShardStatus = {
  readonly record: ShardView;
  /** `serving`, `handing-over`, `failing-over` or `no-primary`, according to the shard map. */
  readonly state: string;
};

/** A namespace and its settings. */
export type NamespaceView = {
  readonly name: string;
  /** The Raft index of the last change to the namespace. */
  readonly configVersion: number;
  /** Starts at 1 and increases with every flush. */
  readonly generation: number;
  /** The newest `configVersion` that the primary of every shard has applied. */
  readonly effectiveVersion: number;
  readonly config: NamespaceConfig;
  /** Whether `readMode` was set before it was supported. Set it again to activate it. */
  readonly readModeWaits: boolean;
  /** Set if it skipped a link's flush during its import, until that is repeated or dismissed. */
  readonly hasMissedFlush?: boolean;
  /** Set while a disaster recovery keeps it closed. `recoverNamespace` opens it. */
  readonly awaitsImport?: boolean;
  /** The inclusive ranges of slots in which it has lost data since the cutover of its import. */
  readonly lostSlots?: readonly { readonly lo: number; readonly hi: number }[];
};

/** The type, tags and size of a cached item. */
export type ItemView = {
  /** `string`, or the type of a Redis collection: `hash`, `set`, `list`, `zset` or `stream`. */
  readonly type: string;
  readonly tags: readonly string[];
  /** The bytes of a string, or the elements of a collection. */
  readonly length: number;
  /** Up to 1,000 elements of a collection, such as [field, value] or [member, score]. */
  readonly elements: readonly (readonly Uint8Array[])[];
};

/** One entry of the cluster history, such as a failover. */
export type HistoryView = {
  /** The Raft index of the entry. */
  readonly index: number;
  /** The leader's Unix time in milliseconds. For display only. */
  readonly time: number;
  readonly kind: string;
  readonly shards: readonly number[];
  readonly from: string;
  readonly to: string;
  readonly reason: string;
  /** The requesting user; empty for automatic changes and unauthenticated callers. */
  readonly by: string;
};

/** A failover and the writes that it may have lost. */
export type LossView = {
  readonly shard: number;
  /** The shard's epoch before the failover; `toEpoch` is the one after it. */
  readonly fromEpoch: number;
  readonly toEpoch: number;
  /** Whether it is certain that nothing was lost. */
  readonly clean: boolean;
  /** The number of lost records; "unknown" until the former primary returns with its data. */
  readonly lostCount: number | "unknown";
  /** Whether the shard restarted empty and lost all its items. */
  readonly isEmptied: boolean;
  /** The write-behind namespaces whose unflushed database writes may be lost; absent if none. */
  readonly unflushedNamespaces?: readonly string[];
  /** Present if no failover happened, but an outage made items of these namespaces stale. */
  readonly staleNamespaces?: readonly string[];
  /** Set if this node deleted an old checkpoint with items of `staleNamespaces`, for its space. */
  readonly deletedOn?: string;
  /** Set if the promotion of a read replica, not an outage, affected `staleNamespaces`. */
  readonly promotion?: true;
  /**
   * Present if a standby took over, and dropped the items that had changed without it. The counts
   * are null until it reports them, and are estimates for a large shard.
   */
  readonly standby?: { readonly keptItems: number | null; readonly droppedItems: number | null };
  /**
   * The outcome for durable namespaces, if it differs. `closed`: a later entry has the outcome.
   * `lossy`: recent writes may be missing, and deleted items may be back.
   */
  readonly durable?: "closed" | "exact" | "lossy" | "lost";
  /** Set if an `exact` journal could not be checked against those of all in-sync replicas. */
  readonly unconfirmed?: true;
  /** The Unix time in milliseconds; null for old records from before cluster version 11. */
  readonly time: number | null;
};

/** The result of a committed admin change. */
export type ChangeView = {
  /** The Raft index of the change. */
  readonly index: number;
  /** Shards that were skipped because they had changed in the meantime. */
  readonly conflicts: readonly number[];
  /** The id of the new operation or namespace; 0 if there is none. */
  readonly id: number;
  /** For a policy, the committed changes. Absent if the responding node does not know them. */
  readonly changes?: readonly PolicyChange[];
  /** For the removal of a node, the data that it may have abandoned. */
  readonly warning?: string;
};

/** The Raft leader's replication state for one other member. */
export type RaftPeerView = {
  readonly node: string;
  readonly voter: boolean;
  /** `probe`, `replicate` or `snapshot`. */
  readonly flow: string;
  readonly matchIndex: number;
  readonly nextIndex: number;
};

/** The Raft state of one node. */
export type RaftView = {
  readonly node: string;
  readonly role: RaftRole;
  readonly term: number;
  readonly leader: string | null;
  readonly votedFor: string | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** The last index synced to disk. */
  readonly durableIndex: number;
  readonly snapshotIndex: number;
  readonly voters: readonly string[];
  readonly learners: readonly string[];
  /** The replication state of the other members. Only the leader reports it. */
  readonly peers: readonly RaftPeerView[];
  /** The hash of the control state at `appliedIndex`, in hexadecimal. */
  readonly stateHash: string;
  /** Voters whose data directory was replaced; absent if there are none. */
  readonly lostVotes?: readonly string[];
};

const raftRoles: readonly RaftRole[] = ["unknown", "leader", "follower", "candidate", "learner"];

function nodeViewOf(node: cache.v1.NodeStatus): NodeView {
  return {
    id: node.id,
    address: node.address,
    httpAddress: node.httpAddress,
    pid: node.pid ?? null,
    region: node.region,
    zone: node.zone,
    state: nodeStateOf(node.state),
    incarnation: node.incarnation,
    raftRole: raftRoles[node.raftRole] ?? "unknown",
    primaries: node.primaries,
    backups: node.backups,
    memoryBytes: node.memoryBytes,
    serving: node.serving ?? null,
    ...(node.removalWarning && { removalWarning: node.removalWarning }),
  };
}

/** Sorts nodes by id: n2 comes before n10. */
export function nodeViewsOf(nodes: readonly cache.v1.NodeStatus[]): readonly NodeView[] {
  return nodes.map(nodeViewOf).sort((a, b) => compareIds(a.id, b.id));
}

export function freshnessOf(asOf: cache.v1.AsOf.$Properties | null | undefined): AsOf {
  const { node, confirmed, leaderlessMs } = asOf ?? {};
  return { node: node ?? "", confirmed: confirmed ?? false, leaderlessMs: leaderlessMs ?? 0 };
}

export function clusterStatusOf(reply: cache.v1.GetStatusResponse): ClusterStatus {
  return {
    clusterId: reply.clusterId,
    leader: textOrNull(reply.leader),
    term: reply.term,
    mapVersion: reply.mapVersion,
    appliedIndex: reply.appliedIndex,
    nodes: nodeViewsOf(reply.nodes as cache.v1.NodeStatus[]),
    shards: {
      total: reply.shards?.total ?? 0,
      serving: reply.shards?.serving ?? 0,
      underReplicated: reply.shards?.underReplicated ?? 0,
      refusing: reply.shards?.refusing ?? 0,
      unserved: reply.shards?.unserved ?? [],
      shortOfCopies: reply.shards?.shortOfCopies ?? [],
      ...(reply.shards?.standbyOnly?.length ? { standbyOnly: reply.shards.standbyOnly } : {}),
    },
    answeredBy: reply.answeredBy,
    lostVotes: reply.lostVotes,
    ...(reply.identityProblem ? { identityProblem: reply.identityProblem } : {}),
    recovering: reply.recovering.map(({ name, shards, awaited, locksOnly, damage, failures }) => ({
      name: name ?? "",
      shards: shards ?? [],
      awaited: awaited ?? [],
      locksOnly: locksOnly ?? false,
      ...(damage?.length ? { damage } : {}),
      ...(failures?.length ? { failures } : {}),
    })),
    linkProblems: reply.linkProblems,
    ...(reply.shardWaits.length > 0 && { shardWaits: reply.shardWaits }),
    ...(reply.standbyNotices?.length ? { standbyNotices: reply.standbyNotices } : {}),
    ...(reply.awaitedNodes.length > 0 && {
      awaitedNodes: reply.awaitedNodes.map(({ node, inMs, waits, hasNewStore }) => ({
        node: node ?? "",
        inMs: inMs ?? 0,
        waits: waits ?? [],
        ...(hasNewStore && { hasNewStore }),
      })),
    }),
    ...(reply.warnings.length > 0 && { warnings: reply.warnings }),
    disks: reply.disks.map(({ node, problem, setAside }) => ({
      node: node ?? "",
      problem: problem ?? "",
      setAside: (setAside ?? []).map(({ path, bytes }) => ({
        path: path ?? "",
        bytes: bytes ?? 0,
      })),
    })),
    itemBytes: reply.itemBytes ?? 0,
    delays: reply.delays.map((one) => ({
      node: one.node ?? "",
      eventLoopMs: one.eventLoopMs ?? 0,
      queueMs: one.queueMs ?? 0,
      replicationMs: one.replicationMs ?? 0,
      isShedding: one.isShedding ?? false,
    })),
    ...(reply.redisUrl ? { redisUrl: reply.redisUrl } : {}),
    redisRejections: Object.fromEntries(
      reply.redisRejections.map(({ reason, count }) => [reason, count]),
    ),
    voters: reply.voters,
    silentVoters: reply.silentVoters,
    copies: reply.copies ?? 0,
    regions: reply.regions ? regionSettingsOf(reply.regions) : null,
    asOf: freshnessOf(reply.asOf),
    ...versionViewOf(reply.clusterVersion, reply),
  };
}

export function shardStatusOf(shard: cache.v1.ShardStatus.$Properties): ShardStatus {
  return { record: shardViewOf(shard.record ?? {}), state: shard.state ?? "" };
}

/** @throws {CacheError} INTERNAL when this client does not support the settings */
export function namespaceViewOf(namespace: cache.v1.Namespace.$Properties): NamespaceView {
  const lostSlots = (namespace.lostSlots ?? []).map(({ lo, hi }) => ({ lo: lo ?? 0, hi: hi ?? 0 }));
  return {
    name: namespace.name ?? "",
    configVersion: namespace.configVersion ?? 0,
    generation: namespace.generation ?? 0,
    effectiveVersion: namespace.effectiveVersion ?? 0,
    config: configOf(namespace.config ?? {}),
    readModeWaits: namespace.readModeWaits ?? false,
    ...(namespace.missedFlush && { hasMissedFlush: true }),
    ...(namespace.awaitsImport && { awaitsImport: true }),
    ...(lostSlots.length > 0 && { lostSlots }),
  };
}

export function historyViewOf(row: cache.v1.HistoryRow.$Properties): HistoryView {
  return {
    index: row.index ?? 0,
    time: row.time ?? 0,
    kind: row.kind ?? "",
    shards: row.shards ?? [],
    from: row.from ?? "",
    to: row.to ?? "",
    reason: row.reason ?? "",
    by: row.by ?? "",
  };
}

export function lossViewOf(loss: cache.v1.Loss.$Properties): LossView {
  return {
    shard: loss.shard ?? 0,
    fromEpoch: loss.fromEpoch ?? 0,
    toEpoch: loss.toEpoch ?? 0,
    clean: loss.clean ?? false,
    lostCount: loss.lostCount ?? "unknown",
    isEmptied: !loss.clean && !loss.keptThrough && !loss.staleNamespaces?.length,
    ...(loss.unconfirmed ? { unconfirmed: true as const } : {}),
    ...(loss.durable ? { durable: loss.durable as NonNullable<LossView["durable"]> } : {}),
    ...(loss.promotion ? { promotion: true } : {}),
    ...(loss.standby && {
      standby: {
        keptItems: loss.standby.keptItems ?? null,
        droppedItems: loss.standby.droppedItems ?? null,
      },
    }),
    ...(loss.deletedOn ? { deletedOn: loss.deletedOn } : {}),
    ...(loss.staleNamespaces?.length ? { staleNamespaces: loss.staleNamespaces } : {}),
    ...(loss.unflushedNamespaces?.length ? { unflushedNamespaces: loss.unflushedNamespaces } : {}),
    time: loss.time ?? null,
  };
}

export function changeViewOf({
  index,
  conflicts,
  id,
  policy,
  warning,
}: cache.v1.AdminChange): ChangeView {
  return {
    index,
    conflicts,
    id,
    ...(policy && { changes: policyChangesOf(policy) }),
    ...(warning && { warning }),
  };
}

export function policyChangesOf(diff: cache.v1.DiffPolicyResponse.$Properties): PolicyChange[] {
  return (diff.changes as PolicyChange[]).map(({ kind, name, action, fields }) => {
    return { kind, name, action, fields: fields.map(({ name, from, to }) => ({ name, from, to })) };
  });
}

export function raftViewOf(reply: cache.v1.RaftStatusResponse): RaftView {
  return {
    node: reply.node,
    role: raftRoles[reply.role] ?? "unknown",
    term: reply.term,
    leader: textOrNull(reply.leader),
    votedFor: textOrNull(reply.votedFor),
    commitIndex: reply.commitIndex,
    appliedIndex: reply.appliedIndex,
    lastIndex: reply.lastIndex,
    durableIndex: reply.durableIndex,
    snapshotIndex: reply.snapshotIndex,
    voters: reply.voters,
    learners: reply.learners,
    peers: reply.peers.map((peer) => ({
      node: peer.node ?? "",
      voter: peer.voter ?? false,
      flow: peer.flow ?? "",
      matchIndex: peer.matchIndex ?? 0,
      nextIndex: peer.nextIndex ?? 0,
    })),
    stateHash: reply.stateHash,
    ...(reply.lostVotes.length > 0 && { lostVotes: reply.lostVotes }),
  };
}

function configOf(config: cache.v1.NamespaceConfig.$Properties): NamespaceConfig {
  const parsed = configFromMessage(config);
  if (parsed.ok) return parsed.config;
  const text = `unsupported namespace settings: ${parsed.problems.join("; ")}; upgrade the client`;
  throw new CacheError("INTERNAL", text, { outcome: "refused" });
}

function compareIds(a: string, b: string): number {
  return a.localeCompare(b, "en", { numeric: true });
}

function textOrNull(text: string | null | undefined): string | null {
  return text === undefined || text === null || text === "" ? null : text;
}
