// `NamespaceClient`, the main application API: reads, writes, `getOrLoad`, invalidation, locks and
// rate limits on the items of one namespace.

import { cache } from "../gen/messages.js";
import { assertValid, namespaceProblem, type Problem } from "../model/argument-check.js";
import { type CacheError, invalid } from "../model/cache-error.js";
import type { Slot } from "../model/ids.js";
import type { ReadMode } from "../model/namespace-config.js";
import { slotOf } from "../model/slot.js";
import { readModes } from "../protocol/wire/read-modes.js";
import { type Encoded, noFields } from "../protocol/wire/request-frames.js";
import { commonFields, itemBytes } from "./call/item-bytes.js";
import {
  DeleteOperation,
  GetOperation,
  type Operation,
  RareOperation,
  type ReadFields,
  type ReadReply,
  type ReplicaRead,
  SetOperation,
  type SetResult,
} from "./call/operation.js";
import { OperationRun } from "./call/operation-run.js";
import { type CallOptions, checkCallOptions, checksTags, noOptions } from "./call-options.js";
import type { Codec, TextFor } from "./codec.js";
import { type LeaderOptions, Leadership } from "./coordination/leader.js";
import { consumeRateLimit, type LimitOptions, type LimitResult } from "./coordination/limit.js";
import { type Held, LockCall, type LockOptions, lockSettings } from "./coordination/lock.js";
import type { RequestSender } from "./coordination/request-sender.js";
import { cappedKeys, hasCappedTag } from "./failover/capped-values.js";
import { inBatches, readAll } from "./in-batches.js";
import { copyOnly, type InvalidateOptions, type InvalidateTargets } from "./invalidator.js";
import {
  checkedArray,
  checkedInteger,
  concernOf,
  copyKey,
  type Key,
  keyBytes,
  slotOfKey,
  tagList,
  ttlFields,
  ttlOf,
  valueBytes,
} from "./item-fields.js";
import { decodeKey, firstPageRequest, type KeysOptions } from "./key-scanner.js";
import { BatchLoads } from "./load/batch-loads.js";
import { type Claim, nearbyClaim } from "./load/load-operations.js";
import type { Loader, LoadOptions, ManyLoader } from "./load/load-options.js";
import { Loads, withStatus } from "./load/loads.js";
import { readForLoader } from "./load/nested-read.js";
import { currentLoader, loadIdOf, type RunningLoader } from "./load/running-loads.js";
import { cachedLookup, type Lookup, lookupToValue, replyToLookup, replyToValue } from "./lookup.js";
import type { NamespaceRules } from "./map/namespace-rules.js";
import type { ReadPolicy } from "./map/read-policy.js";
import type { SeenSlots } from "./map/seen-slots.js";
import type { ClusterMap } from "./map/shard-view.js";
import { checkMethodOptions, rejectUnknown } from "./method-options.js";
import type { NamespaceDeps } from "./namespace-deps.js";
import type { HotNamespace } from "./near/hot-keys.js";
import { type CachedItem, NearReader } from "./near/near-reader.js";
import { avoidingTags } from "./outage/tag-checked-read.js";
import { requireAllWritten, settle } from "./partial-failure.js";
import { fallbackTtlOf, freshnessOf, requestedMode } from "./read-freshness.js";
import { type GetOptions, loaderOption, type ReadOptions } from "./read-options.js";
import type { Receipt } from "./receipt.js";
import { resetOnLoss, trackInSession } from "./session-reads.js";
import {
  encodeExtraFields,
  hasCondition,
  loadStampOf,
  type SetOptions,
  type WriteOptions,
} from "./set-fields.js";
import { dropReloadable, isUnstorable, withOldValueOutcome } from "./unusable-values.js";

export type { GetOptions };

/** The result of `touch`: whether the item existed, and its new TTL (undefined: no expiry). */
export type TouchResult = { readonly touched: boolean; readonly ttlMs: number | undefined };

