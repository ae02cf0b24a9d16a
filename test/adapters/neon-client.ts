// Drizzle's session for Neon over HTTP, on a local pool. As with Neon, queries are lazy, and the
// only transactions are batches.
import { NeonHttpSession } from "drizzle-orm/neon-http/session";
import * as core from "drizzle-orm/pg-core";
import type pg from "pg";

type Lazy = PromiseLike<unknown> & { readonly config: pg.QueryConfig };

// Drizzle 1.0 has renamed the class, and requires relations.
const PgDatabase: typeof core.PgDatabase = Reflect.get(core, "PgAsyncDatabase") ?? core.PgDatabase;
const relations = "PgAsyncDatabase" in core ? ({} as never) : undefined;

export function neonOn(pool: pg.Pool) {
  const query = (text: string, values: unknown[], { arrayMode = false }): Lazy => {
    const config = { text, values, rowMode: arrayMode ? "array" : undefined };
    // biome-ignore lint/suspicious/noThenProperty: it must not run unless it is awaited
    return { config, then: (resolve, reject) => pool.query(config).then(resolve, reject) };
  };
  const transaction = async (queries: readonly Lazy[]): Promise<unknown[]> => {
    const client = await pool.connect();
    const results: unknown[] = [];
    try {
      await client.query("BEGIN");
      for (const { config } of queries) results.push(await client.query(config));
      return results;
    } finally {
      await client.query("END").finally(() => client.release());
    }
  };
  const [$client, dialect] = [Object.assign(query, { transaction }), new core.PgDialect()];
  const session = new NeonHttpSession($client as never, dialect, relations);
  const batch = (queries: readonly unknown[]) => session.batch(queries as never);
  return Object.assign(new PgDatabase(dialect, session as never, relations), { $client, batch });
}
