// Tracks every replication record that any replica applied, which of them each failover discarded,
// and which were acknowledged to clients. From this it detects diverged replicas, and lost or
// duplicated writes (invariants I9, I10, I16, I20).

import type { LossRecord } from "../../src/core/control/state/control-state.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type { DataRecord } from "../../src/model/data-record.js";
import { ordinalOf } from "../../src/model/sequence.js";

/** One record of one shard, known since its primary applied it. */
export type LedgerRecord = {
  readonly sequence: number;
  readonly hash: number;
  readonly kind: DataRecord["kind"];
  /** `namespace/key`; empty if the record has no key. */
  readonly name: string;
  /** `clientId/requestSeq`; empty without an identity. */
  readonly identity: string;
  /** The epoch that discarded the record; 0 while it is valid. */
  lostAt: number;
  /** How it was acknowledged to clients: not at all, by the primary, or by all in-sync replicas. */
  acked: "no" | "async" | "insync";
};

/** The state with which a primary began its epoch. */
export type EpochStart = {
  readonly shard: number;
  /** See {@link ShardLife}. */
  readonly idSince?: number | undefined;
  /** Earlier sequences are those of the shards that it was merged from. */
  readonly mergedThrough?: number | undefined;
  readonly epoch: number;
  readonly ordinal: number;
  readonly beginning: "kept" | "cold";
  /**
   * The last epoch up to this one that began with an empty log, even if its primary died before it
   * began; 0 if none. It discarded everything older.
   */
  readonly coldAt: number;
  /**
   * The last epoch up to this one in which a read replica was promoted; 0 if none. It discarded
   * records that only the replicas of the lost region had.
   */
  readonly staleAt?: number;
  /** The last sequence in its replica when the epoch began. */
  readonly inherited: number;
  /** The previous epoch in its replica's lineage; 0 if the replica was empty. */
  readonly parent: number;
};

/** A shard's id, and since when it has referred to these slots: merges give ids to other shards. */
export type ShardLife = number | { readonly id: number; readonly idSince?: number | undefined };

type ShardLedger = {
  readonly idSince: number;
  readonly records: Map<number, LedgerRecord>;
  /** Sequences of the valid records, ascending. */
  valid: number[];
  readonly epochs: EpochStart[];
  /** Epochs that began only after a later one: without a lease, but replicas may follow. */
  readonly lateEpochs: EpochStart[];
  /** Maps a request identity to the sequence of its valid record. */
  readonly identities: Map<string, number>;
};

/** All records of all shards of a run. */
export class RecordLedger {
  /** By id, the oldest first. */
  readonly #shards = new Map<number, ShardLedger[]>();

  /** Records that a replica applied a record, possibly again. `hash` is its fingerprint. */
  applied(life: ShardLife, sequence: number, record: DataRecord, hash: number): void {
    const ledger = this.#of(life);
    const { id: shard } = lifeOf(life);
    const earlier = ledger.records.get(sequence);
    if (earlier !== undefined) {
      demand(earlier.hash === hash, "I9", () => `shard ${shard} has two records ${sequence}`);
      return;
    }
    const entry: LedgerRecord = {
      sequence,
      hash,
      kind: record.kind,
      name: nameOf(record),
      identity: identityOf(record),
      lostAt: this.#supersededBy(ledger, sequence),
      acked: "no",
    };
    ledger.records.set(sequence, entry);
    if (entry.lostAt !== 0) return;
    this.#claimIdentity(ledger, shard, entry);
    const last = ledger.valid.at(-1) ?? 0;
    demand(sequence > last, "I9", () => `shard ${shard}: new record ${sequence} after ${last}`);
    ledger.valid.push(sequence);
  }

