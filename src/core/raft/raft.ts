// The interface of the Raft core to its driver: events enter by `step`, `tick` and requests,
// `ready` returns the effects, `advance` confirms them. Source: Ongaro, Ousterhout 2014; Ongaro's
// thesis.

import { assert } from "../../base/assert.js";
import type { Random } from "../../base/random.js";
import { after, distantPast, earlier, type Instant } from "../../base/time.js";
import type { LogIndex, NodeId, Term } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import { checkRaftConfig, type RaftConfig, type RaftTiming } from "./config.js";
import { dispatch } from "./dispatch.js";
import { countOwnVote, startPreVote } from "./election.js";
import { StepGuard } from "./invariants.js";
import {
  advanceCommit,
  flushLeader,
  heartbeatDueAt,
  resetQuorumCheck,
  startTransfer,
  tickLeader,
} from "./leader.js";
import type { LogEntry } from "./log-entry.js";
import {
  type GroupMember,
  type Membership,
  type MembershipChange,
  MembershipHistory,
} from "./membership.js";
import type { RaftMessage } from "./message.js";
import { type ProposeResult, proposeChange, proposeCommands } from "./proposal.js";
import { hasQuorum } from "./quorum.js";
import { RaftState } from "./raft-state.js";
import type { Ready, RoleState, StoredState } from "./ready.js";
import { makeSnapshot, type Snapshot } from "./snapshot.js";
import { type RaftStatus, raftStatusOf } from "./status.js";

export type { ProposeResult } from "./proposal.js";

export type RaftOptions = {
  readonly self: GroupMember;
  readonly config: RaftConfig;
  readonly stored: StoredState;
  /** Draws election timeouts. */
  readonly random: Random;
  readonly now: Instant;
};

/**
 * One node of a Raft group. Pure: the caller provides the time, and carries out `ready` in the
 * order stated at {@link Ready}.
 */
export class Raft {
  readonly #state: RaftState;
  readonly #guard: StepGuard;
  #outstanding: Ready | undefined;
  /** When the outstanding Ready was returned. */
  #readyAt: Instant = distantPast;
  #reportedRole: RoleState | undefined;

  /** A node that starts or restarts from its stored state. */
  constructor(options: RaftOptions) {
    checkRaftConfig(options.config);
    this.#state = new RaftState(options);
    this.#guard = new StepGuard(this.#state);
    this.#guard.check(this.#state);
  }

  /** Joins a group that this node did not know when it started (R10). Its log must be empty. */
  begin(membership: Membership, now: Instant): void {
    const state = this.#state;
    assert(state.log.lastIndex === 0 && state.term === 0, "begin needs an empty log");
    state.advanceTime(now);
    state.lastTickAt = state.now;
    state.memberships = new MembershipHistory(logIndex(0), membership);
    state.resetElectionTimer();
  }

  /** Leaves the group until the next start: the node steps down, and ignores all messages. */
  withdraw(): void {
    this.#state.hasWithdrawn = true;
    this.#state.becomeFollower(this.#state.term, undefined);
  }

