// Text files in the encodings in which editors, Windows and PowerShell save them.
import { expect, it } from "vitest";
import { decodeTextFile } from "../../src/base/text-files.js";

const text = "zone: münchen\r\n";
const marked = `\ufeff${text}`;

it.each([
  ["UTF-8", Buffer.from(text)],
  ["UTF-8 with a BOM", Buffer.from(marked)],
  ["UTF-16 with a BOM", Buffer.from(marked, "utf16le")],
  ["UTF-16 without a BOM", Buffer.from(text, "utf16le")],
  ["big-endian UTF-16", Buffer.from(marked, "utf16le").swap16()],
])("reads %s", (_, bytes) => {
  expect(decodeTextFile(bytes)).toBe(text);
});

it("does not mistake a single NUL byte for UTF-16", () => {
  expect(decodeTextFile(Buffer.from("u\0" + "42"))).toBe("u\x0042");
});

it("rejects other encodings without revealing the content", () => {
  const latin = Buffer.from(text, "latin1");
  expect(() => decodeTextFile(latin)).toThrow("it is not in UTF-8; save it in that encoding");
});
