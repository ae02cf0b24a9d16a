// Compares and copies byte ranges in place, four bytes at a time. For a short range, creating a
// subarray costs more than the copy. Hot path: `npm run bench -- mix`.

/** Up to this many bytes, a loop copies faster than a native call. */
const shortMax = 320;

export const emptyView: DataView = new DataView(new ArrayBuffer(0));

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Returns a byte array over the range from `at` to `end`, without copying. */
export function bytesIn(view: DataView, at: number, end: number): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset + at, end - at);
}

/** Copies `length` bytes. The ranges must not overlap. */
export function copyRange(
  to: DataView,
  at: number,
  from: DataView,
  start: number,
  length: number,
): void {
  if (length > shortMax) {
    bytesIn(to, at, at + length).set(bytesIn(from, start, start + length));
    return;
  }
  let done = 0;
  for (; done + 16 <= length; done += 16) {
    const source = start + done;
    const target = at + done;
    to.setInt32(target, from.getInt32(source, true), true);
    to.setInt32(target + 4, from.getInt32(source + 4, true), true);
    to.setInt32(target + 8, from.getInt32(source + 8, true), true);
    to.setInt32(target + 12, from.getInt32(source + 12, true), true);
  }
  for (; done + 4 <= length; done += 4) {
    to.setInt32(at + done, from.getInt32(start + done, true), true);
  }
  for (; done < length; done++) to.setUint8(at + done, from.getUint8(start + done));
}

export function rangesEqual(
  one: DataView,
  at: number,
  other: DataView,
  start: number,
  length: number,
): boolean {
  let done = 0;
  for (; done + 4 <= length; done += 4) {
    if (one.getInt32(at + done, true) !== other.getInt32(start + done, true)) return false;
  }
  for (; done < length; done++) {
    if (one.getUint8(at + done) !== other.getUint8(start + done)) return false;
  }
  return true;
}

/** Like {@link shortMax}, for a whole array, which a native call copies without a new view. */
const shortArrayMax = 48;

export function copyInto(to: Uint8Array, start: number, from: Uint8Array): void {
  const { length } = from;
  if (length > shortArrayMax) to.set(from, start);
  else for (let i = 0; i < length; i++) to[start + i] = from[i] ?? 0;
}

export function rangeEquals(
  bytes: Uint8Array,
  start: number,
  length: number,
  key: Uint8Array,
): boolean {
  if (length !== key.length) return false;
  for (let i = 0; i < length; i++) if (bytes[start + i] !== key[i]) return false;
  return true;
}
