// Finds the databases of a source Redis server and maps them to namespaces, creating those that are
// missing.

import { CacheError } from "../model/cache-error.js";
import { defaultNamespaceName } from "../model/namespace-config.js";
import { ServerError } from "../resp/reply-parser.js";
import type { CacheClient } from "../sdk/cache-client.js";
import { messageOf, textOf } from "./connection.js";
import { type OldAddress, oldDial } from "./old-address.js";
import { RedisServer } from "./redis-server.js";

export type DatabaseChoice = {
  /** Default: that of the URL; without one, all that have keys. */
  readonly databases?: readonly number[] | undefined;
  /** For one database. Default: the namespace that clients of Redis select by its number. */
  readonly namespace?: string | undefined;
};

/** The share of the memory that the Redis door gives a database, too. */
const partPct = "25";

/** @throws {CacheError} ORIGIN_FAILED when it cannot be reached, or refuses the importer */
export async function openOld(old: OldAddress, database: number): Promise<RedisServer> {
  const server = new RedisServer(old.address, oldDial(old, database));
  try {
    await server.discover();
    return server;
  } catch (error) {
    server.close();
    throw new CacheError("ORIGIN_FAILED", `cannot use the source server: ${messageOf(error)}`);
  }
}

/** The databases with keys. A server that does not tell has only the first. */
export async function usedDatabases(old: OldAddress): Promise<number[]> {
  const server = await openOld(old, 0);
  try {
    const lines = (await server.everywhere("INFO", "keyspace")).map(textOf).join("\n");
    return [...new Set([...lines.matchAll(/^db(\d+):/gm)].map(([, number]) => Number(number)))];
  } catch (error) {
    if (error instanceof ServerError) return [0];
    throw error;
  } finally {
    server.close();
  }
}

/**
 * The namespace of each database. Those that are missing are created.
 * @throws {CacheError} INVALID_ARGUMENT when one namespace is named for several databases
 */
export async function namespacesOf(
  { admin }: CacheClient,
  databases: readonly number[],
  named: string | undefined,
): Promise<ReadonlyMap<number, string>> {
  if (named !== undefined) {
    await admin.namespace(named);
    if (databases.length <= 1) return new Map(databases.map((database) => [database, named]));
    const text = `namespace ${named} takes one database; choose one of ${databases.join(", ")}`;
    throw new CacheError("INVALID_ARGUMENT", text);
  }
  const names = new Map<number, string>();
  const owner = async (database: number) =>
    (await admin.namespaces()).find(({ config }) => config.redisDb === database)?.name;
  for (const database of databases.toSorted((a, b) => a - b)) {
    const name = database === 0 ? defaultNamespaceName : await owner(database);
    names.set(database, name ?? `db${database}`);
    if (name !== undefined) continue;
    const config = { redis_db: String(database), max_bytes_pct: partPct };
    await admin.createNamespace(`db${database}`, config).catch(async (error: unknown) => {
      // Another importer may have been faster.
      if ((await owner(database)) !== `db${database}`) throw error;
    });
  }
  return names;
}

/** How many live items the namespace has evicted, as far as its present primaries remember. */
export async function evictionsOf({ admin }: CacheClient, name: string): Promise<number> {
  const [stats] = (await admin.namespaceStats({ name })).stats;
  const { maxBytes = 0, maxItems = 0, shrunk = 0 } = stats?.evictions ?? {};
  return maxBytes + maxItems + shrunk;
}
