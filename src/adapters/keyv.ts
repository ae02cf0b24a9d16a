// `holdfast/keyv`: a storage adapter for Keyv 5 and 6, and therefore for cache-manager, cacheable
// and other libraries built on Keyv.

import { EventEmitter } from "node:events";
import { invalidatesOnFailure } from "../sdk/call-options.js";
import { CacheError, type Key, type NamespaceClient } from "../sdk/index.js";
import type { OptionNames } from "../sdk/option-names.js";
import { checkOptions } from "../sdk/unknown-options.js";
import { accessWarner } from "./access-errors.js";
import { anyValue } from "./any-value.js";
import { type CacheSource, ItemSource } from "./item-source.js";
import { batchSizeMax, deletesRows, keyBatches } from "./key-range.js";
import {
  bridgeEntry,
  clearedKey,
  clearTagsOf,
  clearUnprefixed,
  isOutage,
  outageEntry,
  queueClear,
  unlistedNamespace,
} from "./keyv-clear.js";
import {
  customExpiryOf,
  decodeSecondsMax,
  expiryOf,
  ReturnedEntries,
  unlessExpired,
  unreadable,
  unreadableError,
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
   * write-through or write-behind table, and rejects entries there that it cannot read. Default:
   * only Keyv's own format is recognized.
   */
  readonly deserialize?: ((stored: string) => unknown) | undefined;
  /**
   * Makes Keyv 6 use the keys of Keyv 5, such as `users:42` instead of `users::42`, so that both
   * versions share their entries. Keyv 6 requires this option in a namespace with a write policy or
   * unevictable items, where other keys would hide existing data. Default elsewhere: false.
   */
  readonly keyv5Keys?: boolean | undefined;
};

