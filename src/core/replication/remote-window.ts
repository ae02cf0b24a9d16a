// Flow control for the chunks in which whole shards are copied to a node in another region. The
// records of in-sync replicas queue behind them, and would time out on a slow link. The window
// therefore follows the delay of the acknowledgements. While it is the limit, shards are copied one
// after the other.

import { type Duration, distantPast, type Instant } from "../../base/time.js";

/** One shard's scan to the node. */
type Scan = { readonly chunkBytesInFlight: number };

const windowBytes = { min: 8 * 1024, first: 32 * 1024 };
/** The queueing delay at which the window stops growing: a tenth of the in-sync timeout. */
const targetDelayMs: Duration = 150;
/** A scan that has sent nothing for this long has ended or lost its chunks. */
const idleMs: Duration = 3000;

export class RemoteWindow {
  #bytes = windowBytes.first;
  #minRttMs: Duration = Number.POSITIVE_INFINITY;
  /** When each scan last sent a chunk. */
  readonly #scans = new Map<Scan, Instant>();
  #sentAt: Instant = distantPast;

  /** The size of the next chunk, or 0 if it must wait. */
  sendableBytes(now: Instant): number {
    // The link may have become slower since the last transfer.
    if (now - this.#sentAt > idleMs) {
      this.#bytes = windowBytes.first;
      this.#minRttMs = Number.POSITIVE_INFINITY;
    }
    return this.#bytesInFlight(now) < this.#bytes ? Math.ceil(this.#bytes / 2) : 0;
  }

  recordSent(scan: Scan, now: Instant): void {
    this.#scans.set(scan, now);
    this.#sentAt = now;
  }

  /** Call this while the chunk still counts as in flight. */
  recordAck(bytes: number, rttMs: Duration, now: Instant): void {
    // With the smallest window, a longer round trip is that of the path itself.
    this.#minRttMs = this.#bytes === windowBytes.min ? rttMs : Math.min(this.#minRttMs, rttMs);
    const gain = Math.max(-0.5, 1 - (rttMs - this.#minRttMs) / targetDelayMs);
    // A window that is not used proves nothing about the link.
    if (gain > 0 && 2 * this.#bytesInFlight(now) < this.#bytes) return;
    this.#bytes = Math.max(windowBytes.min, this.#bytes + gain * Math.min(bytes, this.#bytes));
  }

  #bytesInFlight(now: Instant): number {
    let bytes = 0;
    for (const [scan, sentAt] of this.#scans) {
      if (now - sentAt > idleMs) this.#scans.delete(scan);
      else bytes += scan.chunkBytesInFlight;
    }
    return bytes;
  }
}
