// A hash with per-field TTLs. Besides the values it has two trees: deadlines by field, and fields
// by deadline. Reads must not modify anything, so they only skip expired fields; every write
// removes some.

import { bytesEqual, emptyBytes } from "../../../base/bytes.js";
import { bytesOf, textOf } from "../args.js";
import type { Field } from "../collection-access.js";
import type { PageTree } from "./page-tree.js";
import { PagedHash } from "./paged-collections.js";
import { decodeScore, encodeScore, scoreBytes, scoreKey } from "./score-bytes.js";
import type { Trees } from "./trees.js";

export type Deadline = {
  /**
   * The authoritative deadline in whole milliseconds of shard time, which is monotonic across
   * failovers.
   */
  readonly at: number;
  /** The deadline as a Unix time in milliseconds, exactly as the client specified it. */
  readonly wall: number;
};

/** The expired fields that a write removes, in addition to one per deadline that it sets. */
const removedPerWrite = 32;

export class ExpiringHash extends PagedHash {
  readonly #byField: PageTree;
  readonly #byDeadline: PageTree;
  readonly #now: number;
  #deadlinesAdded = 0;

  /** @param now shard time */
  constructor(trees: Trees, now: number) {
    super(trees);
    this.#byField = trees.at(1);
    this.#byDeadline = trees.at(2);
    this.#now = now;
  }

  override get size(): number {
    return this.tree.size - this.#expiredCount();
  }

  get length(): number {
    return this.tree.size;
  }

  /** When the next field expires; undefined means none does. */
  get nextDeadline(): number | undefined {
    return this.#deadlineAt(this.#expiredCount());
  }

  /** When the last field expires; undefined if some never do. */
  get lastDeadline(): number | undefined {
    const { size } = this.#byDeadline;
    return size === this.tree.size ? this.#deadlineAt(size - 1) : undefined;
  }

  deadlineOf(field: string): Deadline | undefined {
    const position = this.#byField.seek(bytesOf(field));
    if (!position.isFound) return undefined;
    const { value } = this.#byField.at(position);
    return { at: decodeScore(value), wall: decodeScore(value, false, scoreBytes) };
  }

  /** Sets an existing field's deadline, or removes it if undefined. */
  setDeadline(field: string, deadline: Deadline | undefined): void {
    const key = bytesOf(field);
    const position = this.#byField.seek(key);
    if (position.isFound) {
      const before = scoreKey(decodeScore(this.#byField.at(position).value), field);
      this.#byDeadline.removeFrom(this.#byDeadline.seek(before), 1);
    }
    if (deadline === undefined) {
      if (position.isFound) this.#byField.removeFrom(position, 1);
      return;
    }
    const value = Buffer.concat([encodeScore(deadline.at), encodeScore(deadline.wall)]);
    if (position.isFound) this.#byField.replace(position, value);
    else this.#byField.insert(position, key, value);
    const order = scoreKey(deadline.at, field);
    this.#byDeadline.insert(this.#byDeadline.seek(order), order, emptyBytes);
    this.#deadlinesAdded++;
  }

  override has(field: string): boolean {
    return super.has(field) && !this.#isExpired(field);
  }

  override get(field: string): Uint8Array | undefined {
    return this.#isExpired(field) ? undefined : super.get(field);
  }

  override set(field: string, value: Uint8Array): void {
    this.setDeadline(field, undefined);
    super.set(field, value);
  }

  override update(field: string, value: Uint8Array): void {
    if (this.#isExpired(field)) this.setDeadline(field, undefined);
    super.set(field, value);
  }

  override delete(field: string): boolean {
    const isExpired = this.#isExpired(field);
    this.setDeadline(field, undefined);
    return super.delete(field) && !isExpired;
  }

  /** Both trees are in the order of the fields, so one pass over each finds the expired ones. */
  override *from(index: number, count: number): Generator<Field> {
    if (this.#expiredCount() === 0) {
      yield* super.from(index, count);
      return;
    }
    const [first] = this.tree.entries(index, 1);
    const start = this.#byField.seek(first?.key ?? emptyBytes).index;
    const deadlines = this.#byField.entries(start, count);
    let next = deadlines.next();
    for (const entry of super.from(index, count)) {
      if (next.done === true || !bytesEqual(next.value.key, entry[0])) yield entry;
      else {
        if (decodeScore(next.value.value) > this.#now) yield entry;
        next = deadlines.next();
      }
    }
  }

  /** Removes some expired fields, at a higher rate than writes can add new ones. */
  removeExpired(): void {
    const count = Math.min(this.#expiredCount(), removedPerWrite + this.#deadlinesAdded);
    const entries = this.#byDeadline.entries(0, count);
    const fields = Array.from(entries, ({ key }) => textOf(key.subarray(scoreBytes)));
    for (const field of fields) this.delete(field);
  }

  #isExpired(field: string): boolean {
    return (this.deadlineOf(field)?.at ?? Number.POSITIVE_INFINITY) <= this.#now;
  }

  #expiredCount(): number {
    return this.#byDeadline.seek(scoreKey(Math.floor(this.#now) + 1, "")).index;
  }

  #deadlineAt(index: number): number | undefined {
    const [entry] = this.#byDeadline.entries(index, 1);
    return entry && decodeScore(entry.key, true);
  }
}
