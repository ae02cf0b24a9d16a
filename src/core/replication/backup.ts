// The backup role for one epoch, whether in sync, lagging, rolling back diverged records or
// joining. It applies and acknowledges records in order, and reports its position when it detects a
// gap.

import { Backoff, pauseAfter } from "../../base/backoff.js";
import { DecodeError } from "../../base/binary.js";
import { after, type Instant } from "../../base/time.js";
import type { Sequence } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import { hasMember, type Member, type Shard } from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";
import { cloneMessage } from "./codec.js";
import { assertSameRecord, assertUnderEpoch } from "./invariants.js";
import { lostChanges } from "./lost-changes.js";
import {
  type Append,
  type Changes,
  type Chunk,
  lastSequenceOf,
  type MessageHead,
  type RecordPart,
  type Relay,
  type ReplicationMessage,
  type StreamRecord,
  type Tables,
} from "./message.js";
import type { Outbox } from "./outbox.js";
import type { ReplicaStatus, ResyncReason } from "./ready.js";
import { IncomingRecord } from "./record-parts.js";
import type { ReplicaData } from "./replica-data.js";
import { unjournaledCursor } from "./replica-journal.js";
import { Rewind, type RewindStep } from "./rewind.js";
import type { ResolvedSettings } from "./settings.js";
import { estimatedSize, toRetainable } from "./stream-record.js";
import { TablesAssembler } from "./tables-transfer.js";
import { respondTo } from "./verify/range-check.js";

/**
 * The initial and maximum exponential backoff before a replica that ran out of memory requests the
 * data again. Meanwhile its primary evicts, which avoids a wasted transfer.
 */
const backoffMs = { first: 500, max: 60_000 };

/** The items listed per message, and the ranges listed ahead of the scan. */
const listedMax = 512;
const rangesAhead = 16;

/**
 * Acknowledge immediately after this many bytes, even if no caller is waiting, since the primary's
 * send window is limited.
 */
const unackedBytesMax = 64 * 1024;

/**
 * Counts a process's resume messages for a shard, over all epochs and all its replicas of that
 * shard.
 */
export type RoundCounter = { round: number };

export type BackupOptions = {
  readonly data: ReplicaData;
  readonly outbox: Outbox;
  readonly shard: Shard;
  readonly rounds: RoundCounter;
  readonly settings: () => ResolvedSettings;
  readonly now: Instant;
};

export class Backup {
  readonly #data: ReplicaData;
  readonly #outbox: Outbox;
  readonly #rounds: RoundCounter;
  readonly #settings: () => ResolvedSettings;
  readonly #rewind: Rewind;
  #shard: Shard;
  /** When the outstanding resume was sent, or will be after a backoff; undefined means none. */
  #resumedAt: Instant | undefined;
  #assembly: TablesAssembler | undefined;
  #incoming: IncomingRecord | undefined;
  /** Why the replica cannot continue from its position. */
  #resyncReason: ResyncReason | undefined;
  #itemsScanned = 0;
  /** The end cursors of the ranges listed for the primary, from the scan cursor on. */
  #listedTo: number[] = [scanEnd];
  /** How long the replica backs off after its next failure to apply a record. */
  readonly #backoff = new Backoff(backoffMs);
  #ackDue = false;
  /** Whether the acknowledgement can wait for the next tick, and the bytes that it covers. */
  #isAckDeferred = false;
  #unackedBytes = 0;
  /** Whether the resume waits for the journal, since the primary counts it as an ack. */
  #isResumeHeld = false;
  /** The primary's last sequence, once it has paused for this replica or sealed. */
  #finalSequence: Sequence | undefined;

