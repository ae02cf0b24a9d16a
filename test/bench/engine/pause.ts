// A node's event loop pauses, compared with a concurrent idle process that shows the machine's own
// noise.

import { log, type TimeBudget } from "../../support/command-line.js";
import { median, rounded } from "../../support/samples.js";
import type { LoadResult } from "./event-loop.js";
import type { Pause } from "./lateness.js";
import type { MixedResult, SurgeResult, SwitchResult } from "./pause-subject.js";
import { startSubject } from "./subject.js";

/** The result of a one-time operation, and the idle process's pauses during it. */
type WithControl<Result> = Result & { readonly controlPause: Pause };

export type PauseResult = {
  readonly runs: number;
  readonly runMs: number;
  /** The median of each quantile over the runs. */
  readonly pause: Pause;
  readonly controlPause: Pause;
  readonly mixed: readonly MixedResult[];
};

export type SurgeStats = {
  readonly expiry: WithControl<SurgeResult>;
  readonly policySwitch: WithControl<SwitchResult>;
};

export type PauseOptions = {
  readonly items: number;
  readonly runs: number;
  readonly runMs: number;
};

const surgeMs = 8000;
const switchMs = 3000;

/** Mixed load on a full cache, as often as time allows. */
export async function measurePauses(
  options: PauseOptions,
  budget: TimeBudget,
): Promise<PauseResult> {
  const { items, runs, runMs } = options;
  await using control = await startSubject<LoadResult>("idle");
  await using node = await startSubject<MixedResult>("pause", "", String(items));
  log(`pauses: filling the budget with ${items} items`);
  await node.call("fill", 0);
  const mixed: MixedResult[] = [];
  const idle: LoadResult[] = [];
  for (let run = 1; run <= runs && (run === 1 || budget.fits(runMs)); run++) {
    log(`pauses: run ${run} of ${runs}`);
    const [busy, idleResult] = await Promise.all([
      node.call("run", runMs),
      control.call("run", runMs),
    ]);
    mixed.push(busy);
    idle.push(idleResult);
  }
  return {
    runs: mixed.length,
    runMs,
    pause: mediansOf(mixed),
    controlPause: mediansOf(idle),
    mixed,
  };
}

/** Measures the simultaneous expiry of `items` items, and a policy change at that size. */
export async function measureSurge(items: number): Promise<SurgeStats> {
  await using control = await startSubject<LoadResult>("idle");
  await using node = await startSubject<unknown>("surge", "", String(items));
  const withControl = async <Result>(name: string, ms: number): Promise<WithControl<Result>> => {
    const [result, idle] = await Promise.all([
      node.call(name, ms) as Promise<Result>,
      control.call("run", ms),
    ]);
    return { ...result, controlPause: idle.pause };
  };
  log(`pauses: ${items} items expire at one moment`);
  await node.call("fill", 0);
  const expiry = await withControl<SurgeResult>("expire", surgeMs);
  log(`pauses: another policy for ${items} items`);
  const policySwitch = await withControl<SwitchResult>("switchPolicy", switchMs);
  return { expiry, policySwitch };
}

function mediansOf(runs: readonly LoadResult[]): Pause {
  const medianOf = (name: keyof Pause) => rounded(median(runs.map((run) => run.pause[name])));
  return {
    p50: medianOf("p50"),
    p99: medianOf("p99"),
    p999: medianOf("p999"),
    max: medianOf("max"),
  };
}
