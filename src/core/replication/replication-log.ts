// A bounded log of a replica's latest records, used to catch up lagging replicas and to find the
// keys to refetch when diverged records are rolled back. Records are stored in a few large buffers,
// because millions of heap objects would cause long GC pauses. Most fully replicated records are
// dropped.

import { assert } from "../../base/assert.js";
import { Reader, Writer } from "../../base/binary.js";
import { bytesIn, emptyView } from "../../base/byte-ranges.js";
import { emptyBytes } from "../../base/bytes.js";
import { RingBuffer } from "../../base/ring-buffer.js";
import type { DataRecord } from "../../model/data-record.js";
import { FastPathItem } from "../../model/fast-path-item.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import { bufferBytesMax, type LogMemory } from "./log-memory.js";
import type { StreamRecord } from "./message.js";
import { plainSizeMax, writePlain } from "./plain-record.js";
import { decodeStreamRecord, encodeStreamRecord, estimatedSize } from "./stream-record.js";

export type LogOptions = {
  readonly recordsMax: number;
  /** Shared by all logs of the process. */
  readonly memory: LogMemory;
};

export type RecordLink = {
  /** The sequence of the preceding record. */
  readonly previous: Sequence;
  /** The record may have removed items without listing their keys, so a rewind cannot cross it. */
  readonly unnamed: boolean;
};

/** A record in the window; its bytes are decoded on first use. */
export class StreamEntry implements StreamRecord {
  readonly sequence: Sequence;
  /** A view that stays valid, but keeps the whole buffer alive. */
  readonly encoded: Uint8Array;
  readonly unnamed: boolean;
  #read: StreamRecord | undefined;

  constructor(sequence: Sequence, encoded: Uint8Array, unnamed: boolean) {
    this.sequence = sequence;
    this.encoded = encoded;
    this.unnamed = unnamed;
  }

  /** The shard time at which its primary applied it. */
  get time(): ShardTime {
    return this.#decoded().time;
  }

  /** Key and value are views. */
  get record(): DataRecord {
    return this.#decoded().record;
  }

  /** The size charged to the log and to flow control. */
  get bytes(): number {
    return chargeOf(this.encoded.length);
  }

  #decoded(): StreamRecord {
    this.#read ??= decodeStreamRecord(new Reader(this.encoded));
    return this.#read;
  }
}

/** Contiguous records in the log, valid until it changes. Messages carry records in this form. */
export class RecordRun {
  readonly view: DataView;
  readonly start: number;
  end: number;
  length = 0;
  last = 0 as Sequence;

  constructor(view: DataView, start: number) {
    this.view = view;
    this.start = start;
    this.end = start;
  }

  /** The size charged to flow control. */
  get bytes(): number {
    return this.end - this.start + this.length * entryOverheadBytes;
  }

  *[Symbol.iterator](): Iterator<StreamRecord> {
    const reader = new Reader(bytesIn(this.view, this.start, this.end));
    while (reader.remaining > 0) yield decodeStreamRecord(reader);
  }
}

/** The number of index fields per record, and the position of each. */
const entryLength = 3;
const [sequenceField, offsetField, lengthField] = [0, 1, 2];
/** The memory overhead per entry. */
const entryOverheadBytes = entryLength * Float64Array.BYTES_PER_ELEMENT;
const capacityMin = 16;
/** The minimum size of a log buffer. A record larger than `bufferBytesMax` gets its own. */
const bufferBytesMin = 1024;
/**
 * A log's memory share is divided into at least this many buffers, which are dropped individually.
 */
const buffersPerShare = 4;

type LogBuffer = {
  readonly view: DataView;
  readonly bytes: Uint8Array;
  /** The absolute index of the first record in it. */
  readonly first: number;
  /** Whether views of its records may exist, so that it is never reused. */
  isBorrowed: boolean;
};

function chargeOf(length: number): number {
  return length + entryOverheadBytes;
}

/** The bytes of a record that the log may keep without copying them. */
function ownedBytesOf({ record, encoded }: StreamRecord): Uint8Array | undefined {
  return "isOwned" in record && record.isOwned === true ? encoded : undefined;
}

/** The read-only part of the log. */
export type RecordWindow = Pick<ReplicationLog, "at" | "end" | "floor" | "indexAfter">;

