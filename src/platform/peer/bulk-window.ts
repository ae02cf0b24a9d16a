// Flow control for bulk data to a peer. Heartbeats queue behind whatever is in the socket buffers,
// which can hold megabytes, so the window is kept as small as the link allows: it grows while
// acknowledgements are prompt and shrinks when they lag.

import type { Duration } from "../../base/time.js";

/** Bytes between acknowledgements. The minimum applies until the sender requests more. */
export const ackIntervalBytes = { min: 8 * 1024, max: 256 * 1024 };
/**
 * The smallest window delays a heartbeat by 100 ms at 2 Mbit/s. The largest is enough for 50 MB a
 * second at round trips of 150 ms.
 */
const windowBytes = { min: 2 * ackIntervalBytes.min, max: 8 * 1024 * 1024 };
/** The queueing delay tolerated above the minimum round-trip time, or half that time if greater. */
const queueMsMax: Duration = 40;
/** A queueing delay that means that the link has lost most of its bandwidth. */
const collapseMs: Duration = 300;

export class BulkWindow {
  /** The acknowledgement interval in bytes, which is also the maximum size of a bulk frame. */
  stepBytes = ackIntervalBytes.min;
  #size = windowBytes.min;
  #unackedBytes = 0;
  /**
   * Bytes sent since the last frame that triggers an acknowledgement, and those frames' send times.
   */
  #uncountedBytes = 0;
  readonly #sendTimes: number[] = [];
  /** The round-trip time without queueing. */
  #minRttMs: Duration = Number.POSITIVE_INFINITY;
  /** Bytes that the window has delayed, which allow it to grow. */
  #growthCredit = 0;
  #ackedAt = Number.NEGATIVE_INFINITY;

  get size(): number {
    return this.#size;
  }

  /** How long an acknowledgement has been awaited, if that suggests lost bandwidth; else 0. */
  overdueMs(now: () => number): Duration {
    const sentAt = this.#sendTimes[0];
    const ms = sentAt === undefined ? 0 : now() - sentAt;
    return ms > 2 * this.#minRttMs + collapseMs ? ms : 0;
  }

  /** Whether a queued frame of this size, or `stepBytes` of it, may be sent. */
  canSend(bytes: number): boolean {
    const isOpen = this.#unackedBytes < this.#size;
    if (!isOpen || bytes > this.stepBytes) this.#growthCredit = this.#size;
    return isOpen;
  }

  /** @param now called only for frames that trigger an acknowledgement */
  onSent(bytes: number, now: () => number): void {
    this.#unackedBytes += bytes;
    this.#uncountedBytes += bytes;
    if (this.#uncountedBytes < this.stepBytes) return;
    this.#uncountedBytes = 0;
    this.#sendTimes.push(now());
  }

  /** Returns whether `stepBytes` has changed, which the next frame must then announce. */
  onAck(bytes: number, now: number): boolean {
    this.#unackedBytes = Math.max(0, this.#unackedBytes - bytes);
    const sentAt = this.#sendTimes.shift();
    if (sentAt === undefined) return false;
    // A window that the link has just delivered this quickly is safe, and saves acknowledgements.
    if (bytes * queueMsMax > this.#size * (now - this.#ackedAt)) this.#growthCredit = this.#size;
    this.#ackedAt = now;
    this.#resize(bytes, now - sentAt);
    const before = this.stepBytes;
    // Four acknowledgements per window keep the link busy while one is in transit.
    const quarter = 1 << (29 - Math.clz32(this.#size));
    this.stepBytes = Math.max(ackIntervalBytes.min, Math.min(ackIntervalBytes.max, quarter));
    return this.stepBytes !== before;
  }

  #resize(bytes: number, rttMs: Duration): void {
    const minRttMs = Math.min(this.#minRttMs, rttMs);
    const growth = Math.min(bytes, this.#growthCredit);
    this.#minRttMs = minRttMs;
    this.#growthCredit -= growth;
    if (rttMs <= minRttMs + Math.max(queueMsMax, minRttMs / 2)) {
      this.#size = Math.min(windowBytes.max, this.#size + growth);
    } else if (rttMs > 2 * minRttMs + collapseMs && bytes > windowBytes.min) {
      // Shrinking gradually would refill the buffers, and delay responses for several seconds more.
      this.#size = Math.min(this.#size, bytes);
    } else if (this.#size > windowBytes.min) {
      this.#size = Math.max(windowBytes.min, this.#size - bytes / 2);
    } else {
      // Almost nothing is queued, so the latency of the path itself has increased.
      this.#minRttMs = rttMs;
    }
  }
}
