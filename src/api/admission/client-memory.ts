// A node-wide limit on client buffers (incomplete requests and unread replies), shared by all
// listeners. Each client has its own limits, but thousands of them could still exhaust the node's
// memory. Above the limit, clients are disconnected, large and stalled ones first.

import type { Socket } from "node:net";
import { limits } from "../../model/limits.js";
import type { Logger } from "../../ports/logger.js";

/** The part of a client that memory accounting needs. */
export type BufferOwner = {
  /** The client's last recorded memory usage. */
  heldBytes: number;
  /** Closes the connection immediately, and resets its recorded usage. */
  disconnect(reason: string): void;
};

/** Smaller changes in usage are not recorded. */
const granularityBytes = 16 * 1024;
/**
 * A buffer counts once more for each `stepMs` in which it has not shrunk. By size alone, a client
 * that reads one large value would be disconnected in favor of hundreds that read nothing.
 */
const stall = { stepMs: 10, weightMax: 256 };

export class ClientMemory {
  /** When the usage of each client began, or last shrank. */
  readonly #owners = new Map<BufferOwner, number>();
  readonly #clock: { now(): number };
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(clock: { now(): number }, bytesMax: number = limits.clientBuffersBytesMax) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
  }

  /** The total for all clients. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Records a client's memory usage. This may disconnect any client, including this one. */
  record(owner: BufferOwner, bytes: number): void {
    const before = owner.heldBytes;
    if (Math.abs(bytes - before) < granularityBytes && bytes > 0) return;
    if (bytes === before) return;
    owner.heldBytes = bytes;
    this.#bytes += bytes - before;
    // Most clients hold nothing most of the time.
    if (bytes === 0) this.#owners.delete(owner);
    else if (before === 0 || bytes < before) this.#owners.set(owner, this.#clock.now());
    while (this.#bytes > this.#bytesMax) this.#evict();
  }

  #evict(): void {
    const now = this.#clock.now();
    let victim: BufferOwner | undefined;
    let highest = 0;
    for (const [owner, since] of this.#owners) {
      const score = owner.heldBytes * Math.min(1 + (now - since) / stall.stepMs, stall.weightMax);
      if (score > highest) [victim, highest] = [owner, score];
    }
    if (victim === undefined) return;
    const { heldBytes } = victim;
    this.#bytes -= heldBytes;
    victim.heldBytes = 0;
    this.#owners.delete(victim);
    victim.disconnect(`total client buffer limit exceeded; this client held ${heldBytes} bytes`);
  }
}

export type BufferAccounting = {
  readonly memory: ClientMemory;
  readonly logger: Pick<Logger, "warn">;
};

/** The buffers of one HTTP connection, gRPC connection or request stream. */
export class ClientBuffers implements BufferOwner {
  heldBytes = 0;
  readonly #accounting: BufferAccounting;
  readonly #socket: Socket;
  #bytes = 0;
  #isClosed = false;

  constructor(accounting: BufferAccounting, socket: Socket) {
    this.#accounting = accounting;
    this.#socket = socket;
  }

  /** @param bytes negative for memory that was released */
  add(bytes: number): void {
    this.set(this.#bytes + bytes);
  }

  set(bytes: number): void {
    if (this.#isClosed) return;
    this.#bytes = bytes;
    this.#accounting.memory.record(this, bytes);
  }

  /** Releases everything, and ignores later changes. */
  close(): void {
    this.set(0);
    this.#isClosed = true;
  }

  disconnect(reason: string): void {
    const socket = this.#socket;
    this.#isClosed = true;
    this.#accounting.logger.warn("disconnected a client", {
      address: `${socket.remoteAddress}:${socket.remotePort}`,
      door: `${socket.localAddress}:${socket.localPort}`,
      reason,
    });
    socket.destroy();
  }
}
