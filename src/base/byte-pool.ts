// Allocates short-lived byte arrays as views of shared slabs. An array with a buffer of its own
// costs V8 about a microsecond, more than most commands do. A slab is never reused, so a view stays
// valid; but it keeps its whole slab alive, so copy it with `slice` before storing it for long.
// Hot path: `npm run bench -- mix`.

const slabBytes = 16 * 1024;
const pooledBytesMax = slabBytes / 4;
/** Up to this many bytes, a loop copies faster than a native call. */
const loopBytesMax = 48;
/** The threshold when the whole source is copied, which needs no view. */
const fullLoopBytesMax = 12;

let slab = new ArrayBuffer(0);
let used = slabBytes;

/** Returns `length` zero bytes. */
export function pooledBytes(length: number): Uint8Array {
  if (length > pooledBytesMax) return new Uint8Array(length);
  if (used + length >= slabBytes) {
    slab = new ArrayBuffer(slabBytes);
    used = 0;
  }
  used += length;
  return new Uint8Array(slab, used - length, length);
}

/** Like `source.slice(start, end)`, for bounds within the source. */
export function pooledCopy(source: Uint8Array, start = 0, end = source.length): Uint8Array {
  const copy = pooledBytes(end - start);
  copyBytes(copy, 0, source, start, end);
  return copy;
}

/** Copies `source[start, end)` to `target` at `at`. The ranges must not overlap. */
export function copyBytes(
  target: Uint8Array,
  at: number,
  source: Uint8Array,
  start = 0,
  end = source.length,
): void {
  const length = end - start;
  const isFullCopy = length === source.length;
  if (length <= (isFullCopy ? fullLoopBytesMax : loopBytesMax)) {
    for (let i = 0; i < length; i++) target[at + i] = source[start + i] as number;
  } else target.set(isFullCopy ? source : source.subarray(start, end), at);
}
