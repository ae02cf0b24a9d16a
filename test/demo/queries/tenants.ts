// A multi-tenant application with write traffic and no manual tags: 200 reads per second, spread
// over a list and a count query for each of 100 tenants.

import { setTimeout as delay } from "node:timers/promises";
import { type Kysely, type RawBuilder, sql } from "kysely";
import { log } from "../../support/command-line.js";
import { processCpuUs } from "../../support/machine.js";
import { quantile } from "../../support/samples.js";
import type { Shop } from "./shop.js";

export type TenantMetrics = {
  readonly hitRatioAt20: number;
  readonly p50RatioAt20: number;
  readonly p50RatioAt200: number;
  readonly unreadTableCpuPct: number;
  readonly writeExtraMs: number;
  readonly unreadWriteRatio: number;
};

type Tables = { readonly issues: { readonly id: number; readonly org_id: number } };

const tenants = 100;
const issues = 10_000;
const readsPerSecond = 200;
const writesPerSecond = 20;
const tableStateMsMax = 60_000;

/** With the replica identity that `holdfast origin check` recommends. */
export const tenantTables = `
  CREATE TABLE issues (id int PRIMARY KEY, org_id int NOT NULL, title text, votes int);
  CREATE INDEX ON issues (org_id);
  ALTER TABLE issues REPLICA IDENTITY FULL;
  INSERT INTO issues
    SELECT i, i % ${tenants}, md5(i::text), 0 FROM generate_series(0, ${issues - 1}) i;
  ANALYZE issues;
  CREATE TABLE events (id serial PRIMARY KEY)`;

/** Each workload warms up for `seconds`, and is then measured for as long. */
export async function measureTenants(shop: Shop, seconds: number): Promise<TenantMetrics> {
  const unreadTableCpuPct = await unreadTableCpu(shop, seconds);
  const at20 = await readWhileChanging(shop, { changesPerSecond: 20, seconds });
  const at200 = await readWhileChanging(shop, { changesPerSecond: 200, seconds });
  return {
    hitRatioAt20: at20.hitRatio,
    p50RatioAt20: at20.p50Ratio,
    p50RatioAt200: at200.p50Ratio,
    unreadTableCpuPct,
    ...(await measureWrites(shop, seconds)),
  };
}

async function measureWrites(
  shop: Shop,
  seconds: number,
): Promise<Pick<TenantMetrics, "writeExtraMs" | "unreadWriteRatio">> {
  await using cached = shop.open<Tables>({});
  await using uncached = shop.open<Tables>(undefined);
  /** Alternates between both, so that they see the same load. */
  const mediansOf = async (write: () => RawBuilder<unknown>): Promise<[number, number]> => {
    const times: [number[], number[]] = [[], []];
    await runAtRate(2 * writesPerSecond, seconds, async (turn) => {
      const startedAt = performance.now();
      await write().execute(turn % 2 === 0 ? cached : uncached);
      times[turn % 2]?.push(performance.now() - startedAt);
    });
    return [quantile(times[0], 0.5), quantile(times[1], 0.5)];
  };
  const update = () => sql`UPDATE issues SET votes = votes + 1 WHERE id = ${randomBelow(issues)}`;
  const insert = () => sql`INSERT INTO events DEFAULT VALUES`;
  const whileReading = () =>
    Promise.all([mediansOf(update), runAtRate(readsPerSecond, seconds, () => timedRead(cached))]);
  const warmUp = async (table: string, isUnread: boolean, work: () => Promise<unknown>) => {
    const deadline = performance.now() + 1000 * seconds + tableStateMsMax;
    do {
      if (performance.now() > deadline) throw new Error(`the worker misjudges the table ${table}`);
      await work();
    } while ((await shop.isUnread(table)) !== isUnread);
  };
  await warmUp("issues", false, whileReading);
  const [[withCache, direct]] = await whileReading();
  log(`a write takes ${withCache.toFixed(2)} ms, ${direct.toFixed(2)} ms without the cache`);
  await warmUp("events", true, () => mediansOf(insert));
  const [unread, plain] = await mediansOf(insert);
  log(`on an unread table ${unread.toFixed(2)} ms, ${plain.toFixed(2)} ms without the cache`);
  return {
    writeExtraMs: Number((withCache - direct).toFixed(2)),
    unreadWriteRatio: Number((unread / plain).toFixed(3)),
  };
}

