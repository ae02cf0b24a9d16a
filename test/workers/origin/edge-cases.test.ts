// Problems reported with other PostgreSQL change capture tools: values omitted from the WAL, idle
// databases next to busy ones, and unrelated messages and changes.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing)
  process.stderr.write(`skipped: change capture edge cases; ${noPostgresMessage}\n`);

/** Stored out of line, so that an UPDATE does not log it again. */
const long = "x".repeat(200);

const setup = `
  CREATE TABLE docs (id int PRIMARY KEY, kind text, n int) WITH (toast_tuple_target = 128);
  ALTER TABLE docs ALTER kind SET STORAGE EXTERNAL, REPLICA IDENTITY FULL;
  INSERT INTO docs VALUES (1, '${long}', 0);
  CREATE TABLE items (id int PRIMARY KEY, n int);
  INSERT INTO items SELECT i, 0 FROM generate_series(1, 20) i;
  CREATE TABLE lines (item int REFERENCES items, id int PRIMARY KEY);
  INSERT INTO lines VALUES (1, 1);
  CREATE TABLE days (id int, day int, PRIMARY KEY (id, day)) PARTITION BY LIST (day);
  CREATE TABLE days_1 PARTITION OF days FOR VALUES IN (1);
  CREATE TABLE days_2 PARTITION OF days FOR VALUES IN (2);
  INSERT INTO days VALUES (1, 1), (2, 2);
  CREATE DOMAIN email AS text NOT NULL;
  CREATE TABLE people (id int PRIMARY KEY, mail email, n int,
    twice int GENERATED ALWAYS AS (2 * n) STORED);
  INSERT INTO people SELECT i, 'a@b', i FROM generate_series(1, 4) i;
  CREATE TRIGGER keep BEFORE DELETE ON people FOR EACH ROW
    WHEN (OLD.id > 2) EXECUTE FUNCTION keep();
  SELECT pg_replication_origin_create('elsewhere');
  CREATE DATABASE busy`;

