// Sends a Raft leader's appends, snapshot chunks and heartbeats, according to each follower's state
// (probe, replicate or snapshot). It runs when the driver collects a `Ready`, so that recent
// proposals are batched.

import { assert } from "../../base/assert.js";
import { after } from "../../base/time.js";
import type { LogIndex } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import { entryBytes } from "./log-entry.js";
import type { GroupMember } from "./membership.js";
import type { PeerProgress } from "./progress.js";
import type { RaftLeadership, RaftState } from "./raft-state.js";
import { SnapshotSender } from "./snapshot-transfer.js";

/**
 * A failure in a large cluster causes entries in proportion to its size, and each goes to every
 * node. A pause between sends to learners makes such entries share their messages.
 */
const learnerPause = { learnersMin: 16, msPerMessage: 0.25, msMax: 50 } as const;

/** Sends every follower what its window allows. Voters never wait, so commits are not delayed. */
export function replicateToFollowers(state: RaftState, leadership: RaftLeadership): void {
  const { voters, votersOutgoing = [], learners } = state.memberships.current;
  if (learners.length < learnerPause.learnersMin) {
    for (const progress of leadership.progress.values()) replicateTo(state, progress);
    return;
  }
  const replicate = ({ id }: GroupMember): void => {
    const progress = leadership.progress.get(id);
    if (progress !== undefined) replicateTo(state, progress);
  };
  voters.forEach(replicate);
  votersOutgoing.forEach(replicate);
  // The first message or tick after the pause sends what has accumulated.
  if (state.now < leadership.learnersPausedUntil) return;
  const queued = state.messages.length;
  learners.forEach(replicate);
  const pauseMs = (state.messages.length - queued) * learnerPause.msPerMessage;
  leadership.learnersPausedUntil = after(state.now, Math.min(pauseMs, learnerPause.msMax));
}

/** Sends all followers a heartbeat, with the token of the running ReadIndex round, if any. */
export function sendHeartbeats(state: RaftState, leadership: RaftLeadership): void {
  const readToken = leadership.reads.token;
  leadership.heartbeatsSentAt = state.now;
  for (const { member, acknowledged } of leadership.progress.values()) {
    const commitIndex = logIndex(Math.min(acknowledged, state.commitIndex));
    // If the term is purged, the follower gets a snapshot, so it needs no commit index.
    const commitTerm = state.log.termAt(commitIndex);
    const commit =
      commitTerm === undefined
        ? { commitIndex: logIndex(0), commitTerm: state.term }
        : { commitIndex, commitTerm };
    state.send(member.id, { kind: "heartbeat", ...commit, readToken });
  }
}

function replicateTo(state: RaftState, progress: PeerProgress): void {
  if (progress.flow === "snapshot") {
    sendChunks(state, progress);
    return;
  }
  let sent = false;
  while (progress.mayAppend(state.config)) {
    const hasMore = progress.next <= state.log.lastIndex;
    if (!hasMore && progress.flow === "replicate") break;
    if (!sendAppend(state, progress)) break;
    sent = true;
  }
  if (sent || progress.flow !== "replicate") return;
  if (progress.needsProbe) sendProbe(state, progress);
  else sendCommit(state, progress);
}

/**
 * Sends an append with as many entries as fit. Returns false if it must wait, or a snapshot is due.
 */
function sendAppend(state: RaftState, progress: PeerProgress): boolean {
  const { log, config } = state;
  const prevIndex = logIndex(progress.next - 1);
  const prevTerm = log.termAt(prevIndex);
  if (prevTerm === undefined) {
    startSnapshot(state, progress);
    return false;
  }
  const room = config.maxInflightBytes - progress.inflightBytes;
  const budget = Math.min(config.maxAppendBytes, room);
  const entries = log.slice(progress.next, log.lastIndex, budget);
  const first = entries[0];
  // An entry that exceeds the remaining room waits until the window is empty.
  const hasInflight = progress.inflightMessages > 0;
  if (hasInflight && first !== undefined && entryBytes(first) > room) return false;
  const { commitIndex } = state;
  const to = progress.member.id;
  state.send(to, { kind: "append", prevIndex, prevTerm, entries, commitIndex });
  progress.onAppendSent(entries);
  recordCommitSent(progress, commitIndex);
  return true;
}

/** Sends a new commit index at once. */
function sendCommit(state: RaftState, progress: PeerProgress): void {
  const { commitIndex } = state;
  const commitTerm = state.log.termAt(commitIndex);
  if (progress.sentCommit >= commitIndex || commitTerm === undefined) return;
  state.send(progress.member.id, { kind: "commit", commitIndex, commitTerm });
  progress.sentCommit = commitIndex;
}

/** Sends an empty append, whose response shows whether earlier ones were lost. */
function sendProbe(state: RaftState, progress: PeerProgress): void {
  const prevIndex = logIndex(progress.next - 1);
  const prevTerm = state.log.termAt(prevIndex);
  if (prevTerm === undefined) {
    // The entries that may be lost have been purged in the meantime.
    startSnapshot(state, progress);
    return;
  }
  const { commitIndex } = state;
  const to = progress.member.id;
  state.send(to, { kind: "append", prevIndex, prevTerm, entries: [], commitIndex });
  recordCommitSent(progress, commitIndex);
}

function recordCommitSent(progress: PeerProgress, commitIndex: LogIndex): void {
  progress.sentCommit = commitIndex;
  progress.needsProbe = false;
}

function startSnapshot(state: RaftState, progress: PeerProgress): void {
  assert(state.snapshot !== undefined, "a purged log has a snapshot");
  progress.becomeSnapshot(new SnapshotSender(state.snapshot, state.now));
  sendChunks(state, progress);
}

function sendChunks(state: RaftState, progress: PeerProgress): void {
  const { sender } = progress;
  if (sender === undefined) return;
  const { snapshotChunkBytes, maxInflightChunks } = state.config;
  const window = { chunkBytes: snapshotChunkBytes, maxChunks: maxInflightChunks };
  const { meta } = sender.snapshot;
  for (;;) {
    const piece = sender.next(window);
    if (piece === undefined) return;
    state.send(progress.member.id, { kind: "snapshotChunk", meta, ...piece });
  }
}
