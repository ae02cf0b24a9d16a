// Implements rate limits and locks as atomic operations (PROTOCOL §17): their requests, their
// responses, and the logic that runs on the key's primary.

import { DecodeError } from "../../base/binary.js";
import {
  counter,
  enumOf,
  flag,
  list,
  message,
  struct,
  text,
  union,
  type ValueOf,
} from "../../base/schema.js";
import { assertValid, numberProblem } from "../argument-check.js";
import type { PlainItems, StepItems, StepPayload, StepProgram } from "../atomic-operation.js";
import { type CacheError, invalid } from "../cache-error.js";
import type { RequestIdentity, StepRequest } from "../data-request.js";
import { limits } from "../limits.js";
import {
  evaluateLock,
  type LockRequest,
  type LockState,
  lockState,
  positionOf,
  unlocked,
} from "./lock-queue.js";
import { consumeQuota, type RateLimit, windowBuckets } from "./sliding-window.js";

/** The first byte of these messages. Redis steps start with lower values. */
const format = 0xc0;

const requestShape = union({
  limit: struct({ max: counter(), periodMs: counter(), cost: counter() }),
  lock: struct({
    owner: text(),
    want: enumOf(["take", "renew", "leave"]),
    ttlMs: counter(),
    placeMs: counter(),
  }),
});
export type CoordinationRequest = ValueOf<typeof requestShape>;

const responseShape = union({
  limit: struct({
    allowed: flag,
    remaining: counter(),
    retryAfterMs: counter(),
    resetMs: counter(),
  }),
  lock: struct({ fenceToken: counter(), ahead: counter(), heldMs: counter() }),
});

/** The state stored in the item. */
const storedState = union({
  limit: struct({ windows: list(struct({ periodMs: counter(), marks: windowBuckets })) }),
  lock: struct({ state: lockState }),
});
type Windows = Extract<ValueOf<typeof storedState>, { kind: "limit" }>["windows"];

/** The maximum number of distinct periods per key. */
const windowsMax = 8;

const requests = message(requestShape, { what: "a rate limit or lock request", format });
const responses = message(responseShape, { what: "a rate limit or lock response", format });
const values = message(storedState, { what: "a limit or lock", format });

export const encodeRequest = requests.encode;
export const decodeResponse = responses.decode;

/** Whether an item is the state of a lock or rate limit, which is only valid in its own shard. */
export function isCoordinationValue(value: Uint8Array): boolean {
  try {
    return value[0] === format && values.decode(value) !== undefined;
  } catch {
    return false;
  }
}

type LimitFields = {
  readonly max: number;
  readonly periodMs: number;
  readonly cost?: number | null | undefined;
};

/** Validates and builds a rate limit request. @throws {CacheError} INVALID_ARGUMENT */
export function buildLimitRequest({ max, periodMs, cost }: LimitFields): CoordinationRequest {
  assertValid(numberProblem("max", max, 1, limits.limitMax));
  assertValid(numberProblem("period_ms", periodMs, 1, limits.ttlMsMax));
  const taken = cost ?? 1;
  assertValid(numberProblem("cost", taken, 0, limits.limitMax));
  return { kind: "limit", max, periodMs, cost: taken };
}

type LockFields = {
  readonly owner: string;
  /** The action, as in LockRequest: take, renew or leave. */
  readonly want: number;
  readonly ttlMs: number;
  readonly placeMs: number;
};

const lockActions = ["take", "renew", "leave"] as const;

/** Validates and builds a lock request. @throws {CacheError} INVALID_ARGUMENT */
export function buildLockRequest({ owner, want, ttlMs, placeMs }: LockFields): CoordinationRequest {
  assertValid(numberProblem("the length of owner", owner.length, 1, limits.clientIdMax));
  assertValid(numberProblem("want", want, 0, lockActions.length - 1));
  const action = lockActions[want] ?? "leave";
  assertValid(numberProblem("ttl_ms", ttlMs, action === "leave" ? 0 : 1, limits.ttlMsMax));
  assertValid(numberProblem("place_ms", placeMs, 0, limits.loadWaitMsMax));
  return { kind: "lock", owner, want: action, ttlMs, placeMs };
}

