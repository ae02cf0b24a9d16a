// A bounded window of a copy's latest records. It serves lagging copies, and tells a rewinding copy
// which keys to fetch again. Records are kept as bytes in a few large pieces: millions of objects
// on the heap would make garbage collection stop the process. Records that every copy has are
// mostly dropped.

import { assert } from "../base/assert.js";
import { Reader, Writer } from "../base/binary.js";
import { emptyBytes } from "../base/bytes.js";
import { RingBuffer } from "../base/ring-buffer.js";
import type { DataRecord } from "../model/data-record.js";
import type { Sequence, ShardTime } from "../model/ids.js";
import type { LogMemory } from "./log-memory.js";
import type { StreamRecord } from "./message.js";
import { decodeStreamRecord, encodeStreamRecord, roomFor } from "./stream-record.js";

export type LogOptions = {
  readonly recordsMax: number;
  /** Shared by all logs of the process. */
  readonly memory: LogMemory;
};

export type RecordLink = {
  /** The record before it. */
  readonly previous: Sequence;
  /** It may have removed items without naming them: a rewind cannot cross it. */
  readonly unnamed: boolean;
};

/** A record in the window; its bytes are decoded on first use. */
export class StreamEntry implements StreamRecord {
  readonly sequence: Sequence;
  /** A view that stays valid, but keeps the whole piece of memory alive. */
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

  /** The bytes it counts for, in the window and in flight. */
  get bytes(): number {
    return chargeOf(this.encoded.length);
  }

  #decoded(): StreamRecord {
    this.#read ??= decodeStreamRecord(new Reader(this.encoded));
    return this.#read;
  }
}

/** Bytes that an entry costs beside its content. */
const entryOverheadBytes = 20;
const capacityMin = 16;
/** Sizes of the pieces of memory for records; a larger record gets its own. */
const pieceMin = 1024;
const pieceMax = 32 * 1024;
/** A log's share of the memory has at least this many pieces, which it drops one by one. */
const piecesPerShare = 4;

/** A piece of memory, and the absolute index of the first record in it. */
type Piece = { readonly bytes: Uint8Array; readonly first: number };

function chargeOf(length: number): number {
  return length + entryOverheadBytes;
}

/** The read-only part of the log. */
export type RecordWindow = Pick<ReplicationLog, "at" | "end" | "floor" | "indexAfter">;

/** The latest records of a copy, oldest first, each also found by its absolute index. */
export class ReplicationLog {
  readonly #pieces = new RingBuffer<Piece>();
  /** The number of the first piece still held, counting all pieces there ever were. */
  #firstPiece = 0;
  /** Bytes used of the last piece. */
  #used = 0;
  readonly #writer = new Writer(emptyBytes);
  /** A ring, by absolute index modulo its length, which is a power of two. */
  #sequences = new Float64Array(capacityMin);
  /** The piece's number times `pieceMax`, plus the offset in it. */
  #offsets = new Float64Array(capacityMin);
  /** Twice the length, plus 1 for a record that removed items without naming them. */
  #lengths = new Uint32Array(capacityMin);
  readonly #recordsMax: number;
  readonly #memory: LogMemory;
  /** Absolute index of the oldest record, and of the next one; they only grow. */
  #start = 0;
  #end = 0;
  /** Bytes of all pieces and places. */
  #held = 0;
  #floor: Sequence;
  /** Every copy has the records up to here. */
  #settled: Sequence;

