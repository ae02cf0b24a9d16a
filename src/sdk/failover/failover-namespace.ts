// The namespace client of an application with `fallback` clusters. If links keep the namespace
// consistent across them, `RegionFailover` chooses the cluster for each call. A call may be sent
// later or twice, so mutable keys and values are copied first. Locks never leave the client's own
// cluster.

import { CacheError } from "../../model/cache-error.js";
import type { SetResult } from "../call/operation.js";
import { type CallOptions, checkCallOptions, noOptions, stopsRetrying } from "../call-options.js";
import type { Codec } from "../codec.js";
import type { LimitOptions, LimitResult } from "../coordination/limit.js";
import type { InvalidateOptions } from "../invalidator.js";
import { checkedArray, checkedKey, copyKey, type Key, tagList } from "../item-fields.js";
import type { KeysOptions } from "../key-scanner.js";
import { originalIfUnchanged } from "../load/batch-loads.js";
import { DeclinedLoad } from "../load/declined-load.js";
import {
  type Loader,
  type LoadOptions,
  type LoadStatus,
  loadSettings,
  type ManyLoader,
} from "../load/load-options.js";
import type { Lookup } from "../lookup.js";
import type { NamespaceRules } from "../map/namespace-rules.js";
import type { SeenSlots } from "../map/seen-slots.js";
import { checkMethodOptions, type Method } from "../method-options.js";
import type {
  GetOptions,
  IncrementResult,
  NamespaceClient,
  TouchResult,
} from "../namespace-client.js";
import { codecFor } from "../origin-codecs.js";
import { requireAllWritten, resultsOf, withResults } from "../partial-failure.js";
import type { Receipt } from "../receipt.js";
import type { SetOptions, WriteOptions } from "../set-fields.js";
import { StoredForm } from "../stored-form.js";
import {
  hitCount,
  hitTotal,
  lookupHitCount,
  type WatchedDeps,
  WatchedNamespace,
} from "../telemetry/watched-namespace.js";
import { ClusterClients } from "./cluster-clients.js";
import { addClusterMark, earliestStamp } from "./cluster-marks.js";
import {
  deletesOldValue,
  type EncodedValue,
  encodeEntry,
  isChange,
  isForwardedSet,
  isStored,
  markVersion,
  notStored,
  preEncodedCodec,
  translateOptions,
} from "./linked-sets.js";
import type { Change } from "./missing-changes.js";
import {
  isRetryableRefusal,
  type LinkedCall,
  type Placement,
  type RegionFailover,
} from "./region-failover.js";

export type ClientDeps = WatchedDeps & { readonly failover?: RegionFailover | undefined };

/** The client that an application gets for a namespace. */
export function namespaceClient<Value>(
  name: string,
  codec: Codec<Value>,
  deps: ClientDeps,
  seen?: SeenSlots,
): NamespaceClient<Value> {
  const { failover } = deps;
  const own = codecFor(name, codec, deps.router);
  if (failover === undefined) return new WatchedNamespace(name, own, deps, seen);
  return new FailoverNamespace(name, own, { parts: deps, failover }, seen);
}

type Call<Result> = Pick<
  LinkedCall<Result>,
  "send" | "write" | "writesOrigin" | "isLoad" | "mayBypass"
> & {
  readonly keys: readonly Key[];
  readonly isList?: boolean;
  readonly hits?: (result: Result) => number;
};

class FailoverNamespace<Value> extends WatchedNamespace<Value> {
  readonly #deps: WatchedDeps;
  readonly #failover: RegionFailover;
  readonly #codec: Codec<Value>;
  readonly #clients: ClusterClients<Value>;
  readonly #setters: ClusterClients<EncodedValue>;
  readonly #isSession: boolean;

  constructor(
    name: string,
    codec: Codec<Value>,
    { parts, failover }: { readonly parts: WatchedDeps; readonly failover: RegionFailover },
    seen: SeenSlots | undefined,
  ) {
    super(name, codec, parts, seen);
    this.#deps = parts;
    this.#failover = failover;
    this.#codec = codec;
    this.#clients = new ClusterClients(failover, name, codec, seen);
    this.#setters = new ClusterClients(failover, name, preEncodedCodec, seen);
    this.#isSession = seen !== undefined;
  }

