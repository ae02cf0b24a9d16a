// The published tables read from the catalog must match pg_publication_tables, which the worker
// avoids because it waits for locks.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { querySchema } from "../../../src/workers/origin/catalogue.js";
import { Database } from "../../../src/workers/postgres/database.js";
import { loadPg } from "../../../src/workers/postgres/packages.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing)
  process.stderr.write(`skipped: schema snapshot tests; ${noPostgresMessage}\n`);

const setup = `
  CREATE SCHEMA shop;
  CREATE TABLE plain (id int PRIMARY KEY);
  CREATE UNLOGGED TABLE brief (id int PRIMARY KEY);
  CREATE TABLE parent (id int PRIMARY KEY);
  CREATE TABLE shop.child (PRIMARY KEY (id)) INHERITS (parent);
  CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id);
  CREATE TABLE parts_1 PARTITION OF parts FOR VALUES FROM (1) TO (10);
  CREATE TABLE shop.parts_2 PARTITION OF parts FOR VALUES FROM (10) TO (99) PARTITION BY RANGE (id);
  CREATE TABLE parts_2a PARTITION OF shop.parts_2 FOR VALUES FROM (10) TO (20);
  CREATE TABLE shop.parts_2b PARTITION OF shop.parts_2 FOR VALUES FROM (20) TO (30)`;

const tables = ["plain", "brief", "parent", "parts", "parts_1", "parts_2a"].map((table) => {
  return { schema: "public", table };
});

const clauses = [
  "",
  "FOR ALL TABLES",
  "FOR TABLE plain, parts",
  "FOR TABLE parent, parts_1, shop.parts_2",
  "FOR TABLE shop.parts_2b, parts, parts_1",
];
/** Syntax that needs PostgreSQL 15. */
const version15Clauses = [
  "FOR TABLES IN SCHEMA shop",
  "FOR TABLES IN SCHEMA public",
  "FOR TABLE parts_1 WHERE (id > 1), plain WHERE (id > 1), parts_2a",
  "FOR TABLES IN SCHEMA public, TABLE plain WHERE (id > 1), shop.child WHERE (id > 1)",
];

type Entry = { readonly oid: string; readonly filtered: boolean };

describe.skipIf(isPostgresMissing)("a schema snapshot", () => {
  let postgres: TestPostgres;
  let database: Database;
  let isVersion15 = false;
  beforeAll(async () => {
    postgres = await TestPostgres.start();
    database = new Database(await loadPg(), postgres.url, 1);
    await postgres.sql(setup);
    const version = "SELECT current_setting('server_version_num')::int >= 150000 AS new";
    isVersion15 = (await postgres.sql<{ new: boolean }>(version))[0]?.new === true;
  });
  afterAll(async () => {
    await database?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });
  const snapshot = () => querySchema(database, { publication: "holdfast", tables });

  it("has the tables of every kind of publication", async () => {
    for (const content of isVersion15 ? [...clauses, ...version15Clauses] : clauses) {
      for (const isViaRoot of [false, true]) {
        const definition = `${content} WITH (publish_via_partition_root = ${isViaRoot})`;
        await postgres.sql(`CREATE PUBLICATION holdfast ${definition}`);
        const listed = await postgres.sql<Entry>(`
          SELECT c.oid::text AS oid, to_jsonb(t) ->> 'rowfilter' IS NOT NULL AS filtered
          FROM pg_publication_tables t JOIN pg_class c ON c.relname = tablename
          WHERE c.relnamespace = schemaname::regnamespace`);
        const entries = new Map(listed.map(({ oid, filtered }) => [oid, filtered]));
        const allParts = (await snapshot()).tables.flatMap(({ parts }) => parts);
        expect(allParts.length).toBeGreaterThan(tables.length);
        for (const { oid, name, loggedAs, isFiltered } of allParts) {
          const ancestors = await postgres.sql<{ oid: string }>(
            "SELECT relid::oid::text AS oid FROM pg_partition_ancestors($1)",
            [oid],
          );
          const all = [oid, ...ancestors.map((one) => one.oid)];
          const expected = all.findLast((one) => entries.has(one)) ?? null;
          const hasRowFilter = expected !== null && entries.get(expected);
          expect([definition, name, loggedAs, isFiltered]).toEqual([
            definition,
            name,
            expected,
            hasRowFilter,
          ]);
        }
        await postgres.sql("DROP PUBLICATION holdfast");
      }
    }
  });

  it("differs after a schema was out of the publication for a moment", async ({ skip }) => {
    skip(!isVersion15, "publishing a schema needs PostgreSQL 15");
    await postgres.sql("CREATE PUBLICATION holdfast FOR TABLES IN SCHEMA public, shop");
    const { text } = await snapshot();
    expect((await snapshot()).text).toBe(text);
    await postgres.sql(`ALTER PUBLICATION holdfast DROP TABLES IN SCHEMA public;
      ALTER PUBLICATION holdfast ADD TABLES IN SCHEMA public`);
    expect((await snapshot()).text).not.toBe(text);
  });
});
