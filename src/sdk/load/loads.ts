// `getOrLoad`: cache-aside reads with cache stampede protection. Callers in one process share a
// request. Across processes, the key's primary grants a load lease to one caller, and the others
// wait there for its result.

import { assertValid } from "../../model/argument-check.js";
import type { Key } from "../item-fields.js";
import { nextTick } from "../next-tick.js";
import { queriesNamespace } from "../query-contract.js";
import { isMutable } from "../stored-form.js";
import { actionFor } from "./claim-action.js";
import { Claims } from "./claims.js";
import { abortable } from "./deadlines.js";
import type { Fallback } from "./fallback.js";
import { Flight } from "./flight.js";
import { LoadCalls, type LoadHost, type LoadQuery, loadQueryOf } from "./load-calls.js";
import { type Claim, nearClaim } from "./load-operations.js";
import {
  checkFunction,
  type Loader,
  type LoadOptions,
  type LoadSettings,
  loadSettings,
  refreshWaitMs,
} from "./load-options.js";
import {
  type ClaimedFlight,
  cachedIn,
  type LoadedValue,
  LoaderRuns,
  unavailableClaim,
} from "./loader-runs.js";
import type { Permit } from "./permit.js";
import {
  freshlyLoaded,
  outdated,
  type Provenance,
  provenanceOf,
  unverified,
} from "./provenance.js";
import { runLoader, toStoredForm } from "./run-loader.js";
import {
  checkNoDeadlock,
  currentLoader,
  depthWithin,
  type RunningLoader,
} from "./running-loads.js";
import { SharedByKey } from "./shared-by-key.js";
import { UncachedLoads } from "./uncached-loads.js";

/** A key whose first response has arrived. */
type ClaimedKey<Value> = {
  readonly query: LoadQuery<Value>;
  readonly claim: Claim<Value> | undefined;
  /** When the request was made, by `performance.now()`. */
  readonly startedAt: number;
};

/** The loads of one namespace client. */
export class Loads<Value> {
  readonly host: LoadHost<Value>;
  readonly #fallback: Fallback;
  readonly calls: LoadCalls<Value>;
  readonly claims: Claims<Value>;
  readonly uncached: UncachedLoads<Value>;
  readonly runs: LoaderRuns<Value>;
  readonly #flights = new SharedByKey<Flight<Value | undefined>>();
  /** Flights that began in this turn. */
  readonly #newFlights: Flight<Value | undefined>[] = [];

  constructor(host: LoadHost<Value>) {
    this.host = host;
    this.#fallback = host.parts.fallback;
    this.calls = new LoadCalls(host);
    this.uncached = new UncachedLoads(host);
    this.claims = new Claims(host, this.calls);
    this.runs = new LoaderRuns(host, this.calls, this.uncached);
  }

  /** See {@link NamespaceClient.getOrLoad}. Creates few promises, to keep hits fast. */
  getOrLoad(
    given: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value>,
  ): Promise<Value | undefined> {
    try {
      assertValid(this.host.nameProblem);
      const settings = loadSettings(options);
      checkFunction("loader", loader);
      const { signal, onStatus } = options;
      const query = this.queryOf(given, settings);
      signal?.throwIfAborted();
      const response = abortable(this.getOne(query, loader, signal), signal);
      return onStatus === undefined ? response : withStatus(response, query, onStatus);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  queryOf(key: Key, settings: LoadSettings<Value>): LoadQuery<Value> {
    const outer = currentLoader();
    if (outer === undefined) return loadQueryOf(key, settings);
    const nested = this.nestedSettings(outer, settings);
    return loadQueryOf(key, outer.isAwaitedBy(this.calls.idOf(key)) ? settings : nested, outer);
  }

  getOne(
    query: LoadQuery<Value>,
    loader: Loader<Value>,
    signal: AbortSignal | undefined,
  ): Promise<Value | undefined> {
    const { key, settings, outer } = query;
    if (outer === undefined) return this.#coalesce(query, loader, signal);
    const wait = { names: [this.calls.idOf(key)], needsFresh: settings.freshMs > 0 };
    return outer.track(wait, async () => {
      const local = await this.#usableLocalValue(query);
      if (local === undefined) return this.#coalesce(query, loader, signal);
      this.#deliver(query, provenanceOf(local));
      return local.value;
    });
  }

  /** A local value that makes a request unnecessary. */
  async #usableLocalValue(query: LoadQuery<Value>): Promise<Claim<Value> | undefined> {
    if (query.settings.freshMs > 0) return this.claims.confirmedLocalValue(query);
    const cached = this.host.cached(query.key);
    return cached && nearClaim(cached);
  }

  /** Tells a caller, and the loader that it runs in, where its result came from. */
  #deliver(query: LoadQuery<Value>, provenance: Provenance): void {
    query.status = provenance.status;
    if (query.outer !== undefined) this.calls.recordInput(query.outer, query.key, provenance);
  }

  /** Records that a loader reads the cache, and returns the settings for that read. */
  nestedSettings(outer: RunningLoader, settings: LoadSettings<Value>): LoadSettings<Value> {
    const freshMs = outer.beginRead(this.host.name === queriesNamespace);
    return freshMs === 0 || this.#fallback.isOpen ? settings : { ...settings, freshMs };
  }

