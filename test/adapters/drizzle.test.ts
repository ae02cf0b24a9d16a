// Cached Drizzle queries return the same results as the database, and never stale ones.

import { and, eq, exists, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { cached, holdfastCache } from "../../src/adapters/drizzle.js";
import { eventually } from "../eventually.js";
import { noPostgresMessage, postgresBinDir } from "../workers/origin/own-postgres.js";
import {
  drizzleOn as connected,
  type DrizzleDb as Db,
  groups,
  isDrizzle1,
  names,
  posts,
  drizzleQueries as queries,
  drizzleTables as setup,
  users,
} from "./drizzle-queries.js";
import { neonOn } from "./neon-client.js";
import { QueryFixture } from "./query/query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: cached queries of Drizzle; ${noPostgresMessage}\n`);

describe.skipIf(isMissing)("cached Drizzle queries", () => {
  let fixture: QueryFixture;
  let pool: pg.Pool;
  let db: Db;
  let direct: Db;

  beforeAll(async () => {
    fixture = await QueryFixture.start(setup);
    pool = new pg.Pool({ connectionString: fixture.postgres.url, max: 4 });
    db = holdfastCache(fixture.cache, connected(pool), fixture.options);
    direct = connected(pool);
  });
  afterAll(async () => {
    await pool?.end();
    await fixture?.[Symbol.asyncDispose]();
  });

  for (const [name, query] of Object.entries(queries)) {
    it(`returns the same result from cache and database: ${name}`, async () => {
      await fixture.expectCachedEqual(
        async () => await query(db),
        async () => await query(direct),
      );
    });
  }

  it("tracks tables that appear only in a condition", async () => {
    const isOwned = (from: Db) => from.select().from(posts).where(eq(posts.ownerId, users.id));
    const owners = () =>
      db
        .select({ id: users.id })
        .from(users)
        .where(exists(isOwned(db)));
    const ids = async () => (await owners()).map(({ id }) => id).toSorted();
    await ids();
    expect(await ids()).toEqual([1, 3]);
    await fixture.postgres.sql("INSERT INTO posts VALUES (4, 'four', 2)");
    await eventually(async () => expect(await ids()).toEqual([1, 2, 3]));
  });

  it("queries the database after its own write and inside transactions", async () => {
    const ownPosts = (from: Pick<Db, "select">) =>
      from.select({ content: posts.content }).from(posts).where(eq(posts.ownerId, 3));
    await ownPosts(db);
    for (let turn = 0; turn < 20; turn++) {
      const content = `turn ${turn}`;
      await db.update(posts).set({ content }).where(eq(posts.id, 3));
      expect(await ownPosts(db)).toEqual([{ content }]);
    }
    await eventually(async () =>
      expect(await fixture.outcomes(() => ownPosts(db).execute())).toEqual(["hit"]),
    );
    await db.transaction(async (tx) => {
      await tx.update(posts).set({ content: "inside" }).where(eq(posts.id, 3));
      expect(await ownPosts(tx)).toEqual([{ content: "inside" }]);
      expect(await ownPosts(db)).toEqual([{ content: "turn 19" }]);
    });
    expect(await ownPosts(db)).toEqual([{ content: "inside" }]);
  });

  it("caches and invalidates with Neon over HTTP", async () => {
    const content = "over HTTP";
    const other = holdfastCache(fixture.cache, neonOn(pool), fixture.options);
    const read = async () =>
      await other.select({ content: posts.content }).from(posts).where(eq(posts.id, 2));
    await read();
    expect(await fixture.outcomes(read)).toEqual(["hit"]);
    const write = other.update(posts).set({ content }).where(eq(posts.id, 2));
    await other.batch([write]);
    expect(await read()).toEqual([{ content }]);
  });

  // The results of Drizzle 1.0 are cached after decoding.
  it.skipIf(isDrizzle1)("decodes a cached result with the caller's type parsers", async () => {
    const reads = [
      async (from: Db) => await from.select({ n: sql`id::int2`, no: sql`NULL::int2` }).from(posts),
      async (from: Db) => (await from.execute(sql`SELECT true n, id::int2 n FROM posts`)).rows,
    ];
    for (const read of reads) await read(db);
    const { INT2 } = pg.types.builtins;
    const before = pg.types.getTypeParser(INT2);
    onTestFinished(() => pg.types.setTypeParser(INT2, before));
    pg.types.setTypeParser(INT2, (text) => new Set([text]));
    for (const read of reads) {
      expect(await fixture.outcomes(() => read(db))).toEqual(["hit"]);
      expect(await read(db)).toStrictEqual(await read(direct));
    }
  });

  it("reports why a query is not cached", async () => {
    const cacheOutcome = async (query: () => PromiseLike<unknown>) => {
      await query();
      return (await fixture.outcomes(async () => await query())).join();
    };
    expect(await cacheOutcome(() => db.select({ at: sql`now()` }).from(users))).toContain(
      "it calls now",
    );
    expect(await cacheOutcome(() => db.select().from(users).for("update"))).toContain(
      "it locks rows",
    );
    if (isDrizzle1) return;
    const uncached = () => db.select().from(users).$withCache(false);
    expect(await cacheOutcome(uncached)).toContain("the option fresh is set");
  });

  it("accepts per-query options and preserves result types", async () => {
    const raw = () => cached(db.select().from(names), { tables: ["users"] });
    await eventually(async () => expect(await fixture.outcomes(raw)).toEqual(["hit"]));
    const fresh = () => cached(db.query.users.findFirst(), { fresh: true });
    expect(await fixture.outcomes(fresh)).toEqual(["database: the option fresh is set"]);
    const [dan] = await db
      .select()
      .from(users)
      .where(and(eq(users.id, 1), eq(users.name, "Dan")));
    expect(dan?.coins).toBe(9007199254740993n);
  });

  it("stops caching after a connection's settings have changed", async () => {
    const other = holdfastCache(fixture.cache, connected(pool), fixture.options);
    await other.select().from(groups);
    await other.execute(sql`SET search_path TO public`);
    const [outcome] = await fixture.outcomes(async () => await other.select().from(groups));
    expect(outcome).toContain("SET search_path");
  });

  it("forwards the options of a batch", async () => {
    const neon = neonOn(pool);
    const session = Reflect.get(neon, "session");
    const batch = vi.spyOn(session, "batch");
    holdfastCache(fixture.cache, neon);
    await session.batch([], { isolation: "serializable" });
    expect(batch).toHaveBeenCalledWith([], { isolation: "serializable" });
  });

  it("names the driver that it does not support", () => {
    const other = drizzle({ client: pool });
    Reflect.get(other, "session").constructor = {
      [Symbol.for("drizzle:entityKind")]: "PostgresSession",
    };
    expect(() => holdfastCache(fixture.cache, other)).toThrow("postgres is not supported");
  });

  it("rejects a single connection and a non-Drizzle object", () => {
    const client = new pg.Client();
    expect(() => holdfastCache(fixture.cache, drizzle({ client }))).toThrow("needs a Pool");
    const other = { _: 0, session: {} };
    expect(() => holdfastCache(fixture.cache, other)).toThrow(
      "holdfastCache(cache, drizzle(pool))",
    );
  });
});
