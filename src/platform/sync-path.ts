// Flushes a file or a directory to disk. A new, renamed or deleted entry survives a power failure
// only once its directory is synced.

import { closeSync, fsyncSync, openSync, renameSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname } from "node:path";

export async function syncPath(path: string): Promise<void> {
  const handle = await open(path, "r");
  await handle
    .sync()
    .catch(ignoreUnsupported)
    .finally(() => handle.close());
}

/** Blocks the thread, so it is for rare events such as the start of a process. */
export function syncPathBlocking(path: string): void {
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } catch (error) {
    ignoreUnsupported(error);
  } finally {
    closeSync(descriptor);
  }
}

export function renameDurably(from: string, to: string): void {
  renameSync(from, to);
  syncPathBlocking(dirname(to));
}

/** Windows and some network file systems cannot sync a directory. */
function ignoreUnsupported(error: unknown): void {
  const { code } = error as NodeJS.ErrnoException;
  if (code !== "EINVAL" && !(code === "EPERM" && process.platform === "win32")) throw error;
}
