// `holdfast --rejoin`: lets a removed node join again as a new one by discarding its store, which
// an orchestrator with persistent volumes would otherwise retain. Its items stay exportable.

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Removal } from "../../driver/node-options.js";
import { JournalDirectory } from "../../platform/journal-directory.js";
import { readStoreIdFile, requireUnlocked } from "../../platform/level-log-store.js";
import { syncPathBlocking } from "../../platform/sync-path.js";

const markerFile = "removed";
/**
 * All of a node's files except its journal, which the new node sets aside. Other processes on the
 * machine keep their directories alongside.
 */
const storeFiles = ["raft", "durable-mark", "cluster.json", "copies", "store-id"];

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
 * Deletes the store of a removed node, or moves it if it may be needed for an export. The marker is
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
  } else {
    const target = setAsideItems(directory);
    if (target !== undefined) print(`set aside the data of the removed node in ${target}`);
  }
  for (const name of [...storeFiles, markerFile]) {
    rmSync(join(directory, name), { recursive: true, force: true });
    syncPathBlocking(directory);
  }
  return true;
}

/**
 * Moves the checkpoint to the folder that will get the journal, with the Raft log that describes
 * both. Returns that folder, or undefined if the node has no items, as after a drain.
 */
function setAsideItems(directory: string): string | undefined {
  const hasJournal = new JournalDirectory(directory).list().length > 0;
  if (!hasJournal && !existsSync(join(directory, "copies"))) return undefined;
  const storeId = readStoreIdFile(directory);
  // An interrupted attempt has moved everything else before the store ID.
  if (storeId === undefined && !existsSync(join(directory, "raft"))) return undefined;
  const target = join(directory, "set-aside", `store-${storeId ?? Date.now()}`);
  moveStore(directory, target);
  return target;
}

function moveStore(from: string, to: string): void {
  mkdirSync(to, { recursive: true, mode: 0o700 });
  for (const name of storeFiles) {
    // An interrupted attempt may have moved some files already.
    const isPending = existsSync(join(from, name)) && !existsSync(join(to, name));
    if (isPending) renameSync(join(from, name), join(to, name));
  }
  for (const path of [to, dirname(to)]) syncPathBlocking(path);
}
