// Small hashes, sets and sorted sets, read and changed in their stored encoding (collections.ts).
// Most commands use one or two elements, and decoding all of them would cost far more. A command
// that uses many switches to the decoded form, so its cost stays linear. Hot path: bench:mix.

import { DecodeError, Writer } from "../../base/binary.js";
import { copyBytes, pooledBytes } from "../../base/byte-pool.js";
import { byteTextIn, emptyBytes } from "../../base/bytes.js";
import { bytesOf } from "./args.js";
import type {
  Elements,
  Field,
  Hash,
  Members,
  Named,
  ScanPart,
  Scored,
  Scores,
} from "./collection-access.js";
import { decodeHash, decodeMembers, decodeScores, headBytes } from "./collections.js";
import { putVarint, read, varintAt, varintBytes } from "./paged/page-text.js";
import type { SmallHash, SmallMembers, SmallScores } from "./small-collections.js";

/** After this many linear searches, decoding is cheaper. */
const searchesMax = 16;
const scoreBytes = 8;
const scoreView = new DataView(new ArrayBuffer(scoreBytes));

/** An element is an optional score, a name and an optional value. Strings follow their lengths. */
type Layout<Whole> = {
  readonly hasScore: boolean;
  readonly hasValue: boolean;
  readonly decode: (value: Uint8Array) => Whole;
};

export class Packed<Whole extends Elements<unknown>> {
  /** The stored encoding; outdated once there is a decoded form. It is replaced, never modified. */
  bytes: Uint8Array;
  decoded: Whole | undefined = undefined;
  /** The offsets of the element that was visited last. */
  protected nameAt = 0;
  protected nameEnd = 0;
  protected valueAt = 0;
  protected end = 0;
  protected firstAt: number;
  readonly #layout: Layout<Whole>;
  #count: number;
  #searches = 0;