async function readWhileChanging(
  shop: Shop,
  { changesPerSecond, seconds }: { readonly changesPerSecond: number; readonly seconds: number },
): Promise<{ readonly hitRatio: number; readonly p50Ratio: number }> {
  let hits = 0;
  await using cached = shop.open<Tables>({
    explain: (_line, { outcome }) => {
      if (outcome === "hit") hits++;
    },
  });
  await using uncached = shop.open<Tables>(undefined);
  const change = () =>
    sql`UPDATE issues SET votes = votes + 1 WHERE id = ${randomBelow(issues)}`.execute(shop.direct);
  const p50Of = async (db: Kysely<Tables>): Promise<number> => {
    const times: number[] = [];
    const read = async () => times.push(await timedRead(db));
    await Promise.all([
      runAtRate(changesPerSecond, seconds, change),
      runAtRate(readsPerSecond, seconds, read),
    ]);
    return quantile(times, 0.5);
  };
  await p50Of(cached);
  hits = 0;
  const [fast, slow] = [await p50Of(cached), await p50Of(uncached)];
  const hitRatio = Number((hits / (readsPerSecond * seconds)).toFixed(3));
  const medians = `p50 ${fast.toFixed(2)} ms cached, ${slow.toFixed(2)} ms uncached`;
  log(`${changesPerSecond} changes a second: hit ratio ${hitRatio}, ${medians}`);
  return { hitRatio, p50Ratio: Number((fast / slow).toFixed(3)) };
}

async function timedRead(db: Kysely<Tables>): Promise<number> {
  const startedAt = performance.now();
  const tenantQuery = db.selectFrom("issues").where("org_id", "=", randomBelow(tenants));
  if (randomBelow(2) === 0) await tenantQuery.selectAll().orderBy("id", "desc").limit(20).execute();
  else await tenantQuery.select((eb) => eb.fn.countAll().as("count")).execute();
  return performance.now() - startedAt;
}

/**
 * The nodes' CPU use for 200 inserts per second into an unread table, in % of a core above idle.
 */
async function unreadTableCpu(shop: Shop, seconds: number): Promise<number> {
  const pids = ["n1", "n2", "n3"].map((id) => Number(shop.cluster.program(id).pid));
  const usedUs = () => pids.reduce((sum, pid) => sum + processCpuUs(pid), 0);
  const cpuPct = async (work: () => Promise<void>): Promise<number> => {
    await work();
    const [before, startedAt] = [usedUs(), performance.now()];
    await work();
    return (usedUs() - before) / 10 / (performance.now() - startedAt);
  };
  const insert = () => sql`INSERT INTO events DEFAULT VALUES`.execute(shop.direct);
  const idle = await cpuPct(() => delay(1000 * seconds));
  const busy = await cpuPct(() => runAtRate(200, seconds, insert));
  log(
    `the nodes use ${idle.toFixed(1)} % of a core idle, ${busy.toFixed(1)} % with unread inserts`,
  );
  return Number((busy - idle).toFixed(1));
}

/** Starts operations on schedule, however long earlier ones take. */
async function runAtRate(
  perSecond: number,
  seconds: number,
  operation: (turn: number) => Promise<unknown>,
): Promise<void> {
  const startedAt = performance.now();
  const started: Promise<unknown>[] = [];
  for (let turn = 0; turn < perSecond * seconds; turn++) {
    // The jitter keeps reads and changes out of phase.
    const waitMs = startedAt + (1000 * (turn + Math.random())) / perSecond - performance.now();
    if (waitMs > 0) await delay(waitMs);
    started.push(operation(turn));
  }
  await Promise.all(started);
}

function randomBelow(limit: number): number {
  return Math.floor(Math.random() * limit);
}
