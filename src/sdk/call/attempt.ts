// One attempt to run an operation on one node. The operation and the node's request stream share
// this record.

import type { CacheError } from "../../model/cache-error.js";
import type { TraceContext } from "../../model/trace-context.js";
import type { Operation } from "./operation.js";

/** Starts attempts, and is notified of their outcomes. */
export type AttemptOwner = {
  /** When the caller stops waiting, in monotonic milliseconds. */
  readonly deadline: number;
  /** Whether the caller already has its result. */
  readonly isDone: boolean;
  /** Carries the caller's trace, for the node's log. */
  readonly span?: { readonly trace: TraceContext | undefined } | undefined;
  onResponse(attempt: Attempt, result: unknown): void;
  /** The node refused, or the connection was lost. */
  onFailure(attempt: Attempt, error: CacheError): void;
  /** The attempt timed out. It stays open, since a response may still arrive. */
  onOverdue(attempt: Attempt): void;
  /** Whether the shard has moved since routing, in which case a timeout is not a node failure. */
  isRouteStale(attempt: Attempt): boolean;
  /** Whether no response can be expected, although the attempt has not timed out yet. */
  isUnreachable?(attempt: Attempt): boolean;
  /** Moves the deadline, if the caller would rather wait than fail. Returns whether it did. */
  postpone?(ms: number): boolean;
  /** The deadline passed while the attempt was at this node, or queued for it. */
  onDeadline(address: string): void;
};

/** The destination of an attempt; see `Route`. */
export type Destination = {
  readonly address: string;
  readonly epoch: number;
  readonly latestEpoch?: number;
  readonly settled: boolean;
};

/** An entry in a stream's table of in-flight requests. Hot path: `npm run bench -- sdk`. */
export class Attempt {
  declare readonly owner: AttemptOwner;
  declare readonly operation: Operation;
  declare readonly route: Destination;
  declare startedAt: number;
  /** When its owner is notified that the response is overdue. */
  declare overdueAt: number;
  /** The attempt's tag on the stream; −1 before it is written and after it completes. */
  declare tag: number;
  /** Whether the operation was sent before, in another attempt. */
  declare isRetry: boolean;
  /** Whether the node has accepted the request and is blocking on it. */
  declare isParked: boolean;
  /** Its position among all attempts written to the stream. */
  declare position: number;
  /** The number of attempts queued ahead at the node when this one was written. */
  declare ahead: number;
  /** The caller's remaining time when the attempt was created. */
  declare readonly timeoutMs: number;
  /** Its size on the stream in bytes. */
  declare bytes: number;

  constructor(
    owner: AttemptOwner,
    operation: Operation,
    route: Destination,
    startedAt: number,
    overdueAt: number,
  ) {
    this.owner = owner;
    this.operation = operation;
    this.route = route;
    this.startedAt = startedAt;
    this.overdueAt = overdueAt;
    this.tag = -1;
    this.isRetry = false;
    this.isParked = false;
    this.position = 0;
    this.ahead = 0;
    this.timeoutMs = owner.deadline - startedAt;
    this.bytes = 0;
  }

  /** "host:port" of the node. */
  get address(): string {
    return this.route.address;
  }

  /** The epoch that it was routed by. 0 means none. */
  get epoch(): number {
    return this.route.epoch;
  }

  /** Does not count the wait so far against the caller's deadline, if its owner permits that. */
  postpone(now: number): void {
    if (this.owner.postpone?.(now - this.startedAt) === true) this.restartTimer(now);
  }

  /** Restarts its timeout, so that the wait before sending does not count. */
  restartTimer(now: number): void {
    this.overdueAt += now - this.startedAt;
    this.startedAt = now;
  }
}