/** The data request for a lock or rate limit operation on one item. */
export function coordinationStep(
  { namespace, key }: Pick<StepRequest, "namespace" | "key">,
  request: CoordinationRequest,
  identity?: RequestIdentity,
): StepRequest {
  return {
    kind: "step",
    namespace,
    key,
    call: encodeRequest(request),
    isRead: false,
    // A lock that a failover loses would have two holders.
    writeConcern: request.kind === "lock" ? "insync" : undefined,
    identity,
  };
}

/** Whether a step's call, or its result, belongs to a lock or rate limit. */
export function isCoordination(bytes: Uint8Array): boolean {
  return bytes[0] === format;
}

/** Whether a step's call is a rate limit request. */
export function isRateLimitCall(call: StepPayload): boolean {
  return (
    call instanceof Uint8Array && isCoordination(call) && requests.decode(call).kind === "limit"
  );
}

/** Returns false if a value that begins with these bytes is neither a lock nor a rate limit. */
export function mayBeCoordination(head: Uint8Array): boolean {
  return head[0] === format;
}

/** Whether an item's value is a lock that has a holder or waiters. */
export function isLockInUse(bytes: Uint8Array): boolean {
  const value = tryDecode(bytes);
  if (value?.kind !== "lock") return false;
  return value.state.holder !== undefined || value.state.waiting.length > 0;
}

/** Whether the value at `start` is a rate limit counter. */
export function isRateLimit(source: Uint8Array, start: number, length: number): boolean {
  if (source[start] !== format) return false;
  const value = tryDecode(source.subarray(start, start + length));
  return value?.kind === "limit" && value.windows.length > 0;
}

/** Whether a call takes, renews or releases a lock. */
export function isLockCall(call: StepPayload): boolean {
  return (
    call instanceof Uint8Array && isCoordination(call) && requests.decode(call).kind === "lock"
  );
}

/**
 * The lock that a call may take or renew; undefined if it is not such a call, or will be rejected.
 */
export function lockToGrant(
  call: StepPayload,
  namespace: PlainItems["namespace"],
): LockRequest | undefined {
  if (!(call instanceof Uint8Array) || !isCoordination(call)) return undefined;
  const request = requests.decode(call);
  if (request.kind !== "lock" || request.want === "leave") return undefined;
  const { ttlMaxMs } = namespace.config;
  if (ttlMaxMs > 0 && request.ttlMs > ttlMaxMs + 1) return undefined;
  return request.want === "take" && lockConfigError(namespace) !== undefined ? undefined : request;
}

/** A program that responds as if another owner held the lock for this many milliseconds more. */
export function lockHeldProgram({ want, owner }: LockRequest, heldMs: number): StepProgram {
  return (_call, items) => {
    const blocks = want === "take" && !items.hasWaited;
    if (blocks) items.wait({ keys: [items.key], line: owner, msMax: heldMs });
    return responses.encode({ kind: "lock", fenceToken: 0, ahead: 1, heldMs });
  };
}

/** A store that cannot block requests omits `wait`; its callers poll. */
type CoordinationItems = PlainItems & Partial<Pick<StepItems, "wait" | "hasWaited">>;

/** Executes a lock or rate limit request; see {@link StepProgram}. */
export function coordinate(call: Uint8Array, items: CoordinationItems): Uint8Array {
  const request = requests.decode(call);
  const existing = items.get(items.key);
  const value = existing === undefined ? undefined : tryDecode(existing.value);
  if (existing !== undefined && value === undefined) throw taken("limit or lock");
  if (value !== undefined && value.kind !== request.kind) throw taken(request.kind);
  if (request.kind === "limit") {
    return limit(value?.kind === "limit" ? value.windows : [], request, items);
  }
  const blocker = request.want === "take" ? lockConfigError(items.namespace) : undefined;
  if (blocker !== undefined) throw blocker;
  return lock(value?.kind === "lock" ? value.state : unlocked, request, items);
}

