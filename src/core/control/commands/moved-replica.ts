// Finishes a replica move by dropping the source replica in the same Raft entry that makes it
// redundant (PROTOCOL §7). This saves two entries, during which the primary would still wait for
// that replica.

import {
  hasMember,
  type Member,
  type Shard,
  sameMember,
  withoutMember,
} from "../../../model/shard-map.js";
import type { Draft } from "../state/draft.js";
import { movesByShard } from "../state/operation.js";
import { isEligible } from "../state/registry.js";

/**
 * The shard without the move's source replica, once the target and enough others are in sync. The
 * primary may wait for that replica until it learns of the entry: that is always safe.
 */
export function withoutMovedReplica(draft: Draft, shard: Shard): Shard {
  const move = movesByShard(draft.inProgress).get(shard.id);
  if (move?.what !== "copy" || !hasMember(shard.inSync, move.to)) return shard;
  const { from } = move;
  if (sameMember(shard.primary, from) || !hasMember(shard.inSync, from)) return shard;
  const inSync = withoutMember(shard.inSync, from);
  const eligible = inSync.filter((member: Member) => isEligible(draft.nodes, member));
  // ⚑ moved-replica-stays
  if (eligible.length < draft.settings.copies) return shard;
  return { ...shard, inSync, backups: withoutMember(shard.backups, from) };
}
