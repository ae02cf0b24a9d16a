// Stores the Raft log in LevelDB (the `LogStore` interface). Each write is one synced batch. The
// data directory also holds the storeId, created once, by which peers recognize a replaced disk.

import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Level } from "level";
import { pauseAfter } from "../base/backoff.js";
import { Reader, Writer } from "../base/binary.js";
import { fromUtf8, utf8 } from "../base/bytes.js";
import { RingBuffer } from "../base/ring-buffer.js";
import { CacheError } from "../model/cache-error.js";
import type { ClusterVersion } from "../model/cluster-version.js";
import { type NodeId, type StoreId, storeId } from "../model/ids.js";
import type {
  LogStore,
  StoreBatch,
  StoredEntry,
  StoredLog,
  StoreError,
} from "../ports/log-store.js";
import { DataDirectoryError } from "./data-directory-error.js";
import { freeBytesIn } from "./free-space.js";
import { JournalDirectory } from "./journal-directory.js";
import { checkLevelFiles, hasLevelFiles } from "./level-files.js";
import { makeDirectory } from "./make-directory.js";
import { randomIdentity } from "./random-identity.js";
import { changeFormat, markPath, readFormat } from "./store-format.js";
import { SyncCounter } from "./sync-counter.js";
import { renameDurably } from "./sync-path.js";
import { requireFinished } from "./unfinished-recovery.js";

/** The driver writes one batch at a time, so a longer queue indicates a bug. */
const waitingBatchesMax = 64;
/** The pause before a failed write is repeated. It doubles, since each attempt reads the log. */
const retryMs = { first: 250, max: 4000 };
/** With less free space, reopening the database is not worth an attempt. */
const reopenBytesMin = 1024 * 1024;

const keys = {
  storeId: "meta/store-id",
  nodeId: "meta/node-id",
  batch: "meta/batch",
  hardState: "state/hard",
  snapshot: "state/snapshot",
};
const entryPrefix = "entry/";
const entryEnd = "entry0";
const indexDigits = 16;

type Database = Level<string, Uint8Array>;
type Operation =
  | { readonly type: "put"; readonly key: string; readonly value: Uint8Array }
  | { readonly type: "del"; readonly key: string };

type OpenOptions = {
  /** Whether a failed write stays pending and is repeated, unless the store turns out damaged. */
  readonly retriesWrites?: boolean;
};

/** The open database, and what it contained at that time. */
type Contents = {
  readonly database: Database;
  readonly mark: SyncCounter;
  readonly version: ClusterVersion;
  readonly batch: number;
  readonly stored: StoredLog;
  readonly id: StoreId;
};

/** An open store and its contents. */
export type OpenLogStore = {
  readonly store: LogStore;
  readonly stored: StoredLog;
  readonly storeId: StoreId;
  /** Waits for pending writes and releases the directory lock. */
  close(): Promise<void>;
};

/**
 * Creates the store in `directory` unless it exists, and returns its identity. If a store was
 * emptied or removed, the new one gets a new identity.
 * @throws {DataDirectoryError} when another process uses it, or it cannot be written
 * @throws {CacheError} CORRUPT when it is damaged
 */
export async function formatStore(directory: string): Promise<StoreId> {
  requireFinished(directory);
  const path = levelPath(directory);
  readFormat(directory);
  if (hasLevelFiles(path)) {
    const storedId = readStoreIdFile(directory);
    if (storedId !== undefined) return storedId;
    const opened = await openLogStore(directory);
    await opened.close();
    return opened.storeId;
  }
  return createStore(directory);
}

/** A new store would disown the items of the former one, which may only be out of reach. */
function requireNoOrphans(directory: string): void {
  if (readStoreIdFile(directory) === undefined) return;
  const hasJournal = new JournalDirectory(directory).list().length > 0;
  if (!hasJournal && !existsSync(join(directory, "copies"))) return;
  throw new DataDirectoryError(
    "unusable",
    `${directory} has a checkpoint or a journal, but its Raft log ${levelPath(directory)} is ` +
      "missing; put that back, or keep this directory for `cachectl export rdb --from-data` " +
      "and start the node with a new one",
  );
}

async function createStore(directory: string): Promise<StoreId> {
  requireNoOrphans(directory);
  makeStoreDirectory(directory);
  try {
    return await makeStore(directory);
  } catch (error) {
    throw userError(error, directory);
  }
}

async function makeStore(directory: string): Promise<StoreId> {
  const mark = new SyncCounter(markPath(directory));
  mark.write(0);
  mark.close();
  const id = storeId(randomIdentity.unique());
  const database = await openDatabase(directory, { create: true });
  const value = utf8(id);
  await database.batch([{ type: "put", key: keys.storeId, value }], { sync: true });
  await database.close();
  await writeStoreIdFile(directory, id);
  return id;
}