  /** Joins another caller's flight or starts one. */
  #coalesce(
    request: LoadQuery<Value>,
    loader: Loader<Value>,
    signal: AbortSignal | undefined,
  ): Promise<Value | undefined> {
    const flight = this.#flights.find(request);
    // ⚑ nested-load-overtakes-a-queued-flight
    const isUsable = flight !== undefined && !(request.outer && this.#mayBeQueued(flight, request));
    if (!isUsable) return this.#startFlight(request, loader);
    return this.#join(flight, request, loader, signal);
  }

  /** Whether the flight may wait for a permit that is reserved for deeper loads. */
  #mayBeQueued({ depth, isLoading }: Flight<unknown>, { key, outer }: LoadQuery<Value>): boolean {
    if (depth >= depthWithin(outer) || isLoading) return false;
    // Without the cache, a second flight means a second query.
    return !this.calls.isBypassed(key) || !this.#fallback.permits.hasRoom(depth);
  }

  /** Joins a flight, and moves to the next one if the result is too old for this caller. */
  #join(
    flight: Flight<Value | undefined>,
    request: LoadQuery<Value>,
    loader: Loader<Value>,
    signal: AbortSignal | undefined,
  ): Promise<Value | undefined> {
    const { outer } = request;
    if (flight.isLoading && outer) checkNoDeadlock(this.calls.idOf(request.key), outer);
    const ticket = flight.join();
    const onResult = (value: Value | undefined) => {
      const isLateInput = outer !== undefined && flight.servesLateInputs;
      if (!flight.isValidFor(ticket) && !isLateInput && !signal?.aborted)
        return this.#coalesce(request, loader, signal);
      const late = isLateInput ? outdated : unverified;
      // ⚑ staleness-reaches-joiners
      this.#deliver(request, flight.isValidFor(ticket) ? flight.provenance : late);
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
    flight.depth = depthWithin(query.outer);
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
    flight.result = this.claims.requestFirst(query, onClaim, failed);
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
    if (isFresh && request.settings.freshMs > 0) this.calls.clearFailure(request.key);
    if (flight.callers > 1 && isMutable(value)) {
      const form = toStoredForm(this.host.codec, value);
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

  /** Continues after a first response that was not a plain hit. */
  async #resume(
    { query, claim: first, startedAt }: ClaimedKey<Value>,
    loader: Loader<Value>,
    flight: Flight<Value | undefined>,
  ): Promise<Value | undefined> {
    const { settings } = query;
    const claim = await this.claims.settle(query, first, startedAt);
    // ⚑ fallback-is-stale-input
    flight.provenance = claim === undefined ? unverified : freshlyLoaded;
    if (claim === undefined) return this.#loadWithoutCache(query, loader, flight);
    if (actionFor(claim, settings.freshMs) !== "wait")
      return this.#useClaim(query, loader, { claim, flight }, settings.freshMs);
    const until = performance.now() + settings.freshMs;
    const next = (await this.claims.awaitRefresh(query)) ?? claim;
    return this.#useClaim(query, loader, { claim: next, flight }, until - performance.now());
  }

  async #loadWithoutCache(
    query: LoadQuery<Value>,
    loader: Loader<Value>,
    flight: Flight<Value | undefined>,
  ): Promise<Value | undefined> {
    const { key, settings } = query;
    const reused = this.uncached.find(key, settings);
    if (reused !== undefined) {
      flight.provenance = outdated;
      flight.markValidFor(flight.callers);
      return reused.value;
    }
    const delayMs = this.uncached.reserveDelayMs(settings.hardMs);
    if (delayMs > 0 && (await this.uncached.awaitTurn(key, delayMs))) {
      const claim = await this.claims.requestFirst(query, (response) => response, rethrow);
      return this.#resume({ query, claim, startedAt: performance.now() }, loader, flight);
    }
    const load = async (permit: Permit): Promise<Value | undefined> => {
      // Other clients may still reach the cache and invalidate, so later callers need a new load.
      flight.markValidFor(flight.callers);
      flight.isLoading = true;
      const running = this.runs.newLoader([{ key, claim: unavailableClaim }], settings, permit);
      const parts = { codec: this.host.codec, settings, running };
      const end = this.uncached.begin(key, settings);
      const loaded = await running
        .run(() => runLoader(loader, parts))
        .catch((error: unknown) => {
          end();
          throw error;
        });
      if (running.inputs.hasStaleValue) flight.provenance = outdated;
      flight.servesLateInputs = end(loaded) && this.calls.isBypassed(key);
      return loaded.value?.asCacheHit();
    };
    return this.#fallback.permits.run(load, {
      timeoutMs: settings.hardMs,
      depth: flight.depth,
    });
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
    const { status, value } = claim;
    const action = actionFor(claim, 0);
    const use = (result: LoadedValue<Value>): Value | undefined => {
      flight.provenance = result.provenance;
      return result.value;
    };
    if (action === "load") return this.runs.loadAndFill(key, loader, settings, claimed).then(use);
    flight.provenance = provenanceOf(claim);
    if (action === "claim-refresh")
      return this.runs.freshOrStale(value, this.#refresh(query, loader), 0);
    if (action !== "refresh") return value;
    const fresh = this.runs.loadAndFill(key, loader, settings, claimed);
    // ⚑ nested-load-awaits-refresh
    const waitMs = refreshWaitMs(settings, freshMs);
    return this.runs
      .freshOrStale(cachedIn(claim), fresh, status === "STALE" ? waitMs : 0)
      .then(use);
  }

  /** Refreshes a value that a replica has served stale, unless another caller does. */
  async #refresh(request: LoadQuery<Value>, loader: Loader<Value>): Promise<Value | undefined> {
    const claim = await this.claims.claimRefresh(request);
    if (claim === undefined) return undefined;
    const flight = new Flight<Value | undefined>();
    return (await this.runs.loadAndFill(request.key, loader, request.settings, { claim, flight }))
      .value;
  }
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

function rethrow(error: unknown): never {
  throw error;
}
