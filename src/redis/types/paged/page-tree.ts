// A counted B+ tree over pages: each internal row stores the number of entries below it, so lookup
// by index is as fast as by key. See entry-tree.ts for its use. Hot path: `npm run bench -- mix`.

import { pooledCopy } from "../../../base/byte-pool.js";
import { concatBytes, emptyBytes } from "../../../base/bytes.js";
import type { StepPages } from "../../../model/atomic-operation.js";
import { bytesOf } from "../args.js";
import type { Entry, EntryTree, TreePosition } from "./entry-tree.js";
import {
  compareEntry,
  compareEntryText,
  encodeEntry,
  encodeRow,
  entryEnd,
  findEntry,
  findRow,
  hasValue,
  keyBetween,
  lastSearch,
  lastVarint,
  type Row,
  rowEnd,
  rowKey,
  u32,
  u32At,
  varintAt,
} from "./page-text.js";

/** The page size limit in bytes, unless one entry is larger. A page and its key fit in 4 KiB. */
const pageMax = 4000;
/** A page below this size is merged with a neighbour if their total is within the next limit. */
const smallPage = pageMax / 4;
const mergedMax = (pageMax * 3) / 4;
/**
 * The minimum rows of an internal page, however long their keys. With one, each split would add a
 * level.
 */
const rowsMin = 2;

/** Comparing this many entries takes about as long as a search from the root. */
const walkedMax = 32;

/** The tree metadata stored in the owning item. */
export type TreeState = {
  /** The root page number, unless the tree is empty. */
  root: number;
  /** The number of internal levels. */
  height: number;
  size: number;
};

/** A tree's interface to its collection. */
export type TreeHost = {
  /** Allocates a page number that is not in use. */
  newPage(): number;
  /** Called with the size of each entry before it is returned. */
  onRead(bytes: number): void;
  /** Called if the tree refers to a page that does not exist. */
  onMissing(page: number): never;
};

/**
 * An offset in a page, and the row that points to that page; undefined means that it is the root.
 */
type Position = {
  readonly page: number;
  readonly at: number;
  readonly parent: Parent | undefined;
};
/** A row with its count, so that an update need not read the page again. */
type Parent = Position & { readonly entries: number };

/** A tree position with the path from its leaf to the root. */
export type LeafPosition = TreePosition & Position;

/** Decodes an entry from its page. The key ends where the value begins. */
type Decode<E> = (page: Uint8Array, keyStart: number, valueStart: number, end: number) => E;

const emptyPosition: LeafPosition = { index: 0, isFound: false, page: 0, at: 0, parent: undefined };

export class PageTree implements EntryTree<LeafPosition> {
  readonly state: TreeState;
  readonly #pages: StepPages;
  readonly #host: TreeHost;

  constructor(pages: StepPages, state: TreeState, host: TreeHost) {
    this.#pages = pages;
    this.state = state;
    this.#host = host;
  }

  get size(): number {
    return this.state.size;
  }

  seek(key: Uint8Array): LeafPosition {
    let parent: Parent | undefined;
    let page = this.state.root;
    if (this.size === 0) return emptyPosition;
    let index = 0;
    for (let level = this.state.height; level > 0; level--) {
      const bytes = this.#bytes(page);
      const at = findRow(bytes, key);
      index += lastSearch.before;
      parent = { page, at, parent, entries: u32At(bytes, at + 4) };
      page = u32At(bytes, at);
    }
    const bytes = this.#bytes(page);
    const at = findEntry(bytes, key);
    const isFound = at < bytes.length && compareEntry(bytes, at, key) === 0;
    return { index: index + lastSearch.before, isFound, page, at, parent };
  }

