// `getOrLoad` for `holdfast/fetch`. The cluster's load leases prevent cache stampedes: one caller
// across all processes loads a value, and it is not stored if it was invalidated in the meantime.

import type { Codec } from "../codec.js";
import type { Key } from "../item-fields.js";
import type { LoadContext, Loader, LoadOptions } from "../load/load-options.js";
import type { FetchCalls } from "./fetch-calls.js";
import { CacheError } from "./fetch-error.js";
import { concernOf, keyOf, msOf, tagsOf, ttlFields } from "./fetch-fields.js";
import type { ProtoField, ProtoMessage } from "./proto-bytes.js";

const ifMissOrStale = 2;
const [hit, stale, miss, negative] = [1, 2, 3, 4];
const usualHardMs = 10_000;
const hardMsMax = 60_000;
/** Errors in the caller's arguments or credentials. Falling back to the origin would hide them. */
const ownErrors =
  /^(?:INVALID_ARGUMENT|KEY_TOO_LARGE|UNKNOWN_NAMESPACE|UNAUTHENTICATED|PERMISSION_DENIED)$/;

/** A load lease, and the stale value that the load replaces. */
type Claim<Value> = { readonly token: Uint8Array; readonly stale: Value | undefined };

export class FetchLoads<Value> {
  readonly #name: string;
  readonly #codec: Codec<Value>;
  readonly #calls: FetchCalls;

  constructor(name: string, codec: Codec<Value>, calls: FetchCalls) {
    this.#name = name;
    this.#codec = codec;
    this.#calls = calls;
  }

  load(key: Key, loader: Loader<Value>, options: LoadOptions<Value>): Promise<Value | undefined> {
    // Loads are not coalesced here: one that began before an invalidation has an old value, and
    // edge runtimes cancel a request's work when the request ends. The lease still allows only one
    // load.
    const running = this.#begin(key, loader, options);
    const { signal } = options;
    if (signal === undefined) return running;
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(signal.reason);
      if (signal.aborted) abort();
      signal.addEventListener("abort", abort, { once: true });
      running.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
    });
  }

  async #begin(
    key: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value>,
  ): Promise<Value | undefined> {
    const hardMs = Math.min(hardMsMax, msOf("hardTimeout", options.hardTimeout ?? usualHardMs));
    const until = Date.now() + hardMs;
    for (;;) {
      const waitMs = Math.max(0, until - Date.now());
      const reply = await this.#ask(key, hardMs, waitMs, options);
      // If the cache is unavailable, fall back to the origin.
      if (reply === undefined) return (await this.#run(loader, undefined, hardMs)).value;
      const status = reply.number(1);
      const value = status === hit || status === stale ? this.#read(reply) : undefined;
      const [lease] = reply.messages(8);
      if (lease !== undefined) {
        const claim = { token: lease.bytes(1), stale: value };
        const loading = this.#fill(key, loader, options, claim, hardMs);
        return value === undefined ? loading : this.#behind(loading, value);
      }
      if (value !== undefined || status === negative) return value;
      if (status === miss || status === hit || status === stale)
        return (await this.#run(loader, undefined, hardMs)).value;
      if (waitMs > 0) continue;
      const isBusy = reply.number(18) === 1;
      const text = `the value was not loaded within its hardTimeout of ${hardMs} ms`;
      throw new CacheError(isBusy ? "ORIGIN_BUSY" : "DEADLINE_EXCEEDED", text, { retryable: true });
    }
  }

  /** Requests the value or the load lease. Returns undefined if the cache is unavailable. */
  async #ask(
    key: Key,
    hardMs: number,
    waitMs: number,
    { strict }: LoadOptions<Value>,
  ): Promise<ProtoMessage | undefined> {
    const fields: ProtoField[] = [
      [1, this.#name],
      [2, keyOf(key)],
      [6, ifMissOrStale],
      [7, waitMs],
      [8, true],
      [10, hardMs],
    ];
    try {
      return await this.#calls.call("CacheService/Get", fields, {}, waitMs);
    } catch (error) {
      if ((error as CacheError).code === "PERMISSION_DENIED") {
        // The reader role gets no lease, but may read cached values.
        const reply = await this.#calls.call("CacheService/Get", fields.slice(0, 2));
        if (reply.number(1) === hit || reply.number(1) === negative) return reply;
      }
      if (strict || ownErrors.test((error as CacheError).code)) throw error;
      return undefined;
    }
  }

  /** Returns undefined if the codec cannot decode the value; it is then loaded from the origin. */
  #read(reply: ProtoMessage): Value | undefined {
    try {
      return this.#codec.decode(reply.bytes(2));
    } catch {
      return undefined;
    }
  }

  /** Returns the stale value and revalidates in the background, if the runtime allows that. */
  async #behind(loading: Promise<Value | undefined>, value: Value): Promise<Value | undefined> {
    const { waitUntil } = this.#calls.options;
    const loaded = loading.catch(() => value);
    if (waitUntil === undefined) return loaded;
    waitUntil(loaded);
    return value;
  }

  async #run(loader: Loader<Value>, old: Value | undefined, hardMs: number) {
    const added: string[] = [];
    let negativeTtl: NonNullable<Parameters<LoadContext<Value>["notFound"]>[0]>["ttl"];
    const late = new AbortController();
    const text = `the load took longer than its hardTimeout of ${hardMs} ms`;
    const error = new CacheError("DEADLINE_EXCEEDED", text);
    let timer: ReturnType<typeof setTimeout> | undefined;
    const expired = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        late.abort(error);
        reject(error);
      }, hardMs);
    });
    const context: LoadContext<Value> = {
      signal: late.signal,
      stale: old,
      setTags: (tags) => void added.push(...tagsOf(tags)),
      notFound: (options) => {
        negativeTtl = options?.ttl;
        return undefined;
      },
    };
    try {
      const value = await Promise.race([loader(context), expired]);
      return { value, added, negativeTtl };
    } finally {
      clearTimeout(timer);
    }
  }

  async #fill(
    key: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value>,
    { token, stale: old }: Claim<Value>,
    hardMs: number,
  ): Promise<Value | undefined> {
    const lease: ProtoField[] = [
      [1, this.#name],
      [2, keyOf(key)],
      [3, token],
    ];
    let fields: ProtoField[];
    let loaded: Value | undefined;
    try {
      const { value, added, negativeTtl } = await this.#run(loader, old, hardMs);
      loaded = value;
      const { tags = [], grace, ttlJitterPct } = options;
      const isThere = value !== undefined;
      const named = typeof tags !== "function" ? tags : isThere ? tags(value) : [];
      fields = [
        isThere ? [4, this.#codec.encode(value)] : [5, true],
        ...ttlFields(isThere ? options.ttl : negativeTtl, 7),
        [9, ttlJitterPct],
        [10, [...tagsOf(named), ...added]],
        [11, grace === undefined ? undefined : msOf("grace", grace)],
        [12, concernOf(options)],
      ];
    } catch (error) {
      // Release the lease, so that the next caller gets it immediately.
      await this.#calls.call("CacheService/Fill", [...lease, [6, true]]).catch(() => undefined);
      throw error;
    }
    const filled = this.#calls.call("CacheService/Fill", [...lease, ...fields]);
    const { waitUntil } = this.#calls.options;
    const settled = filled.catch(() => undefined);
    if (waitUntil === undefined) await settled;
    else waitUntil(settled);
    return loaded;
  }
}
