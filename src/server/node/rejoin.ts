// `holdfast --rejoin`: lets a removed node join again as a new one by discarding its store, which
// an orchestrator with persistent volumes would otherwise retain.

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Removal } from "../../driver/node-options.js";
import { requireUnlocked } from "../../platform/level-log-store.js";
import { syncPathBlocking } from "../../platform/sync-path.js";

const markerFile = "removed";
/**
 * All of a node's files except its journal, which the new node sets aside. Other processes on the
 * machine keep their directories alongside.
 */
const storeFiles = ["raft", "store-id", "durable-mark", "copies", "cluster.json"];

/** Records that the node of this data directory is no longer a member. */
export function markRemoved(directory: string, removal: Removal): void {
  const text =
    removal === "replaced"
      ? `This node's cluster was replaced. Its store moves to replaced-${Date.now()}.`
      : "This node was removed from its cluster.";
  try {
    writeFileSync(join(directory, markerFile), `${text}\n`, { flush: true });
  } catch {
    // The cluster will notify the next process again.
  }
}

export function isMarkedRemoved(directory: string): boolean {
  return existsSync(join(directory, markerFile));
}

/**
 * Deletes the store of a removed node, or moves it if the marker names a folder. The marker is
 * deleted last, so that a crash cannot leave a partial store.
 * @returns whether the node had been removed
 * @throws {DataDirectoryError} when another process uses the store
 */
export async function discardIfRemoved(
  directory: string,
  print: (line: string) => void = () => undefined,
): Promise<boolean> {
  if (!isMarkedRemoved(directory)) return false;
  await requireUnlocked(directory);
  const folder = /replaced-\d+/.exec(readFileSync(join(directory, markerFile), "utf8"))?.[0];
  if (folder !== undefined) {
    const target = join(directory, folder);
    moveStore(directory, target);
    print(`moved the Raft log and checkpoint of the replaced cluster to ${target}`);
  }
  for (const name of [...storeFiles, markerFile]) {
    rmSync(join(directory, name), { recursive: true, force: true });
    syncPathBlocking(directory);
  }
  return true;
}

function moveStore(from: string, to: string): void {
  mkdirSync(to, { recursive: true, mode: 0o700 });
  for (const name of storeFiles) {
    // An interrupted attempt may have moved some files already.
    const isPending = existsSync(join(from, name)) && !existsSync(join(to, name));
    if (isPending) renameSync(join(from, name), join(to, name));
  }
  syncPathBlocking(to);
}
