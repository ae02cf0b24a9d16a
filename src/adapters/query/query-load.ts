// Runs a query after a cache miss, and decides whether and with which tags its result is cached. A
// database replica may be behind, so there the order is essential: load lease, watermark (the WAL
// position that it must have reached), replay position, query
// (test/workers/origin/cdc/watermark-model.test.ts).

import { isDatabaseUnavailable } from "./database-errors.js";
import type { Rows, RunSql, Statement } from "./database-session.js";
import type { Plan } from "./query-plan.js";
import { parseLsn, type WorkerStatus } from "./worker-status.js";

/** Statements to run before a query, and the receiver of their results. */
export type Prelude = {
  readonly statements: readonly Statement[];
  readonly done: (results: readonly Rows[]) => void;
};

/**
 * Runs a query on the database. A prelude shares a transaction with it, so that even a pooler uses
 * one server. That must be READ COMMITTED, or the query's snapshot would precede the prelude.
 */
export type Load<Result> = (prelude?: Prelude) => Promise<Result>;

export type Loaded<Result> = {
  readonly result: Result;
  /** Undefined if the result must not be cached or shared. */
  readonly tags: readonly string[] | undefined;
};

export const replicaLagReason = "its database replica may be behind the origin worker";
export const replayQuery: Statement = [
  "SELECT pg_last_wal_replay_lsn()::text AS at WHERE pg_is_in_recovery()",
];

/** @param rows the result of {@link replayQuery} */
export function hasReplayed(rows: Rows | undefined, watermark: bigint): boolean {
  const at = rows?.[0]?.["at"];
  return typeof at === "string" && parseLsn(at) >= watermark;
}

/** The caller must hold the load lease. */
export async function loadQuery<Result>(
  load: Load<Result>,
  { tags, replicaEpoch, parents }: Plan,
  { runSql, worker }: { readonly runSql: RunSql; readonly worker: Pick<WorkerStatus, "watermark"> },
): Promise<Loaded<Result>> {
  const lookup = parents?.statement();
  if (replicaEpoch === undefined) {
    const keys = lookup && (await runSql(...lookup).catch(() => undefined));
    return { result: await load(), tags: parents?.tagsOf(keys) ?? tags };
  }
  const watermark = await worker.watermark(replicaEpoch);
  if (watermark === undefined) return { result: await load(), tags: undefined };
  const results: Rows[] = [];
  try {
    const statements = lookup ? [replayQuery, lookup] : [replayQuery];
    const result = await load({ statements, done: (all) => results.push(...all) });
    if (!hasReplayed(results[0], watermark)) return { result, tags: undefined };
    return { result, tags: parents?.tagsOf(results[1]) ?? tags };
  } catch (error) {
    if (results.length > 0 || isDatabaseUnavailable(error)) throw error;
    // The query must not fail because the replay position cannot be read.
    return { result: await load(), tags: undefined };
  }
}
