// A client's TCP connection that reads and writes past the streams of Node.js, which cost more than
// a GET. All connections read into one buffer, and a reply goes straight to the system. Only what
// the system does not take at once waits in the socket. Hot path: bench:resp.

import { Socket, type SocketConstructorOpts } from "node:net";
import { type HandleOwner, idleDescriptor, writeAtOnce } from "../../stream/descriptor.js";
import type { Wire } from "./wire.js";

const arrived = Buffer.allocUnsafeSlow(64 * 1024);

/**
 * Takes over a connection that nothing was read from, since Node.js offers `onread` only to sockets
 * that it did not accept. Where that cannot be done, the connection stays as it is.
 */
export function direct(accepted: Socket): Wire {
  const descriptor = idleDescriptor(accepted);
  const owner = accepted as HandleOwner;
  const handle = owner._handle;
  if (descriptor < 0 || !handle || !("useUserBuffer" in handle)) return accepted.resume();
  owner._handle = null;
  accepted.destroy();
  return new DirectSocket(handle, descriptor);
}

class DirectSocket implements Wire {
  readonly #socket: Socket;
  readonly #descriptor: number;
  #lend: (bytes: Buffer, length: number) => void = () => undefined;
  /** Whether the socket has anything to do that a reply must not overtake. */
  #isBusy = false;
  destroyed = false;

  constructor(handle: object, descriptor: number) {
    this.#descriptor = descriptor;
    const callback = (length: number): boolean => {
      this.#lend(arrived, length);
      return true;
    };
    const options = { handle, allowHalfOpen: true, onread: { buffer: arrived, callback } };
    const socket = new Socket(options as SocketConstructorOpts);
    this.#socket = socket;
    // A client that goes away in the middle is no error of ours.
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
    this.#lend = listener;
    this.#socket.resume();
  }

  on(event: "data" | "drain" | "end", listener: (chunk: Buffer) => void): void {
    this.#socket.on(event, listener);
  }

  once(event: "close", listener: () => void): void {
    this.#socket.once(event, listener);
  }

  writeNow(bytes: Uint8Array, start: number, length: number): number {
    if (this.#isBusy) this.#isBusy = idleDescriptor(this.#socket) < 0;
    // An error destroys the socket, and closes its descriptor, some time before it says so.
    if (this.#isBusy || this.#socket.destroyed) return 0;
    return writeAtOnce(this.#descriptor, bytes, start, length);
  }

  write(bytes: Uint8Array): boolean {
    this.#isBusy = true;
    return this.#socket.write(bytes);
  }

  end(done: () => void): void {
    this.#isBusy = true;
    this.#socket.end(done);
  }

  destroy(): void {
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
