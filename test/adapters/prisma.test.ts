// Cached Prisma queries return the same results as the database, and never stale ones.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { cached, holdfastCache } from "../../src/adapters/prisma.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { eventually } from "../eventually.js";
import { noPostgresMessage, postgresBinDir } from "../workers/origin/own-postgres.js";
import { isPrismaMissing, newPrisma, type TestPrisma } from "./prisma-client.js";
import { prismaQueries as queries, prismaTables as setup } from "./prisma-queries.js";
import { QueryFixture } from "./query/query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: cached queries of Prisma; ${noPostgresMessage}\n`);

it("rejects Prisma 8, both as a client and as its middleware", () => {
  const extension = holdfastCache(new FakeCache());
  expect(() => extension({ orm: {}, sql: {} })).toThrow("Prisma 8 is not supported");
  expect(() => Reflect.get(extension, "familyId")).toThrow("Prisma 8 is not supported");
});

describe.skipIf(isMissing || isPrismaMissing)("cached Prisma queries", () => {
  let fixture: QueryFixture;
  let prisma: TestPrisma;
  let direct: TestPrisma;

  beforeAll(async () => {
    fixture = await QueryFixture.start(setup);
    direct = newPrisma(fixture.postgres.url);
    prisma = newPrisma(fixture.postgres.url).$extends(
      holdfastCache(fixture.cache, fixture.options),
    );
  });
  afterAll(async () => {
    await prisma?.$disconnect();
    await direct?.$disconnect();
    await fixture?.[Symbol.asyncDispose]();
  });

  const orderBy = { id: "asc" };
  for (const [name, query] of Object.entries(queries)) {
    it(`returns the same result from cache and database: ${name}`, async () => {
      await fixture.expectCachedEqual(
        async () => await query(prisma),
        async () => await query(direct),
      );
    });
  }

  it("invalidates on external writes, including tables without a model", async () => {
    const tags = async () =>
      await prisma.post["findUnique"]?.({ where: { id: 2 }, include: { tags: true } });
    expect(await tags()).toMatchObject({ tags: [] });
    await fixture.postgres.sql(`INSERT INTO "_PostToTag" VALUES (2, 'b')`);
    await eventually(async () => expect(await tags()).toMatchObject({ tags: [{ name: "b" }] }));
  });

  it("queries the database after its own write and inside transactions", async () => {
    const findOne = (from: TestPrisma) => from.post["findUnique"]?.({ where: { id: 3 } });
    const update = (from: TestPrisma, title: string) =>
      from.post["update"]?.({ where: { id: 3 }, data: { title } });
    await findOne(prisma);
    for (let turn = 0; turn < 10; turn++) {
      await update(prisma, `turn ${turn}`);
      expect(await findOne(prisma)).toMatchObject({ title: `turn ${turn}` });
    }
    await eventually(async () => {
      expect(await fixture.outcomes(async () => await findOne(prisma))).toEqual(["hit"]);
    });
    await prisma.$transaction(async (tx) => {
      await update(tx, "inside");
      expect(await findOne(tx)).toMatchObject({ title: "inside" });
    });
    expect(await findOne(prisma)).toMatchObject({ title: "inside" });
    await prisma.$transaction([update(prisma, "together"), findOne(prisma)]);
    expect(await findOne(prisma)).toMatchObject({ title: "together" });
  });

  it.each(["globally", "per query"])("hides a column that is omitted %s", async (how) => {
    const omit = { email: true };
    const [global, own] = how === "globally" ? [{ omit: { user: omit } }, {}] : [{}, { omit }];
    const plain = newPrisma(fixture.postgres.url, undefined, global);
    onTestFinished(() => plain.$disconnect());
    const base = plain.$extends(holdfastCache(fixture.cache, fixture.options));
    const compute = ({ email }: { email: string }) => email.toUpperCase();
    const computed = { result: { user: { loud: { needs: { email: true }, compute } } } };
    const reads = [
      (from: TestPrisma) => from.user["findMany"]?.({ orderBy, ...own }),
      (from: TestPrisma) => from.post["findMany"]?.({ orderBy, include: { author: own } }),
    ];
    const textOf = (rows: unknown) => JSON.stringify(rows, ["id", "author", "email", "loud"]);
    for (const [at, read] of reads.entries()) {
      // Each of the clients is the first to load one of the results.
      for (const extension of at === 0 ? [computed, {}] : [{}, computed]) {
        await fixture.expectCachedEqual(
          async () => textOf(await read(base.$extends(extension))),
          async () => textOf(await read(plain.$extends(extension))),
        );
      }
    }
  });

  it("isolates clients that differ only in schema", async () => {
    const other = newPrisma(fixture.postgres.url, "other").$extends(
      holdfastCache(fixture.cache, fixture.options),
    );
    const all = (from: TestPrisma) => from.user["findMany"]?.({ orderBy });
    await all(prisma);
    expect(await all(other)).toEqual([]);
    expect(await all(other)).toEqual([]);
    expect(await all(prisma)).toHaveLength(3);
    await other.$disconnect();
  });

  it("accepts per-query options and reports why a query is not cached", async () => {
    const sql = "SELECT count(*) AS n FROM users";
    const raw = () => prisma.$queryRawUnsafe(sql);
    await raw();
    expect((await fixture.outcomes(raw)).join()).toContain("it is raw SQL: name its tables");
    const withTables = () => cached(prisma.$queryRawUnsafe(sql), { tables: ["users"] });
    await withTables();
    expect(await fixture.outcomes(withTables)).toEqual(["hit"]);
    expect(await withTables()).toEqual([{ n: 3n }]);
  });
});
