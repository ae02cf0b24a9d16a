// Messages between nodes and the Raft leader: leases, replication positions and shard releases.
// Each may be lost, repeated, delayed or reordered without harm.

import { DecodeError } from "../../../base/binary.js";
import {
  bits32,
  counter,
  flag,
  list,
  omittable,
  optional,
  struct,
  union,
  type ValueOf,
} from "../../../base/schema.js";
import { type ClusterVersion, supportedVersions } from "../../../model/cluster-version.js";
import {
  type ConfigVersion,
  type Epoch,
  type Incarnation,
  type MapVersion,
  type NamespaceId,
  nodeName,
  type Sequence,
  type ShardId,
  type ShardTime,
  type Term,
} from "../../../model/ids.js";
import { VersionedFormat } from "../../../model/versioned-format.js";

const member = struct({ node: nodeName, incarnation: counter<Incarnation>() });

/** Every message about a shard also names its epoch. */
const shardAtEpoch = struct({ shard: counter<ShardId>(), epoch: counter<Epoch>() });

/** A primary's progress with the namespaces' configs in one shard. */
const primaryReport = struct({
  ...shardAtEpoch.fields,
  /**
   * The greatest log index up to which this primary has logged every namespace change in this shard
   * at this epoch.
   */
  namespacesVersion: counter(),
  /** Whether the shard has unflushed write-behind changes. */
  hasDirty: omittable(optional(flag), undefined),
});

/** A primary's promise never to serve, ack or change the in-sync set at this epoch again. */
const releasedShard = struct({
  ...shardAtEpoch.fields,
  /** The handover that this release belongs to. */
  operation: counter(),
  lastSequence: counter<Sequence>(),
  /** The shard's time, read at the same instant for all shards of the heartbeat. */
  time: omittable(optional(counter<ShardTime>()), undefined),
});

/** How much longer the shard must not be served, in milliseconds from receipt. */
const serveAfter = struct({ ...shardAtEpoch.fields, remainingMs: counter() });

/** The position of one replica. */
const positionReport = struct({
  ...shardAtEpoch.fields,
  /** The last epoch of the replica's lineage. */
  tailEpoch: counter<Epoch>(),
  position: counter<Sequence>(),
  /** The replica is staging a rewind; `position` refers to its old state. */
  staged: flag,
  /** The replica comes from a checkpoint, and has received no record since. */
  isRestored: omittable(optional(flag), undefined),
  /** Set if its checkpoint has proof that the primary acknowledged no later write. */
  isFinal: omittable(optional(flag), undefined),
});

/** Permits whose loads may still run, and whose completion will not be reported (PROTOCOL §C5). */
const lostPermits = struct({
  lost: counter(),
  /** Milliseconds from receipt until all of these loads must have ended. */
  lostMs: counter(),
});

/** A process's share of one namespace's origin limit. */
const originReport = struct({
  namespace: counter<NamespaceId>(),
  /** The permits that the node holds, in use or free. */
  held: counter(),
  /** The permits that it could use now. */
  wanted: counter(),
  /** The values last received from a leader. */
  ...lostPermits.fields,
});

/** A process's permits, replacing any earlier grant. */
const originGrant = struct({
  namespace: counter<NamespaceId>(),
  permits: counter(),
  ...lostPermits.fields,
});

/** Lets the leader decide whether rebuilding replicas would evict items. */
const memoryReport = struct({
  /** The bytes that more replicas could take without any eviction. */
  freeBytes: counter(),
  /** The shards whose primary this process is. */
  shards: list(struct({ shard: counter<ShardId>(), bytes: counter(), hasUnevictable: flag })),
});

/** A node that a primary without an in-sync backup has been unable to reach. */
const silentBackup = struct({ node: nodeName, forMs: counter() });
export type SilentBackup = ValueOf<typeof silentBackup>;

/** The part of a heartbeat that the driver provides. */
const heartbeatContent = struct({
  /** `appliedIndex` of the node's control state, and the state's hash there. */
  appliedIndex: counter(),
  stateHash: bits32,
  mapVersion: counter<MapVersion>(),
  /** One for every shard whose primary this process is. */
  reports: list(primaryReport),
  /** Repeated in every heartbeat until an entry ends it. */
  released: list(releasedShard),
  /** Whether the process is shutting down and needs its primaries handed over. */
  leaving: flag,
  /** Unused and always false, but part of the format. */
  lagging: flag,
  /** One for every namespace whose origin has a budget. */
  origins: omittable(optional(list(originReport)), undefined),
  /** The node's Raft term at send time, which proves that it had not voted in a later term. */
  raftTerm: omittable(optional(counter<Term>()), undefined),
  memory: omittable(optional(memoryReport), undefined),
  /** Whether the node cannot keep journals, because its disk is nearly full or fails. */
  hasBadDisk: omittable(optional(flag), undefined),
  /** Undefined means none. */
  silentBackups: omittable(optional(list(silentBackup)), undefined),
  /** Whether a shard whose primary this process is has failed its verification. */
  hasFailedVerification: omittable(optional(flag), undefined),
});

