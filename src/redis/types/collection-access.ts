// The interfaces through which commands read and change hashes, sets, lists and sorted sets of any
// size. A small collection is a single value; a large one is stored in pages (paged/entry-tree.ts),
// of which a change writes one or two.
//
// `items.list(key)` and its counterparts open a collection, an empty one if the key is missing.
// After a change, `items.putList(key, list)` and its counterparts store it, or delete it if it is
// empty. Names are strings with one character per byte (`textOf`).

/** A member of a sorted set. */
export type ScoredMember = readonly [member: string, score: number];

/** A field of a hash. */
export type Field = readonly [name: Uint8Array, value: Uint8Array];

export type ListEnd = "LEFT" | "RIGHT";

/** A range given by its first index and length. */
export type Range = { readonly index: number; readonly count: number };

/** An ordered sequence of elements with zero-based indexes. */
export interface Elements<E> {
  readonly size: number;
  /** The number of indexes, if expired elements temporarily keep theirs. */
  readonly length?: number;
  /** The elements of up to `count` indexes. */
  from(index: number, count: number): Iterable<E>;
}

export function lengthOf({ size, length = size }: Elements<unknown>): number {
  return length;
}

/** One page of a scan: its elements and the next cursor. */
export type ScanPage = {
  readonly index: number;
  readonly count: number;
  /** The next cursor; 0 ends the scan. */
  readonly next: number;
};

/** Elements that can be found by their names. */
export interface NamedElements<E> extends Elements<E> {
  has(name: string): boolean;
  delete(name: string): boolean;
  /**
   * About `count` elements starting at a cursor, which is 0 or from an earlier page. Every element
   * that exists throughout is returned at least once.
   */
  scan(cursor: number, count: number): ScanPage;
}

export interface List extends Elements<Uint8Array> {
  at(index: number): Uint8Array | undefined;
  /** The indexes of a value among `count` elements, ascending, without reading the others out. */
  indexesOf?(value: Uint8Array, index: number, count: number): number[];
  /** Adds elements at an end, one at a time. */
  push(end: ListEnd, added: readonly Uint8Array[]): void;
  /** Removes up to `count` elements from an end and returns them, the outermost first. */
  take(end: ListEnd, count: number): Uint8Array[];
  set(index: number, value: Uint8Array): void;
  /** Adds an element before an index. */
  insert(index: number, value: Uint8Array): void;
  remove(index: number, count: number): void;
}

export interface Hash extends NamedElements<Field> {
  get(field: string): Uint8Array | undefined;
  set(field: string, value: Uint8Array): unknown;
  /** Sets a field, preserving its TTL. */
  update(field: string, value: Uint8Array): void;
}

export interface Members extends NamedElements<string> {
  add(member: string): unknown;
  /** Returns a `has` that is faster for names in ascending order, until the set changes. */
  ascendingLookup?(): (name: string) => boolean;
}

/** A sorted set, ordered by score and then by name. */
export interface Scores extends NamedElements<ScoredMember> {
  get(member: string): number | undefined;
  set(member: string, score: number): unknown;
  /** The index of an existing member. */
  rankOf(member: string): number;
  /** Counts the members with a lower score, or with `isInclusive` a lower or equal score. */
  countBelow(score: number, isInclusive: boolean): number;
  /** Ranks by name, for sets whose members all have the same score. */
  countBelowName(name: string, isInclusive: boolean): number;
  /** Removes this many members starting at an index. */
  remove(index: number, count: number): void;
}
