// Transactions for Neon's driver over HTTP, which sends all their statements in one request.

import type { Rows } from "./database-session.js";

type Query = (sql: string, values: readonly unknown[], options: object) => unknown;
export type NeonClient = Query & {
  /** Since version 1.0 of the driver. */
  readonly query?: Query;
  transaction(queries: readonly unknown[], options: object): Promise<{ readonly rows: Rows }[]>;
};
type NeonStatement = readonly [sql: string, values?: readonly unknown[], arrayMode?: boolean];

export function neonBatch(
  client: NeonClient,
  statements: readonly NeonStatement[],
): ReturnType<NeonClient["transaction"]> {
  const queries = statements.map(([sql, values = [], arrayMode = false]) =>
    (client.query ?? client)(sql, values, { arrayMode, fullResults: true }),
  );
  const options = { arrayMode: false, fullResults: true, isolationLevel: "ReadCommitted" };
  return client.transaction(queries, options);
}
