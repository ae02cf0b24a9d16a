// The commands that change a shard's replicas and in-sync set within an epoch (PROTOCOL §5).

import {
  followersOf,
  hasMember,
  type Member,
  memberText,
  replicasOf,
  type Shard,
  sameMember,
  withFollowers,
} from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import { isActive, isCurrent, isEligible } from "../state/registry.js";
import type { ChangeInSync, ChangeReplicas, CommandResult } from "./command.js";
import { withoutReplicas } from "./followers.js";
import { withoutMovedReplica } from "./moved-replica.js";
import { Batch, conflict, type Refusal } from "./outcome.js";
import { findDuplicate } from "./shard-change.js";

/**
 * Adds joining replicas on ACTIVE nodes and drops replicas that are not in sync. A read replica
 * that joins keeps its data.
 */
export function applyChangeReplicas(draft: Draft, command: ChangeReplicas): CommandResult {
  const batch = new Batch(draft);
  for (const { expect, join, drop } of command.items) {
    batch.applyIfCurrent(expect, (shard) => {
      const refusal = replicasRefusal(draft, shard, { join, drop });
      if (refusal !== undefined) return refusal;
      if (join.length + drop.length === 0) return undefined;
      const retained = withoutReplicas(draft, shard, drop);
      const followers = followersOf(retained).filter((member) => !hasMember(join, member));
      draft.putShard(
        withFollowers({ ...retained, joining: [...retained.joining, ...join] }, followers),
      );
      return undefined;
    });
  }
  return batch.result();
}

function replicasRefusal(
  draft: Draft,
  shard: Shard,
  { join, drop }: { join: readonly Member[]; drop: readonly Member[] },
): Refusal | undefined {
  const replicas = replicasOf(shard);
  for (const member of drop) {
    if (hasMember(shard.inSync, member) || sameMember(shard.primary, member)) {
      return conflict(`${memberText(member)} is in sync in shard ${shard.id}`);
    }
    if (!hasMember(replicas, member)) {
      return conflict(`${memberText(member)} has no copy of shard ${shard.id}`);
    }
  }
  for (const member of join) {
    if (!isActive(draft.nodes, member)) return conflict(`${memberText(member)} is not active`);
    if (replicas.some((replica) => replica.node === member.node)) {
      return conflict(`${member.node} has a copy of shard ${shard.id} already`);
    }
  }
  const duplicate = findDuplicate([...join, ...drop]);
  return duplicate === undefined ? undefined : conflict(`${memberText(duplicate)} is named twice`);
}

/**
 * Applies a primary's change of its own in-sync set. Its node must be ACTIVE or DRAINING. (PROTOCOL
 * §5 says ACTIVE; but a draining primary waits for every in-sync member before it releases, so it
 * must be able to remove a dead backup.)
 * The configVersion rises even if the set stays the same: that is how a primary voids an earlier
 * proposal of unknown outcome.
 */
export function applyChangeInSync(draft: Draft, command: ChangeInSync): CommandResult {
  const batch = new Batch(draft);
  batch.applyIfCurrent(command.expect, (shard) => {
    const refusal = inSyncRefusal(draft, shard, command);
    if (refusal !== undefined) return refusal;
    const caughtUp = (member: Member) => hasMember(command.inSync, member);
    const changed = {
      ...shard,
      backups: [...shard.backups, ...shard.joining.filter(caughtUp)],
      joining: shard.joining.filter((member) => !caughtUp(member)),
      inSync: command.inSync,
      recoverySet: shard.recovery ? shard.recoverySet : shard.recoverySet?.filter(caughtUp),
    };
    // Skipped during a handover, since a releasing primary waits for its own view of the set.
    draft.putShard(shard.pendingOp === undefined ? withoutMovedReplica(draft, changed) : changed);
    return undefined;
  });
  return batch.result();
}

function inSyncRefusal(draft: Draft, shard: Shard, command: ChangeInSync): Refusal | undefined {
  const { by, inSync } = command;
  if (!sameMember(shard.primary, by)) {
    return conflict(`${memberText(by)} is not the primary of shard ${shard.id}`);
  }
  if (!isEligible(draft.nodes, by)) return conflict(`${memberText(by)} is fenced`);
  if (!hasMember(inSync, by)) return conflict("the in-sync set must hold the primary");
  const duplicate = findDuplicate(inSync);
  if (duplicate !== undefined) return conflict(`${memberText(duplicate)} is named twice`);
  const replicas = replicasOf(shard);
  for (const member of inSync) {
    if (!hasMember(replicas, member)) {
      return conflict(`${memberText(member)} has no copy of shard ${shard.id}`);
    }
    if (!isCurrent(draft.nodes, member)) return conflict(`${memberText(member)} is superseded`);
    // A fenced member may stay, since the primary may not have seen the fence; it may not be added.
    if (!hasMember(shard.inSync, member) && !isEligible(draft.nodes, member)) {
      return conflict(`${memberText(member)} is fenced`);
    }
  }
  return undefined;
}
