// The leader role: the initial no-op entry, follower responses, commits, check-quorum, reads and
// leadership transfer.

import { assert } from "../../base/assert.js";
import { emptyBytes } from "../../base/bytes.js";
import { after, type Instant, later } from "../../base/time.js";
import type { NodeId } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import { entryBytes, type LogEntry } from "./log-entry.js";
import { replicateToFollowers, sendHeartbeats } from "./log-sender.js";
import { allMembers, type GroupMember, isValidVoter } from "./membership.js";
import type { MessageOf } from "./message.js";
import { PeerProgress } from "./progress.js";
import { hasQuorum, quorumIndex } from "./quorum.js";
import type { RaftLeadership, RaftState } from "./raft-state.js";
import { ReadRounds } from "./read-index.js";
import { SnapshotSender } from "./snapshot-transfer.js";

/** Becomes leader and appends this term's no-op. Nothing is accepted or read before it. */
export function becomeLeader(state: RaftState): void {
  assert(state.canVote, "R9: only a rightful voter leads");
  const { log, commitIndex } = state;
  let uncommittedBytes = 0;
  for (const entry of log.slice(logIndex(commitIndex + 1), log.lastIndex)) {
    uncommittedBytes += entryBytes(entry);
  }
  const leadership: RaftLeadership = {
    noopIndex: logIndex(log.lastIndex + 1),
    progress: new Map(),
    reads: new ReadRounds(state.term),
    uncommittedBytes,
    heartbeatsSentAt: state.now,
    learnersPausedUntil: state.now,
    retryDueAt: after(state.now, state.config.heartbeatMs),
    quorumCheckFrom: state.now,
    transfer: undefined,
  };
  state.role = "leader";
  state.leader = state.self.id;
  state.candidacy = undefined;
  state.leadership = leadership;
  syncProgress(state, leadership);
  const { noopIndex: index } = leadership;
  const noop: LogEntry = { index, term: state.term, kind: "noop", data: emptyBytes };
  log.append([noop]);
  leadership.uncommittedBytes += entryBytes(noop);
}

/** Adjusts the list of followers to the current membership. */
export function syncProgress(state: RaftState, leadership: RaftLeadership): void {
  const members = allMembers(state.memberships.current);
  for (const id of leadership.progress.keys()) {
    if (!members.some((member) => member.id === id)) leadership.progress.delete(id);
  }
  for (const member of members) {
    if (member.id === state.self.id) continue;
    const existing = leadership.progress.get(member.id);
    if (existing?.member.storeId === member.storeId) existing.member = member;
    else leadership.progress.set(member.id, new PeerProgress(member, leadership.noopIndex));
  }
}

/** Queues outgoing messages: a ReadIndex round for waiting reads, then appends. */
export function flushLeader(state: RaftState, leadership: RaftLeadership): void {
  beginReadRound(state, leadership);
  replicateToFollowers(state, leadership);
}

/** Handles the leader's deadlines. */
export function tickLeader(state: RaftState, leadership: RaftLeadership): void {
  if (!hasQuorumContact(state, leadership)) {
    state.becomeFollower(state.term, undefined);
    return;
  }
  const { transfer } = leadership;
  if (transfer !== undefined && state.now >= transfer.deadline) leadership.transfer = undefined;
  // Repeat the round if a read is pending, since its messages may have been lost.
  const isRoundOld = state.now >= after(leadership.heartbeatsSentAt, state.config.heartbeatMs);
  const isDue =
    isRoundOld && (leadership.reads.pending > 0 || state.now >= heartbeatDueAt(state, leadership));
  if (isDue && !beginReadRound(state, leadership)) sendHeartbeats(state, leadership);
  if (state.now < leadership.retryDueAt) return;
  leadership.retryDueAt = after(state.now, state.config.heartbeatMs);
  if (transfer !== undefined) transfer.isTimeoutNowSent = false;
  continueTransfer(state, leadership);
  for (const { sender } of leadership.progress.values()) {
    sender?.retry(state.now, 2 * state.config.heartbeatMs);
  }
}

