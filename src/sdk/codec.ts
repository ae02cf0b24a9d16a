// Codecs serialize application values to bytes and back: `bytes`, `text` and `json`. Each namespace
// client has one codec.

import { isUtf8 } from "node:buffer";
import { fromUtf8, utf8 } from "../base/bytes.js";
import { quoteRounded } from "../base/exact-numbers.js";
import { assertValid, textProblem } from "../model/argument-check.js";
import { invalid } from "../model/cache-error.js";
import { jsonText } from "./json-text.js";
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

/** A codec for strings, stored as UTF-8. Rejects unpaired surrogates and invalid UTF-8. */
export const text: Codec<string> = {
  encode: (value) => {
    if (typeof value !== "string") throw new TypeError(`expected a string, not ${typeof value}`);
    assertValid(textProblem("value", value));
    return utf8(value);
  },
  decode: textOf,
  decodeRange: textIn,
};

/** What a decoder puts in the place of invalid bytes. Valid text rarely has it. */
const replacement = "\uFFFD";

/** @throws {TypeError} if the bytes are not UTF-8 */
function textOf(stored: Uint8Array): string {
  const decoded = fromUtf8(stored);
  if (!decoded.includes(replacement) || isUtf8(stored)) return decoded;
  throw new TypeError("it is not valid UTF-8; was it written with compressed() or another codec?");
}

function textIn(frame: Buffer, from: number, to: number): string {
  const decoded = frame.toString("utf8", from, to);
  return decoded.includes(replacement) ? textOf(frame.subarray(from, to)) : decoded;
}

/**
 * Returns a codec that stores values as UTF-8 JSON. It rejects `undefined`, and values with a
 * part that JSON would empty, such as a Set, Map or Error. In a namespace with an origin, a number
 * that JavaScript would round is read as a string.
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
  return encode === text.encode || encode === anyJson.encode || encode === lenientJson.encode;
}

const anyJson: Codec<unknown> = {
  encode: (value) => utf8(jsonText(value, invalid)),
  decode: (stored): unknown => JSON.parse(textOf(stored)),
  decodeRange: (frame, from, to): unknown => JSON.parse(textIn(frame, from, to)),
};

const exactJson: Codec<unknown> = {
  encode: anyJson.encode,
  decode: (stored): unknown => JSON.parse(quoteRounded(textOf(stored))),
  decodeRange: (frame, from, to): unknown => JSON.parse(quoteRounded(textIn(frame, from, to))),
};

/** Like `json()`, but it stores `{}` for the parts that JSON does not see. */
export const lenientJson: Codec<unknown> = {
  ...anyJson,
  encode: (value) => utf8(JSON.stringify(value)),
};

/** For each codec that can round numbers, one that does not. Both have `decodeRange`. */
export const exactVariants: WeakMap<object, Codec<unknown>> = new WeakMap([
  [anyJson, exactJson],
  [lenientJson, { ...exactJson, encode: lenientJson.encode }],
]);
