// Distributed locks. Callers queue in order at the key's primary, renew the lock while they hold
// it, and are notified when it is lost. A paused process cannot notice the loss, so each holder
// gets a fencing token with which a database can reject writes from earlier holders.

import { randomBytes } from "node:crypto";
import { uptime } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { continuousClock } from "../../base/continuous-clock.js";
import { CacheError } from "../../model/cache-error.js";
import { longQueueTtlMs, shortQueueMax } from "../../model/coordination/lock-queue.js";
import { limits } from "../../model/limits.js";
import { isAccessError } from "../access-errors.js";
import { RareOperation } from "../call/operation.js";
import { type CallOptions, checkCallOptions } from "../call-options.js";
import { durationOf, type Key, keyBytes, slotOfKey } from "../item-fields.js";
import type { OptionNames } from "../option-names.js";
import { checkOptions } from "../unknown-options.js";
import type { RequestSender } from "./request-sender.js";

/** Options of `lock`. Durations are milliseconds, or strings such as "10s". */
export type LockOptions = {
  /**
   * How long the lock outlives a crashed or partitioned holder. It is renewed three times per `ttl`
   * while the work runs. Default: 10 s; minimum: 1 s.
   */
  readonly ttl?: number | string | undefined;
  /** How long to wait for the lock; 0 tries only once. Default: 1 minute. */
  readonly wait?: number | string | undefined;
  /** Cancels the wait, or aborts the signal passed to the work. */
  readonly signal?: AbortSignal | undefined;
};

/** The argument passed to the work while the lock is held. */
export type Held = {
  /**
   * The fencing token: greater than that of every earlier holder, even across failovers. Store it
   * with the data, and reject writes that carry a lower one.
   */
  readonly fence: number;
  /** Aborted when the lock is lost, or the caller's own signal is aborted. */
  readonly signal: AbortSignal;
};

const optionNames: OptionNames<LockOptions> = { ttl: true, wait: true, signal: true };
const defaultTtlMs = 10_000;
const ttlMsMin = 1000;
const defaultWaitMs = 60_000;
/** A polling waiter pauses this many milliseconds per caller ahead of it. */
const pauseMsMin = 2;
const pauseMsMax = 250;
/** Milliseconds for which a waiter keeps its place in the queue without polling. */
const waiterTtlMs = 5000;
/** Allows for clock drift: a holder considers the lock lost slightly early. */
const driftFactor = 0.97;
/** Timers stop while the machine is suspended, so a holder reads its clock at least this often. */
const timerMsMax = 500;
/** The values of `LockRequest.Want`. */
const [acquire, renew, release] = [0, 1, 2];

type Reply = { readonly fence: number; readonly ahead: number; readonly heldMs: number };
export type LockSettings = {
  readonly ttlMs: number;
  readonly waitMs: number;
  readonly signal: AbortSignal | undefined;
};

/** @throws {CacheError} INVALID_ARGUMENT when an option is malformed */
export function lockSettings(options: LockOptions): LockSettings {
  checkCallOptions(options);
  checkOptions("lock", options, optionNames);
  const { ttl, wait, signal } = options;
  return {
    ttlMs: durationOf("ttl", ttl ?? defaultTtlMs, ttlMsMin, limits.ttlMsMax),
    waitMs: durationOf("wait", wait ?? defaultWaitMs, 0, limits.ttlMsMax),
    signal,
  };
}

