// Paged trees against a plain array: the same entries after every change, and no leaked pages.

import { describe, expect, it } from "vitest";
import { pooledBytes } from "../../../../src/base/byte-pool.js";
import { utf8 } from "../../../../src/base/bytes.js";
import { Random } from "../../../../src/base/random.js";
import { withEdits } from "../../../../src/core/cache/page-edits.js";
import type { StepPages } from "../../../../src/model/atomic-operation.js";
import type { PageEdit } from "../../../../src/model/data-record.js";
import { textOf } from "../../../../src/redis/types/args.js";
import { PageTree } from "../../../../src/redis/types/paged/page-tree.js";
import { pageNumbers, Trees } from "../../../../src/redis/types/paged/trees.js";
import type { WorkMeter } from "../../../../src/redis/types/work.js";

class PagesInMemory implements StepPages {
  readonly pages = new Map<number, Uint8Array>();
  /** Bytes written since the last reset. */
  written = 0;

  get(page: number): Uint8Array | undefined {
    return this.pages.get(page);
  }

  length(page: number): number {
    return this.pages.get(page)?.length ?? Number.NaN;
  }

  write(page: number, bytes: Uint8Array): void {
    this.pages.set(page, bytes);
    this.written += bytes.length;
  }

  edit(page: number, at: number, removed: number, added: Uint8Array): void {
    const bytes = this.pages.get(page);
    if (bytes === undefined || at + removed > bytes.length) throw new Error("no such part");
    this.pages.set(page, withEdits(bytes.slice(), [{ at, removed, added }], 0, false, pooledBytes));
    this.written += added.length + 8;
  }

  patch(page: number, edits: readonly PageEdit[]): void {
    for (const { at, removed, added } of edits) this.edit(page, at, removed, added);
  }

  remove(page: number): void {
    if (!this.pages.delete(page)) throw new Error("no such page");
  }
}

function createTree(pages: PagesInMemory): PageTree {
  let next = 0;
  return new PageTree(
    pages,
    { root: 0, height: 0, size: 0 },
    { newPage: () => next++, onRead: () => undefined, onMissing: () => expect.unreachable() },
  );
}

type Pair = [key: string, value: string];

function pairsIn(tree: PageTree, index = 0, count = tree.size, isReverse = false): Pair[] {
  return Array.from(tree.entries(index, count, isReverse), ({ key, value }): Pair => {
    return [textOf(key), textOf(value)];
  });
}

/** Asserts that no page has leaked. */
function checkPages(tree: PageTree, { pages }: PagesInMemory): void {
  const leaves = new Set<number>();
  for (let index = 0; index < tree.size; ) {
    const { page, rest } = tree.leafAt(index);
    leaves.add(page);
    index += rest;
  }
  if (tree.state.height < 2) {
    expect(pages.size).toBe(leaves.size + (tree.size > 0 ? tree.state.height : 0));
  }
  for (const bytes of pages.values()) expect(bytes.length).toBeGreaterThan(0);
}

