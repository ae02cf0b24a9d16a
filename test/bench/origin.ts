// `npm run bench -- origin`: 10,000 callers hit a cold cache in front of a database that allows 30
// concurrent loads. Also for nested loads, while a node is killed, and after the database has
// failed for a while.

import { setTimeout as delay } from "node:timers/promises";
import { type BurstReport, LoaderFleet } from "../demo/loaders/fleet.js";
import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";

const budget = 30;
const namespace = "behind";
const burst = { keys: 300, callers: 10_000, timeoutMs: 5000 };
/** Callers with a one-second timeout that check for recovery. */
const probe = { keys: 30, callers: 400, timeoutMs: 1000 };
const downMs = 5000;
const recoveryMsMax = 30_000;

function reportLine(what: string, { loads, most, failed, failures, tookMs }: BurstReport): string {
  const errors = failed === 0 ? "nobody failed" : `${failed} failed: ${JSON.stringify(failures)}`;
  const line = `${what}: ${loads} loads, ${most} at once, ${errors}, ${tookMs} ms`;
  log(line);
  return line;
}

/** Fails the database under load. Returns how long callers were affected after it recovered. */
async function measureRecovery(fleet: LoaderFleet): Promise<number> {
  fleet.isDown = true;
  const duringOutage = fleet.run({ ...burst, callers: 2000, prefix: "down", timeoutMs: downMs });
  await delay(downMs);
  fleet.isDown = false;
  const since = performance.now();
  await duringOutage;
  for (let round = 0; performance.now() - since < recoveryMsMax; round++) {
    const startedAt = performance.now();
    const { failed } = await fleet.run({ ...probe, prefix: `after-${round}` });
    if (failed === 0) return Math.round(startedAt - since);
  }
  return recoveryMsMax;
}

async function bench({ basePort }: BenchOptions): Promise<BenchResult> {
  log("starting 3 nodes and 4 applications");
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort });
  const config = { origin_concurrency: `${budget}`, origin_timeout: "5s", max_bytes: "32mb" };
  await cluster.client.admin.createNamespace(namespace, config);
  await using fleet = await LoaderFleet.start({
    kind: "holdfast",
    address: cluster.addresses.join(","),
    namespace,
  });
  await fleet.run({ ...probe, prefix: "first" });
  const steady = await fleet.run({ ...burst, prefix: "cold" });
  const lines = [reportLine("cold start", steady)];
  const nested = await fleet.run({ ...burst, keys: 100, parts: 3, prefix: "nested" });
  lines.push(reportLine("cold start of 100 pages with three parts each", nested));
  const loadsStarted = fleet.untilLoads(100);
  const storm = fleet.run({ ...burst, prefix: "killed" });
  await loadsStarted;
  cluster.program("n2").kill();
  const killed = await storm;
  lines.push(reportLine("cold start, and a node is killed", killed));
  const recoveryMs = await measureRecovery(fleet);
  lines.push(`all is normal ${recoveryMs} ms after the database`);
  const loadsMax = Math.max(steady.most, nested.most, killed.most);
  const failed = steady.failed + nested.failed + killed.failed;
  return {
    versions: { holdfast: holdfastVersion() },
    text: lines.join("\n"),
    record: { budget, loadsMax, loadsSteady: steady.most, failed, recoveryMs },
  };
}

runBench("bench origin", bench);
