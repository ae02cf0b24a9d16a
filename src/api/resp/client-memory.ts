// A node-wide limit on client buffers (incomplete requests and unread replies). Each Redis client
// has its own limits, but thousands of them could still exhaust the node's memory. Above the limit,
// the client that uses the most is disconnected.

import { limits } from "../../model/limits.js";

/** The part of a client that memory accounting needs. */
export type Holder = {
  /** The client's last recorded memory usage. */
  heldBytes: number;
  /** Closes the connection immediately, and resets its recorded usage. */
  cut(reason: string): void;
};

/** Smaller changes in usage are not recorded. */
const stepBytes = 16 * 1024;

export class ClientMemory {
  readonly #holders = new Set<Holder>();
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
  note(holder: Holder, bytes: number): void {
    const before = holder.heldBytes;
    if (Math.abs(bytes - before) < stepBytes && bytes > 0) return;
    if (bytes === before) return;
    holder.heldBytes = bytes;
    this.#bytes += bytes - before;
    // Most clients hold nothing most of the time.
    if (bytes === 0) this.#holders.delete(holder);
    else this.#holders.add(holder);
    while (this.#bytes > this.#bytesMax) this.#evictLargest();
  }

  #evictLargest(): void {
    let largest: Holder | undefined;
    for (const one of this.#holders) {
      if (largest === undefined || one.heldBytes > largest.heldBytes) largest = one;
    }
    if (largest === undefined) return;
    const { heldBytes } = largest;
    this.#bytes -= heldBytes;
    largest.heldBytes = 0;
    this.#holders.delete(largest);
    largest.cut(
      `total client buffer limit exceeded; this client used the most (${heldBytes} bytes)`,
    );
  }
}
