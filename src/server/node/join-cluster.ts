// `holdfast --join HOST:PORT`: queries any node for the cluster's voters. A new node saves them, so
// that it can start again even if that node is gone. A member takes only their addresses.

import dns from "node:dns/promises";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type ChannelCredentials, credentials } from "@grpc/grpc-js";
import type { NodeDriver } from "../../driver/node.js";
import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import { CacheError } from "../../model/cache-error.js";
import { outdatedClusterAdvice, supportedVersions } from "../../model/cluster-version.js";
import { isNodeId, storeId } from "../../model/ids.js";
import { makeDirectory } from "../../platform/make-directory.js";
import { credentialsFor } from "../../platform/peer/peer-credentials.js";
import { renameDurably } from "../../platform/sync-path.js";
import { TlsListener } from "../../platform/tls-listener.js";
import type { TlsMaterial } from "../../platform/tls-material.js";
import { readJsonFile } from "../config/config-file.js";
import type { ConfiguredVoter } from "../config/configured-voters.js";
import { UsageError } from "../config/flags.js";
import type { NodeConfig } from "../config/node-config.js";
import { loadTlsMaterial } from "../config/node-security.js";
import { createNodeClient, NoResponse, queryNode } from "./query-node.js";
import { StartupServer } from "./startup-server.js";

/** The request timeout. A status request waits up to a second for nodes that do not report. */
const requestMsMax = 2000;
const pauseMs = 250;
/** Milliseconds before a node without a log starts with the voters that it saved earlier. */
const memberTimeoutMs = 1000;
/** Milliseconds before joining fails: when no node responds, and when there is no leader. */
const waitLimitMs = { silent: 10_000, leaderless: 60_000 };
/** The pause between the queries of a member that is not registered yet. */
const refreshMs = 2000;
/** The delay before reporting what the node is waiting for. */
const reportAfterMs = 700;

/**
 * The result of a search. `silent`: no node responds. `leaderless`: a node responds, but has no
 * leader that could admit this one.
 */
type SearchResult = {
  readonly clusterId: string;
  /** The ID of the node that responded. */
  readonly answeredBy: string;
  readonly voters: readonly ConfiguredVoter[];
} & (
  | { readonly kind: "cluster" }
  | { readonly kind: "silent" | "leaderless"; readonly reason: string }
);

const silent = (reason: string): SearchResult => ({
  kind: "silent",
  reason,
  clusterId: "",
  answeredBy: "",
  voters: [],
});

/**
 * Where the node asks for its cluster: at `--join`, or at initial voters that do not include it.
 */
export function joinAddressesOf({ id, founders, join: addresses }: NodeConfig): readonly string[] {
  if (founders.some((one) => one.id === id)) return [];
  return addresses?.split(",") ?? founders.map(({ address }) => address);
}

/**
 * Adds the cluster's voters to a new node's configuration. It waits for initial voters without a
 * limit, since all nodes may be started at once.
 * @param print called with a line about what the node waits for
 * @throws {UsageError} when no node responds, or a live node has the same name
 * @throws {CacheError} NO_LEADER when the responding nodes have no leader
 */
export async function withClusterVoters(
  config: NodeConfig,
  print: (line: string) => void = () => undefined,
  timeoutMs = waitLimitMs,
): Promise<NodeConfig> {
  const { data, id } = config;
  const addresses = joinAddressesOf(config);
  if (addresses.length === 0) return config;
  const file = votersPath(data);
  const hasSavedVoters = existsSync(file);
  const startedAt = Date.now();
  let printed = "";
  using material = config.tls && (await loadTlsMaterial(config));
  const allowPlaintext = config.tls?.optional === true;
  const tls = material && new TlsListener({ material, allowPlaintext });
  await using server = await StartupServer.open(config.http, tls);
  const credentialSources = credentialSourcesOf(config, material);
  for (;;) {
    const search = await findCluster(addresses, credentialSources, hasSavedVoters ? undefined : id);
    if (search.kind === "cluster") {
      makeDirectory(data);
      writeFileSync(`${file}.new`, `${JSON.stringify(search.voters, undefined, 2)}\n`, {
        flush: true,
      });
      renameDurably(`${file}.new`, file);
      return { ...config, join: addresses.join(","), voters: search.voters, founders: [] };
    }
    const { kind, reason } = search;
    const waitedMs = Date.now() - startedAt;
    if (hasSavedVoters && waitedMs >= memberTimeoutMs) {
      const voters = savedVoters(data);
      return { ...config, join: addresses.join(","), voters, founders: [] };
    }
    if (config.join !== undefined && waitedMs >= timeoutMs[kind]) {
      throw joinError(kind, config.join, reason);
    }
    server.reason = `is waiting to join: ${reason}`;
    if (waitedMs >= reportAfterMs && reason !== printed) {
      printed = reason;
      print(`${id} ${server.reason}`);
    }
    await delay(pauseMs);
  }
}

/**
 * Gives a running member the current addresses of its voters, which may all have moved while it was
 * down. Resolves once the node is registered or has stopped.
 */
