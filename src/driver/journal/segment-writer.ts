// Writes one file (segment) of the write-ahead log: a replica's replication records, interleaved
// with the chunks of a snapshot of its durable items (the base).

import type { Writer } from "../../base/binary.js";
import { emptyBytes } from "../../base/bytes.js";
import type { StreamRecord } from "../../core/replication/message.js";
import { encodeStreamRecord, estimatedSize } from "../../core/replication/stream-record.js";
import { itemRun } from "../../model/item-run.js";
import { type StoreExport, scanEnd } from "../../model/shard-store.js";
import type { Catalog, Segment } from "./catalog.js";
import {
  beginFrame,
  endFrame,
  type FrameKind,
  frameKinds,
  type Position,
  type SegmentHeader,
  segmentHeader,
} from "./segment-format.js";

/** A scratch buffer shared by all chunks, each of which is copied into its frame immediately. */
const chunkBuffer = new Uint8Array(272 * 1024);

/** Every method that writes throws if the disk fails. */
export class SegmentWriter {
  readonly segment: Segment;
  readonly header: SegmentHeader;
  /** The bytes written so far for the tables and the base. */
  baseBytes = 0;
  readonly #catalog: Catalog;
  readonly #position: () => Position;
  #records: Writer | undefined;
  #cursor = 0;

  constructor(catalog: Catalog, header: SegmentHeader, position: () => Position) {
    this.#catalog = catalog;
    this.#position = position;
    this.header = header;
    this.segment = catalog.create(header, position().last);
  }

  get hasBase(): boolean {
    return this.#cursor === scanEnd;
  }

  /** Whether the base is unfinished, and less than twice the size of the interleaved records. */
  get isBaseBehind(): boolean {
    return !this.hasBase && this.baseBytes < 2 * (this.segment.bytes - this.baseBytes);
  }

  /** @param store undefined means the segment only marks the end of journaling */
  begin(store: StoreExport | undefined): void {
    this.#write(frameKinds.header, segmentHeader.encode(this.header));
    if (store !== undefined) this.#write(frameKinds.tables, store.exportTables("durable"));
    this.baseBytes = this.segment.bytes;
  }

  /** Buffers a record. The records of one flush share a frame, so a step is never torn. */
  add(entry: StreamRecord): void {
    this.#records ??= beginFrame(1024 + estimatedSize(entry));
    encodeStreamRecord(this.#records, entry);
  }

  /** Writes the buffered records. Without any, it still records the position. */
  flush(): void {
    const records = this.#records ?? beginFrame(0);
    this.#records = undefined;
    this.#append(frameKinds.records, records);
  }

  /** Writes the next chunk of the base. No record may be buffered. */
  writeChunk(store: StoreExport, chunkBytes: number): void {
    const { items, to } = store.walkAll(this.#cursor, chunkBytes, chunkBuffer, "durable");
    if (items.length > 0) {
      const writer = beginFrame(items.bytes.length + 8);
      itemRun.write(writer, items);
      this.#append(frameKinds.items, writer);
      this.baseBytes += items.bytes.length;
    }
    if (to >= scanEnd) this.#write(frameKinds.baseEnd, emptyBytes);
    this.#cursor = Math.min(to, scanEnd);
  }

  end(): void {
    this.#write(frameKinds.end, emptyBytes);
  }

  #write(kind: FrameKind, body: Uint8Array): void {
    this.#append(kind, beginFrame(body.length).raw(body));
  }

  #append(kind: FrameKind, writer: Writer): void {
    const { files } = this.#catalog;
    const frame = endFrame(writer, kind, this.#position(), files);
    files.append(this.segment.file, frame);
    this.segment.bytes += frame.length;
  }
}