/** Every message of peer kind "lease". Add new kinds at the end: each is encoded as its index. */
const leaseMessage = union(
  {
    /** A node's liveness signal and lease request. */
    heartbeat: struct({
      node: nodeName,
      incarnation: counter<Incarnation>(),
      /** Counts this process's heartbeats from 1. */
      heartbeatSeq: counter(),
      /**
       * The node relinquished its lease and ignores confirmations of heartbeats up to this one. 0
       * means that it did not, or a later heartbeat was confirmed since.
       */
      gaveUpThrough: counter(),
      /** The latest heartbeat whose confirmation the node has received; 0 if none. */
      heardSeq: counter(),
      ...heartbeatContent.fields,
    }),
    /** The leader's lease for one heartbeat. */
    confirmation: struct({
      term: counter<Term>(),
      incarnation: counter<Incarnation>(),
      heartbeatSeq: counter(),
      /** Milliseconds from the moment the heartbeat was sent. */
      leaseMs: counter(),
      /** The confirmation is valid once the node's map has reached this version. */
      mapVersion: counter<MapVersion>(),
      serveAfter: list(serveAfter),
      /** The response to the heartbeat's `origins`. */
      origins: omittable(optional(list(originGrant)), undefined),
    }),
    /** Asks a candidate for the positions of its replicas. */
    "position-query": struct({
      term: counter<Term>(),
      round: counter(),
      /** `epoch` is the one to be closed. */
      shards: list(shardAtEpoch),
    }),
    /** Repeats the query's term and round; leaves out shards without a replica. */
    "position-answer": struct({
      term: counter<Term>(),
      round: counter(),
      incarnation: counter<Incarnation>(),
      answers: list(positionReport),
    }),
    /**
     * The leader asks a primary to release shards, repeatedly until an entry ends the handover. It
     * counts only while the primary's own map has the operation as the shard's `pendingOp`.
     */
    "release-request": struct({
      items: list(struct({ ...shardAtEpoch.fields, operation: counter(), to: member })),
    }),
    /**
     * The leader asks a primary to remove a superfluous replica from the in-sync set and not to add
     * it again for a while. Repeated until the replica is out of the set; then it is dropped. If
     * the leader needs the replica after all, the primary adds it again later.
     */
    "drop-request": struct({
      items: list(
        struct({
          ...shardAtEpoch.fields,
          /** The version that the leader saw. The request is ignored at any other version. */
          configVersion: counter<ConfigVersion>(),
          member,
        }),
      ),
    }),
    /**
     * An indirect probe: asks a node which peers it can reach. To the leader, a broken link is
     * indistinguishable from the failure of the nodes behind it.
     */
    "hearing-query": struct({
      term: counter<Term>(),
      round: counter(),
      /** The timeout after which a peer counts as unreachable. */
      withinMs: counter(),
      nodes: list(nodeName),
    }),
    /** Echoes the query's term and round, and lists the processes that responded to the sender. */
    "hearing-answer": struct({
      term: counter<Term>(),
      round: counter(),
      incarnation: counter<Incarnation>(),
      heard: list(member),
    }),
    /** The leader asks a standby to take over shards, repeatedly until they have a primary. */
    "takeover-request": struct({
      /** The log index at which the shards had no in-sync replica that could serve. */
      index: counter(),
      items: list(
        struct({
          shard: counter<ShardId>(),
          since: counter(),
          /** Whether the shard would otherwise start empty now. */
          isLastResort: flag,
        }),
      ),
    }),
  },
  1,
);

export type ShardAtEpoch = ValueOf<typeof shardAtEpoch>;
export type PrimaryReport = ValueOf<typeof primaryReport>;
export type ReleasedShard = ValueOf<typeof releasedShard>;
export type ServeAfter = ValueOf<typeof serveAfter>;
export type PositionReport = ValueOf<typeof positionReport>;
export type OriginReport = ValueOf<typeof originReport>;
export type MemoryReport = ValueOf<typeof memoryReport>;
export type OriginGrant = ValueOf<typeof originGrant>;
export type HeartbeatContent = ValueOf<typeof heartbeatContent>;
export type LeaseMessage = ValueOf<typeof leaseMessage>;

type MessageOf<Kind extends LeaseMessage["kind"]> = Extract<LeaseMessage, { kind: Kind }>;
export type Heartbeat = MessageOf<"heartbeat">;
export type Confirmation = MessageOf<"confirmation">;
export type PositionQuery = MessageOf<"position-query">;
export type PositionResponse = MessageOf<"position-answer">;
export type ReleaseRequest = MessageOf<"release-request">;
export type DropRequest = MessageOf<"drop-request">;
export type TakeoverRequest = MessageOf<"takeover-request">;
export type IndirectProbeQuery = MessageOf<"hearing-query">;
export type IndirectProbeResponse = MessageOf<"hearing-answer">;

const firstFormat = 2;
const format = new VersionedFormat("a lease message", firstFormat, leaseMessage);
/** Lease messages are never stored, so the schema has no form for earlier versions. */
const oldestFormat = firstFormat + supportedVersions.oldest - 1;

/** @param version the locally applied cluster version, which is lower while the log is replayed */
export function encodeLeaseMessage(
  message: LeaseMessage,
  version: ClusterVersion = supportedVersions.oldest,
): Uint8Array {
  return format.encode(message, Math.max(version, supportedVersions.oldest));
}

/** @throws {DecodeError} when the bytes are not a valid lease message */
export function decodeLeaseMessage(bytes: Uint8Array): LeaseMessage {
  const [actual = oldestFormat] = bytes;
  if (actual < oldestFormat) throw new DecodeError(`a lease message has outdated format ${actual}`);
  return format.decode(bytes);
}
