// Formats cache keys for tables: truncated to one line, with control characters escaped.

import { keyName } from "../../src/model/key-name.js";
import type { Key } from "../../src/sdk/index.js";
import { jsonBytes } from "./json.js";
import { countText } from "./table.js";

/** Longer keys are truncated. */
const keyCharactersMax = 60;

export function keyText(key: Uint8Array): string {
  const text = keyName(key);
  return text.length > keyCharactersMax ? `${text.slice(0, keyCharactersMax)}…` : text;
}

/** Bytes on one line. Control characters are escaped, since they could manipulate the terminal. */
export function escapedText(bytes: Uint8Array): string {
  const { value, encoding } = jsonBytes(bytes);
  const text = encoding === "utf8" ? JSON.stringify(value).slice(1, -1) : `base64:${value}`;
  return text.replace(/[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g, "\ufffd");
}

/** Names a single key or tag, and counts several. Keys from a file may be secret. */
export function namesText(noun: "key" | "tag", names: readonly Key[], isSecret = false): string {
  const [name = ""] = names;
  if (isSecret || names.length !== 1) return countText(names.length, noun);
  return `${noun} "${keyText(Buffer.from(name))}"`;
}
