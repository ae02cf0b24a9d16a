// Tracks blocking operations, such as reads waiting for another caller's load. Once the node has
// accepted one, it no longer counts against the client's in-flight limit.

import { RingBuffer } from "../../base/ring-buffer.js";
import type { Attempt } from "./attempt.js";

export class WaitingCallers {
  /** Attempts that the node has not yet accepted, in send order. */
  readonly #unaccepted = new RingBuffer<Attempt>();
  #parked = 0;

  /** The number of operations that the node is known to have accepted but not completed. */
  get parked(): number {
    return this.#parked;
  }

  /** Whether any operation may not have been accepted yet. */
  get hasUnaccepted(): boolean {
    return this.#unaccepted.length > 0;
  }

  add(attempt: Attempt): void {
    this.#unaccepted.push(attempt);
  }

  /** Records that the node has read the stream up to this position. */
  markAccepted(position: number): void {
    for (;;) {
      const attempt = this.#unaccepted.at(0);
      if (attempt === undefined || attempt.position > position) return;
      this.#unaccepted.shift();
      if (attempt.tag < 0) continue;
      attempt.isParked = true;
      this.#parked++;
    }
  }

  /** Call this when any operation on the stream gets a response. */
  onResponse(attempt: Attempt): void {
    if (attempt.isParked) this.#parked--;
  }

  clear(): void {
    this.#unaccepted.clear();
    this.#parked = 0;
  }
}
