// `getOrLoad` for `holdfast/fetch`. The cluster's load leases prevent cache stampedes: one caller
// across all processes loads a value, and it is not stored if it was invalidated in the meantime.

import * as pb from "../../gen/fields.js";
import type { Codec } from "../codec.js";
import type { Key, Ttl } from "../item-fields.js";
import { tagsFor, ttlFor } from "../load/computed-options.js";
import type { Loader, LoadOptions, LoadStatus } from "../load/load-options.js";
import { type FetchCalls, raceWithTimeout } from "./fetch-calls.js";
import { decodeValue, encodeValue } from "./fetch-codecs.js";
import { CacheError, invalid } from "./fetch-error.js";
import {
  checkInteger,
  checkKey,
  checkOptions,
  checkTags,
  concernOf,
  graceOf,
  parseMs,
  ttlFields,
} from "./fetch-fields.js";
import { warnNotRefreshed, warnNotStored } from "./fetch-warning.js";
import {
  inLoadGroup,
  isRunning,
  type LoadGroup,
  outcomeFilter,
  type SharedLoad,
} from "./load-groups.js";
import type { ProtoField, ProtoMessage } from "./proto-bytes.js";

const hit = pb.GetResponse_Status_HIT;
const stale = pb.GetResponse_Status_STALE;
const negative = pb.GetResponse_Status_NEGATIVE;
const loading = pb.GetResponse_Status_LOADING;
/** The fields of a `FillRequest` that end a lease without a value. */
const failed: ProtoField[] = [[pb.FillRequest_failed, true]];
const releaseFields: ProtoField[] = [...failed, [pb.FillRequest_unused, true]];
/** The fields of an `InvalidateRequest` for the mode DROP_COPY, in this cluster only. */
const dropReloadableFields: ProtoField[] = [
  [pb.InvalidateRequest_mode, pb.InvalidateRequest_Mode_DROP_COPY],
  [pb.InvalidateRequest_local, true],
];
const notFound: ProtoField = [pb.FillRequest_notFound, true];
const linearizable: ProtoField = [pb.GetRequest_readMode, pb.ReadMode_LINEARIZABLE];
const boundedIfDefault: ProtoField = [pb.GetRequest_boundedIfDefault, true];
/** The default of `ttl_negative`. Only a lease tells the setting. */
const defaultNegativeMs = 1000;
const defaultHardMs = 10_000;
const hardMsMax = 60_000;
/** Renewals in the duration of one lease, so that one of them may be lost. */
const renewalsPerLease = 3;
/** Milliseconds between checks of another caller's load. */
const pollMs = 10;
/** Errors in the caller's arguments or credentials. Falling back to the origin would hide them. */
const callerErrors =
  /^(?:INVALID_ARGUMENT|KEY_TOO_LARGE|UNKNOWN_NAMESPACE|UNAUTHENTICATED|PERMISSION_DENIED)$/;
/** Errors that recur on every attempt to store the same value. */
const valueErrors = /^(?:INVALID_ARGUMENT|ITEM_TOO_LARGE)$/;

type Namespace<Value> = {
  readonly name: string;
  readonly codec: Codec<Value>;
  readonly calls: FetchCalls;
};
/** The `Lease` message, if the caller has got one. */
type Lease = ProtoMessage | undefined;
type Result<Value> = { readonly value: Value | undefined; readonly status: LoadStatus };
type Loaded<Value> = {
  readonly value: Value | undefined;
  /** Undefined without a value, or if the codec cannot encode it. */
  readonly bytes: Uint8Array | undefined;
  /** The fields of the `FillRequest`. */
  readonly fields: readonly ProtoField[];
};

/** One call of `getOrLoad`. */
export class FetchLoad<Value> {
  readonly #codec: Codec<Value>;
  readonly #calls: FetchCalls;
  readonly #item: readonly [namespace: string, key: Key];
  readonly #loader: Loader<Value>;
  readonly #options: LoadOptions<Value>;
  readonly #hardMs: number;
  readonly #softMs: number;
  readonly #cacheMs: number | undefined;
  readonly #outageMs: number;
  readonly #fillFields: readonly ProtoField[];

