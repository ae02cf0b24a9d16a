// Read-through and write-through namespaces, as seen by a client.

import { createServer, type Server } from "node:http";
import { type AddressInfo, connect as dial } from "node:net";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { Template } from "../../../src/model/template.js";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { OriginTasks } from "../../../src/workers/origin/origin-tasks.js";
import { Fence } from "../../../src/workers/origin/sources/fence.js";
import { TableSource } from "../../../src/workers/origin/sources/table-source.js";
import { Database } from "../../../src/workers/postgres/database.js";
import { loadPg } from "../../../src/workers/postgres/packages.js";
import { eventually } from "../../eventually.js";
import { PlainClient } from "../../redis/plain-client.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { freePort } from "../../support/port-block.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

type User = { readonly id: number; readonly org_id?: number | null; readonly name: string };

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing)
  process.stderr.write(`skipped: read/write-through tests; ${noPostgresMessage}\n`);

let node: OneNode;
let redisPort: number;
let cache: CacheClient;
beforeAll(async () => {
  redisPort = await freePort();
  node = await startOneNode({ flags: { "redis-proxy": `127.0.0.1:${redisPort}` } });
  cache = await connect({ endpoints: [node.address] });
});
afterAll(async () => {
  await cache?.close();
  await node?.[Symbol.asyncDispose]();
});

