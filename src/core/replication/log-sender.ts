// Sends each replica the records that it lacks, within its flow control window. When a replica
// reports its position, decides whether it continues, rolls back diverged records or resynchronizes
// in full.

import { after, type Instant, later } from "../../base/time.js";
import type { Sequence } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import {
  allReplicasOf,
  followersOf,
  hasMember,
  type Member,
  type Shard,
  sameMember,
} from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";
import { sendChunks } from "./catch-up.js";
import type { CatchUpPacer } from "./catch-up-pacer.js";
import type { Contacts } from "./contacts.js";
import { lastCommon } from "./lineage.js";
import type { Check, MessageHead, Resume, StreamRecords } from "./message.js";
import type { Outbox } from "./outbox.js";
import { ReplicaProgress } from "./progress.js";
import { OutgoingRecord } from "./record-parts.js";
import type { ReplicaData } from "./replica-data.js";
import type { RecordRun } from "./replication-log.js";
import { RetainedItems } from "./retained-items.js";
import type { ResolvedSettings } from "./settings.js";
import { type CatchUpContext, OutgoingTables } from "./tables-transfer.js";

/** Records per append message: limits the time a replica spends on one. */
const recordsPerAppendMax = 1024;
const noRecords: StreamRecords = [];

/** Milliseconds without progress after which a relay counts as failed. */
const relayMsMax = 1000;
/** How long the primary then streams to the replica directly. */
const directMs = 10_000;

export type LogSenderOptions = {
  readonly data: ReplicaData;
  readonly outbox: Outbox;
  readonly settings: () => ResolvedSettings;
  readonly pacer: CatchUpPacer;
  readonly contacts: Contacts;
  /** The sequence that every message reports as acked. */
  readonly acked: () => Sequence;
  /** The region of a member's node; undefined means unknown. */
  readonly regionOf: (member: Member) => string | undefined;
};

/** Streams records to the replicas for one epoch. */
export class LogSender {
  /** The backups and read replicas. Unlike joining replicas, they are expected to be complete. */
  verifiable: readonly ReplicaProgress[] = [];
  /** Rises when those change, and when a replica begins to rewind or resynchronize. */
  replicaChanges = 0;
  readonly #data: ReplicaData;
  readonly #outbox: Outbox;
  readonly #settings: () => ResolvedSettings;
  readonly #pacer: CatchUpPacer;
  readonly #contacts: Contacts;
  readonly #acked: () => Sequence;
  readonly #regionOf: LogSenderOptions["regionOf"];
  /** The lowest position of replicas that have not reported yet but may be promoted. */
  readonly #inherited: Sequence;
  #replicas: readonly ReplicaProgress[] = [];
  #shard: Shard;
  #isAckAwaited = false;
  #checks = 0;

  constructor(shard: Shard, options: LogSenderOptions) {
    this.#shard = shard;
    this.#data = options.data;
    this.#inherited = options.data.sweepable;
    this.#outbox = options.outbox;
    this.#settings = options.settings;
    this.#pacer = options.pacer;
    this.#contacts = options.contacts;
    this.#acked = options.acked;
    this.#regionOf = options.regionOf;
  }

  /** All replicas except the primary's. */
  all(): readonly ReplicaProgress[] {
    return this.#replicas;
  }

  /**
   * The sequence up to which no replica needs the log. Replicas that have fallen out of the log are
   * excluded, since they need a full resynchronization.
   */
  trimPoint(): Sequence {
    const { log, sweepable } = this.#data;
    let settled = sweepable;
    for (const { resumesFrom } of this.#replicas) {
      if (resumesFrom >= log.floor && resumesFrom < settled) settled = resumesFrom;
    }
    return settled;
  }

  /** Whether there is data to send to any replica. */
  get isFeeding(): boolean {
    const { end } = this.#data.log;
    for (const { isStreaming, next, state } of this.#replicas) {
      if (isStreaming && (next < end || state === "walking")) return true;
    }
    return false;
  }

