// Primitive updates of a shard's record: start an epoch, remove a process, change a replica's role.
// They ensure that each epoch has one primary (invariant I6) and that all in-sync members are
// replicas; the commands check the other rules.

import type { Epoch } from "../../../model/ids.js";
import { ordinalLimit } from "../../../model/sequence.js";
import {
  followersOf,
  hasMember,
  type Member,
  type Shard,
  sameMember,
  withFollowers,
  withoutMember,
} from "../../../model/shard-map.js";

export type EpochStart = {
  readonly index: number;
  readonly primary: Member;
  readonly takeover: Shard["takeover"];
  readonly beginning: Shard["beginning"];
};

/** Whether the shard can have another epoch: sequences must stay safe integers. */
export function hasEpochsLeft(shard: Shard): boolean {
  return shard.ordinal + 1 < ordinalLimit;
}

/** The shard at a new epoch, without a pending operation. The caller sets the lists of replicas. */
export function withNewEpoch(shard: Shard, start: EpochStart): Shard {
  const epoch = start.index as Epoch;
  const isSame = start.primary.node === shard.primary?.node;
  return {
    ...shard,
    epoch,
    ordinal: shard.ordinal + 1,
    primary: start.primary,
    takeover: start.takeover,
    beginning: start.beginning,
    coldEpoch: start.beginning === "cold" ? epoch : shard.coldEpoch,
    pendingOp: undefined,
    ...(shard.sealedAt === undefined ? {} : { sealedAt: undefined }),
    ...(shard.chosen === undefined || isSame ? {} : { chosen: undefined }),
  };
}

/** The backups after `to` became primary; the old primary becomes a backup. */
export function backupsAfter(shard: Shard, to: Member): readonly Member[] {
  const others = withoutMember(shard.backups, to);
  const old = shard.primary;
  return old === undefined || sameMember(old, to) ? others : [...others, old];
}

/** Returns the shard without any process of the node, or the same record if unchanged. */
export function withoutNode(shard: Shard, node: Member["node"]): Shard {
  const isOther = (member: Member) => member.node !== node;
  const hasNode =
    shard.primary?.node === node ||
    !shard.backups.every(isOther) ||
    !shard.joining.every(isOther) ||
    !shard.inSync.every(isOther) ||
    !followersOf(shard).every(isOther);
  if (!hasNode) return shard;
  return {
    ...withFollowers(shard, followersOf(shard).filter(isOther)),
    primary: shard.primary?.node === node ? undefined : shard.primary,
    backups: shard.backups.filter(isOther),
    joining: shard.joining.filter(isOther),
    inSync: shard.inSync.filter(isOther),
  };
}

/** The first member that is in the list twice. */
export function findDuplicate(members: readonly Member[]): Member | undefined {
  return members.find((member, at) => hasMember(members.slice(0, at), member));
}
