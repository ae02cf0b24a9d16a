// Collects the items that are added in one turn of the event loop, to process them together.

export type TurnBatchOptions<Item> = {
  readonly itemsMax: number;
  readonly bytesMax: number;
  readonly bytesOf: (item: Item) => number;
  /** Runs work at the end of the turn. */
  readonly defer: (work: () => void) => void;
};

export class TurnBatch<Item> {
  readonly #options: TurnBatchOptions<Item>;
  readonly #process: (items: readonly [Item, ...Item[]]) => void;
  #items: Item[] = [];
  #bytes = 0;

  /** @param process must not throw. Only a batch of one item exceeds `bytesMax`. */
  constructor(
    options: TurnBatchOptions<Item>,
    process: (items: readonly [Item, ...Item[]]) => void,
  ) {
    this.#options = options;
    this.#process = process;
  }

  add(item: Item): void {
    const { itemsMax, bytesMax, bytesOf, defer } = this.#options;
    const bytes = bytesOf(item);
    if (this.#items.length === itemsMax || this.#bytes + bytes > bytesMax) this.#flush();
    this.#bytes += bytes;
    if (this.#items.push(item) === 1) defer(this.#flush);
  }

  readonly #flush = (): void => {
    const items = this.#items;
    this.#items = [];
    this.#bytes = 0;
    if (items.length > 0) this.#process(items as [Item, ...Item[]]);
  };
}
