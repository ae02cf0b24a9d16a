// Derives each node's flags for `holdfast --processes N`. The first node uses the given flags, so N
// can change later. The others get numbered ids, the following ports, and subdirectories of its
// data directory. All share one zone, by default a zone of their own.

import { existsSync } from "node:fs";
import { availableParallelism } from "node:os";
import { basename, dirname, join } from "node:path";
import { isNodeId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { type Flags, integerFlag, UsageError } from "../config/flags.js";
import { type NodeConfig, requireAddressable } from "../config/node-config.js";
import type { LocalNode } from "../local-members.js";

/** HTTP ports are usually 100 above those of gRPC. */
const { processesMax } = limits;
const memoryMin = 16 * 1024 * 1024;

/** Parses the node count, "N" or "auto". @throws {UsageError} when it is neither */
export function parseProcessCount(text: string): number {
  if (text === "auto") return Math.min(availableParallelism(), processesMax);
  return integerFlag("--processes", text, 1, processesMax);
}

/** All nodes that a machine with this configuration could run, in order. */
export function possibleNodes(config: NodeConfig): LocalNode[] {
  return Array.from({ length: processesMax }, (_, at) => nodeAt(config, at));
}

function nodeAt({ id, data }: NodeConfig, at: number): LocalNode {
  const childId = `${id}-${at + 1}`;
  return at === 0 ? { id, directory: data } : { id: childId, directory: join(data, childId) };
}

/**
 * The flags of each process.
 * @param config the configuration resolved from `given`
 * @throws {UsageError} when they cannot be divided
 */
export function planProcesses(
  given: Flags,
  config: NodeConfig,
  processes: number,
  exists: (path: string) => boolean = existsSync,
): Flags[] {
  const { id, memoryBytes, zone, voters, founders, join: joined } = config;
  const memory = Math.floor(memoryBytes / processes);
  if (memory < memoryMin) {
    throw new UsageError(`--memory is too small for ${processes} processes of at least 16mb each`);
  }
  requireAddressable(memory);
  const voterCount = voters.length + founders.length;
  const isStandalone = joined === undefined && voterCount === 0;
  const all = Array.from({ length: processes }, (_, at) => {
    const flags = new Map(given);
    // The shared configuration file may also request several processes.
    if (given.has("config")) flags.set("processes", "1");
    else flags.delete("processes");
    flags.set("id", id).set("zone", zone).set("memory", `${memory}`);
    // By default, assume that the other listed machines run the same number of nodes.
    if (config.nodes === Math.max(1, voterCount)) flags.set("nodes", `${config.nodes * processes}`);
    if (at === 0) return flags;
    const { id: childId, directory } = nodeAt(config, at);
    if (!isNodeId(childId))
      throw new UsageError(`derived node ID "${childId}" is too long; shorten --id`);
    flags.set("id", childId).set("data", directory);
    for (const name of ["listen", "advertise", "http", "redis"] as const) {
      if (config[name] !== "") flags.set(name, withPortOffset(config[name], at));
    }
    if (config.redisProxy !== "") flags.set("redis-proxy", withPortOffset(config.redisProxy, at));
    if (isStandalone) flags.set("voters", `${id}@${config.advertise}`);
    // A node without its own certificate uses the first node's.
    if (
      config.tls !== undefined &&
      exists(childFile(config.tls.cert, id, childId)) &&
      basename(config.tls.cert).includes(id)
    ) {
      flags.set("tls-cert", childFile(config.tls.cert, id, childId));
      flags.set("tls-key", childFile(config.tls.key, id, childId));
    }
    return flags;
  });
  requireDistinctPorts(all, config);
  return all;
}

/**
 * Points the other nodes at a recovered first node. The given flags describe the lost cluster, or
 * the live one during a rehearsal.
 */
export function joiningFirstNode(planned: readonly Flags[], first: NodeConfig): Flags[] {
  // The two flags exclude each other, and a configuration file may have set either.
  const [name, value] =
    first.join === undefined
      ? ["voters", `${first.id}@${first.advertise}`]
      : ["join", first.advertise];
  return planned.map((flags, at) => (at === 0 ? flags : new Map(flags).set(name, value)));
}

/** The address with its port increased by an offset. */
function withPortOffset(address: string, offset: number): string {
  const colon = address.lastIndexOf(":");
  const port = Number(address.slice(colon + 1)) + offset;
  if (port <= 65_535) return `${address.slice(0, colon)}:${port}`;
  throw new UsageError(
    `process ${offset + 1} would need a port above 65535; lower that of ${address}`,
  );
}

/** The path of a node's own certificate or key, next to the first node's file. */
function childFile(path: string, id: string, childId: string): string {
  return join(dirname(path), basename(path).replace(id, childId));
}

function requireDistinctPorts(all: readonly Flags[], first: NodeConfig): void {
  const addresses = [first.listen, first.http, first.redis, first.redisProxy];
  const names = ["listen", "http", "redis", "redis-proxy"];
  const more = all.slice(1).flatMap((flags) => names.flatMap((name) => flags.get(name) ?? []));
  const ports = [...addresses, ...more].filter((one) => one !== "" && one !== "none");
  const numbers = ports.map((one) => one.slice(one.lastIndexOf(":") + 1));
  const duplicate = numbers.find((port, at) => numbers.indexOf(port) !== at);
  if (duplicate === undefined) return;
  throw new UsageError(
    `two of these ${all.length} nodes would use port ${duplicate}; choose ports further apart`,
  );
}
