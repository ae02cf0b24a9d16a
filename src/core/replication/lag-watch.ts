// Detects in-sync backups that keep acknowledging records, but far behind the primary. A stalled
// backup is not slow in this sense: it leaves the in-sync set instead (PROTOCOL §5).

import { NumberQueue } from "../../base/number-queue.js";
import { after, type Duration, distantPast, type Instant } from "../../base/time.js";
import type { Sequence } from "../../model/ids.js";

export const slowLagMs: Duration = 500;
/** Several late acks are required, since a backup briefly lags after any pause. */
const lateAcksMin = 3;
/** Backups that acknowledge nothing for this long are stalled. */
const stalledMs: Duration = 1000;
const samplesMax = 1024;

export class LagWatch {
  /** The age of the oldest record that a backup lacked at the last tick. */
  lagMs: Duration = 0;
  isSlow = false;
  isStalled = false;
  /** Alternating entries: the last sequence at a tick, and the time of that tick. */
  readonly #samples = new NumberQueue();
  #sampled = 0;
  #replicated = 0;
  #stalledAt: Instant = distantPast;
  #lateAcks = 0;

  /** The first sequence that has waited for {@link lagMs}. */
  get oldestUnacked(): number {
    return this.#samples.length === 0 ? 0 : this.#samples.at(0);
  }

  /** @param replicated all in-sync backups have acknowledged this sequence */
  tick(last: Sequence, replicated: Sequence, now: Instant): void {
    const samples = this.#samples;
    const hasAdvanced = replicated > this.#replicated;
    this.#replicated = replicated;
    if (hasAdvanced || samples.length === 0) this.#stalledAt = after(now, stalledMs);
    if (last > Math.max(replicated, this.#sampled) && samples.length < 2 * samplesMax) {
      samples.push(last);
      samples.push(now);
      this.#sampled = last;
    }
    while (samples.length > 0 && samples.at(0) <= replicated) samples.drop(2);
    this.lagMs = samples.length === 0 ? 0 : now - samples.at(1);
    this.isStalled = now >= this.#stalledAt;
    if (this.lagMs < slowLagMs || this.isStalled) this.#lateAcks = 0;
    else if (hasAdvanced) this.#lateAcks++;
    this.isSlow = this.#lateAcks >= lateAcksMin;
  }
}
