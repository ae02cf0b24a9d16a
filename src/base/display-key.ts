// Formats keys for error messages and reports.

import { fromUtf8 } from "./bytes.js";

/** Formats a key for display, on one line and without terminal control characters. */
export function displayKey(key: Uint8Array): string {
  const text = fromUtf8(key.subarray(0, 200));
  return JSON.stringify(text).replace(/[\x7f-\x9f]/g, "?");
}
