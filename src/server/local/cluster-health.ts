// Waits until a local cluster is complete. It asks the nodes over the public admin API.

import type { ChannelCredentials } from "@grpc/grpc-js";
import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition } from "../../gen/services.js";
import { askNode, clientOf, Unanswered } from "../node/ask-node.js";

type Status = cache.v1.GetStatusResponse;

/** Milliseconds for one answer, and between questions. */
const askMsMax = 1000;
const pauseMs = 50;

export type HealthWish = {
  readonly addresses: readonly string[];
  /** Whether shards can have copies besides the primary. */
  readonly replicated: boolean;
  /** The running nodes, all of which must belong to the cluster. */
  readonly nodes: () => readonly string[];
  readonly signal: AbortSignal;
  /** How to connect. Default: without TLS. */
  readonly secured?: ChannelCredentials | undefined;
};

/** Resolves once every shard serves and has all its copies; undefined when aborted. */
export async function untilWhole(wish: HealthWish): Promise<Status | undefined> {
  const clients = wish.addresses.map((address) => clientOf(address, wish.secured));
  try {
    for (let turn = 0; !wish.signal.aborted; turn++) {
      const client = clients[turn % clients.length];
      if (client === undefined) return undefined;
      const status = await askNode(client, adminServiceDefinition.getStatus, {}, askMsMax);
      if (!(status instanceof Unanswered) && isWhole(status, wish)) return status;
      await pause(pauseMs);
    }
    return undefined;
  } finally {
    for (const client of clients) client.close();
  }
}

function isWhole(status: Status, wish: HealthWish): boolean {
  const { shards } = status;
  if (!shards || shards.total === 0 || shards.serving < shards.total) return false;
  const present = new Set(status.nodes.map(({ id }) => id));
  if (!wish.nodes().every((id) => present.has(id))) return false;
  return !wish.replicated || shards.underReplicated === 0;
}

function pause(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
