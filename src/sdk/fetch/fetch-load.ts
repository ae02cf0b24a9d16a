// `getOrLoad` for `holdfast/fetch`. The cluster's load leases prevent cache stampedes: one caller
// across all processes loads a value, and it is not stored if it was invalidated in the meantime.

import type { Codec } from "../codec.js";
import type { Key, Ttl } from "../item-fields.js";
import type { Loader, LoadOptions } from "../load/load-options.js";
import { type FetchCalls, raceWithTimeout } from "./fetch-calls.js";
import { decodeValue, encodeValue } from "./fetch-codecs.js";
import { CacheError, invalid } from "./fetch-error.js";
import {
  checkInteger,
  checkKey,
  checkTags,
  concernOf,
  parseMs,
  ttlFields,
} from "./fetch-fields.js";
import {
  inLoadGroup,
  isRunning,
  type LoadGroup,
  outcomeFilter,
  type SharedLoad,
} from "./load-groups.js";
import type { ProtoField, ProtoMessage } from "./proto-bytes.js";

const ifMissOrStale = 2;
/** The values of `GetResponse.Status`. */
const [hit, stale, negative, loading] = [1, 2, 4, 5];
/** The fields of a `FillRequest` that end a lease without a value. */
const failed: ProtoField[] = [[6, true]];
const releaseFields: ProtoField[] = [...failed, [17, true]];
/** The fields of an `InvalidateRequest` for the mode DROP_COPY, in this cluster only. */
const dropCopyFields: ProtoField[] = [
  [4, 2],
  [8, true],
];
const defaultHardMs = 10_000;
const hardMsMax = 60_000;
/** Milliseconds between checks of another caller's load. */
const pollMs = 10;
/** Errors in the caller's arguments or credentials. Falling back to the origin would hide them. */
const callerErrors =
  /^(?:INVALID_ARGUMENT|KEY_TOO_LARGE|UNKNOWN_NAMESPACE|UNAUTHENTICATED|PERMISSION_DENIED)$/;

type Namespace<Value> = {
  readonly name: string;
  readonly codec: Codec<Value>;
  readonly calls: FetchCalls;
};
/** The token of a load lease, if the caller has one. */
type Lease = Uint8Array | undefined;

/** One call of `getOrLoad`. */
export class FetchLoad<Value> {
  readonly #codec: Codec<Value>;
  readonly #calls: FetchCalls;
  readonly #item: readonly [namespace: string, key: Key];
  readonly #loader: Loader<Value>;
  readonly #options: LoadOptions<Value>;
  readonly #hardMs: number;
  readonly #softMs: number | undefined;
  readonly #ttlFields: readonly ProtoField[];
  readonly #fillFields: readonly ProtoField[];

