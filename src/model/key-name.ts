// The name by which `cachectl` and the console show a key, and accept it again. Most keys are their
// own name. One that would not survive a line of text is named `base64:…`.

import { byteText } from "../base/bytes.js";

const prefix = "base64:";
const encodedForm = /^base64:(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;
const cutMark = "…";
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const unprintable = /^\s|\s$|[\p{Cc}\p{Bidi_Control}\u2028\u2029\ufeff\ufffd]/u;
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

/** The name of at most the first `bytesMax` bytes, marked if the key is longer. */
export function shortKeyName(key: Uint8Array, bytesMax: number): string {
  if (key.length <= bytesMax) return keyName(key);
  const name = keyName(key);
  if (name.startsWith(prefix)) return encodedName(key.subarray(0, bytesMax)) + cutMark;
  return [...name].slice(0, bytesMax).join("") + cutMark;
}

/** The beginning of the keys that a name or a {@link shortKeyName} may stand for. */
export function namedPrefix(name: string): string | Uint8Array {
  if (!name.endsWith(cutMark)) return namedKey(name);
  const head = name.slice(0, -cutMark.length);
  return decodedName(head) ?? head;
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
  const isPlain = !unprintable.test(text) && !isKeysOutput(text) && namedKey(text) === text;
  return isPlain ? text : undefined;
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