/**
 * Checks that no other process uses the store, without modifying it.
 * @throws {DataDirectoryError} when the store is locked
 */
export async function requireUnlocked(directory: string): Promise<void> {
  if (hasLevelFiles(levelPath(directory))) await throwIfLocked(directory);
}

/**
 * Opens the store in `directory`, or creates it.
 * @throws {DataDirectoryError} when another process uses it, or it cannot be read or written
 * @throws {CacheError} CORRUPT when a file is damaged, or durable batches are missing
 */
export async function openLogStore(
  directory: string,
  options?: OpenOptions,
): Promise<OpenLogStore> {
  requireFinished(directory);
  return openUnfinishedStore(directory, options);
}

/** Like {@link openLogStore}, for the recovery that is writing the directory. */
export async function openUnfinishedStore(
  directory: string,
  { retriesWrites = false }: OpenOptions = {},
): Promise<OpenLogStore> {
  readFormat(directory);
  if (!hasLevelFiles(levelPath(directory))) await createStore(directory);
  await throwIfLocked(directory);
  const guard = retriesWrites ? await openGuard(directory) : undefined;
  try {
    const contents = await openContents(directory, 0);
    const store = new LevelLogStore(directory, contents, guard);
    return { store, stored: contents.stored, storeId: contents.id, close: () => store.close() };
  } catch (error) {
    await guard?.close();
    throw error;
  }
}

/** @param syncedBatch a batch that is known to be durable, in addition to the durable mark */
async function openContents(directory: string, syncedBatch: number): Promise<Contents> {
  const version = readFormat(directory);
  checkLevelFiles(levelPath(directory));
  const database = await openDatabase(directory, { create: false });
  try {
    const id = await readStoreId(database, directory);
    const stored = await readLog(database);
    const batch = await readBatchNumber(database);
    const mark = new SyncCounter(markPath(directory));
    const durable = Math.max(syncedBatch, mark.read());
    if (batch < durable) {
      mark.close();
      throw corruptError(directory, `synced write batches ${batch + 1} to ${durable} are missing`);
    }
    return { database, mark, version, batch, stored, id };
  } catch (error) {
    await database.close();
    throw userError(error, directory);
  }
}

/**
 * Opens an empty database whose lock protects the directory while the real one is being reopened.
 * Node.js has no other lock that ends with the process.
 */
async function openGuard(directory: string): Promise<Level> {
  const path = guardPath(directory);
  const attempt = async (): Promise<Level> => {
    const guard = new Level(path);
    await guard.open();
    return guard;
  };
  try {
    return await attempt().catch(async (error: unknown) => {
      if (causeCode(error) === "LEVEL_LOCKED") throw error;
      // It has no data, so damage to it must not prevent a start.
      await rm(path, { recursive: true, force: true });
      return attempt();
    });
  } catch (error) {
    throw userError(error, directory);
  }
}

