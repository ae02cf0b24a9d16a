// Bounds the unary replies that one gRPC connection holds. grpc-js buffers any reply, so each
// counts as a client buffer until the kernel has it, and further calls wait while too much is
// unread. A client that reads is thus only slowed to its own pace.

import type { Http2Session, Http2Stream } from "node:http2";
import type { sendUnaryData } from "@grpc/grpc-js";
import { RingBuffer } from "../../base/ring-buffer.js";
import { streamOf } from "../../platform/grpc-session.js";
import { type BufferAccounting, ClientBuffers } from "../admission/client-memory.js";
import { socketOf } from "./http2-workarounds.js";

/** No call of a connection starts while more than this is unread. */
const unreadBytesMax = 2 * 1024 * 1024;
/** The approximate memory of an open call besides its messages. */
const callBytes = 8 * 1024;
/** The waiting calls of one connection that may start in one event loop iteration. */
const startsPerTurn = 128;

type Call = { readonly cancelled: boolean };
type WaitingCall = { readonly call: Call; readonly bytes: number; readonly start: () => void };

class Connection {
  readonly #buffers: ClientBuffers;
  readonly #waiting = new RingBuffer<WaitingCall>();
  #unreadBytes = 0;
  #isScheduled = false;

  constructor(buffers: ClientBuffers) {
    this.#buffers = buffers;
  }

  get hasRoom(): boolean {
    return this.#unreadBytes <= unreadBytesMax && this.#waiting.length === 0;
  }

  wait(waiting: WaitingCall): void {
    this.#waiting.push(waiting);
    this.#buffers.add(callBytes + waiting.bytes);
  }

  /** Counts what was written to a stream until that closes. */
  count(stream: Http2Stream): void {
    if (stream.destroyed) return;
    const bytes = stream.writableLength;
    this.#unreadBytes += bytes;
    this.#buffers.add(callBytes + bytes);
    stream.on("close", () => {
      this.#unreadBytes -= bytes;
      this.#buffers.add(-callBytes - bytes);
      this.#schedule();
    });
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return;
    if (this.#unreadBytes > unreadBytesMax) return;
    this.#isScheduled = true;
    setImmediate(() => this.#startWaiting());
  }

  #startWaiting(): void {
    this.#isScheduled = false;
    for (let left = startsPerTurn; left > 0 && this.#unreadBytes <= unreadBytesMax; left--) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      this.#buffers.add(-callBytes - next.bytes);
      if (!next.call.cancelled) next.start();
    }
    this.#schedule();
  }
}

export class UnreadReplies {
  readonly #accounting: BufferAccounting;
  readonly #connections = new WeakMap<Http2Session, Connection>();

  constructor(accounting: BufferAccounting) {
    this.#accounting = accounting;
  }

  /**
   * Wraps a unary handler. Calls over plain HTTP pass through, since that listener counts them.
   * @param bytesOf the memory of a call's request
   */
  wrap<Unary extends Call, Response>(
    serve: (call: Unary, send: sendUnaryData<Response>) => void,
    bytesOf: (call: Unary) => number,
  ): typeof serve {
    return (call, send) => {
      const stream = streamOf(call);
      const connection = stream?.session && this.#connectionOf(stream.session);
      if (stream === undefined || connection === undefined) return serve(call, send);
      const counted: typeof send = (error, response) => {
        send(error, response);
        connection.count(stream);
      };
      if (connection.hasRoom) serve(call, counted);
      else connection.wait({ call, bytes: bytesOf(call), start: () => serve(call, counted) });
    };
  }

  #connectionOf(session: Http2Session): Connection | undefined {
    const known = this.#connections.get(session);
    if (known !== undefined) return known;
    const socket = socketOf(session);
    if (socket === undefined || socket.destroyed) return undefined;
    const buffers = new ClientBuffers(this.#accounting, socket);
    socket.once("close", () => buffers.close());
    const connection = new Connection(buffers);
    this.#connections.set(session, connection);
    return connection;
  }
}
