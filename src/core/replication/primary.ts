// The primary role for one epoch: orders records, counts acks and maintains the in-sync set. Each
// epoch gets a new instance, so no state carries over.

import { assert } from "../../base/assert.js";
import { after, type Duration, distantPast, type Instant, later } from "../../base/time.js";
import type { DataRecord } from "../../model/data-record.js";
import type { FastPathItem } from "../../model/fast-path-item.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import { firstSequence, nextSequence, noSequence } from "../../model/sequence.js";
import { congestedTimeoutMs } from "../../model/settings.js";
import {
  departedMembersOf,
  hasMember,
  type Member,
  type Shard,
  sameMember,
  standbyPromotionOf,
} from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";
import type { CatchUpPacer } from "./catch-up-pacer.js";
import type { Contacts } from "./contacts.js";
import { EarlyResumes } from "./early-resumes.js";
import { InSyncSet } from "./in-sync.js";
import { assertNotReleased, assertSameProcess } from "./invariants.js";
import { LagWatch, slowLagMs } from "./lag-watch.js";
import { LogSender, type LogSenderOptions } from "./log-sender.js";
import { lostChangesAfter, neededInvalidations } from "./lost-changes.js";
import type { Ack, LostChanges, PartAck, Resume, RetainedList, RewindFetch } from "./message.js";
import type { Outbox } from "./outbox.js";
import type { ReplicaProgress } from "./progress.js";
import type { Release, ReplicaProgressStatus } from "./ready.js";
import type { ReplicaData } from "./replica-data.js";
import { serveFetch } from "./rewind-response.js";
import { SealingBackups } from "./sealing-backups.js";
import type { ResolvedSettings } from "./settings.js";
import { NoteSender } from "./standby/note-sender.js";
import { dropMissedItems, type Takeover } from "./standby/takeover.js";
import { sendRewindTables } from "./tables-transfer.js";
import { Pass, type PassOptions } from "./verify/pass.js";

/** A replica that lacks at most this many records begins to count towards the in-sync set. */
const candidateLagMax = 256;
/**
 * The longest gap between ticks, in milliseconds, that counts towards replica timeouts. It exceeds
 * the tick interval of an idle node.
 */
const pauseMsMin = 150;
/** The minimum interval between two TIME records that the tick logs. */
const timeRecordMs = 100;
/** Time between two checks of the in-sync set; acks cause further ones. */
const maintenanceMs = 100;
/** A healthy backup has acknowledged a record by then, even if it waits for its next tick. */
const deferredAckMsMax = 150;

/** Lets a simulation start an epoch as if it had already logged `records`, at this shard time. */
export type SimulatedAge = (shard: Shard) => { readonly records: number; readonly time: ShardTime };

export type PrimaryOptions = {
  readonly data: ReplicaData;
  readonly outbox: Outbox;
  readonly shard: Shard;
  readonly settings: () => ResolvedSettings;
  readonly pacer: CatchUpPacer;
  readonly contacts: Contacts;
  readonly regionOf: LogSenderOptions["regionOf"];
  readonly simulatedAge: SimulatedAge | undefined;
  /** What this replica prepared as a standby, if anything. */
  readonly takeover: Takeover | undefined;
  readonly now: Instant;
};

export class Primary {
  readonly lag = new LagWatch();
  readonly sealing = new SealingBackups();
  /** The latest verification of this epoch, which may have ended. */
  pass: Pass | undefined;
  readonly #data: ReplicaData;
  readonly #outbox: Outbox;
  readonly #settings: () => ResolvedSettings;
  readonly #inSync: InSyncSet;
  readonly #contacts: Contacts;
  readonly #sender: LogSender;
  /**
   * The sequence of this epoch's EPOCH record. Invariant: it exceeds every inherited sequence, so
   * no sequence names two records (I9). Acks below it do not count, because they do not show that
   * the replica follows this epoch.
   */
  readonly #start: Sequence;
  readonly #earlyResumes = new EarlyResumes();
  /** Replicas dropped as too slow, each with a recent sequence that it must reach to rejoin. */
  readonly #droppedAsSlow = new WeakMap<ReplicaProgress, { last: Sequence; at: Instant }>();
  #shard: Shard;
  /**
   * Invariant: it never decreases, because clients have had replies up to here. A new candidate
   * that is further behind only delays its next advance.
   */
  #acked: Sequence = noSequence;
  /**
   * The handover in progress. Invariant: once it is set, no client write is logged and no replica
   * is added to a proposal, so that the backups can reach the end of the log. It is never cleared:
   * an aborted handover starts a new epoch.
   */
  #releasing: number | undefined;
  /**
   * Invariant: it is set only when all required members have the whole log and no in-sync proposal
   * is unresolved, so any in-sync successor has every write. Afterwards nothing is logged or
   * acknowledged (I13), because the successor does not wait for this node's lease to expire.
   */
  #released: Release | undefined;
  /**
   * Invariant: it exists while the shard's record has a standby. Only a committed entry ends the
   * wait for the keeper, since the standby may be promoted until then.
   */
  #notes: NoteSender | undefined;
  #tickedAt: Instant;
  #timeLoggedAt: Instant;
  #maintainedAt: Instant = distantPast;
  /** Where this replica's own journal is waiting for the disk, and since when. */
  #journalWait: { readonly at: Sequence; readonly since: Instant } | undefined;

