// A counted B+ tree over pages: each internal row stores the number of entries below it, so lookup
// by index is as fast as by key. See entry-tree.ts for its use.

import { pooledCopy } from "../../../base/byte-pool.js";
import { concatBytes, emptyBytes } from "../../../base/bytes.js";
import { CacheError } from "../../../model/cache-error.js";
import type { StepPages } from "../../../model/step.js";
import type { Entry, EntryTree, Spot } from "./entry-tree.js";
import {
  compareEntry,
  entryBytes,
  entryEnd,
  findEntry,
  findRow,
  keyBetween,
  type Row,
  read,
  rowBytes,
  rowEnd,
  rowKey,
  u32,
  u32At,
  varintAt,
} from "./page-text.js";

/** The most bytes of a page, unless a single entry has more. With its key it fits into 4 KiB. */
const pageMax = 4000;
/**
 * Pages below this size are joined with a neighbour if both together have no more than the next.
 */
const smallPage = pageMax / 4;
const joinedMax = (pageMax * 3) / 4;
/** Rows of an internal page, however long their keys. With one, each split would add a level. */
const rowsMin = 2;

/** What an item says of a tree. */
export type TreeState = {
  /** The number of its top page, if it has any entries. */
  root: number;
  /** How many pages are above each leaf. */
  height: number;
  size: number;
};

/** What a tree asks of its collection. */
export type TreeHost = {
  /** A number that no page of the item has had. */
  readonly newPage: () => number;
  /** Hears the bytes of each entry before it is handed out. */
  readonly onRead: (bytes: number) => void;
};

/** A page on the way to an entry, and where the row or the entry is in it. */
type Turn = { readonly page: number; readonly at: number };

/** With the way from the top page to the leaf. */
export type PathSpot = Spot & { readonly path: readonly Turn[] };

export class PageTree implements EntryTree<PathSpot> {
  readonly state: TreeState;
  readonly #pages: StepPages;
  readonly #newPage: () => number;
  readonly #onRead: (bytes: number) => void;

  constructor(pages: StepPages, state: TreeState, { newPage, onRead }: TreeHost) {
    this.#pages = pages;
    this.state = state;
    this.#newPage = newPage;
    this.#onRead = onRead;
  }

  get size(): number {
    return this.state.size;
  }

  seek(key: Uint8Array): PathSpot {
    const path: Turn[] = [];
    let page = this.state.root;
    if (this.size === 0) return { index: 0, isFound: false, path };
    let index = 0;
    for (let level = this.state.height; level > 0; level--) {
      const bytes = this.#bytes(page);
      const { at, before } = findRow(bytes, key);
      index += before;
      path.push({ page, at });
      page = u32At(bytes, at);
    }
    const bytes = this.#bytes(page);
    const { at, before } = findEntry(bytes, key);
    path.push({ page, at });
    const isFound = at < bytes.length && compareEntry(bytes, at, key) === 0;
    return { index: index + before, isFound, path };
  }

  seekIndex(index: number): PathSpot {
    const path: Turn[] = [];
    const { root, size, height } = this.state;
    if (size === 0) return { index: 0, isFound: false, path };
    let page = root;
    let rest = Math.min(index, size);
    for (let level = height; level > 0; level--) {
      const bytes = this.#bytes(page);
      let at = 0;
      for (;;) {
        const entries = u32At(bytes, at + 4);
        const next = rest < entries ? bytes.length : rowEnd(bytes, at);
        if (next >= bytes.length) break;
        rest -= entries;
        at = next;
      }
      path.push({ page, at });
      page = u32At(bytes, at);
    }
    const bytes = this.#bytes(page);
    let at = index < size ? 0 : bytes.length;
    for (; rest > 0 && at < bytes.length; rest--) at = entryEnd(bytes, at);
    path.push({ page, at });
    return { index: Math.min(index, size), isFound: index < size, path };
  }

  end(): PathSpot {
    return this.seekIndex(this.size);
  }

  at({ path }: PathSpot): Entry {
    const { page, at } = leafOf(path);
    return this.#handedOut(this.#bytes(page), at);
  }

