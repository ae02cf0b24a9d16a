// Write-behind with a real database and two nodes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { Template } from "../../../src/model/template.js";
import { type CacheClient, connect, json, text } from "../../../src/sdk/index.js";
import { readNodeConfig } from "../../../src/server/config/node-config.js";
import { type RunningNode, startNode } from "../../../src/server/node/start-node.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { Fence } from "../../../src/workers/origin/sources/fence.js";
import { Database } from "../../../src/workers/postgres/database.js";
import { loadPg } from "../../../src/workers/postgres/packages.js";
import { cachectl, cachectlJson } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { freePort } from "../../support/port-block.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";
import {
  login,
  sessionCases,
  sessionColumns,
  sessionMapping,
  storeCalls,
} from "./session-cases.js";
import { RegisteredSource } from "./sources/flush-fixture.js";

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing) process.stderr.write(`skipped: write-behind tests; ${noPostgresMessage}\n`);

let postgres: TestPostgres;
beforeAll(async () => {
  if (isPostgresMissing) return;
  postgres = await TestPostgres.start();
  await postgres.sql(`
    CREATE TABLE behind ${sessionColumns};
    CREATE TABLE through ${sessionColumns};
    CREATE TABLE loaded ${sessionColumns};
    CREATE TABLE customers (id int PRIMARY KEY, name text, city text DEFAULT 'Rome', n bigint);
    INSERT INTO customers SELECT i, 'Ada', 'London', 0 FROM generate_series(1, 9) i;
    CREATE TABLE invoices (customer int REFERENCES customers);
    INSERT INTO invoices VALUES (5);
    CREATE PUBLICATION holdfast FOR TABLE through;
    CREATE TABLE counters (id text PRIMARY KEY, n bigint NOT NULL);
    CREATE TABLE carts (id int PRIMARY KEY, owner text NOT NULL CHECK (owner <> ''), items jsonb)`);
});
afterAll(() => postgres?.[Symbol.asyncDispose]());

