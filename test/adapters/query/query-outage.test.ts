// During a database outage, a process gets no cached result that it may know to be outdated.
import { CompiledQuery, Kysely, PostgresDialect } from "kysely";
import { expect, it } from "vitest";
import { cached, holdfastCache, type QueryOptions } from "../../../src/adapters/kysely.js";
import { eventually } from "../../eventually.js";
import { crashTolerantPool, postgresBinDir } from "../../workers/origin/own-postgres.js";
import { QueryFixture } from "./query-fixture.js";

const outdated = ["written", "cascaded", "bypassed", "fresh", "in_transaction", "behind_view"];
const served = ["untouched", "refused"];
const schema = `${[...outdated, ...served]
  .map((table) => `CREATE TABLE ${table} (id int PRIMARY KEY); INSERT INTO ${table} VALUES (1);`)
  .join("")}
  ALTER TABLE cascaded ADD FOREIGN KEY (id) REFERENCES written ON DELETE CASCADE;
  CREATE VIEW a_view AS TABLE behind_view`;

it.skipIf(postgresBinDir() === undefined)(
  "serves only results that are not known to be stale",
  async () => {
    await using fixture = await QueryFixture.start(schema, "2s");
    const pool = crashTolerantPool({ connectionString: fixture.postgres.url, max: 1 });
    const dialect = holdfastCache(fixture.cache, new PostgresDialect({ pool }), fixture.options);
    await using db = new Kysely<object>({ dialect });
    const run = async (sql: string, on = db) =>
      (await on.executeQuery(CompiledQuery.raw(sql))).rows;
    const read = (table: string, options: QueryOptions = {}) =>
      cached(fixture.cache, () => run(`SELECT id FROM ${table}`), options);
    const readAll = async () => {
      for (const table of [...outdated, ...served]) await read(table);
      await read("written", { grace: "1h" });
    };
    await eventually(async () => {
      expect(new Set(await fixture.outcomes(readAll))).toEqual(new Set(["hit"]));
    });
    const unreachable = () => Promise.reject(new Error("no cache"));
    const other = new Kysely<object>({
      dialect: holdfastCache(unreachable, new PostgresDialect({ pool }), fixture.options),
    });
    const reasons = await fixture.outcomes(() => run("SELECT id FROM bypassed", other));
    expect(reasons.join()).toContain("the cache cannot be read");
    await fixture.stopWorker();
    await eventually(async () => {
      expect((await fixture.outcomes(() => read("bypassed"))).join()).toContain("has stopped");
    });
    await run("DELETE FROM written");
    await read("fresh", { fresh: true });
    await read("a_view");
    await db.transaction().execute((tx) => run("SELECT count(*) FROM in_transaction", tx));
    await run("SELECT 1");
    await fixture.postgres.crash();
    await eventually(() => expect(pool.totalCount).toBe(0));
    await expect(run("DELETE FROM refused")).rejects.toThrow("ECONNREFUSED");
    for (const table of outdated) await expect(read(table), table).rejects.toThrow("ECONNREFUSED");
    for (const table of served) expect(await read(table), table).toEqual([{ id: 1 }]);
    expect(await read("written", { grace: "1h" })).toEqual([{ id: 1 }]);
  },
);