  /** Begins the epoch of the shard's record with its EPOCH record. */
  constructor(options: PrimaryOptions) {
    const { data, outbox, shard, settings, pacer, contacts, regionOf, now } = options;
    this.#data = data;
    this.#outbox = outbox;
    this.#settings = settings;
    this.#shard = shard;
    this.#contacts = contacts;
    this.#tickedAt = now;
    this.#timeLoggedAt = now;
    const age = options.simulatedAge?.(shard);
    if (age !== undefined && age.time > data.clock.now(now)) data.clock.beginAt(age.time, now);
    const firstCounter = age?.records ?? 0;
    // ⚑ epoch-begins-higher
    this.#start = (firstSequence(shard.ordinal) + firstCounter) as Sequence;
    assertSameProcess(shard.primary ?? data.self, data.self);
    assert(
      this.#start > data.last,
      () => `ordinal ${shard.ordinal} does not rise above ${data.last}`,
    );
    data.prepareForEpoch(shard);
    assert(data.complete, () => `I10: an incomplete replica of shard ${shard.id} was promoted`);
    data.led.add(shard.epoch);
    this.#inSync = new InSyncSet(data.self, shard, settings().retryMs);
    const acked = () => this.#acked;
    const senderOptions = { data, outbox, settings, pacer, contacts, regionOf, acked };
    this.#sender = new LogSender(shard, senderOptions);
    this.#sender.configure(shard, now);
    this.#followStandby(now);
    this.#logAt({ kind: "epoch", epoch: shard.epoch }, this.#start, now);
    if (data.beganAsStandby) {
      const { epoch } = standbyPromotionOf(shard) ?? shard;
      outbox.reportPromotion({ epoch, items: dropMissedItems(data, options.takeover, now) });
    }
    // ⚑ partial-primary-supersedes
    if (data.isPartial) data.supersedeOthers();
    this.#updateAcked();
  }

  /**
   * The highest sequence acked by all required members. Inherited records count once EPOCH is
   * acked.
   */
  get acked(): Sequence {
    return this.#acked;
  }

  /** Like {@link acked}, but without waiting for this replica's journal. */
  get replicated(): Sequence {
    return this.#inSync.ackedByAll(this.#notes?.acked ?? this.#data.last, this.#ackedBy);
  }

  /** The sequence up to which no replica needs the log. */
  get trimPoint(): Sequence {
    return this.#sender.trimPoint();
  }

  /** Every in-sync set that may be committed by now: a proposal's outcome may be unknown. */
  get inSyncSets(): readonly (readonly Member[])[] {
    return this.#inSync.possibleSets;
  }

  get inSyncCount(): number {
    return this.#inSync.minCount;
  }

  get acksAtOnce(): boolean {
    const { store, journal } = this.#data;
    const isJournaled = store.durable.length > 0 || !journal.isReady || !this.#data.isJournaled();
    // ⚑ standby-delays-batched-replies
    return this.#inSync.hasNoBackups && !isJournaled && this.#notes === undefined;
  }

  /** The completed release, if any. */
  get released(): Release | undefined {
    return this.#released;
  }

  /** Whether a release was begun. */
  get releasing(): boolean {
    return this.#releasing !== undefined;
  }

  /** Whether there is data to send to any replica. */
  get isFeeding(): boolean {
    return this.#sender.isFeeding || this.#notes?.isCaughtUp === false;
  }

