// One-time import from a Redis server or an RDB file. The cluster can stay in use: readers never
// see a partial collection, and existing keys are either kept or replaced atomically.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../model/cache-error.js";
import { limits } from "../model/limits.js";
import {
  type KeyContent,
  NotCopyable,
  type Part,
  partBytesMax,
  sizeOf,
} from "../redis/rdb/key-content.js";
import { type Cluster, clusterSide } from "./cluster-side.js";
import { displayKey, messageOf } from "./connection.js";
import { type DatabaseChoice, evictionsOf, namespacesOf, openSource } from "./databases.js";
import type { ImportOptions } from "./importer.js";
import { readKey } from "./key-reader.js";
import { isTransient, writeKey } from "./key-writer.js";
import { RdbFile, type RdbOptions } from "./rdb-file.js";
import type { RedisServer } from "./redis-server.js";
import { sourceAddressOf } from "./source-address.js";
import { SourceCatalog } from "./source-catalog.js";

/** The import results for one database. */
export type DatabaseReport = {
  readonly database: number;
  readonly namespace: string;
  copied: number;
  /** The number of keys that the namespace already had. */
  kept: number;
  expired: number;
  /** The number of keys that cannot be copied, and examples with the reason. */
  skipped: number;
  readonly skippedKeys: string[];
  /** Items evicted from the namespace in the meantime. */
  evicted: number;
  /** Keys of the source that the namespace lacks after these evictions, including skipped ones. */
  missing: number;
};

export type SingleImportParts = Cluster & {
  readonly replaces: boolean;
  /** Called with the total number of keys; returns a progress callback. */
  readonly onBegin: (total: number) => (done: number) => void;
};

const concurrency = 128;
const examplesMax = 20;
/** How long to keep retrying after a failure on either side. */
const timeoutMs = 20_000;

/** @throws {CacheError} when a side cannot be used, or keeps failing */
export async function importServer(
  options: ImportOptions,
  parts: SingleImportParts,
): Promise<DatabaseReport[]> {
  const old = sourceAddressOf(options);
  const named = options.databases ?? (old.database === undefined ? undefined : [old.database]);
  const servers = new Map<number, RedisServer>();
  const catalog = new SourceCatalog(old);
  try {
    for (const database of named ?? (await catalog.used())) {
      servers.set(database, await openSource(old, database));
    }
    const counts = await Promise.all(
      [...servers.values()].map((one) => one.count().catch(() => 0)),
    );
    using loader = await KeyLoader.open([...servers.keys()], options, parts);
    loader.begin(counts);
    for (const [database, server] of servers) {
      const copy = (key: Uint8Array) =>
        loader.take(database, key, () => readKey(server, key, { isTracked: false }));
      for await (const keys of server.keyPages(withRetries)) await Promise.all(keys.map(copy));
    }
    return await loader.reports((database) => servers.get(database)?.keyPages(withRetries) ?? []);
  } finally {
    catalog.close();
    for (const server of servers.values()) server.close();
  }
}

/** @throws {CacheError} INVALID_ARGUMENT when the file is damaged; nothing was imported then */
export async function importFile(
  path: string,
  choice: DatabaseChoice & RdbOptions,
  parts: SingleImportParts,
): Promise<DatabaseReport[]> {
  using file = await RdbFile.open(path, choice);
  const described = choice.namespace === undefined ? file.namespaces.keys() : [];
  const databases = choice.databases ?? [...new Set([...file.counts.keys(), ...described])];
  using loader = await KeyLoader.open(databases, choice, parts, file.namespaces);
  loader.begin(databases.map((database) => file.counts.get(database) ?? 0));
  let small: (() => Promise<void>)[] = [];
  let bytes = 0;
  const flush = async (): Promise<void> => {
    await Promise.all(small.map((take) => take()));
    small = [];
    bytes = 0;
  };
  for (const { database, key, expiresAt, tags, parts: unread } of file.keys()) {
    if (!databases.includes(database)) continue;
    const head = headOf(unread);
    bytes += head.bytes;
    const take = () => loader.take(database, key, () => ({ expiresAt, tags, parts: head.parts() }));
    // A large key is read while it is written, so the next one has to wait.
    if (head.isWhole) small.push(take);
    else await take();
    if (small.length === concurrency || bytes > 16 * partBytesMax) await flush();
  }
  await flush();
  return await loader.reports((database) => liveKeysIn(file, database));
}

function* liveKeysIn(file: RdbFile, wanted: number): Iterable<readonly Uint8Array[]> {
  const page: Uint8Array[] = [];
  for (const { database, key, expiresAt = Number.POSITIVE_INFINITY } of file.keys()) {
    if (database !== wanted || expiresAt <= Date.now()) continue;
    if (page.push(key) === concurrency) yield page.splice(0);
  }
  yield page;
}

