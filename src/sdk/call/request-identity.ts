// The identities that make a retried write take effect at most once (PROTOCOL §5): a number for
// each mutation of this client, and the number up to which servers may forget outcomes.

import { RingBuffer } from "../../base/ring-buffer.js";
import type { RequestIdentity } from "../../model/data-request.js";
import type { ClientId } from "../../model/ids.js";

/** Hands out identities in order and tracks which are concluded. */
export class IdentitySource {
  readonly #clientId: ClientId;
  #last = 0;
  #ackedUpTo = 0;
  /**
   * Whether each number above `ackedUpTo` is concluded, in order. Answers overtake each other all
   * the time, and a Set would be rebuilt again and again.
   */
  readonly #areConcluded = new RingBuffer<boolean>();
  #pending = 0;

  constructor(clientId: ClientId) {
    this.#clientId = clientId;
  }

  /** Every mutation up to this number has its outcome, or will never be repeated. */
  get ackedUpTo(): number {
    return this.#ackedUpTo;
  }

  get pending(): number {
    return this.#pending;
  }

  /** A new identity. Give it to {@link conclude} exactly once. */
  next(): RequestIdentity {
    this.#last++;
    this.#pending++;
    this.#areConcluded.push(false);
    return {
      clientId: this.#clientId,
      requestSeq: this.#last,
      ackedUpTo: this.#ackedUpTo,
    };
  }

  /** The mutation has its outcome, or the caller gave up. It is never sent again. */
  conclude(requestSeq: number): void {
    const areConcluded = this.#areConcluded;
    const at = requestSeq - this.#ackedUpTo - 1;
    if (areConcluded.at(at) !== false) return;
    areConcluded.set(at, true);
    this.#pending--;
    for (; areConcluded.at(0) === true; this.#ackedUpTo++) areConcluded.shift();
  }
}
