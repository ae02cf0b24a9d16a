// Connects a session's token to the operations that read it and add to it.

import type { Sequence, Slot } from "../../model/ids.js";
import { SessionToken } from "../../model/session-token.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { Seen } from "../call/operation.js";

/** The newest version that a session has seen, for each slot. */
export class SeenSlots implements Seen {
  readonly #slotsAround: (slot: Slot) => SlotRange;
  token: SessionToken;

  /** @param slotsAround the slots of the same shard, which share one series of sequences */
  constructor(token: SessionToken, slotsAround: (slot: Slot) => SlotRange) {
    this.token = token;
    this.#slotsAround = slotsAround;
  }

  tokenOf(slot: Slot): Uint8Array {
    const own = new SessionToken();
    for (const one of this.token.all(slot)) own.note({ lo: slot, hi: slot }, one);
    return own.bytes();
  }

  last(slot: Slot): number {
    return this.token.of(slot);
  }

  confirm(slot: Slot, upTo: number): void {
    this.token.confirm(slot, upTo as Sequence);
  }

  note(slot: Slot, sequence: number): void {
    if (sequence > this.token.of(slot)) {
      this.token.note(this.#slotsAround(slot), sequence as Sequence);
    }
  }

  /** Notes an invalidation: the session must not read anything older. */
  noteAll(parts: readonly { readonly slots: SlotRange; readonly sequence: number }[]): void {
    for (const { slots, sequence } of parts) this.token.note(slots, sequence as Sequence);
  }

  /** Forgets the slot's shard after the writes that the session saw were lost. */
  forget(slot: Slot): void {
    this.token.forget(this.#slotsAround(slot));
  }
}
