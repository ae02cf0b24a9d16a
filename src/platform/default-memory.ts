// Reads the memory of the machine or container, and computes the default of `--memory`.

import { totalmem } from "node:os";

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
  const max = Math.floor(
    Math.min(perNodeMiB / 2, (perNodeMiB - overhead.mib) / (1 + overhead.fraction)),
  );
  return max >= defaultMiB ? "1gb" : `${Math.max(minMiB, max)}mb`;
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
