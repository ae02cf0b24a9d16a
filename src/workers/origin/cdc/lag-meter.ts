// Measures CDC lag against the end of the database's WAL. The stream itself cannot show what has
// not arrived yet.

import type { LogPosition } from "../../../core/changes/log-position.js";

/** `end` is undefined until the database has responded. */
type Sample = { readonly at: number; end: LogPosition | undefined };

export type Lag = { readonly bytes: number; readonly ms: number };

/** Beyond this many samples, the latest one is extended, which can only overstate the lag. */
const samplesMax = 3600;

export class LagMeter {
  /** The ends of the WAL that are not processed yet, oldest first. */
  #samples: Sample[] = [];
  #processed: LogPosition | undefined;
  #end: LogPosition = 0n;

  /** Reads the end of the WAL. A query that fails or hangs counts as lag. Never rejects. */
  async sample(readEnd: () => Promise<LogPosition>, now: number): Promise<void> {
    let sample = this.#samples.at(-1);
    if (sample === undefined || (sample.end !== undefined && this.#samples.length < samplesMax)) {
      sample = { at: now, end: undefined };
      this.#samples.push(sample);
    }
    const end = await readEnd().catch(() => undefined);
    if (end === undefined) return;
    sample.end = end;
    // After a failover or a restore, the log may never reach the earlier positions.
    if (end < this.#end) this.#samples = [sample];
    this.#end = end;
  }

  /** Forgets the position, because another worker follows the WAL. */
  reset(): void {
    this.#samples = [];
    this.#processed = undefined;
  }

  /** @param processed undefined while there is no stream, so that the last position applies */
  lag(processed: LogPosition | undefined, now: number): Lag {
    const position = processed ?? this.#processed;
    this.#processed = position;
    if (position === undefined) return { bytes: 0, ms: 0 };
    const first = this.#samples.findIndex(({ end }) => end === undefined || end > position);
    this.#samples.splice(0, first < 0 ? this.#samples.length : first);
    const bytes = this.#end > position ? Number(this.#end - position) : 0;
    return { bytes, ms: Math.floor(now - (this.#samples[0]?.at ?? now)) };
  }
}
