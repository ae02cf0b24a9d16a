// Cached queries below other layers: the loaders of `getOrLoad`, views and roles.
import { Kysely, PostgresDialect, sql } from "kysely";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { holdfastCache } from "../../../src/adapters/kysely.js";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import { NearReader } from "../../../src/sdk/near/near-reader.js";
import { eventually } from "../../eventually.js";
import { noPostgresMessage, postgresBinDir } from "../../workers/origin/own-postgres.js";
import { QueryFixture } from "./query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: layers above queries; ${noPostgresMessage}\n`);

describe.skipIf(isMissing)("a cached query", () => {
  let fixture: QueryFixture;
  let cache: CacheClient;
  let db: Kysely<unknown>;

  beforeAll(async () => {
    fixture = await QueryFixture.start(`
      CREATE TABLE stock (id int PRIMARY KEY);
      CREATE TABLE files (id int PRIMARY KEY);
      INSERT INTO files VALUES (1), (2);
      CREATE ROLE clerk LOGIN; CREATE ROLE auditors;
      ALTER TABLE files ENABLE ROW LEVEL SECURITY;
      CREATE POLICY audit ON files TO auditors USING (id = 1);
      CREATE VIEW listing AS TABLE files; CREATE VIEW report AS TABLE listing;
      GRANT SELECT ON ALL TABLES IN SCHEMA public TO PUBLIC`);
    cache = await connect({ endpoints: [fixture.node.address], near: { maxBytes: "1mb" } });
    const pool = new pg.Pool({
      connectionString: fixture.postgres.url.replace("holdfast@", "clerk@"),
    });
    const options = { ...fixture.options, scope: () => "clerk" };
    db = new Kysely({ dialect: holdfastCache(cache, new PostgresDialect({ pool }), options) });
  });
  afterAll(async () => {
    await db?.destroy();
    await cache?.close();
    await fixture?.[Symbol.asyncDispose]();
  });

  const countOf = async (table: string) =>
    (await sql`SELECT id FROM ${sql.id(...table.split("."))}`.execute(db)).rows.length;
  const untilHit = (table: string, count: number) =>
    eventually(async () => {
      const read = async () => expect(await countOf(table)).toBe(count);
      expect(await fixture.outcomes(read)).toEqual(["hit"]);
    });

  it("is read from the primary inside an untagged loader, and stays cached", async () => {
    // A near cache that misses all invalidations of this table.
    const { find } = NearReader.prototype;
    const spy = vi.spyOn(NearReader.prototype, "find");
    onTestFinished(() => spy.mockRestore());
    let old: ReturnType<typeof find>;
    spy.mockImplementation(function (this: NearReader<unknown>, key, options) {
      if (!`${key}`.startsWith("public.stock ")) return find.call(this, key, options);
      old ??= find.call(this, key, options);
      return old;
    });
    await eventually(async () => expect([await countOf("stock"), old]).not.toContain(undefined));
    await fixture.change("INSERT INTO stock VALUES (1)");
    await untilHit("stock", 0);
    const totals = cache.namespace("default", { codec: json<number>() });
    const outcomes = await fixture.outcomes(async () => {
      for (const key of ["a", "b"])
        expect(await totals.getOrLoad(key, () => countOf("stock"))).toBe(1);
    });
    expect(outcomes).toEqual(["miss", "hit"]);
  });

  it("is invalidated by the options and owner of a view, and by role memberships", async () => {
    await untilHit("report", 2);
    for (const [change, count] of [
      ["ALTER VIEW listing SET (security_invoker = true)", 0],
      ["GRANT auditors TO clerk", 1],
      ["ALTER VIEW listing RESET (security_invoker)", 2],
      ["ALTER VIEW listing OWNER TO auditors", 1],
    ] as const) {
      await fixture.postgres.sql(change);
      await untilHit("report", count);
    }
  });

  it("fails once its role has lost a privilege of any kind", async () => {
    const cases = Object.entries({
      table: ["GRANT SELECT ON $.t TO clerk", "REVOKE SELECT ON $.t FROM clerk"],
      column: ["GRANT SELECT (id) ON $.t TO clerk", "REVOKE SELECT (id) ON $.t FROM clerk"],
      schema: ["GRANT SELECT ON $.t TO clerk", "REVOKE USAGE ON SCHEMA $ FROM clerk"],
      owner: ["ALTER TABLE $.t OWNER TO clerk", "ALTER TABLE $.t OWNER TO CURRENT_USER"],
      view: [
        "ALTER TABLE $.t RENAME TO u; CREATE VIEW $.t AS TABLE $.u; GRANT SELECT ON $.t TO clerk",
        "REVOKE SELECT ON $.t FROM clerk",
      ],
      // Last, since it invalidates all results.
      role: ["CREATE ROLE $ ROLE clerk; GRANT SELECT ON $.t TO $", "REVOKE $ FROM clerk"],
    }).map(([kind, [grant, revoke]]) => ({ schema: `by_${kind}`, grant, revoke }));
    const run = (schema: string, text = "") => fixture.postgres.sql(text.replaceAll("$", schema));
    const create =
      "CREATE SCHEMA $; GRANT USAGE ON SCHEMA $ TO clerk; CREATE TABLE $.t (id int PRIMARY KEY)";
    for (const { schema, grant } of cases) await run(schema, `${create}; ${grant}`);
    for (const { schema } of cases) await untilHit(`${schema}.t`, 0);
    for (const group of [cases.slice(0, -1), cases.slice(-1)]) {
      // Other tables' privileges have no effect.
      expect(await fixture.outcomes(() => countOf("by_role.t"))).toEqual(["hit"]);
      for (const { schema, revoke } of group) await run(schema, revoke);
      for (const { schema } of group)
        await eventually(() => expect(countOf(`${schema}.t`), schema).rejects.toThrow(/denied/));
    }
  });
});
