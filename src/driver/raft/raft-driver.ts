// Connects the Raft core to disk, network and state machine, in the order that its Ready requires:
// persist, then send messages that promise durability, then apply.

import { ApplyError, allHandled } from "../../base/assert.js";
import { distantPast, type Instant } from "../../base/time.js";
import { versionNeeded } from "../../core/control/codec.js";
import { decodeMessage, encodeMessage } from "../../core/raft/codec.js";
import type { LogEntry } from "../../core/raft/log-entry.js";
import type { MessageKind, RaftMessage } from "../../core/raft/message.js";
import type { ProposeResult, Raft } from "../../core/raft/raft.js";
import type { ReadState, Ready, RoleState, StoredState } from "../../core/raft/ready.js";
import { encodeEntry, encodeHardState, encodeSnapshot } from "../../core/raft/record-codec.js";
import type { ClusterVersion } from "../../model/cluster-version.js";
import type { LogIndex, NodeId, Term } from "../../model/ids.js";
import type { Clock } from "../../ports/clock.js";
import type { LogStore } from "../../ports/log-store.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import type { PeerTransport } from "../../ports/peer-transport.js";
import { LogVersion } from "./log-version.js";
import { SlowDisk } from "./slow-disk.js";

export type StateMachine = {
  /** The cluster version in the applied state, as passed to the transport. */
  readonly version: ClusterVersion;
  /** Applies committed entries in order. */
  apply(entries: readonly LogEntry[]): void;
  /** Replaces the whole state. */
  restore(state: Uint8Array, lastIndex: LogIndex): void;
  /** The whole state after the last applied entry. */
  encode(): Uint8Array;
};

export type RaftDriverOptions = {
  readonly self: NodeId;
  readonly raft: Raft;
  /** The state that the core started from. */
  readonly stored: StoredState;
  readonly store: LogStore;
  readonly transport: PeerTransport;
  readonly machine: StateMachine;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Default: {@link defaultCompaction}. */
  readonly compaction: CompactionPolicy | undefined;
  /** Whether this process must currently neither send nor handle Raft messages. */
  readonly isMuted: () => boolean;
  /** Whether this node may ask for votes. */
  readonly mayCampaign: () => boolean;
  readonly onRole: (role: RoleState) => void;
  /** Schedules a call of `settle`. */
  readonly wake: () => void;
  /** Called when the disk fails. The node must stop. */
  readonly onFatal: (reason: string) => void;
};

/** When to replace the log by a snapshot, and how much of it to keep. */
export type CompactionPolicy = {
  /** Make a snapshot after this many applied entries. */
  readonly everyEntries: number;
  /** Make a snapshot after this many applied bytes. */
  readonly everyBytes: number;
  /** Entries kept before a snapshot, for peers that are slightly behind. */
  readonly keepEntries: number;
};

/**
 * The messages that may be sent to nodes that cannot read this log: only responses, which report
 * existing state. Others would lead to entries, or to a leader, that such a node cannot support.
 */
const versionSafeKinds: ReadonlySet<MessageKind> = new Set([
  "voteReply",
  "appendAccepted",
  "appendRejected",
  "heartbeatReply",
  "snapshotReply",
]);

/** If a write takes longer than this many milliseconds, a leader stops sending to its group. */
const diskTimeoutMs = 500;

/** Keeps the snapshot overhead negligible and restarts under a second. */
const defaultCompaction: CompactionPolicy = {
  everyEntries: 10_000,
  everyBytes: 8 * 1024 * 1024,
  keepEntries: 1000,
};

/**
 * The outcome of a proposal: applied here in its own term, replaced by another entry, or unknown.
 */
export type ProposalOutcome = "applied" | "replaced" | "unknown";

type Proposal = { readonly term: Term; readonly done: (outcome: ProposalOutcome) => void };

export class RaftDriver {
  readonly #options: RaftDriverOptions;
  readonly #proposals = new Map<number, Proposal>();
  readonly #reads = new Map<number, (index: LogIndex | undefined) => void>();
  readonly #logVersion: LogVersion;
  readonly #slowDisk: SlowDisk;
  #lastReadToken = 0;
  #isWriting = false;
  #writingSince: Instant = distantPast;
  #snapshotting = false;
  #appliedIndex = 0;
  #entriesSinceSnapshot = 0;
  #bytesSinceSnapshot = 0;
  #stopped = false;
  /** Whether the loss of local log entries has been reported. */
  #hasReportedLoss = false;

  constructor(options: RaftDriverOptions) {
    this.#options = options;
    const { snapshot, entries } = options.stored;
    this.#slowDisk = new SlowDisk(options.logger);
    this.#logVersion = new LogVersion(snapshot === undefined ? 1 : versionNeeded(snapshot.state));
    this.#recordEntries(entries);
  }

