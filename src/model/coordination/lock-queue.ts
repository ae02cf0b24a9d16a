// The state of a lock: its holder and a FIFO queue of waiters. Expiry uses the shard clock, so it
// does not depend on which node is primary.

import { counter, list, optional, struct, text, type ValueOf } from "../../base/schema.js";
import { CacheError } from "../cache-error.js";
import { limits } from "../limits.js";
import { LockWaiters } from "./lock-waiters.js";

export const lockState = struct({
  holder: optional(
    struct({
      /** A random id of the call that holds the lock. */
      owner: text(),
      /** The fencing token, which exceeds every earlier holder's. */
      fence: counter(),
      /** Shard time in whole milliseconds. */
      until: counter(),
    }),
  ),
  waiting: LockWaiters.shape,
  /**
   * Callers that have released or cancelled, so that their delayed requests cannot acquire the
   * lock.
   */
  gone: list(struct({ owner: text(), until: counter() })),
});
export type LockState = ValueOf<typeof lockState>;

export const unlocked: LockState = { holder: undefined, waiting: LockWaiters.none, gone: [] };

/** The retention time and maximum number of `gone` entries. */
const tombstoneTtlMs = 5000;
const tombstonesMax = 16;

/** Above this length, the head of the queue renews all entries, for `longQueueTtlMs`. */
export const shortQueueMax = 32;
export const longQueueTtlMs = 15_000;

/** A caller's request for a lock. */
export type LockRequest = {
  readonly owner: string;
  /**
   * `take` acquires the lock or queues; `renew` extends it; `leave` releases it or leaves the
   * queue.
   */
  readonly want: "take" | "renew" | "leave";
  /** Milliseconds until the lock expires. With `leave`, 0 lets the same owner lock again. */
  readonly ttlMs: number;
  /** How long a waiter keeps its queue position; 0 if the caller does not wait. */
  readonly placeMs: number;
};

export type LockResponse = {
  /** The holder's fencing token; 0 means that the caller does not have the lock. */
  readonly fence: number;
  /** The number of callers ahead in the queue, including the holder. */
  readonly ahead: number;
  /** Milliseconds until the current holder's TTL expires; 0 if the lock is free. */
  readonly heldMs: number;
  /** The new state, or undefined if unchanged. */
  readonly state: LockState | undefined;
};

/**
 * Evaluates a lock request.
 * @param nextFence greater than every earlier fencing token of the key
 * @throws {CacheError} OVERLOADED when the queue is full
 */
export function evaluateLock(
  before: LockState,
  request: LockRequest,
  { now, nextFence }: { readonly now: number; readonly nextFence: number },
): LockResponse {
  const { owner, want } = request;
  const { holder, waiting, gone } = withoutExpired(before, now);
  if (want === "leave") return release({ holder, waiting, gone }, request, now);
  const until = Math.floor(now + request.ttlMs);
  if (holder?.owner === owner) {
    const state = { holder: { ...holder, until }, waiting, gone };
    return { fence: holder.fence, ahead: 0, heldMs: request.ttlMs, state };
  }
  const heldMs = holder === undefined ? 0 : Math.ceil(holder.until - now);
  // ⚑ a-lost-lock-is-not-renewed
  if (want === "renew") return { fence: 0, ahead: 0, heldMs, state: undefined };
  // ⚑ cancelled-waiter-stays-cancelled
  if (gone.some((one) => one.owner === owner))
    return { fence: 0, ahead: 0, heldMs, state: undefined };
  const index = waiting.indexOf(owner);
  const ahead = (index < 0 ? waiting.length : index) + (holder === undefined ? 0 : 1);
  // ⚑ locks-wait-in-order
  if (ahead === 0) {
    const others = renewAllWaiters(waiting.without(owner), now);
    const state = { holder: { owner, fence: nextFence, until }, waiting: others, gone };
    return { fence: nextFence, ahead, heldMs: request.ttlMs, state };
  }
  return {
    fence: 0,
    ahead,
    heldMs,
    state: enqueue({ holder, waiting, gone }, request, index, now),
  };
}

