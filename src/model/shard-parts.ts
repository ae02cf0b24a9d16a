// The parts of a shard's record (shard-map.ts): its members and slots, and the details that only
// merges and recoveries need.

import { counter, flag, list, type Shape, struct, text, type ValueOf } from "../base/schema.js";
import type {
  Epoch,
  Incarnation,
  NamespaceId,
  NodeId,
  Sequence,
  ShardTime,
  Slot,
  StoreId,
} from "./ids.js";

// Users of the client library see the names of these types, so they are interfaces.
const memberFields = struct({ node: text<NodeId>(), incarnation: counter<Incarnation>() });
/** One process of one node. Replicas, acknowledgements and leases belong to it. */
export interface Member extends ValueOf<typeof memberFields> {}
export const member: Shape<Member> = memberFields;

const slotFields = struct({ lo: counter<Slot>(), hi: counter<Slot>() });
/** A contiguous slot range, both ends included. */
export interface SlotRange extends ValueOf<typeof slotFields> {}
export const slotRange: Shape<SlotRange> = slotFields;

/** A source shard of a merge, as of its release. */
const mergedPart = struct({
  slots: slotRange,
  epoch: counter<Epoch>(),
  last: counter<Sequence>(),
  /** How far the source's clock lagged the merged shard's. */
  behindMs: counter(),
});
export type MergedPart = ValueOf<typeof mergedPart>;

/** Everything that a node needs to build the same merged replica as all others (PROTOCOL §7). */
export const merge = struct({
  /** The first epoch in the lineage of its replicas: after those of the parts, before its own. */
  epoch: counter<Epoch>(),
  /** The sequence and the shard time at which its replicas begin: no part has a later one. */
  last: counter<Sequence>(),
  time: counter<ShardTime>(),
  parts: list(mergedPart),
  /** The epochs that may have begun with a loss: these, and all up to `lossesKnownAfter`. */
  lossEpochs: list(counter<Epoch>()),
  lossesKnownAfter: counter<Epoch>(),
  /** Increases with every merge of these slots. */
  count: counter(),
});
export type Merge = ValueOf<typeof merge>;

/** Locks that the shard lost in an epoch may still be held, in each namespace for up to a TTL. */
export const lockWait = struct({
  since: counter<Epoch>(),
  namespaces: list(struct({ id: counter<NamespaceId>(), ttlMs: counter() })),
});

/** A replica whose journal has every acknowledged write of the shard's durable namespaces. */
export const recoveryMember = struct({
  ...memberFields.fields,
  storeId: text<StoreId>(),
  /** A journal that ends below this sequence is from before it became a member. */
  floor: counter<Sequence>(),
});
export type RecoveryMember = ValueOf<typeof recoveryMember>;

/** Describes the data that a node's journal holds for a closed shard. */
const offer = struct({
  by: member,
  /** 0 if the journal is empty. */
  last: counter<Sequence>(),
  /** Whether it has all slots and namespaces. */
  isWhole: flag,
  /** The namespaces that became durable too recently to be in it. */
  lacking: list(counter<NamespaceId>()),
  /** Whether it is known to have every acknowledged write of the other namespaces. */
  isExact: flag,
  /** Whether the node cannot read or replay it at present. */
  isFailed: flag,
});
export type RecoveryOffer = ValueOf<typeof offer>;

export const recovery = struct({
  /** The entry that closed the shard, or split it while it was closed. */
  since: counter<Epoch>(),
  /** The namespaces that have been durable continuously since then. */
  namespaces: list(counter<NamespaceId>()),
  offers: list(offer),
  /** Whether `recovery_timeout` has passed. */
  isOverdue: flag,
  /** Whether an operator has given up on the missing members. */
  isForced: flag,
});

/**
 * Additional recovery state, kept separate because the recovery type is part of the SDK's released
 * API.
 */
export const recoveryNotes = struct({
  /** Identifies the recovery. These notes do not apply to any other. */
  since: counter<Epoch>(),
  /** Why a node's offer has failed, or else where its journal is damaged. */
  problems: list(struct({ node: text<NodeId>(), problem: text() })),
  /** Whether an exact offer no longer waits to be compared with those of other members. */
  isComparisonOver: flag,
});

/** Sequences that a recovery may have left out. Journals that end between them are set aside. */
export const recoveryGap = struct({
  /** The entry that reopened the shard. */
  epoch: counter<Epoch>(),
  slots: slotRange,
  after: counter<Sequence>(),
  before: counter<Sequence>(),
});
export type RecoveryGap = ValueOf<typeof recoveryGap>;

export const restoration = struct({
  epoch: counter<Epoch>(),
  /** The first sequence of that epoch. */
  start: counter<Sequence>(),
  /** Identifies the recovery that this completed. */
  since: counter<Epoch>(),
  by: member,
  /** The namespaces whose items were restored. */
  namespaces: list(counter<NamespaceId>()),
});
