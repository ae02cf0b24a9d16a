// Paged implementations of large hashes, sets, lists and sorted sets. An update touches only the
// pages of its entries, and never reads the whole collection.

import { pooledCopy } from "../../../base/byte-pool.js";
import { emptyBytes } from "../../../base/bytes.js";
import { bytesOf, textIn } from "../args.js";
import type {
  Field,
  Hash,
  List,
  ListEnd,
  Members,
  ScanPage,
  ScoredMember,
  Scores,
} from "../collection-access.js";
import type { LeafPosition, PageTree } from "./page-tree.js";
import { decodeScore, encodeScore, scoreBytes, scoreKey } from "./score-bytes.js";
import { pageNumbers, type Trees } from "./trees.js";

const scanRestartsMax = 7;
const scanLimits = { elementsMax: 100_000, pagesMax: 2048 };

function readValue(
  page: Uint8Array,
  _keyStart: number,
  valueStart: number,
  end: number,
): Uint8Array {
  return pooledCopy(page, valueStart, end);
}

function readField(page: Uint8Array, keyStart: number, valueStart: number, end: number): Field {
  return [pooledCopy(page, keyStart, valueStart), pooledCopy(page, valueStart, end)];
}

function readScore(page: Uint8Array, _keyStart: number, valueStart: number): number {
  return decodeScore(page, false, valueStart);
}

function readScored(page: Uint8Array, keyStart: number, keyEnd: number): ScoredMember {
  return [textIn(page, keyStart + scoreBytes, keyEnd), decodeScore(page, true, keyStart)];
}

/** The base of collections whose entries are sorted by name. */
class PagedNames {
  readonly trees: Trees;
  protected readonly tree: PageTree;
  #lastLookup: { readonly name: string; readonly position: LeafPosition } | undefined;

  constructor(trees: Trees) {
    this.trees = trees;
    this.tree = trees.at(0);
  }

  get size(): number {
    return this.tree.size;
  }

  has(name: string): boolean {
    return this.find(name).isFound;
  }

  delete(name: string): boolean {
    const position = this.find(name);
    if (position.isFound) this.tree.removeFrom(position, 1);
    this.#lastLookup = undefined;
    return position.isFound;
  }

  /** Caches the lookup, since most commands find a name before changing it. */
  protected find(name: string): LeafPosition {
    if (this.#lastLookup?.name === name) return this.#lastLookup.position;
    const position = this.tree.seek(bytesOf(name));
    this.#lastLookup = { name, position };
    return position;
  }

  protected write(name: string, value: Uint8Array): void {
    const position = this.find(name);
    if (position.isFound) this.tree.replace(position, value);
    else this.tree.insert(position, bytesOf(name), value);
    this.#lastLookup = undefined;
  }

  /**
   * Returns whole pages, and the cursor is a page number, since changes between calls shift
   * indexes.
   *
   * If that page no longer exists, it was merged or the collection was rebuilt, so the scan
   * restarts. The cursor counts these restarts, and all but the first make the parts larger. A scan
   * thus ends even if the collection is rebuilt more often than a client could walk it.
   */
  scan(cursor: number, count: number): ScanPage {
    const { tree } = this;
    const found = cursor === 0 ? 0 : tree.indexOf((cursor - 1) % pageNumbers);
    const earlier = cursor === 0 ? 0 : Math.floor((cursor - 1) / pageNumbers);
    const restarts = Math.min(earlier + (found === undefined ? 1 : 0), scanRestartsMax);
    const index = found ?? 0;
    const wanted = Math.min(count * 8 ** Math.max(0, restarts - 1), scanLimits.elementsMax);
    let end = index;
    for (let pages = 0; pages < scanLimits.pagesMax; pages++) {
      if (end >= tree.size || end - index >= wanted) break;
      end += tree.leafAt(end).rest;
    }
    const next = end < tree.size ? restarts * pageNumbers + tree.leafAt(end).page + 1 : 0;
    return { index, count: end - index, next };
  }
}

export class PagedHash extends PagedNames implements Hash {
  get(field: string): Uint8Array | undefined {
    const position = this.find(field);
    return position.isFound ? this.tree.decodeAt(position, readValue) : undefined;
  }

  set(field: string, value: Uint8Array): void {
    this.write(field, value);
  }

  update(field: string, value: Uint8Array): void {
    this.write(field, value);
  }

  from(index: number, count: number): Generator<Field> {
    return this.tree.decodeFrom(index, count, readField);
  }
}

export class PagedMembers extends PagedNames implements Members {
  add(member: string): void {
    if (!this.has(member)) this.write(member, emptyBytes);
  }

