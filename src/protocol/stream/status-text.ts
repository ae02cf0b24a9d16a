// Makes text fit for a gRPC status. grpc-js throws on half a surrogate pair, protobuf parsers
// reject it, and clients replace a status of more than 8 KiB with RESOURCE_EXHAUSTED.

/** Room for the note that ends a shortened text. */
const noteBytes = 32;

/** Returns well-formed text of at most `bytesMax` bytes in UTF-8, which says what it omits. */
export function statusText(text: string, bytesMax: number): string {
  // Encoding replaces lone surrogates.
  const bytes = Buffer.from(text);
  if (bytes.length <= bytesMax) return bytes.toString();
  let end = bytesMax - noteBytes;
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
  return `${bytes.toString("utf8", 0, end)}... (${bytes.length - end} more bytes)`;
}
