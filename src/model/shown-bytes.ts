// Escapes stored text for people, in the same way in `cachectl` and in the console.

import { toHex } from "../base/bytes.js";

/** All C0, C1 and bidirectional controls, except for tabs and line feeds. */
const controls = /(?![\t\n])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

/** Writes control characters as `\u001b`, which also leaves JSON valid. */
export function escapeControls(text: string): string {
  return text.replace(controls, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Truncated and escaped UTF-8 text, or hexadecimal digits if the bytes are not text. */
export function displayText(bytes: Uint8Array, bytesMax: number): string {
  const isTruncated = bytes.length > bytesMax;
  try {
    // In streaming mode, a character split by truncation is not an error.
    const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
    const text = decoder.decode(bytes.subarray(0, bytesMax), { stream: isTruncated });
    return escapeControls(text) + (isTruncated ? "…" : "");
  } catch {
    const head = bytes.subarray(0, bytesMax / 2);
    return `0x${toHex(head)}${head.length < bytes.length ? "…" : ""}`;
  }
}
