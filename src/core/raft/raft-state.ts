// The whole state of one Raft node, and the steps that all roles share: time, terms, commits,
// sending. The roles (election, leader, follower) are functions over this record. Only raft.ts owns
// it.

import type { Random } from "../../base/random.js";
import { after, type Duration, distantPast, type Instant, later } from "../../base/time.js";
import type { LogIndex, NodeId, Term } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import type { RaftConfig } from "./config.js";
import { entryBytes, type LogEntry } from "./log-entry.js";
import {
  decodeMembership,
  type GroupMember,
  isValidVoter,
  MembershipHistory,
} from "./membership.js";
import type { MessageBody, RaftMessage } from "./message.js";
import type { PeerProgress } from "./progress.js";
import { RaftLog } from "./raft-log.js";
import type { ReadRounds } from "./read-index.js";
import type { HardState, ReadState, Role, StoredState } from "./ready.js";
import type { Snapshot } from "./snapshot.js";
import { SnapshotAssembly } from "./snapshot-transfer.js";

export type Candidacy = {
  readonly preVote: boolean;
  /** The election is part of a leadership transfer. */
  readonly transfer: boolean;
  readonly votes: Map<NodeId, boolean>;
};

/** A running transfer of leadership. */
export type LeadershipTransfer = {
  readonly to: NodeId;
  readonly deadline: Instant;
  isTimeoutNowSent: boolean;
};

/** The state that only a leader has. */
export type RaftLeadership = {
  /**
   * The index of this term's first entry. Until it is committed, reads and membership changes must
   * wait.
   */
  readonly noopIndex: LogIndex;
  readonly progress: Map<NodeId, PeerProgress>;
  readonly reads: ReadRounds;
  /** Bytes of the entries beyond the commit index. */
  uncommittedBytes: number;
  /** When the followers were last sent a heartbeat, periodic or for a ReadIndex round. */
  heartbeatsSentAt: Instant;
  /** In a large group, learners get only heartbeats before this time. */
  learnersPausedUntil: Instant;
  /** When to repeat messages that may be lost: a transfer request, a snapshot's chunks. */
  retryDueAt: Instant;
  /** The earliest time from which check-quorum counts: the election, or the end of a pause. */
  quorumCheckFrom: Instant;
  transfer: LeadershipTransfer | undefined;
};

/**
 * How long a node with a slow disk lets others campaign first: long enough for that disk to sync a
 * vote.
 */
const yieldMs: Duration = 10_000;
/**
 * The number of maximum election timeouts to defer to each vote request. Without a request, all
 * remaining voters may have slow disks and be waiting for each other.
 */
const yieldTimeouts = 3;

export class RaftState {
  readonly self: GroupMember;
  config: RaftConfig;
  readonly random: Random;
  readonly log: RaftLog;
  memberships: MembershipHistory;

  term: Term;
  votedFor: NodeId | undefined;
  role: Exclude<Role, "learner"> = "follower";
  leader: NodeId | undefined;
  /** Invariant: present exactly as pre-candidate or candidate. */
  candidacy: Candidacy | undefined;
  /** Invariant: present only while this node is the leader. */
  leadership: RaftLeadership | undefined;

  /** Invariant: `appliedIndex ≤ commitIndex ≤ log.durableIndex`. */
  commitIndex: LogIndex;
  appliedIndex: LogIndex;
  /** Committed and in this log, but perhaps not yet durable here. */
  knownCommit: LogIndex;
  /**
   * The highest index that the leader counts as durable on this disk, if it was ever beyond the end
   * of the log. The disk was then restored from an older backup (R7).
   */
  lostIndex: LogIndex = logIndex(0);
  /** See {@link Raft.withdraw}. */
  hasWithdrawn = false;
  /** The hard state of the last finished batch. */
  durable: HardState;

  /** The newest snapshot, for followers that need entries from before the log. */
  snapshot: Snapshot | undefined;
  /** A leader's snapshot that is accepted but not yet installed. */
  pendingSnapshot: Snapshot | undefined;
  readonly assembly = new SnapshotAssembly();

  now: Instant;
  lastTickAt: Instant;
  /** This disk was recently slow, so defer to other candidates until this time. */
  yieldsUntil: Instant = distantPast;
  /** Consecutive elections without a winner. */
  campaigns = 0;
  electionTimeout = 0;
  electionDeadline: Instant;
  leaderContactAt: Instant = distantPast;
  /** When an electable candidate last requested this node's vote. */
  voteRequestedAt: Instant = distantPast;

  messages: RaftMessage[] = [];
  messagesAfterPersist: RaftMessage[] = [];
  readStates: ReadState[] = [];
  droppedMessages = 0;

  constructor(options: {
    self: GroupMember;
    config: RaftConfig;
    stored: StoredState;
    random: Random;
    now: Instant;
  }) {
    const { hardState, entries, snapshot, bootstrap } = options.stored;
    this.self = options.self;
    this.config = options.config;
    this.random = options.random;
    this.now = options.now;
    this.lastTickAt = options.now;
    this.electionDeadline = options.now;
    this.term = hardState.term;
    this.votedFor = hardState.votedFor;
    this.durable = hardState;
    this.snapshot = snapshot;
    const snapshotIndex = snapshot?.meta.lastIndex ?? logIndex(0);
    this.appliedIndex = snapshotIndex;
    this.commitIndex = logIndex(Math.max(hardState.commitIndex, snapshotIndex));
    this.knownCommit = this.commitIndex;
    this.log = restoreLog(options.stored);
    this.memberships = new MembershipHistory(snapshotIndex, snapshot?.meta.membership ?? bootstrap);
    for (const entry of entries) if (entry.index > snapshotIndex) this.adoptMembership(entry);
    this.drawElectionTimeout();
    this.resetElectionTimer();
  }

