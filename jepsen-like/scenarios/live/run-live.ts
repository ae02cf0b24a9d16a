// Runs a scenario against real processes, and applies the simulator's checkers to the clients'
// history and the cluster's own reports.

import { writeFileSync } from "node:fs";
import { utf8 } from "../../../src/base/bytes.js";
import { checkHistory } from "../../../src/drill/checkers/history-checks.js";
import { impliedIn } from "../../../src/drill/checkers/implied.js";
import { demand, Violation } from "../../../src/drill/checkers/violation.js";
import { historyText } from "../../../src/drill/history/history-file.js";
import { eventsPathOf, eventsText } from "../../../src/drill/history/run-events.js";
import { slotOf } from "../../../src/model/slot.js";
import { checkCutOff } from "../../invariants/cut-off.js";
import { LiveCluster } from "../../world/live/live-cluster.js";
import { linearizableNamespaces, workloadNamespaces } from "../workload.js";
import { availabilityOf } from "./availability.js";
import {
  HarnessFailure,
  type LiveFailure,
  type LiveOptions,
  type LiveReport,
} from "./live-report.js";
import { LiveRun } from "./live-run.js";
import { type LiveScenario, liveScenarioNamed } from "./live-scenarios.js";
import { maintenanceNemeses } from "./maintenance-nemeses.js";

export const leaseMs = 1000;
/** Milliseconds that boot, the last heal and the final reads may take together. */
const extraMsMax = 300_000;

/** @throws {HarnessFailure} when the run itself failed and says nothing about the cluster */
export async function runLive(
  options: LiveOptions,
  scenario = liveScenarioNamed(options.scenario),
): Promise<LiveReport> {
  const { nodes, shards } = scenario;
  const { basePort } = options;
  await using cluster = await LiveCluster.start({ nodes, shards, leaseMs, basePort });
  return await runOn(cluster, scenario, options);
}

/** Like {@link runLive}, on a running cluster that lacks the workload's namespaces. */
export async function runOn(
  cluster: LiveCluster,
  scenario: LiveScenario,
  options: LiveOptions,
): Promise<LiveReport> {
  await using run = new LiveRun(cluster, scenario, options);
  const failures: LiveFailure[] = [];
  const runCheck = (check: () => void): void => {
    try {
      check();
    } catch (error) {
      failures.push(failureOf(error, options));
    }
  };
  try {
    await within(options.seconds * 1000 + extraMsMax, run.run());
  } catch (error) {
    failures.push(failureOf(error, options));
  }
  const coverage = { ...coverageOf(run), ...(await metricsOf(cluster)) };
  runCheck(() => {
    if (!scenario.nemeses.every((name) => name in maintenanceNemeses)) return;
    const losses = run.watch.count("cold-start") + run.watch.count("promotion");
    demand(losses === 0, "I57", () => "graceful stops lost a shard's items");
  });
  runCheck(() => checkHistory(run.history, workloadNamespaces, factsOf(run)));
  runCheck(() => {
    const { answered, refused } = checkCutOff(run.history, run.cutOffs);
    Object.assign(coverage, { probesAnswered: answered, probesRefused: refused });
  });
  const events = [...run.events, ...run.watch.epochEvents()];
  if (options.history !== undefined) {
    const implied = impliedIn(run.history, events, linearizableNamespaces);
    writeFileSync(options.history, historyText(run.history, implied));
    writeFileSync(eventsPathOf(options.history), eventsText(events));
  }
  if (failures.length > 0) options.log(`the nodes' data stays in ${cluster.keepData()}`);
  return reportOf(options, run, { failures, coverage, events });
}

function reportOf(
  { scenario, seed }: LiveOptions,
  run: LiveRun,
  findings: Pick<LiveReport, "failures" | "coverage" | "events">,
): LiveReport {
  const seconds = run.now() / 1000;
  const { operations } = run.history;
  const ended = (ending: string): number =>
    operations.filter((operation) => operation.ending === ending).length;
  return {
    world: "live",
    scenario,
    seeds: 1,
    seed,
    ...findings,
    seedsPerMinute: Math.round((60 / seconds) * 100) / 100,
    faults: run.faults,
    changes: run.changes,
    skipped: run.skipped,
    indeterminate: run.indeterminate,
    availability: availabilityOf(operations, run.episodes),
    operations: { ok: ended("ok"), fail: ended("fail"), info: ended("info") },
    seconds: Math.round(seconds * 10) / 10,
  };
}

/** Facts that clients cannot see, as far as the cluster reports them. */
function factsOf({ watch, episodes }: LiveRun): Parameters<typeof checkHistory>[2] {
  const longest = Math.max(0, ...episodes.map(({ from, wholeAt }) => wholeAt - from));
  return {
    coldStarts: (_namespace, key) => watch.coldStartsOf(slotOf(utf8(key))),
    // No key is in use for longer than one outage and those adjacent to it.
    clockSlackMs: 2 * longest,
    losses: watch.losses.map(({ shard, toEpoch, keptThrough }) => {
      return { shard, toEpoch, keptThrough, slots: watch.slots.slotsAt(shard, toEpoch) } as never;
    }),
  };
}

function coverageOf({ watch, counts, history }: LiveRun): Record<string, number> {
  const retried = history.operations.filter(({ attempts }) => attempts > 1).length;
  const counted = watch.losses.filter(({ lostCount }) => lostCount !== undefined);
  const lost = counted.reduce((sum, { lostCount = 0 }) => sum + lostCount, 0);
  return {
    failover: watch.count("failover"),
    coldStart: watch.count("cold-start"),
    standbyPromotion: watch.count("promotion"),
    handOver: watch.count("hand-over"),
    handOverAborted: watch.count("hand-over-aborted"),
    fence: watch.count("fence"),
    register: watch.count("register"),
    lossRecords: watch.losses.length,
    lossesCounted: counted.length,
    recordsLost: lost,
    retriedOperations: retried,
    ...counts,
  };
}

/** Sums of the nodes' own counters; nodes that restarted begin at 0. */
async function metricsOf(cluster: LiveCluster): Promise<Record<string, number>> {
  const sums: Record<string, number> = {};
  for (const { httpAddress } of cluster.nodes.values()) {
    const signal = AbortSignal.timeout(3000);
    const reply = await fetch(`http://${httpAddress}/metrics`, { signal }).catch(() => undefined);
    const text = (await reply?.text().catch(() => undefined)) ?? "";
    for (const line of text.split("\n")) {
      const [, kind, value] =
        /^holdfast_replication_events_total\{kind="([^"]+)"[^}]*\} (\d+)/.exec(line) ?? [];
      if (kind !== undefined) sums[kind] = (sums[kind] ?? 0) + Number(value);
    }
  }
  return sums;
}

/** Converts a violation to a failure. Any other error is inconclusive. */
function failureOf(error: unknown, { scenario, seed }: LiveOptions): LiveFailure {
  if (error instanceof HarnessFailure) throw error;
  if (!(error instanceof Violation)) {
    const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
    throw new HarnessFailure(`the run failed by itself: ${reason}`, { cause: error });
  }
  const replay = `npm run chaos -- --world live --scenario ${scenario} --seed ${seed}`;
  return { seed, invariant: error.invariant, message: error.message, replay };
}

async function within<T>(ms: number, work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    const reason = new HarnessFailure(`the run did not end within ${ms} ms`);
    timer = setTimeout(() => reject(reason), ms);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
