// The loads of one turn share a query, and each gets the result that it would get alone.
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { fromUtf8 } from "../../../../src/base/bytes.js";
import { Template } from "../../../../src/model/template.js";
import { Fence } from "../../../../src/workers/origin/sources/fence.js";
import { TableSource } from "../../../../src/workers/origin/sources/table-source.js";
import { Database } from "../../../../src/workers/postgres/database.js";
import { loadPg } from "../../../../src/workers/postgres/packages.js";
import { deadlineSignal } from "../../../../src/workers/postgres/pooled-cancel.js";
import { eventually } from "../../../eventually.js";
import { postgresBinDir, TestPostgres } from "../own-postgres.js";

describe.skipIf(postgresBinDir() === undefined)("the loads of one turn", () => {
  let postgres: TestPostgres;
  let database: Database;

  beforeAll(async () => {
    postgres = await TestPostgres.start();
    await postgres.sql(`
      CREATE TABLE numbers AS SELECT i AS id, nullif('n' || i, 'n3') AS body
        FROM generate_series(1, 9) i;
      CREATE TABLE prices AS SELECT (id / 2.0)::numeric(4, 1) AS id, body FROM numbers;
      CREATE TABLE codes AS SELECT id::char(3) AS id, body FROM numbers;
      CREATE TABLE lists AS SELECT ARRAY[id, 1] AS id, body FROM numbers;
      CREATE TABLE pairs AS SELECT 'a' || repeat(':b', id % 2) AS org, id::text, body FROM numbers;
      CREATE VIEW faulty AS SELECT id, 10 / (id - 2) AS body FROM numbers;
      CREATE VIEW blocking AS SELECT id,
        CASE WHEN id = 2 THEN pg_advisory_xact_lock(1)::text ELSE body END AS body FROM numbers;
      CREATE TABLE secrets AS SELECT * FROM numbers;
      ALTER TABLE secrets ENABLE ROW LEVEL SECURITY;
      CREATE POLICY first ON secrets USING (id < 3);
      CREATE ROLE guest LOGIN;
      GRANT SELECT ON ALL TABLES IN SCHEMA public TO guest`);
    database = new Database(await loadPg(), postgres.url.replace("holdfast@", "guest@"), 4);
  });
  afterEach(() => void vi.restoreAllMocks());
  afterAll(async () => {
    await database?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  async function loaderOf(table: string, template = "{id}") {
    const [pg, key] = [await loadPg(), new Template(template)];
    const mapped = { schema: "public", table, mappings: [] };
    const fence = new Fence(database, () => "cluster");
    const source = new TableSource({ database, fence, pg, mapped, key, value: "body" });
    return (name: string, signal = deadlineSignal(60_000)) =>
      source.load(name, signal).then(
        (item) => item && fromUtf8(item.value),
        (error: Error) => `failed: ${error.message}`,
      );
  }

  it.each([
    ["numbers", "{id}", ["1", "2", "3", "007", "7", "1", "99", " 4"], 1],
    ["prices", "p:{id}", ["p:0.5", "p:1", "p:1.0", "p:1.04", "p:9.0", "other"], 1],
    ["codes", "{id}", ["1", "1  ", "2  ", "2   ", "2  x"], 1],
    ["lists", "{id}", ["{1,1}", "{2,1}", "{1}"], 1],
    ["pairs", "{org}/{id}", ["a/2", "a/1", "a:b/1", "a/4", "b/2"], 1],
    ["pairs", "{org}:{id}", ["a:2", "a:4", "a:b:1"], 3],
    ["numbers", "{id}", ["1", "one", "99999999999", "2"], 5],
    ["faulty", "{id}", ["1", "2", "4"], 4],
    ["secrets", "{id}", ["1", "2", "4", "01"], 3],
  ])("in %s under %s: %j", async (table, template, keys, queries) => {
    const load = await loaderOf(table, template);
    const alone = [];
    for (const key of keys) alone.push(await load(key));
    expect(alone.some((value) => value !== undefined && !value.startsWith("failed"))).toBe(true);
    const { calls } = vi.spyOn(database, "rows").mock;
    expect(await Promise.all(keys.map((key) => load(key)))).toEqual(alone);
    expect(calls.filter(([sql]) => sql.includes(" AS texts "))).toHaveLength(queries);
  });

  it("do not join a query that has begun", async () => {
    const load = await loaderOf("blocking");
    const holder = await postgres.connect();
    await holder.query("BEGIN; SELECT pg_advisory_xact_lock(1)");
    const earlier = Promise.all([load("2"), load("9")]);
    const waits = "SELECT FROM pg_locks WHERE NOT granted";
    await eventually(async () => expect(await postgres.sql(waits)).toHaveLength(1));
    await postgres.sql("UPDATE numbers SET body = 'new' WHERE id = 9");
    expect(await Promise.all([load("8"), load("9")])).toEqual(["n8", "new"]);
    await holder.end();
    await earlier;
  });

  it("are not held up by one slow row, nor ended by one caller's timeout", async () => {
    const load = await loaderOf("blocking");
    const holder = await postgres.connect();
    await holder.query("BEGIN; SELECT pg_advisory_xact_lock(1)");
    const [slow, impatient, quick] = [load("2"), load("2", deadlineSignal(100)), load("1")];
    expect([await quick, await impatient]).toEqual(["n1", expect.stringContaining("failed")]);
    await holder.end();
    expect(await slow).toBe("");
  });
});