export async function refreshAddresses(
  node: NodeDriver,
  { config, material }: { readonly config: NodeConfig; readonly material: TlsMaterial | undefined },
  warn: (line: string) => void,
): Promise<void> {
  const addresses = new Set(joinAddressesOf(config));
  const flag = config.join === undefined ? "--voters" : "--join";
  const query = async (address: string): Promise<void> => {
    const found = await findCluster([address], credentialSourcesOf(config, material), undefined);
    const own = node.state.clusterId ?? node.options.start.clusterId;
    if (node.stopped || own === undefined || found.clusterId === "") return;
    if (found.clusterId === own) {
      // Without a leader, no registry has learned of a move, not even of the responding node's.
      // ⚑ reached-address-is-believed
      if (isNodeId(found.answeredBy)) node.directory.learnAddress(found.answeredBy, address);
      for (const one of found.voters)
        if (one.address !== "") node.directory.addListedAddress(one.id, one.address);
      return;
    }
    addresses.delete(address);
    const reason = `${address} belongs to cluster ${found.clusterId}, but ${node.self} to ${own}`;
    warn(`${flag} is ignored: ${reason}`);
  };
  while (addresses.size > 0 && !node.stopped && node.member === undefined) {
    await Promise.all([...addresses].map(query));
    await delay(refreshMs, undefined, { ref: false });
  }
}

/** During a migration to TLS, some nodes may not have it yet. */
function credentialSourcesOf(
  { tls }: NodeConfig,
  material: TlsMaterial | undefined,
): (() => ChannelCredentials)[] {
  return [
    ...(material === undefined ? [] : [() => credentialsFor(material)]),
    ...(material === undefined || tls?.optional ? [credentials.createInsecure] : []),
  ];
}

function joinError(kind: "silent" | "leaderless", addresses: string, reason: string): Error {
  if (kind === "leaderless") return new CacheError("NO_LEADER", reason);
  return new UsageError(`cannot join a cluster at --join ${addresses}: ${reason}`);
}

function votersPath(data: string): string {
  return join(data, "cluster.json");
}

/** The voters at the time when the node joined; none if it did not. */
export function savedVoters(data: string): readonly ConfiguredVoter[] {
  const file = votersPath(data);
  return existsSync(file) ? (readJsonFile(file) as readonly ConfiguredVoter[]) : [];
}

/** The first cluster with a leader at these addresses, or else the most informative response. */
async function findCluster(
  addresses: readonly string[],
  credentialSources: readonly (() => ChannelCredentials)[],
  newId: string | undefined,
): Promise<SearchResult> {
  let best: SearchResult | undefined;
  for (const address of addresses) {
    for (const method of credentialSources) {
      const search = await queryCluster(address, method(), newId);
      if (search.kind === "cluster") return search;
      if (best?.kind !== "leaderless") best = search;
    }
  }
  const isOnlyOne = best?.kind === "leaderless" || addresses.length === 1;
  if (best !== undefined && isOnlyOne) return best;
  return silent(`no response from ${addresses.join(", ")}`);
}

/**
 * The voters according to the node at this address.
 * @param newId the new node's name, which no live node may have
 */
async function queryCluster(
  address: string,
  channelCredentials: ChannelCredentials,
  newId: string | undefined,
): Promise<SearchResult> {
  // A new node has no other way in, so it allows for a slow name server, which grpc-js asks again.
  const startedAt = performance.now();
  if (newId !== undefined) await dns.lookup(address.replace(/^\[|\]?:\d+$/g, "")).catch(() => {});
  const lookupMs = performance.now() - startedAt;
  const client = createNodeClient(address, channelCredentials);
  const status = await queryNode(client, admin.getStatus, {}, requestMsMax + lookupMs);
  const raft = await queryNode(client, admin.raftStatus, {}, requestMsMax);
  client.close();
  if (status instanceof NoResponse) return silent(`${address}: ${status.reason}`);
  if (raft instanceof NoResponse) return silent(`${address}: ${raft.reason}`);
  const taken = status.nodes.find((node) => node.id === newId && (node.pid ?? 0) > 0);
  if (taken !== undefined) {
    throw new UsageError(`node ID ${newId} is in use at ${taken.address}; choose another --id`);
  }
  const voters = raft.members.filter((member) => member.voter).map(voterOf);
  const { clusterId, answeredBy } = status;
  const found = { clusterId, answeredBy, voters };
  if (clusterId === "" || (status.leader ?? "") === "" || voters.length === 0) {
    const names = voters.map(({ id }) => id).join(", ");
    const isBootstrapped = voters.length > 0;
    const problem = isBootstrapped
      ? `its cluster has no Raft leader; it needs a majority of its voters ${names}`
      : "its cluster is not bootstrapped yet";
    const reason = `${answeredBy} at ${address} answers, but ${problem}`;
    return { kind: "leaderless", reason, ...found };
  }
  // This is no reason to give up at once, since the leader may be about to migrate the cluster.
  if (status.clusterVersion < supportedVersions.oldest) {
    const problem = `runs below cluster version ${supportedVersions.oldest}`;
    const reason = `${answeredBy} at ${address} ${problem}: ${outdatedClusterAdvice}`;
    return { kind: "leaderless", reason, ...found };
  }
  // A node that began with these voters could reach no peer.
  if (!voters.some((voter) => voter.id === status.leader && voter.address !== "")) {
    const reason = `${answeredBy} at ${address} does not know its leader's address yet`;
    return { kind: "leaderless", reason, ...found };
  }
  return { kind: "cluster", ...found };
}

function voterOf(member: cache.v1.RaftMember.$Properties): ConfiguredVoter {
  const { node, storeId: store, address } = member;
  const id = node ?? "";
  if (!isNodeId(id)) throw new UsageError(`the cluster reported an invalid voter ID "${id}"`);
  return { id, storeId: storeId(store ?? ""), address: address ?? "" };
}
