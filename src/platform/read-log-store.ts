// Reads the Raft log of a stopped node, whose data directory may be a read-only snapshot. LevelDB
// writes to every database that it opens, so it gets a temporary copy.

import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DataDirectoryError } from "./data-directory-error.js";
import { type OpenLogStore, openLogStore, requireUnlocked } from "./level-log-store.js";
import { requireFinished } from "./unfinished-recovery.js";

/**
 * Throws as {@link openLogStore} does.
 * @param scratch where to put the copy if the temporary directory is read-only, as in a container
 */
export async function readLogStore(
  directory: string,
  scratch: string,
): Promise<Pick<OpenLogStore, "stored" | "storeId">> {
  requireFinished(directory);
  await requireUnlocked(directory);
  const copy = await mkdtemp(join(tmpdir(), "holdfast-log-"))
    .catch(() => mkdtemp(join(scratch, "holdfast-log-")))
    .catch((error: unknown) => {
      const problem = `cannot copy the Raft log to ${tmpdir()} or ${scratch}`;
      throw new DataDirectoryError("unusable", `${problem}; set TMPDIR to a writable path`, error);
    });
  try {
    for (const name of ["raft", "store-id", "durable-mark"]) {
      if (existsSync(join(directory, name))) await copyEntry(name, directory, copy);
    }
    const opened = await openLogStore(copy);
    await opened.close();
    return opened;
  } catch (error) {
    if (error instanceof Error) error.message = error.message.replaceAll(copy, () => directory);
    throw error;
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

/** Unlike `cp`, this does not preserve read-only modes. */
async function copyEntry(name: string, from: string, to: string): Promise<void> {
  const [source, target] = [join(from, name), join(to, name)];
  if (!(await stat(source)).isDirectory()) return writeFile(target, await readFile(source));
  await mkdir(target);
  for (const child of await readdir(source)) await copyEntry(child, source, target);
}
