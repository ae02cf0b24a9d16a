// `holdfast/keyv`: a storage adapter for Keyv 5 and 6, and therefore for cache-manager, cacheable
// and other libraries built on Keyv.

import { EventEmitter } from "node:events";
import { invalidatesOnFailure } from "../sdk/call-options.js";
import { CacheError, type NamespaceClient } from "../sdk/index.js";
import { accessWarner } from "./access-errors.js";
import { anyValue } from "./any-value.js";
import { type CacheSource, ItemSource } from "./item-source.js";
import { batchSizeMax, keyBatches } from "./key-range.js";

export type { CacheSource } from "./item-source.js";

/** Options of a {@link KeyvHoldfast}. */
export type KeyvHoldfastOptions = {
  /** The Holdfast namespace. Keyv's namespaces are key prefixes within it. Default: `default`. */
  readonly namespace?: string | undefined;
  /**
   * Whether failed reads reject. Otherwise they count as misses and emit an `error` event. Default:
   * false.
   */
  readonly throwOnErrors?: boolean | undefined;
  /**
   * The counterpart of Keyv's custom serializer, which returns `{ value, expires }` or a promise of
   * it. The store needs it to hide expired entries, whose rows Keyv would delete from a
   * write-through or write-behind table. Default: only Keyv's own format is recognized.
   */
  readonly deserialize?: ((stored: string) => unknown) | undefined;
};

/** One entry of `setMany`. */
export type KeyvItem = {
  readonly key: string;
  readonly value: unknown;
  /** The time to live in milliseconds. Default: the namespace's `ttl_default`. */
  readonly ttl?: number | undefined;
};

/** The result of `setMany`, typed to satisfy both Keyv 5 (void) and Keyv 6 (booleans). */
export type SetManyResult = Promise<void> & Promise<boolean[]>;

/**
 * A Keyv storage adapter: `new Keyv({ store: new KeyvHoldfast(cache) })`. Each Keyv instance needs
 * its own store; stores may share a client.
 */
export class KeyvHoldfast extends EventEmitter {
  /** Claims the Redis dialect, because Keyv 5 iterates only over stores whose dialect it knows. */
  readonly opts: Record<string, unknown> = { dialect: "redis" };
  /** Set by Keyv 5. Must not be defined earlier, or Keyv 6 would leave prefixing to the store. */
  declare namespace?: string | undefined;
  readonly #source: ItemSource<unknown>;
  readonly #throwOnErrors: boolean;
  readonly #deserialize: KeyvHoldfastOptions["deserialize"];
  /** Keyv hides the errors of its store unless the application listens for them. */
  readonly #warnIfDenied: (error: unknown) => void;
  #isUsedByKeyv6 = false;

  /** @throws {CacheError} INVALID_ARGUMENT when `cache` or an option has the wrong type */
  constructor(cache: CacheSource, options: KeyvHoldfastOptions = {}) {
    super();
    const { namespace = "default", deserialize } = options;
    if (deserialize !== undefined && typeof deserialize !== "function") {
      throw new CacheError("INVALID_ARGUMENT", "deserialize must be a function");
    }
    this.#deserialize = deserialize;
    this.#source = new ItemSource(cache, { namespace, codec: anyValue });
    this.#warnIfDenied = accessWarner(namespace);
    this.#throwOnErrors = options.throwOnErrors ?? false;
  }

  /**
   * Keyv 6 reads this when it is given a store, which is the only sign of its version.
   * @internal
   */
  get capabilities(): undefined {
    this.#isUsedByKeyv6 = true;
    return undefined;
  }

  /** Returns the value of a key, or undefined on a miss. */
  async get<Value>(key: string): Promise<Value | undefined> {
    const [value] = await this.getMany<Value>([key]);
    return value;
  }

  /** Returns the values in key order, with undefined for misses. */
  async getMany<Value>(keys: string[]): Promise<(Value | undefined)[]> {
    try {
      const names = keys.map((key) => this.#prefixKey(key));
      return await this.#withoutExpired(await this.#run((items) => items.getMany(names)));
    } catch (error) {
      this.#report(error);
      return keys.map(() => undefined);
    }
  }

  /**
   * Stores a value. If it can never be stored, for example because it is too large, the old value
   * is removed from the cache.
   * @param ttl milliseconds; 0 or less invalidates the key. Default: the namespace's `ttl_default`
   */
  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    const tags = this.namespace ? [tagOf(this.namespace)] : [];
    // Some libraries pass null.
    if (typeof ttl === "number" && ttl <= 0) {
      await this.#run((items) => items.invalidateKeys([this.#prefixKey(key)]));
    } else {
      const options = {
        ttl: ttl ? Math.ceil(ttl) : undefined,
        tags,
        orDelete: true,
        [invalidatesOnFailure]: true,
      };
      await this.#run((items) => items.set(this.#prefixKey(key), value, options));
    }
    return true;
  }

