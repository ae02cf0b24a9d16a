// Gives an adapter its namespace client, connecting lazily and retrying after failures. Frameworks
// create their stores synchronously, and must start even while the cache is unavailable.

import { type Cache, CacheError, type Codec, type NamespaceClient } from "../sdk/index.js";
import { type ReloadableClient, reloadableClient } from "../sdk/reloadable-client.js";

/**
 * A connected client, or a function that connects one, such as `() => connect()`. The function is
 * called on first use, and again after it fails.
 */
export type CacheSource = Cache | (() => Promise<Cache>);

/** The namespace that stores an adapter's items. */
export type ItemNamespace<Value> = {
  readonly namespace: string;
  readonly codec: Codec<Value>;
  /** The recommended namespace settings, in `cachectl` syntax. */
  readonly settings?: string;
  /** Whether another program creates the namespace, so that no warning is needed. */
  readonly isCreatedElsewhere?: boolean;
};

type Connection<Value> = { readonly cache: Cache; readonly items: NamespaceClient<Value> };

/** Milliseconds after a failed connection before the next attempt. */
const retryMs = 1000;

/** An {@link ItemSource} that cannot change data. */
export type ReloadableSource<Value> = Omit<ItemSource<Value>, "items" | "itemsWithoutRules">;

/** One namespace of a {@link CacheSource}. */
export class ItemSource<Value> {
  readonly #source: CacheSource;
  readonly #target: ItemNamespace<Value>;
  #connection: Promise<Connection<Value>> | undefined;
  /** The last connection error. While it is set, callers do not wait for the next attempt. */
  #failure: unknown;
  #failedAt = Number.NEGATIVE_INFINITY;

  /** @throws {CacheError} INVALID_ARGUMENT when the source or the name is invalid */
  constructor(source: CacheSource, target: ItemNamespace<Value>) {
    this.#source = source;
    this.#target = target;
    if (typeof source === "function") return;
    if (typeof source?.namespace !== "function") {
      const text =
        "cache must be a client from `await connect()`, or a function such as `() => connect()`";
      throw new CacheError("INVALID_ARGUMENT", text);
    }
    this.#connection = Promise.resolve(this.#open(source));
  }

  /**
   * The namespace client, once its `rules` are known.
   * @throws the connection error, immediately while the cache is known to be unavailable
   */
  async items(): Promise<NamespaceClient<Value>> {
    const items = await this.itemsWithoutRules();
    // ⚑ adapter-awaits-rules
    await items.connected;
    return items;
  }

  /** Does not wait for a lazy client to connect, so that it can queue failed invalidations. */
  itemsWithoutRules(): Promise<NamespaceClient<Value>> {
    if (this.#connection === undefined && performance.now() - this.#failedAt >= retryMs) {
      const connection = this.#connect(this.#source as () => Promise<Cache>);
      this.#connection = connection;
      connection.then(
        () => {
          this.#failure = undefined;
        },
        (error: unknown) => {
          this.#failure = error ?? new Error("no connection");
          this.#failedAt = performance.now();
          if (this.#connection === connection) this.#connection = undefined;
        },
      );
    }
    return this.#failure === undefined && this.#connection !== undefined
      ? this.#connection.then(({ items }) => items)
      : Promise.reject(this.#failure);
  }

  /** Like {@link items}, for requests that the application has not asked for. */
  reloadables(): Promise<ReloadableClient<Value>> {
    return this.items().then(reloadableClient);
  }

  /** The connected client. @throws as {@link items} does */
  async cache(): Promise<Cache | undefined> {
    await this.items();
    return (await this.#connection)?.cache;
  }

  /**
   * Closes the client if a connect function created it; the next use reconnects. A client passed in
   * by the application stays open.
   */
  async close(): Promise<void> {
    if (typeof this.#source !== "function") return;
    const connection = this.#connection;
    this.#connection = undefined;
    await (await connection?.catch(() => undefined))?.cache.close();
  }

  async #connect(source: () => Promise<Cache>): Promise<Connection<Value>> {
    return this.#open(await source());
  }

  #open(cache: Cache): Connection<Value> {
    const { namespace, codec, isCreatedElsewhere } = this.#target;
    const items = cache.namespace(namespace, { codec });
    if (namespace !== "default" && !isCreatedElsewhere) void this.#warnIfMissing(cache);
    return { cache, items };
  }

  /** Warns if the namespace is missing, since many frameworks swallow their stores' errors. */
  async #warnIfMissing(cache: Cache): Promise<void> {
    const { namespace, settings = "" } = this.#target;
    const error: unknown = await cache
      .namespace(namespace)
      .get("?")
      .catch((reason) => reason);
    if (isUnavailable(error) && cache.namespace(namespace).rules === undefined) {
      const stop = cache.on("topology", () => {
        stop();
        void this.#warnIfMissing(cache);
      });
    }
    if (!(error instanceof CacheError) || error.code !== "UNKNOWN_NAMESPACE") return;
    const command = `cachectl namespace create ${namespace} ${settings}`.trim();
    const text = `the namespace ${namespace} does not exist, so nothing is stored. Create it with`;
    process.emitWarning(`${text}: ${command}`, "HoldfastWarning");
  }
}

/** Whether the error means that the cluster, or part of it, is temporarily unavailable. */
export function isUnavailable(error: unknown): boolean {
  return error instanceof CacheError && error.retryable && error.code !== "OVERLOADED";
}
