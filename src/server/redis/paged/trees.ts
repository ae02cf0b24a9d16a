// The trees of one collection, which share its pages.

import type { StepPages } from "../../../model/step.js";
import { PageTree, type TreeState } from "./page-tree.js";

/** What the collection's item says of its pages. */
export type PagedState = {
  readonly nextPage: number;
  readonly trees: readonly TreeState[];
  /**
   * Only if the item expires with its last element: the shard time at which its key would expire
   * otherwise; 0 = never.
   */
  readonly keyExpiresAt?: number | undefined;
};

const nothing: PagedState = { nextPage: 0, trees: [] };

export class Trees {
  readonly pages: StepPages;
  #nextPage: number;
  readonly #trees: PageTree[];
  readonly #newPage = (): number => this.#nextPage++;

  /** @param state absent = there is nothing in the pages yet */
  constructor(pages: StepPages, { nextPage, trees }: PagedState = nothing) {
    this.pages = pages;
    this.#nextPage = nextPage;
    this.#trees = trees.map((state) => new PageTree(pages, { ...state }, this.#newPage));
  }

  /** How many trees there are. */
  get count(): number {
    return this.#trees.length;
  }

  /** The tree with this number, from 0 on. */
  at(number: number): PageTree {
    while (this.#trees.length <= number) {
      const empty = { root: 0, height: 0, size: 0 };
      this.#trees.push(new PageTree(this.pages, empty, this.#newPage));
    }
    return this.#trees[number] as PageTree;
  }

  get state(): PagedState {
    return { nextPage: this.#nextPage, trees: this.#trees.map(({ state }) => state) };
  }
}
