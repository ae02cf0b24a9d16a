// Carries messages (frames) between two nodes, or between the SDK and a node, on a dedicated socket
// with or without TLS. It detects dead connections with pings, and buffers a bounded amount while
// its listener is paused (backpressure). Hot path: `npm run bench -- sdk`.

import type { Socket } from "node:net";
import { status } from "@grpc/grpc-js";
import { countTraffic } from "../../base/buffer-traffic.js";
import { RingBuffer } from "../../base/ring-buffer.js";
import type { DirectWrite } from "./descriptor.js";
import {
  borrowedEvent,
  type CloseStatus,
  type FrameListener,
  type FrameStream,
} from "./frame-stream.js";
import {
  decodeCloseStatus,
  encodeCloseStatus,
  headerBytes,
  PacketReader,
  packetType,
  preface,
  writeHeader,
} from "./packets.js";
import { isNode } from "./read-buffer.js";

/**
 * Silence is counted in ticks instead of elapsed time. A process that was itself paused counts only
 * one tick, and reads pending input before the next.
 */
const tickMs = 1000;

/** The number of silent ticks before a ping, and before disconnecting. */
export type Timeouts = { readonly pingTicks: number; readonly silentTicksMax: number };

/** The timeout, in ticks, for connecting, the handshake and the first bytes. */
const handshakeTicksMax = 10;
/** The ticks within which the peer must accept some data while this side is paused. */
const blockedTicksMax = 60;
/** Ticks after which a side that only receives sends a keepalive. */
const keepaliveTicks = 2;
/** The ticks within which the peer must read the last bytes and close. */
const lingerTicksMax = 5;
/** Bytes that are read ahead during a pause, so that pings between frames are still answered. */
const heldBytesMax = 64 * 1024;
/** Frames up to this size are copied after their header, which costs less than a second write. */
const copiedBytesMax = 16 * 1024;

/** A node's buffers for assembling packets. */
const bufferPool: Buffer[] = [];
const emptyPayload = Buffer.alloc(0);
/** The header of the packet being sent. */
const header = Buffer.alloc(headerBytes);

/** The status of a socket that closed without one, because it broke or timed out. */
export type ConnectionLoss = CloseStatus & { readonly loss: "broken" | "silent" };

export class SocketStream implements FrameStream {
  readonly #socket: Socket;
  readonly #timeouts: Timeouts;
  readonly #direct: DirectWrite | undefined;
  readonly #reader: PacketReader;
  /** A client's packet buffer, reused once the socket has finished with it. */
  #packet: Buffer | undefined;
  #listener: FrameListener | undefined;
  /** Set once the stream has closed. The socket may close slightly later. */
  #closeStatus: CloseStatus | undefined;
  readonly #held = new RingBuffer<Buffer>();
  /** Bytes read since the first held frame. */
  #heldBytes = 0;
  #isPongDue = false;
  #isPaused = false;
  #isDelivering = false;
  #timer: NodeJS.Timeout | undefined;
  #hasContact = false;
  /** Ticks since bytes last arrived, and since some were last written. */
  #silentTicks = 0;
  #ticksSinceWrite = 0;
  /** The bytes that the kernel had accepted as of the last tick. */
  #sentBytes = 0;
  /** Bytes that bypassed the socket. */
  #directBytes = 0;