  ascendingLookup(): (name: string) => boolean {
    return this.tree.ascendingLookup();
  }

  from(index: number, count: number): Generator<string> {
    return this.tree.decodeFrom(index, count, textIn);
  }
}

export class PagedList implements List {
  readonly trees: Trees;
  readonly #tree: PageTree;

  constructor(trees: Trees) {
    this.trees = trees;
    this.#tree = trees.at(0);
  }

  get size(): number {
    return this.#tree.size;
  }

  from(index: number, count: number): Generator<Uint8Array> {
    return this.#tree.decodeFrom(index, count, readValue);
  }

  at(index: number): Uint8Array | undefined {
    if (index < 0 || index >= this.size) return undefined;
    return this.#tree.decodeAt(this.#tree.seekIndex(index), readValue);
  }

  indexesOf(value: Uint8Array, index: number, count: number): number[] {
    return this.#tree.indexesOf(value, index, count);
  }

  push(end: ListEnd, added: readonly Uint8Array[]): void {
    const tree = this.#tree;
    for (const one of added) {
      tree.insert(end === "LEFT" ? tree.seekIndex(0) : tree.end(), emptyBytes, one);
    }
  }

  take(end: ListEnd, count: number): Uint8Array[] {
    const wanted = Math.min(count, this.size);
    const index = end === "LEFT" ? 0 : this.size - wanted;
    if (wanted === 1) {
      const position = this.#tree.seekIndex(index);
      const element = this.#tree.decodeAt(position, readValue);
      this.#tree.removeFrom(position, 1);
      return [element];
    }
    const elements = [...this.from(index, wanted)];
    this.remove(index, wanted);
    return end === "LEFT" ? elements : elements.reverse();
  }

  set(index: number, value: Uint8Array): void {
    this.#tree.replace(this.#tree.seekIndex(index), value);
  }

  insert(index: number, value: Uint8Array): void {
    this.#tree.insert(this.#tree.seekIndex(index), emptyBytes, value);
  }

  remove(index: number, count: number): void {
    this.#tree.remove(index, count);
  }
}

/**
 * A sorted set has two trees: scores by member, and members by score. The keys of the second begin
 * with the score, in an order-preserving encoding.
 */
export class PagedScores extends PagedNames implements Scores {
  readonly #order: PageTree;

  constructor(trees: Trees) {
    super(trees);
    this.#order = trees.at(1);
  }

  get(member: string): number | undefined {
    const position = this.find(member);
    return position.isFound ? this.tree.decodeAt(position, readScore) : undefined;
  }

  set(member: string, score: number): void {
    const current = this.get(member);
    if (Object.is(current, score)) return;
    this.write(member, encodeScore(score));
    if (current !== undefined) this.#removeFromOrder(member, current);
    const orderKey = scoreKey(score, member);
    this.#order.insert(this.#order.seek(orderKey), orderKey, emptyBytes);
  }

  override delete(member: string): boolean {
    const score = this.get(member);
    if (score === undefined) return false;
    this.#removeFromOrder(member, score);
    return super.delete(member);
  }

  #removeFromOrder(member: string, score: number): void {
    this.#order.removeFrom(this.#order.seek(scoreKey(score, member)), 1);
  }

  from(index: number, count: number): Generator<ScoredMember> {
    return this.#order.decodeFrom(index, count, readScored);
  }

  rankOf(member: string): number {
    return this.#order.seek(scoreKey(this.get(member) ?? 0, member)).index;
  }

  countBelow(score: number, isInclusive: boolean): number {
    const key = scoreKey(score, "");
    if (!isInclusive) return this.#order.seek(key).index;
    // The successor of the encoded score: no member's key lies in between.
    let at = key.length - 1;
    while (at > 0 && key[at] === 0xff) key[at--] = 0;
    key[at] = (key[at] ?? 0) + 1;
    return this.#order.seek(key).index;
  }

  countBelowName(name: string, isInclusive: boolean): number {
    const [first] = this.#order.entries(0, 1);
    const score = first === undefined ? 0 : decodeScore(first.key, true);
    const { index, isFound } = this.#order.seek(scoreKey(score, name));
    return isFound && isInclusive ? index + 1 : index;
  }

  remove(index: number, count: number): void {
    const members = [...this.from(index, count)];
    this.#order.remove(index, count);
    for (const [member] of members) super.delete(member);
  }
}
