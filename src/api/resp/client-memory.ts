// A node-wide limit on client buffers (incomplete requests and unread replies). Each Redis client
// has its own limits, but thousands of them could still exhaust the node's memory. Above the limit,
// the client that uses the most is disconnected.

import { limits } from "../../model/limits.js";

/** The part of a client that memory accounting needs. */
export type BufferOwner = {
  /** The client's last recorded memory usage. */
  heldBytes: number;
  /** Closes the connection immediately, and resets its recorded usage. */
  disconnect(reason: string): void;
};

/** Smaller changes in usage are not recorded. */
const granularityBytes = 16 * 1024;

export class ClientMemory {
  readonly #owners = new Set<BufferOwner>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number = limits.respClientsBytesMax) {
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
    else this.#owners.add(owner);
    while (this.#bytes > this.#bytesMax) this.#evictLargest();
  }

  #evictLargest(): void {
    let largest: BufferOwner | undefined;
    for (const one of this.#owners) {
      if (largest === undefined || one.heldBytes > largest.heldBytes) largest = one;
    }
    if (largest === undefined) return;
    const { heldBytes } = largest;
    this.#bytes -= heldBytes;
    largest.heldBytes = 0;
    this.#owners.delete(largest);
    largest.disconnect(
      `total client buffer limit exceeded; this client used the most (${heldBytes} bytes)`,
    );
  }
}
