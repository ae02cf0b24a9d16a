// Tracks the memory reserved for the items of one atomic write until it is applied. Such a write
// may have 65,536 items, so beyond a few they are indexed: linear search would block the node for
// seconds.

import { appendTo } from "../../../base/maps.js";
import { type Handle, none } from "../eviction/item-access.js";

/** `first` is the first piece, if the contents are too large for the slot. `none` means taken. */
export type Reservation = { readonly content: number; slot: Handle; first: Handle };
type Part = "slot" | "first";

const unindexedMax = 16;

type Index = {
  /** Built only when memory is compacted. */
  byHandle: Map<Handle, Reservation> | undefined;
  /** Reservations with this part still unused, by content size. */
  readonly free: Record<Part, Map<number, Reservation[]>>;
};

export class Reservations {
  readonly #all: Reservation[] = [];
  #index: Index | undefined;

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  add(entry: Reservation): void {
    this.#all.push(entry);
    if (this.#index !== undefined) addToIndex(this.#index, entry);
    else if (this.#all.length > unindexedMax) {
      this.#index = { byHandle: undefined, free: { slot: new Map(), first: new Map() } };
      for (const each of this.#all) addToIndex(this.#index, each);
    }
  }

  /** Whether each of these content sizes is reserved. Always false below the indexing threshold. */
  covers(contents: Iterable<number>): boolean {
    const free = this.#index?.free.slot;
    if (free === undefined) return false;
    const counts = new Map<number, number>();
    for (const content of contents) {
      const count = (counts.get(content) ?? 0) + 1;
      if (count > (free.get(content)?.length ?? 0)) return false;
      counts.set(content, count);
    }
    return true;
  }

  /** Removes one reservation. Call this until it returns undefined. */
  pop(): Reservation | undefined {
    this.#index = undefined;
    return this.#all.pop();
  }

  /** Takes a part reserved for contents of this size, or returns `none`. */
  take(part: Part, content: number): Handle {
    const entry =
      this.#index === undefined
        ? this.#all.find((each) => each.content === content && each[part] !== none)
        : this.#index.free[part].get(content)?.pop();
    if (entry === undefined) return none;
    const taken = entry[part];
    entry[part] = none;
    this.#index?.byHandle?.delete(taken);
    return taken;
  }

  /** Tracks relocated memory. Returns whether it is a reserved slot. */
  onMoved(from: Handle, to: Handle): boolean {
    const entry =
      this.#index === undefined
        ? this.#all.find(({ slot, first }) => slot === from || first === from)
        : this.#byHandle(this.#index).get(from);
    if (entry === undefined) return false;
    const part = entry.slot === from ? "slot" : "first";
    entry[part] = to;
    this.#index?.byHandle?.delete(from);
    this.#index?.byHandle?.set(to, entry);
    return part === "slot";
  }

  #byHandle(index: Index): Map<Handle, Reservation> {
    if (index.byHandle !== undefined) return index.byHandle;
    index.byHandle = new Map();
    for (const entry of this.#all) index.byHandle.set(entry.slot, entry).set(entry.first, entry);
    return index.byHandle;
  }
}

function addToIndex({ byHandle, free }: Index, entry: Reservation): void {
  byHandle?.set(entry.slot, entry).set(entry.first, entry);
  if (entry.slot !== none) addBySize(free.slot, entry);
  if (entry.first !== none) addBySize(free.first, entry);
}

function addBySize(free: Map<number, Reservation[]>, entry: Reservation): void {
  appendTo(free, entry.content, entry);
}
