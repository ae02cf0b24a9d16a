// `npm run chaos -- --world live`: one run against real processes, and its results.

import { takeCheckCounts } from "../../src/drill/checkers/violation.js";
import { runPage } from "../../src/drill/report/run-page.js";
import { hasPassed, type RunOutcome, sumOf } from "../../src/drill/report/verdict.js";
import { HarnessFailure, type LiveReport } from "../scenarios/live/live-report.js";
import { runLive } from "../scenarios/live/run-live.js";
import { faultGaps } from "../scenarios/scenarios.js";
import { makeParentDir, readRun, writeText } from "./files.js";
import type { Options } from "./options.js";
import {
  countsText,
  faultLines,
  finish,
  guaranteeLines,
  quantilesText,
  replayLines,
} from "./print.js";

/** The exit code is 1 if a check or the harness fails. */
export async function liveCommand(options: Options, scenario: string): Promise<number> {
  const { firstSeed: seed, minutes = 1, basePort, report: page, json, trace } = options;
  const defaultPath = page === undefined ? undefined : `.test-results/chaos/live-${seed}.jsonl`;
  const history = options.history ?? defaultPath;
  if (history !== undefined) makeParentDir(history);
  const out = json ? process.stderr : process.stdout;
  const log = (line: string): void => void (trace || !json ? out.write(`${line}\n`) : undefined);
  let report: LiveReport;
  try {
    report = await runLive({
      scenario,
      seconds: minutes * 60,
      seed,
      basePort,
      history,
      log,
    });
  } catch (error) {
    if (!(error instanceof HarnessFailure)) throw error;
    process.stderr.write(`${error.message}\n`);
    if (json) process.stdout.write(`${JSON.stringify(harnessObject(scenario, seed, error))}\n`);
    return 1;
  }
  const { ok, fail, info } = report.operations;
  const outcome: RunOutcome = {
    operations: ok + fail + info,
    faults: sumOf(report.faults),
    checks: takeCheckCounts(),
    failedBy: report.failures.map(({ invariant }) => invariant),
    gaps: ok === 0 ? ["no operation succeeded"] : faultGaps(scenario, report.faults),
  };
  if (page !== undefined && history !== undefined) {
    const failures = report.failures.map(({ invariant: by, message }) => ({ by, message }));
    const title = `live ${scenario}, seed ${seed}`;
    writeText(page, runPage({ title, ...readRun(history), failures, outcome }));
  }
  const { events: _, ...summary } = report;
  if (!json) process.stdout.write(liveText(report, outcome, options.verbose));
  return finish({ code: hasPassed(outcome) ? 0 : 1, summary, outcome }, json);
}

/** The harness failed. That says nothing about the cluster, but the run does not pass. */
function harnessObject(scenario: string, seed: number, { message }: Error): object {
  const replay = `npm run chaos -- --world live --scenario ${scenario} --seed ${seed}`;
  const failures = [{ seed, checker: "harness", message, replay }];
  return {
    world: "live",
    scenario,
    seeds: 1,
    failures,
    seedsPerMinute: 0,
    faults: {},
    coverage: {},
  };
}

function liveText(report: LiveReport, outcome: RunOutcome, verbose: boolean): string {
  const { scenario, seed, seconds, operations, availability, failures } = report;
  const { ok, fail, info } = operations;
  const gaps = availability.nemeses.map(({ name, episodes, longestGapMs, failovers }) => {
    const failover = failovers === undefined ? "" : `, failover ${quantilesText(failovers)}`;
    return `  ${name} × ${episodes}: longest gap ${longestGapMs} ms${failover}`;
  });
  const counters = [
    `skipped: ${countsText(report.skipped)}`,
    `indeterminate: ${countsText(report.indeterminate)}`,
    `coverage: ${countsText(report.coverage)}`,
  ];
  return [
    `live ${scenario}, seed ${seed}: ${seconds} s, ` +
      `${ok} operations ok, ${fail} failed, ${info} indeterminate`,
    ...faultLines(report.faults),
    ...(sumOf(report.changes) === 0 ? [] : [`changes: ${countsText(report.changes)}`]),
    ...guaranteeLines(outcome, verbose),
    "",
    ...(verbose ? counters : []),
    ...gaps,
    `failover ${quantilesText(availability.failovers)}`,
    ...failures.map(({ message }) => message),
    ...replayLines(failures),
    "",
  ].join("\n");
}