  /** After a split, the valid records of the old shard are the history of the new one, too. */
  forked(shard: ShardLife, into: ShardLife): void {
    const { id, idSince } = lifeOf(into);
    if (this.#shards.get(id)?.some((one) => one.idSince === idSince)) return;
    const { records, valid, epochs, lateEpochs, identities } = this.#of(shard);
    const present = valid.flatMap((sequence) => records.get(sequence) ?? []);
    this.#add(id, {
      idSince,
      records: new Map(present.map((record) => [record.sequence, { ...record }])),
      valid: [...valid],
      epochs: [...epochs],
      lateEpochs: [...lateEpochs],
      identities: new Map(identities),
    });
  }

  /** Called when a primary logs the first record of its epoch. */
  epochBegan(start: EpochStart): void {
    const { shard, idSince, epoch, ordinal } = start;
    const ledger = this.#of({ id: shard, idSince });
    const last = ledger.epochs.at(-1);
    if (last !== undefined && last.epoch >= epoch) {
      if (!ledger.epochs.some((earlier) => earlier.epoch === epoch)) ledger.lateEpochs.push(start);
      return;
    }
    const bounds = boundsOf([...ledger.epochs, ...ledger.lateEpochs], start);
    ledger.epochs.push(start);
    ledger.valid = [];
    const revived: LedgerRecord[] = [];
    for (const record of ledger.records.values()) {
      const born = ordinalOf(record.sequence as never);
      if (born >= ordinal) continue;
      if (record.sequence > (bounds.get(born) ?? 0)) {
        if (record.lostAt === 0)
          discard(ledger, record, start, this.#epochOf(ledger, record.sequence));
        continue;
      }
      ledger.valid.push(record.sequence);
      if (record.lostAt !== 0) revived.push(record);
    }
    // An intermediate epoch discarded these records, but ended before this replica rolled them
    // back.
    for (const record of revived) {
      record.lostAt = 0;
      this.#claimIdentity(ledger, shard, record);
    }
    ledger.valid.sort((a, b) => a - b);
  }

  /** Records that a node acknowledged a record. */
  acked(ack: { shard: number; epoch?: number; sequence: number; insync: boolean }): void {
    const { shard, epoch = 0, sequence, insync } = ack;
    const ledger = this.#at(shard, epoch);
    // A retry returns the version assigned by one of the shards before the merge.
    if (sequence <= (ledger.epochs[0]?.mergedThrough ?? 0)) return;
    const record = ledger.records.get(sequence);
    demand(record !== undefined, "I9", () => `shard ${shard}: ack of unknown record ${sequence}`);
    if (insync) record.acked = "insync";
    else if (record.acked === "no") record.acked = "async";
    if (!insync || record.lostAt === 0) return;
    const loss = ledger.epochs.find(({ epoch }) => epoch === record.lostAt);
    const born = this.#epochOf(ledger, sequence);
    demand(loss !== undefined && discardedEpoch(loss, born), "I10", () => {
      return `shard ${shard}: ${record.name} at ${sequence} acked after epoch ${record.lostAt}`;
    });
  }

  epochsOf(shard: number): readonly EpochStart[] {
    return this.#of(shard).epochs;
  }

  /** Tells whether a sequence is in the log of an epoch's primary; never if it did not begin. */
  historyOf(shard: ShardLife, epoch: number): (sequence: number) => boolean {
    const { epochs, lateEpochs } = this.#of(shard);
    const all = [...epochs, ...lateEpochs];
    const start = all.find((one) => one.epoch === epoch);
    if (start === undefined) return () => false;
    const bounds = boundsOf(all, start).set(start.ordinal, Number.POSITIVE_INFINITY);
    return (sequence) =>
      sequence <= (start.mergedThrough ?? 0) ||
      sequence <= (bounds.get(ordinalOf(sequence as never)) ?? 0);
  }

  record(shard: ShardLife, sequence: number): LedgerRecord | undefined {
    return this.#of(shard).records.get(sequence);
  }

  /**
   * I20, at the end: every acked record that is gone is beyond a loss record's `keptThrough`, and
   * everything up to `keptThrough` was kept.
   */
  checkLosses(losses: readonly LossRecord[]): void {
    const all = [...this.#shards].flatMap(([id, lives]) => lives.map((one) => [id, one] as const));
    for (const [shard, ledger] of all) {
      const relevant = losses.filter((loss) => this.#at(loss.shard, loss.toEpoch) === ledger);
      for (const loss of relevant) checkKept(ledger, loss);
      for (const record of ledger.records.values()) {
        if (record.lostAt === 0 || record.acked === "no") continue;
        const born = this.#epochOf(ledger, record.sequence);
        const explained = relevant.some(
          (loss) =>
            loss.keptThrough < record.sequence &&
            loss.fromEpoch >= born &&
            loss.toEpoch <= record.lostAt,
        );
        demand(explained, "I20", () => {
          const what = `acked ${record.kind} ${record.name} at ${record.sequence}`;
          return `shard ${shard}: ${what} of epoch ${born} vanished at ${record.lostAt} unrecorded`;
        });
      }
    }
  }

  /** The last epoch that began at or below a sequence. */
  #epochOf(ledger: ShardLedger, sequence: number): number {
    const ordinal = ordinalOf(sequence as never);
    return ledger.epochs.findLast((start) => start.ordinal <= ordinal)?.epoch ?? 0;
  }

  /** The first later epoch that discarded a sequence; 0 if none. */
  #supersededBy(ledger: ShardLedger, sequence: number): number {
    const ordinal = ordinalOf(sequence as never);
    const later = ledger.epochs.find(
      (start) => start.ordinal > ordinal && start.inherited < sequence,
    );
    return later?.epoch ?? 0;
  }

  #claimIdentity(ledger: ShardLedger, shard: number, entry: LedgerRecord): void {
    if (entry.identity === "") return;
    const before = ledger.identities.get(entry.identity);
    demand(before === undefined, "I16", () => {
      return `shard ${shard}: ${entry.identity} took effect at ${before} and ${entry.sequence}`;
    });
    ledger.identities.set(entry.identity, entry.sequence);
  }

  #of(life: ShardLife): ShardLedger {
    const { id, idSince } = lifeOf(life);
    const empty = { valid: [], epochs: [], lateEpochs: [] };
    return (
      this.#shards.get(id)?.find((one) => one.idSince === idSince) ??
      this.#add(id, { idSince, records: new Map(), identities: new Map(), ...empty })
    );
  }

  /** The shard that had the id at an epoch. */
  #at(id: number, epoch: number): ShardLedger {
    return this.#shards.get(id)?.findLast(({ idSince }) => idSince <= epoch) ?? this.#of(id);
  }

  #add(id: number, ledger: ShardLedger): ShardLedger {
    const lives = [...(this.#shards.get(id) ?? []), ledger];
    this.#shards.set(
      id,
      lives.sort((a, b) => a.idSince - b.idSince),
    );
    return ledger;
  }
}

