// An undo log of tag invalidations, so that a replica can roll back those that a failover lost.
// Entries are not heap objects, because they live until every replica acknowledges them and would
// be promoted to the old generation.

import type { Sequence } from "../../../model/ids.js";

export type TagChange = {
  readonly sequence: Sequence;
  readonly number: number;
  /** The stamps before and after the change; 0 means none. */
  readonly before: Sequence;
  readonly after: Sequence;
};

const rowsMin = 16;
/** Numbers per row. */
const rowWidth = 4;

/** A double-ended queue; it returns copies of the changes. */
export class TagChanges {
  /** A ring buffer of rows. Its capacity is a power of two. */
  #rows = new Float64Array(rowsMin * rowWidth);
  #head = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push({ sequence, number, before, after }: TagChange): void {
    if (this.#length * rowWidth === this.#rows.length) this.#resize(this.#length * 2);
    const row = this.#rowAt(this.#length++);
    this.#rows[row] = sequence;
    this.#rows[row + 1] = number;
    this.#rows[row + 2] = before;
    this.#rows[row + 3] = after;
  }

  /** The change at an index, counted from the oldest; undefined if out of range. */
  at(index: number): TagChange | undefined {
    if (index < 0 || index >= this.#length) return undefined;
    const row = this.#rowAt(index);
    return {
      sequence: this.#rows[row]! as Sequence,
      number: this.#rows[row + 1]!,
      before: this.#rows[row + 2]! as Sequence,
      after: this.#rows[row + 3]! as Sequence,
    };
  }

  /** Removes and returns the oldest. */
  shift(): TagChange | undefined {
    const first = this.at(0);
    if (first === undefined) return undefined;
    this.#head = this.#rowAt(1);
    this.#length--;
    this.#shrink();
    return first;
  }

  /** Removes and returns the newest. */
  pop(): TagChange | undefined {
    const last = this.at(this.#length - 1);
    if (last !== undefined) this.#length--;
    return last;
  }

  clear(): void {
    this.#rows = new Float64Array(rowsMin * rowWidth);
    this.#head = 0;
    this.#length = 0;
  }

  *[Symbol.iterator](): Iterator<TagChange> {
    for (let index = 0; index < this.#length; index++) yield this.at(index)!;
  }

  #rowAt(index: number): number {
    return (this.#head + index * rowWidth) & (this.#rows.length - 1);
  }

  #shrink(): void {
    const rows = this.#rows.length / rowWidth;
    if (rows > rowsMin && this.#length < rows / 8) this.#resize(rows / 2);
  }

  #resize(rows: number): void {
    const moved = new Float64Array(rows * rowWidth);
    const end = Math.min(this.#rows.length, this.#head + this.#length * rowWidth);
    moved.set(this.#rows.subarray(this.#head, end));
    const left = this.#length * rowWidth - (end - this.#head);
    moved.set(this.#rows.subarray(0, left), end - this.#head);
    this.#rows = moved;
    this.#head = 0;
  }
}
