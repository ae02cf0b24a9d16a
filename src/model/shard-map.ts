// The shard map: which slots each shard owns, which node serves it, and under which fencing
// token. Values are immutable and the same on every node.

import {
  counter,
  encodedAs,
  enumOf,
  flag,
  list,
  omittable,
  optional,
  since,
  struct,
  text,
  type ValueOf,
} from "../base/schema.js";
import type {
  ConfigVersion,
  Epoch,
  Incarnation,
  MapVersion,
  NodeId,
  Sequence,
  ShardId,
  StoreId,
} from "./ids.js";
import {
  lockWait,
  type Member,
  member,
  merge,
  recovery,
  recoveryGap,
  recoveryMember,
  recoveryNotes,
  restoration,
  type SlotRange,
  slotRange,
} from "./shard-parts.js";

export {
  type Member,
  type Merge,
  type MergedPart,
  member,
  type RecoveryGap,
  type RecoveryMember,
  type RecoveryOffer,
  type SlotRange,
} from "./shard-parts.js";

/** How a shard's current epoch began: the previous primary released the shard or was fenced. */
export type Takeover = "clean" | "fenced";
/** Whether the current epoch's primary started with its replica's data or empty. */
export type Beginning = "kept" | "cold";

/** undefined instead of an empty list, so that equal records are equal values. */
const someMembers = encodedAs<readonly Member[] | undefined, readonly Member[]>(list(member), {
  to: (members) => members ?? [],
  from: (members) => (members.length === 0 ? undefined : members),
});

/** Why the leader must not move a shard, however unbalanced the nodes become. */
export const choice = struct({
  /** The shard's previous primary. */
  over: text<NodeId>(),
  /**
   * An operator's choice is permanent; a node that was offloaded for a hot key gets its shards
   * back.
   */
  why: enumOf(["asked", "hot key"]),
});
export type PrimaryOverride = ValueOf<typeof choice>;

/** The last backup that left the in-sync set, and the process that notes what it misses (§6.10). */
const standby = struct({
  member,
  keeper: member,
  /** The log index at which it began, which identifies it among the shard's standbys. */
  since: counter(),
});
export type Standby = ValueOf<typeof standby>;

const standbyPromotion = struct({
  epoch: counter<Epoch>(),
  /** The last record of the previous primary that the notes covered. */
  notedThrough: counter<Sequence>(),
});
export type StandbyPromotion = ValueOf<typeof standbyPromotion>;

/** The live items of a standby after its promotion, and those that it dropped. */
export const promotedItems = struct({ kept: counter(), dropped: counter() });
export type PromotedItems = ValueOf<typeof promotedItems>;

/** A range of slots, its replicas, and the epoch that fences earlier primaries. */
export const shard = struct({
  id: counter<ShardId>(),
  slots: slotRange,
  /** Log index of the entry that installed the primary or the range; 0 before the first. */
  epoch: counter<Epoch>(),
  /** Counts the shard's epochs from 1. The sequences of this epoch start at ordinal · 2^32. */
  ordinal: counter(),
  /** Log index of the shard's last change of any kind. */
  configVersion: counter<ConfigVersion>(),
  primary: optional(member),
  takeover: enumOf<Takeover>(["clean", "fenced"]),
  beginning: enumOf<Beginning>(["kept", "cold"]),
  /**
   * The epoch of the last cold start or merge, where the history of every valid replica begins. A
   * process that missed that epoch and later becomes primary can thus tell that its data is
   * invalid.
   */
  coldEpoch: counter<Epoch>(),
  /** Replicas besides the primary that were in sync once. Those not in `inSync` catch up again. */
  backups: list(member),
  /** Replicas that catch up for the first time. */
  joining: list(member),
  /**
   * Members whose replica may be promoted with its data. Contains the primary while there is one.
   */
  inSync: list(member),
  /** The operation id of the running handover, or undefined. */
  pendingOp: optional(counter()),
  /**
   * The previous primary's last sequence, if its node restarted from a checkpoint. A successor that
   * has all records up to it loses no data.
   */
  sealedAt: omittable(since(2, optional(counter<Sequence>()), undefined), undefined),
  /**
   * Read replicas, for regions without a primary or backup. They receive every record, but are in
   * no in-sync set and delay no acknowledgement. Undefined if there are none.
   */
  followers: omittable(since(2, someMembers, undefined), undefined),
  /**
   * The last epoch that began with the items of a read replica or a standby, since no in-sync
   * replica was left. A later primary that lacks that epoch must not trust its items either.
   */
  staleEpoch: omittable(since(2, optional(counter<Epoch>()), undefined), undefined),
  /** Set while the shard's primary is one that was chosen explicitly. */
  chosen: omittable(since(3, optional(choice), undefined), undefined),
  /** Nodes to which an operator explicitly moved a replica of this shard, if any. */
  pinned: omittable(since(3, optional(list(text<NodeId>())), undefined), undefined),
  /** The last merge of its slots. */
  merge: omittable(since(3, optional(merge), undefined), undefined),
  /** Before this epoch, its id may have referred to other slots. Only merges free an id. */
  idSince: omittable(since(3, optional(counter<Epoch>()), undefined), undefined),
  /**
   * Set if an automatic split made the boundary below it. Only such a boundary is removed
   * automatically.
   */
  isSplitOff: omittable(since(3, optional(flag), undefined), undefined),
  /** Set while it grants no locks in some namespaces (PROTOCOL §17). */
  lockWait: omittable(since(4, optional(lockWait), undefined), undefined),
  /**
   * Includes the in-sync set unless the shard is closed; undefined if it has no durable namespace.
   */
  recoverySet: omittable(since(4, optional(list(recoveryMember)), undefined), undefined),
  /** Set while its durable namespaces are closed (PROTOCOL §21). */
  recovery: omittable(since(4, optional(recovery), undefined), undefined),
  /** The last cold start that began with recovered data. */
  restored: omittable(since(4, optional(restoration), undefined), undefined),
  recoveryNotes: omittable(since(5, optional(recoveryNotes), undefined), undefined),
  /** Oldest first; undefined means none. */
  gaps: omittable(since(5, optional(list(recoveryGap)), undefined), undefined),
  /** Set only while the shard has no in-sync backup, and only within one epoch. */
  standby: omittable(since(10, optional(standby), undefined), undefined),
  /** The last promotion of a standby; see {@link standbyPromotionOf}. */
  fromStandby: omittable(since(10, optional(standbyPromotion), undefined), undefined),
});
export interface Shard extends ValueOf<typeof shard> {}

