// Runs the application's loader for the missing keys that this caller has the right to load, and
// stores the results in the cache.

import { setTimeout as delay } from "node:timers/promises";
import { inspect } from "node:util";
import type { Key } from "../item-fields.js";
import type { Router } from "../map/router.js";
import { withTimeout } from "./deadlines.js";
import { isDeclined } from "./declined-load.js";
import type { Flight } from "./flight.js";
import { leasePermit } from "./lease-permit.js";
import { type ClaimedLoad, renewDuring, renewedLimitMs } from "./lease-renewal.js";
import type { FillOutcome, LoadCalls, LoadHost } from "./load-calls.js";
import type { Claim } from "./load-operations.js";
import type { Loader, LoadSettings, ManyLoader } from "./load-options.js";
import type { Permit } from "./permit.js";
import { type Provenance, provenanceOf } from "./provenance.js";
import { type LoaderResult, loaderResultOf, runLoader } from "./run-loader.js";
import { currentLoader, RunningLoader } from "./running-loads.js";
import type { UncachedLoads } from "./uncached-loads.js";

/** A key that this caller has to load. */
export type KeyToLoad<Value> = {
  readonly key: Key;
  readonly at: number;
  readonly claim: Claim<Value>;
};

export type LoadedValue<Value> = {
  readonly value: Value | undefined;
  readonly provenance: Provenance;
};

export type ClaimedFlight<Value> = {
  readonly claim: Claim<Value>;
  readonly flight: Flight<Value | undefined>;
};

/** The claim for a key while the cache is unavailable. */
export const unavailableClaim: Claim<never> = {
  status: "MISS",
  value: undefined,
  token: undefined,
  loadStamp: 0,
};

/**
 * For each client, the namespaces in which a loader has called `setTags` only after it read the
 * cache. Options do not reveal such tags, so all later loads there are assumed to have some.
 */
const lateTagNamespaces = new WeakMap<Router, Set<string>>();

/** For each client, the namespaces whose failed refreshes have caused a warning. */
const warnedNamespaces = new WeakMap<Router, Set<string>>();

export class LoaderRuns<Value> {
  readonly #host: LoadHost<Value>;
  readonly #calls: LoadCalls<Value>;
  readonly #uncached: UncachedLoads<Value>;

  constructor(host: LoadHost<Value>, calls: LoadCalls<Value>, uncached: UncachedLoads<Value>) {
    this.#host = host;
    this.#calls = calls;
    this.#uncached = uncached;
  }

  async loadAndFill(
    key: Key,
    loader: Loader<Value>,
    settings: LoadSettings<Value>,
    { claim, flight }: ClaimedFlight<Value>,
  ): Promise<LoadedValue<Value>> {
    let loaded: LoaderResult<Value>;
    // Callers that joined while a stale value was in flight may know of a later change.
    if (claim.status === "MISS") {
      flight.markValidFor(flight.callers);
      flight.isLoading = true;
    }
    const hardMs = Math.min(settings.hardMs, claim.leaseMs ?? settings.hardMs);
    const limited = { ...settings, hardMs };
    const loads = [{ key, claim }];
    const running = this.newLoader(loads, limited);
    try {
      const parts = { codec: this.#host.codec, running, stale: claim.value };
      loaded = await this.#run(running, loads, limited, (limitMs) =>
        runLoader(loader, { settings: { ...settings, hardMs: limitMs }, ...parts }),
      );
    } catch (error) {
      if (isDeclined(error)) this.#calls.release(key, claim);
      else this.#calls.onLoadFailed(key, claim);
      if (claim.status === "MISS") flight.provenance = running.inputs.provenance(false);
      throw error;
    }
    if (running.hasLateTags) {
      const { parts, name } = this.#host;
      const names = lateTagNamespaces.get(parts.router) ?? new Set();
      lateTagNamespaces.set(parts.router, names.add(name));
    }
    const { callers } = flight;
    const result = { inputs: running.inputs, ...loaded };
    const outcome = await this.#calls.fill(key, claim, result, settings);
    // The value was stored, so no newer change came in between. It is valid for all callers so far.
    if (outcome === "stored") flight.markValidFor(callers);
    return loadedValueOf(loaded, claim, running, outcome);
  }

