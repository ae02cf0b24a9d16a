// Reuses the buffers that carry large values. They usually outlive a young-generation garbage
// collection, so without reuse a process holds hundreds of megabytes of them until its next full
// collection.

/** Smaller buffers are not worth reusing. */
export const largeBufferBytes = 1024 * 1024;
/** Room for the headers around a value whose size is a power of two. */
const headerBytes = 128 * 1024;
const spareBytesMax = 36 * 1024 * 1024;

/** A weak reference, so that an idle process retains no buffers. */
type Spare = { deref(): ArrayBuffer | undefined };

export type LargeBufferHost = {
  readonly weakRef: (buffer: ArrayBuffer) => Spare;
  /** Called whenever the process handles a large value. */
  readonly onTake: () => void;
};

const spares: { readonly bytes: number; readonly buffer: Spare }[] = [];
let host: LargeBufferHost | undefined;

/** Enables reuse, which only nodes do. Pass undefined to disable it. */
export function reuseLargeBuffers(newHost: LargeBufferHost | undefined): void {
  host = newHost;
  spares.length = 0;
}

/** Returns an uninitialized buffer of at least this size. */
export function takeLargeBuffer(min: number): ArrayBuffer {
  const bytes = Math.max(largeBufferBytes, sizeClassOf(min - headerBytes)) + headerBytes;
  host?.onTake();
  for (let at = spares.length - 1; at >= 0; at--) {
    if (spares[at]?.bytes !== bytes) continue;
    const spare = spares.splice(at, 1)[0]?.buffer.deref();
    if (spare !== undefined) return spare;
  }
  return new ArrayBuffer(bytes);
}

/** Returns an unreferenced buffer to the pool. Small ones are left to the garbage collector. */
export function releaseLargeBuffer(buffer: ArrayBufferLike): void {
  if (buffer.byteLength <= largeBufferBytes || !(buffer instanceof ArrayBuffer)) return;
  if (host === undefined) return;
  spares.push({ bytes: buffer.byteLength, buffer: host.weakRef(buffer) });
  while (spares.reduce((sum, { bytes }) => sum + bytes, 0) > spareBytesMax) spares.shift();
}

/** There are four classes for each power of two. */
function sizeClassOf(bytes: number): number {
  const step = 2 ** (29 - Math.clz32(Math.max(8, bytes)));
  return Math.ceil(bytes / step) * step;
}
