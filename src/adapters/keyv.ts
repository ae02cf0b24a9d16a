// `holdfast/keyv`: a storage adapter for Keyv 5 and 6, and therefore for cache-manager, cacheable
// and other libraries built on Keyv.

import { EventEmitter } from "node:events";
import { invalidatesOnFailure } from "../sdk/call-options.js";
import { CacheError, type Key, type NamespaceClient } from "../sdk/index.js";
import { accessWarner } from "./access-errors.js";
import { anyValue } from "./any-value.js";
import { type CacheSource, ItemSource } from "./item-source.js";
import { batchSizeMax, keyBatches } from "./key-range.js";
import {
  bridgeEntry,
  clearedKey,
  isCalledByClear,
  outageTagsOf,
  queueClear,
} from "./keyv-clear.js";
import {
  customExpiryOf,
  expiryOf,
  isCalledByRead,
  ReturnedEntries,
  unlessExpired,
  unreadable,
} from "./keyv-expiry.js";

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
  /**
   * Makes Keyv 6 use the keys of Keyv 5, such as `users:42` instead of `users::42`, so that both
   * versions share their entries. Default: false.
   */
  readonly keyv5Keys?: boolean | undefined;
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

type Deletion = {
  readonly name: string;
  readonly hasExpiredInThisTurn: boolean;
  readonly hasExpiredRecently: boolean;
  readonly call: Error;
};

/**
 * A Keyv storage adapter: `new Keyv({ store: new KeyvHoldfast(cache) })`. Each Keyv instance needs
 * its own store; stores may share a client.
 */
export class KeyvHoldfast extends EventEmitter {
  /** Claims the Redis dialect, because Keyv 5 iterates only over stores whose dialect it knows. */
  readonly opts: Record<string, unknown> = { dialect: "redis" };
  /** Set by Keyv 5. If it is defined earlier, Keyv 6 leaves prefixing to the store. */
  declare namespace?: string | undefined;
  readonly #source: ItemSource<unknown>;
  readonly #throwOnErrors: boolean;
  readonly #deserialize: KeyvHoldfastOptions["deserialize"];
  /** Keyv hides the errors of its store unless the application listens for them. */
  readonly #warnIfDenied: (error: unknown) => void;
  readonly #returned = new ReturnedEntries();
  readonly #wantsKeyv5Keys: boolean;
  #keyv6Instances = 0;
  #hasWarnedOfExpiry = false;

  /** @throws {CacheError} INVALID_ARGUMENT when `cache` or an option has the wrong type */
  constructor(cache: CacheSource, options: KeyvHoldfastOptions = {}) {
    super();
    const { namespace = "default", deserialize, keyv5Keys = false } = options;
    if (deserialize !== undefined && typeof deserialize !== "function") {
      throw new CacheError("INVALID_ARGUMENT", "deserialize must be a function");
    }
    if (typeof keyv5Keys !== "boolean") {
      throw new CacheError("INVALID_ARGUMENT", "keyv5Keys must be true or false");
    }
    this.#wantsKeyv5Keys = keyv5Keys;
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
    this.#keyv6Instances++;
    if (this.#wantsKeyv5Keys && !Object.hasOwn(this, "namespace")) this.#defineNamespace();
    return undefined;
  }

  /** Takes over prefixing from Keyv 6. */
  #defineNamespace(): void {
    let namespace: string | undefined;
    const set = (name: string | undefined): void => {
      if (this.#keyv6Instances > 1 && name !== namespace) {
        const text = `this KeyvHoldfast belongs to another Keyv; create one for namespace ${name}`;
        throw new CacheError("INVALID_ARGUMENT", text);
      }
      namespace = name;
    };
    Object.defineProperty(this, "namespace", { get: () => namespace, set, enumerable: true });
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
      return await this.#run((items) => this.#read<Value>(items, names));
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
    // Some libraries pass null.
    if (typeof ttl === "number" && ttl <= 0) {
      await this.#run((items) => items.invalidateKeys([this.#prefixKey(key)]));
    } else {
      const options = {
        ttl: ttl ? Math.ceil(ttl) : undefined,
        orDelete: true,
        [invalidatesOnFailure]: true,
      };
      await this.#run((items) => {
        const tags = this.namespace ? [tagOf(this.namespace)] : outageTagsOf(key, items);
        return items.set(this.#prefixKey(key), value, { tags, ...options });
      });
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
    const cleared = clearedKey(key);
    if (cleared === undefined) return this.#delete(this.#deletionOf(key, new Error("delete")));
    await this.#run((items) => items.invalidateKeys([cleared]));
    return true;
  }

