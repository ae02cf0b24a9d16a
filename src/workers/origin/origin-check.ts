// `holdfast origin check`: finds what prevents a worker from using a database, and the SQL that
// fixes it.

import { type CacheClient, connect } from "../../sdk/cache-client.js";
import { Database, describeDbError } from "../postgres/database.js";
import { loadPg } from "../postgres/packages.js";
import { type OriginFinding, quoteTable } from "./check/finding.js";
import { fenceFindings, replicationFindings, rowFindings } from "./check/origin-trial.js";
import { queryFindings } from "./check/query-findings.js";
import { readServerSettings, serverFindings, versionMin } from "./check/server-findings.js";
import { tableFindings } from "./check/table-findings.js";
import {
  followedTables,
  type OriginOptions,
  type OriginSettings,
  originSettings,
} from "./origin-options.js";

export type CheckOptions = {
  /** Skips all writes to the tables, even those that would be rolled back. Default: false */
  readonly isReadOnly?: boolean;
  /** Called with each skipped check and its reason, which is not a finding about the database. */
  readonly onNotice?: (text: string) => void;
  /** The timeout for querying which namespaces are written. */
  readonly cacheTimeoutMs?: number;
};

/**
 * Finds everything that would prevent a worker with these options from running. It opens the
 * worker's connections, reads a row of each table, and writes a row and rolls it back.
 * @throws {CacheError} INVALID_ARGUMENT when an option is malformed
 * @throws {Error} the database's error if it cannot be queried
 */
export async function checkOrigin(
  options: OriginOptions,
  { isReadOnly = false, onNotice, cacheTimeoutMs = 2000 }: CheckOptions = {},
): Promise<readonly OriginFinding[]> {
  const settings = originSettings(options);
  const { postgres: url } = settings;
  if (url === undefined) return [];
  const pg = await loadPg();
  await using database = new Database(pg, url, 1);
  const server = await readServerSettings(database);
  const findings = serverFindings(server);
  if (server.version < versionMin) return findings;
  const parts = { pg, database, url, role: server.role };
  const tables = followedTables(settings);
  const cachesAllQueries = settings.queries === "all";
  if (tables.length > 0 || cachesAllQueries) {
    // The replication test would only fail while a server requirement is unmet.
    const isServerReady = !findings.some(({ isRequired }) => isRequired);
    if (isServerReady) findings.push(...(await replicationFindings(parts)));
    const others = await queryFindings(database, settings);
    findings.push(...others);
    const problems = new Set(others.map(({ problem }) => problem));
    const ofTables =
      tables.length > 0 ? await tableFindings(database, { ...settings, tables }) : [];
    findings.push(...ofTables.filter(({ problem }) => !problems.has(problem)));
  }
  const written = isReadOnly ? undefined : await writtenNamespaces(settings, cacheTimeoutMs);
  findings.push(...(await rowFindings(parts, settings, written?.all)));
  if (written?.hasWriteBehind) findings.push(...(await fenceFindings(parts)));
  const notice = written?.cacheError && skippedCheckText(settings, written.cacheError);
  if (notice) onNotice?.(notice);
  return findings;
}

/** The notice for tables whose write test was skipped because the cache was unreachable. */
function skippedCheckText({ tables }: OriginSettings, failure: string): string | undefined {
  const matching = tables.filter(({ mappings }) => {
    return mappings.some(({ key, follows }) => key !== undefined && follows);
  });
  if (matching.length === 0) return undefined;
  const problem = `cannot tell whether the cache writes to ${matching.map(quoteTable).join(", ")}`;
  return `${problem}, so writes were not tested: ${failure}`;
}

type WrittenNamespaces = {
  readonly all: ReadonlySet<string>;
  readonly hasWriteBehind: boolean;
  /** Why the cache did not respond. */
  readonly cacheError?: string;
};

/** Namespaces whose writes go to a table. If the cache is unavailable, the mapping is used. */
async function writtenNamespaces(
  settings: OriginSettings,
  timeoutMs: number,
): Promise<WrittenNamespaces> {
  const mappings = settings.tables.flatMap((table) => table.mappings);
  const unfollowed = mappings.filter(({ follows }) => !follows).map(({ namespace }) => namespace);
  let cache: CacheClient | undefined;
  try {
    cache = await connect({ ...settings.client, timeoutMs });
    const listed = await cache.admin.namespaces({ timeoutMs });
    const written = listed.filter(({ config }) => config.writePolicy !== "cache");
    const hasWriteBehind = written.some(
      ({ name, config }) =>
        config.writePolicy === "write_behind" &&
        mappings.some(({ namespace }) => namespace === name),
    );
    return { all: new Set(written.map(({ name }) => name)), hasWriteBehind };
  } catch (error) {
    const cacheError = describeDbError(error).replaceAll(/\s+/g, " ");
    return { all: new Set(unfollowed), hasWriteBehind: unfollowed.length > 0, cacheError };
  } finally {
    await cache?.close();
  }
}
