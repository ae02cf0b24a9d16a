// Codecs serialize application values to bytes and back: `bytes`, `text` and `json`. Each namespace
// client has one codec.

import { fromUtf8, utf8 } from "../base/bytes.js";
import { quoteRounded } from "../base/exact-numbers.js";
import { assertValid, textProblem } from "../model/argument-check.js";
import { invalid } from "../model/cache-error.js";
import { checkOptions } from "./unknown-options.js";

/** Serializes values of one type to bytes and back. */
export type Codec<Value> = {
  /** Serializes a value. */
  readonly encode: (value: Value) => Uint8Array;
  /** Deserializes the bytes that `encode` produced. */
  readonly decode: (bytes: Uint8Array) => Value;
  /**
   * An optional zero-copy `decode` of the bytes from `from` up to, but excluding, `to`. The result
   * must not reference `frame`, which is reused. Default: `decode` of a copy.
   */
  readonly decodeRange?: ((frame: Buffer, from: number, to: number) => Value) | undefined;
};

/** `string` if values are bytes, as with the default codec. */
export type TextFor<Value> = Value extends Uint8Array ? string : never;

/** The default codec. Reads return bytes; writes also accept a string, stored as UTF-8. */
export const bytes: Codec<Uint8Array> = {
  encode: (value) => (typeof value === "string" ? text.encode(value) : value),
  decode: (value) => value,
};

/** A codec for strings, stored as UTF-8. Rejects strings with an unpaired surrogate. */
export const text: Codec<string> = {
  encode: (value) => {
    if (typeof value !== "string") throw new TypeError(`expected a string, not ${typeof value}`);
    assertValid(textProblem("value", value));
    return utf8(value);
  },
  decode: fromUtf8,
  decodeRange: (frame, from, to) => frame.toString("utf8", from, to),
};

/**
 * Returns a codec that stores values as UTF-8 JSON. `null` is allowed, `undefined` is not. In a
 * namespace with an origin, a number that JavaScript would round is read as a string.
 */
export function json<Value>(): Codec<Value> {
  // Always the same object: the near cache distinguishes codecs by identity.
  return anyJson as Codec<Value>;
}

/**
 * The codec in the options of `namespace`.
 * @throws {CacheError} INVALID_ARGUMENT if they have another option
 */
export function codecOf<Value>(
  options: { readonly codec: Codec<Value> } | undefined,
): Codec<Value> {
  checkOptions("namespace", options ?? {}, { codec: true });
  return options?.codec ?? (bytes as unknown as Codec<Value>);
}

/** Whether the codec creates new bytes for every value, so that no caller can change them later. */
export function makesNewBytes<Value>({ encode }: Codec<Value>): boolean {
  return encode === text.encode || encode === anyJson.encode;
}

const anyJson: Codec<unknown> = {
  encode: (value) => {
    // Despite its type, this returns undefined for undefined, functions and symbols.
    const written = JSON.stringify(value) as string | undefined;
    if (written !== undefined) return utf8(written);
    const hint = value === undefined ? "; use null, or delete the key" : "";
    throw invalid(`cannot serialize ${typeof value} as JSON${hint}`);
  },
  decode: (stored): unknown => JSON.parse(fromUtf8(stored)),
  decodeRange: (frame, from, to): unknown => JSON.parse(frame.toString("utf8", from, to)),
};

const exactJson: Codec<unknown> = {
  encode: anyJson.encode,
  decode: (stored): unknown => JSON.parse(quoteRounded(fromUtf8(stored))),
  decodeRange: (frame, from, to): unknown =>
    JSON.parse(quoteRounded(frame.toString("utf8", from, to))),
};

/** For each codec that can round numbers, one that does not. Both have `decodeRange`. */
export const exactVariants: WeakMap<object, Codec<unknown>> = new WeakMap([[anyJson, exactJson]]);