  /** Whether every replica has acknowledged the whole log. */
  get areAllCaughtUp(): boolean {
    for (const progress of this.#replicas) if (!this.#isCaughtUp(progress)) return false;
    return true;
  }

  /** Whether every replica follows the log, and no record waits to be sent. */
  get hasSentAll(): boolean {
    for (const progress of this.#replicas) if (!this.#hasSentAllTo(progress)) return false;
    return true;
  }

  /** The member's progress; undefined if it is not a replica in the shard's record (I15). */
  progressOf(member: Member): ReplicaProgress | undefined {
    for (const progress of this.#replicas) if (sameMember(progress.member, member)) return progress;
    return undefined;
  }

  /** Applies the shard record's replica lists. Returns the members that are no longer replicas. */
  configure(shard: Shard, now: Instant): readonly Member[] {
    this.#shard = shard;
    const before = this.#replicas;
    this.#replicas = allReplicasOf(shard)
      .filter((member) => !sameMember(member, this.#data.self))
      .map(
        (member) => this.progressOf(member) ?? new ReplicaProgress(member, this.#inherited, now),
      );
    const followers = followersOf(shard);
    for (const replica of this.#replicas) {
      replica.isFollower = hasMember(followers, replica.member);
      replica.isEstablished = replica.isFollower || hasMember(shard.inSync, replica.member);
    }
    const verifiable = this.#replicas.filter(({ member }) => !hasMember(shard.joining, member));
    const hasNew = verifiable.some((one) => !this.verifiable.includes(one));
    if (hasNew || verifiable.length < this.verifiable.length) this.replicaChanges++;
    this.verifiable = verifiable;
    return before
      .filter((replica) => replica.isFollower || !this.#replicas.includes(replica))
      .map(({ member }) => member);
  }

  /**
   * Whether a duplicate resume can be ignored, because the response has arrived or was just sent.
   */
  hasResponded(progress: ReplicaProgress, resume: Resume, now: Instant): boolean {
    if (resume.round !== progress.round || progress.state === "waiting-for-removal") return false;
    const recently = now - (progress.respondedAt ?? now) < this.#settings().retryMs / 2;
    return progress.confirmed || recently;
  }

  /**
   * Continues from the replica's position, by stream or by rewind. Returns false if it needs a full
   * resynchronization.
   */
  tryResume(progress: ReplicaProgress, resume: Resume): boolean {
    const data = this.#data;
    if (resume.full) return false;
    const common = lastCommon(data, resume);
    // ⚑ split-ends-common-history
    if (common === undefined || common < data.splitAt) return false;
    const complete = resume.cursor === scanEnd;
    const diverged = common < resume.last;
    if (diverged && !complete) return false;
    const from = diverged && resume.staged > common ? resume.staged : common;
    const next = data.log.indexAfter(from);
    if (next === undefined) return false;
    progress.streamFrom(from, next);
    progress.resumesFrom = common;
    progress.startScan(resume.cursor);
    if (diverged) {
      this.replicaChanges++;
      progress.state = "rewinding";
      progress.divergedLast = resume.last;
      this.#outbox.send(progress.member, { kind: "diverged", ...this.#head(progress), common });
      return true;
    }
    progress.state = complete ? "streaming" : "walking";
    if (complete && common > progress.acked) progress.acked = common;
    return true;
  }

  /**
   * Starts a full resynchronization: the tables, then the scan. The replica must be in no in-sync
   * set.
   * @param hasItems the replica was previously complete, and will list its items
   */
  beginFullSync(progress: ReplicaProgress, hasItems: boolean, now: Instant): void {
    this.replicaChanges++;
    progress.state = "walking";
    progress.acked = noSequence;
    progress.startScan(0);
    progress.streamFrom(this.#data.last, this.#data.log.end);
    progress.resumesFrom = this.#data.last;
    progress.recordRequested(now);
    progress.isRebuildDue = false;
    progress.retained = hasItems ? new RetainedItems(now) : undefined;
    const context = this.contextOf(progress, now);
    progress.tables = new OutgoingTables(progress.member, context, true);
    // The first part responds to the resume, so it does not wait for the pacer.
    progress.tables.sendPart(context);
    this.#sendTables(progress, now);
  }

  /** Returns whether the replica has been sent all of its tables. */
  #sendTables(progress: ReplicaProgress, now: Instant): boolean {
    const { tables } = progress;
    if (tables === undefined) return true;
    tables.send(this.contextOf(progress, now));
    if (!tables.parts.isSent) return false;
    progress.tables = undefined;
    progress.respondedAt = now;
    return true;
  }

  /** Asks replicas to acknowledge immediately instead of at their next tick. */
  requestAcks(): void {
    this.#isAckAwaited = true;
  }

  /** Sends as much as flow control allows. */
  flush(now: Instant): void {
    const isAckAwaited = this.#isAckAwaited;
    this.#isAckAwaited = false;
    for (const progress of this.#replicas) {
      if (!progress.isStreaming || !this.#sendTables(progress, now)) continue;
      this.#sendRecords(progress, now);
      const requestsAck = isAckAwaited && progress.acked < this.#data.last;
      if (requestsAck) this.#sendAppend(progress, now);
      if (progress.state === "walking" && progress.next === this.#data.log.end) {
        this.#sendChunks(progress, now);
      }
    }
  }

  #sendChunks(progress: ReplicaProgress, now: Instant): void {
    const { member } = progress;
    const isRemote = this.#regionOf(member) !== this.#regionOf(this.#data.self);
    // ⚑ remote-scans-share-a-window
    if (isRemote) progress.remoteWindow ??= this.#pacer.windowTo(member.node);
    sendChunks(progress, this.contextOf(progress, now));
  }

  /**
   * Sends a heartbeat to replicas that were sent nothing for a while, unless their node's heartbeat
   * covers them.
   */
  sendHeartbeats(now: Instant): void {
    const { heartbeatMs } = this.#settings();
    for (const progress of this.#replicas) {
      this.#bypassStalledRelay(progress, now);
      if (progress.isRebuildDue) this.#sendRebuild(progress);
      const { member, sentAt } = progress;
      if (now - sentAt < heartbeatMs) continue;
      if (progress.isStreaming && progress.outgoing !== undefined && !progress.awaitsRelay) {
        this.#sendPart(progress, progress.outgoing.take(0), now);
      }
      if (this.#isCaughtUp(progress) && progress.ackedSent === this.#acked()) {
        if (this.#contacts.maySkipHeartbeat(member, sentAt, now, heartbeatMs)) continue;
        // A process that is unresponsive for other shards counts as unresponsive for this one.
        const unansweredSince = this.#contacts.unansweredSince(member);
        if (unansweredSince !== undefined) progress.recordRequested(unansweredSince);
      }
      this.#sendAppend(progress, now);
    }
  }

  /** Returns whether a check would reach the replica directly after the last record. */
  prepareCheck(progress: ReplicaProgress, now: Instant): boolean {
    if (progress.state !== "streaming" || progress.isRebuildDue) return false;
    // A check would overtake relayed records.
    progress.directUntil = later(progress.directUntil, after(now, relayMsMax));
    return progress.next === this.#data.log.end && !progress.awaitsRelay;
  }

  /** Returns the check's id. */
  sendCheck(
    progress: ReplicaProgress,
    range: Pick<Check, "from" | "to" | "seed" | "checksum">,
  ): number {
    const position = { id: ++this.#checks, at: this.#data.last };
    this.#outbox.send(progress.member, {
      kind: "check",
      ...this.#head(progress),
      ...position,
      ...range,
    });
    return position.id;
  }

  /** Asks a replica at every tick to start again from empty, until it does or the epoch ends. */
  requestRebuild(member: Member): void {
    const progress = this.progressOf(member);
    if (progress === undefined) return;
    this.replicaChanges++;
    progress.isRebuildDue = true;
    this.#sendRebuild(progress);
  }

  /** The replica responds with a new round, in which it ignores repetitions. */
  #sendRebuild(progress: ReplicaProgress): void {
    if (progress.state !== "streaming") return;
    this.#outbox.send(progress.member, { kind: "rebuild", ...this.#head(progress) });
  }

  contextOf(progress: ReplicaProgress, now: Instant): CatchUpContext {
    return {
      data: this.#data,
      outbox: this.#outbox,
      head: this.#head(progress),
      time: this.#data.clock.now(now),
      now,
      chunkBytes: this.#settings().chunkBytes,
      pacer: this.#pacer,
    };
  }

  #isCaughtUp(progress: ReplicaProgress): boolean {
    return progress.acked === this.#data.last && this.#hasSentAllTo(progress);
  }

  #hasSentAllTo(progress: ReplicaProgress): boolean {
    const { isEstablished, isJournalReady, state, next, awaitsRelay } = progress;
    const hasAll = state === "streaming" && next === this.#data.log.end;
    return isEstablished && isJournalReady && hasAll && !awaitsRelay;
  }

  #sendRecords(progress: ReplicaProgress, now: Instant): void {
    const { log } = this.#data;
    if (progress.next === log.end) return;
    const relay = this.#relayOf(progress, now);
    // Records sent directly would overtake those in flight through a relay.
    if (relay === undefined && progress.awaitsRelay) return;
    while (progress.next < log.end) {
      if (this.#hasLargeRecord(progress)) {
        if (this.#sendParts(progress, now)) this.#sendRecords(progress, now);
        return;
      }
      const previous = progress.sent;
      const records = this.#takeRecords(progress);
      if (records !== undefined && relay !== undefined)
        this.#sendViaRelay(relay, progress, previous, now);
      else if (records !== undefined) this.#sendAppend(progress, now, records, previous);
      else {
        // With nothing in flight the window is open, so the next record must have left the log. The
        // replica must report its position again.
        if (progress.inFlightBytes === 0) progress.state = "probing";
        return;
      }
    }
  }

  #hasLargeRecord(progress: ReplicaProgress): boolean {
    const { log } = this.#data;
    if (progress.outgoing !== undefined) return true;
    if (log.lengthAt(progress.next) <= this.#settings().wholeRecordBytesMax) return false;
    const entry = log.at(progress.next);
    progress.outgoing = entry && new OutgoingRecord(entry);
    return entry !== undefined;
  }

  /** Sends as many parts as the window allows. Returns whether the last one was sent. */
  #sendParts(progress: ReplicaProgress, now: Instant): boolean {
    const { outgoing } = progress;
    if (outgoing === undefined || progress.awaitsRelay) return false;
    const { inFlightBytesMax, chunkBytes } = this.#settings();
    // Later records must not overtake the parts through a relay.
    progress.directUntil = after(now, directMs);
    while (!outgoing.isSent && outgoing.inFlightBytes < inFlightBytesMax) {
      this.#sendPart(progress, outgoing.take(chunkBytes), now);
    }
    if (!outgoing.isSent) return false;
    progress.outgoing = undefined;
    progress.recordSent({ last: outgoing.sequence, bytes: outgoing.inFlightBytes, length: 1 });
    return true;
  }

  #sendPart(
    progress: ReplicaProgress,
    part: ReturnType<OutgoingRecord["take"]>,
    now: Instant,
  ): void {
    progress.recordRequested(now);
    const position = { previous: progress.sent, time: this.#data.clock.now(now) };
    const head = { kind: "record-part", ...this.#head(progress) } as const;
    this.#outbox.send(progress.member, { ...head, ...position, ...part });
  }

  /**
   * Finds another replica in a read replica's region that has been sent the entire log. It relays
   * the records, so that they cross regions only once.
   */
  #relayOf(progress: ReplicaProgress, now: Instant): ReplicaProgress | undefined {
    if (!progress.isFollower || progress.state !== "streaming") return undefined;
    if (now < progress.directUntil) return undefined;
    const region = this.#regionOf(progress.member);
    if (region === undefined || region === this.#regionOf(this.#data.self)) return undefined;
    // ⚑ one-transfer-per-region
    return this.#replicas.find((other) => {
      if (other === progress || other.state !== "streaming" || other.awaitsRelay) return false;
      return other.next === this.#data.log.end && this.#regionOf(other.member) === region;
    });
  }

  /** Asks `relay` to forward the records selected for a replica. */
  #sendViaRelay(
    relay: ReplicaProgress,
    progress: ReplicaProgress,
    previous: Sequence,
    now: Instant,
  ): void {
    progress.recordRequested(now);
    progress.relayed = progress.sent;
    this.#outbox.send(relay.member, {
      kind: "relay",
      ...this.#head(relay),
      to: progress.member,
      toRound: progress.round,
      previous,
      last: progress.sent,
      acked: this.#acked(),
      time: this.#data.clock.now(now),
    });
  }

  /**
   * If a relay stalls, sends a heartbeat directly, so that the replica detects the gap and resumes.
   */
  #bypassStalledRelay(progress: ReplicaProgress, now: Instant): void {
    if (!progress.awaitsRelay || !progress.isOverdue(this.#data.last, relayMsMax, now)) return;
    progress.directUntil = after(now, directMs);
    // ⚑ lost-relay-is-replaced
    progress.relayed = noSequence;
    this.#sendAppend(progress, now);
  }

  /** The next records for one message, as many as the replica's window allows. */
  #takeRecords(progress: ReplicaProgress): RecordRun | undefined {
    const windowLeft = this.#settings().inFlightBytesMax - progress.inFlightBytes;
    if (windowLeft <= 0 && progress.inFlightBytes > 0) return undefined;
    const run = this.#data.log.runFrom(progress.next, recordsPerAppendMax, windowLeft);
    if (run !== undefined) progress.recordSent(run);
    return run;
  }

  /** Sends an append. One without records is a heartbeat. */
  #sendAppend(
    progress: ReplicaProgress,
    now: Instant,
    records: StreamRecords = noRecords,
    previous?: Sequence,
  ): void {
    progress.recordRequested(now);
    this.#contacts.recordRequest(progress.member, now);
    progress.ackedSent = this.#acked();
    // Records still in flight through a relay must not appear as a gap.
    const sent = progress.awaitsRelay ? progress.received : progress.sent;
    this.#outbox.send(progress.member, {
      kind: "append",
      shard: this.#shard.id,
      epoch: this.#shard.epoch,
      round: progress.isStreaming ? progress.round : 0,
      previous: previous ?? (progress.isStreaming ? sent : this.#data.last),
      records,
      // A replica reports lost chunks only after it has accepted a message of this round.
      walked: progress.confirmed ? progress.scanSent : progress.cursor,
      acked: this.#acked(),
      time: this.#data.clock.now(now),
    });
  }

  #head(progress: ReplicaProgress): MessageHead {
    return { shard: this.#shard.id, epoch: this.#shard.epoch, round: progress.round };
  }
}
