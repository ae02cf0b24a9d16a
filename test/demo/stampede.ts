// `npm run demo:stampede`: 10,000 callers in 8 processes miss one key simultaneously. Counts
// database loads and stale reads, also while the key's primary is killed and while the row is
// updated and invalidated. Redis without a lock is the baseline.

import { Redis } from "ioredis";
import { slotOf } from "../../src/model/slot.js";
import type { CacheClient } from "../../src/sdk/index.js";
import { ProcessCluster } from "../support/cluster.js";
import { log, readFlags, runMain } from "../support/command-line.js";
import { RedisProcess, redisVersion } from "../support/redis-server.js";
import { summarize } from "../support/samples.js";
import { LoaderFleet } from "./loaders/fleet.js";
import { verdictOf } from "./verdict.js";

const clients = 8;
const requests = 10_000;
const layout = { processes: clients, loadMs: 250 };
/** No caller should give up during a failover on a busy machine. */
const timeoutMs = 60_000;

type StampedeReport = Awaited<ReturnType<typeof runStampede>>;

/** All callers read the key `PREFIX-0`. A row older than `oldestRow` counts as stale. */
async function runStampede(fleet: LoaderFleet, prefix: string, callers: number, oldestRow = 0) {
  const burst = { prefix, keys: 1, callers, timeoutMs };
  const { responses, loads, failed, failures } = await fleet.run(burst);
  if (failed > 0) log(`errors: ${JSON.stringify(failures)}`);
  return {
    clients,
    requests: responses.length + failed,
    loads,
    errors: failed,
    stale: responses.filter(({ row }) => row < oldestRow).length,
    p99Ms: summarize(responses.map(({ ms }) => ms)).p99Ms,
  };
}

/** The result of a stampede during which the row changed. */
type UpdateStampedeReport = StampedeReport & {
  /** Whether the cache holds the old row at the end. */
  readonly staleAfterwards: boolean;
};

function printReport(name: string, report: StampedeReport): void {
  const { loads, errors, stale, p99Ms } = report;
  log(`${name}: ${loads} loads, ${errors} errors, ${stale} stale, p99 ${p99Ms} ms`);
}

/** Updates the row and invalidates its key while the load is in progress. */
async function runStampedeWithUpdate(
  fleet: LoaderFleet,
  prefix: string,
  invalidate: () => Promise<unknown>,
  read: () => Promise<string | undefined>,
): Promise<UpdateStampedeReport> {
  const loadStarted = fleet.untilLoads(1);
  const stampede = runStampede(fleet, prefix, requests);
  await loadStarted;
  const row = ++fleet.row;
  await invalidate();
  const report = await stampede;
  // These callers start after the invalidation.
  const later = await runStampede(fleet, prefix, clients, row);
  const staleAfterwards = Number((await read()) ?? row) < row;
  return { ...report, stale: later.stale, staleAfterwards };
}

/** How often a shard was taken over without a handover. */
async function failoversOf({ admin }: CacheClient, shard: number | undefined): Promise<number> {
  const rows = await admin.history();
  return rows.filter(({ kind, shards }) => {
    return kind === "failover" && shard !== undefined && shards.includes(shard);
  }).length;
}

async function runOnHoldfast(basePort: number, apart: boolean) {
  log("starting 3 nodes and 8 applications");
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort });
  const { client } = cluster;
  await using fleet = await LoaderFleet.start(
    { kind: "holdfast", address: cluster.addresses.join(","), timeoutMs, apart },
    layout,
  );
  const items = client.namespace("default");
  const quiet = await runStampede(fleet, "quiet", requests);
  printReport("all miss at once", quiet);
  const changed = await runStampedeWithUpdate(
    fleet,
    "changed",
    () => items.delete("changed-0"),
    async () => {
      const cached = await items.get("changed-0");
      return cached === undefined ? undefined : Buffer.from(cached).toString();
    },
  );
  printReport("the row changes meanwhile", changed);
  const loadStarted = fleet.untilLoads(1);
  const stampede = runStampede(fleet, "killed", requests);
  await loadStarted;
  const slot = slotOf(Buffer.from("killed-0"));
  const shard = client.map.shards.find(({ slots }) => slots.lo <= slot && slot <= slots.hi);
  const victim = shard?.primary?.node ?? "n1";
  const before = await failoversOf(client, shard?.id);
  cluster.program(victim).kill();
  const report = await stampede;
  // On a machine that is busy enough the next primary may lose its lease, too.
  const failovers = (await failoversOf(client, shard?.id)) - before;
  printReport(`${victim}, the primary, is killed meanwhile (${failovers} failovers)`, report);
  return { quiet, changed, killed: { ...report, failovers } };
}

async function runOnRedis(port: number) {
  const version = redisVersion();
  if (version === undefined) return "not installed: skipped (apt-get install redis-server)";
  await using peer = await RedisProcess.start({ port });
  await using fleet = await LoaderFleet.start(
    { kind: "redis", address: `127.0.0.1:${peer.port}` },
    layout,
  );
  const redis = new Redis({ port: peer.port });
  const quiet = await runStampede(fleet, "quiet", requests);
  printReport(`Redis ${version}: all miss at once`, quiet);
  const changed = await runStampedeWithUpdate(
    fleet,
    "changed",
    () => redis.del("changed-0"),
    async () => (await redis.get("changed-0")) ?? undefined,
  );
  printReport("Redis: the row changes meanwhile", changed);
  redis.disconnect();
  return { version, quiet, changed };
}

async function main(): Promise<void> {
  const flags = readFlags({
    json: false,
    // Without in-process request coalescing, so 10,000 requests reach the cluster.
    apart: false,
    "base-port": 9701,
  });
  const basePort = flags["base-port"];
  const { quiet, changed, killed } = await runOnHoldfast(basePort, flags.apart);
  const redis = await runOnRedis(basePort + 150);
  if (typeof redis === "string") log(`Redis is ${redis}`);
  const reports = [quiet, changed, killed];
  const verdict = verdictOf({
    isCorrect: !changed.staleAfterwards && reports.every(({ stale }) => stale === 0),
    isDisrupted:
      quiet.loads !== 1 ||
      killed.loads > 1 + killed.failovers ||
      reports.some(({ errors }) => errors > 0),
  });
  const result = { apart: flags.apart, ...quiet, changed, killed, redis };
  process.stdout.write(flags.json ? `${JSON.stringify(result)}\n` : verdict.text);
  process.exitCode = verdict.code;
}

runMain("demo:stampede", main);
