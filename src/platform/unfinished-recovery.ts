// Marks a data directory while `raft recover` writes it. Without the mark, the remains of an
// interrupted recovery would look like a new node's directory, and bootstrap an empty cluster.

import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DataDirectoryError } from "./data-directory-error.js";
import { makeDirectory } from "./make-directory.js";
import { syncPathBlocking } from "./sync-path.js";

const markerFile = "recovery-unfinished";
const advice = "run the same `cachectl raft recover` again";

export function isUnfinished(directory: string): boolean {
  return existsSync(join(directory, markerFile));
}

/** @throws {DataDirectoryError} when the directory cannot be written */
export function markUnfinished(directory: string): void {
  try {
    makeDirectory(directory);
    writeFileSync(join(directory, markerFile), `To finish, ${advice}.\n`, { flush: true });
    syncPathBlocking(directory);
  } catch (error) {
    const text = `cannot write to ${directory}: ${(error as Error).message}`;
    throw new DataDirectoryError("unusable", text, error);
  }
}

export function markFinished(directory: string): void {
  rmSync(join(directory, markerFile));
  syncPathBlocking(directory);
}

/** @throws {DataDirectoryError} when a recovery into the directory has not finished */
export function requireFinished(directory: string): void {
  if (!isUnfinished(directory)) return;
  const text = `the recovery into ${directory} has not finished; if it was interrupted, ${advice}`;
  throw new DataDirectoryError("unusable", text);
}
