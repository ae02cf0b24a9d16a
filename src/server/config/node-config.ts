// The configuration of one node: defaults, overridden by a JSON file, overridden by flags.
// Everything is checked here, and every error names the field and where it was given.

import { dirname, isAbsolute, join, resolve } from "node:path";
import type { ClientRates } from "../../api/admission/rate-limiter.js";
import { isValidLease } from "../../model/cluster-settings.js";
import { defaultShardCount } from "../../model/first-shards.js";
import { isNodeId, type NodeId } from "../../model/ids.js";
import { arenaBytesMax, limits } from "../../model/limits.js";
import { parseDuration, parseSize } from "../../model/quantity.js";
import { defaultMemory } from "../../platform/default-memory.js";
import { type LogLevel, logLevels } from "../../platform/log-level.js";
import type { TlsPaths } from "../../platform/tls-material.js";
import {
  address,
  advertisedAddress,
  type ConfiguredAddresses,
  checkReachable,
  requireLoopback,
} from "./address.js";
import { readConfigObject } from "./config-file.js";
import { type ConfiguredVoter, type InitialVoter, initialVotersOf } from "./configured-voters.js";
import { type FlagSpecs, type Flags, helpFlag, integerFlag, UsageError } from "./flags.js";
import { flagNameOf, nodeFields, parseNodeFile } from "./node-fields.js";
import { withVariables } from "./variables.js";

export type NodeConfig = {
  /** The fields that a flag or the file has set. The others have their defaults. */
  readonly givenFields: ReadonlySet<string>;
  readonly id: NodeId;
  /** Absolute path. */
  readonly data: string;
  /** The gRPC address, "host:port". */
  readonly listen: string;
  /** The advertised address. It differs from `listen` behind a proxy or on 0.0.0.0. */
  readonly advertise: string;
  /** The HTTP address, "host:port"; empty means none. */
  readonly http: string;
  /** The "host:port" for Redis Cluster clients; empty if disabled. */
  readonly redis: string;
  /** The proxy address for standalone Redis clients, which serves any key; empty if disabled. */
  readonly redisProxy: string;
  /**
   * If empty, this node starts a new cluster alone, unless it joins or bootstraps one with others.
   */
  readonly voters: readonly ConfiguredVoter[];
  /** The nodes that bootstrap the cluster. All other nodes join through them. */
  readonly founders: readonly InitialVoter[];
  /** Some nodes of the cluster to join, "host:port,…". */
  readonly join: string | undefined;
  /** Whether a removed node discards its store and rejoins as a new node. */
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
  /** Only for a new cluster. */
  readonly oneSlot: boolean;
  /** The number of nodes that the initial shard placement waits for. */
  readonly nodes: number;
  /** Absolute path; undefined means standard output. */
  readonly log: string | undefined;
  /** Lines of lower levels are not written. */
  readonly logLevel: LogLevel;
  /** Split shards with more than this many times the mean load; undefined disables this rule. */
  readonly splitAbove: number | undefined;
  /** Whether this node allows the cluster version to rise automatically. */
  readonly autoUpgrade: boolean;
  /** The shutdown timeout, including handovers and the checkpoint. */
  readonly stopMsMax: number;
  /** The rate limits of clients and users. */
  readonly rates: ClientRates;
  /** Whether restored items stay valid however long the whole cluster was stopped. */
  readonly trustsOutages: boolean;
  /** Whether `/metrics` has rows for each namespace. */
  readonly namespaceMetrics: boolean;
  /** The number of nodes on this machine, unparsed: a number, or `auto`. */
  readonly processes: string;
  /** Whether it may serve other machines without TLS, which leaves access unrestricted. */
  readonly insecureListen: boolean;
  /** Absent means no TLS. Its files are absolute paths. */
  readonly tls?: TlsPaths & {
    /** Whether callers without TLS and credentials are accepted, too. */
    readonly optional: boolean;
  };
};

/** The flags of `holdfast`. */
export const nodeFlags: FlagSpecs = {
  config: { value: "FILE", help: "JSON configuration file; flags override its fields" },
  ...Object.fromEntries(Object.entries(nodeFields).map(([name, one]) => [flagNameOf(name), one])),
  format: { help: "initialize the data directory, print its store ID and exit" },
  "recover-from": {
    value: "DIR",
    help: "create a new cluster in --data from a backup or an old data directory, and exit",
  },
  "skip-journal": { help: "with --recover-from: start without the durable items of DIR" },
  "use-journal": { help: "with --recover-from: start with those items, which may be outdated" },
  version: { help: "print the version and exit" },
  help: helpFlag,
};

const idRule = "1-64 characters of a-z 0-9 -";
const stopMsLimit = 3_600_000;

/** A field's raw text and its source. */
type Field = { readonly text: string; readonly origin: string };
type RawFields = ReadonlyMap<string, Field>;

