// The life of one operation: it makes attempts until one is answered, the deadline passes or the
// caller aborts. An overdue attempt stays open while another one starts beside it, and the first
// answer counts. That is safe because a repeated write carries its identity.

import type { CacheError } from "../../model/cache-error.js";
import { type Epoch, epoch } from "../../model/ids.js";
import { type CallOptions, tellRetry, timeoutOf, whenAborted } from "../call-options.js";
import type { Events } from "../events.js";
import type { FailedTry, Route, Router } from "../map/router.js";
import type { ShardView } from "../map/shard-view.js";
import type { CallSpan, Telemetry } from "../telemetry/telemetry.js";
import { Attempt, type AttemptOwner } from "./attempt.js";
import { abortedError, failureOf, outageError, silentError, unbegunError } from "./call-failure.js";
import type { Detours } from "./detours.js";
import { finalError } from "./final-error.js";
import type { Isolation } from "./isolation.js";
import type { NodeStreams } from "./node-streams.js";
import type { Operation } from "./operation.js";
import { type Outage, restMs } from "./outage.js";
import type { IdentitySource } from "./request-identity.js";
import { type BackoffOptions, nextDelay, type RetryBudget, tryTimeout } from "./retry-policy.js";
import type { UnderWay } from "./under-way.js";

export type RunParts = {
  readonly router: Router;
  readonly streams: Pick<NodeStreams, "submit" | "cancel"> & Partial<Pick<NodeStreams, "openAt">>;
  readonly identities: Pick<IdentitySource, "conclude">;
  readonly budget: RetryBudget;
  readonly outage: Pick<Outage, "isOn" | "failed">;
  readonly isolation?: Pick<Isolation, "entry" | "refused" | "end"> &
    Partial<Pick<Isolation, "undecided">>;
  readonly detours?: Pick<Detours, "isEmpty" | "to" | "noteDetour" | "failed">;
  readonly events: Pick<Events, "emit">;
  /** undefined = nobody traces the client's calls. */
  readonly telemetry?: Pick<Telemetry, "current"> | undefined;
  readonly backoff: BackoffOptions;
  readonly settings: {
    readonly timeoutMs: number;
    readonly tryTimeoutMs: number;
    readonly attemptsMax: number;
  };
  /** Monotonic milliseconds. */
  readonly now: () => number;
};

/** Well below the time for which servers remember the outcomes of writes (limits.ts). */
const timeoutMsMax = 60_000;
/** Milliseconds that a retry is delayed when the retry budget is used up. */
const budgetPauseMs = 250;
/**
 * The least time left for another attempt: a quarter of the whole time, but at most this many
 * milliseconds. With less, even a refusal would come too late and leave the outcome unknown.
 */
const lastAttemptMsMax = 250;
/** How many nodes are asked at once after a failed connection. Each may know the new primary. */
const fanOut = 2;
const noEpoch = epoch(0);
const noTries: readonly FailedTry[] = [];

export class OperationRun<Result> implements AttemptOwner {
  readonly #parts: RunParts;
  readonly #operation: Operation<Result>;
  readonly #options: CallOptions;
  readonly #resolve: (result: Result) => void;
  readonly #reject: (error: CacheError) => void;
  readonly #startedAt: number;
  /** When the last attempt must have been accepted by a node. */
  #startBy: number;
  readonly deadline: number;
  over = false;
  #tried = noTries;
  /** The epoch that the last attempt was routed by. */
  #routedAt: Epoch = noEpoch;
  #attempts = 0;
  #fannedOut = false;
  /** Unanswered attempts. */
  #open = 0;
  /** The latest attempt. */
  #last: Attempt | undefined;
  /** All attempts, if nodes may keep the caller waiting. */
  #waiting: Attempt[] | undefined;
  /** Whether an attempt may have taken effect. */
  #uncertain = false;
  /** Whether the last node that was asked said that it is cut off. */
  #isCutOffThere = false;
  /** The last refusal that describes the state of the cluster, not just another node to ask. */
  #refusal: CacheError | undefined;
  #next: NodeJS.Timeout | undefined;
  /** The span of the call that sends this operation. */
  readonly #span: CallSpan | undefined;
  /** Stops listening to the caller's signal. */
  #stayDeaf: (() => void) | undefined;
  #underWay: UnderWay | undefined;

