// Queries that can make an ORM cache return a stale result or another tenant's. Most come from bug
// reports against other such caches.
import { and, eq, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { integer, pgTable, text } from "drizzle-orm/pg-core";
import { CompiledQuery, Kysely, PostgresDialect, sql as raw } from "kysely";
import type pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { cached as cachedDrizzle, holdfastCache } from "../../../src/adapters/drizzle.js";
import {
  cached,
  holdfastCache as cachedDialect,
  type QueryOptions,
} from "../../../src/adapters/kysely.js";
import * as prisma from "../../../src/adapters/prisma.js";
import { DatabaseSession } from "../../../src/adapters/query/database-session.js";
import { PrismaTables } from "../../../src/adapters/query/prisma-models.js";
import { changesSettings, mayWrite } from "../../../src/adapters/query/sql-lexer.js";
import { eventually } from "../../eventually.js";
import {
  crashTolerantPool,
  noPostgresMessage,
  postgresBinDir,
} from "../../workers/origin/own-postgres.js";
import { isDrizzle1 } from "../drizzle-queries.js";
import { isPrismaMissing, newPrisma } from "../prisma-client.js";
import { prismaTables } from "../prisma-queries.js";
import { QueryFixture } from "./query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: pitfalls of cached queries; ${noPostgresMessage}\n`);

const items = pgTable("items", { id: integer().primaryKey(), name: text() });
type Row = { id: number; name: string };
type Tables = Record<"items" | "others" | "named" | "recent" | "mine" | "frozen" | "timed", Row>;

const schema = `${prismaTables};
  CREATE TABLE items (id int PRIMARY KEY, name text);
  INSERT INTO items SELECT i, 'old' FROM generate_series(1, 9) i;
  CREATE TABLE others (LIKE items INCLUDING ALL);
  CREATE TABLE timed (id int PRIMARY KEY, name text, until timestamptz);
  ALTER TABLE timed ENABLE ROW LEVEL SECURITY;
  CREATE POLICY valid ON timed USING (until > now());
  CREATE VIEW named AS SELECT * FROM items UNION ALL SELECT * FROM others;
  CREATE VIEW today AS SELECT * FROM items WHERE name > current_date::text;
  CREATE VIEW recent AS SELECT * FROM today;
  CREATE VIEW mine AS SELECT * FROM items WHERE name = current_setting('app.user', true);
  CREATE VIEW few AS SELECT * FROM items WHERE id < 3;
  CREATE SCHEMA b;
  CREATE TABLE b.items AS SELECT 1 AS id, 'of b' AS name;
  CREATE MATERIALIZED VIEW frozen AS SELECT * FROM items;
  CREATE FUNCTION rename_all(text) RETURNS void AS 'UPDATE items SET name = $1' LANGUAGE sql`;

describe.skipIf(isMissing)("pitfalls of cached queries", () => {
  let fixture: QueryFixture;
  const pools: pg.Pool[] = [];
  const newPool = () => {
    pools.push(crashTolerantPool({ connectionString: fixture.postgres.url, max: 2 }));
    return pools.at(-1) as pg.Pool;
  };
  const newDrizzle = () =>
    holdfastCache(fixture.cache, drizzle({ client: newPool() }), fixture.options);
  const newKysely = (pool = newPool()) =>
    new Kysely<Tables>({ dialect: new PostgresDialect({ pool }) });
  const runCached = <Result>(query: { execute(): Promise<Result> }, overrides: QueryOptions = {}) =>
    cached(fixture.cache, query, { ...fixture.options, ...overrides });
  const outcomeOf = async (run: () => PromiseLike<unknown>) =>
    (await fixture.outcomes(async () => await run())).join();
  const untilHit = (run: () => PromiseLike<unknown>) =>
    eventually(async () => expect(await outcomeOf(run)).toBe("hit"));
  let changes = 0;
  /** Checks that a cached result reflects another process's change to a row. */
  const expectInvalidated = async (run: () => PromiseLike<unknown>, id: number) => {
    await untilHit(run);
    const name = `change ${++changes}`;
    await fixture.change(`UPDATE items SET name = '${name}' WHERE id = ${id}`);
    await eventually(async () => expect(JSON.stringify(await run())).toContain(name));
  };
  let db: ReturnType<typeof newDrizzle>;
  let kysely: Kysely<Tables>;

  beforeAll(async () => {
    fixture = await QueryFixture.start(schema);
    db = newDrizzle();
    kysely = newKysely();
  });
  afterAll(async () => {
    await Promise.all(pools.map((pool) => pool.end()));
    await fixture?.[Symbol.asyncDispose]();
  });

  it.skipIf(isDrizzle1)("supports Drizzle's $withCache and $cache.invalidate", async () => {
    const tagged = () => db.select().from(items).where(eq(items.id, 1)).$withCache({ tag: "t" });
    for (const targets of [{ tags: "t" }, { tables: items }]) {
      await untilHit(tagged);
      await db.$cache.invalidate(targets);
      expect(await outcomeOf(tagged)).toBe("miss");
    }
  });

  it("caches single queries of a plain Kysely, but not in its transactions", async () => {
    const findOne = (from: Kysely<Tables>) =>
      runCached(from.selectFrom("items").select("name").where("id", "=", 2), { ttl: "1h" });
    await expectInvalidated(() => findOne(kysely), 2);
    for (let turn = 0; turn < 5; turn++) {
      await untilHit(() => findOne(kysely));
      await kysely.transaction().execute(async (transaction) => {
        await transaction.updateTable("items").set("name", `${turn}`).execute();
        expect(await findOne(transaction)).toEqual([{ name: `${turn}` }]);
      });
      expect(await findOne(kysely)).toEqual([{ name: `${turn}` }]);
    }
  });

  it("caches nothing where Kysely sets the caller's schema for each connection", async () => {
    let schema = "public";
    const dialect = new PostgresDialect({
      pool: newPool(),
      async onReserveConnection(connection) {
        await connection.executeQuery(CompiledQuery.raw(`SET search_path = ${schema}`));
      },
    });
    const own = new Kysely<Tables>({
      dialect: cachedDialect(fixture.cache, dialect, fixture.options),
    });
    const first = () => own.selectFrom("items").select("name").where("id", "=", 1).execute();
    await untilHit(() => db.select().from(items));
    expect(await outcomeOf(first)).toContain("connections may differ");
    schema = "b";
    expect(await first()).toEqual([{ name: "of b" }]);
  });

  it("tracks a redefined view", async () => {
    const ids = () => runCached(kysely.selectFrom("few" as "items").select("id"), { tables: [] });
    await untilHit(ids);
    await fixture.postgres.sql("CREATE OR REPLACE VIEW few AS SELECT * FROM items WHERE id < 2");
    await eventually(async () => expect(await ids()).toEqual([{ id: 1 }]));
  });

  it("tracks a subquery as it was built, including in nested fields", async () => {
    await expectInvalidated(() => {
      const base = db.select().from(items).$dynamic();
      const names = sql`(select string_agg(name, '') from ${base.as("every")})`;
      base.where(eq(items.id, 1));
      return db.select({ group: { names } }).from(items).where(eq(items.id, 1));
    }, 9);
  });

  it("reads what the process wrote through another pool, or by a function", async () => {
    const all = () => db.selectDistinct({ name: items.name }).from(items);
    const writes = [
      (name: string) => newDrizzle().update(items).set({ name }),
      (name: string) => db.execute(sql`select rename_all(${name})`),
      (name: string) => db.transaction((tx) => tx.execute(sql`select rename_all(${name})`)),
    ];
    for (const [at, write] of writes.entries()) {
      await untilHit(all);
      await write(`${at}`);
      expect(await all()).toEqual([{ name: `${at}` }]);
    }
  });

  it("does not assume a single row when raw SQL may match others", async () => {
    const either = sql.join([eq(items.id, 1), eq(items.id, 2)], sql` or `);
    await expectInvalidated(() => db.select().from(items).where(either), 1);
    const loose = sql`${eq(items.id, 1)} and true or id = 3`;
    await expectInvalidated(() => db.select().from(items).where(loose), 3);
    const first = kysely.selectFrom("items").selectAll().where("id", "=", 1);
    await expectInvalidated(() => runCached(first.where(raw<boolean>`true or id = 3`)), 3);
    await untilHit(() =>
      db
        .select()
        .from(items)
        .where(and(eq(items.id, 1), sql`name > ''`)),
    );
    expect(fixture.explanations[0]?.tags[0]).toMatch(/ =1$/);
  });

  it("tracks a table referenced in raw SQL", async () => {
    const byText = [
      () => db.select({ name: sql`name` }).from(sql`items`),
      () => db.select({ name: sql`name` }).from(sql`${sql.identifier("items")}`),
      () => runCached(kysely.selectFrom(raw<Row>`items`.as("i")).selectAll()),
      () => runCached(kysely.selectFrom(raw.id<Row>("items").as("i")).selectAll()),
    ];
    for (const run of byText) await expectInvalidated(run, 4);
    const part = db.$with("part").as(db.select().from(items));
    await expectInvalidated(() => db.with(part).select().from(part), 4);
  });

  it("does not cache volatile queries, even with explicit tables", async () => {
    const tables = ["items"];
    const reasons = {
      "select now() from items": "it calls now",
      "select * from items order by RANDOM ()": "it calls random",
      "select current_date": "it contains current_date",
      "select * from items for update": "it locks rows",
      "select current_setting('app.user', true)": "it reads a session setting",
    };
    for (const [query, reason] of Object.entries(reasons)) {
      const run = () => cachedDrizzle(db.execute(sql.raw(query)), { tables });
      expect(await outcomeOf(run)).toContain(reason);
    }
    const scanOutcome = (table: keyof Tables, overrides: QueryOptions = {}) =>
      outcomeOf(() => runCached(kysely.selectFrom(table).selectAll(), { tables, ...overrides }));
    expect(await scanOutcome("recent")).toContain("CURRENT_DATE");
    expect(await scanOutcome("mine")).toContain("it reads a session setting");
    expect(await scanOutcome("frozen")).toContain("is a materialized view");
    expect(await scanOutcome("timed", { scope: "a" })).toContain("public.timed calls now");
  });

  it("tracks a view's base tables that the application did not list", async () => {
    await expectInvalidated(
      () => runCached(kysely.selectFrom("named").selectAll(), { tables: ["others"] }),
      5,
    );
  });

  it("never returns a result stored without the caller's tags", async () => {
    const query = kysely.selectFrom("items").select("id").where("id", "=", 6);
    await untilHit(() => runCached(query));
    await untilHit(() => runCached(query, { tags: ["six"] }));
    await fixture.cache.invalidateTags(["six"]);
    expect(await outcomeOf(() => runCached(query, { tags: ["six"] }))).toBe("miss");
  });

  it("notices a search path that a function has changed", async () => {
    const [one, other] = [newDrizzle(), newKysely()];
    await one.execute(sql`select set_config('search_path', 'public', false)`);
    expect(await outcomeOf(() => one.select().from(items))).toContain("connections may differ");
    await raw`/* tenant */ SET search_path TO public`.execute(other);
    const all = () => runCached(other.selectFrom("items").selectAll());
    expect(await outcomeOf(all)).toContain("connections may differ");
  });

  it("does not join a load that started before a write", async () => {
    const pool = newPool();
    let held: Promise<void> | undefined;
    let hasRead = false;
    pool.on("connect", (client) => {
      const query = client.query.bind(client) as (...args: unknown[]) => Promise<unknown>;
      client.query = (async (...args: unknown[]) => {
        const gate = `${args[0]}`.includes('"items"') ? held : undefined;
        const result = await query(...args);
        hasRead ||= gate !== undefined;
        await gate;
        return result;
      }) as typeof client.query;
    });
    const slow = newKysely(pool).selectFrom("items").where("id", "=", 7);
    await untilHit(() => runCached(slow.selectAll()));
    let release = (): void => undefined;
    held = new Promise((resolve) => {
      release = resolve;
    });
    const early = runCached(slow.select("name"));
    // A connection that is held forever would keep its pool from ending.
    onTestFinished(() => release());
    await eventually(() => expect(hasRead).toBe(true));
    held = undefined;
    await expectInvalidated(() => db.select().from(items), 7);
    const late = runCached(slow.select("name"));
    setTimeout(release, 50);
    expect(await late).toEqual([{ name: `change ${changes}` }]);
    await early;
    expect(await runCached(slow.select("name"))).toEqual([{ name: `change ${changes}` }]);
  });

  it("isolates tenants whose filter a later Prisma extension adds", async ({ skip }) => {
    skip(isPrismaMissing, "needs Prisma");
    const base = newPrisma(fixture.postgres.url).$extends(
      prisma.holdfastCache(fixture.cache, fixture.options),
    );
    type Call = { args: object; query: (args: object) => unknown };
    const postsOf = async (authorId: number) => {
      const findMany = ({ args, query }: Call) => query({ ...args, where: { authorId } });
      return await base.$extends({ query: { post: { findMany } } }).post["findMany"]?.();
    };
    await untilHit(() => postsOf(1));
    expect(await postsOf(3)).toMatchObject([{ id: 3 }]);
    expect(await postsOf(1)).toHaveLength(2);
    await base.$disconnect();
  });

  it("serves an expired result within its grace period during a database outage", async () => {
    const pool = newPool();
    const query = newKysely(pool).selectFrom("items").select("id").where("id", "=", 8);
    const run = () => runCached(query, { ttl: "1ms", grace: "1h" });
    await eventually(async () => expect(await outcomeOf(run)).toMatch(/^(?:miss|hit)$/));
    await eventually(async () => expect(await outcomeOf(run)).toBe("miss"));
    await eventually(() => expect(pool.idleCount).toBe(pool.totalCount));
    const inUse = await pool.connect();
    onTestFinished(() => inUse.release());
    await fixture.postgres.crash();
    for (let turn = 0; turn < 5; turn++) expect(await run()).toEqual([{ id: 8 }]);
  });
});

it("detects statements that write or change connection state", () => {
  const writing = ["select 1; delete from a", "with x as (delete from a) select 1", "call p()"];
  expect(writing.filter((text) => !mayWrite(text))).toEqual([]);
  const reading = [`select "update", 'delete' from a`, "select * from a for update", "commit"];
  expect(reading.filter(mayWrite)).toEqual([]);
  const persistent = ["select 1; SET ROLE a", "create temp table a (b int)"];
  persistent.push("select set_config('a', 'b', true), set_config('c', 'd', false)");
  expect(persistent.filter((text) => !changesSettings(text, true))).toEqual([]);
  const brief = ["SET  LOCAL ROLE a", "update a set b = 1", "select set_config('a', $1, TRUE)"];
  expect(brief.filter((text) => changesSettings(text, true))).toEqual([]);
});

it("stops caching permanently after a connection's settings have changed", async () => {
  let [path, now] = ["a", 0];
  const clock = vi.spyOn(performance, "now").mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const query = async () => [{ id: "1", replica: "false", schemas: "[]", state: path }];
  const [tainted, mixed] = [new DatabaseSession(query), new DatabaseSession(query)];
  tainted.disableCaching("changed");
  for (path of ["a", "b", "a", "a", "a"]) {
    await Promise.all([tainted.get(), mixed.get()]);
    await new Promise(setImmediate);
    now += 11_000;
  }
  expect([tainted.get(), mixed.get()]).toEqual(["changed", expect.stringContaining("different")]);
});

it("resolves a Prisma model's schema, and does not treat cursor queries as single-row", () => {
  const models = { User: { fields: [{ name: "id", kind: "scalar", type: "Int" }] } };
  const source = 'model User {\n  id Int @id\n  @@schema("auth")\n}';
  const tables = new PrismaTables({ models }, "public", source);
  const args = { where: { id: 1 }, cursor: { id: 2 } };
  expect(tables.tablesOf("User", "findMany", args)).toEqual([{ schema: "auth", table: "User" }]);
});
