// Raft elections: pre-vote and vote, and which nodes may take part (Raft paper §5.2, §5.4.1;
// PROTOCOL R5, R9).

import { after } from "../../base/time.js";
import type { NodeId, Term } from "../../model/ids.js";
import { term as termOf } from "../../model/ids.js";
import { becomeLeader } from "./leader.js";
import { hasStoreMismatch, isValidVoter } from "./membership.js";
import type { MessageOf } from "./message.js";
import { voteOutcome } from "./quorum.js";
import type { Candidacy, RaftState } from "./raft-state.js";

/**
 * How many election timeouts a candidate waits for votes, in its first campaign and in later ones.
 * A voter with a slow disk responds late, and a new campaign would make it restart.
 */
const timeoutFactors = [1, 2, 8, 16] as const;

/** After the election timeout, starts a pre-vote to check whether this node could win. */
export function startPreVote(state: RaftState): void {
  // A learner cannot campaign either, but it must stop reporting an unresponsive leader.
  state.leader = undefined;
  if (!state.canVote) return;
  beginCandidacy(state, {
    preVote: true,
    transfer: false,
    votes: new Map([[state.self.id, true]]),
  });
  state.role = "preCandidate";
  requestVotes(state, termOf(state.term + 1));
  tallyVotes(state);
}

/** Campaigns in a new term. Its own vote counts once it is durable (`countOwnVote`). */
export function startCampaign(state: RaftState, transfer: boolean): void {
  if (!state.canVote) return;
  state.term = termOf(state.term + 1);
  state.votedFor = state.self.id;
  beginCandidacy(state, { preVote: false, transfer, votes: new Map() });
  state.role = "candidate";
  // ⚑ slow-votes-are-awaited
  const timeouts = timeoutFactors[Math.min(state.campaigns++, timeoutFactors.length - 1)] ?? 1;
  state.electionDeadline = after(state.now, timeouts * state.electionTimeout);
  requestVotes(state, state.term);
}

/** Called after each batch: counts the candidate's own vote once it is durable. */
export function countOwnVote(state: RaftState): void {
  const { candidacy, durable } = state;
  if (candidacy === undefined || candidacy.preVote) return;
  if (durable.term !== state.term || durable.votedFor !== state.self.id) return;
  candidacy.votes.set(state.self.id, true);
  tallyVotes(state);
}

/**
 * Handles a request for a vote or pre-vote. A learner votes too, since it may already be a voter by
 * an entry that has not reached it. The candidate counts only votes of legitimate voters, by {id,
 * storeId} (R9).
 */
export function onVote(state: RaftState, message: MessageOf<"vote">): void {
  const { preVote, from, term } = message;
  const candidate = { id: from, storeId: message.fromStoreId };
  const { current } = state.memberships;
  if (hasStoreMismatch(current, state.self) || hasStoreMismatch(current, candidate)) return;
  // ⚑ no-vote-without-lost-entries
  if (state.hasLostEntries) return;
  // ⚑ no-vote-under-a-leader
  if (!message.transfer && hasLeaderContact(state)) return;
  if (!preVote && term > state.term) state.becomeFollower(term, undefined);
  // ⚑ vote-needs-full-log
  const upToDate = state.log.isUpToDate({ index: message.lastIndex, term: message.lastTerm });
  if (upToDate) state.voteRequestedAt = state.now;
  if (preVote) {
    const granted = term > state.term && upToDate;
    reply(state, from, { preVote, granted, term: granted ? term : state.term });
    return;
  }
  // ⚑ one-vote-a-term
  const canVote = state.votedFor === undefined || state.votedFor === from;
  const granted = term === state.term && canVote && upToDate;
  if (granted) {
    state.votedFor = from;
    state.resetElectionTimer();
  }
  reply(state, from, { preVote, granted, term: state.term });
}

/** Handles a response to this node's candidacy. Only votes of legitimate voters count (R9). */
export function onVoteReply(state: RaftState, message: MessageOf<"voteReply">): void {
  const { candidacy } = state;
  if (candidacy === undefined || candidacy.preVote !== message.preVote) return;
  const requested = candidacy.preVote && message.granted ? state.term + 1 : state.term;
  if (message.term !== requested) return;
  const voter = { id: message.from, storeId: message.fromStoreId };
  if (!isValidVoter(state.memberships.current, voter)) return;
  if (!candidacy.votes.has(voter.id)) candidacy.votes.set(voter.id, message.granted);
  tallyVotes(state);
}

function beginCandidacy(state: RaftState, candidacy: Candidacy): void {
  state.leader = undefined;
  state.candidacy = candidacy;
  state.drawElectionTimeout();
  state.resetElectionTimer();
}

/**
 * Whether there was contact with a leader within the shortest election timeout. A leader counts as
 * in contact with itself (R5).
 */
function hasLeaderContact(state: RaftState): boolean {
  if (state.leadership !== undefined) return true;
  if (state.leader === undefined) return false;
  return state.now - state.leaderContactAt < state.config.electionTimeoutMs[0];
}

function requestVotes(state: RaftState, term: Term): void {
  const { candidacy, log } = state;
  if (candidacy === undefined) return;
  const { preVote, transfer } = candidacy;
  const { voters, votersOutgoing } = state.memberships.current;
  const ids = new Set([...voters, ...(votersOutgoing ?? [])].map((voter) => voter.id));
  for (const id of ids) {
    if (id === state.self.id) continue;
    const end = { lastIndex: log.lastIndex, lastTerm: log.lastTerm };
    const body = { kind: "vote", preVote, transfer, ...end } as const;
    // A vote request requires that its term and log are durable; a pre-vote requires nothing.
    if (preVote) state.send(id, body, term);
    else state.sendAfterPersist(id, body, term);
  }
}

function tallyVotes(state: RaftState): void {
  const { candidacy } = state;
  if (candidacy === undefined) return;
  const outcome = voteOutcome(state.memberships.current, ({ id }) => candidacy.votes.get(id));
  if (outcome === "pending") return;
  if (outcome === "lost") state.becomeFollower(state.term, undefined);
  else if (candidacy.preVote) startCampaign(state, false);
  else {
    state.campaigns = 0;
    becomeLeader(state);
  }
}

function reply(
  state: RaftState,
  to: NodeId,
  response: { preVote: boolean; granted: boolean; term: Term },
): void {
  const { term, ...rest } = response;
  // ⚑ vote-after-sync
  state.sendAfterPersist(to, { kind: "voteReply", ...rest }, term);
}
