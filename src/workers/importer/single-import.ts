// One-time import from a Redis server or an RDB file. The cluster can stay in use: readers never
// see a partial collection, and existing keys are either kept or replaced atomically.

import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { formatDuration } from "../../model/quantity.js";
import {
  batchBytesMax,
  type KeyCommand,
  NotCopyable,
  sizeOf,
} from "../../redis/rdb/key-content.js";
import { isUnfinishedCopy } from "../../redis/rdb/unfinished-copy.js";
import { type DatabaseChoice, openSource, throwUnusable } from "./databases.js";
import type { ImportOptions } from "./importer.js";
import { KeyCount } from "./key-count.js";
import {
  type DatabaseReport,
  KeyLoader,
  type KeySource,
  type SingleImportDeps,
  type SourceKey,
  type Target,
} from "./key-loader.js";
import { readKey } from "./key-reader.js";
import { RdbFile, type RdbKey, type RdbOptions } from "./rdb-file.js";
import type { PageFetcher, RedisServer } from "./redis-server.js";
import {
  ageOf,
  hasOrigin,
  isPastTrustedOutage,
  type Omission,
  omissionOf,
  type RestoreOptions,
  selectDatabases,
} from "./restore-rules.js";
import { withRetries } from "./retries.js";
import { sourceAddressOf } from "./source-address.js";
import { SourceCatalog } from "./source-catalog.js";

/** The keys in a batch. Strings share one pipeline, so several count as one. */
const concurrency = 128;
const stringsPerKey = 8;

/** @throws {CacheError} when a side cannot be used, or keeps failing */
export async function importServer(
  options: ImportOptions & { readonly skipCount?: boolean | undefined },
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
    const counts = new Map<number, KeyCount>();
    let total = 0;
    for (const [database, server] of servers) {
      const count = new KeyCount(server);
      const denial = await withRetries(() => count.denial());
      if (denial === undefined) total += await withRetries(() => server.count());
      if (options.skipCount) continue;
      if (denial !== undefined) throw new CacheError("ORIGIN_FAILED", denial);
      counts.set(database, count);
    }
    using loader = await KeyLoader.open([...servers.keys()], options.namespace, deps);
    const keys: KeySource = (targets) => serverKeys(servers, counts, targets);
    const live = { servers: [...servers.values()], counts: [...counts.values()] };
    return await loader.load(loader.targets, keys, total, live);
  } finally {
    catalog.close();
    for (const server of servers.values()) server.close();
  }
}

async function* serverKeys(
  servers: ReadonlyMap<number, RedisServer>,
  counts: ReadonlyMap<number, KeyCount>,
  targets: readonly Target[],
): AsyncIterable<readonly SourceKey[]> {
  for (const [database, server] of servers) {
    const target = targets.find(({ report }) => report.database === database);
    if (target === undefined) continue;
    const fetchPage: PageFetcher = (cursor, fetch) =>
      withRetries(() => counts.get(database)?.observe(cursor, fetch) ?? fetch()).catch(
        throwUnusable,
      );
    for await (const keys of server.keyPages(fetchPage)) {
      yield keys.map((key) => ({
        target,
        key,
        read: () => readKey(server, key, { isTracked: false }),
      }));
    }
  }
}

