// A worker between a real PostgreSQL and a real node: every database change is invalidated, whoever
// made it and whichever process restarted.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import { type OriginOptions, OriginWorker } from "../../../src/workers/origin/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

type User = { readonly id: number; readonly org_id: number; readonly name: string };

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing) process.stderr.write(`skipped: origin worker tests; ${noPostgresMessage}\n`);

describe.skipIf(isPostgresMissing)("a worker", () => {
  let postgres: TestPostgres;
  let node: OneNode;
  let cache: CacheClient;
  const users = () => cache.namespace("users", { codec: json<User>() });

  beforeAll(async () => {
    [postgres, node] = await Promise.all([TestPostgres.start(), startOneNode()]);
    cache = await connect({ endpoints: [node.address] });
    await cache.admin.createNamespace("users", {});
    await postgres.sql(`
      CREATE TABLE users (id int PRIMARY KEY, org_id int, name text);
      ALTER TABLE users REPLICA IDENTITY FULL;
      INSERT INTO users SELECT i, i % 10, 'old' FROM generate_series(1, 1000) i;
      CREATE PUBLICATION holdfast FOR TABLE users`);
  });
  afterAll(async () => {
    await cache?.close();
    await node?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  const options = (overrides: Partial<OriginOptions> = {}): OriginOptions => ({
    cache: node.address,
    postgres: postgres.url,
    tables: { users: { namespace: "users", key: "{id}", tags: ["org:{org_id}"] } },
    ...overrides,
  });
  async function startWorker(overrides: Partial<OriginOptions> = {}): Promise<OriginWorker> {
    const worker = await OriginWorker.start(options(overrides));
    await eventually(() => expect(worker.status()).toMatchObject({ state: "following" }));
    return worker;
  }
  /** The user as the application reads it. */
  const read = (id: number) =>
    users().getOrLoad(`${id}`, async ({ setTags }) => {
      const [user] = await postgres.sql<User>("SELECT * FROM users WHERE id = $1", [id]);
      setTags([`org:${user?.org_id}`]);
      return user;
    });
  const untilInvalidated = (key: string) =>
    eventually(async () => expect(await users().get(key)).toBeUndefined());

  it("invalidates an externally changed row and its old tag", async () => {
    await using _worker = await startWorker();
    const list = { id: 0, org_id: 3, name: "a list of the members" };
    await users().set("members:3", list, { tags: ["org:3"] });
    expect(await read(13)).toMatchObject({ name: "old" });
    await postgres.sql("UPDATE users SET org_id = 4, name = 'new' WHERE id = 13");
    await untilInvalidated("13");
    await untilInvalidated("members:3");
    expect(await read(13)).toMatchObject({ name: "new", org_id: 4 });
  });

  it("invalidates all rows when a table's columns change", async () => {
    await using _worker = await startWorker();
    await postgres.sql("UPDATE users SET name = 'known' WHERE id = 15");
    await eventually(async () => expect(await read(15)).toMatchObject({ name: "known" }));
    await read(16);
    await postgres.sql("ALTER TABLE users ADD COLUMN mail text DEFAULT 'none'");
    await postgres.sql("UPDATE users SET name = 'first with mail' WHERE id = 15");
    await untilInvalidated("16");
    expect(await read(16)).toMatchObject({ mail: "none" });
  });

  it("invalidates what changed while no worker ran", async () => {
    await (await startWorker()).close();
    await read(21);
    await read(22);
    await postgres.sql("UPDATE users SET name = 'changed' WHERE id = 21");
    await using _worker = await startWorker();
    await untilInvalidated("21");
    // The slot was kept, so nothing else was invalidated.
    expect(await users().get("22")).toMatchObject({ name: "old" });
  });

  it("empties its namespaces when the slot is gone, since changes may have been missed", async () => {
    await (await startWorker()).close();
    await read(31);
    await postgres.sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
    await postgres.sql("UPDATE users SET name = 'missed' WHERE id = 31");
    await using _worker = await startWorker();
    expect(await users().get("31")).toBeUndefined();
  });

  it("waits for its tables to be published, and then starts over", async () => {
    await postgres.sql("DROP PUBLICATION holdfast");
    await using worker = await OriginWorker.start(options());
    const untilFailing = (problem: string) =>
      eventually(() => {
        const expected = { state: "failing", trouble: expect.stringContaining(problem) };
        expect(worker.status()).toMatchObject(expected);
      });
    await untilFailing("publication holdfast does not exist");
    // PostgreSQL cannot decode this change, since no publication exists yet.
    await postgres.sql("UPDATE users SET name = 'between' WHERE id = 36");
    await postgres.sql("CREATE PUBLICATION holdfast");
    await untilFailing('"users" is not in the publication');
    await read(35);
    await postgres.sql("UPDATE users SET name = 'unpublished' WHERE id = 35");
    await postgres.sql("ALTER PUBLICATION holdfast ADD TABLE users");
    await eventually(() => expect(worker.status()).toMatchObject({ state: "following" }));
    expect(await users().get("35")).toBeUndefined();
  });

  it("is the only active one, while a passive worker waits and takes over", async () => {
    const first = await startWorker();
    await using second = await OriginWorker.start(options());
    await eventually(() => expect(second.status()).toMatchObject({ state: "waiting" }));
    await read(41);
    await first.close();
    await postgres.sql("UPDATE users SET name = 'changed' WHERE id = 41");
    await untilInvalidated("41");
    expect(second.status()).toMatchObject({ state: "following" });
  });

  it("avoids a permanent slot that could fill the database's disk", async () => {
    await using unlimited = await TestPostgres.start({ max_slot_wal_keep_size: "-1" });
    await unlimited.sql("CREATE TABLE users (id int PRIMARY KEY, org_id int, name text)");
    await unlimited.sql("CREATE PUBLICATION holdfast FOR TABLE users");
    const worker = await startWorker({ postgres: unlimited.url });
    const permanentSlots = "SELECT slot_name FROM pg_replication_slots WHERE NOT temporary";
    expect(await unlimited.sql(permanentSlots)).toEqual([]);
    await worker.close();
    await eventually(async () => {
      expect(await unlimited.sql("SELECT * FROM pg_replication_slots")).toEqual([]);
    });
  });

  it("runs and warns without a second free slot, and takes one when available", async () => {
    await using small = await TestPostgres.start({ max_replication_slots: "2" });
    await small.sql(`
      CREATE TABLE users (id int PRIMARY KEY, org_id int, name text);
      CREATE PUBLICATION holdfast FOR TABLE users;
      SELECT pg_create_physical_replication_slot('of_another')`);
    await using worker = await startWorker({ postgres: small.url });
    const trouble = expect.stringContaining("max_replication_slots is too small");
    await eventually(() => {
      expect(worker.status()).toMatchObject({ state: "following", trouble, failures: 0 });
    });
    await users().set("61", { id: 61, org_id: 1, name: "cached" });
    await small.sql("INSERT INTO users VALUES (61, 1, 'new')");
    await untilInvalidated("61");
    await users().set("62", { id: 62, org_id: 1, name: "cached" });
    await small.sql("SELECT pg_drop_replication_slot('of_another')");
    await eventually(() => expect(worker.status().trouble).toBeUndefined());
    const permanentSlots = "SELECT FROM pg_replication_slots WHERE NOT temporary";
    expect(await small.sql(permanentSlots)).toHaveLength(1);
    expect(await users().get("62")).toMatchObject({ name: "cached" });
  });

  it("resumes after a database crash", async () => {
    await using worker = await startWorker();
    await read(51);
    await postgres.crash();
    await eventually(() => expect(worker.status()).toMatchObject({ state: "failing" }));
    await postgres.launch();
    await postgres.sql("UPDATE users SET name = 'changed' WHERE id = 51");
    await untilInvalidated("51");
  });

  it("invalidates every key of a large transaction", async () => {
    await using worker = await startWorker();
    const count = 30_000;
    await postgres.sql("INSERT INTO users SELECT i, 1, 'many' FROM generate_series(1001, $1) i", [
      1000 + count,
    ]);
    await eventually(() => expect(worker.status().changes).toBeGreaterThanOrEqual(count));
    await read(30_001);
    await postgres.sql("UPDATE users SET name = 'changed'");
    await untilInvalidated("30001");
    await eventually(() => expect(worker.status().lagBytes).toBe(0));
  });
});