  /** Starts replication by reporting the replica's position. */
  constructor(options: BackupOptions) {
    this.#data = options.data;
    this.#outbox = options.outbox;
    this.#shard = options.shard;
    this.#rounds = options.rounds;
    this.#settings = options.settings;
    this.#rewind = new Rewind({
      ...options,
      sendFetch: (fetch) => this.#send({ kind: "rewind-fetch", ...this.#header(), ...fetch }),
    });
    // ⚑ partial-backup-resynchronizes
    if (options.data.isPartial) this.#resyncReason = "partial-checkpoint";
    this.#resume(options.now);
  }

  get isRewinding(): boolean {
    return this.#rewind.staging !== undefined;
  }

  /**
   * Whether the store ran out of memory and other shards should free some. This is time-limited,
   * since they evict heavily and the replica may be too large for its node anyway.
   */
  get isOutOfMemory(): boolean {
    const nextPauseMs = pauseAfter(this.#backoff.failures + 1, backoffMs);
    return this.#resyncReason === "cannot-apply" && nextPauseMs < backoffMs.max;
  }

  /** Whether a verification has found that its items differ from the primary's. */
  get awaitsRepair(): boolean {
    return this.#resyncReason === "repair";
  }

  /** Whether a checkpoint of this replica would have every write of the epoch. */
  get hasFinalSequence(): boolean {
    // ⚑ proof-needs-the-records
    return this.#data.last >= (this.#finalSequence ?? Number.POSITIVE_INFINITY);
  }

  /** Asks the primary to pause, and to send its last sequence. */
  announceSeal(): void {
    this.#send({ kind: "sealing", ...this.#header() });
  }

  get hasPendingAck(): boolean {
    return this.#ackDue;
  }

  /** Whether the replica has applied and acknowledged everything sent to it. */
  get isIdle(): boolean {
    return !this.#ackDue && this.activity === "following";
  }

  /** Whether callers may wait for the acknowledgement that is due. */
  get isAckAwaited(): boolean {
    return this.#ackDue && !this.#isAckDeferred;
  }

  get activity(): ReplicaStatus["activity"] {
    if (this.isRewinding) return "rewinding";
    if (this.#resumedAt !== undefined) return "resuming";
    return this.#data.complete ? "following" : "walking";
  }

  /**
   * Discards the items to free memory, and requests them again after a backoff. A complete replica
   * keeps them until its primary no longer requires its acks. Returns false if this is already in
   * progress.
   */
  shed(now: Instant): boolean {
    if (this.#resyncReason === "no-room") return false;
    this.#requestFullResync("no-room", now);
    return true;
  }

  /** Applies a newer shard record of the same epoch. */
  configure(shard: Shard): void {
    this.#shard = shard;
  }

  receive(message: ReplicationMessage, now: Instant): void {
    // The primary is running, and this replica's next ack ends its pause.
    // ⚑ running-primary-ends-the-proof
    this.#data.finalEpoch = undefined;
    if (!this.#checkRound(message, now)) return;
    switch (message.kind) {
      case "append":
        this.#receiveAppend(message, now);
        return;
      case "record-part":
        this.#receivePart(message, now);
        return;
      case "chunk":
      case "changes":
        this.#receiveChunk(message, now);
        return;
      case "tables":
        this.#receiveTables(message, now);
        return;
      case "diverged":
        if (this.#resyncReason !== undefined) return;
        this.#runRewindStep(this.#rewind.begin(message, now), message, now);
        return;
      case "rewind-answer":
        this.#runRewindStep(this.#rewind.receiveResponse(cloneMessage(message), now), message, now);
        return;
      case "relay":
        this.#forward(message);
        return;
      case "check":
        this.#send(respondTo(message, this.#data, this.activity === "following"));
        return;
      case "rebuild":
        if (this.activity === "following") this.#requestFullResync("repair", now);
        return;
      case "final":
        this.#finalSequence = message.last;
        return;
      case "name-lost": {
        const { common } = message;
        const records = lostChanges(this.#data, common);
        this.#send({ kind: "lost", ...this.#header(), common, records });
        this.#sendResume(now);
        return;
      }
      default:
        this.#drop(message, "not-for-a-backup");
        return;
    }
  }

  /** Processes expired deadlines. */
  tick(now: Instant): void {
    const { retryMs } = this.#settings();
    this.#isAckDeferred = false;
    this.#unackedBytes = 0;
    if (this.#resumedAt !== undefined && now - this.#resumedAt >= retryMs) this.#sendResume(now);
    if (!this.#rewind.tick(now)) this.#resume(now);
  }

  /** Withdraws the pending ack if it would only acknowledge this append. */
  coalesceAck(append: Append): boolean {
    const data = this.#data;
    if (!this.#ackDue || this.isRewinding || !data.complete) return false;
    if (append.round !== this.#rounds.round || lastSequenceOf(append) !== data.last) return false;
    // ⚑ response-awaits-the-journal
    if (!data.isJournaled()) return false;
    if (!this.#isAckDeferred) this.#unackedBytes = 0;
    this.#ackDue = false;
    return true;
  }

  /** Call this when the journal has advanced, so that more can be acknowledged. */
  onJournalAdvanced(now: Instant): void {
    if (this.#isResumeHeld) this.#sendResume(now);
    else if (this.#resumedAt === undefined) this.#onStreamResumed();
  }

  /** Sends the acknowledgement that is due. */
  flush(): void {
    if (!this.isAckAwaited) return;
    this.#ackDue = false;
    this.#unackedBytes = 0;
    const data = this.#data;
    const { staging } = this.#rewind;
    // A rewinding replica acks only what both lineages share, nothing of the new epoch.
    // ⚑ rewind-acks-common
    const applied = staging === undefined ? data.last : staging.common;
    // ⚑ ack-awaits-the-base
    const isReady = data.journal.isReady;
    // ⚑ ack-awaits-the-journal
    const sequence = isReady ? data.journal.safeThrough(applied) : noSequence;
    this.#send({
      kind: "ack",
      shard: this.#shard.id,
      epoch: this.#shard.epoch,
      round: this.#rounds.round,
      sequence,
      staged: staging?.last ?? applied,
      cursor: isReady ? data.cursor : unjournaledCursor,
    });
  }

  /**
   * Rejects messages from an earlier round, and resends the resume if the primary has received
   * none.
   */
  #checkRound(message: ReplicationMessage, now: Instant): boolean {
    if (message.kind === "append") this.#data.clock.receive(message.time, now);
    if (message.round === this.#rounds.round) return true;
    if (message.round === 0 && this.#resumedAt === undefined) this.#resume(now);
    else if (message.round !== 0) this.#drop(message, "stale-round");
    return false;
  }

  #receiveAppend(message: Append, now: Instant): void {
    if (this.#resyncReason !== undefined || this.#assembly?.hasStarted) return;
    if (this.isRewinding) {
      this.#runRewindStep(this.#rewind.receiveRecords(cloneMessage(message), now), message, now);
      return;
    }
    assertUnderEpoch(message.epoch, this.#shard.epoch);
    let previous = message.previous;
    let isAwaited = message.records.length === 0;
    for (const entry of message.records) {
      isAwaited ||= mayBeAwaited(entry);
      this.#unackedBytes += estimatedSize(entry);
      if (entry.sequence > this.#data.last) {
        if (previous !== this.#data.last) {
          this.#onGap(now);
          return;
        }
        if (!this.#applyNext(this.#retainable(entry, true), now)) return;
      } else {
        const local = this.#data.log.find(entry.sequence);
        if (local !== undefined) assertSameRecord(local, entry);
      }
      previous = entry.sequence;
    }
    if (previous > this.#data.last || message.walked > this.#data.cursor) {
      this.#onGap(now);
      return;
    }
    const canWait = !isAwaited && this.#data.complete && this.#unackedBytes < unackedBytesMax;
    this.#onStreamResumed(canWait);
    // A replica that has yet to detect its divergence holds unacknowledged records.
    // ⚑ acked-of-this-lineage
    if (previous === this.#data.last) this.#data.recordAcked(message.acked);
  }

  #receivePart(part: RecordPart, now: Instant): void {
    if (this.#resyncReason !== undefined || this.#assembly?.hasStarted) return;
    const { sequence, previous, time } = part;
    const last = this.#rewind.staging?.last ?? this.#data.last;
    if (sequence <= last) return;
    if (this.#incoming?.sequence !== sequence) this.#incoming = new IncomingRecord(part);
    const incoming = this.#incoming;
    if (previous !== last || !incoming.add(part)) {
      this.#onGap(now);
      return;
    }
    this.#resumedAt = undefined;
    const head = this.#header();
    this.#send({ kind: "part-ack", ...head, sequence, received: incoming.received });
    const assembled = incoming.decode();
    if (assembled === undefined) return;
    this.#incoming = undefined;
    const records = [this.#retainable(assembled, false)];
    const rest = { previous, records, walked: 0, acked: noSequence, time };
    this.#receiveAppend({ kind: "append", ...head, ...rest }, now);
  }

  /** Only a complete replica defers the items of a large record. */
  #retainable(entry: StreamRecord, isBorrowed: boolean): StreamRecord {
    return this.#data.complete ? toRetainable(entry, isBorrowed) : entry;
  }

  /** Sends records to another replica of this region, so that they need not cross regions again. */
  #forward(message: Relay): void {
    const { to, toRound, previous, last, acked, time } = message;
    const { log } = this.#data;
    const first = log.indexAfter(previous);
    // If the records are not available here, the other replica will request them from the primary.
    if (first === undefined || this.isRewinding || this.#data.last < last) {
      this.#drop(message, "not-here");
      return;
    }
    const records: StreamRecord[] = [];
    for (let at = first; ; at++) {
      const entry = log.at(at);
      if (entry === undefined || entry.sequence > last) break;
      records.push(entry);
    }
    const head = { ...this.#header(), round: toRound };
    const part = { previous, records, walked: scanEnd, acked, time };
    this.#outbox.send(to, { kind: "append", ...head, ...part });
  }

  /** Applies the next record. A deposed primary that can do so reports that it lost nothing. */
  #applyNext(entry: StreamRecord, now: Instant): boolean {
    const data = this.#data;
    const { record } = entry;
    const lastEpoch = record.kind === "epoch" ? data.lastPrimaryEpoch : undefined;
    try {
      // ⚑ only-primary-evicts
      data.apply(entry);
    } catch (error) {
      return this.#onApplyError(error, now);
    }
    if (record.kind === "epoch" && lastEpoch !== undefined) {
      this.#outbox.reportLoss({ fromEpoch: lastEpoch, toEpoch: record.epoch, lostCount: 0 });
    }
    return true;
  }

  #receiveChunk(message: Chunk | Changes, now: Instant): void {
    const data = this.#data;
    if (this.#resyncReason !== undefined || this.isRewinding || data.complete) {
      this.#drop(message, "no-walk");
      return;
    }
    data.clock.receive(message.time, now);
    if (message.from < data.cursor) {
      this.#onStreamResumed();
      return;
    }
    if (message.from > data.cursor || message.at !== data.last) {
      this.#onGap(now);
      return;
    }
    const retained = message.kind === "changes" ? message.kept : [];
    const install = () => {
      data.store.seed(message.items);
      return retained.every((hash) => data.store.restoreItem(hash));
    };
    let isComplete = false;
    const isInstalled = this.#tryApply(() => {
      isComplete = install();
    }, now);
    if (!isInstalled) return;
    // An expected item is missing, so the scan repeats this range.
    // ⚑ skipped-items-are-checked
    if (!isComplete) {
      this.#onGap(now);
      return;
    }
    this.#itemsScanned += message.items.length;
    data.advanceScan(message.to);
    this.#listRetained();
    if (message.to === scanEnd) {
      this.#backoff.reset();
      this.#outbox.record({ kind: "caught-up", at: data.last, items: this.#itemsScanned });
    }
    this.#onStreamResumed();
  }

  #receiveTables(message: Tables, now: Instant): void {
    this.#data.clock.receive(message.time, now);
    if (!message.full) {
      this.#runRewindStep(this.#rewind.receiveTables(message, now), message, now);
      return;
    }
    if (this.#resumedAt === undefined) {
      this.#drop(message, "not-asked-for");
      return;
    }
    // The local view of the in-sync set may be stale, so a promotable replica never discards its
    // data.
    if (hasMember(this.#shard.inSync, this.#data.self)) {
      this.#drop(message, "in-sync");
      return;
    }
    this.#assembly ??= new TablesAssembler();
    this.#resumedAt = now;
    const tables = this.#assembly.add(message);
    const { received } = this.#assembly;
    if (tables !== undefined) this.#beginScan(tables, now);
    // A part was lost. The new round makes the primary start again.
    else if (received !== message.offset + message.bytes.length) this.#resume(now);
    else this.#send({ kind: "part-ack", ...this.#header(), sequence: message.at, received });
  }

  /** Clears the replica and starts the scan at the tables' sequence. */
  #beginScan(tables: Tables, now: Instant): void {
    const data = this.#data;
    const isShed = this.#resyncReason === "no-room" && data.complete;
    this.#rewind.reportAbandoned({ lineage: tables.lineage, last: tables.at });
    this.#listedTo = data.restart() ? [0] : [scanEnd];
    // The scan would keep a wrong value whose version is right.
    // ⚑ repair-reuses-nothing
    if (this.#resyncReason === "repair") data.store.dropSetAside();
    this.#itemsScanned = 0;
    this.#resyncReason = undefined;
    this.#assembly = undefined;
    this.#rewind.abandon();
    try {
      data.store.importTables(tables.bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#drop(tables, "malformed-tables");
      this.#resume(now);
      return;
    }
    data.startAt(tables.lineage, tables.at, 0);
    this.#outbox.record({ kind: "snapshot-begun", at: tables.at });
    if (isShed) {
      this.#requestFullResync("no-room", now);
      return;
    }
    this.#listRetained();
    this.#onStreamResumed();
  }

  /** Lists items from before the catch-up, a few ranges ahead of the scan. */
  #listRetained(): void {
    const listed = this.#listedTo;
    while (listed.length > 1 && (listed[1] ?? scanEnd) <= this.#data.cursor) listed.shift();
    for (let from = listed.at(-1) ?? scanEnd; listed.length <= rangesAhead && from < scanEnd; ) {
      const { items, to } = this.#data.store.listSetAside(from, listedMax);
      this.#send({ kind: "kept", ...this.#header(), from, to, items });
      listed.push(to);
      from = to;
    }
  }

  #runRewindStep(step: RewindStep, message: ReplicationMessage, now: Instant): void {
    switch (step) {
      case "goes-on":
        this.#onStreamResumed();
        return;
      case "complete":
        this.#finishRewind(now);
        return;
      case "gap":
        this.#onGap(now);
        return;
      case "not-asked-for":
        this.#drop(message, step);
        return;
      default:
        this.#requestFullResync(step, now);
        return;
    }
  }

  #finishRewind(now: Instant): void {
    if (this.#tryApply(() => this.#rewind.switch(), now)) this.#onStreamResumed();
    // A half-switched replica is inconsistent: it must be neither promoted nor reused for a
    // resynchronization.
    else this.#data.clear();
  }

  /** Handles a gap by requesting the records after the replica's position. */
  #onGap(now: Instant): void {
    if (this.#resumedAt === undefined) this.#resume(now);
  }

  /**
   * Records that the primary's stream continues at the replica's position.
   * @param canWait whether no caller waits for the acknowledgement
   */
  #onStreamResumed(canWait = false): void {
    this.#resumedAt = undefined;
    this.#isResumeHeld = false;
    this.#isAckDeferred = canWait && (this.#isAckDeferred || !this.#ackDue);
    this.#ackDue = true;
  }

  /** Requests a full resynchronization, which starts once the replica has left the in-sync set. */
  #requestFullResync(reason: ResyncReason, now: Instant, detail = ""): void {
    this.#resyncReason = reason;
    this.#rewind.abandon();
    this.#outbox.record({ kind: "needs-full", reason, detail });
    // Skip the backoff if the primary may be waiting for this replica's acks.
    if ((reason !== "cannot-apply" && reason !== "no-room") || this.#data.complete) {
      this.#resume(now);
      return;
    }
    // A partial replica is useless, so free its memory.
    this.#data.clear();
    this.#beginRound();
    this.#resumedAt = after(now, this.#backoff.next());
  }

  /** Runs a change of the store. If it fails, the replica stops acking and raises an alarm. */
  #tryApply(change: () => void, now: Instant): boolean {
    try {
      change();
      return true;
    } catch (error) {
      return this.#onApplyError(error, now);
    }
  }

  #onApplyError(error: unknown, now: Instant): false {
    this.#requestFullResync(
      "cannot-apply",
      now,
      error instanceof Error ? error.message : String(error),
    );
    return false;
  }

  /** Begins a new round and reports the replica's position. */
  #resume(now: Instant): void {
    this.#beginRound();
    this.#sendResume(now);
  }

  /** Starts a new round, after which messages of earlier rounds are ignored. */
  #beginRound(): void {
    this.#rounds.round++;
    this.#incoming = undefined;
    this.#assembly = undefined;
    this.#rewind.pause();
    this.#ackDue = false;
  }

  #sendResume(now: Instant): void {
    const data = this.#data;
    this.#resumedAt = now;
    // A resumed scan compares no versions, so an outdated item must not pass for a skipped one.
    data.store.dropSetAside();
    // ⚑ resume-awaits-the-journal
    this.#isResumeHeld = !data.isJournaled();
    if (this.#isResumeHeld) return;
    this.#send({
      kind: "resume",
      ...this.#header(),
      lineage: data.lineage,
      last: data.last,
      cursor: data.cursor,
      staged: this.#rewind.staging?.last ?? noSequence,
      full: this.#resyncReason !== undefined,
    });
  }

  #send(message: ReplicationMessage): void {
    const { primary } = this.#shard;
    if (primary !== undefined) this.#outbox.send(primary, message);
  }

  #header(): MessageHead {
    return { shard: this.#shard.id, epoch: this.#shard.epoch, round: this.#rounds.round };
  }

  #drop(message: ReplicationMessage, reason: string): void {
    const from: Member = this.#shard.primary ?? this.#data.self;
    this.#outbox.drop(from, message, reason);
  }
}

/**
 * Whether a reply may wait until all replicas have the record. Most sets are acknowledged
 * immediately, and so are load leases, since a failover ends them all.
 */
function mayBeAwaited({ record }: StreamRecord): boolean {
  if (record.kind === "set") return record.insync;
  return record.kind !== "evict" && record.kind !== "lease";
}
