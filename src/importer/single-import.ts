// One-time import from a Redis server or an RDB file. The cluster can stay in use: readers never
// see a partial collection, and existing keys are either kept or replaced atomically.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../model/cache-error.js";
import { limits } from "../model/limits.js";
import {
  batchBytesMax,
  type KeyCommand,
  type KeyContent,
  NotCopyable,
  sizeOf,
} from "../redis/rdb/key-content.js";
import { type Cluster, clusterAsRedis } from "./cluster-side.js";
import { displayKey, messageOf } from "./connection.js";
import { type DatabaseChoice, ensureNamespaces, evictionsOf, openSource } from "./databases.js";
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

export type SingleImportDeps = Cluster & {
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
  deps: SingleImportDeps,
): Promise<DatabaseReport[]> {
  const source = sourceAddressOf(options);
  const selected =
    options.databases ?? (source.database === undefined ? undefined : [source.database]);
  const servers = new Map<number, RedisServer>();
  const catalog = new SourceCatalog(source);
  try {
    for (const database of selected ?? (await catalog.listNonEmpty())) {
      servers.set(database, await openSource(source, database));
    }
    const counts = await Promise.all(
      [...servers.values()].map((one) => one.count().catch(() => 0)),
    );
    using loader = await KeyLoader.open([...servers.keys()], options, deps);
    loader.begin(counts);
    for (const [database, server] of servers) {
      const copy = (key: Uint8Array) =>
        loader.importKey(database, key, () => readKey(server, key, { isTracked: false }));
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
  selection: DatabaseChoice & RdbOptions,
  deps: SingleImportDeps,
): Promise<DatabaseReport[]> {
  using file = await RdbFile.open(path, selection);
  const declared = selection.namespace === undefined ? file.namespaces.keys() : [];
  const databases = selection.databases ?? [...new Set([...file.counts.keys(), ...declared])];
  using loader = await KeyLoader.open(databases, selection, deps, file.namespaces);
  loader.begin(databases.map((database) => file.counts.get(database) ?? 0));
  let batch: (() => Promise<void>)[] = [];
  let bytes = 0;
  const flush = async (): Promise<void> => {
    await Promise.all(batch.map((importKey) => importKey()));
    batch = [];
    bytes = 0;
  };
  for (const { database, key, expiresAt, tags, parts: unread } of file.keys()) {
    if (!databases.includes(database)) continue;
    const head = bufferParts(unread);
    bytes += head.bytes;
    const importKey = () =>
      loader.importKey(database, key, () => ({ expiresAt, tags, parts: head.parts() }));
    // A large key is read while it is written, so the next one has to wait.
    if (head.isComplete) batch.push(importKey);
    else await importKey();
    if (batch.length === concurrency || bytes > 16 * batchBytesMax) await flush();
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
function bufferParts(unread: Iterable<KeyCommand>) {
  const first: KeyCommand[] = [];
  let [bytes, isComplete, isUsed] = [0, true, false];
  let readError: unknown;
  try {
    for (const part of unread) {
      first.push(part);
      bytes += sizeOf(part) + 16 * part.length;
      isComplete = bytes < 8 * batchBytesMax || part[0] === "SET";
      if (!isComplete) break;
    }
  } catch (error) {
    readError = error;
  }
  function* parts(): Iterable<KeyCommand> {
    if (readError !== undefined) throw readError;
    if (first[0]?.[0] === "SET" && sizeOf(first[0].slice(1)) > limits.valueBytesMax) {
      throw new NotCopyable("the value exceeds 8 MiB");
    }
    if (isUsed && !isComplete)
      throw new NotCopyable(
        "the cluster failed while this key was being written; run the import again",
      );
    isUsed = true;
    yield* first;
    if (!isComplete) yield* unread;
  }
  return { parts, bytes, isComplete };
}

type KeyPages = AsyncIterable<readonly Uint8Array[]> | Iterable<readonly Uint8Array[]>;
type Target = {
  readonly server: RedisServer;
  /** Whether keys without a TTL need PERSIST to override the namespace's default TTL. */
  readonly needsPersist: boolean;
  readonly report: DatabaseReport;
};

/** Writes keys into the namespaces of their databases, and counts the results. */
class KeyLoader implements Disposable {
  readonly #deps: SingleImportDeps;
  readonly #targets = new Map<number, Target>();
  #onProgress: (done: number) => void = () => undefined;
  #done = 0;

  private constructor(deps: SingleImportDeps) {
    this.#deps = deps;
  }

  static async open(
    databases: readonly number[],
    selection: DatabaseChoice,
    deps: SingleImportDeps,
    exported?: RdbFile["namespaces"],
  ): Promise<KeyLoader> {
    const loader = new KeyLoader(deps);
    const { cache } = deps;
    const names = await ensureNamespaces(cache, databases, selection.namespace, exported);
    for (const [database, namespace] of names) {
      const { configVersion, config } = await cache.admin.namespace(namespace);
      const server = clusterAsRedis(deps, { namespace, configVersion, term: 0 });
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
      const needsPersist = config.ttlDefaultMs > 0 && exported?.has(database) === true;
      loader.#targets.set(database, {
        server,
        needsPersist,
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
    this.#onProgress = this.#deps.onBegin(counts.reduce((sum, count) => sum + count, 0));
  }

  async importKey(
    database: number,
    key: Uint8Array,
    read: () => Promise<KeyContent | undefined> | KeyContent,
  ): Promise<void> {
    const target = this.#targets.get(database);
    if (target === undefined) return;
    const { server, report, needsPersist } = target;
    const mode = this.#deps.replaces ? "replace" : "if-absent";
    try {
      const outcome = await withRetries(async () => {
        const content = await read();
        const result = content === undefined ? "empty" : await writeKey(server, key, content, mode);
        if (needsPersist && result === "written" && content?.expiresAt === undefined) {
          await withRetries(() => server.call(key, "PERSIST", key));
        }
        return result;
      });
      report[({ written: "copied", kept: "kept", empty: "expired" } as const)[outcome]]++;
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
      const evicted = report.evicted + (await evictionsOf(this.#deps.cache, report.namespace));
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
