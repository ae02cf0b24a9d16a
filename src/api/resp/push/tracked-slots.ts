// The hash slots of the keys that Redis clients cache with CLIENT TRACKING. This node subscribes to
// the changes of only those shards.

import type { Slot } from "../../../model/ids.js";
import type { SlotRange } from "../../../model/shard-map.js";
import { slotCount } from "../../../model/slot.js";
import { bytesOf } from "../../../redis/types/args.js";
import type { SingleSlotNamespaces } from "../../../service/single-slot-namespaces.js";

export class TrackedSlots {
  readonly #slots: SingleSlotNamespaces;
  readonly #byName = new Map<string, Slot>();
  readonly #counts = new Uint32Array(slotCount);
  /** Each namespace's single slot, if it had one when its keys were added. */
  readonly #homes = new Map<string, Slot | undefined>();

  constructor(slots: SingleSlotNamespaces) {
    this.#slots = slots;
  }

  add(
    name: string,
    { namespace, key }: { readonly namespace: string; readonly key: string },
  ): void {
    const slot = this.#slots.slotsOf(namespace)(bytesOf(key));
    if (this.#byName.get(name) !== slot) this.delete(name);
    if (!this.#homes.has(namespace))
      this.#homes.set(namespace, this.#slots.homeOf(namespace)?.slot);
    if (this.#byName.has(name)) return;
    this.#byName.set(name, slot);
    this.#counts[slot] = (this.#counts[slot] ?? 0) + 1;
  }

  delete(name: string): void {
    const slot = this.#byName.get(name);
    if (slot === undefined) return;
    this.#byName.delete(name);
    if (this.#byName.size === 0) this.#homes.clear();
    this.#counts[slot] = (this.#counts[slot] ?? 1) - 1;
  }

  hasAny({ lo, hi }: SlotRange): boolean {
    for (let slot: number = lo; slot <= hi; slot++) if (this.#counts[slot] !== 0) return true;
    return false;
  }

  namesIn(hasSlot: (slot: Slot) => boolean): string[] {
    const names: string[] = [];
    // Every newly followed shard reports a gap, which must not cause a scan of a large table.
    const isLarge = this.#byName.size > slotCount;
    if (isLarge && !this.#counts.some((count, slot) => count > 0 && hasSlot(slot as Slot)))
      return names;
    for (const [name, slot] of this.#byName) if (hasSlot(slot)) names.push(name);
    return names;
  }

  /**
   * The namespaces whose keys now map to other slots, which may not be followed. That happens when
   * a single-slot database is created after a client has cached a miss in it.
   */
  takeRemapped(): string[] {
    const remapped: string[] = [];
    for (const [namespace, slot] of this.#homes) {
      if (this.#slots.homeOf(namespace)?.slot === slot) continue;
      this.#homes.delete(namespace);
      remapped.push(namespace);
    }
    return remapped;
  }
}