const optionNames: OptionNames<KeyvHoldfastOptions> = {
  namespace: true,
  throwOnErrors: true,
  deserialize: true,
  keyv5Keys: true,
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
  /** Set by Keyv 5. If it is defined earlier, Keyv 6 leaves prefixing to the store. */
  declare namespace?: string | undefined;
  readonly #source: ItemSource<unknown>;
  readonly #throwOnErrors: boolean;
  readonly #deserialize: KeyvHoldfastOptions["deserialize"];
  /** Keyv hides the errors of its store unless the application listens for them. */
  readonly #warnIfDenied: (error: unknown) => void;
  readonly #returned = new ReturnedEntries();
  readonly #wantsKeyv5Keys: boolean | undefined;
  #keyv6Instances = 0;
  /** Why the latest iteration for a bridge has failed. */
  #outage: unknown;
  readonly #warnings = new Set<string>();

  /** @throws {CacheError} INVALID_ARGUMENT when `cache` or an option has the wrong type */
  constructor(cache: CacheSource, options: KeyvHoldfastOptions = {}) {
    super();
    checkOptions("KeyvHoldfast", options, optionNames);
    const { namespace = "default", deserialize, keyv5Keys } = options;
    if (deserialize !== undefined && typeof deserialize !== "function") {
      throw new CacheError("INVALID_ARGUMENT", "deserialize must be a function");
    }
    if (keyv5Keys !== undefined && typeof keyv5Keys !== "boolean") {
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
      await this.#run(async (items) => {
        // The tags and the checks depend on the rules. In an outage the set fails, and is queued.
        if (items.rules === undefined) await items.connected?.catch(() => undefined);
        if (deletesRows(items) && (await this.#expiriesOf([value])).includes(unreadable)) {
          throw this.#warnOnce(unreadableError(items.name));
        }
        this.#requireKeyFormat(items);
        const tags = this.namespace ? [tagOf(this.namespace)] : clearTagsOf(key, items);
        await items.set(this.#prefixKey(key), value, { tags, ...options });
        this.#returned.onWritten(this.#prefixKey(key));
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
    const unlisted = unlistedNamespace(key);
    if (unlisted !== undefined) {
      await this.#run((items) => queueClear(items, unlisted));
      throw this.#outage;
    }
    const cleared = clearedKey(key);
    if (cleared === undefined) return this.#delete(key, this.#mayBeCleanup(key));
    await this.#run((items) => items.invalidateKeys([cleared]));
    return true;
  }

  /** Deletes many items. Returns whether any of them existed; Keyv 6 gets one result per key. */
  deleteMany(keys: string[]): Promise<boolean>;
  async deleteMany(keys: string[]): Promise<boolean | boolean[]> {
    // The later batches may begin after the store has forgotten the read.
    const deletions = keys.map((key) => [key, this.#mayBeCleanup(key)] as const);
    const existed = await this.#inBatches(deletions, (one) => this.#delete(...one));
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

  /**
   * Invalidates the entries of the Keyv namespace, or all entries of a Keyv without one.
   * @throws {CacheError} INVALID_ARGUMENT if they cannot be told from other unevictable items
   */
  async clear(): Promise<void> {
    const { namespace } = this;
    if (!namespace) {
      await this.#run(clearUnprefixed).catch((error: unknown) => {
        const isRefusal = error instanceof CacheError && error.code === "INVALID_ARGUMENT";
        throw isRefusal ? this.#warnOnce(error) : error;
      });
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
    const items: NamespaceClient<unknown> = await this.#source.items();
    // An application's bridge does not read `capabilities`, but every bridge listens for errors.
    const isBridged = !Object.hasOwn(this, "namespace") && this.listenerCount("error") > 0;
    try {
      yield* this.#entries<Value>(items, prefixOf(namespace), isBridged && Boolean(namespace));
    } catch (error) {
      if (!isBridged || !namespace || !isOutage(error)) throw error;
      this.#outage = error;
      yield outageEntry<Value>(namespace, error);
    }
  }

  async *#entries<Value>(
    items: NamespaceClient<unknown>,
    prefix: string,
    isBridged: boolean,
  ): AsyncGenerator<[string, Value], void, undefined> {
    this.#requireKeyFormat(items);
    // Keyv removes the prefix if it has added it.
    const hasPrefixed = Object.hasOwn(this, "namespace") && this.#keyv6Instances > 0;
    for await (const keys of keyBatches(items, prefix)) {
      const names = keys.filter((key) => typeof key === "string");
      const values = await items.getMany(names);
      const expiries = await this.#expiriesOf(values);
      for (const [index, name] of names.entries()) {
        if (unlessExpired(values[index], expiries[index]) === undefined) continue;
        const read = (): Value => {
          this.#onReturn(items, name, expiries[index]);
          return values[index] as Value;
        };
        if (isBridged && deletesRows(items)) yield bridgeEntry(name, read);
        else yield [hasPrefixed ? name.slice(prefix.length) : name, read()];
      }
    }
  }

  /** Whether the delete may come from a read that has found the entry expired. */
  #mayBeCleanup(key: string): boolean {
    const name = this.#prefixKey(key);
    // Keyv 5's `getManyRaw` prefixes the keys that it deletes twice.
    const once = name.slice(prefixOf(this.namespace).length);
    return this.#returned.hasExpired(name) || this.#returned.hasExpired(once);
  }

  #delete(key: string, mayBeCleanup: boolean): Promise<boolean> {
    const name = this.#prefixKey(key);
    return this.#run(async (items) => {
      this.#requireKeyFormat(items);
      if (!mayBeCleanup) return items.delete(name);
      const current = await items.getMany([name], { readMode: "linearizable" });
      const [expires] = await this.#expiriesOf(current);
      if (unlessExpired(current[0], expires) === undefined) return false;
      throw new CacheError(
        "INVALID_ARGUMENT",
        "the entry was not deleted: it has just expired and been written again, so this delete " +
          `may come from a read of the old one; repeat it after ${decodeSecondsMax + 1} s`,
      );
    });
  }

  async #read<Value>(
    items: NamespaceClient<unknown>,
    names: readonly string[],
  ): Promise<(Value | undefined)[]> {
    const entries = await items.getMany(names);
    this.#requireKeyFormat(items);
    const expiries = await this.#expiriesOf(entries);
    return names.map((name, index) => {
      const value = unlessExpired<Value>(entries[index], expiries[index]);
      if (value !== undefined) this.#onReturn(items, name, expiries[index]);
      return value;
    });
  }

  #expiriesOf(entries: readonly unknown[]): unknown[] | Promise<unknown[]> {
    const deserialize = this.#deserialize;
    if (deserialize === undefined) return entries.map(expiryOf);
    return Promise.all(entries.map((stored) => customExpiryOf(stored, deserialize)));
  }

  /** Call this before Keyv gets an entry. @throws if Keyv might then delete its row unnoticed */
  #onReturn(items: NamespaceClient<unknown>, name: string, expires: unknown): void {
    if (!deletesRows(items)) return;
    if (expires === unreadable) throw this.#warnOnce(unreadableError(items.name));
    if (typeof expires === "number") this.#returned.add(name, expires);
  }

  /** An upgrade to Keyv 6 changes the keys, which would hide rows and unevictable entries. */
  #requireKeyFormat(items: NamespaceClient<unknown>): void {
    if (this.#keyv6Instances === 0 || this.#wantsKeyv5Keys !== undefined) return;
    if (!deletesRows(items) && items.rules?.eviction === undefined) return;
    const text =
      `Keyv 6 uses other keys than Keyv 5, which could hide the data in namespace ${items.name}; ` +
      "give KeyvHoldfast `keyv5Keys: true` if Keyv 5 has written to it, or else `keyv5Keys: false`";
    throw this.#warnOnce(new CacheError("INVALID_ARGUMENT", text));
  }

  /** Keyv 5 hides the errors of its store unless the application listens for them. */
  #warnOnce(error: CacheError): CacheError {
    if (!this.#warnings.has(error.message)) process.emitWarning(error.message, "HoldfastWarning");
    this.#warnings.add(error.message);
    return error;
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

function prefixOf(namespace: string | undefined): string {
  return namespace ? `${namespace}:` : "";
}

/** The tag of a Keyv namespace's items, so that one invalidation clears it regardless of size. */
function tagOf(namespace: string): string {
  return `keyv:${namespace}`;
}
