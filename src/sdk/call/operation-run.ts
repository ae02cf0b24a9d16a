// Runs one operation from the call to its result. This is the fast path of one attempt and one
// response; `Retries` is created only when that fails. Hot path: `npm run bench -- sdk`.

import type { CacheError } from "../../model/cache-error.js";
import { type CallOptions, timeoutOf, whenAborted } from "../call-options.js";
import { copyKey, type Key } from "../item-fields.js";
import type { Route } from "../map/router.js";
import type { CallSpan } from "../telemetry/telemetry.js";
import { Attempt, type AttemptOwner } from "./attempt.js";
import { abortedBeforeStartError, abortedError, noResponseError } from "./call-failure.js";
import type { InFlightWrites } from "./in-flight-writes.js";
import { nextRoute, noHistory } from "./next-route.js";
import type { Operation } from "./operation.js";
import { Retries } from "./retries.js";
import { tryTimeout } from "./retry-policy.js";
import type { GatedRun, RunParts } from "./run-parts.js";

/** Well below the time for which servers remember the outcomes of writes (limits.ts). */
const timeoutMsMax = 60_000;

export class OperationRun<Result> implements AttemptOwner, GatedRun {
  declare readonly parts: RunParts;
  declare readonly operation: Operation<Result>;
  declare readonly options: CallOptions;
  declare startedAt: number;
  declare deadline: number;
  /** How far both have moved behind a burst of this client. Undefined if they may not move. */
  declare postponedMs: number | undefined;
  declare readonly span: CallSpan | undefined;
  declare namespace: string;
  declare isDone: boolean;
  declare last: Attempt | undefined;
  declare private readonly resolve: (result: Result) => void;
  declare private readonly reject: (error: CacheError) => void;
  /** Undefined for the client's own requests, which outages do not hold back. */
  declare private key: Key | undefined;
  declare private onSuccess: (() => void) | undefined;
  declare private retries: Retries | undefined;
  /** Stops listening to the caller's signal. */
  declare private removeAbortListener: (() => void) | undefined;
  declare private inFlight: InFlightWrites | undefined;

  constructor(
    parts: RunParts,
    operation: Operation<Result>,
    options: CallOptions,
    resolve: (result: Result) => void,
    reject: (error: CacheError) => void,
  ) {
    const now = parts.now();
    const timeoutMs = Math.min(timeoutOf(options) ?? parts.settings.timeoutMs, timeoutMsMax);
    this.parts = parts;
    this.operation = operation;
    this.options = options;
    this.startedAt = now;
    this.deadline = now + timeoutMs + (operation.waitMs ?? 0);
    this.postponedMs = undefined;
    this.span = parts.telemetry?.current;
    this.namespace = "";
    this.key = undefined;
    this.onSuccess = undefined;
    this.isDone = false;
    this.last = undefined;
    this.resolve = resolve;
    this.reject = reject;
    this.retries = undefined;
    this.removeAbortListener = undefined;
    this.inFlight = undefined;
  }

  /** Names the item of an application's call. */
  on(namespace: string, key: Key): this {
    this.namespace = namespace;
    // The caller may reuse its buffer before a failed delete is queued.
    this.key = this.operation.kind === "delete" ? copyKey(key) : key;
    return this;
  }

  /** @param inFlight tracks the operation until it completes */
  begin(inFlight?: InFlightWrites): void {
    const { parts, key } = this;
    this.inFlight = inFlight;
    inFlight?.onStart();
    const { signal } = this.options;
    if (signal !== undefined) this.watchSignal(signal);
    if (parts.outages?.isQuiet === false && key !== undefined) parts.outages.admit(this, key);
    else this.start();
  }

  start(onSuccess?: () => void): void {
    if (this.isDone) return;
    const { parts } = this;
    this.onSuccess = onSuccess;
    if (parts.reachability.isDown) this.ensureRetries().awaitRecovery();
    else {
      const at = parts.now();
      parts.streams.submit(this.attempt(nextRoute(parts, this.operation, noHistory, at), at, 1));
    }
  }

