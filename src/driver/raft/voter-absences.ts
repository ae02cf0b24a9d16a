// Finds the Raft voters whose nodes will not return, so that they can be replaced. A short absence
// does not replace one.

import { after, type Duration, type Instant } from "../../base/time.js";
import type { VoterInput } from "../../core/control/leader/voter-replacement.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { majority } from "../../core/raft/quorum.js";
import type { RaftStatus } from "../../core/raft/status.js";
import type { NodeId } from "../../model/ids.js";

/** The timeout after which a voter counts as absent. */
const unresponsiveMs: Duration = 1000;

export type VoterView = {
  readonly self: NodeId;
  readonly status: RaftStatus;
  readonly state: ControlState;
  /** Whether the wait for an absent node is over. */
  readonly isOverdue: (id: NodeId) => boolean;
};

/** The voters that should be replaced. */
export function lostVoters(
  { self, status: { membership, peers }, state: { nodes }, isOverdue }: VoterView,
  now: Instant,
): Pick<VoterInput, "gone" | "wiped" | "leaving"> {
  const { voters } = membership;
  const wiped = voters.filter(({ id, storeId }) => {
    const node = nodes.get(id);
    return id !== self && node?.state === "ACTIVE" && node.storeId !== storeId;
  });
  const others = voters.filter((one) => one.id !== self && !wiped.includes(one));
  const isAbsent = (id: NodeId): boolean => {
    const lastContactAt = peers.find((peer) => peer.id === id)?.lastContactAt;
    return lastContactAt === undefined || lastContactAt < after(now, -unresponsiveMs);
  };
  const absent = others.map(({ id }) => id).filter(isAbsent);
  // Replace a drained node without waiting for its return.
  // ⚑ drained-voter-is-not-awaited
  const isDrained = (id: NodeId): boolean => nodes.get(id)?.drained === true;
  // ⚑ short-absence-keeps-the-vote
  const gone = absent.filter((id) => isDrained(id) || isOverdue(id));
  // A voter that leaves while others are down would break the quorum.
  const leaving = others
    .map(({ id }) => id)
    .filter((id) => !absent.includes(id))
    .filter((id) => isDrained(id) || nodes.get(id)?.leftAt !== undefined);
  const remaining = voters.length - wiped.length - absent.length - leaving.length;
  // ⚑ majority-stays
  const keepsQuorum = remaining >= majority(voters.length);
  return { wiped: wiped.map(({ id }) => id), gone, leaving: keepsQuorum ? [] : leaving };
}
