// Decodes all user-supplied text files: UTF-8 or UTF-16, with or without a byte-order mark, as
// editors and PowerShell save them.

/** The bytes are in an unsupported encoding. The message does not reveal their content. */
class EncodingError extends Error {
  override readonly name = "EncodingError";

  constructor() {
    super("it is not in UTF-8; save it in that encoding");
  }
}

/**
 * Decodes a file, dropping the byte order mark and preserving line endings.
 * @throws {EncodingError} when it is neither UTF-8 nor UTF-16
 */
export function decodeTextFile(bytes: Uint8Array): string {
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    throw new EncodingError();
  }
}

/** Detects UTF-16 by its byte order mark, or by zero bytes next to the first characters. */
function encodingOf(bytes: Uint8Array): string {
  const [first, second, third, fourth] = bytes;
  if ((first === 0xff && second === 0xfe) || (second === 0 && !fourth)) return "utf-16le";
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && !third);
  return isBigEndian ? "utf-16be" : "utf-8";
}
