// The B+ trees of one collection, and the allocation of the pages that they share.

import type { Random } from "../../../base/random.js";
import type { StepPages } from "../../../model/step.js";
import type { WorkMeter } from "../work.js";
import { PageTree, type TreeHost, type TreeState } from "./page-tree.js";

/** The page metadata stored in the collection's item. */
export type PagedState = {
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

  /** Takes ownership of the trees' states, and updates them. */
  constructor(pages: StepPages, work: WorkMeter, { nextPage, trees }: PagedState) {
    this.pages = pages;
    this.#work = work;
    this.state = { nextPage, trees };
    this.#trees = trees.map((state) => new PageTree(pages, state, this));
  }

  newPage(): number {
    return this.state.nextPage++;
  }

  onRead(bytes: number): void {
    this.#work.spendBytes(bytes);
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