  attempt(route: Route, at: number, number: number): Attempt {
    const { operation } = this;
    const timeoutMs = tryTimeout(number, this.parts.settings.tryTimeoutMs);
    const overdueAt = at + timeoutMs + (operation.waitMs ?? 0);
    const sent = this.parts.router.isAhead ? { ...route, epoch: 0 } : route;
    const attempt = new Attempt(this, operation, sent, at, overdueAt);
    attempt.isRetry = number > 1;
    this.last = attempt;
    return attempt;
  }

  onResponse({ address }: Attempt, result: unknown): void {
    const { router, budget, reachability, relays } = this.parts;
    const { slot, anyReplica } = this.operation;
    this.span?.recordServer(address);
    // Only a primary's response proves that the region is not partitioned.
    if (reachability.entry !== undefined && !anyReplica) reachability.endPartition();
    router.markSettled(slot);
    this.retries?.onResponse(address);
    // Replica reads take no relay, but must clear an obsolete one before the next partition.
    if (anyReplica && relays?.isEmpty === false) {
      relays.relayFor(router.primaryAddress(router.shardOf(slot)));
    }
    this.end();
    budget.recordSuccess();
    this.onSuccess?.();
    if (!anyReplica) this.dropFallbackValue();
    this.resolve(result as Result);
  }

  onOverdue(attempt: Attempt): void {
    this.ensureRetries().onOverdue(attempt);
  }

  onFailure(attempt: Attempt, failure: CacheError): void {
    this.ensureRetries().onFailure(attempt, failure);
  }

  postpone(ms: number): boolean {
    if (this.postponedMs === undefined || this.retries !== undefined) return false;
    if (this.postponedMs + ms > timeoutMsMax) return false;
    this.postponedMs += ms;
    this.startedAt += ms;
    this.deadline += ms;
    return true;
  }

  onDeadline(address: string): void {
    this.fail(noResponseError(`${address} did not respond in time`));
  }

  isRouteStale({ epoch: routedBy, overdueAt }: Attempt): boolean {
    if (overdueAt === Number.POSITIVE_INFINITY || routedBy === 0) return false;
    return this.parts.router.epochOf(this.operation.slot) > routedBy;
  }

  /**
   * True for a read sent out of the region just before a partition was detected; not for writes.
   */
  isUnreachable({ address }: Attempt): boolean {
    const { reachability, router } = this.parts;
    if (reachability.entry === undefined || this.operation.anyReplica !== true) return false;
    return router.elsewhere.includes(address);
  }

  fail(failure: CacheError): void {
    if (this.isDone) return;
    const retries = this.ensureRetries();
    this.end();
    this.parts.reachability.recordFailure(this.startedAt, failure);
    // ⚑ failed-change-ends-reuse
    if (this.operation.kind !== "get") this.dropFallbackValue();
    const { key, parts } = this;
    const error = retries.finalError(failure);
    this.reject(key?.length && parts.outages ? parts.outages.onFailure(this, key, error) : error);
  }

  /** A value that was loaded without the cache may be older than what this operation has seen. */
  private dropFallbackValue(): void {
    const { key, parts, operation } = this;
    if (parts.fallback?.values.isEmpty !== false || key === undefined) return;
    // The caller of a write may have reused its buffer, so all keys are affected.
    const isKnown = typeof key === "string" || operation.kind === "get";
    parts.fallback.values.remove(this.namespace, { keys: isKnown ? [key] : [], tags: [] });
  }

  private ensureRetries(): Retries {
    this.retries ??= new Retries(this);
    return this.retries;
  }

  private watchSignal(signal: AbortSignal): void {
    if (signal.aborted) {
      this.fail(abortedBeforeStartError(signal));
      return;
    }
    this.removeAbortListener = whenAborted(signal, () => {
      if (this.last !== undefined) this.parts.streams.cancel(this.last);
      this.fail(abortedError(signal));
    });
  }

  private end(): void {
    this.isDone = true;
    const { requestSeq } = this.operation;
    // The request id is never reused, so the servers may drop its deduplication entry.
    if (requestSeq !== 0) this.parts.identities.complete(requestSeq);
    this.retries?.end();
    this.removeAbortListener?.();
    this.inFlight?.onEnd();
  }
}
