// The storage of a stream: ordered key-value trees, paged so that an update writes one or two pages
// (../paged/entry-tree.ts). A new stream is inline until it is first stored.

import type { Reader } from "../../../base/binary.js";
import type { Entry, EntryTree, TreePosition } from "../paged/entry-tree.js";

/** The trees of one stream, by number. */
export type StreamTrees = { at(number: number): EntryTree };

/** The number of trees per stream. */
export const streamTreeCount = 3;

class InlineTree implements EntryTree {
  readonly #entries: Entry[];

  constructor(entries: Entry[] = []) {
    this.#entries = entries;
  }

  get size(): number {
    return this.#entries.length;
  }

  /** The entry with this key, or the index where it belongs. */
  seek(key: Uint8Array): TreePosition {
    let low = 0;
    let high = this.#entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const other = this.#entries[middle]?.key ?? key;
      if (Buffer.compare(other, key) < 0) low = middle + 1;
      else high = middle;
    }
    const foundKey = this.#entries[low]?.key;
    return { index: low, isFound: foundKey !== undefined && Buffer.compare(foundKey, key) === 0 };
  }

  seekIndex(index: number): TreePosition {
    return { index, isFound: index >= 0 && index < this.size };
  }

  end(): TreePosition {
    return { index: this.size, isFound: false };
  }

  /** The entry that was found. */
  at({ index }: TreePosition): Entry {
    return this.#entries[index] as Entry;
  }

  insert({ index }: TreePosition, key: Uint8Array, value: Uint8Array): void {
    this.#entries.splice(index, 0, { key, value });
  }

  replace({ index }: TreePosition, value: Uint8Array): void {
    const { key } = this.#entries[index] as Entry;
    this.#entries[index] = { key, value };
  }

  remove(index: number, count: number): void {
    this.#entries.splice(index, count);
  }

  /** Up to `count` entries starting at an index, in this order, or backwards from it. */
  *entries(index: number, count: number, isReverse = false): Iterable<Entry> {
    for (let i = 0; i < count; i++) {
      const entry = this.#entries[isReverse ? index - i : index + i];
      if (entry === undefined) return;
      yield entry;
    }
  }
}

/** A stream's trees without pages. */
export class InlineTrees implements StreamTrees {
  readonly #trees: InlineTree[];

  constructor(trees: InlineTree[] = []) {
    this.#trees = trees;
  }

  /** Returns the tree at this zero-based index. */
  at(number: number): InlineTree {
    while (this.#trees.length <= number) this.#trees.push(new InlineTree());
    return this.#trees[number] as InlineTree;
  }

  /** @throws {DecodeError} when the bytes are malformed */
  static read(reader: Reader): InlineTrees {
    const treeIn = (from: Reader): InlineTree => {
      const entry = (): Entry => ({ key: from.bytes(), value: from.bytes() });
      return new InlineTree(Array.from({ length: from.varint() }, entry));
    };
    return new InlineTrees([...reader.list(treeIn)]);
  }
}
