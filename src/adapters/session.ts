// `holdfast/session`: a session store for express-session.

import type { EventEmitter } from "node:events";
import { CacheError, json, type Lookup, type Ttl } from "../sdk/index.js";
import { nextTick } from "../sdk/next-tick.js";
import { type CacheSource, ItemSource, isUnavailable } from "./item-source.js";
import { keyBatches } from "./key-range.js";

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

/** The stored form of a session: JSON, as in the other stores. */
type StoredSession = { readonly cookie?: StoredCookie };
type StoredCookie = {
  readonly expires?: Date | string | boolean | null | undefined;
  /** The session's lifetime after each request, in milliseconds. */
  readonly originalMaxAge?: number | null | undefined;
};
/** The base class method that builds a request's session from stored data. */
type SessionFactory = { createSession(request: object, data: object): object };
type Done<Result = void> = (error?: unknown, result?: Result) => void;

/** Milliseconds between checks for the cluster's recovery. */
const probeMs = 500;

const noop = (): void => undefined;

/** The sessions in the cluster. */
class Sessions {
  readonly #source: ItemSource<StoredSession>;
  readonly #prefix: string;
  readonly #ttl: Ttl;
  /** The versions of loaded sessions, keyed by session object. */
  readonly #versions = new WeakMap<object, number>();

  constructor(cache: CacheSource, options: SessionStoreOptions) {
    const { namespace = "default", prefix = "sess:", ttl = "1d" } = options;
    const settings = "eviction=none write_concern=insync";
    this.#source = new ItemSource(cache, { namespace, codec: json<StoredSession>(), settings });
    this.#prefix = prefix;
    this.#ttl = ttl;
  }

  async get(id: string): Promise<StoredSession | undefined> {
    const lookup = await (await this.#source.items()).lookup(`${this.#prefix}${id}`);
    const session = toSession(lookup);
    if (session !== undefined && lookup.status === "HIT")
      this.#versions.set(session, lookup.version);
    return session;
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
    const version = this.#versions.get(data);
    if (version === undefined) {
      await items.set(key, data, { ttl });
      return;
    }
    // If the user has logged out in the meantime, a slow request must not restore the session.
    try {
      const { stored } = await items.set(key, data, { ttl, ifPresent: true });
      if (!stored) await items.set(key, data, { ttl, loadStamp: version });
    } catch (error) {
      // Namespaces with `write_policy=write_through` do not support conditional writes.
      if (!(error instanceof CacheError) || error.code !== "INVALID_ARGUMENT") throw error;
      await items.set(key, data, { ttl });
    }
  }

  async touch(id: string, data: StoredSession): Promise<void> {
    const ttl = sessionTtl(data, this.#ttl);
    if (ttl === undefined) await this.destroy(id);
    else await (await this.#source.items()).touch(`${this.#prefix}${id}`, { ttl });
  }

  async destroy(id: string): Promise<void> {
    await (await this.#source.items()).delete(`${this.#prefix}${id}`);
  }

  /** All sessions by their ids. */
  async all(): Promise<Record<string, StoredSession>> {
    const items = await this.#source.items();
    const sessions = new Map<string, StoredSession>();
    for await (const keys of keyBatches(items, this.#prefix)) {
      const responses = await Promise.all(keys.map((key) => items.lookup(key)));
      for (const [index, key] of keys.entries()) {
        const value = toSession(responses[index]);
        if (value !== undefined) sessions.set(String(key).slice(this.#prefix.length), value);
      }
    }
    return Object.fromEntries(sessions);
  }

  async length(): Promise<number> {
    const ids = new Set<string>();
    for await (const keys of keyBatches(await this.#source.items(), this.#prefix)) {
      for (const key of keys) ids.add(String(key));
    }
    return ids.size;
  }

  async clear(): Promise<void> {
    const items = await this.#source.items();
    for await (const keys of keyBatches(items, this.#prefix)) await items.invalidateKeys(keys);
  }

  close(): Promise<void> {
    return this.#source.close();
  }
}

/**
 * Creates an express-session store: `session({ store: sessionStore(session, cache), … })`.
 *
 * While the cluster is unreachable, the store reports itself disconnected. express-session then
 * serves requests without `req.session`, and users are still logged in when the cluster returns.
 * `close()` closes the client if the store created it through a connect function.
 * @param session the `express-session` module
 * @throws {CacheError} INVALID_ARGUMENT if `cache` is neither a client nor a function
 */
export function sessionStore<Store>(
  session: { readonly Store: abstract new () => Store },
  cache: CacheSource,
  options: SessionStoreOptions = {},
): Store & { close(): Promise<void> } {
  const sessions = new Sessions(cache, options);
  // The base class must come from the application's own copy of express-session.
  const Base = session.Store as unknown as new () => EventEmitter & SessionFactory;

  class SessionStore extends Base {
    #isUnavailable = false;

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
      return sessions.close();
    }

    #run<Result>(id: string, done: Done<Result>, run: Promise<Result>): void {
      // Deferred to the next tick, so that an exception in the callback is not a store error.
      run.then(
        (result) => nextTick(done, null, result),
        (error: unknown) => {
          if (isUnavailable(error)) this.#disconnect(id);
          nextTick(done, error);
        },
      );
    }

    /** Stays disconnected until a read of this session works again. */
    #disconnect(id: string): void {
      if (this.#isUnavailable) return;
      this.#isUnavailable = true;
      this.emit("disconnect");
      onRecovery(sessions, id, () => {
        this.#isUnavailable = false;
        this.emit("connect");
      });
    }
  }
  return new SessionStore() as Store & SessionStore;
}

function onRecovery(sessions: Sessions, id: string, callback: () => void): void {
  const probe = async (): Promise<void> => {
    const error: unknown = await sessions.get(id).then(noop, (reason: unknown) => reason);
    if (isUnavailable(error)) onRecovery(sessions, id, callback);
    else callback();
  };
  setTimeout(probe, probeMs).unref();
}

/**
 * Returns a stored session. `touch` renews only the item, so the embedded expiry may be outdated;
 * `req.session.save()` would store it again and end the session.
 */
function toSession(lookup: Lookup<StoredSession> | undefined): StoredSession | undefined {
  if (lookup?.status !== "HIT") return undefined;
  const { value, ttlMs } = lookup;
  const expiresAt = expiryOf(value);
  if (expiresAt === undefined || ttlMs === undefined) return value;
  const expires = new Date(Math.max(expiresAt, Date.now() + ttlMs)).toISOString();
  return { ...value, cookie: { ...value.cookie, expires } };
}

/** Returns a session's TTL, which matches its cookie's, or undefined if it has expired. */
function sessionTtl(session: StoredSession, fallback: Ttl): Ttl | undefined {
  const expiresAt = expiryOf(session);
  if (expiresAt === undefined) return fallback;
  const ms = expiresAt - Date.now();
  if (ms > 0) return `${Math.ceil(ms)}ms`;
  // The session expired during a long request, whose end counts as a visit. A session that the
  // application ended has no positive age.
  const age = session.cookie?.originalMaxAge ?? 0;
  return age > 0 ? `${Math.ceil(age)}ms` : undefined;
}

/** The expiry as a Unix time in milliseconds; undefined for a browser session cookie. */
function expiryOf({ cookie }: StoredSession): number | undefined {
  const expires = cookie?.expires;
  if (!expires || expires === true) return undefined;
  const at = new Date(expires).getTime();
  return Number.isNaN(at) ? undefined : at;
}