/** Reads flags and the file that they name. @throws {UsageError} describing the problem */
export function readNodeConfig(flags: Flags, folder: string): NodeConfig {
  return validate(collectFields(flags, folder));
}

/** Returns the raw text of each given field. @throws {UsageError} describing the problem */
export function readNodeFields(flags: Flags, folder: string): ReadonlyMap<string, string> {
  const fields = collectFields(flags, folder);
  validate(fields);
  return new Map([...fields].map(([name, { text }]) => [name, text]));
}

function collectFields(flags: Flags, folder: string): RawFields {
  const path = flags.get("config");
  const file = path === undefined ? undefined : resolve(folder, path);
  const fields =
    file === undefined ? new Map<string, Field>() : fileFields(expandVariables(file), file);
  for (const field of Object.keys(nodeFields)) {
    const name = flagNameOf(field);
    const text = flags.get(name);
    if (text === undefined) continue;
    // A flag without a value counts as true.
    const given = { text: text === "" ? "true" : text, origin: `--${name}` };
    fields.set(field, normalizeField(folder, field, given));
  }
  return fields;
}

/** The file's fields, with environment variables expanded. */
function expandVariables(path: string): Readonly<Record<string, unknown>> {
  return withVariables(readConfigObject(path), path, process.env) as Record<string, unknown>;
}

/**
 * Checks the content of a configuration file, existing or new.
 * @throws {UsageError} describing the problem
 */
export function checkNodeFile(content: Readonly<Record<string, unknown>>, path: string): void {
  validate(fileFields(content, path));
}

function fileFields(content: Readonly<Record<string, unknown>>, path: string): Map<string, Field> {
  const fields = new Map<string, Field>();
  for (const [name, text] of Object.entries(parseNodeFile(content, path))) {
    const origin = `${path}: ${name}`;
    fields.set(name, normalizeField(dirname(path), name, { text, origin }));
  }
  return fields;
}

/** Trims the field. A path is resolved from the folder where it was given. */
function normalizeField(folder: string, name: string, given: Field): Field {
  const { origin } = given;
  const text = given.text.trim();
  // Kubernetes leaves `$(NAME)` unexpanded if the variable is undefined.
  const unexpanded = /\$(?:\(\w+\)|\{\w+\})/.exec(text)?.[0];
  if (unexpanded !== undefined) {
    throw new UsageError(`${origin} is "${text}", but the variable ${unexpanded} was not expanded`);
  }
  if (text === "" && !nodeFields[name]?.mayBeEmpty) {
    throw new UsageError(`${origin} is empty; give a value or omit it`);
  }
  return { text: nodeFields[name]?.isPath ? resolve(folder, text) : text, origin };
}