  /** Writes many items. Returns for each whether it was stored. */
  setMany(entries: KeyvItem[]): SetManyResult {
    const stored = this.#inBatches(entries, async ({ key, value, ttl }) => {
      try {
        return await this.set(key, value, ttl);
      } catch (error) {
        this.#report(error);
        return false;
      }
    });
    return stored as SetManyResult;
  }

  /** Deletes an item. Returns whether it existed. */
  async delete(key: string): Promise<boolean> {
    return this.#run((items) => items.delete(this.#prefixKey(key)));
  }

  /** Deletes many items. Returns whether any of them existed; Keyv 6 gets one result per key. */
  deleteMany(keys: string[]): Promise<boolean>;
  async deleteMany(keys: string[]): Promise<boolean | boolean[]> {
    const existed = await this.#inBatches(keys, (key) => this.delete(key));
    return this.#isUsedByKeyv6 ? existed : existed.some(Boolean);
  }

  /** Returns whether the key exists. */
  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  /** Returns for each key whether it exists. */
  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined);
  }

  /** Removes the items of the Keyv namespace or, without one, of the whole Holdfast namespace. */
  async clear(): Promise<void> {
    const { namespace } = this;
    await this.#run((items) =>
      namespace ? items.invalidateTags([tagOf(namespace)]) : items.invalidateAll(),
    );
  }

  /**
   * Closes the client if the store created it through a connect function. The next use reconnects.
   */
  disconnect(): Promise<void> {
    return this.#source.close();
  }

  /** Iterates over all keys and values of a Keyv namespace. */
  async *iterator<Value>(
    namespace = this.namespace,
  ): AsyncGenerator<[string, Value], void, undefined> {
    const items: NamespaceClient<unknown> = await this.#source.items();
    for await (const keys of keyBatches(items, prefixOf(namespace))) {
      const names = keys.filter((key) => typeof key === "string");
      const values = await items.getMany(names);
      for (const [index, name] of names.entries()) {
        const [value] = await this.#withoutExpired<Value>([values[index]]);
        if (value !== undefined) yield [name, value];
      }
    }
  }

  async #withoutExpired<Value>(entries: readonly unknown[]): Promise<(Value | undefined)[]> {
    const deserialize = this.#deserialize;
    const expiries =
      deserialize === undefined
        ? entries.map(expiryOf)
        : await Promise.all(entries.map((stored) => customExpiryOf(stored, deserialize)));
    return entries.map((stored, index) => unlessExpired<Value>(stored, expiries[index]));
  }

  /** Keyv adds the prefix itself, unless configured not to. */
  #prefixKey(key: string): string {
    const prefix = prefixOf(this.namespace);
    return key.startsWith(prefix) ? key : `${prefix}${key}`;
  }

  /** Runs a function on each element, with limited concurrency. */
  async #inBatches<Item, Result>(
    all: readonly Item[],
    work: (item: Item) => Promise<Result>,
  ): Promise<Result[]> {
    const results: Result[] = [];
    for (let from = 0; from < all.length; from += batchSizeMax) {
      results.push(...(await Promise.all(all.slice(from, from + batchSizeMax).map(work))));
    }
    return results;
  }

  /** Runs an operation, and warns about access errors before rethrowing them. */
  async #run<Result>(work: (items: NamespaceClient<unknown>) => Promise<Result>): Promise<Result> {
    try {
      return await work(await this.#source.itemsWithoutRules());
    } catch (error) {
      this.#warnIfDenied(error);
      throw error;
    }
  }

  #report(error: unknown): void {
    if (this.#throwOnErrors) throw error;
    // Without a listener, the event itself would throw.
    if (this.listenerCount("error") > 0) this.emit("error", error);
  }
}

/** Keyv checks the expiry a moment after the store has. */
const expiryMarginMs = 5;

/**
 * Hides an entry whose own expiry has passed, as happens after an origin has reloaded it. Keyv
 * would respond by calling `delete`, which cannot be told from the application's and deletes the
 * row.
 */
function unlessExpired<Value>(stored: unknown, expires: unknown): Value | undefined {
  const isExpired = typeof expires === "number" && expires < Date.now() + expiryMarginMs;
  // ⚑ keyv-sees-no-expired
  return isExpired ? undefined : (stored as Value | undefined);
}

/** Reads Keyv's envelope `{ value, expires }`, without parsing the value. */
function expiryOf(stored: unknown): unknown {
  if (typeof stored === "string") {
    const match =
      stored.startsWith('{"value":') && /"expires": ?([\d.]+)}$/.exec(stored.slice(-40));
    return match ? Number(match[1]) : undefined;
  }
  if (typeof stored !== "object" || stored === null || !("expires" in stored)) return undefined;
  return "value" in stored && Object.keys(stored).length === 2 ? stored.expires : undefined;
}

async function customExpiryOf(
  stored: unknown,
  deserialize: (stored: string) => unknown,
): Promise<unknown> {
  if (stored === undefined) return undefined;
  try {
    return ((await deserialize(stored as string)) as { expires?: unknown } | undefined)?.expires;
  } catch {
    // Keyv reports an unreadable entry itself.
    return expiryOf(stored);
  }
}

function prefixOf(namespace: string | undefined): string {
  return namespace ? `${namespace}:` : "";
}

/** The tag of a Keyv namespace's items, so that one invalidation clears it regardless of size. */
function tagOf(namespace: string): string {
  return `keyv:${namespace}`;
}
