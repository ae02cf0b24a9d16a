// Random queries and writes against a real PostgreSQL. After each awaited write, another client
// with a near cache must get what the database returns. For a longer run, set QUERY_SEEDS=2,3,4.
import { CompiledQuery, Kysely, PostgresDialect } from "kysely";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { holdfastCache } from "../../../src/adapters/kysely.js";
import * as prisma from "../../../src/adapters/prisma.js";
import { StatementRecord } from "../../../src/adapters/query/statement-stats.js";
import { Random } from "../../../src/base/random.js";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import { noPostgresMessage, postgresBinDir } from "../../workers/origin/own-postgres.js";
import { newPrisma } from "../prisma-client.js";
import { prismaTables } from "../prisma-queries.js";
import { QueryFixture } from "./query-fixture.js";
import { RandomSql, randomPrismaArgs, randomPrismaWrite, randomTables } from "./random-queries.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: random cached queries; ${noPostgresMessage}\n`);

const seeds = (process.env["QUERY_SEEDS"] ?? "1").split(",").map(Number);
const rounds = 30;

type Pair = { readonly name: string; cached(): Promise<unknown>; uncached(): Promise<unknown> };

describe.skipIf(isMissing)("cached results equal uncached ones", () => {
  let fixture: QueryFixture;
  let near: CacheClient;
  let pool: pg.Pool;
  const open = (cache: CacheClient) =>
    new Kysely({ dialect: holdfastCache(cache, new PostgresDialect({ pool }), fixture.options) });

  beforeAll(async () => {
    fixture = await QueryFixture.start(`${randomTables}; ${prismaTables};
      ALTER TABLE users REPLICA IDENTITY FULL; ALTER TABLE "Post" REPLICA IDENTITY FULL`);
    const options = { near: { maxBytes: "8mb", namespaces: ["queries"] }, shared: false };
    near = await connect({ endpoints: [fixture.node.address], ...options });
    pool = new pg.Pool({ connectionString: fixture.postgres.url, max: 4, options: "-c jit=off" });
  });
  afterAll(async () => {
    await pool?.end();
    await near?.close();
    await fixture?.[Symbol.asyncDispose]();
  });

  async function compare(pairs: readonly Pair[], nextWrite: () => string): Promise<void> {
    const alwaysCached = vi.spyOn(StatementRecord.prototype, "hitsRarely").mockReturnValue(false);
    onTestFinished(() => alwaysCached.mockRestore());
    const writer = open(fixture.cache);
    // Concurrent new statements would bypass the cache for the first rounds.
    for (const pair of pairs) await pair.cached();
    fixture.explanations.length = 0;
    for (let round = 0; round < rounds; round++) {
      const write = nextWrite();
      // Some loads race with the write.
      const racing = pairs.slice(0, 5).map((pair) => pair.cached());
      await writer.executeQuery(CompiledQuery.raw(write));
      const checks = pairs.map(async ({ name, cached, uncached }) => {
        expect(await cached(), `${name} after ${write}`).toEqual(await uncached());
      });
      await Promise.all([...racing, ...checks]);
    }
    const narrowHits = fixture.explanations.filter(
      ({ outcome, tags }) => outcome === "hit" && tags.some((tag) => tag.includes("=")),
    );
    const reasons = new Set(fixture.explanations.map(({ reason }) => reason));
    expect(narrowHits.length, [...reasons].join()).toBeGreaterThan((pairs.length * rounds) / 20);
  }

  it.each(seeds)("for SQL, with seed %i", async (seed) => {
    const generator = new RandomSql(new Random(seed));
    const reader = open(near);
    const sorted = ({ rows }: { rows: unknown[] }) => rows.map((row) => JSON.stringify(row)).sort();
    const pairs = generator.queries(90).map(({ text, values }) => ({
      name: `${text} with ${JSON.stringify(values)}`,
      cached: () => reader.executeQuery(CompiledQuery.raw(text, values)).then(sorted),
      uncached: () => pool.query(text, values).then(sorted),
    }));
    await compare(pairs, () => generator.write());
  });

  it.each(seeds)("for Prisma, with seed %i", async (seed) => {
    const random = new Random(seed);
    const direct = newPrisma(fixture.postgres.url);
    onTestFinished(() => direct.$disconnect());
    const reader = direct.$extends(prisma.holdfastCache(near, fixture.options));
    const pairs = Array.from({ length: 20 }, () => {
      const model = random.pick(["user", "post"] as const);
      const args = randomPrismaArgs(random, model);
      return {
        name: `${model} ${JSON.stringify(args)}`,
        cached: async () => await reader[model]["findMany"]?.(args),
        uncached: async () => await direct[model]["findMany"]?.(args),
      };
    });
    await compare(pairs, () => randomPrismaWrite(random));
  });
});