/**
 * When the next heartbeats are due. ReadIndex heartbeats count, since they also reset followers'
 * election timers. The interval is longer while all followers are responsive and caught up, since a
 * lost heartbeat is then harmless.
 */
export function heartbeatDueAt(state: RaftState, leadership: RaftLeadership): Instant {
  const { heartbeatMs, idleHeartbeatMs = (4 / 3) * heartbeatMs } = state.config;
  // The responses to the last heartbeats may be in flight, but not those to the ones before.
  const isIdle = isCaughtUp(
    state,
    leadership,
    after(leadership.heartbeatsSentAt, -1.5 * idleHeartbeatMs),
  );
  return after(leadership.heartbeatsSentAt, isIdle ? idleHeartbeatMs : heartbeatMs);
}

/** Whether every follower has the whole log, knows that it is committed, and responded recently. */
function isCaughtUp(state: RaftState, leadership: RaftLeadership, activeSince: Instant): boolean {
  const { log, commitIndex } = state;
  if (commitIndex !== log.lastIndex || leadership.transfer !== undefined) return false;
  for (const { flow, match, sentCommit, lastContactAt } of leadership.progress.values()) {
    if (flow !== "replicate" || match !== commitIndex || sentCommit !== commitIndex) return false;
    if (lastContactAt < activeSince) return false;
  }
  return true;
}

/** Records a response. Returns undefined if the sender is not a follower of this leader. */
export function recordResponse(
  state: RaftState,
  leadership: RaftLeadership,
  from: GroupMember,
): PeerProgress | undefined {
  const progress = leadership.progress.get(from.id);
  if (progress === undefined) return undefined;
  progress.recordStore(from.storeId, state.log.lastIndex);
  if (progress.storeMatches) progress.lastContactAt = state.now;
  return progress;
}

/** Handles a successful append: the follower's log matches and is durable up to an index. */
export function onAppendAccepted(
  state: RaftState,
  leadership: RaftLeadership,
  progress: PeerProgress,
  message: MessageOf<"appendAccepted">,
): void {
  const { matchIndex } = message;
  if (matchIndex > state.log.lastIndex) {
    state.droppedMessages++;
    return;
  }
  progress.onAppendAccepted(matchIndex);
  // ⚑ ack-by-store
  if (progress.storeMatches && matchIndex > progress.countedMatch) {
    progress.countedMatch = matchIndex;
    advanceCommit(state, leadership);
  }
  // A snapshot is no longer needed once it is installed, or the follower can catch up from the log.
  const snapshotIndex = progress.sender?.snapshot.meta.lastIndex ?? 0;
  const needed = Math.min(snapshotIndex, state.log.purgedIndex);
  const isSnapshotDone = progress.flow === "snapshot" && progress.match >= needed;
  if (progress.flow === "probe" || isSnapshotDone) progress.becomeReplicate();
  continueTransfer(state, leadership);
}

/**
 * Handles a rejected append: probes where the logs may agree, skipping whole terms (§5.3).
 * Acknowledged entries that the follower lost are resent. Earlier acknowledgements still count.
 */
export function onAppendRejected(
  state: RaftState,
  progress: PeerProgress,
  message: MessageOf<"appendRejected">,
): void {
  const { prevIndex, hintIndex, hintTerm } = message;
  // ⚑ lost-entries-again
  const hasLost = prevIndex <= progress.match;
  const isStale = progress.flow === "probe" && prevIndex !== progress.next - 1;
  if ((isStale && !hasLost) || progress.flow === "snapshot") return;
  const common = state.log.findConflictByTerm({ index: hintIndex, term: hintTerm });
  if (hasLost) progress.match = logIndex(Math.min(progress.match, common));
  progress.becomeProbe(logIndex(Math.max(1, Math.min(prevIndex, common + 1))));
}

/** Handles a heartbeat reply, which may confirm a read round, or show that appends were lost. */
export function onHeartbeatReply(
  state: RaftState,
  leadership: RaftLeadership,
  progress: PeerProgress,
  message: MessageOf<"heartbeatReply">,
): void {
  progress.resumeProbe();
  if (progress.flow === "replicate" && progress.match < progress.next - 1)
    progress.needsProbe = true;
  if (message.readToken === undefined || !progress.storeMatches) return;
  leadership.reads.acknowledge(message.from, message.readToken);
  confirmReads(state, leadership);
}