describe.skipIf(isPostgresMissing)("a table", () => {
  let postgres: TestPostgres;
  let worker: OriginWorker;
  const users = () => cache.namespace("users", { codec: json<User>() });
  const row = async (id: number) =>
    (await postgres.sql<User>("SELECT * FROM users WHERE id = $1", [id]))[0];

  beforeAll(async () => {
    postgres = await TestPostgres.start();
    await cache.admin.createNamespace("users", {
      origin: "read_through",
      write_policy: "write_through",
      redis_db: 1,
      keyspace_events: "KA",
    });
    await postgres.sql(`
      CREATE TABLE users (id int PRIMARY KEY, org_id int, name text NOT NULL CHECK (name <> ''));
      ALTER TABLE users REPLICA IDENTITY FULL;
      INSERT INTO users SELECT i, 3, 'old' FROM generate_series(1, 100) i;
      CREATE TABLE parcels (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, owner text NOT NULL,
        tracking bigint, weight numeric, labels json,
        doubled numeric GENERATED ALWAYS AS (weight * 2) STORED);
      INSERT INTO parcels (owner, weight) VALUES ('Ada', 1);
      CREATE PUBLICATION holdfast FOR TABLE users, parcels`);
    await cache.admin.createNamespace("parcels", {
      origin: "read_through",
      write_policy: "write_through",
    });
    worker = await OriginWorker.start({
      cache: node.address,
      postgres: postgres.url,
      tables: {
        users: { namespace: "users", key: "{id}", tags: ["org:{org_id}"] },
        parcels: { namespace: "parcels", key: "{id}" },
      },
    });
    await eventually(async () => {
      expect(worker.status()).toMatchObject({ state: "following" });
      const [seen] = await cache.admin.originWorkers();
      expect(seen?.writesFor).toEqual(["users", "parcels"]);
    });
  });
  afterAll(async () => {
    await worker?.close();
    await postgres?.[Symbol.asyncDispose]();
  });

  it("is read by plain gets, once for all callers", async () => {
    const loads = worker.status().loads;
    const values = await Promise.all(Array.from({ length: 50 }, () => users().get("1")));
    expect(values).toEqual(values.map(() => ({ id: 1, org_id: 3, name: "old" })));
    expect(worker.status().loads).toBe(loads + 1);
    expect(await users().get("1")).toMatchObject({ name: "old" });
    expect(worker.status().loads).toBe(loads + 1);
    await postgres.sql("UPDATE users SET name = 'new' WHERE id = 1");
    await eventually(async () => expect(await users().get("1")).toMatchObject({ name: "new" }));
    for (const key of ["0", "01", "one"]) expect(await users().get(key)).toBeUndefined();
  });

  it.each(["OFF", "ON", "ON BCAST", "ON NOLOOP"])(
    "accepts Redis writes with an event subscriber and CLIENT TRACKING %s",
    async (tracking) => {
      using subscriber = new PlainClient(dial(redisPort, "127.0.0.1"));
      using writer = new PlainClient(dial(redisPort, "127.0.0.1"));
      await subscriber.call("SUBSCRIBE", "__keyspace@1__:900");
      await writer.pipeline([
        ["HELLO", 3],
        ["SELECT", 1],
      ]);
      expect(await writer.call("CLIENT", "TRACKING", ...tracking.split(" "))).toBe("OK");
      expect(await writer.call("SET", 900, '{"name":"Ada"}')).toBe("OK");
      expect(await row(900)).toMatchObject({ name: "Ada" });
      // Only a cached row causes `del`, and change data capture may have overtaken the fill.
      await eventually(async () => {
        const { loads } = worker.status();
        await users().get("900");
        expect(worker.status().loads).toBe(loads);
      });
      expect(await writer.call("DEL", 900)).toBeTypeOf("number");
      expect(await row(900)).toBeUndefined();
      // Change data capture may drop the row at any time, so the order is not fixed.
      const events = () => subscriber.pushed.map((message) => (message as string[])[2]);
      await eventually(() => expect(events()).toEqual(expect.arrayContaining(["set", "del"])));
    },
  );

  it("is written by sets and deletes before they are acknowledged", async () => {
    await users().set("200", { id: 200, name: "created" });
    expect(await row(200)).toEqual({ id: 200, org_id: null, name: "created" });
    expect(await users().get("200")).toEqual({ id: 200, org_id: null, name: "created" });
    await users().set("200", { id: 200, name: "changed" });
    expect(await row(200)).toMatchObject({ name: "changed" });
    expect(await users().get("200")).toMatchObject({ name: "changed" });
    await users().delete("200");
    expect(await row(200)).toBeUndefined();
    expect(await users().get("200")).toBeUndefined();
  });

  it("keeps the TTL and tags of its item in a compare-and-set with `keep`", async () => {
    // The change stream may remove the item between the steps.
    await eventually(async () => {
      const { version } = await users().set(
        "77",
        { id: 77, name: "a" },
        { ttl: "10m", tags: ["mine"] },
      );
      const kept = await users().set(
        "77",
        { id: 77, name: "b" },
        { ifVersion: version, keep: true },
      );
      const ttlMs = expect.toSatisfy((ms) => ms > 300_000 && ms <= 600_001);
      expect(await users().lookup("77")).toMatchObject({ version: kept.version, ttlMs });
      expect((await cache.admin.describeItem("users", "77")).tags).toContain("mine");
    });
    expect(await row(77)).toMatchObject({ name: "b" });
  });

  it("keeps a written number's precision and omitted columns", async () => {
    const parcels = cache.namespace("parcels");
    const labels = '{"b":1.50,"10":9007199254740993,"2":"\\"}"}';
    const tracking = "1234567890123456789";
    const weight = "12345678901234567.890";
    const given = `{"tracking": ${tracking}, "weight":${weight},"labels":${labels}}`;
    await parcels.set("1", Buffer.from(given));
    const read = async (key: string) => Buffer.from((await parcels.get(key)) ?? []).toString();
    const doubled = "24691357802469135.780";
    const row = `"tracking":${tracking},"weight":${weight},"labels":${labels},"doubled":${doubled}`;
    expect(await read("1")).toBe(`{"id":1,"owner":"Ada",${row}}`);
    // An item can be written as it was read, also under another key.
    await parcels.set("1", Buffer.from(await read("1")));
    await parcels.set("7", Buffer.from(await read("1")));
    expect(await read("7")).toBe(`{"id":7,"owner":"Ada",${row}}`);
  });

  it("loads the missing keys of a batch with one query", async () => {
    const keys = Array.from({ length: 30 }, (_, at) => `${71 + at}`);
    await cache.namespace("users").invalidateKeys(keys);
    const rows = vi.spyOn(Database.prototype, "rows");
    const items = keys.map((key) => ({ get: { namespace: "users", key: Buffer.from(key) } }));
    const { results } = await node.call("CacheService.Batch", { items });
    const queries = rows.mock.calls.filter(([sql]) => sql.includes(" AS texts "));
    rows.mockRestore();
    expect(queries.map(([, values]) => values)).toEqual([keys]);
    expect(results).toMatchObject(keys.map(() => ({ get: { status: "HIT" } })));
  });

  it("does not report a row as missing if the worker may not see it", async () => {
    await postgres.sql(`
      CREATE ROLE guest LOGIN;
      CREATE TABLE secrets AS SELECT 1 AS id;
      GRANT SELECT, DELETE ON secrets TO guest;
      ALTER TABLE secrets ENABLE ROW LEVEL SECURITY`);
    const url = postgres.url.replace("holdfast@", "guest@");
    const pg = await loadPg();
    await using database = new Database(pg, url, 1);
    const sourceOf = () => {
      const mapped = { schema: "public", table: "secrets", mappings: [] };
      const fence = new Fence(database, () => "guest");
      const key = new Template("{id}");
      return new TableSource({ database, fence, pg, mapped, key, value: undefined });
    };
    const { signal } = new AbortController();
    await expect(sourceOf().load("1", signal)).rejects.toThrow("row-level security");
    await expect(sourceOf().write("1", undefined, signal)).rejects.toThrow("row-level security");
    await postgres.sql("CREATE POLICY all_rows ON secrets TO guest USING (true)");
    expect(await sourceOf().load("1", signal)).toBeDefined();
    expect(await sourceOf().load("0", signal)).toBeUndefined();
  });

  it("releases its connections when it is locked", async () => {
    const pg = await loadPg();
    await using database = new Database(pg, postgres.url, 2);
    // Use a separate table, because the worker periodically reads its own.
    await postgres.sql("CREATE TABLE locked (id int)");
    const holder = await postgres.connect();
    await holder.query("BEGIN; LOCK TABLE locked");
    const abort = new AbortController();
    const count = "SELECT count(*)::int AS n FROM locked";
    const waiting = [1, 2].map(() => database.rows(count, [], abort.signal));
    const locks = "SELECT FROM pg_locks WHERE NOT granted AND relation = 'locked'::regclass";
    await eventually(async () => expect(await postgres.sql(locks)).toHaveLength(2));
    abort.abort();
    await expect(Promise.allSettled(waiting)).resolves.toMatchObject([
      { status: "rejected" },
      { status: "rejected" },
    ]);
    expect(await postgres.sql(locks)).toEqual([]);
    expect(await database.rows("SELECT 1 AS one")).toEqual([{ one: 1 }]);
    await holder.end();
  });

  it("does not block an inspection for long while it is locked", async () => {
    await users().get("1");
    await users().get("3");
    const holder = await postgres.connect();
    await holder.query("BEGIN; LOCK TABLE users");
    const inspecting = worker.inspect("users", 1000);
    await expect(inspecting).rejects.toThrow("canceling statement due to user request");
    await holder.end();
    expect(await worker.inspect("users", 1000)).toMatchObject({ wrong: 0 });
  });

  it("is not loaded for a binary key or an oversized item", async () => {
    await postgres.sql(`CREATE TABLE texts (id text PRIMARY KEY, body text);
      INSERT INTO texts VALUES (E'\\uFFFD', 'x'), ('large', repeat('x', 9000000))`);
    const pg = await loadPg();
    await using database = new Database(pg, postgres.url, 1);
    const mapped = { schema: "public", table: "texts", mappings: [] };
    const fence = new Fence(database, () => "texts");
    const key = new Template("{id}");
    const source = new TableSource({ database, fence, pg, mapped, key, value: "body" });
    const tasks = new OriginTasks(cache, new Map([["texts", source]]), {
      signal: AbortSignal.abort(),
      invalidateCopies: expect.unreachable,
      onError: () => undefined,
    });
    const load = (bytes: Uint8Array) =>
      tasks.perform({ namespace: "texts", load: bytes, deadlineMs: 60_000 } as never);
    expect(await load(new Uint8Array([0xff]))).toEqual({ notFound: true });
    expect(await load(Buffer.from("\ufffd"))).toMatchObject({ item: { tags: [] } });
    const failure = { message: "the loaded value has 9000000 bytes; the limit is 8388608" };
    expect(await load(Buffer.from("large"))).toMatchObject({ failure });
  });

  it("propagates a rejected write and keeps its row", async () => {
    const refused = { code: "ORIGIN_FAILED", outcome: "refused" };
    await expect(users().set("2", { id: 2, name: "" })).rejects.toMatchObject(refused);
    const unknownColumn = { id: 2, name: "x", age: 3 };
    await expect(users().set("2", unknownColumn)).rejects.toMatchObject(refused);
    await expect(users().set("002", { id: 2, name: "x" })).rejects.toMatchObject(refused);
    const absent = users().set("2", { id: 2, name: "x" }, { ifAbsent: true });
    await expect(absent).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(await users().get("2")).toMatchObject({ name: "old" });
  });

  it("may have a column named t, and gain columns while the worker runs", async () => {
    await postgres.sql("ALTER TABLE users ADD COLUMN t text");
    const timed = { id: 210, name: "timed", t: "now" };
    await users().set("210", timed);
    expect(await row(210)).toMatchObject(timed);
    expect(await users().get("210")).toEqual({ ...timed, org_id: null });
  });

  it("accepts writes again after a connection is terminated during one", async () => {
    const other = await postgres.connect();
    await other.query("BEGIN; UPDATE users SET name = 'held' WHERE id = 90");
    const writing = users().set("90", { id: 90, name: "late" });
    writing.catch(() => undefined);
    const activeWrites =
      "FROM pg_stat_activity WHERE query LIKE '%UPDATE%json_pop%' AND state = 'active'";
    const otherWrites = `${activeWrites} AND pid <> pg_backend_pid()`;
    await eventually(async () =>
      expect(await postgres.sql(`SELECT ${otherWrites}`)).toHaveLength(1),
    );
    await postgres.sql(`SELECT pg_terminate_backend(pid) ${otherWrites}`);
    await expect(writing).rejects.toMatchObject({ code: "ORIGIN_FAILED" });
    await other.query("ROLLBACK");
    await other.end();
    await users().set("90", { id: 90, name: "again" });
    expect(await row(90)).toMatchObject({ name: "again" });
  });

  it("is compared with the cache, and a persistent mismatch is reported", async () => {
    // The worker may still be emptying the namespace, since the table has gained a column.
    await eventually(async () => {
      await Promise.all(Array.from({ length: 20 }, (_, i) => users().get(`${i + 3}`)));
      const report = await cache.admin.inspectOrigin("users", { sample: 1000 });
      expect(report).toMatchObject({ wrong: 0, wrongKeys: [] });
      expect(report.compared).toBeGreaterThanOrEqual(20);
    });
    // Write to the cache directly, bypassing the table.
    await cache.admin.setNamespace("users", { write_policy: "cache" });
    await eventually(async () => {
      await users().set("5", { id: 5, name: "forged" });
      const wrong = await cache.admin.inspectOrigin("users", { sample: 1000 });
      expect(wrong).toMatchObject({ wrong: 1, wrongKeys: ["5"] });
    });
  });
});

