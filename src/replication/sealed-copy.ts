// Serializes a replica for the shutdown checkpoint and restores it (PROTOCOL §12). The restored
// replica resumes as if it had been disconnected. Data is streamed in small parts, so that memory
// use does not double.

import { DecodeError, Reader } from "../base/binary.js";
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
} from "../base/shape.js";
import type { Instant } from "../base/time.js";
import type { Epoch, Sequence, ShardId, ShardTime } from "../model/ids.js";
import { itemRun } from "../model/item-run.js";
import { noSequence, streamSequence } from "../model/sequence.js";
import { type ShardStore, walkEnd } from "../model/shard-store.js";
import { lineage as lineageShape } from "./lineage.js";
import type { ShardCopy } from "./shard-copy.js";
import { decodeStreamRecord } from "./stream-record.js";

/** The head of a written copy, before its tables and items. */
const head = struct({
  shard: counter<ShardId>(),
  lineage: lineageShape,
  last: streamSequence,
  time: counter<ShardTime>(),
  /** Epochs that the old process led. */
  led: list(counter<Epoch>()),
  splitAt: streamSequence,
  namesFrom: streamSequence,
  /** Whether nobody has looked yet if the shard was away for too long. */
  outageMs: optional(counter()),
});

const part = message(
  union({
    copy: head,
    tables: struct({ bytes }),
    items: struct({ items: itemRun }),
    /** The newest records, without which any difference to another copy costs all items. */
    records: struct({
      /** The sequence before the first. */
      floor: streamSequence,
      records: list(struct({ encoded: bytes, unnamed: flag })),
    }),
    /** The copy is whole. */
    end: struct({ items: counter() }),
  }),
);

type Head = ValueOf<typeof head>;
type Records = Extract<ReturnType<typeof part.decode>, { kind: "records" }>;

/** The state with which a new process begins a copy, beside its store. */
export type RestoredCopy = Head & {
  readonly log: Records;
  /** How many invalid items were left out; see model/invalid-items.ts. */
  readonly dropped: number;
};

/** Bytes of a part, about. */
const partBytes = 256 * 1024;
/** The buffer for parts with many items, instead of one that has to grow again and again. */
const partRoom = partBytes + 16 * 1024;
/** The most records and bytes of the log that are written down. */
const recordsMax = 4096;
const recordBytesMax = 1024 * 1024;

/** Everything of a sealed copy, part after part. */
export function* partsOf(shard: ShardId, copy: ShardCopy, now: Instant): Generator<Uint8Array> {
  const { lineage, last, splitAt, namesFrom, outageMs, store } = copy;
  const time = copy.clock.now(now);
  const led = [...copy.led];
  yield part.encode({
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
  const tables = store.exportTables();
  for (let at = 0; at < tables.length; at += partBytes) {
    yield part.encode({ kind: "tables", bytes: tables.subarray(at, at + partBytes) });
  }
  const room = new Uint8Array(partRoom);
  let items = 0;
  for (let at = 0; at < walkEnd; ) {
    // ⚑ sealed-with-the-dead
    const chunk = store.walkAll(at, partBytes, room);
    items += chunk.items.length;
    yield part.encode({ kind: "items", items: chunk.items }, partRoom);
    at = chunk.to;
  }
  yield part.encode(newestRecords(copy));
  yield part.encode({ kind: "end", items });
}

function newestRecords({ log }: ShardCopy): Records {
  const records: { encoded: Uint8Array; unnamed: boolean }[] = [];
  let floor = log.last;
  for (let at = log.end - 1, bytesLeft = recordBytesMax; records.length < recordsMax; at--) {
    const entry = log.at(at);
    if (entry === undefined || entry.bytes > bytesLeft) break;
    bytesLeft -= entry.bytes;
    records.push({ encoded: entry.encoded, unnamed: entry.unnamed });
    floor = log.at(at - 1)?.sequence ?? log.floor;
  }
  return { kind: "records", floor, records: records.reverse() };
}

/** Continues a copy that an earlier process had sealed; its store has the items and tables. */
export function restoreInto(copy: ShardCopy, from: RestoredCopy, now: Instant): void {
  const { log } = copy;
  copy.clock.beginAt(from.time, now);
  copy.startAt(from.lineage, from.last, walkEnd);
  copy.store.complete(from.last);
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
  copy.namesFrom = Math.max(from.namesFrom, log.floor, tagChangedAt) as Sequence;
  copy.splitAt = from.splitAt;
  for (const epoch of from.led) copy.led.add(epoch);
  copy.outageMs = from.outageMs;
}

/** Puts copies together again from their parts. */
export class CopyReader {
  readonly #open: (shard: ShardId) => ShardStore | undefined;
  readonly #done: (store: ShardStore, copy: RestoredCopy) => void;
  #store: ShardStore | undefined;
  #head: Head | undefined;
  #tables: Uint8Array[] = [];
  #log: Records = { kind: "records", floor: noSequence, records: [] };
  #items = 0;
  #dropped = 0;

  /**
   * @param open an empty store for the shard; undefined = its copy is not wanted
   * @param done hears of every copy that is whole
   */
  constructor(
    open: (shard: ShardId) => ShardStore | undefined,
    done: (store: ShardStore, copy: RestoredCopy) => void,
  ) {
    this.#open = open;
    this.#done = done;
  }

  /**
   * Takes the next part, and keeps none of its bytes.
   * @throws {DecodeError} when it is none, or not the next
   */
  take(encoded: Uint8Array): void {
    const next = part.decode(encoded);
    if (next.kind === "copy") {
      this.#begin(next);
      return;
    }
    const store = this.#store;
    if (store === undefined) return;
    switch (next.kind) {
      case "tables":
        this.#tables.push(next.bytes.slice());
        return;
      case "items":
        this.#importTables(store);
        store.seed(next.items);
        this.#items += next.items.length;
        this.#dropped += next.items.dropped;
        return;
      case "records":
        this.#log = part.decode(encoded.slice()) as Records;
        return;
      case "end":
        if (this.#items + this.#dropped !== next.items)
          throw new DecodeError("the replica's checkpoint is missing items");
        this.#end(store);
    }
  }

  /** Skips the rest of the copy that is being read, and leaves its store alone. */
  skip(): void {
    this.#store = undefined;
  }

  #begin(next: Head): void {
    if (this.#store !== undefined) throw new DecodeError("the replica's checkpoint is truncated");
    this.#store = this.#open(next.shard);
    this.#head = next;
    this.#tables = [];
    this.#items = 0;
    this.#dropped = 0;
  }

  /** The tables come first: they name the namespaces of the items. */
  #importTables(store: ShardStore): void {
    if (this.#tables.length === 0) return;
    const length = this.#tables.reduce((sum, one) => sum + one.length, 0);
    const tables = new Uint8Array(length);
    let at = 0;
    for (const one of this.#tables) {
      tables.set(one, at);
      at += one.length;
    }
    this.#tables = [];
    store.importTables(tables);
  }

  #end(store: ShardStore): void {
    const copy = this.#head;
    this.#store = undefined;
    if (copy !== undefined) this.#done(store, { ...copy, log: this.#log, dropped: this.#dropped });
  }
}
