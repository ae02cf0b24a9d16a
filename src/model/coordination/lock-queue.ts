// Who has a lock, and who waits for it, in order. Times are those of the shard, so a lock ends by
// one clock, whoever is the primary.

import { counter, list, optional, struct, text, type ValueOf } from "../../base/shape.js";
import { CacheError } from "../cache-error.js";
import { limits } from "../limits.js";

export const lockState = struct({
  holder: optional(
    struct({
      /** A random name of the holding call. */
      owner: text(),
      /** Greater than that of every earlier holder. */
      fence: counter(),
      /** Shard time in whole milliseconds. */
      until: counter(),
    }),
  ),
  /** Callers in the order in which they came, and until when they keep their place. */
  waiting: list(struct({ owner: text(), until: counter() })),
  /** Callers that have left. A request of theirs that arrives late must not take the lock. */
  gone: list(struct({ owner: text(), until: counter() })),
});
export type LockState = ValueOf<typeof lockState>;

export const free: LockState = { holder: undefined, waiting: [], gone: [] };

/** How long callers that have left are remembered, in milliseconds, and how many. */
const goneMs = 5000;
const goneMax = 16;

/** What a caller wants of a lock. */
export type LockWish = {
  readonly owner: string;
  /** `take` it, or wait; `renew` it while the caller has it; `leave` it, or the queue. */
  readonly want: "take" | "renew" | "leave";
  /** Milliseconds that the lock is held if nobody renews it. */
  readonly ttlMs: number;
  /** Milliseconds for which a caller that waits keeps its place; 0 = it does not wait. */
  readonly placeMs: number;
};

export type LockAnswer = {
  /** The holder's fencing token; 0 = the caller does not have the lock. */
  readonly fence: number;
  /** How many callers come first, the holder included. */
  readonly ahead: number;
  /** Milliseconds until the present holder's time is over; 0 = nobody has it. */
  readonly heldMs: number;
  /** The new state; undefined = it stays as it is. */
  readonly state: LockState | undefined;
};

/**
 * Decides about a wish.
 * @param nextFence greater than every fencing token of the key before
 * @throws {CacheError} OVERLOADED when too many wait
 */
export function decide(
  before: LockState,
  wish: LockWish,
  { now, nextFence }: { readonly now: number; readonly nextFence: number },
): LockAnswer {
  const { owner, want } = wish;
  const holder =
    before.holder !== undefined && before.holder.until > now ? before.holder : undefined;
  const waiting = before.waiting.filter(({ until }) => until > now);
  const gone = before.gone.filter(({ until }) => until > now);
  if (want === "leave") return left({ holder, waiting, gone }, owner, now);
  const until = Math.floor(now + wish.ttlMs);
  if (holder?.owner === owner) {
    const state = { holder: { ...holder, until }, waiting, gone };
    return { fence: holder.fence, ahead: 0, heldMs: wish.ttlMs, state };
  }
  const heldMs = holder === undefined ? 0 : Math.ceil(holder.until - now);
  // ⚑ a-lost-lock-is-not-renewed
  if (want === "renew") return { fence: 0, ahead: 0, heldMs, state: undefined };
  // ⚑ who-left-does-not-come-back
  if (gone.some((one) => one.owner === owner))
    return { fence: 0, ahead: 0, heldMs, state: undefined };
  const index = waiting.findIndex((one) => one.owner === owner);
  const ahead = (index < 0 ? waiting.length : index) + (holder === undefined ? 0 : 1);
  // ⚑ locks-wait-in-order
  if (ahead === 0) {
    const others = waiting.filter((one) => one.owner !== owner);
    const state = { holder: { owner, fence: nextFence, until }, waiting: others, gone };
    return { fence: nextFence, ahead, heldMs: wish.ttlMs, state };
  }
  return { fence: 0, ahead, heldMs, state: queued({ holder, waiting, gone }, wish, index, now) };
}

function left({ holder, waiting, gone }: LockState, owner: string, now: number): LockAnswer {
  const isHolder = holder?.owner === owner;
  const until = Math.ceil(now + goneMs);
  const state = {
    holder: isHolder ? undefined : holder,
    waiting: waiting.filter((one) => one.owner !== owner),
    gone: [...gone.filter((one) => one.owner !== owner), { owner, until }].slice(-goneMax),
  };
  return { fence: isHolder ? holder.fence : 0, ahead: 0, heldMs: 0, state };
}

/** The queue with the caller in it; undefined = it keeps its place for long enough already. */
function queued(
  { holder, waiting, gone }: LockState,
  { owner, placeMs }: LockWish,
  index: number,
  now: number,
): LockState | undefined {
  if (placeMs === 0) return undefined;
  const until = Math.ceil(now + placeMs);
  const present = waiting[index];
  if (present === undefined) {
    if (waiting.length >= limits.lockWaitersMax) {
      throw new CacheError("OVERLOADED", `${waiting.length} callers wait for this lock already`);
    }
    return { holder, waiting: [...waiting, { owner, until }], gone };
  }
  // Each change is a record for all copies, so not every question makes one.
  if (present.until - now > placeMs / 2) return undefined;
  return { holder, waiting: waiting.with(index, { owner, until }), gone };
}
