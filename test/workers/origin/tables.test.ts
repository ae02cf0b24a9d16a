// Schema changes that logical replication does not report, such as a replaced table or altered
// columns. The worker detects them in a real PostgreSQL, and reports tables that it can no longer
// track.
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing) process.stderr.write(`skipped: schema change tests; ${noPostgresMessage}\n`);

const setup = `
  CREATE TYPE mood AS ENUM ('good', 'bad');
  CREATE TABLE plans (id int PRIMARY KEY, price numeric(10, 2), mood mood,
    double numeric GENERATED ALWAYS AS (price * 2) STORED);
  INSERT INTO plans VALUES (1, 10, 'good');
  CREATE TABLE events (id int, day int, org int, PRIMARY KEY (id, day)) PARTITION BY LIST (day);
  CREATE TABLE events_1 PARTITION OF events FOR VALUES IN (1);
  INSERT INTO events VALUES (1, 1, 3);
  CREATE TABLE logs (id int PRIMARY KEY, note text);
  CREATE TABLE logs_old (PRIMARY KEY (id)) INHERITS (logs);
  INSERT INTO logs_old VALUES (1, 'old');
  CREATE TABLE calm (id int PRIMARY KEY);
  CREATE PUBLICATION holdfast FOR ALL TABLES WITH (publish_via_partition_root = true)`;

