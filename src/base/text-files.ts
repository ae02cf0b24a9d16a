// Decodes all user-supplied text files.

/**
 * Decodes UTF-8, dropping the byte order mark and preserving line endings.
 * @throws {Error} for any other encoding. The message does not reveal the content
 */
export function decodeTextFile(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw new Error("it is not in UTF-8; save it in that encoding");
  }
}
