// The wire format of a frame stream on a raw socket. Each side sends a preface, then packets: one
// type byte, a four-byte big-endian length, and the payload. Hot path: `npm run bench -- sdk`.

import { largeBufferBytes, releaseLargeBuffer, takeLargeBuffer } from "../../base/large-buffers.js";
import { FrameError, FrameReader } from "../wire/frame-reader.js";
import { FrameWriter } from "../wire/frame-writer.js";
import type { CloseStatus } from "./frame-stream.js";

/** HTTP/2 servers reject the preface at its first byte, and HTTP/1 servers at its empty line. */
export const preface = Buffer.from("HOLDFAST/1\r\n\r\n");

/** Packets of other types are skipped, so that later releases can add some. */
export const packetType = { frame: 0, end: 1, ping: 2, pong: 3 } as const;

export const headerBytes = 5;

export function writeHeader(to: Buffer, type: number, length: number): void {
  to[0] = type;
  to.writeUInt32BE(length, 1);
}

/** Fragmented packets within this size range are assembled in pooled buffers. */
const pooledBytes = { min: 16 * 1024, max: 1024 * 1024 };
const pooledBuffersMax = 4;
const noBuffer = Buffer.alloc(0);

/** Splits a connection's bytes into packets. A length alone allocates no memory. */
export class PacketReader {
  /** The longest payload that is accepted. */
  payloadBytesMax: number;
  readonly #onPacket: (type: number, payload: Buffer) => void;
  readonly #bufferPool: Buffer[] | undefined;
  /** How much of the preface has arrived. */
  #prefaceBytes = 0;
  /** A partial packet, and the length at which to parse it again. */
  #buffer: Buffer = noBuffer;
  #retainedBytes = 0;
  #neededBytes = 0;

  /**
   * @param onPacket receives a payload that is valid only during the call
   * @param bufferPool a buffer pool shared by readers; by default nothing is reused
   */
  constructor(
    payloadBytesMax: number,
    onPacket: (type: number, payload: Buffer) => void,
    bufferPool?: Buffer[],
  ) {
    this.#bufferPool = bufferPool;
    this.payloadBytesMax = payloadBytesMax;
    this.#onPacket = onPacket;
  }

  get hasPartialPacket(): boolean {
    return this.#retainedBytes > 0;
  }

