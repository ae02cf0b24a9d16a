// Passes Raft messages to the functions of each role, after the common rules on terms (Raft paper
// §5.1).

import { unreachable } from "../../base/assert.js";
import { onVote, onVoteReply, startCampaign } from "./election.js";
import { isWellFormed, onAppend, onCommit, onHeartbeat, onSnapshotChunk } from "./follower.js";
import {
  onAppendAccepted,
  onAppendRejected,
  onHeartbeatReply,
  onSnapshotReply,
  recordResponse,
} from "./leader.js";
import { allMembers } from "./membership.js";
import { isFromLeader, type LeaderMessage, type MessageOf, type RaftMessage } from "./message.js";
import type { RaftState } from "./raft-state.js";

type Reply = MessageOf<"appendAccepted" | "appendRejected" | "heartbeatReply" | "snapshotReply">;

/** Handles a peer's message. An invalid one is dropped and counted. */
export function dispatch(state: RaftState, message: RaftMessage): void {
  const misdirected = message.to !== state.self.id || message.from === state.self.id;
  if (misdirected || (message.kind === "append" && !isWellFormed(message))) {
    state.droppedMessages++;
  } else if (message.kind === "vote") {
    onVote(state, message);
  } else if (message.kind === "voteReply" && message.preVote && message.granted) {
    // A granted pre-vote names a term that has not begun yet.
    onVoteReply(state, message);
  } else if (isFromLeader(message)) {
    onLeaderMessage(state, message);
  } else {
    onFollowerMessage(state, message);
  }
}

function onLeaderMessage(state: RaftState, message: LeaderMessage): void {
  if (message.term > state.term) state.becomeFollower(message.term, message.from);
  // ⚑ old-term-refused
  if (message.term < state.term) {
    // Send the new term to a deposed leader, since its followers may deny each other's votes (R5).
    state.sendAfterPersist(message.from, { kind: "heartbeatReply", readToken: undefined });
    return;
  }
  const isOtherLeader = state.leader !== undefined && state.leader !== message.from;
  if (isOtherLeader || state.leadership !== undefined) {
    // I1: a term has only one leader, so this message is invalid.
    state.droppedMessages++;
    return;
  }
  switch (message.kind) {
    case "append":
      onAppend(state, message);
      break;
    case "heartbeat":
      onHeartbeat(state, message);
      break;
    case "commit":
      onCommit(state, message);
      break;
    case "snapshotChunk":
      onSnapshotChunk(state, message);
      break;
    case "timeoutNow":
      if (state.role === "follower") startCampaign(state, true);
      break;
    default:
      unreachable(message);
  }
}

function onFollowerMessage(state: RaftState, message: Reply | MessageOf<"voteReply">): void {
  if (message.term > state.term) {
    // R9: a node that is not a member, or has another store, cannot depose a leader.
    if (isMember(state, message)) state.becomeFollower(message.term, undefined);
    else state.droppedMessages++;
    return;
  }
  if (message.term < state.term) return;
  if (message.kind === "voteReply") onVoteReply(state, message);
  else handleReply(state, message);
}

function handleReply(state: RaftState, message: Reply): void {
  const { leadership } = state;
  if (leadership === undefined) return;
  const from = { id: message.from, storeId: message.fromStoreId };
  const progress = recordResponse(state, leadership, from);
  if (progress === undefined) return;
  switch (message.kind) {
    case "appendAccepted":
      onAppendAccepted(state, leadership, progress, message);
      break;
    case "appendRejected":
      onAppendRejected(state, progress, message);
      break;
    case "heartbeatReply":
      onHeartbeatReply(state, leadership, progress, message);
      break;
    case "snapshotReply":
      onSnapshotReply(state, progress, message);
      break;
    default:
      unreachable(message);
  }
}

function isMember(state: RaftState, { from, fromStoreId }: RaftMessage): boolean {
  const members = allMembers(state.memberships.current);
  return members.some(({ id, storeId }) => id === from && storeId === fromStoreId);
}
