// Holds small replies until the event loop has read all ready connections. Each write wakes a
// client and displaces the command's code from the CPU caches, so commands cost less when they run
// back to back. Hot path: `npm run bench -- mix`.

import { copyBytes } from "../../../base/byte-pool.js";

export type WriteTarget = {
  /** Sends or queues all of the bytes, and keeps no reference to them. */
  deliver(bytes: Uint8Array, start: number, length: number): void;
};

/** Copying a longer reply costs more than deferring it saves. */
const replyBytesMax = 4096;
/** This bounds the delay of a reply. */
const writesMax = 32;

export class DeferredReplies {
  readonly #bytes = new Uint8Array(replyBytesMax * writesMax);
  readonly #ends = new Int32Array(writesMax);
  #targets: WriteTarget[] = [];
  #length = 0;
  #isScheduled = false;

  /**
   * Returns false if the caller writes the bytes itself, and all earlier ones have been delivered.
   */
  add(target: WriteTarget, bytes: Uint8Array, start: number, length: number): boolean {
    if (length > replyBytesMax) {
      this.flush();
      return false;
    }
    // The first reply of an iteration is not delayed, since it may be the only one.
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      setImmediate(this.#endIteration);
      return false;
    }
    if (this.#targets.length === writesMax) this.flush();
    copyBytes(this.#bytes, this.#length, bytes, start, start + length);
    this.#length += length;
    this.#ends[this.#targets.push(target) - 1] = this.#length;
    return true;
  }

  flush(): void {
    const targets = this.#targets;
    if (targets.length === 0) return;
    this.#targets = [];
    this.#length = 0;
    let start = 0;
    for (let i = 0; i < targets.length; i++) {
      if (i + 1 < targets.length && targets[i + 1] === targets[i]) continue;
      const end = this.#ends[i] ?? 0;
      targets[i]?.deliver(this.#bytes, start, end - start);
      start = end;
    }
  }

  readonly #endIteration = (): void => {
    this.#isScheduled = false;
    this.flush();
  };
}
