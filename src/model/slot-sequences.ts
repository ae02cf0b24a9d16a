// The highest sequence number that a caller has written, by slot. A read that a replica may serve
// carries this number, which gives the caller read-your-writes consistency.

import type { Sequence, Slot } from "./ids.js";
import type { SlotRange } from "./shard-map.js";
import { slotCount } from "./slot.js";

// Importing it would add the schema library to the bundle of `holdfast/fetch`.
const noSequence = 0 as Sequence;

export class SlotSequences {
  readonly #groupBits: number;
  /** Indexed by group of slots. Allocated on the first write, because many callers only read. */
  #highest: Float64Array | undefined;

  /**
   * @param groupBits 2^groupBits neighbouring slots share one number. This saves memory, but a
   * group that spans two shards sends extra reads to the primary.
   */
  constructor(groupBits = 0) {
    this.#groupBits = groupBits;
  }

  /** The sequence that a replica must have applied to serve these slots. */
  requiredFor(lo: Slot, hi: Slot = lo): Sequence {
    if (this.#highest === undefined) return noSequence;
    let highest: number = noSequence;
    for (let group = lo >> this.#groupBits; group <= hi >> this.#groupBits; group++) {
      highest = Math.max(highest, this.#highest[group] ?? noSequence);
    }
    return highest as Sequence;
  }

  /** Records a write. A failed write has no sequence and is ignored. */
  note(slot: Slot, sequence: number): void {
    if (sequence <= noSequence) return;
    this.#highest ??= new Float64Array(slotCount >> this.#groupBits);
    const group = slot >> this.#groupBits;
    if (sequence > (this.#highest[group] ?? noSequence)) this.#highest[group] = sequence;
  }

  /** Records an invalidation, which has a sequence in each shard. */
  recordAll(parts: readonly { readonly slots: SlotRange; readonly sequence: number }[]): void {
    const bits = this.#groupBits;
    for (const { slots, sequence } of parts) {
      for (let group = slots.lo >> bits; group <= slots.hi >> bits; group++) {
        this.note((group << bits) as Slot, sequence);
      }
    }
  }

  /** The index and sequence of each group that has a write. */
  protected *groups(): Generator<readonly [number, number]> {
    for (const entry of this.#highest?.entries() ?? []) if (entry[1] > noSequence) yield entry;
  }

  /** Drops all sequences, which are invalid in another cluster. */
  clear(): void {
    this.#highest = undefined;
  }
}