/** The latest records of a replica, oldest first, each also found by its absolute index. */
export class ReplicationLog {
  readonly #buffers = new RingBuffer<LogBuffer>();
  /** The absolute number of the oldest retained buffer. */
  #firstBuffer = 0;
  /** The last buffer: its memory, used length, capacity and start offset. */
  #view: DataView = emptyView;
  #used = 0;
  #usable = 0;
  #origin = 0;
  readonly #writer = new Writer(emptyBytes);
  /**
   * A ring buffer of index entries, with a power-of-two capacity, addressed by absolute index. An
   * offset is the buffer's number times `bufferBytesMax`, plus the offset within it. A length is
   * doubled, plus 1 if the record removed items without listing their keys.
   */
  #entries = new Float64Array(capacityMin * entryLength);
  #capacity = capacityMin;
  readonly #recordsMax: number;
  readonly #memory: LogMemory;
  /** Absolute index of the oldest record, and of the next one; they only grow. */
  #start = 0;
  #end = 0;
  /** The total size of the buffers and the index. */
  #usedBytes = 0;
  #floor: Sequence;
  /** The highest sequence that all replicas have. */
  #trimPoint: Sequence;

  constructor({ recordsMax, memory }: LogOptions, floor: Sequence) {
    this.#recordsMax = recordsMax;
    this.#memory = memory;
    this.#floor = floor;
    this.#trimPoint = floor;
    memory.countLogs(1);
    this.#addUsage(capacityMin * entryOverheadBytes);
  }

  /** The sequence just before the oldest record. */
  get floor(): Sequence {
    return this.#floor;
  }

  /** Records in the window. */
  get length(): number {
    return this.#end - this.#start;
  }

  /** Bytes of memory in use. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Each log's equal share of the memory for all logs of this process. */
  get share(): number {
    return this.#memory.share;
  }

  /** The absolute index of the next record. */
  get end(): number {
    return this.#end;
  }

  /** The last record's sequence; `floor` if the window is empty. */
  get last(): Sequence {
    return this.#end === this.#start ? this.#floor : this.#sequenceAt(this.#end - 1);
  }

  /**
   * Marks the records up to `sequence` as fully replicated, so they may be dropped under memory
   * pressure.
   */
  setTrimPoint(sequence: Sequence): void {
    this.#trimPoint = sequence;
    this.#trim();
  }

  /** Frees all memory; the log cannot be used afterwards. */
  close(): void {
    this.#memory.addUsage(-this.#usedBytes);
    this.#memory.countLogs(-1);
  }

