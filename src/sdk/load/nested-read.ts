// Plain reads (`get`, `lookup` and `getMany`) by a loader. A near cache or replica may not have an
// acknowledged invalidation yet, so they go to the primary if the loaded value may have tags,
// unless the call itself accepts an old value.

import type { RunParts } from "../call/run-parts.js";
import { type CallOptions, checkCallOptions, notAnInput, timeoutOf } from "../call-options.js";
import { copyKey, type Key, slotOfKey } from "../item-fields.js";
import type { Freshness } from "../near/near-reader.js";
import type { RunningLoader } from "./running-loads.js";

type Read<Options, Result> = {
  readonly key: Key;
  readonly options: Options;
  readonly read: (key: Key, options: Options) => Promise<Result>;
};

/** @param mayLag whether a near cache or replica would serve the read as it was requested */
export async function readForLoader<Options extends CallOptions & Freshness, Result>(
  loader: RunningLoader,
  { settings, reachability }: RunParts,
  { key: given, options, read }: Read<Options, Result>,
  mayLag: () => boolean,
): Promise<Result> {
  checkCallOptions(options);
  const { readMode, maxStalenessMs } = options;
  const acceptsLag = readMode === "any" || readMode === "bounded" || maxStalenessMs !== undefined;
  if (acceptsLag || notAnInput in options) return read(given, options);
  const freshMs = loader.beginRead();
  if (!mayLag()) return read(given, options);
  // Validates the key, which the caller may modify before the second read.
  slotOfKey(given);
  const key = copyKey(given);
  // ⚑ nested-get-reads-primary
  if (freshMs > 0 && !reachability.isDown) {
    const timeoutMs = Math.min(freshMs, timeoutOf(options) ?? settings.timeoutMs);
    const fromPrimary = () => read(key, { ...options, readMode: "linearizable", timeoutMs });
    try {
      return await loader.track({ names: [], needsFresh: true }, fromPrimary);
    } catch {
      // The second read reports the error, if it is affected too.
    }
  }
  // ⚑ weak-get-is-stale-input
  loader.recordStaleInput();
  return read(key, options);
}
