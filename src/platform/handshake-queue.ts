// Starts a few TLS handshakes in each event loop iteration. Each takes a millisecond or two, so a
// fleet of clients that reconnects at once would otherwise keep the node from renewing its lease.

import type { Socket } from "node:net";
import { RingBuffer } from "../base/ring-buffer.js";

const startsPerTurn = 8;
/** This also limits the wait, to about as many milliseconds. */
const waitingMax = 8192;

type Connection = Pick<Socket, "destroy" | "destroyed">;

export class HandshakeQueue {
  readonly #waiting = new RingBuffer<{ readonly socket: Connection; readonly start: () => void }>();

  /** Closes the connection if the queue is full. */
  add(socket: Connection, start: () => void): void {
    if (this.#waiting.length === 0) setImmediate(this.#startSome);
    if (this.#waiting.length < waitingMax) this.#waiting.push({ socket, start });
    else socket.destroy();
  }

  readonly #startSome = (): void => {
    for (let count = 0; count < startsPerTurn; count++) {
      const next = this.#waiting.shift();
      if (next?.socket.destroyed === false) next.start();
    }
    if (this.#waiting.length > 0) setImmediate(this.#startSome);
  };
}
