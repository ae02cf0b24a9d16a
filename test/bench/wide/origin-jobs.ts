// Jobs with a database. With Redis, the application does the origin worker's job itself. The CPU
// time of PostgreSQL counts on both sides.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Pool } from "pg";
import { mainModuleOf } from "../../support/node-program.js";
import { crashTolerantPool, TestPostgres } from "../../workers/origin/own-postgres.js";
import { viaSdk } from "./holdfast-clients.js";
import { type Cache, host, type Job, type Servers, textOf, times, until } from "./job.js";
import { cachectl, startNode } from "./programs.js";

const rows = 200_000;
const schema = `CREATE TABLE products (id int PRIMARY KEY, name text);
  INSERT INTO products SELECT id, repeat('n', 100) FROM generate_series(0, ${rows}) id;
  CREATE TABLE counters (id text PRIMARY KEY, n bigint);
  CREATE PUBLICATION holdfast FOR TABLE products; ANALYZE`;
const tables = {
  products: { namespace: "products", key: "{id}" },
  counters: { namespace: "counters", key: "{id}", value: "n", follow: false },
};
const writePolicies = { products: "write_through", counters: "write_behind" };

/** Gives each side a database, and Holdfast an origin worker. */
export async function startDatabase(sides: readonly Servers[]): Promise<TestPostgres> {
  const postgres = await TestPostgres.start({ autovacuum: "off" });
  for (const [at, side] of sides.entries()) {
    const name = `side${at}`;
    const connectionString = postgres.url.replace(/postgres$/, name);
    await postgres.sql(`CREATE DATABASE ${name}`);
    side.pool = crashTolerantPool({ connectionString });
    side.pids.push(postgres.pid);
    await side.pool.query(schema);
    if (side.build) await startWorker(side, { postgres: connectionString, slot: name });
  }
  return postgres;
}

async function startWorker(side: Servers, database: object): Promise<void> {
  for (const [name, policy] of Object.entries(writePolicies)) {
    const settings = ["origin=read_through", `write_policy=${policy}`];
    await cachectl(side, ["namespace", "create", name, ...settings, "--wait"]);
  }
  const file = join(side.directory, "origin.json");
  writeFileSync(file, JSON.stringify({ cache: `${host}:${side.port}`, ...database, tables }));
  const worker = startNode([mainModuleOf(`${side.build}`), "origin", "--config", file]);
  side.pids.push(worker.pid);
  const cache = await viaSdk({ ...side, namespace: "products", db: 0, cleanUps: [] });
  await until("the origin worker", () => {
    worker.expectRunning();
    return cache.get("0").catch(() => false);
  });
  await cache.close();
}

const withOrigin = (
  table: keyof typeof tables,
  holdfast: (cache: Cache, i: number) => Promise<unknown>,
  redis: (cache: Cache, i: number, pool: Pool) => Promise<unknown>,
): Job => ({
  table,
  isSum: true,
  width: 16,
  call: (cache, i, { build, pool }) => (build ? holdfast(cache, i) : redis(cache, i, pool as Pool)),
});

export function readThrough(count: number): Job {
  const idsOf = (i: number) => times(count, (j) => `${(i * count + j) % rows}`);
  const job = withOrigin(
    "products",
    async (cache, i) => assert((await cache.getMany(idsOf(i))).every(Boolean)),
    async (cache, i, pool) => {
      const ids = idsOf(i);
      await cache.getMany(ids);
      const found = await pool.query("SELECT * FROM products WHERE id = ANY($1)", [ids]);
      await cache.setMany(found.rows.map((row) => [`${row.id}`, JSON.stringify(row)]));
    },
  );
  const width = count > 1 ? 2 : 16;
  return { ...job, width, before: (cache, i) => cache.invalidateKeys(idsOf(i)) };
}

export function writeThrough(bytes: number): Job {
  const name = textOf(bytes);
  const job = withOrigin(
    "products",
    (cache, i) => cache.set(`${i % rows}`, JSON.stringify({ name })),
    async (cache, i, pool) => {
      const update = "UPDATE products SET name = $2 WHERE id = $1 RETURNING *";
      const [row] = (await pool.query(update, [i % rows, name])).rows;
      await cache.set(`${i % rows}`, JSON.stringify(row));
    },
  );
  return { ...job, settleMs: 200 };
}

const upsert = `INSERT INTO counters SELECT * FROM unnest($1::text[], $2::bigint[])
  ON CONFLICT (id) DO UPDATE SET n = excluded.n`;

/** With Redis, the application notes changed keys in a set, and writes them after each turn. */
export const writeBehind = (keys: number): Job => ({
  ...withOrigin(
    "counters",
    (cache, i) => cache.increment(`${i % keys}`),
    (cache, i) =>
      Promise.all([cache.increment(`${i % keys}`), cache.redis.sadd("changed", i % keys)]),
  ),
  settleMs: 1300,
  async after(cache, _, { build, pool }) {
    if (build) return;
    const ids = await cache.redis.spop("changed", keys);
    await pool?.query(upsert, [ids, await cache.getMany(ids)]);
  },
});
