// `getOrLoadMany`: claims all keys at once, and loads the missing ones in one call of the loader.
// A key that another caller is loading continues as a single load.

import { assertValid } from "../../model/argument-check.js";
import { checkedArray, copyKey, type Key, slotOfKey } from "../item-fields.js";
import { actionFor } from "./claim-action.js";
import { abortable } from "./deadlines.js";
import { loadInKeyOrder } from "./key-order.js";
import { type LoadQuery, loadQueryOf } from "./load-calls.js";
import { type Claim, nearClaim } from "./load-operations.js";
import {
  checkFunction,
  type Loader,
  type LoadOptions,
  type LoadSettings,
  type LoadStatus,
  loadSettings,
  type ManyLoader,
  refreshWaitMs,
} from "./load-options.js";
import { cachedIn, type KeyToLoad, type LoadedValue, unavailableClaim } from "./loader-runs.js";
import type { Loads } from "./loads.js";
import type { Permit } from "./permit.js";
import { outdated, unverified } from "./provenance.js";
import { toStoredForm } from "./run-loader.js";
import { currentLoader, depthWithin } from "./running-loads.js";
import { mapKeyOf } from "./shared-by-key.js";

type KeyResult<Value> = { readonly value: Value | undefined; readonly status: LoadStatus };

export class BatchLoads<Value> {
  readonly #loads: Loads<Value>;

  constructor(loads: Loads<Value>) {
    this.#loads = loads;
  }