  /** Adds the record that follows the last. */
  push(entry: StreamRecord, { previous, unnamed }: RecordLink): void {
    const { sequence } = entry;
    if (previous !== this.last || sequence <= previous) this.#failOutOfOrder(sequence, previous);
    const held = this.#usedBytes;
    if (this.length === this.#capacity) this.#resize(2 * this.length);
    const length = entry instanceof FastPathItem ? this.#writePlain(entry) : this.#write(entry);
    const entries = this.#entries;
    const base = this.#entryOf(this.#end++);
    entries[base + sequenceField] = sequence;
    entries[base + offsetField] = this.#origin + this.#used;
    entries[base + lengthField] = length * 2 + (unnamed ? 1 : 0);
    this.#used += length;
    if (this.length > this.#recordsMax) this.#dropBefore(this.#end - this.#recordsMax);
    if (this.#usedBytes > held) this.#trim();
  }

  /** The record at an absolute index; undefined if it was dropped or does not exist yet. */
  at(index: number): StreamEntry | undefined {
    if (index < this.#start || index >= this.#end) return undefined;
    const buffer = this.#bufferOf(index);
    const offset = this.#fieldAt(index, offsetField) & (bufferBytesMax - 1);
    buffer.isBorrowed = true;
    const encoded = buffer.bytes.subarray(offset, offset + this.#lengthAt(index));
    const unnamed = (this.#fieldAt(index, lengthField) & 1) === 1;
    return new StreamEntry(this.#sequenceAt(index), encoded, unnamed);
  }

  /**
   * Returns contiguous records from an absolute index, up to the one that reaches either limit;
   * undefined as for {@link at}.
   */
  runFrom(index: number, recordsMax: number, bytesMax: number): RecordRun | undefined {
    if (index < this.#start || index >= this.#end) return undefined;
    let offset = this.#fieldAt(index, offsetField);
    const view = offset >= this.#origin ? this.#view : this.#bufferOf(index).view;
    const run = new RecordRun(view, offset & (bufferBytesMax - 1));
    const bufferEnd = offset - run.start + bufferBytesMax;
    let next = index;
    do {
      const length = this.#lengthAt(next++);
      run.end += length;
      run.length++;
      offset += length;
      if (next === this.#end || run.length === recordsMax || run.bytes >= bytesMax) break;
    } while (offset < bufferEnd && this.#fieldAt(next, offsetField) === offset);
    run.last = this.#sequenceAt(next - 1);
    return run;
  }

  /** The bytes of the record at an absolute index; 0 as for {@link at}. */
  lengthAt(index: number): number {
    return index < this.#start || index >= this.#end ? 0 : this.#lengthAt(index);
  }

  /** The absolute index of what follows `sequence`; undefined if the window lacks it. */
  indexAfter(sequence: Sequence): number | undefined {
    if (sequence === this.#floor) return this.#start;
    const index = this.#search(sequence);
    return index < this.#end && this.#sequenceAt(index) === sequence ? index + 1 : undefined;
  }

  find(sequence: Sequence): StreamEntry | undefined {
    const index = this.#search(sequence);
    return index < this.#end && this.#sequenceAt(index) === sequence ? this.at(index) : undefined;
  }

  /** The records above `sequence`, oldest first. */
  *after(sequence: Sequence): Iterable<StreamEntry> {
    for (let index = this.#search((sequence + 1) as Sequence); ; index++) {
      const entry = this.at(index);
      if (entry === undefined) return;
      yield entry;
    }
  }

  /** Drops the records above `sequence`, which must be in the window or its floor. */
  truncateAfter(sequence: Sequence): void {
    assert(this.indexAfter(sequence) !== undefined, () => `log truncated after ${sequence}`);
    while (this.last > sequence) this.#end--;
    while ((this.#lastBuffer()?.first ?? -1) >= this.#end) this.#release(this.#buffers.pop());
    // Views of the dropped records may still exist, so their bytes are never reused.
    this.#view = this.#lastBuffer()?.view ?? emptyView;
    this.#origin = (this.#firstBuffer + this.#buffers.length - 1) * bufferBytesMax;
    this.#usable = 0;
  }

  /** Empties the window; the next record follows `floor`. */
  reset(floor: Sequence): void {
    this.#dropBefore(this.#end);
    this.#floor = floor;
    this.#trimPoint = floor;
  }

  /** Starts with the last records of another window, up to `max`. */
  copyFrom(other: ReplicationLog, max: number): void {
    const first = Math.max(other.#start, other.#end - max);
    // ⚑ inherited-window-has-a-floor
    this.reset(first === other.#start ? other.floor : other.#sequenceAt(first - 1));
    for (let index = first; index < other.end; index++) {
      const entry = other.at(index);
      if (entry !== undefined) this.push(entry, { previous: this.last, unnamed: entry.unnamed });
    }
  }

  #entryOf(index: number): number {
    return (index & (this.#capacity - 1)) * entryLength;
  }

  #fieldAt(index: number, field: number): number {
    return this.#entries[this.#entryOf(index) + field] ?? 0;
  }

  #sequenceAt(index: number): Sequence {
    return this.#fieldAt(index, sequenceField) as Sequence;
  }

  #lengthAt(index: number): number {
    return this.#fieldAt(index, lengthField) >>> 1;
  }

  #bufferOf(index: number): LogBuffer {
    const number = Math.floor(this.#fieldAt(index, offsetField) / bufferBytesMax);
    const buffer = this.#buffers.at(number - this.#firstBuffer);
    assert(buffer !== undefined, () => `record ${this.#sequenceAt(index)} has lost its bytes`);
    return buffer;
  }

  #failOutOfOrder(sequence: Sequence, previous: Sequence): void {
    assert(false, () => `I9: record ${sequence} after ${previous} put behind ${this.last}`);
  }

  /** The index of the first record at or above `sequence`. */
  #search(sequence: Sequence): number {
    let low = this.#start;
    let high = this.#end;
    while (low < high) {
      const middle = low + Math.floor((high - low) / 2);
      if (this.#sequenceAt(middle) < sequence) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Writes the record at the end of the last buffer; returns its length in bytes. */
  #write(entry: StreamRecord): number {
    const needed = estimatedSize(entry);
    const owned = needed > bufferBytesMax ? ownedBytesOf(entry) : undefined;
    if (owned !== undefined) {
      this.#add(new DataView(owned.buffer, owned.byteOffset, needed)).isBorrowed = true;
      return needed;
    }
    const last = this.#used + needed <= this.#usable ? this.#lastBuffer() : undefined;
    const buffer = (last ?? this.#newBuffer(needed)).bytes;
    const writer = this.#writer.open(buffer, this.#used);
    encodeStreamRecord(writer, entry);
    const { length } = writer;
    // The record was larger than estimated.
    if (!writer.usesBuffer(buffer)) this.#newBuffer(length).bytes.set(writer.finish());
    return length;
  }

  #writePlain(item: FastPathItem): number {
    const needed = plainSizeMax(item);
    if (this.#used + needed > this.#usable) this.#newBuffer(needed);
    return writePlain(this.#view, this.#used, item) - this.#used;
  }

  #lastBuffer(): LogBuffer | undefined {
    return this.#buffers.at(this.#buffers.length - 1);
  }

  /** Starts a new buffer of at least `needed` bytes. */
  #newBuffer(needed: number): LogBuffer {
    const normal = Math.min(
      bufferBytesMax,
      this.#usedBytes,
      this.#memory.spareShare / buffersPerShare,
    );
    return this.#add(this.#memory.allocate(Math.max(needed, bufferBytesMin, Math.floor(normal))));
  }

  #add(view: DataView): LogBuffer {
    const size = view.byteLength;
    const buffer = { view, bytes: bytesIn(view, 0, size), first: this.#end, isBorrowed: false };
    this.#origin = (this.#firstBuffer + this.#buffers.length) * bufferBytesMax;
    this.#buffers.push(buffer);
    this.#view = view;
    this.#used = 0;
    this.#usable = Math.min(size, bufferBytesMax);
    this.#addUsage(size);
    return buffer;
  }

  /** Drops the oldest records, a buffer at a time, while the logs exceed their limit. */
  #trim(): void {
    while (this.#memory.mustTrim(this.#usedBytes, true)) {
      const oldest = this.#buffers.at(0);
      if (oldest === undefined) return;
      const end = this.#buffers.at(1)?.first ?? this.#end;
      const isSpare = end === this.#start || this.#sequenceAt(end - 1) <= this.#trimPoint;
      // Keep the last buffer: it is still written to, and replicas may not have its records yet.
      const isRetained =
        this.#buffers.length === 1 && (!isSpare || oldest.bytes.length <= bufferBytesMax);
      if (isRetained || !this.#memory.mustTrim(this.#usedBytes, isSpare)) return;
      this.#dropBefore(end);
    }
  }

  /** Drops the records before an absolute index, and the buffers that become empty. */
  #dropBefore(index: number): void {
    if (index > this.#start) this.#floor = this.#sequenceAt(index - 1);
    this.#start = index;
    while (this.#buffers.length > 0 && (this.#buffers.at(1)?.first ?? this.#end) <= index) {
      this.#release(this.#buffers.shift());
      this.#firstBuffer++;
    }
    if (this.#buffers.length === 0) {
      this.#view = emptyView;
      this.#usable = 0;
    }
    const capacity = this.#capacity;
    if (capacity > capacityMin && this.length < capacity / 4) this.#resize(capacity / 2);
  }

  #release(buffer: LogBuffer | undefined): void {
    if (buffer === undefined) return;
    this.#addUsage(-buffer.bytes.length);
    if (!buffer.isBorrowed) this.#memory.recycle(buffer.view);
  }

  #addUsage(change: number): void {
    this.#usedBytes += change;
    this.#memory.addUsage(change);
  }

  /** Changes the capacity, which is a power of two. */
  #resize(to: number): void {
    const entries = new Float64Array(to * entryLength);
    for (let index = this.#start; index < this.#end; index++) {
      const base = (index & (to - 1)) * entryLength;
      for (let i = 0; i < entryLength; i++) entries[base + i] = this.#fieldAt(index, i);
    }
    this.#addUsage((to - this.#capacity) * entryOverheadBytes);
    this.#entries = entries;
    this.#capacity = to;
  }
}