  #handedOut(bytes: Uint8Array, at: number): Entry {
    const entry = entryAt(bytes, at);
    this.#onRead(read.next - at);
    return entry;
  }

  insert({ path, index }: PathSpot, key: Uint8Array, value: Uint8Array): void {
    const { state } = this;
    const entry = entryBytes(key, value);
    if (state.size === 0) {
      state.root = this.#newPage();
      state.height = 0;
      this.#pages.write(state.root, entry);
      state.size = 1;
      return;
    }
    const { page, at } = leafOf(path);
    const bytes = this.#bytes(page);
    if (bytes.length + entry.length <= pageMax) {
      this.#pages.edit(page, at, 0, entry);
      this.#count(path.slice(0, -1), 1);
      state.size++;
      return;
    }
    const isLast = index === state.size;
    const cut = isLast ? bytes.length : index === 0 ? 0 : middleOf(bytes, at, entry.length);
    // What is added at an end gets a page of its own, so that the others stay full.
    const isRight = cut === bytes.length || at > cut;
    const right = bytes.slice(cut);
    const other = isRight ? spliced(right, at - cut, entry) : right;
    this.#pages.edit(page, cut, bytes.length - cut, emptyBytes);
    if (!isRight) this.#pages.edit(page, at, 0, entry);
    const added = this.#newPage();
    this.#pages.write(added, other);
    const left = this.#bytes(page);
    const row = {
      page: added,
      entries: entriesIn(other),
      key: keyBetween(lastKey(left), entryAt(other, 0).key),
    };
    state.size++;
    this.#addRow(path.slice(0, -1), { page, entries: entriesIn(left) }, row);
  }

  replace(spot: PathSpot, value: Uint8Array): void {
    const { page, at } = leafOf(spot.path);
    const bytes = this.#bytes(page);
    const { key, value: old } = entryAt(bytes, at);
    const end = entryEnd(bytes, at);
    if (old.length === value.length) {
      this.#pages.edit(page, end - old.length, old.length, pooledCopy(value));
      return;
    }
    const entry = entryBytes(key, value);
    const length = bytes.length - (end - at) + entry.length;
    if (length <= pageMax || length < bytes.length || length === entry.length) {
      this.#pages.edit(page, at, end - at, entry);
      return;
    }
    const name = key.slice();
    this.removeFrom(spot, 1);
    this.insert(name.length > 0 ? this.seek(name) : this.seekIndex(spot.index), name, value);
  }

  remove(index: number, count: number): void {
    for (let left = Math.min(count, this.size - index); left > 0; ) {
      left -= this.removeFrom(this.seekIndex(index), left);
    }
  }

  /** Removes up to `count` entries of one page, and returns how many. */
  removeFrom({ path }: PathSpot, count: number): number {
    const { state } = this;
    const { page, at } = leafOf(path);
    const bytes = this.#bytes(page);
    let [end, gone] = [at, 0];
    for (; end < bytes.length && gone < count; gone++) end = entryEnd(bytes, end);
    state.size -= gone;
    if (end - at === bytes.length) this.#drop(path, gone);
    else {
      this.#pages.edit(page, at, end - at, emptyBytes);
      this.#count(path.slice(0, -1), -gone);
      if (bytes.length - (end - at) < smallPage) this.#join(path);
    }
    this.#lower();
    return gone;
  }

  *entries(index: number, count: number, isReverse = false): Generator<Entry> {
    let left = count;
    let next = index;
    while (left > 0 && next >= 0 && next < this.size) {
      const { page, at } = leafOf(this.seekIndex(next).path);
      const bytes = this.#bytes(page);
      if (isReverse) {
        const starts: number[] = [];
        for (let start = 0; start <= at; start = entryEnd(bytes, start)) starts.push(start);
        for (; left > 0 && starts.length > 0; left--, next--)
          yield this.#handedOut(bytes, starts.pop() ?? 0);
      } else {
        for (let start = at; left > 0 && start < bytes.length; left--, next++) {
          const entry = this.#handedOut(bytes, start);
          start = read.next;
          yield entry;
        }
      }
    }
  }

  /** Fills an empty tree with entries in order. */
  fill(entries: Iterable<Entry>): void {
    const { state } = this;
    let rows: Row[] = [];
    let [parts, bytes, before]: [Uint8Array[], number, Uint8Array] = [[], 0, emptyBytes];
    const flush = (): void => {
      const page = this.#newPage();
      const text = concatBytes(parts);
      this.#pages.write(page, text);
      const key = rows.length === 0 ? emptyBytes : keyBetween(before, entryAt(text, 0).key);
      rows.push({ page, entries: parts.length, key });
      before = lastKey(text);
      state.size += parts.length;
      [parts, bytes] = [[], 0];
    };
    for (const { key, value } of entries) {
      const entry = entryBytes(key, value);
      if (parts.length > 0 && bytes + entry.length > pageMax) flush();
      parts.push(entry);
      bytes += entry.length;
    }
    if (parts.length > 0) flush();
    for (state.height = 0; rows.length > 1; state.height++) rows = this.#above(rows);
    state.root = rows[0]?.page ?? 0;
  }

  /** The page with the entry at an index, and how many entries it has from there on. */
  leafAt(index: number): { readonly page: number; readonly rest: number } {
    const { page, at } = leafOf(this.seekIndex(index).path);
    return { page, rest: entriesIn(this.#bytes(page).subarray(at)) };
  }

  /** The index of a page's first entry; undefined = no such page has entries of this tree. */
  indexOf(page: number): number | undefined {
    const bytes = this.#pages.get(page);
    if (bytes === undefined || bytes.length === 0 || this.size === 0) return undefined;
    const spot = this.seek(entryAt(bytes, 0).key);
    return spot.isFound && leafOf(spot.path).page === page ? spot.index : undefined;
  }

  /** Pages with these rows. */
  #above(rows: readonly Row[]): Row[] {
    const gathered: Row[] = [];
    let [parts, bytes, entries, key]: [Uint8Array[], number, number, Uint8Array] = [
      [],
      0,
      0,
      emptyBytes,
    ];
    const flush = (): void => {
      const page = this.#newPage();
      this.#pages.write(page, concatBytes(parts));
      gathered.push({ page, entries, key });
      [parts, bytes, entries] = [[], 0, 0];
    };
    for (const row of rows) {
      const text = rowBytes(row);
      if (parts.length >= rowsMin && bytes + text.length > pageMax) flush();
      if (parts.length === 0) key = row.key;
      parts.push(text);
      bytes += text.length;
      entries += row.entries;
    }
    flush();
    return gathered;
  }

  #bytes(page: number): Uint8Array {
    const bytes = this.#pages.get(page);
    if (bytes !== undefined) return bytes;
    throw new CacheError("INTERNAL", `page ${page} of a collection is missing`);
  }

  /** Adds to the counts of the rows on the way. */
  #count(path: readonly Turn[], change: number): void {
    for (const { page, at } of path) {
      const entries = u32At(this.#bytes(page), at + 4);
      this.#pages.edit(page, at + 4, 4, u32(entries + change));
    }
  }

  /** A page was cut in two, after one entry was added: tells the pages above. */
  #addRow(path: readonly Turn[], left: Omit<Row, "key">, right: Row): void {
    const turn = path.at(-1);
    if (turn === undefined) {
      const { state } = this;
      state.root = this.#newPage();
      state.height++;
      const rows = [rowBytes({ ...left, key: emptyBytes }), rowBytes(right)];
      this.#pages.write(state.root, concatBytes(rows));
      return;
    }
    const { page, at } = turn;
    const above = path.slice(0, -1);
    const next = rowEnd(this.#bytes(page), at);
    this.#pages.edit(page, at + 4, 4, u32(left.entries));
    this.#pages.edit(page, next, 0, rowBytes(right));
    const bytes = this.#bytes(page);
    const starts: number[] = [];
    for (let start = 0; start < bytes.length; start = rowEnd(bytes, start)) starts.push(start);
    if (bytes.length <= pageMax || starts.length < 2 * rowsMin) {
      this.#count(above, 1);
      return;
    }
    // Appending leaves the page full, unless its fan-out is so low that the tree would degenerate.
    const isAppend = next === starts.at(-1) && starts.length > 4 * rowsMin;
    const cut = isAppend ? next : (starts[starts.length >> 1] ?? next);
    const other = bytes.slice(cut);
    const key = rowKey(other, 0);
    const added = this.#newPage();
    this.#pages.edit(page, cut, bytes.length - cut, emptyBytes);
    this.#pages.write(added, other);
    const entries = entriesBelow(this.#bytes(page));
    this.#addRow(above, { page, entries }, { page: added, entries: entriesBelow(other), key });
  }

  /** Removes the last page of the way, which had so many entries, and those above it if empty. */
  #drop(path: readonly Turn[], gone: number): void {
    this.#pages.remove(leafOf(path).page);
    const above = path.slice(0, -1);
    const turn = above.at(-1);
    if (turn === undefined) return;
    const bytes = this.#bytes(turn.page);
    const end = rowEnd(bytes, turn.at);
    if (end - turn.at === bytes.length) {
      this.#drop(above, gone);
      return;
    }
    this.#pages.edit(turn.page, turn.at, end - turn.at, emptyBytes);
    this.#count(above.slice(0, -1), -gone);
  }

  /**
   * Joins a small leaf with the one behind it, or else before it, if they fit into one page. The
   * later one keeps its number: a scan that removes what it has seen is about to ask for it.
   */
  #join(path: readonly Turn[]): void {
    const turn = path.at(-2);
    if (turn === undefined) return;
    const rows = this.#bytes(turn.page);
    let first = turn.at;
    if (rowEnd(rows, first) >= rows.length) {
      first = 0;
      while (first < turn.at && rowEnd(rows, first) < turn.at) first = rowEnd(rows, first);
    }
    const second = rowEnd(rows, first);
    if (second >= rows.length) return;
    const [left, right] = [u32At(rows, first), u32At(rows, second)];
    const start = this.#bytes(left);
    if (start.length + this.#bytes(right).length > joinedMax) return;
    const entries = u32At(rows, first + 4) + u32At(rows, second + 4);
    const end = rowEnd(rows, second);
    this.#pages.edit(right, 0, 0, start.slice());
    this.#pages.remove(left);
    this.#pages.edit(turn.page, second, end - second, emptyBytes);
    this.#pages.edit(turn.page, first, 8, concatBytes([u32(right), u32(entries)]));
  }

  /** Removes top pages that have only one row. */
  #lower(): void {
    const { state } = this;
    while (state.size > 0 && state.height > 0) {
      const bytes = this.#bytes(state.root);
      if (rowEnd(bytes, 0) < bytes.length) return;
      const below = u32At(bytes, 0);
      this.#pages.remove(state.root);
      state.root = below;
      state.height--;
    }
  }
}

