// The data of one replica: store, replication log, epoch history and position. Only this file
// applies records to the store, so nothing else can change an item.

import { assert } from "../../base/assert.js";
import type { Instant } from "../../base/time.js";
import type { DataRecord } from "../../model/data-record.js";
import type { Epoch, Sequence, ShardTime } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import { type Member, type Merge, type Shard, standbyPromotionOf } from "../../model/shard-map.js";
import { type ShardStore, scanEnd } from "../../model/shard-store.js";
import { type Lineage, lineageAt, lineageWith } from "./lineage.js";
import type { StreamRecord } from "./message.js";
import { noJournal, type ReplicaJournal } from "./replica-journal.js";
import { type LogOptions, ReplicationLog } from "./replication-log.js";
import { ShardClock } from "./shard-clock.js";

/** The latest records that a new shard keeps for change subscribers. */
const inheritedRecordsMax = 1024;

/** A replica of a shard. `cursor` equals `scanEnd` when it is complete. */
export class ReplicaData {
  readonly self: Member;
  readonly store: ShardStore;
  readonly log: ReplicationLog;
  readonly clock = new ShardClock();
  readonly journal: ReplicaJournal;
  /** Observers receive each applied record, and must not retain its bytes. */
  observers: readonly ((entry: StreamRecord) => void)[] = [];
  lineage: Lineage = [];
  last: Sequence = noSequence;
  cursor = 0;
  /** The rewind limit: below this sequence the log does not list every changed key. */
  namesFrom: Sequence = noSequence;
  /** The highest sequence known to be on all promotable replicas. It never decreases. */
  sweepable: Sequence = noSequence;
  /**
   * The last SPLIT record. Earlier records include another shard's keys, so no replica may resume
   * from before it ⚑.
   */
  splitAt: Sequence = noSequence;
  /** The epochs in which this process, or the one whose checkpoint it restored, was primary. */
  readonly led = new Set<Epoch>();
  /**
   * How long the shard was unserved before this process started; undefined once records show that a
   * primary has handled the outage, or that there was none.
   */
  outageMs: number | undefined;
  /** After a restart: an epoch whose primary has acknowledged no write that this replica lacks. */
  finalEpoch: Epoch | undefined;
  /**
   * Whether the current epoch began with items that may predate acknowledged writes: on a promoted
   * read replica, or on a primary that missed the epoch of such a promotion.
   */
  beganStale = false;
  /** Like {@link beganStale}, after the promotion of a standby. Its notes then name those items. */
  beganAsStandby = false;
  /**
   * Whether it lacks evictable items that other replicas at its sequence may have, because its
   * checkpoint was truncated or did not fit into memory.
   */
  isPartial = false;
  /** Whether the store has the recovered items with which the shard's cold start begins. */
  isRecovered = false;

  constructor(self: Member, store: ShardStore, log: LogOptions, journal = noJournal) {
    this.self = self;
    this.store = store;
    this.log = new ReplicationLog(log, noSequence);
    this.journal = journal;
    journal.attach(this);
  }

  /** Whether the replica holds all items as of its last sequence. */
  get complete(): boolean {
    return this.cursor === scanEnd;
  }

  /** The epoch of its last records, if this process was its primary and no later one is known. */
  get lastPrimaryEpoch(): Epoch | undefined {
    const epoch = this.lineage.at(-1)?.epoch;
    return epoch !== undefined && this.led.has(epoch) ? epoch : undefined;
  }

  /** Applies the record that follows the last one. */
  apply(entry: StreamRecord): void {
    const { sequence, time, record } = entry;
    if (sequence <= this.last) this.#failOutOfOrder(sequence);
    const { kind } = record;
    const unnamed = kind !== "set" && this.#removesUnlistedKeys(record);
    this.store.apply(sequence, record, time);
    if (kind === "epoch") {
      const next = { epoch: record.epoch, start: sequence, inherited: this.last };
      this.lineage = lineageWith(this.lineage, next);
    }
    // The first primary after an outage logs it immediately.
    else this.outageMs = undefined;
    if (kind === "split") this.splitAt = sequence;
    const previous = this.last;
    this.log.push(entry, { previous, unnamed });
    this.last = sequence;
    this.journal.onApplied(entry, previous);
    if (this.observers.length > 0) for (const observe of this.observers) observe(entry);
  }

  /** Drops the records after `sequence`; the caller must correct the store. */
  truncateAfter(sequence: Sequence): void {
    // ⚑ rewind-restarts-the-journal
    this.journal.abandon();
    this.log.truncateAfter(sequence);
    this.lineage = lineageAt(this.lineage, sequence);
    this.last = sequence;
  }

  /** Discards all data. Only for a replica that is in no in-sync set, and for a cold start. */
  clear(): void {
    this.journal.abandon();
    this.store.clear();
    this.#resetPosition();
  }