  /** @throws {CacheError} INVALID_ARGUMENT, before a lease is taken */
  constructor(
    { name, codec, calls }: Namespace<Value>,
    key: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value>,
  ) {
    const { ttl, tags = [], hardTimeout = defaultHardMs, onStatus } = options;
    if (typeof loader !== "function") throw invalid("loader must be a function");
    if (onStatus !== undefined && typeof onStatus !== "function")
      throw invalid("onStatus must be a function");
    if (typeof tags !== "function") checkTags(tags);
    if (typeof ttl !== "function") ttlFields(ttl, pb.FillRequest_ttlMs);
    this.#codec = codec;
    this.#calls = calls;
    this.#item = [name, checkKey(key)];
    this.#loader = loader;
    this.#options = options;
    this.#hardMs = Math.min(hardMsMax, parseMs("hardTimeout", hardTimeout));
    // Without `waitUntil`, the runtime may drop a background load, so callers wait by default.
    const soft = options.softTimeout ?? (calls.options.waitUntil ? 0 : hardMsMax);
    this.#softMs = Math.min(this.#hardMs, parseMs("softTimeout", soft));
    const { cacheTimeout, outageTtl = calls.options.outageTtl ?? 0 } = options;
    this.#cacheMs =
      cacheTimeout === undefined
        ? undefined
        : Math.min(hardMsMax, parseMs("cacheTimeout", cacheTimeout, 1));
    this.#outageMs = parseMs("outageTtl", outageTtl);
    this.#fillFields = [
      [pb.FillRequest_ttlJitterPct, checkInteger("ttlJitterPct", options.ttlJitterPct, 100)],
      [pb.FillRequest_graceMs, graceOf(options)],
      [pb.FillRequest_writeConcern, concernOf(options)],
    ];
  }

  async run(): Promise<Value | undefined> {
    const { signal, onStatus } = this.#options;
    const { value, status } = await new Promise<Result<Value>>((resolve, reject) => {
      if (signal?.aborted) throw signal.reason;
      const abort = (): void => reject(signal?.reason);
      signal?.addEventListener("abort", abort);
      inLoadGroup(this.#calls.options, this.#item, (group) => this.#getOrLoad(group))
        .then(resolve, reject)
        .finally(() => signal?.removeEventListener("abort", abort));
    });
    onStatus?.(status, this.#item[1]);
    return value;
  }

  async #getOrLoad(group: LoadGroup): Promise<Result<Value>> {
    const until = Date.now() + this.#hardMs;
    const usableOutcome = outcomeFilter(group);
    // The first request does not block, so that an unresponsive node is noticed early.
    for (let waitMs = 0; ; waitMs = Math.max(1, until - Date.now())) {
      const reply = await (waitMs === 0 ? this.#firstReply() : this.#getOrLease(waitMs));
      if (reply !== undefined) this.#calls.outage.removeValue(group.name);
      const status = reply?.number(pb.GetResponse_status);
      const lease = leaseOf(reply);
      const cached =
        status === hit || status === stale
          ? this.#decode(reply?.bytes(pb.GetResponse_value))
          : undefined;
      const fromCache: Result<Value> = {
        value: cached,
        status: status === stale ? "STALE" : "HIT",
      };
      if (lease === undefined) {
        if (cached !== undefined || status === negative) return fromCache;
        // A fresh value gets no lease, so one that cannot be decoded has to be removed first.
        if (status === hit && waitMs === 0 && (await this.#dropReloadable())) continue;
      }
      let { load } = group;
      while (lease === undefined && isRunning(load, until)) {
        await raceWithTimeout(pollMs);
        if (usableOutcome(load) === undefined) load = group.load;
      }
      const outcome = usableOutcome(load);
      const reused = outcome === undefined && this.#reuse(group);
      if (reused) return reused;
      if (outcome !== undefined) {
        await this.#fill(lease, releaseFields);
        if ("bytes" in outcome)
          return {
            value: outcome.bytes && decodeValue(this.#codec, outcome.bytes),
            status: await this.#statusOf(load),
          };
        if (cached !== undefined) return fromCache;
        throw outcome.error;
      }
      if (status !== loading) {
        const fresh = this.#load(group, reply, cached);
        return cached === undefined ? fresh : this.#freshOrCached(fromCache, fresh);
      }
      if (Date.now() < until) continue;
      const isOriginBusy = reply?.number(pb.GetResponse_originBusy) === 1;
      const mayBeOrphaned = this.#calls.outage.wasRecovering(until - this.#hardMs);
      if (isOriginBusy || this.#options.strict || !mayBeOrphaned)
        throw timeoutError(this.#hardMs, isOriginBusy);
      return this.#load(group, reply, cached);
    }
  }

  /** The status of another caller's load, which depends on the response to its fill. */
  async #statusOf(load: SharedLoad | undefined): Promise<LoadStatus> {
    while (this.#options.onStatus && load && !load.status && Date.now() < load.until)
      await raceWithTimeout(pollMs);
    return load?.status ?? "STALE";
  }

  /** The value of an earlier load without the cache, if `outageTtl` allows it. */
  #reuse({ name }: LoadGroup): Result<Value> | undefined {
    const found = this.#calls.outage.findValue(name, this.#outageMs);
    return (
      found && { value: found.bytes && decodeValue(this.#codec, found.bytes), status: "STALE" }
    );
  }

  /** The request continues after `cacheTimeout`, since only its result can reveal an outage. */
  async #firstReply(): Promise<ProtoMessage | undefined> {
    const pending = this.#getOrLease(0);
    if (await this.#endsInTime(pending)) return pending;
    const released = pending.then(
      (late) => this.#fill(leaseOf(late), releaseFields),
      () => false,
    );
    this.#calls.options.waitUntil?.(released);
    if (!this.#options.strict) return undefined;
    const text = `the cache did not respond within the cacheTimeout of ${this.#cacheMs} ms`;
    throw new CacheError("DEADLINE_EXCEEDED", text, { retryable: true });
  }

  #endsInTime(request: Promise<unknown>): Promise<boolean | undefined> {
    const ended = request.then(() => true);
    return this.#cacheMs === undefined ? ended : raceWithTimeout(this.#cacheMs, [ended]);
  }

  /** Requests the value or the load lease. Returns undefined if the cache is unavailable. */
  async #getOrLease(waitMs: number): Promise<ProtoMessage | undefined> {
    const fields: ProtoField[] = [
      [pb.GetRequest_lease, pb.GetRequest_LeaseMode_IF_MISS_OR_STALE],
      [pb.GetRequest_waitMs, waitMs],
      [pb.GetRequest_acceptStale, true],
      [pb.GetRequest_leaseMs, this.#hardMs],
    ];
    const timeoutMs = Math.min(this.#calls.timeoutMs, this.#hardMs);
    const onUnused = (reply: ProtoMessage): void => void this.#fill(leaseOf(reply), releaseFields);
    // A retry that gets no response does not make the origin less busy.
    let busy: unknown;
    const onRetry = (error: Pick<CacheError, "code">): void => {
      if (error.code === "ORIGIN_BUSY") busy = error;
    };
    const terms = { timeoutMs, waitMs, onUnused, onRetry, hasFallback: !this.#options.strict };
    const get = (all: readonly ProtoField[]) => this.#send("Get", all, terms);
    const read = (all: readonly ProtoField[]) => this.#calls.writes.read(this.#item[1], all, get);
    // Without async context, any call may be the input of a running loader, which must be fresh.
    // ⚑ fetch-loader-reads-primary
    const mayUseReplica = waitMs === 0 && !this.#isAnyLoaderRunning();
    try {
      return await (mayUseReplica ? read([...fields, boundedIfDefault]) : get(fields));
    } catch (error) {
      const { code } = error as CacheError;
      if (code === "PERMISSION_DENIED") {
        // The reader role gets no lease, but may read cached values.
        const reply = await (mayUseReplica ? read([]) : get([linearizable]));
        if (reply.number(pb.GetResponse_status) !== pb.GetResponse_Status_MISS) return reply;
        if (this.#options.strict) throw error;
        warnNotStored(this.#item[0], error as CacheError);
        return reply;
      }
      // The loader would miss unflushed changes, or add to the load of a busy origin.
      if (code === "ORIGIN_BUSY") throw error;
      if (this.#options.strict || callerErrors.test(code)) throw error;
      if (busy) throw busy;
      return undefined;
    }
  }

  #isAnyLoaderRunning(): boolean {
    const { loads } = this.#calls;
    for (const load of loads) {
      if (Date.now() <= load.until) return true;
      // The runtime has dropped it together with its request.
      loads.delete(load);
    }
    return false;
  }

  /** Returns undefined if the codec cannot decode the value. */
  #decode(bytes: Uint8Array | undefined): Value | undefined {
    try {
      return bytes && decodeValue(this.#codec, bytes);
    } catch {
      return undefined;
    }
  }

  /** The fresh value if it arrives within `softTimeout`, otherwise the cached one. */
  async #freshOrCached(
    cached: Result<Value>,
    fresh: Promise<Result<Value>>,
  ): Promise<Result<Value>> {
    const { waitUntil } = this.#calls.options;
    const settled = fresh.catch((error: unknown) => {
      warnNotRefreshed(this.#item[0], error);
      return cached;
    });
    waitUntil?.(settled);
    return (this.#softMs > 0 && (await raceWithTimeout(this.#softMs, [settled]))) || cached;
  }

  /** Runs the loader, and passes its outcome to the group and the cache. */
  async #load(
    group: LoadGroup,
    reply: ProtoMessage | undefined,
    cached: Value | undefined,
  ): Promise<Result<Value>> {
    const lease = leaseOf(reply);
    const isKept = reply === undefined && this.#outageMs > 0;
    const load: SharedLoad = { until: Date.now() + this.#hardMs };
    group.load = load;
    if (reply === undefined) {
      const { permits } = this.#calls.outage;
      permits.enqueue(load);
      while (!permits.mayBegin(load)) await raceWithTimeout(pollMs);
      load.until = Date.now() + this.#hardMs;
    }
    const keep = isKept ? this.#calls.outage.beginLoad(group.name, this.#item[1]) : undefined;
    const running = this.#runWithLease(lease, cached);
    const { value, bytes, fields } = await running.catch(async (error: unknown) => {
      load.outcome = { error };
      await this.#fill(lease, failed);
      throw error;
    });
    // A value that cannot be encoded cannot be shared either, so the other callers load their own.
    if (bytes === undefined && value !== undefined) load.until = 0;
    else load.outcome = { bytes };
    const ttlMs = fields.find(([number]) => number === pb.FillRequest_ttlMs)?.[1];
    if (load.outcome) keep?.(bytes, typeof ttlMs === "number" ? ttlMs : this.#outageMs);
    const filled = this.#store(load, reply, fields);
    const { waitUntil } = this.#calls.options;
    waitUntil?.(filled);
    if (waitUntil === undefined || this.#options.onStatus) {
      await this.#endsInTime(filled);
      load.status ??= "STALE";
    }
    // A miss must return the same types as a hit.
    const decoded = this.#decode(bytes);
    return { value: decoded === undefined ? value : decoded, status: load.status ?? "LOADED" };
  }

  /** Sends the result of a load to the cache, and sets its status. Never rejects. */
  async #store(
    load: SharedLoad,
    reply: ProtoMessage | undefined,
    fields: readonly ProtoField[],
  ): Promise<void> {
    const lease = leaseOf(reply);
    let isUnstorable = fields === releaseFields;
    const response = await this.#fill(lease, fields, (error) => {
      // What may be outdated must stay out of other caches too.
      if (error.retryable) load.status = "STALE";
      else if (error.outcome === "refused") warnNotStored(this.#item[0], error);
      isUnstorable = valueErrors.test(error.code);
    });
    load.status ??=
      response?.number(pb.FillResponse_status) === pb.FillResponse_Status_SUPERSEDED
        ? "STALE"
        : "LOADED";
    // No refresh can replace the old value, so it would be served for its whole grace period.
    if (isUnstorable && reply?.number(pb.GetResponse_status) === stale)
      await this.#dropReloadable();
    // Other callers would wait for the lease of a rejected value until it expires.
    if (response === undefined) await this.#fill(lease, releaseFields);
  }

  /** A refresh may outlast the callers' timeout, unless the application has chosen that. */
  #runWithLease(lease: Lease, cached: Value | undefined): Promise<Loaded<Value>> {
    const isRenewed = cached !== undefined && this.#options.hardTimeout === undefined;
    const renewableMs = isRenewed && lease?.number(pb.Lease_renewableMs);
    const limitMs = renewableMs || this.#hardMs;
    const load = { until: Date.now() + limitMs };
    const renew = (): void => {
      this.#send("Get", [
        [pb.GetRequest_lease, pb.GetRequest_LeaseMode_IF_MISS],
        [pb.GetRequest_renew, lease?.bytes(pb.Lease_token)],
      ]).catch(() => undefined);
    };
    const timer = renewableMs ? setInterval(renew, defaultHardMs / renewalsPerLease) : undefined;
    this.#calls.loads.add(load);
    return this.#runLoader(lease, cached, limitMs).finally(() => {
      clearInterval(timer);
      this.#calls.loads.delete(load);
    });
  }

  async #runLoader(
    lease: Lease,
    cached: Value | undefined,
    limitMs: number,
  ): Promise<Loaded<Value>> {
    const added: string[] = [];
    let negativeTtl: Ttl | undefined;
    const expiry = new AbortController();
    const result = this.#loader({
      signal: expiry.signal,
      stale: cached,
      setTags: (tags) => void added.push(...checkTags(tags, Number.POSITIVE_INFINITY)),
      notFound: (options) => {
        checkOptions("notFound", options ?? {}, { ttl: true });
        negativeTtl = options?.ttl;
        return undefined;
      },
    });
    const loaded = await raceWithTimeout(limitMs, [
      Promise.resolve(result).then((value) => ({ value })),
    ]);
    if (loaded === undefined) {
      const error = timeoutError(limitMs);
      expiry.abort(error);
      throw error;
    }
    const { value } = loaded;
    const own = checkTags(tagsFor(value, this.#options.tags), Number.POSITIVE_INFINITY);
    const tags: ProtoField = [pb.FillRequest_tags, checkTags([...new Set([...own, ...added])])];
    const ttl = ttlFields(
      value === undefined ? negativeTtl : ttlFor(value, this.#options.ttl),
      pb.FillRequest_ttlMs,
    );
    const common = [tags, ...this.#fillFields];
    if (value === undefined)
      return { value, bytes: undefined, fields: [...common, notFound, ...ttl] };
    const bytes = this.#encode(value);
    if (bytes === undefined) return { value, bytes, fields: releaseFields };
    const stored: ProtoField[] =
      value === null ? nullFields(bytes, ttl, lease) : [[pb.FillRequest_value, bytes], ...ttl];
    return { value, bytes, fields: [...common, ...stored] };
  }

  /** Returns undefined if the codec cannot encode the value. */
  #encode(value: Value): Uint8Array | undefined {
    try {
      return new Uint8Array(encodeValue(this.#codec, value));
    } catch (error) {
      warnNotStored(this.#item[0], error as CacheError);
      return undefined;
    }
  }

  /** Ends the lease, if there is one. Returns the response, unless the request failed. */
  async #fill(
    lease: Lease,
    fields: readonly ProtoField[],
    onError?: (error: CacheError) => void,
  ): Promise<ProtoMessage | undefined> {
    try {
      if (lease === undefined) return undefined;
      const reply = await this.#send("Fill", [
        [pb.FillRequest_token, lease.bytes(pb.Lease_token)],
        ...fields,
      ]);
      this.#calls.writes.record(this.#item[1], reply, pb.FillResponse_fence);
      return reply;
    } catch (error) {
      onError?.(error as CacheError);
      return undefined;
    }
  }

  /** Returns false if the item was kept, since it may be irreplaceable, or the request failed. */
  #dropReloadable(): Promise<boolean> {
    // ⚑ fetch-cleanup-is-no-delete
    return this.#send("Invalidate", dropReloadableFields).then(Boolean, () => false);
  }

  /** A load stores a reloadable value, so it cannot call the methods that change data. */
  #send(
    method: "Get" | "Fill" | "Invalidate",
    fields: readonly ProtoField[] = [],
    options?: Parameters<FetchCalls["call"]>[2],
  ): Promise<ProtoMessage> {
    const [namespace, key] = this.#item;
    return this.#calls.call(
      `CacheService/${method}`,
      [[pb.GetRequest_namespace, namespace], [pb.GetRequest_key, key], ...fields],
      options,
    );
  }
}

function timeoutError(ms: number, isOriginBusy = false): CacheError {
  const text = `the value was not loaded within ${ms} ms; see hardTimeout`;
  return new CacheError(isOriginBusy ? "ORIGIN_BUSY" : "DEADLINE_EXCEEDED", text, {
    retryable: true,
  });
}

function leaseOf(reply: ProtoMessage | undefined): Lease {
  return reply?.messages(pb.GetResponse_lease)[0];
}

/**
 * Most loaders mean "not found" by null. Readers get it as a value, but it is cached no longer than
 * the negative caching TTL, and without a grace period.
 */
function nullFields(bytes: Uint8Array, [ttl]: readonly ProtoField[], lease: Lease): ProtoField[] {
  const negativeMs = lease?.number(pb.Lease_ttlNegativeMs) ?? defaultNegativeMs;
  if (negativeMs === 0) return [notFound];
  const ttlMs = typeof ttl?.[1] === "number" ? Math.min(ttl[1], negativeMs) : negativeMs;
  return [
    [pb.FillRequest_value, bytes],
    [pb.FillRequest_ttlMs, ttlMs],
    [pb.FillRequest_graceMs, 0],
  ];
}