/** The state of a shard that a command expects; see PROTOCOL §1. */
export const shardExpectation = struct({
  shard: counter<ShardId>(),
  epoch: counter<Epoch>(),
  configVersion: counter<ConfigVersion>(),
});
export type ShardExpectation = ValueOf<typeof shardExpectation>;

/** The process and node attributes in a registration. */
export const registration = struct({
  storeId: text<StoreId>(),
  /** Random for each process start. A process uses it to recognize its own registration. */
  bootId: text(),
  address: text(),
  httpAddress: text(),
  region: text(),
  zone: text(),
  memoryBytes: counter(),
});

/** Serving, being drained, fenced by decision, or removed permanently. */
export type NodeState = "ACTIVE" | "DRAINING" | "FENCED" | "GONE";
export const nodeState = enumOf<NodeState>(["ACTIVE", "DRAINING", "FENCED", "GONE"]);

/** The public part of a node, which clients and peers need to reach it. */
export type NodeAddress = {
  readonly id: NodeId;
  /** gRPC, "host:port". */
  readonly address: string;
  /** HTTP for metrics and health, "host:port"; empty when none. */
  readonly httpAddress: string;
  readonly region: string;
  readonly zone: string;
  readonly state: NodeState;
  readonly incarnation: Incarnation;
};

/** All shards and nodes at one map version. */
export type ShardMap = {
  readonly mapVersion: MapVersion;
  readonly shards: readonly Shard[];
  readonly nodes: ReadonlyMap<NodeId, NodeAddress>;
  /** Slot → index into `shards`; 16,384 entries. */
  readonly slotTable: Uint16Array;
};

export function sameMember(a: Member | undefined, b: Member | undefined): boolean {
  return a !== undefined && b !== undefined && a.node === b.node && a.incarnation === b.incarnation;
}

export function hasMember(members: readonly Member[], member: Member): boolean {
  for (const one of members) if (sameMember(one, member)) return true;
  return false;
}

export function withoutMember(members: readonly Member[], member: Member): readonly Member[] {
  return members.filter((one) => !sameMember(one, member));
}

/** All members that have a replica or are about to get one: primary, backups, joining. */
export function replicasOf(shard: Shard): readonly Member[] {
  const primary = shard.primary === undefined ? [] : [shard.primary];
  return [...primary, ...shard.backups, ...shard.joining];
}

/** Members of an open shard's recovery set that its primary has yet to remove from it. */
export function departedMembersOf({ recoverySet, recovery, inSync }: Shard): readonly Member[] {
  if (recoverySet === undefined || recovery !== undefined) return [];
  return recoverySet.filter((one) => !hasMember(inSync, one));
}

/** The promotion with which `staleEpoch` began, if it was that of a standby. */
export function standbyPromotionOf({
  staleEpoch,
  fromStandby,
}: Shard): StandbyPromotion | undefined {
  return fromStandby?.epoch === staleEpoch ? fromStandby : undefined;
}

/** The shard's read replicas; see {@link Shard}. */
export function followersOf(shard: Shard): readonly Member[] {
  return shard.followers ?? [];
}

/** All members that receive the shard's records: primary, backups, joining and read replicas. */
export function allReplicasOf(shard: Shard): readonly Member[] {
  return shard.followers === undefined
    ? replicasOf(shard)
    : [...replicasOf(shard), ...shard.followers];
}

/** Whether {@link allReplicasOf} has the member. Nodes test every shard after each Raft entry. */
export function holdsReplica(shard: Shard, member: Member): boolean {
  const { primary, backups, joining, followers } = shard;
  if (sameMember(primary, member) || hasMember(backups, member)) return true;
  return hasMember(joining, member) || (followers !== undefined && hasMember(followers, member));
}

/** Returns the shard with these read replicas. */
export function withFollowers(shard: Shard, followers: readonly Member[]): Shard {
  return { ...shard, followers: followers.length === 0 ? undefined : followers };
}

export function expectationOf(shard: Shard): ShardExpectation {
  return { shard: shard.id, epoch: shard.epoch, configVersion: shard.configVersion };
}

/** `member` as text for logs: `n1@42`. */
export function memberText(member: Member | undefined): string {
  return member === undefined ? "none" : `${member.node}@${member.incarnation}`;
}

/** Whether `range` contains all of `slots`. */
export function isWithin(slots: SlotRange, range: SlotRange): boolean {
  return range.lo <= slots.lo && slots.hi <= range.hi;
}

/**
 * Whether this shard id referred to a different shard at the given epoch.
 * @param current the shard that has the id now
 */
export function isShardIdReused(
  epoch: number,
  current: Pick<Shard, "idSince"> | undefined,
): boolean {
  return current === undefined || epoch < (current.idSince ?? 0);
}

/** The last epoch at which an id was given to other slots; 0 if no shards were ever merged. */
export function lastRenumbering(shards: readonly Shard[]): number {
  return shards.reduce((last, { idSince = 0 }) => Math.max(last, idSince), 0);
}
