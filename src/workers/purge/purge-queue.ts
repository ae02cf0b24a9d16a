// The pending purges of one CDN or proxy. Keys are deduplicated and batched while a request is in
// flight, rate-limited or backing off, so a failing target gets no extra requests and misses no
// key.

import { Backoff } from "../../base/backoff.js";
import { RateBucket } from "../../base/rate-bucket.js";
import { type Instant, instant } from "../../base/time.js";
import { PurgeError, type PurgeTarget, type RequestRate } from "./purge-target.js";

/** The key that stands for all pages. No tag is empty. */
export const purgeAllKey = "";

/** Every shard reports an invalidation separately, so keys are collected for this long. */
const batchMs = 20;
const requestMsMax = 10_000;
const backoffMs = { first: 250, max: 30_000 };
/** The longest rate-limit window of a supported CDN. It bounds a nonsensical `Retry-After`. */
const retryAfterMsMax = 3_600_000;
/** With more keys than this queued, the whole target is purged instead. */
const queuedMax = 50_000;
/** It is also purged if its quota of keys would delay a tag for longer than this. */
const quotaWaitSecondsMax = 60;
const never = Number.POSITIVE_INFINITY;

export type QueueListener = {
  readonly onFailure: (target: string, error: unknown) => void;
  /** `keys` is undefined after a full purge. */
  readonly onPurged: (target: string, keys: readonly string[] | undefined, ms: number) => void;
  /** Reports the reason for a full purge. */
  readonly onFullPurge: (reason: string) => void;
};

type Entry = {
  /** The position in the queue. A key that is added again keeps its position. */
  readonly ticket: number;
  readonly queuedAt: number;
  readonly needsRepeat: boolean;
};

export class PurgeQueue {
  readonly #target: PurgeTarget;
  readonly #repeatDelayMs: number;
  readonly #listener: QueueListener;
  readonly #closed = new AbortController();
  readonly #requestLimiter: RateBucket | undefined;
  readonly #fullPurgeLimiter: RateBucket | undefined;
  readonly #keyLimiter: RateBucket | undefined;
  #queued = new Map<string, Entry>();
  #inFlight = new Map<string, Entry>();
  /** When each purged tag is purged a second time, earliest first. */
  readonly #repeats = new Map<string, number>();
  readonly #waiters: { readonly ticket: number; readonly resolve: () => void }[] = [];
  /** When a full purge is repeated. Its delay may be longer, so it is not in `#repeats`. */
  #fullRepeatAt = never;
  #lastTicket = 0;
  #lastAdded = 0;
  #notBefore = 0;
  readonly #backoff = new Backoff(backoffMs);
  #timer: NodeJS.Timeout | undefined;
  /** Why the last request failed; undefined means that it succeeded. */
  error: string | undefined;

  /** @param repeatDelayMs the delay before each purge is repeated; 0 means never */
  constructor(target: PurgeTarget, repeatDelayMs: number, listener: QueueListener) {
    this.#target = target;
    this.#repeatDelayMs = repeatDelayMs;
    this.#listener = listener;
    this.#requestLimiter = target.rate && bucketOf(target.rate);
    this.#fullPurgeLimiter = target.fullPurgeRate && bucketOf(target.fullPurgeRate);
    this.#keyLimiter = target.keyRate && bucketOf(target.keyRate);
  }

  get name(): string {
    return this.#target.name;
  }

  /** How long the oldest key has waited for its purge. */
  get waitedMs(): number {
    const oldest = this.#oldest();
    return oldest === undefined ? 0 : now() - oldest.queuedAt;
  }