class LevelLogStore implements LogStore {
  failure: string | undefined;
  readonly #directory: string;
  /** Undefined if failed writes are not repeated. */
  readonly #guard: Level | undefined;
  #database: Database;
  /** Undefined from a change of format until the next write. */
  #mark: SyncCounter | undefined;
  /** The cluster version that is needed to read the directory. */
  #version: ClusterVersion = 1;
  readonly #waiting = new RingBuffer<{
    readonly batch: StoreBatch;
    readonly done: (error: StoreError | undefined) => void;
  }>();
  /** Invariant: every stored entry has an index in [first, last]; empty when last < first. */
  #firstIndex = 1;
  #lastIndex = 0;
  /** The last batch that was synced. */
  #batchNumber = 0;
  #nodeId: NodeId | undefined;
  #running: Promise<void> | undefined;
  readonly #closing = new AbortController();
  /** Permanent: after a failed append, LevelDB accepts batches that it cannot read back. */
  #error: StoreError | undefined;

  constructor(directory: string, contents: Contents, guard: Level | undefined) {
    this.#directory = directory;
    this.#guard = guard;
    this.#database = contents.database;
    this.#load(contents);
  }

  #load({ database, mark, version, batch, stored: { entries, nodeId } }: Contents): void {
    this.#database = database;
    this.#mark = mark;
    this.#version = version;
    this.#batchNumber = batch;
    this.#nodeId = nodeId;
    this.#firstIndex = entries[0]?.index ?? 1;
    this.#lastIndex = entries[entries.length - 1]?.index ?? 0;
  }

  write(batch: StoreBatch, done: (error: StoreError | undefined) => void): void {
    const isClosed = this.#closing.signal.aborted;
    if (isClosed || this.#waiting.length >= waitingBatchesMax) {
      const message = isClosed
        ? "the Raft log store is closed"
        : "too many Raft log writes are waiting for the disk";
      queueMicrotask(() => done({ message }));
      return;
    }
    this.#waiting.push({ batch, done });
    this.#running ??= this.#run();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
    await this.#database.close();
    this.#closeMark();
    await this.#guard?.close();
  }

  async #run(): Promise<void> {
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      this.#error = await this.#persist(next.batch);
      next.done(this.#error);
    }
    this.#running = undefined;
  }

  async #persist(batch: StoreBatch): Promise<StoreError | undefined> {
    if (this.#error !== undefined) return this.#error;
    const { signal } = this.#closing;
    for (let failures = 1; ; failures++) {
      try {
        // ⚑ failed-write-reopens-the-store
        if (this.failure !== undefined) await this.#reopen();
        await this.#append(batch);
        this.failure = undefined;
        return undefined;
      } catch (error) {
        const isDamaged = error instanceof CacheError && error.code === "CORRUPT";
        // ⚑ failed-write-stays-pending
        if (this.#guard === undefined || isDamaged) return { message: messageOf(error) };
        this.failure = messageOf(error);
      }
      do {
        await delay(pauseAfter(failures, retryMs), undefined, { signal }).catch(() => undefined);
        if (signal.aborted) return { message: this.failure };
      } while (freeBytesIn(this.#directory) < reopenBytesMin);
    }
  }

  /**
   * A failed sync may have dropped its pages, so repeating it proves nothing. LevelDB's recovery
   * writes what it finds to new files. The bounds are read again, because the failed batch has
   * changed them, and may or may not be stored.
   */
  async #reopen(): Promise<void> {
    this.#closeMark();
    await this.#database.close();
    this.#load(await openContents(this.#directory, this.#batchNumber));
  }

  async #append(batch: StoreBatch): Promise<void> {
    const { version = this.#version } = batch;
    // Raise the version before anything is written that an older release would misread. Lower it
    // only after all of that is gone.
    if (version > this.#version) this.#changeVersion(version);
    const operations = this.#toOperations(batch);
    const number = new Writer(8).varint(this.#batchNumber + 1).finish();
    operations.push({ type: "put", key: keys.batch, value: number });
    await this.#database.batch(operations, { sync: true });
    this.#batchNumber++;
    if (version < this.#version) this.#changeVersion(version);
    this.#mark ??= new SyncCounter(markPath(this.#directory));
    this.#mark.write(this.#batchNumber);
  }

  #closeMark(): void {
    const mark = this.#mark;
    this.#mark = undefined;
    mark?.close();
  }

  #changeVersion(version: ClusterVersion): void {
    // Windows cannot replace a file that is open, or rename its folder.
    this.#closeMark();
    changeFormat(this.#directory, version);
    this.#version = version;
  }

  /** Removals come first, since LevelDB applies a batch in order. */
  #toOperations(batch: StoreBatch): Operation[] {
    const operations: Operation[] = [];
    if (batch.truncateFrom !== undefined)
      this.#remove(operations, batch.truncateFrom, this.#lastIndex);
    if (batch.purgeTo !== undefined) this.#remove(operations, this.#firstIndex, batch.purgeTo);
    for (const { index, bytes } of batch.entries) {
      operations.push({ type: "put", key: entryKey(index), value: bytes });
      if (this.#lastIndex < this.#firstIndex) this.#firstIndex = index;
      this.#firstIndex = Math.min(this.#firstIndex, index);
      this.#lastIndex = Math.max(this.#lastIndex, index);
    }
    if (batch.snapshot !== undefined) {
      operations.push({ type: "put", key: keys.snapshot, value: batch.snapshot });
    }
    if (batch.hardState !== undefined) {
      operations.push({ type: "put", key: keys.hardState, value: batch.hardState });
    }
    if (batch.nodeId !== undefined && batch.nodeId !== this.#nodeId) {
      operations.push({ type: "put", key: keys.nodeId, value: utf8(batch.nodeId) });
      this.#nodeId = batch.nodeId;
    }
    return operations;
  }

  #remove(operations: Operation[], from: number, to: number): void {
    const low = Math.max(from, this.#firstIndex);
    const high = Math.min(to, this.#lastIndex);
    for (let index = low; index <= high; index++) {
      operations.push({ type: "del", key: entryKey(index) });
    }
    if (low > high) return;
    if (high === this.#lastIndex) this.#lastIndex = low - 1;
    else this.#firstIndex = high + 1;
  }
}

function entryKey(index: number): string {
  return entryPrefix + String(index).padStart(indexDigits, "0");
}

function levelPath(directory: string): string {
  return join(directory, "raft");
}

function guardPath(directory: string): string {
  return join(levelPath(directory), "guard");
}

function corruptError(directory: string, how: string): CacheError {
  return new CacheError("CORRUPT", `the store in ${directory} is damaged: ${how}`);
}

function makeStoreDirectory(directory: string): void {
  try {
    makeDirectory(directory);
    // LevelDB has no option for the mode of its files.
    mkdirSync(levelPath(directory), { recursive: true, mode: 0o700 });
  } catch (error) {
    throw new DataDirectoryError(
      "unusable",
      `cannot create ${directory}: ${messageOf(error)}`,
      error,
    );
  }
}

async function openDatabase(directory: string, how: { create: boolean }): Promise<Database> {
  // Uncompressed, so that level-files.ts can verify every block. Entries are small.
  const database: Database = new Level(levelPath(directory), {
    valueEncoding: "view",
    compression: false,
    createIfMissing: how.create,
    errorIfExists: how.create,
  });
  try {
    await database.open();
  } catch (error) {
    throw userError(error, directory);
  }
  return database;
}

/** Tests the lock without changing anything, by an open that must fail because the store exists. */
async function throwIfLocked(directory: string): Promise<void> {
  const options = { createIfMissing: false, errorIfExists: true };
  for (const path of [guardPath(directory), levelPath(directory)].filter(existsSync)) {
    const probe = new Level(path, options);
    try {
      await probe.open();
      await probe.close();
    } catch (error) {
      if (causeCode(error) === "LEVEL_LOCKED") throw userError(error, directory);
    }
  }
}

function causeCode(error: unknown): string | undefined {
  for (let at = error; at instanceof Error; at = at.cause) {
    const { code } = at as { code?: unknown };
    if (code === "LEVEL_LOCKED" || code === "LEVEL_CORRUPTION") return code;
  }
  return undefined;
}

function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? messageOf(error.cause) : error.message;
}

/** Converts a storage error to a user-facing one. */
function userError(error: unknown, directory: string): Error {
  if (error instanceof CacheError || error instanceof DataDirectoryError) return error;
  switch (causeCode(error)) {
    case "LEVEL_LOCKED":
      return new DataDirectoryError("locked", `${directory} is in use by another process`, error);
    case "LEVEL_CORRUPTION":
      return corruptError(directory, messageOf(error));
    default:
      return new DataDirectoryError(
        "unusable",
        `cannot use ${directory}: ${messageOf(error)}`,
        error,
      );
  }
}

async function readStoreId(database: Database, directory: string): Promise<StoreId> {
  const bytes = (await database.get(keys.storeId)) ?? (await finishFormat(database, directory));
  const id = storeId(fromUtf8(bytes));
  const storedId = readStoreIdFile(directory);
  if (storedId === undefined) await writeStoreIdFile(directory, id);
  else if (storedId !== id)
    throw corruptError(directory, "its store-id file belongs to another store");
  return id;
}

/** Completes a store whose creation was interrupted before its first batch. */
async function finishFormat(database: Database, directory: string): Promise<Uint8Array> {
  const existing = await database.keys({ limit: 1 }).all();
  if (existing.length > 0) throw corruptError(directory, "it has data but no store ID");
  const value = utf8(randomIdentity.unique());
  await database.batch([{ type: "put", key: keys.storeId, value }], { sync: true });
  return value;
}

async function readBatchNumber(database: Database): Promise<number> {
  const bytes = await database.get(keys.batch);
  return bytes === undefined ? 0 : new Reader(bytes).varint();
}

async function readLog(database: Database): Promise<StoredLog> {
  const entries: StoredEntry[] = [];
  for await (const [key, bytes] of database.iterator({ gte: entryPrefix, lt: entryEnd })) {
    entries.push({ index: Number(key.slice(entryPrefix.length)), bytes: toUint8Array(bytes) });
  }
  const hardState = await database.get(keys.hardState);
  const snapshot = await database.get(keys.snapshot);
  const nodeId = await database.get(keys.nodeId);
  return {
    ...(nodeId && { nodeId: fromUtf8(nodeId) as NodeId }),
    hardState: hardState && toUint8Array(hardState),
    snapshot: snapshot && toUint8Array(snapshot),
    entries,
  };
}

/** A Buffer's `slice` shares its memory. The interface requires plain byte arrays. */
function toUint8Array(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function storeIdPath(directory: string): string {
  return join(directory, "store-id");
}

export function readStoreIdFile(directory: string): StoreId | undefined {
  try {
    const text = readFileSync(storeIdPath(directory), "utf8").trim();
    return /^[0-9a-f]{32}$/.test(text) ? storeId(text) : undefined;
  } catch {
    return undefined;
  }
}

/** Writes the identity to a file, where it can be read without opening the store. */
async function writeStoreIdFile(directory: string, id: StoreId): Promise<void> {
  const path = storeIdPath(directory);
  const file = await open(`${path}.new`, "w");
  try {
    await file.writeFile(`${id}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  renameDurably(`${path}.new`, path);
}
