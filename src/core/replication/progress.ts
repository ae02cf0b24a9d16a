// The primary's progress tracker for one replica: records sent, in flight and acknowledged, and how
// long the replica has been unresponsive or stalled.

import { NumberQueue } from "../../base/number-queue.js";
import { after, type Duration, distantPast, type Instant } from "../../base/time.js";
import type { Sequence } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import type { Member } from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";
import type { Ack } from "./message.js";
import type { ReplicaProgressStatus } from "./ready.js";
import type { OutgoingRecord } from "./record-parts.js";
import type { RemoteWindow } from "./remote-window.js";
import { unjournaledCursor } from "./replica-journal.js";
import type { RecordRun } from "./replication-log.js";
import type { RetainedItems } from "./retained-items.js";
import type { OutgoingTables } from "./tables-transfer.js";

export class ReplicaProgress {
  readonly member: Member;
  /** Whether this is a read replica, whose acks are never required. */
  isFollower = false;
  /** Whether it is a read replica, or in sync according to the shard's record. */
  isEstablished = false;
  /** Whether the replica has listed the changes that only it has; see lost-changes.ts. */
  hasListedLost = false;
  /** Whether an operator has requested a rebuild that has not begun yet. */
  isRebuildDue = false;
  /** Whether it missed the in-sync timeout on a congested link, and has not caught up since. */
  hasExtension = false;
  state: ReplicaProgressStatus["state"] = "probing";
  /** The round of the last resume that the primary responded to; 0 means none yet. */
  round = 0;
  /** Whether a message of this round has confirmed that the response arrived. */
  confirmed = false;
  respondedAt: Instant | undefined;
  /** The cumulative ack, as reported by the replica itself in this epoch. */
  acked: Sequence = noSequence;
  /** False while the replica reports that its journal has failed or lacks its base. */
  isJournalReady = true;
  /** The last sequence that arrived. It may still await the journal or the end of a rewind. */
  received: Sequence = noSequence;
  /**
   * In a new round, the replica would resume after this record or request a full resynchronization.
   */
  resumesFrom: Sequence;
  /** The last record of a rewinding replica; only its own lineage has it. */
  divergedLast: Sequence = noSequence;
  /** The replica's cursor in its scan; `scanEnd` means that it is complete. */
  cursor = 0;
  /** Absolute log index of the next record to send. */
  next = 0;
  /** The last record sent, which the next one follows. */
  sent: Sequence = noSequence;
  /** The fully acknowledged sequence that was last sent to it. */
  ackedSent: Sequence = noSequence;
  /** The last record that another replica of its region was asked to relay to it. */
  relayed: Sequence = noSequence;
  /** The primary streams to this replica directly until this time, because its relay failed. */
  directUntil: Instant = distantPast;
  /** The scan cursor sent so far. */
  scanSent = scanEnd;
  /** The items that the replica kept from before the scan; undefined means that it began empty. */
  retained: RetainedItems | undefined;
  /** Items of the current scan that were sent, and their bytes. */
  itemsScanned = 0;
  bytesScanned = 0;
  inFlightBytes = 0;
  /** The record at `next`, while it is sent in parts. */
  outgoing: OutgoingRecord | undefined;
  /** The tables of a full resynchronization while they are being sent. Records follow them. */
  tables: OutgoingTables | undefined;
  /** The part of the scan's window that is in use. */
  chunkBytesInFlight = 0;
  /** A further limit on the scan, if the replica is in another region. */
  remoteWindow: RemoteWindow | undefined;
  /** Three entries for each chunk in flight: its end, its size and when it was sent. */
  readonly #chunks = new NumberQueue();
  /** The round in which the scan began. */
  #scanRound: number | undefined = undefined;
  /** Alternating entries: the last sequence and the size of each message in flight. */
  readonly #inFlight = new NumberQueue();
  #sentAt: Instant;
  /** When the oldest outstanding request was sent; undefined if there is none. */
  #requestedAt: Instant | undefined;
  #progressAt: Instant;

  constructor(member: Member, resumesFrom: Sequence, now: Instant) {
    this.member = member;
    this.resumesFrom = resumesFrom;
    this.#sentAt = now;
    this.#requestedAt = now;
    this.#progressAt = now;
  }

  /** Whether the replica holds every item, so that its acks count. */
  get complete(): boolean {
    return this.cursor === scanEnd;
  }

  /** Whether the replica is streaming: it reported a position from which it could resume. */
  get isStreaming(): boolean {
    return this.state !== "probing" && this.state !== "waiting-for-removal";
  }

  /** Whether records are in flight through another replica. */
  get awaitsRelay(): boolean {
    return this.relayed > this.received;
  }

