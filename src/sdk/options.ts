// The options of `connect`, checked and completed with defaults in one place.

import { randomBytes } from "node:crypto";
import { redacted } from "../base/redaction.js";
import { demand, textProblem } from "../model/argument-check.js";
import { CacheError } from "../model/cache-error.js";
import { type ClientId, clientId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { namespaceNameProblem } from "../model/namespace-schema.js";
import { parseSize } from "../model/quantity.js";
import type { SecuritySettings } from "./call/secure-channel.js";
import type { NearSettings } from "./near/near-cache.js";
import { type SecurityOptions, securityOf } from "./security-options.js";
import type { OpenTelemetry } from "./telemetry/open-telemetry.js";
import { type Names, warnOfOptions } from "./unheeded-options.js";

/** The default endpoints: the local cluster of `npm start`. */
export const defaultEndpoints: readonly string[] = [
  "127.0.0.1:7401",
  "127.0.0.1:7402",
  "127.0.0.1:7403",
];

/** Options of the near cache. */
export type NearOptions = {
  /** Memory for the values, by their stored size: bytes, or text such as "64mb". */
  readonly maxBytes: number | string;
  /**
   * How old an answer may be when the network fails, 250 to 1,000 ms. Usually, an answer is only as
   * old as the network's delay. Default: 1,000.
   */
  readonly maxStalenessMs?: number | undefined;
  /** The namespaces to keep. Default: all whose `near_allowed` is true. */
  readonly namespaces?: readonly string[] | undefined;
};

/** Options of `connect`. */
export type ConnectOptions = SecurityOptions & {
  /**
   * Nodes to connect to first, each "host:port". Any part of the cluster is enough. Default:
   * those of HOLDFAST_ENDPOINTS in the environment, separated by commas, or 127.0.0.1:7401–7403.
   */
  readonly endpoints?: readonly string[] | undefined;
  /**
   * Whether to connect to the endpoints only, and never to the addresses that nodes advertise: for
   * tunnels, port-forwards and mapped ports. Default: HOLDFAST_ENDPOINTS_ONLY, or false.
   */
  readonly endpointsOnly?: boolean | undefined;
  /** The region where this client runs. Default: none. */
  readonly region?: string | undefined;
  /**
   * The zone where this client runs. Its nodes are preferred when any node can answer. Default:
   * none.
   */
  readonly zone?: string | undefined;
  /** Milliseconds for one operation, retries included. Default: 5,000. */
  readonly timeoutMs?: number | undefined;
  /** Milliseconds that a node may stay silent before another one is tried. Default: 600. */
  readonly tryTimeoutMs?: number | undefined;
  /**
   * The most attempts of one operation, the first included. Default: 100, so that usually the
   * deadline ends it.
   */
  readonly attemptsMax?: number | undefined;
  /**
   * A name for this client in logs and in traces of invalidations, 1–39 characters. A unique part
   * is always added for the identity of its writes. Default: the unique part alone.
   */
  readonly clientId?: string | undefined;
  /**
   * Enables the near cache: values are served from this process until they change. All readers
   * share the same value, so do not modify it in place. Default: none.
   */
  readonly near?: NearOptions | undefined;
  /**
   * Whether to keep the values of hot keys in this process, for reads that allow an age. It takes a
   * few megabytes while there are such keys. Default: true.
   */
  readonly hotKeys?: boolean | undefined;
  /**
   * Whether to use the proxy that `grpc_proxy`, `https_proxy` or `http_proxy` names in the
   * environment, except for hosts in `no_proxy`. Default: false.
   */
  readonly proxy?: boolean | undefined;
  /**
   * The module `@opentelemetry/api`. Calls then have spans and metrics, and nodes name their traces
   * in the log. Default: none.
   */
  readonly telemetry?: OpenTelemetry | undefined;
  /**
   * Whether all calls of `connect` with the same options get one client, which closes when all of
   * them have closed it. So modules that are loaded again add no connections. Default: true, unless
   * NODE_ENV is `test`.
   */
  readonly shared?: boolean | undefined;
};

const connectNames: Names<ConnectOptions> = {
  endpoints: true,
  endpointsOnly: true,
  region: true,
  zone: true,
  timeoutMs: true,
  tryTimeoutMs: true,
  attemptsMax: true,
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
  /** The name that people see. */
  readonly name: string;
  readonly near: NearSettings | undefined;
  readonly hotKeys: boolean;
  readonly proxy: boolean;
  readonly telemetry: OpenTelemetry | undefined;
  /** undefined = without TLS. */
  readonly security: SecuritySettings | undefined;
};

const defaultTryTimeoutMs = 600;
const uniqueBytes = 12;
/** The room that the unique part and its separator leave in an id. */
const nameMax = limits.clientIdMax - 2 * uniqueBytes - 1;
/** Proofs of freshness come five times a second. A shorter bound would leave gaps. */
const nearStalenessMsMin = 250;
const defaultAttemptsMax = 100;
/** The longest delay that a Node.js timer supports. */
const timerMsMax = 2 ** 31 - 1;

/**
 * Checks options and fills in defaults.
 * @throws {CacheError} INVALID_ARGUMENT when an option is malformed
 */
export function resolveOptions(options: ConnectOptions): ClientSettings {
  if (typeof options !== "object" || options === null) {
    throw invalid(
      `options are an object, as { endpoints: ["host:7401"] }; not ${redacted(String(options))}`,
    );
  }
  warnOfOptions("connect", options, connectNames);
  checkedSwitch("shared", options.shared ?? false);
  const id = options.clientId ?? "";
  if (options.clientId === "" || id.length > nameMax) {
    throw invalid(`clientId must have 1 to ${nameMax} characters`);
  }
  demand(textProblem("clientId", id));
  // Numbers of writes start at 1 in every process. With the same id, the servers would take new
  // writes for repetitions of old ones.
  const unique = randomBytes(uniqueBytes).toString("hex");
  return {
    endpoints: checkedEndpoints(options.endpoints ?? endpointsOf(process.env) ?? defaultEndpoints),
    endpointsOnly: checkedSwitch(
      "endpointsOnly",
      options.endpointsOnly ?? endpointsOnlyOf(process.env),
    ),
    region: options.region ?? "",
    zone: options.zone ?? "",
    timeoutMs: positive("timeoutMs", options.timeoutMs ?? limits.defaultDeadlineMs, timerMsMax),
    tryTimeoutMs: positive("tryTimeoutMs", options.tryTimeoutMs ?? defaultTryTimeoutMs, timerMsMax),
    attemptsMax: positive("attemptsMax", options.attemptsMax ?? defaultAttemptsMax, 1_000_000),
    clientId: clientId(id === "" ? unique : `${id}.${unique}`),
    name: id || unique,
    near: options.near === undefined ? undefined : nearSettings(options.near),
    hotKeys: checkedSwitch("hotKeys", options.hotKeys ?? true),
    proxy: checkedSwitch("proxy", options.proxy ?? false),
    telemetry: checkedTelemetry(options.telemetry),
    security: securityOf(options, process.env),
  };
}

function nearSettings(options: NearOptions): NearSettings {
  if (typeof options !== "object" || options === null) {
    throw invalid(`near is an object, as { maxBytes: "64mb" }; not ${JSON.stringify(options)}`);
  }
  const { maxBytes, maxStalenessMs, namespaces = [] } = options;
  const bytes = typeof maxBytes === "string" ? parseSize(maxBytes) : maxBytes;
  if (bytes === undefined || !Number.isSafeInteger(bytes) || bytes <= 0) {
    throw invalid(`near.maxBytes is a size above 0, as "64mb", not ${JSON.stringify(maxBytes)}`);
  }
  const { nearStalenessMs: most } = limits;
  const staleness = maxStalenessMs ?? most;
  if (!(staleness >= nearStalenessMsMin && staleness <= most)) {
    const range = `${nearStalenessMsMin} to ${most}`;
    throw invalid(`near.maxStalenessMs is a number from ${range}, not ${staleness}`);
  }
  if (!Array.isArray(namespaces)) throw invalid(`near.namespaces is a list, as ["users"]`);
  const problem = namespaces.map(namespaceNameProblem).find((text) => text !== undefined);
  if (problem !== undefined) throw invalid(`near.namespaces: ${problem}`);
  return { maxBytes: bytes, maxStalenessMs: staleness, namespaces };
}

/** The endpoints that the environment names, if any. */
function endpointsOf(env: Readonly<Record<string, string | undefined>>): string[] | undefined {
  const text = env["HOLDFAST_ENDPOINTS"]?.trim();
  return text ? text.split(",").map((part) => part.trim()) : undefined;
}

/** @throws {CacheError} INVALID_ARGUMENT when HOLDFAST_ENDPOINTS_ONLY is neither on nor off */
function endpointsOnlyOf(env: Readonly<Record<string, string | undefined>>): boolean {
  const text = env["HOLDFAST_ENDPOINTS_ONLY"]?.trim() ?? "";
  if (/^(?:1|true|on|yes)$/i.test(text)) return true;
  if (/^(?:0|false|off|no|)$/i.test(text)) return false;
  throw invalid(`HOLDFAST_ENDPOINTS_ONLY is true or false, not ${JSON.stringify(text)}`);
}

/** Whether the text is "host:port" with a port from 1 to 65,535. An IPv6 host needs brackets. */
export function isEndpoint(text: string): boolean {
  const match = /^(?:\[[0-9a-fA-F:.]+\]|[^\s:/@[\]]+):([0-9]{1,5})$/.exec(text);
  const port = Number(match?.[1] ?? 0);
  return port >= 1 && port <= 65_535;
}

/** Names the first entry that is not "host:port", without a password; undefined = there is none. */
export function endpointsProblem(endpoints: readonly string[]): string | undefined {
  const wrong = endpoints.findIndex((one) => !isEndpoint(one));
  if (wrong < 0) return undefined;
  // A comma in a password splits a URL into several entries.
  const rest = endpoints.slice(wrong).join(",");
  return `"${redacted(rest.includes("@") ? rest : String(endpoints[wrong]))}" is not host:port`;
}

function checkedEndpoints(endpoints: readonly string[]): readonly string[] {
  if (!Array.isArray(endpoints)) throw invalid(`endpoints is a list, as ["host:7401"]`);
  if (endpoints.length === 0) throw invalid("endpoints must name at least one host:port");
  const problem = endpointsProblem(endpoints);
  if (problem !== undefined) throw invalid(`endpoint ${problem}`);
  return [...new Set(endpoints)];
}

function checkedSwitch(name: string, value: boolean): boolean {
  if (typeof value === "boolean") return value;
  throw invalid(`${name} is true or false, not ${JSON.stringify(value)}`);
}

function checkedTelemetry(api: OpenTelemetry | undefined): OpenTelemetry | undefined {
  const isApi = typeof api?.trace?.getTracer === "function" && api.metrics !== undefined;
  if (api === undefined || isApi) return api;
  throw invalid(`telemetry is the module "@opentelemetry/api", as import * as api gives it`);
}

function positive(name: string, value: number, max: number): number {
  if (Number.isFinite(value) && value > 0 && value <= max) return value;
  throw invalid(`${name} must be a number above 0 and at most ${max}, not ${value}`);
}

function invalid(message: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", message);
}
