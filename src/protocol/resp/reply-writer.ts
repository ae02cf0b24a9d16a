// Encodes RESP2 and RESP3 replies. Hot path: `npm run bench -- mix`.

import { copyBytes, pooledCopy } from "../../base/byte-pool.js";
import { copyRange, emptyView, viewOf } from "../../base/byte-ranges.js";
import { utf8 } from "../../base/bytes.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { smallerReadHint } from "../../model/released-texts.js";
import { ok, type Reply } from "./reply.js";

/** A client's RESP version. */
export type RespVersion = 2 | 3;

/** Replies are written consecutively into chunks of this size. */
const chunkBytes = 32 * 1024;
/** A chunk with less free space than this is not reused. */
const freeBytesMin = 1024;

const cr = 0x0d;
const lf = 0x0a;
const lineEnd = cr | (lf << 8);
/** The maximum framing overhead of a bulk string. */
const bulkEnvelopeBytes = 16;
const shortTextMax = 64;
const noBytes = new Uint8Array(0);
/** "+OK\r" as a word. */
const okWord = 0x0d4b4f2b;
const nulls = { 2: utf8("$-1\r\n"), 3: utf8("_\r\n") } as const;
const nullArrays = { 2: utf8("*-1\r\n"), 3: utf8("_\r\n") } as const;

/** Buffers encoded replies until the caller drains them. */
export class ReplyWriter {
  version: RespVersion = 2;
  bytesMax: number;
  #bytes: Uint8Array = noBytes;
  #view: DataView = emptyView;
  #buffer: ArrayBufferLike = noBytes.buffer;
  #start = 0;
  #end = 0;

  /** @param bytesMax the limit on buffered bytes */
  constructor(bytesMax: number = Number.POSITIVE_INFINITY) {
    this.bytesMax = bytesMax;
  }

  /** The number of buffered bytes. */
  get length(): number {
    return this.#end - this.#start;
  }

  /** Drains the buffer. The returned bytes are never modified afterwards. */
  take(): Uint8Array {
    const taken = new Uint8Array(this.#buffer, this.#start, this.length);
    this.#start = this.#end;
    return taken;
  }

  /** Truncates the output to this length, and returns a short-lived copy of the removed bytes. */
  takeFrom(length: number): Uint8Array {
    if (length === 0 && this.#bytes.length > chunkBytes) return this.take();
    const taken = pooledCopy(this.#bytes, this.#start + length, this.#end);
    this.truncate(length);
    return taken;
  }

  /** Appends bytes that are already encoded. */
  encoded(source: DataView, start: number, length: number): void {
    this.#reserve(length);
    copyRange(this.#view, this.#end, source, start, length);
    this.#end += length;
  }

  /**
   * Writes as many bytes as the consumer accepts. It must not retain them: the buffer is reused.
   */
  flushTo(to: { writeNow(bytes: Uint8Array, start: number, length: number): number }): void {
    const taken = to.writeNow(this.#bytes, this.#start, this.length);
    if (taken === this.length && this.#bytes.length === chunkBytes) this.#end = this.#start;
    else this.#start += taken;
  }

  /** Truncates the output to this length. */
  truncate(length: number): void {
    this.#end = this.#start + length;
  }

  ok(): void {
    this.#reserve(5);
    const at = this.#end;
    this.#view.setInt32(at, okWord, true);
    this.#view.setUint8(at + 4, lf);
    this.#end = at + 5;
  }

  /** Starts an array whose elements the caller writes next. */
  arrayHeader(length: number): void {
    this.#head(0x2a, length);
  }

  null(): void {
    this.#raw(nulls[this.version]);
  }

  integer(value: number | bigint): void {
    const number = Number(value);
    if (number === (number & 0x3fff_ffff)) this.#head(0x3a, number);
    else this.#line(0x3a, String(value));
  }

  /** Writes `source[start, start + length)` as a bulk string. */
  bulk(source: Uint8Array, start = 0, length: number = source.length): void {
    this.#head(0x24, length, length);
    copyBytes(this.#bytes, this.#end, source, start, start + length);
    this.#endLine(this.#end + length);
  }

  /** Short ASCII text needs no encoded copy. */
  #bulkText(text: string): void {
    const { length } = text;
    let isAscii = length <= shortTextMax;
    for (let i = 0; i < length && isAscii; i++) isAscii = text.charCodeAt(i) < 0x80;
    if (!isAscii) {
      this.bulk(utf8(text));
      return;
    }
    this.#head(0x24, length, length);
    const bytes = this.#bytes;
    const at = this.#end;
    for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i);
    this.#endLine(at + length);
  }

  /** Writes a bulk string from a view. */
  bulkFrom(source: DataView, start: number, length: number): void {
    this.#head(0x24, length, length);
    copyRange(this.#view, this.#end, source, start, length);
    this.#endLine(this.#end + length);
  }

  /** Writes a line with a non-negative number, and reserves room for a line of `bodyBytes`. */
  #head(type: number, value: number, bodyBytes = 0): void {
    this.#reserve(bodyBytes + bulkEnvelopeBytes);
    const bytes = this.#bytes;
    const start = this.#end;
    let last = start + 1;
    for (let power = 10; power <= value; power *= 10) last++;
    bytes[start] = type;
    for (let rest = value, at = last; at > start; at--, rest = (rest / 10) | 0) {
      bytes[at] = 0x30 + (rest % 10);
    }
    this.#endLine(last + 1);
  }

  #endLine(at: number): void {
    this.#view.setUint16(at, lineEnd, true);
    this.#end = at + 2;
  }

  reply(value: Reply): void {
    if (value === null) this.null();
    else if (value === ok) this.ok();
    else if (typeof value === "number" || typeof value === "bigint") this.integer(value);
    else if (typeof value === "string") this.#bulkText(value);
    else if (value instanceof Uint8Array) this.bulk(value);
    else if (isList(value)) this.#list(0x2a, value);
    else this.#tagged(value);
  }

  #tagged(
    value: Exclude<Reply, null | number | bigint | string | Uint8Array | readonly Reply[]>,
  ): void {
    const isResp3 = this.version === 3;
    switch (value.kind) {
      case "encoded":
        this.#raw(value.bytes);
        return;
      case "status":
        this.#line(0x2b, oneLine(value.text));
        return;
      case "error":
        this.#line(0x2d, oneLine(value.text));
        return;
      case "map":
        this.#pairs(isResp3, value.entries);
        return;
      case "rows":
        if (isResp3) this.reply({ kind: "map", entries: value.entries });
        else this.#list(0x2a, value.entries);
        return;
      case "pairs":
        if (isResp3) this.#list(0x2a, value.entries);
        else this.#pairs(false, value.entries);
        return;
      case "set":
        this.#list(isResp3 ? 0x7e : 0x2a, value.items);
        return;
      case "push":
        this.#list(isResp3 ? 0x3e : 0x2a, value.items);
        return;
      case "double":
        if (isResp3) this.#line(0x2c, doubleText(value.value));
        else this.#bulkText(doubleText(value.value));
        return;
      case "boolean":
        if (isResp3) this.#line(0x23, value.value ? "t" : "f");
        else this.integer(value.value ? 1 : 0);
        return;
      case "text":
        if (isResp3) this.#verbatim(utf8(value.text));
        else this.bulk(utf8(value.text));
        return;
      case "null-array":
        this.#raw(nullArrays[this.version]);
        return;
    }
  }

  #verbatim(text: Uint8Array): void {
    this.#line(0x3d, String(text.length + 4));
    this.#raw(utf8("txt:"));
    this.#raw(text);
    this.#raw(utf8("\r\n"));
  }

  #list(type: number, items: readonly Reply[]): void {
    this.#head(type, items.length);
    for (const item of items) this.reply(item);
  }

  /** Writes a map, or a flat list of keys and values. */
  #pairs(isMap: boolean, entries: readonly (readonly [Reply, Reply])[]): void {
    this.#head(isMap ? 0x25 : 0x2a, entries.length * (isMap ? 1 : 2));
    for (const entry of entries) {
      this.reply(entry[0]);
      this.reply(entry[1]);
    }
  }