/** Handles a follower's snapshot progress. After a loss, the newest snapshot is sent. */
export function onSnapshotReply(
  state: RaftState,
  progress: PeerProgress,
  message: MessageOf<"snapshotReply">,
): void {
  const { sender } = progress;
  if (sender === undefined || state.snapshot === undefined) return;
  const { meta } = sender.snapshot;
  if (message.lastIndex !== meta.lastIndex || message.checksum !== meta.checksum) return;
  const isNewest = meta.lastIndex === state.snapshot.meta.lastIndex;
  if (message.nextOffset === 0 && sender.inflightBytes > 0 && !isNewest) {
    progress.becomeSnapshot(new SnapshotSender(state.snapshot, state.now));
  } else sender.acknowledge(message.nextOffset, state.now);
}

/** Commits by counting, only entries of this term (R3). `learnCommit` waits for the disk (I5). */
export function advanceCommit(state: RaftState, leadership: RaftLeadership): void {
  const { log, self } = state;
  const durableIndexOf = ({ id }: GroupMember) =>
    id === self.id ? log.durableIndex : (leadership.progress.get(id)?.countedMatch ?? logIndex(0));
  const index = quorumIndex(state.memberships.current, durableIndexOf);
  // ⚑ commit-own-term
  if (index <= state.commitIndex || log.termAt(index) !== state.term) return;
  state.learnCommit(index);
}

/** Starts a transfer to a voter; false when that is not possible. */
export function startTransfer(state: RaftState, leadership: RaftLeadership, to: NodeId): boolean {
  const progress = leadership.progress.get(to);
  if (progress === undefined || leadership.transfer !== undefined) return false;
  if (!progress.storeMatches) return false;
  if (!isValidVoter(state.memberships.current, progress.member)) return false;
  const deadline = after(state.now, state.config.electionTimeoutMs[1]);
  leadership.transfer = { to, deadline, isTimeoutNowSent: false };
  continueTransfer(state, leadership);
  return true;
}

/** Resets the followers' activity timers after a pause of this process. */
export function resetQuorumCheck(state: RaftState, leadership: RaftLeadership): void {
  leadership.quorumCheckFrom = later(leadership.quorumCheckFrom, state.now);
}

/** Sends TimeoutNow to the transferee once it has caught up. */
function continueTransfer(state: RaftState, leadership: RaftLeadership): void {
  const { transfer } = leadership;
  if (transfer === undefined || transfer.isTimeoutNowSent) return;
  const progress = leadership.progress.get(transfer.to);
  if (progress === undefined) return;
  if (Math.min(progress.match, progress.countedMatch) < state.log.lastIndex) return;
  transfer.isTimeoutNowSent = true;
  state.send(transfer.to, { kind: "timeoutNow" });
}

/** Sends the heartbeats of a new read round; returns false if no reads are pending. */
function beginReadRound(state: RaftState, leadership: RaftLeadership): boolean {
  let began = false;
  // Loops because a single voter confirms each round at once, without any response.
  // ⚑ read-after-first-entry
  while (state.commitIndex >= leadership.noopIndex) {
    if (leadership.reads.begin(state.commitIndex) === undefined) break;
    began = true;
    sendHeartbeats(state, leadership);
    confirmReads(state, leadership);
  }
  return began;
}

function confirmReads(state: RaftState, leadership: RaftLeadership): void {
  const { current } = state.memberships;
  const confirmed = leadership.reads.confirm((acks) =>
    hasQuorum(current, ({ id }) => id === state.self.id || acks.has(id)),
  );
  state.readStates.push(...confirmed);
}

function hasQuorumContact(state: RaftState, leadership: RaftLeadership): boolean {
  const limit = state.now - state.config.electionTimeoutMs[1];
  if (leadership.quorumCheckFrom >= limit) return true;
  return hasQuorum(state.memberships.current, ({ id }) => {
    return (
      id === state.self.id || (leadership.progress.get(id)?.lastContactAt ?? limit - 1) >= limit
    );
  });
}
