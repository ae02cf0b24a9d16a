// The interface of paged collections, whose updates cost the same at any size. The entries of a
// large collection are stored in pages of a few kilobytes that belong to its item
// (model/atomic-operation.ts), so an update writes one or two pages.
//
// To add a collection type:
//
// 1. Give it a kind in ../collections.ts. `kindOf` reads the kind from a value's first bytes.
// 2. Open its trees with `items.trees(key, kind)`, which creates them if the key is missing. A tree
//    orders its entries by key (`seek`) or, without keys, by index (`seekIndex`). A log with
//    ascending ids appends with `insert(tree.end(), id, entry)`, which fills pages completely.
// 3. After a change, store the item with `items.putTrees(key, kind, trees)`. That deletes the item
//    and its pages if the first tree is empty; `items.remove(key)` deletes it at any time.
//
// All changes of a step form one atomic record, and pages expire, move and are evicted with their
// item, so a type needs no code besides its commands. A command that returns many elements must get
// its range from `items.returned`, because it blocks the node while it runs.

/** An entry, as views of its page: read or copy them before the next change of the tree. */
export type Entry = {
  /** Empty in trees without keys. */
  readonly key: Uint8Array;
  readonly value: Uint8Array;
};

/** A position in a tree. It is valid until the tree changes. */
export type TreePosition = {
  /** The number of preceding entries. */
  readonly index: number;
  /** Whether `seek` found its key, or `seekIndex` an entry. */
  readonly isFound: boolean;
};

/** An ordered collection of entries. A lookup or update takes microseconds at any size. */
export interface EntryTree<S extends TreePosition = TreePosition> {
  readonly size: number;
  /** The entry with this key, or the index where it belongs. */
  seek(key: Uint8Array): S;
  /** Finds the entry at a zero-based index. */
  seekIndex(index: number): S;
  /** The index after the last entry. */
  end(): S;
  /** The entry that was found. */
  at(position: S): Entry;
  /** Adds an entry before this index. The caller must preserve key order. */
  insert(position: S, key: Uint8Array, value: Uint8Array): void;
  /** Replaces the value of a found entry. */
  replace(position: S, value: Uint8Array): void;
  /** Removes this many entries starting at an index. */
  remove(index: number, count: number): void;
  /** Up to `count` entries starting at an index, in this order, or backwards from it. */
  entries(index: number, count: number, isReverse?: boolean): Iterable<Entry>;
}
