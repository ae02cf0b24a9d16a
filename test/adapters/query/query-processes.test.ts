// Random reads and writes through each ORM, with and without the cache, from two processes that
// differ in time zone, type parsers, Prisma extensions and near cache. One of two unlisted replicas
// lags, and the worker restarts. For a longer run, set QUERY_SEEDS=2,3,4.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { replicaLagReason } from "../../../src/adapters/query/query-load.js";
import { Random } from "../../../src/base/random.js";
import { eventually } from "../../eventually.js";
import { importTypeScript, optimizeLate } from "../../support/node-options.js";
import {
  noPostgresMessage,
  postgresBinDir,
  type TestPostgres,
} from "../../workers/origin/own-postgres.js";
import { isDrizzle1 } from "../drizzle-queries.js";
import { prismaTables } from "../prisma-queries.js";
import type { Request, Response, Setup } from "./orm-process.js";
import { QueryFixture } from "./query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing)
  process.stderr.write(`skipped: cached queries of two processes; ${noPostgresMessage}\n`);

const seeds = (process.env["QUERY_SEEDS"] ?? "1").split(",").map(Number);
const orms = ["drizzle", "postgresJs", "neon", "kysely", "prisma"] as const;
const ids = [1, 2, 3];

describe.skipIf(isMissing)("cached results equal uncached ones in two processes", () => {
  let fixture: QueryFixture;
  let current: TestPostgres;
  let lagging: TestPostgres;
  const apps: ChildProcess[] = [];
  const exited = new AbortController();

  beforeAll(async () => {
    fixture = await QueryFixture.start(`${prismaTables}; UPDATE users SET seen = '2025-03-01';
      ALTER TABLE "Post" REPLICA IDENTITY FULL`);
    [current, lagging] = await Promise.all([
      fixture.postgres.replica(),
      fixture.postgres.replica(),
    ]);
    const urls = { primary: fixture.postgres.url, current: current.url, lagging: lagging.url };
    for (const zone of ["UTC", "Asia/Tokyo"]) {
      const setup: Setup = { cache: fixture.node.address, urls, isCustomized: zone !== "UTC" };
      const options = {
        execArgv: [optimizeLate, ...importTypeScript],
        env: { ...process.env, TZ: zone },
      };
      const app = fork(
        new URL("orm-process.ts", import.meta.url),
        [JSON.stringify(setup)],
        options,
      );
      apps.push(app.on("exit", () => exited.abort()));
    }
    await Promise.all(apps.map((app) => once(app, "message", exited)));
  });
  afterAll(async () => {
    for (const app of apps) app.kill("SIGKILL");
    for (const part of [current, lagging, fixture]) await part?.[Symbol.asyncDispose]();
  });

  async function send(app: ChildProcess, request: Request): Promise<Response> {
    exited.signal.throwIfAborted();
    app.send(request);
    return (await once(app, "message", exited))[0];
  }

  async function awaitReplay(replica: TestPostgres): Promise<void> {
    const [end] = await fixture.postgres.sql<{ at: string }>("SELECT pg_current_wal_lsn() AS at");
    const replayed = "SELECT WHERE pg_last_wal_replay_lsn() >= $1";
    await eventually(async () => expect(await replica.sql(replayed, [end?.at])).toHaveLength(1), 2);
  }

  type Read = Pick<Request, "orm" | "action" | "id">;

  /** The lagging replica is read first, so that it could poison the cache. Returns its outcome. */
  async function compare(app: ChildProcess, read: Read): Promise<string> {
    const readFrom = (server: Request["server"], isCached: boolean) =>
      send(app, { ...read, server, isCached });
    const [old, latest] = [await readFrom("lagging", false), await readFrom("primary", false)];
    const { result, outcome } = await readFrom("lagging", true);
    expect(result, JSON.stringify(read)).toBe((outcome === "hit" ? latest : old).result);
    for (const server of ["current", "primary"] as const) {
      expect((await readFrom(server, true)).result, JSON.stringify([read, server])).toBe(
        latest.result,
      );
    }
    return outcome;
  }

  async function warm(app: ChildProcess, read: Read): Promise<void> {
    for (const server of ["lagging", "current", "primary"] as const) {
      await eventually(async () => {
        const { outcome } = await send(app, { ...read, server, isCached: true });
        expect(outcome, `${read.orm} on ${server}`).toBe("hit");
      });
    }
  }

  it.each(seeds)("with seed %i", async (seed) => {
    const random = new Random(seed);
    const restarts = [random.pick(orms.slice(0, 2)), random.pick(orms.slice(2))];
    for (const orm of orms) {
      // This combination caches nothing from a replica.
      if (orm === "neon" && isDrizzle1) continue;
      const reads = (["user", "postWithAuthor", "postsOf"] as const).map(
        (action): Read => ({ orm, action, id: random.pick(ids) }),
      );
      for (const app of apps) for (const read of reads) await warm(app, read);
      await lagging.sql("SELECT pg_wal_replay_pause()");
      const outcomes: string[] = [];
      for (let round = 0; round < 5; round++) {
        if (round === 2 && restarts.includes(orm)) await fixture.stopWorker();
        // The first write is certain to affect a result.
        const action = round === 0 ? "pay" : random.pick(["pay", "movePost"] as const);
        const id = round === 0 ? Number(reads[0]?.id) : random.pick(ids);
        const value = action === "pay" ? random.u32() : random.pick(ids);
        const [writer, racer] = random.chance(0.5) ? apps : apps.toReversed();
        const write: Request = { orm, action, id, value, server: "primary", isCached: true };
        await Promise.all([
          writer && send(writer, write),
          racer && send(racer, { ...random.pick(reads), server: "lagging", isCached: true }),
          round === 2 && restarts.includes(orm) && fixture.startWorker(),
        ]);
        await awaitReplay(current);
        for (const read of reads)
          outcomes.push(...(await Promise.all(apps.map((app) => compare(app, read)))));
      }
      expect(outcomes, orm).toContain(replicaLagReason);
      await lagging.sql("SELECT pg_wal_replay_resume()");
      await awaitReplay(lagging);
      for (const read of reads) await Promise.all(apps.map((app) => compare(app, read)));
    }
  });
});
