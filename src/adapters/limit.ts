// `holdfast/limit`: HTTP rate limiting as Express middleware or a Fastify hook. It uses structural
// types, so it depends on neither framework.

import { isIPv6 } from "node:net";
import { CacheError, type Key, type LimitOptions, type LimitResult } from "../sdk/index.js";
import { clampedDuration } from "../sdk/item-fields.js";
import type { OptionNames } from "../sdk/option-names.js";
import { checkOptions } from "../sdk/unknown-options.js";

/** The part of a namespace client that the limiter uses. */
type Limits = { limit(key: Key, options: LimitOptions): Promise<LimitResult> };
/** Missing from an application's own wrapper of a namespace client. */
type Identified = { readonly name?: string; readonly owner?: object };

/** The request fields that Express and Fastify have in common. */
export type LimitedRequest = { readonly ip?: string | undefined };

/** An Express response, or the `raw` response of Fastify. */
type ExpressResponse = {
  setHeader(name: string, value: string): unknown;
  statusCode: number;
  readonly headersSent: boolean;
  end(body: string): unknown;
};
type FastifyReply = {
  readonly raw: unknown;
  header(name: string, value: string): unknown;
  code(status: number): { send(body: unknown): unknown };
};

/** Options of {@link rateLimit}. Here, `timeoutMs` defaults to 1,000. */
export type RateLimitOptions<Request extends LimitedRequest> = Pick<
  LimitOptions,
  "max" | "per" | "timeoutMs"
> & {
  /**
   * Limiters with the same name share counters, also across processes. Default: derived from `max`
   * and `per`. Two limiters that are created together may not have the same default name.
   */
  readonly name?: string | undefined;
  /**
   * Returns the key to limit by, such as a user id, or undefined to exempt the request. Default:
   * the client's IPv4 address or IPv6 /64 network.
   */
  readonly key?: ((request: Request) => Key | undefined | PromiseLike<Key | undefined>) | undefined;
  /** Fails requests while the cache is unavailable. Default: false, which lets them pass. */
  readonly strict?: boolean | undefined;
};

const optionNames: OptionNames<RateLimitOptions<LimitedRequest>> = {
  max: true,
  per: true,
  timeoutMs: true,
  name: true,
  key: true,
  strict: true,
};

/** Milliseconds that a request waits for the cache by default. */
const defaultTimeoutMs = 1000;
/** Errors that are not transient. */
const permanentCodes: readonly unknown[] = [
  ...["INVALID_ARGUMENT", "KEY_TOO_LARGE", "UNKNOWN_NAMESPACE"],
  ...["UNAUTHENTICATED", "PERMISSION_DENIED"],
];

/**
 * Creates rate limiting middleware for `app.use(…)` in Express or
 * `fastify.addHook("onRequest", …)`. It sets the `RateLimit-*` headers, and rejects requests over
 * the limit with status 429 and `Retry-After`.
 * @throws {CacheError} INVALID_ARGUMENT if an option is invalid, or the limiter needs a `name`
 */
export function rateLimit<Request extends LimitedRequest = LimitedRequest>(
  limits: Limits,
  options: RateLimitOptions<Request>,
): (request: Request, answer: object, next: (error?: Error) => void) => void {
  checkOptions("rateLimit", options, optionNames);
  const { max, per, timeoutMs = defaultTimeoutMs, strict = false } = options;
  const keyOf = options.key ?? (({ ip }: Request) => networkOf(ip || "unknown"));
  clampedDuration("per", per, 1);
  const prefix = `${options.name ?? claimDefaultName(limits, `${max}/${per}`)}:`;
  /** Returns undefined if the request is exempt, or passes because the cache is unavailable. */
  const count = async (request: Request): Promise<LimitResult | undefined> => {
    const key = await keyOf(request);
    if (key === undefined) return undefined;
    return limits.limit(withPrefix(prefix, key), { max, per, timeoutMs }).catch((error) => {
      // Invalid arguments and credentials are the application's errors, so they never fail open.
      if (strict || permanentCodes.includes(error.code)) throw error;
      return undefined;
    });
  };
  return (request, response, next) => {
    // Concurrent requests may each create the limiter before any microtask of theirs has run.
    defaultNames.delete(ownerOf(limits));
    const respond = (result: LimitResult | undefined): void => {
      // Something else, such as a timeout, has responded in the meantime.
      if (result && ((isReply(response) ? response.raw : response) as ExpressResponse).headersSent)
        return;
      if (result !== undefined) setHeaders(response, result, max);
      if (result === undefined || result.allowed) next();
      else reject(response);
    };
    // Without an error, `next` would let the request pass.
    count(request).then(respond, (error) =>
      next(error || new Error("rateLimit: the key function failed")),
    );
  };
}

