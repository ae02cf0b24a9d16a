// The `bytes`, `text` and `json` codecs of `holdfast/fetch`, written without Node.js modules.

import { quoteRounded } from "../../base/exact-numbers.js";
import type { Codec } from "../codec.js";
import { jsonText } from "../json-text.js";
import { invalid } from "./fetch-error.js";
import { checkWellFormed } from "./fetch-fields.js";
import { utf8 } from "./proto-bytes.js";

// By default, a decoder drops a leading byte order mark.
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** The default codec. Reads return bytes; writes also accept a string, stored as UTF-8. */
export const bytes: Codec<Uint8Array> = {
  encode: (value) => (typeof value === "string" ? text.encode(value) : value),
  decode: (value) => value,
};

/** A codec for strings, stored as UTF-8. */
export const text: Codec<string> = {
  encode: (value) => {
    if (typeof value === "string") return utf8.encode(checkWellFormed("value", value));
    throw invalid(`expected a string, not ${typeof value}`);
  },
  decode: (stored) => decoder.decode(stored),
};

/**
 * Returns a codec that stores values as UTF-8 JSON. It rejects `undefined`, and values with a
 * part that JSON would empty, such as a Set, Map or Error. A number that JavaScript would round, as
 * in a database row, is read as a string.
 */
export function json<Value>(): Codec<Value> {
  return {
    encode: (value) => utf8.encode(jsonText(value, invalid)),
    decode: (stored) => JSON.parse(quoteRounded(decoder.decode(stored))) as Value,
  };
}

/** @throws {CacheError} INVALID_ARGUMENT if the codec cannot encode the value */
export function encodeValue<Value>(codec: Codec<Value>, value: Value): Uint8Array {
  try {
    const stored: unknown = codec.encode(value);
    // Avoid `instanceof`: an edge runtime may have its own Uint8Array class.
    return ArrayBuffer.isView(stored) ? (stored as Uint8Array) : text.encode(stored as string);
  } catch (cause) {
    throw invalid(`the codec cannot encode the value: ${cause}`, cause);
  }
}

/**
 * Decodes a copy, so that the value shares no memory with a response or another caller.
 * @throws {CacheError} INVALID_ARGUMENT if the codec cannot decode the bytes
 */
export function decodeValue<Value>(codec: Codec<Value>, stored: Uint8Array): Value {
  try {
    return codec.decode(new Uint8Array(stored));
  } catch (cause) {
    throw invalid(`the codec cannot decode the value: ${cause}`, cause);
  }
}
