// Which changes invalidate a statement, and that every way to write waits for the invalidation.

import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/postgres-js";
import { CompiledQuery, Kysely, PostgresDialect } from "kysely";
import pg from "pg";
import postgres from "postgres";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import * as forDrizzle from "../../../src/adapters/drizzle.js";
import {
  cached,
  holdfastCache,
  type QueryCacheOptions,
  queryStats,
} from "../../../src/adapters/kysely.js";
import * as forPrisma from "../../../src/adapters/prisma.js";
import { runEach } from "../../../src/adapters/query/database-session.js";
import {
  analysisLock,
  busyReason,
  explain,
} from "../../../src/adapters/query/explain-statement.js";
import { eventually } from "../../eventually.js";
import { noPostgresMessage, postgresBinDir } from "../../workers/origin/own-postgres.js";
import { newPrisma, type TestPrisma } from "../prisma-client.js";
import { prismaTables } from "../prisma-queries.js";
import { QueryFixture } from "./query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: writes and cached queries; ${noPostgresMessage}\n`);

const schema = `${prismaTables}; ALTER TABLE users REPLICA IDENTITY FULL;
  CREATE TABLE orgs (id int PRIMARY KEY, slug varchar(20) UNIQUE);
  CREATE TABLE issues (id uuid PRIMARY KEY, org int REFERENCES orgs, n int);
  CREATE FUNCTION total(orgs) RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM issues';
  CREATE FUNCTION near(int, int) RETURNS bool LANGUAGE sql AS 'SELECT count(*) > 0 FROM issues';
  CREATE OPERATOR <~> (FUNCTION = near, LEFTARG = int, RIGHTARG = int);
  CREATE TABLE days (day int PRIMARY KEY, n int) PARTITION BY LIST (day);
  ${"CREATE INDEX ON days (n);".repeat(15)}
  DO $$ BEGIN FOR i IN 1..50 LOOP
    EXECUTE format('CREATE TABLE day_%s PARTITION OF days FOR VALUES IN (%s)', i, i);
  END LOOP; END $$;
  CREATE FUNCTION every_day() RETURNS SETOF days STABLE LANGUAGE sql AS 'TABLE days';
  CREATE TABLE teams (id int PRIMARY KEY, org int REFERENCES orgs, name text, live bool);
  CREATE UNIQUE INDEX ON teams (name) WHERE live;
  CREATE TABLE guarded (id int PRIMARY KEY);
  ALTER TABLE guarded ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON guarded USING (near(id, 1))`;

