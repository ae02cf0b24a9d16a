// The interface of collections whose changes cost the same at any size. The entries of a large
// collection are in pages of some kilobytes that belong to its item (model/step.ts), so that a
// change writes one or two of them.
//
// A new type of collection uses them so:
//
// 1. It gets a kind in ../collections.ts: `kindOf` tells it from the first bytes of an item's
//    value.
// 2. `items.trees(key, kind)` opens its trees in a step, or new ones if there is no item. Each
//    tree keeps its entries in the order of their keys (`seek`), or, without keys, by index
//    (`seekPlace`). A log whose ids ascend appends with `insert(tree.end(), id, entry)`, which
//    fills pages whole.
// 3. After changes, `items.putTrees(key, kind, trees)` writes the item. It removes one whose first
//    tree is empty, with all its pages. `items.remove(key)` does so at any time.
//
// Everything that a step changes is one record, all or nothing, and pages live, expire, move and
// are evicted with their item. So a type needs no code outside of its commands. Those that return
// many elements ask `items.returned` which of them this step returns: nobody else is served
// meanwhile.

/** An entry, as views of its page: read or copy them before the next change of the tree. */
export type Entry = {
  /** Empty in trees without keys. */
  readonly key: Uint8Array;
  readonly value: Uint8Array;
};

/** An index in a tree. It is valid until the tree changes. */
export type Spot = {
  /** How many entries are before it. */
  readonly index: number;
  /** Whether `seek` found its key, or `seekPlace` an entry. */
  readonly isFound: boolean;
};

/** Entries in order. Finding and changing one takes some microseconds, however many there are. */
export interface EntryTree<S extends Spot = Spot> {
  readonly size: number;
  /** The entry with this key, or the index where it belongs. */
  seek(key: Uint8Array): S;
  /** The entry at an index from 0 on. */
  seekIndex(index: number): S;
  /** The index behind the last entry. */
  end(): S;
  /** The entry that was found. */
  at(spot: S): Entry;
  /** Adds an entry before this index. The caller keeps the order of the keys. */
  insert(spot: S, key: Uint8Array, value: Uint8Array): void;
  /** Gives the entry that was found another value. */
  replace(spot: S, value: Uint8Array): void;
  /** Removes so many entries from an index on. */
  remove(index: number, count: number): void;
  /** Up to `count` entries from an index on, in this order, or backwards from it. */
  entries(index: number, count: number, isReverse?: boolean): Iterable<Entry>;
}
