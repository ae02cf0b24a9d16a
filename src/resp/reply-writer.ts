// Encodes RESP2 and RESP3 replies. Hot path: bench:resp.

import { copyRange, emptyView, viewOf } from "../base/byte-ranges.js";
import { utf8 } from "../base/bytes.js";
import { CacheError } from "../model/cache-error.js";
import { limits } from "../model/limits.js";
import type { Reply } from "./reply.js";

/** The version of the protocol that a client speaks. */
export type RespVersion = 2 | 3;

/** Replies are written one behind the other into pieces of this size. */
const pieceBytes = 32 * 1024;
/** A piece with less room left is not continued. */
const roomMin = 1024;

const cr = 0x0d;
const lf = 0x0a;
const lineEnd = cr | (lf << 8);
/** The most bytes around a string. */
const bulkEnvelopeBytes = 16;
const noBytes = new Uint8Array(0);
/** "$0\r\n" to "$1023\r\n", and the same for numbers: most replies begin with one of them. */
const preparedCount = 1024;
const bulkHeads = Array.from({ length: preparedCount }, (_, length) => utf8(`$${length}\r\n`));
const integers = Array.from({ length: preparedCount }, (_, value) => utf8(`:${value}\r\n`));
/** "+OK\r" as a word. */
const okWord = 0x0d4b4f2b;
const nulls = { 2: utf8("$-1\r\n"), 3: utf8("_\r\n") } as const;
const noLists = { 2: utf8("*-1\r\n"), 3: utf8("_\r\n") } as const;

/** Collects replies until they are taken. */
export class ReplyWriter {
  version: RespVersion = 2;
  readonly #bytesMax: number;
  #bytes: Uint8Array = noBytes;
  #view: DataView = emptyView;
  #start = 0;
  #end = 0;

  /** @param bytesMax how many bytes it may hold at once */
  constructor(bytesMax: number = Number.POSITIVE_INFINITY) {
    this.#bytesMax = bytesMax;
  }

  /** Bytes that were written and not taken. */
  get length(): number {
    return this.#end - this.#start;
  }

  /** Everything written since the last call. The bytes are not changed any more. */
  take(): Uint8Array {
    const taken = this.#bytes.subarray(this.#start, this.#end);
    this.#start = this.#end;
    return taken;
  }

  /** Gives away as much as somebody takes who keeps nothing. Its memory is then used again. */
  offer(to: { writeNow(bytes: Uint8Array, start: number, length: number): number }): void {
    const taken = to.writeNow(this.#bytes, this.#start, this.length);
    if (taken === this.length && this.#bytes.length === pieceBytes) this.#end = this.#start;
    else this.#start += taken;
  }

  /** Forgets what was written since it had this length. */
  cut(length: number): void {
    this.#end = this.#start + length;
  }

  ok(): void {
    this.#reserve(5);
    const at = this.#end;
    this.#view.setInt32(at, okWord, true);
    this.#view.setUint8(at + 4, lf);
    this.#end = at + 5;
  }

  null(): void {
    this.#raw(nulls[this.version]);
  }

  integer(value: number | bigint): void {
    const line = typeof value === "number" ? integers[value] : undefined;
    if (line === undefined) this.#line(0x3a, String(value));
    else this.#raw(line);
  }

  /** A string, which is `source[start, start + length)`. */
  bulk(source: Uint8Array, start = 0, length: number = source.length): void {
    const head = bulkHeads[length];
    if (head === undefined) this.#line(0x24, String(length));
    else this.#raw(head);
    this.#reserve(length + 2);
    const bytes = this.#bytes;
    let at = this.#end;
    if (length > 64) {
      bytes.set(source.subarray(start, start + length), at);
      at += length;
    } else {
      for (let from = start, end = start + length; from < end; from++)
        bytes[at++] = source[from] ?? 0;
    }
    bytes[at++] = cr;
    bytes[at++] = lf;
    this.#end = at;
  }

  /** The same for a string in a view. */
  bulkFrom(source: DataView, start: number, length: number): void {
    this.#reserve(length + bulkEnvelopeBytes);
    const view = this.#view;
    let digits = 1;
    for (let power = 10; power <= length; power *= 10) digits++;
    const at = this.#end + 1 + digits;
    view.setUint8(this.#end, 0x24);
    for (let rest = length, place = at - 1; place > this.#end; place--, rest = (rest / 10) | 0) {
      view.setUint8(place, 0x30 + (rest % 10));
    }
    view.setUint16(at, lineEnd, true);
    copyRange(view, at + 2, source, start, length);
    view.setUint16(at + 2 + length, lineEnd, true);
    this.#end = at + 4 + length;
  }

  reply(value: Reply): void {
    if (value === null) this.null();
    else if (typeof value === "number" || typeof value === "bigint") this.integer(value);
    else if (typeof value === "string") this.bulk(utf8(value));
    else if (value instanceof Uint8Array) this.bulk(value);
    else if (isList(value)) this.#list(0x2a, value);
    else this.#rare(value);
  }

  #rare(
    value: Exclude<Reply, null | number | bigint | string | Uint8Array | readonly Reply[]>,
  ): void {
    const isThird = this.version === 3;
    switch (value.kind) {
      case "status":
        this.#line(0x2b, oneLine(value.text));
        return;
      case "error":
        this.#line(0x2d, oneLine(value.text));
        return;
      case "map":
        this.#line(isThird ? 0x25 : 0x2a, String(value.entries.length * (isThird ? 1 : 2)));
        for (const [key, item] of value.entries) {
          this.reply(key);
          this.reply(item);
        }
        return;
      case "rows":
        if (isThird) this.reply({ kind: "map", entries: value.entries });
        else this.#list(0x2a, value.entries);
        return;
      case "pairs":
        this.#list(0x2a, isThird ? value.entries : value.entries.flat());
        return;
      case "set":
        this.#list(isThird ? 0x7e : 0x2a, value.items);
        return;
      case "push":
        this.#list(isThird ? 0x3e : 0x2a, value.items);
        return;
      case "double":
        if (isThird) this.#line(0x2c, doubleText(value.value));
        else this.bulk(utf8(doubleText(value.value)));
        return;
      case "boolean":
        if (isThird) this.#line(0x23, value.value ? "t" : "f");
        else this.integer(value.value ? 1 : 0);
        return;
      case "text":
        if (isThird) this.#text(utf8(value.text));
        else this.bulk(utf8(value.text));
        return;
      case "no-list":
        this.#raw(noLists[this.version]);
        return;
      case "encoded":
        this.#raw(value.bytes);
        return;
    }
  }

  #text(text: Uint8Array): void {
    this.#line(0x3d, String(text.length + 4));
    this.#raw(utf8("txt:"));
    this.#raw(text);
    this.#raw(utf8("\r\n"));
  }

  #list(sign: number, items: readonly Reply[]): void {
    this.#line(sign, String(items.length));
    for (const item of items) this.reply(item);
  }

