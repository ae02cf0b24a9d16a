// `holdfast origin check`: finds what prevents a worker from using a database, and the SQL that
// fixes it.

import { type CacheClient, connect } from "../../sdk/cache-client.js";
import type { AllRules } from "../../sdk/map/namespace-rules.js";
import { Database, describeDbError } from "../postgres/database.js";
import { loadPg } from "../postgres/packages.js";
import { FlushGuard } from "./cdc/flush-guard.js";
import { type OriginFinding, quoteTable, requirement, withoutRepeats } from "./check/finding.js";
import { generatedFindings, generatedVersionMin } from "./check/generated-findings.js";
import { fenceFindings, replicationFindings, rowFindings } from "./check/origin-trial.js";
import { queryFindings } from "./check/query-findings.js";
import { readServerSettings, serverFindings, versionMin } from "./check/server-findings.js";
import { sourceFindings } from "./check/source-findings.js";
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
  /** Called with each remark that is not a finding about the database, such as a skipped check. */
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
  if (server.version < versionMin) return serverFindings(server);
  const parts = { pg, database, url, role: server.role };
  const hasCdc = followedTables(settings).length > 0 || settings.queries === "all";
  // Loads and write-behind require nothing of the server.
  const findings = serverFindings(server).filter(({ isRequired }) => hasCdc || !isRequired);
  if (hasCdc) {
    // The replication test would only fail while a server requirement is unmet.
    const isServerReady = !findings.some(({ isRequired }) => isRequired);
    if (isServerReady) findings.push(...(await replicationFindings(parts)));
    findings.push(...(await schemaFindings(database, settings, server.version)));
  }
  const policies = await writtenNamespaces(settings, cacheTimeoutMs);
  findings.push(...(policies.flushRefusals ?? []).map(flushFinding));
  if (!hasCdc) findings.push(...(policies.writeThrough ?? []).map(neverWritesFinding));
  const written = isReadOnly ? undefined : policies;
  findings.push(...(await rowFindings(parts, settings, written?.all)));
  findings.push(...(await sourceFindings(database, settings, policies.rules)));
  if (written?.hasWriteBehind) findings.push(...(await fenceFindings(parts)));
  const notice = written?.cacheError && skippedCheckText(settings, written.cacheError);
  if (notice) onNotice?.(notice);
  return findings;
}

async function schemaFindings(
  database: Database,
  settings: OriginSettings,
  version: number,
): Promise<OriginFinding[]> {
  const tables = followedTables(settings);
  const findings =
    version < generatedVersionMin ? [] : await generatedFindings(database, settings.publication);
  findings.push(...(await queryFindings(database, settings, version)));
  const problems = new Set(findings.map(({ problem }) => problem));
  const ofTables =
    tables.length > 0 ? await tableFindings(database, { ...settings, tables }, version) : [];
  return withoutRepeats([...findings, ...ofTables.filter(({ problem }) => !problems.has(problem))]);
}

function flushFinding(refusal: string): OriginFinding {
  return requirement(refusal, "-- change the mapping; until then, the worker does not follow it");
}

function neverWritesFinding(namespace: string): OriginFinding {
  return requirement(
    `this worker follows no table, so it accepts no write-through writes for ${namespace}`,
    "-- remove follow: false from its mapping, or use write_policy=write_behind",
  );
}

/** The notice for tables whose write test was skipped because the cache was unreachable. */
function skippedCheckText({ tables }: OriginSettings, failure: string): string | undefined {
  const matching = tables.filter(({ mappings }) => {
    return mappings.some(({ key, follows }) => key !== undefined && follows);
  });
  if (matching.length === 0) return undefined;
  const problem = `cannot tell whether the cache writes to ${matching.map(quoteTable).join(", ")}`;
  return `${problem}, so writes were not tested: ${failure}; check again later`;
}

type WrittenNamespaces = {
  readonly all: ReadonlySet<string>;
  readonly hasWriteBehind: boolean;
  /** The mapped namespaces that are known to use write-through. */
  readonly writeThrough?: readonly string[];
  readonly rules?: AllRules;
  /** Why CDC refuses namespaces. */
  readonly flushRefusals?: readonly string[];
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
    const mappedWith = (policy: string): string[] =>
      written
        .flatMap(({ name, config }) => (config.writePolicy === policy ? name : []))
        .filter((name) => mappings.some(({ namespace }) => namespace === name));
    return {
      all: new Set(written.map(({ name }) => name)),
      hasWriteBehind: mappedWith("write_behind").length > 0,
      writeThrough: mappedWith("write_through"),
      rules: cache.map.rules,
      flushRefusals: [...new FlushGuard(cache, settings).refusals().values()],
    };
  } catch (error) {
    const cacheError = describeDbError(error).replaceAll(/\s+/g, " ");
    return { all: new Set(unfollowed), hasWriteBehind: unfollowed.length > 0, cacheError };
  } finally {
    await cache?.close();
  }
}
