// Manages the write-ahead log's files in the `journal` subdirectory of a data directory, which is
// created on first use. Appends are synchronous, since they only reach the page cache; syncs and
// reads are not.

import {
  close,
  fdatasync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  writeSync,
} from "node:fs";
import { open, readFile, rm } from "node:fs/promises";
import { uptime } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import type { JournalFiles, SetAsideJournal } from "../ports/journal-files.js";
import type { StoreError } from "../ports/log-store.js";
import { freeBytesIn } from "./free-space.js";
import { SetAsideFolder } from "./set-aside-folder.js";
import { decodeMark, SyncCounter } from "./sync-counter.js";
import { syncPath } from "./sync-path.js";

/** Disk space reserved for the Raft log; the node stops if that cannot be written. */
const defaultReserveBytes = 8 * 1024 * 1024;
/** The free space is measured again after this many appended bytes, or milliseconds. */
const spaceCheckBytes = 1024 * 1024;
const spaceCheckMs = 200;
const namePattern = /^(\d{12})\.journal$/;

type OpenFile = {
  readonly descriptor: number;
  readonly mark: SyncCounter;
  bytes: number;
  syncs: number;
  isEntrySynced: boolean;
};
type Done = (error: StoreError | undefined) => void;

export class JournalDirectory implements JournalFiles {
  readonly bootId = currentBootId();
  readonly #dataDirectory: string;
  readonly #directory: string;
  readonly #reserveBytes: number;
  readonly #files: Set<number>;
  readonly #openFiles = new Map<number, OpenFile>();
  readonly #setAside: SetAsideFolder;
  #newest: number;
  #uncheckedBytes = 0;
  #lastSpaceCheck = { at: Number.NEGATIVE_INFINITY, freeBytes: 0 };
  #removals: Promise<unknown> = Promise.resolve();

  /** @throws {Error} when the folder exists but cannot be listed */
  constructor(data: string, reserveBytes = defaultReserveBytes, directory = join(data, "journal")) {
    this.#dataDirectory = data;
    this.#directory = directory;
    this.#setAside = new SetAsideFolder(data);
    this.#reserveBytes = reserveBytes;
    const numbers = listDirectory(this.#directory).flatMap(
      (name) => namePattern.exec(name)?.[1] ?? [],
    );
    const files = numbers.map(Number).sort((a, b) => a - b);
    this.#files = new Set(files);
    this.#newest = files.at(-1) ?? 0;
  }

  checksum(bytes: Uint8Array): number {
    return crc32(bytes);
  }

