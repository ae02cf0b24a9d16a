// Measures the free space of a file system. If it does not report any, failed writes will reveal a
// full disk.

import { existsSync, type StatsFs, statfsSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { dirname } from "node:path";

/** The directory need not exist yet, if its parent does. */
export function freeBytesIn(directory: string): number {
  try {
    return freeBytesOf(statfsSync(existsSync(directory) ? directory : dirname(directory)));
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

/** Does not block the process if a network file system hangs. */
export function measureFreeBytes(directory: string): Promise<number> {
  return statfs(directory).then(freeBytesOf, () => Number.POSITIVE_INFINITY);
}

export function freeBytesOf(stats: StatsFs & { frsize?: number }): number {
  const { bavail, bsize, frsize, files, ffree } = stats;
  // No new file fits without an inode. File systems that do not limit inodes report none at all.
  if (files > 0 && ffree === 0) return 0;
  // Blocks are counted in `frsize`, which older Node.js versions omit. On Docker Desktop's bind
  // mounts, `bsize` is 256 times as large.
  return bavail * (frsize || bsize);
}
