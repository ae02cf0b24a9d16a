// How a follower or learner handles its leader's messages: appends, heartbeats, snapshots.

import { assert } from "../../base/assert.js";
import { DecodeError } from "../../base/binary.js";
import type { LogIndex } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import type { LogEntry } from "./log-entry.js";
import { decodeMembership, MembershipHistory } from "./membership.js";
import type { MessageOf } from "./message.js";
import type { RaftState } from "./raft-state.js";
import type { Snapshot } from "./snapshot.js";

/** AppendEntries, receiver implementation (Figure 2). */
export function onAppend(state: RaftState, message: MessageOf<"append">): void {
  state.recordLeaderContact(message.from);
  const { prevIndex, prevTerm, entries } = message;
  const settled = settledIndex(state);
  // All logs agree below the settled index, and the term there may be purged.
  const logMatches = prevIndex < settled || state.log.matches({ index: prevIndex, term: prevTerm });
  if (!logMatches) {
    const hintIndex = state.log.findConflictByTerm({ index: prevIndex, term: prevTerm });
    const hintTerm = state.log.termAt(hintIndex) ?? prevTerm;
    // A rejection makes no durability guarantee, so it may be sent before anything is durable.
    state.send(message.from, { kind: "appendRejected", prevIndex, hintIndex, hintTerm });
    return;
  }
  appendEntries(state, entries);
  const lastNew = logIndex(Math.max(settled, prevIndex + entries.length));
  state.learnCommit(logIndex(Math.min(message.commitIndex, lastNew)));
  sendAck(state, message, lastNew);
}

/** Commits only if index and term prove that the logs agree. */
export function onCommit(state: RaftState, message: MessageOf<"commit" | "heartbeat">): void {
  state.recordLeaderContact(message.from);
  const commit = { index: message.commitIndex, term: message.commitTerm };
  if (state.log.matches(commit)) state.learnCommit(commit.index);
}

/** Advances the commit index and acknowledges the heartbeat. */
export function onHeartbeat(state: RaftState, message: MessageOf<"heartbeat">): void {
  onCommit(state, message);
  if (message.commitIndex > state.log.lastIndex) reportMissingEntries(state, message);
  const { readToken } = message;
  const reply = { kind: "heartbeatReply", readToken } as const;
  if (state.durable.term === state.term) state.send(message.from, reply);
  else state.sendAfterPersist(message.from, reply);
}

/**
 * The leader has recorded more entries for this node than its log holds: its disk is an older
 * backup, or another node responded under its id. It reports where its log ends, to get the rest.
 */
function reportMissingEntries(state: RaftState, message: MessageOf<"heartbeat">): void {
  const { from, commitIndex: prevIndex } = message;
  state.lostIndex = logIndex(Math.max(state.lostIndex, prevIndex));
  const { lastIndex: hintIndex, lastTerm: hintTerm } = state.log;
  state.send(from, { kind: "appendRejected", prevIndex, hintIndex, hintTerm });
}

/** InstallSnapshot, one chunk (Figure 13). */
export function onSnapshotChunk(state: RaftState, message: MessageOf<"snapshotChunk">): void {
  state.recordLeaderContact(message.from);
  const { meta } = message;
  const settled = settledIndex(state);
  // ⚑ snapshot-goes-forward
  if (meta.lastIndex <= settled) {
    sendAck(state, message, settled);
    return;
  }
  if (state.log.matches({ index: meta.lastIndex, term: meta.lastTerm })) {
    state.learnCommit(meta.lastIndex);
    sendAck(state, message, meta.lastIndex);
    return;
  }
  // Only one snapshot at a time. The leader offers newer ones again.
  if (state.pendingSnapshot !== undefined) return;
  if (meta.sizeBytes > state.config.maxSnapshotBytes) {
    state.droppedMessages++;
    return;
  }
  const snapshot = state.assembly.addChunk(message);
  if (snapshot !== undefined) {
    install(state, snapshot);
    sendAck(state, message, meta.lastIndex);
    return;
  }
  const { nextOffset } = state.assembly;
  const { lastIndex, checksum } = meta;
  state.send(message.from, { kind: "snapshotReply", lastIndex, checksum, nextOffset });
}

/**
 * Whether a leader could have sent these entries: without gaps, and with terms that never decrease.
 */
export function isWellFormed({ prevIndex, prevTerm, entries, term }: MessageOf<"append">): boolean {
  let lastTerm = prevTerm;
  let index: number = prevIndex;
  for (const entry of entries) {
    index++;
    if (entry.index !== index || entry.term < lastTerm || entry.term > term) return false;
    if (entry.kind === "membership" && !isValidMembership(entry)) return false;
    lastTerm = entry.term;
  }
  return prevTerm <= term;
}

/** The last index where the log cannot differ from the leader's: committed, or in a snapshot. */
function settledIndex(state: RaftState): LogIndex {
  return logIndex(Math.max(state.knownCommit, state.log.purgedIndex));
}

function sendAck(
  state: RaftState,
  { from }: { from: RaftState["self"]["id"] },
  to: LogIndex,
): void {
  // ⚑ ack-after-sync
  state.sendAfterPersist(from, { kind: "appendAccepted", matchIndex: to });
}

function appendEntries(state: RaftState, entries: readonly LogEntry[]): void {
  const conflict = state.log.findConflict(entries);
  if (conflict === undefined) return;
  if (conflict.index <= state.log.lastIndex) {
    assert(
      conflict.index > settledIndex(state),
      () => `R2: truncation at committed ${conflict.index}`,
    );
    state.log.truncate(conflict.index);
    state.memberships.truncate(conflict.index);
  }
  const fresh = entries.filter((entry) => entry.index >= conflict.index);
  state.log.append(fresh);
  for (const entry of fresh) state.adoptMembership(entry);
}

/** Replaces the log by the snapshot. The next Ready carries it, and `advance` completes it. */
function install(state: RaftState, snapshot: Snapshot): void {
  const { lastIndex, lastTerm, membership } = snapshot.meta;
  state.log.reset({ index: lastIndex, term: lastTerm }, state.commitIndex);
  state.memberships = new MembershipHistory(lastIndex, membership);
  state.pendingSnapshot = snapshot;
  state.snapshot = snapshot;
  state.learnCommit(lastIndex);
}

function isValidMembership(entry: LogEntry): boolean {
  try {
    decodeMembership(entry.data);
    return true;
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}