function leafOf(path: readonly Turn[]): Turn {
  return path.at(-1) ?? { page: 0, at: 0 };
}

/** Leaves the offset behind the entry in `read.next`. */
function entryAt(bytes: Uint8Array, at: number): Entry {
  const keyLength = varintAt(bytes, at);
  const valueLength = varintAt(bytes, read.next);
  const start = read.next + keyLength;
  const entry = {
    key: bytes.subarray(read.next, start),
    value: bytes.subarray(start, start + valueLength),
  };
  read.next = start + valueLength;
  return entry;
}

function lastKey(bytes: Uint8Array): Uint8Array {
  let last = 0;
  for (let at = 0; at < bytes.length; at = entryEnd(bytes, at)) last = at;
  return bytes.length === 0 ? emptyBytes : entryAt(bytes, last).key.slice();
}

function entriesIn(bytes: Uint8Array): number {
  let entries = 0;
  for (let at = 0; at < bytes.length; at = entryEnd(bytes, at)) entries++;
  return entries;
}

function entriesBelow(rows: Uint8Array): number {
  let entries = 0;
  for (let at = 0; at < rows.length; at = rowEnd(rows, at)) entries += u32At(rows, at + 4);
  return entries;
}

/** Where to cut a leaf that gets an entry at an index: in the middle, or beside a large entry. */
function middleOf(bytes: Uint8Array, at: number, added: number): number {
  if (added > pageMax / 2) return at;
  let [cut, next] = [0, entryEnd(bytes, 0)];
  while (cut < bytes.length / 2 && next < bytes.length) [cut, next] = [next, entryEnd(bytes, next)];
  return cut === 0 ? at : cut;
}

function spliced(bytes: Uint8Array, at: number, added: Uint8Array): Uint8Array {
  return concatBytes([bytes.subarray(0, at), added, bytes.subarray(at)]);
}
