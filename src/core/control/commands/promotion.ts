// Promotes read replicas after the home region and all in-sync replicas are lost (PROTOCOL §13).
// The shard keeps its epoch history, and all its items start out stale.

import type { Epoch } from "../../../model/ids.js";
import {
  followersOf,
  hasMember,
  memberText,
  type Shard,
  withFollowers,
  withoutMember,
} from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import { isActive, isEligible } from "../state/registry.js";
import type { CommandResult, PromoteFollowers } from "./command.js";
import { withLockWait } from "./lock-waits.js";
import { Batch, conflict, type Refusal } from "./outcome.js";
import { backupsAfter, hasEpochsLeft, withNewEpoch } from "./shard-change.js";

type Promotion = PromoteFollowers["items"][number];

export function applyPromoteFollowers(draft: Draft, command: PromoteFollowers): CommandResult {
  const batch = new Batch(draft);
  for (const item of command.items) {
    batch.applyIfCurrent(item.expect, (shard) => {
      const refusal = refusalOf(draft, shard, item);
      if (refusal === undefined) promote(draft, shard, { item, reason: command.reason });
      return refusal;
    });
  }
  return batch.result();
}

function refusalOf(draft: Draft, shard: Shard, { to }: Promotion): Refusal | undefined {
  if (!hasEpochsLeft(shard)) return conflict(`shard ${shard.id} has used up its epochs`);
  if (!hasMember(followersOf(shard), to) || !isActive(draft.nodes, to)) {
    return conflict(`${memberText(to)} does not follow shard ${shard.id}`);
  }
  // The primary is in sync, too.
  const alive = shard.inSync.find((member) => isEligible(draft.nodes, member));
  return alive && conflict(`${memberText(alive)} is in sync in shard ${shard.id} and not fenced`);
}

function promote(
  draft: Draft,
  shard: Shard,
  { item, reason }: { readonly item: Promotion; readonly reason: string },
): void {
  const { to, keptThrough } = item;
  const { primary: from, epoch: fromEpoch } = shard;
  draft.endHandOver(shard, "superseded");
  const next = withNewEpoch(shard, {
    index: draft.index,
    primary: to,
    takeover: "fenced",
    beginning: "kept",
  });
  const epoch = draft.index as Epoch;
  const backups = backupsAfter(shard, to);
  const followers = withoutMember(followersOf(shard), to);
  // Replicas of the lost region stay listed: when they return, they report what is missing here.
  const promoted = withFollowers({ ...next, backups, inSync: [to], staleEpoch: epoch }, followers);
  draft.putShard(withLockWait(draft, promoted));
  const loss = { shard: shard.id, fromEpoch, toEpoch: epoch, from, clean: false };
  const outcome = shard.recovery === undefined ? "lossy" : "closed";
  const durable = shard.recoverySet === undefined ? {} : ({ durable: outcome } as const);
  draft.addLoss({ ...loss, ...durable, keptThrough, lostCount: "unknown" });
  const names = { from: from?.node ?? "", to: to.node };
  draft.record({ kind: "promotion", shards: [shard.id], ...names, reason });
}
