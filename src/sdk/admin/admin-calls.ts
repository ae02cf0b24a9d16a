// Sends the requests of the admin API. Any node serves queries. Changes carry a request id, so they
// are applied exactly once even when retried or sent to several nodes.

import { randomBytes } from "node:crypto";
import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import { CacheError } from "../../model/cache-error.js";
import { lossChecksSince } from "../../model/item-loss.js";
import { failureOf } from "../call/call-failure.js";
import { queryPeers } from "../call/hedged.js";
import { type BackoffOptions, nextDelay } from "../call/retry-policy.js";
import { type CallPool, callUnary, checkRoundTrip, type UnaryMethod } from "../call/unary-call.js";
import { timeoutOf } from "../call-options.js";
import type { Router } from "../map/router.js";
import type { AdminOptions, LossOptions } from "./admin-options.js";
import { type ChangeView, changeViewOf, clusterStatusOf, freshnessOf } from "./admin-view.js";

/** A responding node, the Raft leader that it knows, and its last applied log index. */
type SubmitTarget = {
  readonly address: string;
  readonly node: string;
  /** Empty if the node knows no leader. */
  readonly leader: string;
  readonly basisIndex: number;
};

type WithAsOf = { readonly asOf?: cache.v1.AsOf.$Properties | null | undefined };

export type AdminDeps = {
  readonly pool: CallPool;
  readonly router: Router;
  readonly backoff: BackoffOptions;
  readonly settings: { readonly timeoutMs: number; readonly attemptsMax: number };
  readonly now: () => number;
  readonly sleep: (ms: number, signal?: AbortSignal) => Promise<void>;
  /** Called once a flush has taken effect. */
  readonly onFlushed?: (namespace: string) => void;
};

/** The longest delay that a Node.js timer supports. */
const timeoutMsMax = 2 ** 31 - 1;
/** Milliseconds without a response after which a query is also sent to another node. */
const hedgeMs = 300;
/** The timeout for a change at one node. */
const changeTryMs = 2000;
/** The minimum time left to start an attempt. A shorter one could leave the outcome unknown. */
const tryMsMin = 250;

export class AdminCalls {
  readonly #deps: AdminDeps;
  /** The address of the last known leader of the control plane. */
  #leader: string | undefined;

  constructor(deps: AdminDeps) {
    this.#deps = deps;
  }