  /** Deletes many items. Returns whether any of them existed; Keyv 6 gets one result per key. */
  deleteMany(keys: string[]): Promise<boolean>;
  async deleteMany(keys: string[]): Promise<boolean | boolean[]> {
    const call = new Error("deleteMany");
    const deletions = keys.map((key) => this.#deletionOf(key, call));
    const existed = await this.#inBatches(deletions, (one) => this.#delete(one));
    return this.#keyv6Instances > 0 ? existed : existed.some(Boolean);
  }

  /** Returns whether the key exists. */
  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  /** Returns for each key whether it exists. */
  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined);
  }

  /** Invalidates the Keyv namespace or, without one, the whole Holdfast namespace. */
  async clear(): Promise<void> {
    const { namespace } = this;
    if (!namespace) {
      await this.#run((items) => items.invalidateAll().catch(queueClear(items, "")));
      return;
    }
    await this.#run(async (items) => {
      await items.invalidateTags([tagOf(namespace)]);
      // Only the entries that an origin has loaded lack the tag.
      if (items.rules?.origin === undefined) return;
      const prefix = prefixOf(namespace);
      // `users::admins:1` belongs to a nested namespace, but `users:::1` is the key `::1`.
      const isOwn = (key: Key) => !/^:[^:]+:/.test(String(key).slice(prefix.length));
      for await (const keys of keyBatches(items, prefix)) {
        await items.invalidateKeys(keys.filter(isOwn));
      }
    });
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
    const isClear = isCalledByClear(new Error("iterator"));
    const items: NamespaceClient<unknown> = await this.#source.items();
    try {
      yield* this.#entries<Value>(items, namespace);
    } catch (error) {
      if (!isClear) throw error;
      await queueClear(items, namespace ?? "")(error);
    }
  }

  async *#entries<Value>(
    items: NamespaceClient<unknown>,
    namespace: string | undefined,
  ): AsyncGenerator<[string, Value], void, undefined> {
    const prefix = prefixOf(namespace);
    const hasNamespace = Object.hasOwn(this, "namespace");
    // An application's bridge does not read `capabilities`, but every bridge listens for errors.
    const isBridged = !hasNamespace && prefix !== "" && this.listenerCount("error") > 0;
    // Keyv removes the prefix if it has added it.
    const keyStart = hasNamespace && this.#keyv6Instances > 0 ? prefix.length : 0;
    for await (const keys of keyBatches(items, prefix)) {
      const names = keys.filter((key) => typeof key === "string");
      const values = await items.getMany(names);
      for (const [index, name] of names.entries()) {
        const [value] = await this.#withoutExpired<Value>(items, [name], [values[index]]);
        if (value === undefined) continue;
        const isMarked = isBridged && deletesRows(items);
        yield isMarked ? bridgeEntry<Value>(name, value) : [name.slice(keyStart), value];
      }
    }
  }

  /** Must be called in the same turn of the event loop as `delete` or `deleteMany`. */
  #deletionOf(key: string, call: Error): Deletion {
    const name = this.#prefixKey(key);
    // Keyv 5's `getManyRaw` prefixes the keys that it deletes twice.
    const once = name.slice(prefixOf(this.namespace).length);
    return {
      name,
      call,
      hasExpiredInThisTurn: [name, once].some((one) => this.#returned.hasExpiredInThisTurn(one)),
      hasExpiredRecently: [name, once].some((one) => this.#returned.hasExpiredRecently(one)),
    };
  }

  #delete({ name, hasExpiredInThisTurn, hasExpiredRecently, call }: Deletion): Promise<boolean> {
    return this.#run(async (items) => {
      if (!deletesRows(items)) return items.delete(name);
      if (hasExpiredInThisTurn || isCalledByRead(call)) return false;
      if (hasExpiredRecently) {
        // The application may have written the key again, and must be able to delete that entry.
        const current = await items.getMany([name], { readMode: "linearizable" });
        if ((await this.#withoutExpired(items, [name], current))[0] === undefined) return false;
      }
      return items.delete(name);
    });
  }

  async #read<Value>(
    items: NamespaceClient<unknown>,
    names: readonly string[],
  ): Promise<(Value | undefined)[]> {
    return this.#withoutExpired(items, names, await items.getMany(names));
  }

  async #withoutExpired<Value>(
    items: NamespaceClient<unknown>,
    names: readonly string[],
    entries: readonly unknown[],
  ): Promise<(Value | undefined)[]> {
    const deserialize = this.#deserialize;
    const expiries =
      deserialize === undefined
        ? entries.map(expiryOf)
        : await Promise.all(entries.map((stored) => customExpiryOf(stored, deserialize)));
    if (deletesRows(items) && expiries.includes(unreadable)) this.#warnOfExpiry(items.name);
    return names.map((name, index) => {
      const expires = expiries[index];
      const value = unlessExpired<Value>(entries[index], expires);
      if (deletesRows(items) && value !== undefined && typeof expires === "number") {
        this.#returned.add(name, expires);
      }
      return value;
    });
  }

  #warnOfExpiry(namespace: string): void {
    if (this.#hasWarnedOfExpiry) return;
    this.#hasWarnedOfExpiry = true;
    process.emitWarning(
      `cannot read the expiry of a Keyv entry in namespace ${namespace}, so reading an expired ` +
        "one may delete its database row; pass a matching `deserialize` to KeyvHoldfast",
      "HoldfastWarning",
    );
  }

  /** Keyv 5 adds the prefix itself, unless configured not to. */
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

function deletesRows({ rules }: NamespaceClient<unknown>): boolean {
  return (rules?.origin?.writePolicy ?? "cache") !== "cache";
}

function prefixOf(namespace: string | undefined): string {
  return namespace ? `${namespace}:` : "";
}

/** The tag of a Keyv namespace's items, so that one invalidation clears it regardless of size. */
function tagOf(namespace: string): string {
  return `keyv:${namespace}`;
}
