// Queries that must never be cached: those on a pinned connection, and those with a node that the
// adapter does not understand.
import { createRequire } from "node:module";
import { drizzle } from "drizzle-orm/node-postgres";
import { integer, pgTable } from "drizzle-orm/pg-core";
import { Kysely, PostgresDialect, sql as raw } from "kysely";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { holdfastCache } from "../../../src/adapters/drizzle.js";
import { cached, holdfastCache as cachedDialect } from "../../../src/adapters/kysely.js";
import * as prisma from "../../../src/adapters/prisma.js";
import { PrismaTables } from "../../../src/adapters/query/prisma-models.js";
import { eventually } from "../../eventually.js";
import { noPostgresMessage, postgresBinDir } from "../../workers/origin/own-postgres.js";
import { isPrismaMissing, newPrisma } from "../prisma-client.js";
import { prismaTables } from "../prisma-queries.js";
import { QueryFixture } from "./query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing)
  process.stderr.write(`skipped: queries on pinned connections; ${noPostgresMessage}\n`);

const items = pgTable("items", { id: integer() });
type Tables = Record<"items", { id: number }>;

describe.skipIf(isMissing)("a connection", () => {
  let fixture: QueryFixture;
  let pool: pg.Pool;
  const untilHit = (run: () => PromiseLike<unknown>) =>
    eventually(async () =>
      expect(await fixture.outcomes(async () => await run())).toEqual(["hit"]),
    );
  const cacheUses = async (run: () => PromiseLike<unknown>) =>
    (await fixture.outcomes(async () => await run())).filter((one) => /^(?:hit|miss)/.test(one));

  beforeAll(async () => {
    fixture = await QueryFixture.start(`${prismaTables};
      CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1);
      CREATE SCHEMA tenant; CREATE TABLE tenant.items AS SELECT 2 AS id;
      CREATE FUNCTION use_schema(text) RETURNS text STABLE
        AS $$ SELECT set_config('search_path', $1, false) $$ LANGUAGE sql;
      CREATE FUNCTION by_command(text) RETURNS void LANGUAGE plpgsql
        AS $$ BEGIN EXECUTE format('SET search_path TO %I', $1); END $$;
      CREATE FUNCTION by_return(text) RETURNS text RETURN set_config('search_path', $1, false);
      CREATE FUNCTION by_atomic(text) RETURNS text LANGUAGE sql
        BEGIN ATOMIC SELECT set_config('search_path', $1, false); END;
      CREATE FUNCTION by_letter(text) RETURNS text
        AS $$ SELECT set_config('search_path', $1, 'f') $$ LANGUAGE sql;
      CREATE FUNCTION briefly_by_clause(text) RETURNS text SET search_path = tenant
        RETURN set_config('app.user', concat($1, false), true);
      CREATE FUNCTION briefly(text) RETURNS text STABLE
        AS $$ SELECT set_config('search_path', $1, true) $$ LANGUAGE sql`);
    pool = new pg.Pool({ connectionString: fixture.postgres.url, max: 3 });
  });
  afterAll(async () => {
    await pool?.end();
    await fixture?.[Symbol.asyncDispose]();
  });

  it.each(["dialect", "cached()"])("pinned by Kysely never uses the cache: %s", async (form) => {
    const dialect = new PostgresDialect({ pool });
    const db = new Kysely<Tables>({
      dialect: form === "dialect" ? cachedDialect(fixture.cache, dialect) : dialect,
    });
    const runCached = <Result>(run: () => Promise<Result>) =>
      cached(fixture.cache, run, fixture.options);
    const read = (from: Kysely<Tables>) => from.selectFrom("items").select("id").execute();
    const compiled = db.selectFrom("items").select("id").compile();
    const pinned: (() => Promise<unknown>)[] = [
      () => db.connection().execute(read),
      () => db.connection().execute((one) => one.executeQuery(compiled)),
      () => db.connection().execute((one) => one.withoutPlugins().transaction().execute(read)),
      () => db.transaction().execute(read),
      async () => {
        const transaction = await db.startTransaction().execute();
        await read(transaction);
        await transaction.rollback().execute();
      },
      () =>
        db.connection().execute(async (one) => {
          await raw`select use_schema('tenant')`.execute(one);
          const rows = await read(one);
          await raw`select public.use_schema('"$user", public')`.execute(one);
          expect(rows).toEqual([{ id: 2 }]);
        }),
    ];
    for (const run of pinned) {
      await untilHit(() => runCached(() => read(db)));
      expect(await cacheUses(() => runCached(run))).toEqual([]);
    }
  });

  it.each([
    ...["use_schema", "by_command", "by_return", "by_atomic", "by_letter"].map(
      (name) => `select ${name}('tenant')`,
    ),
    "values (use_schema('tenant'))",
    "select set_config('search_path', 'tenant', 'f')",
    "DO $$ BEGIN PERFORM use_schema('tenant'); END $$",
    "DO 'BEGIN PERFORM use_schema(''tenant''); END'",
    "DO $$ BEGIN SET search_path TO tenant; END $$",
    "select briefly('tenant')",
    "select briefly_by_clause('tenant')",
    "DO $$ BEGIN PERFORM briefly('tenant'); SET LOCAL search_path TO tenant; END $$",
  ])("shares no rows after it returns to the pool with the settings of: %s", async (text) => {
    const own = new pg.Pool({ connectionString: fixture.postgres.url, max: 1 });
    onTestFinished(() => own.end());
    const db = new Kysely<Tables>({ dialect: new PostgresDialect({ pool: own }) });
    const read = () => cached(fixture.cache, db.selectFrom("items").selectAll(), fixture.options);
    await untilHit(read);
    await db.connection().execute((one) => raw.raw(text).execute(one));
    if (text.includes("briefly")) await untilHit(read);
    else {
      // Check the reason, since a statement that may write also causes a brief bypass.
      expect(await fixture.outcomes(read)).toEqual([expect.stringContaining("may differ")]);
      expect(await read()).toEqual([{ id: 2 }]);
    }
  });

  it.each(["pool", "ORM"])("keeps a transaction that was begun on the %s", async (where) => {
    const own = new pg.Pool({
      connectionString: fixture.postgres.url,
      max: 1,
      idleTimeoutMillis: 0,
    });
    onTestFinished(() => own.end());
    const db = holdfastCache(fixture.cache, drizzle({ client: own }), fixture.options);
    if (where === "ORM") await untilHit(() => db.select().from(items));
    await (where === "ORM" ? db.execute("BEGIN") : own.query("BEGIN"));
    await own.query("INSERT INTO items VALUES (5)");
    expect(await db.select().from(items)).toHaveLength(2);
    await own.query("ROLLBACK");
    expect(await db.select().from(items)).toHaveLength(1);
  });

  it("pinned by another copy of Kysely never uses the cache", async () => {
    const other = createRequire(import.meta.url)("kysely") as typeof import("kysely");
    expect(other.Kysely).not.toBe(Kysely);
    const dialect = cachedDialect(
      fixture.cache,
      new other.PostgresDialect({ pool }),
      fixture.options,
    );
    const db = new other.Kysely<Tables>({ dialect });
    const read = (from: Kysely<Tables>) => from.selectFrom("items").select("id").execute();
    await untilHit(() => read(db));
    expect(await cacheUses(() => db.connection().execute(read))).toEqual([]);
  });

  it("pinned by Drizzle never uses the cache", async () => {
    const db = holdfastCache(fixture.cache, drizzle({ client: pool }), fixture.options);
    await untilHit(() => db.select().from(items));
    const client = await pool.connect();
    const wrapper = { query: client.query.bind(client) } as pg.Pool;
    const single = holdfastCache(fixture.cache, drizzle({ client: wrapper }), fixture.options);
    const pinned = [
      () => single.select().from(items),
      () => single.transaction(async (tx) => await tx.select().from(items)),
      () => db.transaction((tx) => tx.transaction(async (sub) => await sub.select().from(items))),
      () =>
        drizzle({ client: pool }).transaction(async (tx) => {
          await holdfastCache(fixture.cache, tx, fixture.options).select().from(items);
        }),
    ];
    try {
      for (const run of pinned) expect(await cacheUses(run)).toEqual([]);
    } finally {
      client.release();
    }
  });

  it("of Prisma's pool caches a computed field by its dependencies", async ({ skip }) => {
    skip(isPrismaMissing, "needs Prisma");
    const db = newPrisma(fixture.postgres.url).$extends(
      prisma.holdfastCache(fixture.cache, fixture.options),
    );
    onTestFinished(() => db.$disconnect());
    await pool.query("INSERT INTO users (id, email, role) VALUES (77, 'computed', 'USER')");
    for (const [need, label] of Object.entries({ id: 77, email: "computed" })) {
      const compute = (user: Record<string, unknown>) => user[need];
      const result = { user: { label: { needs: { [need]: true }, compute } } };
      const { user } = db.$extends({ result });
      const args = { where: { id: 77 }, select: { label: true } };
      const read = () => user["findMany"]?.(args) as Promise<unknown>;
      await untilHit(read);
      await eventually(async () => expect(await read()).toMatchObject([{ label }]));
    }
  });

  it("pinned by Prisma never uses the cache", async ({ skip }) => {
    skip(isPrismaMissing, "needs Prisma");
    const db = newPrisma(fixture.postgres.url).$extends(
      prisma.holdfastCache(fixture.cache, fixture.options),
    );
    const count = (from: typeof db) => from.user["count"]?.() as Promise<unknown>;
    const text = (from: typeof db) => from.$queryRawUnsafe("select id from items");
    for (const read of [count, text]) {
      const runCached = (run: () => Promise<unknown>) => prisma.cached(run, { tables: ["items"] });
      await untilHit(() => runCached(() => read(db)));
      expect(await cacheUses(() => runCached(() => db.$transaction(read)))).toEqual([]);
      expect(await cacheUses(() => runCached(() => db.$transaction([read(db)])))).toEqual([]);
    }
    await db.$disconnect();
  });
});

it("the Prisma query walker bypasses the cache for unknown arguments at any depth", () => {
  const scalar = (name: string) => ({ name, kind: "scalar", type: "Int" });
  const fields = [scalar("a"), scalar("b"), { name: "peers", kind: "object", type: "User" }];
  const tables = new PrismaTables({ models: { User: { fields } } }, "public", "");
  const understood = [
    { where: { a_b: { a: 1, b: 2 }, OR: [{ a: { gt: new Date(0) } }] }, distinct: ["a"] },
    { select: { _count: { select: { peers: true } } }, orderBy: [{ peers: { _count: "asc" } }] },
  ];
  expect(understood.map((args) => tables.bypassReason("User", args))).toEqual([
    undefined,
    undefined,
  ]);
  class Filter {
    readonly peers = { some: {} };
  }
  const unknown = [
    { future: true },
    { where: new Filter() },
    { where: { OR: [{ future: { some: {} } }] } },
    { include: { peers: { select: { future: true } } } },
  ];
  expect(unknown.filter((args) => tables.bypassReason("User", args) === undefined)).toEqual([]);
  expect(tables.bypassReason("Future", {})).toContain("Future");
});
