// The items that every subject of the engine's benchmark holds: keys of 16 bytes, values of 64.

export const keyLength = 16;
export const valueLength = 64;

const zero = 0x30;
const prefix = Uint8Array.from("key:", (letter) => letter.charCodeAt(0));

/** Writes the key of item `n` into 16 bytes: "key:" and twelve digits. */
export function writeKey(into: Uint8Array, n: number): void {
  into.set(prefix);
  let rest = n;
  for (let at = keyLength - 1; at >= prefix.length; at--) {
    const higher = Math.floor(rest / 10);
    into[at] = zero + rest - higher * 10;
    rest = higher;
  }
}

const scratch = Buffer.alloc(keyLength);

/** An untyped method of Node's Buffer: the fastest way to decode bytes to a string. */
type Latin1 = { readonly latin1Slice: (from: number, to: number) => string };

/** Decodes the key at an offset of a buffer into a new string. */
export function textAt(bytes: Buffer, from: number): string {
  return (bytes as unknown as Latin1).latin1Slice(from, from + keyLength);
}

/** The key of item `n` as a flat string, V8's smallest and fastest representation. */
export function keyText(n: number): string {
  writeKey(scratch, n);
  return textAt(scratch, 0);
}

/** A value of 64 bytes that begins with a byte of `n`. */
export function valueFor(n: number): Buffer {
  const value = Buffer.allocUnsafe(valueLength);
  value.fill(n & 0xff);
  return value;
}
