// The requests behind `getOrLoad`: claim a key's load lease, then store the value or release the
// lease, so that other callers do not wait for it to expire.

import { cache } from "../../gen/messages.js";
import type { Problem } from "../../model/argument-check.js";
import { CacheError } from "../../model/cache-error.js";
import type { IdentitySource } from "../../model/identity-source.js";
import type { Slot } from "../../model/ids.js";
import { asOriginBusy, isOverload } from "../../model/shed-load.js";
import { slotOf } from "../../model/slot.js";
import type { Encoded } from "../../protocol/wire/request-frames.js";
import { isAccessError } from "../access-errors.js";
import type { InFlightWrites } from "../call/in-flight-writes.js";
import { type ItemBytes, itemBytes } from "../call/item-bytes.js";
import { type Operation, RareOperation } from "../call/operation.js";
import { OperationRun } from "../call/operation-run.js";
import type { RunParts } from "../call/run-parts.js";
import { type CallOptions, noOptions } from "../call-options.js";
import type { Codec } from "../codec.js";
import { capped, cappedKeys, type Lifetime } from "../failover/capped-values.js";
import { copyKey, type Key, keyBytes, type Ttl, ttlFields } from "../item-fields.js";
import type { NamespaceRules } from "../map/namespace-rules.js";
import type { HotNamespace } from "../near/hot-keys.js";
import type { NearStoreCallback } from "../near/near-reader.js";
import { isUnstorable, withOldValueOutcome } from "../unusable-values.js";
import { within } from "./deadlines.js";
import type { Fallback } from "./fallback.js";
import {
  type Claim,
  type ClaimHandlers,
  LoadOperation,
  type NearValue,
} from "./load-operations.js";
import type { LoadSettings, LoadStatus } from "./load-options.js";
import type { LoaderInputs } from "./loader-inputs.js";
import { type InputVersion, type Provenance, provenanceOf } from "./provenance.js";
import type { LoaderResult } from "./run-loader.js";
import { depthWithin, loadIdOf, type RunningLoader } from "./running-loads.js";
import { hashOf, type KeyRequest } from "./shared-by-key.js";

const lease = cache.v1.GetRequest.LeaseMode.IF_MISS_OR_STALE;
/** A read of the primary that also returns stale values and negative entries. */
const withoutLease = { lease: 0, leaseMs: 0, waitMs: 0, acceptStale: true };

/** How long a caller waits for its own fill. It already has the value. */
const fillTimeoutMs = 1000;

/** Milliseconds before a user who was denied a lease tries again, since roles may change. */
const denialTtlMs = 1000;

/** The maximum backoff, in milliseconds, for a key whose load has failed. */
const backoffMs = 1000;
/** Keys whose last load failed while a stale value was available; cleared when full. */
const failingKeys = new Set<string>();
const failingMax = 10_000;
/** No-op callbacks for a claim whose value is not needed. */
const noopHandlers: ClaimHandlers<undefined> = {
  codec: { encode: () => new Uint8Array(), decode: () => undefined },
  onSequence: () => undefined,
  onUnreadable: () => undefined,
  onLoadRate: () => undefined,
  release: () => undefined,
};

/** Options for storing a value that was loaded without a lease. */
export type StampedSetOptions = {
  readonly ttl: Ttl | undefined;
  readonly tags: readonly string[];
  readonly ttlJitterPct: number | undefined;
  readonly grace: number | undefined;
  readonly loadStamp: number;
  readonly ifAbsent: true;
};

/** A caller's request for a key, with its precomputed encoding. */
export type LoadQuery<Value> = KeyRequest<LoadSettings<Value>> & {
  readonly item: ItemBytes;
  /** The loader that makes the request, if it is nested. */
  readonly outer: RunningLoader | undefined;
  /** Set when the caller gets its result. */
  status: LoadStatus;
  /** How long its requests have queued behind a burst of this client, which no timeout counts. */
  postponedMs: number;
};

/**
 * - `suspect`: a change may have overtaken the load: the primary rejected the value, or was silent
 * - `skipped`: the value was not stored for another reason, such as its size
 */
export type FillOutcome = "stored" | "suspect" | "skipped";

type Ttls = { readonly ttlMs: number; readonly graceMs: number | undefined };
type Loaded<Value> = LoaderResult<Value> & {
  readonly inputs: Pick<LoaderInputs, "state" | "hasCappedValue">;
};

/** @throws {CacheError} when the key is invalid */
export function loadQueryOf<Value>(
  key: Key,
  settings: LoadSettings<Value>,
  outer?: RunningLoader,
): LoadQuery<Value> {
  const item = itemBytes(key);
  const hash = hashOf(key, item.slot);
  return { key: copyKey(key), hash, settings, item, outer, status: "HIT", postponedMs: 0 };
}