function lifeOf(life: ShardLife): { readonly id: number; readonly idSince: number } {
  if (typeof life === "number") return { id: life, idSince: 0 };
  return { id: life.id, idSince: life.idSince ?? 0 };
}

/** The last sequence of each epoch in the lineage of a new primary's replica, by ordinal. */
function boundsOf(epochs: readonly EpochStart[], start: EpochStart): Map<number, number> {
  const bounds = new Map<number, number>();
  let child: EpochStart | undefined = start;
  while (child !== undefined && child.beginning === "kept") {
    const { parent, inherited }: EpochStart = child;
    child = epochs.find(({ epoch }) => epoch === parent);
    if (child !== undefined) bounds.set(child.ordinal, inherited);
  }
  return bounds;
}

/** Whether the Raft log records that all data of epoch `born` was discarded. */
function discardedEpoch({ beginning, coldAt, staleAt = 0 }: EpochStart, born: number): boolean {
  return beginning === "cold" || coldAt > born || staleAt > born;
}

function discard(ledger: ShardLedger, record: LedgerRecord, start: EpochStart, born: number): void {
  const { shard, epoch, inherited } = start;
  record.lostAt = epoch;
  if (record.identity !== "") ledger.identities.delete(record.identity);
  demand(record.acked !== "insync" || discardedEpoch(start, born), "I10", () => {
    const what = `${record.kind} ${record.name} at ${record.sequence}`;
    return `shard ${shard}: ${what} was acked in-sync; epoch ${epoch} began at ${inherited}`;
  });
}

function checkKept(ledger: ShardLedger, loss: LossRecord): void {
  const start = ledger.epochs.find(({ epoch }) => epoch === loss.toEpoch);
  if (start === undefined || start.beginning === "cold") return;
  demand(loss.keptThrough <= start.inherited, "I20", () => {
    const claim = `the loss record says kept through ${loss.keptThrough}`;
    return `shard ${loss.shard}: epoch ${loss.toEpoch} began at ${start.inherited}, but ${claim}`;
  });
}

function nameOf(record: DataRecord): string {
  if (!("key" in record)) return "";
  let text = `${record.namespace}/`;
  for (const byte of record.key) text += String.fromCharCode(byte);
  return text;
}

function identityOf(record: DataRecord): string {
  if (!("dedupe" in record) || record.dedupe === undefined) return "";
  // A primary discards outcomes with this record. It belongs to no request.
  if (record.kind === "outcome" && record.dedupe.requestSeq === 0) return "";
  return `${record.dedupe.clientId}/${record.dedupe.requestSeq}`;
}