// tidy: wiring, it has one line for each field
function validate(given: RawFields): NodeConfig {
  const text = (name: string): string | undefined => given.get(name)?.text;
  const orDefault = (name: string): string => text(name) ?? nodeFields[name]?.default ?? "";
  const origin = (name: string): string => given.get(name)?.origin ?? `--${name}`;
  const id = text("id");
  const data = text("data");
  if (id === undefined) throw new UsageError("a node ID is required: --id n1, or id in --config");
  if (data === undefined) throw new UsageError("a data directory is required: --data DIR");
  if (!isNodeId(id)) throw new UsageError(`${origin("id")} "${id}" is not ${idRule}`);
  const number = (name: string, fallback: number, low: number, high: number): number => {
    const value = text(name);
    return value === undefined ? fallback : integerFlag(origin(name), value, low, high);
  };
  const rate = (name: string) => (given.has(name) ? number(name, 1, 1, 1_000_000_000) : undefined);
  const listed = initialVotersOf(text("voters"), origin("voters"));
  // An initial voter that has lost its disk joins, with the file that all nodes share.
  const isOverridden =
    origin("join") === "--join" && given.has("join") && origin("voters") !== "--voters";
  const { voters, founders } = isOverridden ? { voters: [], founders: [] } : listed;
  const nodes = number("nodes", Math.max(1, voters.length + founders.length), 1, limits.nodesMax);
  const join = text("join");
  if (join !== undefined && voters.length + founders.length > 0) {
    const both = `${origin("join")} and ${origin("voters")}`;
    throw new UsageError(`${both} are mutually exclusive; omit the voters to join`);
  }
  const listen = address(orDefault("listen"), origin("listen"));
  const advertise = text("advertise");
  const optional = (name: string): string => {
    const value = orDefault(name);
    return value === "none" || value === "" ? "" : address(value, origin(name));
  };
  const insecureListen = text("insecureListen") === "true" || text("insecure") === "true";
  const tls = tlsOf(text);
  const http = optional("http");
  const [redis, redisProxy] = [optional("redis"), optional("redisProxy")];
  const allowsRemote = insecureListen || tls !== undefined;
  for (const one of [listen, http, redis, redisProxy]) if (!allowsRemote) requireLoopback(one);
  const memoryBytes = parseMemory(text("memory") ?? defaultMemory(), origin("memory"));
  return {
    givenFields: new Set(given.keys()),
    id,
    data: isAbsolute(data) ? data : resolve(data),
    listen,
    advertise:
      advertise === undefined
        ? advertisedAddress(listen, addressesFor(id, [...listed.voters, ...listed.founders], join))
        : checkReachable(advertise, origin("advertise")),
    http,
    redis,
    redisProxy,
    voters,
    founders,
    join: join && addressesOf(join, origin("join")),
    rejoins: text("rejoin") === "true",
    peers: parsePeers(text("peers"), origin("peers")),
    memoryBytes,
    witness: text("witness") === "true",
    leaseMs: parseLease(orDefault("leaseMs"), origin("leaseMs")),
    region: orDefault("region"),
    zone: text("zone") ?? id,
    shards: number("shards", defaultShardCount(nodes), 1, limits.shardsMax),
    oneSlot: text("oneSlot") === "true",
    nodes,
    splitAbove: text("splitAbove") === undefined ? undefined : number("splitAbove", 2, 2, 1000),
    autoUpgrade: parseOnOff(orDefault("autoUpgrade"), origin("autoUpgrade")),
    rates: { perClient: rate("clientRate"), perUser: rate("userRate") },
    stopMsMax: stopMsOf(text("stopTimeout") ?? stopTimeoutFor(memoryBytes), origin("stopTimeout")),
    trustsOutages: parseOnOff(orDefault("trustOutages"), origin("trustOutages")),
    processes: orDefault("processes"),
    namespaceMetrics: parseOnOff(orDefault("namespaceMetrics"), origin("namespaceMetrics")),
    log: text("log"),
    logLevel: parseLogLevel(orDefault("logLevel"), origin("logLevel")),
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
  throw new UsageError("TLS requires all of --tls-cert, --tls-key and --tls-ca");
}

/** Returns the configured addresses of this node and of its peers. */
function addressesFor(
  id: string,
  named: readonly InitialVoter[],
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
export function parseMemory(text: string, origin: string): number {
  const bytes = parseSize(text);
  const min = 16 * 1024 * 1024;
  if (bytes !== undefined && bytes >= min) return bytes;
  throw new UsageError(`${origin} is "${text}"; it must be a size of at least 16mb, such as 1gb`);
}

/** @throws {UsageError} when one process cannot address this much memory for items */
export function requireAddressable(memoryBytes: number): void {
  const gibMax = arenaBytesMax / 1024 ** 3;
  if (memoryBytes <= arenaBytesMax) return;
  const processes = Math.ceil(memoryBytes / arenaBytesMax);
  throw new UsageError(
    `--memory exceeds the ${gibMax}gb that one process can address; lower it, or split it over ` +
      `${processes} times as many processes with --processes`,
  );
}

function parseLogLevel(text: string, origin: string): LogLevel {
  const level = logLevels.find((one) => one === text);
  if (level !== undefined) return level;
  throw new UsageError(`${origin} is "${text}"; it must be one of ${logLevels.join(", ")}`);
}

function parseOnOff(text: string, origin: string): boolean {
  if (text === "on" || text === "off") return text === "on";
  throw new UsageError(`${origin} is "${text}"; it must be on or off`);
}

/** Time for the handover, and for a slow disk to write all items. The Helm chart uses the same. */
function stopTimeoutFor(memoryBytes: number): string {
  const ms = 5000 + Math.floor((20 * memoryBytes) / 2 ** 30) * 1000;
  return `${Math.min(stopMsLimit, Math.max(25_000, ms))}ms`;
}

function stopMsOf(text: string, origin: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined && ms >= 0 && ms <= stopMsLimit) return ms;
  throw new UsageError(`${origin} is "${text}"; it must be a duration from 0s to 1h`);
}

function parseLease(text: string, origin: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined && isValidLease(ms)) return ms;
  throw new UsageError(`${origin} is "${text}"; it must be from 200 to 60000 milliseconds`);
}

function parsePeers(text: string | undefined, origin: string): Map<NodeId, string> {
  const peers = new Map<NodeId, string>();
  for (const part of (text ?? "").split(",").filter((one) => one !== "")) {
    const [id = "", hostPort = ""] = part.split("=", 2);
    if (!isNodeId(id)) throw new UsageError(`${origin}: "${part}" is not of the form id=host:port`);
    peers.set(id, address(hostPort, `${origin}: ${id}`));
  }
  return peers;
}

export function configPath(directory: string): string {
  return join(directory, "config.json");
}