  /** Handles a peer's message. An invalid one is dropped and counted, never thrown. */
  step(message: RaftMessage, now: Instant): void {
    if (this.#state.hasWithdrawn) return;
    this.#state.advanceTime(now);
    dispatch(this.#state, message);
    this.#guard.check(this.#state);
  }

  /** The latest time for the next tick, if no message comes before. */
  get dueAt(): Instant {
    const { leadership, config, electionDeadline, lastTickAt } = this.#state;
    // A lost ReadIndex round is repeated sooner, but only if the caller ticks anyway.
    if (leadership !== undefined) return heartbeatDueAt(this.#state, leadership);
    // A longer tick interval would be mistaken for a process pause.
    return earlier(electionDeadline, after(lastTickAt, (2 / 3) * config.electionTimeoutMs[0]));
  }

  /** Handles deadlines. Call this every 25 ms, or at `dueAt` while idle. */
  tick(now: Instant): void {
    const state = this.#state;
    state.advanceTime(now);
    const [shortest] = state.config.electionTimeoutMs;
    const wasPaused = state.now - state.lastTickAt > shortest;
    state.lastTickAt = state.now;
    if (state.leadership !== undefined) {
      if (wasPaused) resetQuorumCheck(state, state.leadership);
      tickLeader(state, state.leadership);
    } else if (wasPaused) {
      // This process was paused. The leader's messages from that time may still be unread.
      state.resetElectionTimer();
    } else if (state.now >= state.electionDeadline) {
      // Campaigning now would supersede the vote that this node has just granted.
      // ⚑ written-vote-first
      if (!state.hasUnsyncedVote && !state.isYielding) startPreVote(state);
      else state.leader = undefined;
      state.resetElectionTimer();
    }
    this.#guard.check(state);
  }

  /**
   * Changes the timing from the next deadlines on. Nodes may differ for a while, which only affects
   * how soon they detect the loss of a leader.
   */
  setTiming(timing: RaftTiming): void {
    const state = this.#state;
    state.config = { ...state.config, idleHeartbeatMs: undefined, ...timing };
    checkRaftConfig(state.config);
    state.drawElectionTimeout();
  }

  /**
   * Appends commands to the leader's log, either all or none. They are sent with the next Ready.
   */
  propose(commands: readonly Uint8Array[], now: Instant): ProposeResult {
    this.#state.advanceTime(now);
    return proposeCommands(this.#state, commands);
  }

  /** Proposes a change of membership. Only one may be uncommitted. */
  proposeMembership(change: MembershipChange, now: Instant): ProposeResult {
    this.#state.advanceTime(now);
    return proposeChange(this.#state, change);
  }

  /**
   * Requests an index at which a linearizable read is safe. The result arrives in `readStates` with
   * the caller's token. Returns false if this node is not the leader or the queue is full.
   */
  readIndex(token: number): boolean {
    const { leadership, config } = this.#state;
    if (leadership === undefined || leadership.reads.pending >= config.maxPendingReads)
      return false;
    leadership.reads.request(token);
    return true;
  }

  /**
   * Returns a read index without a heartbeat round, if the requester and this leader form a quorum.
   * A requester still in this term had not voted for another leader, so none had been elected when
   * it sent the request. If the result is undefined, use `readIndex`.
   */
  readIndexFor(requester: GroupMember, inTerm: Term): LogIndex | undefined {
    const { leadership, term, commitIndex, memberships, self } = this.#state;
    if (leadership === undefined || inTerm !== term) return undefined;
    if (commitIndex < leadership.noopIndex) return undefined;
    const agrees = ({ id, storeId }: GroupMember) =>
      id === self.id || (id === requester.id && storeId === requester.storeId);
    // ⚑ requester-completes-a-majority
    return hasQuorum(memberships.current, agrees) ? commitIndex : undefined;
  }

  /**
   * Starts to transfer leadership to a voter. Until it ends, or fails after the longest election
   * timeout, proposals are refused. Returns false if it cannot start.
   */
  transferLeadership(to: NodeId, now: Instant): boolean {
    const state = this.#state;
    state.advanceTime(now);
    return state.leadership !== undefined && startTransfer(state, state.leadership, to);
  }

  /** Returns the pending work, or undefined if there is none or a Ready is outstanding. */
  ready(): Ready | undefined {
    if (this.#outstanding !== undefined) return undefined;
    const state = this.#state;
    if (state.leadership !== undefined) flushLeader(state, state.leadership);
    if (this.#isIdle()) return undefined;
    const { hardState, truncateFrom, snapshot, entries } = this.#takeBatch();
    const ready: Ready = {
      hardState,
      truncateFrom,
      snapshot,
      entries,
      messages: this.#takeQueued(),
      messagesAfterPersist: state.messagesAfterPersist,
      readStates: state.readStates,
      roleChange: this.#takeRoleChange(),
    };
    state.messagesAfterPersist = [];
    state.readStates = [];
    this.#outstanding = ready;
    this.#readyAt = state.now;
    return ready;
  }

  /** Confirms that everything in the outstanding Ready is done. */
  advance(ready: Ready): void {
    assert(ready === this.#outstanding, "advance names the outstanding Ready");
    this.#outstanding = undefined;
    const state = this.#state;
    if (ready.hardState !== undefined) {
      state.durable = ready.hardState;
      // ⚑ slow-disk-yields
      if (state.now - this.#readyAt > state.config.electionTimeoutMs[1]) state.yieldElections();
      state.log.markPersisted();
      state.raiseCommit();
    }
    if (ready.snapshot !== undefined) {
      state.appliedIndex = ready.snapshot.meta.lastIndex;
      state.pendingSnapshot = undefined;
    }
    countOwnVote(state);
    if (state.leadership !== undefined) advanceCommit(state, state.leadership);
    this.#guard.check(state);
  }

  /**
   * Messages that may be sent while a Ready is outstanding, since they do not depend on its batch.
   * Call this when the disk is slow, because heartbeats would otherwise wait for it.
   */
  takeMessages(): readonly RaftMessage[] {
    const state = this.#state;
    if (state.leadership !== undefined) flushLeader(state, state.leadership);
    return this.#takeQueued();
  }

  /**
   * The next committed entries, which are durable here. Apply them at once and in order. May be
   * called while a Ready is outstanding, so that committed entries do not wait for a later batch. A
   * new role is reported first.
   */
  takeCommitted(): readonly LogEntry[] {
    const state = this.#state;
    const { log, appliedIndex, commitIndex, pendingSnapshot, config } = state;
    const isRoleAwaited = this.#hasRoleChanged() || this.#outstanding?.roleChange !== undefined;
    if (commitIndex === appliedIndex || pendingSnapshot !== undefined || isRoleAwaited) return [];
    const last = logIndex(Math.min(commitIndex, appliedIndex + config.maxCommittedPerTake));
    state.appliedIndex = last;
    return log.slice(logIndex(appliedIndex + 1), last);
  }

  /**
   * Makes a snapshot of the state at an applied index. Store it durably, then call `compact`.
   * Returns undefined while a leader's newer snapshot waits to be installed, or the voters are
   * unknown (R13).
   */
  makeSnapshot(appliedIndex: LogIndex, state: Uint8Array): Snapshot | undefined {
    const { log, memberships, pendingSnapshot } = this.#state;
    if (pendingSnapshot !== undefined) return undefined;
    assert(
      appliedIndex <= this.#state.appliedIndex,
      () => `snapshot ${appliedIndex} of applied state`,
    );
    const lastTerm = log.termAt(appliedIndex);
    assert(lastTerm !== undefined, () => `the term at ${appliedIndex} is known`);
    const membership = memberships.at(appliedIndex);
    // ⚑ unknown-voters-are-not-compacted
    if (membership.voters.length === 0) return undefined;
    return makeSnapshot({ lastIndex: appliedIndex, lastTerm, membership, state });
  }

  /**
   * Call this once the snapshot is durable. Retains it for slow followers, and purges the log up to
   * `upTo`, which is at most the snapshot's index (R6). Purge less, so that a follower slightly
   * behind needs no snapshot. Ignored when a newer snapshot is known.
   */
  compact(upTo: LogIndex, snapshot: Snapshot): void {
    const state = this.#state;
    const { lastIndex } = snapshot.meta;
    if (lastIndex < (state.snapshot?.meta.lastIndex ?? 0)) return;
    assert(lastIndex <= state.appliedIndex, () => `R6: snapshot ${lastIndex} of applied state`);
    assert(upTo <= lastIndex, () => `R6: purge to ${upTo} below the snapshot ${lastIndex}`);
    state.snapshot = snapshot;
    state.log.purge(upTo);
    state.memberships.compact(upTo);
    this.#guard.check(state);
  }

  get term(): Term {
    return this.#state.term;
  }

  status(): RaftStatus {
    return raftStatusOf(this.#state);
  }

  /** Whether this node's disk has lost acknowledged entries. If so, it does not vote. */
  get hasLostEntries(): boolean {
    return this.#state.hasLostEntries;
  }

  /** The membership in effect here. */
  membership(): Membership {
    return this.#state.memberships.current;
  }

  /** The newest membership that this node knows to be committed. */
  committedMembership(): Membership {
    const { memberships, commitIndex, pendingSnapshot } = this.#state;
    // A leader's snapshot is fully committed, and earlier memberships have been discarded.
    return memberships.at(pendingSnapshot?.meta.lastIndex ?? commitIndex);
  }

  /** An entry of the log in memory. */
  entryAt(index: LogIndex): LogEntry | undefined {
    return this.#state.log.entryAt(index);
  }

  #isIdle(): boolean {
    const state = this.#state;
    return (
      state.messages.length === 0 &&
      state.messagesAfterPersist.length === 0 &&
      state.readStates.length === 0 &&
      !this.#mustPersist() &&
      !this.#hasRoleChanged()
    );
  }

  #mustPersist(): boolean {
    const { hasUnsyncedVote, log, pendingSnapshot } = this.#state;
    return hasUnsyncedVote || !log.isPersisted || pendingSnapshot !== undefined;
  }

  #takeQueued(): RaftMessage[] {
    const { messages } = this.#state;
    if (messages.length > 0) this.#state.messages = [];
    return messages;
  }

  #takeBatch(): Pick<Ready, "hardState" | "truncateFrom" | "snapshot" | "entries"> {
    const state = this.#state;
    const { term, votedFor, log, pendingSnapshot: snapshot } = state;
    if (!this.#mustPersist()) {
      return { hardState: undefined, truncateFrom: undefined, snapshot, entries: [] };
    }
    const { truncateFrom, entries } = log.takeUnpersisted();
    const installed = snapshot?.meta.lastIndex ?? 0;
    const commitIndex = logIndex(Math.max(state.commitIndex, installed));
    // ⚑ term-with-vote
    const hardState = { term, votedFor, commitIndex, lastDurableIndex: log.lastIndex };
    return { hardState, truncateFrom, snapshot, entries };
  }

  #takeRoleChange(): RoleState | undefined {
    if (!this.#hasRoleChanged()) return undefined;
    const { reportedRole: role, term, leader } = this.#state;
    this.#reportedRole = { role, term, leader };
    return this.#reportedRole;
  }

  #hasRoleChanged(): boolean {
    const { reportedRole: role, term, leader } = this.#state;
    const reported = this.#reportedRole;
    return reported?.role !== role || reported.term !== term || reported.leader !== leader;
  }
}
