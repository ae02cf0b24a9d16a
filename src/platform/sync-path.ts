// Flushes a file or a directory to disk. A new, renamed or deleted entry survives a power failure
// only once its directory is synced.

import { closeSync, fsyncSync, openSync, renameSync, statSync } from "node:fs";
import { open, stat } from "node:fs/promises";
import { dirname } from "node:path";

export async function syncPath(path: string): Promise<void> {
  const isDirectory = (await stat(path)).isDirectory();
  const handle = await open(path, openMode(isDirectory));
  await handle
    .sync()
    .catch((error: unknown) => ignoreUnsupported(error, isDirectory))
    .finally(() => handle.close());
}

/** Blocks the thread, so it is for rare events such as the start of a process. */
export function syncPathBlocking(path: string): void {
  const isDirectory = statSync(path).isDirectory();
  const descriptor = openSync(path, openMode(isDirectory));
  try {
    fsyncSync(descriptor);
  } catch (error) {
    ignoreUnsupported(error, isDirectory);
  } finally {
    closeSync(descriptor);
  }
}

export function renameDurably(from: string, to: string): void {
  renameSync(from, to);
  syncPathBlocking(dirname(to));
}

/** Windows flushes a file only through a handle with write access. */
function openMode(isDirectory: boolean): string {
  return isDirectory ? "r" : "r+";
}

/** Windows and some network file systems cannot sync a directory. */
function ignoreUnsupported(error: unknown, isDirectory: boolean): void {
  const { code } = error as NodeJS.ErrnoException;
  const isUnsupported = code === "EINVAL" || (code === "EPERM" && process.platform === "win32");
  if (!isDirectory || !isUnsupported) throw error;
}
