// Decodes all user-supplied text files.

/**
 * Decodes UTF-8, dropping the byte order mark and preserving line endings.
 * @throws {Error} for any other encoding. The message does not reveal the content
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const problem = "it is not in UTF-8, or has NUL bytes; save it in UTF-8";
  // UTF-16 without a byte order mark can be valid UTF-8, but its NUL bytes would change every key.
  if (bytes.includes(0)) throw new Error(problem);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw new Error(problem);
  }
}
