// Changes to parts of a value, such as those of APPEND and SETBIT. An edit overwrites the bytes at
// an absolute offset. One that reaches beyond the end extends the value, with zeros in any gap.

import { copyBytes, pooledBytes } from "../base/byte-pool.js";
import type { ClusterVersion } from "./cluster-version.js";

export type ValueEdit = { readonly at: number; readonly bytes: Uint8Array };

/** The first cluster version whose records may carry edits in place of a whole value. */
export const patchesSince: ClusterVersion = 11;

export function lengthAfter(length: number, edits: readonly ValueEdit[]): number {
  let end = length;
  for (const { at, bytes } of edits) end = Math.max(end, at + bytes.length);
  return end;
}

/** Applies edits to `part`, which is the range of a value from `start` on. */
export function applyEditsTo(part: Uint8Array, start: number, edits: readonly ValueEdit[]): void {
  for (const { at, bytes } of edits) {
    const from = Math.max(at, start);
    const to = Math.min(at + bytes.length, start + part.length);
    if (from < to) copyBytes(part, from - start, bytes, from - at, to - at);
  }
}

/** A copy of a value, with zeros added up to this length. */
export function padded(value: Uint8Array, length: number): Uint8Array {
  const copy = pooledBytes(length);
  copyBytes(copy, 0, value);
  return copy;
}

/** A copy of a value, with the edits applied in order. */
export function editedValue(value: Uint8Array, edits: readonly ValueEdit[]): Uint8Array {
  const copy = padded(value, lengthAfter(value.length, edits));
  applyEditsTo(copy, 0, edits);
  return copy;
}