  constructor({ recordsMax, memory }: LogOptions, floor: Sequence) {
    this.#recordsMax = recordsMax;
    this.#memory = memory;
    this.#floor = floor;
    this.#settled = floor;
    memory.countLogs(1);
    this.#hold(capacityMin * entryOverheadBytes);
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
  get held(): number {
    return this.#held;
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

  /** Every copy has the records up to `sequence`: they may be dropped when memory is short. */
  settle(sequence: Sequence): void {
    this.#settled = sequence;
    this.#makeRoom();
  }

  /** Frees all memory; the log cannot be used afterwards. */
  close(): void {
    this.#memory.hold(-this.#held);
    this.#memory.countLogs(-1);
  }

  /** Adds the record that follows the last. */
  push(entry: StreamRecord, { previous, unnamed }: RecordLink): void {
    const { sequence } = entry;
    assert(
      previous === this.last && sequence > previous,
      () => `I9: record ${sequence} after ${previous} put behind ${this.last}`,
    );
    if (this.length === this.#sequences.length) this.#resize(2 * this.length);
    const slot = this.#slot(this.#end);
    const length = this.#write(entry);
    this.#offsets[slot] = (this.#firstPiece + this.#pieces.length - 1) * pieceMax + this.#used;
    this.#sequences[slot] = sequence;
    this.#lengths[slot] = length * 2 + (unnamed ? 1 : 0);
    this.#used += length;
    this.#end++;
    if (this.length > this.#recordsMax) this.#dropBefore(this.#end - this.#recordsMax);
    this.#makeRoom();
  }

  /** The record at an absolute index; undefined if it was dropped or does not exist yet. */
  at(index: number): StreamEntry | undefined {
    if (index < this.#start || index >= this.#end) return undefined;
    const slot = this.#slot(index);
    const start = this.#offsets[slot] ?? 0;
    const piece = this.#pieces.at(Math.floor(start / pieceMax) - this.#firstPiece);
    assert(piece !== undefined, () => `record ${this.#sequenceAt(index)} has lost its bytes`);
    const offset = start % pieceMax;
    const encoded = piece.bytes.subarray(offset, offset + this.#lengthAt(index));
    return new StreamEntry(this.#sequenceAt(index), encoded, (this.#lengths[slot] ?? 0) % 2 === 1);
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
    while ((this.#lastPiece?.first ?? -1) >= this.#end) this.#release(this.#pieces.pop());
    // Views of the dropped records may still exist, so their bytes are never reused.
    this.#used = this.#lastPiece?.bytes.length ?? 0;
  }

  /** Empties the window; the next record follows `floor`. */
  reset(floor: Sequence): void {
    this.#dropBefore(this.#end);
    this.#floor = floor;
    this.#settled = floor;
  }

  /** Starts with the last records of another window, up to `max`. */
  follow(other: ReplicationLog, max: number): void {
    const first = Math.max(other.#start, other.#end - max);
    // ⚑ inherited-window-has-a-floor
    this.reset(first === other.#start ? other.floor : other.#sequenceAt(first - 1));
    for (let index = first; index < other.end; index++) {
      const entry = other.at(index);
      if (entry !== undefined) this.push(entry, { previous: this.last, unnamed: entry.unnamed });
    }
  }

  #slot(index: number): number {
    return index % this.#sequences.length;
  }

  #sequenceAt(index: number): Sequence {
    return (this.#sequences[this.#slot(index)] ?? 0) as Sequence;
  }

  #lengthAt(index: number): number {
    return (this.#lengths[this.#slot(index)] ?? 0) >>> 1;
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

  /** Writes the record at the end of the last piece; returns its length in bytes. */
  #write(entry: StreamRecord): number {
    const last = this.#lastPiece?.bytes;
    const room = roomFor(entry);
    const hasRoom = last !== undefined && this.#used + room <= Math.min(last.length, pieceMax);
    const piece = hasRoom ? last : this.#begin(room);
    const writer = this.#writer.open(piece, this.#used);
    encodeStreamRecord(writer, entry);
    const { length } = writer;
    // The record was larger than estimated.
    if (!writer.isIn(piece)) this.#begin(length).set(writer.finish());
    return length;
  }

  get #lastPiece(): Piece | undefined {
    return this.#pieces.at(this.#pieces.length - 1);
  }

  /** Begins a new piece of memory, of at least `bytes`. */
  #begin(room: number): Uint8Array {
    const usual = Math.min(pieceMax, this.#held, this.#memory.spareShare / piecesPerShare);
    const bytes = new Uint8Array(Math.max(room, pieceMin, Math.floor(usual)));
    this.#pieces.push({ bytes, first: this.#end });
    this.#used = 0;
    this.#hold(bytes.length);
    return bytes;
  }

  /** Drops the oldest records, a piece at a time, while the logs exceed their limit. */
  #makeRoom(): void {
    while (this.#memory.isShort(this.#held, true)) {
      const oldest = this.#pieces.at(0);
      if (oldest === undefined) return;
      const end = this.#pieces.at(1)?.first ?? this.#end;
      const isSpare = end === this.#start || this.#sequenceAt(end - 1) <= this.#settled;
      // Keep the last piece: it is still written to, and copies may not have its records yet.
      const isKept = this.#pieces.length === 1 && (!isSpare || oldest.bytes.length <= pieceMax);
      if (isKept || !this.#memory.isShort(this.#held, isSpare)) return;
      this.#dropBefore(end);
    }
  }

  /** Drops the records before an absolute index, and the pieces that hold no others. */
  #dropBefore(index: number): void {
    if (index > this.#start) this.#floor = this.#sequenceAt(index - 1);
    this.#start = index;
    while (this.#pieces.length > 0 && (this.#pieces.at(1)?.first ?? this.#end) <= index) {
      this.#release(this.#pieces.shift());
      this.#firstPiece++;
    }
    const capacity = this.#sequences.length;
    if (capacity > capacityMin && this.length < capacity / 4) this.#resize(capacity / 2);
  }

  #release(piece: Piece | undefined): void {
    this.#hold(-(piece?.bytes.length ?? 0));
  }

  #hold(change: number): void {
    this.#held += change;
    this.#memory.hold(change);
  }

  /** Changes the number of places, a power of two. */
  #resize(to: number): void {
    const from = this.#sequences.length;
    const sequences = new Float64Array(to);
    const offsets = new Float64Array(to);
    const lengths = new Uint32Array(to);
    for (let index = this.#start; index < this.#end; index++) {
      sequences[index % to] = this.#sequences[index % from] ?? 0;
      offsets[index % to] = this.#offsets[index % from] ?? 0;
      lengths[index % to] = this.#lengths[index % from] ?? 0;
    }
    this.#sequences = sequences;
    this.#offsets = offsets;
    this.#lengths = lengths;
    this.#hold((to - from) * entryOverheadBytes);
  }
}
