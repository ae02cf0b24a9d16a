// A growable double-ended queue on a ring, with push and shift in constant time.

/** A queue above this capacity shrinks when mostly empty. */
const retainedMax = 4096;

/** A queue whose elements can also be read by position. */
export class RingBuffer<T> {
  #slots: (T | undefined)[] = new Array(16);
  #head = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(value: T): void {
    if (this.#length === this.#slots.length) this.#resize(2 * this.#length);
    this.#slots[(this.#head + this.#length) & (this.#slots.length - 1)] = value;
    this.#length++;
  }

  /** Removes and returns the first element, or undefined when empty. */
  shift(): T | undefined {
    if (this.#length === 0) return undefined;
    const value = this.#slots[this.#head];
    this.#slots[this.#head] = undefined;
    this.#head = (this.#head + 1) & (this.#slots.length - 1);
    this.#length--;
    const { length } = this.#slots;
    if (length > retainedMax && this.#length < length / 4) this.#resize(length / 2);
    return value;
  }

  /** Removes and returns the last element, or undefined when empty. */
  pop(): T | undefined {
    if (this.#length === 0) return undefined;
    this.#length--;
    const at = (this.#head + this.#length) & (this.#slots.length - 1);
    const value = this.#slots[at];
    this.#slots[at] = undefined;
    return value;
  }

  /** The element at a position from the front, or undefined. */
  at(index: number): T | undefined {
    if (index < 0 || index >= this.#length) return undefined;
    return this.#slots[(this.#head + index) & (this.#slots.length - 1)];
  }

  clear(): void {
    this.#slots = new Array(16);
    this.#head = 0;
    this.#length = 0;
  }

  *[Symbol.iterator](): Iterator<T> {
    for (let i = 0; i < this.#length; i++) {
      yield this.#slots[(this.#head + i) & (this.#slots.length - 1)] as T;
    }
  }

  #resize(slots: number): void {
    const resized: (T | undefined)[] = new Array(slots);
    for (let i = 0; i < this.#length; i++) {
      resized[i] = this.#slots[(this.#head + i) & (this.#slots.length - 1)];
    }
    this.#slots = resized;
    this.#head = 0;
  }
}
