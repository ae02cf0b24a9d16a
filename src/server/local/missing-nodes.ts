// Finds the nodes of an existing local cluster that should run but do not.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { cache } from "../../gen/messages.js";
import { adminServiceDefinition } from "../../gen/services.js";
import { nodeId } from "../../model/ids.js";
import { readStoreIdFile } from "../../platform/level-log-store.js";
import { readConfigObject } from "../config/config-file.js";
import { createNodeClient, NoResponse, queryNode } from "../node/query-node.js";
import type { ClusterSpec, PlannedNode } from "./cluster-plan.js";
import { adminCredentials } from "./local-credentials.js";
import type { NodeProcess } from "./node-process.js";
import { isNodeRunning } from "./stop-request.js";

type Cluster = Pick<ClusterSpec, "data" | "secure">;
type Members = cache.v1.GetStatusResponse["nodes"];

const { State } = cache.v1.NodeAddress;

const requestMsMax = 3000;
const joinMsMax = 60_000;
const pollMs = 100;

/** The nodes that have a config file, with its addresses. */
export function configuredNodes(possible: readonly PlannedNode[]): PlannedNode[] {
  return possible
    .filter(({ config }) => existsSync(config))
    .map((node) => {
      const { listen, http, redis = "none", redisProxy = "none" } = readConfigObject(node.config);
      const redisAddresses = { redis: String(redis), redisProxy: String(redisProxy) };
      return { ...node, address: String(listen), httpAddress: String(http), redisAddresses };
    });
}

export async function runningNodes(nodes: readonly PlannedNode[]): Promise<PlannedNode[]> {
  const areRunning = await Promise.all(nodes.map(({ directory }) => isNodeRunning(directory)));
  return nodes.filter((_, at) => areRunning[at]);
}

/** The nodes that are neither running nor removed from the cluster. */
export async function missingNodes(
  cluster: Cluster,
  nodes: readonly PlannedNode[],
  running: readonly PlannedNode[],
): Promise<PlannedNode[]> {
  const stopped = nodes.filter((node) => !running.includes(node));
  if (stopped.length === 0) return [];
  const members = await queryMembers(cluster, running);
  const removed =
    members?.filter(({ state }) => state === State.GONE).map(({ id }) => id) ??
    (await removedNodes(stopped));
  return stopped.filter(({ id }) => !removed.includes(id));
}

/** Reads the Raft logs of stopped nodes. A node with a new directory may join again. */
export async function removedNodes(nodes: readonly PlannedNode[]): Promise<string[]> {
  const stored = nodes.filter(({ directory }) => existsSync(join(directory, "raft")));
  if (stored.length < 2) return [];
  const { readStoredCluster } = await import("../stored-cluster.js");
  const cluster = await readStoredCluster(stored);
  return stored.flatMap(({ id, directory }) => {
    const record = cluster?.state.nodes.get(nodeId(id));
    return record?.state === "GONE" && record.storeId === readStoreIdFile(directory) ? id : [];
  });
}

/** Waits until a restarted node is a working member. Returns the failure, if any. */
export async function awaitJoined(cluster: Cluster, one: NodeProcess): Promise<string | undefined> {
  const { id, directory } = one.node;
  const deadline = performance.now() + joinMsMax;
  while (one.alive && performance.now() < deadline) {
    const own = (await queryMembers(cluster, [one.node]))?.find((member) => member.id === id);
    if (own?.pid === one.pid && (own?.state === State.ACTIVE || own?.state === State.DRAINING))
      return undefined;
    await delay(pollMs);
  }
  const problem = one.alive ? "has not joined yet" : `has ended (${await one.exited})`;
  return `${id} ${problem}; see ${join(directory, "node.log")}`;
}

/** Uses the first node that responds. */
async function queryMembers(
  { data, secure }: Cluster,
  nodes: readonly PlannedNode[],
): Promise<Members | undefined> {
  const credentials = secure ? await adminCredentials(data) : undefined;
  for (const { address } of nodes) {
    const client = createNodeClient(address, credentials);
    const status = await queryNode(client, adminServiceDefinition.getStatus, {}, requestMsMax);
    client.close();
    if (!(status instanceof NoResponse)) return status.nodes;
  }
  return undefined;
}
