// Linked lists of key numbers in typed arrays, for the reference policies. A key is in at most one
// list.

const nowhere = -1;

/** A set of key lists, each ordered from coldest to hottest. */
export class KeyLists {
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly #listOf: Int8Array;
  /** The two ends and the length of each. */
  readonly #coldest: number[];
  readonly #hottest: number[];
  readonly #size: number[];

  constructor(keys: number, lists: number) {
    this.#next = new Int32Array(keys).fill(nowhere);
    this.#previous = new Int32Array(keys).fill(nowhere);
    this.#listOf = new Int8Array(keys).fill(nowhere);
    this.#coldest = new Array<number>(lists).fill(nowhere);
    this.#hottest = new Array<number>(lists).fill(nowhere);
    this.#size = new Array<number>(lists).fill(0);
  }

  /** The list that contains a key, or −1. */
  of(key: number): number {
    return this.#listOf[key] as number;
  }

  size(list: number): number {
    return this.#size[list] as number;
  }

  /** The key that has been in the list longest; −1 when it is empty. */
  coldest(list: number): number {
    return this.#coldest[list] as number;
  }

  /** Moves the key from its current list to the hot end of a list. */
  put(key: number, list: number): void {
    if (this.of(key) !== nowhere) this.drop(key);
    const last = this.#hottest[list] as number;
    this.#previous[key] = last;
    this.#next[key] = nowhere;
    if (last === nowhere) this.#coldest[list] = key;
    else this.#next[last] = key;
    this.#hottest[list] = key;
    this.#listOf[key] = list;
    this.#size[list] = this.size(list) + 1;
  }

  drop(key: number): void {
    const list = this.of(key);
    const previous = this.#previous[key] as number;
    const next = this.#next[key] as number;
    if (previous === nowhere) this.#coldest[list] = next;
    else this.#next[previous] = next;
    if (next === nowhere) this.#hottest[list] = previous;
    else this.#previous[next] = previous;
    this.#listOf[key] = nowhere;
    this.#size[list] = this.size(list) - 1;
  }
}
