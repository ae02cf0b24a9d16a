// `holdfast origin`: runs an origin worker, which keeps the cache in sync with a database.
// `holdfast origin check` only verifies the database's setup.

import { HttpServer } from "../api/http/server.js";
import { databaseTrouble } from "../origin/database.js";
import { checkOrigin } from "../origin/origin-check.js";
import { type OriginOptions, originSettings } from "../origin/origin-options.js";
import { type OriginStatus, OriginWorker } from "../origin/origin-worker.js";
import { onEndSignal } from "../platform/end-signals.js";
import { openPinoLogger } from "../platform/pino-logger.js";
import { PrometheusMetrics } from "../platform/prometheus-metrics.js";
import { printFailure } from "./config/failure.js";
import { type FlagSpecs, helpFlag, helpText, parseFlags, UsageError } from "./config/flags.js";
import { readWorkerFile, type WorkerFile } from "./config/worker-file.js";

const flags: FlagSpecs = {
  config: { value: "FILE", help: "YAML file with cache, postgres, publication and tables" },
  "read-only": { help: "with check: skip the trial writes, which are rolled back" },
  help: helpFlag,
};

const summary =
  "Run an origin worker: invalidate items when PostgreSQL rows change, and serve read-through " +
  "and write-through namespaces. With check, print the SQL that the database still needs.";

async function run(words: readonly string[]): Promise<void> {
  const isCheck = words[0] === "check";
  const given = parseFlags(isCheck ? words.slice(1) : words, flags);
  if (given.has("help")) {
    process.stdout.write(helpText("origin [check]", summary, flags));
    return;
  }
  const path = given.get("config");
  if (path === undefined) throw new UsageError("--config FILE is required; see --help");
  const file = readWorkerFile(path, process.env, originSettings);
  const isReadOnly = given.has("read-only");
  if (isReadOnly && !isCheck) throw new UsageError("--read-only requires holdfast origin check");
  if (isCheck) await check(file, isReadOnly);
  else await work(file);
}

/** Prints SQL, with the reasons as comments. Exits with 1 if a worker could not run. */
async function check({ options }: WorkerFile<OriginOptions>, isReadOnly: boolean): Promise<void> {
  const onRemark = (text: string) => process.stdout.write(`-- ${text}; check again later\n\n`);
  const findings = await checkOrigin(options, { isReadOnly, onRemark });
  for (const { problem, cure, isNeeded } of findings) {
    process.stdout.write(`-- ${isNeeded ? "needed" : "better"}: ${problem}\n${cure}\n\n`);
  }
  if (findings.length === 0) process.stdout.write("-- the database is ready for a worker\n");
  process.exitCode = findings.some(({ isNeeded }) => isNeeded) ? 1 : 0;
}

async function work({ options, http }: WorkerFile<OriginOptions>): Promise<void> {
  const metrics = new PrometheusMetrics();
  const logger = openPinoLogger({
    onLost: (lines) => metrics.count("holdfast_log_lines_lost_total", lines),
  });
  for (const { problem, cure, isNeeded } of await checkOrigin(options, { isReadOnly: true }).catch(
    () => [],
  )) {
    logger[isNeeded ? "error" : "warn"](problem, { cure });
  }
  const worker = await OriginWorker.start(options, { logger });
  const server = new HttpServer({
    notReady: () => notReady(worker.status()),
    metricsType: metrics.contentType,
    metrics: () => {
      measure(worker.status(), metrics);
      return metrics.text();
    },
  });
  if (http !== undefined) await server.listen(http);
  onEndSignal(() => {
    const closing = Promise.all([worker.close({ keepsPosition: true }), server.close()]);
    const done = (): void => {
      logger.flush();
      process.exit(0);
    };
    closing.then(done, done);
  });
}

const importGauges = [
  ["holdfast_import_complete", "isComplete"],
  ["holdfast_import_pending_keys", "pending"],
  ["holdfast_import_skipped_keys", "skipped"],
  ["holdfast_import_different_keys", "different"],
] as const;

function measure(status: OriginStatus, metrics: PrometheusMetrics): void {
  const { changes, invalidated, loads, writes, failures, inspected, wrong } = status;
  const total = (name: string, value: number): void => {
    metrics.show({ name, kind: "counter" }, [{ labels: {}, value }]);
  };
  total("holdfast_origin_changes_total", changes);
  total("holdfast_origin_invalidated_total", invalidated);
  total("holdfast_origin_loads_total", loads);
  total("holdfast_origin_writes_total", writes);
  total("holdfast_origin_failures_total", failures);
  total("holdfast_origin_inspected_total", inspected);
  total("holdfast_origin_wrong_total", wrong);
  metrics.gauge("holdfast_origin_following", status.state === "following" ? 1 : 0);
  metrics.gauge("holdfast_origin_lag_bytes", status.lagBytes);
  for (const [name, field] of importGauges) {
    const rows = status.imports.map((one) => {
      return { labels: { namespace: one.namespace }, value: Number(one[field]) };
    });
    metrics.show({ name, kind: "gauge" }, rows);
  }
}

function notReady({ state, trouble }: OriginStatus): string | undefined {
  // It has no log to follow.
  if (state === "serving") return trouble;
  return state === "following" || state === "waiting" ? undefined : (trouble ?? state);
}

for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
onEndSignal(() => process.exit(0));
run(process.argv.slice(3)).catch((error: unknown) => {
  printFailure(databaseTrouble(error));
  process.exit(error instanceof UsageError ? 2 : 1);
});
