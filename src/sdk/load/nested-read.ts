// Plain reads (`get`, `lookup` and `getMany`) by a loader. A near cache or replica may not have an
// acknowledged invalidation yet, so they go to the primary if the loaded value may have tags.

import type { RunParts } from "../call/run-parts.js";
import { type CallOptions, checkCallOptions, notAnInput, timeoutOf } from "../call-options.js";
import { copyKey, type Key, slotOfKey } from "../item-fields.js";
import type { RunningLoader } from "./running-loads.js";

type Read<Options, Result> = {
  readonly key: Key;
  readonly options: Options;
  readonly read: (key: Key, options: Options) => Promise<Result>;
};

const fromPrimary = { readMode: "linearizable", maxStalenessMs: undefined } as const;

/** @param mayLag whether a near cache or replica would serve the read as it was requested */
export async function readForLoader<Options extends CallOptions, Result>(
  loader: RunningLoader,
  { settings, reachability, now }: RunParts,
  { key: given, options, read }: Read<Options, Result>,
  mayLag: () => boolean,
): Promise<Result> {
  checkCallOptions(options);
  if (notAnInput in options) return read(given, options);
  const freshMs = loader.beginRead();
  if (!mayLag()) return read(given, options);
  // Validates the key, which the caller may modify before the second read.
  slotOfKey(given);
  const key = copyKey(given);
  let timeoutMs = timeoutOf(options) ?? settings.timeoutMs;
  // ⚑ nested-get-reads-primary
  if (freshMs > 0 && !reachability.isDown) {
    const deadline = now() + timeoutMs;
    try {
      const limitMs = Math.min(freshMs, Math.ceil(timeoutMs / 2));
      return await read(key, { ...options, ...fromPrimary, timeoutMs: limitMs });
    } catch {
      // The second read reports the error, if it is affected too.
      timeoutMs = Math.max(1, Math.ceil(deadline - now()));
    }
  }
  // ⚑ weak-get-is-stale-input
  loader.recordStaleInput();
  return read(key, { ...options, timeoutMs });
}