function lock(before: LockState, request: LockRequest, items: CoordinationItems): Uint8Array {
  const { key, now } = items;
  const position = request.want === "take" ? positionOf(before, request, now) : undefined;
  const isIdle = position !== undefined && position.idleMs > 0;
  if (isIdle) {
    items.wait?.({
      keys: [key],
      line: request.owner,
      nextLine: position.first,
      msMax: position.idleMs,
    });
  }
  // The caller may have crashed or cancelled while its request was blocked, so it must retry.
  // ⚑ woken-waiter-takes-nothing
  if (isIdle || items.hasWaited) {
    const { ahead = 0, heldMs = 0 } = position ?? {};
    return responses.encode({ kind: "lock", fenceToken: 0, ahead, heldMs });
  }
  // ⚑ fence-above-all-records
  const nextFence = items.last + 1;
  const { state, fence, ahead, heldMs } = evaluateLock(before, request, { now, nextFence });
  if (state !== undefined) {
    const { holder, waiting, gone } = state;
    const expiries = [waiting.lastExpiry, holder?.until ?? 0, ...gone.map(({ until }) => until)];
    storeUntil(items, { kind: "lock", state }, Math.max(...expiries));
  }
  return responses.encode({ kind: "lock", fenceToken: fence, ahead, heldMs });
}

/** Each period has its own count: 15 in a minute and 100 in a day may share a key. */
function limit(before: Windows, request: RateLimit, items: PlainItems): Uint8Array {
  const { now } = items;
  const { periodMs } = request;
  const own = before.find((one) => one.periodMs === periodMs);
  const { marks, ...result } = consumeQuota(own?.marks ?? [], request, now);
  if (marks !== undefined) {
    const expiryOf = (one: Windows[number]) => (one.marks.at(-1)?.at ?? 0) + one.periodMs;
    const others = before.filter((one) => one !== own && expiryOf(one) > now);
    if (others.length >= windowsMax) {
      throw invalid(`a key can have rate limits for at most ${windowsMax} different periods`);
    }
    const windows = [...others, { periodMs, marks }];
    storeUntil(items, { kind: "limit", windows }, Math.max(...windows.map(expiryOf)));
  }
  return responses.encode({ kind: "limit", ...result });
}

/**
 * Writes the item so that it lasts until the given time, despite the namespace's TTL jitter.
 * @throws {CacheError} INVALID_ARGUMENT when the namespace does not allow such a long TTL
 */
function storeUntil(items: PlainItems, value: ValueOf<typeof storedState>, until: number): void {
  const { name, config } = items.namespace;
  const share = 1 - config.ttlJitterPct / 100;
  const ttl = Math.max(1, Math.ceil((until - items.now) / share));
  // Marks are rounded up to whole milliseconds.
  // ⚑ no-early-expiry
  const endsEarly = share === 0 || (config.ttlMaxMs > 0 && ttl > config.ttlMaxMs + 1);
  if (endsEarly) {
    const fix = `cachectl namespace set ${name} ttl_max=none ttl_jitter_pct=0`;
    const text = `namespace TTL settings let the ${value.kind} expire too early; run: ${fix}`;
    throw invalid(text);
  }
  items.set(items.key, values.encode(value), { ttl: Math.min(ttl, limits.ttlMsMax), tags: [] });
}

function tryDecode(bytes: Uint8Array): ValueOf<typeof storedState> | undefined {
  try {
    if (isCoordination(bytes)) return values.decode(bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  return undefined;
}

function taken(what: string): CacheError {
  return invalid(`the key's value is not a ${what}; use another key`);
}

/** Explains why a namespace cannot hold locks and how to fix that; undefined if it can. */
function lockConfigError({ name, config }: PlainItems["namespace"]): CacheError | undefined {
  const { eviction, writeConcern, minInSync } = config;
  // ⚑ locks-are-never-evicted
  const mayEvict = eviction !== "none";
  // ⚑ locks-have-replicas
  const isUnreplicated = writeConcern !== "insync" || minInSync < 2;
  if (!mayEvict && !isUnreplicated) return undefined;
  const why = mayEvict ? "may evict a lock" : "could lose a lock in a failover";
  const settings = "eviction=none write_concern=insync min_in_sync=2";
  const text = `namespace ${name} ${why}; run: cachectl namespace set ${name} ${settings}`;
  return invalid(text);
}
