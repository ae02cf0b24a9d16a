// Prepares the arguments of a `set` for whichever cluster it is sent to, and marks its result.

import type { SetResult } from "../call/operation.js";
import type { Codec } from "../codec.js";
import { checkedKey, type Key, ownKey } from "../item-fields.js";
import type { SetOptions } from "../set-fields.js";
import { StoredForm } from "../stored-form.js";
import { clusterOf, marked, unconditionalStamp, unmarked } from "./cluster-marks.js";

/** Sends a value as it was encoded at the time of the call. Only writes use it. */
export const frozenCodec: Codec<Frozen> = {
  encode: (form) => form.bytes,
  decode: (bytes) => ({ bytes }),
};
export type Frozen = Pick<StoredForm<unknown>, "bytes">;

export const notStored: SetResult = Object.freeze({ stored: false, version: 0, achieved: 0 });

/** An entry of `setMany`. A malformed one has no `key`, and is left for that method to report. */
export function frozenEntry<Value>(
  codec: Codec<Value>,
  entry: readonly [Key, Value],
): { readonly pair: readonly [Key, Frozen]; readonly key?: Key } {
  if (!Array.isArray(entry)) return { pair: entry as never };
  const value = new StoredForm(codec, entry[1]);
  try {
    checkedKey(entry[0]);
  } catch {
    return { pair: [entry[0], value] };
  }
  const key = ownKey(entry[0]);
  return { pair: [key, value], key };
}

/** The options in a cluster's own numbers; undefined = they have those of another cluster. */
export function optionsIn(cluster: number, options: SetOptions): SetOptions | undefined {
  let own = options;
  for (const name of ["loadStamp", "ifVersion"] as const) {
    const number = options[name] ?? 0;
    if (!Number.isSafeInteger(number) || number <= 0 || number === unconditionalStamp) continue;
    if (clusterOf(number) !== cluster) return undefined;
    if (cluster > 0) own = { ...own, [name]: unmarked(number) };
  }
  return own;
}

export function markedResult<Result extends { readonly version: number }>(
  result: Result,
  cluster: number,
): Result {
  return cluster === 0 ? result : { ...result, version: marked(result.version, cluster) };
}
