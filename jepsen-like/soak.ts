// `npm run soak`: the live swarm on one full cluster, for a long time, with one node that is never
// restarted. Each segment's history is checked and then discarded, which bounds the suite's memory.

import { checkGrowth, type ResourceSeries, samplesMin } from "../src/drill/checkers/growth.js";
import { takeCheckCounts, Violation } from "../src/drill/checkers/violation.js";
import { runPage } from "../src/drill/report/run-page.js";
import { addCounts, hasPassed, sumOf, verdictText } from "../src/drill/report/verdict.js";
import { readFlags, runMain } from "../test/support/command-line.js";
import { operatorNamespaces } from "./admin-history.js";
import { makeParentDir, readRun, writeText } from "./command/files.js";
import { countsText, faultLines } from "./command/print.js";
import { boot } from "./scenarios/live/healing.js";
import { liveScenarioNamed } from "./scenarios/live/live-scenarios.js";
import { leaseMs, runOn } from "./scenarios/live/run-live.js";
import { workloadNamespaces } from "./scenarios/workload.js";
import { Filler } from "./world/live/filler.js";
import { LiveCluster } from "./world/live/live-cluster.js";
import { defaultBasePort } from "./world/live/live-ports.js";
import { ResourceSampler } from "./world/live/resource-sampler.js";

const flags = readFlags({
  minutes: 60,
  seed: 1,
  report: ".test-results/chaos/soak.html",
  "base-port": defaultBasePort,
});
const history = ".test-results/chaos/soak.jsonl";
const scenario = { ...liveScenarioNamed("swarm"), namespaceBytes: "2mb" };
const segmentMs = 120_000;
const steadyNode = "n1";

type Totals = {
  readonly faults: Record<string, number>;
  readonly changes: Record<string, number>;
  readonly failures: { readonly by: string; readonly message: string }[];
  operations: number;
  promotions: number;
};

const log = (line: string): void => void process.stdout.write(`${line}\n`);

async function runSegments(cluster: LiveCluster, filler: Filler): Promise<Totals> {
  const totals: Totals = { faults: {}, changes: {}, failures: [], operations: 0, promotions: 0 };
  const endsAt = performance.now() + flags.minutes * 60_000;
  for (let { seed } = flags; ; seed++) {
    const leftMs = endsAt - performance.now();
    log(`segment with seed ${seed}; ${Math.ceil(leftMs / 60_000)} min left`);
    const seconds = Math.min(segmentMs, leftMs) / 1000;
    const report = await runOn(cluster, scenario, {
      scenario: "swarm",
      seconds,
      seed,
      history,
      log,
    });
    addCounts(totals.faults, report.faults);
    addCounts(totals.changes, report.changes);
    totals.operations += sumOf(report.operations);
    totals.promotions += report.coverage["standbyPromotion"] ?? 0;
    totals.failures.push(...report.failures.map(({ invariant: by, message }) => ({ by, message })));
    if (totals.failures.length > 0 || performance.now() >= endsAt) return totals;
    for (const name of [...workloadNamespaces.map((one) => one.name), ...operatorNamespaces]) {
      await cluster.operator.deleteNamespace(name);
    }
    await filler.fill();
  }
}

function gapsOf(resources: ResourceSeries): string[] {
  const samples = resources.get(steadyNode) ?? [];
  if (samples.length < samplesMin) return ["too few samples to judge growth"];
  return new Set(samples.map(({ pid }) => pid)).size > 1 ? [`${steadyNode} was restarted`] : [];
}

/** Writes the report, whose timeline shows the last segment, and returns whether the run passed. */
function conclude(totals: Totals, resources: ResourceSeries): boolean {
  const { faults, changes, failures, operations } = totals;
  try {
    checkGrowth(resources);
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    failures.push({ by: error.invariant, message: error.message });
  }
  const outcome = {
    operations,
    faults: sumOf(faults),
    checks: takeCheckCounts(),
    failedBy: failures.map(({ by }) => by),
    gaps: gapsOf(resources),
  };
  const title = `soak of ${flags.minutes} minutes, seed ${flags.seed}`;
  writeText(flags.report, runPage({ title, ...readRun(history), failures, outcome, resources }));
  for (const line of [...faultLines(faults), ...failures.map(({ message }) => message)]) log(line);
  log(`standbys promoted: ${totals.promotions}`);
  log(`changes: ${countsText(changes)}\nreport: ${flags.report}\n${verdictText(outcome)}`);
  return hasPassed(outcome);
}

runMain("soak", async () => {
  makeParentDir(history);
  const { nodes, shards } = scenario;
  const options = { nodes, shards, leaseMs, basePort: flags["base-port"] };
  await using cluster = await LiveCluster.start({ ...options, config: { memory: "24mb" } });
  cluster.node(steadyNode).isNeverRestarted = true;
  await boot(cluster);
  await using filler = await Filler.start(cluster);
  await filler.fill();
  using sampler = new ResourceSampler(cluster, flags.minutes * 60_000);
  const totals = await runSegments(cluster, filler).catch((error: unknown) => {
    log(`the nodes' data stays in ${cluster.keepData()}`);
    throw error;
  });
  process.exitCode = conclude(totals, sampler.series) ? 0 : 1;
});