  /** Starts sending the scan at a cursor. */
  startScan(cursor: number): void {
    this.cursor = cursor;
    // The replica would drop a second scan's chunks as duplicates.
    if (this.#scanRound === this.round) return;
    this.#scanRound = this.round;
    this.scanSent = cursor;
    this.retained = undefined;
    this.#chunks.clear();
    this.chunkBytesInFlight = 0;
    if (cursor > 0) return;
    this.itemsScanned = 0;
    this.bytesScanned = 0;
  }

  /** @param to the cursor where the chunk ends */
  recordChunkSent(to: number, bytes: number, now: Instant): void {
    this.scanSent = to;
    this.#chunks.push(to);
    this.#chunks.push(bytes);
    this.#chunks.push(now);
    this.chunkBytesInFlight += bytes;
    this.remoteWindow?.recordSent(this, now);
  }

  /**
   * Starts streaming the records after `sequence`; `next` is the first one's absolute log index.
   */
  streamFrom(sequence: Sequence, next: number): void {
    this.next = next;
    this.sent = sequence;
    this.received = sequence;
    this.isJournalReady = true;
    this.relayed = noSequence;
    this.outgoing = undefined;
    this.#inFlight.clear();
    this.inFlightBytes = 0;
  }

  recordSent({ last, bytes, length }: Pick<RecordRun, "last" | "bytes" | "length">): void {
    this.#inFlight.push(last);
    this.#inFlight.push(bytes);
    this.inFlightBytes += bytes;
    this.sent = last;
    this.next += length;
  }

  recordAck(ack: Ack, now: Instant): void {
    const received = Math.max(ack.sequence, ack.staged) as Sequence;
    this.isJournalReady = ack.cursor !== unjournaledCursor;
    const hasAdvanced =
      ack.sequence > this.acked ||
      ack.cursor > this.cursor ||
      (received > this.received && !this.#awaitsJournal());
    this.recordContact(now, hasAdvanced);
    if (ack.sequence > this.acked) this.acked = ack.sequence;
    if (ack.sequence > this.resumesFrom) this.resumesFrom = ack.sequence;
    if (received > this.received) this.received = received;
    if (ack.cursor > this.cursor) this.cursor = ack.cursor;
    while (this.#chunks.length > 0 && this.#chunks.at(0) <= this.cursor) {
      this.remoteWindow?.recordAck(this.#chunks.at(1), now - this.#chunks.at(2), now);
      this.chunkBytesInFlight -= this.#chunks.at(1);
      this.#chunks.drop(3);
    }
    const inFlight = this.#inFlight;
    while (inFlight.length > 0 && inFlight.at(0) <= this.received) {
      this.inFlightBytes -= inFlight.at(1);
      inFlight.drop(2);
    }
  }

  /** Records that more of a large record has arrived, which is acked only as a whole. */
  recordPartReceived(now: Instant): void {
    this.recordContact(now, !this.#awaitsJournal());
  }

  /** Whether the replica's disk holds back its acks. Receiving more is then not progress. */
  #awaitsJournal(): boolean {
    // ⚑ receiving-is-not-progress
    return !this.isJournalReady || (this.state === "streaming" && this.acked < this.received);
  }

  /** Whether it responds within `timeout`, and only its disk holds back its acks. */
  reportsSlowJournal(timeout: Duration, now: Instant): boolean {
    return this.#awaitsJournal() && !this.isSilent(timeout, now);
  }

  get sentAt(): Instant {
    return this.#sentAt;
  }

  /** Records a sent message that expects a response. */
  recordRequested(now: Instant): void {
    this.#sentAt = now;
    this.#requestedAt ??= now;
  }

  /** Records contact with the replica. `hasAdvanced` means that it also made progress. */
  recordContact(now: Instant, hasAdvanced: boolean): void {
    this.#requestedAt = undefined;
    if (hasAdvanced) this.#progressAt = now;
  }

  /** Restarts the progress timeout when a caught-up replica falls behind. */
  recordBehind(now: Instant): void {
    this.#progressAt = now;
  }

  /** Extends all deadlines by the time in which the primary itself did not run. */
  discountPause(gap: Duration): void {
    if (this.#requestedAt !== undefined) this.#requestedAt = after(this.#requestedAt, gap);
    this.#progressAt = after(this.#progressAt, gap);
  }

  /** Whether a request has been waiting for a response for longer than `timeout`. */
  isSilent(timeout: Duration, now: Instant): boolean {
    return this.#requestedAt !== undefined && now - this.#requestedAt > timeout;
  }

  /** Whether the replica has been unresponsive, or its acks have stalled, for `timeout`. */
  isOverdue(last: Sequence, timeout: Duration, now: Instant): boolean {
    const isBehind = this.acked < last || !this.isJournalReady;
    return this.isSilent(timeout, now) || (isBehind && now - this.#progressAt > timeout);
  }
}
