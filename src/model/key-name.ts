// The name by which `cachectl` and the console show a key, and accept it again. Most keys are their
// own name. One that would not survive a line of text, or look like another key, is named
// `base64:…`.

import { byteText } from "../base/bytes.js";
import { hash32 } from "../base/hash.js";

const prefix = "base64:";
const encodedForm = /^base64:(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;
/** Ends a short name. The digits are a checksum of the whole key. */
const cutMark = /…(?:#([\da-f]{8}))?$/;
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** Outer spaces, other white space, control characters, and characters without a glyph. */
const unprintable = /^ | $|(?! )[\s\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}\u2800\ufffd]/u;
const jsonOutput =
  /^\{"(?:key":".*","encoding":"(?:utf8|base64)"|keys":\[.*\],"complete":(?:true|false))\}$/s;

export function keyName(key: Uint8Array): string {
  return plainName(key) ?? encodedName(key);
}

/** The key with this name. Any text that {@link keyName} never returns is a key itself. */
export function namedKey(name: string): string | Uint8Array {
  const key = decodedName(name);
  return key !== undefined && plainName(key) === undefined ? key : name;
}

/**
 * The name of at most the first `bytesMax` bytes. That of a longer key ends in a checksum, so that
 * keys with the same beginning look different.
 * @param length the length of the whole key, if `key` is only its beginning
 */
export function shortKeyName(key: Uint8Array, bytesMax: number, length = key.length): string {
  if (length <= bytesMax) return keyName(key);
  let end = Math.min(bytesMax, key.length);
  // Does not cut within a UTF-8 sequence.
  for (let back = 0; back < 3 && end > 1 && ((key[end] ?? 0) & 0xc0) === 0x80; back++) end--;
  const head = key.subarray(0, end);
  // A space is visible before the mark, and a head that looks encoded would be decoded.
  const text = plainName(Uint8Array.of(...head, 0x2e))?.slice(0, -1);
  const name = text === undefined || text.startsWith(prefix) ? encodedName(head) : text;
  return length > key.length ? `${name}…` : `${name}…#${checksumOf(key)}`;
}

/** The beginning of the keys that a name or a {@link shortKeyName} may stand for. */
export function namedPrefix(name: string): string | Uint8Array {
  if (!isShortName(name)) return namedKey(name);
  const head = name.replace(cutMark, "");
  return decodedName(head) ?? head;
}

/** Whether a name may be that of a key's beginning. */
export function isShortName(name: string): boolean {
  return cutMark.test(name);
}

/** Whether a key with the {@link namedPrefix} of a name also has the name's checksum, if any. */
export function hasNamedChecksum(name: string, key: Uint8Array): boolean {
  const checksum = cutMark.exec(name)?.[1];
  return checksum === undefined || checksum === checksumOf(key);
}

function checksumOf(key: Uint8Array): string {
  return (hash32(key) >>> 0).toString(16).padStart(8, "0");
}

/** Whether a line is JSON that `cachectl keys` has written, which is no key's name. */
export function isKeysOutput(line: string): boolean {
  return jsonOutput.test(line);
}

function plainName(key: Uint8Array): string | undefined {
  let text: string;
  try {
    text = decoder.decode(key);
  } catch {
    return undefined;
  }
  // A letter with a combining accent looks like the precomposed one.
  if (unprintable.test(text) || text.normalize() !== text) return undefined;
  // It would be read as the short name of another key.
  if (isShortName(text) && typeof namedPrefix(text) !== "string") return undefined;
  return !isKeysOutput(text) && namedKey(text) === text ? text : undefined;
}

function encodedName(key: Uint8Array): string {
  return prefix + btoa(byteText(key));
}

function decodedName(name: string): Uint8Array | undefined {
  if (!encodedForm.test(name)) return undefined;
  const key = Uint8Array.from(atob(name.slice(prefix.length)), (one) => one.charCodeAt(0));
  // The unused bits of the last digit must be zero, so that a key has only one name.
  return encodedName(key) === name ? key : undefined;
}
