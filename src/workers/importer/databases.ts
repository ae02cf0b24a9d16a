// Maps the databases of a source Redis server to namespaces, creating those that are missing.

import { CacheError, invalid } from "../../model/cache-error.js";
import { defaultNamespaceName, type ImportPhase } from "../../model/namespace-config.js";
import type { ExportedNamespace } from "../../redis/rdb/rdb-layout.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { requireSupportedCluster } from "../../sdk/worker-cluster.js";
import { messageOf } from "./connection.js";
import { RedisServer } from "./redis-server.js";
import { type SourceAddress, sourceDial } from "./source-address.js";

export type DatabaseChoice = {
  /** Defaults to the URL's database, or to all databases if the URL has none. */
  readonly databases?: readonly number[] | undefined;
  /** The target of a single database. Defaults to the namespace with that Redis database number. */
  readonly namespace?: string | undefined;
};

/** @throws {CacheError} ORIGIN_FAILED when it cannot be reached, or refuses the importer */
export async function openSource(source: SourceAddress, database: number): Promise<RedisServer> {
  const server = new RedisServer(source.address, sourceDial(source, database));
  try {
    await server.discover();
    return server;
  } catch (error) {
    server.close();
    return throwUnusable(error);
  }
}

/** Turns a failed request to the source server into an error for the operator. */
export function throwUnusable(error: unknown): never {
  if (error instanceof CacheError) throw error;
  throw new CacheError("ORIGIN_FAILED", `cannot use the source server: ${messageOf(error)}`);
}

/** The namespace that Redis clients select by a number, if it exists. */
export function namespaceOf(
  views: readonly NamespaceView[],
  database: number,
): NamespaceView | undefined {
  return views.find(({ name, config }) =>
    database === 0 ? name === defaultNamespaceName : config.redisDb === database,
  );
}

/** Creates the namespace of a database, with the settings that a node would give it. */
export async function createDatabase(
  { admin }: CacheClient,
  database: number,
  phase: ImportPhase,
): Promise<void> {
  const name = `db${database}`;
  const first = namespaceOf(await admin.namespaces(), 0)?.config;
  const config = {
    redis_db: String(database),
    max_bytes_pct: "100",
    keyspace_events: first?.keyspaceEvents ?? "none",
    eviction: first?.eviction ?? "adaptive",
  };
  await admin.createNamespace(name, { ...config, import: phase }).catch(async (error: unknown) => {
    // Another importer may have created it first.
    if (namespaceOf(await admin.namespaces(), database)?.name !== name) throw error;
  });
}

/**
 * Returns each database's namespace, creating any that are missing.
 * @param exported each database's original namespace, which is matched by name
 * @throws {CacheError} INVALID_ARGUMENT when one namespace is named for several databases
 * @throws {CacheError} CONFLICT when the cluster's version is not supported
 */
export async function ensureNamespaces(
  cache: CacheClient,
  databases: readonly number[],
  named: string | undefined,
  exported?: ReadonlyMap<number, ExportedNamespace>,
): Promise<ReadonlyMap<number, string>> {
  await requireSupportedCluster(cache);
  if (named !== undefined) {
    await cache.admin.namespace(named);
    if (databases.length <= 1) return new Map(databases.map((database) => [database, named]));
    const text = `namespace ${named} can hold only one of the databases ${databases.join(", ")}`;
    throw invalid(text);
  }
  const names = new Map<number, string>();
  const views = await cache.admin.namespaces();
  for (const database of databases.toSorted((a, b) => a - b)) {
    const original = exported?.get(database);
    if (original !== undefined) {
      names.set(database, original.name);
      const exists = views.some((view) => view.name === original.name);
      if (!exists) await cache.admin.createNamespace(original.name, original.settings);
      continue;
    }
    const name = database === 0 ? defaultNamespaceName : namespaceOf(views, database)?.name;
    names.set(database, name ?? `db${database}`);
    if (name === undefined) await createDatabase(cache, database, "none");
  }
  return names;
}

/** How many live items the namespace has evicted, according to its current primaries. */
export async function evictionsOf({ admin }: CacheClient, name: string): Promise<number> {
  const [stats] = (await admin.namespaceStats({ name })).stats;
  const { maxBytes = 0, maxItems = 0, shrunk = 0 } = stats?.evictions ?? {};
  return maxBytes + maxItems + shrunk;
}