  /**
   * The cluster version in effect for the next appended entry. Commands are encoded for it, even if
   * this node has not applied all earlier entries.
   */
  get version(): ClusterVersion {
    return this.#logVersion.required;
  }

  /** Sets the state machine's position after a restart from a snapshot. */
  startFrom(index: LogIndex): void {
    this.#appliedIndex = index;
  }

  /** Handles a peer's message. @throws {DecodeError} when it is malformed */
  receive(payload: Uint8Array, now: Instant): void {
    this.#options.raft.step(decodeMessage(payload), now);
    this.#options.wake();
  }

  tick(now: Instant): void {
    this.#options.raft.tick(now);
    if (this.#isWriting) this.#slowDisk.onSyncPending(now - this.#writingSince);
    this.#reportLoss();
    this.#options.wake();
  }

  /** Proposes commands. Calls `done` once for each with its local outcome. */
  propose(
    commands: readonly Uint8Array[],
    now: Instant,
    done: (outcome: ProposalOutcome, offset: number) => void,
  ): ProposeResult {
    let result: ProposeResult;
    try {
      result = this.#options.raft.propose(commands, now);
    } catch (error) {
      throw new ApplyError(error);
    }
    if (!result.ok) return result;
    for (const [i, command] of commands.entries()) {
      this.#logVersion.onAppend(result.firstIndex + i, versionNeeded(command));
      this.#proposals.set(result.firstIndex + i, {
        term: result.term,
        done: (outcome) => done(outcome, i),
      });
    }
    this.#options.wake();
    return result;
  }

  /**
   * Starts a ReadIndex round. `done` gets the index, or undefined when this node is not the leader.
   */
  readIndex(done: (index: LogIndex | undefined) => void): void {
    const token = ++this.#lastReadToken;
    this.#reads.set(token, done);
    if (this.#options.raft.readIndex(token)) {
      this.#options.wake();
      return;
    }
    this.#reads.delete(token);
    done(undefined);
  }

  /** Carries out all effects of the core. The node calls it once per turn, never recursively. */
  settle(now: Instant): void {
    if (this.#stopped) return;
    const messages = this.#options.raft.takeMessages();
    // A leader with a hanging disk can neither commit nor confirm, so its heartbeats must not
    // prevent the election of another. Raft retransmits the messages dropped here. Responses to the
    // leader continue: with another node down, its quorum may depend on them.
    const isHanging = this.#isWriting && now - this.#writingSince >= diskTimeoutMs;
    if (!isHanging || this.#options.raft.status().role !== "leader") this.#send(messages);
    while (!this.#isWriting) {
      const ready = this.#options.raft.ready();
      if (ready === undefined) break;
      this.#recordLog(ready);
      this.#send(ready.messages);
      if (ready.hardState === undefined) {
        this.#finish(ready);
      } else {
        this.#writingSince = now;
        this.#persist(ready);
      }
    }
    this.#applyCommitted();
    this.#maybeSnapshot();
  }

  /** Fails all pending requests, and stops sending. */
  stop(): void {
    this.#stopped = true;
    this.#abortProposals();
    for (const done of this.#reads.values()) done(undefined);
    this.#reads.clear();
  }

  #reportLoss(): void {
    const { raft, logger } = this.#options;
    if (raft.hasLostEntries === this.#hasReportedLoss) return;
    this.#hasReportedLoss = raft.hasLostEntries;
    if (this.#hasReportedLoss) {
      const text = "the data directory is outdated; not voting until the Raft log catches up";
      logger.warn(text, { lastIndex: raft.status().lastIndex });
    } else
      logger.info("the Raft log has caught up; voting again", {
        lastIndex: raft.status().lastIndex,
      });
  }

  #persist(ready: Ready): void {
    if (ready.hardState === undefined) return;
    this.#isWriting = true;
    const batch = {
      version: this.#logVersion.required,
      nodeId: this.#options.self,
      hardState: encodeHardState(ready.hardState),
      entries: ready.entries.map((entry) => ({ index: entry.index, bytes: encodeEntry(entry) })),
      ...(ready.truncateFrom === undefined ? {} : { truncateFrom: ready.truncateFrom }),
      ...(ready.snapshot === undefined ? {} : { snapshot: encodeSnapshot(ready.snapshot) }),
    };
    this.#options.metrics.count("holdfast_raft_syncs_total");
    this.#options.store.write(batch, (error) => {
      if (this.#stopped) return;
      if (error !== undefined) {
        this.#stopped = true;
        this.#options.onFatal(`cannot write the Raft log: ${error.message}`);
        return;
      }
      this.#isWriting = false;
      this.#slowDisk.onSyncDone(this.#options.clock.now() - this.#writingSince);
      this.#finish(ready);
      this.#options.wake();
    });
  }

  #finish(ready: Ready): void {
    const { messagesAfterPersist, roleChange, snapshot, readStates, ...rest } = ready;
    // These were sent or persisted before.
    allHandled(rest as Omit<typeof rest, "messages" | "hardState" | "entries" | "truncateFrom">);
    this.#send(messagesAfterPersist);
    if (roleChange !== undefined) this.#changeRole(roleChange);
    if (snapshot !== undefined) {
      this.#appliedIndex = snapshot.meta.lastIndex;
      this.#entriesSinceSnapshot = 0;
      this.#bytesSinceSnapshot = 0;
      this.#options.machine.restore(snapshot.state, snapshot.meta.lastIndex);
    }
    this.#options.raft.advance(ready);
    // Peers should learn of new commits before this node spends time applying them.
    this.#send(this.#options.raft.takeMessages());
    this.#applyCommitted();
    for (const read of readStates) this.#completeRead(read);
  }

  #applyCommitted(): void {
    const { raft } = this.#options;
    for (let next = raft.takeCommitted(); next.length > 0; next = raft.takeCommitted()) {
      this.#apply(next);
    }
  }

  #apply(entries: readonly LogEntry[]): void {
    this.#options.machine.apply(entries);
    if (this.#stopped) return;
    for (const entry of entries) {
      this.#appliedIndex = entry.index;
      this.#entriesSinceSnapshot++;
      this.#bytesSinceSnapshot += entry.data.length;
      const proposal = this.#proposals.get(entry.index);
      if (proposal === undefined) continue;
      this.#proposals.delete(entry.index);
      proposal.done(proposal.term === entry.term ? "applied" : "replaced");
    }
  }

  #completeRead(read: ReadState): void {
    const done = this.#reads.get(read.token);
    this.#reads.delete(read.token);
    done?.(read.outcome === "confirmed" ? read.index : undefined);
  }

  #changeRole(role: RoleState): void {
    if (role.role !== "leader") this.#abortProposals();
    this.#options.onRole(role);
  }

  #abortProposals(): void {
    const proposals = [...this.#proposals.values()];
    this.#proposals.clear();
    for (const proposal of proposals) proposal.done("unknown");
  }

  /** Updates the log's version from the Ready. */
  #recordLog({ truncateFrom, snapshot, entries }: Ready): void {
    if (truncateFrom !== undefined) this.#logVersion.onTruncate(truncateFrom);
    if (snapshot !== undefined) {
      this.#logVersion.onAppend(snapshot.meta.lastIndex, versionNeeded(snapshot.state));
    }
    this.#recordEntries(entries);
  }

  #recordEntries(entries: readonly LogEntry[]): void {
    for (const { index, kind, data } of entries) {
      if (kind === "command") this.#logVersion.onAppend(index, versionNeeded(data));
    }
  }

  /** Whether the message may be sent, given that the peer may be unable to read this node's log. */
  #canPeerDecode(message: RaftMessage): boolean {
    const { machine, transport } = this.#options;
    const { required } = this.#logVersion;
    // ⚑ log-for-readers
    if (machine.version >= required || versionSafeKinds.has(message.kind)) return true;
    const newest = transport.peerInfo(message.to)?.versions.newest ?? machine.version;
    return newest >= required;
  }

  #send(messages: readonly RaftMessage[]): void {
    if (messages.length > 0 && this.#options.isMuted()) return;
    for (const message of messages) {
      if (!this.#canPeerDecode(message)) continue;
      if (message.kind === "vote" && !this.#options.mayCampaign()) continue;
      const payload = encodeMessage(message);
      const lane = message.kind === "snapshotChunk" ? "bulk" : "control";
      this.#options.transport.send(message.to as NodeId, lane, { kind: "raft", payload });
    }
  }

  #maybeSnapshot(): void {
    if (this.#stopped) return;
    const policy = this.#options.compaction ?? defaultCompaction;
    const due =
      this.#entriesSinceSnapshot >= policy.everyEntries ||
      this.#bytesSinceSnapshot >= policy.everyBytes;
    if (!due || this.#isWriting || this.#snapshotting) return;
    this.#snapshotting = true;
    this.#entriesSinceSnapshot = 0;
    this.#bytesSinceSnapshot = 0;
    const { raft, store, machine } = this.#options;
    const snapshot = raft.makeSnapshot(this.#appliedIndex as LogIndex, machine.encode());
    if (snapshot === undefined) {
      this.#snapshotting = false;
      return;
    }
    const purgeTo = Math.max(0, snapshot.meta.lastIndex - policy.keepEntries) as LogIndex;
    const version = this.#logVersion.required;
    const batch = { version, entries: [], snapshot: encodeSnapshot(snapshot), purgeTo };
    store.write(batch, (error) => {
      if (this.#stopped) return;
      this.#snapshotting = false;
      if (error !== undefined) {
        this.#stopped = true;
        this.#options.onFatal(`cannot write the Raft snapshot: ${error.message}`);
        return;
      }
      raft.compact(purgeTo, snapshot);
      this.#options.metrics.count("holdfast_raft_snapshots_total");
    });
  }
}
