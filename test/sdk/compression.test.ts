// The compression codec: when it compresses, what it can read, and what it rejects.
import { randomBytes } from "node:crypto";
import * as zlib from "node:zlib";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { bytes, compressed, json, text } from "../../src/sdk/index.js";

const hasZstd = "zstdCompressSync" in zlib;
const algorithms = ["brotli", "deflate", ...(hasZstd ? (["zstd"] as const) : [])] as const;
const page = { html: "<li>Grüße 🙂</li>".repeat(500) };

describe.each(algorithms)("with %s", (algorithm) => {
  const codec = compressed(json<typeof page>(), { algorithm });

  it("a large value shrinks, and every such codec reads it, even inside a frame", () => {
    const stored = codec.encode(page);
    expect(stored.length).toBeLessThan(json().encode(page).length / 10);
    const reader = compressed(json(), { minBytes: Number.POSITIVE_INFINITY });
    expect(reader.decode(stored)).toEqual(page);
    expect(reader.encode(page)).toEqual(json().encode(page));
    const frame = Buffer.concat([randomBytes(7), stored, randomBytes(5)]);
    expect(codec.decodeRange?.(frame, 7, 7 + stored.length)).toEqual(page);
  });

  it("a value that is truncated or declares a wrong size is rejected", () => {
    const stored = codec.encode(page);
    expect(() => codec.decode(stored.subarray(0, -4))).toThrow("corrupt");
    const bomb = compressed(bytes, { algorithm }).encode(new Uint8Array(2 ** 22));
    expect(() => compressed(bytes, { maxBytes: 2 ** 20 }).decode(bomb)).toThrow("maxBytes");
    new DataView(bomb.buffer).setUint32(5, 100, true);
    expect(() => compressed(bytes).decode(bomb)).toThrow("corrupt");
  });
});

it("skips small, numeric and incompressible values, and reads uncompressed data", () => {
  expect(compressed(text).encode("42")).toEqual(text.encode("42"));
  expect(compressed(text, { minBytes: 0 }).encode("")).toEqual(text.encode(""));
  const noise = randomBytes(4096);
  expect(compressed(bytes).encode(noise)).toBe(noise);
  expect(compressed(json()).decode(json().encode(page))).toEqual(page);
  const gzipped = zlib.gzipSync("the application's own");
  expect(compressed(bytes).decode(gzipped)).toEqual(gzipped);
});

it("round-trips any bytes into a new buffer, even those that look compressed", () => {
  const codec = compressed(bytes, { minBytes: 16 });
  const head = codec.encode(new Uint8Array(1000)).subarray(0, 9);
  const values = fc.tuple(fc.nat(9), fc.uint8Array({ maxLength: 40 }), fc.nat(200));
  fc.assert(
    fc.property(values, ([headLength, rest, zeros]) => {
      const value = Uint8Array.of(
        ...head.subarray(0, headLength),
        ...rest,
        ...new Uint8Array(zeros),
      );
      const frame = Buffer.from(codec.encode(value));
      const read = codec.decodeRange?.(frame, 0, frame.length);
      frame.fill(1);
      expect(read).toEqual(value);
    }),
  );
});

it("writes only values that it can read back, and reports an invalid option", () => {
  const tooLarge = () => compressed(bytes, { maxBytes: 100 }).encode(new Uint8Array(101));
  expect(tooLarge).toThrow(expect.objectContaining({ code: "ITEM_TOO_LARGE" }));
  expect(() => compressed(text, { algorithm: "gzip" as never })).toThrow("not gzip");
  expect(() => compressed(text, { minBytes: "1kb" as never })).toThrow("minBytes");
  expect(() => compressed(text, { maxBytes: Number.NaN })).toThrow("maxBytes");
  expect(() => compressed(json as never)).toThrow("needs a codec");
});

it.skipIf(hasZstd)("reports missing zstd support, both when configured and when decoding", () => {
  expect(() => compressed(text, { algorithm: "zstd" })).toThrow("zstd needs Node.js 22.15");
  const stored = compressed(text).encode(page.html);
  stored[4] = 3;
  expect(() => compressed(text).decode(stored)).toThrow("zstd needs Node.js 22.15");
});
