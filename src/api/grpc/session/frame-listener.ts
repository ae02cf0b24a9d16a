// Accepts streams of length-prefixed messages on raw sockets, a cheaper transport than HTTP/2. Each
// stream replaces a streaming gRPC call, and has the same access rule and the same handler.

import type { Socket } from "node:net";
import { status } from "@grpc/grpc-js";
import { tryWritev } from "../../../protocol/stream/descriptor.js";
import type { FrameStream } from "../../../protocol/stream/frame-stream.js";
import { decodeOpening, encodeAcceptance } from "../../../protocol/stream/packets.js";
import { takeOver } from "../../../protocol/stream/read-buffer.js";
import { SocketStream, type Timeouts } from "../../../protocol/stream/socket-stream.js";
import type { AccessGuard, Caller } from "../../admission/guard.js";
import { certificateOf, credentialsFrom } from "../../admission/presented-credentials.js";
import { asCacheError, errorCloseStatus } from "../error-status.js";
import { authorizeStream } from "../guarded.js";

/** Serves a stream whose caller has been authorized. */
export type StreamHandler = (
  stream: FrameStream,
  caller: Caller,
  socket: Socket,
  agent: string | undefined,
) => void;

export type FrameListenerOptions = {
  readonly guard: AccessGuard;
  /**
   * Lets callers verify which cluster they reached. Empty means that this node has not joined a
   * cluster.
   */
  readonly clusterId: () => string;
  /** Handlers by method path. */
  readonly handlers: ReadonlyMap<string, StreamHandler>;
  /** The maximum frame size for an authorized caller. */
  readonly frameBytesMax: number;
};

/** Memory and time limits for a caller that is not yet authenticated. */
const handshakeBytesMax = 8 * 1024;
const handshakeMsMax = 10_000;

/** An application may block its event loop for seconds, and pings first when it is idle. */
const timeouts: Timeouts = { pingTicks: 5, silentTicksMax: 8 };

export class FrameListener {
  readonly #options: FrameListenerOptions;
  /** All streams, and whether each has been given to a handler. */
  readonly #streams = new Map<SocketStream, boolean>();

  constructor(options: FrameListenerOptions) {
    this.#options = options;
  }

  accept(socket: Socket): void {
    // Node.js still uses the socket until its first read callback has returned.
    process.nextTick(() => this.#serve(takeOver(socket) ?? socket));
  }

  #serve(socket: Socket): void {
    const stream = new SocketStream(socket, timeouts, handshakeBytesMax, tryWritev);
    const handshakeTimer = setTimeout(() => stream.destroy(), handshakeMsMax);
    this.#streams.set(stream, false);
    socket.once("close", () => {
      clearTimeout(handshakeTimer);
      this.#streams.delete(stream);
    });
    stream.listen({
      frame: (bytes) => {
        clearTimeout(handshakeTimer);
        this.#open(stream, socket, bytes);
      },
      closed: () => undefined,
    });
  }

  get isEmpty(): boolean {
    return this.#streams.size === 0;
  }

  dropUnopened(): void {
    for (const [stream, isOpen] of this.#streams) if (!isOpen) stream.destroy();
  }

  /** Drops all streams at once. */
  destroy(): void {
    for (const stream of this.#streams.keys()) stream.destroy();
  }

  #open(stream: SocketStream, socket: Socket, bytes: Buffer): void {
    const { guard, clusterId, handlers, frameBytesMax } = this.#options;
    const handshake = decodeOpening(bytes);
    if (handshake === undefined) {
      stream.end({ code: status.INVALID_ARGUMENT, details: "malformed stream handshake" });
      return;
    }
    const handle = handlers.get(handshake.path);
    if (handle === undefined) {
      stream.end({
        code: status.UNIMPLEMENTED,
        details: "this method is available only over gRPC",
      });
      return;
    }
    let caller: Caller;
    try {
      caller = authorizeStream(guard, handshake.path, () => {
        const address = socket.remoteAddress ?? "";
        return credentialsFrom(address, handshake.authorization, () => certificateOf(socket));
      });
    } catch (error) {
      stream.end(errorCloseStatus(asCacheError(error)));
      return;
    }
    this.#streams.set(stream, true);
    stream.frameBytesMax = frameBytesMax;
    stream.write(encodeAcceptance(clusterId()), () => undefined);
    handle(stream, caller, socket, handshake.agent);
  }
}
