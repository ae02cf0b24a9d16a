// Tracks the newest sequence number that a session has seen for each slot. Reads send it, and
// responses advance it.

import type { Sequence, Slot } from "../../model/ids.js";
import { SessionToken } from "../../model/session-token.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { SessionPositions } from "../call/operation.js";
import type { ShardView } from "./shard-view.js";

/** Returns a slot's shard. Sequence numbers are per shard. */
type ShardOf = (slot: Slot) => Pick<ShardView, "slots" | "mergedThrough">;

/** The newest version that a session has seen, for each slot. */
export class SeenSlots implements SessionPositions {
  readonly #shardOf: ShardOf;
  readonly #positions: { readonly own: SessionToken };

  constructor(positions: { readonly own: SessionToken }, shardOf: ShardOf) {
    this.#positions = positions;
    this.#shardOf = shardOf;
  }

  tokenOf(slot: Slot): Uint8Array {
    const slotToken = new SessionToken();
    for (const one of this.#positions.own.sequencesFor(slot))
      slotToken.observe({ lo: slot, hi: slot }, one);
    return slotToken.bytes();
  }

  last(slot: Slot): number {
    return this.#positions.own.latestFor(slot);
  }

  confirm(slot: Slot, upTo: number): void {
    this.#positions.own.confirm(slot, upTo as Sequence);
  }

  note(slot: Slot, sequence: number): void {
    if (sequence <= this.#positions.own.latestFor(slot)) return;
    const { slots, mergedThrough = 0 } = this.#shardOf(slot);
    // A version from before a merge could be mistaken for a lost write of the other part.
    this.#positions.own.observe(slots, Math.max(sequence, mergedThrough) as Sequence);
  }

  /** Records an invalidation: the session must not read anything older. */
  recordAll(parts: readonly { readonly slots: SlotRange; readonly sequence: number }[]): void {
    for (const { slots, sequence } of parts)
      this.#positions.own.observe(slots, sequence as Sequence);
  }

  /** Clears the position of the slot's shard after the writes that the session saw were lost. */
  forget(slot: Slot): void {
    this.#positions.own.discardLost(this.#shardOf(slot).slots);
  }
}
