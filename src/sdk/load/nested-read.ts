// Handles the `get`, `lookup` and `getMany` calls that a loader of `getOrLoad` makes. A near cache
// or replica may not have an acknowledged invalidation yet, so the primary must confirm their
// values if the loaded value may have tags, unless the call itself accepts an old value.

import type { RunParts } from "../call/run-parts.js";
import { type CallOptions, checkCallOptions, notAnInput, timeoutOf } from "../call-options.js";
import { copyKey, type Key } from "../item-fields.js";
import type { Lookup } from "../lookup.js";
import type { Freshness } from "../near/near-reader.js";
import type { LoadCalls } from "./load-calls.js";
import { type InputVersion, type Provenance, unverified } from "./provenance.js";
import type { RunningLoader } from "./running-loads.js";

type Read<Options, Value> = {
  readonly key: Key;
  readonly options: Options;
  readonly calls: Pick<LoadCalls<Value>, "idOf" | "recordInput">;
  readonly lookup: (key: Key, options: Options) => Promise<Lookup<Value>>;
  /** Whether a near cache or replica would serve the read as it was requested. */
  readonly mayLag: () => boolean;
};

export async function readForLoader<Options extends CallOptions & Freshness, Value>(
  loader: RunningLoader,
  { settings, reachability }: RunParts,
  { key: given, options, calls, lookup, mayLag }: Read<Options, Value>,
): Promise<Lookup<Value>> {
  checkCallOptions(options);
  const { readMode, maxStalenessMs } = options;
  const acceptsLag = readMode === "any" || readMode === "bounded" || maxStalenessMs !== undefined;
  if (acceptsLag || notAnInput in options) return lookup(given, options);
  const key = copyKey(given);
  const freshMs = loader.beginRead();
  const use = (found: Lookup<Value>, validity: Provenance["validity"]): Lookup<Value> => {
    const status = found.status === "HIT" && found.isStale ? "STALE" : "HIT";
    calls.recordInput(loader, key, { status, validity, version: versionOf(found) });
    return found;
  };
  if (!mayLag()) return use(await lookup(key, options), "valid");
  // ⚑ nested-get-reads-primary
  if (freshMs > 0 && !reachability.isDown) {
    const name = calls.idOf(key);
    const known = loader.inputs.knows(name) ? await lookup(key, options) : undefined;
    if (known !== undefined && loader.inputs.isConfirmed(name, versionOf(known))) return known;
    const timeoutMs = Math.min(freshMs, timeoutOf(options) ?? settings.timeoutMs);
    const fromPrimary = () => lookup(key, { ...options, readMode: "linearizable", timeoutMs });
    try {
      return use(await loader.track({ names: [], needsFresh: true }, fromPrimary), "valid");
    } catch {
      // The next read reports the error, if it is affected too.
    }
  }
  try {
    // ⚑ weak-get-is-a-copy
    return use(await lookup(key, options), "copy");
  } catch (error) {
    // The loader may catch an error that an old value has caused.
    calls.recordInput(loader, key, unverified);
    throw error;
  }
}

function versionOf(found: Lookup<unknown>): InputVersion | undefined {
  return found.status === "MISS" ? "miss" : found.version || undefined;
}
