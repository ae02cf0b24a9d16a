// A `NamespaceClient` subclass that instruments calls when telemetry or a `call` listener is
// active.

import type { SetResult } from "../call/operation.js";
import type { CallOptions } from "../call-options.js";
import type { Codec } from "../codec.js";
import type { InvalidateOptions } from "../invalidator.js";
import type { Key } from "../item-fields.js";
import type { Loader, LoadOptions, ManyLoader } from "../load/load-options.js";
import type { Lookup } from "../lookup.js";
import type { SeenSlots } from "../map/seen-slots.js";
import {
  type GetOptions,
  type IncrementResult,
  NamespaceClient,
  type TouchResult,
} from "../namespace-client.js";
import type { NamespaceDeps } from "../namespace-deps.js";
import type { Receipt } from "../receipt.js";
import type { SetOptions, WriteOptions } from "../set-fields.js";
import type { CallWatch } from "./call-watch.js";

/** Functions that count the hits in a read's result. */
export const hitCount = (value: unknown): number => (value === undefined ? 0 : 1);
export const lookupHitCount = ({ status }: { readonly status: string }): number =>
  status === "HIT" ? 1 : 0;
export const hitTotal = (values: readonly unknown[]): number =>
  values.reduce<number>((sum, value) => sum + hitCount(value), 0);

/** The length of a list argument. The wrapped call validates it. */
const lengthOf = (list: unknown): number => (Array.isArray(list) ? list.length : 1);

export type WatchedDeps = NamespaceDeps & { readonly watch: CallWatch };

export class WatchedNamespace<Value> extends NamespaceClient<Value> {
  readonly #watch: CallWatch;

  constructor(name: string, codec: Codec<Value>, deps: WatchedDeps, seen?: SeenSlots) {
    super(name, codec, deps, seen);
    this.#watch = deps.watch;
  }

  override get(key: Key, options?: GetOptions): Promise<Value | undefined> {
    if (!this.#watch.isEnabled) return super.get(key, options);
    return this.#instrument("get", () => super.get(key, options), hitCount);
  }

  override lookup(key: Key, options?: GetOptions): Promise<Lookup<Value>> {
    if (!this.#watch.isEnabled) return super.lookup(key, options);
    return this.#instrument("lookup", () => super.lookup(key, options), lookupHitCount);
  }

  override getMany(keys: readonly Key[], options?: GetOptions): Promise<(Value | undefined)[]> {
    if (!this.#watch.isEnabled) return super.getMany(keys, options);
    return this.#instrument(
      "getMany",
      () => super.getMany(keys, options),
      hitTotal,
      lengthOf(keys),
    );
  }

  override getOrLoad(
    key: Key,
    loader: Loader<Value>,
    options?: LoadOptions<Value>,
  ): Promise<Value | undefined> {
    if (!this.#watch.isEnabled || typeof loader !== "function") {
      return super.getOrLoad(key, loader, options);
    }
    let loads = 0;
    const countingLoader: Loader<Value> = (context) => {
      loads = 1;
      return loader(context);
    };
    return this.#instrument(
      "getOrLoad",
      () => super.getOrLoad(key, countingLoader, options),
      () => 1 - loads,
    );
  }

  override getOrLoadMany<Name extends Key>(
    keys: readonly Name[],
    loader: ManyLoader<Name, Value>,
    options?: LoadOptions<Value>,
  ): Promise<(Value | undefined)[]> {
    if (!this.#watch.isEnabled || typeof loader !== "function") {
      return super.getOrLoadMany(keys, loader, options);
    }
    let loads = 0;
    const countingLoader: ManyLoader<Name, Value> = (missing, context) => {
      loads += missing.length;
      return loader(missing, context);
    };
    const run = () => super.getOrLoadMany(keys, countingLoader, options);
    return this.#instrument("getOrLoadMany", run, ({ length }) => length - loads, lengthOf(keys));
  }

  override set(key: Key, value: Value, options?: SetOptions): Promise<SetResult> {
    if (!this.#watch.isEnabled) return super.set(key, value, options);
    return this.#instrument("set", () => super.set(key, value, options));
  }

  override setMany(
    entries: Iterable<readonly [Key, Value]>,
    options?: SetOptions,
  ): Promise<SetResult[]> {
    if (!this.#watch.isEnabled) return super.setMany(entries, options);
    return this.#instrument(
      "setMany",
      () => super.setMany(entries, options),
      undefined,
      sizeOf(entries),
    );
  }

  override delete(key: Key, options?: CallOptions): Promise<boolean> {
    if (!this.#watch.isEnabled) return super.delete(key, options);
    return this.#instrument("delete", () => super.delete(key, options));
  }

  override touch(key: Key, options?: WriteOptions): Promise<TouchResult> {
    if (!this.#watch.isEnabled) return super.touch(key, options);
    return this.#instrument("touch", () => super.touch(key, options));
  }

  override increment(
    key: Key,
    delta?: number,
    options?: WriteOptions & { readonly initial?: number | undefined },
  ): Promise<IncrementResult> {
    if (!this.#watch.isEnabled) return super.increment(key, delta, options);
    return this.#instrument("increment", () => super.increment(key, delta, options));
  }

  override invalidateKeys(keys: readonly Key[], options?: InvalidateOptions): Promise<Receipt> {
    if (!this.#watch.isEnabled) return super.invalidateKeys(keys, options);
    const run = () => super.invalidateKeys(keys, options);
    return this.#instrument("invalidateKeys", run, undefined, lengthOf(keys));
  }

  override invalidateTags(tags: readonly string[], options?: InvalidateOptions): Promise<Receipt> {
    if (!this.#watch.isEnabled) return super.invalidateTags(tags, options);
    return this.#instrument("invalidateTags", () => super.invalidateTags(tags, options));
  }

  override invalidateAll(options?: InvalidateOptions): Promise<Receipt> {
    if (!this.#watch.isEnabled) return super.invalidateAll(options);
    return this.#instrument("invalidateAll", () => super.invalidateAll(options));
  }

  #instrument<Result>(
    operation: string,
    run: () => Promise<Result>,
    countHits?: (result: Result) => number,
    keys?: number,
  ): Promise<Result> {
    return this.#watch.watch({ operation, namespace: this.name, keys }, run, countHits);
  }
}

/** The number of entries, if it is known without iterating. */
function sizeOf(entries: unknown): number | undefined {
  if (Array.isArray(entries)) return entries.length;
  return entries instanceof Map ? entries.size : undefined;
}
