// The B+ trees of one collection, and the allocation of the pages that they share.

import { emptyBytes } from "../../../base/bytes.js";
import { displayKey } from "../../../base/display-key.js";
import type { Random } from "../../../base/random.js";
import type { StepPages } from "../../../model/atomic-operation.js";
import { CacheError } from "../../../model/cache-error.js";
import type { WorkMeter } from "../work.js";
import { PageTree, type TreeHost, type TreeState } from "./page-tree.js";

/** Rows and keys store a page number in 32 bits. */
export const pageNumbers = 2 ** 32;

/** The page metadata stored in the collection's item. */
export type PagedState = {
  /** It keeps counting when the page numbers wrap around. */
  readonly nextPage: number;
  readonly trees: TreeState[];
  /**
   * Only if the item expires with its last element: the shard time at which its key would expire
   * otherwise; 0 means never.
   */
  readonly keyExpiresAt?: number | undefined;
};

/**
 * Page numbers start at a random value. The cursor of a scan names a page, and must not match a
 * different page after the collection is rewritten.
 */
export function newPagedState(random: Random): PagedState {
  return { nextPage: random.between(0, 2 ** 30 - 1), trees: [] };
}

export class Trees implements TreeHost {
  readonly pages: StepPages;
  readonly state: { nextPage: number; readonly trees: TreeState[] };
  readonly #trees: PageTree[];
  readonly #work: WorkMeter;
  readonly #key: Uint8Array;

  /**
   * Takes ownership of the trees' states, and updates them.
   * @param key that of a stored collection, for error messages
   */
  constructor(
    pages: StepPages,
    work: WorkMeter,
    { nextPage, trees }: PagedState,
    key: Uint8Array = emptyBytes,
  ) {
    this.#key = key;
    this.pages = pages;
    this.#work = work;
    this.state = { nextPage, trees };
    // Earlier releases stored the root without wrapping it.
    for (const tree of trees) tree.root %= pageNumbers;
    this.#trees = trees.map((state) => new PageTree(pages, state, this));
  }

  /**
   * Numbers wrap around, as late as possible because the cursors of scans are page numbers. Pages
   * of an earlier cycle may still exist.
   */
  newPage(): number {
    const { state } = this;
    if (state.nextPage < pageNumbers) return state.nextPage++;
    for (;;) {
      const page = state.nextPage++ % pageNumbers;
      if (this.pages.get(page) === undefined) return page;
    }
  }

  onRead(bytes: number): void {
    this.#work.spendBytes(bytes);
  }

  onMissing(page: number): never {
    const problem = `collection ${displayKey(this.#key)} is damaged: page ${page} is missing`;
    throw new CacheError("CORRUPT", `${problem}; delete or overwrite the key`);
  }

  get count(): number {
    return this.#trees.length;
  }

  /** Returns the tree at this zero-based index. */
  at(number: number): PageTree {
    while (this.#trees.length <= number) {
      const empty = { root: 0, height: 0, size: 0 };
      this.#trees.push(new PageTree(this.pages, empty, this));
      this.state.trees.push(empty);
    }
    return this.#trees[number] as PageTree;
  }
}
