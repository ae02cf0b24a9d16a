// The transport of `holdfast/fetch`: sends gRPC API messages as HTTP requests, with timeouts,
// retries and failover to the next endpoint.

import * as pb from "../../gen/fields.js";
import type { ErrorCode } from "../../model/cache-error.js";
import { duplicateWriteText } from "../../model/released-texts.js";
import type { CallOptions } from "../call-options.js";
import { type HttpTarget, httpTargetOf } from "../http-target.js";
import type { OptionNames } from "../option-names.js";
import { userAgent } from "../user-agent.js";
import { CacheError, invalid } from "./fetch-error.js";
import { checkOptions } from "./fetch-fields.js";
import { type FetchOutage, outageOf, probeTimeoutMs, Witnesses } from "./fetch-outage.js";
import { OwnWrites } from "./own-writes.js";
import { encodeMessage, type ProtoField, ProtoMessage } from "./proto-bytes.js";

/** Options of `connect`. */
export type FetchOptions = {
  /** The HTTP URLs of nodes or of a load balancer, such as "https://cache-1.example:7501". */
  readonly endpoints: readonly string[];
  /** The user's authentication token. Default: none. */
  readonly token?: string | undefined;
  /** Timeout of one operation in milliseconds, including retries. Default: 5,000. */
  readonly timeoutMs?: number | undefined;
  /**
   * The `waitUntil` function that edge platforms pass to each request. With it, `getOrLoad` returns
   * a stale value at once and revalidates in the background. Without it, `getOrLoad` waits for the
   * load, or for `softTimeout` if that is set.
   */
  readonly waitUntil?: ((work: Promise<unknown>) => void) | undefined;
  /** The default of the `getOrLoad` option `outageTtl`. Default: 0. */
  readonly outageTtl?: number | string | undefined;
  /** The `fetch` implementation. Default: the global one. */
  readonly fetch?: typeof fetch | undefined;
};

const optionNames: OptionNames<FetchOptions> = {
  endpoints: true,
  token: true,
  timeoutMs: true,
  waitUntil: true,
  outageTtl: true,
  fetch: true,
};

const defaultTimeoutMs = 5000;
const attemptsMax = 4;
const pauseMs = 50;
/** How long a call waits before it fails in an outage, so that a retry loop does not spin. */
const outagePauseMs = 100;
/** Milliseconds without a response after which the next endpoint is tried as well. */
const hedgeMsMax = 1000;
/** Milliseconds for which new clients avoid an endpoint that did not respond. */
const avoidMs = 30_000;
/**
 * Keyed by URL. The map outlives clients, because edge functions often create one for each request.
 */
const avoidedUntil = new Map<string, number>();
/** Shared by the same clients as an outage, so that a request sees the writes of earlier ones. */
const writesByCluster = new WeakMap<FetchOutage, OwnWrites>();

type RequestOptions = CallOptions & {
  /** How long the node may hold the request before it responds. */
  readonly waitMs?: number;
  /** Whether the caller falls back to its origin, and so needs no pause in an outage. */
  readonly hasFallback?: boolean;
  /** Receives the responses to hedged attempts that lost the race. */
  readonly onUnused?: (reply: ProtoMessage) => void;
};

/** Resolves with the first result of `promises`, or with undefined after `ms`. */
export function raceWithTimeout<Result>(
  ms: number,
  promises: Iterable<Promise<Result>> = [],
): Promise<Result | undefined> {
  let timer: ReturnType<typeof setTimeout>;
  const timeout = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), Math.max(0, ms));
  });
  return Promise.race([...promises, timeout]).finally(() => clearTimeout(timer));
}

type ErrorBody = {
  readonly error?: {
    readonly code: ErrorCode;
    readonly message: string;
    readonly outcome: "refused" | "indeterminate";
    readonly retryable: boolean;
    readonly retryAfterMs?: number;
    readonly unavailable?: boolean;
  };
};

/** The `cause` of a node's error. */
type Hints = Pick<NonNullable<ErrorBody["error"]>, "retryAfterMs" | "unavailable"> | undefined;

export class FetchCalls {
  readonly outage: FetchOutage;
  readonly options: FetchOptions;
  readonly writes: OwnWrites;
  /** The running loaders of this client. */
  readonly loads = new Set<{ readonly until: number }>();
  readonly #targets: readonly HttpTarget[];
  /** The index of the endpoint to try first. */
  #preferred: number;