/** A caller's position in the queue, and how long it can block there. */
export type QueuePosition = Pick<LockResponse, "ahead" | "heldMs"> & {
  /** The owner at the head of the queue. */
  readonly first: string;
  /** Milliseconds until the caller must act even if the lock does not change; 0 means now. */
  readonly idleMs: number;
};

/** Finds a caller in the queue. Returns undefined if it is not queued. */
export function positionOf(
  state: LockState,
  { owner, placeMs }: LockRequest,
  now: number,
): QueuePosition | undefined {
  const { holder, waiting } = withoutExpired(state, now);
  const index = waiting.indexOf(owner);
  const [first, own] = [waiting.get(0), waiting.get(index)];
  if (first === undefined || own === undefined) return undefined;
  // Expiry writes nothing and wakes no waiter, so waiters watch the blocking entry's expiry.
  const watched = index < shortQueueMax ? first : own;
  const blockedUntil = index === 0 ? (holder?.until ?? now) : watched.until;
  const actAt = Math.min(renewalTime(waiting, index, placeMs), blockedUntil);
  return {
    ahead: index + (holder === undefined ? 0 : 1),
    heldMs: holder === undefined ? 0 : Math.ceil(holder.until - now),
    first: first.owner,
    idleMs: Math.max(0, Math.ceil(actAt - now)),
  };
}

/** When the waiter at `index` has to renew its queue entry. */
function renewalTime(waiting: LockWaiters, index: number, placeMs: number): number {
  const own = (waiting.get(index)?.until ?? 0) - placeMs / 2;
  if (index > 0 || waiting.length <= shortQueueMax) return own;
  // The head of the queue renews well before the others need to.
  return Math.min(own, (waiting.get(1)?.until ?? 0) - 0.7 * longQueueTtlMs);
}

function withoutExpired({ holder, waiting, gone }: LockState, now: number): LockState {
  return {
    holder: holder !== undefined && holder.until > now ? holder : undefined,
    waiting: waiting.withoutExpired(now),
    gone: gone.filter(({ until }) => until > now),
  };
}

function release(
  { holder, waiting, gone }: LockState,
  { owner, ttlMs }: LockRequest,
  now: number,
): LockResponse {
  const isHolder = holder?.owner === owner;
  const others = gone.filter((one) => one.owner !== owner);
  const retired = ttlMs === 0 ? [] : [{ owner, until: Math.ceil(now + tombstoneTtlMs) }];
  const state = {
    holder: isHolder ? undefined : holder,
    waiting: waiting.without(owner),
    gone: [...others, ...retired].slice(-tombstonesMax),
  };
  return { fence: isHolder ? holder.fence : 0, ahead: 0, heldMs: 0, state };
}

/** Returns the queue with the caller added; undefined if its entry needs no renewal yet. */
function enqueue(
  { holder, waiting, gone }: LockState,
  { owner, placeMs }: LockRequest,
  index: number,
  now: number,
): LockState | undefined {
  if (placeMs === 0) return undefined;
  const isFarBack = (index < 0 ? waiting.length : index) >= shortQueueMax;
  const until = Math.ceil(now + Math.max(placeMs, isFarBack ? longQueueTtlMs : 0));
  const existing = waiting.get(index);
  if (existing === undefined) {
    if (waiting.length >= limits.lockWaitersMax) {
      throw new CacheError("OVERLOADED", `the lock's queue is full (${waiting.length} waiters)`);
    }
    return { holder, waiting: waiting.with(waiting.length, { owner, until }), gone };
  }
  // Every change is a replicated record, so avoid one per request.
  if (now < renewalTime(waiting, index, placeMs)) return undefined;
  const renewed = waiting.with(index, { owner, until });
  return { holder, waiting: index === 0 ? renewAllWaiters(renewed, now) : renewed, gone };
}

/**
 * Every write replicates the whole queue, so renewals by each waiter would have quadratic cost. A
 * dead waiter does no harm until it reaches the head. Then these renewals stop, live waiters renew
 * their own entries, and the dead ones expire together.
 */
function renewAllWaiters(waiting: LockWaiters, now: number): LockWaiters {
  if (waiting.length <= shortQueueMax) return waiting;
  return waiting.withExtendedExpiry({
    soon: now + 0.8 * longQueueTtlMs,
    until: Math.ceil(now + longQueueTtlMs),
  });
}
