// `getOrLoad` and `getOrLoadMany`: cache-aside reads with cache stampede protection. Callers in one
// process share a request. Across processes, the key's primary grants a load lease to one caller,
// and the others wait there for its result.

import { setTimeout as delay } from "node:timers/promises";
import { assertValid } from "../../model/argument-check.js";
import { CacheError } from "../../model/cache-error.js";
import { whenAborted } from "../call-options.js";
import { checkedArray, copyKey, type Key, slotOfKey } from "../item-fields.js";
import type { Router } from "../map/router.js";
import { nextTick } from "../next-tick.js";
import { queriesNamespace } from "../query-board.js";
import { isMutable } from "../stored-form.js";
import { Claims } from "./claims.js";
import { isDeclined } from "./declined-load.js";
import type { Fallback } from "./fallback.js";
import { Flight } from "./flight.js";
import {
  type FillOutcome,
  LoadCalls,
  type LoadHost,
  type LoadQuery,
  loadQueryOf,
} from "./load-calls.js";
import { type Claim, nearClaim } from "./load-operations.js";
import {
  checkFunction,
  type Loader,
  type LoadOptions,
  type LoadSettings,
  type LoadStatus,
  loadSettings,
  type ManyLoader,
} from "./load-options.js";
import {
  freshlyLoaded,
  outdated,
  type Provenance,
  provenanceOf,
  unverified,
} from "./provenance.js";
import { type LoaderResult, loaderResultOf, runLoader, toStoredForm } from "./run-loader.js";
import { checkNoDeadlock, currentLoader, RunningLoader } from "./running-loads.js";
import { mapKeyOf, SharedByKey } from "./shared-by-key.js";
import { UncachedLoads } from "./uncached-loads.js";
import { withTimeout } from "./within.js";

/** A key that this caller has to load. */
type KeyToLoad<Value> = { readonly key: Key; readonly at: number; readonly claim: Claim<Value> };

type KeyResult<Value> = { readonly value: Value | undefined; readonly status: LoadStatus };
type LoadedValue<Value> = { readonly value: Value | undefined; readonly provenance: Provenance };

/** A key whose first response has arrived. */
type ClaimedKey<Value> = {
  readonly query: LoadQuery<Value>;
  readonly claim: Claim<Value> | undefined;
  /** When the request was made, by `performance.now()`. */
  readonly startedAt: number;
};

type ClaimedFlight<Value> = {
  readonly claim: Claim<Value>;
  readonly flight: Flight<Value | undefined>;
};

