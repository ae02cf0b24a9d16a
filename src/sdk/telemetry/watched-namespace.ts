// A `NamespaceClient` subclass that instruments calls when telemetry or a `call` listener is
// active.

import type { CacheError } from "../../model/cache-error.js";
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
  type NamespaceParts,
  type TouchResult,
} from "../namespace-client.js";
import type { Receipt } from "../receipt.js";
import type { SetOptions, WriteOptions } from "../set-fields.js";
import type { CallWatch } from "./call-watch.js";

/** Functions that count the hits in a read's result. */
export const hitCount = (value: unknown): number => (value === undefined ? 0 : 1);
export const hitsOf = ({ status }: { readonly status: string }): number =>
  status === "HIT" ? 1 : 0;
export const hitTotal = (values: readonly unknown[]): number =>
  values.reduce<number>((sum, value) => sum + hitCount(value), 0);

/** The length of a list argument. The wrapped call validates it. */
const lengthOf = (list: unknown): number => (Array.isArray(list) ? list.length : 1);

export type WatchedParts = NamespaceParts & { readonly watch: CallWatch };

export class WatchedNamespace<Value> extends NamespaceClient<Value> {
  readonly #watch: CallWatch;

  constructor(name: string, codec: Codec<Value>, parts: WatchedParts, seen?: SeenSlots) {
    super(name, codec, parts, seen);
    this.#watch = parts.watch;
  }

  override get(key: Key, options?: GetOptions): Promise<Value | undefined> {
    if (!this.#watch.isOn) return super.get(key, options);
    return this.#watched("get", () => super.get(key, options), hitCount);
  }

  override lookup(key: Key, options?: GetOptions): Promise<Lookup<Value>> {
    if (!this.#watch.isOn) return super.lookup(key, options);
    return this.#watched("lookup", () => super.lookup(key, options), hitsOf);
  }

  override getMany(keys: readonly Key[], options?: GetOptions): Promise<(Value | undefined)[]> {
    if (!this.#watch.isOn) return super.getMany(keys, options);
    return this.#watched("getMany", () => super.getMany(keys, options), hitTotal, lengthOf(keys));
  }

  override getOrLoad(
    key: Key,
    loader: Loader<Value>,
    options?: LoadOptions<Value>,
  ): Promise<Value | undefined> {
    if (!this.#watch.isOn || typeof loader !== "function") {
      return super.getOrLoad(key, loader, options);
    }
    let loads = 0;
    const counted: Loader<Value> = (context) => {
      loads = 1;
      return loader(context);
    };
    return this.#watched(
      "getOrLoad",
      () => super.getOrLoad(key, counted, options),
      () => 1 - loads,
    );
  }

  override getOrLoadMany<Name extends Key>(
    keys: readonly Name[],
    loader: ManyLoader<Name, Value>,
    options?: LoadOptions<Value>,
  ): Promise<(Value | undefined)[]> {
    if (!this.#watch.isOn || typeof loader !== "function") {
      return super.getOrLoadMany(keys, loader, options);
    }
    let loads = 0;
    const counted: ManyLoader<Name, Value> = (missing, context) => {
      loads += missing.length;
      return loader(missing, context);
    };
    const run = () => super.getOrLoadMany(keys, counted, options);
    return this.#watched("getOrLoadMany", run, ({ length }) => length - loads, lengthOf(keys));
  }

  override set(key: Key, value: Value, options?: SetOptions): Promise<SetResult> {
    if (!this.#watch.isOn) return super.set(key, value, options);
    return this.#watched("set", () => super.set(key, value, options));
  }

  override setMany(
    entries: Iterable<readonly [Key, Value]>,
    options?: SetOptions,
  ): Promise<(SetResult | CacheError)[]> {
    if (!this.#watch.isOn) return super.setMany(entries, options);
    return this.#watched(
      "setMany",
      () => super.setMany(entries, options),
      undefined,
      sizeOf(entries),
    );
  }

  override delete(key: Key, options?: CallOptions): Promise<boolean> {
    if (!this.#watch.isOn) return super.delete(key, options);
    return this.#watched("delete", () => super.delete(key, options));
  }

  override touch(key: Key, options?: WriteOptions): Promise<TouchResult> {
    if (!this.#watch.isOn) return super.touch(key, options);
    return this.#watched("touch", () => super.touch(key, options));
  }

  override increment(
    key: Key,
    delta?: number,
    options?: WriteOptions & { readonly initial?: number | undefined },
  ): Promise<IncrementResult> {
    if (!this.#watch.isOn) return super.increment(key, delta, options);
    return this.#watched("increment", () => super.increment(key, delta, options));
  }

  override invalidateKeys(keys: readonly Key[], options?: InvalidateOptions): Promise<Receipt> {
    if (!this.#watch.isOn) return super.invalidateKeys(keys, options);
    const run = () => super.invalidateKeys(keys, options);
    return this.#watched("invalidateKeys", run, undefined, lengthOf(keys));
  }

  override invalidateTags(tags: readonly string[], options?: InvalidateOptions): Promise<Receipt> {
    if (!this.#watch.isOn) return super.invalidateTags(tags, options);
    return this.#watched("invalidateTags", () => super.invalidateTags(tags, options));
  }

  override invalidateAll(options?: InvalidateOptions): Promise<Receipt> {
    if (!this.#watch.isOn) return super.invalidateAll(options);
    return this.#watched("invalidateAll", () => super.invalidateAll(options));
  }

  #watched<Result>(
    operation: string,
    run: () => Promise<Result>,
    hitsIn?: (result: Result) => number,
    keys?: number,
  ): Promise<Result> {
    return this.#watch.watch({ operation, namespace: this.name, keys }, run, hitsIn);
  }
}

/** The number of entries, if it is known without iterating. */
function sizeOf(entries: unknown): number | undefined {
  if (Array.isArray(entries)) return entries.length;
  return entries instanceof Map ? entries.size : undefined;
}
