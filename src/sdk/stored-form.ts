// A loaded value together with its encoded bytes. Callers that share a load each get their own
// decoded copy, so that one caller's mutation cannot affect another.

import { assertValid, valueProblem } from "../model/argument-check.js";
import { type Codec, makesNewBytes } from "./codec.js";
import { encodedBytes } from "./item-fields.js";

export class StoredForm<Value> {
  readonly original: Value;
  readonly #codec: Codec<Value>;
  /** Undefined if the codec cannot encode the value, in which case `#error` has the error. */
  readonly #bytes: Uint8Array | undefined;
  readonly #error: unknown;

  constructor(codec: Codec<Value>, given: Value) {
    this.original = given;
    this.#codec = codec;
    try {
      this.#bytes = encodedBytes(codec, given);
    } catch (error) {
      this.#error = error;
    }
  }

  /**
   * The bytes to store.
   * @throws {CacheError} INVALID_ARGUMENT when the codec cannot encode the value
   * @throws {CacheError} ITEM_TOO_LARGE when no node would accept it
   */
  get bytes(): Uint8Array {
    if (this.#bytes === undefined) throw this.#error;
    assertValid(valueProblem(this.#bytes));
    return this.#bytes;
  }

  /** The value as a cache hit would return it, or the original if it cannot be stored. */
  asCacheHit(): Value {
    return this.#read(() => this.original);
  }

  /** Returns an independent copy of the value for another caller. */
  copy(): Value {
    return this.#read(() => tryClone(this.original));
  }

  /** A copy for a caller that may have another codec; undefined if that cannot decode it. */
  copyWith<Other>(codec: Codec<Other>): { readonly value: Other } | undefined {
    if ((codec as unknown) === this.#codec) return { value: this.copy() as unknown as Other };
    try {
      return { value: codec.decode(new Uint8Array(this.bytes)) };
    } catch {
      return undefined;
    }
  }

  #read(fallback: () => Value): Value {
    if (!isMutable(this.original) && makesNewBytes(this.#codec)) return this.original;
    if (this.#bytes === undefined) return fallback();
    try {
      return this.#codec.decode(new Uint8Array(this.#bytes));
    } catch {
      return fallback();
    }
  }
}

/** Whether the value is mutable, so that one caller could change it for the others. */
export function isMutable(value: unknown): boolean {
  return typeof value === "object" && value !== null;
}

function tryClone<Value>(value: Value): Value {
  try {
    return structuredClone(value);
  } catch {
    // The value contains functions and cannot be cloned, so it has to be shared.
    return value;
  }
}
