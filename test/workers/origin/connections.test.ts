// A worker whose database URL leads through a pooler, or to different servers over time.
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { checkOrigin } from "../../../src/workers/origin/origin-check.js";
import { Database } from "../../../src/workers/postgres/database.js";
import { loadPg } from "../../../src/workers/postgres/packages.js";
import { deadlineSignal } from "../../../src/workers/postgres/pooled-cancel.js";
import { ServerRole } from "../../../src/workers/postgres/server-role.js";
import { eventually } from "../../eventually.js";
import { Forwarder } from "../../sdk/forwarder.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { pgbouncerPath, startPgbouncer, startReplicatingPooler } from "./own-pgbouncer.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing)
  process.stderr.write(`skipped: database connections; ${noPostgresMessage}\n`);

const writable = { isReplica: false, isReadOnly: false };

it("refuses a former primary that is read-only, unless the current one is too", () => {
  const role = new ServerRole();
  const former = { isReplica: false, isReadOnly: true, server: "1", time: 4 };
  role.admit({ ...writable, server: "2", time: 3 });
  expect(() => role.admit(former)).toThrow("now read-only");
  role.admit({ ...former, server: "2" });
  expect(role.isDemoted(former)).toBe(false);
});

it("accepts a replica in place of the primary once the change has lasted", () => {
  const role = new ServerRole();
  const replica = { isReplica: true, isReadOnly: true, server: "2", time: 3 };
  role.admit({ ...writable, server: "1", time: 3 }, 0);
  for (const now of [100_000, 129_000]) expect(() => role.admit(replica, now)).toThrow("replica");
  role.admit(replica, 130_000);
  expect(role.isPrimary).toBe(false);
});

it.each([
  ["a restart", "21", false, 0],
  ["a switchover", "15", false, 1],
  ["a switchover to a server that has just started", "21", true, 1],
])("tells whether %s has replaced the primary", (_event, server, isStreamOpen, calls) => {
  const role = new ServerRole();
  const { signal } = new AbortController();
  const listener = vi.fn();
  role.onPrimary(listener, signal);
  const stream = new AbortController();
  role.admitStream({ ...writable, server: "10", time: 20 }, () => stream.abort(), stream.signal);
  if (!isStreamOpen) stream.abort();
  role.admit({ ...writable, server, time: 30 });
  expect(listener).not.toHaveBeenCalled();
  for (const time of [31, 32])
    role.admitStream({ ...writable, server, time }, () => undefined, signal);
  expect(listener).toHaveBeenCalledTimes(calls);
});

it.each([
  ["a restart", ["21"], 0],
  ["a switchover with a flapping name", ["15", "10", "15"], 1],
  ["load balancing", Array.from({ length: 100 }, (_, at) => (at % 2 ? "10" : "15")), 1],
])("bounds the invalidations for %s without a WAL stream", (_event, servers, calls) => {
  const role = new ServerRole();
  const listener = vi.fn();
  role.onPrimary(listener, new AbortController().signal);
  for (const server of ["10", ...servers]) role.admit({ ...writable, server, time: 20 });
  expect(listener).toHaveBeenCalledTimes(calls);
});

it.each([
  ["a restart", [{ system: "a", timeline: "1" }], 0],
  ["a point-in-time recovery", [{ system: "a", timeline: "2" }], 1],
  ["a replacement", [{ system: "b", timeline: "1" }], 1],
  ["unreadable identifiers", [{}, { system: "a", timeline: "1" }], 0],
  ["a recovery after unreadable identifiers", [{}, { timeline: "2" }], 1],
])("compares the history of a server that started later: %s", (_event, histories, calls) => {
  const role = new ServerRole();
  const listener = vi.fn();
  role.onPrimary(listener, new AbortController().signal);
  for (const [at, history] of [{ system: "a", timeline: "1" }, ...histories].entries()) {
    role.admit({ ...writable, ...history, server: `${at}`, time: at + 0.5 });
  }
  expect(listener).toHaveBeenCalledTimes(calls);
});