  constructor(options: FetchOptions) {
    checkOptions("connect", options, optionNames);
    this.options = options;
    const { endpoints, token } = options;
    const given: readonly string[] = Array.isArray(endpoints) ? endpoints : [];
    this.#targets = given.flatMap((one) => httpTargetOf(String(one)) ?? []);
    if (given.length === 0 || this.#targets.length < given.length) {
      // The value may hold a password.
      throw invalid('endpoints must be HTTP URLs, such as ["https://cache-1:7501"]');
    }
    // A function would be sent as its source text. Await it, and create a client for each request.
    if (typeof (token ?? "") !== "string") throw invalid("token must be a string");
    if (token !== undefined && this.#targets.some(({ authorization }) => authorization)) {
      throw invalid("set either token or a password in the endpoint URLs, not both");
    }
    this.outage = outageOf(options.fetch ?? fetch, given);
    this.writes = writesByCluster.get(this.outage) ?? new OwnWrites();
    writesByCluster.set(this.outage, this.writes);
    const isUsable = ({ url }: HttpTarget) => (avoidedUntil.get(url) ?? 0) <= Date.now();
    this.#preferred = Math.max(0, this.#targets.findIndex(isUsable));
  }

  get timeoutMs(): number {
    return this.options.timeoutMs ?? defaultTimeoutMs;
  }

  /** Sends a request. In a known outage it fails fast, unless its timeout is above the default. */
  async call(
    method: string,
    fields: readonly ProtoField[],
    options: RequestOptions = {},
  ): Promise<ProtoMessage> {
    const { timeoutMs = this.timeoutMs, signal, hasFallback } = options;
    if (!(timeoutMs >= 0)) throw invalid(`timeoutMs must be milliseconds, not ${timeoutMs}`);
    if (signal?.aborted) {
      const text = "aborted by the caller before it was sent";
      throw new CacheError("DEADLINE_EXCEEDED", text, { cause: signal.reason });
    }
    const { outage } = this;
    const reporter = failsFast(timeoutMs) ? outage.reporter : undefined;
    const probeAndPause = async (): Promise<void> => {
      this.#probe(fields);
      if (!hasFallback) await raceWithTimeout(Math.min(timeoutMs, outagePauseMs));
    };
    try {
      if (failsFast(timeoutMs) && outage.isSilent) await probeAndPause();
      if (failsFast(timeoutMs) && (hasFallback ? outage.isSilent : outage.isDown)) {
        const text = "no node responds; requests fail fast until one does";
        throw new CacheError("NO_PRIMARY", text, { retryable: true });
      }
      return await this.#send(method, fields, options, reporter);
    } catch (error) {
      if (reporter !== undefined && ((error as Error).cause as Hints)?.unavailable)
        await probeAndPause();
      throw error;
    } finally {
      // All requests have their key in this field. A tag invalidation has none.
      if (!/Get$|Fill$/.test(method)) outage.clearValues(new Map(fields).get(pb.GetRequest_key));
    }
  }