  /**
   * Loads keys in one call and fills each. Returns the values in the same order.
   * @param loader is trusted to return one result for each key
   */
  async loadMany<Name extends Key>(
    toLoad: readonly KeyToLoad<Value>[],
    loader: ManyLoader<Name, Value>,
    settings: LoadSettings<Value>,
    {
      outer,
      permit,
    }: { readonly outer?: RunningLoader | undefined; readonly permit?: Permit | undefined } = {},
  ): Promise<readonly LoadedValue<Value>[]> {
    if (toLoad.length === 0) return [];
    let loaded: LoaderResult<Value>[];
    const keys = toLoad.map(({ key }) => key as Name);
    const running = this.newLoader(toLoad, settings, permit);
    const ends = toLoad.map(({ key, claim }) =>
      claim === unavailableClaim ? this.#uncached.begin(key, settings) : undefined,
    );
    try {
      const values = await this.#run(running, toLoad, settings, (limitMs) =>
        withTimeout(limitMs, (signal) => loader(keys, { signal })),
      );
      loaded = Array.from(values, (value) => loaderResultOf(value, this.#host.codec, settings));
    } catch (error) {
      for (const end of ends) end?.();
      for (const { key, claim } of toLoad) {
        this.#calls.onLoadFailed(key, claim);
        this.#calls.recordInput(outer, key, running.inputs.provenance(false));
      }
      throw error;
    }
    const filled = loaded.map(async (one, index) => {
      const { key, claim } = toLoad[index] as KeyToLoad<Value>;
      const result = { inputs: running.inputs, ...one };
      ends[index]?.(one);
      if (claim === unavailableClaim) return loadedValueOf(one, claim, running, "skipped");
      const outcome = await this.#calls.fill(key, claim, result, settings);
      return loadedValueOf(one, claim, running, outcome);
    });
    return Promise.all(filled);
  }

  /** Runs a loader with its time limit. A refresh keeps its leases meanwhile. */
  #run<Result>(
    running: RunningLoader,
    loads: readonly ClaimedLoad[],
    settings: LoadSettings<Value>,
    load: (limitMs: number) => Promise<Result>,
  ): Promise<Result> {
    const limitMs = renewedLimitMs(loads, settings);
    const loading = running.run(() => load(limitMs ?? settings.hardMs));
    if (limitMs !== undefined) renewDuring(loading, this.#host, loads, settings.hardMs);
    return loading;
  }

  /** @param localPermit set if the loader runs without the cache */
  newLoader(
    loads: readonly ClaimedLoad[],
    settings: LoadSettings<Value>,
    localPermit?: Permit,
  ): RunningLoader {
    const { hardMs, hasTags, freshMs } = settings;
    const { name, parts } = this.#host;
    const isInput = freshMs > 0 || currentLoader()?.verifiesInputs;
    const isTagged = hasTags || isInput || lateTagNamespaces.get(parts.router)?.has(name);
    return new RunningLoader(this.loadIdsOf(loads.map(({ key }) => key)), {
      hardMs,
      limitMs: renewedLimitMs(loads, settings),
      // Without the cache, nothing is stored.
      mayHaveTags: isTagged === true && loads.some(({ claim }) => claim !== unavailableClaim),
      isRefresh: loads.every(({ claim }) => claim.status !== "MISS"),
      permit: localPermit ?? this.#leasePermit(loads),
    });
  }

  #leasePermit(loads: readonly ClaimedLoad[]): Permit | undefined {
    if (!loads.some(({ claim }) => claim.isPausable)) return undefined;
    const leases = loads.flatMap(({ key, claim: { token, isPausable } }) =>
      isPausable && token !== undefined ? { key, token } : [],
    );
    return leasePermit(this.#host, leases);
  }

  loadIdsOf(keys: readonly Key[]): readonly string[] {
    return keys.map((key) => this.#calls.idOf(key));
  }

  /** The new value if it arrives within `softMs` and does not fail; otherwise the stale one. */
  async freshOrStale<Result>(
    stale: Result,
    fresh: Promise<Result>,
    softMs: number,
  ): Promise<Result> {
    const settled = fresh.catch((error: unknown) => {
      this.#reportFailedRefresh(error);
      return stale;
    });
    if (softMs === 0) return stale;
    const controller = new AbortController();
    const waiting = { signal: controller.signal, ref: false };
    const timeout = delay(softMs, stale, waiting).catch(() => stale);
    const value = await Promise.race([settled, timeout]);
    controller.abort();
    return value;
  }

  /** No caller gets this error, and the old value is served for its whole grace period. */
  #reportFailedRefresh(error: unknown): void {
    const { parts, name: namespace } = this.#host;
    const isHeard = parts.events.emit("loadTrouble", { namespace, what: "served-stale", error });
    const warned = warnedNamespaces.get(parts.router) ?? new Set();
    if (isHeard || isDeclined(error) || warned.has(namespace)) return;
    warnedNamespaces.set(parts.router, warned.add(namespace));
    const what = `getOrLoad cannot refresh a value in namespace ${namespace}`;
    const reason = error instanceof Error ? error.message : inspect(error);
    const hint = "listen to loadTrouble for further failures";
    process.emitWarning(`${what}, so the old one is served: ${reason}; ${hint}`);
  }
}

export function cachedIn<Value>(claim: Claim<Value>): LoadedValue<Value> {
  return { value: claim.value, provenance: provenanceOf(claim) };
}

function loadedValueOf<Value>(
  { value, tags }: LoaderResult<Value>,
  claim: Claim<Value>,
  { inputs }: RunningLoader,
  outcome: FillOutcome,
): LoadedValue<Value> {
  // Without the cache, no input can be confirmed, which does not make the value stale.
  const provenance = inputs.provenance(tags.length > 0 && claim !== unavailableClaim);
  // What may be outdated must stay out of other caches too.
  const status = outcome === "suspect" ? "STALE" : provenance.status;
  return { value: value?.asCacheHit(), provenance: { ...provenance, status } };
}
