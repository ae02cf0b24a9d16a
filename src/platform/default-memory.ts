// Reads the memory of the machine or container, and computes the default of `--memory`.

import { totalmem } from "node:os";
import { containerBytesFor } from "../model/memory/container.js";

const mib = 1024 * 1024;

/** An amount that most machines can spare, in MiB. */
const defaultMiB = 1024;

/** The minimum useful memory for a node, in MiB. */
const minMiB = 64;

/**
 * The least overhead of a process: a fixed number of MiB, plus a fraction of the items. The manual
 * recommends more, but a smaller default might not hold the data of an upgraded node.
 */
const overhead = { mib: 250, fraction: 0.25 };

/**
 * 1 GiB for each node, or less where the machine or container is small: the nodes' items take at
 * most half of it, and leave room for process overhead.
 * @param nodes the number of nodes on this machine
 * @param bytes the memory of the machine or container
 */
export function defaultMemory(nodes = 1, bytes = availableMemory()): string {
  const perNodeMiB = bytes / mib / nodes;
  const max = Math.floor(Math.min(perNodeMiB / 2, itemMiBWithin(perNodeMiB)));
  return max >= defaultMiB ? "1gb" : `${Math.max(minMiB, max)}mb`;
}

function itemMiBWithin(processMiB: number): number {
  return (processMiB - overhead.mib) / (1 + overhead.fraction);
}

/** The startup warning if the nodes that share this `--memory` cannot fit once they are full. */
export function memoryWarning(
  memoryBytes: number,
  nodes: number,
  bytes = availableMemory(),
): string | undefined {
  const recommended = nodes * containerBytesFor(memoryBytes / nodes);
  const hasLeastOverhead = memoryBytes / mib <= nodes * itemMiBWithin(bytes / mib / nodes);
  if (recommended <= bytes || hasLeastOverhead) return undefined;
  const [items, needed, limit] = [memoryBytes, recommended, bytes].map((n) => Math.ceil(n / mib));
  return (
    `--memory ${items}mb needs ${needed} MiB with its overhead, but this container or machine ` +
    `has ${limit} MiB; lower --memory or raise the limit, or a full node may be killed`
  );
}

/** The memory of this machine or container. */
export function availableMemory(): number {
  // Without a limit, this is 0 or exceeds physical memory.
  const limit = process.constrainedMemory();
  return limit > 0 ? Math.min(limit, totalmem()) : totalmem();
}

/**
 * The bytes by which this process can grow before it reaches that limit.
 * `process.availableMemory` would count the container's reclaimable page cache as used.
 */
export function spareMemory(): number {
  return availableMemory() - process.memoryUsage.rss();
}
