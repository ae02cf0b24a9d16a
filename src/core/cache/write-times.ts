// Maps a shard's sequence numbers to write times. An item's age follows from its version, so items
// need no timestamp field. Hot path: `npm run bench -- engine`.

import type { Sequence, ShardTime } from "../../model/ids.js";

/** The entry limit, beyond which some are dropped. */
const entriesMax = 1024;
const entriesRetained = 768;
/** Initially, an entry is dropped if that inflates no age by more than this fraction. */
const errorMin = 1 / 128;

/**
 * Exact for recent records, and for all records while there are few distinct times. Other ages are
 * overestimated by at most 3%, and never underestimated.
 */
export class WriteTimes {
  /** The first sequence of each entry, ascending. */
  #sequences = new Float64Array(1);
  #times = new Float64Array(1);
  #count = 0;

  /** Records the write time of a sequence. */
  record(sequence: Sequence, time: ShardTime): void {
    const timeMs = Math.floor(time);
    const last = this.#count - 1;
    const at = last < 0 || sequence >= this.#sequences[last]! ? last : this.#find(sequence);
    if (at >= 0 && this.#times[at] === timeMs) return;
    if (at >= 0 && this.#sequences[at] === sequence) this.#times[at] = timeMs;
    // Copied items arrive in any order. An entry for each would fill the table again and again.
    else if (at < last && this.#times[at + 1] === timeMs) this.#sequences[at + 1] = sequence;
    else this.#insert(at + 1, sequence, timeMs);
  }

  /** When the record was written. */
  at(sequence: Sequence): ShardTime {
    const last = this.#count - 1;
    if (last < 0) return 0 as ShardTime;
    const at = sequence >= this.#sequences[last]! ? last : this.#find(sequence);
    return this.#times[Math.max(0, at)]! as ShardTime;
  }

  /** The index of the last entry at or before the sequence, or −1. */
  #find(sequence: number): number {
    const sequences = this.#sequences;
    let low = 0;
    for (let size = this.#count; size > 1; ) {
      const half = size >> 1;
      // A branch would be mispredicted half of the time in a scan.
      low += half * Number(sequences[low + half]! <= sequence);
      size -= half;
    }
    return sequences[low]! <= sequence ? low : -1;
  }

  #insert(at: number, sequence: number, time: number): void {
    if (this.#count === this.#times.length) this.#grow();
    // This is nearly always the latest record, so no entries need shifting.
    if (at < this.#count) {
      this.#sequences.copyWithin(at + 1, at, this.#count);
      this.#times.copyWithin(at + 1, at, this.#count);
    }
    this.#sequences[at] = sequence;
    this.#times[at] = time;
    if (++this.#count < entriesMax) return;
    for (let error = errorMin; this.#count > entriesRetained; error *= 1.25)
      this.#downsample(error);
  }

  #grow(): void {
    const [sequences, times] = [this.#sequences, this.#times];
    this.#sequences = new Float64Array(2 * times.length);
    this.#times = new Float64Array(2 * times.length);
    this.#sequences.set(sequences);
    this.#times.set(times);
  }

  /**
   * Drops entries that their predecessor approximates within `error`, except the first and last.
   */
  #downsample(error: number): void {
    const [sequences, times] = [this.#sequences, this.#times];
    const last = this.#count - 1;
    let retained = last;
    for (let at = last - 1; at >= 0; at--) {
      const errorMs = times[retained]! - times[Math.max(0, at - 1)]!;
      // Shard time may go backwards after a primary change.
      const age = Math.abs(times[last]! - times[retained]!);
      if (at > 0 && errorMs <= (1 + age) * error) continue;
      retained--;
      sequences[retained] = sequences[at]!;
      times[retained] = times[at]!;
    }
    this.#count = last + 1 - retained;
    sequences.copyWithin(0, retained, last + 1);
    times.copyWithin(0, retained, last + 1);
  }
}
