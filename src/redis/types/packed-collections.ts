// Small hashes, sets and sorted sets, read and changed in their stored encoding (collections.ts).
// Most commands use one or two elements, and decoding all of them would cost far more. A command
// that uses many switches to the decoded form, so its cost stays linear.
// Hot path: `npm run bench -- mix`.

import { DecodeError } from "../../base/binary.js";
import { copyBytes, pooledBytes } from "../../base/byte-pool.js";
import { byteTextIn } from "../../base/bytes.js";
import { putText } from "./args.js";
import type {
  Elements,
  Field,
  Hash,
  Members,
  NamedElements,
  ScanPage,
  ScoredMember,
  Scores,
} from "./collection-access.js";
import { decodeHash, decodeMembers, decodeScores, headBytes } from "./collections.js";
import { lastVarint, putVarint, varintAt, varintBytes } from "./paged/page-text.js";
import type { SmallHash, SmallMembers, SmallScores } from "./small-collections.js";

/** After this many linear searches, decoding is cheaper. */
const searchesMax = 16;
const scoreBytes = 8;
const scoreView = new DataView(new ArrayBuffer(scoreBytes));

/** An element is an optional score, a name and an optional value. Strings are length-prefixed. */
type Layout<Decoded> = {
  readonly hasScore: boolean;
  readonly hasValue: boolean;
  readonly decode: (value: Uint8Array) => Decoded;
};

export class Packed<Decoded extends Elements<unknown>> {
  /** The stored encoding; outdated once there is a decoded form. It is replaced, never modified. */
  bytes: Uint8Array;
  decoded: Decoded | undefined = undefined;
  /** The offsets of the element that was visited last. */
  protected nameStart = 0;
  protected nameEnd = 0;
  protected valueStart = 0;
  protected end = 0;
  protected dataStart: number;
  readonly #layout: Layout<Decoded>;
  #count: number;
  #searches = 0;

