// Incremental parser for RESP requests, however they are split across reads. Memory is bounded: a
// client may announce any length, but space is allocated only for bytes that have arrived.
// Hot path: `npm run bench -- mix`.

import { pooledCopy } from "../../base/byte-pool.js";
import { emptyView, viewOf } from "../../base/byte-ranges.js";
import { limits } from "../../model/limits.js";

/** The client violated the protocol, so no further input can be parsed. */
export class ProtocolError extends Error {
  override readonly name = "ProtocolError";
}

const cr = 0x0d;
const lf = 0x0a;
const star = 0x2a;
const dollar = 0x24;
const space = 0x20;
const zero = 0x30;
const noBytes = new Uint8Array(0);
/** The number of argument positions retained for the next request. */
const defaultArgs = 64;

const {
  respLineBytesMax: lineBytesMax,
  respBulkBytesMax: bulkBytesMax,
  respRequestBytesMax: requestBytesMax,
} = limits;
/** An oversized string below this length, which Redis would accept, is read and discarded. */
const discardBytesMax = 512 * 1024 * 1024;

/** The last borrowed buffer, which all sockets share. */
let borrowed: { readonly bytes: Uint8Array; readonly view: DataView } = {
  bytes: noBytes,
  view: emptyView,
};

export class RequestParser {
  /** The arguments of the request that {@link next} found: `bytes[starts[i], ends[i])`. */
  bytes: Uint8Array = noBytes;
  readonly starts: number[] = [];
  readonly ends: number[] = [];
  count = 0;
  /** Why the request that {@link next} found is rejected: it exceeded a size limit. */
  refusal: string | undefined;
  /** Whether the client has authenticated. Unauthenticated clients may send only short requests. */
  isAuthenticated = true;
  /** Where the unread bytes are, and where the current request begins. */
  #buffer: Uint8Array = noBytes;
  #view: DataView | undefined;
  #from = 0;
  #at = 0;
  #end = 0;
  /** Whether the parser owns the buffer, so that it may write past `#end`. */
  #isOwned = false;
  /** Whether the buffer is borrowed from a socket. If so, no request has been started in it. */
  #isBorrowed = false;
  /** The number of arguments still to read; −1 until the request's header has been read. */
  #missing = -1;
  /** The length of the next argument; −1 until its header line has been read. */
  #length = -1;
  /** The bytes still to discard from a rejected request's argument, including its terminator. */
  #discardBytes = 0;

  /** Bytes of the request that {@link next} found. */
  get requestBytes(): number {
    return (this.ends[this.count - 1] ?? 0) - (this.starts[0] ?? 0);
  }

  /** The bytes buffered for an incomplete request. */
  get heldBytes(): number {
    return this.#end === this.#from ? 0 : this.#buffer.length;
  }

  /** Whether everything was read. */
  get isEmpty(): boolean {
    return this.#from === this.#end && this.#missing < 0;
  }

  /** Whether the parser is at a request boundary. */
  get isAtBoundary(): boolean {
    return this.#missing < 0 && this.#at < this.#end;
  }

  /**
   * The unread bytes are `view[unreadStart, unreadEnd)`, for fast paths that match raw bytes.
   */
  get view(): DataView {
    this.#view ??= this.#buffer === noBytes ? emptyView : viewOf(this.#buffer);
    return this.#view;
  }

  get unreadStart(): number {
    return this.#at;
  }

  get unreadEnd(): number {
    return this.#end;
  }

  /** Skips the requests up to this position, which another parser has read. */
  skipTo(at: number): void {
    this.#from = at;
    this.#at = at;
  }

  /** Releases the memory of parsed requests, since most clients are usually idle. */
  release(): void {
    if (this.#end !== this.#from) {
      this.ensureOwned();
      return;
    }
    this.#isBorrowed = false;
    this.#buffer = noBytes;
    this.#view = undefined;
    this.#from = 0;
    this.#at = 0;
    this.#end = 0;
    this.bytes = noBytes;
    this.count = 0;
    if (this.starts.length <= defaultArgs) return;
    this.starts.length = 0;
    this.ends.length = 0;
  }

  /**
   * Borrows the first bytes of a reused buffer; see {@link ensureOwned}. The parser must be empty.
   */
  borrow(bytes: Uint8Array, length: number): void {
    if (borrowed.bytes !== bytes) borrowed = { bytes, view: viewOf(bytes) };
    this.#buffer = bytes;
    this.#view = borrowed.view;
    this.#isBorrowed = true;
    this.#from = 0;
    this.#at = 0;
    this.#end = length;
  }

