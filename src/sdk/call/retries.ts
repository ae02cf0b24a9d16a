// Retries an operation until it succeeds or its deadline passes. An overdue attempt stays open
// while the next one starts, and the first response wins. This is safe because nodes deduplicate
// writes by request id.

import type { CacheError } from "../../model/cache-error.js";
import { hasReason } from "../../model/error-reason.js";
import { type Epoch, epoch } from "../../model/ids.js";
import { isProbe, notifyRetry, stopsRetrying } from "../call-options.js";
import type { FailedAttempt, Route } from "../map/router.js";
import type { ShardView } from "../map/shard-view.js";
import type { Attempt } from "./attempt.js";
import { failureOf, noResponseError, outageError } from "./call-failure.js";
import { finalError } from "./final-error.js";
import { nextRoute, type RouteHistory, relayOf } from "./next-route.js";
import { isMutation, type Operation } from "./operation.js";
import { isPatient, outageWaitMs } from "./reachability.js";
import { nextDelay } from "./retry-policy.js";
import type { Run, RunParts } from "./run-parts.js";

/** Milliseconds that a retry is delayed in an outage, on a slow link, or without retry budget. */
const budgetPauseMs = 250;
/**
 * The minimum time needed for another attempt: a quarter of the timeout, but at most this many
 * milliseconds. With less, even a refusal would come too late and leave the outcome unknown.
 */
const lastAttemptMsMax = 250;
/** How many nodes to try concurrently after a failed connection. Any may know the new primary. */
const fanOut = 2;

export class Retries implements RouteHistory {
  tried: readonly FailedAttempt[] = [];
  wasPartitioned = false;
  readonly #run: Run;
  readonly #parts: RunParts;
  readonly #operation: Operation;
  /** When the last attempt must have been accepted by a node. */
  #startBy: number;
  /** The epoch that the last attempt was routed by. */
  #routedEpoch: Epoch = epoch(0);
  #attempts = 0;
  #fannedOut = false;
  readonly #inFlight = new Set<Attempt>();
  /** The in-flight attempts that are not overdue. */
  readonly #prompt = new Set<Attempt>();
  /** All attempts of a blocking operation. */
  #waiting: Attempt[] | undefined;
  /** Whether an attempt may have taken effect. */
  #maybeApplied = false;
  /** The last rejection that indicates a cluster failure, rather than a redirect. */
  #refusal: CacheError | undefined;
  /** Set once no further attempt may start: the error to report unless an open one succeeds. */
  #closingError: CacheError | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** The overdue attempt for whose response the next one is withheld. */
  #awaited: Attempt | undefined;

  /** @param run an operation with at most one attempt so far */
  constructor(run: Run) {
    this.#run = run;
    this.#parts = run.parts;
    this.#operation = run.operation;
    this.#startBy = run.deadline - (run.operation.waitMs ?? 0);
    if (run.last !== undefined) this.#track(run.last);
  }

  get lastAddress(): string | undefined {
    return this.#run.last?.address;
  }

  /** During an outage, waits briefly for recovery before failing. */
  awaitRecovery(): void {
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined;
        if (this.#parts.reachability.isDown) this.#run.fail(outageError());
        else this.#attempt();
      },
      Math.min(outageWaitMs, this.#startBy - this.#run.startedAt),
    );
  }

