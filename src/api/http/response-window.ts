// Bounds the responses that one HTTP connection holds. Node.js starts every pipelined request at
// once and buffers any response, so only a few requests may run ahead of the client, and a response
// counts as a client buffer until the kernel has it.

import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { RingBuffer } from "../../base/ring-buffer.js";
import { type BufferAccounting, ClientBuffers } from "../admission/client-memory.js";

const { ServerResponse } = process.getBuiltinModule("node:http");

/** The requests of one connection that may be running or have an unread response. */
const windowSize = 16;
/** The approximate memory of a request that waits, with the part of its body that has arrived. */
const waitingBytes = 8 * 1024;

/** Until a response ends, whatever writes it observes backpressure and counts its own buffers. */
export class CountedResponse<
  Request extends IncomingMessage = IncomingMessage,
> extends ServerResponse<Request> {
  /** Set while the request is in its connection's window. */
  buffers: ClientBuffers | undefined;
  unreadBytes = 0;

  override end(...args: unknown[]): this {
    super.end(...(args as []));
    const added = this.writableLength - this.unreadBytes;
    this.unreadBytes += added;
    this.buffers?.add(added);
    return this;
  }
}

type Serve = (response: CountedResponse) => void;

class ResponseWindow {
  readonly #buffers: ClientBuffers | undefined;
  /** A request forgets its socket if its body is abandoned. */
  readonly #socket: Socket;
  readonly #serve: Serve;
  /** Responses finish in this order. */
  readonly #started: CountedResponse[] = [];
  readonly #waiting = new RingBuffer<CountedResponse>();

  constructor(socket: Socket, serve: Serve, accounting: BufferAccounting | undefined) {
    this.#buffers = accounting && new ClientBuffers(accounting, socket);
    this.#socket = socket;
    this.#serve = serve;
    socket.once("close", () => this.#close());
  }

  add(response: CountedResponse): void {
    if (this.#started.length < windowSize) {
      this.#start(response);
      return;
    }
    this.#waiting.push(response);
    this.#buffers?.add(waitingBytes);
  }

  #start(response: CountedResponse): void {
    this.#started.push(response);
    response.buffers = this.#buffers;
    response.on("finish", this.#onFinish);
    this.#serve(response);
  }

  readonly #onFinish = (): void => {
    const finished = this.#started.shift();
    if (finished === undefined) return;
    finished.buffers = undefined;
    this.#buffers?.add(-finished.unreadBytes);
    const next = this.#socket.destroyed ? undefined : this.#waiting.shift();
    if (next === undefined) return;
    this.#buffers?.add(-waitingBytes);
    this.#start(next);
  };

  #close(): void {
    this.#buffers?.close();
    // Node.js notifies only the response that has the socket. A blocked command must end too.
    for (const response of this.#started.splice(0)) {
      if (response.socket === null) response.destroy().emit("close");
    }
  }
}

/** Returns a function that serves each request once its connection has room for the response. */
export function withResponseWindows(serve: Serve, accounting?: BufferAccounting): Serve {
  const windows = new WeakMap<Socket, ResponseWindow>();
  return (response) => {
    const { socket } = response.req;
    let window = windows.get(socket);
    if (window === undefined) {
      window = new ResponseWindow(socket, serve, accounting);
      windows.set(socket, window);
    }
    window.add(response);
  };
}
