// Serializes a replica for the shutdown checkpoint and restores it (PROTOCOL §12). The restored
// replica resumes as if it had been disconnected. Data is streamed in small parts, so that memory
// use does not double.

import { Reader } from "../../base/binary.js";
import {
  bytes,
  counter,
  flag,
  list,
  message,
  optional,
  struct,
  union,
  type ValueOf,
} from "../../base/schema.js";
import type { Instant } from "../../base/time.js";
import type { Epoch, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import { itemRun } from "../../model/item-run.js";
import { noSequence, streamSequence } from "../../model/sequence.js";
import { type ItemClass, scanEnd } from "../../model/shard-store.js";
import { lineage as lineageShape } from "./lineage.js";
import type { ReplicaData } from "./replica-data.js";
import { decodeStreamRecord } from "./stream-record.js";

/** The header of a checkpointed replica, before its tables and items. */
const head = struct({
  shard: counter<ShardId>(),
  lineage: lineageShape,
  last: streamSequence,
  time: counter<ShardTime>(),
  /** The epochs in which the old process was primary. */
  led: list(counter<Epoch>()),
  splitAt: streamSequence,
  namesFrom: streamSequence,
  /** The length of an outage that has not yet been checked against `trusted_outage`. */
  outageMs: optional(counter()),
});

export const checkpointPart = message(
  union({
    copy: head,
    tables: struct({ bytes }),
    items: struct({ items: itemRun }),
    /**
     * The newest records, without which any difference to another replica needs a full
     * resynchronization.
     */
    records: struct({
      /** The sequence before the first. */
      floor: streamSequence,
      records: list(struct({ encoded: bytes, unnamed: flag })),
    }),
    /** The replica is complete. */
    end: struct({ items: counter() }),
    /** The replica has all but its evictable items, which may follow. */
    pause: struct({ items: counter(), isPartial: flag }),
    /** The evictable items of a paused replica follow. */
    resume: struct({ shard: counter<ShardId>() }),
    /** The replica has every acknowledged write of this epoch. */
    final: struct({ epoch: counter<Epoch>() }),
  }),
);

export type ReplicaHeader = ValueOf<typeof head>;
export type LogPart = Extract<ReturnType<typeof checkpointPart.decode>, { kind: "records" }>;

/** The state, apart from the store, with which a new process restores a replica. */
export type RestoredReplica = ReplicaHeader & {
  readonly log: LogPart;
  /** How many invalid items were dropped; see model/invalid-items.ts. */
  readonly dropped: number;
  /** See {@link ReplicaData.isPartial}. */
  readonly isPartial: boolean;
  /** See {@link ReplicaData.finalEpoch}. */
  readonly finalEpoch?: Epoch | undefined;
};

/**
 * The parts of a sealed replica. Write `essential`, and later `evictable`. A part is valid only
 * until the next one is requested. The log only speeds up a catch-up, so it yields to the items on
 * a full disk.
 */
export type SealedParts = Record<
  "essential" | "essentialWithoutLog" | "evictable",
  Generator<Uint8Array>
>;

/** The approximate size of a part. */
const partBytes = 256 * 1024;
/** The buffer for parts with many items, instead of one that has to grow repeatedly. */
const partBufferBytes = partBytes + 16 * 1024;
/** The limits on log records and bytes in a checkpoint. */
const recordsMax = 4096;
export const recordBytesMax = 1024 * 1024;

export function serializeReplica(shard: ShardId, data: ReplicaData, now: Instant): SealedParts {
  let items = 0;
  function* itemParts(only: ItemClass): Generator<Uint8Array> {
    const scratch = new Uint8Array(partBufferBytes);
    const encoded = new Uint8Array(partBufferBytes);
    for (let at = 0; at < scanEnd; ) {
      // ⚑ checkpoint-includes-dead-items
      const chunk = data.store.walkAll(at, partBytes, scratch, only);
      items += chunk.items.length;
      yield checkpointPart.encode({ kind: "items", items: chunk.items }, encoded);
      at = chunk.to;
    }
  }
  function* essential(logBytes: number): Generator<Uint8Array> {
    yield* headParts(shard, data, now);
    yield* itemParts("unevictable");
    yield checkpointPart.encode(newestRecords(data, logBytes));
    yield checkpointPart.encode({ kind: "pause", items, isPartial: data.isPartial });
  }
  function* evictable(): Generator<Uint8Array> {
    yield checkpointPart.encode({ kind: "resume", shard });
    yield* itemParts("evictable");
    yield checkpointPart.encode({ kind: "end", items });
  }
  return {
    essential: essential(recordBytesMax),
    essentialWithoutLog: essential(0),
    evictable: evictable(),
  };
}

function* headParts(shard: ShardId, data: ReplicaData, now: Instant): Generator<Uint8Array> {
  const { lineage, last, splitAt, namesFrom, outageMs, store } = data;
  const time = data.clock.now(now);
  const led = [...data.led];
  yield checkpointPart.encode({
    kind: "copy",
    shard,
    lineage,
    last,
    time,
    led,
    splitAt,
    namesFrom,
    outageMs,
  });
  const { finalEpoch: epoch } = data;
  if (epoch !== undefined) yield checkpointPart.encode({ kind: "final", epoch });
  const tables = store.exportTables();
  for (let at = 0; at < tables.length; at += partBytes) {
    yield checkpointPart.encode({ kind: "tables", bytes: tables.subarray(at, at + partBytes) });
  }
}

function newestRecords({ log }: ReplicaData, bytesMax: number): LogPart {
  const records: { encoded: Uint8Array; unnamed: boolean }[] = [];
  let floor = log.last;
  for (let at = log.end - 1, bytesLeft = bytesMax; records.length < recordsMax; at--) {
    const entry = log.at(at);
    if (entry === undefined || entry.bytes > bytesLeft) break;
    bytesLeft -= entry.bytes;
    records.push({ encoded: entry.encoded, unnamed: entry.unnamed });
    floor = log.at(at - 1)?.sequence ?? log.floor;
  }
  return { kind: "records", floor, records: records.reverse() };
}

/** Restores a replica that an earlier process had sealed; its store has the items and tables. */
export function restoreInto(data: ReplicaData, from: RestoredReplica, now: Instant): void {
  const { log } = data;
  data.clock.beginAt(from.time, now);
  data.startAt(from.lineage, from.last, scanEnd);
  if (from.isPartial) data.store.dropEvictableCollections();
  data.isPartial = from.isPartial;
  data.store.complete(from.last);
  log.reset(from.log.floor);
  let tagChangedAt = noSequence;
  for (const { encoded, unnamed } of from.log.records) {
    const entry = decodeStreamRecord(new Reader(encoded));
    log.push(entry, { previous: log.last, unnamed });
    const { kind } = entry.record;
    if (kind === "invalidate-tag" || kind === "tag-floor") tagChangedAt = entry.sequence;
  }
  if (log.last !== from.last) log.reset(from.last);
  // The tables have the last stamp of each tag, not the one before it that a rewind would need.
  // ⚑ restored-tags-stay
  data.namesFrom = Math.max(from.namesFrom, log.floor, tagChangedAt) as Sequence;
  data.splitAt = from.splitAt;
  for (const epoch of from.led) data.led.add(epoch);
  data.outageMs = from.outageMs;
  data.finalEpoch = from.finalEpoch;
}
