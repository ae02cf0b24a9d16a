// Per-client and per-user request rate limits, so that a runaway client cannot starve the others.
// Excess requests are rejected before they do any work, with the time after which to retry.

import { RateBucket } from "../../base/rate-bucket.js";
import type { Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import type { Clock } from "../../ports/clock.js";

export type ClientRates = {
  /** Requests per second; undefined if unlimited. */
  readonly perClient: number | undefined;
  readonly perUser: number | undefined;
};

/** The `details` of the rate limit error. */
export type RetryAfter = { readonly retryAfterMs: number };

/** The rate limits of one client. */
export class RateLimiter {
  readonly #clock: Clock;
  readonly #buckets: readonly RateBucket[];

  constructor(clock: Clock, buckets: readonly RateBucket[]) {
    this.#clock = clock;
    this.#buckets = buckets;
  }

  /** @throws {CacheError} OVERLOADED when these requests exceed the client's rate limit */
  take(requests = 1): void {
    const now = this.#clock.now();
    const waitMs = this.waitMs(now);
    if (waitMs > 0) {
      const details: RetryAfter = { retryAfterMs: Math.ceil(waitMs) };
      const what = "request rate limit exceeded for this client or its user";
      const text = `${what}; retry in ${details.retryAfterMs} ms`;
      throw new CacheError("OVERLOADED", text, { details });
    }
    this.charge(now, requests);
  }

  /** How long the client must wait before sending; 0 if it may send now. */
  waitMs(now: Instant): number {
    let waitMs = 0;
    for (const bucket of this.#buckets) waitMs = Math.max(waitMs, bucket.waitMs(now));
    return waitMs;
  }

  /** Charges requests. The balance may go negative, which delays later requests. */
  charge(now: Instant, requests: number): void {
    for (const bucket of this.#buckets) bucket.take(now, requests);
  }
}

export class RateLimiters {
  readonly #rates: ClientRates;
  readonly #clock: Clock;
  readonly #users = new Map<string, RateBucket>();
  /** Unary clients by address, most recent last. */
  readonly #callers = new Map<string, RateLimiter>();

  constructor(rates: ClientRates, clock: Clock) {
    this.#rates = rates;
    this.#clock = clock;
  }

  /** Returns a new client's rate limiter, or undefined if it is unlimited. */
  open(user: string | undefined): RateLimiter | undefined {
    const { perClient, perUser } = this.#rates;
    const buckets: RateBucket[] = [];
    if (perClient !== undefined) buckets.push(this.#newBucket(perClient));
    if (perUser !== undefined && user !== undefined) buckets.push(this.#userBucket(user, perUser));
    return buckets.length === 0 ? undefined : new RateLimiter(this.#clock, buckets);
  }

  /** The rate limiter of the client that makes unary calls from this address. */
  forAddress(address: string, user: string | undefined): RateLimiter | undefined {
    const name = `${address} ${user ?? ""}`;
    const rateLimiter = this.#callers.get(name) ?? this.open(user);
    if (rateLimiter === undefined) return undefined;
    this.#callers.delete(name);
    this.#callers.set(name, rateLimiter);
    evictOldest(this.#callers);
    return rateLimiter;
  }

  #userBucket(user: string, perSecond: number): RateBucket {
    const bucket = this.#users.get(user) ?? this.#newBucket(perSecond);
    this.#users.delete(user);
    this.#users.set(user, bucket);
    evictOldest(this.#users);
    return bucket;
  }

  /** Allows a burst of one second's requests. */
  #newBucket(perSecond: number): RateBucket {
    const bucket = new RateBucket();
    bucket.setRate(perSecond, perSecond, this.#clock.now());
    return bucket;
  }
}

function evictOldest(map: Map<string, unknown>): void {
  if (map.size <= limits.boundedCallersMax) return;
  for (const oldest of map.keys()) {
    map.delete(oldest);
    return;
  }
}