  seekIndex(index: number): LeafPosition {
    let parent: Parent | undefined;
    const { root, size, height } = this.state;
    if (size === 0) return emptyPosition;
    let page = root;
    const isFound = index < size;
    let rest = index;
    for (let level = height; level > 0; level--) {
      const bytes = this.#bytes(page);
      let at = 0;
      const end = bytes.length | 0;
      for (let next = rowEnd(bytes, 0); next < end; next = rowEnd(bytes, next) | 0) {
        if (isFound) {
          const entries = u32At(bytes, at + 4);
          if (rest < entries) break;
          rest -= entries;
        }
        at = next;
      }
      parent = { page, at, parent, entries: u32At(bytes, at + 4) };
      page = u32At(bytes, at);
    }
    // Adding at either end does not read the leaf, which would copy it after each edit.
    let at = isFound ? 0 : this.#length(page);
    if (isFound && rest > 0) {
      const bytes = this.#bytes(page);
      for (; rest > 0 && at < bytes.length; rest--) at = entryEnd(bytes, at);
    }
    return { index: Math.min(index, size), isFound, page, at, parent };
  }

  end(): LeafPosition {
    return this.seekIndex(this.size);
  }

  at(position: LeafPosition): Entry {
    return this.decodeAt(position, readEntry);
  }

  /** Like {@link at}, without creating views. */
  decodeAt<E>({ page, at }: LeafPosition, decode: Decode<E>): E {
    return this.#decode(this.#bytes(page), at, decode);
  }

