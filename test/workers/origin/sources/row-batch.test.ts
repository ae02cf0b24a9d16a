// Write-behind batches that must be split, because rows are rejected or the time runs out.
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { type Flushed, type FlushRow, flushStages } from "../../../../src/model/flush.js";
import { Database } from "../../../../src/workers/postgres/database.js";
import { loadPg } from "../../../../src/workers/postgres/packages.js";
import { deadlineSignal } from "../../../../src/workers/postgres/pooled-cancel.js";
import { postgresBinDir, TestPostgres } from "../own-postgres.js";
import { change, tableSource } from "./flush-fixture.js";

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

describe.skipIf(postgresBinDir() === undefined)("a batch", () => {
  let postgres: TestPostgres;
  let database: Database;
  let batch = 0;
  beforeAll(async () => {
    // The smallest lock table, which a few thousand unreleased savepoints overflow.
    postgres = await TestPostgres.start({ max_connections: "10", max_locks_per_transaction: "10" });
    database = new Database(await loadPg(), postgres.url, 1);
    await postgres.sql(`CREATE FUNCTION public.slowly() RETURNS trigger LANGUAGE plpgsql AS $$
      BEGIN PERFORM pg_sleep(NEW.seconds); RETURN NEW; END $$`);
  });
  afterAll(async () => {
    await database?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  /** Without a timeout, the transaction has no time limit. */
  async function flush(table: string, rows: readonly FlushRow[], ms?: number): Promise<Flushed> {
    const source = await tableSource(database, table);
    const signal = ms === undefined ? new AbortController().signal : deadlineSignal(ms);
    const parts = [{ batch: ++batch, rows, fence: undefined }];
    const flushing = source.flush(table, parts, signal);
    return flushing.catch((error: unknown) => expect.fail(`nothing was committed: ${error}`));
  }

  const textOf = async (select: string): Promise<string | undefined> => {
    const rows = await postgres.sql<{ text: string }>(
      `SELECT string_agg(one, ' ' ORDER BY one) AS text FROM (${select}) AS s (one)`,
    );
    return rows[0]?.text;
  };

  const createSlowTable = (name: string) =>
    postgres.sql(`CREATE TABLE public.${name} (id text PRIMARY KEY, seconds real);
      CREATE TRIGGER slowly BEFORE INSERT ON public.${name}
        FOR EACH ROW EXECUTE FUNCTION public.slowly()`);

  it("holds no lock for each of its rejected rows", async () => {
    await postgres.sql(`CREATE TABLE public.owners (id int PRIMARY KEY);
      CREATE TABLE public.carts (id int PRIMARY KEY, owner int REFERENCES public.owners)`);
    const rows = range(2500).map((id) => change(id, { owner: id === 0 ? null : 7 }));
    expect((await flush("carts", rows)).refused).toHaveLength(2499);
    expect(await textOf("SELECT id::text FROM public.carts")).toBe("0");
  });

  it.each([
    ["shares a savepoint between many kinds of new rows", flushStages.fresh, 128, 1],
    ["commits before its savepoints overflow the cache of 64", flushStages.postponed, 60, 60],
  ])("%s", async (_name, stage, written, savepoints) => {
    const [table, columns] = [`public.wide_${stage}`, [..."abcdefg"]];
    await postgres.sql(`CREATE TABLE ${table} (id int PRIMARY KEY, ${columns.join(" int, ")} int)`);
    const rows = range(128).map((id) => {
      const given = columns.filter((_, bit) => id & (1 << bit));
      return change(id, Object.fromEntries(given.map((name) => [name, id])), stage);
    });
    const { refused, delayed } = await flush(`wide_${stage}`, rows);
    expect([refused.length, delayed.length]).toEqual([0, rows.length - written]);
    const counts = await postgres.sql(`SELECT count(*)::int AS written,
      count(DISTINCT xmin::text)::int AS savepoints FROM ${table}`);
    expect(counts).toEqual([{ written, savepoints }]);
  });

  it("commits before its timeout, with new changes first, and postpones the rest", async () => {
    await createSlowTable("backlog");
    const old = range(2000).map((id) => change(id, { seconds: 0.02 }, flushStages.postponed));
    const failed = change("failed", { seconds: 0 }, flushStages.failed);
    const rows = [failed, ...old, change("new", { seconds: 0 })];
    const { refused, delayed } = await flush("backlog", rows, 10_000);
    const ids = (await textOf("SELECT id FROM public.backlog"))?.split(" ") ?? [];
    expect(ids).toEqual(expect.arrayContaining(["0", "new"]));
    expect([refused, ids.length + delayed.length]).toEqual([[], rows.length]);
    expect(delayed[0]).toMatchObject({ row: 0, stage: flushStages.failed });
    expect(delayed.at(-1)).toMatchObject({ row: 2000, stage: flushStages.postponed });
  });

  it("shares its time between the backlogs of several shards", async () => {
    await createSlowTable("shared");
    const parts = ["a", "b", "c"].map((shard) => {
      const rows = range(300).map((at) =>
        change(`${shard}${at}`, { seconds: 0.02 }, flushStages.postponed),
      );
      return { batch: batch + 1, rows, fence: undefined };
    });
    batch++;
    const source = await tableSource(database, "shared");
    await source.flush("shared", parts, deadlineSignal(10_000));
    const counts = await postgres.sql<{ count: number }>(`
      SELECT count(id)::int FROM unnest('{a,b,c}'::text[]) AS shard
      LEFT JOIN public.shared ON left(id, 1) = shard GROUP BY shard ORDER BY 1`);
    const [least = 0, , most = 0] = counts.map(({ count }) => count);
    expect(most).toBeGreaterThan(0);
    expect(most - least).toBeLessThanOrEqual(1);
  });

  it("tries the newest rows before it has rejected a flood of older ones", async () => {
    await postgres.sql(`CREATE TABLE public.flood (id text PRIMARY KEY, n int CHECK (n > 0));
      CREATE SEQUENCE public.attempts;
      ALTER TABLE public.flood ADD attempt int DEFAULT nextval('public.attempts')`);
    const bad = range(500).map((id) => change(id, { n: 0 }));
    await flush("flood", [...bad, change("valid", { n: 1 })]);
    expect(await textOf("SELECT id FROM public.flood WHERE attempt < 50")).toBe("valid");
  });

  it.each([flushStages.fresh, flushStages.failed])(
    "finds the valid rows in a flood of stage %i with few round trips",
    async (stage) => {
      const table = `flooded_${stage}`;
      await postgres.sql(`CREATE TABLE public.${table} (id int PRIMARY KEY, n int CHECK (n > 0),
          next int REFERENCES public.${table});
        INSERT INTO public.${table} SELECT i, 1 FROM generate_series(0, 99) i`);
      const invalid = [{ n: 0 }, { n: "text" }, { next: -1 }];
      const rows = range(1000).map((id) =>
        change(id, { n: 2, next: null, ...(id % 100 === 50 ? {} : invalid[id % 3]) }, stage),
      );
      const ring = [1000, 1001].map((id) => change(id, { n: 2, next: 2001 - id }, stage));
      const query = vi.spyOn((await loadPg()).Client.prototype, "query");
      onTestFinished(() => query.mockRestore());
      const { refused, delayed } = await flush(table, [...rows, ...ring]);
      expect(query.mock.calls.length).toBeLessThan(200);
      // A new row in a flood gets its dependencies only when it is retried.
      const written = stage === flushStages.failed ? 12 : 10;
      expect([refused.length, delayed]).toEqual([1002 - written, []]);
      expect(await textOf(`SELECT count(*)::text FROM public.${table} WHERE n = 2`)).toBe(
        `${written}`,
      );
      expect(refused.slice(900, 903).map(({ message }) => message)).toEqual(
        expect.arrayContaining(
          ["check constraint", "invalid input", "foreign key"].map((one) =>
            expect.stringContaining(one),
          ),
        ),
      );
    },
  );

  it("passes a row that takes too long, and does not reject it", async () => {
    await createSlowTable("stuck");
    const rows = [change("a", { seconds: 0 }), change("b", { seconds: 600 })];
    const { refused, delayed } = await flush("stuck", rows, 6000);
    expect(await textOf("SELECT id FROM public.stuck")).toBe("a");
    expect([refused, delayed.map(({ row }) => row)]).toEqual([[], [1]]);
  });

  describe.each(Object.entries(flushStages))("of %s rows", (name, stage) => {
    it("writes rows that reference each other, however it is split", async () => {
      const table = `linked_${name}`;
      await postgres.sql(`CREATE TABLE public.${table} (id int PRIMARY KEY,
        prev int REFERENCES public.${table}, next int REFERENCES public.${table})`);
      const link = (id: number, prev: number | null, next: number | null) =>
        change(id, { prev, next }, stage);
      const ring = range(10).map((id) => link(id, (id + 9) % 10, (id + 1) % 10));
      const chain = range(10).map((at) => link(20 + at, null, at === 9 ? null : 21 + at));
      const bad = [link(40, null, 41), link(41, 40, 999), link(42, null, 999)];
      const rows = [...ring.slice(0, 5), ...bad, ...chain, ...ring.slice(5)];
      const { refused, delayed } = await flush(table, rows);
      expect([refused.map(({ row }) => row), delayed]).toEqual([[5, 6, 7], []]);
      expect(await textOf(`SELECT count(*)::text FROM public.${table}`)).toBe("20");

      // Row 28 still refers to row 29.
      const deletes = [0, 1, 2, 29, 3, 4, 5, 6, 7, 8, 9].map((id) => change(id, undefined, stage));
      expect((await flush(table, deletes)).refused).toMatchObject([{ row: 3 }]);
      expect(await textOf(`SELECT count(*)::text FROM public.${table}`)).toBe("10");
    });

    it("writes rows that swap or hand over unique values, however it is split", async () => {
      const table = `ranked_${name}`;
      await postgres.sql(`CREATE TABLE public.${table} (id int PRIMARY KEY, place int UNIQUE);
        INSERT INTO public.${table} SELECT i, i FROM generate_series(0, 12) i`);
      const place = (id: number, at: number) => change(id, { place: at }, stage);
      const shifted = range(9).map((at) => place(4 + at, 5 + at));
      const rows = [place(0, 1), place(99, 3), ...shifted, place(1, 2), place(2, 0)];
      expect(await flush(table, rows)).toMatchObject({ refused: [{ row: 1 }], delayed: [] });
      const places = await postgres.sql<{ place: number }>(`TABLE public.${table} ORDER BY id`);
      expect(places.map((row) => row.place)).toEqual([1, 2, 0, 3, 5, 6, 7, 8, 9, 10, 11, 12, 13]);
    });
  });

  it("rejects a swap whose temporary NULL would cascade to another table", async () => {
    await postgres.sql(`CREATE TABLE public.authors (id int PRIMARY KEY, handle text UNIQUE);
      CREATE TABLE public.posts (id int, author text
        REFERENCES public.authors (handle) ON UPDATE CASCADE);
      INSERT INTO public.authors VALUES (1, 'ada'), (2, 'bob');
      INSERT INTO public.posts TABLE public.authors`);
    const rows = [change(1, { handle: "bob" }), change(2, { handle: "ada" })];
    const { refused } = await flush("authors", rows);
    expect(await textOf("SELECT posts::text FROM public.posts")).toBe("(1,ada) (2,bob)");
    const rejection = { message: expect.stringContaining("an unused value") };
    expect(refused).toMatchObject([rejection, rejection]);
  });

  it("writes a postponed row before a new one that refers to it", async () => {
    await postgres.sql(`CREATE TABLE public.staff (id text PRIMARY KEY, seconds real,
        boss text REFERENCES public.staff);
      CREATE TRIGGER slowly BEFORE INSERT ON public.staff
        FOR EACH ROW EXECUTE FUNCTION public.slowly()`);
    const old = range(2000).map((id) => change(id, { seconds: 0.02 }, flushStages.postponed));
    const rows = [...old, change("new", { seconds: 0, boss: "1999" })];
    expect((await flush("staff", rows, 10_000)).refused).toEqual([]);
    expect(await textOf("SELECT boss FROM public.staff WHERE id = 'new'")).toBe("1999");
  });
});
