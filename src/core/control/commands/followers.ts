// Adds and removes read replicas (PROTOCOL §13). They serve reads in remote regions, are never in
// the in-sync set, and do not delay writes.

import {
  allReplicasOf,
  followersOf,
  hasMember,
  type Member,
  memberText,
  replicasOf,
  type Shard,
  withFollowers,
} from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import { isActive } from "../state/registry.js";
import type { ChangeFollowers, CommandResult } from "./command.js";
import { Batch, conflict, type Refusal } from "./outcome.js";
import { findDuplicate } from "./shard-change.js";

export function applyChangeFollowers(draft: Draft, command: ChangeFollowers): CommandResult {
  const batch = new Batch(draft);
  for (const { expect, join, drop } of command.items) {
    batch.applyIfCurrent(expect, (shard) => {
      const refusal = refusalOf(draft, shard, { join, drop });
      if (refusal !== undefined) return refusal;
      const remaining = followersOf(shard).filter((member) => !hasMember(drop, member));
      draft.putShard(withFollowers(shard, [...remaining, ...join]));
      return undefined;
    });
  }
  return batch.result();
}

function refusalOf(
  draft: Draft,
  shard: Shard,
  { join, drop }: { join: readonly Member[]; drop: readonly Member[] },
): Refusal | undefined {
  const unknownMember = drop.find((member) => !hasMember(followersOf(shard), member));
  if (unknownMember !== undefined) {
    return conflict(`${memberText(unknownMember)} does not follow shard ${shard.id}`);
  }
  const holders = allReplicasOf(shard);
  for (const member of join) {
    if (!isActive(draft.nodes, member)) return conflict(`${memberText(member)} is not active`);
    if (holders.some(({ node }) => node === member.node)) {
      return conflict(`${member.node} has a copy of shard ${shard.id} already`);
    }
  }
  const duplicate = findDuplicate([...join, ...drop]);
  return duplicate === undefined ? undefined : conflict(`${memberText(duplicate)} is named twice`);
}

/**
 * Returns the shard without these replicas. A region's last replica becomes a read replica, which
 * avoids a full resynchronization across regions.
 */
export function withoutReplicas(draft: Draft, shard: Shard, dropped: readonly Member[]): Shard {
  const isRetained = (member: Member) => !hasMember(dropped, member);
  const rest: Shard = {
    ...shard,
    backups: shard.backups.filter(isRetained),
    joining: shard.joining.filter(isRetained),
  };
  const { home, followers: wanted } = draft.settings;
  if (home === "") return rest;
  const regionOf = ({ node }: Member) => draft.nodes.get(node)?.region;
  const followers = [...followersOf(rest)];
  for (const member of dropped) {
    const isSameRegion = (one: Member) => regionOf(one) === regionOf(member);
    const isCovered =
      replicasOf(rest).some(isSameRegion) || followers.filter(isSameRegion).length >= wanted;
    if (!isCovered && isActive(draft.nodes, member)) followers.push(member);
  }
  return withFollowers(rest, followers);
}
