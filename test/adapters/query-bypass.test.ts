// Queries that must never be cached: those on a pinned connection, and those with a node that the
// adapter does not understand.
import { createRequire } from "node:module";
import { eq, type SQL, type SQLChunk, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { customType, integer, PgDialect, pgTable, QueryBuilder } from "drizzle-orm/pg-core";
import { Kysely, PostgresDialect, sql as raw } from "kysely";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { holdfastCache } from "../../src/adapters/drizzle.js";
import { cached, holdfastCache as cachedDialect } from "../../src/adapters/kysely.js";
import * as prisma from "../../src/adapters/prisma.js";
import { type DrizzleDialect, DrizzleQueries } from "../../src/adapters/query/drizzle-nodes.js";
import { describe as describeKysely } from "../../src/adapters/query/kysely-nodes.js";
import { PrismaTables } from "../../src/adapters/query/prisma-models.js";
import { eventually } from "../eventually.js";
import { noPostgres, postgresPrograms } from "../origin/own-postgres.js";
import { newPrisma } from "./prisma-client.js";
import { prismaTables } from "./prisma-queries.js";
import { QueryScene } from "./query-scene.js";

const isMissing = postgresPrograms() === undefined;
if (isMissing) process.stderr.write(`skipped: queries on pinned connections; ${noPostgres}\n`);

const items = pgTable("items", { id: integer() });
const others = pgTable("others", { id: integer() });
type Tables = Record<"items" | "others", { id: number }>;

describe.skipIf(isMissing)("a connection", () => {
  let scene: QueryScene;
  let pool: pg.Pool;
  const untilHit = (run: () => PromiseLike<unknown>) =>
    eventually(async () => expect(await scene.outcomes(async () => await run())).toEqual(["hit"]));
  const cacheUses = async (run: () => PromiseLike<unknown>) =>
    (await scene.outcomes(async () => await run())).filter((one) => /^(?:hit|miss)/.test(one));

  beforeAll(async () => {
    scene = await QueryScene.start(`${prismaTables};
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
    pool = new pg.Pool({ connectionString: scene.postgres.url, max: 3 });
  });
  afterAll(async () => {
    await pool?.end();
    await scene?.[Symbol.asyncDispose]();
  });

  it.each(["dialect", "cached()"])("pinned by Kysely never uses the cache: %s", async (form) => {
    const dialect = new PostgresDialect({ pool });
    const db = new Kysely<Tables>({
      dialect: form === "dialect" ? cachedDialect(scene.cache, dialect) : dialect,
    });
    const through = <Result>(run: () => Promise<Result>) => cached(scene.cache, run, scene.options);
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
      await untilHit(() => through(() => read(db)));
      expect(await cacheUses(() => through(run))).toEqual([]);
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
    const own = new pg.Pool({ connectionString: scene.postgres.url, max: 1 });
    onTestFinished(() => own.end());
    const db = new Kysely<Tables>({ dialect: new PostgresDialect({ pool: own }) });
    const read = () => cached(scene.cache, db.selectFrom("items").selectAll(), scene.options);
    await untilHit(read);
    await db.connection().execute((one) => raw.raw(text).execute(one));
    if (text.includes("briefly")) await untilHit(read);
    else {
      // By the reason: a statement that may write causes a bypass too, but only a brief one.
      expect(await scene.outcomes(read)).toEqual([expect.stringContaining("may differ")]);
      expect(await read()).toEqual([{ id: 2 }]);
    }
  });

  it("pinned by another copy of Kysely never uses the cache", async () => {
    const other = createRequire(import.meta.url)("kysely") as typeof import("kysely");
    expect(other.Kysely).not.toBe(Kysely);
    const dialect = cachedDialect(scene.cache, new other.PostgresDialect({ pool }), scene.options);
    const db = new other.Kysely<Tables>({ dialect });
    const read = (from: Kysely<Tables>) => from.selectFrom("items").select("id").execute();
    await untilHit(() => read(db));
    expect(await cacheUses(() => db.connection().execute(read))).toEqual([]);
  });

  it("pinned by Drizzle never uses the cache", async () => {
    const db = holdfastCache(scene.cache, drizzle(pool), scene.options);
    await untilHit(() => db.select().from(items));
    const client = await pool.connect();
    const wrapper = { query: client.query.bind(client) } as pg.Pool;
    const single = holdfastCache(scene.cache, drizzle(wrapper), scene.options);
    const pinned = [
      () => single.select().from(items),
      () => single.transaction(async (tx) => await tx.select().from(items)),
      () => db.transaction((tx) => tx.transaction(async (sub) => await sub.select().from(items))),
      () =>
        drizzle(pool).transaction(async (tx) => {
          await holdfastCache(scene.cache, tx, scene.options).select().from(items);
        }),
    ];
    try {
      for (const run of pinned) expect(await cacheUses(run)).toEqual([]);
    } finally {
      client.release();
    }
  });

  it("of Prisma's pool caches a computed field by its needs", async () => {
    const db = newPrisma(scene.postgres.url).$extends(
      prisma.holdfastCache(scene.cache, scene.options),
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

  it("pinned by Prisma never uses the cache", async () => {
    const db = newPrisma(scene.postgres.url).$extends(
      prisma.holdfastCache(scene.cache, scene.options),
    );
    const count = (from: typeof db) => from.user["count"]?.() as Promise<unknown>;
    const text = (from: typeof db) => from.$queryRawUnsafe("select id from items");
    for (const read of [count, text]) {
      const through = (run: () => Promise<unknown>) =>
        prisma.cached(scene.cache, run, { tables: ["items"] });
      await untilHit(() => through(() => read(db)));
      expect(await cacheUses(() => through(() => db.$transaction(read)))).toEqual([]);
      expect(await cacheUses(() => through(() => db.$transaction([read(db)])))).toEqual([]);
    }
    await db.$disconnect();
  });
});

describe("the walker of Drizzle", () => {
  const dialect = new PgDialect();
  const queries = new DrizzleQueries(dialect as unknown as DrizzleDialect);
  const db = new QueryBuilder(dialect);
  const described = (query: { getSQL(): SQL }) =>
    queries.describe(dialect.sqlToQuery(query.getSQL()));
  const all = () => db.select().from(items);
  const positions: Record<string, (part: SQL<number>) => { getSQL(): SQL }> = {
    field: (part) => db.select({ part }).from(items),
    "grouped field": (part) => db.select({ group: { part } }).from(items),
    "aliased field in a group": (part) => db.select({ group: { part: part.as("p") } }).from(items),
    where: (part) => all().where(eq(items.id, part)),
    join: (part) => all().innerJoin(pgTable("third", { id: integer() }), eq(items.id, part)),
    having: (part) => all().having(eq(items.id, part)),
    "group by": (part) => all().groupBy(part),
    "order by": (part) => all().orderBy(part),
    "distinct on": (part) => db.selectDistinctOn([part]).from(items),
    limit: (part) => all().limit(part as never),
    offset: (part) => all().offset(part as never),
    union: (part) => all().union(db.select({ id: part }).from(items)),
    "limit of a union": (part) =>
      all()
        .union(all())
        .limit(part as never),
    subquery: (part) => db.select().from(all().where(eq(items.id, part)).as("sub")),
    "custom type": (part) => {
      const id = customType<{ data: number }>({ dataType: () => "int", toDriver: () => part })();
      const table = pgTable("items", { id });
      return db.select().from(table).where(eq(table.id, 1));
    },
  };

  it.each(Object.entries(positions))("sees a table or an unknown node in: %s", (_name, queryOf) => {
    const { reads, gap } = described(queryOf(sql`(select count(*) from ${others})`));
    expect([reads?.some(({ table }) => table === "others"), gap]).toEqual([true, undefined]);
    class Future {
      readonly source = others;
    }
    Object.assign(Future, { [Symbol.for("drizzle:entityKind")]: "Future" });
    expect(described(queryOf(sql`${new Future()}`)).bypass).toContain("Future");
    expect(described(queryOf(sql`${sql.identifier("mine")}()`)).gap).toContain("interpolated");
  });

  it("bypasses a clause that it does not know", () => {
    const query = all();
    Object.assign(query._.config, { window: sql`w` });
    expect(described(query).bypass).toContain('"window"');
  });
});

describe("a raw expression is judged as a whole, however it is split", () => {
  const dialect = new PgDialect();
  const queries = new DrizzleQueries(dialect as unknown as DrizzleDialect);
  const kysely = new Kysely<Tables>({ dialect: new PostgresDialect({ pool: {} as pg.Pool }) });
  /** T is a table, C a column, N a name, V a value and Q a subquery. */
  const gapsOf = (words: readonly string[], isSource: boolean) => {
    const builder = new QueryBuilder(dialect);
    const parts = { T: others, C: items.id, N: sql.identifier("n"), V: sql.param(1) };
    const chunks: Record<string, SQLChunk> = { ...parts, Q: builder.select().from(others) };
    const one = sql.join(
      words.map((word) => chunks[word] ?? sql.raw(word)),
      sql.raw(" "),
    );
    const query = builder.select({ v: isSource ? sql`1` : one }).from(isSource ? one : items);
    const nodes: Record<string, unknown> = {
      ...{ T: raw.table("others"), C: raw.ref("id"), N: raw.id("n"), V: 1 },
      Q: kysely.selectFrom("others").select("id"),
    };
    const two = raw.join(
      words.map((word) => nodes[word] ?? raw.raw(word)),
      raw.raw(" "),
    );
    const built = isSource
      ? kysely.selectFrom(raw`${two}`.as("s")).selectAll()
      : kysely.selectFrom("items").select(two.as("v"));
    return [
      queries.describe(dialect.sqlToQuery(query.getSQL())).gap !== undefined,
      describeKysely(built.compile()).read?.gap !== undefined,
    ];
  };
  /** With a fragment for each word, and with one for all text between two parts. */
  const gaps = (text: string, isSource: boolean) => {
    const splits = [text.split(" "), text.split(/\b([TCNVQ])\b/)];
    return [...new Set(splits.flatMap((words) => gapsOf(words, isSource)))];
  };

  it.each([
    ["( select 1 from T u join T p on p.a = u.a , hidden )", true],
    ["( select 1 from T u join T p on ( p.a = u.order ) , hidden )", true],
    ["( select 1 from T N , N )", true],
    ["( select 1 from Q q , hidden )", true],
    ["( select 1 from ( hidden cross join T ) )", true],
    ["mine ( V )", true],
    ["N ( V )", true],
    ["mine Q", true],
    ["C in ( V , V )", false],
    ["case when C = V then ( V ) end", false],
    ["C is distinct from V or exists Q", false],
    ["( select a , b from T u , T p join lateral Q q on f in ( 1 , 2 ) order by a , b )", false],
  ])("%s", (text, hasGap) => expect(gaps(text, false)).toEqual([hasGap]));

  it.each([
    ["hidden", true],
    ["T u join T p on true , hidden", true],
    ["unnest ( V ) u , hidden", true],
    ["generate_series ( V , V )", false],
    ["( values ( 1 ) , ( 2 ) )", false],
  ])("after FROM: %s", (text, hasGap) => expect(gaps(text, true)).toEqual([hasGap]));
});

it("the walker of Kysely bypasses an unknown node in the place of any other", () => {
  const db = new Kysely<Tables>({ dialect: new PostgresDialect({ pool: {} as pg.Pool }) });
  const compiled = db
    .with("some", (from) => from.selectFrom("others").select("id").limit(3))
    .selectFrom("items")
    .innerJoin("some", "some.id", "items.id")
    .select((eb) => [eb.fn.count("items.id").over().as("n"), raw`${eb.val(1)} + 1`.as("two")])
    .where("items.id", "in", (eb) => eb.selectFrom("others").select("others.id"))
    .groupBy("items.id")
    .orderBy("items.id")
    .compile();
  let variants = 0;
  // Each variant has a text of its own, since descriptions are remembered by their text.
  const readOf = (query: unknown) =>
    describeKysely({ ...compiled, sql: `${compiled.sql} limit ${++variants}`, query }).read;
  expect(readOf(compiled.query)).toMatchObject({ gap: undefined, bypass: undefined });
  const missed: string[] = [];
  const visit = (node: Record<string, unknown>, root: unknown): void => {
    for (const [name, value] of Object.entries(node)) {
      if (typeof value !== "object" || value === null) continue;
      const child = value as { kind?: string };
      const { kind } = child;
      if (kind !== undefined) {
        child.kind = "FutureNode";
        if (readOf(root)?.bypass === undefined) missed.push(`${node["kind"]}.${name}: ${kind}`);
        child.kind = kind;
      }
      // These only name a table.
      if (!/^(?:Table|Reference|CommonTableExpressionName)Node$/.test(`${kind}`))
        visit(child, root);
    }
  };
  const copy = JSON.parse(JSON.stringify(compiled.query));
  visit(copy, copy);
  expect(missed).toEqual([]);
  expect(variants).toBeGreaterThan(30);
});

it("the walker of Prisma bypasses unknown arguments at any depth", () => {
  const scalar = (name: string) => ({ name, kind: "scalar", type: "Int" });
  const fields = [scalar("a"), scalar("b"), { name: "peers", kind: "object", type: "User" }];
  const tables = new PrismaTables({ models: { User: { fields } } }, "public", "");
  const understood = [
    { where: { a_b: { a: 1, b: 2 }, OR: [{ a: { gt: new Date(0) } }] }, distinct: ["a"] },
    { select: { _count: { select: { peers: true } } }, orderBy: [{ peers: { _count: "asc" } }] },
  ];
  expect(understood.map((args) => tables.unknownIn("User", args))).toEqual([undefined, undefined]);
  class Filter {
    readonly peers = { some: {} };
  }
  const unknown = [
    { future: true },
    { where: new Filter() },
    { where: { OR: [{ future: { some: {} } }] } },
    { include: { peers: { select: { future: true } } } },
  ];
  expect(unknown.filter((args) => tables.unknownIn("User", args) === undefined)).toEqual([]);
  expect(tables.unknownIn("Future", {})).toContain("Future");
});
