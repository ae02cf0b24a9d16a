// The bytes of a stream on a socket. Each side sends a preface and then packets: a byte for the
// type, four for the length (big endian), and the payload. Hot path: bench:sdk.

import { FrameError, FrameReader } from "../wire/frame-reader.js";
import { FrameWriter } from "../wire/frame-writer.js";
import type { Ending } from "./frame-stream.js";

/** Servers of HTTP/2 refuse it at its first byte, those of HTTP/1 at its empty line. */
export const preface = Buffer.from("HOLDFAST/1\r\n\r\n");

/** Packets of other types are skipped, so that later releases can add some. */
export const packetType = { frame: 0, end: 1, ping: 2, pong: 3 } as const;

export const headerBytes = 5;

export function writeHeader(to: Buffer, type: number, length: number): void {
  to[0] = type;
  to.writeUInt32BE(length, 1);
}

/** Cuts a connection's bytes into packets. A length alone reserves no memory. */
export class PacketReader {
  /** The longest payload that is accepted. */
  payloadBytesMax: number;
  readonly #take: (type: number, payload: Buffer) => void;
  /** How much of the preface has arrived. */
  #prefaceBytes = 0;
  /** The beginning of an incomplete packet, and the length at which to look at it again. */
  #pieces: Buffer[] = [];
  #piecesBytes = 0;
  #neededBytes = 0;

  constructor(payloadBytesMax: number, take: (type: number, payload: Buffer) => void) {
    this.payloadBytesMax = payloadBytesMax;
    this.#take = take;
  }

  /** Hands on all packets that these bytes complete. Returns their fault, if they have one. */
  read(chunk: Buffer): "foreign" | "too-large" | undefined {
    let at = 0;
    for (; this.#prefaceBytes < preface.length && at < chunk.length; at++) {
      if (chunk[at] !== preface[this.#prefaceBytes++]) return "foreign";
    }
    while (at < chunk.length) {
      let bytes = chunk;
      let start = at;
      if (this.#piecesBytes > 0) {
        const end = Math.min(chunk.length, at + this.#neededBytes - this.#piecesBytes);
        this.#pieces.push(chunk.subarray(at, end));
        this.#piecesBytes += end - at;
        at = end;
        if (this.#piecesBytes < this.#neededBytes) break;
        bytes = Buffer.concat(this.#pieces, this.#piecesBytes);
        start = 0;
        this.#pieces = [];
        this.#piecesBytes = 0;
      }
      const end = this.#readPacket(bytes, start);
      if (end === undefined) return "too-large";
      if (bytes === chunk) at = end;
    }
    return undefined;
  }

  /** Hands on one packet, or keeps its beginning. Returns where it stopped, unless too large. */
  #readPacket(bytes: Buffer, start: number): number | undefined {
    const left = bytes.length - start;
    const length = left < headerBytes ? 0 : bytes.readUInt32BE(start + 1);
    if (length > this.payloadBytesMax) return undefined;
    if (left < headerBytes + length) {
      this.#pieces.push(bytes.subarray(start));
      this.#piecesBytes = left;
      this.#neededBytes = headerBytes + length;
      return bytes.length;
    }
    const end = start + headerBytes + length;
    this.#take(bytes[start] ?? 0, bytes.subarray(start + headerBytes, end));
    return end;
  }
}

/** The first frame of the side that dials. The other side answers with an empty frame, or ends. */
export type Opening = {
  /** The gRPC method whose messages the frames are, such as "/cache.v1.CacheService/Session". */
  readonly path: string;
  /** As the header of that name. */
  readonly authorization?: string | undefined;
};

// Openings and endings are protobuf messages: field 1 is a number, fields 2 and 3 are bytes.
const numberKey = 0x08;
const firstKey = 0x12;
const secondKey = 0x1a;

export function encodeOpening({ path, authorization }: Opening): Buffer {
  const writer = new FrameWriter(256);
  writer.text(firstKey, path);
  if (authorization !== undefined) writer.text(secondKey, authorization);
  return writer.written;
}

/** undefined = the bytes are malformed. */
export function decodeOpening(bytes: Buffer): Opening | undefined {
  const fields = fieldsOf(bytes);
  return fields && { path: String(fields.first ?? ""), authorization: fields.second?.toString() };
}

export function encodeEnding({ code, details, error }: Ending): Buffer {
  const writer = new FrameWriter(256);
  writer.uint(numberKey, code);
  writer.text(firstKey, details);
  if (error !== undefined) writer.bytes(secondKey, error);
  return writer.written;
}

/** undefined = the bytes are malformed. */
export function decodeEnding(bytes: Buffer): Ending | undefined {
  const fields = fieldsOf(bytes);
  return (
    fields && { code: fields.number, details: String(fields.first ?? ""), error: fields.second }
  );
}

type Fields = { number: number; first?: Buffer; second?: Buffer };

function fieldsOf(bytes: Buffer): Fields | undefined {
  const reader = new FrameReader();
  reader.open(bytes);
  const fields: Fields = { number: 0 };
  try {
    while (reader.at < bytes.length) {
      const key = reader.varint();
      if (key === numberKey) fields.number = reader.varint();
      else if (key === firstKey || key === secondKey) {
        const end = reader.end(bytes.length);
        fields[key === firstKey ? "first" : "second"] = bytes.subarray(reader.at, end);
        reader.at = end;
      } else reader.skip(key, bytes.length);
    }
    reader.ended(bytes.length);
    return fields;
  } catch (error) {
    if (error instanceof FrameError) return undefined;
    throw error;
  }
}
