// A codec for frameworks that store values of any type: strings, or objects that contain Buffers,
// Maps and Dates.

import { deserialize, serialize } from "node:v8";
import type { Codec } from "../sdk/index.js";

/** The first byte of everything that V8 serializes. UTF-8 never contains it. */
const v8Mark = 0xff;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * Text is stored as UTF-8, so that other programs can read it. Anything else is stored in V8's
 * format, which keeps the types and which newer versions of Node can read, too.
 */
export const anyValue: Codec<unknown> = {
  encode: (value) => {
    const isText = typeof value === "string" && value.isWellFormed();
    return isText ? Buffer.from(value) : serialize(value);
  },
  decode: (bytes) => (bytes[0] === v8Mark ? deserialize(bytes) : decoder.decode(bytes)),
};
