// Every record appended to the shard, by sequence. Each replica's state must equal that of an empty
// store that replayed its lineage's records.

import { Reader, Writer } from "../../../src/base/binary.js";
import { crc32c } from "../../../src/base/checksum.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { decodeDataRecord, encodeDataRecord } from "../../../src/model/data-record-codec.js";
import { type Epoch, type Sequence, type ShardTime, shardId } from "../../../src/model/ids.js";
import { ordinalOf } from "../../../src/model/sequence.js";
import type { Shard } from "../../../src/model/shard-map.js";
import type { ShardStore } from "../../../src/model/shard-store.js";
import { textSteps } from "../cache/text-steps.js";

type Row = {
  readonly sequence: Sequence;
  readonly record: DataRecord;
  readonly time: ShardTime;
  readonly hash: number;
};

/** Few buckets, so that tables are cheap to hash. */
const limits = { keyStampBuckets: 64 };

/** Limits low enough that replicas soon overflow their tag tables. */
export const engineOptions = {
  limits: { ...limits, tagsRememberedMax: 3 },
  steps: textSteps,
};

/** All records, of surviving and of lost histories. */
export class Journal {
  readonly #rows = new Map<Sequence, Row>();
  /** The sequence that each epoch inherited, by ordinal; 0 after a cold start. */
  readonly #inherited = new Map<number, Sequence>();
  readonly #startedEpochs = new Set<Epoch>();

  /** Records that an epoch began on top of `inherited`. */
  begin({ ordinal, epoch, coldEpoch }: Shard, inherited: Sequence): void {
    this.#inherited.set(ordinal, inherited);
    this.#startedEpochs.add(epoch).add(coldEpoch);
  }

  /** Whether a primary acted at this epoch, or counts as having done so. */
  hasBegun(epoch: Epoch): boolean {
    return this.#startedEpochs.has(epoch);
  }

  /** Records an applied record. @throws if its sequence already belongs to a different one (I9) */
  record(sequence: Sequence, record: DataRecord, time: ShardTime): void {
    const writer = new Writer();
    encodeDataRecord(writer, record);
    const bytes = writer.varint(time).finish();
    const hash = crc32c(bytes);
    const decoded = decodeDataRecord(new Reader(bytes));
    const earlier = this.#rows.get(sequence);
    if (earlier === undefined) this.#rows.set(sequence, { sequence, record: decoded, time, hash });
    else if (earlier.hash !== hash) {
      throw new Error(`I9: ${sequence} is ${earlier.record.kind} and ${record.kind}`);
    }
  }

  /** The records of the history that ends at `last`, in order. */
  history(last: Sequence): Row[] {
    const rows = [...this.#rows.values()].filter((row) => this.contains(last, row.sequence));
    return rows.sort((a, b) => a.sequence - b.sequence);
  }

  /** Whether the history that ends at `last` contains a sequence. */
  contains(last: Sequence, sequence: Sequence): boolean {
    let end = last;
    while (ordinalOf(end) > ordinalOf(sequence)) end = this.#inherited.get(ordinalOf(end)) ?? end;
    return ordinalOf(end) === ordinalOf(sequence) && sequence <= end;
  }

  /** Replays the history that ends at `last` into a new store, without the low tag limits. */
  replay(last: Sequence): ShardStore {
    const store = createCacheEngine({ limits }).open(shardId(3));
    for (const { sequence, record, time } of this.history(last))
      store.apply(sequence, record, time);
    return store;
  }
}
