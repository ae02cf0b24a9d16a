// Purges nginx's cache, which has no tag support, by deleting its files. Each file starts with the
// page's response headers, which list its tags. nginx treats a missing file as a miss.

import type { Stats } from "node:fs";
import { open, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { PurgeError, type PurgeTarget } from "./purge-target.js";

/** The headers of a page are within the first bytes of its file. */
const headBytes = 64 * 1024;
/** Files that are read or removed at the same time. */
const fileConcurrency = 64;
/** The granularity of directory modification times. */
const mtimeResolutionMs = 50;
/** The maximum directory depth: enough for `levels=1:2` and any realistic setting. */
const depthMax = 4;

type Folder = {
  /** Its modification time when last read; NaN forces another read. */
  readonly changedAt: number;
  readonly files: ReadonlyMap<string, Page>;
  readonly folders: readonly string[];
};

/** `keys` is undefined if the headers cannot be parsed. */
type Page = { readonly writtenAt: number; readonly keys: readonly string[] | undefined };

export class NginxFiles implements PurgeTarget {
  readonly name: string;
  readonly tagsMax = 10_000;
  readonly rate = undefined;
  readonly #root: string;
  readonly #folders = new Map<string, Folder>();

  /** @param root the folder of `proxy_cache_path` */
  constructor(root: string) {
    this.#root = root;
    this.name = `nginx ${root}`;
  }

  async purge(keys: readonly string[] | undefined, signal: AbortSignal): Promise<void> {
    try {
      const keySet = keys && new Set(keys);
      const paths: string[] = [];
      let unparsed: string | undefined;
      await this.#visit(this.#root, 0, signal, (path, page) => {
        if (keySet === undefined || page.keys?.some((key) => keySet.has(key))) paths.push(path);
        else if (page.keys === undefined) unparsed = path;
      });
      await forEachBatched(paths, (path) => rm(path, { force: true }));
      if (unparsed === undefined) return;
      throw new Error(
        `cannot find the tags of ${unparsed}; nginx must use HTTP/1 towards the application ` +
          "(proxy_http_version 1.1), and the file must be deleted",
      );
    } catch (error) {
      if (signal.aborted) throw error;
      throw new PurgeError(error instanceof Error ? error.message : String(error));
    }
  }

  /** Examines all pages. Only folders that have changed are read, and in them only new files. */
  async #visit(
    path: string,
    depth: number,
    signal: AbortSignal,
    onPage: (path: string, page: Page) => void,
  ): Promise<void> {
    signal.throwIfAborted();
    const folder = await this.#readFolder(path);
    for (const [name, page] of folder.files) onPage(join(path, name), page);
    if (depth >= depthMax) return;
    await forEachBatched(folder.folders, (name) =>
      this.#visit(join(path, name), depth + 1, signal, onPage),
    );
  }

  async #readFolder(path: string): Promise<Folder> {
    const cached = this.#folders.get(path);
    const { mtimeMs } = await stat(path);
    if (cached !== undefined && cached.changedAt === mtimeMs) return cached;
    const entries = await readdir(path, { withFileTypes: true });
    const folders = entries.filter((one) => one.isDirectory()).map(({ name }) => name);
    const files = new Map<string, Page>();
    // Files that nginx is still writing have longer names.
    const pages = entries.filter((one) => one.isFile() && /^[0-9a-f]{32}$/.test(one.name));
    await forEachBatched(pages, async ({ name }) => {
      const page = await readPage(join(path, name), cached?.files.get(name));
      if (page !== undefined) files.set(name, page);
    });
    // A change within the same tick of the clock would go undetected.
    const isSettled = Date.now() - mtimeMs > mtimeResolutionMs;
    const folder = { changedAt: isSettled ? mtimeMs : Number.NaN, files, folders };
    this.#folders.set(path, folder);
    return folder;
  }
}

/** Returns undefined if the file no longer exists. */
async function readPage(path: string, cached: Page | undefined): Promise<Page | undefined> {
  const file = await open(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return undefined;
    throw error;
  });
  if (file === undefined) return undefined;
  try {
    const { mtimeMs }: Stats = await file.stat();
    if (cached?.writtenAt === mtimeMs) return cached;
    const { buffer, bytesRead } = await file.read(Buffer.alloc(headBytes), 0, headBytes, 0);
    return { writtenAt: mtimeMs, keys: keysIn(buffer.toString("latin1", 0, bytesRead)) };
  } finally {
    await file.close();
  }
}

function keysIn(head: string): string[] | undefined {
  const headers = /\nKEY: [^\n]*(\n.*?)\r?\n\r?\n/s.exec(head)?.[1];
  // HTTP/2 stores binary frames. FastCGI has text, after the eight bytes that begin its record.
  if (headers === undefined || headers.includes("\0", 9)) return undefined;
  // The header may be repeated, or its values joined with commas.
  const lines = headers.match(/(?<=\nsurrogate-key:)[^\r\n]*/gi) ?? [];
  return lines.flatMap((line) => line.match(/[^ \t,]+/g) ?? []);
}

async function forEachBatched<Item>(
  all: readonly Item[],
  work: (one: Item) => Promise<unknown>,
): Promise<void> {
  for (let from = 0; from < all.length; from += fileConcurrency) {
    await Promise.all(all.slice(from, from + fileConcurrency).map(work));
  }
}
