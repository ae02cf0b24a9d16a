// A queue without duplicates. Unlike a Set that is filled and emptied thousands of times a second,
// it leaves no garbage behind.

/** An item of a {@link WorkList}. Only the list changes the flag. */
export type Listable = { isListed: boolean };

export class WorkList<T extends Listable> {
  readonly #items: (T | undefined)[] = [];
  #length = 0;

  /** The number of items, including deleted ones that `run` has not yet skipped. */
  get length(): number {
    return this.#length;
  }

  /** Appends an item, unless it is already in the list. */
  add(item: T): void {
    if (item.isListed) return;
    item.isListed = true;
    this.#items[this.#length++] = item;
  }

  /** Removes an item. Has no effect if it is not in the list, or being processed. */
  delete(item: T): void {
    item.isListed = false;
  }

  /**
   * Calls `work` for each item in order, including those added meanwhile. If `work` returns false,
   * the item stays at the front, and it and all later ones wait for the next run. Do not call this
   * from `work`.
   */
  run(work: (item: T) => boolean): void {
    let at = 0;
    for (; at < this.#length; at++) {
      const item = this.#items[at];
      if (item?.isListed !== true) continue;
      item.isListed = false;
      if (work(item)) continue;
      item.isListed = true;
      break;
    }
    this.#keepFrom(at);
  }

  #keepFrom(at: number): void {
    const items = this.#items;
    const length = this.#length - at;
    if (at > 0) items.copyWithin(0, at, this.#length);
    items.fill(undefined, length, this.#length);
    this.#length = length;
  }
}
