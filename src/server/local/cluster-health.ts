// Waits until a local cluster is healthy, by polling the nodes' admin API.

import { setTimeout as pause } from "node:timers/promises";
import type { ChannelCredentials } from "@grpc/grpc-js";
import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition } from "../../gen/services.js";
import { createNodeClient, NoResponse, queryNode } from "../node/query-node.js";

type Status = cache.v1.GetStatusResponse;

/** The request timeout and the polling interval. */
const requestMsMax = 1000;
const pauseMs = 50;

export type HealthOptions = {
  readonly addresses: readonly string[];
  /** Whether shards can have replicas besides the primary. */
  readonly replicated: boolean;
  /** The running nodes, all of which must belong to the cluster. */
  readonly nodes: () => readonly string[];
  readonly signal: AbortSignal;
  /** How to connect. Default: without TLS. */
  readonly credentials?: ChannelCredentials | undefined;
};

/** Resolves once every shard serves and has all its replicas; undefined when aborted. */
export async function awaitHealthy(options: HealthOptions): Promise<Status | undefined> {
  const clients = options.addresses.map((address) =>
    createNodeClient(address, options.credentials),
  );
  try {
    for (let attempt = 0; !options.signal.aborted; attempt++) {
      const client = clients[attempt % clients.length];
      if (client === undefined) return undefined;
      const status = await queryNode(client, adminServiceDefinition.getStatus, {}, requestMsMax);
      if (!(status instanceof NoResponse) && isHealthy(status, options)) return status;
      await pause(pauseMs);
    }
    return undefined;
  } finally {
    for (const client of clients) client.close();
  }
}

function isHealthy(status: Status, options: HealthOptions): boolean {
  const { shards } = status;
  if (!shards || shards.total === 0 || shards.serving < shards.total) return false;
  const present = new Set(status.nodes.map(({ id }) => id));
  if (!options.nodes().every((id) => present.has(id))) return false;
  return !options.replicated || shards.underReplicated === 0;
}
