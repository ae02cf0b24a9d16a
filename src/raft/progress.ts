// A leader's view of one follower: its match index and the messages in flight.

import { RingBuffer } from "../base/ring-buffer.js";
import { distantPast, type Instant } from "../base/time.js";
import type { LogIndex, StoreId } from "../model/ids.js";
import { logIndex } from "../model/ids.js";
import type { RaftConfig } from "./config.js";
import { entryBytes, type LogEntry } from "./log-entry.js";
import type { GroupMember } from "./membership.js";
import type { SnapshotSender } from "./snapshot-transfer.js";

export type FlowState = "probe" | "replicate" | "snapshot";

type Inflight = { readonly lastIndex: LogIndex; readonly bytes: number };

/**
 * One follower's replication progress. `probe` sends one append and waits, `replicate` pipelines
 * appends, and `snapshot` sends chunks but no appends. Invariant: `match < next`; `countedMatch`
 * never decreases.
 */
export class PeerProgress {
  member: GroupMember;
  /** Used only for flow control. It decreases if the follower's store changes or loses entries. */
  match: LogIndex = logIndex(0);
  next: LogIndex;
  /** Acknowledged by the member's own store. Only this index counts for commits (R9). */
  countedMatch: LogIndex = logIndex(0);
  /** When the member's own store last responded. */
  lastContactAt: Instant = distantPast;
  /** The commit index in the last append. */
  sentCommit: LogIndex = logIndex(0);
  /** Send an append even without new entries, since earlier ones may be lost. */
  needsProbe = false;
  #flow: FlowState = "probe";
  #probing = false;
  #storeId: StoreId | undefined;
  #sender: SnapshotSender | undefined;
  #inflights = new RingBuffer<Inflight>();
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
