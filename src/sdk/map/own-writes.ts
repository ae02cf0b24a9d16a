// This client's own writes, by slot. A read that a copy may answer names it, so that the
// client never reads its own past.

import type { Slot } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";

export class OwnWrites {
  /** The greatest sequence of each slot. Made for the first write. */
  #sequences: Float64Array | undefined;

  /** The greatest sequence that this client has written in the slot; 0 = none. */
  of(slot: Slot): number {
    return this.#sequences?.[slot] ?? 0;
  }

  note(slot: Slot, sequence: number): void {
    this.#sequences ??= new Float64Array(slotCount);
    if (sequence > (this.#sequences[slot] ?? 0)) this.#sequences[slot] = sequence;
  }

  /** Notes an invalidation. */
  noteAll(parts: readonly { readonly slots: SlotRange; readonly sequence: number }[]): void {
    for (const { slots, sequence } of parts) {
      for (let slot = slots.lo; slot <= slots.hi; slot++) this.note(slot as Slot, sequence);
    }
  }

  /** The client follows another cluster, whose sequences mean something else. */
  forget(): void {
    this.#sequences = undefined;
  }
}