  /**
   * Prepares the data for a new primary: anything from before the shard's last cold start is
   * discarded, even if this process never saw that epoch and first learns of a later one.
   */
  prepareForEpoch(shard: Shard): void {
    const { staleEpoch } = shard;
    // ⚑ promoted-is-stale
    const isBehind =
      staleEpoch !== undefined && this.lineage.every(({ epoch }) => epoch < staleEpoch);
    this.beganAsStandby = isBehind && standbyPromotionOf(shard) !== undefined;
    this.beganStale = isBehind && !this.beganAsStandby;
    const cold = shard.beginning === "cold";
    if (!cold && this.lineage.at(0)?.epoch === shard.coldEpoch) return;
    if (!this.isRecovered) this.clear();
    this.isRecovered = false;
    const missed = { epoch: shard.coldEpoch, start: noSequence, inherited: noSequence };
    this.startAt(cold ? [] : [missed], noSequence, scanEnd);
  }

  /**
   * Call this when a partial replica starts an epoch. Its items are now authoritative, so no other
   * replica may resume.
   */
  supersedeOthers(): void {
    this.isPartial = false;
    this.splitAt = this.last;
    this.namesFrom = this.last;
  }

  /** Initializes one half of a split replica, at the same position. */
  inherit(from: ReplicaData): void {
    this.clock.copyFrom(from.clock);
    this.startAt(from.lineage, from.last, from.cursor);
    this.log.copyFrom(from.log, inheritedRecordsMax);
    this.splitAt = from.splitAt;
    this.inheritRestore(from);
  }

  /** Keeps what a restart means for a replica that is split or merged before it has resumed. */
  inheritRestore({ isPartial, outageMs }: ReplicaData): void {
    this.isPartial ||= isPartial;
    if (outageMs !== undefined) this.outageMs = Math.max(outageMs, this.outageMs ?? 0);
  }

  /** Initializes the result of a merge. It shares no history with any replica of the parts. */
  beginMerged({ epoch, last }: Merge, clock: { time: ShardTime; now: Instant }): void {
    this.clock.beginAt(clock.time, clock.now);
    this.startAt([{ epoch, start: noSequence, inherited: noSequence }], last, scanEnd);
  }

  /** Starts from the data installed into the store. */
  startAt(lineage: Lineage, last: Sequence, cursor: number): void {
    this.log.reset(last);
    this.lineage = lineage;
    this.last = last;
    this.cursor = cursor;
    this.namesFrom = last;
  }

  /**
   * Like {@link clear}, for a full catch-up: a complete replica keeps its items aside. Returns
   * whether it did.
   */
  restart(): boolean {
    this.journal.retain();
    this.journal.abandon();
    const isRetained = this.complete && this.last > noSequence;
    if (isRetained) this.store.setAside();
    else this.store.clear();
    this.#resetPosition();
    // The primary has handled any outage, and an idle shard may log no record that says so.
    this.outageMs = undefined;
    return isRetained;
  }

  #resetPosition(): void {
    this.led.clear();
    this.isPartial = false;
    this.startAt([], noSequence, 0);
    this.sweepable = noSequence;
  }

  /** Whether the journal has caught up, so that the position counts as an acknowledgement. */
  isJournaled(): boolean {
    const { journal, last } = this;
    journal.flush();
    return journal.isReady && journal.safeThrough(last) === last;
  }

  /** Advances the scan cursor. At the end of the scan, the replica is complete. */
  advanceScan(cursor: number): void {
    // A full node has no memory for the outdated items beside those that replace them.
    this.store.trimSetAside(this.cursor, cursor);
    this.cursor = cursor;
    if (cursor < scanEnd) return;
    this.namesFrom = this.last;
    this.store.complete(this.last);
  }

  /** Records that all promotable replicas have acknowledged `acked`. */
  recordAcked(acked: Sequence): void {
    const held = Math.min(acked, this.last) as Sequence;
    if (held > this.sweepable) this.sweepable = held;
  }

  /**
   * Frees items that were invalidated or expired at or below the sequence acked everywhere,
   * checking about `max`; returns how many it freed.
   */
  sweep(max: number): number {
    // ⚑ sweep-below-acked
    return this.sweepable > noSequence ? this.store.sweep(this.sweepable, max) : 0;
  }

  #failOutOfOrder(sequence: Sequence): void {
    assert(false, () => `I9: record ${sequence} applied after ${this.last}`);
  }

  /** Whether the record may remove items without listing their keys. */
  #removesUnlistedKeys(record: DataRecord): boolean {
    if (record.kind === "drop") return true;
    if (record.kind !== "config") return false;
    const existing = this.store.configOf(record.namespace);
    return existing !== undefined && record.generation > existing.generation;
  }
}