  /** @throws {DecodeError} when the value is malformed: SET can store any bytes */
  constructor(bytes: Uint8Array, layout: Layout<Whole>) {
    this.bytes = bytes;
    this.#layout = layout;
    this.#count = varintAt(bytes, headBytes);
    this.firstAt = read.next;
    let at = this.firstAt;
    let count = 0;
    for (; at < bytes.length; count++) at = this.visit(at);
    if (at !== bytes.length || count !== this.#count) throw new DecodeError("malformed collection");
  }

  get size(): number {
    return this.decoded?.size ?? this.#count;
  }

  whole(): Whole {
    this.decoded ??= this.#layout.decode(this.bytes);
    return this.decoded;
  }

  /** The decoded form, if the next search should use it. */
  protected forSearch(): Whole | undefined {
    return ++this.#searches > searchesMax ? this.whole() : this.decoded;
  }

  /** Reads the offsets of the element at `at`, and returns its end. */
  protected visit(at: number): number {
    const { bytes } = this;
    const { hasScore, hasValue } = this.#layout;
    const nameLength = varintAt(bytes, hasScore ? at + scoreBytes : at);
    this.nameAt = read.next;
    this.nameEnd = this.nameAt + nameLength;
    const valueLength = hasValue ? varintAt(bytes, this.nameEnd) : 0;
    this.valueAt = hasValue ? read.next : this.nameEnd;
    this.end = this.valueAt + valueLength;
    return this.end;
  }

  /** Visits up to `count` elements from an index on. */
  protected collect<E>(index: number, count: number, element: () => E): E[] {
    const elements: E[] = [];
    const last = Math.min(index + count, this.#count);
    for (let i = 0, at = this.firstAt; i < last; i++) {
      at = this.visit(at);
      if (i >= index) elements.push(element());
    }
    return elements;
  }

  protected splice(start: number, end: number, added: Uint8Array, countChange: number): void {
    const { bytes, firstAt } = this;
    this.#count += countChange;
    this.firstAt = headBytes + varintBytes(this.#count);
    const addedAt = start + this.firstAt - firstAt;
    this.bytes = pooledBytes(addedAt + added.length + bytes.length - end);
    copyBytes(this.bytes, 0, bytes, 0, headBytes);
    putVarint(this.bytes, headBytes, this.#count);
    copyBytes(this.bytes, this.firstAt, bytes, firstAt, start);
    copyBytes(this.bytes, addedAt, added);
    copyBytes(this.bytes, addedAt + added.length, bytes, end);
  }
}

class PackedNames<Whole extends Named<unknown>> extends Packed<Whole> {
  has(name: string): boolean {
    return this.forSearch()?.has(name) ?? this.find(name) >= 0;
  }

  delete(name: string): boolean {
    const whole = this.forSearch();
    if (whole !== undefined) return whole.delete(name);
    const at = this.find(name);
    if (at >= 0) this.splice(at, this.end, emptyBytes, -1);
    return at >= 0;
  }

  part(): ScanPart {
    return { index: 0, count: this.size, next: 0 };
  }

  /** Visits the element with this name and returns its offset; −1 = there is none. */
  protected find(name: string): number {
    const { bytes } = this;
    for (let at = this.firstAt; at < bytes.length; at = this.end) {
      this.visit(at);
      const { nameAt } = this;
      if (this.nameEnd - nameAt !== name.length) continue;
      // Names tend to differ at the end.
      let i = name.length - 1;
      while (i >= 0 && bytes[nameAt + i] === name.charCodeAt(i)) i--;
      if (i < 0) return at;
    }
    return -1;
  }

  /** Replaces or appends the encoded element with this name. */
  protected put(name: string, element: Writer): void {
    const at = this.find(name);
    const { length } = this.bytes;
    if (at >= 0) this.splice(at, this.end, element.finishPooled(), 0);
    else this.splice(length, length, element.finishPooled(), 1);
  }
}

const hashLayout = { hasScore: false, hasValue: true, decode: decodeHash };

export class PackedHash extends PackedNames<SmallHash> implements Hash {
  constructor(bytes: Uint8Array) {
    super(bytes, hashLayout);
  }

  get(field: string): Uint8Array | undefined {
    const whole = this.forSearch();
    if (whole !== undefined) return whole.get(field);
    return this.find(field) < 0 ? undefined : this.bytes.subarray(this.valueAt, this.end);
  }

  set(field: string, value: Uint8Array): void {
    const whole = this.forSearch();
    if (whole !== undefined) whole.set(field, value);
    else this.put(field, new Writer().bytes(bytesOf(field)).bytes(value));
  }

  update(field: string, value: Uint8Array): void {
    this.set(field, value);
  }

  from(index: number, count: number): Iterable<Field> {
    if (this.decoded !== undefined) return this.decoded.from(index, count);
    // The constructor is faster than `subarray`.
    const { buffer, byteOffset } = this.bytes;
    return this.collect(
      index,
      count,
      (): Field => [
        new Uint8Array(buffer, byteOffset + this.nameAt, this.nameEnd - this.nameAt),
        new Uint8Array(buffer, byteOffset + this.valueAt, this.end - this.valueAt),
      ],
    );
  }

  /** The length of the longest field or value in {@link bytes}. */
  longestString(): number {
    let longest = 0;
    for (let at = this.firstAt; at < this.bytes.length; ) {
      at = this.visit(at);
      longest = Math.max(longest, this.nameEnd - this.nameAt, at - this.valueAt);
    }
    return longest;
  }
}

const membersLayout = { hasScore: false, hasValue: false, decode: decodeMembers };

export class PackedMembers extends PackedNames<SmallMembers> implements Members {
  constructor(bytes: Uint8Array) {
    super(bytes, membersLayout);
  }

  add(member: string): void {
    const whole = this.forSearch();
    if (whole !== undefined) whole.add(member);
    else this.put(member, new Writer().bytes(bytesOf(member)));
  }

  from(index: number, count: number): Iterable<string> {
    const name = (): string => byteTextIn(this.bytes, this.nameAt, this.nameEnd);
    return this.decoded?.from(index, count) ?? this.collect(index, count, name);
  }
}

const scoresLayout = { hasScore: true, hasValue: false, decode: decodeScores };

/** Members are stored in insertion order, so access by rank sorts their offsets. */
export class PackedScores extends PackedNames<SmallScores> implements Scores {
  constructor(bytes: Uint8Array) {
    super(bytes, scoresLayout);
  }

  get(member: string): number | undefined {
    const whole = this.forSearch();
    if (whole !== undefined) return whole.get(member);
    const at = this.find(member);
    return at < 0 ? undefined : this.#scoreAt(at);
  }

  set(member: string, value: number): void {
    const whole = this.forSearch();
    if (whole !== undefined) whole.set(member, value);
    else this.put(member, new Writer().f64(value).bytes(bytesOf(member)));
  }

  below(bound: number, isOver: boolean): number {
    const whole = this.forSearch();
    if (whole !== undefined) return whole.below(bound, isOver);
    let count = 0;
    for (let at = this.firstAt; at < this.bytes.length; at = this.visit(at)) {
      const one = this.#scoreAt(at);
      if (one < bound || (isOver && one === bound)) count++;
    }
    return count;
  }

  from(index: number, count: number): Iterable<Scored> {
    const whole = this.forSearch();
    if (whole !== undefined) return whole.from(index, count);
    return this.#ranked(index, count).map(({ at, score }) => [this.#nameAt(at), score]);
  }

  rankOf(member: string): number {
    return this.whole().rankOf(member);
  }

  belowName(name: string, isOver: boolean): number {
    return this.whole().belowName(name, isOver);
  }

  remove(index: number, count: number): void {
    const whole = count > searchesMax ? this.whole() : this.forSearch();
    if (whole !== undefined) whole.remove(index, count);
    else for (const [member] of this.from(index, count)) this.delete(member);
  }

  #ranked(index: number, count: number): { readonly at: number; readonly score: number }[] {
    if (count === 0) return [];
    const all: { at: number; score: number }[] = [];
    // Scores are often timestamps, which are added in order.
    let isSorted = true;
    let previous = Number.NEGATIVE_INFINITY;
    for (let at = this.firstAt; at < this.bytes.length; at = this.visit(at)) {
      const score = this.#scoreAt(at);
      isSorted &&= score > previous;
      previous = score;
      all.push({ at, score });
    }
    if (!isSorted) all.sort((a, b) => a.score - b.score || this.#compareNames(a.at, b.at));
    return all.slice(index, index + count);
  }

  #compareNames(first: number, second: number): number {
    const { bytes } = this;
    const end = this.visit(first);
    let at = this.nameAt;
    this.visit(second);
    let other = this.nameAt;
    for (; at < end && other < this.end; at++, other++) {
      if (bytes[at] !== bytes[other]) return (bytes[at] ?? 0) - (bytes[other] ?? 0);
    }
    return end - at - (this.end - other);
  }

  #nameAt(at: number): string {
    this.visit(at);
    return byteTextIn(this.bytes, this.nameAt, this.nameEnd);
  }

  #scoreAt(at: number): number {
    for (let i = 0; i < scoreBytes; i++) scoreView.setUint8(i, this.bytes[at + i] ?? 0);
    return scoreView.getFloat64(0, true);
  }
}