describe.skipIf(isPostgresMissing)("the fence in a database", () => {
  const put = (key: string, value: string | undefined) => ({
    key: utf8(key),
    value: value === undefined ? undefined : utf8(value),
  });
  const part = (batch: number, ...rows: ReturnType<typeof put>[]) => {
    return { batch, rows, fence: undefined };
  };
  const count = async (id: string) =>
    (await postgres.sql<{ n: string }>("SELECT n FROM counters WHERE id = $1", [id]))[0]?.n;

  it("rejects stale batches and all batches from a replaced cluster", async () => {
    const pg = await loadPg();
    await using database = new Database(pg, postgres.url, 2);
    const sourceOf = (cache: string) => {
      const mapped = { schema: "public", table: "counters", mappings: [] };
      const fence = new Fence(database, () => cache);
      return new RegisteredSource({
        ...{ database, fence, pg, mapped, key: new Template("{id}"), value: "n" },
      });
    };
    const first = sourceOf("first cache");
    const { signal } = new AbortController();
    const written = { outdated: [], refused: [], delayed: [], altered: [] };
    expect(
      await first.flush("c", [part(5, put("a", "1")), part(9, put("b", "1"))], signal),
    ).toEqual(written);
    const mixed = [part(5, put("a", "2")), part(10, put("b", "2"))];
    expect(await first.flush("c", mixed, signal)).toMatchObject({ outdated: [0], refused: [] });
    expect([await count("a"), await count("b")]).toEqual(["1", "1"]);
    // A new cache restarts its batch numbers.
    await sourceOf("second cache").reclaim("c", signal);
    const second = sourceOf("second cache");
    expect(await second.flush("c", [part(1, put("a", "7"))], signal)).toEqual(written);
    expect(await first.flush("c", [part(1000, put("a", "8"))], signal)).toMatchObject({
      outdated: [0],
    });
    expect(await count("a")).toBe("7");
    expect(await second.flush("c", [part(2, put("b", undefined))], signal)).toEqual(written);
    expect(await count("b")).toBeUndefined();
  });

  it("reports the rows that the table may have stored with other values", async () => {
    await postgres.sql(`CREATE DOMAIN public.amount AS numeric(6, 2);
      CREATE TABLE public.lines (id int PRIMARY KEY, price numeric(6, 2),
      tax amount, weight real, day date, paid boolean, taxes amount[], days date[], note text,
      naive timestamp, code uuid, span interval, prices numeric(30, 10)[], fee money,
      at timestamptz(1), doc jsonb, n bigint, next bigint GENERATED ALWAYS AS (n + 1) STORED)`);
    const pg = await loadPg();
    await using database = new Database(pg, postgres.url, 2);
    const mapped = { schema: "public", table: "lines", mappings: [] };
    const fence = new Fence(database, () => "first cache");
    const key = new Template("{id}");
    const alteredOf = async (items: readonly string[], value?: string) => {
      const table = { mapped, key, value, onDelete: "row" } as const;
      const source = new RegisteredSource({ database, fence, pg, ...table });
      const parts = [part(1, ...items.map((item, id) => put(`${id}`, item)))];
      const { altered } = await source.flush(`l${value}`, parts, new AbortController().signal);
      return items.filter((_item, at) => altered?.some(({ row }) => row === at));
    };
    const equal = [
      '{"id":0,"price":1.5,"doc":{"b":[1,2],"a":null},"n":1,"next":2}',
      JSON.stringify({ at: new Date(100), naive: new Date(123), day: new Date(0) }),
      '{"at":"2030-01-01T05:30:00+05:30","n":"9007199254740993","price":"100"}',
      '{"tax":"1.5","weight":0.1,"paid":true,"prices":[1234567.05, 10, 0]}',
      JSON.stringify({ doc: { b: 0.1 + 0.2, a: [1e-7, 1e21, '"1.0\\'] } }),
      JSON.stringify({ taxes: ["1.5", null], prices: [["1"], [2]], days: [new Date(0)] }),
      '{"code":"ABCDEF01-0000-4000-8000-00000000000A","doc":null}',
      '{"span":"PT90M","naive":"2030-01-01T10:30"}',
    ];
    const others = [
      ...['{"price":1.555}', '{"tax":1.239}', '{"weight":1.23456789012}', '{"taxes":[1.239]}'],
      ...['{"n":2,"next":2}', '{"n":9007199254740992,"next":9007199254740992}', '{"id":777}'],
      ...['{"at":"2030-01-01T00:00:00.1001Z"}', '{"naive":"2030-01-01T05:00:00+05:00"}'],
      ...['{"naive":"now"}', '{"day":"2030-01-01T23:30:00Z"}', '{"days":["today"]}'],
      ...['{"paid":"no"}', '{"note":{"a":1}}', '{"note":1}', '{"prices":"{1}"}', '{"span":"1h"}'],
      JSON.stringify({ code: "A".repeat(32) }),
      ...['{"taxes":["1.239"]}', '{"days":["2030-01-01T23:30:00Z"]}', '{"fee":5}'],
    ];
    expect(await alteredOf([...equal, ...others])).toEqual(others);
    const values = { price: "1.239", doc: "null", at: JSON.stringify(new Date(123)), paid: "true" };
    for (const [column, value] of Object.entries(values))
      expect(await alteredOf([value], column), column).toEqual([]);
  });

  it("lets write-through delete a row whose value is NULL, but not write one", async () => {
    await postgres.sql(`CREATE TABLE public.nulls (id int PRIMARY KEY, doc jsonb);
      INSERT INTO public.nulls VALUES (1, NULL)`);
    const pg = await loadPg();
    await using database = new Database(pg, postgres.url, 2);
    const mapped = { schema: "public", table: "nulls", mappings: [] };
    const fence = new Fence(database, () => "first cache");
    const key = new Template("{id}");
    const source = new RegisteredSource({ database, fence, pg, mapped, key, value: "doc" });
    const { signal } = new AbortController();
    await expect(source.write("2", Buffer.from("null"), signal)).rejects.toThrow("stored as NULL");
    await expect(source.write("01", undefined, signal)).rejects.toThrow("canonical form");
    await source.write("1", undefined, signal);
    expect(await postgres.sql("TABLE public.nulls")).toEqual([]);
  });
});

