// `holdfast/keyv`: a store for Keyv 5 and 6, and so for cache-manager, cacheable and all else
// that keeps its values in Keyv.

import { EventEmitter } from "node:events";
import type { NamespaceClient } from "../sdk/index.js";
import { accessWarner } from "./access-errors.js";
import { anyValue } from "./any-value.js";
import { type CacheSource, ItemSource } from "./item-source.js";
import { portionMax, portionsOf } from "./key-range.js";

export type { CacheSource } from "./item-source.js";

/** Options of a {@link KeyvHoldfast}. */
export type KeyvHoldfastOptions = {
  /** The namespace of the cluster. Keyv's own namespaces are parts of it. Default: `default`. */
  readonly namespace?: string | undefined;
  /**
   * Whether failed reads reject. Otherwise they are misses, and an `error` event tells of them.
   * Default: false.
   */
  readonly throwOnErrors?: boolean | undefined;
};

/** One entry of `setMany`. */
export type KeyvItem = {
  readonly key: string;
  readonly value: unknown;
  /** Milliseconds. Default: the namespace's. */
  readonly ttl?: number | undefined;
};

/** Keyv 5 declares that there is no result, and uses it like Keyv 6. */
export type SetManyResult = Promise<void> & Promise<boolean[]>;

/**
 * A storage adapter: `new Keyv({ store: new KeyvHoldfast(cache) })`. Each Keyv needs a store of its
 * own; the stores may share the client.
 */
export class KeyvHoldfast extends EventEmitter {
  /** Keyv 5 iterates only over stores that name a database it knows. */
  readonly opts: Record<string, unknown> = { dialect: "redis" };
  /**
   * Keyv 5 sets it. It must not exist before: Keyv 6 would then leave its prefixes to the store.
   */
  declare namespace?: string | undefined;
  readonly #source: ItemSource<unknown>;
  readonly #throws: boolean;
  /** Keyv hides the errors of its store unless the application listens for them. */
  readonly #warnIfDenied: (error: unknown) => void;

  /** @throws {CacheError} INVALID_ARGUMENT when `cache` is neither a client nor a function */
  constructor(cache: CacheSource, options: KeyvHoldfastOptions = {}) {
    super();
    const { namespace = "default" } = options;
    this.#source = new ItemSource(cache, { namespace, codec: anyValue });
    this.#warnIfDenied = accessWarner(namespace);
    this.#throws = options.throwOnErrors ?? false;
  }

  /** The value of a key, or undefined. */
  async get<Value>(key: string): Promise<Value | undefined> {
    const [value] = await this.getMany<Value>([key]);
    return value;
  }

  /** The values of many keys, in their order. */
  async getMany<Value>(keys: string[]): Promise<(Value | undefined)[]> {
    try {
      const names = keys.map((key) => this.#nameOf(key));
      return (await this.#run((items) => items.getMany(names))) as (Value | undefined)[];
    } catch (error) {
      this.#report(error);
      return keys.map(() => undefined);
    }
  }

  /**
   * Stores a value. The old one is removed if the new one never can be stored.
   * @param ttl milliseconds. Default: the namespace's
   */
  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    const tags = this.namespace ? [tagOf(this.namespace)] : [];
    // Some libraries pass null.
    if (typeof ttl === "number" && ttl <= 0) await this.delete(key);
    else {
      const options = { ttl: ttl ? Math.ceil(ttl) : undefined, tags, orDelete: true };
      await this.#run((items) => items.set(this.#nameOf(key), value, options));
    }
    return true;
  }

  /** Writes many items. The result tells of each whether it was stored. */
  setMany(entries: KeyvItem[]): SetManyResult {
    const stored = this.#inPortions(entries, async ({ key, value, ttl }) => {
      try {
        return await this.set(key, value, ttl);
      } catch (error) {
        this.#report(error);
        return false;
      }
    });
    return stored as SetManyResult;
  }

  /** Returns whether the item existed. */
  async delete(key: string): Promise<boolean> {
    return this.#run((items) => items.delete(this.#nameOf(key)));
  }

  /** Returns whether one of the items existed. */
  async deleteMany(keys: string[]): Promise<boolean> {
    return (await this.#inPortions(keys, (key) => this.delete(key))).some(Boolean);
  }

  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined);
  }

  /** Removes the items of Keyv's namespace, or all of the cluster's namespace if Keyv has none. */
  async clear(): Promise<void> {
    const { namespace } = this;
    await this.#run((items) =>
      namespace ? items.invalidateTags([tagOf(namespace)]) : items.invalidateAll(),
    );
  }

  /**
   * Closes the client if the store has connected it itself, with the function that it was given. It
   * connects again at the next use.
   */
  disconnect(): Promise<void> {
    return this.#source.close();
  }

  /** All keys and values of one of Keyv's namespaces. */
  async *iterator<Value>(
    namespace = this.namespace,
  ): AsyncGenerator<[string, Value], void, undefined> {
    const items: NamespaceClient<unknown> = await this.#source.items();
    for await (const keys of portionsOf(items, prefixOf(namespace))) {
      const names = keys.filter((key) => typeof key === "string");
      const values = await items.getMany(names);
      for (const [index, name] of names.entries()) {
        if (values[index] !== undefined) yield [name, values[index] as Value];
      }
    }
  }

  /** Keyv adds the prefix itself, unless it was told not to. */
  #nameOf(key: string): string {
    const prefix = prefixOf(this.namespace);
    return key.startsWith(prefix) ? key : `${prefix}${key}`;
  }

  /** Does something for each of a long list, with a limited number at the same time. */
  async #inPortions<One, Result>(
    all: readonly One[],
    work: (one: One) => Promise<Result>,
  ): Promise<Result[]> {
    const results: Result[] = [];
    for (let from = 0; from < all.length; from += portionMax) {
      results.push(...(await Promise.all(all.slice(from, from + portionMax).map(work))));
    }
    return results;
  }

  /** @throws the error, if the application wants it */
  async #run<Result>(work: (items: NamespaceClient<unknown>) => Promise<Result>): Promise<Result> {
    try {
      return await work(await this.#source.items());
    } catch (error) {
      this.#warnIfDenied(error);
      throw error;
    }
  }

  #report(error: unknown): void {
    if (this.#throws) throw error;
    // Without a listener, the event itself would throw.
    if (this.listenerCount("error") > 0) this.emit("error", error);
  }
}

function prefixOf(namespace: string | undefined): string {
  return namespace ? `${namespace}:` : "";
}

/** Marks the items of a namespace of Keyv, so that one step clears it, however large it is. */
function tagOf(namespace: string): string {
  return `keyv:${namespace}`;
}
