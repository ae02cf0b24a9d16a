// Manages the write-ahead log's files in the folder `journal` of a data directory, which is created
// on first use. Appends are synchronous, since they only reach the page cache; syncs and reads are
// not.

import {
  close,
  fdatasync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  statfsSync,
  writeSync,
} from "node:fs";
import { open, rm } from "node:fs/promises";
import { uptime } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import type { JournalFiles } from "../ports/journal-files.js";
import type { StoreError } from "../ports/log-store.js";

/** The journal leaves this much of the disk to the Raft log, without which the node would stop. */
const defaultReserveBytes = 64 * 1024 * 1024;
/** Bytes that are appended between two checks of the free space. */
const checkedBytes = 4 * 1024 * 1024;
const namePattern = /^(\d{12})\.journal$/;

type OpenFile = { readonly descriptor: number; syncs: number; isListed: boolean };
type Done = (error: StoreError | undefined) => void;

export class JournalDirectory implements JournalFiles {
  readonly bootId = currentBootId();
  readonly #data: string;
  readonly #directory: string;
  readonly #reserveBytes: number;
  readonly #files: Set<number>;
  readonly #open = new Map<number, OpenFile>();
  #newest: number;
  #uncheckedBytes = 0;
  #removals: Promise<unknown> = Promise.resolve();

  /** @throws {Error} when the folder exists but cannot be listed */
  constructor(data: string, reserveBytes = defaultReserveBytes) {
    this.#data = data;
    this.#directory = join(data, "journal");
    this.#reserveBytes = reserveBytes;
    const numbers = namesIn(this.#directory).flatMap((name) => namePattern.exec(name)?.[1] ?? []);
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
    this.#demandSpace(0);
    const file = ++this.#newest;
    const descriptor = openSync(this.#pathOf(file), "wx", 0o600);
    this.#open.set(file, { descriptor, syncs: 0, isListed: false });
    this.#files.add(file);
    return file;
  }

  append(file: number, bytes: Uint8Array): void {
    const descriptor = this.#open.get(file)?.descriptor;
    if (descriptor === undefined) throw new Error(`${this.#pathOf(file)} is closed`);
    this.#uncheckedBytes += bytes.length;
    if (this.#uncheckedBytes >= checkedBytes) this.#demandSpace(bytes.length);
    for (let at = 0; at < bytes.length; ) at += writeSync(descriptor, bytes, at);
  }

  sync(file: number, done: Done): void {
    const opened = this.#open.get(file);
    if (opened?.isListed !== true) {
      this.#syncWithFolders(file).then(
        () => {
          if (opened !== undefined) opened.isListed = true;
          done(undefined);
        },
        (error: Error) => done(error),
      );
      return;
    }
    opened.syncs++;
    fdatasync(opened.descriptor, (error) => {
      opened.syncs--;
      if (!this.#open.has(file)) release(opened);
      done(error ?? undefined);
    });
  }

  close(file: number): void {
    const opened = this.#open.get(file);
    this.#open.delete(file);
    if (opened !== undefined) release(opened);
  }

  read(
    file: number,
    range: { readonly at: number; readonly length: number },
    done: (result: Uint8Array | StoreError) => void,
  ): void {
    readRange(this.#pathOf(file), range.at, range.length).then(done, done);
  }

  remove(file: number): void {
    this.#files.delete(file);
    const remove = (): Promise<void> => rm(this.#pathOf(file), { force: true });
    this.#removals = this.#removals.then(remove).catch(() => undefined);
  }

  /** A new file survives a power cut only once the folders that lead to it are synced. */
  async #syncWithFolders(file: number): Promise<void> {
    const paths = [this.#pathOf(file), this.#directory, this.#data];
    await Promise.all(
      paths.map(async (path) => {
        const handle = await open(path, "r");
        await handle.sync().finally(() => handle.close());
      }),
    );
  }

  #demandSpace(bytes: number): void {
    const { bavail, bsize } = statfsSync(this.#directory);
    if (bavail * bsize - bytes < this.#reserveBytes) {
      const reserve = `${Math.ceil(this.#reserveBytes / 2 ** 20)} MiB must stay free for Raft`;
      throw new Error(`the disk of ${this.#directory} is nearly full; ${reserve}`);
    }
    this.#uncheckedBytes = 0;
  }

  #pathOf(file: number): string {
    return join(this.#directory, `${String(file).padStart(12, "0")}.journal`);
  }
}

/** A descriptor that is closed during a sync could be reused for another file. */
function release({ descriptor, syncs }: OpenFile): void {
  if (syncs === 0) close(descriptor, () => undefined);
}

function namesIn(directory: string): string[] {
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
    // Not a Buffer, whose `slice` does not copy.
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

/** Outside Linux, the time of the boot stands in. If it seems to change, a recovery only waits. */
function currentBootId(): string {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return String(Math.round((Date.now() / 1000 - uptime()) / 20));
  }
}