/** The dependencies of a namespace's loads. They store and drop only reloadable values. */
export type LoadHost<Value> = {
  readonly name: string;
  readonly encodedName: Encoded;
  /** The validation error for the namespace's name, if any. */
  readonly nameProblem: Problem | undefined;
  readonly codec: Codec<Value>;
  readonly parts: RunParts & {
    readonly identities: IdentitySource;
    readonly fallback: Fallback;
    readonly inFlight?: InFlightWrites;
    readonly isFallback?: boolean;
  };
  /** The near cache's value for a key. */
  readonly cached: (key: Key) => NearValue | undefined;
  /**
   * Reads from a nearby replica, if the namespace allows that; undefined means use the primary.
   * @param loader the enum value of GetRequest.Loader
   */
  readonly readNearby: (
    key: Key,
    timeoutMs: number,
    loader: number,
  ) => Promise<Claim<Value>> | undefined;
  /** For how many milliseconds a value that was loaded without the cache may be used. */
  readonly fallbackTtlMs: () => number;
  /** Returns the sequence of the item's removal; undefined if it was kept as irreplaceable. */
  readonly dropReloadable: (key: Key, options: CallOptions) => Promise<number | undefined>;
  /** Undefined if no node has reported them. */
  readonly rules: () => NamespaceRules | undefined;
  /** Receives the tags of an item that was read. */
  readonly onTags: (key: Key, tags: readonly string[]) => void;
  /** Starts a read whose result may be stored in the near cache. */
  readonly beginNearRead: (key: Key) => NearStoreCallback<Value> | undefined;
  /** Receives hot key hints. */
  readonly hot?: HotNamespace | undefined;
  /** Records a shard sequence number that this client has observed. */
  readonly onSequence: (slot: Slot, sequence: number) => void;
  /** Records that this client wrote the key. */
  readonly onWrite: (key: Key, sequence: number) => void;
  readonly set: (
    key: Key,
    value: Value,
    options: StampedSetOptions,
  ) => Promise<{ readonly stored: boolean }>;
};

export class LoadCalls<Value> {
  readonly #host: LoadHost<Value>;
  readonly #warned = new Set<string>();
  readonly #handlers: ClaimHandlers<Value>;
  /** The last denial of a lease, and until when no lease is requested. */
  #denied: { readonly error: CacheError; readonly until: number } | undefined;

