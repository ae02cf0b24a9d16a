// Fully decoded collections: small ones, large ones that an earlier release stored without pages,
// and intermediate results.

import { bytesOf } from "./args.js";
import type {
  Elements,
  Field,
  Hash,
  List,
  ListEnd,
  Members,
  ScanPage,
  ScoredMember,
  Scores,
} from "./collection-access.js";

/** All elements are returned at once, regardless of the requested count. */
function singlePage({ size }: Elements<unknown>): ScanPage {
  return { index: 0, count: size, next: 0 };
}

function* sliceOf<E>(all: Iterable<E>, index: number, count: number): Generator<E> {
  let at = 0;
  for (const one of all) {
    if (at >= index + count) return;
    if (at++ >= index) yield one;
  }
}

/** Fields in the order in which they were added. */
export class SmallHash extends Map<string, Uint8Array> implements Hash {
  update(field: string, value: Uint8Array): void {
    this.set(field, value);
  }

  from(index: number, count: number): Iterable<Field> {
    return Array.from(sliceOf(this, index, count), ([name, value]) => [bytesOf(name), value]);
  }

  scan(): ScanPage {
    return singlePage(this);
  }
}

/** Members in the order in which they were added. */
export class SmallMembers extends Set<string> implements Members {
  from(index: number, count: number): Iterable<string> {
    return sliceOf(this, index, count);
  }

  scan(): ScanPage {
    return singlePage(this);
  }
}

export class SmallList implements List {
  elements: Uint8Array[];

  constructor(elements: Uint8Array[] = []) {
    this.elements = elements;
  }

  get size(): number {
    return this.elements.length;
  }

  from(index: number, count: number): Iterable<Uint8Array> {
    return this.elements.slice(index, index + count);
  }

  at(index: number): Uint8Array | undefined {
    return this.elements[index];
  }

  push(end: ListEnd, added: readonly Uint8Array[]): void {
    if (end === "LEFT") this.elements = added.toReversed().concat(this.elements);
    else for (const one of added) this.elements.push(one);
  }

  take(end: ListEnd, count: number): Uint8Array[] {
    if (end === "LEFT") return this.elements.splice(0, count);
    return this.elements.splice(Math.max(0, this.size - count)).reverse();
  }

  set(index: number, value: Uint8Array): void {
    this.elements[index] = value;
  }

  insert(index: number, value: Uint8Array): void {
    this.elements.splice(index, 0, value);
  }

  remove(index: number, count: number): void {
    this.elements.splice(index, count);
  }
}

/** Compares by score, and by name where scores are equal. */
function compare(one: ScoredMember, other: ScoredMember): number {
  if (one[1] === other[1]) return one[0] < other[0] ? -1 : 1;
  return one[1] < other[1] ? -1 : 1;
}

export class SmallScores extends Map<string, number> implements Scores {
  /** Sorted on demand. */
  #ordered: ScoredMember[] | undefined;

  constructor(scores: Iterable<ScoredMember> = []) {
    super();
    for (const [member, score] of scores) this.set(member, score);
  }

  override set(member: string, score: number): this {
    this.#ordered = undefined;
    return super.set(member, score);
  }

  override delete(member: string): boolean {
    this.#ordered = undefined;
    return super.delete(member);
  }

  from(index: number, count: number): Iterable<ScoredMember> {
    return this.#inOrder().slice(index, index + count);
  }

  rankOf(member: string): number {
    return this.#inOrder().findIndex(([one]) => one === member);
  }

  countBelow(score: number, isInclusive: boolean): number {
    return this.#countWhile(([, one]) => one < score || (isInclusive && one === score));
  }

  countBelowName(name: string, isInclusive: boolean): number {
    return this.#countWhile(([one]) => one < name || (isInclusive && one === name));
  }

  remove(index: number, count: number): void {
    for (const [member] of this.#inOrder().slice(index, index + count)) this.delete(member);
  }

  scan(): ScanPage {
    return singlePage(this);
  }

  #countWhile(isBefore: (entry: ScoredMember) => boolean): number {
    const end = this.#inOrder().findIndex((one) => !isBefore(one));
    return end < 0 ? this.size : end;
  }

  #inOrder(): readonly ScoredMember[] {
    this.#ordered ??= [...this].sort(compare);
    return this.#ordered;
  }
}
