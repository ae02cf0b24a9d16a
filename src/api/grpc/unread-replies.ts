// Bounds the unary replies that one gRPC connection holds. grpc-js buffers any reply, so each
// counts as a client buffer until the kernel has it, and further calls wait while too much is
// unread. A client that reads is thus only slowed to its own pace.

import type { Http2Session, Http2Stream } from "node:http2";
import type { sendUnaryData } from "@grpc/grpc-js";
import { RingBuffer } from "../../base/ring-buffer.js";
import { streamOf } from "../../platform/grpc-session.js";
import { type BufferAccounting, ClientBuffers } from "../admission/client-memory.js";
import { estimateBytes } from "./counted-messages.js";
import { socketOf } from "./http2-workarounds.js";

/** No call of a connection starts while more than this is unread. */
const unreadBytesMax = 2 * 1024 * 1024;
/**
 * Forwarded reads all start before the first reply shows their size. Beyond this, such a reply is
 * dropped, and the read is repeated once the client has caught up.
 */
const repeatAboveBytes = 32 * 1024 * 1024;
/** The approximate memory of an open call besides its messages. */
const callBytes = 8 * 1024;
/** The waiting calls of one connection that may start in one event loop iteration. */
const startsPerTurn = 128;

type Call = { readonly cancelled: boolean; readonly request: unknown; getPath(): string };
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

  get isFarBehind(): boolean {
    return this.#unreadBytes > repeatAboveBytes;
  }

  wait(waiting: WaitingCall): void {
    this.#waiting.push(waiting);
    this.#buffers.add(callBytes + waiting.bytes);
  }

  /** Counts a call's reply until its stream closes. */
  count(stream: Http2Stream, bytes: number): void {
    if (stream.destroyed) return;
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

  /** Wraps a unary handler. Calls over plain HTTP pass through, since that listener counts them. */
  wrap<Unary extends Call, Response>(
    serve: (call: Unary, send: sendUnaryData<Response>) => void,
  ): typeof serve {
    return (call, send) => {
      const stream = streamOf(call);
      const connection = stream?.session && this.#connectionOf(stream.session);
      if (stream === undefined || connection === undefined) return serve(call, send);
      const wait = (start: () => void): void =>
        connection.wait({ call, bytes: estimateBytes(call.request), start });
      const respond: typeof send = (error, response) => {
        if (error !== null || !connection.isFarBehind || !isRepeatable(call)) {
          send(error, response);
          connection.count(stream, stream.writableLength);
        } else wait(repeat(estimateBytes(response)));
      };
      const repeat = (replyBytes: number) => (): void => {
        connection.count(stream, replyBytes);
        serve(call, send);
      };
      if (connection.hasRoom) serve(call, respond);
      else wait(() => serve(call, respond));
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

/** A read without a lease has no effect, and waits for no other call. */
function isRepeatable(call: Call): boolean {
  const { lease } = call.request as { readonly lease?: number };
  return call.getPath() === "/cache.v1.CacheService/Get" && !lease;
}
