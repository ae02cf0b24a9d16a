// Write-behind counters, compared with the same counters written by plain transactions, while one
// worker and one node are killed.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../../src/sdk/index.js";
import { log } from "../../support/command-line.js";
import { countersName, type Scene } from "./scene.js";

type WriteBehindResult = {
  /** Write transactions in the database, with and without the cache. */
  readonly transactions: number;
  readonly plain: number;
  /** Acknowledged increments that the table lacks, or has twice. */
  readonly lost: number;
};

const increments = 20_000;
const counters = 200;
const concurrency = 64;
const caughtUpMsMax = 60_000;

/** Runs `work` for each number up to `count`, with bounded concurrency. */
async function forEachConcurrently(
  count: number,
  work: (at: number) => Promise<void>,
): Promise<void> {
  let next = 0;
  const run = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: concurrency }, run));
}

/** Only transactions that write are assigned IDs. */
async function transactionCount(scene: Scene): Promise<number> {
  const [row] = await scene.postgres.sql<{ at: string }>(
    "SELECT pg_snapshot_xmax(pg_current_snapshot())::text AS at",
  );
  return Number(row?.at);
}

async function sumOf(scene: Scene): Promise<number> {
  const [row] = await scene.postgres.sql<{ sum: string | null }>("SELECT sum(n) FROM counters");
  return Number(row?.sum ?? 0);
}

export async function measureWriteBehind(scene: Scene): Promise<WriteBehindResult> {
  const { clients, cluster, postgres } = scene;
  const before = await transactionCount(scene);
  let [acknowledged, indeterminate] = [0, 0];
  const increment = async (at: number): Promise<void> => {
    const client = clients[at % clients.length] ?? cluster.client;
    for (;;) {
      try {
        await client.namespace(countersName).increment(`${at % counters}`);
        acknowledged++;
        return;
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        if (error.outcome === "indeterminate") {
          indeterminate++;
          return;
        }
        // While a node is replaced, there may be only one replica.
        await delay(20);
      }
    }
  };
  const startedAt = performance.now();
  const node = cluster.program("n2");
  await forEachConcurrently(increments, async (at) => {
    if (at === increments / 4) scene.workers[0]?.kill();
    if (at === increments / 2) node.kill();
    await increment(at);
  });
  const seconds = (performance.now() - startedAt) / 1000;
  const deadline = performance.now() + caughtUpMsMax;
  while ((await sumOf(scene)) < acknowledged && performance.now() < deadline) await delay(100);
  // Any duplicate would arrive within this time.
  await delay(1000);
  const sum = await sumOf(scene);
  const transactions = (await transactionCount(scene)) - before;
  const tooMany = sum - acknowledged - indeterminate;
  const lost = Math.max(0, acknowledged - sum, tooMany);
  log(
    `${acknowledged} increments in ${seconds.toFixed(1)} s, ${indeterminate} with an unknown end`,
  );
  await node.ended();
  node.start();
  await cluster.untilHealthy();
  await postgres.sql("CREATE TABLE plain AS SELECT i AS id, 0 AS n FROM generate_series(0, 199) i");
  await postgres.sql("ALTER TABLE plain ADD PRIMARY KEY (id)");
  const plainBefore = await transactionCount(scene);
  await forEachConcurrently(acknowledged, async (at) => {
    await scene.rows.query("UPDATE plain SET n = n + 1 WHERE id = $1", [at % counters]);
  });
  const plain = (await transactionCount(scene)) - plainBefore;
  log(`${transactions} transactions instead of ${plain}, ${lost} increments lost`);
  return { transactions, plain, lost };
}