  add(keys: readonly string[]): void {
    if (this.#queued.size === 0) this.#notBefore = Math.max(this.#notBefore, now() + batchMs);
    for (const key of keys) this.#enqueue(key, true);
    this.#lastAdded = this.#lastTicket;
    const [first] = this.#queued.values();
    const limit = this.#queueLimit();
    if (first !== undefined && this.#queued.size > limit) {
      this.#listener.onFullPurge(`more than ${limit} tags are pending for ${this.name}`);
      this.#queued = new Map([[purgeAllKey, { ...first, needsRepeat: true }]]);
    }
    this.#advance();
  }

  /** Resolves when every key added so far has been purged once. */
  flushed(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiters.push({ ticket: this.#lastAdded, resolve });
      this.#resolveWaiters();
    });
  }

  /** The keys that still need a request, repeats included. */
  pending(): string[] {
    const keys = new Set([
      ...this.#inFlight.keys(),
      ...this.#queued.keys(),
      ...this.#repeats.keys(),
    ]);
    if (this.#fullRepeatAt !== never) keys.add(purgeAllKey);
    return [...keys];
  }

  close(): void {
    this.#closed.abort();
    clearTimeout(this.#timer);
  }

  #queueLimit(): number {
    const available = this.#keyLimiter?.available(now()) ?? queuedMax;
    const refill = quotaWaitSecondsMax * (this.#target.keyRate?.perSecond ?? 0);
    return Math.min(queuedMax, available + refill);
  }

  #enqueue(key: string, needsRepeat: boolean, earlier?: Entry): void {
    const { ticket, queuedAt } = earlier ?? { ticket: ++this.#lastTicket, queuedAt: now() };
    const entry = this.#queued.get(key) ?? { ticket, queuedAt, needsRepeat };
    this.#queued.set(key, needsRepeat ? { ...entry, needsRepeat } : entry);
  }

  /** Sends the next request, or sets the timer for it. */
  #advance(): void {
    clearTimeout(this.#timer);
    if (this.#inFlight.size > 0 || this.#closed.signal.aborted) return;
    const at = now();
    for (const [key, dueAt] of this.#repeats) {
      if (dueAt > at && this.#repeats.size <= queuedMax) break;
      this.#repeats.delete(key);
      this.#enqueue(key, false);
    }
    if (this.#fullRepeatAt <= at) {
      this.#fullRepeatAt = never;
      this.#enqueue(purgeAllKey, false);
    }
    const [repeatAt = never] = this.#repeats.values();
    const dueAt = this.#queued.size > 0 ? this.#notBefore : Math.min(repeatAt, this.#fullRepeatAt);
    if (dueAt === never) return;
    const isFull = this.#queued.has(purgeAllKey);
    const limiter = isFull ? this.#fullPurgeLimiter : this.#keyLimiter;
    const waits = [this.#requestLimiter, limiter].map((one) => one?.waitMs(at) ?? 0);
    const waitMs = Math.max(dueAt - at, ...waits);
    if (waitMs > 0) {
      this.#timer = setTimeout(() => this.#advance(), Math.min(Math.ceil(waitMs), retryAfterMsMax));
      return;
    }
    this.#requestLimiter?.take(at);
    limiter?.take(at, isFull ? 1 : Math.min(this.#queued.size, this.#target.tagsMax));
    void this.#send(isFull);
  }

  async #send(isFull: boolean): Promise<void> {
    for (const [key, entry] of this.#queued) {
      if (!isFull && this.#inFlight.size === this.#target.tagsMax) break;
      this.#inFlight.set(key, entry);
      this.#queued.delete(key);
    }
    const keys = isFull ? undefined : [...this.#inFlight.keys()];
    const startedAt = now();
    // Node.js 20 may collect a timeout signal that only `AbortSignal.any` refers to.
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(new Error("request timed out")), requestMsMax);
    try {
      await this.#target.purge(keys, AbortSignal.any([this.#closed.signal, timeout.signal]));
      this.#onSuccess();
      this.#listener.onPurged(this.name, keys, now() - startedAt);
    } catch (error) {
      if (!this.#closed.signal.aborted) this.#onFailure(error);
    }
    clearTimeout(timer);
    this.#advance();
  }

  #onSuccess(): void {
    this.error = undefined;
    this.#backoff.reset();
    const dueAt = now() + this.#repeatDelayMs;
    for (const [key, { needsRepeat }] of this.#inFlight) {
      if (!needsRepeat || this.#repeatDelayMs === 0) continue;
      if (key === purgeAllKey) {
        this.#fullRepeatAt = Math.max(dueAt, now() + (this.#target.fullRepeatMsMin ?? 0));
      } else {
        this.#repeats.delete(key);
        this.#repeats.set(key, dueAt);
      }
    }
    this.#inFlight.clear();
    this.#resolveWaiters();
  }

  #onFailure(error: unknown): void {
    this.error = error instanceof Error ? error.message : String(error);
    const requestedMs = error instanceof PurgeError ? error.retryAfterMs : 0;
    this.#notBefore =
      now() + Math.max(this.#backoff.next(), Math.min(requestedMs, retryAfterMsMax));
    const later = this.#queued;
    this.#queued = this.#inFlight;
    this.#inFlight = new Map();
    for (const [key, entry] of later) this.#enqueue(key, entry.needsRepeat, entry);
    this.#listener.onFailure(this.name, error);
  }

  #oldest(): Entry | undefined {
    const [oldest] = (this.#inFlight.size > 0 ? this.#inFlight : this.#queued).values();
    return oldest;
  }

  #resolveWaiters(): void {
    const limit = this.#oldest()?.ticket ?? Number.POSITIVE_INFINITY;
    while ((this.#waiters[0]?.ticket ?? limit) < limit) this.#waiters.shift()?.resolve();
  }
}

function bucketOf({ perSecond, burst }: RequestRate): RateBucket {
  const bucket = new RateBucket();
  bucket.setRate(perSecond, burst, now());
  return bucket;
}

function now(): Instant {
  return instant(performance.now());
}