  /** See {@link NamespaceClient.getOrLoadMany}. */
  async getOrLoadMany<Name extends Key>(
    keys: readonly Name[],
    loader: ManyLoader<Name, Value>,
    options: LoadOptions<Value>,
  ): Promise<(Value | undefined)[]> {
    assertValid(this.#loads.host.nameProblem);
    const settings = loadSettings(options);
    checkFunction("loader", loader);
    checkedArray("keys", keys);
    // An invalid key fails the whole call before any key is claimed.
    for (const key of keys) slotOfKey(key);
    options.signal?.throwIfAborted();
    const { given, positions } = distinctKeys(keys);
    // The caller may reuse its buffers. Its loader gets them if they still hold the keys.
    const distinct = given.map((key) => copyKey(key) as Name);
    let byCopy: ReadonlyMap<Name, Name | undefined> | undefined;
    const withOriginals: ManyLoader<Name, Value> = (subset, context) => {
      byCopy ??= new Map(distinct.map((copy, at) => [copy, given[at]]));
      const originals = subset.map((key) => originalIfUnchanged(byCopy?.get(key), key));
      return loadInKeyOrder(originals, loader, context);
    };
    const outer = distinct.length > 0 ? currentLoader() : undefined;
    const effective = outer ? this.#loads.nestedSettings(outer, settings) : settings;
    const load = () => this.#getOrLoadDistinct(distinct, withOriginals, options, effective);
    const needsFresh = effective.freshMs > 0;
    const loading =
      outer?.track({ names: this.#loads.runs.loadIdsOf(distinct), needsFresh }, load) ?? load();
    const results = await abortable(loading, options.signal);
    if (options.onStatus !== undefined)
      for (const [at, { status }] of results.entries())
        options.onStatus(status, distinct[at] as Name);
    let returned = 0;
    return positions.map((at) => {
      const value = results[at]?.value;
      // A key may be in the list twice.
      if (at < returned) return toStoredForm(this.#loads.host.codec, value)?.copy();
      returned++;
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
      this.#loads.calls.recordInput(outer, keys[at] as Name, provenance);
    };
    const toLoad: KeyToLoad<Value>[] = [];
    const stale: Name[] = [];
    const waits: Promise<void>[] = [];
    const held = claims.some(({ token }) => token !== undefined);
    /** Keys deferred by the origin's load limit. They are loaded next, also in one loader call. */
    const deferred: number[] = [];
    for (const [at, key] of keys.entries()) {
      const claim = claims[at] ?? unavailableClaim;
      const action = actionFor(claim, settings.freshMs);
      const reused =
        claim === unavailableClaim ? this.#loads.uncached.find(key, settings) : undefined;
      if (reused !== undefined) use(at, { provenance: outdated, ...reused });
      else if (held && claim.originBusy) deferred.push(at);
      else if (action === "wait") {
        const singleLoader: Loader<Value> = async (context) => {
          return (await loader([key], context))[0];
        };
        const query = this.#loads.queryOf(key, { ...settings, freshMs: 0 });
        waits.push(
          this.#loads.getOne(query, singleLoader, options.signal).then((value) => {
            results[at] = { value, status: query.status };
          }),
        );
      } else if (action === "load" || action === "refresh") toLoad.push({ key, at, claim });
      else use(at, cachedIn(claim));
      if (action === "claim-refresh") stale.push(key);
    }
    if (stale.length > 0)
      void this.#loads.runs.freshOrStale(0, this.#refreshMany(stale, loader, settings), 0);
    const isMissing = toLoad.some(({ claim }) => claim.status === "MISS");
    // The error of a refresh never reaches the outer loader.
    const caller = isMissing ? outer : undefined;
    const load = (permit?: Permit) =>
      this.#loads.runs.loadMany(toLoad, loader, settings, { outer: caller, permit });
    const uncached = toLoad.every(({ claim }) => claim === unavailableClaim) && toLoad[0];
    for (const { key, claim } of toLoad)
      if (claim === unavailableClaim) this.#loads.calls.recordInput(outer, key, unverified);
    const fresh = uncached
      ? this.#loads.uncached.run(uncached.key, load, settings, depthWithin(outer))
      : load();
    const isStale = toLoad.some(({ claim }) => claim.status === "STALE");
    const softMs = isStale ? refreshWaitMs(settings, settings.freshMs) : 0;
    // If one key has to be waited for anyway, the others get their new values too.
    const loading = isMissing ? fresh : this.#loads.runs.freshOrStale([], fresh, softMs);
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
    const outer = currentLoader();
    const pending = keys.map((key) => this.#cachedOrClaimed(loadQueryOf(key, settings, outer)));
    try {
      const claims = await Promise.all(pending);
      signal?.throwIfAborted();
      return claims.map((claim) => claim ?? unavailableClaim);
    } catch (error) {
      const responses = await Promise.allSettled(pending);
      for (const [at, one] of responses.entries()) {
        const claim = one.status === "fulfilled" ? one.value : undefined;
        this.#loads.calls.release(keys[at] as Key, claim ?? unavailableClaim);
      }
      throw responses.find((one) => one.status === "rejected")?.reason ?? error;
    }
  }

  /** Not an async function, whose promises would cost more than the request of a hit. */
  #cachedOrClaimed(query: LoadQuery<Value>): Promise<Claim<Value> | undefined> | Claim<Value> {
    const { host, claims } = this.#loads;
    if (query.settings.freshMs > 0)
      return claims.confirmedLocalValue(query).then((local) => local ?? claims.request(query));
    try {
      const cached = host.cached(query.key);
      return cached ? nearClaim(cached) : claims.request(query);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Refreshes values that a replica has served stale, unless other callers do. */
  async #refreshMany<Name extends Key>(
    keys: readonly Name[],
    loader: ManyLoader<Name, Value>,
    settings: LoadSettings<Value>,
  ): Promise<unknown> {
    const pending = keys.map(async (key, at) => {
      const claim = await this.#loads.claims.claimRefresh(loadQueryOf(key, settings));
      return claim === undefined ? [] : [{ key, at, claim }];
    });
    return this.#loads.runs.loadMany((await Promise.all(pending)).flat(), loader, settings);
  }
}

/** The keys in the order of their first appearance, and each one's position among those. */
function distinctKeys<Name extends Key>(keys: readonly Name[]) {
  const byName = new Map<string, number>();
  const given: Name[] = [];
  const positions = keys.map((key) => {
    const name = mapKeyOf(key);
    const at = byName.get(name) ?? given.length;
    if (at === given.length) byName.set(name, at);
    given[at] = key;
    return at;
  });
  return { given, positions };
}

/** Returns the caller's key object, or the copy if the caller has since modified its bytes. */
export function originalIfUnchanged<Name extends Key>(given: Name | undefined, copy: Name): Name {
  if (given === undefined || typeof given === "string" || typeof copy === "string") return copy;
  return Buffer.compare(given, copy) === 0 ? given : copy;
}
