// Frees long-lived buffers without waiting minutes for a full garbage collection.

/**
 * Transfers the buffer's memory to a young object, which the next minor collection frees. The
 * buffer and its views must not be used afterwards.
 */
export function freeBuffer(buffer: ArrayBufferLike): void {
  if (buffer instanceof ArrayBuffer) structuredClone(buffer, { transfer: [buffer] });
}
