// `npm run demo:origins`: runs a private PostgreSQL instance, a cluster and workers. Measures how
// long readers, including near caches, see a stale row after an UPDATE; the impact of changing a
// million rows in one transaction; whether stale rows persist while pgbench writes and processes
// are killed; and how many transactions write-behind counters save.

import { setTimeout as delay } from "node:timers/promises";
import { chosenParts, log, readFlags, runMain } from "../../support/command-line.js";
import { quantile, rounded } from "../../support/samples.js";
import { noPostgresMessage, postgresBinDir } from "../../workers/origin/own-postgres.js";
import { exitCodes, verdictOf } from "../verdict.js";
import { Scene } from "./scene.js";
import { busyRows, storm } from "./storm.js";
import { peakMemoryMbOf } from "./worker-program.js";
import { measureWriteBehind } from "./write-behind.js";

const updates = 300;
/** Reads that each client has in progress while the cache is filled. */
const readConcurrency = 16;
/** The longest time from an UPDATE until no reader gets the old row, at the 99th percentile. */
const targetMs = 50;
const parts = ["updates", "bulk", "chaos", "behind"];
/** The required factor by which write-behind reduces the database's transactions. */
const savedMin = 20;

/** The time from an UPDATE's commit until no client reads the old row. */
async function measureUpdateDelay(scene: Scene): Promise<{ p50: number; p99: number }> {
  const times: number[] = [];
  for (let turn = 0; turn < updates; turn++) {
    const id = 1 + (turn % 100);
    await Promise.all(scene.clients.map((client) => scene.read(client, id)));
    const name = `update ${turn}`;
    await scene.postgres.sql("UPDATE users SET name = $1 WHERE id = $2", [name, id]);
    const doneAt = performance.now();
    const each = scene.clients.map(async (client) => {
      for (;;) {
        // A reader that has to load the row again does not get the old one.
        const startedAt = performance.now();
        if ((await scene.read(client, id))?.name === name) return startedAt - doneAt;
        await delay(0);
      }
    });
    times.push(Math.max(...(await Promise.all(each))));
  }
  const [p50, p99] = [rounded(quantile(times, 0.5)), rounded(quantile(times, 0.99))];
  log(`an UPDATE reaches all readers in ${p50} ms, p99 ${p99}`);
  return { p50, p99 };
}

async function measureBulk(scene: Scene, rows: number) {
  const ids = Array.from({ length: 2000 }, (_, at) => 1 + Math.floor((at * rows) / 2000));
  const waiting = ids.values();
  const callers = Array.from({ length: readConcurrency }, () => scene.clients).flat();
  await Promise.all(
    callers.map(async (client) => {
      for (const id of waiting) await scene.read(client, id);
    }),
  );
  const before = (await scene.cluster.client.admin.history()).length;
  await scene.postgres.sql("UPDATE users SET name = 'bulk'");
  log(`${rows} rows are changed; the worker reads them`);
  const startedAt = performance.now();
  const seconds = () => Math.round((performance.now() - startedAt) / 1000);
  while ((await scene.countStale(ids)) > 0) await delay(100);
  log(`no client gets an old row after ${seconds()} s`);
  await scene.untilCaughtUp();
  const history = (await scene.cluster.client.admin.history()).slice(before);
  const leasesLost = history.filter(({ kind }) => /failover|cold-start/.test(kind)).length;
  const wrong = await scene.countStale(ids);
  log(`${wrong} items are wrong after ${seconds()} s; ${leasesLost} leases were lost`);
  const nodes = ["n1", "n2", "n3"].map((id) => peakMemoryMbOf(scene.cluster.program(id).pid));
  const workers = scene.workers.map((worker) => worker.peakMemoryMb);
  log(`most memory, MB: nodes ${nodes.join(", ")}; workers ${workers.join(", ")}`);
  return { rows, wrong, leasesLost };
}

async function main(): Promise<void> {
  const flags = readFlags({
    json: false,
    rows: 1000000,
    seconds: 60,
    only: "",
    lease: 0,
    "base-port": 9801,
  });
  const only = chosenParts(flags.only, parts) ?? new Set(parts);
  if (postgresBinDir() === undefined) {
    process.stderr.write(`demo:origins: ${noPostgresMessage}\n`);
    process.exit(exitCodes.skipped);
  }
  const rows = Math.max(busyRows, flags.rows);
  const leaseMs = flags.lease || undefined;
  await using scene = await Scene.start(flags["base-port"], rows, leaseMs);
  const updateToReadersMs = only.has("updates") ? await measureUpdateDelay(scene) : null;
  const bulkResult = only.has("bulk") ? await measureBulk(scene, rows) : null;
  const chaos = only.has("chaos") ? await storm(scene, flags.seconds) : null;
  if (chaos) log(`${chaos.wrong} items stayed wrong in ${chaos.seconds} s of chaos`);
  const writeBehind = only.has("behind") ? await measureWriteBehind(scene) : null;
  const verdict = verdictOf({
    isCorrect: (bulkResult?.wrong ?? 0) + (chaos?.wrong ?? 0) + (writeBehind?.lost ?? 0) === 0,
    isDisrupted: (bulkResult?.leasesLost ?? 0) > 0,
    meetsTargets:
      (updateToReadersMs?.p99 ?? 0) <= targetMs &&
      chaos?.killed !== 0 &&
      (writeBehind === null || writeBehind.plain >= savedMin * writeBehind.transactions),
  });
  const result = { updateToReadersMs, bulk: bulkResult, chaos, writeBehind };
  process.stdout.write(flags.json ? `${JSON.stringify(result)}\n` : verdict.text);
  process.exitCode = verdict.code;
}

runMain("demo:origins", main);