/** The result of `increment`: the new value, version and remaining TTL (undefined: no expiry). */
export type IncrementResult = {
  readonly value: number;
  readonly version: number;
  readonly ttlMs: number | undefined;
};

/**
 * Reads and writes the items of one namespace. Methods reject only with {@link CacheError}, except
 * that `getOrLoad`, `getOrLoadMany` and `lock` also pass on errors of the application's function
 * and, like `fetch`, the reason of an aborted signal.
 */
export class NamespaceClient<Value> {
  readonly #deps: NamespaceDeps;
  readonly #name: string;
  readonly #encodedName: Encoded;
  /** The encoded fields shared by all `set` requests; created lazily. */
  #commonFields: Encoded | undefined;
  /** The name's validation error, if any. Every operation is rejected with it. */
  readonly #nameProblem: Problem | undefined;
  readonly #codec: Codec<Value>;
  /** The application's near cache. */
  readonly #appReader: NearReader<Value> | undefined;
  /** The reader used outside sessions. Session reads always go to the cluster. */
  readonly #defaultReader: NearReader<Value> | undefined;
  readonly #hot: HotNamespace | undefined;
  /** Caches hot keys if the application has no near cache. */
  #hotKeyReader: NearReader<Value> | undefined;
  #loads: Loads<Value> | undefined;

  /** The sequence numbers observed by the session, if this client belongs to one. */
  readonly #seen: SeenSlots | undefined;
  /** The namespace's read policy, and the map that it was taken from. */
  #policy: ReadPolicy | undefined;
  #policyMap: ClusterMap | undefined;

  /**
   * @internal
   * @throws {CacheError} INVALID_ARGUMENT when the name is not a string
   */
  constructor(name: string, codec: Codec<Value>, deps: NamespaceDeps, seen?: SeenSlots) {
    if (typeof name !== "string") {
      throw invalid(`a namespace name must be a string, not ${typeof name}`);
    }
    this.#name = name;
    this.#nameProblem = namespaceProblem(name);
    this.#encodedName = this.#nameProblem === undefined ? commonFields(name) : noFields;
    this.#seen = seen;
    this.#codec = codec;
    this.#deps = deps;
    const near = deps.near?.namespace(name);
    this.#hot = deps.hot?.namespace(name);
    if (deps.near && near)
      this.#appReader = new NearReader(deps.near, near, codec, { hot: this.#hot });
    if (seen === undefined) this.#defaultReader = this.#appReader;
  }

  /** The namespace's name. */
  get name(): string {
    return this.#name;
  }

  /** Returns the value of a key, or undefined on a miss. */
  get(key: Key, options: GetOptions = noOptions): Promise<Value | undefined> {
    return rejectUnknown("get", options) ?? this.#get(key, options);
  }