  /** Queries the nodes in turn and returns the first successful response. */
  async query<Request extends object, Reply extends object>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
    options: AdminOptions,
    hedgeAfterMs = hedgeMs,
  ): Promise<Reply> {
    checkRoundTrip(method, request);
    const { pool, router, now, settings } = this.#deps;
    const reply = await queryPeers(
      (address, timeoutMs, signal) =>
        callUnary(method, request, { pool, address, timeoutMs, signal }),
      {
        addresses: router.addresses,
        hedgeMs: hedgeAfterMs,
        timeoutMs: checkedTimeout(options, settings),
        now,
        signal: options.signal,
      },
    );
    const { asOf } = reply as WithAsOf;
    if (asOf) options.onAnswer?.(freshnessOf(asOf));
    return reply;
  }

  /** Sends a request to one node at a time, and retries transient errors. */
  callWithRetry<Request, Reply>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
    options: AdminOptions,
  ): Promise<Reply> {
    return this.withRetries({ options, tryMs: changeTryMs }, (address, timeoutMs) => {
      const target = { pool: this.#deps.pool, address, timeoutMs, signal: options.signal };
      return callUnary(method, request, target);
    });
  }

  /** Checks the types of a change's fields, and submits it. */
  async change<Request extends object>(
    method: UnaryMethod<Request & { requestId: string; basisIndex: number }, cache.v1.AdminChange>,
    request: Request,
    options: AdminOptions,
  ): Promise<ChangeView> {
    checkRoundTrip(method, { ...request, requestId: "", basisIndex: 0 });
    return this.submit(method, request, options);
  }

  /** Like {@link change}. It always states `accept_loss`, which older clients omit. */
  lossyChange<Request extends object>(
    method: UnaryMethod<Request & { requestId: string; basisIndex: number }, cache.v1.AdminChange>,
    request: Request,
    options: LossOptions,
  ): Promise<ChangeView> {
    return this.change(method, { ...request, acceptLoss: options.acceptLoss ?? false }, options);
  }

  /** Repeats a change with the same request id until its outcome is known. */
  async submit<Request extends object>(
    method: UnaryMethod<Request & { requestId: string; basisIndex: number }, cache.v1.AdminChange>,
    request: Request,
    options: AdminOptions,
  ): Promise<ChangeView> {
    const { pool } = this.#deps;
    const requestId = options.requestId ?? randomBytes(16).toString("hex");
    checkRoundTrip(method, { requestId } as never);
    const { address: first, basisIndex } = await this.#findTarget(options);
    const identified = { ...request, requestId, basisIndex };
    const unresponsive = () => this.#unresponsiveAddresses(options);
    const retry = { options, tryMs: changeTryMs, first, unresponsive };
    return this.withRetries(retry, async (address, timeoutMs) => {
      const target = { pool, address, timeoutMs, signal: options.signal };
      return changeViewOf(await callUnary(method, identified, target));
    });
  }

  /**
   * Finds the current log index and the node to send a change to first, preferably the leader. The
   * node must have just responded: one that hangs would leave the outcome unknown, even if all
   * others reject the change.
   */
  async #findTarget(options: AdminOptions): Promise<SubmitTarget> {
    const { router, settings } = this.#deps;
    const { addresses } = router;
    const lastLeader = this.#leader;
    const order = lastLeader === undefined ? addresses : [...new Set([lastLeader, ...addresses])];
    const responder = await this.#queryTarget(order, checkedTimeout(options, settings), options);
    this.#leader = responder.leader === "" ? undefined : router.addressOf(responder.leader);
    if (this.#leader === undefined || responder.node === responder.leader) return responder;
    try {
      return await this.#queryTarget([this.#leader], hedgeMs, options);
    } catch (error) {
      if (options.signal?.aborted) throw error;
      this.#leader = undefined;
      return responder;
    }
  }

  /** The addresses of unresponsive nodes; empty if the status is unavailable. */
  async #unresponsiveAddresses(options: AdminOptions): Promise<readonly string[]> {
    try {
      const { nodes } = clusterStatusOf(await this.query(admin.getStatus, {}, options));
      return nodes.filter(({ pid }) => pid === null).map(({ address }) => address);
    } catch {
      return [];
    }
  }

  #queryTarget(
    addresses: readonly string[],
    timeoutMs: number,
    { signal }: AdminOptions,
  ): Promise<SubmitTarget> {
    const { pool, now } = this.#deps;
    return queryPeers(
      async (address, timeoutMs, signal) => {
        const target = { pool, address, timeoutMs, signal };
        const { node, leader, appliedIndex } = await callUnary(admin.raftStatus, {}, target);
        return { address, node, leader: leader ?? "", basisIndex: appliedIndex };
      },
      { addresses, hedgeMs, timeoutMs, now, signal },
    );
  }

  /** Tries the nodes in turn until success, a permanent error, or the deadline. */
  async withRetries<Result>(
    retry: {
      readonly options: AdminOptions;
      readonly tryMs: number;
      /** The node to begin with. Default: any. */
      readonly first?: string;
      /** Finds unresponsive nodes once a retry is needed. They are tried last. */
      readonly unresponsive?: () => Promise<readonly string[]>;
    },
    attemptAt: (address: string, timeoutMs: number) => Promise<Result>,
  ): Promise<Result> {
    const { router, now, sleep, settings, backoff } = this.#deps;
    const { options, tryMs } = retry;
    const deadline = now() + checkedTimeout(options, settings);
    let unresponsive = new Set<string>();
    const tried = new Set<string>();
    let maybeApplied = false;
    let rejection: CacheError | undefined;
    for (let attempt = 1; ; attempt++) {
      const isFirst = attempt === 1 && retry.first !== undefined;
      const address = isFirst
        ? retry.first
        : router.pickAny(new Set([...unresponsive, ...tried]), now());
      try {
        return await attemptAt(address, Math.min(tryMs, deadline - now()));
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        if (error.outcome === "indeterminate") maybeApplied = true;
        const hasResponded = failureOf(error)?.kind === "answered";
        if (hasResponded && error.outcome === "refused") rejection = error;
        if (!hasResponded) unresponsive.clear();
        const lastStart = deadline - tryMsMin;
        const { attemptsMax } = settings;
        const input = { attempt, attemptsMax, now: now(), deadline: lastStart };
        const shouldRetry = isRetryable(error) && !options.signal?.aborted;
        const delay = shouldRetry ? nextDelay(input, backoff) : undefined;
        if (delay === undefined)
          throw finalError(shouldRetry ? (rejection ?? error) : error, maybeApplied);
        if (attempt === 1 && hasResponded && retry.unresponsive)
          unresponsive = new Set(await retry.unresponsive());
        const others = router.addresses.filter((one) => !unresponsive.has(one));
        if (tried.size >= others.length - 1) tried.clear();
        if (failureOf(error) !== undefined && others.length > 1) tried.add(address);
        await sleep(delay, options.signal);
      }
    }
  }
}

/** @throws {CacheError} INVALID_ARGUMENT if the caller's timeout is not positive */
export function checkedTimeout(options: AdminOptions, settings: AdminDeps["settings"]): number {
  return Math.min(timeoutOf(options) ?? settings.timeoutMs, timeoutMsMax);
}

/** Whether every node refuses a loss that was not accepted. Older ones ignore `accept_loss`. */
export function refusesLosses({ version }: { readonly version: number }): boolean {
  return version >= lossChecksSince;
}

/** The node's description of a loss that it refused, without the advice for the SDK's callers. */
export function unacceptedLossOf(error: unknown): string | undefined {
  if (!(error instanceof CacheError) || error.code !== "LOSS_NOT_ACCEPTED") return undefined;
  return (error.cause instanceof CacheError ? error.cause : error).message;
}

/** Whether to retry. A CONFLICT returned by a node is for an operator to resolve. */
function isRetryable(error: CacheError): boolean {
  if (!error.retryable) return false;
  return error.code !== "CONFLICT" || failureOf(error) === undefined;
}

/** INDETERMINATE once any attempt may have taken effect; otherwise the last error. */
function finalError(error: CacheError, maybeApplied: boolean): CacheError {
  if (error.code === "LOSS_NOT_ACCEPTED" && !maybeApplied) {
    const text = `${error.message}. To accept the loss, pass acceptLoss: true`;
    return new CacheError(error.code, text, { cause: error, details: error.details });
  }
  if (!maybeApplied || error.outcome === "indeterminate") return error;
  const text = `the change may or may not have been applied: ${error.message}`;
  return new CacheError("INDETERMINATE", text, { cause: error, details: error.details });
}