it.skipIf(isPostgresMissing)(
  "writes the accepted rows even if the table rejects others",
  async () => {
    // The fence's schema has the user's name, and so comes first in the search path.
    await postgres.sql(`
    CREATE TABLE public.orgs (id int PRIMARY KEY);
    INSERT INTO public.orgs VALUES (1);
    CREATE TABLE public.members (id text PRIMARY KEY CHECK (id <> 'checked'),
      note text NOT NULL DEFAULT '',
      org int REFERENCES public.orgs DEFERRABLE INITIALLY DEFERRED);
    CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      IF NEW.id = 'raised' THEN RAISE EXCEPTION 'this member is blocked'; END IF;
      IF NEW.id = 'ignored' THEN RETURN NULL; END IF;
      IF NEW.id = 'divided' THEN NEW.org = 1 / 0; END IF;
      IF NEW.id = 'internal' THEN
        RAISE EXCEPTION USING ERRCODE = 'XX000', MESSAGE = 'broken'; END IF;
      RETURN NEW; END $$;
    CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON public.members
      FOR EACH ROW EXECUTE FUNCTION refuse()`);
    const pg = await loadPg();
    // Nothing within a transaction may wait for a second connection.
    await using database = new Database(pg, postgres.url, 1);
    const mapped = { schema: "public", table: "members", mappings: [] };
    const fence = new Fence(database, () => "refusing");
    const key = new Template("{id}");
    const source = new RegisteredSource({ database, fence, pg, mapped, key, value: undefined });
    const writeOf = (id: string, org = 1) => ({ key: utf8(id), value: utf8(`{"org":${org}}`) });
    const bad = ["raised", "ignored", "divided", "internal", "checked"].map((id) => writeOf(id));
    const good = Array.from({ length: 20 }, (_, i) => writeOf(`m${i}`));
    const invalidKey = { key: new Uint8Array([0x6d, 0xff]), value: utf8("{}") };
    const rows = [...good.slice(0, 9), ...bad, writeOf("orphan", 7), invalidKey, ...good.slice(9)];
    const { signal } = new AbortController();
    const { refused } = await source.flush("m", [{ batch: 1, rows, fence: undefined }], signal);
    const output = refused
      .map(({ row, message }) => [row, message])
      .sort(([a], [b]) => +(a ?? 0) - +(b ?? 0));
    expect(output).toEqual([
      [9, "this member is blocked"],
      [10, expect.stringContaining("no error was raised")],
      [11, "division by zero"],
      [12, "broken"],
      [13, expect.stringContaining("check constraint")],
      [14, expect.stringContaining("foreign key constraint")],
      [15, expect.stringContaining("not valid PostgreSQL text")],
    ]);
    const [count] = await postgres.sql<{ n: number }>(
      "SELECT count(*)::int AS n FROM public.members",
    );
    expect(count?.n).toBe(20);
  },
);

