// The worker's role in query caching: it publishes which tables it tracks, and invalidates by table
// or, where sufficient, by row.
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import {
  boardKey,
  databaseIdQuery,
  positionKey,
  type QueryBoard,
  queriesNamespace,
  rowTag,
  tableTag,
  wholeTableTag,
} from "../../../src/sdk/query-contract.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing)
  process.stderr.write(`skipped: query caching worker tests; ${noPostgresMessage}\n`);

const setup = `
  CREATE SCHEMA shop;
  CREATE TABLE orgs (id int PRIMARY KEY);
  CREATE TABLE users (id int PRIMARY KEY, org int REFERENCES orgs ON DELETE CASCADE, name text);
  CREATE TABLE shop.orders (number text, line int, PRIMARY KEY (number, line));
  CREATE TABLE events (at timestamptz PRIMARY KEY) PARTITION BY RANGE (at);
  CREATE TABLE events_2026 PARTITION OF events FOR VALUES FROM ('2026-01-01') TO ('2027-01-01');
  CREATE TABLE secrets (id int PRIMARY KEY);
  ALTER TABLE secrets ENABLE ROW LEVEL SECURITY;
  CREATE UNLOGGED TABLE brief (id int PRIMARY KEY);
  CREATE VIEW names AS SELECT name FROM users;
  CREATE FUNCTION noted() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
  CREATE TRIGGER noted BEFORE INSERT ON secrets FOR EACH ROW EXECUTE FUNCTION noted();
  INSERT INTO orgs SELECT generate_series(1, 9);
  INSERT INTO users SELECT i, 1 + i % 9, 'old' FROM generate_series(1, 1000) i;
  CREATE PUBLICATION holdfast FOR ALL TABLES WITH (publish_via_partition_root = true)`;