  /** Delivers all packets that these bytes complete. Returns the protocol error, if any. */
  read(chunk: Buffer, length = chunk.length): "foreign" | "too-large" | undefined {
    let at = 0;
    for (; this.#prefaceBytes < preface.length && at < length; at++) {
      if (chunk[at] !== preface[this.#prefaceBytes++]) return "foreign";
    }
    while (at < length) {
      if (this.#retainedBytes === 0 && !this.#measure(chunk, at, length)) return "too-large";
      const end = Math.min(length, at + this.#neededBytes - this.#retainedBytes);
      if (end - at === this.#neededBytes) this.#deliver(chunk, at);
      else if (!this.#append(chunk, at, end)) return "too-large";
      at = end;
    }
    return undefined;
  }

  /** Determines the packet's size from the bytes so far. Returns false if it is too large. */
  #measure(bytes: Buffer, start: number, end: number): boolean {
    const length = end - start < headerBytes ? 0 : bytes.readUInt32BE(start + 1);
    this.#neededBytes = headerBytes + length;
    return length <= this.payloadBytesMax;
  }

  #deliver(bytes: Buffer, start: number): void {
    this.#onPacket(
      bytes[start] ?? 0,
      bytes.subarray(start + headerBytes, start + this.#neededBytes),
    );
  }

  /** Buffers part of a packet, and delivers it once complete. Returns false if it is too large. */
  #append(chunk: Buffer, start: number, end: number): boolean {
    const retained = this.#retainedBytes + end - start;
    if (retained > this.#buffer.length) this.#grow(retained);
    const buffer = this.#buffer;
    chunk.copy(buffer, this.#retainedBytes, start, end);
    this.#retainedBytes = retained;
    if (!this.#measure(buffer, 0, retained)) return false;
    if (retained < this.#neededBytes) return true;
    this.#buffer = noBuffer;
    this.#retainedBytes = 0;
    this.#deliver(buffer, 0);
    const isReused = buffer.length >= pooledBytes.min && buffer.length <= pooledBytes.max;
    if (isReused && (this.#bufferPool?.length ?? 0) < pooledBuffersMax)
      this.#bufferPool?.push(buffer);
    if (this.#bufferPool !== undefined) releaseLargeBuffer(buffer.buffer);
    return true;
  }

  #grow(bytes: number): void {
    const before = this.#buffer;
    const spare = this.#neededBytes >= pooledBytes.min ? this.#bufferPool?.pop() : undefined;
    const fits = spare !== undefined && spare.length >= bytes;
    const size = this.#capacityFor(bytes);
    if (size > largeBufferBytes) this.#buffer = Buffer.from(takeLargeBuffer(size));
    else this.#buffer = fits ? spare : Buffer.allocUnsafe(size);
    before.copy(this.#buffer, 0, 0, this.#retainedBytes);
    releaseLargeBuffer(before.buffer);
  }

  /** Rounds a pooled buffer up, so that it also fits a slightly longer packet. */
  #capacityFor(bytes: number): number {
    const needed = this.#neededBytes;
    const rounded = needed > pooledBytes.max ? needed : 2 ** Math.ceil(Math.log2(needed));
    return Math.min(4 * bytes, rounded);
  }
}

/** The dialing side's first frame. The other side accepts with a frame, or closes the stream. */
export type Opening = {
  /** The gRPC method that defines the frames, such as "/cache.v1.CacheService/Session". */
  readonly path: string;
  /** The value of the `authorization` header. */
  readonly authorization?: string | undefined;
  /** The value of the `user-agent` header. */
  readonly agent?: string | undefined;
};

// Openings, acceptances and close statuses are protobuf: field 1 is a number, fields 2 to 4 are
// bytes.
const numberKey = 0x08;
const firstKey = 0x12;
const secondKey = 0x1a;
const thirdKey = 0x22;

export function encodeOpening({ path, authorization, agent }: Opening): Buffer {
  const writer = new FrameWriter(256);
  writer.text(firstKey, path);
  if (authorization !== undefined) writer.text(secondKey, authorization);
  if (agent !== undefined) writer.text(thirdKey, agent);
  return writer.written;
}

/** Returns undefined if the bytes are malformed. */
export function decodeOpening(bytes: Buffer): Opening | undefined {
  const fields = fieldsOf(bytes);
  if (fields === undefined) return undefined;
  const { first = "", second, third } = fields;
  return { path: String(first), authorization: second?.toString(), agent: third?.toString() };
}

/** The accepting side's first frame. */
export function encodeAcceptance(clusterId: string): Buffer {
  const writer = new FrameWriter(256);
  writer.text(firstKey, clusterId);
  return writer.written;
}

/** The cluster id in an acceptance; empty if absent. */
export function decodeAcceptance(bytes: Buffer): string {
  return String(fieldsOf(bytes)?.first ?? "");
}

export function encodeCloseStatus({ code, details, error }: CloseStatus): Buffer {
  const writer = new FrameWriter(256);
  writer.uint(numberKey, code);
  writer.text(firstKey, details);
  if (error !== undefined) writer.bytes(secondKey, error);
  return writer.written;
}

/** Returns undefined if the bytes are malformed. */
export function decodeCloseStatus(bytes: Buffer): CloseStatus | undefined {
  const fields = fieldsOf(bytes);
  return (
    fields && { code: fields.number, details: String(fields.first ?? ""), error: fields.second }
  );
}

type Fields = { number: number; first?: Buffer; second?: Buffer; third?: Buffer };

function fieldsOf(bytes: Buffer): Fields | undefined {
  const reader = new FrameReader();
  reader.open(bytes);
  const fields: Fields = { number: 0 };
  try {
    while (reader.at < bytes.length) {
      const key = reader.varint();
      if (key === numberKey) fields.number = reader.varint();
      else if (key === firstKey || key === secondKey || key === thirdKey) {
        const end = reader.end(bytes.length);
        const name = key === firstKey ? "first" : key === secondKey ? "second" : "third";
        fields[name] = bytes.subarray(reader.at, end);
        reader.at = end;
      } else reader.skip(key, bytes.length);
    }
    reader.expectEnd(bytes.length);
    return fields;
  } catch (error) {
    if (error instanceof FrameError) return undefined;
    throw error;
  }
}