describe.skipIf(isPostgresMissing)("a worker", () => {
  let postgres: TestPostgres;
  let node: OneNode;
  let cache: CacheClient;
  let worker: OriginWorker;

  beforeAll(async () => {
    const settings = { default_transaction_isolation: "serializable" };
    [postgres, node] = await Promise.all([TestPostgres.start(settings), startOneNode()]);
    cache = await connect({ endpoints: [node.address] });
    await cache.admin.createNamespace("all", { max_bytes: "1mb" });
    const policy = { origin: "read_through", write_policy: "write_through" };
    await cache.admin.createNamespace("items", { max_bytes: "1mb", ...policy });
    await cache.admin.createNamespace("people", { max_bytes: "1mb", ...policy });
    await postgres.sql(`CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS
      'BEGIN UPDATE people SET n = 0 WHERE id = OLD.id AND id = 4; RETURN NULL; END'`);
    for (const one of setup.split(";")) await postgres.sql(one);
    await postgres.sql(`CREATE PUBLICATION holdfast FOR TABLE docs, items, lines, days, people
      WITH (publish_via_partition_root = true)`);
    const keyed = (name: string) => ({ namespace: "all", key: `${name}/{id}` });
    worker = await OriginWorker.start({
      cache: node.address,
      postgres: postgres.url,
      tables: {
        docs: { ...keyed("docs"), tags: ["{kind}"] },
        items: [keyed("items"), { namespace: "items", key: "{id}" }],
        lines: keyed("lines"),
        people: { namespace: "people", key: "{id}" },
        days: keyed("days"),
      },
    });
    await untilStreaming();
  });
  afterAll(async () => {
    await worker?.close();
    await cache?.close();
    await node?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  const all = () => cache.namespace("all", { codec: text });
  const untilStreaming = () =>
    eventually(() => expect(worker.status()).toMatchObject({ state: "following" }));
  const untilInvalidated = (key: string) =>
    eventually(async () => expect(await all().get(key)).toBeUndefined(), 50);

  it("updates some columns and deletes rows in a table with a NOT NULL domain", async () => {
    const people = cache.namespace("people", { codec: text });
    await people.set("1", '{"n":5}');
    await people.delete("2");
    const rows = await postgres.sql("SELECT id, mail, n FROM people WHERE id < 3");
    expect(rows).toEqual([{ id: 1, mail: "a@b", n: 5 }]);
  });

  it("rejects a delete that a trigger suppresses, but accepts a soft delete", async () => {
    const people = cache.namespace("people", { codec: text });
    await expect(people.delete("3")).rejects.toThrow("the row was not deleted");
    await people.delete("4");
    expect(await postgres.sql("SELECT n FROM people WHERE id = 4")).toEqual([{ n: 0 }]);
  });

  it("writes a column that is no longer generated", async () => {
    await postgres.sql("ALTER TABLE people ALTER twice DROP EXPRESSION");
    await eventually(async () => {
      await cache.namespace("people", { codec: text }).set("1", '{"twice":7}');
      expect(await postgres.sql("SELECT twice FROM people WHERE id = 1")).toEqual([{ twice: 7 }]);
    });
    await untilStreaming();
  });

  it.each([
    [["docs/1", "list"], "has a tag that an update does not log again", ["UPDATE docs SET n = 1"]],
    [["items/1", "items/31"], "gets another key", ["UPDATE items SET id = 31 WHERE id = 3"]],
    [
      ["items/4"],
      "changes in a subtransaction, while another is rolled back",
      [
        "BEGIN; UPDATE items SET n = 1 WHERE id = 5; SAVEPOINT a",
        "UPDATE items SET n = 2 WHERE id = 4; SAVEPOINT b; UPDATE items SET n = 3; ROLLBACK TO b",
        "RELEASE a; COMMIT",
      ],
    ],
    [
      ["items/6"],
      "changes under a replication origin",
      [
        "SELECT pg_replication_origin_session_setup('elsewhere')",
        "UPDATE items SET n = 4 WHERE id = 6",
        "SELECT pg_replication_origin_session_reset()",
      ],
    ],
    [
      ["items/7"],
      "changes between messages of another tool",
      [
        "SELECT pg_logical_emit_message(false, 'heartbeat', 'x')",
        `BEGIN; SELECT pg_logical_emit_message(true, 'heartbeat', '');
         UPDATE items SET n = 5 WHERE id = 7; COMMIT`,
      ],
    ],
  ])("invalidates %s when the row %s", async (keys, _what, statements) => {
    const [key = "", other = "any"] = keys;
    await all().set(key.replace("items/1", "items/3"), "old");
    await all().set(other, "old", { tags: other === "list" ? [long] : [] });
    await all().set("kept", "kept");
    for (const one of statements) await postgres.sql(one);
    await untilInvalidated(key.replace("items/1", "items/3"));
    if (other !== "any") await untilInvalidated(other);
    expect(await all().get("kept")).toBe("kept");
  });

  it("invalidates cascaded truncations and a partition detached meanwhile", async () => {
    await all().set("lines/1", "old");
    await postgres.sql("TRUNCATE items CASCADE");
    await untilInvalidated("lines/1");
    await all().set("days/2", "old");
    await postgres.sql("ALTER TABLE days DETACH PARTITION days_2 CONCURRENTLY").catch(() => {
      return postgres.sql("ALTER TABLE days DETACH PARTITION days_2");
    });
    await untilInvalidated("days/2");
    await untilStreaming();
  });

  it("releases WAL while its tables are idle and another database is busy", async () => {
    const busy = await postgres.connect("busy");
    await busy.query("CREATE TABLE work AS SELECT generate_series(1, 100000) AS i");
    const [end] = await postgres.sql<{ at: string }>("SELECT pg_current_wal_lsn() AS at");
    await eventually(async () => {
      const held = "SELECT FROM pg_replication_slots WHERE confirmed_flush_lsn < $1::pg_lsn";
      expect(await postgres.sql(held, [end?.at])).toEqual([]);
    }, 50);
    await busy.end();
  });

  it("writes contended rows, even under serializable isolation", async () => {
    const items = cache.namespace("items", { codec: text });
    await postgres.sql("INSERT INTO items VALUES (1, 0)");
    const other = await postgres.connect();
    await other.query("BEGIN; UPDATE items SET n = 1 WHERE id = 1");
    const writing = items.set("1", '{"n":2}');
    const waits = "SELECT FROM pg_locks WHERE NOT granted";
    await eventually(async () => expect(await postgres.sql(waits)).toHaveLength(1));
    await other.query("COMMIT");
    await writing;
    expect(await items.get("1")).toBe('{"id":1,"n":2}');
    await other.end();
  });

  it("reports a recreated table as unpublished, and resumes once it is published", async () => {
    await all().set("lines/5", "old");
    await postgres.sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
    await postgres.sql(`
      CREATE TABLE docs (id int PRIMARY KEY, kind text, n int);
      CREATE TABLE items (id int PRIMARY KEY, n int); CREATE TABLE lines (id int PRIMARY KEY);
      CREATE TABLE days (id int, day int); CREATE TABLE people (id int PRIMARY KEY)`);
    const trouble = expect.stringContaining("is not in the publication");
    await eventually(() => expect(worker.status()).toMatchObject({ state: "failing", trouble }));
    await untilInvalidated("lines/5");
    await postgres.sql("ALTER PUBLICATION holdfast ADD TABLE docs, items, lines, days, people");
    await untilStreaming();
    await all().set("lines/6", "old");
    await postgres.sql("INSERT INTO lines VALUES (6)");
    await untilInvalidated("lines/6");
  });
});
