// One attempt of an operation at one node, shared by the operation and the node's stream.

import type { CacheError } from "../../model/cache-error.js";
import type { TraceContext } from "../../model/trace-context.js";
import type { Operation } from "./operation.js";

/** Starts attempts, and is told what becomes of them. */
export type AttemptOwner = {
  /** When the caller stops waiting, in monotonic milliseconds. */
  readonly deadline: number;
  /** Whether the caller already has its result. */
  readonly over: boolean;
  answered(attempt: Attempt, result: unknown): void;
  /** The node refused, or the connection was lost. */
  failed(attempt: Attempt, error: CacheError): void;
  /** The attempt had no answer in its time. It stays open. */
  overdue(attempt: Attempt): void;
  /** Whether the shard has moved since the routing. A silent node then means nothing. */
  isOvertaken(attempt: Attempt): boolean;
  /** Whether no answer is to be expected any more, although the attempt's time is not over. */
  isInVain?(attempt: Attempt): boolean;
  /** The deadline passed while the attempt was at this node, or queued for it. */
  expired(address: string): void;
};

export class Attempt {
  readonly owner: AttemptOwner;
  readonly operation: Operation;
  /** "host:port" of the node. */
  readonly address: string;
  /** The epoch that it was routed by. 0 = none. */
  readonly epoch: number;
  /** Whether the node is expected to answer at once, without asking another node. */
  readonly settled: boolean;
  startedAt: number;
  /** When its owner is told that there is no answer yet. */
  overdueAt: number;
  /** Identifies it on the stream. −1 = not written yet. */
  tag = -1;
  /** Whether the operation was sent before, in another attempt. */
  isRepetition = false;
  /** Whether the node has accepted it and keeps the caller waiting. */
  isParked = false;
  isAnswered = false;
  /** The caller's trace, for the node's log. */
  trace: TraceContext | undefined;
  /** Its position among all attempts written to the stream. */
  ticket = 0;
  /** Its size on the stream in bytes. */
  bytes = 0;

  constructor(
    owner: AttemptOwner,
    operation: Operation,
    route: { readonly address: string; readonly epoch: number; readonly settled: boolean },
    startedAt: number,
    overdueAt: number,
  ) {
    this.owner = owner;
    this.operation = operation;
    this.address = route.address;
    this.epoch = route.epoch;
    this.settled = route.settled;
    this.startedAt = startedAt;
    this.overdueAt = overdueAt;
  }

  /** Starts its time anew: the wait before sending does not count. */
  begin(now: number): void {
    this.overdueAt += now - this.startedAt;
    this.startedAt = now;
  }
}
