// Byte strings: UTF-8, equality, concatenation and hexadecimal encoding.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  bytesEqual,
  concatBytes,
  emptyBytes,
  fromUtf8,
  toHex,
  utf8,
} from "../../src/base/bytes.js";

const bytes = () => fc.uint8Array({ maxLength: 24 });

describe("byte strings", () => {
  it("round-trip well-formed text through UTF-8", () => {
    fc.assert(
      fc.property(fc.string({ unit: "grapheme" }), (text) => {
        expect(fromUtf8(utf8(text))).toBe(text);
      }),
    );
  });

  it("replace malformed UTF-8 instead of throwing", () => {
    expect(fromUtf8(Uint8Array.of(0x61, 0xff, 0x62))).toBe("a\ufffdb");
    const marked = `\ufeff${"of a spreadsheet".repeat(9)}`;
    expect(fromUtf8(utf8(marked))).toBe(marked);
  });

  it("are equal exactly when length and every byte agree", () => {
    fc.assert(
      fc.property(bytes(), bytes(), (a, b) => {
        expect(bytesEqual(a, b)).toBe([...a].join() === [...b].join());
        expect(bytesEqual(a, new Uint8Array(a))).toBe(true);
      }),
    );
    expect(bytesEqual(Uint8Array.of(1, 2), Uint8Array.of(1, 2, 0))).toBe(false);
  });

  it("are hex-encoded with two digits per byte", () => {
    expect(toHex(Uint8Array.of(0, 9, 0xab))).toBe("0009ab");
  });

  it("are concatenated in order into a new buffer", () => {
    const first = Uint8Array.of(1, 2);
    const joined = concatBytes([first, emptyBytes, Uint8Array.of(3)]);
    first[0] = 9;
    expect([...joined]).toEqual([1, 2, 3]);
  });
});
