// A codec for frameworks that store values of any type: strings, or objects that contain Buffers,
// Maps and Dates.

import { deserialize, serialize } from "node:v8";
import type { Codec } from "../sdk/index.js";

/** The first byte of everything that V8 serializes. UTF-8 never contains it. */
const v8Mark = 0xff;

/** Precedes the output of another serializer. UTF-8 never contains it either. */
const foreignMark = 0xfe;

/** Bun's `node:v8` has a format of its own, and neither runtime reads the other's. */
export const hasV8Format: boolean = serialize({})[0] === v8Mark;

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Text is stored as UTF-8, so that other programs can read it. Anything else is stored in V8's
 * format, which keeps the types and which newer versions of Node can read, too. A value that this
 * runtime cannot read is decoded as undefined, which callers treat as a miss.
 */
export const anyValue: Codec<unknown> = {
  encode: (value) => {
    const isText = typeof value === "string" && value.isWellFormed();
    if (isText) return Buffer.from(value);
    const bytes = serialize(value);
    return hasV8Format ? bytes : Buffer.concat([Buffer.of(foreignMark), bytes]);
  },
  decode: (bytes) => {
    try {
      if (bytes[0] === v8Mark) return deserialize(bytes);
      if (bytes[0] !== foreignMark) return decoder.decode(bytes);
      return hasV8Format ? undefined : deserialize(bytes.subarray(1));
    } catch {
      return undefined;
    }
  },
};
