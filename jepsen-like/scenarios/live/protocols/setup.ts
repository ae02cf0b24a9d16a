// Configures a live cluster for the protocol workloads, according to a seed's settings.

import { queueSettings } from "../../../../cli/commands/queue-preset.js";
import type { NamespaceId } from "../../../../src/model/ids.js";
import { namespaceSlotOf } from "../../../../src/model/one-slot.js";
import { databases, type Namespace } from "../../../protocols/ports.js";
import { fullCacheBytes } from "../../../protocols/workloads/full-cache.js";
import { smallCacheBytes } from "../../../protocols/workloads/tracking.js";
import type { LiveCluster, LiveClusterOptions } from "../../../world/live/live-cluster.js";
import { boot } from "../healing.js";
import type { Settings } from "./plan.js";

export function clusterOptionsOf({ nodes, leaseMs, rateLimit }: Settings): LiveClusterOptions {
  // Above the workloads' rate: any limit selects the code that counts requests.
  return { nodes, shards: 3, leaseMs, config: rateLimit ? { clientRate: 20_000 } : {} };
}

/** Creates the namespaces, and returns the slot of the queue. */
export async function setUp(cluster: LiveCluster, settings: Settings): Promise<number> {
  const { operator } = cluster;
  await boot(cluster);
  await operator.setCluster({ journal: settings.journal, auto_split: "off" });
  const { default: changes, jobs, ...others } = namespaceConfigs(settings);
  await operator.setNamespace("default", changes);
  const queue = await operator.createNamespace("jobs", jobs);
  for (const [name, config] of Object.entries(others)) await operator.createNamespace(name, config);
  return namespaceSlotOf(queue as NamespaceId);
}

export function namespaceConfigs(settings: Settings): Record<Namespace, Record<string, string>> {
  const common = { max_bytes: "64mb", keyspace_events: settings.keyspaceEvents ? "KEA" : "none" };
  const database = (name: Namespace): Record<string, string> => ({
    ...common,
    redis_db: String(databases[name]),
  });
  const unevictable = { eviction: "none", write_concern: "insync" };
  const preset = Object.fromEntries(queueSettings.map((setting) => setting.split("=")));
  return {
    default: { ...common, ...unevictable },
    jobs: { ...database("jobs"), ...(settings.queuePreset ? preset : unevictable) },
    pages: { ...database("pages"), ...(settings.fullCache ? lru(fullCacheBytes) : {}) },
    small: { ...database("small"), ...lru(smallCacheBytes) },
  };
}

function lru(bytes: number): Record<string, string> {
  return { eviction: "lru", max_bytes: String(bytes) };
}