/** By client, the default names that the running code has taken, each with its namespace. */
const defaultNames = new WeakMap<object, Set<string>>();

/**
 * Two limiters with equal settings would count each other's requests, which is rarely meant. One
 * that is created later, as after a hot reload or in each request, is taken for the same limiter.
 */
function claimDefaultName(limits: Limits, name: string): string {
  const [owner, namespace] = [ownerOf(limits), (limits as Identified).name];
  const used = defaultNames.get(owner) ?? new Set();
  if (used.has(`${namespace} ${name}`)) {
    const text =
      `another limiter without a name has the same max and per (${name}); ` +
      "give each its own name, or both the same name to share their counts";
    throw new CacheError("INVALID_ARGUMENT", text);
  }
  defaultNames.set(owner, used.add(`${namespace} ${name}`));
  queueMicrotask(() => defaultNames.delete(owner));
  return name;
}

function ownerOf(limits: Limits): object {
  return (limits as Identified).owner ?? limits;
}

/**
 * Reduces an address to a client key, since a client can vary its port and its address in a /64.
 */
function networkOf(ip: string): string {
  // Some proxies append the client's port in X-Forwarded-For.
  const address = isIPv6(ip) ? ip : ip.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
  if (!isIPv6(address)) return address;
  if (address.includes(".")) return address.slice(address.lastIndexOf(":") + 1);
  const [head = [], tail = []] = address.split("::").map((part) => part.split(":").filter(Boolean));
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill("0"), ...tail];
  const first = groups.slice(0, 4).map((group) => Number.parseInt(group, 16).toString(16));
  return `${first.join(":")}::/64`;
}

function withPrefix(prefix: string, key: Key): Key {
  if (key instanceof Uint8Array) return Buffer.concat([Buffer.from(prefix), key]);
  const text = String(key);
  // All users would share one counter. Numbers and objects such as database ids have usable text.
  if (typeof key !== "string" && text.startsWith("[object ")) {
    throw new TypeError(`rateLimit: key must return a string or Uint8Array, not ${text}`);
  }
  return prefix + text;
}

/** The result that each response's headers describe, since a route may have several limiters. */
const reported = new WeakMap<object, LimitResult>();

/** Describes this limit in the headers, unless an earlier one is closer to being exceeded. */
function setHeaders(response: object, result: LimitResult, max: number): void {
  const { allowed, remaining, resetMs, retryAfterMs } = result;
  const earlier = reported.get(response);
  if (allowed && earlier && (remaining - earlier.remaining || earlier.resetMs - resetMs) > 0)
    return;
  reported.set(response, result);
  addHeader(response, "ratelimit-limit", `${max}`);
  addHeader(response, "ratelimit-remaining", `${remaining}`);
  addHeader(response, "ratelimit-reset", secondsOf(allowed ? resetMs : retryAfterMs));
  if (!allowed) addHeader(response, "retry-after", secondsOf(retryAfterMs));
}

function secondsOf(ms: number): string {
  return `${Math.ceil(ms / 1000)}`;
}

function isReply(response: object): response is FastifyReply {
  return "raw" in response && "code" in response;
}

function addHeader(response: object, name: string, value: string): void {
  if (isReply(response)) response.header(name, value);
  else (response as ExpressResponse).setHeader(name, value);
}

function reject(reply: object): void {
  const body = { error: "Too Many Requests" };
  if (isReply(reply)) {
    reply.code(429).send(body);
    return;
  }
  const response = reply as ExpressResponse;
  response.statusCode = 429;
  response.setHeader("content-type", "application/json; charset=utf-8");
  response.end(JSON.stringify(body));
}
