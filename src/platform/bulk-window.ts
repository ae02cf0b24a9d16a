// Bounds the bytes that are on their way to a peer. Whatever a connection has been given stands
// before the next heartbeat, and the system's buffers would take megabytes. So the window is only
// as wide as the line needs: it grows while receipts come quickly, and shrinks when they lag.

import type { Duration } from "../base/time.js";

/** A receipt is due whenever so many bytes have arrived (peer.proto). */
export const receiptBytes = 128 * 1024;
/** The widest window is enough for 50 MB a second at round trips of 150 ms. */
const windowBytes = { min: 2 * receiptBytes, max: 8 * 1024 * 1024 };
/** How much longer than the quickest receipt another may take, or half of its time if more. */
const queueMsMax: Duration = 40;

export class BulkWindow {
  #size = windowBytes.min;
  #unconfirmedBytes = 0;
  /** Bytes since the last frame that makes a receipt due, and when such frames left. */
  #uncountedBytes = 0;
  readonly #dueSince: number[] = [];
  /** What a receipt takes while nothing queues. */
  #quickestMs: Duration = Number.POSITIVE_INFINITY;

  /** Whether another frame of bulk may leave. */
  get isOpen(): boolean {
    return this.#unconfirmedBytes < this.#size;
  }

  /** @param now is read only for one frame in many */
  sent(bytes: number, now: () => number): void {
    this.#unconfirmedBytes += bytes;
    this.#uncountedBytes += bytes;
    if (this.#uncountedBytes < receiptBytes) return;
    this.#uncountedBytes = 0;
    this.#dueSince.push(now());
  }

  confirmed(bytes: number, now: number): void {
    const wasNeeded = this.#unconfirmedBytes >= this.#size / 2;
    this.#unconfirmedBytes = Math.max(0, this.#unconfirmedBytes - bytes);
    const sentAt = this.#dueSince.shift();
    if (sentAt === undefined) return;
    const tookMs = now - sentAt;
    const quickestMs = Math.min(this.#quickestMs, tookMs);
    this.#quickestMs = quickestMs;
    if (tookMs <= quickestMs + Math.max(queueMsMax, quickestMs / 2)) {
      if (wasNeeded) this.#size = Math.min(windowBytes.max, this.#size + bytes);
    } else if (this.#size > windowBytes.min) {
      this.#size = Math.max(windowBytes.min, this.#size - bytes / 2);
    } else {
      // Hardly anything queues, so the way itself has become longer.
      this.#quickestMs = tookMs;
    }
  }
}