  #line(sign: number, text: string): void {
    const bytes = utf8(text);
    this.#reserve(bytes.length + 3);
    this.#bytes[this.#end++] = sign;
    this.#bytes.set(bytes, this.#end);
    this.#end += bytes.length;
    this.#bytes[this.#end++] = cr;
    this.#bytes[this.#end++] = lf;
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
    if (room < count || (room < roomMin && this.#end === this.#start)) this.#renew(count);
  }

  #renew(count: number): void {
    const { length } = this;
    const needed = length + count;
    if (needed > this.#bytesMax) throw tooLong(this.#bytesMax);
    const wanted = Math.min(this.#bytesMax, length === 0 ? count : 2 * needed);
    const next = new Uint8Array(Math.max(pieceBytes, wanted));
    next.set(this.#bytes.subarray(this.#start, this.#end));
    this.#bytes = next;
    this.#view = viewOf(next);
    this.#start = 0;
    this.#end = length;
  }
}

/**
 * Replies as bytes, each for itself, in memory that they share.
 * @throws {CacheError} INVALID_ARGUMENT when they are too long together
 */
export function encodeReplies(replies: readonly Reply[], version: RespVersion): Uint8Array[] {
  const writer = new ReplyWriter(limits.respReplyBytesMax);
  writer.version = version;
  let bytes = 0;
  return replies.map((reply) => {
    writer.reply(reply);
    bytes += writer.length;
    if (bytes > limits.respReplyBytesMax) throw tooLong(limits.respReplyBytesMax);
    return writer.take();
  });
}

/** Ends every error that a smaller read would avoid. Nodes of all versions match on this text. */
export const askForLess = "ask for less at once";

function tooLong(bytesMax: number): CacheError {
  const text = `the reply would exceed ${bytesMax} bytes: ${askForLess}`;
  return new CacheError("ITEM_TOO_LARGE", text);
}

/** The text of a number as Redis writes it. */
export function doubleText(value: number): string {
  if (Number.isFinite(value)) return Object.is(value, -0) ? "-0" : String(value);
  return Number.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
}

function isList(value: Reply): value is readonly Reply[] {
  return Array.isArray(value);
}

function oneLine(text: string): string {
  return /[\r\n]/.test(text) ? text.replace(/[\r\n]+/g, " ") : text;
}
