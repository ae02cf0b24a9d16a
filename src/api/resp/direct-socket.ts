// A client TCP socket that bypasses Node.js streams, which cost more than a GET. All connections
// read into one shared buffer and replies go straight to the kernel; only what it does not accept
// at once is queued. Hot path: `npm run bench -- mix`.

import type { Socket } from "node:net";
import { idleDescriptor, tryWrite } from "../../protocol/stream/descriptor.js";
import { borrowedEvent } from "../../protocol/stream/frame-stream.js";
import { takeOver } from "../../protocol/stream/read-buffer.js";
import type { DeferredReplies, WriteTarget } from "./batch/deferred-replies.js";
import type { Transport } from "./transport.js";

/** Takes over a connection that has not been read from. If that fails, it is left unchanged. */
export function directSocket(accepted: Socket, deferred: DeferredReplies): Transport {
  const descriptor = idleDescriptor(accepted);
  const socket = descriptor < 0 ? undefined : takeOver(accepted, true);
  return socket === undefined ? accepted.resume() : new DirectSocket(socket, descriptor, deferred);
}

class DirectSocket implements Transport, WriteTarget {
  readonly #socket: Socket;
  readonly #descriptor: number;
  readonly #deferred: DeferredReplies;
  /** Whether the socket has queued writes, which a direct write must not overtake. */
  #isBusy = false;
  destroyed = false;

  constructor(socket: Socket, descriptor: number, deferred: DeferredReplies) {
    this.#deferred = deferred;
    this.#descriptor = descriptor;
    this.#socket = socket;
    // A client that disconnects midway is not a server error.
    socket.on("error", () => undefined);
    socket.on("close", () => this.destroy());
  }

  get remoteAddress(): string | undefined {
    return this.#socket.remoteAddress;
  }

  get remotePort(): number | undefined {
    return this.#socket.remotePort;
  }

  get writableLength(): number {
    return this.#isBusy ? this.#socket.writableLength : 0;
  }

  borrow(listener: (bytes: Buffer, length: number) => void): void {
    this.#socket.on(borrowedEvent, listener);
    this.#socket.resume();
  }

  on(event: "data" | "drain" | "end", listener: (chunk: Buffer) => void): void {
    this.#socket.on(event, listener);
  }

  once(event: "close", listener: () => void): void {
    this.#socket.once(event, listener);
  }

  writeNow(bytes: Uint8Array, start: number, length: number): number {
    if (this.#isBusy) this.#deferred.flush();
    else if (this.#deferred.add(this, bytes, start, length)) return length;
    return this.#writeAtOnce(bytes, start, length);
  }

  deliver(bytes: Uint8Array, start: number, length: number): void {
    const written = this.#writeAtOnce(bytes, start, length);
    if (written === length || this.#socket.destroyed) return;
    this.write(bytes.slice(start + written, start + length));
  }

  #writeAtOnce(bytes: Uint8Array, start: number, length: number): number {
    if (this.#isBusy) this.#isBusy = idleDescriptor(this.#socket) < 0;
    // An error destroys the socket, and closes its descriptor, some time before it is reported.
    if (this.#isBusy || this.#socket.destroyed) return 0;
    return tryWrite(this.#descriptor, bytes, start, length);
  }

  write(bytes: Uint8Array): boolean {
    this.#deferred.flush();
    this.#isBusy = true;
    return this.#socket.write(bytes);
  }

  end(done: () => void): void {
    this.#deferred.flush();
    this.#isBusy = true;
    this.#socket.end(done);
  }

  destroy(): void {
    this.#deferred.flush();
    this.destroyed = true;
    this.#socket.destroy();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }
}