  #decode<E>(bytes: Uint8Array, at: number, decode: Decode<E>): E {
    const keyLength = varintAt(bytes, at);
    const valueLength = varintAt(bytes, lastVarint.next);
    const keyStart = lastVarint.next;
    const end = keyStart + keyLength + valueLength;
    this.#host.onRead(end - at);
    return decode(bytes, keyStart, keyStart + keyLength, end);
  }

  insert(position: LeafPosition, key: Uint8Array, value: Uint8Array): void {
    const { state } = this;
    const entry = encodeEntry(key, value);
    if (state.size === 0) {
      state.root = this.#host.newPage();
      state.height = 0;
      this.#pages.write(state.root, entry);
    } else if (this.#length(position.page) + entry.length <= pageMax) {
      this.#pages.edit(position.page, position.at, 0, entry);
      this.#adjustCounts(position.parent, 1);
    } else this.#split(position, entry);
    state.size++;
  }

  /** Inserts an entry into a full leaf. */
  #split({ page, at, parent, index }: LeafPosition, entry: Uint8Array): void {
    const bytes = this.#bytes(page);
    const isLast = index === this.size;
    const cut = isLast ? bytes.length : index === 0 ? 0 : splitOffset(bytes, at, entry.length);
    // An entry added at either end starts a new page, so that existing pages stay full.
    const isRight = cut === bytes.length || at > cut;
    const right = pooledCopy(bytes, cut);
    const other = isRight ? spliced(right, at - cut, entry) : right;
    if (cut < bytes.length) this.#pages.edit(page, cut, bytes.length - cut, emptyBytes);
    if (!isRight) this.#pages.edit(page, at, 0, entry);
    const added = this.#host.newPage();
    this.#pages.write(added, other);
    const left = this.#bytes(page);
    const row = {
      page: added,
      entries: countEntries(other),
      key: keyBetween(lastKey(left), entryKey(other, 0)),
    };
    this.#addRow(parent, { page, entries: countEntries(left) }, row);
  }

  replace(position: LeafPosition, value: Uint8Array): void {
    const { page, at } = position;
    const bytes = this.#bytes(page);
    const end = entryEnd(bytes, at);
    varintAt(bytes, at);
    if (varintAt(bytes, lastVarint.next) === value.length) {
      this.#pages.edit(page, end - value.length, value.length, pooledCopy(value));
      return;
    }
    const key = entryKey(bytes, at);
    const entry = encodeEntry(key, value);
    const length = bytes.length - (end - at) + entry.length;
    if (length <= pageMax || length < bytes.length || length === entry.length) {
      this.#pages.edit(page, at, end - at, entry);
      return;
    }
    const name = key.slice();
    this.removeFrom(position, 1);
    this.insert(name.length > 0 ? this.seek(name) : this.seekIndex(position.index), name, value);
  }

  remove(index: number, count: number): void {
    for (let left = Math.min(count, this.size - index); left > 0; ) {
      left -= this.removeFrom(this.seekIndex(index), left);
    }
  }

  /** Removes up to `count` entries of one page, and returns how many. */
  removeFrom(position: LeafPosition, count: number): number {
    const { page, at, parent } = position;
    const bytes = this.#bytes(page);
    let end = at;
    let removedCount = 0;
    for (; end < bytes.length && removedCount < count; removedCount++) end = entryEnd(bytes, end);
    this.state.size -= removedCount;
    if (end - at === bytes.length) this.#drop(position, removedCount);
    else {
      this.#pages.edit(page, at, end - at, emptyBytes);
      this.#adjustCounts(parent, -removedCount);
      if (parent === undefined || bytes.length - (end - at) >= smallPage) return removedCount;
      this.#mergeLeaf(parent);
    }
    this.#collapseRoot();
    return removedCount;
  }

  entries(index: number, count: number, isReverse = false): Generator<Entry> {
    return this.decodeFrom(index, count, readEntry, isReverse);
  }

  /** Like {@link entries}, without creating views. */
  *decodeFrom<E>(index: number, count: number, decode: Decode<E>, isReverse = false): Generator<E> {
    let left = count;
    let next = index;
    while (left > 0 && next >= 0 && next < this.size) {
      const { page, at } = this.seekIndex(next);
      const bytes = this.#bytes(page);
      if (isReverse) {
        const starts: number[] = [];
        for (let start = 0; start <= at; start = entryEnd(bytes, start)) starts.push(start);
        for (; left > 0 && starts.length > 0; left--, next--)
          yield this.#decode(bytes, starts.pop() ?? 0, decode);
      } else {
        for (let start = at; left > 0 && start < bytes.length; left--, next++) {
          const entry = this.#decode(bytes, start, decode);
          start = entryEnd(bytes, start);
          yield entry;
        }
      }
    }
  }

  /** The indexes of the entries with a value, among `count` from an index on. */
  indexesOf(value: Uint8Array, index: number, count: number): number[] {
    const indexes: number[] = [];
    const end = Math.min(index + count, this.size);
    for (let next = index; next < end; ) {
      const { page, at: first } = this.seekIndex(next);
      const bytes = this.#bytes(page);
      let at = first;
      for (; next < end && at < bytes.length; next++, at = entryEnd(bytes, at)) {
        if (hasValue(bytes, at, value)) indexes.push(next);
      }
      this.#host.onRead(at - first);
    }
    return indexes;
  }

  /** Returns a test for keys that continues from the previous one. The tree must not change. */
  ascendingLookup(): (key: string) => boolean {
    // `at` is the leaf's first entry that is not below the previous key.
    let [leaf, at, previous] = [emptyBytes, 0, ""];
    return (key) => {
      const isAscending = key >= previous;
      previous = key;
      for (let left = isAscending ? walkedMax : 0; left > 0 && at < leaf.length; left--) {
        const order = compareEntryText(leaf, at, key);
        if (order >= 0) return order === 0;
        at = entryEnd(leaf, at);
      }
      const position = this.seek(bytesOf(key));
      if (this.size > 0) [leaf, at] = [this.#bytes(position.page), position.at];
      return position.isFound;
    };
  }

  /** Fills an empty tree with entries in order. */
  fill(entries: Iterable<Entry>): void {
    const { state } = this;
    let rows: Row[] = [];
    let [parts, bytes, before]: [Uint8Array[], number, Uint8Array] = [[], 0, emptyBytes];
    const flush = (): void => {
      const page = this.#host.newPage();
      const encoded = concatBytes(parts);
      this.#pages.write(page, encoded);
      const key = rows.length === 0 ? emptyBytes : keyBetween(before, entryKey(encoded, 0));
      rows.push({ page, entries: parts.length, key });
      before = lastKey(encoded);
      state.size += parts.length;
      [parts, bytes] = [[], 0];
    };
    for (const { key, value } of entries) {
      const entry = encodeEntry(key, value);
      if (parts.length > 0 && bytes + entry.length > pageMax) flush();
      parts.push(entry);
      bytes += entry.length;
    }
    if (parts.length > 0) flush();
    for (state.height = 0; rows.length > 1; state.height++) rows = this.#buildParents(rows);
    state.root = rows[0]?.page ?? 0;
  }

  /** The page with the entry at an index, and how many entries it has from there on. */
  leafAt(index: number): { readonly page: number; readonly rest: number } {
    const { page, at } = this.seekIndex(index);
    return { page, rest: countEntries(this.#bytes(page).subarray(at)) };
  }

  /** The index of a page's first entry; undefined if no such page has entries of this tree. */
  indexOf(page: number): number | undefined {
    const bytes = this.#pages.get(page);
    if (bytes === undefined || bytes.length === 0 || this.size === 0) return undefined;
    const position = this.seek(entryKey(bytes, 0));
    return position.isFound && position.page === page ? position.index : undefined;
  }

  /** Builds the internal pages for these rows. */
  #buildParents(rows: readonly Row[]): Row[] {
    const parents: Row[] = [];
    let [parts, bytes, entries, key]: [Uint8Array[], number, number, Uint8Array] = [
      [],
      0,
      0,
      emptyBytes,
    ];
    const flush = (): void => {
      const page = this.#host.newPage();
      this.#pages.write(page, concatBytes(parts));
      parents.push({ page, entries, key });
      [parts, bytes, entries] = [[], 0, 0];
    };
    for (const row of rows) {
      const encoded = encodeRow(row);
      if (parts.length >= rowsMin && bytes + encoded.length > pageMax) flush();
      if (parts.length === 0) key = row.key;
      parts.push(encoded);
      bytes += encoded.length;
      entries += row.entries;
    }
    flush();
    return parents;
  }

  #bytes(page: number): Uint8Array {
    return this.#pages.get(page) ?? this.#host.onMissing(page);
  }

  #length(page: number): number {
    return this.#pages.length(page) ?? this.#host.onMissing(page);
  }

  /** Adjusts the entry counts along the path to the root. */
  #adjustCounts(parent: Parent | undefined, change: number): void {
    for (let row = parent; row !== undefined; row = row.parent) {
      this.#pages.edit(row.page, row.at + 4, 4, u32(row.entries + change));
    }
  }

  /** Updates the parent pages after an insertion has split a page. */
  #addRow(parent: Parent | undefined, left: Omit<Row, "key">, right: Row): void {
    if (parent === undefined) {
      const { state } = this;
      state.root = this.#host.newPage();
      state.height++;
      const rows = [encodeRow({ ...left, key: emptyBytes }), encodeRow(right)];
      this.#pages.write(state.root, concatBytes(rows));
      return;
    }
    const { page, at, parent: above } = parent;
    const next = rowEnd(this.#bytes(page), at);
    this.#pages.edit(page, at + 4, 4, u32(left.entries));
    this.#pages.edit(page, next, 0, encodeRow(right));
    const bytes = this.#length(page) > pageMax ? this.#bytes(page) : emptyBytes;
    const starts: number[] = [];
    for (let start = 0; start < bytes.length; start = rowEnd(bytes, start)) starts.push(start);
    if (starts.length < 2 * rowsMin) {
      this.#adjustCounts(above, 1);
      return;
    }
    // Appending leaves the page full, unless its fan-out is so low that the tree would degenerate.
    const isAppend = next === starts.at(-1) && starts.length > 4 * rowsMin;
    const cut = isAppend ? next : (starts[starts.length >> 1] ?? next);
    const other = bytes.slice(cut);
    const key = rowKey(other, 0);
    const added = this.#host.newPage();
    this.#pages.edit(page, cut, bytes.length - cut, emptyBytes);
    this.#pages.write(added, other);
    const entries = entriesBelow(this.#bytes(page));
    this.#addRow(above, { page, entries }, { page: added, entries: entriesBelow(other), key });
  }

  /** Removes a page that had `removedCount` entries, and its ancestors that become empty. */
  #drop({ page, parent }: Position, removedCount: number): void {
    this.#pages.remove(page);
    if (parent === undefined) return;
    const bytes = this.#bytes(parent.page);
    const end = rowEnd(bytes, parent.at);
    if (end - parent.at === bytes.length) {
      this.#drop(parent, removedCount);
      return;
    }
    this.#pages.edit(parent.page, parent.at, end - parent.at, emptyBytes);
    this.#adjustCounts(parent.parent, -removedCount);
  }

  /**
   * Merges a small leaf with its successor, or else its predecessor, if both fit in one page. The
   * later leaf keeps its number, since a scan that deletes as it goes will request it next.
   */
  #mergeLeaf(parent: Position): void {
    const rows = this.#bytes(parent.page);
    let first = parent.at;
    if (rowEnd(rows, first) >= rows.length) {
      first = 0;
      while (first < parent.at && rowEnd(rows, first) < parent.at) first = rowEnd(rows, first);
    }
    const second = rowEnd(rows, first);
    if (second >= rows.length) return;
    const [left, right] = [u32At(rows, first), u32At(rows, second)];
    if (this.#length(left) + this.#length(right) > mergedMax) return;
    const entries = u32At(rows, first + 4) + u32At(rows, second + 4);
    const end = rowEnd(rows, second);
    this.#pages.edit(right, 0, 0, pooledCopy(this.#bytes(left)));
    this.#pages.remove(left);
    this.#pages.edit(parent.page, second, end - second, emptyBytes);
    this.#pages.edit(parent.page, first, 8, concatBytes([u32(right), u32(entries)]));
  }

  /** Collapses root pages that have only one child. */
  #collapseRoot(): void {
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

