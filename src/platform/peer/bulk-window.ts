// Flow control for bulk data to a peer. Heartbeats queue behind whatever is in the socket buffers,
// which can hold megabytes, so the window is kept as small as the link allows: it grows while
// acknowledgements are prompt and shrinks when they lag.

import type { Duration } from "../../base/time.js";

/** A receipt is due after this many bytes. The least holds until the sender asks for more. */
export const receiptBytes = { min: 8 * 1024, max: 256 * 1024 };
/**
 * The narrowest window holds a heartbeat up for 100 ms at 2 Mbit/s. The widest is enough for 50 MB
 * a second at round trips of 150 ms.
 */
const windowBytes = { min: 2 * receiptBytes.min, max: 8 * 1024 * 1024 };
/** How much longer than the quickest receipt another may take, or half of its time if more. */
const queueMsMax: Duration = 40;

export class BulkWindow {
  /** The bytes for which the peer sends a receipt, and the most in one frame of bulk. */
  stepBytes = receiptBytes.min;
  #size = windowBytes.min;
  #unconfirmedBytes = 0;
  /** Bytes since the last frame that makes a receipt due, and when such frames left. */
  #uncountedBytes = 0;
  readonly #dueSince: number[] = [];
  /** What a receipt takes while nothing queues. */
  #quickestMs: Duration = Number.POSITIVE_INFINITY;
  /** The bytes that it may grow for, since it has held frames back. */
  #neededBytes = 0;
  #confirmedAt = Number.NEGATIVE_INFINITY;

  /** Whether a frame of this many bytes that waits may leave, or a step of it. */
  admits(bytes: number): boolean {
    const isOpen = this.#unconfirmedBytes < this.#size;
    if (!isOpen || bytes > this.stepBytes) this.#neededBytes = this.#size;
    return isOpen;
  }

  /** @param now is read only for one frame in many */
  sent(bytes: number, now: () => number): void {
    this.#unconfirmedBytes += bytes;
    this.#uncountedBytes += bytes;
    if (this.#uncountedBytes < this.stepBytes) return;
    this.#uncountedBytes = 0;
    this.#dueSince.push(now());
  }

  /** Returns whether the step has changed. The very next frame must then tell the peer. */
  confirmed(bytes: number, now: number): boolean {
    this.#unconfirmedBytes = Math.max(0, this.#unconfirmedBytes - bytes);
    const sentAt = this.#dueSince.shift();
    if (sentAt === undefined) return false;
    // What the line has just carried that quickly does no harm, and saves receipts.
    if (bytes * queueMsMax > this.#size * (now - this.#confirmedAt)) this.#neededBytes = this.#size;
    this.#confirmedAt = now;
    this.#resize(bytes, now - sentAt);
    const before = this.stepBytes;
    // With four steps in flight, the line is hardly idle while a receipt returns.
    const quarter = 1 << (29 - Math.clz32(this.#size));
    this.stepBytes = Math.max(receiptBytes.min, Math.min(receiptBytes.max, quarter));
    return this.stepBytes !== before;
  }

  #resize(bytes: number, tookMs: Duration): void {
    const quickestMs = Math.min(this.#quickestMs, tookMs);
    const growth = Math.min(bytes, this.#neededBytes);
    this.#quickestMs = quickestMs;
    this.#neededBytes -= growth;
    if (tookMs <= quickestMs + Math.max(queueMsMax, quickestMs / 2)) {
      this.#size = Math.min(windowBytes.max, this.#size + growth);
    } else if (this.#size > windowBytes.min) {
      this.#size = Math.max(windowBytes.min, this.#size - bytes / 2);
    } else {
      // Hardly anything queues, so the way itself has become longer.
      this.#quickestMs = tookMs;
    }
  }
}