  /**
   * @param socket connected, or still connecting
   * @param direct writes frames by descriptor. Only nodes may: in an application, a test
   * runner may have replaced the file system and `process.nextTick`.
   */
  constructor(socket: Socket, timeouts: Timeouts, frameBytesMax: number, direct?: DirectWrite) {
    this.#direct = direct;
    this.#socket = socket;
    this.#timeouts = timeouts;
    const onPacket = (type: number, payload: Buffer): void => this.#onPacket(type, payload);
    // Clients do not pool buffers: an application's codec might retain part of a frame and later
    // see other data.
    this.#reader = new PacketReader(
      frameBytesMax,
      onPacket,
      direct === undefined ? undefined : bufferPool,
    );
    socket.on("data", (chunk: Buffer) => this.#read(chunk, chunk.length));
    socket.on(borrowedEvent, (bytes: Buffer, length: number) => this.#read(bytes, length));
    socket.on("error", (error) => this.#abort("broken", error.message || errorCodeOf(error)));
    socket.on("end", () => this.#abort("broken", "the connection was closed"));
    socket.on("close", () => {
      clearTimeout(this.#timer);
      this.#listener?.closed(this.#abort("broken", "the connection was closed"));
    });
    socket.resume();
    socket.write(preface);
    this.#scheduleTick();
  }

  /** Sets the maximum accepted frame size. */
  set frameBytesMax(bytes: number) {
    this.#reader.payloadBytesMax = bytes;
  }

  listen(listener: FrameListener): void {
    this.#listener = listener;
  }

  write(frame: Buffer, onWritten: () => void): void {
    if (this.#closeStatus === undefined) this.#send(packetType.frame, frame, onWritten);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#held.length === 0 || this.#isDelivering) return;
    // Deliver asynchronously, since the listener is not reentrant.
    this.#isDelivering = true;
    process.nextTick(() => this.#deliverHeld());
  }

  end(closeStatus: CloseStatus = { code: status.OK, details: "" }): void {
    if (this.#closeStatus !== undefined) return;
    this.#send(packetType.end, encodeCloseStatus(closeStatus));
    this.#closeStatus = closeStatus;
    this.#silentTicks = 0;
    // Closing with unread bytes would reset the connection, and the closing status might be lost.
    this.#socket.resume();
    this.#socket.end();
  }

  /** Closes the socket immediately, discarding unsent data. */
  destroy(): void {
    this.#closeStatus ??= { code: status.CANCELLED, details: "cancelled" };
    this.#socket.destroy();
  }

  #send(type: number, payload: Buffer, onWritten?: () => void): void {
    const socket = this.#socket;
    countTraffic(payload.length);
    writeHeader(header, type, payload.length);
    this.#ticksSinceWrite = 0;
    const sent = this.#direct?.(socket, payload.length > 0 ? [header, payload] : [header]) ?? 0;
    this.#directBytes += sent;
    if (sent === headerBytes + payload.length) {
      if (onWritten !== undefined) process.nextTick(onWritten);
      return;
    }
    const isIdle = isNode && this.#direct === undefined && socket.writableLength === 0;
    if (isIdle && payload.length <= copiedBytesMax) {
      this.#packet ??= Buffer.allocUnsafeSlow(headerBytes + copiedBytesMax);
      writeHeader(this.#packet, type, payload.length);
      this.#packet.set(payload, headerBytes);
      socket.write(this.#packet.subarray(0, headerBytes + payload.length), onWritten);
      return;
    }
    const rest = payload.subarray(Math.max(0, sent - headerBytes));
    const head = header.subarray(sent);
    if (rest.length <= copiedBytesMax) {
      socket.write(Buffer.concat([head, rest]), onWritten);
      return;
    }
    socket.cork();
    socket.write(Buffer.from(head));
    socket.write(rest, onWritten);
    socket.uncork();
  }

  #read(bytes: Buffer, length: number): void {
    if (this.#closeStatus !== undefined) return;
    this.#hasContact = true;
    this.#silentTicks = 0;
    countTraffic(length);
    const fault = this.#reader.read(bytes, length);
    if (fault === "foreign")
      this.#abort("broken", "the peer does not speak the Holdfast frame protocol");
    else if (fault === "too-large") {
      const details = `received a frame larger than max (${this.#reader.payloadBytesMax} bytes)`;
      this.end({ code: status.RESOURCE_EXHAUSTED, details });
    } else if (this.#closeStatus === undefined) this.#afterRead(length);
  }

  #afterRead(bytes: number): void {
    // One pong for all pings, so that a flood of them costs little.
    if (this.#isPongDue) this.#sendControl(packetType.pong);
    this.#isPongDue = false;
    this.#listener?.received?.(bytes, this.#reader.hasPartialPacket);
    if (this.#held.length === 0) return;
    this.#heldBytes += bytes;
    if (this.#heldBytes > heldBytesMax) this.#socket.pause();
  }

  #onPacket(type: number, payload: Buffer): void {
    if (this.#closeStatus !== undefined) return;
    if (type === packetType.frame) {
      if (this.#isPaused || this.#held.length > 0) this.#held.push(Buffer.from(payload));
      else this.#listener?.frame(payload);
    } else if (type === packetType.ping) this.#isPongDue = true;
    else if (type === packetType.end) {
      this.#closeStatus = decodeCloseStatus(Buffer.from(payload));
      this.#abort("broken", "the peer sent a malformed end-of-stream packet");
    }
  }

  #deliverHeld(): void {
    while (!this.#isPaused && this.#closeStatus === undefined) {
      const frame = this.#held.shift();
      if (frame === undefined) break;
      this.#listener?.frame(frame);
    }
    this.#isDelivering = false;
    if (this.#held.length > 0) return;
    this.#heldBytes = 0;
    if (!this.#socket.isPaused()) return;
    this.#silentTicks = 0;
    this.#socket.resume();
  }

  /** Sends a ping or pong, unless data is already queued, which proves liveness just as well. */
  #sendControl(type: number): void {
    if (this.#socket.writableLength === 0) this.#send(type, emptyPayload);
  }

  /** All streams of a process tick at the same moments, so that it wakes once for them. */
  #scheduleTick(): void {
    const waitMs = tickMs - (performance.now() % tickMs);
    const tick = (): void => {
      this.#scheduleTick();
      this.#tick();
    };
    // A timer may fire slightly early, which must not cause a duplicate tick.
    this.#timer = setTimeout(tick, Math.ceil(waitMs < tickMs / 2 ? waitMs + tickMs : waitMs));
    this.#timer.unref();
  }

  #tick(): void {
    const socket = this.#socket;
    this.#silentTicks++;
    this.#ticksSinceWrite++;
    if (this.#closeStatus !== undefined) {
      if (this.#silentTicks >= lingerTicksMax) socket.destroy();
      return;
    }
    // A paused side receives nothing, so it checks whether its own writes are being accepted.
    const isBlocked = socket.isPaused();
    if (isBlocked) {
      const sentBytes = this.#directBytes + socket.bytesWritten - socket.writableLength;
      if (sentBytes !== this.#sentBytes) this.#silentTicks = 0;
      this.#sentBytes = sentBytes;
    }
    const { pingTicks, silentTicksMax } = this.#timeouts;
    const ticksMax = isBlocked
      ? blockedTicksMax
      : this.#hasContact
        ? silentTicksMax
        : handshakeTicksMax;
    // The other side's ping may wait behind a large frame, or in a socket that is not read.
    const needsKeepalive = isBlocked || this.#silentTicks < this.#ticksSinceWrite;
    if (this.#silentTicks >= ticksMax) this.#abort("silent", "the peer stopped responding");
    else if (this.#silentTicks >= pingTicks) this.#sendControl(packetType.ping);
    else if (needsKeepalive && this.#ticksSinceWrite >= keepaliveTicks)
      this.#sendControl(packetType.pong);
  }

  /** Closes the socket. Returns why the stream ended: this loss, unless it had already ended. */
  #abort(loss: ConnectionLoss["loss"], details: string): CloseStatus {
    const lost: ConnectionLoss = { code: status.UNAVAILABLE, details, loss };
    this.#closeStatus ??= lost;
    this.#socket.destroy();
    return this.#closeStatus;
  }
}

/** A failure to reach any of a host's several addresses has a code, but no message. */
function errorCodeOf(error: NodeJS.ErrnoException): string {
  return error.code ?? error.name;
}