  /** Records a relay through a node that served a request for an unresponsive primary. */
  onResponse(address: string): void {
    if (this.#attempts < 2 || this.#operation.anyReplica) return;
    const { router, relays } = this.#parts;
    const primary = router.primaryAddress(router.shardOf(this.#operation.slot));
    const wasTried = this.tried.some((one) => one.address === primary);
    if (primary !== undefined && primary !== address && wasTried)
      relays?.recordRelay(primary, address);
  }

  /** Starts another attempt elsewhere. This one stays open. */
  onOverdue(attempt: Attempt): void {
    this.#prompt.delete(attempt);
    if (this.#closingError !== undefined) return;
    const waited = this.#parts.now() - attempt.startedAt;
    if (this.#waiting !== undefined) this.#discountPause(attempt);
    this.wasPartitioned = false;
    const failure = noResponseError(
      `${attempt.address} has not responded for ${Math.round(waited)} ms`,
    );
    const delay = this.#delayAfter(failure, attempt);
    if (delay !== undefined) this.#schedule(delay, failure);
  }

  onFailure(attempt: Attempt, failure: CacheError): void {
    this.#inFlight.delete(attempt);
    this.#prompt.delete(attempt);
    if (this.#waiting !== undefined) this.#discountPause(attempt);
    if (failure.outcome === "indeterminate" && !hasReason(failure, "duplicate-write"))
      this.#maybeApplied = true;
    if (this.#closingError !== undefined || this.#endsRetries(failure)) {
      this.#awaitOpenAttempts(failure);
      return;
    }
    const details = failureOf(failure);
    if (indicatesClusterFailure(failure)) this.#refusal = failure;
    const isRedirected = details?.shard !== undefined && this.#updateShard(details.shard);
    this.wasPartitioned = details?.isCutOff === true;
    const isFinal = this.wasPartitioned && !this.#hasRelay() && this.#isIsolatedAt(attempt);
    if (!failure.retryable || details === undefined || isFinal) {
      this.#run.fail(failure);
      return;
    }
    if (details.isUnavailable && !this.#waitsOutOutages()) {
      this.#confirmOutage(attempt, failure);
      return;
    }
    const isDisconnected = details.kind === "unreachable" || details.kind === "dropped";
    if (isDisconnected && this.#fanOut(failure, attempt)) return;
    if (attempt === this.#awaited) this.#cancelTimer();
    else if (isOverdue(attempt) && (this.#inFlight.size > 0 || this.#timer !== undefined)) {
      // The attempt that replaced this one is still running.
      return;
    }
    const delay = this.#delayAfter(failure, attempt, isRedirected);
    if (delay !== undefined) this.#schedule(delay, failure);
    else if (this.#inFlight.size === 0 && this.#timer === undefined) this.#run.fail(failure);
  }

  /** Call this when the operation has finished. */
  end(): void {
    if (this.#timer !== undefined) clearTimeout(this.#timer);
    // Otherwise the node would keep the abandoned request in its wait queue.
    for (const one of this.#waiting ?? []) this.#parts.streams.cancel(one);
  }

  /** The error for the caller, if this failure is the last. */
  finalError(failure: CacheError): CacheError {
    return finalError(failure, {
      kind: this.#operation.kind,
      attempts: this.#attempts,
      maybeApplied: this.#maybeApplied || this.#inFlight.size > 0,
      refusal: failure.retryable && failureOf(failure) ? this.#refusal : undefined,
    });
  }

  /** Whether new attempts are useless, although an open one may still write to the origin. */
  #endsRetries(failure: CacheError): boolean {
    if (this.#run.options[stopsRetrying]?.() === true) return true;
    if (hasReason(failure, "load-backoff")) return true;
    if (!isMutation(this.#operation.kind)) return false;
    // Only the lost importer could recognize a retry. Its successor would count it again.
    if (this.#operation.kind === "increment" && hasReason(failure, "worker-lost")) return true;
    // ⚑ client-awaits-owner
    return hasReason(failure, "duplicate-write") || failure.code === "ORIGIN_FAILED";
  }

  #awaitOpenAttempts(failure: CacheError): void {
    this.#cancelTimer();
    // The origin's response says more than that of an attempt which did not reach it.
    const earlier = this.#closingError;
    const keepsEarlier =
      earlier?.retryable === false ? failure.retryable : hasReason(failure, "duplicate-write");
    this.#closingError = keepsEarlier ? (earlier ?? failure) : failure;
    if (this.#inFlight.size === 0) this.#run.fail(this.#closingError);
  }

  #waitsOutOutages(): boolean {
    const { deadline, startedAt, options } = this.#run;
    const { kind, waitMs = 0 } = this.#operation;
    return kind === "lock" || isProbe in options || isPatient(deadline - startedAt - waitMs);
  }

  /** The reporting node may be isolated, so the operation fails only if others agree. */
  #confirmOutage({ address }: Attempt, failure: CacheError): void {
    const { router, now, settings } = this.#parts;
    const { slot } = this.#operation;
    this.#markTried(address);
    // ⚑ outage-needs-witnesses
    const next = router.nextWitness(slot, new Set(this.tried.map((one) => one.address)), now());
    // A concurrent attempt may yet reach the primary.
    if (this.#prompt.size > 0) return;
    if (next === undefined || this.#attempts >= settings.attemptsMax) {
      this.#run.fail(failure);
      return;
    }
    this.#notifyRetry(failure);
    const latestEpoch = router.epochOf(slot);
    this.#submit({ address: next, epoch: epoch(0), latestEpoch, settled: false }, now());
  }

  #hasRelay(): boolean {
    return relayOf(this.#parts, this.#operation, this) !== undefined;
  }

  /** Whether no other node can help, after one has reported that it is partitioned. */
  #isIsolatedAt({ address }: Attempt): boolean {
    return this.#parts.reachability.recordPartition(address);
  }

  /**
   * After a failed connection, tries other nodes immediately, since no response will come and each
   * may know the new primary. Happens once per operation; returns false when there is no other node
   * to try.
   */
  #fanOut(failure: CacheError, attempt: Attempt): boolean {
    const { router, budget, now } = this.#parts;
    const at = now();
    if (this.#fannedOut || at >= this.#lastStart() || !budget.spend(at)) return false;
    this.#fannedOut = true;
    const requested = new Set([attempt.address]);
    this.#markTried(attempt.address);
    // A refusal before sending may end the operation, and then nothing more is sent.
    for (let count = 0; count < fanOut && !this.#run.isDone; count++) {
      const route = router.route(this.#operation.slot, this.tried, at);
      if (requested.has(route.address) || this.#attempts >= this.#parts.settings.attemptsMax) break;
      if (count === 0) this.#notifyRetry(failure);
      requested.add(route.address);
      this.#markTried(route.address);
      this.#submit(route, at);
    }
    return requested.size > 1;
  }

  #attempt(): void {
    const at = this.#parts.now();
    const route = nextRoute(this.#parts, this.#operation, this, at);
    this.#awaited = this.#inTransitAt(route.address, at);
    if (this.#awaited === undefined) {
      this.#submit(route, at);
      return;
    }
    // A copy on the same connection cannot be faster, and its response would fill a slow link.
    this.#markTried(route.address);
    if (at + budgetPauseMs < this.#lastStart()) this.#attemptAfter(budgetPauseMs);
  }

  #inTransitAt(address: string, now: number): Attempt | undefined {
    const { streams } = this.#parts;
    for (const one of this.#inFlight) {
      if (one.address === address && streams.isInTransit?.(one, now)) return one;
    }
    return undefined;
  }

  #submit(route: Route, at: number): void {
    const attempt = this.#run.attempt(route, at, this.#attempts + 1);
    this.#track(attempt);
    this.#parts.streams.submit(attempt);
  }

  #track(attempt: Attempt): void {
    this.#routedEpoch = epoch(attempt.route.latestEpoch ?? 0);
    this.#attempts++;
    this.#inFlight.add(attempt);
    this.#prompt.add(attempt);
    if (this.#operation.waitMs === undefined) return;
    this.#waiting ??= [];
    this.#waiting.push(attempt);
  }

  /** Extends the retry window by the time that an attempt was blocked at its node. */
  #discountPause({ startedAt }: Attempt): void {
    const waited = Math.max(0, this.#parts.now() - startedAt);
    this.#startBy = Math.min(this.#run.deadline, this.#startBy + waited);
  }

  #schedule(delay: number, failure: CacheError): void {
    this.#notifyRetry(failure);
    if (this.#timer !== undefined) return;
    if (delay === 0) this.#attempt();
    else this.#attemptAfter(delay);
  }

  #attemptAfter(delay: number): void {
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      if (!this.#run.isDone) this.#attempt();
    }, delay);
  }

  #cancelTimer(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #notifyRetry(error: CacheError): void {
    notifyRetry(this.#run.options, error);
    this.#run.span?.recordRetry(error);
    this.#parts.events.emit("retry", { operation: this.#operation.kind, error });
  }

  /** Milliseconds until the next attempt, or undefined for none. */
  #delayAfter(failure: CacheError, one: Attempt, isRedirected = false): number | undefined {
    const { budget, backoff, now, settings } = this.#parts;
    const deadline = this.#lastStart();
    const attempt = this.#attempts;
    const { attemptsMax } = settings;
    if (isRedirected && attempt < attemptsMax) return 0;
    // The node is healthy but rate-limits this client, so it is not marked as failed.
    const { retryAfterMs = 0, isShed } = failureOf(failure) ?? {};
    if (retryAfterMs > 0) {
      const pauseMs = retryAfterMs * (1 + Math.random());
      return now() + pauseMs < deadline ? pauseMs : undefined;
    }
    // Another node would only forward it to the same queue.
    if (isShed) {
      if (!budget.spendOnShed()) return undefined;
      return nextDelay({ attempt, attemptsMax, now: now(), deadline }, backoff);
    }
    this.#markTried(one.address);
    if (attempt >= attemptsMax || now() >= deadline) return undefined;
    if (failureOf(failure)?.isUnavailable || !budget.spend(now())) {
      return now() + budgetPauseMs < deadline ? budgetPauseMs : undefined;
    }
    // No backoff is needed after a timeout.
    if (failureOf(failure)?.kind === "silent") return 0;
    return nextDelay({ attempt, attemptsMax, now: now(), deadline }, backoff);
  }

  /** Marks a node as tried, so that the next attempt goes elsewhere. */
  #markTried(address: string): void {
    this.tried = [...this.tried, { address, epoch: this.#routedEpoch }];
  }

  /** When the last attempt may start. */
  #lastStart(): number {
    return this.#startBy - Math.min(lastAttemptMsMax, (this.#startBy - this.#run.startedAt) / 4);
  }

  /** Updates the shard map from a rejection. Returns whether it names a new destination. */
  #updateShard(shard: ShardView): boolean {
    const { router, now } = this.#parts;
    router.updateShard(shard, now());
    return router.epochOf(this.#operation.slot) > this.#routedEpoch;
  }
}

/** Whether another attempt has replaced this one. */
function isOverdue(attempt: Attempt): boolean {
  return attempt.overdueAt === Number.POSITIVE_INFINITY;
}

/** Whether a node refused because the request cannot be served at present. */
function indicatesClusterFailure(failure: CacheError): boolean {
  if (failureOf(failure)?.kind !== "answered" || failure.outcome !== "refused") return false;
  return failure.code !== "WRONG_OWNER" && failure.code !== "STALE_EPOCH";
}
