// Sends each replica the records that it lacks, within its flow control window. When a replica
// reports its position, decides whether it continues, rolls back diverged records or resynchronizes
// in full.

import { after, type Instant } from "../base/time.js";
import type { Sequence } from "../model/ids.js";
import { noSequence } from "../model/sequence.js";
import {
  followersOf,
  hasMember,
  holdersOf,
  type Member,
  type Shard,
  sameMember,
} from "../model/shard-map.js";
import { walkEnd } from "../model/shard-store.js";
import { type CatchUpContext, sendChunks, sendTables } from "./catch-up.js";
import type { CatchUpPacer } from "./catch-up-pacer.js";
import type { Contacts } from "./contacts.js";
import { KeptItems } from "./kept-items.js";
import { lastCommon } from "./lineage.js";
import type { MessageHead, Resume, StreamRecords } from "./message.js";
import type { Outbox } from "./outbox.js";
import { CopyProgress } from "./progress.js";
import { OutgoingRecord } from "./record-parts.js";
import type { RecordRun } from "./replication-log.js";
import type { ResolvedSettings } from "./settings.js";
import type { ShardCopy } from "./shard-copy.js";

/** Records per append message: limits the time a replica spends on one. */
const recordsPerAppendMax = 1024;
const noRecords: StreamRecords = [];

/** Milliseconds without progress after which a replica that passes records on counts as lost. */
const relayMsMax = 1000;
/** Milliseconds for which its receiver then gets the stream from the primary itself. */
const directMs = 10_000;

/** Items sent to a new replica before the walk; finding them takes a fraction of a millisecond. */
const hottestMax = 4096;

export type FeederOptions = {
  readonly copy: ShardCopy;
  readonly outbox: Outbox;
  readonly settings: () => ResolvedSettings;
  readonly pacer: CatchUpPacer;
  readonly contacts: Contacts;
  /** The sequence that every message reports as acked. */
  readonly acked: () => Sequence;
  /** The region of a member's node; undefined = unknown. */
  readonly regionOf: (member: Member) => string | undefined;
};

/** Feeds the replicas of one epoch. */
export class Feeder {
  readonly #copy: ShardCopy;
  readonly #outbox: Outbox;
  readonly #settings: () => ResolvedSettings;
  readonly #pacer: CatchUpPacer;
  readonly #contacts: Contacts;
  readonly #acked: () => Sequence;
  readonly #regionOf: FeederOptions["regionOf"];
  /** The least position of replicas that have not reported yet but may be promoted. */
  readonly #inherited: Sequence;
  #copies: readonly CopyProgress[] = [];
  #shard: Shard;
  #isAckAwaited = false;

  constructor(shard: Shard, options: FeederOptions) {
    this.#shard = shard;
    this.#copy = options.copy;
    this.#inherited = options.copy.sweepable;
    this.#outbox = options.outbox;
    this.#settings = options.settings;
    this.#pacer = options.pacer;
    this.#contacts = options.contacts;
    this.#acked = options.acked;
    this.#regionOf = options.regionOf;
  }

  /** All replicas except the primary's. */
  all(): readonly CopyProgress[] {
    return this.#copies;
  }

  /**
   * Every replica has all records up to here that the log may still send it. A replica that the log
   * has left behind does not count: it gets all items again.
   */
  settled(): Sequence {
    const { log, sweepable } = this.#copy;
    let settled = sweepable;
    for (const { resumesFrom } of this.#copies) {
      if (resumesFrom >= log.floor && resumesFrom < settled) settled = resumesFrom;
    }
    return settled;
  }

  /** Whether a replica lacks something that it may be sent. */
  get isFeeding(): boolean {
    const { end } = this.#copy.log;
    for (const { fed, next, state } of this.#copies) {
      if (fed && (next < end || state === "walking")) return true;
    }
    return false;
  }

