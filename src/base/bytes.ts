// Byte strings: text conversion, equality, order and hexadecimal. Text is only converted here.

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export const emptyBytes: Uint8Array = new Uint8Array(0);

/** Up to this length, a loop is faster than the platform's encoder and decoder. */
const shortMax = 48;

export function utf8(text: string): Uint8Array {
  const { length } = text;
  if (length > shortMax) return encoder.encode(text);
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) {
    const code = text.charCodeAt(i);
    if (code >= 0x80) return encoder.encode(text);
    bytes[i] = code;
  }
  return bytes;
}

/** The length of well-formed text in UTF-8, without encoding it. */
export function utf8Length(text: string): number {
  let length = 0;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    // Two surrogates together take four bytes.
    if (unit < 0x80) length += 1;
    else if (unit < 0x800 || (unit >= 0xd800 && unit <= 0xdfff)) length += 2;
    else length += 3;
  }
  return length;
}

/** Decodes UTF-8. Malformed sequences become U+FFFD. */
export function fromUtf8(bytes: Uint8Array): string {
  return utf8In(bytes, 0, bytes.length);
}

/** Decodes `bytes[start, end)` like {@link fromUtf8}. */
export function utf8In(bytes: Uint8Array, start: number, end: number): string {
  let isShortAscii = end - start <= shortMax;
  for (let i = start; i < end && isShortAscii; i++) isShortAscii = (bytes[i] as number) < 0x80;
  if (isShortAscii) return byteTextIn(bytes, start, end);
  return decoder.decode(end - start === bytes.length ? bytes : bytes.subarray(start, end));
}

/**
 * Decodes UTF-8 texts that mostly repeat, such as client ids. Cached strings are looked up by their
 * bytes, without creating a new string.
 */
export class InternedTexts {
  readonly #texts: string[] = new Array(256).fill("");

  /** Decodes `length` bytes at offset `start`. */
  decode(bytes: Uint8Array, start: number, length: number): string {
    const last = bytes[start + length - 1] ?? 0;
    const bucket = (length + (bytes[start] ?? 0) * 7 + last * 31) & 0xff;
    const cached = this.#texts[bucket] ?? "";
    if (cached.length === length && isText(bytes, start, cached)) return cached;
    const text = fromUtf8(bytes.subarray(start, start + length));
    this.#texts[bucket] = text;
    return text;
  }
}

/** Whether the bytes at `start` equal this ASCII string. */
function isText(bytes: Uint8Array, start: number, text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const byte = bytes[start + i] ?? 0;
    if (byte >= 0x80 || byte !== text.charCodeAt(i)) return false;
  }
  return true;
}

export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const joined = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}

/** Decodes one character per byte, for use as a Map key. */
export function byteText(bytes: Uint8Array): string {
  return byteTextIn(bytes, 0, bytes.length);
}

/** Reused argument lists by length: appending characters would create a string for each. */
const charCodes: number[][] = [];

/** {@link byteText} of `bytes[start, end)`. */
export function byteTextIn(bytes: Uint8Array, start: number, end: number): string {
  let text = "";
  for (let at = start; at < end; at += shortMax) {
    const length = Math.min(shortMax, end - at);
    charCodes[length] ??= Array.from({ length }, () => 0);
    const codes = charCodes[length];
    for (let i = 0; i < length; i++) codes[i] = bytes[at + i] as number;
    text += String.fromCharCode.apply(null, codes);
  }
  return text;
}

export function toHex(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += byte.toString(16).padStart(2, "0");
  return text;
}
