// Warns when Raft log syncs are slow, since every control plane change waits for them.

import type { Duration } from "../../base/time.js";
import type { Logger } from "../../ports/logger.js";

/** A sync that takes longer delays failovers and changes noticeably. */
const slowMs: Duration = 500;
/** The number of fast syncs after which the disk counts as healthy again. */
const fastSyncsMin = 10;

export class SlowDisk {
  readonly #logger: Logger;
  #lastMs: Duration | undefined;
  #fastSyncs = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Reports how long the current sync has been running. */
  onSyncPending(milliseconds: Duration): void {
    if (milliseconds >= slowMs) this.#recordSlow(milliseconds);
  }

  /** Records the duration of a completed sync. */
  onSyncDone(milliseconds: Duration): void {
    if (milliseconds >= slowMs) {
      this.#recordSlow(milliseconds);
    } else if (this.#lastMs !== undefined && ++this.#fastSyncs >= fastSyncsMin) {
      this.#lastMs = undefined;
      this.#logger.info("Raft log sync latency is back to normal");
    }
  }

  #recordSlow(milliseconds: Duration): void {
    const isNew = this.#lastMs === undefined;
    this.#lastMs = Math.round(milliseconds);
    this.#fastSyncs = 0;
    if (!isNew) return;
    const hint = "failovers and admin changes wait for this disk; check its I/O load";
    this.#logger.warn("slow disk: Raft log sync is taking too long", {
      tookMs: this.#lastMs,
      hint,
    });
  }
}
