// `holdfast origin`: runs an origin worker, which keeps the cache in sync with a database.
// `holdfast origin check` only verifies the database's setup.

import type { PrometheusMetrics } from "../platform/prometheus-metrics.js";
import type { Logger } from "../ports/logger.js";
import { checkOrigin } from "../workers/origin/origin-check.js";
import { type OriginOptions, originSettings } from "../workers/origin/origin-options.js";
import { type OriginStatus, OriginWorker } from "../workers/origin/origin-worker.js";
import { describeDbError } from "../workers/postgres/database.js";
import { type FlagSpecs, type Flags, UsageError } from "./config/flags.js";
import type { WorkerFile } from "./config/worker-file.js";
import {
  exportTotals,
  type RunningWorker,
  readConfig,
  runProgram,
  serveWorker,
} from "./worker-program.js";

const flags: FlagSpecs = {
  config: { value: "FILE", help: "YAML file with cache, postgres, publication and tables" },
  "read-only": { help: "with check: skip the trial writes, which are rolled back" },
};

const summary =
  "Run an origin worker: invalidate items when PostgreSQL rows change, and serve read-through " +
  "and write-through namespaces. With check, print the SQL that the database still needs.";

const isCheck = process.argv[3] === "check";

async function run(given: Flags): Promise<void> {
  const file = readConfig(given, originSettings);
  const isReadOnly = given.has("read-only");
  if (isReadOnly && !isCheck) throw new UsageError("--read-only requires holdfast origin check");
  if (isCheck) await check(file, isReadOnly);
  else await serveWorker(file, start);
}

/** Prints SQL, with the reasons as comments. Exits with 1 if a worker could not run. */
async function check({ options }: WorkerFile<OriginOptions>, isReadOnly: boolean): Promise<void> {
  const onNotice = (text: string) => process.stdout.write(`-- ${text}\n\n`);
  const findings = await checkOrigin(options, { isReadOnly, onNotice });
  for (const { problem, cure, isRequired } of findings) {
    process.stdout.write(`-- ${isRequired ? "needed" : "better"}: ${problem}\n${cure}\n\n`);
  }
  if (findings.length === 0) process.stdout.write("-- the database is ready for a worker\n");
  process.exitCode = findings.some(({ isRequired }) => isRequired) ? 1 : 0;
}

async function start(options: OriginOptions, logger: Logger): Promise<RunningWorker> {
  const findings = await checkOrigin(options, { isReadOnly: true }).catch(() => []);
  for (const { problem, cure, isRequired } of findings) {
    logger[isRequired ? "error" : "warn"](problem, { cure });
  }
  const worker = await OriginWorker.start(options, { logger });
  return {
    notReady: () => notReady(worker.status()),
    measure: (metrics) => measure(worker.status(), metrics),
    close: () => worker.close({ keepsPosition: true }),
  };
}

const importGauges = [
  ["holdfast_import_complete", "isComplete"],
  ["holdfast_import_pending_keys", "pending"],
  ["holdfast_import_skipped_keys", "skipped"],
  ["holdfast_import_different_keys", "different"],
] as const;

function measure(status: OriginStatus, metrics: PrometheusMetrics): void {
  exportTotals(metrics, {
    holdfast_origin_changes_total: status.changes,
    holdfast_origin_invalidated_total: status.invalidated,
    holdfast_origin_loads_total: status.loads,
    holdfast_origin_writes_total: status.writes,
    holdfast_origin_failures_total: status.failures,
    holdfast_origin_inspected_total: status.inspected,
    holdfast_origin_wrong_total: status.wrong,
  });
  metrics.gauge("holdfast_origin_following", status.state === "following" ? 1 : 0);
  metrics.gauge("holdfast_origin_lag_bytes", status.lagBytes);
  metrics.gauge("holdfast_origin_lag_seconds", status.lagMs / 1000);
  for (const [name, field] of importGauges) {
    const rows = status.imports.map((one) => {
      return { labels: { namespace: one.namespace }, value: Number(one[field]) };
    });
    metrics.setRows({ name, kind: "gauge" }, rows);
  }
}

function notReady({ isReady, state, trouble }: OriginStatus): string | undefined {
  return isReady ? undefined : (trouble ?? state);
}

void runProgram({
  usage: "origin [check]",
  summary,
  flags,
  args: process.argv.slice(isCheck ? 4 : 3),
  run,
  describeError: describeDbError,
});