/** Buffers the first parts of a key. A fully buffered key can be rewritten after a failure. */
function headOf(unread: Iterable<Part>) {
  const first: Part[] = [];
  let [bytes, isWhole, isUsed] = [0, true, false];
  let readError: unknown;
  try {
    for (const part of unread) {
      first.push(part);
      bytes += sizeOf(part) + 16 * part.length;
      isWhole = bytes < 8 * partBytesMax || part[0] === "SET";
      if (!isWhole) break;
    }
  } catch (error) {
    readError = error;
  }
  function* parts(): Iterable<Part> {
    if (readError !== undefined) throw readError;
    if (first[0]?.[0] === "SET" && sizeOf(first[0].slice(1)) > limits.valueBytesMax) {
      throw new NotCopyable("the value exceeds 8 MiB");
    }
    if (isUsed && !isWhole)
      throw new NotCopyable(
        "the cluster failed while this key was being written; run the import again",
      );
    isUsed = true;
    yield* first;
    if (!isWhole) yield* unread;
  }
  return { parts, bytes, isWhole };
}

type KeyPages = AsyncIterable<readonly Uint8Array[]> | Iterable<readonly Uint8Array[]>;
type Target = {
  readonly server: RedisServer;
  /** Whether keys without a TTL need PERSIST to override the namespace's default TTL. */
  readonly persists: boolean;
  readonly report: DatabaseReport;
};

/** Writes keys into the namespaces of their databases, and counts the results. */
class KeyLoader implements Disposable {
  readonly #parts: SingleImportParts;
  readonly #targets = new Map<number, Target>();
  #onProgress: (done: number) => void = () => undefined;
  #done = 0;

  private constructor(parts: SingleImportParts) {
    this.#parts = parts;
  }

  static async open(
    databases: readonly number[],
    choice: DatabaseChoice,
    parts: SingleImportParts,
    exported?: RdbFile["namespaces"],
  ): Promise<KeyLoader> {
    const loader = new KeyLoader(parts);
    const { cache } = parts;
    const names = await namespacesOf(cache, databases, choice.namespace, exported);
    for (const [database, namespace] of names) {
      const { configVersion, config } = await cache.admin.namespace(namespace);
      const server = clusterSide(parts, { namespace, configVersion, term: 0 });
      const evicted = -(await evictionsOf(cache, namespace));
      const counts = {
        copied: 0,
        kept: 0,
        expired: 0,
        skipped: 0,
        skippedKeys: [],
        evicted,
        missing: 0,
      };
      const persists = config.ttlDefaultMs > 0 && exported?.has(database) === true;
      loader.#targets.set(database, {
        server,
        persists,
        report: { database, namespace, ...counts },
      });
    }
    try {
      // Fail early if the user lacks write permission.
      for (const { server } of loader.#targets.values()) await server.callAll("PING");
      return loader;
    } catch (error) {
      loader[Symbol.dispose]();
      throw new CacheError("NO_PRIMARY", `cannot import into the cluster: ${messageOf(error)}`);
    }
  }

  begin(counts: readonly number[]): void {
    this.#onProgress = this.#parts.onBegin(counts.reduce((sum, count) => sum + count, 0));
  }

  async take(
    database: number,
    key: Uint8Array,
    read: () => Promise<KeyContent | undefined> | KeyContent,
  ): Promise<void> {
    const target = this.#targets.get(database);
    if (target === undefined) return;
    const { server, report, persists } = target;
    const mode = this.#parts.replaces ? "replace" : "if-absent";
    try {
      const end = await withRetries(async () => {
        const content = await read();
        const result = content === undefined ? "empty" : await writeKey(server, key, content, mode);
        if (persists && result === "written" && content?.expiresAt === undefined) {
          await withRetries(() => server.call(key, "PERSIST", key));
        }
        return result;
      });
      report[({ written: "copied", kept: "kept", empty: "expired" } as const)[end]]++;
    } catch (error) {
      if (error instanceof CacheError) throw error;
      const example = `${displayKey(key)}: ${messageOf(error)}`;
      if (report.skipped++ < examplesMax) report.skippedKeys.push(example);
    }
    this.#onProgress(++this.#done);
  }

  /** After evictions, looks up every key, because the victims may or may not be imported ones. */
  reports(keysOf: (database: number) => KeyPages): Promise<DatabaseReport[]> {
    const reports = [...this.#targets.values()].map(async ({ server, report }) => {
      const evicted = report.evicted + (await evictionsOf(this.#parts.cache, report.namespace));
      const lookUp = async (key: Uint8Array): Promise<void> => {
        const isValid = key.length > 0 && key.length <= limits.keyBytesMax;
        if (!isValid || (await withRetries(() => server.call(key, "EXISTS", key))) === 0)
          report.missing++;
      };
      if (evicted !== 0) {
        for await (const keys of keysOf(report.database)) await Promise.all(keys.map(lookUp));
      }
      return { ...report, evicted: Math.max(0, evicted) };
    });
    return Promise.all(reports);
  }

  [Symbol.dispose](): void {
    for (const { server } of this.#targets.values()) server.close();
  }
}

/** @throws {CacheError} ORIGIN_FAILED when a failure persists; other errors pass through */
async function withRetries<T>(work: () => Promise<T>): Promise<T> {
  let until: number | undefined;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!isTransient(error)) throw error;
      until ??= performance.now() + timeoutMs;
      const text = `the import stopped and can safely be run again: ${messageOf(error)}`;
      if (performance.now() > until) throw new CacheError("ORIGIN_FAILED", text);
      await delay(250);
    }
  }
}
