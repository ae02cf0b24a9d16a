// Determines from a node's data directory and flags whether it creates, joins or resumes a cluster,
// and completes its configuration accordingly. Only a new node that joins waits for other nodes
// here.

import {
  type DataDirectory,
  decideStart,
  type NodeStart,
} from "../../driver/raft/start-decision.js";
import { CacheError } from "../../model/cache-error.js";
import { openLogStore } from "../../platform/level-log-store.js";
import type { ConfiguredVoter } from "../config/configured-voters.js";
import { UsageError } from "../config/flags.js";
import type { NodeConfig } from "../config/node-config.js";
import { joinAddressesOf, savedVoters, withClusterVoters } from "./join-cluster.js";
import { isMarkedRemoved } from "./rejoin.js";

/** In `config`, the ID is the one to run under, and the voters only supply addresses. */
export type PreparedStart = { readonly config: NodeConfig; readonly start: NodeStart };

/**
 * @param print called with a line about what the node waits for
 * @throws {UsageError} when the flags contradict the directory, or joining fails
 * @throws {CacheError} CORRUPT when the directory must not be used
 */
export async function prepareStart(
  given: NodeConfig,
  directory: DataDirectory,
  print: (line: string) => void,
): Promise<PreparedStart> {
  const saved = savedVoters(given.data);
  const start = decideFor(given, directory, saved);
  if (start.kind === "new" && joinAddressesOf(given).length > 0) {
    const config = await withClusterVoters(given, print);
    return { config, start: decideFor(config, directory, config.voters) };
  }
  const { id } = start.self;
  const zone = given.zone === given.id ? id : given.zone;
  // The flags of a recovered node describe the lost cluster, or the live one during a rehearsal.
  if (start.kind === "recovered") {
    return { config: { ...given, id, zone, voters: [], founders: [], join: undefined }, start };
  }
  const renamed = <T extends { readonly id: string }>(list: readonly T[]): T[] =>
    list.map((one) => (one.id === given.id ? { ...one, id } : one));
  const voters = [...saved, ...renamed(given.voters)];
  return { config: { ...given, id, zone, voters, founders: renamed(given.founders) }, start };
}

/**
 * How a node with this configuration would start; undefined if it would discard its store first.
 * Throws as `prepareStart` does.
 */
export async function previewStart(config: NodeConfig): Promise<NodeStart | undefined> {
  if (config.rejoins && isMarkedRemoved(config.data)) return undefined;
  const opened = await openLogStore(config.data);
  await opened.close();
  return decideFor(config, opened, savedVoters(config.data));
}

/** @param clusterVoters the voters of the cluster that the node joins, as far as they are known */
function decideFor(
  config: NodeConfig,
  directory: DataDirectory,
  clusterVoters: readonly ConfiguredVoter[],
): NodeStart {
  const { id, data } = config;
  const flags =
    joinAddressesOf(config).length > 0
      ? { id, voters: [], founders: [], join: clusterVoters }
      : { id, voters: config.voters, founders: config.founders.map((one) => one.id) };
  try {
    return decideStart(directory, flags);
  } catch (error) {
    const isUsage = error instanceof CacheError && error.code === "INVALID_ARGUMENT";
    throw isUsage ? new UsageError(`${data}: ${error.message}`) : error;
  }
}