  list(): readonly number[] {
    return [...this.#files];
  }

  create(): number {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    this.#requireSpace(0);
    const file = ++this.#newest;
    const mark = new SyncCounter(this.markPathOf(file));
    try {
      // An earlier file with this number may have left its mark.
      mark.write(0);
      const descriptor = openSync(this.pathOf(file), "wx", 0o600);
      this.#openFiles.set(file, { descriptor, mark, bytes: 0, syncs: 0, isEntrySynced: false });
    } catch (error) {
      mark.close();
      throw error;
    }
    this.#files.add(file);
    return file;
  }

  append(file: number, bytes: Uint8Array): void {
    const opened = this.#openFiles.get(file);
    if (opened === undefined) throw new Error(`${this.pathOf(file)} is closed`);
    this.#requireSpace(bytes.length);
    this.#uncheckedBytes += bytes.length;
    for (let at = 0; at < bytes.length; ) at += writeSync(opened.descriptor, bytes, at);
    opened.bytes += bytes.length;
  }

  sync(file: number, done: Done): void {
    const opened = this.#openFiles.get(file);
    if (opened === undefined) {
      this.#syncWithFolders(file).then(() => done(undefined), done);
      return;
    }
    const { bytes } = opened;
    const onSynced = (error: Error | null): void => {
      if (error === null) {
        opened.isEntrySynced = true;
        ignoreFailure(() => opened.mark.write(bytes));
      }
      opened.syncs--;
      if (!this.#openFiles.has(file)) release(opened);
      done(error ?? undefined);
    };
    opened.syncs++;
    if (opened.isEntrySynced) fdatasync(opened.descriptor, onSynced);
    else this.#syncWithFolders(file).then(() => onSynced(null), onSynced);
  }

  close(file: number): void {
    const opened = this.#openFiles.get(file);
    this.#openFiles.delete(file);
    if (opened !== undefined) release(opened);
  }

  read(
    file: number,
    range: { readonly at: number; readonly length: number },
    done: (result: Uint8Array | StoreError) => void,
  ): void {
    readRange(this.pathOf(file), range.at, range.length).then(done, done);
  }

  remove(file: number): void {
    this.#files.delete(file);
    const remove = async (): Promise<void> => {
      for (const path of this.#pathsOf(file)) await rm(path, { force: true });
      // Otherwise a power failure could resurrect this file without its successor.
      await syncPath(this.#directory);
    };
    this.#removals = this.#removals.then(remove).catch(() => undefined);
  }

  syncedBytes(file: number, done: (bytes: number | Error) => void): void {
    void readFile(this.markPathOf(file))
      .then(decodeMark, (error: NodeJS.ErrnoException) => (error.code === "ENOENT" ? 0 : error))
      .then(done);
  }

  setAside(files: readonly number[], name: string, done: Done): void {
    const paths = files.flatMap((file) => this.#pathsOf(file));
    this.#setAside.add(paths, name).then(() => done(undefined), done);
  }

  /** Call this after adding anything but a journal. */
  refreshSetAside(): void {
    void this.#setAside.refresh();
  }

  listSetAside(): readonly SetAsideJournal[] {
    return this.#setAside.journals;
  }

  freeBytes(): number {
    const at = performance.now();
    if (this.#uncheckedBytes >= spaceCheckBytes || at >= this.#lastSpaceCheck.at + spaceCheckMs) {
      this.#lastSpaceCheck = { at, freeBytes: freeBytesIn(this.#directory) - this.#reserveBytes };
      this.#uncheckedBytes = 0;
    }
    return this.#lastSpaceCheck.freeBytes - this.#uncheckedBytes;
  }

  #pathsOf(file: number): string[] {
    return [this.markPathOf(file), this.pathOf(file)];
  }

  /** A new file survives a power failure only once its parent directories are synced. */
  async #syncWithFolders(file: number): Promise<void> {
    await Promise.all([this.pathOf(file), this.#directory, this.#dataDirectory].map(syncPath));
  }

  #requireSpace(bytes: number): void {
    if (this.freeBytes() < bytes) {
      const reserve = `${Math.ceil(this.#reserveBytes / 2 ** 20)} MiB must stay free for Raft`;
      throw new Error(`the disk of ${this.#directory} is nearly full; ${reserve}`);
    }
  }

  markPathOf(file: number): string {
    return this.pathOf(file).replace(/journal$/, "synced");
  }

  pathOf(file: number): string {
    return join(this.#directory, `${String(file).padStart(12, "0")}.journal`);
  }
}

/** Closes the file unless a sync is running, since the descriptor could be reused meanwhile. */
function release({ descriptor, mark, syncs }: OpenFile): void {
  if (syncs > 0) return;
  close(descriptor, () => undefined);
  ignoreFailure(() => mark.close());
}

/** A stale mark is safe: it only detects fewer truncations. */
function ignoreFailure(changeMark: () => void): void {
  try {
    changeMark();
  } catch {
    // The journal's own writes report a failing disk.
  }
}

function listDirectory(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

async function readRange(path: string, at: number, lengthMax: number): Promise<Uint8Array> {
  const handle = await open(path, "r");
  try {
    const { size } = await handle.stat();
    const length = Math.max(0, Math.min(lengthMax, size - at));
    // Avoid Buffer, whose `slice` does not copy.
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length);
    for (let filled = 0; filled < length; ) {
      const { bytesRead } = await handle.read(bytes, filled, length - filled, at + filled);
      if (bytesRead === 0) return bytes.subarray(0, filled);
      filled += bytesRead;
    }
    return bytes;
  } finally {
    await handle.close();
  }
}

/** Outside Linux, the boot time is used instead. A spurious change only delays a recovery. */
function currentBootId(): string {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return String(Math.round((Date.now() / 1000 - uptime()) / 20));
  }
}