describe.skipIf(isMissing)("the query cache", () => {
  let fixture: QueryFixture;
  /** One connection, so that a write that waited for a second one would hang. */
  const open = (overrides: QueryCacheOptions = {}, config: pg.PoolConfig = {}) => {
    const dialect = new PostgresDialect({
      pool: new pg.Pool({ connectionString: fixture.postgres.url, max: 1, ...config }),
    });
    const db = new Kysely<object>({
      dialect: holdfastCache(fixture.cache, dialect, { ...fixture.options, ...overrides }),
    });
    onTestFinished(() => db.destroy());
    return db;
  };
  const openPostgresJs = (config: object = {}) => {
    const client = postgres(fixture.postgres.url, { max: 1, ...config });
    onTestFinished(() => client.end());
    return forDrizzle.holdfastCache(fixture.cache, drizzle({ client }), fixture.options);
  };
  const run = async (db: Kysely<object>, text: string, values: unknown[] = []) =>
    (await db.executeQuery(CompiledQuery.raw(text, values))).rows;
  const untilHit = (read: () => Promise<unknown>) =>
    eventually(async () => expect(await fixture.outcomes(read)).toEqual(["hit"]));
  const title = 'SELECT title FROM "Post" WHERE id = 1';
  const update = (to: string) => `UPDATE "Post" SET title = '${to}' WHERE id = 1`;

  beforeAll(async () => {
    fixture = await QueryFixture.start(schema);
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  const [byId, byOrg] = ["orgs: rows with the same id", "issues: rows with the same org"];
  it.each<[string, unknown[], string[]]>([
    ["issues WHERE org = $1 AND n > 0", [1], [byOrg]],
    ["issues WHERE org = ANY ($1)", [[1, 2]], [byOrg]],
    ["issues WHERE org = $1 OR n = 1", [1], ["issues: any row"]],
    [
      "issues WHERE id = $1",
      ["A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"],
      ["issues: rows with the same id"],
    ],
    ["orgs WHERE slug IN ($1, $2)", ["a", "b"], ["orgs: rows with the same slug"]],
    ["orgs o JOIN issues ON org = o.id WHERE o.id IN ($1, $2)", [1, 2], [byOrg, byId]],
    [
      "orgs o, LATERAL (SELECT sum(n) FROM issues WHERE org = o.id) i WHERE id = $1",
      [1],
      [byOrg, byId],
    ],
    ["orgs WHERE id = ANY ($1)", [[...Array(40).keys()]], ["orgs: any row"]],
    ["days WHERE day = $1", [1], ["days: any row"]],
    ["guarded", [], ["guarded: any row"]],
  ])("reports what invalidates: %s", async (from, values, changes) => {
    const [db, statement] = [open({ scope: "server" }), `SELECT * FROM ${from}`];
    await untilHit(() => run(db, statement, values));
    expect(queryStats(fixture.cache).find((one) => one.statement === statement)).toMatchObject({
      hits: 1,
      invalidatedBy: changes.map((change) => `public.${change}`),
    });
  });

  it.each([
    ["SELECT o.total FROM orgs o", "it calls total"],
    ["SELECT * FROM orgs WHERE id <~> 1", "operator <~>"],
    ["SELECT * FROM orgs LIMIT random /* hidden */ ()", "it calls random"],
    ["SELECT 'today 10:00'::timestamp FROM orgs", "today 10:00"],
    ["SELECT table_to_xml('issues', true, true, '') FROM orgs", "it calls table_to_xml"],
    ["SELECT relname FROM pg_class, orgs", "pg_class"],
    ["SELECT o.total FROM orgs o, days WHERE day = 1", "too many partitions"],
    ["SELECT relname FROM pg_class, days WHERE day = 1", "too many partitions"],
    ["SELECT 1", "it reads no table"],
  ])("reports why it bypasses: %s", async (statement, reason) => {
    const db = open();
    await eventually(async () => {
      await run(db, statement);
      const stats = queryStats(fixture.cache).find((one) => one.statement === statement);
      expect(stats).toMatchObject({ misses: 0, bypassReason: expect.stringContaining(reason) });
    });
    expect(await run(db, "SELECT * FROM pg_prepared_statements")).toEqual([]);
  });

  it.each(["days", "every_day()"])("does not lock all partitions to analyze %s", async (from) => {
    const client = await fixture.postgres.connect();
    onTestFinished(() => client.end());
    const query = async (text: string, values: readonly string[] = []) =>
      (await client.query(text, [...values])).rows;
    await query("BEGIN");
    const result = await explain(`SELECT * FROM ${from}`, (all) => runEach(query, all));
    expect(result).toMatchObject({ plan: null });
    const locks = "SELECT FROM pg_locks WHERE pid = pg_backend_pid() AND relation >= 16384";
    expect((await query(locks)).length).toBeLessThan(2);
    await query("ROLLBACK");
  });

  it("bypasses the cache while another session analyzes, and then retries", async () => {
    const db = open();
    const read = () => run(db, title);
    await fixture.postgres.sql(`SELECT pg_advisory_lock(${analysisLock})`);
    const outcomes = await fixture.outcomes(read);
    await fixture.postgres.sql("SELECT pg_advisory_unlock_all()");
    expect(outcomes).toEqual([`database: ${busyReason}`]);
    await untilHit(read);
  });

  it.each(["Kysely", "postgres.js"])("shares results of %s only if parsers match", async (orm) => {
    const text = "SELECT role FROM users WHERE id = 1";
    const [type] = await fixture.postgres.sql<{ oid: number }>(`SELECT '"Role"'::regtype::oid`);
    const oid = Number(type?.oid);
    const readWith = async (parse: (text: string) => unknown): Promise<unknown[]> => {
      if (orm === "Kysely") {
        const types = new pg.TypeOverrides();
        types.setTypeParser(oid, parse);
        return run(open({}, { types }), text);
      }
      const role = { to: oid, from: [oid], serialize: String, parse };
      return [...(await openPostgresJs({ types: { role } }).execute(text))];
    };
    const lower = (role: string) => role.toLowerCase();
    expect(await readWith(lower)).toEqual([{ role: "admin" }]);
    expect(await fixture.outcomes(() => readWith(lower))).toEqual(["hit"]);
    expect(await readWith((role) => role.slice(0, 1))).toEqual([{ role: "A" }]);
  });

  it("looks up no parent by a partial index, which would scan the table", async () => {
    const db = open();
    const text = "SELECT slug FROM teams t JOIN orgs o ON o.id = t.org WHERE name = $1 AND live";
    const sent = vi.spyOn(pg.Client.prototype, "query");
    onTestFinished(() => sent.mockRestore());
    await untilHit(() => run(db, text, ["a"]));
    expect(sent.mock.calls.filter(([one]) => `${one}`.includes('"public"."teams"'))).toEqual([]);
  });

  it("invalidates a row with its parent only when one of the two changes", async () => {
    await fixture.change(`INSERT INTO users (id, email, role) VALUES (7, 'o''7', 'USER')`);
    const db = open();
    const plain = newPrisma(fixture.postgres.url);
    onTestFinished(() => plain.$disconnect());
    const prisma = plain.$extends(forPrisma.holdfastCache(fixture.cache, fixture.options));
    const select = { mentor: { select: { email: true } } };
    const join = "SELECT m.email FROM users u JOIN users m ON m.id = u.mentor_id";
    const lateral = `SELECT m.email FROM users u LEFT JOIN LATERAL
      (SELECT * FROM users WHERE id = u.mentor_id LIMIT 1) m ON true`;
    const reads = [
      () => run(db, `${join} WHERE u.id = $1`, [7]),
      () => run(db, `${join} WHERE u.email = $1`, ["o'7"]),
      () => run(db, `${lateral} WHERE u.id = $1 LIMIT 1`, [7]),
      async () => await prisma.user["findUnique"]?.({ where: { id: 7 }, select }),
    ];
    for (const read of reads) await untilHit(read);
    for (const [change, outcome, email] of [
      ["email = 'a@x' WHERE id = 1", "hit", undefined],
      ["mentor_id = 1 WHERE id = 7", "miss", "a@x"],
      ["email = 'b@x' WHERE id = 2", "hit", "a@x"],
      ["email = 'c@x' WHERE id = 1", "miss", "c@x"],
      ["mentor_id = 2 WHERE id = 7", "miss", "b@x"],
      ["email = 'd@x' WHERE id = 1", "hit", "b@x"],
    ]) {
      await run(db, `UPDATE users SET ${change}`);
      for (const read of reads) {
        expect(await fixture.outcomes(read), `${read} after ${change}`).toEqual([outcome]);
        expect(/\w@x/.exec(JSON.stringify(await read()))?.[0]).toBe(email);
      }
    }
  });

  it("keeps the properties of a result of postgres.js", async () => {
    const db = openPostgresJs();
    const read = async () => await db.execute(sql`SELECT id FROM users WHERE id < ${3}`);
    const missed = await read();
    await untilHit(read);
    for (const { count, command, columns } of [missed, await read()]) {
      expect([count, command, columns]).toMatchObject([2, "SELECT", [{ name: "id", type: 23 }]]);
    }
  });

  it("warns if another Prisma extension takes over the reads", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const db = newPrisma(fixture.postgres.url)
      .$extends(forPrisma.holdfastCache(async () => fixture.cache))
      .$extends({ query: { $allOperations: async () => [] } });
    await db.user["findMany"]?.();
    expect(warn).toHaveBeenCalledWith(expect.stringContaining("read-replicas"), "HoldfastWarning");
  });

  it("invalidates before a write returns, for every kind of write", async () => {
    const [reader, kysely, byDrizzle] = [open(), open(), openPostgresJs()];
    const prisma = newPrisma(fixture.postgres.url).$extends(
      forPrisma.holdfastCache(fixture.cache, fixture.options),
    );
    onTestFinished(() => prisma.$disconnect());
    const byModel = (db: TestPrisma, to: string) =>
      db.post["update"]?.({ where: { id: 1 }, data: { title: to } }) as Promise<unknown>;
    const writes: Record<string, (to: string) => Promise<unknown>> = {
      statement: (to) => run(kysely, update(to)),
      pinned: (to) => kysely.connection().execute((one) => run(one, update(to))),
      asynchronous: async (to) => {
        const transaction = await kysely.startTransaction().execute();
        await run(transaction, "SET LOCAL synchronous_commit = off");
        await run(transaction, update(to));
        await transaction.commit().execute();
      },
      nested: (to) =>
        byDrizzle.transaction((tx) => tx.transaction((inner) => inner.execute(update(to)))),
      model: (to) => byModel(prisma, to),
      batch: (to) => prisma.$transaction([byModel(prisma, to)]),
      interactive: (to) =>
        prisma.$transaction((tx) => tx.$transaction((inner) => byModel(inner, to))),
    };
    const unrelated = await fixture.postgres.connect();
    onTestFinished(() => unrelated.end());
    await unrelated.query("BEGIN; INSERT INTO orgs VALUES (9)");
    for (const [name, write] of Object.entries(writes)) {
      await untilHit(() => run(reader, title));
      await write(name);
      // A bypass would protect this process only.
      expect(await fixture.outcomes(() => run(reader, title)), name).toEqual(["miss"]);
      expect(await run(reader, title)).toEqual([{ title: name }]);
    }
  });

  it("invalidates before a write returns, across a worker restart", async () => {
    const db = open();
    const read = () => run(db, 'SELECT title FROM "Post" WHERE author_id = 3');
    await untilHit(read);
    const before = await fixture.board();
    await fixture.stopWorker();
    const written = run(db, `UPDATE "Post" SET title = 'takeover' WHERE id = 3`);
    const [rows] = await Promise.all([written.then(read), fixture.startWorker()]);
    expect(rows).toEqual([{ title: "takeover" }]);
    await eventually(async () =>
      expect(((await fixture.board()) ?? before)?.id).not.toBe(before?.id),
    );
  });

  it("reads its own migration", async () => {
    const db = open();
    const read = () => run(db, "SELECT coins FROM users WHERE id = 3");
    await untilHit(read);
    await run(db, "ALTER TABLE users ALTER coins TYPE int8 USING coins + 7");
    expect(await read()).toEqual([{ coins: "7" }]);
  });

  it("completes a write that no worker confirms, and reads it", async () => {
    const db = open();
    await untilHit(() => run(db, title));
    await fixture.stopWorker();
    for (const writeWait of [0, 50]) {
      await cached(fixture.cache, () => run(db, update(`${writeWait}`)), { writeWait });
      expect(await run(db, title)).toEqual([{ title: `${writeWait}` }]);
    }
    expect(() => open({ writeWait: "soon" })).toThrow("writeWait");
  });
});
