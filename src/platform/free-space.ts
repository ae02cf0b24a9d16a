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

/** Existing files can still grow without a free inode, so this is separate from the free bytes. */
export async function lacksInodes(directory: string): Promise<boolean> {
  const stats = await statfs(directory).catch(() => undefined);
  // File systems that do not limit inodes report none at all.
  return stats !== undefined && stats.files > 0 && stats.ffree === 0;
}

function freeBytesOf({ bavail, bsize, frsize }: StatsFs & { frsize?: number }): number {
  // Blocks are counted in `frsize`, which older Node.js versions omit. On Docker Desktop's bind
  // mounts, `bsize` is 256 times as large.
  return bavail * (frsize || bsize);
}