  /** @throws {DecodeError} when the value is malformed: SET can store any bytes */
  constructor(bytes: Uint8Array, layout: Layout<Decoded>) {
    this.bytes = bytes;
    this.#layout = layout;
    this.#count = varintAt(bytes, headBytes);
    this.dataStart = lastVarint.next;
    let at = this.dataStart;
    let count = 0;
    for (; at < bytes.length; count++) at = this.visit(at);
    if (at !== bytes.length || count !== this.#count) throw new DecodeError("malformed collection");
  }

  get size(): number {
    return this.decoded?.size ?? this.#count;
  }

  decode(): Decoded {
    this.decoded ??= this.#layout.decode(this.bytes);
    return this.decoded;
  }

  /** The decoded form, if the next search should use it. */
  protected maybeDecode(): Decoded | undefined {
    return ++this.#searches > searchesMax ? this.decode() : this.decoded;
  }

  /** Reads the offsets of the element at `at`, and returns its end. */
  protected visit(at: number): number {
    const { bytes } = this;
    const { hasScore, hasValue } = this.#layout;
    const nameLength = varintAt(bytes, hasScore ? at + scoreBytes : at);
    this.nameStart = lastVarint.next;
    this.nameEnd = this.nameStart + nameLength;
    const valueLength = hasValue ? varintAt(bytes, this.nameEnd) : 0;
    this.valueStart = hasValue ? lastVarint.next : this.nameEnd;
    this.end = this.valueStart + valueLength;
    return this.end;
  }

  /** Visits up to `count` elements starting at an index. */
  protected collect<E>(index: number, count: number, element: () => E): E[] {
    const elements: E[] = [];
    const last = Math.min(index + count, this.#count);
    for (let i = 0, at = this.dataStart; i < last; i++) {
      at = this.visit(at);
      if (i >= index) elements.push(element());
    }
    return elements;
  }

  /** Replaces a range by `length` bytes that the caller must fill, and returns their offset. */
  protected splice(start: number, end: number, length: number, countChange: number): number {
    const { bytes, dataStart } = this;
    this.#count += countChange;
    this.dataStart = headBytes + varintBytes(this.#count);
    const addedAt = start + this.dataStart - dataStart;
    const next = pooledBytes(addedAt + length + bytes.length - end);
    if (addedAt === start && next.length >= bytes.length) {
      // Copying the entire buffer avoids allocating views.
      next.set(bytes);
      if (start + length !== end && end < bytes.length) next.copyWithin(start + length, end);
    } else {
      copyBytes(next, 0, bytes, 0, headBytes);
      copyBytes(next, this.dataStart, bytes, dataStart, start);
      copyBytes(next, addedAt + length, bytes, end);
    }
    putVarint(next, headBytes, this.#count);
    this.bytes = next;
    return addedAt;
  }
}

class PackedNames<Decoded extends NamedElements<unknown>> extends Packed<Decoded> {
  has(name: string): boolean {
    return this.maybeDecode()?.has(name) ?? this.find(name) >= 0;
  }

  delete(name: string): boolean {
    const decoded = this.maybeDecode();
    if (decoded !== undefined) return decoded.delete(name);
    const at = this.find(name);
    if (at >= 0) this.splice(at, this.end, 0, -1);
    return at >= 0;
  }

  scan(): ScanPage {
    return { index: 0, count: this.size, next: 0 };
  }

  /** Visits the element with this name and returns its offset; −1 means that there is none. */
  protected find(name: string): number {
    const { bytes } = this;
    for (let at = this.dataStart; at < bytes.length; at = this.end) {
      this.visit(at);
      const { nameStart } = this;
      if (this.nameEnd - nameStart !== name.length) continue;
      // Names tend to differ at the end.
      let i = name.length - 1;
      while (i >= 0 && bytes[nameStart + i] === name.charCodeAt(i)) i--;
      if (i < 0) return at;
    }
    return -1;
  }

  /**
   * Replaces or appends the element with this name, and returns its offset. The caller must fill
   * the given number of bytes before the name, and after it from `nameEnd` on.
   */
  protected put(name: string, before: number, after: number): number {
    const old = this.find(name);
    const { length } = this.bytes;
    const size = before + varintBytes(name.length) + name.length + after;
    const at =
      old >= 0 ? this.splice(old, this.end, size, 0) : this.splice(length, length, size, 1);
    putText(this.bytes, putVarint(this.bytes, at + before, name.length), name);
    this.nameEnd = at + size - after;
    return at;
  }
}

const hashLayout = { hasScore: false, hasValue: true, decode: decodeHash };

export class PackedHash extends PackedNames<SmallHash> implements Hash {
  constructor(bytes: Uint8Array) {
    super(bytes, hashLayout);
  }

  get(field: string): Uint8Array | undefined {
    const decoded = this.maybeDecode();
    if (decoded !== undefined) return decoded.get(field);
    return this.find(field) < 0 ? undefined : this.bytes.subarray(this.valueStart, this.end);
  }

  set(field: string, value: Uint8Array): void {
    const decoded = this.maybeDecode();
    if (decoded !== undefined) decoded.set(field, value);
    else {
      this.put(field, 0, varintBytes(value.length) + value.length);
      copyBytes(this.bytes, putVarint(this.bytes, this.nameEnd, value.length), value);
    }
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
        new Uint8Array(buffer, byteOffset + this.nameStart, this.nameEnd - this.nameStart),
        new Uint8Array(buffer, byteOffset + this.valueStart, this.end - this.valueStart),
      ],
    );
  }

  /** The length of the longest field or value in {@link bytes}. */
  longestString(): number {
    let longest = 0;
    for (let at = this.dataStart; at < this.bytes.length; ) {
      at = this.visit(at);
      longest = Math.max(longest, this.nameEnd - this.nameStart, at - this.valueStart);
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
    const decoded = this.maybeDecode();
    if (decoded !== undefined) decoded.add(member);
    else this.put(member, 0, 0);
  }

  from(index: number, count: number): Iterable<string> {
    const name = (): string => byteTextIn(this.bytes, this.nameStart, this.nameEnd);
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
    const decoded = this.maybeDecode();
    if (decoded !== undefined) return decoded.get(member);
    const at = this.find(member);
    return at < 0 ? undefined : this.#scoreAt(at);
  }

  set(member: string, value: number): void {
    const decoded = this.maybeDecode();
    if (decoded !== undefined) decoded.set(member, value);
    else {
      const at = this.put(member, scoreBytes, 0);
      scoreView.setFloat64(0, value, true);
      for (let i = 0; i < scoreBytes; i++) this.bytes[at + i] = scoreView.getUint8(i);
    }
  }

  countBelow(bound: number, isInclusive: boolean): number {
    const decoded = this.maybeDecode();
    if (decoded !== undefined) return decoded.countBelow(bound, isInclusive);
    let count = 0;
    for (let at = this.dataStart; at < this.bytes.length; at = this.visit(at)) {
      const one = this.#scoreAt(at);
      if (one < bound || (isInclusive && one === bound)) count++;
    }
    return count;
  }

  from(index: number, count: number): Iterable<ScoredMember> {
    const decoded = this.maybeDecode();
    if (decoded !== undefined) return decoded.from(index, count);
    return this.#offsetsByRank(index, count).map((at) => [this.#nameAt(at), this.#scoreAt(at)]);
  }

  rankOf(member: string): number {
    return this.decode().rankOf(member);
  }

  countBelowName(name: string, isInclusive: boolean): number {
    return this.decode().countBelowName(name, isInclusive);
  }

  remove(index: number, count: number): void {
    const decoded = count > searchesMax ? this.decode() : this.maybeDecode();
    if (decoded !== undefined) decoded.remove(index, count);
    else for (const [member] of this.from(index, count)) this.delete(member);
  }

  /** The offsets of the members with these ranks. */
  #offsetsByRank(index: number, count: number): number[] {
    if (count === 0) return [];
    if (count === 1 && this.size > 0 && (index === 0 || index === this.size - 1)) {
      return [this.#edgeOffset(index === 0 ? -1 : 1)];
    }
    const all: { at: number; score: number }[] = [];
    // Scores are often timestamps, which are added in order.
    let isSorted = true;
    let previous = Number.NEGATIVE_INFINITY;
    for (let at = this.dataStart; at < this.bytes.length; at = this.visit(at)) {
      const score = this.#scoreAt(at);
      isSorted &&= score > previous;
      previous = score;
      all.push({ at, score });
    }
    if (!isSorted) all.sort((a, b) => a.score - b.score || this.#compareNames(a.at, b.at));
    return all.slice(index, index + count).map(({ at }) => at);
  }

  /** The offset of the first (−1) or last (1) member, the common case for queues. */
  #edgeOffset(sign: number): number {
    let best = this.dataStart;
    let bestScore = this.#scoreAt(best);
    for (let at = this.visit(best); at < this.bytes.length; at = this.visit(at)) {
      const score = this.#scoreAt(at);
      if (sign * (score - bestScore || this.#compareNames(at, best)) <= 0) continue;
      best = at;
      bestScore = score;
    }
    return best;
  }

  #compareNames(first: number, second: number): number {
    const { bytes } = this;
    const end = this.visit(first);
    let at = this.nameStart;
    this.visit(second);
    let other = this.nameStart;
    for (; at < end && other < this.end; at++, other++) {
      if (bytes[at] !== bytes[other]) return (bytes[at] ?? 0) - (bytes[other] ?? 0);
    }
    return end - at - (this.end - other);
  }

  #nameAt(at: number): string {
    this.visit(at);
    return byteTextIn(this.bytes, this.nameStart, this.nameEnd);
  }

  #scoreAt(at: number): number {
    for (let i = 0; i < scoreBytes; i++) scoreView.setUint8(i, this.bytes[at + i] ?? 0);
    return scoreView.getFloat64(0, true);
  }
}
