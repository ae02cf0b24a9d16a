// The retry policy: exponential backoff with jitter, limited by the deadline, a maximum number of
// attempts, and a retry budget that prevents retry storms.

import { pauseAfter } from "../../base/backoff.js";

export type BackoffOptions = {
  /** Milliseconds before the first retry, before jitter. */
  readonly initialMs: number;
  /** The longest delay in milliseconds. */
  readonly maxMs: number;
  /** A number in [0, 1). */
  readonly random: () => number;
};

/** Backoff of data operations: the first retry is almost immediate, later ones come at 10 Hz. */
export const dataBackoff: BackoffOptions = { initialMs: 5, maxMs: 100, random: Math.random };

/** Backoff of streams and admin requests. */
export const slowBackoff: BackoffOptions = { initialMs: 50, maxMs: 500, random: Math.random };

/**
 * Milliseconds to wait after failed attempt number `attempt` (from 1). The delay doubles from
 * `initialMs` up to `maxMs`. A random time from its upper half is used, so that clients that failed
 * together do not return together.
 */
export function backoffDelay(attempt: number, options: BackoffOptions): number {
  const full = pauseAfter(attempt, { first: options.initialMs, max: options.maxMs });
  return full / 2 + (full / 2) * options.random();
}

/**
 * The timeout of attempt number `attempt` (from 1). It grows, so that a slow node is not mistaken
 * for a dead one.
 */
export function tryTimeout(attempt: number, baseMs: number): number {
  return attempt === 1 ? baseMs : baseMs * Math.min(4, 1.5 ** Math.min(attempt - 1, 8));
}

export type RetryInput = {
  /** The number of the failed attempt, from 1. */
  readonly attempt: number;
  readonly attemptsMax: number;
  readonly now: number;
  readonly deadline: number;
};

/** Retries add at most a tenth to the load of a node that sheds requests. */
const shedRetries = { capacity: 100, earned: 0.1 };

/**
 * A token bucket for the retries of all operations of a client. Every success earns a fraction of a
 * token, and every retry spends one. When the bucket is empty, only `floorPerSecond` retries a
 * second are left. Clients thus survive a dead node at full speed, but do not overload a struggling
 * cluster.
 */
export class RetryBudget {
  readonly #capacity: number;
  readonly #earned: number;
  readonly #floorPerSecond: number;
  #tokens: number;
  #shedTokens = shedRetries.capacity;
  #refilledAt: number;

  constructor(
    options: { capacity?: number; earned?: number; floorPerSecond?: number; now?: number } = {},
  ) {
    this.#capacity = options.capacity ?? 20_000;
    this.#earned = options.earned ?? 0.5;
    this.#floorPerSecond = options.floorPerSecond ?? 500;
    this.#tokens = this.#capacity;
    this.#refilledAt = options.now ?? 0;
  }

  recordSuccess(): void {
    if (this.#tokens < this.#capacity) this.#tokens += this.#earned;
    if (this.#shedTokens < shedRetries.capacity) this.#shedTokens += shedRetries.earned;
  }

  /** Takes a token for retrying a request that a node has shed. Only successes earn those. */
  spendOnShed(): boolean {
    if (this.#shedTokens < 1) return false;
    this.#shedTokens -= 1;
    return true;
  }

  /** Takes a token for one retry. Returns false when none is left. */
  spend(now: number): boolean {
    const elapsed = Math.max(0, now - this.#refilledAt);
    this.#refilledAt = now;
    const refilled = this.#tokens + (elapsed / 1000) * this.#floorPerSecond;
    this.#tokens = Math.min(this.#capacity, refilled);
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }
}

/**
 * The delay before the next attempt; undefined if no attempts are left or the deadline would pass
 * first.
 */
export function nextDelay(input: RetryInput, options: BackoffOptions): number | undefined {
  if (input.attempt >= input.attemptsMax) return undefined;
  const delay = backoffDelay(input.attempt, options);
  return input.now + delay < input.deadline ? delay : undefined;
}
