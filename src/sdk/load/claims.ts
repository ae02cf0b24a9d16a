// Acquires the exclusive right to load a missing key (its load lease) for `getOrLoad`. The caller
// gets the cached value or the lease, waits for another caller's load, or falls back to the origin
// if the cache is unavailable.

import { setTimeout as delay } from "node:timers/promises";
import { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import { isAccessError } from "../access-errors.js";
import { failureOf } from "../call/call-failure.js";
import { type BackoffOptions, backoffDelay } from "../call/retry-policy.js";
import { queriesNamespace } from "../query-contract.js";
import { within } from "./deadlines.js";
import type { LoadCalls, LoadHost, LoadQuery } from "./load-calls.js";
import { type Claim, type NearValue, nearClaim } from "./load-operations.js";
import type { LoadSettings } from "./load-options.js";
import { provenanceOf } from "./provenance.js";
import { checkNoDeadlock } from "./running-loads.js";
import { mapKeyOf, type SharedByKey } from "./shared-by-key.js";

const { Loader } = cache.v1.GetRequest;

/** Jittered backoff after a node's wait queue was full. */
const queueFullBackoff: BackoffOptions = { initialMs: 50, maxMs: 1000, random: Math.random };
/** Errors in the caller's own arguments. Loading without the cache would only hide them. */
const callerErrors: ReadonlySet<string> = new Set([
  "INVALID_ARGUMENT",
  "KEY_TOO_LARGE",
  "UNKNOWN_NAMESPACE",
]);

/** The claim when another caller may be loading the value. */
const loadingClaim: Claim<never> = {
  status: "LOADING",
  value: undefined,
  token: undefined,
  loadStamp: 0,
};

export class Claims<Value> {
  readonly #host: LoadHost<Value>;
  readonly #calls: LoadCalls<Value>;
  readonly #probes: SharedByKey<Promise<unknown>>;
  readonly #refreshing = new Set<string>();

  constructor(host: LoadHost<Value>, calls: LoadCalls<Value>) {
    this.#host = host;
    this.#probes = host.parts.fallback.probesOf(host.name);
    this.#calls = calls;
  }

  /**
   * The first request, to which the node responds immediately; a waiting caller could not
   * distinguish a dead node from a busy one. Only one caller per key in this client sends it, and
   * its response shows the others that they may wait. A stampede thus costs at most one request per
   * caller.
   *
   * Everything after the response is chained to a single promise, because hit latency dominates
   * `getOrLoad`. It must be a promise so that the loader runs in its caller's async context.
   * @param onClaim receives undefined where {@link request} would return it
   * @param failed receives what {@link request} would throw
   */
  requestFirst<Result>(
    request: LoadQuery<Value>,
    onClaim: (claim: Claim<Value> | undefined) => Result | Promise<Result>,
    failed: (error: unknown) => never,
  ): Promise<Result> {
    const probes = this.#probes;
    const { settings } = request;
    const inFlight = probes.find(request);
    if (inFlight !== undefined) {
      return inFlight.then(
        (claim) => onClaim(claim === undefined ? undefined : loadingClaim),
        (error: unknown) => (isFatal(error, settings) ? failed(error) : onClaim(undefined)),
      );
    }
    const requestedAt = this.#host.parts.now();
    const pending = this.#send(request, 0);
    probes.add(request, pending);
    return pending.then(
      (claim) => {
        probes.delete(request, pending);
        return onClaim(claim);
      },
      (error: unknown) => {
        probes.delete(request, pending);
        if (isFatal(error, settings)) return failed(error);
        return onClaim(this.#recordFailure(error, settings, requestedAt));
      },
    );
  }

  /**
   * Requests a value, or the lease to load it. Returns undefined when the cache is unavailable and
   * the caller may load without it.
   * @param waitMs how long to wait for another caller's load. Default: not at all
   * @throws {CacheError} errors in the caller's arguments or access; with `strict`, any error
   */
  request(request: LoadQuery<Value>, waitMs = 0): Promise<Claim<Value> | undefined> {
    return this.#withFallback(request, () => this.#send(request, waitMs));
  }

  #withFallback(
    { settings }: LoadQuery<Value>,
    send: () => Promise<Claim<Value> | undefined>,
  ): Promise<Claim<Value> | undefined> {
    const requestedAt = this.#host.parts.now();
    return send().catch((error: unknown) => this.#recordFailure(error, settings, requestedAt));
  }

  /** Like {@link request}, but it may reject with any cache error. */
  #send(request: LoadQuery<Value>, waitMs: number): Promise<Claim<Value> | undefined> {
    if (waitMs > 0) return this.#requestFromPrimary(request, waitMs);
    const { cacheMs } = request.settings;
    const pending = this.#sendFirst(request);
    return cacheMs === undefined ? pending : this.#limitWait(request, pending, cacheMs);
  }

  /** The request continues after `cacheTimeout`, since only its result can reveal an outage. */
  async #limitWait(
    request: LoadQuery<Value>,
    pending: Promise<Claim<Value> | undefined>,
    cacheMs: number,
  ): Promise<Claim<Value> | undefined> {
    const { name: namespace, parts } = this.#host;
    const requestedAt = parts.now();
    const response = await within(
      cacheMs,
      pending.then((claim) => ({ claim })),
    );
    if (response !== undefined) return response.claim;
    const { settings } = request;
    this.#abandon(
      request,
      pending.catch((error) => this.#recordFailure(error, settings, requestedAt)),
    );
    const text = `the cache did not respond within the cacheTimeout of ${cacheMs} ms`;
    const error = new CacheError("DEADLINE_EXCEEDED", text);
    if (settings.strict) throw error;
    parts.events.emit("loadTrouble", { namespace, what: "no-cache", error });
    return undefined;
  }

  #sendFirst(request: LoadQuery<Value>): Promise<Claim<Value> | undefined> {
    // ⚑ nested-load-reads-primary
    if (request.settings.freshMs > 0) return this.#preferPrimary(request);
    const reading = this.#readNearby(request);
    if (reading === undefined) return this.#requestFromPrimary(request, 0);
    return this.#awaitReplicaRead(request, reading);
  }

  #readNearby(request: LoadQuery<Value>): Promise<Claim<Value>> | undefined {
    const { readNearby, parts } = this.#host;
    const timeoutMs = Math.min(parts.settings.timeoutMs, request.settings.hardMs);
    // A caller that waits for the refresh of a stale value needs the primary anyway.
    const loader = request.settings.softMs === 0 ? Loader.TAKES_STALE : Loader.NEEDS_FRESH;
    return parts.reachability.isDown ? undefined : readNearby(request.key, timeoutMs, loader);
  }

  /** For nested loads: a local value that the primary has confirmed during the enclosing load. */
  async confirmedLocalValue(request: LoadQuery<Value>): Promise<Claim<Value> | undefined> {
    const { key, outer } = request;
    const name = this.#calls.idOf(key);
    if (!outer?.inputs.knows(name)) return undefined;
    const local = await this.#localValue(request, this.#host.cached(key));
    return local && outer.inputs.isConfirmed(name, provenanceOf(local).version) ? local : undefined;
  }

  async #localValue(
    request: LoadQuery<Value>,
    cached: NearValue | undefined,
  ): Promise<Claim<Value> | undefined> {
    if (cached !== undefined) return nearClaim(cached);
    const read = await this.#readNearby(request)?.catch(() => undefined);
    return read?.status === "MISS" ? undefined : read;
  }

  /** For nested loads: uses the near cache or a replica only if the primary fails or is slow. */
  async #preferPrimary(request: LoadQuery<Value>): Promise<Claim<Value> | undefined> {
    const { key, settings } = request;
    const cached = this.#host.cached(key);
    const primary = this.#requestFromPrimary(request, 0);
    const claim = await within(settings.freshMs, primary).catch(() => undefined);
    if (claim !== undefined) return claim;
    const local = await this.#localValue(request, cached);
    if (local === undefined) return primary;
    this.#abandon(request, primary);
    // An untagged value would be stored even if it was built from an old query result.
    return this.#host.name === queriesNamespace ? undefined : local;
  }

  /**
   * For nested loads: waits for another caller's refresh of a stale value, or for its lease.
   * Returns undefined if the caller has to use the stale value.
   */
  async awaitRefresh(request: LoadQuery<Value>): Promise<Claim<Value> | undefined> {
    const { key, settings, outer } = request;
    const calls = this.#calls;
    // While the origin is down, waiting would delay every call.
    if (calls.isFailing(key) || outer?.isAwaitedBy(calls.idOf(key))) return undefined;
    const pending = calls.claim(request, settings.freshMs, false);
    const claim = await within(settings.freshMs, pending).catch(() => undefined);
    if (claim !== undefined && claim.status !== "LOADING") return claim;
    this.#abandon(request, pending);
    calls.recordFailure(key);
    return undefined;
  }

  /** Releases the lease, if any, of a response that is no longer awaited. */
  #abandon({ key }: LoadQuery<Value>, pending: Promise<Claim<Value> | undefined>): void {
    pending.then(
      (late) => late && this.#calls.release(key, late),
      () => undefined,
    );
  }

  /** Uses the response of a nearby replica. Only a miss continues to the primary, for the lease. */
  async #awaitReplicaRead(
    request: LoadQuery<Value>,
    reading: Promise<Claim<Value>>,
  ): Promise<Claim<Value> | undefined> {
    // If this fails, the claim fails too and reports the reason.
    const read = await reading.catch(() => undefined);
    if (read !== undefined && read.status !== "MISS") return read;
    return this.#withFallback(request, () => this.#requestFromPrimary(request, 0));
  }

  #requestFromPrimary(
    request: LoadQuery<Value>,
    waitMs: number,
  ): Promise<Claim<Value> | undefined> {
    const { fallback, reachability, outages, now } = this.#host.parts;
    if (!request.settings.strict && outages?.isBypassed(this.#host.name, request.key))
      return Promise.resolve(undefined);
    // Another operation has already found the cluster unreachable.
    if (reachability.isDown && !fallback.isOpen)
      fallback.recordFailure(now(), Number.POSITIVE_INFINITY);
    if (request.settings.strict || !fallback.isOpen) return this.#calls.claim(request, waitMs);
    if (fallback.mayProbe(now())) void this.#probe(request);
    return Promise.resolve(undefined);
  }

  /**
   * Requests the lease to refresh a value that a replica has served stale. Returns undefined if
   * such a request is already in flight, or the primary is unavailable. Never rejects.
   */
  async claimRefresh(request: LoadQuery<Value>): Promise<Claim<Value> | undefined> {
    const name = mapKeyOf(request.key);
    if (this.#refreshing.has(name) || this.#calls.isBypassed(request.key)) return undefined;
    this.#refreshing.add(name);
    const claim = await this.#calls.claim(request, 0).catch(() => undefined);
    this.#refreshing.delete(name);
    return claim?.token === undefined ? undefined : claim;
  }

  /** Records a cache failure before falling back to the origin. @throws if no fallback applies */
  #recordFailure(error: unknown, settings: LoadSettings<Value>, requestedAt: number): undefined {
    const { name: namespace, parts } = this.#host;
    const { fallback, now, events } = parts;
    if (!(error instanceof CacheError) || isFatal(error, settings)) throw error;
    // A timeout shorter than one attempt's says nothing about the node's health.
    const hasShortTimeout = settings.hardMs < parts.settings.tryTimeoutMs;
    // The breaker would also bypass the shards that are available.
    const isShardOutage = failureOf(error)?.isUnavailable === true;
    if (!isShardOutage && (!hasShortTimeout || error.code === "NO_PRIMARY"))
      fallback.recordFailure(now(), now() - requestedAt);
    events.emit("loadTrouble", { namespace, what: "no-cache", error });
    return undefined;
  }

  /** Checks whether the cache is available again. No caller waits for this. */
  async #probe(request: LoadQuery<Value>): Promise<void> {
    const { fallback, now } = this.#host.parts;
    try {
      this.#calls.release(request.key, await this.#calls.claim(request, 0));
    } catch (error) {
      // The cache is reachable again, and the next caller gets the access error.
      if (isAccessError(error)) fallback.recordSuccess();
      else fallback.recordFailure(now(), 0);
    }
  }

  /**
   * Continues from the first response until other callers' loads have ended; never returns LOADING.
   * @param startedAt the `performance.now()` time of the first request
   * @throws {CacheError} DEADLINE_EXCEEDED if they took longer than `hardTimeout`
   * @throws {CacheError} ORIGIN_BUSY if the origin's load limit was reached for that long
   * @throws {CacheError} INVALID_ARGUMENT if the other load waits for this caller
   */
  async settle(
    request: LoadQuery<Value>,
    first: Claim<Value> | undefined,
    startedAt: number,
  ): Promise<Claim<Value> | undefined> {
    const { key, settings, outer } = request;
    const deadline = (): number => startedAt + request.postponedMs + settings.hardMs;
    let claim = first;
    let isOriginLimited =
      this.#host.parts.fallback.limiterOf(this.#host.name).perSecond !== undefined;
    for (let retries = 1; claim?.status === "LOADING"; ) {
      if (outer !== undefined) checkNoDeadlock(this.#calls.idOf(key), outer);
      isOriginLimited ||= claim.originBusy === true;
      const requestedAt = performance.now();
      const waitMs = Math.ceil(deadline() - requestedAt);
      if (waitMs <= 0 && claim.originBusy) throw busyError(settings.hardMs);
      if (waitMs <= 0) {
        // The lease may have reached nobody, so the timeout says nothing about the origin.
        const { fallback } = this.#host.parts;
        if (!settings.strict && fallback.wasRecovering(startedAt)) return undefined;
        const text = `hardTimeout (${settings.hardMs} ms) expired awaiting another caller's load`;
        throw new CacheError("DEADLINE_EXCEEDED", text);
      }
      claim = await this.request(request, waitMs);
      const remainingMs = deadline() - performance.now();
      // An early response means that the node's wait queue is full.
      if (claim?.status === "LOADING" && remainingMs > waitMs / 2) {
        await delay(Math.min(remainingMs, backoffDelay(retries++, queueFullBackoff)));
      }
    }
    // Under a load limit, the lease is also the permit.
    if (!settings.waitOnce || claim === first || isOriginLimited) return claim;
    return this.#passLease(request, claim);
  }

  /** Releases the lease to the next waiter. This caller loads without it. */
  #passLease({ key }: LoadQuery<Value>, claim: Claim<Value> | undefined): Claim<Value> | undefined {
    if (claim?.status !== "MISS") return claim;
    this.#calls.release(key, claim);
    return { ...claim, token: undefined };
  }
}

/** Whether the caller gets this error, instead of loading without the cache. */
function isFatal(error: unknown, { strict }: { readonly strict: boolean }): boolean {
  if (strict || !(error instanceof CacheError)) return true;
  return error.code === "ORIGIN_BUSY" || callerErrors.has(error.code) || isAccessError(error);
}

/** The error for a caller that the origin's load limit blocked until its timeout. */
export function busyError(hardMs: number): CacheError {
  const text = `timed out after ${hardMs} ms: the origin's load limit allowed no further load`;
  return new CacheError("ORIGIN_BUSY", `${text}; see origin_concurrency and origin_rate`);
}
