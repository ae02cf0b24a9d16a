// The transport of `holdfast/fetch`: sends gRPC API messages as HTTP requests, with timeouts,
// retries and failover to the next endpoint.

import type { ErrorCode } from "../../model/cache-error.js";
import type { CallOptions } from "../call-options.js";
import { type HttpTarget, httpTargetOf } from "../http-target.js";
import { CacheError, invalid } from "./fetch-error.js";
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
   * load.
   */
  readonly waitUntil?: ((work: Promise<unknown>) => void) | undefined;
  /** The `fetch` implementation. Default: the global one. */
  readonly fetch?: typeof fetch | undefined;
};

const usualTimeoutMs = 5000;
const attemptsMax = 4;
const pauseMs = 50;

type ErrorBody = {
  readonly error?: {
    readonly code: ErrorCode;
    readonly message: string;
    readonly outcome: "refused" | "indeterminate";
    readonly retryable: boolean;
    readonly retryAfterMs?: number;
  };
};

export class FetchCalls {
  readonly options: FetchOptions;
  /** Namespaces that this client wrote to. Their reads go to primaries, since replicas may lag. */
  readonly written = new Set<string>();
  readonly #targets: readonly HttpTarget[];
  #next = 0;

  constructor(options: FetchOptions) {
    this.options = options;
    const { endpoints, token } = options;
    const given: readonly string[] = Array.isArray(endpoints) ? endpoints : [];
    this.#targets = given.flatMap((one) => httpTargetOf(String(one)) ?? []);
    if (given.length === 0 || this.#targets.length < given.length) {
      // The value may hold a password.
      throw invalid('endpoints must be HTTP URLs, such as ["https://cache-1:7501"]');
    }
    if (token !== undefined && this.#targets.some(({ authorization }) => authorization)) {
      throw invalid("set either token or a password in the endpoint URLs, not both");
    }
  }

  /**
   * Sends a request, and retries it after a connection failure or a retryable error.
   * @param waitMs how long the node may hold the request before it responds
   */
  async call(
    method: string,
    fields: readonly ProtoField[],
    { timeoutMs = this.options.timeoutMs ?? usualTimeoutMs, signal, onRetry }: CallOptions = {},
    waitMs = 0,
  ): Promise<ProtoMessage> {
    const body = encodeMessage(fields);
    const until = Date.now() + timeoutMs + waitMs;
    for (let attempt = 1; ; attempt++) {
      const leftMs = until - Date.now();
      const error = await this.#attempt(method, body, leftMs, signal ?? undefined);
      if (error instanceof ProtoMessage) return error;
      const againMs = (error.cause as { retryAfterMs?: number })?.retryAfterMs ?? pauseMs * attempt;
      const mayRepeat = error.retryable && attempt < attemptsMax && !signal?.aborted;
      if (!mayRepeat || Date.now() + againMs >= until) throw error;
      onRetry?.(error as never);
      await new Promise((resolve) => setTimeout(resolve, againMs));
    }
  }

  async #attempt(
    method: string,
    body: Uint8Array<ArrayBuffer>,
    leftMs: number,
    caller: AbortSignal | undefined,
  ): Promise<ProtoMessage | CacheError> {
    const { token, fetch: send = fetch } = this.options;
    const target = this.#targets[this.#next % this.#targets.length];
    const url = (target?.url ?? "").replace(/\/+$/, "");
    const enough = new AbortController();
    const timer = setTimeout(() => enough.abort(), Math.max(1, leftMs));
    const abort = (): void => enough.abort();
    caller?.addEventListener("abort", abort);
    if (caller?.aborted) abort();
    try {
      const response = await send(`${url}/cache.v1.${method}`, {
        method: "POST",
        headers: {
          authorization: target?.authorization ?? `Bearer ${token ?? "none"}`,
          "content-type": "application/proto",
          "x-timeout-ms": `${Math.max(1, Math.ceil(leftMs))}`,
        },
        body,
        signal: enough.signal,
      });
      if (response.ok && response.headers.get("content-type") === "application/proto") {
        return new ProtoMessage(new Uint8Array(await response.arrayBuffer()));
      }
      // A partitioned node, or the proxy of a dead one, would return the same error again.
      if (response.status >= 500) this.#next++;
      return refusalOf(await response.text(), response.status);
    } catch (cause) {
      this.#next++;
      const isOver = enough.signal.aborted;
      const text = isOver
        ? "the request timed out or was aborted"
        : `${new URL(url).origin} cannot be reached: ${String(cause)}`;
      const facts = { outcome: "indeterminate", retryable: !isOver, cause } as const;
      return new CacheError(isOver ? "INDETERMINATE" : "NO_PRIMARY", text, facts);
    } finally {
      clearTimeout(timer);
      caller?.removeEventListener("abort", abort);
    }
  }
}

function refusalOf(body: string, status: number): CacheError {
  let failure: ErrorBody = {};
  try {
    failure = JSON.parse(body) as ErrorBody;
  } catch {
    // The response came from a proxy.
  }
  const { error } = failure;
  if (typeof error === "object") {
    const { code, message, outcome, retryable, retryAfterMs } = error;
    const cause = retryAfterMs === undefined ? undefined : { retryAfterMs };
    return new CacheError(code, message, { outcome, retryable, cause });
  }
  const text = `the response is not from Holdfast (HTTP ${status}): ${body.slice(0, 200)}`;
  const isBusy = status >= 500 || status === 429;
  const code =
    status === 401 ? "UNAUTHENTICATED" : status === 403 ? "PERMISSION_DENIED" : "NO_PRIMARY";
  return new CacheError(code, text, {
    outcome: isBusy ? "indeterminate" : "refused",
    retryable: isBusy,
  });
}
