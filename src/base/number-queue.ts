// A queue of plain numbers, for data that every write adds and removes. Objects in a queue or Map
// would move to the old generation and keep later garbage alive.

/** An emptied queue retains capacity for at most this many numbers. */
const retainedMax = 1024;

/** First in, first out; numbers are also reachable by position. */
export class NumberQueue {
  #numbers: number[] = [];
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  push(value: number): void {
    const isFull = this.#end === this.#numbers.length;
    if (isFull && this.#start > this.#end / 2) this.#moveToFront();
    this.#numbers[this.#end++] = value;
  }

  /** The number at a position from the front; 0 beyond the end. */
  at(index: number): number {
    return index < this.length ? (this.#numbers[this.#start + index] ?? 0) : 0;
  }

  /** Removes this many from the front. */
  drop(count: number): void {
    this.#start = Math.min(this.#start + count, this.#end);
    if (this.#start === this.#end) this.clear();
    else if (this.#numbers.length > retainedMax + 4 * this.length) this.#shrink();
  }

  clear(): void {
    this.#start = 0;
    this.#end = 0;
    if (this.#numbers.length > retainedMax) this.#numbers = [];
  }

  #shrink(): void {
    this.#numbers = this.#numbers.slice(this.#start, this.#end);
    this.#start = 0;
    this.#end = this.#numbers.length;
  }

  #moveToFront(): void {
    const length = this.#end - this.#start;
    for (let at = 0; at < length; at++) this.#numbers[at] = this.#numbers[this.#start + at] ?? 0;
    this.#start = 0;
    this.#end = length;
  }
}