describe.skipIf(isPostgresMissing)("a worker for cached queries", () => {
  let postgres: TestPostgres;
  let node: OneNode;
  let cache: CacheClient;
  let worker: OriginWorker;
  let id = "";
  const results = () => cache.namespace(queriesNamespace, { codec: json<unknown>() });
  const board = async () => (await results().get(boardKey(id))) as QueryBoard | undefined;

  beforeAll(async () => {
    [postgres, node] = await Promise.all([TestPostgres.start(), startOneNode()]);
    cache = await connect({ endpoints: [node.address] });
    await postgres.sql(setup);
    const [row] = await postgres.sql<Record<string, string>>(databaseIdQuery);
    id = Object.values(row ?? {})[0] ?? "";
    worker = await OriginWorker.start({
      cache: node.address,
      postgres: postgres.url,
      queries: true,
      max_staleness: "1m",
    });
    await eventually(async () => expect(await board()).toBeDefined());
  });
  afterAll(async () => {
    await worker?.close();
    await cache?.close();
    await node?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  const version = expect.any(String);

  /**
   * Caches a result for each list of tags, runs the SQL, and returns which results were
   * invalidated.
   */
  async function invalidatedBy(sql: string, tags: Readonly<Record<string, readonly string[]>>) {
    for (const [key, keyTags] of Object.entries(tags))
      await results().set(key, 1, { tags: keyTags });
    await postgres.sql(sql);
    const [end] = await postgres.sql<{ at: string }>("SELECT pg_current_wal_lsn() AS at");
    await eventually(async () => {
      const published = await results().get(positionKey(id));
      const isReachedSql = "SELECT $1::pg_lsn >= $2::pg_lsn AS done";
      expect(await postgres.sql(isReachedSql, [published ?? "0/0", end?.at])).toEqual([
        { done: true },
      ]);
    });
    const values = await results().getMany(Object.keys(tags));
    return Object.keys(tags).filter((_key, at) => values[at] === undefined);
  }
  const tagsOf = (table: string, ...rows: string[]) => ({
    any: [tableTag(id, table)],
    ...Object.fromEntries(
      rows.map((row) => [row, [rowTag(id, table, [row]), wholeTableTag(id, table)]]),
    ),
  });

  it("reports which tables it tracks, and why it skips the others", async () => {
    const tables = (await board())?.tables;
    expect(tables).toMatchObject({
      "public.orgs": {
        key: [["id", "number"]],
        version,
        changes: ["public.users"],
      },
      "public.users": {
        key: [["id", "number"]],
        columns: [["org", "number"]],
        version,
        changes: [],
      },
      "shop.orders": {
        key: [
          ["number", "text"],
          ["line", "number"],
        ],
        version,
        changes: [],
      },
      "public.events": { key: [], version, changes: [] },
      "public.events_2026": "is a partition; query its parent table instead",
      "public.secrets": { key: [["id", "number"]], version, guards: [], calls: [], changes: null },
      "public.brief": expect.stringContaining("is not WAL-logged"),
      "public.names": expect.stringContaining("is a view"),
    });
    expect(worker.status()).toMatchObject({ state: "following", trouble: undefined });
  });

  it("invalidates results of the table and of the row, and leaves those of other rows", async () => {
    const tags = tagsOf("public.users", "1", "2");
    expect(await invalidatedBy("UPDATE users SET name = 'new' WHERE id = 1", tags)).toEqual(
      expect.arrayContaining(["any", "1"]),
    );
    expect(await results().get("2")).toBe(1);
  });

  it("invalidates all of them once for a large transaction, and after TRUNCATE", async () => {
    const tags = tagsOf("public.users", "1", "999", "none");
    const before = worker.status().invalidated;
    const invalidated = await invalidatedBy("UPDATE users SET name = 'all'", tags);
    expect(invalidated.toSorted()).toEqual(["1", "999", "any", "none"]);
    expect(worker.status().invalidated - before).toBeLessThan(300);
    const orders = tagsOf("shop.orders", "7");
    expect((await invalidatedBy("TRUNCATE shop.orders", orders)).toSorted()).toEqual(["7", "any"]);
  });

  it.each(["\uFEFFa", "\uFEFF", " a ", "e\u0301", "\u{1F600}"])(
    "invalidates the row with key %j",
    async (key) => {
      const row = [rowTag(id, "shop.orders", [key, "1"])];
      const insert = `INSERT INTO shop.orders VALUES ('${key}', 1)`;
      expect(await invalidatedBy(insert, { row })).toEqual(["row"]);
      expect(await invalidatedBy("DELETE FROM shop.orders", { row })).toEqual(["row"]);
    },
  );

  it("wakes a client that waits for its position, and none that waits for another key", async () => {
    const next = (key: string) => cache.nextChange(queriesNamespace, key, 3_600_000);
    // The first notification is the start of the subscription.
    await Promise.all([next(positionKey(id)), next("other")]);
    const other = next("other").then(() => "other");
    const position = next(positionKey(id)).then(() => "position");
    await invalidatedBy("UPDATE users SET name = 'awaited' WHERE id = 1", {});
    await position;
    expect(await Promise.race([other, position])).toBe("position");
  });

  it("tracks cascades and partitions", async () => {
    await postgres.sql("INSERT INTO users VALUES (2001, 9, 'last')");
    const tags = { ...tagsOf("public.users", "2001"), org: [tableTag(id, "public.orgs")] };
    const invalidated = await invalidatedBy("DELETE FROM orgs WHERE id = 9", tags);
    expect(invalidated.toSorted()).toEqual(["2001", "any", "org"]);
    const event = "INSERT INTO events VALUES ('2026-02-03')";
    expect(await invalidatedBy(event, tagsOf("public.events"))).toEqual(["any"]);
  });

  it("publishes a newly tracked table without flushing anything", async () => {
    await results().set("kept", 1);
    await postgres.sql("CREATE TABLE notes (id uuid PRIMARY KEY); INSERT INTO orgs VALUES (77)");
    const expected = { key: [["id", "uuid"]], columns: [], version, changes: [] };
    await eventually(async () => {
      expect((await board())?.tables["public.notes"]).toEqual(expected);
    });
    expect(await results().get("kept")).toBe(1);
    expect(await invalidatedBy("TRUNCATE notes", tagsOf("public.notes"))).toEqual(["any"]);
    const before = (await board())?.tables;
    await results().set("note", 1, { tags: [tableTag(id, "public.notes")] });
    await postgres.sql("ALTER TABLE notes ADD COLUMN text text");
    await eventually(async () => {
      const { "public.notes": notes, ...others } = (await board())?.tables ?? {};
      expect(before).toMatchObject(others);
      expect(notes).not.toEqual(before?.["public.notes"]);
    });
    expect(await results().get("note")).toBeUndefined();
    expect(await results().get("kept")).toBe(1);
  });

  it("has a check that reports what prevents caching", async () => {
    const { checkOrigin } = await import("../../../src/workers/origin/origin-check.js");
    await postgres.sql("CREATE DATABASE other");
    const url = postgres.url.replace(/postgres$/, "other");
    const client = new pg.Client({ connectionString: url });
    await client.connect();
    await client.query("CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int)");
    const options = { cache: node.address, postgres: url, queries: true };
    const fixes = async () => (await checkOrigin(options)).map(({ cure }) => cure);
    const first = await fixes();
    // check.test.ts covers the option for PostgreSQL 18.
    expect(first.map((fix) => fix.replace(", publish_generated_columns = stored", ""))).toEqual([
      'ALTER TABLE "public"."b" REPLICA IDENTITY FULL;',
      'CREATE PUBLICATION "holdfast" FOR TABLE "public"."a", "public"."b" ' +
        "WITH (publish_via_partition_root = true);",
    ]);
    for (const fix of first) await client.query(fix);
    expect(await fixes()).toEqual([]);
    await client.query("ALTER PUBLICATION holdfast DROP TABLE a");
    expect(await fixes()).toEqual(['ALTER PUBLICATION "holdfast" ADD TABLE "public"."a";']);
    await client.query(`CREATE TABLE c (id int PRIMARY KEY DEFERRABLE);
      CREATE TABLE d (id int) PARTITION BY LIST (id); CREATE TABLE d1 PARTITION OF d DEFAULT`);
    for (const fix of await fixes()) await client.query(fix);
    await client.query(`CREATE TABLE d2 PARTITION OF d FOR VALUES IN (2); CREATE TABLE e (id int);
      UPDATE c SET id = 1; DELETE FROM d; DELETE FROM e; DROP TABLE e;
      ALTER TABLE a ADD org_id int`);
    expect(await fixes()).toEqual([
      '-- give "public"."d" a primary key',
      'ALTER TABLE "public"."a" REPLICA IDENTITY FULL;',
    ]);
    await client.end();
  });
});
