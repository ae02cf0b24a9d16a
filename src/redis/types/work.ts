// Meters the work of one atomic operation (step). One that exceeds its allowance on the main thread
// moves to the background thread; one that exceeds a limit is rejected.

import { CacheError } from "../../model/cache-error.js";
import { errorFor } from "../../model/error-reason.js";
import { smallerReadHint } from "../../model/released-texts.js";
import { type Elements, lengthOf } from "./collection-access.js";

/** Each command's free element allowance, since small commands cost no more than their requests. */
const freeElements = 128;

/** The limit on bytes read per step: most elements are copied, and one may be read many times. */
const bytesMax = 160 * 1024 * 1024;

/** Elements that a step may process on the main thread. Each takes up to about 10 µs. */
export const defaultSlice = 4096;
/** The number of copied bytes that cost as much as one element. */
const bytesPerElement = 4096;

export class WorkMeter {
  readonly max: number;
  #spent = 0;
  #bytes = 0;
  /** The work charged to the current command. */
  #commandWork = 0;

  sliceLeft: number;

  /** @param max the namespace's `max_step_elements`; 0 means no limit */
  constructor(max: number, slice = Number.POSITIVE_INFINITY) {
    this.max = max || Number.POSITIVE_INFINITY;
    this.sliceLeft = slice;
  }

  /** Counts work against the slice only. @throws {CacheError} when that is used up */
  charge(elements: number): void {
    this.sliceLeft -= elements;
    if (this.sliceLeft < 0) throw errorFor("slice-exceeded");
  }

  chargeBytes(bytes: number): void {
    this.charge(bytes / bytesPerElement);
  }

  /** Call this when a command has run. */
  endCommand(): void {
    if (this.#commandWork > freeElements) this.#spent += this.#commandWork;
    this.#commandWork = 0;
  }

  /**
   * Counts elements before they are read or changed.
   * @param hint advice on splitting the work into several steps
   * @param weight the part of an element's usual time that each takes
   * @throws {CacheError} when there are too many elements. The whole step then has no effect: a
   * transaction must not delete a list that it could not read.
   */
  spend(elements: number, hint = "iterate over it with a cursor", weight = 1): void {
    this.#commandWork += elements;
    if (this.#commandWork <= freeElements || this.#spent + this.#commandWork <= this.max) {
      this.charge(elements * weight);
      return;
    }
    const text = `ERR the operation exceeds ${this.max} elements, and has had no effect`;
    const setting = "raise the namespace's max_step_elements";
    // A transaction that is only too large as a whole may be split.
    const code = this.#commandWork > this.max ? "INVALID_ARGUMENT" : "ITEM_TOO_LARGE";
    throw new CacheError(code, `${text}: ${hint}, or ${setting}`);
  }

  /** Counts bytes of elements before they are copied. @throws {CacheError} see {@link spend} */
  spendBytes(bytes: number): void {
    this.#bytes += bytes;
    this.chargeBytes(bytes);
    if (this.#bytes <= bytesMax) return;
    const text = `ERR the operation reads more than ${bytesMax} bytes, and has had no effect`;
    throw new CacheError("ITEM_TOO_LARGE", `${text}: ${smallerReadHint}`);
  }

  /** All elements of a collection; see {@link spend}. */
  all<E>(elements: Elements<E>, hint?: string): Iterable<E> {
    this.spend(lengthOf(elements), hint);
    return elements.from(0, lengthOf(elements));
  }

  /** Counts elements one by one, for commands that may stop early; see {@link spend}. */
  *each<E>(elements: Iterable<E>, hint: string): Generator<E> {
    for (const element of elements) {
      this.spend(1, hint);
      yield element;
    }
  }
}
