// Decides when a session of `holdfast/session` ends. Normally the item's TTL decides. If the
// namespace is backed by a database, the row has no TTL and can be loaded again at any time, so the
// expiry inside the session decides.

import type { Lookup, Ttl } from "../sdk/index.js";
import { ttlOf } from "../sdk/item-fields.js";
import type { OriginRules } from "../sdk/map/namespace-rules.js";

/** The stored form of a session: JSON, as in the other stores. */
export type StoredSession = { readonly cookie?: StoredCookie };
type StoredCookie = {
  readonly expires?: Date | string | boolean | null | undefined;
  /** The session's lifetime after each request, in milliseconds. */
  readonly originalMaxAge?: number | null | undefined;
  /** In an origin: the end of the session. Stores up to release 0.5.0 omit it. */
  readonly storeExpires?: string | undefined;
};
export type SessionHit = Extract<Lookup<StoredSession>, { status: "HIT" }>;

/** Allows for the rounding of TTLs and ages. */
const roundingMs = 20;
/** Nodes overestimate an item's age by up to this fraction. */
const ageError = 0.03;

/** Returns a session's TTL, which matches its cookie's, or undefined if it has expired. */
export function sessionTtl(session: StoredSession, fallback: Ttl): Ttl | undefined {
  const expiresAt = timeOf(session.cookie?.expires);
  if (expiresAt === undefined) return fallback;
  const ms = expiresAt - Date.now();
  if (ms > 0) return `${Math.ceil(ms)}ms`;
  // The session expired during a long request, whose end counts as a visit. A session that the
  // application ended has no positive age.
  const age = session.cookie?.originalMaxAge ?? 0;
  return age > 0 ? `${Math.ceil(age)}ms` : undefined;
}

/**
 * Returns a session of a plain namespace. `touch` renews only the item, so the embedded expiry may
 * be outdated; `req.session.save()` would store it again and end the session.
 */
export function cachedSession({ value, ttlMs }: SessionHit): StoredSession {
  const expiresAt = timeOf(value.cookie?.expires);
  if (expiresAt === undefined || ttlMs === undefined) return value;
  const expires = new Date(Math.max(expiresAt, Date.now() + ttlMs)).toISOString();
  return { ...value, cookie: { ...value.cookie, expires } };
}

/** Returns a session that may have been loaded from an origin, unless it has ended. */
export function originSession(
  hit: SessionHit,
  origin: OriginRules,
  fallback: Ttl,
): StoredSession | undefined {
  const { storeExpires, ...cookie } = hit.value.cookie ?? {};
  const value = storeExpires === undefined ? hit.value : { ...hit.value, cookie };
  const lifetimeMs = cookie.originalMaxAge ?? lifetimeOf(fallback, origin);
  if (storeExpires === undefined && isRenewed(hit, origin, lifetimeMs)) return cachedSession(hit);
  const expiresAt = storedExpiry(hit.value);
  if (expiresAt !== undefined) return expiresAt > Date.now() ? value : undefined;
  // A row that an earlier release wrote without an expiry may be of any age.
  return origin.writePolicy === "cache" || lifetimeMs === Number.POSITIVE_INFINITY
    ? value
    : undefined;
}

/**
 * Whether a store chose the item's TTL. Stores up to release 0.5.0 renew nothing else. A TTL that
 * a load could have assigned proves nothing, and neither does one beyond the session's lifetime.
 */
function isRenewed(
  { value, ttlMs, ageMs }: SessionHit,
  origin: OriginRules,
  lifetimeMs: number,
): boolean {
  if (ttlMs === undefined || lifetimeMs <= 0 || ttlMs > lifetimeMs + roundingMs) return false;
  // An item that was stored after the session's end was loaded, unless it got exactly a lifetime.
  const isLate = Date.now() - ageMs >= (storedExpiry(value) ?? Number.POSITIVE_INFINITY);
  if (isLate && Math.abs(ageMs + ttlMs - lifetimeMs) > roundingMs) return false;
  return (
    ageMs + ttlMs + roundingMs < origin.loadTtlMinMs ||
    ageMs * (1 - ageError) + ttlMs - roundingMs > origin.loadTtlMaxMs
  );
}

/** A TTL in milliseconds; Infinity if it never ends. */
export function lifetimeOf(ttl: Ttl, origin: OriginRules): number {
  const ms = ttlOf(ttl) || origin.loadTtlMaxMs;
  return ms > 0 ? ms : Number.POSITIVE_INFINITY;
}

/** The Unix time in milliseconds at which the session itself says that it ends. */
export function storedExpiry({ cookie }: StoredSession): number | undefined {
  return timeOf(cookie?.expires) ?? timeOf(cookie?.storeExpires);
}

/** Sets the time at which a session ends. A browser session cookie stays one. */
export function withExpiry(session: StoredSession, at: number): StoredSession {
  if (at === Number.POSITIVE_INFINITY) return session;
  // The cookie of a request has accessors, which only its `toJSON` exposes.
  const cookie: StoredCookie = JSON.parse(JSON.stringify(session.cookie ?? {}));
  const storeExpires = new Date(at).toISOString();
  const expires = timeOf(cookie.expires) === undefined ? cookie.expires : storeExpires;
  return { ...session, cookie: { ...cookie, expires, storeExpires } };
}

function timeOf(expires: StoredCookie["expires"]): number | undefined {
  if (!expires || expires === true) return undefined;
  const at = new Date(expires).getTime();
  return Number.isNaN(at) ? undefined : at;
}