it.each([
  ["flapping ends", `1212${"2".repeat(100)}`, [1, 9]],
  ["balancing ends", `${"12".repeat(20)}${"1".repeat(100)}`, [1, 46]],
  ["a balancer has long runs", `${"1".repeat(12)}${"2".repeat(12)}`.repeat(20), [12, 30]],
  ["the former primary returns much later", `1${"2".repeat(70)}1`, [1, 71]],
])("invalidates once more when %s", (_event, servers, expected) => {
  const role = new ServerRole();
  const invalidations: number[] = [];
  let probe = 0;
  role.onPrimary(() => invalidations.push(probe), new AbortController().signal);
  for (; probe < servers.length; probe++) {
    role.admit({ ...writable, server: servers.charAt(probe), time: 20 }, probe * 5000);
  }
  expect(invalidations).toEqual(expected);
  const other = { ...writable, server: servers.endsWith("1") ? "2" : "1", time: 20 };
  expect(role.isSuperseded(other, 0)).toBe(!role.isAlternating);
});

describe.skipIf(isPostgresMissing)("a worker's connections", () => {
  let postgres: TestPostgres;
  let node: OneNode;
  let cache: CacheClient;

  beforeAll(async () => {
    const settings = { default_transaction_isolation: "repeatable read", timezone: "Asia/Tokyo" };
    [postgres, node] = await Promise.all([TestPostgres.start(settings), startOneNode()]);
    cache = await connect({ endpoints: [node.address] });
    await postgres.sql("CREATE PUBLICATION holdfast FOR ALL TABLES");
  });
  afterAll(async () => {
    await cache?.close();
    await node?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  it("reads those identifiers of a server that its user may read", async () => {
    const client = new (await loadPg()).Client(postgres.url);
    await client.connect();
    try {
      const history = { system: expect.stringMatching(/^-?\d+$/), timeline: "00000001" };
      expect(await new ServerRole().inspect(client)).toMatchObject(history);
      await client.query(`REVOKE EXECUTE ON FUNCTION pg_control_system FROM PUBLIC;
        CREATE ROLE restricted; SET ROLE restricted`);
      expect(await new ServerRole().inspect(client)).toMatchObject({
        ...history,
        system: undefined,
      });
    } finally {
      await client.end();
    }
  });

  /** Creates a write-through table with one row. */
  async function createTable(name: string, url: string) {
    await cache.admin.createNamespace(name, {
      origin: "read_through",
      write_policy: "write_through",
    });
    await postgres.sql(`CREATE TABLE ${name} (id int PRIMARY KEY, n int, at timestamptz);
      INSERT INTO ${name} VALUES (1, 0, '2030-01-01 00:00Z')`);
    const tables = { [name]: { namespace: name, key: "{id}" } };
    const rows = cache.namespace(name, { codec: json<{ n: number }>() });
    return { name, rows, options: { cache: node.address, postgres: url, tables } };
  }

  const untilFollowing = (worker: OriginWorker) =>
    eventually(() => expect(worker.status()).toMatchObject({ state: "following" }));

  async function expectToUse(
    server: TestPostgres,
    { name, rows }: Awaited<ReturnType<typeof createTable>>,
  ) {
    await eventually(() => rows.set("2", { n: 2 }));
    expect(await server.sql(`SELECT n FROM ${name} WHERE id = 2`)).toEqual([{ n: 2 }]);
    // The second update finds its row cached.
    for (const n of [3, 4]) {
      await server.sql(`UPDATE ${name} SET n = ${n} WHERE id = 1`);
      await eventually(async () => expect(await rows.get("1")).toMatchObject({ n }));
    }
  }

  it.skipIf(!pgbouncerPath)("keep their settings from the other clients of a pooler", async () => {
    await using pooler = await startPgbouncer(postgres);
    const show = `SELECT name, setting FROM pg_settings
      WHERE name NOT IN ('application_name', 'default_transaction_isolation') ORDER BY name`;
    const before = await pooler.sql(show);
    const { rows, options } = await createTable("pooled", pooler.url);
    await checkOrigin(options, { isReadOnly: true });
    await using worker = await OriginWorker.start(options);
    await eventually(() => expect(worker.status().state).not.toBe("starting"));
    const at = "2030-01-01T00:00:00+00:00";
    await eventually(async () => expect(await rows.get("1")).toMatchObject({ at }));
    await using direct = new Database(await loadPg(), postgres.url, 1);
    await using pooled = new Database(await loadPg(), pooler.url, 1);
    const expected = (await direct.transaction((client) => client.query(show), String)).rows;
    expect(expected).not.toEqual(before);
    expect(expected).toContainEqual({ name: "TimeZone", setting: "Asia/Tokyo" });
    const inUtc = expected.map((one) =>
      one.name === "TimeZone" ? { ...one, setting: "UTC" } : one,
    );
    expect(await pooled.rows(show)).toEqual(inUtc);
    const inTransaction = await pooled.transaction((client) => client.query(show), String);
    expect(inTransaction.rows).toEqual(expected);
    await expect(pooled.rows("SELECT 1 / 0")).rejects.toThrow("division by zero");
    expect(await pooler.sql(show)).toEqual(before);
  });

  it.skipIf(!pgbouncerPath)("load through a pooler that allows no transactions", async () => {
    await using pooler = await startPgbouncer(postgres, "statement");
    const show = "SELECT name, setting FROM pg_settings WHERE name <> 'application_name'";
    const before = await pooler.sql(show);
    const { rows, options } = await createTable("statements", pooler.url);
    await using _worker = await OriginWorker.start(options);
    const at = "2030-01-01T00:00:00+00:00";
    await eventually(async () => expect(await rows.get("1")).toMatchObject({ at }));
    expect(await pooler.sql(show)).toEqual(before);
  });

  describe.skipIf(!pgbouncerPath).each(["transaction", "statement"])("in %s pooling", (mode) => {
    it("are freed when a load times out", async () => {
      await using pooler = await startPgbouncer(postgres, mode);
      await using database = new Database(await loadPg(), pooler.url, 1);
      await database.rows("SELECT");
      await pooler.sql(`CREATE SEQUENCE finished_${mode}`);
      const slow = `SELECT nextval('finished_${mode}') FROM pg_sleep(20)`;
      await expect(database.rows(slow, [], deadlineSignal(300))).rejects.toThrow();
      expect(await database.rows(`SELECT FROM finished_${mode} WHERE is_called`)).toEqual([]);
    });

    it("pass the check for loads, but not for write-through without CDC", async () => {
      await using pooler = await startPgbouncer(postgres, mode);
      const { name, options } = await createTable(`checked_${mode}`, pooler.url);
      const tables = { [name]: { namespace: name, key: "{id}", follow: false } };
      const check = () => checkOrigin({ ...options, tables }, { cacheTimeoutMs: 60_000 });
      const problem = expect.stringContaining("accepts no write-through writes");
      expect((await check())[0]).toMatchObject({ problem, isRequired: true });
      await cache.admin.setNamespace(name, { write_policy: "cache" });
      expect(await check()).toEqual([]);
    });
  });

  it("pass the check, and follow the WAL, through a pooler that forwards replication", async () => {
    using pooler = await startReplicatingPooler(postgres);
    await using database = new Database(await loadPg(), pooler.url, 1);
    expect(await database.isPooled()).toBe(true);
    const table = await createTable("forwarded", pooler.url);
    expect(await checkOrigin(table.options)).toEqual([]);
    await using worker = await OriginWorker.start(table.options);
    await untilFollowing(worker);
    await expectToUse(postgres, table);
  });

  it("invalidate a row that they commit after the node has disconnected", async () => {
    const { rows, options } = await createTable("blocked", postgres.url);
    const worker = await OriginWorker.start(options);
    await untilFollowing(worker);
    await eventually(() => rows.set("2", { n: 0 }));
    const holder = await postgres.connect();
    await holder.query("BEGIN; SELECT FROM blocked FOR UPDATE");
    const writing = rows.set("1", { n: 1 }, { timeoutMs: 60_000 });
    const locks = "SELECT FROM pg_locks WHERE NOT granted";
    await eventually(async () => expect(await postgres.sql(locks)).toHaveLength(1));
    const closing = worker.close();
    await expect(writing).rejects.toMatchObject({ code: "INDETERMINATE" });
    await rows.getOrLoad("1", () => ({ n: 0 }));
    const cached = () => rows.get("1", { readMode: "any" });
    await eventually(async () => expect(await cached()).toEqual({ n: 0 }));
    await holder.end();
    await closing;
    expect(await postgres.sql("SELECT n FROM blocked WHERE id = 1")).toEqual([{ n: 1 }]);
    await eventually(async () => expect(await cached()).toBeUndefined());
  });

  it("are closed when the server rejects writes", async () => {
    await using database = new Database(await loadPg(), postgres.url, 1);
    await database.rows("SET default_transaction_read_only = on");
    const write = () => database.transaction((client) => client.query("CREATE TABLE t ()"), String);
    await expect(write()).rejects.toThrow("read-only");
    await expect(write()).resolves.toMatchObject({ command: "CREATE" });
  });

  it("leave a replica on which they started once the address leads to a primary", async () => {
    using address = await Forwarder.start();
    const table = await createTable("late", `postgres://holdfast@${address.address}/postgres`);
    await using replica = await postgres.replica();
    await address.set(`127.0.0.1:${replica.port}`);
    await using worker = await OriginWorker.start(table.options);
    await eventually(async () => expect(await table.rows.get("1")).toMatchObject({ n: 0 }));
    await replica.sql("SELECT pg_wal_replay_pause()");
    address.repoint(`127.0.0.1:${postgres.port}`);
    await expectToUse(postgres, table);
    await untilFollowing(worker);
  });

  it("take the WAL stream along when the former primary keeps running", async () => {
    using address = await Forwarder.start(`127.0.0.1:${postgres.port}`);
    const table = await createTable("fenced", `postgres://holdfast@${address.address}/postgres`);
    const [pinned, copied] = [await createTable("pinned", ""), await createTable("copied", "")];
    await cache.admin.setNamespace("pinned", { eviction: "none", write_policy: "cache" });
    for (const { name } of [pinned, copied]) {
      const mapping = { namespace: name, key: "{id}", follow: false };
      table.options.tables[name] = mapping;
    }
    await using next = await postgres.replica();
    await using worker = await OriginWorker.start(table.options);
    await untilFollowing(worker);
    await next.sql("SELECT pg_promote()");
    await next.sql("UPDATE fenced SET n = 1; UPDATE copied SET n = 1");
    await pinned.rows.set("9", { n: 9 });
    expect(await copied.rows.get("1")).toMatchObject({ n: 0 });
    // Another worker takes the new slot, and so clears the namespace before the old row is loaded.
    const tables = table.options.tables;
    await using other = await OriginWorker.start({
      cache: node.address,
      postgres: next.url,
      tables,
    });
    await untilFollowing(other);
    await eventually(async () => {
      await table.rows.invalidateKeys(["1"]);
      expect(await table.rows.get("1")).toMatchObject({ n: 0 });
    });
    address.repoint(`127.0.0.1:${next.port}`);
    await eventually(async () => expect(await table.rows.get("1")).toMatchObject({ n: 1 }));
    await expectToUse(next, table);
    await eventually(async () => expect(await copied.rows.get("1")).toMatchObject({ n: 1 }));
    expect(await pinned.rows.get("9")).toEqual({ n: 9 });
  });

  it("leave a running former primary without CDC, and invalidate its rows", async () => {
    using address = await Forwarder.start(`127.0.0.1:${postgres.port}`);
    const url = `postgres://holdfast@${address.address}/postgres`;
    const { name, rows, options } = await createTable("unfollowed", url);
    const tables = { [name]: { namespace: name, key: "{id}", follow: false } };
    await using next = await postgres.replica();
    await using _worker = await OriginWorker.start({ ...options, tables });
    await next.sql("SELECT pg_promote()");
    await next.sql("UPDATE unfollowed SET n = 1");
    await eventually(async () => expect(await rows.get("1")).toMatchObject({ n: 0 }));
    address.repoint(`127.0.0.1:${next.port}`);
    await eventually(async () => expect(await rows.get("1")).toMatchObject({ n: 1 }));
  });

  it("find the new primary although the address first leads to the demoted one", async () => {
    using address = await Forwarder.start(`127.0.0.1:${postgres.port}`);
    const table = await createTable("moved", `postgres://holdfast@${address.address}/postgres`);
    await using next = await postgres.replica();
    await using worker = await OriginWorker.start(table.options);
    await untilFollowing(worker);
    await postgres.demote();
    await next.sql("SELECT pg_promote()");
    const refusing = { state: "failing", trouble: expect.stringContaining("now a replica") };
    await eventually(() => expect(worker.status()).toMatchObject(refusing));
    await expect(table.rows.get("1")).rejects.toThrow("now a replica");
    address.repoint(`127.0.0.1:${next.port}`);
    await untilFollowing(worker);
    await expectToUse(next, table);
  });
});
