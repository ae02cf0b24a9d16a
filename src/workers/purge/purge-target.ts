// The purge APIs of Varnish, Fastly and Cloudflare, with their documented limits.

import { redactSecrets, redactUrl } from "../../base/redaction.js";
import { type HttpTarget, retryAfterMsOf } from "../../sdk/http-target.js";

export type RequestRate = { readonly perSecond: number; readonly burst: number };

/** A CDN or reverse proxy. */
export type PurgeTarget = {
  /** Identifies the target in the log and the state file. */
  readonly name: string;
  /** The maximum number of tags in one request. */
  readonly tagsMax: number;
  /** Undefined means unlimited. */
  readonly rate: RequestRate | undefined;
  /** An additional limit on full purges. */
  readonly fullPurgeRate?: RequestRate;
  /** An additional limit on purged keys. */
  readonly keyRate?: RequestRate;
  /** The minimum delay before a full purge is repeated. */
  readonly fullRepeatMsMin?: number;
  /**
   * Purges the pages that have one of the keys; undefined means all pages.
   * @throws {PurgeError} when the purge is not confirmed
   */
  purge(keys: readonly string[] | undefined, signal: AbortSignal): Promise<void>;
};

export class PurgeError extends Error {
  override readonly name = "PurgeError";
  /** The delay that the target requested; 0 means none. */
  readonly retryAfterMs: number;

  constructor(message: string, retryAfterMs = 0) {
    super(message);
    this.retryAfterMs = retryAfterMs;
  }
}

type Request = {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
};

type Reply = { readonly headers: Headers; readonly text: string };