describe.skipIf(isPostgresMissing)("rows in a batch", () => {
  const { signal } = new AbortController();
  const put = (id: string, value?: object) => {
    return { key: utf8(id), value: value && utf8(JSON.stringify(value)) };
  };
  const batchOf = (batch: number, ...rows: ReturnType<typeof put>[]) => {
    return [{ batch, rows, fence: undefined }];
  };
  const sourceOf = async (database: Database, table: string) => {
    const mapped = { schema: "public", table, mappings: [] };
    const fence = new Fence(database, () => table);
    const parts = { database, fence, pg: await loadPg(), mapped };
    return new RegisteredSource({ ...parts, key: new Template("{id}"), value: undefined });
  };

  it("are written if the table accepts them in some order", async () => {
    await postgres.sql(`
      CREATE TABLE public.people (id text PRIMARY KEY, mail text UNIQUE,
        boss text REFERENCES public.people);
      INSERT INTO public.people VALUES ('ada', 'a@example.org')`);
    await using database = new Database(await loadPg(), postgres.url, 1);
    const source = await sourceOf(database, "people");
    const rows = [
      ...[put("bob", { mail: "a@example.org" }), put("kim", { boss: "lee", mail: "k" })],
      ...[put("eve", { boss: "nobody" }), put("lee", { boss: "max" }), put("max", {}), put("ada")],
    ];
    const { refused } = await source.flush("people", batchOf(1, ...rows), signal);
    expect(refused).toMatchObject([{ row: 2 }]);
    const result = await postgres.sql<{ id: string }>("SELECT id FROM public.people ORDER BY id");
    expect(result.map(({ id }) => id)).toEqual(["bob", "kim", "lee", "max"]);
  });

  it("wait while their value column is missing", async () => {
    await postgres.sql("CREATE TABLE public.scores (id text PRIMARY KEY, renamed jsonb)");
    const pg = await loadPg();
    await using database = new Database(pg, postgres.url, 1);
    const mapped = { schema: "public", table: "scores", mappings: [] };
    const parts = { database, fence: new Fence(database, () => "scores"), pg, mapped };
    const source = new RegisteredSource({ ...parts, key: new Template("{id}"), value: "score" });
    const flush = () => source.flush("scores", batchOf(1, put("a", { n: 1 })), signal);
    await expect(flush()).rejects.toThrow("no column score");
    await postgres.sql("ALTER TABLE public.scores RENAME renamed TO score");
    expect(await flush()).toMatchObject({ outdated: [], refused: [] });
    expect(await postgres.sql("SELECT score FROM public.scores")).toEqual([{ score: { n: 1 } }]);
  });

  it("do not wait for a row that another session has locked", async () => {
    await postgres.sql(`
      CREATE TABLE public.seats (id text PRIMARY KEY, n int);
      INSERT INTO public.seats SELECT i, 0 FROM generate_series(1, 40) i`);
    await using database = new Database(await loadPg(), postgres.url, 1);
    const source = await sourceOf(database, "seats");
    const other = await postgres.connect();
    await other.query(`BEGIN; INSERT INTO public.seats VALUES ('new', 0);
      UPDATE public.seats SET n = 9 WHERE id IN ('5', '6')`);
    const ids = [...Array.from({ length: 40 }, (_, i) => `${i + 1}`), "new"];
    const rows = [...ids.map((id) => put(id, { n: 1 })), put("6")];
    const first = await source.flush("seats", batchOf(1, ...rows), signal);
    expect(first.refused).toEqual([]);
    expect(first.delayed.map(({ row }) => row).sort((a, b) => a - b)).toEqual([4, 5, 40, 41]);
    const sum = async () => await postgres.sql("SELECT sum(n)::int FROM public.seats");
    expect(await sum()).toEqual([{ sum: 38 }]);
    await other.query("ROLLBACK; BEGIN; LOCK TABLE public.seats");
    const locked = source.flush("seats", batchOf(2, put("5", { n: 1 })), signal);
    await expect(locked).rejects.toThrow("the table is locked");
    await other.end();
    const last = await source.flush("seats", batchOf(3, put("5", { n: 1 })), signal);
    expect(last).toEqual({ outdated: [], refused: [], delayed: [], altered: [] });
    expect(await sum()).toEqual([{ sum: 39 }]);
  });

  it.each([
    ["are deferrable", "place int NOT NULL UNIQUE DEFERRABLE"],
    ["are nullable", "place int UNIQUE"],
    ["are neither: the conflict is reported", "place int NOT NULL UNIQUE"],
  ])("swap unique values that %s", async (what, column) => {
    await postgres.sql(`
      DROP TABLE IF EXISTS public.ranks;
      CREATE TABLE public.ranks (id text PRIMARY KEY, ${column});
      INSERT INTO public.ranks VALUES ('a', 1), ('b', 2), ('c', 3), ('d', 4), ('e', 5)`);
    await using database = new Database(await loadPg(), postgres.url, 1);
    const source = await sourceOf(database, "ranks");
    // Row f needs a value that no row frees, so it is always rejected.
    const newPlaces = { a: 2, b: 3, c: 1, f: 5, d: 9 };
    const rows = Object.entries(newPlaces).map(([id, place]) => put(id, { place }));
    const { refused } = await source.flush(`ranks ${what}`, batchOf(1, ...rows), signal);
    const result = await postgres.sql<{ text: string }>(
      "SELECT string_agg(id || place, ' ' ORDER BY id) AS text FROM public.ranks",
    );
    const isReported = what.includes("reported");
    expect(result).toEqual([{ text: isReported ? "a1 b2 c3 d9 e5" : "a2 b3 c1 d9 e5" }]);
    expect(refused).toHaveLength(isReported ? 4 : 1);
    const reason = "unique conflict on place with b, which conflicts with another row";
    if (isReported) expect(refused[0]?.message).toContain(reason);
  });

  it("are not rejected permanently while the table rejects all writes", async () => {
    await postgres.sql(
      "CREATE TABLE public.notes (id text NOT NULL, n int); CREATE ROLE clerk LOGIN",
    );
    const pg = await loadPg();
    await using ownerDatabase = new Database(pg, postgres.url, 1);
    await new Fence(ownerDatabase, () => "notes").prepare();
    await postgres.sql(`
      GRANT USAGE ON SCHEMA holdfast TO clerk;
      GRANT ALL ON ALL TABLES IN SCHEMA holdfast TO clerk;
      GRANT SELECT, UPDATE, DELETE ON public.notes TO clerk`);
    await using database = new Database(pg, postgres.url.replace("holdfast@", "clerk@"), 1);
    const source = await sourceOf(database, "notes");
    const flush = () => source.flush("notes", batchOf(1, put("a", { n: 1 }), put("b")), signal);
    await expect(flush()).rejects.toThrow("no unique");
    await postgres.sql("CREATE UNIQUE INDEX ON public.notes (id)");
    await expect(flush()).rejects.toThrow("permission denied");
    await postgres.sql("GRANT INSERT ON public.notes TO clerk");
    await postgres.sql("REVOKE DELETE ON public.notes FROM clerk");
    await expect(flush()).rejects.toThrow("permission denied");
    await postgres.sql("GRANT DELETE ON public.notes TO clerk");
    await postgres.sql("ALTER TABLE public.notes RENAME TO notes_old");
    // The first failure makes the worker read the columns again.
    for (const _attempt of [1, 2, 3]) await expect(flush()).rejects.toThrow("does not exist");
    await postgres.sql("ALTER TABLE public.notes_old RENAME TO notes");
    expect(await flush()).toMatchObject({ outdated: [], refused: [] });
    expect(await postgres.sql("SELECT * FROM public.notes")).toEqual([{ id: "a", n: 1 }]);
  });
});