describe("a service", () => {
  let server: Server;
  let url: string;
  const requests: { readonly path: string; readonly etag: string | undefined }[] = [];
  beforeAll(async () => {
    server = createServer((request, response) => {
      const { url: path = "", headers } = request;
      requests.push({ path, etag: headers["if-none-match"] });
      if (path.endsWith("/gone")) response.writeHead(404).end();
      else if (path.endsWith("/broken")) response.writeHead(500).end();
      else if (headers["if-none-match"] === '"v1"') response.writeHead(304).end();
      else {
        const caching = path.endsWith("/private") ? "no-store" : "max-age=1";
        response.writeHead(200, { etag: '"v1"', "cache-control": caching }).end(`price of ${path}`);
      }
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/{key}`;
    await cache.admin.createNamespace("prices", { origin: "read_through" });
  });
  afterAll(() => {
    server?.closeAllConnections();
    server?.close();
  });

  it("is queried on misses, as its cache headers allow", async () => {
    await using worker = await OriginWorker.start({
      cache: node.address,
      services: { prices: { url } },
    });
    const prices = cache.namespace("prices", {
      codec: {
        encode: (text: string) => Buffer.from(text),
        decode: (b) => Buffer.from(b).toString(),
      },
    });
    expect(await prices.get("a/b")).toBe("price of /v1/a%2Fb");
    // The item is cached for a second, and then revalidated with a conditional request.
    await eventually(async () => {
      expect(await prices.get("a/b")).toBe("price of /v1/a%2Fb");
      expect(requests.at(-1)).toEqual({ path: "/v1/a%2Fb", etag: '"v1"' });
    });
    expect(await prices.get("gone")).toBeUndefined();
    await expect(prices.get("broken")).rejects.toMatchObject({ code: "ORIGIN_FAILED" });
    const before = worker.status().loads;
    expect(await prices.get("private")).toBe("price of /v1/private");
    expect(await prices.get("private")).toBe("price of /v1/private");
    expect(worker.status().loads).toBe(before + 2);
  });
});