/** @throws {CacheError} INVALID_ARGUMENT when the file is damaged; nothing was imported then */
export async function importFile(
  path: string,
  options: DatabaseChoice & RdbOptions & RestoreOptions,
  deps: SingleImportDeps,
  now: () => number = Date.now,
): Promise<DatabaseReport[]> {
  using file = await RdbFile.open(path, options);
  const { databases, namespace } = selectDatabases(file, options);
  using loader = await KeyLoader.open(databases, namespace, deps, file);
  const ageMs = ageOf(file.summary?.dataTime, now());
  const omission = (key: RdbKey, { isRestore, config }: Target): Omission | undefined =>
    isRestore ? omissionOf(key, config, ageMs, options) : undefined;
  const restores = loader.targets.filter(({ isRestore }) => isRestore);
  const old = restores.filter(({ config }) => isPastTrustedOutage(config, ageMs));
  const skipped = restores.filter(({ config }) => hasOrigin(config) && !options.includeOrigins);
  let total = databases.reduce((sum, database) => sum + (file.counts.get(database) ?? 0), 0);
  for (const [key, target] of keysOf(file, [...old, ...skipped])) {
    const reason = omission(key, target);
    if (reason === undefined) continue;
    target.report.omitted[reason]++;
    total--;
  }
  for (const warning of exportWarnings(file, restores)) deps.onWarning(warning);
  const reports = await loader.load(
    loader.targets.filter((target) => !skipped.includes(target)),
    (targets) => inBatches(keysOf(file, targets), omission),
    total,
  );
  const names = old.flatMap(({ report }) => (report.copied > 0 ? report.namespace : []));
  if (names.length > 0) {
    const age = Number.isFinite(ageMs) ? `${ageText(ageMs)} old` : "of unknown age";
    const risk = "they lack all later changes and invalidations";
    deps.onWarning(`the keys restored to ${names.join(", ")} are ${age}; ${risk}`);
  }
  return reports;
}

function ageText(ms: number): string {
  const unit = [3_600_000, 60_000, 1000].find((one) => ms >= 2 * one) ?? 1;
  return formatDuration(Math.round(ms / unit) * unit);
}

function* exportWarnings(
  { summary, namespaces }: RdbFile,
  restores: readonly Target[],
): Iterable<string> {
  if (summary?.isLimitedByRoles)
    yield "the export has only the namespaces that its user's roles covered";
  if (summary === undefined && restores.length > 0) {
    yield "an export from 0.5.0 counts as old, and does not mark loaded or unflushed items";
  }
  if (restores.length > 0) {
    yield "keys deleted since the export will return; " +
      "keep applications stopped until the import ends";
  }
  for (const { report } of restores) {
    const name = namespaces.get(report.database)?.name;
    if (name !== report.namespace) yield `restoring the keys of ${name} into ${report.namespace}`;
  }
}

function* keysOf(file: RdbFile, targets: readonly Target[]): Iterable<readonly [RdbKey, Target]> {
  if (targets.length === 0) return;
  const byDatabase = new Map(targets.map((target) => [target.report.database, target]));
  for (const key of file.keys()) {
    const target = byDatabase.get(key.database);
    if (target !== undefined && !isUnfinishedCopy(key.key)) yield [key, target];
  }
}

function* inBatches(
  keys: Iterable<readonly [RdbKey, Target]>,
  omission: (key: RdbKey, target: Target) => Omission | undefined,
): Iterable<readonly SourceKey[]> {
  const batch: SourceKey[] = [];
  let [bytes, weight] = [0, 0];
  for (const [entry, target] of keys) {
    if (omission(entry, target) !== undefined) continue;
    const { key, expiresAt, tags, state, text } = entry;
    const head = text === undefined ? bufferParts(entry.parts) : undefined;
    const read = () => ({ expiresAt, tags, parts: head?.parts() ?? storableParts(entry) });
    batch.push({ target, key, expiresAt, tags, read, text, isLoaded: state === "loaded" });
    bytes += head?.bytes ?? text?.length ?? 0;
    weight += head === undefined && state !== "loaded" ? 1 / stringsPerKey : 1;
    // A large key is read while it is written, so the next one has to wait.
    if (head?.isComplete !== false && weight < concurrency && bytes <= 16 * batchBytesMax) continue;
    yield batch.splice(0);
    [bytes, weight] = [0, 0];
  }
  yield batch;
}

function* storableParts({ text, parts }: RdbKey): Iterable<KeyCommand> {
  if ((text?.length ?? 0) > limits.valueBytesMax) throw new NotCopyable("the value exceeds 8 MiB");
  yield* parts;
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
      isComplete = bytes < 8 * batchBytesMax;
      if (!isComplete) break;
    }
  } catch (error) {
    readError = error;
  }
  function* parts(): Iterable<KeyCommand> {
    if (readError !== undefined) throw readError;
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