/** The claim for a key while the cache is unavailable. */
const unavailableClaim: Claim<never> = {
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

/** The loads of one namespace client. */
export class Loads<Value> {
  readonly #host: LoadHost<Value>;
  readonly #fallback: Fallback;
  readonly #calls: LoadCalls<Value>;
  readonly #claims: Claims<Value>;
  readonly #uncached: UncachedLoads<Value>;
  readonly #flights = new SharedByKey<Flight<Value | undefined>>();
  /** Flights that began in this turn. */
  readonly #newFlights: Flight<Value | undefined>[] = [];

  constructor(host: LoadHost<Value>) {
    this.#host = host;
    this.#fallback = host.parts.fallback;
    this.#calls = new LoadCalls(host);
    this.#uncached = new UncachedLoads(host);
    this.#claims = new Claims(host, this.#calls);
  }

  /** The requests that a loader's plain reads need. */
  get calls(): LoadCalls<Value> {
    return this.#calls;
  }

  /** See {@link NamespaceClient.getOrLoad}. Creates few promises, to keep hits fast. */
  getOrLoad(
    given: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value>,
  ): Promise<Value | undefined> {
    try {
      assertValid(this.#host.nameProblem);
      const settings = loadSettings(options);
      checkFunction("loader", loader);
      const { signal, onStatus } = options;
      const query = this.#queryOf(given, settings);
      signal?.throwIfAborted();
      const response = abortable(this.#getOne(query, loader, signal), signal);
      return onStatus === undefined ? response : withStatus(response, query, onStatus);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #queryOf(key: Key, settings: LoadSettings<Value>): LoadQuery<Value> {
    const outer = currentLoader();
    if (outer === undefined) return loadQueryOf(key, settings);
    const nested = this.#nestedSettings(outer, settings);
    return loadQueryOf(key, outer.isAwaitedBy(this.#calls.idOf(key)) ? settings : nested, outer);
  }

  #getOne(
    query: LoadQuery<Value>,
    loader: Loader<Value>,
    signal: AbortSignal | undefined,
  ): Promise<Value | undefined> {
    const { key, settings, outer } = query;
    if (outer === undefined) return this.#coalesce(query, loader, signal);
    const wait = { names: [this.#calls.idOf(key)], needsFresh: settings.freshMs > 0 };
    return outer.track(wait, async () => {
      const copy = await this.#usableCopy(query);
      if (copy === undefined) return this.#coalesce(query, loader, signal);
      this.#deliver(query, provenanceOf(copy));
      return copy.value;
    });
  }

  /** A local copy that makes a request unnecessary. */
  async #usableCopy(query: LoadQuery<Value>): Promise<Claim<Value> | undefined> {
    if (query.settings.freshMs > 0) return this.#claims.confirmedCopy(query);
    const cached = this.#host.cached(query.key);
    return cached && nearClaim(cached);
  }

  /** Tells a caller, and the loader that it runs in, where its result came from. */
  #deliver(query: LoadQuery<Value>, provenance: Provenance): void {
    query.status = provenance.status;
    if (query.outer !== undefined) this.#calls.recordInput(query.outer, query.key, provenance);
  }

  /** Records that a loader reads the cache, and returns the settings for that read. */
  #nestedSettings(outer: RunningLoader, settings: LoadSettings<Value>): LoadSettings<Value> {
    const freshMs = outer.beginRead(this.#host.name === queriesNamespace);
    return freshMs === 0 || this.#fallback.isOpen ? settings : { ...settings, freshMs };
  }

  /** Joins another caller's flight or starts one. */
  #coalesce(
    request: LoadQuery<Value>,
    loader: Loader<Value>,
    signal: AbortSignal | undefined,
  ): Promise<Value | undefined> {
    const flight = this.#flights.find(request);
    if (flight === undefined) return this.#startFlight(request, loader);
    return this.#join(flight, request, loader, signal);
  }

  /** Joins a flight, and moves to the next one if the result is too old for this caller. */
  #join(
    flight: Flight<Value | undefined>,
    request: LoadQuery<Value>,
    loader: Loader<Value>,
    signal: AbortSignal | undefined,
  ): Promise<Value | undefined> {
    const { outer } = request;
    if (flight.isLoading && outer) checkNoDeadlock(this.#calls.idOf(request.key), outer);
    const ticket = flight.join();
    const onResult = (value: Value | undefined) => {
      if (!flight.isValidFor(ticket) && !signal?.aborted)
        return this.#coalesce(request, loader, signal);
      // ⚑ staleness-reaches-joiners
      this.#deliver(request, flight.isValidFor(ticket) ? flight.provenance : unverified);
      return flight.copy ? flight.copy() : value;
    };
    if (outer === undefined) return flight.result.then(onResult);
    return flight.result.then(onResult, (error: unknown) => {
      this.#deliver(request, flight.isValidFor(ticket) ? flight.provenance : unverified);
      throw error;
    });
  }

  #startFlight(query: LoadQuery<Value>, loader: Loader<Value>): Promise<Value | undefined> {
    const flight = new Flight<Value | undefined>();
    const failed = (error: unknown): never => {
      this.#flights.delete(query, flight);
      // The outer loader may catch an error that a stale value has caused.
      this.#deliver(query, flight.provenance);
      throw error;
    };
    const onClaim = (claim: Claim<Value> | undefined) => {
      if (claim?.status === "HIT" && claim.token === undefined) {
        flight.provenance = provenanceOf(claim);
        return this.#endFlight(query, flight, claim.value);
      }
      const startedAt = flight.sentAt ?? performance.now();
      const inFlight = this.#resume({ query, claim, startedAt }, loader, flight);
      return inFlight.then((value) => this.#endFlight(query, flight, value), failed);
    };
    flight.result = this.#claims.requestFirst(query, onClaim, failed);
    flight.join();
    this.#flights.add(query, flight);
    // The request is sent at the end of this turn. Callers until then share the response.
    if (this.#newFlights.push(flight) === 1) nextTick(this.#markFlightsSent);
    return flight.result;
  }

  /** Ends a flight before any of its callers receives the value. */
  #endFlight(
    request: LoadQuery<Value>,
    flight: Flight<Value | undefined>,
    value: Value | undefined,
  ): Value | undefined {
    this.#flights.delete(request, flight);
    const { provenance } = flight;
    this.#deliver(request, provenance);
    const isFresh = provenance.validity === "valid" && provenance.status !== "STALE";
    if (isFresh && request.settings.freshMs > 0) this.#calls.clearFailure(request.key);
    if (flight.callers > 1 && isMutable(value)) {
      const form = toStoredForm(this.#host.codec, value);
      flight.copy = () => form?.copy();
    }
    return value;
  }

  readonly #markFlightsSent = (): void => {
    const now = performance.now();
    for (const flight of this.#newFlights) {
      flight.markValidFor(flight.callers);
      flight.sentAt = now;
    }
    this.#newFlights.length = 0;
  };

  /** See {@link NamespaceClient.getOrLoadMany}. */
  async getOrLoadMany<Name extends Key>(
    keys: readonly Name[],
    loader: ManyLoader<Name, Value>,
    options: LoadOptions<Value>,
  ): Promise<(Value | undefined)[]> {
    assertValid(this.#host.nameProblem);
    const settings = loadSettings(options);
    checkFunction("loader", loader);
    checkedArray("keys", keys);
    // An invalid key fails the whole call before any key is claimed.
    for (const key of keys) slotOfKey(key);
    options.signal?.throwIfAborted();
    const names = keys.map(mapKeyOf);
    const keysByName = new Map(keys.map((key, at) => [names[at], key]));
    // The caller may reuse its buffers. Its loader gets them if they still hold the keys.
    const given = new Map([...keysByName.values()].map((key) => [copyKey(key) as Name, key]));
    const distinct = [...given.keys()];
    const withOriginals: ManyLoader<Name, Value> = (subset, context) => {
      return loader(
        subset.map((key) => originalIfUnchanged(given.get(key), key)),
        context,
      );
    };
    const outer = distinct.length > 0 ? currentLoader() : undefined;
    const effective = outer ? this.#nestedSettings(outer, settings) : settings;
    const load = () => this.#getOrLoadDistinct(distinct, withOriginals, options, effective);
    const needsFresh = effective.freshMs > 0;
    const loading = outer?.track({ names: this.#loadIdsOf(distinct), needsFresh }, load) ?? load();
    const results = await abortable(loading, options.signal);
    const values = new Map([...keysByName.keys()].map((name, at) => [name, results[at]?.value]));
    for (const [at, { status }] of results.entries())
      options.onStatus?.(status, distinct[at] as Name);
    const returned = new Set<string>();
    return names.map((name) => {
      const value = values.get(name);
      // A key may be in the list twice.
      if (returned.has(name)) return toStoredForm(this.#host.codec, value)?.copy();
      returned.add(name);
      return value;
    });
  }

  /** Loads distinct keys. Returns the results in the same order. */
  async #getOrLoadDistinct<Name extends Key>(
    keys: readonly Name[],
    loader: ManyLoader<Name, Value>,
    options: LoadOptions<Value>,
    settings: LoadSettings<Value>,
  ): Promise<readonly KeyResult<Value>[]> {
    const outer = currentLoader();
    const claims = await this.#claimAll(keys, settings, options.signal);
    const results = new Array<KeyResult<Value>>(keys.length);
    const use = (at: number, { value, provenance }: LoadedValue<Value>): void => {
      results[at] = { value, status: provenance.status };
      this.#calls.recordInput(outer, keys[at] as Name, provenance);
    };
    const toLoad: KeyToLoad<Value>[] = [];
    const waits: Promise<void>[] = [];
    const held = claims.some(({ token }) => token !== undefined);
    /** Keys deferred by the origin's load limit. They are loaded next, also in one loader call. */
    const deferred: number[] = [];
    for (const [at, key] of keys.entries()) {
      const claim = claims[at] ?? unavailableClaim;
      const awaitsRefresh = shouldAwaitRefresh(claim, settings);
      const reused = claim === unavailableClaim ? this.#uncached.find(key, settings) : undefined;
      if (reused !== undefined) use(at, { provenance: outdated, ...reused });
      else if (held && claim.originBusy) deferred.push(at);
      else if (claim.status === "LOADING" || awaitsRefresh) {
        const singleLoader: Loader<Value> = async (context) => {
          return checkLoaderResults([key], await loader([key], context))[0];
        };
        const query = this.#queryOf(key, { ...settings, freshMs: 0 });
        waits.push(
          this.#getOne(query, singleLoader, options.signal).then((value) => {
            results[at] = { value, status: query.status };
          }),
        );
      } else if (claim.status === "MISS" || claim.token !== undefined)
        toLoad.push({ key, at, claim });
      else use(at, cachedIn(claim));
    }
    const stale = keys.filter((_, at) => claims[at]?.needsLease);
    if (stale.length > 0) void this.#freshOrStale(0, this.#refreshMany(stale, loader, settings), 0);
    const isMissing = toLoad.some(({ claim }) => claim.status === "MISS");
    // The error of a refresh never reaches the outer loader.
    const load = () => this.#loadMany(toLoad, loader, settings, isMissing ? outer : undefined);
    const uncached = toLoad.every(({ claim }) => claim === unavailableClaim) && toLoad[0];
    for (const { key, claim } of toLoad)
      if (claim === unavailableClaim) this.#calls.recordInput(outer, key, unverified);
    const fresh = uncached ? this.#uncached.run(uncached.key, load, settings) : load();
    const isStale = toLoad.some(({ claim }) => claim.status === "STALE");
    const softMs = isStale ? Math.max(settings.softMs, settings.freshMs) : 0;
    // If one key has to be waited for anyway, the others get their new values too.
    const loading = isMissing ? fresh : this.#freshOrStale([], fresh, softMs);
    const [loaded] = await Promise.all([loading, ...waits]);
    for (const [index, { at, claim }] of toLoad.entries())
      use(at, loaded[index] ?? cachedIn(claim));
    if (deferred.length === 0) return results;
    const rest = deferred.map((at) => keys[at] as Name);
    const next = await this.#getOrLoadDistinct(rest, loader, options, settings);
    for (const [index, at] of deferred.entries()) results[at] = next[index] as KeyResult<Value>;
    return results;
  }

  /**
   * The claim of each key. If one fails, or the caller aborts, all leases are released, since other
   * callers would otherwise keep waiting.
   */
  async #claimAll(
    keys: readonly Key[],
    settings: LoadSettings<Value>,
    signal: AbortSignal | undefined,
  ): Promise<readonly Claim<Value>[]> {
    // No claim waits yet: two callers could each wait for a key that the other must load.
    const responses = await Promise.allSettled(
      keys.map((key) => this.#cachedOrClaimed(key, settings)),
    );
    const claims = responses.map((one) =>
      one.status === "fulfilled" ? one.value : unavailableClaim,
    );
    const failure = responses.find((one) => one.status === "rejected");
    if (failure === undefined && !signal?.aborted) return claims;
    for (const [at, key] of keys.entries())
      this.#calls.release(key, claims[at] ?? unavailableClaim);
    throw failure === undefined ? signal?.reason : failure.reason;
  }

  async #cachedOrClaimed(key: Key, settings: LoadSettings<Value>): Promise<Claim<Value>> {
    const query = loadQueryOf(key, settings, currentLoader());
    return (
      (await this.#usableCopy(query)) ?? (await this.#claims.request(query)) ?? unavailableClaim
    );
  }

  /** Continues after a first response that was not a plain hit. */
  async #resume(
    { query, claim: first, startedAt }: ClaimedKey<Value>,
    loader: Loader<Value>,
    flight: Flight<Value | undefined>,
  ): Promise<Value | undefined> {
    const { settings } = query;
    const claim = await this.#claims.settle(query, first, startedAt);
    // ⚑ fallback-is-stale-input
    flight.provenance = claim === undefined ? unverified : freshlyLoaded;
    if (claim === undefined) return this.#loadWithoutCache(query, loader, flight);
    if (!shouldAwaitRefresh(claim, settings))
      return this.#useClaim(query, loader, { claim, flight }, settings.freshMs);
    const until = performance.now() + settings.freshMs;
    const next = (await this.#claims.awaitRefresh(query)) ?? claim;
    return this.#useClaim(query, loader, { claim: next, flight }, until - performance.now());
  }

  async #loadWithoutCache(
    query: LoadQuery<Value>,
    loader: Loader<Value>,
    flight: Flight<Value | undefined>,
  ): Promise<Value | undefined> {
    const { key, settings } = query;
    const reused = this.#uncached.find(key, settings);
    if (reused !== undefined) {
      flight.provenance = outdated;
      flight.markValidFor(flight.callers);
      return reused.value;
    }
    const delayMs = this.#uncached.reserveDelayMs(settings.hardMs);
    if (delayMs > 0 && (await this.#uncached.awaitTurn(key, delayMs))) {
      const claim = await this.#claims.requestFirst(query, (response) => response, rethrow);
      return this.#resume({ query, claim, startedAt: performance.now() }, loader, flight);
    }
    const load = async (): Promise<Value | undefined> => {
      flight.markValidFor(flight.callers);
      flight.isLoading = true;
      const running = this.#newLoader([key], settings, [unavailableClaim]);
      const parts = { codec: this.#host.codec, settings, running };
      const end = this.#uncached.begin(key, settings);
      const loaded = await running
        .run(() => runLoader(loader, parts))
        .catch((error: unknown) => {
          end();
          throw error;
        });
      if (running.inputs.hasStaleValue) flight.provenance = outdated;
      // No invalidations arrive, so one load serves all callers until this client makes a change.
      if (end(loaded) && this.#calls.isBypassed(key)) flight.markValidFor(flight.callers);
      return loaded.value?.asCacheHit();
    };
    return this.#fallback.run(load, settings.hardMs);
  }

  /** @param freshMs how much longer a nested load may wait for the refresh of a stale value */
  #useClaim(
    query: LoadQuery<Value>,
    loader: Loader<Value>,
    claimed: ClaimedFlight<Value>,
    freshMs: number,
  ): Promise<Value | undefined> | Value | undefined {
    const { key, settings } = query;
    const { claim, flight } = claimed;
    const { status, value, token } = claim;
    const use = (result: LoadedValue<Value>): Value | undefined => {
      flight.provenance = result.provenance;
      return result.value;
    };
    if (status === "MISS") return this.#loadAndFill(key, loader, settings, claimed).then(use);
    flight.provenance = provenanceOf(claim);
    if (token === undefined) {
      return claim.needsLease ? this.#freshOrStale(value, this.#refresh(query, loader), 0) : value;
    }
    const fresh = this.#loadAndFill(key, loader, settings, claimed);
    // ⚑ nested-load-awaits-refresh
    const waitMs = Math.max(settings.softMs, freshMs);
    return this.#freshOrStale(cachedIn(claim), fresh, status === "STALE" ? waitMs : 0).then(use);
  }

  /** Refreshes a value that a replica has served stale, unless another caller does. */
  async #refresh(request: LoadQuery<Value>, loader: Loader<Value>): Promise<Value | undefined> {
    const claim = await this.#claims.claimRefresh(request);
    if (claim === undefined) return undefined;
    const flight = new Flight<Value | undefined>();
    return (await this.#loadAndFill(request.key, loader, request.settings, { claim, flight }))
      .value;
  }

  /** Like {@link #refresh}, with a single loader call for all keys. */
  async #refreshMany<Name extends Key>(
    keys: readonly Name[],
    loader: ManyLoader<Name, Value>,
    settings: LoadSettings<Value>,
  ): Promise<unknown> {
    const pending = keys.map(async (key, at) => {
      const claim = await this.#claims.claimRefresh(loadQueryOf(key, settings));
      return claim === undefined ? [] : [{ key, at, claim }];
    });
    return this.#loadMany((await Promise.all(pending)).flat(), loader, settings);
  }

  async #loadAndFill(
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
    const running = this.#newLoader([key], limited, [claim]);
    try {
      const parts = { codec: this.#host.codec, settings: limited, running, stale: claim.value };
      loaded = await running.run(() => runLoader(loader, parts));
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
    const result = { inputs: running.inputs.state, ...loaded };
    const outcome = await this.#calls.fill(key, claim, result, settings);
    // The value was stored, so no newer change came in between. It is valid for all callers so far.
    if (outcome === "stored") flight.markValidFor(callers);
    return loadedValueOf(loaded, claim, running, outcome);
  }

  /** Loads keys in one call and fills each. Returns the values in the same order. */
  async #loadMany<Name extends Key>(
    toLoad: readonly KeyToLoad<Value>[],
    loader: ManyLoader<Name, Value>,
    settings: LoadSettings<Value>,
    outer?: RunningLoader,
  ): Promise<readonly LoadedValue<Value>[]> {
    if (toLoad.length === 0) return [];
    let loaded: LoaderResult<Value>[];
    const keys = toLoad.map(({ key }) => key as Name);
    const claims = toLoad.map(({ claim }) => claim);
    const running = this.#newLoader(keys, settings, claims);
    const ends = toLoad.map(({ key, claim }) =>
      claim === unavailableClaim ? this.#uncached.begin(key, settings) : undefined,
    );
    try {
      const loaderResult = await running.run(() =>
        withTimeout(settings.hardMs, (signal) => loader(keys, { signal })),
      );
      const values = checkLoaderResults(keys, loaderResult);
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
      const result = { inputs: running.inputs.state, ...one };
      ends[index]?.(one);
      if (claim === unavailableClaim) return loadedValueOf(one, claim, running, "skipped");
      const outcome = await this.#calls.fill(key, claim, result, settings);
      return loadedValueOf(one, claim, running, outcome);
    });
    return Promise.all(filled);
  }

  #newLoader(
    keys: readonly Key[],
    { hardMs, hasTags, freshMs }: LoadSettings<Value>,
    claims: readonly Claim<Value>[],
  ): RunningLoader {
    const { name, parts } = this.#host;
    const isInput = freshMs > 0 || currentLoader()?.verifiesInputs;
    const isTagged = hasTags || isInput || lateTagNamespaces.get(parts.router)?.has(name);
    return new RunningLoader(this.#loadIdsOf(keys), {
      hardMs,
      // Without the cache, nothing is stored.
      mayHaveTags: isTagged === true && claims.some((claim) => claim !== unavailableClaim),
      isRefresh: claims.every(({ status }) => status !== "MISS"),
    });
  }

  #loadIdsOf(keys: readonly Key[]): readonly string[] {
    return keys.map((key) => this.#calls.idOf(key));
  }

  /** The new value if it arrives within `softMs` and does not fail; otherwise the stale one. */
  async #freshOrStale<Result>(
    stale: Result,
    fresh: Promise<Result>,
    softMs: number,
  ): Promise<Result> {
    const settled = fresh.catch((error: unknown) => {
      const { parts, name: namespace } = this.#host;
      parts.events.emit("loadTrouble", { namespace, what: "served-stale", error });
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
}

function cachedIn<Value>(claim: Claim<Value>): LoadedValue<Value> {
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

/** Reports the status that the query has when its result arrives. */
export async function withStatus<Result>(
  result: Promise<Result>,
  query: Pick<LoadQuery<unknown>, "key" | "status">,
  onStatus: NonNullable<LoadOptions<unknown>["onStatus"]>,
): Promise<Result> {
  const value = await result;
  onStatus(query.status, query.key);
  return value;
}

/** Whether a nested load has got a stale value from the primary, which another caller refreshes. */
function shouldAwaitRefresh(
  { status, token, mayLag }: Claim<unknown>,
  { freshMs }: { readonly freshMs: number },
): boolean {
  // ⚑ nested-load-awaits-others
  return freshMs > 0 && status === "STALE" && token === undefined && !mayLag;
}

function rethrow(error: unknown): never {
  throw error;
}

/** Returns the caller's key object, or the copy if the caller has since modified its bytes. */
export function originalIfUnchanged<Name extends Key>(given: Name | undefined, copy: Name): Name {
  if (given === undefined || typeof given === "string" || typeof copy === "string") return copy;
  return Buffer.compare(given, copy) === 0 ? given : copy;
}

/**
 * Checks the loader's results. If a missing row were simply left out, keys would get each other's
 * values.
 * @throws {CacheError} INVALID_ARGUMENT unless there is one value or undefined for each key
 */
function checkLoaderResults<Value>(
  keys: readonly Key[],
  values: readonly (Value | undefined)[],
): readonly (Value | undefined)[] {
  if (Array.isArray(values) && values.length === keys.length) return values;
  const given = Array.isArray(values) ? `${values.length} values` : typeof values;
  const text = `the loader must return one value or undefined for each of the ${keys.length} keys`;
  throw new CacheError("INVALID_ARGUMENT", `${text}, in key order; it returned ${given}`);
}

/** The promise, or a rejection with the signal's reason as soon as it is aborted. */
function abortable<Result>(promise: Promise<Result>, signal?: AbortSignal): Promise<Result> {
  return signal === undefined ? promise : untilAborted(promise, signal);
}

function untilAborted<Result>(promise: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) reject(signal.reason);
    const stopListening = whenAborted(signal, () => reject(signal.reason));
    promise.then(resolve, reject).finally(stopListening);
  });
}