/** One use of a lock, from the first request until the release. */
export class LockCall {
  readonly #sender: RequestSender;
  readonly #key: Key;
  readonly #settings: LockSettings;
  /** Short, because every change of the lock replicates the names of all waiters. */
  readonly #owner = randomBytes(12).toString("base64url");
  /** Counts suspensions of this machine, during which the lock expires in the cluster. */
  readonly #now = continuousClock({
    platform: process.platform,
    monotonic: () => performance.now(),
    wall: () => Date.now(),
    uptime: () => uptime() * 1000,
  });
  /** The time until which the lock is certainly held. */
  #heldUntil = 0;

  constructor(sender: RequestSender, key: Key, settings: LockSettings) {
    this.#sender = sender;
    this.#key = key;
    this.#settings = settings;
  }

  /**
   * Acquires the lock and runs the work while holding it. Errors of the work are passed on.
   * @throws {CacheError} DEADLINE_EXCEEDED if the lock was not acquired in time
   * @throws {CacheError} CONFLICT if the lock was lost while the work ran. If the work then failed,
   * its error is the `cause`.
   */
  async run<Result>(work: (held: Held) => Promise<Result> | Result): Promise<Result> {
    const fence = await this.#acquire();
    const lost = new AbortController();
    const { signal } = this.#settings;
    const aborted = signal === undefined ? lost.signal : AbortSignal.any([lost.signal, signal]);
    const ended = new AbortController();
    const renewing = this.#keepAlive(lost, ended.signal);
    try {
      const result = await work({ fence, signal: aborted });
      lost.signal.throwIfAborted();
      if (this.#now() > this.#heldUntil) throw lostError(this.#key);
      return result;
    } catch (error) {
      // Libraries report an aborted signal with errors of their own.
      if (!lost.signal.aborted || error === lost.signal.reason) throw error;
      const { message, outcome } = lost.signal.reason as CacheError;
      throw new CacheError("CONFLICT", message, { outcome, cause: error });
    } finally {
      ended.abort();
      const releasing = renewing.then(() => this.#release());
      // After losing the lock, do not wait for a cluster that may be unresponsive.
      if (!lost.signal.aborted) await releasing;
    }
  }

  /** Waits in the queue. Returns the fencing token. */
  async #acquire(): Promise<number> {
    const { waitMs, ttlMs, signal } = this.#settings;
    signal?.throwIfAborted();
    const deadline = this.#now() + waitMs;
    try {
      for (const pace = new QueueRate(); ; ) {
        const requestedAt = this.#now();
        const response = await this.#attempt(deadline);
        this.#heldUntil = requestedAt + ttlMs * driftFactor;
        // After a slow response, little of the TTL is left. Another request renews it.
        const isFresh = this.#now() - requestedAt < ttlMs / 3;
        if (response.fence > 0 && (isFresh || this.#now() > deadline)) return response.fence;
        if (response.fence > 0) continue;
        if (this.#now() >= deadline) throw busyError(this.#key, waitMs, response);
        await this.#awaitTurn(response, deadline, pace);
      }
    } catch (error) {
      // A response may have been lost, so this call may hold the lock.
      void this.#release();
      signal?.throwIfAborted();
      throw error;
    }
  }

  /** Blocks at the primary until it is this caller's turn, or its place needs renewal. */
  async #awaitTurn(before: Reply, deadline: number, pace: QueueRate): Promise<void> {
    const { signal } = this.#settings;
    const requestedAt = this.#now();
    const blockMs = before.ahead > shortQueueMax ? longQueueTtlMs : waiterTtlMs / 2 + pauseMsMax;
    const { ahead, heldMs } = await this.#attempt(deadline, blockMs);
    if (ahead === 0) return;
    // FakeCache responds at once, so this becomes polling. Callers far back in the queue
    // poll rarely, but never sleep past the holder's expiry.
    const intervalMs = Math.min(
      pace.pauseMs(ahead),
      waiterTtlMs / 5,
      heldMs > 0 ? heldMs + 1 : waiterTtlMs,
    );
    const pauseMs = Math.min(deadline, requestedAt + intervalMs) - this.#now();
    if (pauseMs > 0) await delay(pauseMs, undefined, signal === undefined ? {} : { signal });
  }

  /** Requests the lock, retrying through failovers until `deadline`. */
  async #attempt(deadline: number, blockMsMax = 0): Promise<Reply> {
    const { waitMs, signal } = this.#settings;
    for (;;) {
      try {
        const options = signal === undefined ? {} : { signal };
        const blockMs = Math.max(0, Math.min(blockMsMax, Math.ceil(deadline - this.#now())));
        const queueing = { placeMs: waitMs > 0 ? waiterTtlMs : 0, waitMs: blockMs };
        return await this.#request(acquire, options, queueing);
      } catch (error) {
        const isTransient =
          error instanceof CacheError && (error.retryable || error.outcome !== "refused");
        if (!isTransient || signal?.aborted || this.#now() + pauseMsMax > deadline) throw error;
        await delay(pauseMsMax, undefined, signal === undefined ? {} : { signal });
      }
    }
  }

  /** Renews the lock until the work ends, and aborts `lost` if that fails. */
  async #keepAlive(lost: AbortController, ended: AbortSignal): Promise<void> {
    const { ttlMs } = this.#settings;
    let denial: CacheError | undefined;
    const onLost = (): void => lost.abort(lostError(this.#key, denial));
    let timer: NodeJS.Timeout | undefined;
    const arm = (): void => {
      clearTimeout(timer);
      const leftMs = Math.max(0, this.#heldUntil - this.#now());
      timer = leftMs > timerMsMax ? setTimeout(arm, timerMsMax) : setTimeout(onLost, leftMs);
    };
    arm();
    const defaultMs = ttlMs / 3;
    for (let pauseMs = defaultMs; !ended.aborted && !lost.signal.aborted; ) {
      await this.#pause(pauseMs, ended);
      if (ended.aborted || lost.signal.aborted) break;
      const requestedAt = this.#now();
      try {
        const timeoutMs = Math.ceil(
          Math.max(1, Math.min(waiterTtlMs, this.#heldUntil - requestedAt)),
        );
        const { fence } = await this.#request(renew, { timeoutMs });
        pauseMs = defaultMs;
        denial = undefined;
        if (fence === 0) onLost();
        this.#heldUntil = requestedAt + ttlMs * driftFactor;
        if (fence > 0 && !lost.signal.aborted) arm();
      } catch (error) {
        // The lock is held until the timer fires, so a later renewal may still succeed.
        if (isAccessError(error)) denial = error;
        pauseMs = pauseMsMax;
      }
    }
    clearTimeout(timer);
  }

  async #pause(ms: number, signal: AbortSignal): Promise<void> {
    const until = this.#now() + ms;
    for (let leftMs = ms; leftMs >= 1 && !signal.aborted; leftMs = until - this.#now()) {
      await delay(Math.min(leftMs, timerMsMax), undefined, { signal }).catch(() => undefined);
    }
  }

  /** Releases the lock. If that fails, the lock expires. */
  async #release(): Promise<void> {
    await this.#request(release).catch(() => undefined);
  }

  #request(
    want: number,
    options: CallOptions = {},
    queueing = { placeMs: 0, waitMs: 0 },
  ): Promise<Reply> {
    const { ttlMs } = this.#settings;
    return this.#sender.run(options, () => {
      const request = {
        namespace: this.#sender.namespace,
        key: keyBytes(this.#key),
        owner: this.#owner,
        want,
        ttlMs,
        ...queueing,
      };
      return new RareOperation("lock", slotOfKey(this.#key), request, (reply) => {
        return { fence: reply.fenceToken, ahead: reply.ahead, heldMs: reply.heldMs };
      });
    });
  }
}

/** Estimates how fast the queue moves, so that a waiter polls just before its turn. */
class QueueRate {
  #msPerWaiter = pauseMsMin;
  #before = { ahead: 0, at: 0 };

  /** @param ahead the current number of callers ahead */
  pauseMs(ahead: number): number {
    const at = performance.now();
    const moved = this.#before.ahead - ahead;
    const seenMs = Math.min(this.#msPerWaiter, (at - this.#before.at) / moved);
    const nextMs = moved > 0 ? seenMs / 2 : this.#msPerWaiter * 1.5;
    this.#msPerWaiter = Math.max(pauseMsMin, Math.min(pauseMsMax, nextMs));
    this.#before = { ahead, at };
    return this.#msPerWaiter * Math.max(1, ahead);
  }
}

function textOf(key: Key): string {
  return typeof key === "string" ? `"${key}"` : `of ${key.length} bytes`;
}

function lostError(key: Key, denial?: CacheError): CacheError {
  const why = denial === undefined ? " in time" : ` (${denial.code}: ${denial.message})`;
  const text = `the lock ${textOf(key)} was lost: it could not be renewed${why}`;
  return new CacheError("CONFLICT", text, { outcome: "indeterminate", cause: denial });
}

function busyError(key: Key, waitMs: number, { ahead }: Reply): CacheError {
  const text = `the lock ${textOf(key)} did not become free within ${waitMs} ms`;
  return new CacheError("DEADLINE_EXCEEDED", `${text}; callers ahead in the queue: ${ahead}`);
}