  /** @internal */
  override get rules(): NamespaceRules | undefined {
    return this.#clients.clientFor(this.#failover.clusterFor(this.name)).rules;
  }

  override async get(input: Key, options: GetOptions = noOptions): Promise<Value | undefined> {
    if (!this.#isLinked()) return super.get(input, options);
    const key = copyKey(input);
    const send = (at: Placement) =>
      isBypassed(at)
        ? Promise.resolve(undefined)
        : this.#clientAt(at).get(key, this.#readOptions(options, at));
    return this.#read("get", options, { keys: [key], send, hits: hitCount });
  }

  override async lookup(input: Key, options: GetOptions = noOptions): Promise<Lookup<Value>> {
    if (!this.#isLinked()) return super.lookup(input, options);
    const key = copyKey(input);
    const send = async (at: Placement): Promise<Lookup<Value>> => {
      const found = await this.#clientAt(at).lookup(key, this.#readOptions(options, at));
      if (found.status === "HIT" && !isBypassed(at)) return markVersion(found, at.cluster);
      const stamp = found.status === "HIT" ? found.version : found.loadStamp;
      const loadStamp = addClusterMark(stamp || earliestStamp, at.cluster);
      return { status: "MISS", loadStamp, node: found.node };
    };
    return this.#read("lookup", options, { keys: [key], send, hits: lookupHitCount });
  }

  override async getMany(
    input: readonly Key[],
    options: GetOptions = noOptions,
  ): Promise<(Value | undefined)[]> {
    if (!this.#isLinked()) return super.getMany(input, options);
    const keys = checkedArray("keys", input).map(copyKey);
    const send = async (at: Placement): Promise<(Value | undefined)[]> => {
      const [client, readOptions] = [this.#clientAt(at), this.#readOptions(options, at)];
      if (!isBypassed(at)) return client.getMany(keys, readOptions);
      const bypassed = new Set(at.bypassed);
      const isRead = keys.map((key) => !bypassed.has(latin1Key(key)));
      const readable = keys.filter((_, index) => isRead[index]);
      const withMisses = <Result>(results: readonly Result[]): (Result | undefined)[] => {
        const each = results.values();
        return isRead.map((wasRead) => (wasRead ? each.next().value : undefined));
      };
      return client.getMany(readable, readOptions).then(withMisses, (error: CacheError) => {
        throw error.results ? withResults(error, withMisses(error.results)) : error;
      });
    };
    return this.#read("getMany", options, { keys, isList: true, send, hits: hitTotal });
  }

  override async getOrLoad(
    input: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value> = noOptions,
  ): Promise<Value | undefined> {
    if (!this.#isLinked() || typeof loader !== "function") {
      return super.getOrLoad(input, loader, options);
    }
    const key = copyKey(input);
    let hits = 1;
    const send = (at: Placement, given: LoadOptions<Value>) => {
      const pinned: Loader<Value> = (context) => {
        pin(at);
        hits = 0;
        return loader(context);
      };
      return this.#clientForLoad(at, options).getOrLoad(key, pinned, given);
    };
    return this.#load("getOrLoad", options, { keys: [key], send, hits: () => hits });
  }

  override async getOrLoadMany<Name extends Key>(
    input: readonly Name[],
    loader: ManyLoader<Name, Value>,
    options: LoadOptions<Value> = noOptions,
  ): Promise<(Value | undefined)[]> {
    if (!this.#isLinked() || typeof loader !== "function") {
      return super.getOrLoadMany(input, loader, options);
    }
    const keys = checkedArray("keys", input).map(copyKey) as Name[];
    let hits = keys.length;
    const send = (at: Placement, given: LoadOptions<Value>) => {
      const pinned: ManyLoader<Name, Value> = (missing, context) => {
        pin(at);
        hits -= missing.length;
        return loader(missing, context);
      };
      const originals = keys.map((key, index) => originalIfUnchanged(input[index], key));
      return this.#clientForLoad(at, options).getOrLoadMany(originals, pinned, given);
    };
    return this.#load("getOrLoadMany", options, { keys, isList: true, send, hits: () => hits });
  }

  override async set(
    input: Key,
    value: Value,
    options: SetOptions = noOptions,
  ): Promise<SetResult> {
    if (!this.#isLinked()) return super.set(input, value, options);
    checkMethodOptions("set", options);
    const [key, encoded] = [copyKey(input), new StoredForm(this.#codec, value)];
    const send = async (at: Placement): Promise<SetResult | CacheError> => {
      const callOptions = this.#setOptions(options, at);
      if (callOptions === undefined) return notStored;
      try {
        return markVersion(
          await this.#setters.clientFor(at.cluster).set(key, encoded, callOptions),
          at.cluster,
        );
      } catch (error) {
        if (deletesOldValue(callOptions, error)) return error as CacheError;
        throw error;
      }
    };
    const write: Call<SetResult | CacheError>["write"] = {
      change: (result) => this.#keyChange(isChange(options, result) ? [key] : []),
      isForwarded: (link, result) => link === "writes" && isForwardedSet(options, result),
      renewed: (result) => (isStored(result) ? [latin1Key(key)] : []),
    };
    const call = { keys: [key], send, write, writesOrigin: this.#writesOrigin(options) };
    return this.#instrument("set", { keys: call.keys }, async () => {
      const result = await this.#send(options, call);
      if (result instanceof CacheError) throw result;
      return result;
    });
  }

  override async setMany(
    entries: Iterable<readonly [Key, Value]>,
    options: SetOptions = noOptions,
  ): Promise<SetResult[]> {
    const isIterable = typeof entries?.[Symbol.iterator] === "function";
    if (!this.#isLinked() || !isIterable || typeof entries === "string") {
      return super.setMany(entries, options);
    }
    checkMethodOptions("setMany", options);
    const all = [...entries].map((entry) => encodeEntry(this.#codec, entry));
    const pairs = all.map(({ pair }) => pair);
    const send = async (at: Placement): Promise<(SetResult | CacheError)[]> => {
      const callOptions = this.#setOptions(options, at);
      if (callOptions === undefined) return pairs.map(() => notStored);
      const results = await resultsOf(
        this.#setters.clientFor(at.cluster).setMany(pairs, callOptions),
      );
      // The batch can move to another cluster only if none of it was written.
      if (at.hasLeft?.() && results.length > 0 && results.every(isRetryableRefusal))
        throw results[0];
      return results.map((it) => (it instanceof CacheError ? it : markVersion(it, at.cluster)));
    };
    const keysOf = (subset: typeof all): Key[] => subset.flatMap(({ key }) => key ?? []);
    const write: Call<(SetResult | CacheError)[]>["write"] = {
      change: (results) =>
        this.#keyChange(keysOf(all.filter((_, at) => isChange(options, results?.[at])))),
      isForwarded: (link, results) =>
        link === "writes" && results.every((result) => isForwardedSet(options, result)),
      renewed: (results) => keysOf(all.filter((_, at) => isStored(results[at]))).map(latin1Key),
    };
    const writesOrigin = this.#writesOrigin(options);
    const call = { keys: keysOf(all), isList: true, send, write, writesOrigin };
    return this.#instrument("setMany", { keys: call.keys, isList: true }, () =>
      this.#send(options, call)
        .catch((error: CacheError) => pairs.map(() => error))
        .then(requireAllWritten),
    );
  }

  override async delete(input: Key, options: CallOptions = noOptions): Promise<boolean> {
    if (!this.#isLinked()) return super.delete(input, options);
    const key = copyKey(input);
    const send = (at: Placement) => this.#clientAt(at).delete(key, withTimeout(options, at));
    const write = this.#invalidation("keys", [latin1Key(key)], noOptions);
    const writesOrigin = this.#writesOrigin();
    return this.#run("delete", options, { keys: [key], send, write, writesOrigin });
  }

  override async touch(input: Key, options: WriteOptions = noOptions): Promise<TouchResult> {
    if (!this.#isLinked()) return super.touch(input, options);
    const key = copyKey(input);
    // The bypass ends when the old values have expired, so it must not renew them.
    const send = async (at: Placement) =>
      isBypassed(at)
        ? { touched: false, ttlMs: undefined }
        : this.#clientAt(at).touch(key, withTimeout(options, at));
    return this.#run("touch", options, { keys: [key], send });
  }

  override async increment(
    input: Key,
    delta?: number,
    options: WriteOptions & { readonly initial?: number | undefined } = noOptions,
  ): Promise<IncrementResult> {
    if (!this.#isLinked()) return super.increment(input, delta, options);
    const key = copyKey(input);
    const send = async (at: Placement): Promise<IncrementResult> => {
      if (isBypassed(at)) throw bypassError(this.name);
      return markVersion(
        await this.#clientAt(at).increment(key, delta, withTimeout(options, at)),
        at.cluster,
      );
    };
    const isForwarded = (link?: string): boolean => link === "writes";
    const write = { change: () => this.#keyChange([key]), isForwarded };
    return this.#run<IncrementResult>("increment", options, { keys: [key], send, write });
  }

  /** Counters are local to each cluster, so there is no change to replay. */
  override async limit(input: Key, options: LimitOptions): Promise<LimitResult> {
    if (!this.#isLinked() || !options) return super.limit(input, options);
    const key = copyKey(input);
    const send = (at: Placement) => this.#clientAt(at).limit(key, withTimeout(options, at));
    return this.#send(options, { keys: [key], send });
  }

  override async invalidateKeys(
    input: readonly Key[],
    options: InvalidateOptions = noOptions,
  ): Promise<Receipt> {
    if (!this.#isLinked()) return super.invalidateKeys(input, options);
    const keys = checkedArray("keys", input).map(copyKey);
    const send = (at: Placement) =>
      this.#clientAt(at).invalidateKeys(keys, withTimeout(options, at));
    const write = this.#invalidation("keys", keys.map(latin1Key), options);
    return this.#run("invalidateKeys", options, { keys, isList: true, send, write });
  }

  override async invalidateTags(
    input: readonly string[],
    options: InvalidateOptions = noOptions,
  ): Promise<Receipt> {
    if (!this.#isLinked()) return super.invalidateTags(input, options);
    const tags = [...tagList(input, Number.POSITIVE_INFINITY)];
    const send = (at: Placement) =>
      this.#clientAt(at).invalidateTags(tags, withTimeout(options, at));
    const write = this.#invalidation("tags", tags, options);
    return this.#run("invalidateTags", options, { keys: [], send, write });
  }

  override async invalidateAll(options: InvalidateOptions = noOptions): Promise<Receipt> {
    if (!this.#isLinked()) return super.invalidateAll(options);
    const send = (at: Placement) => this.#clientAt(at).invalidateAll(withTimeout(options, at));
    const write = this.#invalidation("whole", [], options);
    return this.#run("invalidateAll", options, { keys: [], send, write });
  }

  /** A scan stays in the cluster in which it began. */
  override keys(options?: KeysOptions): AsyncGenerator<Key, void, undefined> {
    return this.#clients.clientFor(this.#failover.clusterFor(this.name)).keys(options);
  }

  #isLinked(): boolean {
    return this.#failover.isLinked(this.name);
  }

  /** A set with a load stamp only stores a reloadable value. */
  #writesOrigin(options?: SetOptions): boolean {
    const { rules } = this.#failover.cluster(this.#failover.clusterFor(this.name)).map;
    const policy = rules.get(this.name)?.origin?.writePolicy ?? "cache";
    return policy !== "cache" && !options?.loadStamp;
  }

  #clientAt({ cluster }: Placement): NamespaceClient<Value> {
    return this.#clients.clientFor(cluster);
  }

  #clientForLoad(at: Placement, { strict, signal }: LoadOptions<Value>): NamespaceClient<Value> {
    if (!isBypassed(at)) return this.#clientAt(at);
    if (strict && !signal?.aborted) throw bypassError(this.name);
    return this.#clients.bypass;
  }

  #setOptions(options: SetOptions, at: Placement): SetOptions | undefined {
    return translateOptions(at.cluster, withTimeout(options, at), this.#clientAt(at).rules);
  }

  /** A session has no positions in a fallback cluster, so it reads from the primaries there. */
  #readOptions(options: GetOptions, at: Placement): GetOptions {
    const callOptions = withTimeout(options, at);
    if (!this.#isSession || at.cluster === 0) return callOptions;
    return { ...callOptions, readMode: "linearizable", maxStalenessMs: undefined };
  }

  #keyChange(keys: readonly Key[]): Change {
    return { namespace: this.name, kind: "keys", names: keys.map(latin1Key), soft: false };
  }

  #invalidation(kind: Change["kind"], names: readonly string[], options: InvalidateOptions) {
    const [soft, isGlobal] = [!!options.soft, options.local !== true];
    const change = (): Change => ({ namespace: this.name, kind, names, soft, isGlobal });
    const renewed = (): readonly string[] => (kind === "keys" && !options.soft ? names : []);
    return { change, renewed, isForwarded: () => isGlobal };
  }

  /** With read-through, a read is a load, and a miss would mean that the row does not exist. */
  #read<Result>(operation: Method, options: CallOptions, call: Call<Result>): Promise<Result> {
    if (!this.rules?.origin?.readThrough) return this.#run(operation, options, call);
    const send = (at: Placement): Promise<Result> =>
      isBypassed(at) ? Promise.reject(bypassError(this.name)) : call.send(at);
    return this.#run(operation, options, { isLoad: true, ...call, send });
  }

  /** Attempts in several clusters may finish, and only the winner's statuses are reported. */
  async #load<Result>(
    operation: Method,
    options: LoadOptions<Value>,
    call: Pick<Call<unknown>, "keys" | "isList" | "hits"> & {
      readonly send: (at: Placement, options: LoadOptions<Value>) => Promise<Result>;
    },
  ): Promise<Result> {
    checkMethodOptions(operation, options);
    const timeoutMs = Math.min(loadSettings(options).hardMs, this.#deps.settings.timeoutMs);
    const { signal, onStatus } = options;
    const send = async (at: Placement) => {
      const statuses: [LoadStatus, Key][] = [];
      const collect = (status: LoadStatus, key: Key): void => void statuses.push([status, key]);
      const result = await call.send(at, onStatus ? { ...options, onStatus: collect } : options);
      return { result, statuses };
    };
    const attempts = { isLoad: true, mayBypass: true, ...call, send };
    const { result, statuses } = await this.#instrument(operation, attempts, () =>
      this.#send({ timeoutMs, signal }, attempts),
    );
    for (const [status, key] of statuses) onStatus?.(status, key);
    return result;
  }

  #run<Result>(operation: Method, options: CallOptions, call: Call<Result>): Promise<Result> {
    checkMethodOptions(operation, options);
    return this.#instrument(operation, call, () => this.#send(options, call));
  }

  #instrument<Result>(
    operation: string,
    { keys, isList, hits }: Pick<Call<Result>, "keys" | "isList" | "hits">,
    run: () => Promise<Result>,
  ): Promise<Result> {
    const { watch } = this.#deps;
    if (!watch.isEnabled) return run();
    const call = { operation, namespace: this.name, keys: isList ? keys.length : undefined };
    return watch.watch(call, run, hits);
  }

  async #send<Result>(options: CallOptions, call: Call<Result>): Promise<Result> {
    checkCallOptions(options);
    const { settings, inFlight } = this.#deps;
    const { timeoutMs = settings.timeoutMs, signal } = options;
    const { send, write, writesOrigin, isLoad, mayBypass } = call;
    let names: readonly string[] | undefined;
    const keys = (): readonly string[] => {
      names ??= call.keys.map(latin1Key);
      return names;
    };
    const namespace = this.name;
    const running = this.#failover.run({
      namespace,
      keys,
      timeoutMs,
      signal,
      send,
      write,
      writesOrigin,
      isLoad,
      mayBypass,
    });
    if (write !== undefined) void inFlight?.add(running);
    return running;
  }
}

function isBypassed({ bypassed }: Placement): boolean {
  return bypassed.length > 0;
}

function latin1Key(key: Key): string {
  const { buffer, byteOffset, length } = checkedKey(key);
  // A flat copy: the application's string may be a slice that keeps a much larger one alive.
  return Buffer.from(buffer, byteOffset, length).toString("latin1");
}

function withTimeout<Options extends CallOptions>(
  options: Options,
  { timeoutMs, hasLeft }: Placement,
): Options {
  const timed = timeoutMs === undefined ? options : { ...options, timeoutMs };
  return hasLeft === undefined ? timed : { ...timed, [stopsRetrying]: hasLeft };
}

/** Makes sure that a call runs its loader in only one cluster. */
function pin(at: Placement): void {
  if (!at.pin()) throw new DeclinedLoad("the call has moved to another cluster");
}

function bypassError(namespace: string): CacheError {
  const text = `a key of namespace ${namespace} is bypassed after a region failover`;
  return new CacheError("NO_PRIMARY", `${text}: it may have a value that this client has changed`);
}