  /** @throws {CacheError} INVALID_ARGUMENT, before a lease is taken */
  constructor(
    { name, codec, calls }: Namespace<Value>,
    key: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value>,
  ) {
    const { tags = [], grace, hardTimeout = defaultHardMs } = options;
    if (typeof loader !== "function") throw invalid("loader must be a function");
    if (typeof tags !== "function") checkTags(tags);
    this.#codec = codec;
    this.#calls = calls;
    this.#item = [name, checkKey(key)];
    this.#loader = loader;
    this.#options = options;
    this.#hardMs = Math.min(hardMsMax, parseMs("hardTimeout", hardTimeout));
    // Without `waitUntil`, the runtime may drop a background load, so callers wait by default.
    const soft = options.softTimeout ?? (calls.options.waitUntil && 0);
    this.#softMs = soft === undefined ? soft : Math.min(hardMsMax, parseMs("softTimeout", soft));
    this.#ttlFields = ttlFields(options.ttl, 7);
    this.#fillFields = [
      [9, checkInteger("ttlJitterPct", options.ttlJitterPct, 100)],
      [11, grace === undefined ? undefined : parseMs("grace", grace)],
      [12, concernOf(options)],
    ];
  }

  run(): Promise<Value | undefined> {
    const { signal } = this.#options;
    return new Promise((resolve, reject) => {
      if (signal?.aborted) throw signal.reason;
      const abort = (): void => reject(signal?.reason);
      signal?.addEventListener("abort", abort);
      inLoadGroup(this.#calls.options, this.#item, (group) => this.#getOrLoad(group))
        .then(resolve, reject)
        .finally(() => signal?.removeEventListener("abort", abort));
    });
  }

  async #getOrLoad(group: LoadGroup): Promise<Value | undefined> {
    const until = Date.now() + this.#hardMs;
    const usableOutcome = outcomeFilter(group);
    // The first request does not block, so that an unresponsive node is noticed early.
    for (let waitMs = 0; ; waitMs = Math.max(1, until - Date.now())) {
      const reply = await this.#getOrLease(waitMs);
      const status = reply?.number(1);
      const lease = leaseOf(reply);
      const cached = reply && (status === hit || status === stale) ? this.#read(reply) : undefined;
      if (lease === undefined) {
        if (cached !== undefined || status === negative) return cached;
        // A fresh value gets no lease, so one that cannot be decoded has to be removed first.
        if (status === hit && waitMs === 0 && (await this.#dropCopy())) continue;
      }
      let { load } = group;
      while (lease === undefined && isRunning(load, until)) {
        await raceWithTimeout(pollMs);
        if (usableOutcome(load) === undefined) load = group.load;
      }
      const outcome = usableOutcome(load);
      if (outcome !== undefined) {
        await this.#fill(lease, releaseFields);
        if ("bytes" in outcome) return outcome.bytes && decodeValue(this.#codec, outcome.bytes);
        if (cached !== undefined) return cached;
        throw outcome.error;
      }
      if (status !== loading) {
        const fresh = this.#load(group, lease, cached);
        return cached === undefined ? fresh : this.#freshOrCached(cached, fresh);
      }
      if (Date.now() >= until) throw this.#timeout(reply?.number(18) === 1);
    }
  }

  /** Requests the value or the load lease. Returns undefined if the cache is unavailable. */
  async #getOrLease(waitMs: number): Promise<ProtoMessage | undefined> {
    const fields: ProtoField[] = [
      [6, ifMissOrStale],
      [7, waitMs],
      [8, true],
      [10, this.#hardMs],
    ];
    const timeoutMs = Math.min(this.#calls.timeoutMs, this.#hardMs);
    const onUnused = (reply: ProtoMessage): void => void this.#fill(leaseOf(reply), releaseFields);
    try {
      return await this.#send("Get", fields, { timeoutMs, waitMs, onUnused });
    } catch (error) {
      const { code } = error as CacheError;
      if (code === "PERMISSION_DENIED") {
        // The reader role gets no lease, but may read cached values.
        const reply = await this.#send("Get");
        if (reply.number(1) === hit || reply.number(1) === negative) return reply;
      }
      if (this.#options.strict || callerErrors.test(code)) throw error;
      return undefined;
    }
  }

  /** Returns undefined if the codec cannot decode the value; it is then loaded from the origin. */
  #read(reply: ProtoMessage): Value | undefined {
    try {
      return decodeValue(this.#codec, reply.bytes(2));
    } catch {
      return undefined;
    }
  }

  /** The fresh value if it arrives within `softTimeout`, otherwise the cached one. */
  async #freshOrCached(
    cached: Value,
    fresh: Promise<Value | undefined>,
  ): Promise<Value | undefined> {
    const { waitUntil } = this.#calls.options;
    const settled = fresh.catch(() => cached);
    waitUntil?.(settled);
    if (this.#softMs === undefined) return settled;
    const isInTime =
      this.#softMs > 0 && (await raceWithTimeout(this.#softMs, [settled.then(() => true)]));
    return isInTime ? settled : cached;
  }

  /** Runs the loader, and passes its outcome to the group and the cache. */
  async #load(
    group: LoadGroup,
    lease: Lease,
    cached: Value | undefined,
  ): Promise<Value | undefined> {
    const load: SharedLoad = { until: Date.now() + this.#hardMs };
    group.load = load;
    const { value, bytes, fields } = await this.#runLoader(cached).catch(async (error: unknown) => {
      load.outcome = { error };
      await this.#fill(lease, failed);
      throw error;
    });
    load.outcome = { bytes };
    // Other callers would wait for the lease of a rejected value until it expires.
    const filled = this.#fill(lease, fields).then(
      (isDone) => isDone || this.#fill(lease, releaseFields),
    );
    const { waitUntil } = this.#calls.options;
    if (waitUntil === undefined) await filled;
    else waitUntil(filled);
    return value;
  }

  /** Returns the loaded value, its encoding, and the fields that store it. */
  async #runLoader(
    cached: Value | undefined,
  ): Promise<{ value: Value | undefined; bytes: Uint8Array | undefined; fields: ProtoField[] }> {
    const added: string[] = [];
    let negativeTtl: Ttl | undefined;
    const expiry = new AbortController();
    const result = this.#loader({
      signal: expiry.signal,
      stale: cached,
      setTags: (tags) => void added.push(...checkTags(tags)),
      notFound: (options) => {
        negativeTtl = options?.ttl;
        return undefined;
      },
    });
    const loaded = await raceWithTimeout(this.#hardMs, [
      Promise.resolve(result).then((value) => ({ value })),
    ]);
    if (loaded === undefined) {
      const error = this.#timeout();
      expiry.abort(error);
      throw error;
    }
    const { value } = loaded;
    const { tags = [] } = this.#options;
    const optionTags = typeof tags !== "function" ? tags : value === undefined ? [] : tags(value);
    const bytes = value === undefined ? undefined : new Uint8Array(encodeValue(this.#codec, value));
    const fields: ProtoField[] = [
      bytes ? [4, bytes] : [5, true],
      [10, checkTags([...new Set([...checkTags(optionTags), ...added])])],
      ...(bytes ? this.#ttlFields : ttlFields(negativeTtl, 7)),
      ...this.#fillFields,
    ];
    return { value, bytes, fields };
  }

  /** Ends the lease, if there is one. Returns false if the request failed. */
  async #fill(lease: Lease, fields: readonly ProtoField[]): Promise<boolean> {
    try {
      if (lease !== undefined) await this.#send("Fill", [[3, lease], ...fields]);
      return true;
    } catch {
      return false;
    }
  }

  /** Returns false if the item was kept, since it may be the only copy, or the request failed. */
  #dropCopy(): Promise<boolean> {
    // ⚑ fetch-cleanup-is-no-delete
    return this.#send("Invalidate", dropCopyFields).then(Boolean, () => false);
  }

  /** A load maintains a copy, so it has no access to the methods that change data. */
  #send(
    method: "Get" | "Fill" | "Invalidate",
    fields: readonly ProtoField[] = [],
    options?: Parameters<FetchCalls["call"]>[2],
  ): Promise<ProtoMessage> {
    const [namespace, key] = this.#item;
    return this.#calls.call(
      `CacheService/${method}`,
      [[1, namespace], [2, key], ...fields],
      options,
    );
  }

  #timeout(isOriginBusy = false): CacheError {
    const text = `the value was not loaded within its hardTimeout of ${this.#hardMs} ms`;
    return new CacheError(isOriginBusy ? "ORIGIN_BUSY" : "DEADLINE_EXCEEDED", text, {
      retryable: true,
    });
  }
}

function leaseOf(reply: ProtoMessage | undefined): Lease {
  return reply?.messages(8)[0]?.bytes(1);
}
