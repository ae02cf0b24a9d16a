// The namespaces and the worker configuration of the origin scenarios.

import type { LiveCluster } from "../../world/live/live-cluster.js";
import type { WorkerFile } from "../../world/live/live-worker.js";
import type { WorkerAddresses } from "../model.js";

export type WritePolicy = "write_behind" | "write_through";

const mappings = {
  items: { key: "{id}" },
  counters: { key: "{id}", value: "n" },
  probes: { key: "{id}", value: "n" },
};

/** Only write-behind has increments. Only write-through needs probes, since it has no backlog. */
function namespacesOf(policy: WritePolicy): readonly (keyof typeof mappings)[] {
  return ["items", policy === "write_behind" ? "counters" : "probes"];
}

export async function createNamespaces(cluster: LiveCluster, policy: WritePolicy): Promise<void> {
  const config = { origin: "read_through", write_policy: policy, max_bytes: "64mb" };
  for (const name of namespacesOf(policy)) await cluster.operator.createNamespace(name, config);
}

export function workerFileOf(
  policy: WritePolicy,
  { name, endpoints, serverPort }: WorkerAddresses,
): WorkerFile {
  const follow = policy === "write_through";
  const tables = namespacesOf(policy).map((namespace) => {
    return [namespace, { namespace, follow, ...mappings[namespace] }];
  });
  const postgres = `postgres://holdfast@127.0.0.1:${serverPort}/postgres`;
  const config = { name, cache: endpoints, postgres, tables: Object.fromEntries(tables) };
  return { kind: "origin", config };
}

/** Whether a worker accepts the writes of the policy. */
export async function isServed({ operator }: LiveCluster, policy: WritePolicy): Promise<boolean> {
  const { output } = await operator.cachectl("origin", "status");
  return output.includes(policy === "write_behind" ? "serving" : "following");
}
