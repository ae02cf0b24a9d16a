// All quorum arithmetic: majorities of one set of voters, or of both halves in a joint
// configuration. Learners never count (PROTOCOL R3).

import type { LogIndex } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import type { GroupMember, Membership } from "./membership.js";

export type VoteOutcome = "won" | "lost" | "pending";

/** How many of `count` make a majority. */
export function majority(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** Whether the voters for whom `has` holds are a quorum. Without voters, there is none. */
export function hasQuorum(membership: Membership, has: (voter: GroupMember) => boolean): boolean {
  return voterSets(membership).every((set) => set.filter(has).length >= majority(set.length));
}

/** The greatest index that a quorum has reached, given the index of each voter. */
export function quorumIndex(
  membership: Membership,
  indexOf: (voter: GroupMember) => LogIndex,
): LogIndex {
  let lowest = Number.POSITIVE_INFINITY;
  for (const set of voterSets(membership)) {
    // ⚑ quorum-of-voters
    const indexes = set.map(indexOf).sort((a, b) => b - a);
    lowest = Math.min(lowest, indexes[majority(set.length) - 1] ?? 0);
  }
  return logIndex(lowest);
}

/** The outcome with the votes so far. Undefined means not voted yet. */
export function voteOutcome(
  membership: Membership,
  voteOf: (voter: GroupMember) => boolean | undefined,
): VoteOutcome {
  if (hasQuorum(membership, (voter) => voteOf(voter) === true)) return "won";
  return hasQuorum(membership, (voter) => voteOf(voter) !== false) ? "pending" : "lost";
}

function voterSets(membership: Membership): (readonly GroupMember[])[] {
  const { voters, votersOutgoing } = membership;
  // ⚑ joint-two-majorities
  return votersOutgoing === undefined ? [voters] : [voters, votersOutgoing];
}
