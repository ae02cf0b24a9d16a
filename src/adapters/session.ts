// `holdfast/session`: a session store for express-session.

import type { EventEmitter } from "node:events";
import { lenientJson } from "../sdk/codec.js";
import { notLoaded } from "../sdk/failover/cluster-marks.js";
import {
  CacheError,
  type Codec,
  type Lookup,
  type NamespaceClient,
  type Ttl,
} from "../sdk/index.js";
import { ttlOf } from "../sdk/item-fields.js";
import type { OriginRules } from "../sdk/map/namespace-rules.js";
import { nextTick } from "../sdk/next-tick.js";
import type { OptionNames } from "../sdk/option-names.js";
import { checkOptions } from "../sdk/unknown-options.js";
import { type CacheSource, ItemSource, isUnavailable } from "./item-source.js";
import { keyBatches, mayHaveOnlyCopies } from "./key-range.js";
import {
  cachedSession,
  lifetimeOf,
  originSession,
  type StoredSession,
  sessionTtl,
  storedExpiry,
  withExpiry,
} from "./session-expiry.js";

export type { CacheSource } from "./item-source.js";

/** Options of a {@link sessionStore}. */
export type SessionStoreOptions = {
  /**
   * The Holdfast namespace, ideally with `eviction=none write_concern=insync`. Default: `default`.
   */
  readonly namespace?: string | undefined;
  /** The prefix of session keys. Default: `sess:`. */
  readonly prefix?: string | undefined;
  /** The TTL of sessions whose cookie has no expiry: milliseconds or a string. Default: `1d`. */
  readonly ttl?: Ttl | undefined;
};

/** The base class method that builds a request's session from stored data. */
type SessionFactory = { createSession(request: object, data: object): object };
type Items = NamespaceClient<StoredSession>;
type Done<Result = void> = (error?: unknown, result?: Result) => void;

const optionNames: OptionNames<SessionStoreOptions> = { namespace: true, prefix: true, ttl: true };

/** Milliseconds between checks for the cluster's recovery. */
const probeMs = 500;

/** How often a renewal is tried while other requests change the session. */
const renewalsMax = 5;
/** A renewal that would move the expiry by less than both of these is not written to an origin. */
const renewalStep = { ms: 1000, fraction: 0.01 };

const endedSession = { cookie: { expires: new Date(0), originalMaxAge: -1 } };
const latest = { readMode: "linearizable" } as const;

/**
 * The headers of a response are sent before its session is saved. Refusing a session for one part,
 * such as an Error, would lose all of it behind a status of 200.
 */
const codec = lenientJson as Codec<StoredSession>;

const noop = (): void => undefined;

/** The sessions in the cluster. */
class Sessions {
  readonly #source: ItemSource<StoredSession>;
  readonly #prefix: string;
  readonly #ttl: Ttl;
  /** The versions of loaded and saved sessions, keyed by session object. */
  readonly #versions = new WeakMap<object, { readonly id: string; readonly version: number }>();

  constructor(cache: CacheSource, options: SessionStoreOptions) {
    checkOptions("sessionStore", options, optionNames);
    const { namespace = "default", prefix = "sess:", ttl = "1d" } = options;
    // Otherwise only the first visitor's request would report an invalid one.
    ttlOf(ttl);
    const settings = "eviction=none write_concern=insync";
    this.#source = new ItemSource(cache, { namespace, codec, settings });
    this.#prefix = prefix;
    this.#ttl = ttl;
  }

  async get(id: string): Promise<StoredSession | undefined> {
    const items = await this.#source.items();
    const lookup = await items.lookup(`${this.#prefix}${id}`);
    const session = this.#sessionOf(items, lookup);
    if (session !== undefined && lookup.status === "HIT")
      this.#versions.set(session, { id, version: lookup.version });
    return session;
  }

  #sessionOf(items: Items, lookup: Lookup<StoredSession> | undefined): StoredSession | undefined {
    if (lookup?.status !== "HIT") return undefined;
    const origin = items.rules?.origin;
    return origin?.readThrough ? originSession(lookup, origin, this.#ttl) : cachedSession(lookup);
  }

  /** Records that a request uses `session`, which was built from `data`. */
  trackVersion(session: object, data: object): void {
    const version = this.#versions.get(data);
    if (version !== undefined) this.#versions.set(session, version);
  }

