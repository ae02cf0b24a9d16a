// The capacity planning model behind `cachectl size` (docs/operations/sizing.md): node count,
// memory and CPU for a workload. Memory is computed from the engine's item footprints;
// `npm run bench -- size` checks both estimates against real clusters. No I/O.

import { footprintOf } from "../src/core/cache/footprint.js";
import { defaultShardCount } from "../src/model/first-shards.js";
import { containerBytesFor } from "../src/model/memory/container.js";

export type Workload = {
  readonly items: number;
  /** Mean bytes of a key and of a value. */
  readonly keyBytes: number;
  readonly valueBytes: number;
  /** The tags per item, assumed to be 16 bytes each. */
  readonly tags: number;
  /** Peak requests per second, summed over all regions. */
  readonly reads: number;
  readonly writes: number;
  /** Requests that one process of the application has in flight at once. */
  readonly inFlight: number;
  readonly copies: number;
  readonly regions: number;
  readonly survive: "zone" | "region";
  /** The maximum item memory per node. */
  readonly memoryBytesMax: number;
};

/** The nodes of one region. All are identical, and use one core each. */
export type RegionSize = {
  readonly role: "home" | "other";
  /** The number of replicas per shard in the region, including read replicas. */
  readonly copies: number;
  readonly nodes: number;
  /** The constraint that determines the node count. */
  readonly limitedBy: "memory" | "requests" | "copies";
  /** For `--memory`, and for the container or machine. */
  readonly memoryBytes: number;
  readonly containerBytes: number;
  /** The peak CPU usage of all its nodes, in cores. */
  readonly cores: number;
};

export type ClusterSize = {
  readonly itemBytes: number;
  /** The sum of the namespaces' `max_bytes`. */
  readonly maxBytes: number;
  readonly regions: readonly RegionSize[];
  /** Whether a third site needs a witness node. */
  readonly needsWitness: boolean;
  readonly shards: number;
  /** The capacity of one namespace, by the number of concurrent calls from all clients. */
  readonly tagInvalidations: readonly { readonly inFlight: number; readonly perSecond: number }[];
};

const mib = 1024 ** 2;
/** Keys are never spread perfectly, and a namespace is full once one node's share is. */
const keySkewFactor = 1.05;
/**
 * Memory per byte of `max_bytes`. Allows for fragmentation and nodes with more replicas than
 * others.
 */
export const memoryPerBudget = 1.12 / 0.9;
/** Above this CPU utilization, requests start to queue. */
const utilizationMax = 0.6;

/**
 * CPU microseconds per request, per message and per KiB. They are fitted to `npm run bench -- size`
 * on a slow machine, which measures a write together with its replica.
 */
const costsUs = {
  read: { request: 17, message: 100, kib: 5.5 },
  write: { request: 14, message: 215, kib: 9 },
  copy: { request: 7, message: 145, kib: 6.5 },
};

/** CPU microseconds on the node that coordinates tag invalidations, fitted in the same way. */
const coordinatorUs = {
  perRound: { fixed: 200, node: 300, shard: 7 },
  perTag: { fixed: 40, node: 10, localShard: 2.6 },
};

export function sizeCluster(workload: Workload): ClusterSize {
  const { items, keyBytes: key, valueBytes: value, copies, regions, survive } = workload;
  const tags = Array.from({ length: workload.tags }, () => "t".repeat(16));
  const itemBytes = footprintOf({ key, value, tags, rare: false });
  const maxBytes = roundUp(items * itemBytes * keySkewFactor, mib);
  const isSpread = survive === "region" && regions > 1;
  const home = sizeRegion(
    { role: "home", copies: isSpread ? copies - 1 : copies },
    maxBytes,
    workload,
  );
  const other = sizeRegion({ role: "other", copies: 1 }, maxBytes, workload);
  const others = Array.from({ length: regions - 1 }, () => other);
  const all = [home, ...others];
  const shards = defaultShardCount(Math.max(...all.map(({ nodes }) => nodes)));
  const tagInvalidations = [1, 64].map((inFlight) => {
    const us = tagInvalidationUs({ nodes: home.nodes, shards, regions }, inFlight);
    return { inFlight, perSecond: Number(((utilizationMax * 1e6) / us).toPrecision(2)) };
  });
  const needsWitness = isSpread && regions < 3;
  return { itemBytes, maxBytes, regions: all, needsWitness, shards, tagInvalidations };
}

/**
 * The coordinator's CPU time for one tag invalidation. It calls every node with primaries once per
 * round, and the calls in flight share a round.
 */
export function tagInvalidationUs(
  { nodes, shards, regions }: Readonly<Record<"nodes" | "shards" | "regions", number>>,
  inFlight: number,
): number {
  const { perRound, perTag } = coordinatorUs;
  // A second call to each node follows the delivery to its read replicas.
  const passes = regions > 1 ? 2 : 1;
  const roundUs = perRound.fixed + passes * (nodes * perRound.node + shards * perRound.shard);
  const tagUs = perTag.fixed + nodes * perTag.node + (shards / nodes) * perTag.localShard;
  return roundUs / inFlight + tagUs;
}

type RegionLoad = Pick<RegionSize, "role" | "copies">;

/** The region must carry its load with one node missing, as during every upgrade. */
function sizeRegion(load: RegionLoad, maxBytes: number, workload: Workload): RegionSize {
  const bytes = maxBytes * load.copies * memoryPerBudget;
  const coresOf = (nodes: number): number => coresFor(load, nodes, workload);
  // With more nodes, fewer requests share a message; at worst each has its own.
  let forRequests = Math.ceil(coresOf(1) / utilizationMax);
  while (coresOf(forRequests + 1) > forRequests * utilizationMax) {
    forRequests = Math.ceil(coresOf(forRequests + 1) / utilizationMax);
  }
  const needs = [
    ["copies", Math.max(load.copies, load.role === "home" ? 2 : 1)],
    ["memory", Math.ceil(bytes / workload.memoryBytesMax)],
    ["requests", forRequests],
  ] as const;
  const [limitedBy, working] = needs.reduce((max, need) => (need[1] > max[1] ? need : max));
  const nodes = working + 1;
  const memoryBytes = Math.min(roundUp(bytes / working, 64 * mib), workload.memoryBytesMax);
  const containerBytes = containerBytesFor(memoryBytes);
  return { ...load, nodes, limitedBy, memoryBytes, containerBytes, cores: coresOf(nodes) };
}

/** The total CPU cores that a region with this many nodes needs. */
export function coresFor({ role, copies }: RegionLoad, nodes: number, workload: Workload): number {
  const requestsPerMessage = Math.max(1, workload.inFlight / nodes);
  const us = ({ request, message, kib }: typeof costsUs.read): number =>
    request + message / requestsPerMessage + (kib * workload.valueBytes) / 1024;
  const { read, write, copy } = costsUs;
  const writeUs = role === "home" ? us(write) + (copies - 1) * us(copy) : copies * us(copy);
  return ((workload.reads / workload.regions) * us(read) + workload.writes * writeUs) / 1e6;
}

function roundUp(bytes: number, step: number): number {
  return Math.max(1, Math.ceil(bytes / step)) * step;
}