describe.skipIf(isPostgresMissing)("a namespace with write_behind", () => {
  let first: OneNode;
  let second: RunningNode;
  let folder: string;
  let redis: Redis;
  let cache: CacheClient;
  let worker: OriginWorker;
  const counters = () => cache.namespace("counters");
  const carts = () => cache.namespace("carts", { codec: json<{ owner: string }>() });

  beforeAll(async () => {
    const proxy = `127.0.0.1:${await freePort()}`;
    first = await startOneNode({ flags: { "redis-proxy": proxy } });
    redis = new Redis(proxy, { db: 1, lazyConnect: true });
    folder = mkdtempSync(join(tmpdir(), "holdfast-behind-"));
    const flags = { id: "n2", data: join(folder, "n2"), log: join(folder, "log"), http: "none" };
    const listen = `127.0.0.1:${await freePort()}`;
    const flagValues = new Map(Object.entries({ ...flags, listen, join: first.address }));
    const config = readNodeConfig(flagValues, "/");
    second = await startNode(config, (reason) => expect.unreachable(reason));
    // Both nodes and the worker share this process, on a machine that may be busy.
    const timeouts = { timeoutMs: 60_000, tryTimeoutMs: 30_000 };
    cache = await connect({ endpoints: [first.address], ...timeouts });
    await eventually(async () => {
      const shards = await cache.admin.shards();
      expect(shards.filter(({ record }) => record.inSync.length < 2)).toEqual([]);
    });
    const policy = { origin: "read_through", write_policy: "write_behind", max_bytes: "4mb" };
    const namespaces = {
      ...{ counters: {}, carts: {}, behind: {}, loaded: { write_policy: "cache" } },
      customers: { redis_db: 1 },
      // The default TTL of a loaded row must not count as a renewal.
      through: { write_policy: "write_through", ttl_default: "20m" },
    };
    for (const [name, settings] of Object.entries(namespaces)) {
      await cache.admin.createNamespace(name, { ...policy, ...settings });
    }
    await postgres.sql("INSERT INTO counters VALUES ('old', 40)");
    worker = await OriginWorker.start({
      cache: first.address,
      postgres: postgres.url,
      tables: {
        counters: { namespace: "counters", key: "{id}", value: "n", follow: false },
        carts: { namespace: "carts", key: "{id}", follow: false },
        customers: { namespace: "customers", key: "{id}", follow: false },
        behind: { namespace: "behind", ...sessionMapping, follow: false },
        loaded: { namespace: "loaded", ...sessionMapping, follow: false },
        through: { namespace: "through", ...sessionMapping },
      },
    });
    await eventually(() => expect(worker.status().state).toBe("following"));
  });
  afterAll(async () => {
    redis?.disconnect();
    await worker?.close();
    await cache?.close();
    await second?.stop();
    await first?.[Symbol.asyncDispose]();
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
  });

  it("increments from the table's value and batches changes", async () => {
    expect(await counters().increment("old", 2)).toMatchObject({ value: 42 });
    await Promise.all(Array.from({ length: 300 }, (_, i) => counters().increment(`c${i % 10}`)));
    await eventually(async () => {
      const rows = await postgres.sql(
        "SELECT sum(n)::int AS sum FROM counters WHERE id ~ '^c|old'",
      );
      expect(rows).toEqual([{ sum: 342 }]);
    });
    await counters().delete("old");
    expect(await counters().get("old")).toBeUndefined();
    await eventually(async () => {
      expect(await postgres.sql("SELECT FROM counters WHERE id = 'old'")).toEqual([]);
    });
    expect(worker.status()).toMatchObject({ failures: 0 });
  });

  it("ends with the rows that write-through would", async () => {
    const items = cache.namespace("customers", { codec: text });
    const row = (id: number, name: string, city: string, n: string) =>
      `{"id":${id},"name":"${name}","city":"${city}","n":${n}}`;
    const large = "9007199254740993";
    const changes = [
      ['{"name":"Grace"}', `{"n":${large}}`, '{"city":"Paris"}'],
      // Row 2 is cached, and changed by someone else.
      ['{"name":"Grace"}', '{"n":1}'],
      ['{"n":1}', undefined, '{"name":"Grace"}'],
      ['{"name":"Grace"}', '{"typo":1}', '{"n":1}'],
      // An invoice refers to row 5.
      ['{"n":0}', undefined, '{"name":"Grace"}'],
    ];
    const expected = [
      row(1, "Grace", "Paris", large),
      row(2, "Grace", "Oslo", "1"),
      row(3, "Grace", "Rome", "null"),
      row(4, "Grace", "London", "1"),
      row(5, "Grace", "Rome", "null"),
    ];
    await items.get("2");
    const other = await postgres.connect();
    await other.query(`BEGIN; SELECT FROM customers FOR UPDATE;
      UPDATE customers SET city = 'Oslo' WHERE id = 2`);
    for (const [at, values] of changes.entries()) {
      for (const value of values)
        await (value ? items.set(`${at + 1}`, value) : items.delete(`${at + 1}`));
    }
    expect(await items.getMany(["1", "3"])).toEqual([expected[0], '{"name":"Grace"}']);
    expect(await items.getOrLoad("1", () => "unused")).toBe(expected[0]);
    expect(await items.get("1", { readMode: "any" })).toBe(expected[0]);
    const inScript = (key: string) => redis.eval_ro("return redis.pcall('GET', KEYS[1])", 1, key);
    await expect(inScript("1")).rejects.toThrow("only partly cached");
    await expect(redis.multi().get("1").exec()).rejects.toThrow("only partly cached");
    expect(await inScript("2")).toBe(row(2, "Grace", "London", "1"));
    const facts = await Promise.all([redis.type("1"), redis.exists("1"), redis.ttl("1")]);
    expect(facts).toEqual(["string", 1, expect.any(Number)]);
    await redis.readonly();
    await eventually(async () => {
      expect(await redis.mget("1", "9", "1")).toEqual([expected[0], null, expected[0]]);
      expect(await redis.strlen("1")).toBe(expected[0]?.length);
    });
    await redis.readwrite();
    await using nearClient = await connect({
      endpoints: [first.address],
      near: { maxBytes: "1mb" },
    });
    const near = nearClient.namespace("customers", { codec: text });
    // A near cache stores nothing until it has subscribed.
    for (let reads = 0; reads < 30; reads++) await near.get("3", { timeoutMs: 60_000 });
    // The rows stay locked, so these reads precede the flush.
    for (const city of ["Bern", "Oslo"]) {
      await other.query(`UPDATE customers SET city = '${city}' WHERE id = 2;
        COMMIT; BEGIN; SELECT FROM customers FOR UPDATE`);
      await items.invalidateKeys(["2"]);
      expect(await items.get("2")).toBe(row(2, "Grace", city, "1"));
    }
    const leave = ["namespace", "set", "customers", "write_policy=cache", "--wait"];
    await cachectl([...leave, "--endpoints", first.address]);
    expect(await redis.mget("1", "1")).toEqual([expected[0], expected[0]]);
    await other.end();
    const retry = { action: "retry", keys: ["5"] } as const;
    await eventually(async () => {
      expect(await cache.admin.settleFailedWrites("customers", retry)).toHaveLength(1);
    });
    // The next retry needs no operator.
    await postgres.sql("DELETE FROM invoices");
    await eventually(async () => {
      const rows = "SELECT row_to_json(c)::text AS json FROM customers c WHERE id < 6 ORDER BY id";
      expect(await postgres.sql(rows)).toEqual(expected.map((one) => ({ json: one })));
      expect(await items.getMany([..."12345"])).toEqual(expected);
      expect(await near.get("3")).toBe(expected[2]);
    });
  });

  describe.each(["behind", "through"])("the session store with write-%s", (name) => {
    sessionCases(name, () => ({ cache, postgres }));
  });

  it("reports a logout that cannot reach the origin", async () => {
    const call = storeCalls(cache, "loaded");
    await postgres.sql("INSERT INTO loaded VALUES ('a', $1)", [JSON.stringify(login())]);
    await expect(call("destroy", "a")).rejects.toThrow("still in the origin");
    expect(await call("get", "a")).toBeUndefined();
    await postgres.sql("DELETE FROM loaded");
    await call("destroy", "a");
  });

  it("keeps rejected rows until an operator resolves them", async () => {
    await carts().set("1", { owner: "" });
    await carts().set("2", { owner: "Ada" });
    const failed = [{ key: "1", message: expect.stringContaining("check constraint") }];
    const endpointFlags = ["--endpoints", first.address];
    await eventually(async () => {
      expect(await postgres.sql("SELECT owner FROM carts")).toEqual([{ owner: "Ada" }]);
      const retried = await cachectlJson(["origin", "retry", "carts", "1", ...endpointFlags]);
      expect(retried.json).toMatchObject(failed);
    });
    expect(await carts().get("1")).toEqual({ owner: "" });
    const both = await cachectl(["origin", "drop", "carts", "1", "--all", ...endpointFlags]);
    expect(both).toMatchObject({ code: 2, err: expect.stringContaining("keys or --all") });
    // It can be dropped once the retry has failed too.
    await eventually(async () => {
      const dropped = await cachectl(["origin", "drop", "carts", "1", ...endpointFlags]);
      expect(dropped).toMatchObject({ err: "", out: "1 change discarded\n" });
    });
    expect(await cache.admin.failedWrites("carts")).toEqual([]);
    expect(await carts().get("1")).toBeUndefined();
  });
});
