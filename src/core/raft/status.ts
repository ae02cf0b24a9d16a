// The Raft status of a node for operators, metrics and checkers. A copy, never live state.

import type { Instant } from "../../base/time.js";
import type { LogIndex, NodeId, Term } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import { isValidVoter, type Membership } from "./membership.js";
import type { FlowState, PeerProgress } from "./progress.js";
import type { RaftLeadership, RaftState } from "./raft-state.js";
import type { Role } from "./ready.js";

/** A leader's view of one other member. */
export type PeerStatus = {
  readonly id: NodeId;
  readonly voter: boolean;
  /** The node reports the storeId listed in the membership, or has not responded yet (R9). */
  readonly storeMatches: boolean;
  readonly flow: FlowState;
  readonly matchIndex: LogIndex;
  readonly nextIndex: LogIndex;
  readonly inflightMessages: number;
  readonly inflightBytes: number;
  readonly lastContactAt: Instant;
};

export type RaftStatus = {
  readonly role: Role;
  readonly term: Term;
  readonly votedFor: NodeId | undefined;
  readonly leader: NodeId | undefined;
  readonly commitIndex: LogIndex;
  /** The last index passed to the state machine. */
  readonly appliedIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly durableIndex: LogIndex;
  /** The last index that the log in memory no longer holds. */
  readonly purgedIndex: LogIndex;
  /** The last index of the newest snapshot; 0 without one. */
  readonly snapshotIndex: LogIndex;
  readonly membership: Membership;
  /** Whether this node may vote and campaign: it is a voter with the store in the membership. */
  readonly isValidVoter: boolean;
  /** Bytes that a leader accepted beyond its commit index; 0 on other nodes. */
  readonly uncommittedBytes: number;
  /** The target of a leadership transfer. */
  readonly transferee: NodeId | undefined;
  /** One entry per peer; empty unless this node is the leader. */
  readonly peers: readonly PeerStatus[];
  /** Invalid messages that were dropped. */
  readonly droppedMessages: number;
};

export function raftStatusOf(state: RaftState): RaftStatus {
  const { log, leadership, memberships } = state;
  return {
    role: state.reportedRole,
    term: state.term,
    votedFor: state.votedFor,
    leader: state.leader,
    commitIndex: state.commitIndex,
    appliedIndex: state.appliedIndex,
    lastIndex: log.lastIndex,
    durableIndex: log.durableIndex,
    purgedIndex: log.purgedIndex,
    snapshotIndex: state.snapshot?.meta.lastIndex ?? logIndex(0),
    membership: memberships.current,
    isValidVoter: state.canVote,
    uncommittedBytes: leadership?.uncommittedBytes ?? 0,
    transferee: leadership?.transfer?.to,
    peers: leadership === undefined ? [] : peersOf(state, leadership),
    droppedMessages: state.droppedMessages,
  };
}

function peersOf(state: RaftState, { progress }: RaftLeadership): PeerStatus[] {
  const peers: PeerStatus[] = [];
  for (const peer of progress.values()) peers.push(peerStatus(state, peer));
  return peers;
}

function peerStatus(state: RaftState, progress: PeerProgress): PeerStatus {
  return {
    id: progress.member.id,
    voter: isValidVoter(state.memberships.current, progress.member),
    storeMatches: progress.storeMatches,
    flow: progress.flow,
    matchIndex: progress.match,
    nextIndex: progress.next,
    inflightMessages: progress.inflightMessages,
    inflightBytes: progress.inflightBytes,
    lastContactAt: progress.lastContactAt,
  };
}
