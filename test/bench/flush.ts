// `npm run bench -- flush`: how fast write-behind drains a backlog into PostgreSQL. The backlog is
// built while no worker runs, so that the clients' work is not measured.

import { setTimeout as delay } from "node:timers/promises";
import { boot } from "../../jepsen-like/scenarios/live/healing.js";
import { LiveCluster } from "../../jepsen-like/world/live/live-cluster.js";
import { LiveWorker } from "../../jepsen-like/world/live/live-worker.js";
import { connect, json } from "../../src/sdk/index.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";
import { TestPostgres } from "../workers/origin/own-postgres.js";

const shards = 16;
const rowsAtOnce = 500;
const waitMsMax = 120_000;

/** The rows per second from the first commit until the last. */
async function measureDrain(postgres: TestPostgres, rows: number): Promise<number> {
  const deadline = performance.now() + waitMsMax;
  let first: { readonly count: number; readonly at: number } | undefined;
  for (; performance.now() < deadline; await delay(100)) {
    const [row] = await postgres.sql<{ count: number }>("SELECT count(*)::int FROM carts");
    const [count, at] = [row?.count ?? 0, performance.now()];
    if (count > 0) first ??= { count, at };
    if (first && count === rows) return Math.round((1000 * (rows - first.count)) / (at - first.at));
  }
  throw new Error(`the backlog has not drained within ${waitMsMax} ms`);
}

async function bench({ basePort, quick }: BenchOptions): Promise<BenchResult> {
  const rows = shards * (quick ? 4000 : 14_000);
  await using postgres = await TestPostgres.start();
  await postgres.sql("CREATE TABLE carts (id int PRIMARY KEY, owner text, total int)");
  await using cluster = await LiveCluster.start({ nodes: 3, shards, leaseMs: 2000, basePort });
  await boot(cluster);
  const policy = { origin: "read_through", write_policy: "write_behind", max_bytes: "256mb" };
  await cluster.operator.createNamespace("carts", policy);
  const endpoints = [...cluster.clientAddresses().values()];
  await using cache = await connect({ endpoints, shared: false, timeoutMs: 30_000 });
  const carts = cache.namespace("carts", { codec: json() });
  log(`writing ${rows} rows`);
  for (let from = 0; from < rows; from += rowsAtOnce) {
    const ids = Array.from({ length: rowsAtOnce }, (_, at) => from + at);
    await Promise.all(ids.map((id) => carts.set(`${id}`, { owner: `user ${id}`, total: id })));
  }
  const tables = { carts: { namespace: "carts", key: "{id}", follow: false } };
  await using _worker = await LiveWorker.start({
    id: "worker",
    directory: cluster.directory,
    serverPort: postgres.port,
    fileOf: () => ({
      kind: "origin",
      config: { cache: endpoints, postgres: postgres.url, tables },
    }),
  });
  const rowsPerSecond = await measureDrain(postgres, rows);
  return {
    versions: { holdfast: holdfastVersion() },
    text: `${rows} rows of ${shards} shards were flushed at ${rowsPerSecond} per second`,
    record: { rows, rowsPerSecond },
  };
}

runBench("bench flush", bench);
