// Worker restarts with temporary replication slots, as under PostgreSQL's default settings. An open
// transaction would block the creation of a new slot throughout.
import type { Client } from "pg";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing) process.stderr.write(`skipped: restarts of workers; ${noPostgresMessage}\n`);

describe.skipIf(isPostgresMissing)("a worker with a temporary slot", () => {
  let postgres: TestPostgres;
  let node: OneNode;
  let cache: CacheClient;
  let idle: Client;
  const plans = () => cache.namespace("plans", { codec: json<{ id?: number; price: number }>() });

  beforeAll(async () => {
    const settings = { max_slot_wal_keep_size: "-1" };
    [postgres, node] = await Promise.all([TestPostgres.start(settings), startOneNode()]);
    cache = await connect({ endpoints: [node.address] });
    const policy = { origin: "read_through", write_policy: "write_through" };
    await cache.admin.createNamespace("plans", policy);
    await postgres.sql(`
      CREATE TABLE plans (id int PRIMARY KEY, price int);
      INSERT INTO plans SELECT i, 10 FROM generate_series(1, 9) i;
      CREATE TABLE others (id int);
      CREATE PUBLICATION holdfast FOR TABLE plans`);
    idle = await postgres.connect();
  });
  afterEach(() => idle.query("ROLLBACK"));
  afterAll(async () => {
    await idle?.end();
    await cache?.close();
    await node?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  const start = () =>
    OriginWorker.start({
      cache: node.address,
      postgres: postgres.url,
      tables: { plans: { namespace: "plans", key: "{id}" } },
    });
  const untilFollowing = (worker: OriginWorker) =>
    eventually(() => expect(worker.status()).toMatchObject({ state: "following" }));
  const slots = () => postgres.sql("SELECT slot_name, temporary FROM pg_replication_slots");

  it("hands its WAL position to its successor", async () => {
    const first = await start();
    await untilFollowing(first);
    const before = await slots();
    expect(before).toMatchObject([{ temporary: true }]);
    expect(await plans().get("1")).toMatchObject({ price: 10 });
    const { loads } = first.status();
    expect(await plans().get("2")).toMatchObject({ price: 10 });
    expect(first.status().loads).toBe(loads + 1);
    await idle.query("BEGIN; INSERT INTO others VALUES (1)");
    await first.close({ keepsPosition: true });
    // PostgreSQL drops the worker's own slot when its backend exits, shortly after the disconnect.
    await eventually(async () => expect(await slots()).toMatchObject([{ temporary: true }]));
    expect(await slots()).not.toEqual(before);
    await postgres.sql("UPDATE plans SET price = 11 WHERE id = 1");
    await using next = await start();
    await untilFollowing(next);
    await eventually(async () => expect(await plans().get("1")).toMatchObject({ price: 11 }));
    // Nothing else was invalidated, and the slot is released.
    expect(await plans().get("2")).toMatchObject({ price: 10 });
    expect(next.status().loads).toBe(1);
    await eventually(async () => expect(await slots()).toEqual(before));
  });

  it("serves writes while waiting for its slot, and names the blocking session", async () => {
    await idle.query("BEGIN; INSERT INTO others VALUES (1)");
    await using worker = await start();
    await eventually(async () => {
      const [seen] = await cache.admin.originWorkers();
      expect(seen).toMatchObject({ state: "starting", writesFor: ["plans"] });
    });
    await plans().set("3", { price: 12 });
    expect(await postgres.sql("SELECT price FROM plans WHERE id = 3")).toEqual([{ price: 12 }]);
    const trouble = expect.stringContaining("waiting for a write transaction to end");
    await eventually(() => expect(worker.status()).toMatchObject({ state: "starting", trouble }));
    await idle.query("ROLLBACK");
    await untilFollowing(worker);
  });
});
