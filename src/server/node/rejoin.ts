// `holdfast --rejoin`: lets a removed node join again as a new one by discarding its store, which
// an orchestrator with persistent volumes would otherwise retain.

import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { requireUnlocked } from "../../platform/level-log-store.js";
import { syncPathBlocking } from "../../platform/sync-path.js";

const markerFile = "removed";
/**
 * All of a node's files except its journal, which the new node sets aside. Other processes on the
 * machine keep their directories alongside.
 */
const storeFiles = ["raft", "store-id", "durable-mark", "copies", "cluster.json"];

/** Records that the cluster has removed the node of this data directory. */
export function markRemoved(directory: string): void {
  try {
    writeFileSync(join(directory, markerFile), "This node was removed from its cluster.\n");
  } catch {
    // The cluster will notify the next process again.
  }
}

export function isMarkedRemoved(directory: string): boolean {
  return existsSync(join(directory, markerFile));
}

/**
 * Deletes the store of a removed node. The marker is deleted last, so that a crash cannot leave a
 * partial store.
 * @returns whether the node had been removed
 * @throws {DataDirectoryError} when another process uses the store
 */
export async function discardIfRemoved(directory: string): Promise<boolean> {
  if (!isMarkedRemoved(directory)) return false;
  await requireUnlocked(directory);
  for (const name of [...storeFiles, markerFile]) {
    rmSync(join(directory, name), { recursive: true, force: true });
    syncPathBlocking(directory);
  }
  return true;
}