  /** Whether all replicas are caught up and no change to the in-sync set is pending. */
  get isIdle(): boolean {
    if (this.#notes?.isCaughtUp === false) return false;
    return this.#releasing === undefined && this.#inSync.isSettled && this.#sender.areAllCaughtUp;
  }

  get isSteady(): boolean {
    if (this.#releasing !== undefined || this.lag.lagMs > deferredAckMsMax) return false;
    return this.#inSync.isSettled && this.#sender.hasSentAll;
  }

  /** Applies a newer shard record of the same epoch. */
  configure(shard: Shard, now: Instant): void {
    assert(shard.epoch === this.#shard.epoch, () => `a primary of ${this.#shard.epoch} goes on`);
    this.#shard = shard;
    this.#followStandby(now);
    this.#inSync.configure(shard);
    this.sealing.configure(shard.inSync);
    for (const member of this.#sender.configure(shard, now)) this.#inSync.dropCandidate(member);
    this.#updateAcked();
    // Writes wait for this proposal.
    if (departedMembersOf(shard).length > 0) this.#maintainInSync(now);
    const isReplica = (member: Member) => this.#sender.progressOf(member) !== undefined;
    // ⚑ early-resume-gets-a-response
    for (const one of this.#earlyResumes.take(isReplica, now))
      this.receiveResume(one.from, one.resume, now);
  }

  /** Call this before `acked` can advance without the standby. */
  #followStandby(now: Instant): void {
    const { standby } = this.#shard;
    if (standby?.since === this.#notes?.standby.since) return;
    this.#notes = standby && new NoteSender(standby, this.#data, now);
  }

  receiveNotesAck(since: number, last: Sequence): void {
    if (this.#notes?.standby.since !== since) return;
    this.#notes.receiveAck(last);
    this.#updateAcked();
  }

  /** Assigns sequences to the records, applies and queues them. */
  log(records: readonly DataRecord[], now: Instant): Sequence {
    assert(this.#releasing === undefined, "I13: a record after the release began");
    return this.#logAll(records, now);
  }

  /** Logs a plain set that has been evaluated as the next record. */
  logPlain(item: FastPathItem, now: Instant): void {
    assert(this.#releasing === undefined, "I13: a record after the release began");
    const before = this.#data.last;
    assert(item.sequence === nextSequence(before), "I9: a plain set follows the last record");
    this.#data.apply(item);
    this.#onLogged(before, now);
  }

  /** Processes expired deadlines. */
  tick(now: Instant): void {
    // ⚑ source-waits-for-leader
    this.#discountOwnPause(now);
    if (this.#releasing === undefined) this.#logTime(now);
    this.#sender.sendHeartbeats(now);
    this.lag.tick(this.#data.last, this.replicated, now);
    if (now - this.#maintainedAt >= maintenanceMs) this.#maintainInSync(now);
    // ⚑ late-keeper-ends-standby
    if (this.#notes?.takeTimeout(this.lag, this.#settings().inSyncTimeoutMs, now)) {
      this.#outbox.endStandby(this.#notes.standby);
    }
  }

  /** Records that this process ran at `now`, so that idle time is not mistaken for a pause. */
  recordIdle(now: Instant): void {
    this.#tickedAt = later(this.#tickedAt, now);
  }

  /** Stops logging; the release is complete once all required members have caught up. */
  beginRelease(operation: number): void {
    if (this.#releasing !== undefined) return;
    this.#releasing = operation;
    this.#sender.requestAcks();
    this.#updateAcked();
  }

  /** Removes this replica from the in-sync set and does not add it again for a while. */
  shrink(member: Member, now: Instant): void {
    if (sameMember(member, this.#data.self)) return;
    this.#inSync.exclude(member, after(now, this.#settings().inSyncTimeoutMs));
    this.#maintainInSync(now);
  }

  /** Removes the backups that cause the {@link lag} from the in-sync set, until they keep up. */
  dropSlowest(now: Instant): void {
    for (const progress of this.#sender.all()) {
      if (!this.#inSync.requiresAck(progress.member) || progress.acked >= this.lag.oldestUnacked)
        continue;
      this.#droppedAsSlow.set(progress, { last: this.#data.last, at: now });
      this.shrink(progress.member, now);
    }
  }

  /** See {@link LogSender.replicaChanges}. */
  get replicaChanges(): number {
    return this.#sender.replicaChanges;
  }

  beginPass(options: PassOptions): Pass {
    this.pass = new Pass(this.#data, this.#sender, options);
    return this.pass;
  }

  /** See {@link LogSender.requestRebuild}. */
  requestRebuild(member: Member): void {
    this.#sender.requestRebuild(member);
  }

  /** See {@link LogSender.requestAcks}. */
  requestAcks(): void {
    this.#sender.requestAcks();
  }

  /** The number of replicas that have this sequence, including the primary. */
  achieved(sequence: Sequence): number {
    let count = this.#data.last >= sequence ? 1 : 0;
    for (const { isFollower, complete, acked } of this.#sender.all()) {
      if (!isFollower && complete && acked >= sequence) count++;
    }
    return count;
  }

  receiveAck(from: Member, ack: Ack, now: Instant): void {
    const progress = this.#sender.progressOf(from);
    const problem = this.#rejectionOf(ack, progress);
    if (progress === undefined || problem !== undefined) {
      this.#outbox.drop(from, ack, problem ?? "not-a-copy");
      return;
    }
    this.#contacts.recordContact(from);
    this.sealing.onAck(from);
    progress.confirmed = true;
    // The replica has the tables of an earlier response to the same resume.
    progress.tables = undefined;
    progress.recordAck(ack, now);
    const hasCaughtUp =
      progress.state === "rewinding"
        ? ack.sequence >= this.#start
        : progress.state === "walking" && progress.complete;
    if (hasCaughtUp) progress.state = "streaming";
    this.#considerCandidate(progress);
    this.#updateAcked();
    if (this.#inSync.isCandidate(from)) this.#maintainInSync(now);
  }

  /** Pauses for an in-sync backup that is about to write its checkpoint. */
  receiveSealing(from: Member, now: Instant): void {
    if (!hasMember(this.#inSync.committed, from)) return;
    this.sealing.add(from);
    this.sendFinal([from], now);
  }

  /** Sends the last sequence behind its records. No client write may be acknowledged afterwards. */
  sendFinal(to: readonly Member[], now: Instant): void {
    this.#sender.flush(now);
    const { id: shard, epoch } = this.#shard;
    const { last } = this.#data;
    for (const member of to) {
      const round = this.#sender.progressOf(member)?.round;
      if (round) this.#outbox.send(member, { kind: "final", shard, epoch, round, last });
    }
  }

  /** Responds to a replica that reports its position. */
  receiveResume(from: Member, resume: Resume, now: Instant): void {
    const progress = this.#sender.progressOf(from);
    if (progress === undefined) {
      const isRetained = this.#earlyResumes.hold(from, resume, now, this.#settings().retryMs);
      if (!isRetained) this.#outbox.drop(from, resume, "not-a-copy");
      return;
    }
    if (resume.round === progress.round && progress.tables !== undefined) {
      progress.recordContact(now, false);
      progress.tables.probe(this.#sender.contextOf(progress, now));
      return;
    }
    if (resume.round < progress.round || this.#sender.hasResponded(progress, resume, now)) {
      this.#outbox.drop(from, resume, "stale-round");
      return;
    }
    // An epoch's first ack takes two round trips, which need not fit into one timeout.
    // ⚑ first-report-is-progress
    const isFirstReport = progress.round === 0;
    progress.recordContact(now, isFirstReport);
    progress.round = resume.round;
    progress.confirmed = false;
    progress.tables = undefined;
    progress.respondedAt = now;
    // ⚑ lost-changes-are-named
    if (this.#requestLostChanges(progress, resume)) return;
    if (this.#sender.tryResume(progress, resume)) {
      this.#considerCandidate(progress);
      // Its first report may have gone to an earlier primary.
      if (resume.round === 1 || this.#data.last === this.#start) this.#endOutage(now);
    } else this.#startFullSync(progress, resume, now);
    this.#updateAcked();
  }

  /**
   * A replica restored from disk assumes an outage of the whole cluster until it receives a record,
   * and a shard that is only read produces none. A primary that assumes an outage itself is about
   * to log that.
   */
  #endOutage(now: Instant): void {
    if (this.#releasing !== undefined || this.#data.outageMs !== undefined) return;
    this.log([{ kind: "time", now: this.#data.clock.now(now) }], now);
  }

  /**
   * Asks a replica that was ahead of this promoted read replica or standby for the changes that
   * only it has. They may have been acknowledged, so they must not be discarded with its data.
   */
  #requestLostChanges(progress: ReplicaProgress, resume: Resume): boolean {
    if (progress.hasListedLost) return false;
    const common = lostChangesAfter(this.#shard, this.#data, resume);
    if (common === undefined) return false;
    const head = { shard: this.#shard.id, epoch: this.#shard.epoch, round: progress.round };
    this.#outbox.send(progress.member, { kind: "name-lost", ...head, common });
    return true;
  }

  /** Logs the invalidations that only a returning replica had. */
  receiveLost(from: Member, message: LostChanges, now: Instant): void {
    const progress = this.#sender.progressOf(from);
    if (progress === undefined || message.round !== progress.round || progress.hasListedLost) {
      this.#outbox.drop(from, message, progress === undefined ? "not-a-copy" : "stale-round");
      return;
    }
    // After the release nothing may be logged; the next primary repeats the request.
    if (this.#released !== undefined) return;
    progress.recordContact(now, true);
    progress.hasListedLost = true;
    progress.respondedAt = distantPast;
    const records = neededInvalidations(this.#shard, this.#data, message);
    if (records.length > 0) this.#logAll(records, now);
    this.#outbox.record({ kind: "lost-keys-invalidated", by: from, records });
  }

  /** Receives the list of items that a replica already has, during a full resynchronization. */
  receiveRetained(from: Member, message: RetainedList, now: Instant): void {
    const progress = this.#sender.progressOf(from);
    if (progress?.retained === undefined || message.round !== progress.round) {
      this.#outbox.drop(from, message, progress === undefined ? "not-a-copy" : "stale-round");
      return;
    }
    progress.recordContact(now, true);
    progress.retained.add(message, now);
  }

  receivePartAck(from: Member, { round, sequence, received }: PartAck, now: Instant): void {
    const progress = this.#sender.progressOf(from);
    if (progress?.round !== round) return;
    const outgoing = progress.tables?.parts ?? progress.outgoing;
    // The last acknowledgements arrive when all parts have been sent.
    const isProgress =
      outgoing?.sequence === sequence
        ? outgoing.recordReceived(received)
        : sequence > progress.received;
    if (isProgress) progress.recordPartReceived(now);
    else progress.recordContact(now, false);
  }

  /** Responds to a rewinding replica. */
  receiveFetch(from: Member, fetch: RewindFetch, now: Instant): void {
    const progress = this.#sender.progressOf(from);
    if (progress?.state !== "rewinding" || fetch.round !== progress.round) {
      this.#outbox.drop(from, fetch, progress === undefined ? "not-a-copy" : "stale-round");
      return;
    }
    progress.confirmed = true;
    const context = this.#sender.contextOf(progress, now);
    if (fetch.names.length === 0) {
      sendRewindTables(progress, context, this.#settings().rewindBytesMax);
      progress.recordContact(now, true);
      return;
    }
    // During a handover this replica may need new invalidations: log them until the release.
    const invalidate = (records: readonly DataRecord[]) => this.#logAll(records, now);
    const isServed = serveFetch(fetch, {
      ...context,
      member: from,
      abandoned: progress.divergedLast,
      invalidate: this.#released === undefined ? invalidate : undefined,
    });
    progress.recordContact(now, isServed);
    if (!isServed) this.#outbox.drop(from, fetch, "released");
  }

  /** Call this when the journal has advanced, so that more can be acknowledged. */
  onJournalAdvanced(): void {
    this.#updateAcked();
  }

  /** Sends as much as flow control allows. */
  flush(now: Instant): void {
    // Fast path sets and journaled writes defer recomputing `acked` to the end of the turn.
    const isDeferred = this.#inSync.hasNoBackups || this.#data.store.durable.length > 0;
    if (this.#acked < this.#data.last && isDeferred) this.#updateAcked();
    this.#sender.flush(now);
    const notes = this.#notes?.take(this.#settings(), now);
    if (notes !== undefined) this.#outbox.sendNotes(notes);
  }

  replicaStatuses(): readonly ReplicaProgressStatus[] {
    return this.#sender.all().map((progress) => {
      const { member, acked, state, inFlightBytes, itemsScanned, bytesScanned } = progress;
      const inSync = hasMember(this.#inSync.committed, member);
      const scan = { itemsScanned, bytesScanned, awaitsJournal: !progress.isJournalReady };
      return { member, acked, inSync, state, inFlightBytes, ...scan };
    });
  }

  /** Why an ack must be ignored; undefined if it is valid. */
  #rejectionOf(ack: Ack, progress: ReplicaProgress | undefined): string | undefined {
    if (progress === undefined) return "not-a-copy";
    if (ack.round !== progress.round || !progress.isStreaming) return "stale-round";
    const beyond = ack.sequence > this.#data.last || ack.staged > this.#data.last;
    return beyond ? "ack-beyond-last" : undefined;
  }

  #logAll(records: readonly DataRecord[], now: Instant): Sequence {
    assertNotReleased(this.#released, "a record");
    const before = this.#data.last;
    for (const record of records) this.#logAt(record, nextSequence(this.#data.last), now);
    this.#onLogged(before, now);
    // With backups, `acked` advances only when an ack arrives.
    if (this.#inSync.hasNoBackups) this.#updateAcked();
    return this.#data.last;
  }

  #onLogged(before: Sequence, now: Instant): void {
    for (const progress of this.#sender.all()) {
      if (progress.acked >= before) progress.recordBehind(now);
    }
  }

  #logAt(record: DataRecord, sequence: Sequence, now: Instant): void {
    this.#data.apply({ sequence, time: this.#data.clock.now(now), record });
  }

  /**
   * Starts a full resynchronization once the replica is in no set that could promote it (PROTOCOL
   * §6.5).
   */
  #startFullSync(progress: ReplicaProgress, { cursor, last }: Resume, now: Instant): void {
    this.#inSync.dropCandidate(progress.member);
    if (!this.#inSync.mayBePromoted(progress.member)) {
      this.#sender.beginFullSync(progress, cursor === scanEnd && last > noSequence, now);
      return;
    }
    progress.state = "waiting-for-removal";
    this.#maintainInSync(now);
  }

  #considerCandidate(progress: ReplicaProgress): void {
    if (this.#releasing !== undefined || progress.state !== "streaming") return;
    // ⚑ follower-only-follows
    if (progress.isFollower) return;
    if (!progress.complete || this.#inSync.requiresAck(progress.member)) return;
    if (!progress.isJournalReady || !this.#keepsUp(progress)) return;
    // ⚑ sealing-backup-does-not-rejoin
    if (this.sealing.has(progress.member)) return;
    const at = this.#data.log.indexAfter(progress.acked);
    if (at === undefined || this.#data.log.end - at > candidateLagMax) return;
    this.#inSync.addCandidate(progress.member, this.#data.last);
  }

  /** On a slow link, even a few records take seconds, so a dropped replica is judged by time. */
  #keepsUp(progress: ReplicaProgress): boolean {
    const goal = this.#droppedAsSlow.get(progress);
    if (goal === undefined) return true;
    if (progress.acked < goal.last) return false;
    const { last } = this.#data;
    const keepsUp = progress.acked >= last || this.#tickedAt - goal.at < slowLagMs;
    if (keepsUp) this.#droppedAsSlow.delete(progress);
    else this.#droppedAsSlow.set(progress, { last, at: this.#tickedAt });
    return keepsUp;
  }

  #maintainInSync(now: Instant): void {
    this.#maintainedAt = now;
    if (this.#released !== undefined) return;
    const { inSyncTimeoutMs } = this.#settings();
    // Dropping a backup cannot help while replies wait for this disk too. On shared storage, the
    // proposal would also block the Raft leader, and with it all leases.
    // ⚑ stalled-primary-keeps-backups
    const isStalled = this.#journalWaitMs(now) > inSyncTimeoutMs / 2;
    const expected = isStalled ? noSequence : this.#data.last;
    const proposal = this.#inSync.propose(now, {
      ackedBy: this.#ackedBy,
      isLagging: (member) => {
        const progress = this.#sender.progressOf(member);
        if (progress === undefined || progress.state === "waiting-for-removal") return true;
        return this.#isLagging(progress, expected, now);
      },
      mayAdd: this.#releasing === undefined,
    });
    this.#updateAcked();
    if (proposal === undefined) return;
    this.#outbox.propose(proposal);
    for (const member of this.#inSync.committed) {
      if (hasMember(proposal.inSync, member)) continue;
      this.#outbox.record({ kind: "lagging", member, acked: this.#ackedBy(member) });
    }
  }

  /** Whether a replica has taken too long to respond, or to acknowledge `expected`. */
  #isLagging(progress: ReplicaProgress, expected: Sequence, now: Instant): boolean {
    const timeout = this.#settings().inSyncTimeoutMs;
    const { lagMs, oldestUnacked } = this.lag;
    if (progress.isOverdue(expected, timeout, now)) {
      // Its records or acks may be queued behind those of other shards.
      // ⚑ congestion-is-not-silence
      const hasRecentTraffic = this.#contacts.hasRecentTraffic(progress.member.node, timeout);
      // A candidate cannot be promoted yet, so writes should not wait longer for it.
      if (!hasRecentTraffic || this.#inSync.isCandidate(progress.member)) return true;
      if (progress.reportsSlowJournal(timeout / 2, now)) return true;
      // The longer wait is worth its cost only if the primary would hold the last replica.
      // ⚑ congestion-extends-only-the-last-backup
      if (this.#hasTimelyBackup(expected, timeout, now)) return true;
      progress.hasExtension = true;
    } else if (lagMs < timeout) progress.hasExtension = false;
    if (!progress.hasExtension) return false;
    const limit = Math.max(timeout, congestedTimeoutMs);
    // Occasional acks must not renew the extension while the queue keeps growing.
    // ⚑ congestion-has-a-deadline
    const isTooSlow = lagMs > limit && progress.acked < Math.min(expected, oldestUnacked);
    if (isTooSlow) this.#droppedAsSlow.set(progress, { last: this.#data.last, at: now });
    return isTooSlow || progress.isOverdue(expected, limit, now);
  }

  #hasTimelyBackup(expected: Sequence, timeout: Duration, now: Instant): boolean {
    return this.#inSync.staying.some((member) => {
      const progress = this.#sender.progressOf(member);
      if (progress?.state !== "streaming" || progress.hasExtension) return false;
      return !progress.isOverdue(expected, timeout, now);
    });
  }

  #journalWaitMs(now: Instant): Duration {
    const { journal, last } = this.#data;
    const at = journal.safeThrough(last);
    if (at === last) this.#journalWait = undefined;
    else if (at !== this.#journalWait?.at) this.#journalWait = { at, since: now };
    return now - (this.#journalWait?.since ?? now);
  }

  /** A replica's acked sequence, which counts only once it includes this epoch's EPOCH record. */
  readonly #ackedBy = (member: Member): Sequence => {
    const progress = this.#sender.progressOf(member);
    if (progress === undefined || !progress.complete) return noSequence;
    return progress.acked >= this.#start ? progress.acked : noSequence;
  };

  /** Recomputes `acked`, and completes a release that no longer waits for anything. */
  #updateAcked(): void {
    // ⚑ primary-awaits-its-journal
    const own = this.#data.journal.safeThrough(this.#data.last);
    // ⚑ primary-awaits-the-keeper
    const noted = Math.min(own, this.#notes?.acked ?? own) as Sequence;
    const acked = this.#inSync.ackedByAll(noted, this.#ackedBy);
    if (acked > this.#acked) {
      assertNotReleased(this.#released, "an acknowledgement");
      this.#acked = acked;
      this.#data.recordAcked(acked);
    }
    if (this.#releasing === undefined || this.#released !== undefined) return;
    // ⚑ release-when-all-have-it
    if (this.#acked < this.#data.last || this.#inSync.hasProposal) return;
    this.#released = {
      operation: this.#releasing,
      shard: this.#shard.id,
      epoch: this.#shard.epoch,
      lastSequence: this.#data.last,
    };
    this.#outbox.release(this.#released);
  }

  #logTime(now: Instant): void {
    if (now - this.#timeLoggedAt < timeRecordMs) return;
    const time = this.#data.clock.now(now);
    if (!this.#data.store.isExpiryDue(time)) return;
    this.#timeLoggedAt = now;
    this.log([{ kind: "time", now: time }], now);
  }

  /** Excludes the primary's own pauses from its replicas' timeouts. */
  #discountOwnPause(now: Instant): void {
    const gap = now - this.#tickedAt - pauseMsMin;
    this.#tickedAt = now;
    if (gap <= 0) return;
    for (const progress of this.#sender.all()) progress.discountPause(gap);
    this.#notes?.postponeTimeout(now);
  }
}