  #line(type: number, text: string): void {
    const bytes = utf8(text);
    this.#reserve(bytes.length + 3);
    this.#bytes[this.#end] = type;
    copyBytes(this.#bytes, this.#end + 1, bytes);
    this.#endLine(this.#end + 1 + bytes.length);
  }

  #raw(bytes: Uint8Array): void {
    const { length } = bytes;
    this.#reserve(length);
    if (length > 32) this.#bytes.set(bytes, this.#end);
    else for (let i = 0; i < length; i++) this.#bytes[this.#end + i] = bytes[i] ?? 0;
    this.#end += length;
  }

  #reserve(count: number): void {
    const room = this.#bytes.length - this.#end;
    if (room < count || (room < freeBytesMin && this.#end === this.#start)) this.#grow(count);
  }

  #grow(count: number): void {
    const { length } = this;
    const needed = length + count;
    if (needed > this.bytesMax) throw replyTooLong(this.bytesMax);
    const wanted = Math.min(this.bytesMax, length === 0 ? count : 2 * needed);
    const next = new Uint8Array(Math.max(chunkBytes, wanted));
    next.set(this.#bytes.subarray(this.#start, this.#end));
    this.#bytes = next;
    this.#buffer = next.buffer;
    this.#view = viewOf(next);
    this.#start = 0;
    this.#end = length;
  }
}

/**
 * Encodes each reply separately, in a shared buffer.
 * @throws {CacheError} INVALID_ARGUMENT when their total size is too large
 */
export function encodeReplies(
  replies: readonly Reply[],
  version: RespVersion,
  bytesMax: number = limits.respReplyBytesMax,
): Uint8Array[] {
  const writer = idleWriter ?? new ReplyWriter();
  writer.bytesMax = bytesMax;
  idleWriter = undefined;
  writer.version = version;
  const encoded: Uint8Array[] = [];
  let bytes = 0;
  for (const reply of replies) {
    writer.reply(reply);
    bytes += writer.length;
    if (bytes > bytesMax) throw replyTooLong(bytesMax);
    encoded.push(writer.take());
  }
  if (bytes < chunkBytes) idleWriter = writer;
  return encoded;
}

/** A cached writer, whose remaining buffer is reused. Dropped after a failure or a large reply. */
let idleWriter: ReplyWriter | undefined;

export function replyTooLong(bytesMax: number): CacheError {
  const text = `the reply would exceed ${bytesMax} bytes: ${smallerReadHint}`;
  return new CacheError("ITEM_TOO_LARGE", text);
}

/** The text of a number as Redis writes it. */
export function doubleText(value: number): string {
  if (Number.isFinite(value)) return Object.is(value, -0) ? "-0" : String(value);
  return Number.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
}

export function isList(value: Reply): value is readonly Reply[] {
  return Array.isArray(value);
}

function oneLine(text: string): string {
  return /[\r\n]/.test(text) ? text.replace(/[\r\n]+/g, " ") : text;
}