  constructor(
    parts: RunParts,
    operation: Operation<Result>,
    options: CallOptions,
    resolve: (result: Result) => void,
    reject: (error: CacheError) => void,
  ) {
    this.#parts = parts;
    this.#operation = operation;
    this.#options = options;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#span = parts.telemetry?.current;
    this.#startedAt = parts.now();
    const timeoutMs = Math.min(timeoutOf(options) ?? parts.settings.timeoutMs, timeoutMsMax);
    this.#startBy = this.#startedAt + timeoutMs;
    this.deadline = this.#startBy + (operation.waitMs ?? 0);
  }

  /** @param underWay counts it until it has ended */
  begin(underWay?: UnderWay): void {
    this.#underWay = underWay;
    underWay?.begun();
    const { signal } = this.#options;
    if (signal !== undefined) {
      if (signal.aborted) {
        this.#fail(unbegunError(signal));
        return;
      }
      this.#stayDeaf = whenAborted(signal, () => {
        if (this.#last !== undefined) this.#parts.streams.cancel(this.#last);
        this.#fail(abortedError(signal));
      });
    }
    if (this.#parts.outage.isOn) this.#rest();
    else this.#attempt(this.#startedAt);
  }

  /** During an outage, waits a moment for its end before it fails. */
  #rest(): void {
    const { outage, now } = this.#parts;
    this.#next = setTimeout(
      () => {
        this.#next = undefined;
        if (outage.isOn) this.#fail(outageError());
        else this.#attempt(now());
      },
      Math.min(restMs, this.#startBy - this.#startedAt),
    );
  }

  answered({ address }: Attempt, result: unknown): void {
    const { router, budget, isolation, detours } = this.#parts;
    this.#span?.answeredBy(address);
    this.#open--;
    // Only a primary's answer shows that the region is not cut off.
    if (isolation?.entry !== undefined && !this.#operation.anyCopy) isolation.end();
    router.answered(this.#operation.slot);
    if (this.#attempts > 1 && !this.#operation.anyCopy) this.#noteWay(address);
    // Reads near by take no detour, but must end one that is over: the next cut may take it, too.
    if (this.#operation.anyCopy && detours?.isEmpty === false) {
      detours.to(router.primaryAddress(router.shardOf(this.#operation.slot)));
    }
    this.#end();
    budget.earn();
    this.#resolve(result as Result);
  }

  /** Starts another attempt elsewhere. This one stays open. */
  overdue(attempt: Attempt): void {
    const waited = this.#parts.now() - attempt.startedAt;
    if (this.#waiting !== undefined) this.#excuse(attempt);
    this.#isCutOffThere = false;
    const failure = silentError(`${attempt.address} has not answered for ${Math.round(waited)} ms`);
    const delay = this.#delayAfter(failure, attempt);
    if (delay !== undefined) this.#schedule(delay, failure);
  }

  isOvertaken({ epoch: routedBy, overdueAt }: Attempt): boolean {
    if (overdueAt === Number.POSITIVE_INFINITY || routedBy === 0) return false;
    return this.#parts.router.epochOf(this.#operation.slot) > routedBy;
  }

  /** A read that left the region just before it was known to be cut off. A write may yet count. */
  isInVain({ address }: Attempt): boolean {
    const { isolation, router } = this.#parts;
    if (isolation?.entry === undefined || this.#operation.anyCopy !== true) return false;
    return router.elsewhere.includes(address);
  }

  expired(address: string): void {
    this.#fail(silentError(`${address} did not answer in time`));
  }

  failed(attempt: Attempt, failure: CacheError): void {
    this.#open--;
    if (this.#waiting !== undefined) this.#excuse(attempt);
    if (failure.outcome === "indeterminate") this.#uncertain = true;
    const details = failureOf(failure);
    if (tellsOfCluster(failure)) this.#refusal = failure;
    const learned = details?.shard !== undefined && this.#learn(details.shard);
    this.#isCutOffThere = details?.isCutOff === true;
    const isFinal = this.#isCutOffThere && !this.#detour() && this.#isIsolatedAt(attempt);
    if (!failure.retryable || details === undefined || isFinal) {
      this.#fail(failure);
      return;
    }
    const isGone = details.kind === "unreachable" || details.kind === "dropped";
    if (isGone && this.#askOthers(failure, attempt)) return;
    // The attempt that replaced this one is still running.
    if (isOverdue(attempt) && (this.#open > 0 || this.#next !== undefined)) return;
    const delay = this.#delayAfter(failure, attempt, learned);
    if (delay !== undefined) this.#schedule(delay, failure);
    else if (this.#open === 0 && this.#next === undefined) this.#fail(failure);
  }

  /** Whether no other node can help, after one has said that it is cut off. */
  #isIsolatedAt({ address }: Attempt): boolean {
    return this.#parts.isolation?.refused(address) ?? false;
  }

  /**
   * After a failed connection, asks others at once, since no answer will come and each may know the
   * new primary. Happens once per operation; returns false when there is nobody else to ask.
   */
  #askOthers(failure: CacheError, attempt: Attempt): boolean {
    const { router, budget, now } = this.#parts;
    const at = now();
    if (this.#fannedOut || at >= this.#lastStart() || !budget.spend(at)) return false;
    this.#fannedOut = true;
    const asked = new Set([attempt.address]);
    this.#note(attempt.address);
    // A refusal before sending may end the operation, and then nothing more is sent.
    for (let count = 0; count < fanOut && !this.over; count++) {
      const route = router.route(this.#operation.slot, this.#tried, at);
      if (asked.has(route.address) || this.#attempts >= this.#parts.settings.attemptsMax) break;
      if (count === 0) this.#tellRetry(failure);
      asked.add(route.address);
      this.#note(route.address);
      this.#submit(route, at);
    }
    return asked.size > 1;
  }

  #attempt(at: number): void {
    const { router } = this.#parts;
    const near = this.#operation.anyCopy ? this.#copy(at) : undefined;
    const around = near ?? this.#detour() ?? this.#neighbour() ?? this.#entry();
    this.#submit(around ?? router.route(this.#operation.slot, this.#tried, at), at);
  }

  /** After a node near by that is cut off, another one there: those elsewhere may be silent. */
  #neighbour(): Route | undefined {
    const { router, isolation } = this.#parts;
    const address = this.#isCutOffThere ? isolation?.undecided : undefined;
    if (address === undefined) return undefined;
    const latestEpoch = router.epochOf(this.#operation.slot);
    return { address, epoch: noEpoch, latestEpoch, settled: false };
  }

  /** Remembers a node that has answered for a primary which does not answer this client. */
  #noteWay(address: string): void {
    const { router, detours } = this.#parts;
    const primary = router.primaryAddress(router.shardOf(this.#operation.slot));
    const wasTried = this.#tried.some((one) => one.address === primary);
    if (primary !== undefined && primary !== address && wasTried)
      detours?.noteDetour(primary, address);
  }

  #detour(): Route | undefined {
    const { router, detours } = this.#parts;
    if (detours === undefined || detours.isEmpty) return undefined;
    const { slot } = this.#operation;
    const address = detours.to(router.primaryAddress(router.shardOf(slot)));
    if (address === undefined) return undefined;
    if (this.#last?.address === address || this.#tried.some((one) => one.address === address)) {
      detours.failed(address);
      return undefined;
    }
    return { address, epoch: noEpoch, latestEpoch: router.epochOf(slot), settled: false };
  }

  /** A copy that may answer instead of the primary: the nearest, or one that has less to do. */
  #copy(at: number): Route | undefined {
    const { router, streams } = this.#parts;
    const { slot, spreads } = this.#operation;
    const near = router.nearest(slot, this.#tried, at);
    // Other nodes of the region would have to ask the primary, far away.
    if (spreads !== true || (near !== undefined && router.isFar(slot))) return near;
    return router.lessBusy(slot, this.#tried, at, (address) => streams.openAt?.(address) ?? 0);
  }

  /** While the region is cut off, its own nodes notice first when it no longer is. */
  #entry(): Route | undefined {
    const { router, isolation } = this.#parts;
    const address = isolation?.entry;
    if (address === undefined) return undefined;
    // The entry did not answer either. Silence elsewhere says nothing against it.
    if (this.#last?.address === address && !this.#isCutOffThere) {
      isolation?.end();
      return undefined;
    }
    const latestEpoch = router.epochOf(this.#operation.slot);
    return { address, epoch: noEpoch, latestEpoch, settled: false };
  }

  #submit(route: Route, at: number): void {
    const { streams, settings } = this.#parts;
    this.#routedAt = route.latestEpoch;
    this.#attempts++;
    this.#open++;
    const patienceMs = tryTimeout(this.#attempts, settings.tryTimeoutMs);
    const overdueAt = at + patienceMs + (this.#operation.waitMs ?? 0);
    this.#last = new Attempt(this, this.#operation, route, at, overdueAt);
    this.#last.isRepetition = this.#attempts > 1;
    if (this.#span !== undefined) this.#last.trace = this.#span.trace;
    if (this.#operation.waitMs !== undefined) {
      this.#waiting ??= [];
      this.#waiting.push(this.#last);
    }
    streams.submit(this.#last);
  }

  /** Extends the time by how long a node kept the caller waiting. */
  #excuse({ startedAt }: Attempt): void {
    const waited = Math.max(0, this.#parts.now() - startedAt);
    this.#startBy = Math.min(this.deadline, this.#startBy + waited);
  }

  #schedule(delay: number, failure: CacheError): void {
    this.#tellRetry(failure);
    if (this.#next !== undefined) return;
    if (delay === 0) {
      this.#attempt(this.#parts.now());
      return;
    }
    this.#next = setTimeout(() => {
      this.#next = undefined;
      if (!this.over) this.#attempt(this.#parts.now());
    }, delay);
  }

  #tellRetry(error: CacheError): void {
    tellRetry(this.#options, error);
    this.#span?.retried(error);
    this.#parts.events.emit("retry", { operation: this.#operation.kind, error });
  }

  /** Milliseconds until the next attempt, or undefined for none. */
  #delayAfter(failure: CacheError, one: Attempt, learned = false): number | undefined {
    const { budget, backoff, now, settings } = this.#parts;
    const deadline = this.#lastStart();
    const attempt = this.#attempts;
    const { attemptsMax } = settings;
    if (learned && attempt < attemptsMax) return 0;
    // The node is well, but this client asks too much of it. That uses up no attempt elsewhere.
    const { retryAfterMs = 0 } = failureOf(failure) ?? {};
    if (retryAfterMs > 0) {
      const pauseMs = retryAfterMs * (1 + Math.random());
      return now() + pauseMs < deadline ? pauseMs : undefined;
    }
    this.#note(one.address);
    if (attempt >= attemptsMax || now() >= deadline) return undefined;
    if (!budget.spend(now())) {
      return now() + budgetPauseMs < deadline ? budgetPauseMs : undefined;
    }
    // The wait for the silent node was delay enough.
    if (failureOf(failure)?.kind === "silent") return 0;
    return nextDelay({ attempt, attemptsMax, now: now(), deadline }, backoff);
  }

  /** Makes the next attempt go elsewhere. */
  #note(address: string): void {
    this.#tried = [...this.#tried, { address, epoch: this.#routedAt }];
  }

  /** When the last attempt may start. */
  #lastStart(): number {
    return this.#startBy - Math.min(lastAttemptMsMax, (this.#startBy - this.#startedAt) / 4);
  }

  /** Learns the shard's record from a refusal. Returns whether it names a new destination. */
  #learn(shard: ShardView): boolean {
    const { router, now } = this.#parts;
    router.learnShard(shard, now());
    return router.epochOf(this.#operation.slot) > this.#routedAt;
  }

  #fail(failure: CacheError): void {
    if (this.over) return;
    this.#end();
    this.#parts.outage.failed(this.#startedAt, failure);
    this.#reject(
      finalError(failure, {
        kind: this.#operation.kind,
        attempts: this.#attempts,
        uncertain: this.#uncertain || this.#open > 0,
        refusal: failure.retryable && failureOf(failure) ? this.#refusal : undefined,
      }),
    );
  }

  #end(): void {
    this.over = true;
    const { requestSeq } = this.#operation;
    // The identity is never used again, so the servers may forget it.
    if (requestSeq !== 0) this.#parts.identities.conclude(requestSeq);
    if (this.#next !== undefined) clearTimeout(this.#next);
    // Otherwise a node would keep a place for a caller that has left.
    if (this.#waiting !== undefined)
      for (const one of this.#waiting) this.#parts.streams.cancel(one);
    this.#stayDeaf?.();
    this.#underWay?.ended();
  }
}

/** Whether another attempt has replaced this one. */
function isOverdue(attempt: Attempt): boolean {
  return attempt.overdueAt === Number.POSITIVE_INFINITY;
}

/** Whether a node refused because the request cannot be served at present. */
function tellsOfCluster(failure: CacheError): boolean {
  if (failureOf(failure)?.kind !== "answered" || failure.outcome !== "refused") return false;
  return failure.code !== "WRONG_OWNER" && failure.code !== "STALE_EPOCH";
}
