// Raft group membership. A member is a node ID plus the ID of its data directory, so a node that
// lost its disk is a new member (PROTOCOL R9). A change takes effect when logged, before it is
// committed.

import { assert, unreachable } from "../../base/assert.js";
import {
  list,
  message,
  omittable,
  optional,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import { type LogIndex, type NodeId, nodeName, type StoreId } from "../../model/ids.js";

/** A node, identified together with its data directory. */
export const groupMember = struct({ id: nodeName, storeId: text<StoreId>() });
export type GroupMember = ValueOf<typeof groupMember>;

/** The members of the group. `votersOutgoing` is present only in a joint configuration. */
export const membership = struct({
  voters: list(groupMember),
  /** The voters being replaced. While present, both halves must agree. */
  votersOutgoing: omittable(optional(list(groupMember)), undefined),
  /** Learners receive the log, but never count towards a quorum. */
  learners: list(groupMember),
});
export type Membership = ValueOf<typeof membership>;

/** The data of a membership entry. */
export const { encode: encodeMembership, decode: decodeMembership } = message(membership);

/** A change of membership that a leader can propose. */
export type MembershipChange =
  /** Learners affect no quorum, so one entry may add any number of them. */
  | { readonly kind: "addLearners"; readonly members: readonly GroupMember[] }
  | { readonly kind: "removeLearner"; readonly id: NodeId }
  | { readonly kind: "rebindLearner"; readonly member: GroupMember }
  /**
   * Makes exactly these members voters. Enters a joint configuration, in which the old voters must
   * agree too (§6). Former voters stay as learners.
   */
  | { readonly kind: "changeVoters"; readonly voters: readonly NodeId[] }
  /** Leaves the joint configuration, whose own entry must be committed. */
  | { readonly kind: "leaveJoint" };

/** Whether {id, storeId} is a voter of either half. Only such nodes vote, acknowledge and count. */
export function isValidVoter(membership: Membership, member: GroupMember): boolean {
  return (
    includesMember(membership.voters, member) ||
    includesMember(membership.votersOutgoing ?? [], member)
  );
}

/** Whether the id belongs to a voter with a different storeId (R9). */
export function hasStoreMismatch(membership: Membership, member: GroupMember): boolean {
  if (isValidVoter(membership, member)) return false;
  const sameId = (other: GroupMember): boolean => other.id === member.id;
  return membership.voters.some(sameId) || (membership.votersOutgoing ?? []).some(sameId);
}

/** Every member once, voters first. */
export function allMembers(membership: Membership): GroupMember[] {
  const { voters, votersOutgoing = [], learners } = membership;
  const members = new Map<NodeId, GroupMember>();
  for (const member of [...voters, ...votersOutgoing, ...learners]) {
    if (!members.has(member.id)) members.set(member.id, member);
  }
  return [...members.values()];
}

/** The membership after the change, or undefined if the change is invalid. */
export function applyChange(
  membership: Membership,
  change: MembershipChange,
): Membership | undefined {
  const { learners } = membership;
  const isJoint = membership.votersOutgoing !== undefined;
  if (isJoint !== (change.kind === "leaveJoint")) return undefined;
  switch (change.kind) {
    case "addLearners": {
      const ids = [...allMembers(membership), ...change.members].map(({ id }) => id);
      if (new Set(ids).size < ids.length) return undefined;
      return { ...membership, learners: [...learners, ...change.members] };
    }
    case "removeLearner": {
      const rest = learners.filter((member) => member.id !== change.id);
      return rest.length === learners.length ? undefined : { ...membership, learners: rest };
    }
    case "rebindLearner": {
      if (!learners.some((member) => member.id === change.member.id)) return undefined;
      const rebound = learners.map((old) => (old.id === change.member.id ? change.member : old));
      return { ...membership, learners: rebound };
    }
    case "changeVoters":
      return enterJoint(membership, change.voters);
    case "leaveJoint": {
      const { voters, votersOutgoing = [] } = membership;
      const isVoter = ({ id }: GroupMember) => voters.some((voter) => voter.id === id);
      const demoted = votersOutgoing.filter((member) => !isVoter(member));
      return { voters, learners: [...learners, ...demoted] };
    }
    default:
      return unreachable(change);
  }
}

/** The joint configuration for a change to these voters, which must already be members. */
function enterJoint(membership: Membership, ids: readonly NodeId[]): Membership | undefined {
  const members = allMembers(membership);
  const voters = [...new Set(ids)].flatMap((id) => members.find((one) => one.id === id) ?? []);
  const { voters: before, learners } = membership;
  const isSame = voters.length === before.length && before.every((one) => ids.includes(one.id));
  if (voters.length === 0 || voters.length < ids.length || isSame) return undefined;
  const isNewVoter = ({ id }: GroupMember) => ids.includes(id);
  return {
    voters,
    votersOutgoing: before,
    learners: learners.filter((member) => !isNewVoter(member)),
  };
}

/** The memberships in the log, by the index of their entries. The newest one is in effect. */
export class MembershipHistory {
  /** Invariant: never empty; indexes grow. */
  #rows: { index: LogIndex; membership: Membership }[];

  constructor(index: LogIndex, membership: Membership) {
    this.#rows = [{ index, membership }];
  }

  /** The membership in effect. */
  get current(): Membership {
    return this.#last().membership;
  }

  /** The index of the entry with the current membership. */
  get currentIndex(): LogIndex {
    return this.#last().index;
  }

  append(index: LogIndex, membership: Membership): void {
    assert(index > this.currentIndex, () => `membership ${index} after ${this.currentIndex}`);
    this.#rows.push({ index, membership });
  }

  /** Removes memberships whose entries are at or above the index. */
  truncate(from: LogIndex): void {
    while (this.#rows.length > 1 && this.currentIndex >= from) this.#rows.pop();
    assert(this.currentIndex < from, () => `a membership below ${from} stays`);
  }

  /** The membership in effect at the index. */
  at(index: LogIndex): Membership {
    let latest = this.#rows[0];
    for (const row of this.#rows) if (row.index <= index) latest = row;
    assert(latest !== undefined && latest.index <= index, () => `membership at ${index} is known`);
    return latest.membership;
  }

  /** Removes memberships that are not needed at or above the index. */
  compact(index: LogIndex): void {
    while ((this.#rows[1]?.index ?? Number.POSITIVE_INFINITY) <= index) this.#rows.shift();
  }

  #last(): { index: LogIndex; membership: Membership } {
    const row = this.#rows[this.#rows.length - 1];
    assert(row !== undefined, "a membership is in force");
    return row;
  }
}

function includesMember(members: readonly GroupMember[], member: GroupMember): boolean {
  // ⚑ vote-by-store
  return members.some((other) => other.id === member.id && other.storeId === member.storeId);
}
