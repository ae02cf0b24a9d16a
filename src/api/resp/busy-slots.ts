// Tracks the slots on which one client has requests in flight, either on another node or for more
// than one event loop iteration, so that later requests cannot overtake them.

import type { Slot } from "../../model/ids.js";

type Busy = { total: number; writes: number };

export class BusySlots {
  /** Most clients never have any. */
  #slots: Map<Slot, Busy> | undefined;

  get isEmpty(): boolean {
    return this.#slots === undefined;
  }

  /** Whether a request on these slots has to wait. Reads may overtake reads. */
  holdsUpAny(slots: readonly Slot[], isWrite: boolean): boolean {
    if (this.#slots === undefined) return false;
    for (const slot of slots) {
      const busy = this.#slots.get(slot);
      if (busy !== undefined && (isWrite || busy.writes > 0)) return true;
    }
    return false;
  }

  /** Notes a request on the slot, or its end. */
  add(slot: Slot, isWrite: boolean, by: 1 | -1): void {
    this.#slots ??= new Map();
    const busy = this.#slots.get(slot) ?? { total: 0, writes: 0 };
    busy.total += by;
    if (isWrite) busy.writes += by;
    if (busy.total > 0) this.#slots.set(slot, busy);
    else this.#slots.delete(slot);
    if (this.#slots.size === 0) this.#slots = undefined;
  }
}
