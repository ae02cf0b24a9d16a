// Caches in front of an application: how each one is told to forget pages by their tags.

import { redacted } from "../base/redaction.js";
import type { HttpTarget } from "../sdk/http-target.js";

/** A cache that can forget pages. */
export type FrontCache = {
  /** For the log. */
  readonly name: string;
  /** Tags that one request takes. */
  readonly tagsMax: number;
  /** Requests a second, and how many may come at once; undefined = any number. */
  readonly rate: { readonly perSecond: number; readonly burst: number } | undefined;
  /**
   * Forgets all pages with one of these keys. Undefined = all pages.
   * @throws {PurgeError} when it has not done so
   */
  purge(keys: readonly string[] | undefined, signal: AbortSignal): Promise<void>;
};

/** A purge that did not happen. */
export class PurgeError extends Error {
  override readonly name = "PurgeError";
  /** Milliseconds after which the cache wants to be asked again; undefined = it did not say. */
  readonly retryAfterMs: number | undefined;

  constructor(message: string, retryAfterMs?: number) {
    super(message);
    this.retryAfterMs = retryAfterMs;
  }
}

type Request = {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
};

/** @throws {PurgeError} when there is no answer, or a refusal */
async function send(target: HttpTarget, request: Request, signal: AbortSignal): Promise<string> {
  const { url, authorization } = target;
  const { method, headers = {}, body } = request;
  const json = body === undefined ? {} : { "content-type": "application/json" };
  let response: Response;
  try {
    response = await fetch(url, {
      method,
      headers: { ...json, ...(authorization && { authorization }), ...headers },
      signal,
      redirect: "error",
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
  } catch (error) {
    const { cause, message } = error as Error;
    throw new PurgeError(`no answer: ${cause instanceof Error ? cause.message : message}`);
  }
  const text = await response.text().catch(() => "");
  if (response.ok) return text;
  const seconds = Number(response.headers.get("retry-after") ?? Number.NaN);
  const retryAfterMs = Number.isFinite(seconds) ? Math.ceil(seconds * 1000) : undefined;
  const said = text.replace(/\s+/g, " ").slice(0, 300);
  throw new PurgeError(`HTTP ${response.status}: ${said}`, retryAfterMs);
}

/** Headers of a request have room for so many characters of keys in Varnish. */
const headerLengthMax = 6000;

/**
 * Varnish, whose VCL takes `PURGE` with the keys in `xkey-purge` (vmod xkey), or `BAN` with a
 * pattern in `x-ban` that is compared with `Surrogate-Key`.
 */
export function varnish(target: HttpTarget, way: "bans" | "xkey"): FrontCache {
  const ask = (method: string, headers: Readonly<Record<string, string>>, signal: AbortSignal) =>
    send(target, { method, headers }, signal).then(() => undefined);
  return {
    name: `varnish ${redacted(target.url)}`,
    tagsMax: 50,
    rate: undefined,
    purge: async (keys, signal) => {
      if (keys === undefined) {
        await ask("BAN", { "x-ban": "." }, signal);
        return;
      }
      for (const some of fitting(keys)) {
        if (way === "xkey") await ask("PURGE", { "xkey-purge": some.join(" ") }, signal);
        else await ask("BAN", { "x-ban": patternOf(some) }, signal);
      }
    },
  };
}

/** Lists whose keys fit into a header together. */
function fitting(keys: readonly string[]): string[][] {
  const lists: string[][] = [];
  let left = 0;
  for (const key of keys) {
    const last = lists.at(-1);
    // Each character may have to be quoted.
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

/** A pattern that finds a whole key in a list with spaces. */
function patternOf(keys: readonly string[]): string {
  const quoted = keys.map((key) => key.replace(/[\\^$.*+?()[\]{}|"]/g, "\\$&"));
  return `(^|\\s)(${quoted.join("|")})(\\s|$)`;
}

export type CdnOptions = {
  readonly id: string;
  readonly token: string;
  /** Where its API is. */
  readonly api: HttpTarget;
};

/** Fastly: one service, by its keys. Documented: 256 keys in a request. */
export function fastly({ id, token, api }: CdnOptions, isSoft: boolean): FrontCache {
  const at = (action: string): HttpTarget => ({
    ...api,
    url: `${api.url}/service/${encodeURIComponent(id)}/${action}`,
  });
  const headers = { "fastly-key": token, accept: "application/json" };
  const soft = isSoft ? { "fastly-soft-purge": "1" } : {};
  return {
    name: `fastly ${id}`,
    tagsMax: 256,
    // 100,000 an hour.
    rate: { perSecond: 27, burst: 1000 },
    purge: async (keys, signal) => {
      if (keys === undefined) await send(at("purge_all"), { method: "POST", headers }, signal);
      else {
        const body = { surrogate_keys: keys };
        await send(at("purge"), { method: "POST", headers: { ...headers, ...soft }, body }, signal);
      }
    },
  };
}

/**
 * Cloudflare: one zone, by its tags. Documented: 100 tags in a request; how many requests it takes
 * depends on the plan.
 */
export function cloudflare({ id, token, api }: CdnOptions, perSecond: number): FrontCache {
  const target = { ...api, url: `${api.url}/zones/${encodeURIComponent(id)}/purge_cache` };
  const headers = { authorization: `Bearer ${token}` };
  return {
    name: `cloudflare ${id}`,
    tagsMax: 100,
    rate: { perSecond, burst: 25 },
    purge: async (keys, signal) => {
      const body = keys === undefined ? { purge_everything: true } : { tags: keys };
      const text = await send(target, { method: "POST", headers, body }, signal);
      // It may refuse with status 200.
      if (/"success"\s*:\s*false/.test(text)) throw new PurgeError(text.slice(0, 300));
    },
  };
}
