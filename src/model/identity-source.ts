// Idempotency numbers, which make a retried write take effect at most once (PROTOCOL §5). The SDK
// numbers its writes with them, and a node numbers the writes that it forwards for other clients.

import type { RequestIdentity } from "./data-request.js";
import type { ClientId } from "./ids.js";

/** A power of two. */
const capacityMin = 1024;

/** Issues sequential request identities, and tracks which have completed. */
export class IdentitySource {
  readonly clientId: ClientId;
  #last = 0;
  #ackedUpTo = 0;
  /**
   * A ring buffer with 1 for each number that is still in flight. Responses arrive out of order,
   * and a Set would be rehashed constantly.
   */
  #inFlight = new Uint8Array(capacityMin);
  #pending = 0;

  constructor(clientId: ClientId) {
    this.clientId = clientId;
  }

  /** Every mutation up to this number has its outcome, or will never be repeated. */
  get ackedUpTo(): number {
    return this.#ackedUpTo;
  }

  get pending(): number {
    return this.#pending;
  }

  /** Returns a new identity. Pass its sequence number to {@link complete} exactly once. */
  next(): RequestIdentity {
    const requestSeq = this.nextSeq();
    // ⚑ acked-below-open
    return { clientId: this.clientId, requestSeq, ackedUpTo: this.#ackedUpTo };
  }

  /** Returns only the sequence number of the next identity. */
  nextSeq(): number {
    const { length } = this.#inFlight;
    const spanned = this.#last - this.#ackedUpTo;
    if (spanned === length) this.#resize(2 * length);
    else if (length > capacityMin && spanned < length / 8) this.#resize(length / 2);
    this.#pending++;
    this.#inFlight[++this.#last & (this.#inFlight.length - 1)] = 1;
    return this.#last;
  }

  /** Marks a mutation as completed or abandoned. It is never resent. */
  complete(requestSeq: number): void {
    const inFlight = this.#inFlight;
    const mask = inFlight.length - 1;
    let acked = this.#ackedUpTo;
    if (requestSeq <= acked || requestSeq > this.#last || inFlight[requestSeq & mask] === 0) return;
    inFlight[requestSeq & mask] = 0;
    this.#pending--;
    while (acked < this.#last && inFlight[(acked + 1) & mask] === 0) acked++;
    this.#ackedUpTo = acked;
  }

  #resize(length: number): void {
    const before = this.#inFlight;
    this.#inFlight = new Uint8Array(length);
    for (let seq = this.#ackedUpTo + 1; seq <= this.#last; seq++) {
      this.#inFlight[seq & (length - 1)] = before[seq & (before.length - 1)] ?? 0;
    }
  }
}