  async set(id: string, data: StoredSession): Promise<void> {
    const ttl = sessionTtl(data, this.#ttl);
    if (ttl === undefined) {
      await this.destroy(id);
      return;
    }
    const items = await this.#source.items();
    const key = `${this.#prefix}${id}`;
    const origin = items.rules?.origin;
    const value = origin ? withExpiry(data, Date.now() + lifetimeOf(ttl, origin)) : data;
    const known = this.#versions.get(data);
    if (known?.id !== id) {
      const { version } = await items.set(key, value, { ttl });
      // A request may save its new session again. Other callers may reuse data after `clear()`.
      if (origin !== undefined || "save" in data) this.#versions.set(data, { id, version });
      return;
    }
    // If the user has logged out in the meantime, a slow request must not restore the session.
    const { stored } = await items.set(key, value, { ttl, ifPresent: true });
    // An item may merely have expired or been evicted, but a missing row was deleted.
    if (stored || (origin !== undefined && origin.writePolicy !== "cache")) return;
    const stamped = { ttl, loadStamp: known.version, [notLoaded]: true };
    const restored = await items.set(key, value, stamped);
    // A stamp marks the value as a loaded copy, which an outage would discard.
    if (restored.stored) await items.set(key, value, { ttl, ifVersion: restored.version });
  }

  async touch(id: string, data: StoredSession): Promise<void> {
    const ttl = sessionTtl(data, this.#ttl);
    if (ttl === undefined) {
      await this.destroy(id);
      return;
    }
    const items = await this.#source.items();
    const key = `${this.#prefix}${id}`;
    const origin = items.rules?.origin;
    if (origin?.readThrough) await this.#renew(items, key, ttl, origin);
    else await items.touch(key, { ttl });
  }

  /** Stores a new expiry in the session, without reverting what other requests have saved. */
  async #renew(items: Items, key: string, ttl: Ttl, origin: OriginRules): Promise<void> {
    const lifetimeMs = lifetimeOf(ttl, origin);
    if (lifetimeMs === Number.POSITIVE_INFINITY) return;
    const expiresAt = Date.now() + lifetimeMs;
    const stepMs = Math.min(renewalStep.ms, lifetimeMs * renewalStep.fraction);
    for (let attempt = 0; attempt < renewalsMax; attempt++) {
      const current = await items.lookup(key, latest);
      if (current.status !== "HIT" || this.#sessionOf(items, current) === undefined) return;
      // Another program's value must not be rewritten as a session.
      if (current.value.cookie === undefined) break;
      const gainMs = expiresAt - (storedExpiry(current.value) ?? 0);
      // After a conflict, a later expiry comes from a later request.
      if ((attempt === 0 ? Math.abs(gainMs) : gainMs) < stepMs) return;
      // A row that could not be cached has no version.
      const condition =
        current.version === 0 ? { ifPresent: true } : { ifVersion: current.version };
      const renewed = withExpiry(current.value, expiresAt);
      if ((await items.set(key, renewed, { ttl, ...condition })).stored) return;
    }
    await items.touch(key, { ttl });
  }

  async destroy(id: string): Promise<void> {
    let items: Items;
    try {
      // Waiting like the other methods keeps the calls in order.
      items = await this.#source.items();
    } catch {
      // A lazy client queues the delete.
      items = await this.#source.itemsWithoutRules();
    }
    const key = `${this.#prefix}${id}`;
    // This succeeds only once the client is connected, and so knows the rules.
    await items.delete(key);
    if (items.rules?.origin?.writePolicy !== "cache") return;
    const reloaded = this.#sessionOf(items, await items.lookup(key, latest));
    if (reloaded === undefined) return;
    // Many applications ignore the error, so hide the row for as long as the cache can.
    await items.set(key, endedSession, { ttl: sessionTtl(reloaded, this.#ttl) });
    throw new CacheError(
      "INVALID_ARGUMENT",
      `the session is still in the origin of namespace ${items.name}; ` +
        "delete its row first, or set write_policy=write_through",
    );
  }

  /** All sessions by their ids. */
  async all(): Promise<Record<string, StoredSession>> {
    const items = await this.#source.items();
    const sessions = new Map<string, StoredSession>();
    for await (const keys of keyBatches(items, this.#prefix)) {
      const responses = await Promise.all(keys.map((key) => items.lookup(key)));
      for (const [index, key] of keys.entries()) {
        const value = this.#sessionOf(items, responses[index]);
        if (value !== undefined) sessions.set(String(key).slice(this.#prefix.length), value);
      }
    }
    return Object.fromEntries(sessions);
  }

  async length(): Promise<number> {
    const items = await this.#source.items();
    // Expired rows may be cached.
    if (items.rules?.origin?.readThrough) return Object.keys(await this.all()).length;
    const ids = new Set<string>();
    for await (const keys of keyBatches(items, this.#prefix)) {
      for (const key of keys) ids.add(String(key));
    }
    return ids.size;
  }

  async clear(): Promise<void> {
    const items = await this.#source.items();
    if (items.rules?.origin !== undefined) {
      throw new CacheError(
        "INVALID_ARGUMENT",
        `clear() cannot list the sessions in the origin of namespace ${items.name}; ` +
          `delete the rows there, then run: cachectl namespace flush ${items.name}`,
      );
    }
    if (this.#prefix === "" && mayHaveOnlyCopies(items)) {
      throw new CacheError(
        "INVALID_ARGUMENT",
        `clear() cannot tell sessions from other unevictable items in namespace ${items.name}; ` +
          `set a \`prefix\`, or remove all items with: cachectl namespace flush ${items.name}`,
      );
    }
    for await (const keys of keyBatches(items, this.#prefix)) await items.invalidateKeys(keys);
  }

  close(): Promise<void> {
    return this.#source.close();
  }
}

/** @inline */
type Closable = {
  /** Closes the client if the store created it through a connect function. */
  close(): Promise<void>;
};

/**
 * Creates an express-session store: `session({ store: sessionStore(session, cache), … })`.
 *
 * While the cluster is unreachable, the store reports itself disconnected. express-session then
 * serves requests without `req.session`, and users are still logged in when the cluster returns.
 * @param session the `express-session` module
 * @throws {CacheError} INVALID_ARGUMENT if `cache` is neither a client nor a function
 */
export function sessionStore<Store>(
  session: { readonly Store: abstract new () => Store },
  cache: CacheSource,
  options: SessionStoreOptions = {},
): Store & Closable {
  const sessions = new Sessions(cache, options);
  // The base class must come from the application's own copy of express-session.
  const Base = session.Store as unknown as new () => EventEmitter & SessionFactory;

  class SessionStore extends Base {
    #outage = new OutageWatch(sessions, this);

    override createSession(request: object, data: object): object {
      const created = super.createSession(request, data);
      sessions.trackVersion(created, data);
      return created;
    }

    get(id: string, done: Done<StoredSession | undefined> = noop): void {
      this.#run(id, done, sessions.get(id));
    }
    set(id: string, data: StoredSession, done: Done = noop): void {
      this.#run(id, done, sessions.set(id, data));
    }
    touch(id: string, data: StoredSession, done: Done = noop): void {
      this.#run(id, done, sessions.touch(id, data));
    }
    destroy(id: string, done: Done = noop): void {
      this.#run(id, done, sessions.destroy(id));
    }
    all(done: Done<Record<string, StoredSession>>): void {
      this.#run("", done, sessions.all());
    }
    length(done: Done<number>): void {
      this.#run("", done, sessions.length());
    }
    clear(done: Done = noop): void {
      this.#run("", done, sessions.clear());
    }

    close(): Promise<void> {
      this.#outage.isClosed = true;
      this.#outage = new OutageWatch(sessions, this);
      return sessions.close();
    }

    #run<Result>(id: string, done: Done<Result>, run: Promise<Result>): void {
      const outage = this.#outage;
      // Deferred to the next tick, so that an exception in the callback is not a store error.
      run.then(
        (result) => nextTick(done, null, result),
        (error: unknown) => {
          if (isUnavailable(error)) outage.begin(id);
          nextTick(done, error);
        },
      );
    }
  }
  return new SessionStore() as Store & SessionStore;
}

/** Reports a store as disconnected until a read of the session that failed works again. */
class OutageWatch {
  /** A closed store reconnects on its next use, which must not be a probe. */
  isClosed = false;
  readonly #sessions: Sessions;
  readonly #store: EventEmitter;
  #isUnavailable = false;

  constructor(sessions: Sessions, store: EventEmitter) {
    this.#sessions = sessions;
    this.#store = store;
  }

  begin(id: string): void {
    if (this.#isUnavailable) return;
    this.#isUnavailable = true;
    this.#store.emit("disconnect");
    this.#probeLater(id);
  }

  #probeLater(id: string): void {
    const probe = async (): Promise<void> => {
      const fails = !this.isClosed && (await this.#sessions.get(id).then(noop, isUnavailable));
      if (fails) return this.#probeLater(id);
      this.#isUnavailable = false;
      this.#store.emit("connect");
    };
    setTimeout(probe, probeMs).unref();
  }
}