  /** Reads the item of a failed request. With `accept_stale`, only its primary can respond. */
  #probe(fields: readonly ProtoField[]): void {
    const item = fields.filter(([number]) => number <= pb.GetRequest_key);
    const probing = this.outage.probe(() =>
      this.#send(
        "CacheService/Get",
        [[pb.GetRequest_key, "?"], ...item, [pb.GetRequest_acceptStale, true]],
        { timeoutMs: probeTimeoutMs },
      ),
    );
    if (probing !== undefined) this.options.waitUntil?.(probing);
  }

  /**
   * Retries after a connection failure or a retryable error. A slow attempt is hedged rather than
   * cancelled, since it may be a large transfer.
   * @param reporter the endpoint to try first, whose report of an outage needs no confirmation
   */
  async #send(
    method: string,
    fields: readonly ProtoField[],
    { timeoutMs = this.timeoutMs, signal, onRetry, waitMs = 0, onUnused }: RequestOptions,
    reporter?: number,
  ): Promise<ProtoMessage> {
    const body = encodeMessage(fields);
    const targets = this.#targets;
    const startedAt = Date.now();
    const deadline = startedAt + timeoutMs + waitMs;
    const hedgeMs = waitMs + Math.min(hedgeMsMax, timeoutMs / targets.length);
    const running = new Map<number, Promise<readonly [number, ProtoMessage | CacheError]>>();
    const witnesses = new Witnesses(targets.length, reporter);
    let isInDoubt = false;
    let originError: CacheError | undefined;
    try {
      for (let attempt = 1; ; attempt++) {
        let index = witnesses.next(this.#preferred);
        while (running.has(index)) index = (index + 1) % targets.length;
        witnesses.recordAttempt(index);
        const sent = this.#attempt(index, method, body, deadline - Date.now(), signal ?? undefined);
        running.set(
          index,
          sent.then((result) => [index, result]),
        );
        let mayRetry = attempt < Math.max(attemptsMax, targets.length);
        for (;;) {
          const first = Promise.race(running.values());
          const mayHedge = mayRetry && running.size < targets.length;
          const settled = await (mayHedge ? raceWithTimeout(hedgeMs, [first]) : first);
          if (settled === undefined) {
            avoidedUntil.set(targets[index]?.url ?? "", Date.now() + avoidMs);
            this.#avoid(index);
            break;
          }
          const [from, result] = settled;
          running.delete(from);
          if (result instanceof ProtoMessage) return result;
          // Only the attempt that owns a write to the origin has its result, so it is awaited.
          if (result.message === duplicateWriteText) mayRetry = false;
          else isInDoubt ||= result.outcome !== "refused";
          if (result.code === "ORIGIN_FAILED") originError = result;
          const hints = result.cause as Hints;
          const backoffMs = hints?.retryAfterMs ?? pauseMs * attempt;
          const isOutage = hints?.unavailable && failsFast(timeoutMs) && witnesses.confirm(from);
          mayRetry &&= result.retryable && !signal?.aborted && Date.now() + backoffMs < deadline;
          if (mayRetry && !isOutage) {
            onRetry?.(result as never);
            await raceWithTimeout(backoffMs);
            break;
          }
          if ((result.retryable || result === originError) && running.size > 0 && !isOutage)
            continue;
          this.outage.recordReport(witnesses.undisputed);
          if (result.outcome !== "refused" && !signal?.aborted)
            this.outage.recordFailure(startedAt);
          const error = originError ?? result;
          // The last rejection does not rule out that another attempt took effect.
          throw isInDoubt || running.size > 0
            ? Object.assign(error, { outcome: "indeterminate" })
            : error;
        }
      }
    } finally {
      for (const loser of running.values()) {
        void loser.then(([, result]) => result instanceof ProtoMessage && onUnused?.(result));
      }
    }
  }

  /** Advances past a failed endpoint only once, even if many concurrent calls fail on it. */
  #avoid(index: number): void {
    if (this.#preferred === index) this.#preferred = (index + 1) % this.#targets.length;
  }

  async #attempt(
    index: number,
    method: string,
    body: Uint8Array<ArrayBuffer>,
    remainingMs: number,
    callerSignal: AbortSignal | undefined,
  ): Promise<ProtoMessage | CacheError> {
    const { token, fetch: send = fetch } = this.options;
    const target = this.#targets[index];
    const url = (target?.url ?? "").replace(/\/+$/, "");
    const controller = new AbortController();
    const timer = setTimeout(() => controller.abort(), Math.max(1, remainingMs));
    const abort = (): void => controller.abort();
    callerSignal?.addEventListener("abort", abort);
    if (callerSignal?.aborted) abort();
    try {
      const response = await send(`${url}/cache.v1.${method}`, {
        method: "POST",
        headers: {
          authorization: target?.authorization ?? `Bearer ${token ?? "none"}`,
          "content-type": "application/proto",
          "user-agent": userAgent,
          "x-timeout-ms": `${Math.max(1, Math.ceil(remainingMs))}`,
        },
        body,
        signal: controller.signal,
      });
      if (response.ok && response.headers.get("content-type") === "application/proto") {
        this.outage.recordResponse();
        return new ProtoMessage(new Uint8Array(await response.arrayBuffer()));
      }
      // A partitioned node, or the proxy of a dead one, would return the same error again.
      if (response.status >= 500) this.#avoid(index);
      const text = await response.text();
      const error = nodeErrorOf(text);
      if (error !== undefined) this.outage.recordResponse();
      return error ?? proxyErrorOf(text, response.status);
    } catch (cause) {
      this.#avoid(index);
      const isAborted = controller.signal.aborted;
      const text = isAborted
        ? "the request timed out or was aborted"
        : `${new URL(url).origin} cannot be reached: ${String(cause)}`;
      const details = { outcome: "indeterminate", retryable: !isAborted, cause } as const;
      return new CacheError(isAborted ? "INDETERMINATE" : "NO_PRIMARY", text, details);
    } finally {
      clearTimeout(timer);
      callerSignal?.removeEventListener("abort", abort);
    }
  }
}

function failsFast(timeoutMs: number): boolean {
  return timeoutMs <= defaultTimeoutMs;
}

function nodeErrorOf(body: string): CacheError | undefined {
  let failure: ErrorBody = {};
  try {
    failure = JSON.parse(body) as ErrorBody;
  } catch {
    // The response came from a proxy.
  }
  const { error } = failure;
  if (error?.code === undefined) return undefined;
  const { code, message, outcome, retryable, retryAfterMs, unavailable } = error;
  const cause = retryAfterMs === undefined ? unavailable && { unavailable } : { retryAfterMs };
  return new CacheError(code, message, { outcome, retryable, cause });
}

function proxyErrorOf(body: string, status: number): CacheError {
  const text = `unexpected response (HTTP ${status}): ${body.slice(0, 200)}`;
  const isBusy = status >= 500 || status === 429;
  const code =
    status === 401 ? "UNAUTHENTICATED" : status === 403 ? "PERMISSION_DENIED" : "NO_PRIMARY";
  return new CacheError(code, text, {
    outcome: isBusy ? "indeterminate" : "refused",
    retryable: isBusy,
  });
}
