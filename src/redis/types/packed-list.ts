// A small list, read and changed in its stored encoding; see packed-collections.ts.
// Hot path: `npm run bench -- mix`.

import { copyBytes } from "../../base/byte-pool.js";
import type { List, ListEnd } from "./collection-access.js";
import { decodeList } from "./collections.js";
import { Packed } from "./packed-collections.js";
import { encodeStrings } from "./paged/page-text.js";
import type { SmallList } from "./small-collections.js";

const layout = { hasScore: false, hasValue: false, decode: decodeList };

export class PackedList extends Packed<SmallList> implements List {
  constructor(bytes: Uint8Array) {
    super(bytes, layout);
  }

  from(index: number, count: number): Uint8Array[] {
    const decoded = this.maybeDecode();
    if (decoded !== undefined) return decoded.elements.slice(index, index + count);
    const { buffer, byteOffset } = this.bytes;
    const element = (): Uint8Array =>
      new Uint8Array(buffer, byteOffset + this.nameStart, this.nameEnd - this.nameStart);
    return this.collect(index, count, element);
  }

  at(index: number): Uint8Array | undefined {
    return index < 0 ? undefined : this.from(index, 1)[0];
  }

  push(end: ListEnd, added: readonly Uint8Array[]): void {
    if (this.decoded !== undefined) this.decoded.push(end, added);
    else if (end === "LEFT") this.#replace(0, 0, added.toReversed());
    else this.#replace(this.size, 0, added);
  }

  take(end: ListEnd, count: number): Uint8Array[] {
    const index = end === "LEFT" ? 0 : Math.max(0, this.size - count);
    const taken = this.from(index, count);
    this.remove(index, count);
    return end === "LEFT" ? taken : taken.reverse();
  }

  set(index: number, value: Uint8Array): void {
    if (this.decoded !== undefined) this.decoded.set(index, value);
    else this.#replace(index, 1, [value]);
  }

  insert(index: number, value: Uint8Array): void {
    if (this.decoded !== undefined) this.decoded.insert(index, value);
    else this.#replace(index, 0, [value]);
  }

  remove(index: number, count: number): void {
    const decoded = this.maybeDecode();
    const removed = Math.min(count, this.size - index);
    if (decoded !== undefined) decoded.remove(index, count);
    else if (removed > 0) this.#replace(index, removed, []);
  }

  #replace(index: number, removed: number, added: readonly Uint8Array[]): void {
    const start = this.#skip(this.dataStart, index);
    const bytes = encodeStrings(added);
    const at = this.splice(start, this.#skip(start, removed), bytes.length, added.length - removed);
    copyBytes(this.bytes, at, bytes);
  }

  #skip(from: number, elements: number): number {
    let at = from;
    for (let i = 0; i < elements; i++) at = this.visit(at);
    return at;
  }
}
