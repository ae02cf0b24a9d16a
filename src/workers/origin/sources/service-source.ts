// Read-through loads from an HTTP service. Honors Cache-Control and Retry-After, and keeps recent
// responses for conditional requests (ETag, Last-Modified).

import CachePolicy from "http-cache-semantics";
import { LRUCache } from "lru-cache";
import { limits } from "../../../model/limits.js";
import { retryAfterMsOf } from "../../../sdk/http-target.js";
import type { Source, SourceItem } from "./source.js";

export type ServiceSettings = {
  /** The item's URL, with `{key}` in its path or query. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
};

/** Header fields by their names in lower case. */
type HeaderFields = Readonly<Record<string, string>>;
type CachedResponse = { readonly headers: HeaderFields; readonly value: Uint8Array };

/** Memory for cached responses. A worker has only a few services. */
const cachedBytesMax = 32 * 1024 * 1024;
/** Directives that set a response's lifetime. Without them, the namespace's TTL applies. */
const lifetimeDirectives = /\b(?:s-maxage|max-age|no-cache|no-store|private)\b/;
/** Matches field-specific directives, and a directive that only restates the default behaviour. */
const ignoredDirectives = /\b(?:(?:no-cache|private)\s*=\s*"[^"]*"|proxy-revalidate)/g;
/** The longest single backoff that a service can request, in milliseconds. */
const backoffMsMax = 60_000;

export class ServiceSource implements Source {
  readonly #settings: ServiceSettings;
  readonly #cached = new LRUCache<string, CachedResponse>({
    maxSize: cachedBytesMax,
    sizeCalculation: ({ value }, key) => value.length + key.length + 1024,
  });
  /** The end of the backoff that the service requested. */
  #backoffUntil = 0;

  constructor(settings: ServiceSettings) {
    this.#settings = settings;
  }

  async load(key: string, signal: AbortSignal): Promise<SourceItem | undefined> {
    const backoffMs = this.#backoffUntil - performance.now();
    if (backoffMs > 0) {
      throw new Error(
        `the origin service sent Retry-After; loads resume in ${Math.ceil(backoffMs / 1000)} s`,
      );
    }
    const url = urlOf(this.#settings.url, key);
    const cached = this.#cached.get(key);
    const request = {
      ...this.#settings.headers,
      ...(cached && conditionalHeaders(cached.headers)),
    };
    const response = await sendRequest(url, request, signal);
    const { status } = response;
    const headers = Object.fromEntries(response.headers);
    if (status === 200 || status === 203)
      return this.#itemOf(key, headers, await readBody(response, signal));
    await response.body?.cancel();
    if (status === 304 && cached !== undefined) {
      // The response carries only changed headers, and resets the age.
      const { age: _age, date: _date, ...before } = cached.headers;
      return this.#itemOf(key, { ...before, ...headers }, cached.value);
    }
    if (status === 404 || status === 410) {
      this.#cached.delete(key);
      return undefined;
    }
    // Responses may arrive out of order.
    const until = performance.now() + Math.min(retryAfterMsOf(response.headers), backoffMsMax);
    this.#backoffUntil = Math.max(this.#backoffUntil, until);
    const isRedirect = status >= 300 && status < 400 && status !== 304;
    throw new Error(
      "the origin service returned HTTP " +
        `${status}${isRedirect ? "; redirects are not followed" : ""}`,
    );
  }

  /** Builds the item, and stores its validators for the next conditional request. */
  #itemOf(key: string, headers: HeaderFields, value: Uint8Array): SourceItem {
    const { isStorable, ttlMs } = lifetimeOf(headers);
    const canRevalidate = headers["etag"] !== undefined || headers["last-modified"] !== undefined;
    if (canRevalidate && isStorable) this.#cached.set(key, { headers, value });
    else this.#cached.delete(key);
    return { value, tags: [], ttlMs };
  }
}

/** @throws {Error} when the URL would name a resource other than the key's */
function urlOf(template: string, key: string): string {
  const isInPath = !/[?#].*\{key\}/.test(template);
  // Servers and proxies resolve dot segments, even if they are encoded.
  if (isInPath && key.split(/[/\\]/).some((part) => part === "." || part === "..")) {
    throw new RangeError(
      `the key ${JSON.stringify(key)} has a dot segment and cannot be used in a URL path`,
    );
  }
  return template.replace("{key}", encodeURIComponent(key));
}

/** Builds the headers of a conditional request. */
function conditionalHeaders(headers: HeaderFields): HeaderFields {
  const { etag, "last-modified": modified } = headers;
  if (etag !== undefined) return { "if-none-match": etag };
  return modified === undefined ? {} : { "if-modified-since": modified };
}

async function sendRequest(
  url: string,
  fields: HeaderFields,
  signal: AbortSignal,
): Promise<Response> {
  const headers = headersOf(fields);
  try {
    // Another host must not get the headers, so redirects are not followed.
    return await fetch(url, { headers, redirect: "manual", signal });
  } catch (error) {
    throw wrapError(error, "the origin service cannot be reached", signal);
  }
}

/** The error of `fetch` would quote an invalid value, which may be a token, to every reader. */
function headersOf(fields: HeaderFields): Headers {
  const headers = new Headers();
  for (const [name, value] of Object.entries(fields)) {
    try {
      headers.append(name, value);
    } catch {
      throw new Error(`the origin service's header ${JSON.stringify(name)} is malformed`);
    }
  }
  return headers;
}

function wrapError(error: unknown, what: string, signal: AbortSignal): Error {
  if (signal.aborted)
    return new Error("the origin service did not respond in time", { cause: error });
  const { cause } = error as { readonly cause?: unknown };
  const reason = cause instanceof Error ? cause.message : String(error);
  return new Error(`${what}: ${reason}`, { cause: error });
}

/** Reads at most the maximum item size. */
async function readBody({ body }: Response, signal: AbortSignal): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  try {
    for await (const chunk of body ?? []) {
      size += chunk.length;
      if (size > limits.valueBytesMax) break;
      chunks.push(chunk);
    }
  } catch (error) {
    throw wrapError(error, "the origin service's response was truncated", signal);
  }
  if (size > limits.valueBytesMax)
    throw new RangeError("the origin service's response exceeds 8 MiB");
  return Buffer.concat(chunks);
}

/**
 * How long a response may be cached; undefined if unspecified. The worker makes all requests
 * itself, so neither its credentials nor a cookie, such as a load balancer's, make a response
 * private.
 */
function lifetimeOf(headers: HeaderFields): {
  readonly isStorable: boolean;
  ttlMs: number | undefined;
} {
  const { "set-cookie": _cookie, "cache-control": given, ...rest } = headers;
  const control = given?.toLowerCase().replaceAll(ignoredDirectives, "");
  const reported = control === undefined ? rest : { ...rest, "cache-control": control };
  const request = { method: "GET", headers: {} };
  const policy = new CachePolicy(request, { status: 200, headers: reported }, { shared: true });
  const isStorable = policy.storable();
  const isUnspecified =
    !lifetimeDirectives.test(control ?? "") && !(rest["expires"] ?? rest["pragma"]);
  if (isUnspecified) return { isStorable, ttlMs: undefined };
  // The cache policy's own TTL includes the periods in which the response may be served stale.
  const ms = Math.floor((policy.maxAge() - policy.age()) * 1000);
  return { isStorable, ttlMs: Math.min(Math.max(0, ms), limits.ttlMsMax) };
}
