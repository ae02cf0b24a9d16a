// Parses RESP2 and RESP3 replies from a Redis server. A reply stays raw bytes until its content is
// needed, since most are only relayed to a client.

import { byteText, emptyBytes } from "../../base/bytes.js";
import { ProtocolError } from "./request-parser.js";

/** The content of a reply. Maps are flat lists, and strings and doubles are bytes. */
export type ParsedReply = null | number | Uint8Array | ServerError | readonly ParsedReply[];

/** An error reply from a server. */
export class ServerError extends Error {
  override readonly name = "ServerError";
}

const newline = 0x0a;
const bufferBytes = 16 * 1024;
const bulkTypes = "$=!";
const listTypes = "*~>";
const lineTypes = "+-:_,#(";

/** A value's first line: where it ends, and how many bytes or values belong to it. */
type Head = { readonly type: string; readonly end: number; readonly size: number };

/**
 * Returns undefined if the line is not complete.
 * @throws {ProtocolError} when it is not a valid reply line
 */
function headAt(bytes: Uint8Array, at: number): Head | undefined {
  if (at >= bytes.length) return undefined;
  const type = String.fromCharCode(bytes[at] ?? 0);
  const isSized = bulkTypes.includes(type) || listTypes.includes(type) || type === "%";
  if (!isSized && !lineTypes.includes(type))
    throw new ProtocolError("the response is not valid RESP; is this a Redis server?");
  const end = bytes.indexOf(newline, at) + 1;
  if (end === 0) return undefined;
  if (!isSized) return { type, end, size: 0 };
  const size = Number(byteText(bytes.subarray(at + 1, end - 2)));
  if (!Number.isSafeInteger(size))
    throw new ProtocolError("the response is not valid RESP; is this a Redis server?");
  return { type, end, size: type === "%" ? 2 * size : size };
}

/** Returns the end offset of a value, excluding nested values. */
function valueEnd({ type, end, size }: Head): number {
  return bulkTypes.includes(type) && size >= 0 ? end + size + 2 : end;
}

function childCount({ type, size }: Head): number {
  return bulkTypes.includes(type) ? 0 : Math.max(0, size);
}

/** Splits the input into replies. No byte is examined twice, however small the chunks are. */
export class ReplyParser {
  #buffer = emptyBytes;
  #length = 0;
  /** Where the current reply begins, how far it is checked, and how many values it still lacks. */
  #start = 0;
  #at = 0;
  #missing = 1;

  push(chunk: Uint8Array): void {
    if (this.#length + chunk.length > this.#buffer.length) {
      // Earlier replies are views of the buffer, so it is never written again.
      const retained = this.#buffer.subarray(this.#start, this.#length);
      this.#buffer = new Uint8Array(Math.max(bufferBytes, 2 * retained.length + chunk.length));
      this.#buffer.set(retained);
      this.#at -= this.#start;
      this.#start = 0;
      this.#length = retained.length;
    }
    this.#buffer.set(chunk, this.#length);
    this.#length += chunk.length;
  }

  /** The next complete reply. @throws {ProtocolError} when the bytes are not valid replies */
  next(): Uint8Array | undefined {
    const bytes = this.#buffer.subarray(0, this.#length);
    while (this.#missing > 0) {
      const head = headAt(bytes, this.#at);
      if (head === undefined || valueEnd(head) > bytes.length) return undefined;
      this.#at = valueEnd(head);
      this.#missing += childCount(head) - 1;
    }
    const reply = bytes.subarray(this.#start, this.#at);
    this.#start = this.#at;
    this.#missing = 1;
    return reply;
  }
}

/** Parses one complete reply. */
export function parseReply(reply: Uint8Array): ParsedReply {
  let at = 0;
  const value = (): ParsedReply => {
    const head = headAt(reply, at);
    if (head === undefined) throw new ProtocolError("the reply is incomplete");
    const { type, end, size } = head;
    const line = reply.subarray(at + 1, end - 2);
    at = valueEnd(head);
    if (size < 0 || type === "_") return null;
    if (type === ":") return Number(byteText(line));
    if (type === "-") return new ServerError(byteText(line));
    if (lineTypes.includes(type)) return line;
    if (!bulkTypes.includes(type)) return Array.from({ length: size }, value);
    const content = reply.subarray(end, end + size);
    return type === "!" ? new ServerError(byteText(content)) : content;
  };
  return value();
}

/** Splits an array reply, such as EXEC's, into its elements. Returns undefined for other types. */
export function splitArrayReply(reply: Uint8Array): Uint8Array[] | undefined {
  const head = headAt(reply, 0);
  if (head?.type !== "*" || head.size < 0) return undefined;
  let at = head.end;
  return Array.from({ length: head.size }, () => {
    const start = at;
    for (let remaining = 1; remaining > 0; remaining--) {
      const inner = headAt(reply, at);
      if (inner === undefined) throw new ProtocolError("the reply is incomplete");
      at = valueEnd(inner);
      remaining += childCount(inner);
    }
    return reply.subarray(start, at);
  });
}

/** Returns an error reply's text, or undefined for other replies. */
export function errorTextOf(reply: Uint8Array): string | undefined {
  return reply[0] === 0x2d ? byteText(reply.subarray(1, -2)) : undefined;
}
