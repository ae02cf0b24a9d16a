// Tracks the memory reserved for the items of one atomic write until it is applied. Such a write
// may have 65,536 items, so beyond a few they are indexed: linear search would block the node for
// seconds.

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

  add(one: Reservation): void {
    this.#all.push(one);
    if (this.#index !== undefined) enter(this.#index, one);
    else if (this.#all.length > unindexedMax) {
      this.#index = { byHandle: undefined, free: { slot: new Map(), first: new Map() } };
      for (const each of this.#all) enter(this.#index, each);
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
    const one =
      this.#index === undefined
        ? this.#all.find((each) => each.content === content && each[part] !== none)
        : this.#index.free[part].get(content)?.pop();
    if (one === undefined) return none;
    const taken = one[part];
    one[part] = none;
    this.#index?.byHandle?.delete(taken);
    return taken;
  }

  /** Tracks relocated memory. Returns whether it is a reserved slot. */
  onMoved(from: Handle, to: Handle): boolean {
    const one =
      this.#index === undefined
        ? this.#all.find(({ slot, first }) => slot === from || first === from)
        : this.#byHandle(this.#index).get(from);
    if (one === undefined) return false;
    const part = one.slot === from ? "slot" : "first";
    one[part] = to;
    this.#index?.byHandle?.delete(from);
    this.#index?.byHandle?.set(to, one);
    return part === "slot";
  }

  #byHandle(index: Index): Map<Handle, Reservation> {
    if (index.byHandle !== undefined) return index.byHandle;
    index.byHandle = new Map();
    for (const one of this.#all) index.byHandle.set(one.slot, one).set(one.first, one);
    return index.byHandle;
  }
}

function enter({ byHandle, free }: Index, one: Reservation): void {
  byHandle?.set(one.slot, one).set(one.first, one);
  if (one.slot !== none) addBySize(free.slot, one);
  if (one.first !== none) addBySize(free.first, one);
}

function addBySize(free: Map<number, Reservation[]>, one: Reservation): void {
  const same = free.get(one.content);
  if (same === undefined) free.set(one.content, [one]);
  else same.push(one);
}
