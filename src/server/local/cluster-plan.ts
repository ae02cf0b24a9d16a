// Plans the nodes of a local cluster: directories, ports, initial voters and config files. Changes
// that a user made in an existing file are kept, unless a flag overrides them.

import { existsSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { targetVoterCount } from "../../core/control/leader/voters.js";
import { defaultShardCount } from "../../model/first-shards.js";
import { nodeId, type StoreId, storeId } from "../../model/ids.js";
import { defaultMemory } from "../../platform/default-memory.js";
import { formatStore, requireUnlocked } from "../../platform/level-log-store.js";
import { makeDirectory } from "../../platform/make-directory.js";
import { readConfigObject } from "../config/config-file.js";
import { checkNodeFile, configPath } from "../config/node-config.js";
import { tlsPathsOf } from "./credential-paths.js";

/** The launcher's flags. */
export type ClusterSpec = {
  readonly nodes: number;
  /** The regions of n1, n2, …, the home region first; undefined means unchanged, or one region. */
  readonly regions?: readonly string[] | undefined;
  /** Undefined means unchanged, or the default. Cannot be changed in an existing cluster. */
  readonly shards: number | undefined;
  /** Absolute path. */
  readonly data: string;
  readonly basePort: number;
  /** Undefined means unchanged, or the default. */
  readonly memory: string | undefined;
  /** Like `shards`. */
  readonly leaseMs: number | undefined;
  /** Like `shards`. */
  readonly oneSlot?: true | undefined;
  /** Whether nodes use TLS and require credentials. Default: false. */
  readonly secure?: boolean;
};

export type PlannedNode = {
  readonly id: string;
  readonly directory: string;
  readonly config: string;
  readonly address: string;
  readonly httpAddress: string;
  /** The addresses for cluster and standalone Redis clients; "none" disables one. */
  readonly redisAddresses?: { readonly redis: string; readonly redisProxy: string };
};

type Voter = { readonly id: string; readonly storeId: string; readonly address: string };
type ConfigFile = Readonly<Record<string, unknown>>;

/** HTTP ports are this much higher than gRPC ports. */
const httpPortOffset = 100;
/**
 * The offset of the Redis ports. Beyond a certain node count, they would overlap the HTTP ports.
 */
const redisPortOffset = 150;
const redisProxyPortOffset = 50;
const redisNodesMax = 50;

/** The nodes of the cluster. Creates no files. */
export function planCluster(options: ClusterSpec): PlannedNode[] {
  return Array.from({ length: options.nodes }, (_, at) => planNode(options, at));
}

/**
 * Formats the stores and writes every node's config file. Changes nothing if it throws.
 * @returns a line for each flag that cannot change an existing cluster
 * @throws {UsageError} when an existing config file is unreadable or invalid
 * @throws {DataDirectoryError} when a node of the cluster is running
 */
export async function prepareCluster(
  options: ClusterSpec,
  planned: readonly PlannedNode[],
): Promise<string[]> {
  const current = planned.map((node) => readConfig(node.config));
  const existing = current.find((config) => votersIn(config) !== undefined);
  const placeholders = new Map(planned.map((node) => [node.id, noStore]));
  for (const [path, config] of configsOf(options, planned, current, placeholders)) {
    checkNodeFile(config, path);
  }
  for (const node of planned) await requireUnlocked(node.directory);
  // All stores are formatted before the first file names them, so an interrupted start can be
  // repeated.
  const stores = new Map<string, StoreId>();
  for (const node of planned) stores.set(node.id, await formatStore(node.directory));
  for (const [path, config] of configsOf(options, planned, current, stores))
    writeConfig(path, config);
  return existing === undefined ? [] : ignoredOptions(options, existing);
}

/** A placeholder for the identity of a store that does not exist yet. */
const noStore = storeId("0".repeat(32));

/** The contents of all config files, by path. */
function configsOf(
  options: ClusterSpec,
  planned: readonly PlannedNode[],
  current: readonly (ConfigFile | undefined)[],
  stores: ReadonlyMap<string, StoreId>,
): [string, ConfigFile][] {
  const existing = current.find((config) => votersIn(config) !== undefined);
  const voters = (votersIn(existing) ?? newVoters(options, stores)).map((voter) => {
    const address = planned.find((node) => node.id === voter.id)?.address ?? voter.address;
    return { ...voter, address };
  });
  return planned.map((node, at) => {
    // The plan omits removed nodes, so its positions may differ from their numbers.
    const region = options.regions?.[Number(node.id.slice(1)) - 1];
    const location = region === undefined ? {} : { region };
    const before = { ...fixedSettingsIn(existing ?? {}), ...current[at], ...location };
    const config = configOf(options, node, voters, before);
    return [
      node.config,
      existing === undefined ? { ...config, ...fixedSettingsIn(options) } : config,
    ];
  });
}

/** Settings that are fixed when a cluster is created. */
const immutableSettings = [
  { flag: "--shards", field: "shards" },
  { flag: "--lease-ms", field: "leaseMs" },
  { flag: "--one-slot", field: "oneSlot" },
] as const;

function fixedSettingsIn(from: { readonly [field: string]: unknown }): ConfigFile {
  const fields = immutableSettings.filter(({ field }) => from[field] !== undefined);
  return Object.fromEntries(fields.map(({ field }) => [field, from[field]]));
}

function ignoredOptions(options: ClusterSpec, existing: ConfigFile): string[] {
  const lines: string[] = [];
  for (const { flag, field } of immutableSettings) {
    const [wanted, current] = [options[field], existing[field]];
    if (wanted === undefined || wanted === current) continue;
    if (current === undefined && wanted !== true) continue;
    const [given, made] =
      wanted === true ? [flag, "without it"] : [`${flag} ${wanted}`, `with ${current}`];
    lines.push(
      `${given} is ignored: the cluster in ${options.data} was made ${made}; ` +
        "to create a new cluster, use another --data",
    );
  }
  return lines;
}

export function planNode(options: Pick<ClusterSpec, "data" | "basePort">, at: number): PlannedNode {
  const id = nodeId(`n${at + 1}`);
  const directory = join(options.data, id);
  return {
    id,
    directory,
    config: configPath(directory),
    address: `127.0.0.1:${options.basePort + at}`,
    httpAddress: `127.0.0.1:${options.basePort + httpPortOffset + at}`,
    redisAddresses: {
      redis: redisAddress(options.basePort + redisPortOffset, at),
      redisProxy: redisAddress(options.basePort + redisProxyPortOffset, at),
    },
  };
}

function redisAddress(first: number, at: number): string {
  const port = first + at;
  return at < redisNodesMax && port <= 65_535 ? `127.0.0.1:${port}` : "none";
}

/** Returns the plan without the Redis ports that are already in use. */
export function withoutBusyRedisPorts(
  planned: readonly PlannedNode[],
  taken: readonly string[],
): PlannedNode[] {
  const unlessTaken = (address: string) => (taken.includes(address) ? "none" : address);
  return planned.map((node) => {
    const { redis = "none", redisProxy = "none" } = node.redisAddresses ?? {};
    return {
      ...node,
      redisAddresses: { redis: unlessTaken(redis), redisProxy: unlessTaken(redisProxy) },
    };
  });
}

/** The initial voters: as many as the node count calls for, spread over the regions. */
function newVoters(options: ClusterSpec, stores: ReadonlyMap<string, StoreId>): Voter[] {
  const seen = new Map<string, number>();
  const ranked = [...stores].map(([id, storeId], at) => {
    const region = options.regions?.[at] ?? "";
    const rank = seen.get(region) ?? 0;
    seen.set(region, rank + 1);
    return { id, storeId, rank, at };
  });
  return ranked
    .sort((a, b) => a.rank - b.rank || a.at - b.at)
    .slice(0, targetVoterCount(options.nodes))
    .sort((a, b) => a.at - b.at)
    .map(({ id, storeId }) => ({ id, storeId, address: "" }));
}

function configOf(
  options: ClusterSpec,
  node: PlannedNode,
  voters: readonly Voter[],
  current: ConfigFile,
): ConfigFile {
  return {
    region: "local",
    zone: node.id,
    memory: defaultMemory(options.nodes),
    leaseMs: 1000,
    shards: defaultShardCount(options.nodes),
    peers: {},
    ...current,
    id: node.id,
    data: node.directory,
    listen: node.address,
    http: node.httpAddress,
    ...node.redisAddresses,
    voters,
    nodes: options.nodes,
    log: join(node.directory, "node.log"),
    ...(options.memory === undefined ? {} : { memory: options.memory }),
    // The launcher itself remembers that a cluster was secured.
    insecure: !options.secure,
    ...(options.secure ? tlsFieldsOf(options, node) : {}),
  };
}

function tlsFieldsOf({ data }: ClusterSpec, { directory }: PlannedNode): ConfigFile {
  const { cert: tlsCert, key: tlsKey, ca: tlsCa } = tlsPathsOf(data, directory);
  return { tlsCert, tlsKey, tlsCa };
}

function readConfig(path: string): ConfigFile | undefined {
  return existsSync(path) ? readConfigObject(path) : undefined;
}

function votersIn(config: ConfigFile | undefined): Voter[] | undefined {
  const voters = config?.["voters"];
  return Array.isArray(voters) && voters.length > 0 ? (voters as Voter[]) : undefined;
}

function writeConfig(path: string, config: ConfigFile): void {
  makeDirectory(dirname(path));
  writeFileSync(`${path}.new`, `${JSON.stringify(config, undefined, 2)}\n`);
  renameSync(`${path}.new`, path);
}
