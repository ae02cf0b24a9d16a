// The state and options of an in-flight data request.

import { after, earlier, type Instant, later } from "../base/time.js";
import type { Respond, ShardResult } from "../driver/shard/shard-call.js";
import type { CacheError } from "../model/cache-error.js";
import { isLockCall } from "../model/coordination/coordinate.js";
import { type DataRequest, waitMsOf } from "../model/data-request.js";
import type { NodeId, ShardId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { isUnevictable, type NamespaceConfig } from "../model/namespace-config.js";
import type { TraceContext } from "../model/trace-context.js";
import type { ReadYourWrites } from "./read-your-writes.js";
import type { EarlierAttempts } from "./resends.js";

/** Tracks whether the caller of a blocked request has disconnected. */
export class DisconnectSignal {
  isDisconnected = false;
  /** Set by code that must be notified immediately. */
  onDisconnect: () => void = () => undefined;

  disconnect(): void {
    this.isDisconnected = true;
    this.onDisconnect();
  }
}

export type QueuedRequest = {
  request: DataRequest;
  options: ExecuteOptions;
  readonly respond: Respond;
  /** The timeout, measured from when the request starts to run. */
  readonly timeoutMs: number;
};

/** A connection's requests that must take effect in order. The caller bounds their number. */
export class ConnectionQueue {
  readonly waiting: QueuedRequest[] = [];
  isRunning = false;
  /** Set when the client disconnects. Requests that have not started are then dropped. */
  isClosed = false;
  /** Whether the client has stopped reading its replies. Call `resume` when that changes. */
  isCongested: () => boolean = () => false;
  /** Set while the queue is paused because of congestion. */
  onResume: (() => void) | undefined;

  resume(): void {
    const { onResume } = this;
    if (onResume === undefined || (!this.isClosed && this.isCongested())) return;
    this.onResume = undefined;
    onResume();
  }
}

/** A client's connection. */
export type Sender = object & {
  /** Whether its waiting writes should be dropped. */
  readonly isAborted?: boolean;
  /** Implemented by connections that stop reading, and so bound their own waiting writes. */
  onSaturated?(peer: NodeId): void;
  /** Called by the meter of its listener. */
  onComplete?(request: DataRequest, executed: ShardResult, ms: number): void;
};

export type ExecuteOptions = {
  readonly deadline: Instant;
  /** False for a forwarded request. It is never forwarded twice, but refused with WRONG_OWNER. */
  readonly mayForward: boolean;
  /** The epoch that the caller routed by; 0 means none. */
  readonly epoch: number;
  /** Whether an earlier attempt may have taken effect. A refusal must then not claim otherwise. */
  readonly isRepeated?: boolean | undefined;
  /** Earlier attempts whose replies may still arrive. */
  readonly earlier?: EarlierAttempts | undefined;
  /**
   * Milliseconds to wait for a primary. Default: `limits.ownerWaitMs`, after which most callers try
   * another node.
   */
  readonly ownerWaitMs?: number;
  /** Whether a request without an epoch waits up to `limits.failoverWaitMs` instead. */
  readonly waitsForFailover?: boolean | undefined;
  /** Whether the deadline is extended if the request is a long operation or waits for one. */
  readonly mayTakeLong?: boolean;
  /** Requests with the same queue take effect in order; see ordered-requests.ts. */
  readonly queue?: ConnectionQueue | undefined;
  /** Called once a write has taken effect on a primary of this node, before its response. */
  readonly onApplied?: (() => void) | undefined;
  /** If present, a large write takes turns with those of other senders on a saturated link. */
  readonly sender?: Sender | undefined;
  /** The end of that wait, which then does not count against `deadline`. */
  readonly linkDeadline?: Instant;
  /** Whether a step is refused at the end of that wait, like other writes. */
  readonly isSheddable?: boolean | undefined;
  /** The caller of a step that may block. */
  readonly caller?: DisconnectSignal | undefined;
  /**
   * Whether the caller still waits; otherwise the request does not start. Omit it from follow-up
   * requests that must run regardless.
   */
  readonly isAwaited?: (() => boolean) | undefined;
  /**
   * The connection's read and write history. If present, reads without an explicit mode use the
   * namespace's mode. Clients that know the namespace settings specify the mode themselves.
   */
  readonly readYourWrites?: ReadYourWrites | undefined;
  /** The caller's trace context, for logging. */
  readonly trace?: TraceContext | undefined;
};

/** How long a caller waits, for operations that consist of several requests. */
export type WaitOptions = Pick<ExecuteOptions, "deadline" | "waitsForFailover" | "isAwaited">;

/** Whether this node's client has given up. A peer that is silent may still be waiting. */
export function isCancelled({ caller, mayForward, isAwaited }: ExecuteOptions): boolean {
  // ⚑ cancelled-call-is-dropped
  return caller?.isDisconnected === true || (mayForward && isAwaited?.() === false);
}

/** One attempt to forward a request. */
export type Forward = {
  readonly context: RequestContext;
  readonly shard: ShardId;
  readonly epoch: number;
  readonly to: NodeId;
  readonly requestedAt: Instant;
  /** The wall-clock request time. Set only for reads whose response may be cached. */
  readonly sentWall: number | undefined;
};

export type RequestContext = {
  request: DataRequest;
  options: ExecuteOptions;
  readonly respond: Respond;
  /** The deadline for finding a primary. */
  ownerDeadline: Instant;
  startedAt: Instant;
  /** Incremented to invalidate the callbacks of earlier attempts. */
  attempt: number;
  /** Whether an earlier attempt may have taken effect. */
  maybeApplied: boolean;
  earlier: EarlierAttempts | undefined;
  /** The last retryable error. */
  lastError: CacheError | undefined;
  /** The current attempt, if it was forwarded. */
  forwarded: Forward | undefined;
  /** The peer for whose link it need not wait again. */
  admittedTo: NodeId | undefined;
  /** The request's index among the running forwards; −1 if it is not being forwarded. */
  forwardIndex: number;
  /** Whether a replica on another node in this region has been tried. */
  triedNearby: boolean;
  /** Whether this node has synced with the Raft leader after an unknown namespace error. */
  hasSyncedWithLeader: boolean;
  /** Whether its deadlines were extended for a long operation. */
  isLongRunning: boolean;
  wasParked: boolean;
  done: boolean;
};

/**
 * The share of a forwarder's remaining time that a request may wait here. The refusal must arrive
 * before the forwarder gives up, since the request would otherwise be indeterminate.
 */
const forwardedWaitShare = 0.5;

export function requestContextOf(
  request: DataRequest,
  options: ExecuteOptions,
  respond: Respond,
  startedAt: Instant,
): RequestContext {
  return {
    request,
    options,
    respond,
    startedAt,
    ownerDeadline: after(startedAt, ownerWaitMs(request, options, startedAt)),
    attempt: 0,
    maybeApplied: options.isRepeated === true,
    earlier: options.earlier,
    lastError: undefined,
    forwarded: undefined,
    admittedTo: undefined,
    forwardIndex: -1,
    triedNearby: false,
    hasSyncedWithLeader: false,
    isLongRunning: false,
    wasParked: false,
    done: false,
  };
}

/**
 * The timeout of a Redis client's request. A blocking command outlasts stalls, since giving up
 * would lose an element that the primary has already popped.
 */
export function redisTimeoutMs(request: DataRequest): number {
  const waitMs = waitMsOf(request);
  const isBlocking = request.kind === "step" && waitMs > 0;
  return waitMs + (isBlocking ? limits.longDeadlineMs : limits.defaultDeadlineMs);
}

/** How long this node waits for a primary. */
function ownerWaitMs(request: DataRequest, options: ExecuteOptions, now: Instant): number {
  const { deadline, mayForward, epoch, waitsForFailover } = options;
  // ⚑ call-waits-for-failover
  const isLong = waitsForFailover === true && epoch === 0;
  const requested = options.ownerWaitMs ?? (isLong ? limits.failoverWaitMs : limits.ownerWaitMs);
  const remainingMs = Math.max(0, deadline - now);
  const waitMs = waitMsOf(request);
  // A blocking request can also wait that long for a primary.
  if (request.kind === "step" && waitMs > 0)
    return mayForward ? remainingMs : remainingMs * forwardedWaitShare;
  const max = Math.max(requested, Math.min(waitMs, limits.longOwnerWaitMs));
  return Math.min(max, mayForward ? remainingMs : remainingMs * forwardedWaitShare);
}

/** Whether a request keeps waiting for an unavailable shard, as its caller has no alternative. */
export function waitsOutOutages(
  { request, options, startedAt }: RequestContext,
  config: NamespaceConfig | undefined,
): boolean {
  // The forwarding node has decided already.
  if (!options.mayForward) return true;
  const waitMs = waitMsOf(request);
  if (request.kind === "step" && (waitMs > 0 || isLockCall(request.call))) return true;
  // Job queues use Redis commands, the only requests that may take long, in unevictable namespaces.
  if (options.mayTakeLong === true && config !== undefined && isUnevictable(config)) return true;
  // Only a unary caller chooses its whole deadline. Others add the wait for a load to theirs.
  const timeoutMs = limits.defaultDeadlineMs + (options.waitsForFailover ? 0 : waitMs);
  return options.deadline > after(startedAt, timeoutMs);
}

/** The minimum time allowed for resending a request after a lost message. */
const reconnectMs = 500;

/** Time spent waiting for a reply must not use up the time for reconnecting or a failover. */
export function renewOwnerWait(context: RequestContext, now: Instant): void {
  const { request, options } = context;
  const ms = waitMsOf(request) > 0 ? ownerWaitMs(request, options, now) : reconnectMs;
  context.ownerDeadline = earlier(options.deadline, later(context.ownerDeadline, after(now, ms)));
}

/** Excludes the time that a request has waited for a link from its timeouts. */
export function postponeDeadlines(context: RequestContext, waitedMs: number): void {
  const { options } = context;
  if (options.linkDeadline !== undefined) {
    context.options = { ...options, deadline: after(options.deadline, waitedMs) };
    context.startedAt = after(context.startedAt, waitedMs);
  }
  context.ownerDeadline = earlier(context.options.deadline, after(context.ownerDeadline, waitedMs));
}

/** The deadline of a request if it is a long operation or waits for one. */
export function longDeadlineOf({ options, startedAt }: RequestContext): Instant | undefined {
  if (options.mayTakeLong !== true) return undefined;
  return later(options.deadline, after(startedAt, limits.longDeadlineMs));
}

/**
 * Extends a request's deadlines for a long operation. Returns false if that is not allowed or
 * already done.
 */
export function extendDeadlines(context: RequestContext): boolean {
  const deadline = longDeadlineOf(context);
  if (deadline === undefined || context.isLongRunning) return false;
  context.isLongRunning = true;
  context.options = { ...context.options, deadline };
  context.ownerDeadline = deadline;
  return true;
}

/** In-flight forwarded requests. A Set would delay the garbage collection of finished ones. */
export class RunningForwards {
  readonly #all: RequestContext[] = [];

  get size(): number {
    return this.#all.length;
  }

  add(context: RequestContext): void {
    if (context.forwardIndex < 0) context.forwardIndex = this.#all.push(context) - 1;
  }

  delete(context: RequestContext): void {
    const at = context.forwardIndex;
    const last = at < 0 ? undefined : this.#all.pop();
    if (last === undefined) return;
    last.forwardIndex = at;
    if (last !== context) this.#all[at] = last;
    context.forwardIndex = -1;
  }

  /** Returns a copy of the list, oldest first. */
  list(): RequestContext[] {
    return [...this.#all].sort((one, other) => one.startedAt - other.startedAt);
  }
}
