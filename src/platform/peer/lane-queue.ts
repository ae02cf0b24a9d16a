// A bounded queue of the outgoing frames of one priority class (lane) to a peer.
// Hot path: `npm run bench -- sdk`.

import { RingBuffer } from "../../base/ring-buffer.js";
import type { PeerLane, PeerMessage } from "../../ports/peer-transport.js";
import { FrameWriter } from "../../protocol/wire/frame-writer.js";
import { FrameCompression } from "./frame-compression.js";
import type { PeerConnection } from "./peer-connection.js";
import { writeFragment, writePeerMessage } from "./peer-frames.js";

/** The maximum payload of a frame. A larger message gets its own frame. */
const frameBytesMax = 256 * 1024;
/** Frames of both lanes are merged if the result is below this size, and so is never compressed. */
const mergedBytesMax = 1024;
/** Frames that the connection has accepted but not written yet. */
const framesInFlightMax = 2;
const spareWritersMax = 2 * framesInFlightMax;
/** The approximate bytes of a message besides its payload. */
export const messageOverheadBytes = 16;

type Frame = {
  readonly writer: FrameWriter;
  readonly queuedAt: number;
  /** This frame's contribution to the queue's totals. */
  messages: number;
  bytes: number;
  /** The encoded frame; undefined means messages may still be added. */
  sealed: Buffer | "compressing" | undefined;
};

export class LaneQueue {
  readonly lane: PeerLane;
  readonly #bytesMax: number;
  readonly #resume: () => void;
  readonly #frames = new RingBuffer<Frame>();
  #queuedBytes = 0;
  /** The connection that was written to last, and how much of the first frame was written to it. */
  #connection: PeerConnection | undefined;
  #fragmentOffset = 0;
  #framesInFlight = 0;
  /** A pool of writers. Allocating one per frame would trigger full garbage collections. */
  readonly #writers: FrameWriter[] = [];
  readonly #compression = new FrameCompression();
  /** Total bytes sent, after compression. */
  sentBytes = 0;
  sentFrames = 0;

  /** @param resume called when blocked frames can be sent */
  constructor(lane: PeerLane, bytesMax: number, resume: () => void) {
    this.lane = lane;
    this.#bytesMax = bytesMax;
    this.#resume = resume;
  }

  get isEmpty(): boolean {
    return this.#frames.length === 0;
  }

  get queuedBytes(): number {
    return this.#queuedBytes - this.#fragmentOffset;
  }

  /** The age of the oldest frame. */
  get waitedMs(): number {
    const first = this.#frames.at(0);
    return first === undefined ? 0 : performance.now() - first.queuedAt;
  }