  /**
   * Copies the unread bytes if they are borrowed. Call it, or {@link release}, before they change.
   */
  ensureOwned(): void {
    if (!this.#isBorrowed) return;
    this.#isBorrowed = false;
    const unread = pooledCopy(this.#buffer, this.#at, this.#end);
    this.#end = 0;
    this.#from = 0;
    this.push(unread);
  }

  /** Adds received bytes. Read all requests before the next call. */
  push(bytes: Uint8Array): void {
    // Slicing a Buffer would create a view that retains the whole input chunk.
    const isPlain = bytes.constructor === Uint8Array;
    const chunk = isPlain ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    const left = this.#end - this.#from;
    if (left === 0) {
      this.#buffer = chunk;
      this.#view = undefined;
      this.#isOwned = false;
      this.#from = 0;
      this.#at = 0;
      this.#end = chunk.length;
      return;
    }
    const needed = left + chunk.length;
    if (!this.#isOwned || this.#end + chunk.length > this.#buffer.length) {
      // Earlier requests may still be used, so their bytes stay where they are.
      const grown = new Uint8Array(Math.max(needed, Math.min(2 * needed, requestBytesMax)));
      grown.set(this.#buffer.subarray(this.#from, this.#end));
      this.#move(grown, left);
    }
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /**
   * Finds the next request. Returns false if it has not arrived completely.
   * @throws {ProtocolError} when the input is malformed
   */
  next(): boolean {
    // Command handlers may retain the arguments.
    this.ensureOwned();
    while (this.#at < this.#end || this.#missing === 0) {
      if (this.#missing < 0 && !this.#begin()) return false;
      while (this.#missing > 0) if (!this.#readArg()) return false;
      this.#missing = -1;
      this.#from = this.#at;
      if (this.count > 0 || this.refusal !== undefined) return true;
    }
    return false;
  }

  /** Views of all arguments. */
  args(): Uint8Array[] {
    // The constructor is twice as fast as `subarray`.
    const { buffer, byteOffset } = this.bytes;
    const { starts, ends, count } = this;
    const args: Uint8Array[] = [];
    for (let i = 0; i < count; i++) {
      const start = starts[i] ?? 0;
      args.push(new Uint8Array(buffer, byteOffset + start, (ends[i] ?? 0) - start));
    }
    return args;
  }

  /** Reads the first line of a request. Returns false if it is not complete. */
  #begin(): boolean {
    this.#from = this.#at;
    this.count = 0;
    this.refusal = undefined;
    this.bytes = this.#buffer;
    if (this.#buffer[this.#at] !== star) return this.#readInline();
    const args = this.#readNumber(star, "invalid multibulk length", "too big mbulk count string");
    if (args === undefined) return false;
    if (args > limits.respArgsMax) throw new ProtocolError("invalid multibulk length");
    if (args > limits.respUnauthenticatedArgsMax && !this.isAuthenticated) {
      throw new ProtocolError("unauthenticated multibulk length");
    }
    this.#missing = Math.max(0, args);
    return true;
  }

  /** Reads the next argument. Returns false if it is not complete. */
  #readArg(): boolean {
    if (this.#length < 0) {
      const first = this.#buffer[this.#at];
      if (this.#at < this.#end && first !== dollar) {
        throw new ProtocolError(`expected '$', got '${String.fromCharCode(first ?? 0)}'`);
      }
      const length = this.#readNumber(dollar, "invalid bulk length", "too big bulk count string");
      if (length === undefined) return false;
      if (length < 0 || length >= discardBytesMax) throw new ProtocolError("invalid bulk length");
      if (length > limits.respUnauthenticatedBulkBytesMax && !this.isAuthenticated) {
        throw new ProtocolError("unauthenticated bulk length");
      }
      if (length > bulkBytesMax) {
        this.refusal ??= `ERR an argument exceeds the limit of ${bulkBytesMax} bytes`;
      } else if (this.#at - this.#from + length > requestBytesMax) {
        this.refusal ??= `ERR the request exceeds the limit of ${requestBytesMax} bytes`;
      }
      this.#length = length;
      this.#discardBytes = length + 2;
    }
    if (this.refusal !== undefined) return this.#skip();
    const end = this.#at + this.#length;
    if (end + 2 > this.#end) return false;
    if (this.#buffer[end] !== cr || this.#buffer[end + 1] !== lf) {
      throw new ProtocolError("missing CRLF after a bulk string");
    }
    this.starts[this.count] = this.#at;
    this.ends[this.count] = end;
    this.count++;
    this.#missing--;
    this.#length = -1;
    this.#at = end + 2;
    return true;
  }

  /** Discards an argument of a rejected request. Returns false if more input is needed. */
  #skip(): boolean {
    const arrived = Math.min(this.#discardBytes, this.#end - this.#at);
    this.#discardBytes -= arrived;
    this.#at += arrived;
    this.#from = this.#at;
    this.count = 0;
    if (this.#discardBytes > 0) return false;
    this.#missing--;
    this.#length = -1;
    return true;
  }

  /** Reads a line with a type byte and a number. Returns undefined if it is incomplete. */
  #readNumber(type: number, invalid: string, tooLong: string): number | undefined {
    const bytes = this.#buffer;
    let at = this.#at + 1;
    const isNegative = bytes[at] === 0x2d && at < this.#end;
    if (isNegative) at++;
    const first = at;
    let value = 0;
    for (; at < this.#end; at++) {
      const digit = ((bytes[at] ?? 0) - zero) >>> 0;
      if (digit > 9) break;
      value = value * 10 + digit;
      if (at - first > 15) throw new ProtocolError(invalid);
    }
    if (at + 1 >= this.#end) {
      if (at < this.#end && bytes[at] !== cr) throw new ProtocolError(invalid);
      if (at - this.#at > lineBytesMax) throw new ProtocolError(tooLong);
      return undefined;
    }
    if (at === first || bytes[at] !== cr || bytes[at + 1] !== lf || bytes[this.#at] !== type) {
      throw new ProtocolError(invalid);
    }
    this.#at = at + 2;
    return isNegative ? -value : value;
  }

  /** Parses an inline command. Returns false if the line is incomplete. */
  #readInline(): boolean {
    const line = this.#buffer.subarray(this.#at, this.#end);
    const length = line.indexOf(lf);
    if (length > lineBytesMax || (length < 0 && line.length > lineBytesMax)) {
      throw new ProtocolError("too big inline request");
    }
    if (length < 0) return false;
    const args = argsOf(
      line.subarray(0, length > 0 && line[length - 1] === cr ? length - 1 : length),
    );
    this.#at += length + 1;
    this.#missing = 0;
    const size = args.reduce((sum, arg) => sum + arg.length, 0);
    this.bytes = new Uint8Array(size);
    let at = 0;
    for (const arg of args) {
      this.bytes.set(arg, at);
      this.starts[this.count] = at;
      at += arg.length;
      this.ends[this.count] = at;
      this.count++;
    }
    return true;
  }

  #move(to: Uint8Array, length: number): void {
    const by = this.#from;
    for (let i = 0; i < this.count; i++) {
      this.starts[i] = (this.starts[i] ?? 0) - by;
      this.ends[i] = (this.ends[i] ?? 0) - by;
    }
    this.#at -= by;
    this.#from = 0;
    this.#end = length;
    this.#buffer = to;
    this.#view = undefined;
    this.bytes = to;
    this.#isOwned = true;
  }
}

const quotes: ReadonlySet<number> = new Set([0x22, 0x27]);
const escapes: ReadonlyMap<number, number> = new Map(
  [..."nrtba"].map((letter, at) => [letter.charCodeAt(0), [0x0a, 0x0d, 0x09, 0x08, 0x07][at] ?? 0]),
);
const backslash = 0x5c;
const letterX = 0x78;

/** The arguments of a line, separated by spaces; quoted ones may contain spaces and escapes. */
function argsOf(line: Uint8Array): Uint8Array[] {
  const args: Uint8Array[] = [];
  let at = 0;
  while (at < line.length) {
    if ((line[at] ?? 0) <= space) {
      at++;
      continue;
    }
    const arg: number[] = [];
    const quote = quotes.has(line[at] ?? 0) ? line[at++] : undefined;
    for (; ; at++) {
      const byte = line[at];
      if (byte === undefined && quote !== undefined) {
        throw new ProtocolError("unbalanced quotes in request");
      }
      if (byte === undefined || byte === quote || (quote === undefined && byte <= space)) break;
      if (byte !== backslash || quote === undefined) {
        arg.push(byte);
        continue;
      }
      const next = line[++at] ?? 0;
      const hex = String.fromCharCode(line[at + 1] ?? 0, line[at + 2] ?? 0);
      if (quote === 0x22 && next === letterX && /^[0-9a-f]{2}$/i.test(hex)) {
        arg.push(Number.parseInt(hex, 16));
        at += 2;
      } else if (quote === 0x22) arg.push(escapes.get(next) ?? next);
      else if (next === quote) arg.push(next);
      else arg.push(backslash, next);
    }
    if (quote !== undefined && (line[++at] ?? space) > space) {
      throw new ProtocolError("unbalanced quotes in request");
    }
    args.push(Uint8Array.from(arg));
  }
  return args;
}
