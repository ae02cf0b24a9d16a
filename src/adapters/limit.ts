// `holdfast/limit`: HTTP rate limiting as Express middleware or a Fastify hook. It uses structural
// types, so it depends on neither framework.

import { isIPv6 } from "node:net";
import type { Key, LimitOptions, LimitResult } from "../sdk/index.js";

/** The part of a namespace client that it uses. */
type Limits = { limit(key: Key, options: LimitOptions): Promise<LimitResult> };

/** The request fields that Express and Fastify have in common. */
export type LimitedRequest = { readonly ip?: string | undefined };

/** An answer of Express, or of Fastify behind `raw`. */
type Answer = {
  setHeader(name: string, value: string): unknown;
  statusCode: number;
  readonly headersSent: boolean;
  end(body: string): unknown;
};
type Reply = {
  readonly raw: unknown;
  header(name: string, value: string): unknown;
  code(status: number): { send(body: unknown): unknown };
};

/** Options of {@link rateLimit}. Here, `timeoutMs` defaults to 1,000. */
export type RateLimitOptions<Request extends LimitedRequest> = Pick<
  LimitOptions,
  "max" | "per" | "timeoutMs"
> & {
  /** Limiters with the same name share counters. Default: derived from `max` and `per`. */
  readonly name?: string | undefined;
  /**
   * Returns the key to limit by, such as a user id, or undefined to exempt the request. Default:
   * the client's IPv4 address or IPv6 /64 network.
   */
  readonly key?: ((request: Request) => Key | undefined) | undefined;
  /** Fails requests while the cache is unavailable. Default: false, which lets them pass. */
  readonly strict?: boolean | undefined;
};

/** Milliseconds that a request waits for the cache by default. */
const usualTimeoutMs = 1000;
/** Errors that do not end by themselves. */
const mistakes: readonly unknown[] = [
  ...["INVALID_ARGUMENT", "KEY_TOO_LARGE", "UNKNOWN_NAMESPACE"],
  ...["UNAUTHENTICATED", "PERMISSION_DENIED"],
];

/**
 * Creates rate limiting middleware for `app.use(…)` in Express or
 * `fastify.addHook("onRequest", …)`. It sets the `RateLimit-*` headers, and rejects requests over
 * the limit with status 429 and `Retry-After`.
 */
export function rateLimit<Request extends LimitedRequest = LimitedRequest>(
  limits: Limits,
  options: RateLimitOptions<Request>,
): (request: Request, answer: object, next: (error?: Error) => void) => void {
  const { max, per, timeoutMs = usualTimeoutMs, strict = false } = options;
  const keyOf = options.key ?? (({ ip }: Request) => networkOf(ip || "unknown"));
  const prefix = `${options.name ?? `${max}/${per}`}:`;
  return (request, answer, next) => {
    let key: Key | undefined;
    try {
      key = keyOf(request);
    } catch (error) {
      next(error as Error);
      return;
    }
    if (key === undefined) {
      next();
      return;
    }
    const named = typeof key === "string" ? prefix + key : withPrefix(prefix, key);
    limits.limit(named, { max, per, timeoutMs }).then(
      (result) => {
        // Something else, such as a timeout, has answered meanwhile.
        if (((isReply(answer) ? answer.raw : answer) as Answer).headersSent) return;
        const headers = headersOf(result, max);
        if (result.allowed) {
          for (const [name, value] of headers) addHeader(answer, name, value);
          next();
        } else refuse(answer, [...headers, ["retry-after", secondsOf(result.retryAfterMs)]]);
      },
      (error: Error & { readonly code?: string }) => {
        // Invalid arguments and credentials are the application's errors, so they never fail open.
        next(strict || mistakes.includes(error.code) ? error : undefined);
      },
    );
  };
}

/** One visitor may have all addresses of a network of IPv6, so its first 64 bits stand for them. */
function networkOf(address: string): string {
  if (!isIPv6(address)) return address;
  if (address.includes(".")) return address.slice(address.lastIndexOf(":") + 1);
  const [head = [], tail = []] = address.split("::").map((part) => part.split(":").filter(Boolean));
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill("0"), ...tail];
  const first = groups.slice(0, 4).map((group) => Number.parseInt(group, 16).toString(16));
  return `${first.join(":")}::/64`;
}

function withPrefix(prefix: string, key: Key): Key {
  return key instanceof Uint8Array ? Buffer.concat([Buffer.from(prefix), key]) : prefix + key;
}

type Header = readonly [name: string, value: string];

function headersOf({ remaining, resetMs }: LimitResult, max: number): Header[] {
  return [
    ["ratelimit-limit", `${max}`],
    ["ratelimit-remaining", `${remaining}`],
    ["ratelimit-reset", secondsOf(resetMs)],
  ];
}

function secondsOf(ms: number): string {
  return `${Math.ceil(ms / 1000)}`;
}

function isReply(answer: object): answer is Reply {
  return "raw" in answer && "code" in answer;
}

function addHeader(answer: object, name: string, value: string): void {
  if (isReply(answer)) answer.header(name, value);
  else (answer as Answer).setHeader(name, value);
}

function refuse(answer: object, headers: readonly Header[]): void {
  for (const [name, value] of headers) addHeader(answer, name, value);
  const body = { error: "Too Many Requests" };
  if (isReply(answer)) {
    answer.code(429).send(body);
    return;
  }
  const response = answer as Answer;
  response.statusCode = 429;
  response.setHeader("content-type", "application/json; charset=utf-8");
  response.end(JSON.stringify(body));
}
