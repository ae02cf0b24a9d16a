// The `bytes`, `text` and `json` codecs of `holdfast/fetch`, written without Node.js modules.

import type { Codec } from "../codec.js";
import { invalid } from "./fetch-error.js";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The identity codec for `Uint8Array` values. It is the default. */
export const bytes: Codec<Uint8Array> = { encode: (value) => value, decode: (value) => value };

/** A codec for strings, stored as UTF-8. */
export const text: Codec<string> = {
  encode: (value) => {
    if (typeof value === "string") return encoder.encode(value);
    throw invalid(`expected a string, not ${typeof value}`);
  },
  decode: (stored) => decoder.decode(stored),
};

/** Returns a codec that stores values as UTF-8 JSON. `null` is allowed, `undefined` is not. */
export function json<Value>(): Codec<Value> {
  return {
    encode: (value) => {
      const written = JSON.stringify(value) as string | undefined;
      if (written !== undefined) return encoder.encode(written);
      throw invalid(`cannot serialize ${typeof value} as JSON`);
    },
    decode: (stored) => JSON.parse(decoder.decode(stored)) as Value,
  };
}