describe("a paged tree", () => {
  it.each([1, 2, 3, 4])("has the entries of a sorted array, seed %i", (seed) => {
    const random = new Random(seed);
    const pages = new PagesInMemory();
    const tree = createTree(pages);
    let model: Pair[] = [];
    for (let round = 0; round < 3000; round++) {
      // The tree grows, shrinks and grows again.
      const isGrowing = round % 2000 < 1300;
      const name = `${random.between(0, 4999)}`.padStart(random.chance(0.5) ? 4 : 9, "key");
      const value = "v".repeat(
        random.chance(0.01) ? random.between(0, 8999) : random.between(0, 89),
      );
      const at = model.findIndex(([key]) => key >= name);
      const index = at < 0 ? model.length : at;
      const position = tree.seek(utf8(name));
      const isPresent = model[index]?.[0] === name;
      expect([position.index, position.isFound]).toEqual([index, isPresent]);
      if (isGrowing && isPresent) {
        tree.replace(position, utf8(value));
        model[index] = [name, value];
      } else if (isGrowing) {
        tree.insert(position, utf8(name), utf8(value));
        model.splice(index, 0, [name, value]);
      } else {
        const count = random.chance(0.05) ? random.between(0, 59) : 1;
        tree.remove(index, count);
        model.splice(index, count);
      }
      expect(tree.size).toBe(model.length);
      if (round % 100 > 0) continue;
      expect(pairsIn(tree)).toEqual(model);
      const from = random.between(0, model.length);
      expect(pairsIn(tree, from, 20, true)).toEqual(
        model
          .slice(Math.max(0, from - 19), from + 1)
          .reverse()
          .slice(from < model.length ? 0 : 20),
      );
      checkPages(tree, pages);
    }
    tree.remove(0, tree.size);
    model = [];
    expect(pairsIn(tree)).toEqual(model);
    expect(pages.pages.size).toBe(0);
  });

  it("stores keyless entries by index and fills pages from both ends", () => {
    const random = new Random(7);
    const pages = new PagesInMemory();
    const tree = createTree(pages);
    const model: string[] = [];
    for (let round = 0; round < 8000; round++) {
      const index = [0, model.length, random.between(0, model.length)][random.between(0, 2)] ?? 0;
      const value = `${round}`.repeat(random.between(0, 11));
      const position = tree.seekIndex(index);
      if (random.chance(0.7)) {
        tree.insert(position, utf8(""), utf8(value));
        model.splice(index, 0, value);
      } else if (position.isFound) {
        tree.replace(position, utf8(value));
        model[index] = value;
      }
    }
    expect(pairsIn(tree).map(([, value]) => value)).toEqual(model);
    const appended = createTree(new PagesInMemory());
    for (let i = 0; i < 5000; i++) appended.insert(appended.end(), utf8(""), utf8("0123456789"));
    expect(appended.leafAt(0).rest * 12).toBeGreaterThan(3900);
  });

  it("writes as much for a change in 100,000 entries as for one in 1,000", () => {
    const written = [1000, 100_000].map((size) => {
      const pages = new PagesInMemory();
      const tree = createTree(pages);
      tree.fill(
        Array.from({ length: size }, (_, at) => {
          return { key: utf8(`player:${1_000_000 + at * 2}`), value: utf8("12345678") };
        }),
      );
      expect(pairsIn(tree, size - 1, 1)).toEqual([
        [`player:${1_000_000 + size * 2 - 2}`, "12345678"],
      ]);
      pages.written = 0;
      for (let at = 1; at < 1000; at += 2) {
        const key = utf8(`player:${1_000_000 + at}`);
        tree.insert(tree.seek(key), key, utf8("12345678"));
      }
      return pages.written / 500;
    });
    expect(Math.max(...written)).toBeLessThan(400);
  });

  it("resumes a scan at a page boundary, even after changes", () => {
    const pages = new PagesInMemory();
    const tree = createTree(pages);
    const key = (at: number) => utf8(`key:${10_000 + at}`);
    tree.fill(Array.from({ length: 2000 }, (_, at) => ({ key: key(at), value: utf8("value") })));
    const { page } = tree.leafAt(1000);
    const index = tree.indexOf(page) ?? Number.NaN;
    expect(index).toBeGreaterThan(500);
    tree.remove(0, 300);
    expect(tree.indexOf(page)).toBe(index - 300);
    expect(tree.indexOf(tree.state.root)).toBeUndefined();
    expect(tree.indexOf(123_456)).toBeUndefined();
  });
});

it.each([1, 2])("wraps page numbers in cycle %i, and skips the pages that exist", (cycle) => {
  const pages = new PagesInMemory();
  const work = { spendBytes: () => undefined } as unknown as WorkMeter;
  const trees = new Trees(pages, work, { nextPage: 0, trees: [] });
  const tree = trees.at(0);
  const values = Array.from({ length: 40 }, (_, at) => `${at}`.padEnd(3000));
  for (const [at, value] of values.entries()) {
    if (at === 20) trees.state.nextPage = cycle * pageNumbers - 5;
    tree.insert(tree.end(), utf8(""), utf8(value));
  }
  expect(pairsIn(tree).map(([, value]) => value)).toEqual(values);
  expect(Math.max(...pages.pages.keys())).toBe(pageNumbers - 1);
  checkPages(tree, pages);
});
