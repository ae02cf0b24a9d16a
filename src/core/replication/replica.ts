// The replication state machine of one shard on one node. It acts as primary or backup according to
// the shard map. Pure and synchronous.
//
// The primary turns each write into a numbered record, applies it, and streams it to the backups,
// which apply the same records in the same order. No vote is needed, since the Raft log names one
// primary per epoch, and replicas reject the records of earlier epochs. An asynchronous write is
// acknowledged at once. A delete or synchronous write waits for every member of the in-sync set,
// so any member can take over without losing it. A slow backup leaves that set through the Raft
// log, and rejoins it once it has caught up.

import { assert } from "../../base/assert.js";
import type { Instant } from "../../base/time.js";
import type { DataRecord } from "../../model/data-record.js";
import type { FastPathItem } from "../../model/fast-path-item.js";
import type { Epoch, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import {
  allReplicasOf,
  followersOf,
  hasMember,
  type Member,
  type Merge,
  type Shard,
  sameMember,
} from "../../model/shard-map.js";
import type { ShardStore, StoreHistory } from "../../model/shard-store.js";
import { Backup, type RoundCounter } from "./backup.js";
import { type CatchUpPace, CatchUpPacer } from "./catch-up-pacer.js";
import { cloneMessage } from "./codec.js";
import { Contacts } from "./contacts.js";
import { Fence } from "./fencing.js";
import { isLost, lastCommonWithReader, lostRanges } from "./lineage.js";
import { LogMemory } from "./log-memory.js";
import type { Append, ReplicationMessage } from "./message.js";
import { Outbox } from "./outbox.js";
import { Primary, type SimulatedAge } from "./primary.js";
import type {
  Release,
  ReplicaPosition,
  ReplicaReady,
  ReplicaRole,
  ReplicaStatus,
  Send,
} from "./ready.js";
import { ReplicaData } from "./replica-data.js";
import type { ReplicaJournal } from "./replica-journal.js";
import type { RecordWindow } from "./replication-log.js";
import {
  type RestoredReplica,
  restoreInto,
  type SealedParts,
  serializeReplica,
} from "./sealed-replica.js";
import { type ReplicationSettings, type ResolvedSettings, resolveSettings } from "./settings.js";
import { type NamespaceOfShard, Takeover } from "./standby/takeover.js";
import type { Pass, PassOptions } from "./verify/pass.js";

export type { ReplicationSettings } from "./settings.js";

export type MergedReplica = {
  readonly merge: Merge;
  readonly parts: readonly Replica[];
  readonly time: ShardTime;
  readonly now: Instant;
};

export type ReplicaOptions = {
  readonly shard: ShardId;
  readonly self: Member;
  /** Initially empty, and modified only by this replica. */
  readonly store: ShardStore;
  readonly settings: ReplicationSettings;
  readonly send: Send;
  /** After a split: the replica of the old shard. `store` already has its part. */
  readonly origin?: Replica | undefined;
  /** After a merge: the shard's time now. `store` already has the contents of the parts. */
  readonly merged?: MergedReplica | undefined;
  /** The replica as restored from the shutdown checkpoint; the store has its items. */
  readonly restored?: { readonly replica: RestoredReplica; readonly now: Instant } | undefined;
  /** After a recovery: the shard's time now. `store` already has the durable items. */
  readonly recovered?: Omit<MergedReplica, "merge" | "parts"> | undefined;
  /** Default: nothing is journaled. */
  readonly journal?: ReplicaJournal;
  /** Shared with the process's earlier replicas of the shard, whose messages may still arrive. */
  readonly rounds?: RoundCounter | undefined;
  /** Shared by all replicas of a process; without it, catch-up has no speed limit. */
  readonly pacer?: CatchUpPacer;
  /** Shared by all replicas of a process; without it, every replica gets heartbeats of its own. */
  readonly contacts?: Contacts;
  /** Shared by all replicas of a process; without it, the log may use a whole node's limit. */
  readonly logMemory?: LogMemory;
  /** The region of a member's node. Default: unknown, so that no replica relays records. */
  readonly regionOf?: (member: Member) => string | undefined;
  readonly simulatedAge?: SimulatedAge | undefined;
};

type Backups = Readonly<
  Pick<Primary, "lag" | "replicated" | "dropSlowest" | "replicaChanges" | "pass" | "requestRebuild">
>;

const unlimited: CatchUpPace = {
  first: Number.MAX_SAFE_INTEGER,
  max: Number.MAX_SAFE_INTEGER,
  min: Number.MAX_SAFE_INTEGER,
};

export class Replica {
  readonly #shardId: ShardId;
  readonly #self: Member;
  readonly #data: ReplicaData;
  readonly #fence = new Fence();
  readonly #outbox: Outbox;
  readonly #rounds: RoundCounter;
  readonly #pacer: CatchUpPacer;
  readonly #contacts: Contacts;
  readonly #regionOf: (member: Member) => string | undefined;
  readonly #simulatedAge: SimulatedAge | undefined;
  #settings: ResolvedSettings;
  #shard: Shard | undefined;
  #role: ReplicaRole = "none";
  #primary: Primary | undefined;
  #backup: Backup | undefined;
  #takeover: Takeover | undefined;
  #now: Instant | undefined;

  constructor(options: ReplicaOptions) {
    this.#shardId = options.shard;
    this.#self = options.self;
    this.#outbox = new Outbox(options.send);
    this.#settings = resolveSettings(options.settings);
    this.#rounds = options.rounds ?? { round: 0 };
    this.#pacer = options.pacer ?? new CatchUpPacer(unlimited);
    this.#contacts = options.contacts ?? new Contacts();
    this.#regionOf = options.regionOf ?? (() => undefined);
    this.#simulatedAge = options.simulatedAge;
    const memory = options.logMemory ?? new LogMemory();
    const log = { recordsMax: this.#settings.logRecordsMax, memory };
    this.#data = new ReplicaData(options.self, options.store, log, options.journal);
    if (options.origin !== undefined) this.#data.inherit(options.origin.#data);
    const { merged, restored, recovered } = options;
    this.#data.isRecovered = recovered !== undefined;
    if (recovered !== undefined) this.#data.clock.beginAt(recovered.time, recovered.now);
    if (merged !== undefined) this.#data.beginMerged(merged.merge, merged);
    for (const part of merged?.parts ?? []) this.#data.inheritRestore(part.#data);
    if (restored !== undefined) restoreInto(this.#data, restored.replica, restored.now);
  }

  /**
   * Freezes this replica permanently, so that it can be checkpointed: it applies, sends and
   * acknowledges nothing any more, and is not configured again. Returns its parts; undefined if
   * there is nothing usable to checkpoint.
   */
  seal(now: Instant): SealedParts | undefined {
    const parts = this.serialize(now);
    this.#data.finalEpoch = this.#backup?.hasFinalSequence ? this.epoch() : undefined;
    this.#role = "none";
    this.#primary = undefined;
    this.#backup = undefined;
    this.#outbox.abandon();
    return parts;
  }

  /** The parts of a complete replica. It must not change until they have been consumed. */
  serialize(now: Instant): SealedParts | undefined {
    // A rewinding replica has its old state until the switch, and may be promoted with it.
    const isComplete = this.#role !== "none" && this.#data.complete;
    return isComplete ? serializeReplica(this.#shardId, this.#data, now) : undefined;
  }

  /**
   * Asks the primary for proof that a checkpoint of this in-sync backup lacks no write. Repeat it
   * until it returns false, when there is no proof to wait for.
   */
  requestFinalSequence(): boolean {
    const [backup, shard] = [this.#backup, this.#shard];
    if (backup?.hasFinalSequence !== false || shard?.primary === undefined) return false;
    if (!hasMember(shard.inSync, this.#self)) return false;
    backup.announceSeal();
    return true;
  }

  /** At a primary: gives all backups that proof. Call this only in the same turn as the seal. */
  sendFinalSequence(now: Instant): void {
    this.#primary?.sendFinal(this.#shard?.inSync ?? [], now);
  }

  /** Whether this primary must acknowledge no write, because a backup holds that proof. */
  get pausesWrites(): boolean {
    return this.#primary?.sealing.pausesWrites === true;
  }

  /** See {@link ReplicaData.finalEpoch}. */
  get finalEpoch(): Epoch | undefined {
    return this.#data.finalEpoch;
  }

  /** Call this with the shard's record after every change, in log order. */
  configure(shard: Shard, now: Instant): void {
    assert(shard.id === this.#shardId, () => `shard ${shard.id} configured as ${this.#shardId}`);
    const previous = this.#shard;
    if (previous !== undefined && shard.configVersion < previous.configVersion) return;
    this.#now = now;
    this.#shard = shard;
    this.#role = roleOf(shard, this.#self);
    const isScanning = !this.#data.complete && this.#data.last > noSequence;
    // A split frees pages without an item, but the rest of the scan may still bring that item.
    // ⚑ split-restarts-the-scan
    if (isScanning && previous?.slots.hi !== shard.slots.hi) this.#data.clear();
    if (shard.epoch !== this.#fence.epoch) this.#beginEpoch(shard, now);
    else this.#reconfigure(shard, now);
    if (this.#takeover?.since !== shard.standby?.since) this.#takeover = undefined;
    for (const { from, message } of this.#fence.release()) this.receive(from, message, now);
  }

  /** Set at a standby that was asked to take over. The replica receives nothing meanwhile. */
  get takeover(): Takeover | undefined {
    return this.#takeover;
  }

  /** At the shard's standby: freezes the replica until a log entry promotes or ends the standby. */
  beginTakeover(since: number, namespaces: Iterable<NamespaceOfShard>): Takeover {
    const isIntact = this.#backup?.awaitsRepair !== true;
    this.#takeover ??= new Takeover(since, this.#data, namespaces, isIntact);
    return this.#takeover;
  }

  /** At a primary: the keeper of this standby has the notes up to `last`. */
  receiveNotesAck(since: number, last: Sequence, now: Instant): void {
    this.#now = now;
    this.#primary?.receiveNotesAck(since, last);
  }

  /** Whether `log` is allowed: primary, and no release begun. */
  isPrimary(): boolean {
    return this.#primary !== undefined && !this.#primary.releasing;
  }

  /**
   * Assigns sequences to the records, applies them here and queues them for the replicas. Returns
   * the last sequence. Only while {@link isPrimary}.
   */
  log(records: readonly DataRecord[], now: Instant): Sequence {
    assert(this.#primary !== undefined, () => `log in shard ${this.#shardId} as ${this.#role}`);
    this.#now = now;
    return this.#primary.log(records, now);
  }

  /** Logs a plain set whose sequence and time are already assigned. */
  logPlain(item: FastPathItem, now: Instant): void {
    assert(this.#primary !== undefined, "a plain set is logged by the primary");
    this.#now = now;
    this.#primary.logPlain(item, now);
  }

  /**
   * Handles a peer's message without retaining its bytes. Never throws: an invalid one is dropped
   * and reported.
   */
  receive(from: Member, message: ReplicationMessage, now: Instant): void {
    this.#now = now;
    if (message.shard !== this.#shardId) {
      this.#outbox.drop(from, message, "other-shard");
      return;
    }
    // Any change, such as a resynchronization, would outdate what the standby has proposed.
    // ⚑ takeover-freezes-the-replica
    if (this.#takeover !== undefined) {
      this.#outbox.drop(from, message, "taking-over");
      return;
    }
    switch (this.#fence.evaluate(message.epoch)) {
      case "lower":
        this.#outbox.drop(from, message, "stale-epoch");
        return;
      case "higher":
        if (this.#fence.hold(from, cloneMessage(message))) return;
        this.#outbox.drop(from, message, "held-too-many");
        return;
      default:
        this.#dispatch(from, message, now);
        return;
    }
  }

  /**
   * Processes expired deadlines and logs a due TIME record. Call this every 25 ms, or 100 when
   * idle.
   */
  tick(now: Instant): void {
    this.#now = now;
    this.#primary?.tick(now);
    this.#backup?.tick(now);
    // Every later primary has the sweepable records, so no rewind goes back past them.
    this.#data.log.setTrimPoint(this.#primary?.trimPoint ?? this.#data.sweepable);
  }

  /** See {@link Primary.recordIdle}. */
  recordIdle(now: Instant): void {
    this.#primary?.recordIdle(now);
  }

  /** Frees the log's memory when the replica is dropped. */
  close(): void {
    this.#data.log.close();
  }

  /** Frees expired and invalidated items, checking about `max`; returns how many it freed. */
  sweep(max: number): number {
    if (this.#role === "none") return 0;
    // ⚑ only-primary-expires
    return this.#data.sweep(max);
  }

  /** Begins a handover: logging stops, and the release is complete once everything is acked. */
  beginRelease(operation: number, now: Instant): void {
    this.#now = now;
    this.#primary?.beginRelease(operation);
  }

  /**
   * Proposes to remove this replica from the in-sync set, and does not add it again for a while.
   */
  shrink(member: Member, now: Instant): void {
    this.#now = now;
    this.#primary?.shrink(member, now);
  }

  /** Whether there are pending effects or unsent data. */
  get isBusy(): boolean {
    if (!this.#outbox.isEmpty || this.#backup?.hasPendingAck === true) return true;
    return this.#primary?.isFeeding === true;
  }

  /** Whether nothing is in progress here, so that ticks may come less often. */
  get isIdle(): boolean {
    if (this.#primary !== undefined) return this.#primary.isIdle;
    return this.#backup === undefined || this.#backup.isIdle;
  }

  /** Like {@link isIdle}, but the latest records may still await their acknowledgements. */
  get isSteady(): boolean {
    if (this.#primary !== undefined) return this.#primary.isSteady;
    return this.#backup === undefined || this.#backup.activity === "following";
  }

  /** At a backup: whether callers may wait for what it will acknowledge next. */
  get isAckAwaited(): boolean {
    return this.#backup?.isAckAwaited === true;
  }

  /**
   * Lets the frame acknowledgement cover an append that this backup has just received. Returns
   * false if its own ack would differ or go elsewhere, so that the append must be listed as an
   * exception.
   */
  coalesceAck(from: Member, append: Append): boolean {
    const isFromPrimary =
      append.epoch === this.#fence.epoch && sameMember(this.#shard?.primary, from);
    // ⚑ response-stands-for-an-ack
    return isFromPrimary && this.#backup?.coalesceAck(append) === true;
  }

  /** Whether an export is following the records. A new epoch would restart it. */
  get isObserved(): boolean {
    return this.#data.observers.length > 0;
  }

  /** Subscribes to applied records. Returns a function that unsubscribes. */
  observe(observer: ReplicaData["observers"][number]): () => void {
    const data = this.#data;
    data.observers = [...data.observers, observer];
    return () => {
      data.observers = data.observers.filter((one) => one !== observer);
    };
  }

  /** Call this when the journal has become ready, or has synced something. */
  onJournalAdvanced(now: Instant): void {
    this.#primary?.onJournalAdvanced();
    this.#backup?.onJournalAdvanced(now);
  }

  /** Sends pending messages, and returns any other work that is due. */
  ready(): ReplicaReady | undefined {
    this.#data.journal.flush();
    if (this.#now !== undefined) this.#primary?.flush(this.#now);
    this.#backup?.flush();
    return this.#outbox.drain();
  }

  role(): ReplicaRole {
    return this.#role;
  }

  /** The epoch of the last shard record; everything lower is refused. */
  epoch(): Epoch {
    return this.#fence.epoch;
  }

  /** The last applied sequence. */
  last(): Sequence {
    return this.#data.last;
  }

  /**
   * The highest sequence known to be acked by all required members. At a primary it starts below
   * its epoch: inherited records are un-acked until all have acked its EPOCH record.
   */
  acked(): Sequence {
    return this.#primary?.acked ?? this.#data.sweepable;
  }

  /**
   * Call this when a reply waits for records that were sent earlier. Replicas delay the
   * acknowledgement of asynchronous sets until their next tick.
   */
  requestAcks(): void {
    this.#primary?.requestAcks();
  }

  /** The progress of the other replicas; undefined unless this is the primary. */
  get backups(): Backups | undefined {
    return this.#primary;
  }

  /** Starts to compare the other replicas with this one, in place of any earlier pass. */
  beginPass(options: PassOptions): Pass {
    assert(this.#primary !== undefined, "a shard is verified by its primary");
    return this.#primary.beginPass(options);
  }

  /** The number of replicas that have this sequence, including this one. Primary only. */
  achieved(sequence: Sequence): number {
    return this.#primary?.achieved(sequence) ?? (this.#data.last >= sequence ? 1 : 0);
  }

  /** The size of the smallest in-sync set that may be committed, including this replica. */
  inSyncCount(): number {
    return this.#primary?.inSyncCount ?? this.#shard?.inSync.length ?? 0;
  }

  /** Whether a record is acknowledged when it is logged: no replica or journal must confirm it. */
  acksAtOnce(): boolean {
    return this.#primary?.acksAtOnce === true;
  }

  /** At a primary: every in-sync set that may be committed by now. */
  inSyncSets(): readonly (readonly Member[])[] {
    return this.#primary?.inSyncSets ?? [this.#shard?.inSync ?? []];
  }

  changeSettings(settings: ReplicationSettings): void {
    this.#settings = resolveSettings(settings);
  }

  /** See {@link ReplicaData.isPartial}. */
  get isPartial(): boolean {
    return this.#data.isPartial;
  }

  /** See {@link ReplicaData.beganStale}. */
  get beganStale(): boolean {
    return this.#data.beganStale;
  }

  /** See {@link ReplicaData.beganAsStandby}. */
  get beganAsStandby(): boolean {
    return this.#data.beganAsStandby;
  }

  /** The completed release of the current epoch: this primary must not serve (I13). */
  released(): Release | undefined {
    return this.#primary?.released;
  }

  /** Whether a release was begun at the current epoch, complete or not. */
  releasing(): boolean {
    return this.#primary?.releasing ?? false;
  }

  /** Whether the replica ran out of memory and is waiting to retry. */
  get isOutOfMemory(): boolean {
    return this.#backup?.isOutOfMemory === true;
  }

  /** See {@link Backup.shed}. */
  shed(now: Instant): boolean {
    return this.#backup?.shed(now) === true;
  }

  /** The replica's position, as a candidate for promotion. */
  position(): ReplicaPosition {
    return {
      epoch: this.#data.lineage.at(-1)?.epoch ?? (0 as Epoch),
      last: this.#data.last,
      staged: this.#backup?.isRewinding ?? false,
      complete: this.#data.complete,
    };
  }

  /** See {@link ReplicaData.outageMs}. */
  get outageMs(): number | undefined {
    return this.#data.outageMs;
  }

  /** Whether this replica's history lacks a record that some primary once acknowledged. */
  isLost(sequence: Sequence): boolean {
    return isLost(this.#data.lineage, sequence);
  }

  /** See {@link lostRanges}. */
  lostRanges(merge: Merge): StoreHistory["lost"] {
    return lostRanges(this.#data.lineage, merge);
  }

  /** The latest records, for change subscribers. */
  get records(): RecordWindow {
    return this.#data.log;
  }

  /** See {@link lastCommonWithReader}. */
  lastCommonWith(epoch: Epoch, sequence: Sequence): Sequence | undefined {
    return lastCommonWithReader(this.#data, epoch, sequence);
  }

  /** The current shard time, in whole milliseconds. */
  shardTime(now: Instant): ShardTime {
    return this.#data.clock.now(now);
  }

  status(): ReplicaStatus {
    return {
      shard: this.#shardId,
      role: this.#role,
      epoch: this.#fence.epoch,
      last: this.#data.last,
      acked: this.acked(),
      logRecords: this.#data.log.length,
      logBytes: this.#data.log.usedBytes,
      activity: this.#backup?.activity ?? "idle",
      replicas: this.#primary?.replicaStatuses() ?? [],
    };
  }

  #beginEpoch(shard: Shard, now: Instant): void {
    this.#fence.raise(shard.epoch);
    this.#outbox.abandon();
    this.#primary = undefined;
    this.#backup = undefined;
    const parts = {
      data: this.#data,
      outbox: this.#outbox,
      shard,
      settings: () => this.#settings,
      pacer: this.#pacer,
      contacts: this.#contacts,
      regionOf: this.#regionOf,
      simulatedAge: this.#simulatedAge,
      takeover: this.#takeover,
      now,
    };
    if (this.#role === "primary") this.#primary = new Primary(parts);
    else if (this.#role !== "none") this.#backup = new Backup({ ...parts, rounds: this.#rounds });
  }

  /** Applies a newer shard record of the current epoch. */
  #reconfigure(shard: Shard, now: Instant): void {
    if (this.#role === "primary") {
      assert(this.#primary !== undefined, () => `I6: epoch ${shard.epoch} has a second primary`);
      this.#primary.configure(shard, now);
      return;
    }
    this.#primary = undefined;
    if (this.#role === "none") this.#backup = undefined;
    else if (this.#backup !== undefined) this.#backup.configure(shard);
    else {
      this.#backup = new Backup({
        data: this.#data,
        outbox: this.#outbox,
        shard,
        rounds: this.#rounds,
        settings: () => this.#settings,
        now,
      });
    }
  }

  #dispatch(from: Member, message: ReplicationMessage, now: Instant): void {
    switch (message.kind) {
      case "ack":
        if (this.#primary === undefined) break;
        this.#primary.receiveAck(from, message, now);
        return;
      case "resume":
        if (this.#primary === undefined) break;
        this.#primary.receiveResume(from, message, now);
        return;
      case "sealing":
        if (this.#primary === undefined) break;
        this.#primary.receiveSealing(from, now);
        return;
      case "kept":
        if (this.#primary === undefined) break;
        this.#primary.receiveRetained(from, message, now);
        return;
      case "lost":
        if (this.#primary === undefined) break;
        this.#primary.receiveLost(from, message, now);
        return;
      case "part-ack":
        if (this.#primary === undefined) break;
        this.#primary.receivePartAck(from, message, now);
        return;
      case "check-result":
        if (this.#primary === undefined) break;
        this.#primary.pass?.receive(from, message, now);
        return;
      case "rewind-fetch":
        if (this.#primary === undefined) break;
        this.#primary.receiveFetch(from, message, now);
        return;
      default:
        if (this.#backup === undefined || !this.#maySend(from, message)) break;
        this.#backup.receive(message, now);
        return;
    }
    this.#outbox.drop(from, message, "wrong-role");
  }

  /**
   * Accepts messages from the primary. A read replica also accepts records relayed by another
   * replica.
   */
  #maySend(from: Member, { kind }: ReplicationMessage): boolean {
    if (sameMember(this.#shard?.primary, from)) return true;
    if (this.#role !== "follower" || kind !== "append" || this.#shard === undefined) return false;
    return hasMember(allReplicasOf(this.#shard), from);
  }
}

function roleOf(shard: Shard, self: Member): ReplicaRole {
  if (sameMember(shard.primary, self)) return "primary";
  if (hasMember(shard.backups, self)) return "backup";
  if (hasMember(shard.joining, self)) return "joining";
  return hasMember(followersOf(shard), self) ? "follower" : "none";
}
