// A leader's view of one follower: its match index and the messages in flight.

import { RingBuffer } from "../../base/ring-buffer.js";
import { distantPast, type Instant } from "../../base/time.js";
import type { LogIndex, StoreId } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import type { RaftConfig } from "./config.js";
import { entryBytes, type LogEntry } from "./log-entry.js";
import type { GroupMember } from "./membership.js";
import type { SnapshotSender } from "./snapshot-transfer.js";

export type FlowState = "probe" | "replicate" | "snapshot";

type Inflight = { readonly lastIndex: LogIndex; readonly bytes: number };

/**
 * One follower's replication progress. `probe` sends one append and waits, `replicate` pipelines
 * appends, and `snapshot` sends chunks but no appends.
 */
export class PeerProgress {
  /**
   * Invariant: its store ID never changes. A member with a new store gets a new `PeerProgress`,
   * because the old disk's acknowledgements say nothing about the new one.
   */
  member: GroupMember;
  /**
   * The highest index at which the responding store's log is known to match the leader's. It
   * decreases if that store changes or loses entries, so that they are sent again. It therefore
   * decides what to send, but never what is committed.
   */
  match: LogIndex = logIndex(0);
  /**
   * The index of the next entry to send. In `replicate` it advances without waiting for responses.
   * Invariant: `match < next`, since the follower already has everything up to `match`.
   */
  next: LogIndex;
  /**
   * The highest index that the member's own store has acknowledged. Only this index counts for
   * commits (R9): a process with the same ID and another disk is not the voter, and counting it
   * would let two majorities have no disk in common. Invariant: it never decreases.
   */
  countedMatch: LogIndex = logIndex(0);
  /**
   * When the member's own store last responded. Other stores do not count, or a leader that can no
   * longer commit would still pass its quorum check.
   */
  lastContactAt: Instant = distantPast;
  /** The commit index last sent. It avoids repeated commit messages, and proves no receipt. */
  sentCommit: LogIndex = logIndex(0);
  /** Send an append even without new entries, since earlier ones may be lost. */
  needsProbe = false;
  #flow: FlowState = "probe";
  /**
   * Whether a probe is unanswered. Invariant: true only in `probe`, where `next` is a guess, so
   * further appends would probably be rejected too.
   */
  #probing = false;
  /** The store that responded last, which `match` and `next` describe. */
  #storeId: StoreId | undefined;
  /** Invariant: set exactly in `snapshot`, where the follower could not accept appends yet. */
  #sender: SnapshotSender | undefined;
  /**
   * The unacknowledged appends. Invariants: they are in index order, so that an acknowledgement
   * frees a prefix; and there are none outside `replicate`, so that lost appends cannot keep the
   * window full after a probe.
   */
  #inflights = new RingBuffer<Inflight>();
  /** Invariant: the sum of the bytes in `#inflights`. */
  #inflightBytes = 0;

  constructor(member: GroupMember, next: LogIndex) {
    this.member = member;
    this.next = next;
  }

  get flow(): FlowState {
    return this.#flow;
  }

  /** The snapshot being sent. Present exactly in flow `snapshot`. */
  get sender(): SnapshotSender | undefined {
    return this.#sender;
  }

  get inflightMessages(): number {
    return this.#inflights.length;
  }

  get inflightBytes(): number {
    return this.#inflightBytes + (this.#sender?.inflightBytes ?? 0);
  }

  /** Whether the responding store is the member's, as far as is known. */
  get storeMatches(): boolean {
    return this.#storeId === undefined || this.#storeId === this.member.storeId;
  }

  /** The highest index that the follower has acknowledged, even if its disk has lost it since. */
  get acknowledged(): LogIndex {
    return this.storeMatches ? logIndex(Math.max(this.countedMatch, this.match)) : this.match;
  }

  mayAppend(config: RaftConfig): boolean {
    if (this.#flow === "probe") return !this.#probing;
    if (this.#flow === "snapshot") return false;
    if (this.#inflights.length === 0) return true;
    if (this.#inflights.length >= config.maxInflightMessages) return false;
    return this.#inflightBytes < config.maxInflightBytes;
  }

  /** Records an append that was sent. */
  onAppendSent(entries: readonly LogEntry[]): void {
    if (this.#flow === "probe") this.#probing = true;
    const last = entries[entries.length - 1];
    if (last === undefined || this.#flow !== "replicate") return;
    let bytes = 0;
    for (const entry of entries) bytes += entryBytes(entry);
    this.#inflights.push({ lastIndex: last.index, bytes });
    this.#inflightBytes += bytes;
    this.next = logIndex(last.index + 1);
  }

  /** Records the responding store. If it has changed, progress is reset. */
  recordStore(storeId: StoreId, lastIndex: LogIndex): void {
    const changed = this.#storeId !== undefined && this.#storeId !== storeId;
    this.#storeId = storeId;
    if (!changed) return;
    this.match = logIndex(0);
    this.becomeProbe(logIndex(lastIndex + 1));
  }

  /** Records that the follower's log matches up to the index. */
  onAppendAccepted(index: LogIndex): void {
    this.match = logIndex(Math.max(this.match, index));
    if (this.#flow === "replicate") this.#freeInflights(index);
    this.next = logIndex(Math.max(this.next, this.match + 1));
    this.#probing = false;
  }

  /** Sends one append at a time until it is known where the logs agree. */
  becomeProbe(next: LogIndex): void {
    this.#resetState("probe", logIndex(Math.max(next, this.match + 1)));
  }

  becomeReplicate(): void {
    this.#resetState("replicate", logIndex(this.match + 1));
  }

  becomeSnapshot(sender: SnapshotSender): void {
    this.#resetState("snapshot", logIndex(sender.snapshot.meta.lastIndex + 1));
    this.#sender = sender;
  }

  /** Allows another probe, since the last one may be lost. */
  resumeProbe(): void {
    this.#probing = false;
  }

  #resetState(flow: FlowState, next: LogIndex): void {
    this.#flow = flow;
    this.next = next;
    this.#probing = false;
    this.needsProbe = false;
    this.#sender = undefined;
    this.#inflights.clear();
    this.#inflightBytes = 0;
  }

  #freeInflights(upTo: LogIndex): void {
    for (;;) {
      const first = this.#inflights.at(0);
      if (first === undefined || first.lastIndex > upTo) return;
      this.#inflights.shift();
      this.#inflightBytes -= first.bytes;
    }
  }
}
