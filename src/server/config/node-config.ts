// The configuration of one node: defaults, overridden by a JSON file, overridden by flags.
// Everything is checked here, and every error names the field and where it was given.

import { dirname, isAbsolute, join, resolve } from "node:path";
import type { ClientRates } from "../../api/admission/rate-limiter.js";
import { isLease } from "../../model/cluster-settings.js";
import { firstShardsFor, firstShardsHelp } from "../../model/first-shards.js";
import { isNodeId, type NodeId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { parseDuration, parseSize } from "../../model/quantity.js";
import { type LogLevel, logLevels } from "../../platform/log-level.js";
import type { TlsPaths } from "../../platform/tls-material.js";
import { usualMemory } from "../../platform/usual-memory.js";
import {
  address,
  advertisedBy,
  type ConfiguredAddresses,
  demandLoopback,
  reachable,
} from "./address.js";
import { readConfigObject } from "./config-file.js";
import {
  type ConfiguredVoter,
  type Founder,
  firstVotersOf,
  voterText,
} from "./configured-voters.js";
import { type FlagSpecs, type Flags, UsageError, wholeNumberFlag } from "./flags.js";
import { withVariables } from "./variables.js";

export type NodeConfig = {
  readonly id: NodeId;
  /** Absolute path. */
  readonly data: string;
  /** The gRPC address, "host:port". */
  readonly listen: string;
  /** The address for others. It differs from `listen` behind a proxy or on 0.0.0.0. */
  readonly advertise: string;
  /** The HTTP address, "host:port"; empty = none. */
  readonly http: string;
  /** Where clients of Redis Cluster connect, "host:port"; empty = nowhere. */
  readonly redis: string;
  /** Where other clients of Redis connect, whose keys any node finds for them; empty = nowhere. */
  readonly redisProxy: string;
  /** Empty = this node alone starts a new cluster, unless it joins or founds one with others. */
  readonly voters: readonly ConfiguredVoter[];
  /** The nodes that found the cluster together. Any other node joins it there. */
  readonly founders: readonly Founder[];
  /** Some nodes of the cluster to join, "host:port,…". */
  readonly join: string | undefined;
  /** Whether the node discards its store once it was removed, and joins again as a new one. */
  readonly rejoins: boolean;
  /** Addresses that override those of voters and registry. */
  readonly peers: ReadonlyMap<NodeId, string>;
  readonly memoryBytes: number;
  /** Whether the node only votes: it holds no items. */
  readonly witness: boolean;
  readonly leaseMs: number;
  readonly region: string;
  readonly zone: string;
  /** Only for a new cluster. */
  readonly shards: number;
  /** Nodes that the first placement of shards waits for. */
  readonly nodes: number;
  /** Absolute path; undefined = standard output. */
  readonly log: string | undefined;
  /** Lines of lower levels are not written. */
  readonly logLevel: LogLevel;
  /** Split shards with more than this many times the mean load; undefined = never. */
  readonly splitAbove: number | undefined;
  /** Whether this node allows the cluster version to rise automatically. */
  readonly autoUpgrade: boolean;
  /** The longest that the node may take to end, with all that it hands over and keeps. */
  readonly stopMsMax: number;
  /** How many requests clients and users may send. */
  readonly rates: ClientRates;
  /** Whether items count after a stop of the whole cluster of any length. */
  readonly trustsOutages: boolean;
  /** Whether `/metrics` has rows for each namespace. */
  readonly namespaceMetrics: boolean;
  /** How many nodes run on this machine, as it was given: a number, or `auto`. */
  readonly processes: string;
  /** Whether it may serve other machines without TLS, so that anybody may do everything. */
  readonly insecureListen: boolean;
  /** Absent = no TLS. Its files are absolute paths. */
  readonly tls?: TlsPaths & {
    /** Whether callers without TLS and credentials are accepted, too. */
    readonly optional: boolean;
  };
};

/** The flags of `holdfast`. */
export const nodeFlags: FlagSpecs = {
  config: { value: "FILE", help: "JSON file with any of the fields below; flags win over it" },
  id: { value: "NAME", help: "this node's name, for example n1" },
  data: { value: "DIR", help: "its data directory" },
  listen: { value: "HOST:PORT", help: "gRPC address (default 127.0.0.1:7401)" },
  advertise: { value: "HOST:PORT", help: "where others reach it (default: as --listen)" },
  http: { value: "HOST:PORT", help: "health and metrics; none = off (default 127.0.0.1:7501)" },
  redis: { value: "HOST:PORT", help: "for clients of Redis Cluster (default: none)" },
  "redis-proxy": { value: "HOST:PORT", help: "for all other clients of Redis (default: none)" },
  voters: {
    value: "ID@HOST:PORT,…",
    help: "first voters, the same on all nodes; all must be up to begin (default: this node)",
  },
  join: { value: "HOST:PORT,…", help: "joins the cluster that one of these nodes belongs to" },
  rejoin: {
    value: undefined,
    help: "once it was removed, empty --data at the next start and join as a new node",
  },
  peers: {
    value: "ID=HOST:PORT,…",
    help: "addresses by which this node reaches others, whatever the cluster says",
  },
  memory: { value: "SIZE", help: "memory for items (default 1gb, less on a small machine)" },
  processes: {
    value: "N|auto",
    help: "run N nodes, or one for each core, that share memory and zone (default 1)",
  },
  "lease-ms": { value: "MS", help: "lease of a new cluster (default 1000)" },
  witness: { value: undefined, help: "only vote, and hold no items" },
  region: { value: "NAME", help: "default: local" },
  zone: { value: "NAME", help: "default: the node's name" },
  shards: { value: "N", help: firstShardsHelp },
  nodes: { value: "N", help: "nodes a new cluster waits for (default: as many as voters)" },
  "split-above": {
    value: "TIMES",
    help: "beside auto_split, split shards with this many times the mean bytes or requests",
  },
  "auto-upgrade": {
    value: "on|off",
    help: "off = keep the cluster version, so that a downgrade stays possible (default on)",
  },
  "stop-timeout": {
    value: "DURATION",
    help: "longest time to stop; what it holds is written to --data meanwhile (default 25s)",
  },
  "client-rate": {
    value: "N",
    help: "requests a second that one client may send to this node (default: any number)",
  },
  "user-rate": {
    value: "N",
    help: "requests a second that one user's clients may send to it together (default: any number)",
  },
  "trust-outages": {
    value: "on|off",
    help: "on = serve what was kept after any outage (default off: as trusted_outage says)",
  },
  "namespace-metrics": {
    value: "on|off",
    help: "off = /metrics has only sums, for clusters with thousands of namespaces (default on)",
  },
  log: { value: "FILE", help: "where log lines go (default: standard output)" },
  "log-level": { value: "LEVEL", help: `${logLevels.join(", ")} (default info)` },
  format: { value: undefined, help: "make the data directory, print its store id, and exit" },
  "recover-from": {
    value: "DIR",
    help: "create a new cluster in --data from a lost one's data directory or backup, and exit",
  },
  "tls-cert": { value: "FILE", help: "this node's certificate; see `holdfast cert --help`" },
  "tls-key": { value: "FILE", help: "its private key" },
  "tls-ca": { value: "FILE", help: "the cluster's authority, which signs all certificates" },
  "tls-optional": {
    value: undefined,
    help: "serve callers without TLS and credentials, too, while a cluster changes over",
  },
  insecure: { value: undefined, help: "serve other machines without TLS: anybody may do all" },
  "insecure-listen": { value: undefined, help: "the same as --insecure" },
  version: { value: undefined, help: "print the version and exit" },
  help: { value: undefined, help: "print this text and exit" },
};

/** The file's fields and their JSON types. */
const fileFields: Readonly<
  Record<string, "text" | "number" | "size" | "count" | "flag" | "map" | "voters">
> = {
  id: "text",
  data: "text",
  listen: "text",
  advertise: "text",
  http: "text",
  redis: "text",
  redisProxy: "text",
  voters: "voters",
  join: "text",
  rejoin: "flag",
  peers: "map",
  memory: "size",
  leaseMs: "number",
  region: "text",
  zone: "text",
  shards: "number",
  nodes: "number",
  splitAbove: "number",
  autoUpgrade: "text",
  stopTimeout: "text",
  clientRate: "number",
  userRate: "number",
  trustOutages: "text",
  namespaceMetrics: "text",
  log: "text",
  logLevel: "text",
  tlsCert: "text",
  tlsKey: "text",
  tlsCa: "text",
  tlsOptional: "flag",
  insecure: "flag",
  insecureListen: "flag",
  witness: "flag",
  processes: "count",
};

const stopMsMost = 3_600_000;

/** Fields that may be empty: no HTTP, no other nodes. */
const mayBeEmpty: ReadonlySet<string> = new Set(["http", "redis", "redisProxy", "voters", "peers"]);

/** Flags about the start itself, which no file can give. */
const notFields: ReadonlySet<string> = new Set(["config", "format", "recover-from"]);

const paths: ReadonlySet<string> = new Set(["data", "log", "tlsCert", "tlsKey", "tlsCa"]);

/** A field's text, and where it was given. */
type Field = { readonly text: string; readonly origin: string };
type Given = ReadonlyMap<string, Field>;

/** Reads flags and the file that they name. @throws {UsageError} naming the mistake */
export function readNodeConfig(flags: Flags, folder: string): NodeConfig {
  return checked(fieldsIn(flags, folder));
}

/** The same as the text of each field that is given. @throws {UsageError} naming the mistake */
export function readNodeFields(flags: Flags, folder: string): ReadonlyMap<string, string> {
  const fields = fieldsIn(flags, folder);
  checked(fields);
  return new Map([...fields].map(([name, { text }]) => [name, text]));
}

function fieldsIn(flags: Flags, folder: string): Given {
  const path = flags.get("config");
  const file = path === undefined ? undefined : resolve(folder, path);
  const fields = file === undefined ? new Map<string, Field>() : fieldsOf(filledIn(file), file);
  for (const [name, text] of flags) {
    if (notFields.has(name)) continue;
    const field = name.replace(/-[a-z]/g, (letter) => letter.slice(1).toUpperCase());
    // A flag without a value counts as true.
    const given = { text: text === "" ? "true" : text, origin: `--${name}` };
    fields.set(field, fieldIn(folder, field, given));
  }
  return fields;
}

/** The file's fields, with the values of the variables that they name. */
function filledIn(path: string): Readonly<Record<string, unknown>> {
  return withVariables(readConfigObject(path), path, process.env) as Record<string, unknown>;
}

/**
 * Checks the content of a configuration file, existing or new.
 * @throws {UsageError} naming the mistake
 */
export function checkNodeFile(content: Readonly<Record<string, unknown>>, path: string): void {
  checked(fieldsOf(content, path));
}

function fieldsOf(content: Readonly<Record<string, unknown>>, path: string): Map<string, Field> {
  const fields = new Map<string, Field>();
  for (const [name, value] of Object.entries(content)) {
    const kind = Object.hasOwn(fileFields, name) ? fileFields[name] : undefined;
    const origin = `${path}: ${name}`;
    if (kind === undefined) {
      const names = Object.keys(fileFields).join(", ");
      throw new UsageError(`${path}: unknown field "${name}"; known are ${names}`);
    }
    const text = fieldText(kind, value, origin);
    fields.set(name, fieldIn(dirname(path), name, { text, origin }));
  }
  return fields;
}

/** Trims the field. A path is resolved from the folder where it was given. */
function fieldIn(folder: string, name: string, given: Field): Field {
  const { origin } = given;
  const text = given.text.trim();
  // Kubernetes leaves `$(NAME)` as it is when it knows no such variable.
  const unfilled = /\$(?:\(\w+\)|\{\w+\})/.exec(text)?.[0];
  if (unfilled !== undefined) {
    throw new UsageError(`${origin} is "${text}", but nobody has filled in ${unfilled}`);
  }
  if (text === "" && !mayBeEmpty.has(name)) {
    throw new UsageError(`${origin} is empty; give a value, or leave it out`);
  }
  return { text: paths.has(name) ? resolve(folder, text) : text, origin };
}

/** Converts a JSON value to the text that the flag of the same name would have. */
function fieldText(kind: string, value: unknown, origin: string): string {
  const isText = typeof value === "string";
  if (kind === "text" && isText) return value;
  // Filled-in templates often leave quotes around a number.
  if (kind === "number" && isNumber(value)) return String(value);
  if ((kind === "size" || kind === "count") && (isText || typeof value === "number"))
    return String(value);
  if (kind === "flag" && typeof value === "boolean") return String(value);
  if (kind === "map" && typeof value === "object" && value !== null && !Array.isArray(value)) {
    return Object.entries(value)
      .map(([id, address]) => `${id}=${String(address)}`)
      .join(",");
  }
  if (kind === "voters" && Array.isArray(value)) return value.map(voterText).join(",");
  const wanted = {
    voters: "a list of {id, address}",
    map: "an object of id: address",
    count: 'a number, or "auto"',
  };
  const other = kind === "size" ? "a size such as 1gb" : `a ${kind === "flag" ? "boolean" : kind}`;
  throw new UsageError(`${origin} must be ${wanted[kind as keyof typeof wanted] ?? other}`);
}

function isNumber(value: unknown): boolean {
  return typeof value === "number" || (typeof value === "string" && /^\s*\d+\s*$/.test(value));
}

function checked(given: Given): NodeConfig {
  const text = (name: string): string | undefined => given.get(name)?.text;
  const origin = (name: string): string => given.get(name)?.origin ?? `--${name}`;
  const id = text("id");
  const data = text("data");
  if (id === undefined) throw new UsageError("the node needs a name: --id n1, or id in --config");
  if (data === undefined) throw new UsageError("the node needs a data directory: --data DIR");
  if (!isNodeId(id)) throw new UsageError(`${origin("id")} "${id}" is not 1-64 of a-z 0-9 -`);
  const number = (name: string, fallback: number, low: number, high: number): number => {
    const value = text(name);
    return value === undefined ? fallback : wholeNumberFlag(origin(name), value, low, high);
  };
  const rate = (name: string): number | undefined => {
    return text(name) === undefined ? undefined : number(name, 1, 1, 1_000_000_000);
  };
  const { voters, founders } = firstVotersOf(text("voters"), origin("voters"));
  const nodes = number("nodes", Math.max(1, voters.length + founders.length), 1, limits.nodesMax);
  const join = text("join");
  if (join !== undefined && voters.length + founders.length > 0) {
    throw new UsageError(`${origin("join")} and ${origin("voters")} exclude each other`);
  }
  const listen = address(text("listen") ?? "127.0.0.1:7401", origin("listen"));
  const advertise = text("advertise");
  const optional = (name: string, fallback: string): string => {
    const value = text(name) ?? fallback;
    return value === "none" || value === "" ? "" : address(value, origin(name));
  };
  const insecureListen = text("insecureListen") === "true" || text("insecure") === "true";
  const tls = tlsOf(text);
  const http = optional("http", "127.0.0.1:7501");
  const redis = optional("redis", "none");
  const redisProxy = optional("redisProxy", "none");
  const isFree = insecureListen || tls !== undefined;
  for (const one of [listen, http, redis, redisProxy]) if (!isFree) demandLoopback(one);
  return {
    id,
    data: isAbsolute(data) ? data : resolve(data),
    listen,
    advertise:
      advertise === undefined
        ? advertisedBy(listen, addressesFor(id, [...voters, ...founders], join))
        : reachable(advertise, origin("advertise")),
    http,
    redis,
    redisProxy,
    voters,
    founders,
    join: join && addressesOf(join, origin("join")),
    rejoins: text("rejoin") === "true",
    peers: peersOf(text("peers"), origin("peers")),
    memoryBytes: memoryOf(text("memory") ?? usualMemory(), origin("memory")),
    witness: text("witness") === "true",
    leaseMs: leaseOf(text("leaseMs") ?? "1000", origin("leaseMs")),
    region: text("region") ?? "local",
    zone: text("zone") ?? id,
    shards: number("shards", firstShardsFor(nodes), 1, limits.shardsMax),
    nodes,
    splitAbove: text("splitAbove") === undefined ? undefined : number("splitAbove", 2, 2, 1000),
    autoUpgrade: isOn(text("autoUpgrade") ?? "on", origin("autoUpgrade")),
    rates: { perClient: rate("clientRate"), perUser: rate("userRate") },
    stopMsMax: stopMsOf(text("stopTimeout") ?? "25s", origin("stopTimeout")),
    trustsOutages: isOn(text("trustOutages") ?? "off", origin("trustOutages")),
    processes: text("processes") ?? "1",
    namespaceMetrics: isOn(text("namespaceMetrics") ?? "on", origin("namespaceMetrics")),
    log: text("log"),
    logLevel: levelOf(text("logLevel") ?? "info", origin("logLevel")),
    insecureListen,
    ...(tls && { tls }),
  };
}

/** @throws {UsageError} when only some of the files are given */
function tlsOf(text: (name: string) => string | undefined): NodeConfig["tls"] {
  const [cert, key, ca] = ["tlsCert", "tlsKey", "tlsCa"].map(text);
  const optional = text("tlsOptional") === "true";
  if (cert !== undefined && key !== undefined && ca !== undefined) {
    return { cert, key, ca, optional };
  }
  if (cert === undefined && key === undefined && ca === undefined && !optional) return undefined;
  throw new UsageError("TLS needs all of --tls-cert, --tls-key and --tls-ca");
}

/** What the configuration knows of addresses: this node's own, and those of others. */
function addressesFor(
  id: string,
  named: readonly Founder[],
  join: string | undefined,
): ConfiguredAddresses {
  return {
    own: named.find((one) => one.id === id)?.address,
    others: [...named.map(({ address: one }) => one), ...(join?.split(",") ?? [])],
  };
}

function addressesOf(text: string, origin: string): string {
  const parts = text.split(",").map((one) => address(one.trim(), origin));
  return parts.join(",");
}

/** The memory for items in bytes. @throws {UsageError} when the size is malformed or too small */
export function memoryOf(text: string, origin: string): number {
  const bytes = parseSize(text);
  const least = 16 * 1024 * 1024;
  if (bytes !== undefined && bytes >= least) return bytes;
  const why = bytes === undefined ? "" : ", which is less";
  throw new UsageError(`${origin} is "${text}"${why}; it must be a size of at least 16mb, as 1gb`);
}

function levelOf(text: string, origin: string): LogLevel {
  const level = logLevels.find((one) => one === text);
  if (level !== undefined) return level;
  throw new UsageError(`${origin} is "${text}"; it must be one of ${logLevels.join(", ")}`);
}

function isOn(text: string, origin: string): boolean {
  if (text === "on" || text === "off") return text === "on";
  throw new UsageError(`${origin} is "${text}"; it must be on or off`);
}

function stopMsOf(text: string, origin: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined && ms >= 0 && ms <= stopMsMost) return ms;
  throw new UsageError(`${origin} is "${text}"; allowed are 0s to 1h`);
}

function leaseOf(text: string, origin: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined && isLease(ms)) return ms;
  throw new UsageError(`${origin} is "${text}"; allowed are 200 to 60000 milliseconds`);
}

function peersOf(text: string | undefined, origin: string): Map<NodeId, string> {
  const peers = new Map<NodeId, string>();
  for (const part of (text ?? "").split(",").filter((one) => one !== "")) {
    const [id = "", where = ""] = part.split("=", 2);
    if (!isNodeId(id)) throw new UsageError(`${origin}: "${part}" is not of the form id=host:port`);
    peers.set(id, address(where, `${origin}: ${id}`));
  }
  return peers;
}

export function configPath(directory: string): string {
  return join(directory, "config.json");
}
