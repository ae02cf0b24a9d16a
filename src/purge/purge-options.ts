// The configuration of `holdfast purge`, checked: which cluster it follows, and which caches in
// front it keeps right.

import { parseDuration } from "../model/quantity.js";
import { checkedOptions, endpointsOnlyOf, unknownFieldName } from "../sdk/checked-options.js";
import { encodingHint, type HttpTarget, httpTargetOf } from "../sdk/http-target.js";
import type { ConnectOptions } from "../sdk/options.js";
import { cloudflare, type FrontCache, fastly, invalid, varnish } from "./front-cache.js";
import { NginxFiles } from "./nginx-files.js";

/** A cache in front. Exactly one of the first four says which it is. */
export type FrontOptions = {
  /** The URL of Varnish. */
  readonly varnish?: string | undefined;
  /** How its VCL forgets pages: `bans` (the default) or `xkey`. */
  readonly by?: "bans" | "xkey" | undefined;
  /** The folder of nginx's `proxy_cache_path`. */
  readonly nginx?: string | undefined;
  /** The id of a service at Fastly, and whether pages become stale instead of being removed. */
  readonly fastly?: string | undefined;
  readonly soft?: boolean | undefined;
  /** The id of a zone at Cloudflare, and how many requests a second its plan takes; default 5. */
  readonly cloudflare?: string | undefined;
  readonly per_second?: number | undefined;
  /** For Fastly and Cloudflare. */
  readonly token?: string | undefined;
  /** Where their API is. Default: as they document it. */
  readonly api?: string | undefined;
};

export type PurgeOptions = Pick<ConnectOptions, "tls" | "token"> & {
  /** Nodes of the cluster, each "host:port". */
  readonly cache: string | readonly string[];
  /** As `endpointsOnly` of `connect`. */
  readonly endpoints_only?: boolean | undefined;
  /** The namespaces whose invalidations count. Default: all. */
  readonly namespaces?: readonly string[] | undefined;
  readonly purge: readonly FrontOptions[];
  /** The name in receipts and traces. Default: `purge`. */
  readonly name?: string | undefined;
  /** A file that remembers where this program was. Without it, each start empties the caches. */
  readonly state?: string | undefined;
  /**
   * When to forget the same pages again: one that was made from old values may arrive after the
   * first time. Default: 5 s; 0 = never.
   */
  readonly again?: number | string | undefined;
};

export type PurgeSettings = {
  readonly client: ConnectOptions;
  readonly namespaces: readonly string[];
  readonly fronts: readonly FrontCache[];
  readonly name: string;
  readonly state: string | undefined;
  readonly againMs: number;
};

const allowed = new Set([
  "cache",
  "tls",
  "token",
  "namespaces",
  "purge",
  "name",
  "state",
  "again",
  "endpoints_only",
] as const satisfies readonly (keyof PurgeOptions)[]);
const frontNames: readonly (keyof FrontOptions)[] = [
  ...(["varnish", "by", "nginx", "fastly", "soft"] as const),
  ...(["cloudflare", "per_second", "token", "api"] as const),
];
const usualAgain = "5s";

/** @throws {CacheError} INVALID_ARGUMENT naming the option that is wrong */
export function purgeSettings(options: PurgeOptions): PurgeSettings {
  return checkedOptions(options, settingsOf);
}

function settingsOf(options: PurgeOptions): PurgeSettings {
  for (const name of Object.keys(options)) {
    if (allowed.has(name as keyof PurgeOptions)) continue;
    throw invalid(
      `${unknownFieldName(options, name)} is no option; known are ${[...allowed].join(", ")}`,
    );
  }
  const { cache, tls, token, purge, name = "purge", state, again = usualAgain } = options;
  const endpoints = typeof cache === "string" ? [cache] : cache;
  if (!Array.isArray(endpoints) || endpoints.length === 0) {
    throw invalid("cache names no node, as cache.internal:7401");
  }
  if (!Array.isArray(purge) || purge.length === 0) {
    throw invalid("purge lists no cache, as - varnish: http://127.0.0.1:6081");
  }
  const againMs = typeof again === "string" ? parseDuration(again) : again;
  if (againMs === undefined || !(againMs >= 0)) throw invalid(`again is no duration: ${again}`);
  const namespaces = options.namespaces ?? [];
  if (!Array.isArray(namespaces)) throw invalid("namespaces is a list, as [pages]");
  return {
    client: {
      endpoints,
      endpointsOnly: endpointsOnlyOf(options.endpoints_only),
      tls,
      token,
      shared: false,
    },
    namespaces,
    fronts: purge.map(frontOf),
    name: textOf("name", name),
    state: state === undefined ? undefined : textOf("state", state),
    againMs,
  };
}

function frontOf(options: FrontOptions): FrontCache {
  if (typeof options !== "object" || options === null) throw invalid("purge lists caches");
  for (const name of Object.keys(options)) {
    if (frontNames.includes(name as keyof FrontOptions)) continue;
    const shown = unknownFieldName(options, name);
    throw invalid(`${shown} is no option of a cache; known are ${frontNames.join(", ")}`);
  }
  const { varnish: url, nginx, fastly: service, cloudflare: zone, by = "bans" } = options;
  const named = [url, nginx, service, zone].filter((one) => one !== undefined);
  if (named.length !== 1) throw invalid("a cache is one of varnish, nginx, fastly and cloudflare");
  if (url !== undefined) {
    if (by !== "bans" && by !== "xkey") throw invalid(`by is bans or xkey, not ${by}`);
    return varnish(urlOf("varnish", url), by);
  }
  if (nginx !== undefined) return new NginxFiles(textOf("nginx", nginx));
  const token = textOf("token", options.token);
  const isFastly = service !== undefined;
  const usual = isFastly ? "https://api.fastly.com" : "https://api.cloudflare.com/client/v4";
  const api = urlOf("api", options.api ?? usual);
  if (isFastly) return fastly({ id: textOf("fastly", service), token, api }, options.soft === true);
  if (api.authorization !== undefined) {
    throw invalid("api cannot have a password: Cloudflare takes its token in the same header");
  }
  const perSecond = options.per_second ?? 5;
  if (!(perSecond > 0)) throw invalid(`per_second is a number above 0, not ${perSecond}`);
  return cloudflare({ id: textOf("cloudflare", zone), token, api }, perSecond);
}

function textOf(name: string, value: unknown): string {
  if (typeof value === "string" && value !== "") return value;
  throw invalid(`${name} is a text, not ${JSON.stringify(value)}`);
}

function urlOf(name: string, value: string): HttpTarget {
  const target = httpTargetOf(textOf(name, value).replace(/\/+$/, ""));
  if (target !== undefined) return target;
  const hint = value.includes("@") ? `; ${encodingHint}` : "";
  throw invalid(`${name} is a URL, as http://127.0.0.1:6081, not ${JSON.stringify(value)}${hint}`);
}
