// Runs each ORM's test queries against its own database, and checks that cached and uncached
// results are deeply equal.

import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { Kysely, PostgresDialect } from "kysely";
import pg from "pg";
import * as drizzle from "../../../src/adapters/drizzle.js";
import * as kysely from "../../../src/adapters/kysely.js";
import * as prisma from "../../../src/adapters/prisma.js";
import type { Explained, QueryCacheOptions } from "../../../src/adapters/query/query-types.js";
import type { CacheClient } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { drizzleOn, drizzleQueries, drizzleTables } from "../../adapters/drizzle-queries.js";
import { type Database, kyselyQueries, kyselyTables } from "../../adapters/kysely-queries.js";
import { newPrisma } from "../../adapters/prisma-client.js";
import { prismaQueries, prismaTables } from "../../adapters/prisma-queries.js";
import { log } from "../../support/command-line.js";
import type { TestPostgres } from "../../workers/origin/own-postgres.js";

type Run = () => PromiseLike<unknown> | undefined;
/** Each query by its name, with the cache and without. */
type Pairs = Readonly<Record<string, readonly [cached: Run, direct: Run]>>;
type Orm = {
  readonly tables: string;
  readonly open: (
    url: string,
    options: QueryCacheOptions,
  ) => { readonly pairs: Pairs; readonly close: () => Promise<unknown> };
};

const tries = 100;

function pairQueries<Db>(
  queries: Readonly<Record<string, (from: Db) => PromiseLike<unknown> | undefined>>,
  cached: Db,
  direct: Db,
): Pairs {
  const pairs = Object.entries(queries).map(([name, query]) => {
    return [name, [() => query(cached), () => query(direct)]] as const;
  });
  return Object.fromEntries(pairs);
}

function ormsOn(cache: CacheClient): Readonly<Record<"drizzle" | "kysely" | "prisma", Orm>> {
  const poolOf = (connectionString: string) => new pg.Pool({ connectionString, max: 2 });
  return {
    drizzle: {
      tables: drizzleTables,
      open: (url, options) => {
        const pool = poolOf(url);
        const db = drizzle.holdfastCache(cache, drizzleOn(pool), options);
        return { pairs: pairQueries(drizzleQueries, db, drizzleOn(pool)), close: () => pool.end() };
      },
    },
    prisma: {
      tables: prismaTables,
      open: (url, options) => {
        const direct = newPrisma(url);
        const db = newPrisma(url).$extends(prisma.holdfastCache(cache, options));
        const close = () => Promise.all([db.$disconnect(), direct.$disconnect()]);
        return { pairs: pairQueries(prismaQueries, db, direct), close };
      },
    },
    kysely: {
      tables: kyselyTables,
      open: (url, options) => {
        const dialect = () => new PostgresDialect({ pool: poolOf(url) });
        const db = new Kysely<Database>({
          dialect: kysely.holdfastCache(cache, dialect(), options),
        });
        const direct = new Kysely<Database>({ dialect: dialect() });
        const queries = Object.entries(kyselyQueries).map(([name, query]) => {
          return [name, (from: Kysely<Database>) => query(from).execute()] as const;
        });
        const close = () => Promise.all([db.destroy(), direct.destroy()]);
        return { pairs: pairQueries(Object.fromEntries(queries), db, direct), close };
      },
    },
  };
}

/** For each ORM, whether all its results were the same and came from the cache. */
export async function compareOrms(
  postgres: TestPostgres,
  cache: CacheClient,
  endpoints: readonly string[],
): Promise<Record<"drizzle" | "kysely" | "prisma", boolean>> {
  const same = { drizzle: false, prisma: false, kysely: false };
  for (const [name, { tables, open }] of Object.entries(ormsOn(cache))) {
    await postgres.sql(`CREATE DATABASE ${name}`);
    const url = postgres.url.replace(/postgres$/, name);
    const client = new pg.Client({ connectionString: url });
    await client.connect();
    await client.query(`${tables}; CREATE PUBLICATION holdfast FOR ALL TABLES`);
    await client.end();
    const worker = await OriginWorker.start({ cache: endpoints, postgres: url, queries: true });
    let explanation: Explained | undefined;
    const { pairs, close } = open(url, {
      explain: (_line, one) => {
        explanation = one;
      },
    });
    const isSame = async ([cached, direct]: readonly [Run, Run]): Promise<boolean> => {
      for (let turn = 0; turn < tries; turn++) {
        const result = await cached();
        if (explanation?.outcome === "hit") return isDeepStrictEqual(result, await direct());
        await delay(100);
      }
      return false;
    };
    const wrong: string[] = [];
    for (const [query, pair] of Object.entries(pairs)) if (!(await isSame(pair))) wrong.push(query);
    await close();
    await worker.close();
    const count = Object.keys(pairs).length;
    const text = wrong.length === 0 ? "all the same" : `not the same: ${wrong.join(", ")}`;
    log(`${name}: ${count} kinds of queries from the cache and from the database, ${text}`);
    same[name as keyof typeof same] = wrong.length === 0;
  }
  return same;
}
