// Cached Kysely queries return the same results as the database, and never stale ones.

import { CamelCasePlugin, Kysely, PostgresDialect, sql } from "kysely";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { cached, holdfastCache } from "../../src/adapters/kysely.js";
import { ResultCodec } from "../../src/adapters/query/result-codec.js";
import { eventually } from "../eventually.js";
import { noPostgresMessage, postgresBinDir } from "../workers/origin/own-postgres.js";
import {
  type Database,
  kyselyQueries as queries,
  kyselyTables as schema,
} from "./kysely-queries.js";
import { QueryFixture } from "./query/query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: cached queries of Kysely; ${noPostgresMessage}\n`);

describe.skipIf(isMissing)("cached Kysely queries", () => {
  let fixture: QueryFixture;
  let db: Kysely<Database>;
  let direct: Kysely<Database>;
  const dialect = () => new PostgresDialect({ pool: poolOf(fixture.postgres.url) });

  beforeAll(async () => {
    fixture = await QueryFixture.start(schema);
    db = new Kysely({ dialect: holdfastCache(fixture.cache, dialect(), fixture.options) });
    direct = new Kysely({ dialect: dialect() });
  });
  afterAll(async () => {
    await db?.destroy();
    await direct?.destroy();
    await fixture?.[Symbol.asyncDispose]();
  });

  for (const [name, query] of Object.entries(queries)) {
    it(`returns the same result from cache and database: ${name}`, async () => {
      await fixture.expectCachedEqual(
        () => query(db).execute(),
        () => query(direct).execute(),
      );
    });
  }

  it("replaces a result that another runtime has serialized", async () => {
    const query = () => db.selectFrom("person").select("id as other").where("id", "=", 1).execute();
    const encode = vi.spyOn(ResultCodec.prototype, "encode").mockReturnValue(Buffer.of(0, 14, 0));
    await query().finally(() => encode.mockRestore());
    expect(await query()).toEqual([{ other: 1 }]);
    await eventually(async () => expect(await fixture.outcomes(query)).toEqual(["hit"]));
  });

  it("returns a separate result object to each caller", async () => {
    const query = () => db.selectFrom("person").selectAll().where("id", "=", 1).executeTakeFirst();
    const first = await query();
    if (first) first.first_name = "changed";
    expect(await query()).toMatchObject({ first_name: "Jennifer" });
  });

  it("invalidates only results changed by psql, a cascade or another process", async () => {
    const findOne = (id: number) =>
      db.selectFrom("person").selectAll().where("id", "=", id).execute();
    const pets = () => db.selectFrom("pet").select("name").orderBy("id").execute();
    const all = async () => [await findOne(1), await findOne(3), await pets()];
    await all();
    expect(await fixture.outcomes(all)).toEqual(["hit", "hit", "hit"]);
    await fixture.change("UPDATE person SET first_name = 'Jen' WHERE id = 1");
    await eventually(async () => expect(await findOne(1)).toMatchObject([{ first_name: "Jen" }]));
    expect(await fixture.outcomes(all)).toEqual(["hit", "hit", "hit"]);
    await fixture.postgres.sql("DELETE FROM person WHERE id = 2");
    await eventually(async () => expect(await pets()).toEqual([{ name: "Catto" }]));
  });

  it("queries the database after its own write and inside transactions", async () => {
    const names = (from: Kysely<Database>) =>
      from.selectFrom("pet").select("name").where("owner_id", "=", 1);
    await names(db).execute();
    for (let turn = 0; turn < 20; turn++) {
      const name = `turn ${turn}`;
      await db.updateTable("pet").set({ name }).where("id", "=", 1).execute();
      expect(await names(db).execute()).toEqual([{ name }]);
    }
    await eventually(async () => {
      expect(await fixture.outcomes(() => names(db).execute())).toEqual(["hit"]);
    });
    await db.transaction().execute(async (transaction) => {
      await transaction.updateTable("pet").set({ name: "inside" }).execute();
      expect(await names(transaction).execute()).toEqual([{ name: "inside" }]);
      expect(await names(db).execute()).toEqual([{ name: "turn 19" }]);
    });
    expect(await names(db).execute()).toEqual([{ name: "inside" }]);
  });

  it("reports why a query is not cached", async () => {
    const cacheOutcome = async (query: { execute(): Promise<unknown> }) => {
      await query.execute();
      return (await fixture.outcomes(() => query.execute())).join();
    };
    const person = db.selectFrom("person");
    expect(await cacheOutcome(person.select(sql`now()`.as("at")))).toContain("it calls now");
    expect(await cacheOutcome(person.select((eb) => eb.fn("random").as("r")))).toContain(
      "it calls random",
    );
    expect(await cacheOutcome(person.selectAll().forUpdate())).toContain("it locks rows");
    expect(await cacheOutcome(person.selectAll().where("born", ">", "now" as never))).toContain(
      '"now"',
    );
    expect(await cacheOutcome(db.selectFrom("secret").selectAll())).toContain("row-level security");
  });

  it("accepts per-query options: tables, tags, TTL and fresh results", async () => {
    const raw = db.selectFrom("names").selectAll();
    const withTables = () => cached(raw, { tables: ["person"], tags: ["mine"], ttl: "1h" });
    await withTables();
    expect(await fixture.outcomes(withTables)).toEqual(["hit"]);
    expect(fixture.explanations[0]?.tags).toContain("mine");
    const fresh = () => cached(fixture.cache, raw, { tables: ["person"], fresh: true });
    expect(await fixture.outcomes(fresh)).toEqual(["database: the option fresh is set"]);
    await fixture.cache.invalidateTags(["mine"]);
    expect(await fixture.outcomes(withTables)).toEqual(["miss"]);
  });

  it("isolates results by tenant and search path", async () => {
    let tenant: string | undefined = "a";
    const scoped = new Kysely<Database>({
      dialect: holdfastCache(fixture.cache, dialect(), { ...fixture.options, scope: () => tenant }),
    });
    const secrets = () => scoped.selectFrom("secret").selectAll().execute();
    await secrets();
    expect(await fixture.outcomes(secrets)).toEqual(["hit"]);
    tenant = "b";
    expect(await fixture.outcomes(secrets)).toEqual(["miss"]);
    tenant = undefined;
    expect((await fixture.outcomes(secrets))[0]).toContain("set the option scope");
    await scoped.destroy();
    await fixture.postgres.sql(
      "CREATE SCHEMA other; CREATE TABLE other.pet (id int PRIMARY KEY, name text)",
    );
    await eventually(async () => {
      expect((await fixture.board())?.tables["other.pet"]).toBeTypeOf("object");
    });
    const pool = poolOf(`${fixture.postgres.url}?options=-c%20search_path%3Dother`);
    const other = new Kysely<Database>({
      dialect: holdfastCache(fixture.cache, new PostgresDialect({ pool }), fixture.options),
    });
    const pets = (from: Kysely<Database>) =>
      from.selectFrom("pet").select(["id", "name"]).execute();
    await pets(db);
    await pets(other);
    expect(await pets(other)).toEqual([]);
    expect(await pets(db)).not.toEqual([]);
    await other.destroy();
  });

  it("finds the parsers of a client that defers queries, and logs no error", async () => {
    const levels = new Set<string>();
    const readWith = async (parse: (text: string) => unknown) => {
      const types = new pg.TypeOverrides();
      types.setTypeParser(pg.types.builtins.INET, parse);
      const pool = new pg.Pool({ connectionString: fixture.postgres.url, max: 1, types });
      pool.on("connect", (client) => {
        const query = client.query.bind(client) as (...args: unknown[]) => unknown;
        Reflect.set(client, "query", async (...args: unknown[]) => query(...(await args)));
      });
      await using own = new Kysely<Database>({
        dialect: new PostgresDialect({ pool }),
        log: ({ level }) => void levels.add(level),
      });
      const query = own.selectFrom("person").select(sql`'::1'::inet`.as("ip")).limit(1);
      const read = () => cached(fixture.cache, query, fixture.options);
      await eventually(async () => expect(await fixture.outcomes(read)).toEqual(["hit"]));
      return await read();
    };
    expect(await readWith((text) => text.length)).toEqual([{ ip: 3 }]);
    expect(await readWith((text) => [text])).toEqual([{ ip: ["::1"] }]);
    expect([...levels]).toEqual(["query"]);
  });

  it("works with plugins that rename columns", async () => {
    const plugins = [new CamelCasePlugin()];
    const camel = new Kysely<{ person: { id: number; firstName: string } }>({
      dialect: holdfastCache(fixture.cache, dialect(), fixture.options),
      plugins,
    });
    const uncached = new Kysely<{ person: { id: number; firstName: string } }>({
      dialect: dialect(),
      plugins,
    });
    const query = (from: typeof camel) => from.selectFrom("person").select(["id", "firstName"]);
    await fixture.expectCachedEqual(
      () => query(camel).where("id", "=", 1).execute(),
      () => query(uncached).where("id", "=", 1).execute(),
    );
    await camel.destroy();
    await uncached.destroy();
  });
});

function poolOf(connectionString: string): pg.Pool {
  return new pg.Pool({ connectionString, max: 4 });
}