  /** Whether every replica has everything, and has said so. */
  get isLevel(): boolean {
    for (const progress of this.#copies) if (!this.#isLevel(progress)) return false;
    return true;
  }

  /** This process's progress; undefined if the shard's record names no such replica (I15). */
  progressOf(member: Member): CopyProgress | undefined {
    for (const progress of this.#copies) if (sameMember(progress.member, member)) return progress;
    return undefined;
  }

  /** Follows the record's lists. Returns the members that are no longer replicas. */
  configure(shard: Shard, now: Instant): readonly Member[] {
    this.#shard = shard;
    const before = this.#copies;
    this.#copies = holdersOf(shard)
      .filter((member) => !sameMember(member, this.#copy.self))
      .map((member) => this.progressOf(member) ?? new CopyProgress(member, this.#inherited, now));
    const followers = followersOf(shard);
    for (const copy of this.#copies) {
      copy.isFollower = hasMember(followers, copy.member);
      copy.isInPlace = copy.isFollower || hasMember(shard.inSync, copy.member);
    }
    return before
      .filter((copy) => copy.isFollower || !this.#copies.includes(copy))
      .map(({ member }) => member);
  }

  /** Whether a repeated resume needs no answer: the last one arrived, or was sent just now. */
  hasAnswered(progress: CopyProgress, resume: Resume, now: Instant): boolean {
    if (resume.round !== progress.round || progress.state === "waiting-for-removal") return false;
    const lately = now - (progress.answeredAt ?? now) < this.#settings().retryMs / 2;
    return progress.confirmed || lately;
  }

  /** Continues from the replica's position, by stream or by rewind. False = it needs everything. */
  goOn(progress: CopyProgress, resume: Resume): boolean {
    const copy = this.#copy;
    if (resume.full) return false;
    const common = lastCommon(copy, resume);
    // ⚑ split-is-no-common-past
    if (common === undefined || common < copy.splitAt) return false;
    const complete = resume.cursor === walkEnd;
    const diverged = common < resume.last;
    if (diverged && !complete) return false;
    const from = diverged && resume.staged > common ? resume.staged : common;
    const next = copy.log.indexAfter(from);
    if (next === undefined) return false;
    progress.streamFrom(from, next);
    progress.resumesFrom = common;
    progress.walkFrom(resume.cursor);
    if (diverged) {
      progress.state = "rewinding";
      progress.abandoned = resume.last;
      this.#outbox.send(progress.member, { kind: "diverged", ...this.#head(progress), common });
      return true;
    }
    progress.state = complete ? "streaming" : "walking";
    if (complete && common > progress.acked) progress.acked = common;
    return true;
  }

  /**
   * Sends everything: tables now, then the walk. The replica must be in no in-sync set.
   * @param hasItems the replica was complete once, and will name what it has
   */
  beginFull(progress: CopyProgress, hasItems: boolean, now: Instant): void {
    progress.state = "walking";
    progress.acked = noSequence;
    progress.walkFrom(0);
    progress.streamFrom(this.#copy.last, this.#copy.log.end);
    progress.resumesFrom = this.#copy.last;
    progress.noteAsked(now);
    const isCompared = hasItems && this.#copy.store.comparesItems;
    progress.kept = isCompared ? new KeptItems(now) : undefined;
    progress.hottest = isCompared ? [] : this.#copy.store.hottest(hottestMax);
    sendTables(progress, this.contextOf(progress, now), true);
  }

  /** Makes replicas acknowledge at once what they would acknowledge at their next tick. */
  askForAcks(): void {
    this.#isAckAwaited = true;
  }

  /** Sends everything that the replicas may be sent now. */
  pump(now: Instant): void {
    const isAckAwaited = this.#isAckAwaited;
    this.#isAckAwaited = false;
    for (const progress of this.#copies) {
      if (!progress.fed) continue;
      this.#sendRecords(progress, now);
      const asks = isAckAwaited && progress.acked < this.#copy.last;
      if (asks) this.#sendAppend(progress, now);
      if (progress.state === "walking" && progress.next === this.#copy.log.end) {
        sendChunks(progress, this.contextOf(progress, now));
      }
    }
  }

  /**
   * Sends a heartbeat to replicas that were sent nothing for a while, unless their node's heartbeat
   * covers them.
   */
  beat(now: Instant): void {
    const { heartbeatMs } = this.#settings();
    for (const progress of this.#copies) {
      this.#replaceRelay(progress, now);
      const { member, sentAt } = progress;
      if (now - sentAt < heartbeatMs) continue;
      if (progress.fed && progress.outgoing !== undefined && !progress.awaitsRelay) {
        this.#sendPart(progress, progress.outgoing.take(0), now);
      }
      if (this.#isLevel(progress) && progress.ackedSent === this.#acked()) {
        if (this.#contacts.mayRest(member, sentAt, now, heartbeatMs)) continue;
        // What its process has owed to others, it has owed to this shard, too.
        const silentSince = this.#contacts.silentSince(member);
        if (silentSince !== undefined) progress.noteAsked(silentSince);
      }
      this.#sendAppend(progress, now);
    }
  }

  contextOf(progress: CopyProgress, now: Instant): CatchUpContext {
    return {
      copy: this.#copy,
      outbox: this.#outbox,
      head: this.#head(progress),
      time: this.#copy.clock.now(now),
      now,
      chunkBytes: this.#settings().chunkBytes,
      pacer: this.#pacer,
    };
  }

  #isLevel({ isInPlace, state, acked, next, awaitsRelay }: CopyProgress): boolean {
    const { last, log } = this.#copy;
    const hasAll = state === "streaming" && acked === last && next === log.end;
    return isInPlace && hasAll && !awaitsRelay;
  }

  #sendRecords(progress: CopyProgress, now: Instant): void {
    const { log } = this.#copy;
    if (progress.next === log.end) return;
    const relay = this.#relayOf(progress, now);
    // What is sent directly would overtake what is on its way through another replica.
    if (relay === undefined && progress.awaitsRelay) return;
    while (progress.next < log.end) {
      if (this.#hasLargeRecord(progress)) {
        if (this.#sendParts(progress, now)) this.#sendRecords(progress, now);
        return;
      }
      const previous = progress.sent;
      const records = this.#takeRecords(progress);
      if (records !== undefined && relay !== undefined)
        this.#sendBy(relay, progress, previous, now);
      else if (records !== undefined) this.#sendAppend(progress, now, records, previous);
      else {
        // Nothing is in flight, so there is room; then the log no longer has the next record. The
        // replica must report its position again.
        if (progress.inFlightBytes === 0) progress.state = "probing";
        return;
      }
    }
  }

  #hasLargeRecord(progress: CopyProgress): boolean {
    const { log } = this.#copy;
    if (progress.outgoing !== undefined) return true;
    if (log.lengthAt(progress.next) <= this.#settings().wholeRecordBytesMax) return false;
    const entry = log.at(progress.next);
    progress.outgoing = entry && new OutgoingRecord(entry);
    return entry !== undefined;
  }

  /** Sends as many parts as the window allows. Returns whether the last one has left. */
  #sendParts(progress: CopyProgress, now: Instant): boolean {
    const { outgoing } = progress;
    if (outgoing === undefined || progress.awaitsRelay) return false;
    const { inFlightBytesMax, chunkBytes } = this.#settings();
    // What follows must not overtake the parts through a relay.
    progress.directUntil = after(now, directMs);
    while (!outgoing.isSent && outgoing.inFlightBytes < inFlightBytesMax) {
      this.#sendPart(progress, outgoing.take(chunkBytes), now);
    }
    if (!outgoing.isSent) return false;
    progress.outgoing = undefined;
    progress.noteSent({ last: outgoing.sequence, bytes: outgoing.inFlightBytes, length: 1 });
    return true;
  }

  #sendPart(progress: CopyProgress, part: ReturnType<OutgoingRecord["take"]>, now: Instant): void {
    progress.noteAsked(now);
    const position = { previous: progress.sent, time: this.#copy.clock.now(now) };
    const head = { kind: "record-part", ...this.#head(progress) } as const;
    this.#outbox.send(progress.member, { ...head, ...position, ...part });
  }

  /**
   * Another replica in a follower's region that was sent everything just now. It passes the records
   * on, so that they cross regions only once.
   */
  #relayOf(progress: CopyProgress, now: Instant): CopyProgress | undefined {
    if (!progress.isFollower || progress.state !== "streaming") return undefined;
    if (now < progress.directUntil) return undefined;
    const region = this.#regionOf(progress.member);
    if (region === undefined || region === this.#regionOf(this.#copy.self)) return undefined;
    // ⚑ once-across-the-ocean
    return this.#copies.find((other) => {
      if (other === progress || other.state !== "streaming" || other.awaitsRelay) return false;
      return other.next === this.#copy.log.end && this.#regionOf(other.member) === region;
    });
  }

  /** Lets `relay` pass the records on that were taken for a replica. */
  #sendBy(relay: CopyProgress, progress: CopyProgress, previous: Sequence, now: Instant): void {
    progress.noteAsked(now);
    progress.relayed = progress.sent;
    this.#outbox.send(relay.member, {
      kind: "relay",
      ...this.#head(relay),
      to: progress.member,
      toRound: progress.round,
      previous,
      last: progress.sent,
      acked: this.#acked(),
      time: this.#copy.clock.now(now),
    });
  }

  /** If a relay fails to deliver, the replica is told what it lacks, and requests it. */
  #replaceRelay(progress: CopyProgress, now: Instant): void {
    if (!progress.awaitsRelay || !progress.overdue(this.#copy.last, relayMsMax, now)) return;
    progress.directUntil = after(now, directMs);
    // ⚑ lost-relay-is-replaced
    progress.relayed = noSequence;
    this.#sendAppend(progress, now);
  }

  /** The next records for one message, as many as the replica's window allows. */
  #takeRecords(progress: CopyProgress): RecordRun | undefined {
    const room = this.#settings().inFlightBytesMax - progress.inFlightBytes;
    if (room <= 0 && progress.inFlightBytes > 0) return undefined;
    const run = this.#copy.log.runFrom(progress.next, recordsPerAppendMax, room);
    if (run !== undefined) progress.noteSent(run);
    return run;
  }

  /** Without records, it is a heartbeat. */
  #sendAppend(
    progress: CopyProgress,
    now: Instant,
    records: StreamRecords = noRecords,
    previous?: Sequence,
  ): void {
    progress.noteAsked(now);
    this.#contacts.asked(progress.member, now);
    progress.ackedSent = this.#acked();
    // A replica that waits for its relay lacks nothing yet.
    const sent = progress.awaitsRelay ? progress.received : progress.sent;
    this.#outbox.send(progress.member, {
      kind: "append",
      shard: this.#shard.id,
      epoch: this.#shard.epoch,
      round: progress.fed ? progress.round : 0,
      previous: previous ?? (progress.fed ? sent : this.#copy.last),
      records,
      walked: progress.walkSent,
      acked: this.#acked(),
      time: this.#copy.clock.now(now),
    });
  }

  #head(progress: CopyProgress): MessageHead {
    return { shard: this.#shard.id, epoch: this.#shard.epoch, round: progress.round };
  }
}
