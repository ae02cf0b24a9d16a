// Text files in the encodings in which editors, Windows and PowerShell save them.
import { expect, it } from "vitest";
import { decodeTextFile } from "../../src/base/text-files.js";

const text = "zone: münchen\r\n";
const marked = `\ufeff${text}`;

it.each([text, marked])("reads %j in UTF-8", (saved) => {
  expect(decodeTextFile(Buffer.from(saved))).toBe(text);
});

it.each([
  ["Latin-1", Buffer.from(text, "latin1")],
  ["UTF-16", Buffer.from("\ufeffa", "utf16le")],
  ["UTF-16 without a mark", Buffer.from("a", "utf16le")],
  ["big-endian UTF-16", Buffer.from("\ufeffa", "utf16le").swap16()],
])("rejects %s without revealing the content", (_, bytes) => {
  expect(() => decodeTextFile(bytes)).toThrow(
    /^it is not in UTF-8, or has NUL bytes; save it in UTF-8$/,
  );
});
