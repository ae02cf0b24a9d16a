// The options of `connect`, with their validation, environment variables and defaults.

import { randomBytes } from "node:crypto";
import { redactUrl } from "../base/redaction.js";
import { assertValid, textProblem } from "../model/argument-check.js";
import { invalid } from "../model/cache-error.js";
import { type ClientId, clientId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { namespaceNameProblem } from "../model/namespace-schema.js";
import { parseSize } from "../model/quantity.js";
import type { SecuritySettings } from "./call/secure-channel.js";
import { fallbacksMax } from "./failover/cluster-marks.js";
import { durationOf } from "./item-fields.js";
import type { NearSettings } from "./near/near-cache.js";
import type { OptionNames } from "./option-names.js";
import { type SecurityOptions, securityOf } from "./security-options.js";
import type { OpenTelemetry } from "./telemetry/open-telemetry.js";
import { checkOptions } from "./unknown-options.js";

/** The default endpoints: the local cluster that `npm start` runs. */
export const defaultEndpoints: readonly string[] = [
  "127.0.0.1:7401",
  "127.0.0.1:7402",
  "127.0.0.1:7403",
];

/** Options of the near cache, an in-process cache that the cluster keeps invalidated. */
export type NearOptions = {
  /** The memory limit, counting values at their encoded size: bytes, or a string such as "64mb". */
  readonly maxBytes: number | string;
  /**
   * The maximum staleness during a network failure, from 250 to 1,000 milliseconds. Normally,
   * values lag by the network latency, and by up to 200 ms more under load. Default: 1,000.
   */
  readonly maxStalenessMs?: number | undefined;
  /** The namespaces to cache. Default: all that have `near_allowed=true`. */
  readonly namespaces?: readonly string[] | undefined;
};

/** A linked cluster in another region. Omitted options are those of the client's own cluster. */
export type FallbackOptions = SecurityOptions & {
  /** Seed nodes, each "host:port". */
  readonly endpoints: readonly string[];
  /** Connects only to `endpoints`, such as a load balancer. */
  readonly endpointsOnly?: boolean | undefined;
};

/** Options of `connect`. */
export type ConnectOptions = SecurityOptions & {
  /**
   * Seed nodes, each "host:port"; the client discovers the others. Default: the comma-separated
   * list in `HOLDFAST_ENDPOINTS`, or ports 7401 to 7403 on 127.0.0.1.
   */
  readonly endpoints?: readonly string[] | undefined;
  /**
   * Connects only to `endpoints`, never to the addresses that nodes advertise. Use it with tunnels,
   * port forwarding and mapped ports. Default: `HOLDFAST_ENDPOINTS_ONLY`, or false.
   */
  readonly endpointsOnly?: boolean | undefined;
  /**
   * Up to six linked clusters, in order of preference, that serve linked namespaces while the
   * client's own cluster is unavailable. Default: none.
   */
  readonly fallback?: readonly FallbackOptions[] | undefined;
  /**
   * Resolves at once and connects in the background, so that the application starts even while the
   * cache is unavailable. Failures to connect become process warnings. Default: false.
   */
  readonly lazy?: boolean | undefined;
  /**
   * Queues the deletes and invalidations that fail during an outage, and removes their cached
   * copies afterwards. Default: true.
   */
  readonly replayInvalidations?: boolean | undefined;
  /** The default of the `getOrLoad` option `outageTtl`: milliseconds, or a string such as "5s". */
  readonly outageTtl?: number | string | undefined;
  /** The client's region. Default: in a multi-region cluster, the one with the lowest latency. */
  readonly region?: string | undefined;
  /**
   * The client's zone. Its nodes are preferred for requests that any node can serve. Default: none.
   */
  readonly zone?: string | undefined;
  /** Timeout of one operation in milliseconds, including retries. Default: 5,000. */
  readonly timeoutMs?: number | undefined;
  /** Milliseconds to wait for a node's response before trying another node. Default: 600. */
  readonly tryTimeoutMs?: number | undefined;
  /**
   * The maximum number of attempts per operation, including the first. Default: 100, so the timeout
   * usually applies first.
   */
  readonly maxAttempts?: number | undefined;
  /**
   * The client's name in logs and invalidation traces, 1 to 39 characters. A random suffix is
   * always appended for deduplicating writes. Default: the random part alone.
   */
  readonly clientId?: string | undefined;
  /**
   * Enables the near cache, which serves values from process memory until they change. All readers
   * share the same object, so do not mutate returned values. Default: disabled.
   */
  readonly near?: NearOptions | undefined;
  /**
   * Caches hot keys in process memory for reads that tolerate staleness. Uses a few megabytes while
   * there are hot keys. Default: true.
   */
  readonly hotKeys?: boolean | undefined;
  /**
   * Connects through the proxy in the environment variable `grpc_proxy`, `https_proxy` or
   * `http_proxy`, except to hosts in `no_proxy`. Default: false.
   */
  readonly proxy?: boolean | undefined;
  /**
   * The `@opentelemetry/api` module. Enables OpenTelemetry spans and metrics for calls, and trace
   * ids in node logs. Default: disabled.
   */
  readonly telemetry?: OpenTelemetry | undefined;
  /**
   * Shares one client among all `connect` calls with the same options, so that hot module reloading
   * adds no connections. It closes when every caller has closed it. Default: true, unless
   * `NODE_ENV` is `test`.
   */
  readonly shared?: boolean | undefined;
};

const connectOptionNames: OptionNames<ConnectOptions> = {
  endpoints: true,
  endpointsOnly: true,
  fallback: true,
  lazy: true,
  replayInvalidations: true,
  outageTtl: true,
  region: true,
  zone: true,
  timeoutMs: true,
  tryTimeoutMs: true,
  maxAttempts: true,
  clientId: true,
  near: true,
  hotKeys: true,
  proxy: true,
  telemetry: true,
  tls: true,
  token: true,
  shared: true,
};

export type ClientSettings = {
  readonly endpoints: readonly string[];
  readonly endpointsOnly: boolean;
  readonly region: string;
  readonly zone: string;
  readonly timeoutMs: number;
  readonly tryTimeoutMs: number;
  readonly attemptsMax: number;
  readonly clientId: ClientId;
  /** The display name, without the random suffix. */
  readonly name: string;
  readonly near: NearSettings | undefined;
  readonly hotKeys: boolean;
  readonly lazy: boolean;
  readonly replayInvalidations: boolean;
  readonly outageMs: number | undefined;
  readonly proxy: boolean;
  readonly telemetry: OpenTelemetry | undefined;
  /** Undefined means no TLS. */
  readonly security: SecuritySettings | undefined;
};

const defaultTryTimeoutMs = 600;
const uniqueBytes = 12;
/** The client id's maximum length, less the random suffix and its separator. */
const nameMax = limits.clientIdMax - 2 * uniqueBytes - 1;
/** Freshness probes run five times a second. A shorter bound would leave gaps. */
const nearStalenessMsMin = 250;
const defaultAttemptsMax = 100;
const attemptsLimit = 1_000_000;
/** The longest delay that a Node.js timer supports. */
const timerMsMax = 2 ** 31 - 1;

/**
 * Checks options and fills in defaults.
 * @throws {CacheError} INVALID_ARGUMENT when an option is malformed
 */
export function resolveOptions(options: ConnectOptions): ClientSettings {
  if (typeof options !== "object" || options === null) {
    throw invalid(
      `expected options such as { endpoints: ["host:7401"] }, not ${redactUrl(String(options))}`,
    );
  }
  checkOptions("connect", options, connectOptionNames);
  checkedBoolean("shared", options.shared ?? false);
  const { outageTtl, replayInvalidations = true } = options;
  const id = options.clientId ?? "";
  if (options.clientId === "" || id.length > nameMax) {
    throw invalid(`clientId must have 1 to ${nameMax} characters`);
  }
  assertValid(textProblem("clientId", id));
  // Request sequence numbers start at 1 in every process. With the same id, the servers would
  // mistake new writes for retries.
  const unique = randomBytes(uniqueBytes).toString("hex");
  return {
    endpoints: checkedEndpoints(options.endpoints ?? endpointsOf(process.env) ?? defaultEndpoints),
    endpointsOnly: checkedBoolean(
      "endpointsOnly",
      options.endpointsOnly ?? endpointsOnlyOf(process.env),
    ),
    region: options.region ?? "",
    zone: options.zone ?? "",
    timeoutMs: checkedPositive(
      "timeoutMs",
      options.timeoutMs ?? limits.defaultDeadlineMs,
      timerMsMax,
    ),
    tryTimeoutMs: checkedPositive(
      "tryTimeoutMs",
      options.tryTimeoutMs ?? defaultTryTimeoutMs,
      timerMsMax,
    ),
    attemptsMax: checkedPositive(
      "maxAttempts",
      options.maxAttempts ?? defaultAttemptsMax,
      attemptsLimit,
    ),
    clientId: clientId(id === "" ? unique : `${id}.${unique}`),
    name: id || unique,
    near: options.near === undefined ? undefined : nearSettings(options.near),
    hotKeys: checkedBoolean("hotKeys", options.hotKeys ?? true),
    lazy: checkedBoolean("lazy", options.lazy ?? false),
    replayInvalidations: checkedBoolean("replayInvalidations", replayInvalidations),
    outageMs:
      outageTtl === undefined ? undefined : durationOf("outageTtl", outageTtl, 0, limits.ttlMsMax),
    proxy: checkedBoolean("proxy", options.proxy ?? false),
    telemetry: checkedTelemetry(options.telemetry),
    security: securityOf(options, process.env),
  };
}

const fallbackOptionNames: OptionNames<FallbackOptions> = {
  endpoints: true,
  endpointsOnly: true,
  tls: true,
  token: true,
};

/**
 * The options of the client of each fallback cluster.
 * @throws {CacheError} INVALID_ARGUMENT when `fallback` is malformed
 */
export function fallbackOptions({ fallback = [], ...base }: ConnectOptions): ConnectOptions[] {
  if (!Array.isArray(fallback) || fallback.some((one) => !Array.isArray(one?.endpoints))) {
    throw invalid(`fallback must be an array such as [{ endpoints: ["host:7401"] }]`);
  }
  if (fallback.length > fallbacksMax) {
    throw invalid(`fallback may name at most ${fallbacksMax} clusters, not ${fallback.length}`);
  }
  return fallback.map((one: FallbackOptions, at) => {
    checkOptions("fallback", one, fallbackOptionNames);
    const { endpoints, endpointsOnly = base.endpointsOnly, tls = base.tls } = one;
    // A token needs TLS, and would override the user of the entry's certificate.
    const takesNoToken = one.tls === false || (one.tls !== true && one.tls?.cert !== undefined);
    const token = one.token ?? (takesNoToken ? undefined : base.token);
    const options = { ...base, endpoints, endpointsOnly, tls, token };
    try {
      resolveOptions(options);
    } catch (error) {
      throw invalid(`fallback[${at}]: ${(error as Error).message}`);
    }
    return options;
  });
}

const nearOptionNames: OptionNames<NearOptions> = {
  maxBytes: true,
  maxStalenessMs: true,
  namespaces: true,
};

function nearSettings(options: NearOptions): NearSettings {
  if (typeof options !== "object" || options === null) {
    throw invalid(
      `near must be an object such as { maxBytes: "64mb" }, not ${JSON.stringify(options)}`,
    );
  }
  checkOptions("near", options, nearOptionNames);
  const { maxBytes, maxStalenessMs, namespaces = [] } = options;
  const bytes = typeof maxBytes === "string" ? parseSize(maxBytes) : maxBytes;
  if (bytes === undefined || !Number.isSafeInteger(bytes) || bytes <= 0) {
    throw invalid(
      `near.maxBytes must be a size above 0 such as "64mb", not ${JSON.stringify(maxBytes)}`,
    );
  }
  const { nearStalenessMs: max } = limits;
  const staleness = maxStalenessMs ?? max;
  if (!(staleness >= nearStalenessMsMin && staleness <= max)) {
    const range = `${nearStalenessMsMin} to ${max}`;
    throw invalid(`near.maxStalenessMs must be a number from ${range}, not ${staleness}`);
  }
  if (!Array.isArray(namespaces))
    throw invalid(`near.namespaces must be an array such as ["users"]`);
  const problem = namespaces.map(namespaceNameProblem).find((text) => text !== undefined);
  if (problem !== undefined) throw invalid(`near.namespaces: ${problem}`);
  return { maxBytes: bytes, maxStalenessMs: staleness, namespaces };
}

/** The endpoints configured in the environment, if any. */
function endpointsOf(env: Readonly<Record<string, string | undefined>>): string[] | undefined {
  const text = env["HOLDFAST_ENDPOINTS"]?.trim();
  return text ? text.split(",").map((part) => part.trim()) : undefined;
}

/** @throws {CacheError} INVALID_ARGUMENT when HOLDFAST_ENDPOINTS_ONLY is neither on nor off */
function endpointsOnlyOf(env: Readonly<Record<string, string | undefined>>): boolean {
  const text = env["HOLDFAST_ENDPOINTS_ONLY"]?.trim() ?? "";
  if (/^(?:1|true|on|yes)$/i.test(text)) return true;
  if (/^(?:0|false|off|no|)$/i.test(text)) return false;
  throw invalid(`HOLDFAST_ENDPOINTS_ONLY must be true or false, not ${JSON.stringify(text)}`);
}

/** Returns whether the string is "host:port" with a valid port. IPv6 hosts need brackets. */
export function isEndpoint(text: string): boolean {
  const match = /^(?:\[[0-9a-fA-F:.]+\]|[^\s:/@[\]]+):([0-9]{1,5})$/.exec(text);
  const port = Number(match?.[1] ?? 0);
  return port >= 1 && port <= 65_535;
}

/**
 * Names the first entry that is not "host:port", without a password; undefined if there is none.
 */
export function endpointsProblem(endpoints: readonly string[]): string | undefined {
  const wrong = endpoints.findIndex((one) => !isEndpoint(one));
  if (wrong < 0) return undefined;
  // A comma in a password splits a URL into several entries.
  const rest = endpoints.slice(wrong).join(",");
  return `"${redactUrl(rest.includes("@") ? rest : String(endpoints[wrong]))}" is not host:port`;
}

function checkedEndpoints(endpoints: readonly string[]): readonly string[] {
  if (!Array.isArray(endpoints)) throw invalid(`endpoints must be an array such as ["host:7401"]`);
  if (endpoints.length === 0) throw invalid("endpoints must name at least one host:port");
  const problem = endpointsProblem(endpoints);
  if (problem !== undefined) throw invalid(`endpoint ${problem}`);
  return [...new Set(endpoints)];
}

function checkedBoolean(name: string, value: boolean): boolean {
  if (typeof value === "boolean") return value;
  throw invalid(`${name} must be true or false, not ${JSON.stringify(value)}`);
}

function checkedTelemetry(api: OpenTelemetry | undefined): OpenTelemetry | undefined {
  const isApi = typeof api?.trace?.getTracer === "function" && api.metrics !== undefined;
  if (api === undefined || isApi) return api;
  throw invalid(`telemetry must be the module from: import * as api from "@opentelemetry/api"`);
}

function checkedPositive(name: string, value: number, max: number): number {
  if (Number.isFinite(value) && value > 0 && value <= max) return value;
  throw invalid(`${name} must be a number above 0 and at most ${max}, not ${value}`);
}