  constructor(host: LoadHost<Value>) {
    this.#host = host;
    const { name, codec, hot, onSequence, parts } = host;
    this.#handlers = {
      codec,
      hot,
      onSequence,
      onTags: host.onTags,
      onUnreadable: (error) => this.#reportUnreadable(error),
      onLoadRate: (node, perSecond) => {
        parts.fallback.limiterOf(name).setRate(node, perSecond, parts.now());
      },
      release: (key, token) => this.#releaseLease(keyBytes(key), token, true),
    };
  }

  /**
   * Requests a value or its load lease. A value that cannot be decoded counts as a miss.
   * @param waitMs how long to wait for another caller's load
   * @param acceptStale whether a stale value ends the wait
   */
  claim(query: LoadQuery<Value>, waitMs: number, acceptStale = true): Promise<Claim<Value>> {
    const { key, item, settings } = query;
    const { encodedName: namespace, parts } = this.#host;
    const denied = this.#denied;
    if (denied !== undefined && parts.now() < denied.until)
      return this.#readWithoutLease(query, denied.error);
    const keep = this.#host.beginNearRead(key);
    const load = {
      lease,
      leaseMs: settings.hardMs,
      waitMs,
      acceptStale,
      depth: depthWithin(query.outer),
    };
    const near = keep !== undefined || this.#needsTags(query);
    const request = { namespace, item, key, readMode: 0, near, load };
    const operation = new LoadOperation(this.#handlers, request, keep);
    const options = this.#optionsFor(settings);
    return new Promise((resolve, reject) => {
      const onClaim = (claim: Claim<Value>): void => {
        parts.fallback.recordSuccess();
        query.postponedMs += run.postponedMs ?? 0;
        resolve(
          claim.status === "UNREADABLE" ? this.#removeUnreadable(key, claim, options) : claim,
        );
      };
      const failed = (error: unknown): void => {
        if (!isAccessError(error) || error.code !== "PERMISSION_DENIED") {
          reject(this.#translateOverload(error));
        } else {
          this.#denied = { error, until: parts.now() + denialTtlMs };
          resolve(this.#readWithoutLease(query, error));
        }
      };
      const run = new OperationRun(parts, operation, options, onClaim, failed);
      // A timeout would send the rest of a burst to the origin, in every client that has the burst.
      if (options === noOptions) run.postponedMs = 0;
      run.on(this.#host.name, key).begin();
    });
  }

  /** Only the responses for near caches have tags, by which a loader recognizes a capped value. */
  #needsTags({ outer }: LoadQuery<Value>): boolean {
    return outer !== undefined && this.#host.rules()?.link !== undefined;
  }

  /** Whether callers load the key without asking its primary. */
  isBypassed(key: Key): boolean {
    const { name, parts } = this.#host;
    return parts.fallback.isOpen || parts.outages?.isBypassed(name, key) === true;
  }

  /** Records a result as an input of the loader that has requested it, if any. */
  recordInput(loader: RunningLoader | undefined, key: Key, provenance: Provenance): void {
    if (loader === undefined) return;
    const id = this.idOf(key);
    if (provenance.version !== "miss" && cappedKeys.has(id, performance.now()))
      loader.inputs.hasCappedValue = true;
    loader.recordInput(id, provenance, (input) => this.#checkInput(key, input));
  }

  async #checkInput(key: Key, input: InputVersion): Promise<InputVersion | undefined> {
    const { encodedName: namespace, parts } = this.#host;
    if (parts.reachability.isDown || this.isBypassed(key)) return undefined;
    const item = itemBytes(key);
    const request = { namespace, item, key, readMode: 0, near: false, load: withoutLease };
    const operation = new LoadOperation(noopHandlers, request, undefined);
    const claim = await new Promise<Claim<undefined>>((resolve, reject) => {
      new OperationRun(parts, operation, noOptions, resolve, reject).begin();
    }).catch(() => undefined);
    if (claim === undefined) return undefined;
    // A plain read also misses stale values and negative entries.
    if (claim.status === "MISS" || (input === "miss" && claim.status !== "HIT")) return "miss";
    const { validity, version } = provenanceOf(claim);
    // ⚑ check-needs-valid-item
    return validity === "valid" ? version : undefined;
  }

  /** Nodes translate their own refusals, but the client also sheds requests on its own. */
  #translateOverload(error: unknown): unknown {
    const { parts, name } = this.#host;
    const isLimited = parts.fallback.limiterOf(name).perSecond !== undefined;
    return isLimited && isOverload(error) ? asOriginBusy(error) : error;
  }

  /** A caller waits no longer for the cache than it would for its own load. */
  #optionsFor({ hardMs }: LoadSettings<Value>): CallOptions {
    return hardMs < this.#host.parts.settings.timeoutMs ? { timeoutMs: hardMs } : noOptions;
  }

  /**
   * Reads without a lease, since leases require the writer role.
   * @throws {CacheError} the denial, if the value is missing and the caller is strict
   */
  async #readWithoutLease(query: LoadQuery<Value>, denial: CacheError): Promise<Claim<Value>> {
    const { key, item, settings } = query;
    const { encodedName: namespace, parts } = this.#host;
    const keep = this.#host.beginNearRead(key);
    const near = keep !== undefined || this.#needsTags(query);
    const request = { namespace, item, key, readMode: 0, near };
    const operation = new LoadOperation(this.#handlers, request, keep);
    const claim = await new Promise<Claim<Value>>((resolve, reject) => {
      const failed = (error: unknown): void => {
        // Clear the cached denial, so that a newly granted role applies immediately.
        if (isAccessError(error)) this.#denied = undefined;
        reject(error);
      };
      new OperationRun(parts, operation, this.#optionsFor(settings), resolve, failed)
        .on(this.#host.name, key)
        .begin();
    });
    parts.fallback.recordSuccess();
    if (claim.status === "HIT" || claim.status === "NEGATIVE") return claim;
    if (settings.strict) throw denial;
    return { status: "MISS", value: undefined, token: undefined, loadStamp: 0, denial };
  }

  /**
   * Removes an undecodable value, since a fresh value gets no lease, and returns a miss. If the
   * item is kept, the miss has no load stamp, and the loaded value is not stored.
   */
  async #removeUnreadable(
    key: Key,
    claim: Claim<Value>,
    options: CallOptions,
  ): Promise<Claim<Value>> {
    return {
      ...claim,
      status: "MISS",
      loadStamp: (await this.#host.dropReloadable(key, options)) ?? 0,
    };
  }

  /**
   * Stores a loaded value, unless a newer change came first. Never rejects, and waits only briefly;
   * a slow node still gets the value.
   */
  async fill(
    key: Key,
    claim: Claim<Value>,
    loaded: Loaded<Value>,
    settings: LoadSettings<Value>,
  ): Promise<FillOutcome> {
    // ⚑ invalidated-input-is-not-stored
    const isOutdated = loaded.inputs.state === "invalidated";
    // ⚑ stale-input-is-not-stored
    const isUnconfirmed = loaded.inputs.state === "stale" && loaded.tags.length > 0;
    if (isOutdated || isUnconfirmed) {
      this.#discard(key, claim);
      return "skipped";
    }
    this.clearFailure(key);
    const { name, parts } = this.#host;
    // The primary cannot reject a value that predates an invalidation which is still queued.
    if (parts.outages?.isBypassed(name, key)) {
      this.release(key, claim);
      return "suspect";
    }
    const waitMs = Math.min(fillTimeoutMs, settings.cacheMs ?? fillTimeoutMs);
    return (await within(waitMs, this.#store(key, claim, loaded, settings))) ?? "suspect";
  }

  /** Ends a load whose value was built from a stale one. The key backs off as after a failure. */
  #discard(key: Key, claim: Claim<Value>): void {
    const { parts, name: namespace } = this.#host;
    this.onLoadFailed(key, claim, true);
    const text = "the loader used a cached value that may be stale, so its result was not stored";
    const error = new CacheError("CONFLICT", text);
    parts.events.emit("loadTrouble", { namespace, what: "not-stored", error });
  }

  async #store(
    key: Key,
    { status, token, loadStamp, denial }: Claim<Value>,
    loaded: Loaded<Value>,
    settings: LoadSettings<Value>,
  ): Promise<FillOutcome> {
    const { parts, set, rules } = this.#host;
    const derived = loaded.inputs.state !== "none" && loaded.tags.length > 0;
    const skipsNull = loaded.value?.original === null && rules()?.negativeMs === 0;
    const value = skipsNull ? undefined : loaded.value;
    const { ttlJitterPct, writeConcern } = settings;
    const ttls = { ttlMs: skipsNull ? 0 : loaded.ttlMs, graceMs: settings.graceMs };
    const wanted = value?.original === null ? this.#ttlsForNull(ttls) : ttls;
    let lifetime: Lifetime = { tags: loaded.tags, ...wanted };
    if (parts.isFallback || loaded.inputs.hasCappedValue) {
      lifetime = capped(lifetime, rules(), value === undefined);
      cappedKeys.add(this.idOf(key), performance.now());
    }
    const { ttlMs, graceMs, tags } = lifetime;
    const grace = graceMs === undefined ? {} : { graceMs };
    try {
      if (denial !== undefined) throw denial;
      // Only a lease tells the primary when the load began.
      // ⚑ derived-needs-lease
      if (token === undefined && derived) return "skipped";
      if (token === undefined) {
        // Without a lease, the load stamp keeps the value out if an invalidation came later, and
        // `ifAbsent` keeps it from replacing a later write. A set without a stamp would change
        // data.
        if (value === undefined || loadStamp === 0) return "skipped";
        const stamped = { loadStamp, ifAbsent: true } as const;
        const ttl = ttlMs < 0 ? "none" : ttlMs || undefined;
        const options = { ttl, tags, ttlJitterPct, grace: graceMs, ...stamped };
        return (await set(key, value.original, options)).stored ? "stored" : "suspect";
      }
      const ttl = ttlFields(ttlMs);
      const jitter = ttlJitterPct === undefined ? {} : { ttlJitterPct };
      const cached = { tags: [...tags], ...ttl, ...grace, ...jitter, writeConcern };
      const outcome = value === undefined ? { notFound: true } : { value: value.bytes };
      const fields = { token, ...outcome, ...cached };
      return await this.#fill(keyBytes(key), derived ? { derived, ...fields } : fields);
    } catch (reason) {
      const { name: namespace } = this.#host;
      const hasOldValue = status !== "MISS" && isUnstorable(reason);
      const error = hasOldValue
        ? await withOldValueOutcome(reason, this.#host.dropReloadable(key, {}))
        : reason;
      const hasListeners = parts.events.emit("loadTrouble", {
        namespace,
        what: "not-stored",
        error,
      });
      if (!hasListeners || isAccessError(error)) this.#warn(error);
      // If the value may still be stored, ending the lease now could overtake the fill.
      const isInDoubt = error instanceof CacheError && error.outcome === "indeterminate";
      if (token !== undefined && !isInDoubt) this.#releaseLease(keyBytes(key), token, true);
      return reason instanceof CacheError && reason.retryable ? "suspect" : "skipped";
    }
  }

  /**
   * The TTL and grace period for `null`, by which most loaders mean "not found". Readers get it as
   * a value, but it is cached no longer than the negative caching TTL.
   */
  #ttlsForNull({ ttlMs, graceMs }: Ttls): Ttls {
    const negativeMs = this.#host.rules()?.negativeMs;
    if (negativeMs === undefined) return { ttlMs, graceMs };
    return { ttlMs: ttlMs > 0 ? Math.min(ttlMs, negativeMs) : negativeMs, graceMs: 0 };
  }

  /**
   * Warns once for each reason why a value can never be stored. Every call loads such a value
   * again, and an application without listeners would only notice the load on its origin.
   */
  #warn(error: unknown): void {
    if (!isUnstorable(error) && !isAccessError(error)) return;
    if (this.#warned.has(error.code)) return;
    this.#warned.add(error.code);
    const what = `getOrLoad cannot store a value in namespace ${this.#host.name}`;
    process.emitWarning(`${what}, so every call loads it again: ${error.message}`);
  }

  /** Releases a lease without a value, so that the next caller can acquire it. */
  release(key: Key, { token }: Pick<Claim<Value>, "token">): void {
    if (token !== undefined) this.#releaseLease(keyBytes(key), token, true);
  }

  /**
   * Handles a failed load. After one failure, the next caller loads again. After two in a row, the
   * key backs off if a stale value is available: a short unused lease makes all callers in all
   * processes get the stale value, which spares an origin that is already failing.
   * @param unused whether the failure is not that of this namespace's origin
   */
  onLoadFailed(key: Key, claim: Claim<Value>, unused = false): void {
    if (claim.token === undefined) return;
    this.#releaseLease(keyBytes(key), claim.token, unused);
    if (claim.status === "MISS") return;
    if (!this.recordFailure(key)) return;
    const leaseMs = Math.ceil(backoffMs * (0.5 + Math.random() / 2));
    const load = { lease, leaseMs, waitMs: 0, acceptStale: true };
    const { encodedName: namespace } = this.#host;
    const request = { namespace, item: itemBytes(key), key, readMode: 0, near: false, load };
    const operation = new LoadOperation(noopHandlers, request, undefined);
    this.#run(operation, {}).then(
      // The stale value is gone: callers must not wait for a load that never runs.
      (next) => void (next.status === "MISS" && this.release(key, next)),
      () => undefined,
    );
  }

  /** Records a failure. Returns whether the previous load of the key failed as well. */
  recordFailure(key: Key): boolean {
    const name = this.idOf(key);
    if (failingKeys.has(name)) return true;
    if (failingKeys.size >= failingMax) failingKeys.clear();
    failingKeys.add(name);
    return false;
  }

  /** Whether the last refresh of the key that this process ran or awaited gave it no value. */
  isFailing(key: Key): boolean {
    return failingKeys.has(this.idOf(key));
  }

  clearFailure(key: Key): void {
    if (failingKeys.size > 0) failingKeys.delete(this.idOf(key));
  }

  idOf(key: Key): string {
    return loadIdOf(this.#host.parts.router, this.#host.name, key);
  }

  #reportUnreadable(cause: unknown): void {
    const { name: namespace, parts } = this.#host;
    const text = `the codec cannot decode the cached value: ${String(cause)}`;
    const error = new CacheError("INTERNAL", text, { cause });
    parts.events.emit("loadTrouble", { namespace, what: "unreadable", error });
  }

  /** @param unused whether the lease ends without a failure of the origin */
  #releaseLease(key: Uint8Array, token: Uint8Array, unused: boolean): void {
    // If this fails too, the lease eventually expires.
    this.#fill(key, { token, failed: true, unused }).catch(() => undefined);
  }

  async #fill(key: Uint8Array, fields: cache.v1.FillRequest.$Properties): Promise<FillOutcome> {
    const { name, parts, onWrite } = this.#host;
    const { clientId, requestSeq } = parts.identities.next();
    const request = { namespace: name, key, ...fields, clientId, requestSeq };
    const operation = new RareOperation("fill", slotOf(key), request, (reply) => reply);
    const reply = await this.#run(operation, {});
    const isStored = reply.status === cache.v1.FillResponse.Status.STORED;
    if (isStored) onWrite(key, reply.version);
    return isStored ? "stored" : "suspect";
  }

  #run<Result>(
    operation: Operation<Result> & { readonly kind: "get" | "fill" },
    options: CallOptions,
  ): Promise<Result> {
    const { parts } = this.#host;
    const request = new Promise<Result>((resolve, reject) => {
      new OperationRun(parts, operation, options, resolve, reject).begin();
    });
    return parts.inFlight?.add(request) ?? request;
  }
}