  /** Whether this node may vote and campaign (R7, R9). */
  get canVote(): boolean {
    if (this.hasWithdrawn) return false;
    // ⚑ no-candidate-without-lost-entries
    return !this.hasLostEntries && isValidVoter(this.memberships.current, this.self);
  }

  /**
   * Whether this node lacks entries that it had acknowledged ⚑. Until it has them again, its vote
   * could elect a leader without them.
   */
  get hasLostEntries(): boolean {
    return this.log.durableIndex < this.lostIndex;
  }

  /** The externally reported role. */
  get reportedRole(): Role {
    return this.role === "follower" && !this.canVote ? "learner" : this.role;
  }

  /** Advances the time, which never runs backwards. */
  advanceTime(now: Instant): void {
    this.now = later(this.now, now);
  }

  /** Draws a new random timeout. It counts from the next `resetElectionTimer`. */
  drawElectionTimeout(): void {
    const [min, max] = this.config.electionTimeoutMs;
    this.electionTimeout = this.random.between(min, max);
  }

  /** Restarts the election timeout. */
  resetElectionTimer(): void {
    this.electionDeadline = after(this.now, this.electionTimeout);
  }

  /** Whether the term, or the vote in it, is still in flight to the disk. */
  get hasUnsyncedVote(): boolean {
    return this.term !== this.durable.term || this.votedFor !== this.durable.votedFor;
  }

  /** Temporarily defers elections to nodes with faster disks. */
  yieldElections(): void {
    this.yieldsUntil = after(this.now, yieldMs);
  }

  /**
   * Whether to defer to other nodes: this disk is slow, and another node leads or is campaigning.
   */
  get isYielding(): boolean {
    const lastContactAt = later(this.leaderContactAt, this.voteRequestedAt);
    const timeoutMs = yieldTimeouts * this.config.electionTimeoutMs[1];
    return this.now < this.yieldsUntil && this.now < after(lastContactAt, timeoutMs);
  }

  /** Records contact with this term's leader, which starts the vote denial period of R5. */
  recordLeaderContact(leader: NodeId): void {
    this.campaigns = 0;
    if (this.role !== "follower") this.becomeFollower(this.term, leader);
    this.leader = leader;
    this.leaderContactAt = this.now;
    this.resetElectionTimer();
  }

  /** Becomes a follower in the same or a later term. A leader's pending reads fail (R4). */
  becomeFollower(term: Term, leader: NodeId | undefined): void {
    if (term !== this.term) {
      this.votedFor = undefined;
      this.drawElectionTimeout();
    }
    this.term = term;
    this.role = "follower";
    this.leader = leader;
    this.candidacy = undefined;
    if (this.leadership === undefined) return;
    this.readStates.push(...this.leadership.reads.abort());
    this.leadership = undefined;
    // A new term alone must not delay the election of a better candidate (§5.2).
    this.resetElectionTimer();
  }

  /** Records that the log is committed up to this index, which must be in the local log. */
  learnCommit(index: LogIndex): void {
    this.knownCommit = logIndex(Math.max(this.knownCommit, index));
    this.raiseCommit();
  }

  /** Commits everything that is known as committed and durable here (I5). */
  raiseCommit(): void {
    const index = logIndex(Math.min(this.knownCommit, this.log.durableIndex));
    if (index <= this.commitIndex) return;
    if (this.leadership !== undefined) {
      const first = logIndex(this.commitIndex + 1);
      for (const entry of this.log.slice(first, index)) {
        this.leadership.uncommittedBytes -= entryBytes(entry);
      }
    }
    this.commitIndex = index;
  }

  /** Puts the membership of a membership entry into effect. */
  adoptMembership(entry: LogEntry): void {
    if (entry.kind !== "membership") return;
    this.memberships.append(entry.index, decodeMembership(entry.data));
  }

  /** Queues a message that does not depend on durable state. */
  send(to: NodeId, body: MessageBody, term = this.term): void {
    const { id: from, storeId: fromStoreId } = this.self;
    this.messages.push({ from, fromStoreId, to, term, ...body });
  }

  /** Queues a message that must not be sent before the next batch is durable (R1). */
  sendAfterPersist(to: NodeId, body: MessageBody, term = this.term): void {
    const { id: from, storeId: fromStoreId } = this.self;
    this.messagesAfterPersist.push({ from, fromStoreId, to, term, ...body });
  }
}

/** Keeps entries below the snapshot for slow followers. The first provides only its term. */
function restoreLog({ entries, snapshot }: StoredState): RaftLog {
  const [first, ...rest] = entries;
  const meta = snapshot?.meta;
  if (meta === undefined) return new RaftLog({ index: logIndex(0), term: 0 as Term }, entries);
  if (first === undefined || first.index > meta.lastIndex) {
    return new RaftLog({ index: meta.lastIndex, term: meta.lastTerm }, entries);
  }
  return new RaftLog({ index: first.index, term: first.term }, rest);
}