/** @throws {PurgeError} when there is no complete response, or an error status */
async function send(target: HttpTarget, request: Request, signal: AbortSignal): Promise<Reply> {
  const { url, authorization } = target;
  const { method, headers = {}, body } = request;
  const json = body === undefined ? {} : { "content-type": "application/json" };
  const query = new URL(url).search.slice(1);
  const secrets = [authorization, headers["authorization"], headers["fastly-key"], query];
  const redact = (text: string): string =>
    redactSecrets(
      text,
      secrets.flatMap((one) => one ?? []),
    );
  let response: Response;
  let text: string;
  try {
    response = await fetch(url, {
      method,
      headers: { ...json, ...(authorization && { authorization }), ...headers },
      signal,
      redirect: "error",
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    text = await response.text();
  } catch (error) {
    const { cause, message } = error as Error;
    throw new PurgeError(
      `no response: ${redact(cause instanceof Error ? cause.message : message)}`,
    );
  }
  if (response.ok) return { headers: response.headers, text };
  const resetMs = response.status === 429 ? quotaResetMsOf(response.headers) : 0;
  const excerpt = redact(text).replace(/\s+/g, " ").slice(0, 300);
  const delayMs = retryAfterMsOf(response.headers) || resetMs;
  throw new PurgeError(`HTTP ${response.status}: ${excerpt}`, delayMs);
}

/** The time until an exhausted quota is reset; 0 if the headers do not report one. */
function quotaResetMsOf(headers: Headers): number {
  if (headers.get("fastly-ratelimit-remaining") === "0") {
    return Math.max(0, Number(headers.get("fastly-ratelimit-reset")) * 1000 - Date.now() || 0);
  }
  // Cloudflare lists its quotas as `"name";r=REMAINING;t=SECONDS`.
  const quotas = headers.get("ratelimit")?.split(",") ?? [];
  const exhausted = quotas.filter((quota) => /;\s*r=0\b/.test(quota));
  return (
    1000 * Math.max(0, ...exhausted.map((quota) => Number(/;\s*t=(\d+)/.exec(quota)?.[1] ?? 0)))
  );
}

/** The maximum length of the keys in one Varnish request header. */
const headerLengthMax = 6000;
/** The response header of the example VCL. Another `BAN` handler also answers with status 200. */
const markerHeader = "holdfast-purged";

/**
 * Purges Varnish, whose VCL must accept `PURGE` with the keys in `xkey-purge` (vmod xkey), or `BAN`
 * with a pattern in `x-ban` that is compared with `Surrogate-Key`.
 */
export function varnish(
  target: HttpTarget,
  mode: "bans" | "xkey",
  confirmation: "marker" | "status" = "marker",
): PurgeTarget {
  const request = async (
    method: string,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<void> => {
    const reply = await send(target, { method, headers }, signal);
    if (confirmation === "status" || reply.headers.has(markerHeader)) return;
    throw new PurgeError(
      `the response to ${method} lacks the header ${markerHeader}, so another handler may have ` +
        "answered; use the example VCL, or set `confirmed_by: status` if yours purges by tag",
    );
  };
  return {
    // The cluster stores and shows the name, and any parameter may be a credential.
    name: `varnish ${redactUrl(target.url).replace(/[?#].*/s, "")}`,
    tagsMax: 50,
    rate: undefined,
    purge: async (keys, signal) => {
      if (keys === undefined) {
        await request("BAN", { "x-ban": "." }, signal);
        return;
      }
      for (const group of splitForHeader(keys)) {
        if (mode === "xkey") await request("PURGE", { "xkey-purge": group.join(" ") }, signal);
        else await request("BAN", { "x-ban": banPatternOf(group) }, signal);
      }
    },
  };
}

/** Splits keys into groups that each fit into one header. */
function splitForHeader(keys: readonly string[]): string[][] {
  const lists: string[][] = [];
  let left = 0;
  for (const key of keys) {
    const last = lists.at(-1);
    // Each character may have to be escaped.
    if (last === undefined || left < 2 * key.length) {
      lists.push([key]);
      left = headerLengthMax - 2 * key.length;
    } else {
      last.push(key);
      left -= 2 * key.length;
    }
  }
  return lists;
}

/** A pattern that finds a whole key in a list. Repeated headers are often joined with commas. */
function banPatternOf(keys: readonly string[]): string {
  const quoted = keys.map((key) => key.replace(/[\\^$.*+?()[\]{}|"]/g, "\\$&"));
  return `(^|[\\s,])(${quoted.join("|")})([\\s,]|$)`;
}

export type CdnOptions = {
  readonly id: string;
  readonly token: string;
  /** The API endpoint. */
  readonly api: HttpTarget;
};

/** Purges one Fastly service by key. The documented limit is 256 keys per request. */
export function fastly({ id, token, api }: CdnOptions, isSoft: boolean): PurgeTarget {
  const endpoint = (action: string): HttpTarget => ({
    ...api,
    url: `${api.url}/service/${encodeURIComponent(id)}/${action}`,
  });
  const headers = { "fastly-key": token, accept: "application/json" };
  const soft = isSoft ? { "fastly-soft-purge": "1" } : {};
  return {
    name: `fastly ${id}`,
    tagsMax: 256,
    rate: undefined,
    // 100,000 an hour. Each key of a request counts as one purge.
    keyRate: { perSecond: 24, burst: 13_000 },
    // These count against the 1,000 API writes per hour of the token's user.
    fullPurgeRate: { perSecond: 0.25, burst: 50 },
    // Until a full purge has reached the shield, an edge can refill from it.
    fullRepeatMsMin: 30_000,
    purge: async (keys, signal) => {
      if (keys === undefined)
        await send(endpoint("purge_all"), { method: "POST", headers }, signal);
      else {
        const body = { surrogate_keys: keys };
        await send(
          endpoint("purge"),
          { method: "POST", headers: { ...headers, ...soft }, body },
          signal,
        );
      }
    },
  };
}

/**
 * Purges one Cloudflare zone by tag. The documented limit is 100 tags per request; the request rate
 * depends on the plan.
 */
export function cloudflare({ id, token, api }: CdnOptions, perSecond: number): PurgeTarget {
  const target = { ...api, url: `${api.url}/zones/${encodeURIComponent(id)}/purge_cache` };
  const headers = { authorization: `Bearer ${token}` };
  return {
    name: `cloudflare ${id}`,
    tagsMax: 100,
    rate: { perSecond, burst: 25 },
    purge: async (keys, signal) => {
      const body = keys === undefined ? { purge_everything: true } : { tags: keys };
      const { text } = await send(target, { method: "POST", headers, body }, signal);
      // The API may report a failure with status 200, and a proxy may answer in its place.
      if (isSuccess(text)) return;
      throw new PurgeError(`not confirmed: ${redactSecrets(text, [token]).slice(0, 300)}`);
    },
  };
}

function isSuccess(text: string): boolean {
  try {
    return JSON.parse(text).success === true;
  } catch {
    return false;
  }
}
