// The result of a read from a shard's store. Hot path: `npm run bench -- engine`.

import { pooledCopy } from "../base/byte-pool.js";
import { emptyView, viewOf } from "../base/byte-ranges.js";
import { emptyBytes } from "../base/bytes.js";
import type { Sequence, ShardTime } from "./ids.js";

/** Copies values that are not stored contiguously. */
type LargeValues = {
  value(item: number): Uint8Array;
  range(item: number, start: number, end: number): Uint8Array;
};

/**
 * The result of a read. The caller reuses one object for all reads. The value is valid until the
 * next call on any of the node's stores. A large one is copied only when it is accessed.
 */
export class ReadResult {
  #bytes: Uint8Array = emptyBytes;
  #view: DataView = emptyView;
  #large: LargeValues | undefined = undefined;
  #item = 0;
  /** The location of the value in {@link bytes}. */
  start = 0;
  length = 0;
  /** After `ShardStore.readPlain`: whether there is a value. */
  isHit = false;
  /** The sequence of the record that wrote the item. */
  version = 0 as Sequence;
  /** Shard time; 0 means never. */
  expiresAt = 0 as ShardTime;
  /** Shard time at which it was written. */
  writtenAt = 0 as ShardTime;
  /**
   * The highest sequence that must be acknowledged before a linearizable reply: the item's record
   * if in-sync, or the delete or invalidation that caused a miss; otherwise 0.
   */
  dependsOn = 0 as Sequence;
  /**
   * Set on a hit whose value is a part of a row. The origin's row completes it, if that was loaded
   * after an earlier read with the same id.
   */
  partialId: string | undefined = undefined;
  /** With a stale value: it has expired, and none of its tags can have been invalidated. */
  isOnlyExpired = false;

  get bytes(): Uint8Array {
    if (this.#large !== undefined) this.#assemble();
    return this.#bytes;
  }

  /** A view of {@link bytes}. */
  get view(): DataView {
    if (this.#large !== undefined) this.#assemble();
    return this.#view;
  }

  get value(): Uint8Array {
    return this.range(0, this.length);
  }

  /** A part of the value. The bounds must lie within it. */
  range(start: number, end: number): Uint8Array {
    if (this.#large !== undefined) return this.#large.range(this.#item, start, end);
    return this.#bytes.subarray(this.start + start, this.start + end);
  }

  /** A copy of the value that stays valid. A small one shares its buffer with others. */
  copy(): Uint8Array {
    if (this.#large !== undefined) return this.#large.value(this.#item);
    return pooledCopy(this.#bytes, this.start, this.start + this.length);
  }

  setValue(bytes: Uint8Array, view: DataView, start: number, length: number): void {
    this.#large = undefined;
    this.#bytes = bytes;
    this.#view = view;
    this.start = start;
    this.length = length;
  }

  setLarge(values: LargeValues, item: number, length: number): void {
    this.#large = values;
    this.#item = item;
    this.start = 0;
    this.length = length;
  }

  /** Also forgets the item of the last hit, which may have been freed. */
  setMiss(dependsOn: Sequence): void {
    this.#large = undefined;
    this.dependsOn = dependsOn;
  }

  #assemble(): void {
    const value = this.copy();
    this.setValue(value, viewOf(value), 0, value.length);
  }
}