  /** Private, so that instrumented subclasses do not count internal reads as separate calls. */
  #get(key: Key, options: GetOptions): Promise<Value | undefined> {
    const loader = currentLoader();
    if (loader !== undefined) return this.#readInLoader(loader, key, options).then(lookupToValue);
    const cached = this.#nearValue(key, options);
    if (cached !== undefined) return cached.promise as Promise<Value>;
    return new Promise((resolve, reject) => {
      this.#read(key, options, replyToValue<Value>, resolve, reject);
    });
  }

  /** Like {@link get}, but also returns the item's version, age and remaining TTL. */
  lookup(key: Key, options: GetOptions = noOptions): Promise<Lookup<Value>> {
    const rejected = rejectUnknown("lookup", options);
    if (rejected !== undefined) return rejected;
    const loader = currentLoader();
    if (loader !== undefined) return this.#readInLoader(loader, key, options);
    return this.#lookup(key, options);
  }

  #lookup(key: Key, options: GetOptions): Promise<Lookup<Value>> {
    const cached = this.#nearValue(key, options);
    if (cached !== undefined) return Promise.resolve(cachedLookup(cached.fields, this.#deps.now()));
    return new Promise((resolve, reject) => {
      this.#read(key, options, replyToLookup<Value>, resolve, reject);
    });
  }

  #readInLoader(loader: RunningLoader, key: Key, options: GetOptions): Promise<Lookup<Value>> {
    return readForLoader(loader, this.#deps, {
      key,
      options,
      calls: this.#getLoads().calls,
      lookup: this.#lookup.bind(this),
      mayLag: () =>
        this.#modeOf(options) !== "linearizable" || this.#nearValue(key, options) !== undefined,
    });
  }

  /**
   * Returns the values in key order, with undefined for misses.
   * @throws {CacheError} if any read fails. Its `results` has a value or an error for each key
   */
  getMany(keys: readonly Key[], options: GetOptions = noOptions): Promise<(Value | undefined)[]> {
    const rejected = rejectUnknown("getMany", options);
    if (rejected !== undefined) return rejected;
    return readAll(keys, (key) => this.#get(key, options));
  }

  /**
   * Returns the cached value, or on a miss calls `loader` and caches the result (cache-aside).
   * Resolves to undefined if the origin has no such value.
   *
   * Prevents cache stampedes: of all concurrent callers in all processes, one loads the value and
   * the others receive its result. The value is not stored if the key was written or invalidated
   * after the load began. If it has tags, and the loader has read a cached value that may have been
   * invalidated, the result is returned but not stored.
   *
   * A loader error rejects the call unless a stale value is available. If the cache is unavailable,
   * this process calls the loader directly, unless `strict` is set.
   */
  getOrLoad(
    key: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value> = noOptions,
  ): Promise<Value | undefined> {
    const rejected = rejectUnknown("getOrLoad", options);
    if (rejected !== undefined) return rejected;
    const cached = currentLoader() ? undefined : this.#nearValue(key, noOptions);
    if (cached === undefined) return this.#getLoads().getOrLoad(key, loader, options);
    const hit = cached.promise as Promise<Value>;
    return options.onStatus ? withStatus(hit, { key, status: "HIT" }, options.onStatus) : hit;
  }

  /**
   * Like {@link getOrLoad} for many keys, with one request per node and one `loader` call for all
   * keys that this caller must load. Returns the values in key order.
   */
  getOrLoadMany<Name extends Key>(
    keys: readonly Name[],
    loader: ManyLoader<Name, Value>,
    options: LoadOptions<Value> = noOptions,
  ): Promise<(Value | undefined)[]> {
    const rejected = rejectUnknown("getOrLoadMany", options);
    if (rejected !== undefined) return rejected;
    return new BatchLoads(this.#getLoads()).getOrLoadMany(keys, loader, options);
  }

  /** Without a codec, writes a string as UTF-8. */
  set(key: Key, value: Value | TextFor<Value>, options?: SetOptions): Promise<SetResult>;
  /** Writes an item. Retries never apply the write twice. */
  set(key: Key, value: Value, options?: SetOptions): Promise<SetResult>;
  set(key: Key, value: Value, options: SetOptions = noOptions): Promise<SetResult> {
    return rejectUnknown("set", options) ?? this.#setOrDelete(key, value, options);
  }

  #setOrDelete(key: Key, value: Value, options: SetOptions): Promise<SetResult> {
    const written = this.#set(key, value, options);
    if (!options.orDelete) return written;
    return written.catch((error: unknown) => this.#deleteOld(key, error, options));
  }

  async #deleteOld(key: Key, error: unknown, options: SetOptions): Promise<never> {
    // A conditional write might not have replaced the item, so do not delete it.
    if (!isUnstorable(error) || hasCondition(options)) throw error;
    const { timeoutMs, signal } = options;
    throw await withOldValueOutcome(error, this.#dropReloadable(key, { timeoutMs, signal }));
  }

  #dropReloadable(key: Key, options: InvalidateOptions): Promise<number | undefined> {
    // ⚑ cleanup-is-no-delete
    return dropReloadable(this.rules, options, (cleanup) =>
      this.#runInvalidation({ keys: [keyBytes(key)], tags: [] }, cleanup),
    );
  }

  #set(key: Key, value: Value, options: SetOptions): Promise<SetResult> {
    const parts = this.#deps;
    const written = new Promise<SetResult>((resolve, reject) => {
      assertValid(this.#nameProblem);
      checkCallOptions(options);
      const operation = new SetOperation(this.#setFields(key, value, options), parts.own);
      const run = new OperationRun(parts, operation, options, resolve, reject);
      run.on(this.#name, key).begin(parts.inFlight);
    });
    const isUntracked = this.#seen === undefined && this.#notifiedReader() === undefined;
    return !parts.fallback.isOpen && isUntracked ? written : this.#trackWrite(key, written);
  }

  #setFields(key: Key, value: Value, options: SetOptions) {
    const { identities } = this.#deps;
    this.#commonFields ??= commonFields(this.#name, identities.clientId);
    return {
      common: this.#commonFields,
      item: itemBytes(key, valueBytes(this.#codec, value)),
      ttlMs: ttlOf(options.ttl),
      loadStamp: loadStampOf(options),
      rare: options === noOptions ? noFields : encodeExtraFields(options),
      writeConcern: concernOf(options.writeConcern),
      // Allocated last: an unused request id would block trimming of the deduplication table.
      requestSeq: identities.nextSeq(),
    };
  }

  #trackWrite(key: Key, written: Promise<SetResult>): Promise<SetResult> {
    return written.then((result) => {
      this.#recordWrite(key, slotOfKey(key), result.version);
      return result;
    });
  }

  /**
   * Writes many items, not atomically. Returns their results in order.
   * @throws {CacheError} once all have settled, if any has failed. Its `results` has a result or an
   * error for each entry
   */
  async setMany(
    entries: Iterable<readonly [Key, Value]>,
    options: SetOptions = noOptions,
  ): Promise<SetResult[]> {
    const rejected = rejectUnknown("setMany", options);
    if (rejected !== undefined) return rejected;
    if (typeof entries?.[Symbol.iterator] !== "function" || typeof entries === "string") {
      throw invalid("entries must be [key, value] pairs or a Map");
    }
    const write = (entry: readonly [Key, Value]) => this.#setPair(entry, options);
    return requireAllWritten(await inBatches([...entries], (batch) => settle(batch.map(write))));
  }

  async #setPair(entry: readonly [Key, Value], options: SetOptions): Promise<SetResult> {
    if (!Array.isArray(entry)) {
      throw invalid(`an entry must be a [key, value] pair, not ${JSON.stringify(entry)}`);
    }
    if (entry.at(2) === undefined) return this.#setOrDelete(entry[0], entry[1], options);
    throw invalid("an entry must be a [key, value] pair; pass options after the entries");
  }

  /** @internal */
  get rules(): NamespaceRules | undefined {
    return this.#deps.rules ?? this.#deps.router.map.rules.get(this.#name);
  }

  /** @internal The same object for all namespace clients of one client. */
  get owner(): object {
    return this.#deps.router;
  }

  /** @internal Resolves once {@link rules} is known, and rejects while that is impossible. */
  get connected(): Promise<void> | undefined {
    return this.rules === undefined ? this.#deps.outages?.connected() : undefined;
  }

  /**
   * Deletes an item and invalidates running loads of its key. With write-through or write-behind,
   * it also deletes the row; {@link invalidateKeys} does not. Returns whether the item was cached.
   */
  delete(key: Key, options: CallOptions = noOptions): Promise<boolean> {
    return this.#run(key, options, () => {
      if (options !== noOptions) checkMethodOptions("delete", options);
      const item = itemBytes(key);
      const { identities } = this.#deps;
      this.#commonFields ??= commonFields(this.#name, identities.clientId);
      const fields = { common: this.#commonFields, item, requestSeq: identities.nextSeq() };
      return new DeleteOperation(fields, (sequence) => {
        this.#recordWrite(key, item.slot, sequence);
      });
    });
  }

  /**
   * Resets an item's TTL to `options.ttl`. Default: the namespace's `ttl_default`.
   * @throws {CacheError} INVALID_ARGUMENT if that default would remove the item's expiry
   */
  touch(key: Key, options: WriteOptions = noOptions): Promise<TouchResult> {
    const rejected = rejectUnknown("touch", options);
    if (rejected !== undefined) return rejected;
    return this.#run(key, options, () => {
      const bytes = keyBytes(key);
      const slot = slotOf(bytes);
      return new RareOperation("touch", slot, this.#writeFields(bytes, options), (reply) => {
        this.#recordWrite(key, slot, reply.fence?.sequence);
        const touched = reply.status === cache.v1.TouchResponse.Status.TOUCHED;
        return { touched, ttlMs: reply.ttlMs ?? undefined };
      });
    });
  }

  /**
   * Atomically adds `delta` to an integer stored as decimal text. A missing item starts at
   * `initial` (default: 0). `ttl` applies only when the item is created, so a counter with a `ttl`
   * is a fixed window that starts at its first increment.
   */
  increment(
    key: Key,
    delta = 1,
    options: WriteOptions & { readonly initial?: number | undefined } = noOptions,
  ): Promise<IncrementResult> {
    const rejected = rejectUnknown("increment", options);
    if (rejected !== undefined) return rejected;
    return this.#run(key, options, () => {
      const bytes = keyBytes(key);
      const { MIN_SAFE_INTEGER: min, MAX_SAFE_INTEGER: max } = Number;
      checkedInteger("delta", delta, min, max);
      const initial = checkedInteger("initial", options.initial ?? 0, min, max);
      const request = { delta, initial, ...this.#writeFields(bytes, options) };
      const slot = slotOf(bytes);
      return new RareOperation("increment", slot, request, (reply) => {
        this.#recordWrite(key, slot, reply.fence?.sequence);
        const { value, version, ttlMs } = reply;
        return { value, version, ttlMs: ttlMs ?? undefined };
      });
    });
  }

  /** Applies a sliding-window rate limit: allows at most `max` events for the key in any `per`. */
  limit(key: Key, options: LimitOptions): Promise<LimitResult> {
    return consumeRateLimit(this.#sender(key), this.#deps.identities, key, options);
  }

  /**
   * Runs `work` under a distributed lock. Requires a namespace with `eviction=none
   * write_concern=insync min_in_sync=2`. A paused process cannot notice that it has lost the lock,
   * so have the database check the fencing token `fence`.
   * @throws {CacheError} DEADLINE_EXCEEDED if the lock is not acquired within `wait`
   * @throws {CacheError} CONFLICT if the lock was lost while `work` ran
   */
  async lock<Result>(
    key: Key,
    work: (held: Held) => Promise<Result> | Result,
    options: LockOptions = {},
  ): Promise<Result> {
    if (typeof work !== "function") {
      throw invalid("work must be a function: lock(key, work, options)");
    }
    return new LockCall(this.#sender(key), key, lockSettings(options)).run(work);
  }

  /**
   * Joins a leader election: `work` runs in one of the participating processes until its signal is
   * aborted, and then another takes over. Requires the same namespace settings as {@link lock}.
   */
  leader(
    key: Key,
    work: (held: Held) => Promise<unknown> | unknown,
    options: LeaderOptions = {},
  ): Leadership {
    return new Leadership(this.#sender(key), key, work, options);
  }

  #sender(key: Key): RequestSender {
    return { namespace: this.#name, run: (options, make) => this.#run(key, options, make) };
  }

  /** Invalidates these keys. @throws {CacheError} INDETERMINATE if it may be partial; retry */
  async invalidateKeys(keys: readonly Key[], options: InvalidateOptions = {}): Promise<Receipt> {
    checkMethodOptions("invalidateKeys", options);
    return this.#invalidate({ keys: checkedArray("keys", keys).map(keyBytes), tags: [] }, options);
  }

  /** Invalidates every item in this namespace that has one of these tags. */
  async invalidateTags(tags: readonly string[], options: InvalidateOptions = {}): Promise<Receipt> {
    checkMethodOptions("invalidateTags", options);
    const all = tagList(tags, Number.POSITIVE_INFINITY);
    return this.#invalidate({ keys: [], tags: all }, options);
  }

  /** Invalidates every item in this namespace. */
  async invalidateAll(options: InvalidateOptions = {}): Promise<Receipt> {
    checkMethodOptions("invalidateAll", options);
    return this.#runInvalidation({ keys: [], tags: [] }, options);
  }

  /**
   * Scans the keys, as strings or, if not valid UTF-8, as bytes. A key that exists throughout the
   * scan is returned once, or more often if a shard is split. Other keys may be missed.
   */
  async *keys(options: KeysOptions = {}): AsyncGenerator<Key, void, undefined> {
    assertValid(this.#nameProblem);
    checkMethodOptions("keys", options);
    checkCallOptions(options);
    let request = firstPageRequest(this.#name, options);
    do {
      const { keys, cursor } = await this.#deps.keys.page(request, options);
      for (const key of keys) yield decodeKey(key);
      request = { ...request, cursor };
    } while (request.cursor !== 0);
  }

  /** An empty list is a no-op here. On the wire, it would mean the whole namespace. */
  #invalidate(targets: InvalidateTargets, options: InvalidateOptions): Promise<Receipt> {
    if (targets.keys.length + targets.tags.length === 0) {
      return Promise.resolve({ id: "", shards: [], appliedMs: {}, mapVersion: 0 });
    }
    return this.#runInvalidation(targets, options);
  }

  /** Also invalidates the near cache before the call resolves. */
  async #runInvalidation(targets: InvalidateTargets, options: InvalidateOptions): Promise<Receipt> {
    assertValid(this.#nameProblem);
    const { invalidator, inFlight, outages, fallback } = this.#deps;
    const send = () => invalidator.run(this.#name, targets, options);
    const running = outages?.invalidate(this.#name, targets, options, send) ?? send();
    const receipt = await (inFlight?.add(running) ?? running).finally(() => {
      if (!(copyOnly in Object(options))) fallback.values.remove(this.#name, targets);
    });
    fallback.recordSuccess();
    this.#seen?.recordAll(receipt.shards);
    this.#deps.own?.recordAll(receipt.shards);
    if (targets.keys.length > 0) this.#notifiedReader()?.onKeysInvalidated(targets.keys, receipt);
    else this.#notifiedReader()?.onTagsInvalidated(targets.tags);
    return receipt;
  }

  /** Updates the session and the near cache after a write of this client. */
  #recordWrite(key: Key, slot: Slot, sequence = 0): void {
    // Fallback loads in flight may predate this write, so later callers must not join them.
    this.#deps.fallback.recordSuccess();
    this.#seen?.note(slot, sequence);
    this.#deps.own?.note(slot, sequence);
    this.#notifiedReader()?.onWrite(key, sequence);
  }

  /** The policy for reads without an explicit mode; undefined means read from the primary. */
  #defaultPolicy(): ReadPolicy | undefined {
    const { map } = this.#deps.router;
    if (map !== this.#policyMap) {
      this.#policyMap = map;
      this.#policy = map.readPolicies.get(this.#name);
    }
    return this.#policy;
  }

  /** For loads: reads a key from a nearby replica, if the namespace allows that. */
  #readNearby(key: Key, timeoutMs: number, loader: number): Promise<Claim<Value>> | undefined {
    const { router, now } = this.#deps;
    if (this.#seen !== undefined || this.#defaultPolicy() === undefined) return undefined;
    if (this.#deps.outages?.hasQueued(this.#name, key)) return undefined;
    if (router.nearest(slotOfKey(key), [], now()) === undefined) return undefined;
    return new Promise((resolve, reject) => {
      this.#read(key, { timeoutMs, [loaderOption]: loader }, nearbyClaim<Value>, resolve, reject);
    });
  }

  #getLoads(): Loads<Value> {
    this.#loads ??= new Loads({
      name: this.#name,
      encodedName: this.#encodedName,
      nameProblem: this.#nameProblem,
      codec: this.#codec,
      parts: this.#deps,
      cached: (key) => this.#nearValue(key, noOptions)?.fields,
      readNearby: (key, timeoutMs, loader) => this.#readNearby(key, timeoutMs, loader),
      fallbackTtlMs: () => this.#deps.settings.outageMs ?? fallbackTtlOf(this.#defaultPolicy()),
      // The value has not changed, so linked clusters keep their items.
      dropReloadable: (key, options) => this.#dropReloadable(key, { local: true, ...options }),
      rules: () => this.rules,
      onTags: (key, tags) => this.#onTags(key, tags),
      beginNearRead: (key) => this.#defaultReader?.begin(key, slotOfKey(key)),
      hot: this.#hot,
      onSequence: (slot, sequence) => this.#seen?.note(slot, sequence),
      onWrite: (key, sequence) => this.#recordWrite(key, slotOfKey(key), sequence),
      set: (key, value, options) => this.#set(key, value, options),
    });
    return this.#loads;
  }

  #read<Result>(
    key: Key,
    options: ReadOptions,
    result: ReadReply<Value, Result>,
    resolve: (result: Result) => void,
    reject: (error: CacheError) => void,
  ): void {
    assertValid(this.#nameProblem);
    checkCallOptions(options);
    const isQueued = this.#deps.outages?.replayer.tagCheck(this.#name);
    if (isQueued !== undefined && !(checksTags in options)) {
      avoidingTags<Value>(isQueued, this.#read.bind(this))(key, options, result, resolve, reject);
      return;
    }
    const item = itemBytes(key);
    const { slot } = item;
    const mode = this.#modeOf(options);
    const plan = mode === "linearizable" ? undefined : this.#readPlan(mode, options);
    // Sessions read from the cluster.
    const hotKey = plan && this.#seen === undefined ? this.#hot?.find(key) : undefined;
    const nearReader = this.#defaultReader ?? (hotKey?.isKept ? this.#notifiedReader() : undefined);
    const keep = mode === "session" || isQueued ? undefined : nearReader?.begin(key, slot);
    const spreads = hotKey !== undefined && keep === undefined && mode === "bounded";
    const extras = plan || keep ? { replicaRead: plan, keep, spreads } : undefined;
    // A loader recognizes a capped value by its tags, which only near cache reads return.
    const needsTags = currentLoader() !== undefined && this.rules?.link !== undefined;
    const near = keep !== undefined || isQueued !== undefined || needsTags;
    const baseFields = { namespace: this.#encodedName, item, key: copyKey(key), readMode: 0, near };
    const fields =
      plan === undefined ? baseFields : this.#readFields(baseFields, mode, slot, options);
    const readReply = this.#trackingReply(
      slot,
      mode,
      near ? this.#tagsReply(fields.key, result) : result,
    );
    const operation = new GetOperation(fields, this.#codec, readReply, extras, this.#hot);
    const onError = this.#seen === undefined ? reject : resetOnLoss(this.#seen, slot, reject);
    new OperationRun(this.#deps, operation, options, resolve, onError).on(this.#name, key).begin();
  }

  /** Looks up a key in the near cache, if the read's options allow it. */
  #nearValue(key: Key, options: GetOptions): CachedItem | undefined {
    const policy = this.#defaultPolicy();
    // A cached value may be older than one this client has read from the cluster.
    if (policy?.mode === "session") return undefined;
    if (this.#deps.outages?.hasQueued(this.#name, key)) return undefined;
    if (this.#defaultReader !== undefined) return this.#defaultReader.find(key, options);
    if (this.#hot === undefined || this.#hot.isIdle || this.#seen !== undefined) return undefined;
    const usesDefaults = options?.readMode === undefined && options?.maxStalenessMs === undefined;
    return this.#notifiedReader()?.findBounded(
      key,
      usesDefaults && policy ? freshnessOf(policy) : options,
    );
  }

  /** The near cache to notify of this client's writes: the application's, or the hot key cache. */
  #notifiedReader(): NearReader<Value> | undefined {
    const own = this.#hot?.hotCache;
    if (this.#appReader !== undefined || own === undefined) return this.#appReader;
    this.#hotKeyReader ??= new NearReader(own, own.table.namespace(this.#name), this.#codec, {
      hot: this.#hot,
      isShared: false,
    });
    return this.#hotKeyReader;
  }

  /** @throws {CacheError} INVALID_ARGUMENT for the `session` read mode outside a session */
  #modeOf(options: GetOptions): ReadMode {
    const explicit = requestedMode(options);
    if (this.#seen !== undefined) return explicit ?? "session";
    if (explicit !== "session") return explicit ?? this.#defaultPolicy()?.mode ?? "linearizable";
    throw invalid("readMode session requires client.session()");
  }

  #readPlan(mode: ReadMode, options: ReadOptions): ReplicaRead {
    if (options[loaderOption] !== undefined) {
      const { fallback, now } = this.#deps;
      return {
        onLoadRate: (node, rate) => fallback.limiterOf(this.#name).setRate(node, rate, now()),
      };
    }
    // If session is only the namespace's default mode, the whole client acts as one session.
    return mode === "session" && this.#seen !== undefined ? { seen: this.#seen } : {};
  }

  #readFields(
    baseFields: ReadFields,
    mode: ReadMode,
    slot: Slot,
    { maxStalenessMs, [loaderOption]: loader }: ReadOptions,
  ): ReadFields {
    const atLeast = this.#deps.own?.requiredFor(slot) ?? 0;
    return { ...baseFields, readMode: readModes[mode], maxStalenessMs, atLeast, loader };
  }

  #tagsReply<Result>(key: Key, result: ReadReply<Value, Result>): ReadReply<Value, Result> {
    return (reply, value, node) => {
      this.#onTags(key, reply.tags);
      return result(reply, value, node);
    };
  }

  #onTags(key: Key, tags: readonly string[]): void {
    if (hasCappedTag(tags))
      cappedKeys.add(loadIdOf(this.#deps.router, this.#name, key), performance.now());
  }

  /** Records a read's sequence number in the session, or else in the client. */
  #trackingReply<Result>(
    slot: Slot,
    mode: ReadMode,
    result: ReadReply<Value, Result>,
  ): ReadReply<Value, Result> {
    if (this.#seen !== undefined) return trackInSession(this.#seen, slot, mode, result);
    const { own } = this.#deps;
    if (mode !== "session" || own === undefined) return result;
    return (reply, value, node) => {
      own.note(slot, reply.version || reply.loadStamp);
      return result(reply, value, node);
    };
  }

  /** Starts an operation. Invalid arguments reject the promise, too. */
  #run<Result>(key: Key, options: CallOptions, make: () => Operation<Result>): Promise<Result> {
    return new Promise<Result>((resolve, reject) => {
      assertValid(this.#nameProblem);
      checkCallOptions(options);
      const run = new OperationRun(this.#deps, make(), options, resolve, reject);
      run.on(this.#name, key).begin(this.#deps.inFlight);
    });
  }

  #writeFields(key: Uint8Array, options: WriteOptions) {
    const ttlMs = ttlOf(options.ttl);
    const writeConcern = concernOf(options.writeConcern);
    const { clientId, requestSeq } = this.#deps.identities.next();
    return { namespace: this.#name, key, ...ttlFields(ttlMs), writeConcern, clientId, requestSeq };
  }
}
