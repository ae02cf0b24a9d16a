// The folder `set-aside` of a data directory: journal files that may be the only copy of some
// writes. A node adds and reports them, but only an operator deletes them. The report includes the
// checkpoints that were set aside.

import { copyFile, link, mkdir, readdir, rename, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { SetAsideJournal } from "../ports/journal-files.js";
import { syncPath } from "./sync-path.js";

/** How soon a node notices that an operator has deleted something. */
const refreshMs = 1000;

export class SetAsideFolder {
  journals: readonly SetAsideJournal[] = [];
  readonly #root: string;
  #timer: NodeJS.Timeout | undefined;

  constructor(dataDirectory: string) {
    this.#root = join(dataDirectory, "set-aside");
    void this.refresh();
  }

  /** Skips missing files. Idempotent, so it can be repeated after a crash. */
  async add(paths: readonly string[], name: string): Promise<void> {
    const folder = join(this.#root, name);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    for (const path of paths) await linkOrCopy(path, join(folder, basename(path)));
    for (const path of [folder, this.#root, dirname(this.#root)]) await syncPath(path);
    await this.refresh();
  }

  async refresh(): Promise<void> {
    const journals: SetAsideJournal[] = [];
    for (const path of await listPaths(this.#root)) {
      const files = await listPaths(path);
      let bytes = 0;
      for (const file of files) bytes += (await stat(file).catch(() => undefined))?.size ?? 0;
      if (files.length > 0) journals.push({ path, bytes });
    }
    this.journals = journals;
    clearTimeout(this.#timer);
    if (journals.length > 0) this.#timer = setTimeout(() => this.refresh(), refreshMs).unref();
  }
}

/** A hard link needs no space, and leaves the original to the shards that still depend on it. */
async function linkOrCopy(from: string, target: string): Promise<void> {
  const [source, existing] = await Promise.all([inodeOf(from), inodeOf(target)]);
  if (source === undefined) return;
  const to = existing === undefined || existing === source ? target : `${target}.${source}`;
  if (existing !== source) {
    await link(from, to).catch(async () => {
      await copyFile(from, `${to}.new`);
      await rename(`${to}.new`, to);
    });
  }
  await syncPath(to);
}

async function inodeOf(path: string): Promise<bigint | undefined> {
  try {
    return (await stat(path, { bigint: true })).ino;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

async function listPaths(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => []);
  return names.sort().map((name) => join(folder, name));
}