  /**
   * Returns false if the queue is full.
   * @param partner another queue of the lane, with which this one shares its limit
   */
  add(message: PeerMessage, partner?: LaneQueue): boolean {
    const bytes = message.payload.length + messageOverheadBytes;
    const partnerBytes = partner === undefined ? 0 : partner.#queuedBytes;
    if (this.#queuedBytes + partnerBytes + bytes > this.#bytesMax) return false;
    const frame = this.#frameFor(bytes);
    writePeerMessage(frame.writer, message);
    frame.messages++;
    frame.bytes += bytes;
    this.#queuedBytes += bytes;
    return true;
  }

  /** Empties the queue and returns the number of dropped messages. */
  clear(): number {
    let dropped = 0;
    for (const { messages } of this.#frames) dropped += messages;
    this.#frames.clear();
    this.#queuedBytes = 0;
    this.#fragmentOffset = 0;
    return dropped;
  }

  /**
   * Piggybacks a few messages from another queue, if the next write is certain to send them.
   * @param window limits this queue's frames; the control lane has none
   */
  piggyback(other: LaneQueue, window?: Pick<PeerConnection, "sendableBytes">): void {
    if (this.#frames.length !== 1 || other.#frames.length !== 1) return;
    const [own, theirs] = [this.#frames.at(0), other.#frames.at(0)];
    if (own === undefined || theirs === undefined || own.sealed || theirs.sealed) return;
    const bytes = own.bytes + theirs.bytes;
    if (this.#framesInFlight > 0 || bytes > (window?.sendableBytes(bytes) ?? mergedBytesMax - 1))
      return;
    own.writer.raw(theirs.writer.written);
    own.bytes = bytes;
    this.#queuedBytes += theirs.bytes;
    other.#shift(theirs);
    other.#recycle(theirs.writer);
  }

  /** Writes as much as the connection accepts now. */
  flush(connection: PeerConnection, isRemote: boolean): void {
    while (this.writeNext(connection, isRemote));
  }

  /**
   * Writes one frame, or one part of a frame. Returns false if nothing can be written now.
   * @param partner another queue of the lane. The peer assembles only one frame at a time.
   */
  writeNext(connection: PeerConnection, isRemote: boolean, partner?: LaneQueue): boolean {
    if (connection !== this.#connection) {
      this.#connection = connection;
      this.#fragmentOffset = 0;
      this.#framesInFlight = 0;
    }
    const isBulk = this.lane === "bulk";
    const frame = this.#frames.at(0);
    if (frame === undefined || this.#framesInFlight >= framesInFlightMax) return false;
    // A frame that has to wait stays open for more messages.
    if (isBulk && connection.sendableBytes(1) === 0) return false;
    const bytes = frame.sealed ?? this.#seal(frame, isRemote);
    if (bytes === "compressing") return false;
    const room = isBulk
      ? connection.sendableBytes(bytes.length - this.#fragmentOffset)
      : bytes.length;
    if (room >= bytes.length) {
      this.#shift(frame);
      this.#write(connection, bytes, frame.writer);
      return true;
    }
    if (
      partner !== undefined &&
      partner.#connection === connection &&
      partner.#fragmentOffset > 0
    ) {
      return false;
    }
    // Fragment the frame, so that other frames can be interleaved.
    this.#writeFragment(connection, frame, bytes, room);
    return true;
  }

  #seal(frame: Frame, isRemote: boolean): Buffer | "compressing" {
    const { written } = frame.writer;
    frame.sealed = written;
    if (!isRemote || !this.#compression.shouldCompress(written.length)) return written;
    frame.sealed = "compressing";
    this.#compression.compress(written, (compressed) => {
      frame.sealed = compressed;
      this.#resume();
    });
    return frame.sealed;
  }

  #writeFragment(
    connection: PeerConnection,
    frame: Frame,
    encoded: Buffer,
    partBytes: number,
  ): void {
    const writer = this.#writers.pop() ?? new FrameWriter();
    writeFragment(
      writer,
      encoded.subarray(this.#fragmentOffset, this.#fragmentOffset + partBytes),
      encoded.length,
    );
    this.#fragmentOffset += partBytes;
    if (this.#fragmentOffset >= encoded.length) {
      this.#shift(frame);
      this.#recycle(frame.writer);
    }
    this.#write(connection, writer.written, writer);
  }

  /** @param writer recycled once the connection has consumed the bytes */
  #write(connection: PeerConnection, bytes: Buffer, writer: FrameWriter): void {
    this.sentBytes += bytes.length;
    this.sentFrames++;
    this.#framesInFlight++;
    connection.write(bytes, () => {
      if (this.#connection !== connection) return;
      this.#recycle(writer);
      this.#framesInFlight--;
      if (this.#frames.length > 0) this.#resume();
    });
  }

  #shift(first: Frame): void {
    this.#frames.shift();
    this.#queuedBytes -= first.bytes;
    this.#fragmentOffset = 0;
  }

  #recycle(writer: FrameWriter): void {
    writer.reset();
    if (this.#writers.length < spareWritersMax) this.#writers.push(writer);
  }

  /** Returns the last queued frame, or a new one if `bytes` do not fit. */
  #frameFor(bytes: number): Frame {
    const last = this.#frames.at(this.#frames.length - 1);
    // Messages are delivered only in whole frames, so a large frame makes a backup seem stalled.
    const bytesMax = Math.min(frameBytesMax, this.#connection?.frameBytesMax ?? frameBytesMax);
    if (last !== undefined && !last.sealed && last.bytes + bytes <= bytesMax) return last;
    const writer = this.#writers.pop() ?? new FrameWriter();
    const frame: Frame = {
      writer,
      queuedAt: performance.now(),
      messages: 0,
      bytes: 0,
      sealed: undefined,
    };
    this.#frames.push(frame);
    return frame;
  }
}