function readEntry(page: Uint8Array, keyStart: number, valueStart: number, end: number): Entry {
  return { key: page.subarray(keyStart, valueStart), value: page.subarray(valueStart, end) };
}

/** A view of the key of the entry that begins here. */
function entryKey(bytes: Uint8Array, at: number): Uint8Array {
  const length = varintAt(bytes, at);
  varintAt(bytes, lastVarint.next);
  return bytes.subarray(lastVarint.next, lastVarint.next + length);
}

function lastKey(bytes: Uint8Array): Uint8Array {
  let last = 0;
  for (let at = 0; at < bytes.length; at = entryEnd(bytes, at)) last = at;
  return bytes.length === 0 ? emptyBytes : entryKey(bytes, last).slice();
}

function countEntries(bytes: Uint8Array): number {
  let entries = 0;
  for (let at = 0; at < bytes.length; at = entryEnd(bytes, at)) entries++;
  return entries;
}

function entriesBelow(rows: Uint8Array): number {
  let entries = 0;
  for (let at = 0; at < rows.length; at = rowEnd(rows, at)) entries += u32At(rows, at + 4);
  return entries;
}

/** Chooses where to split a leaf on insertion: in the middle, or next to a large entry. */
function splitOffset(bytes: Uint8Array, at: number, added: number): number {
  if (added > pageMax / 2) return at;
  let [cut, next] = [0, entryEnd(bytes, 0)];
  while (cut < bytes.length / 2 && next < bytes.length) [cut, next] = [next, entryEnd(bytes, next)];
  return cut === 0 ? at : cut;
}

function spliced(bytes: Uint8Array, at: number, added: Uint8Array): Uint8Array {
  if (bytes.length === 0) return added;
  return concatBytes([bytes.subarray(0, at), added, bytes.subarray(at)]);
}