describe.skipIf(isPostgresMissing)("a worker", () => {
  let postgres: TestPostgres;
  let node: OneNode;
  let cache: CacheClient;
  let worker: OriginWorker;

  beforeAll(async () => {
    // There is no standby, so commits must not wait for one.
    const settings = { synchronous_standby_names: "*", synchronous_commit: "local" };
    [postgres, node] = await Promise.all([TestPostgres.start(settings), startOneNode()]);
    cache = await connect({ endpoints: [node.address] });
    for (const name of ["changing", "calm"]) {
      await cache.admin.createNamespace(name, { max_bytes: "1mb" });
    }
    await postgres.sql(setup);
    const keyed = (name: string) => ({ namespace: "changing", key: `${name}/{id}` });
    const options = {
      cache: node.address,
      postgres: postgres.url,
      tables: {
        ...{ plans: keyed("plans"), events: keyed("events"), logs: keyed("logs") },
        // The same table under its full name.
        "public.plans": { namespace: "changing", key: "price/{id}" },
        calm: { namespace: "calm", key: "{id}" },
      },
    };
    const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
    worker = await OriginWorker.start(options, { logger });
    const standby = expect.stringContaining("synchronous_standby_names");
    await eventually(() => expect(logger.warn).toHaveBeenCalledWith(standby, expect.anything()));
    await eventually(() => expect(worker.status()).toMatchObject({ state: "following" }));
  });
  afterAll(async () => {
    await worker?.close();
    await cache?.close();
    await node?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  const changing = () => cache.namespace("changing", { codec: text });
  const unchanged = () => cache.namespace("calm", { codec: text });
  const untilInvalidated = (key: string) =>
    eventually(async () => expect(await changing().get(key)).toBeUndefined(), 50);

  const untilStreaming = () =>
    eventually(() => expect(worker.status()).toMatchObject({ state: "following" }));

  it.each([
    ["plans/1", "UPDATE plans SET price = 11"],
    ["price/1", "UPDATE plans SET price = 12"],
    ["logs/1", "UPDATE logs SET note = 'new'"],
    ["events/1", "UPDATE events SET org = 4"],
  ])("invalidates %s, whichever table stores the row", async (key, sql) => {
    await changing().set(key, "old");
    await changing().set("any", "kept");
    await postgres.sql(sql);
    await untilInvalidated(key);
    expect(await changing().get("any")).toBe("kept");
  });

  it("invalidates nothing when an empty partition is added", async () => {
    const slots = async () => await postgres.sql("SELECT slot_name FROM pg_replication_slots");
    const [before] = await slots();
    await changing().set("any", "kept");
    await changing().set("events/9", "old");
    await postgres.sql("CREATE TABLE events_3 PARTITION OF events FOR VALUES IN (3)");
    // The slot has a new name once the worker knows the partition.
    await eventually(async () => {
      const now = await slots();
      expect(now).toHaveLength(1);
      expect(now).not.toEqual([before]);
    }, 50);
    await postgres.sql("INSERT INTO events VALUES (9, 3, 1)");
    await untilInvalidated("events/9");
    expect(await changing().get("any")).toBe("kept");
  });

  it.each([
    [
      "is replaced by another one",
      `CREATE TABLE plans_new (LIKE plans INCLUDING ALL);
       INSERT INTO plans_new VALUES (1, 11, 'bad');
       BEGIN; ALTER TABLE plans RENAME TO plans_old; ALTER TABLE plans_new RENAME TO plans; COMMIT`,
    ],
    ["gets another scale", "ALTER TABLE plans DROP double, ALTER price TYPE numeric(10, 3)"],
    ["is recomputed", "ALTER TABLE plans ALTER price TYPE numeric(10, 3) USING price * 2"],
    ["has a renamed enum value", "ALTER TYPE mood RENAME VALUE 'bad' TO 'sad'"],
    [
      "gets a partition that has rows",
      `BEGIN; CREATE TABLE events_2 (LIKE events INCLUDING ALL);
       INSERT INTO events_2 VALUES (7, 2, 3);
       ALTER TABLE events ATTACH PARTITION events_2 FOR VALUES IN (2); COMMIT`,
    ],
    ["has a partition that is emptied", "TRUNCATE events_1"],
    [
      "loses a partition for a moment",
      `BEGIN; ALTER TABLE events DETACH PARTITION events_1; INSERT INTO events_1 VALUES (8, 1, 3);
       ALTER TABLE events ATTACH PARTITION events_1 FOR VALUES IN (1); COMMIT`,
    ],
    [
      "is not logged for a moment",
      `BEGIN; ALTER TABLE logs SET UNLOGGED; INSERT INTO logs VALUES (8, 'unseen');
       ALTER TABLE logs SET LOGGED; COMMIT`,
    ],
    ["loses a partition", "ALTER TABLE events DETACH PARTITION events_2"],
    [
      "is dropped and recreated",
      "DROP TABLE logs CASCADE; CREATE TABLE logs (id int PRIMARY KEY, note text)",
    ],
  ])("invalidates the items of a table that %s", async (_what, sql) => {
    await changing().set("any", "old");
    await unchanged().set("1", "kept");
    await postgres.sql(sql);
    await untilInvalidated("any");
    await untilStreaming();
    expect(await unchanged().get("1")).toBe("kept");
  });

  it("reports an unpublished table and keeps tracking the others", async () => {
    await postgres.sql("ALTER TABLE logs SET UNLOGGED");
    const trouble = expect.stringContaining('"logs" is not WAL-logged');
    await eventually(() => expect(worker.status()).toMatchObject({ state: "failing", trouble }));
    await unchanged().set("2", "old");
    await postgres.sql("INSERT INTO calm VALUES (2)");
    await eventually(async () => expect(await unchanged().get("2")).toBeUndefined(), 50);
    await postgres.sql("ALTER TABLE logs SET LOGGED");
    await untilStreaming();
  });

  it("never acts as a synchronous standby", async () => {
    const standbys = "SELECT sync_state AS state, flush_lsn AS at FROM pg_stat_replication";
    for (let id = 10; id < 15; id++) {
      await unchanged().set(`${id}`, "old");
      await postgres.sql("INSERT INTO calm VALUES ($1)", [id]);
      await eventually(async () => expect(await unchanged().get(`${id}`)).toBeUndefined(), 50);
      expect(await postgres.sql(standbys)).toEqual([{ state: "async", at: null }]);
    }
  });

  it("checks its tables while another published table is locked", async () => {
    await postgres.sql("CREATE TABLE locked (id int)");
    const other = await postgres.connect();
    await other.query("BEGIN; LOCK TABLE locked");
    await changing().set("any", "old");
    await postgres.sql("ALTER TABLE plans ADD COLUMN more int DEFAULT 1");
    await untilInvalidated("any");
    await other.end();
  });
});
