// Formats cache keys for tables: truncated to one line, with control characters escaped.

import { shortKeyName } from "../../src/model/key-name.js";
import { escapeControls } from "../../src/model/shown-bytes.js";
import type { Key } from "../../src/sdk/index.js";
import { jsonBytes } from "./json.js";
import { countText } from "./table.js";

/** Longer keys are truncated. */
const keyBytesMax = 60;

/** @param length the length of the whole key, if `key` is only its beginning */
export function keyText(key: Uint8Array, length?: number): string {
  return shortKeyName(key, keyBytesMax, length);
}

/** Bytes on one line. Control characters are escaped, since they could manipulate the terminal. */
export function escapedText(bytes: Uint8Array): string {
  const { value, encoding } = jsonBytes(bytes);
  return encoding === "utf8"
    ? escapeControls(JSON.stringify(value).slice(1, -1))
    : `base64:${value}`;
}

/** Names a single key or tag, and counts several. Keys from a file may be secret. */
export function namesText(noun: "key" | "tag", names: readonly Key[], isSecret = false): string {
  const [name = ""] = names;
  if (isSecret || names.length !== 1) return countText(names.length, noun);
  return `${noun} "${keyText(Buffer.from(name))}"`;
}
