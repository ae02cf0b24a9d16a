// Common code of the worker programs: flags, the configuration file, logging, the health and
// metrics endpoint, shutdown and exit codes.

import { HttpServer } from "../api/http/server.js";
import { onStopRequest, onTerminationSignal } from "../platform/end-signals.js";
import { openPinoLogger } from "../platform/pino-logger.js";
import { PrometheusMetrics } from "../platform/prometheus-metrics.js";
import type { Logger } from "../ports/logger.js";
import { printFailure } from "./config/failure.js";
import {
  type FlagSpecs,
  type Flags,
  helpFlag,
  helpText,
  parseFlags,
  UsageError,
} from "./config/flags.js";
import { readWorkerFile, type WorkerFile } from "./config/worker-file.js";

type Program = {
  /** The text after `holdfast` in the usage line. */
  readonly usage: string;
  readonly summary: string;
  readonly flags: FlagSpecs;
  /** Default: the arguments after the subcommand. */
  readonly args?: readonly string[];
  readonly run: (flags: Flags) => Promise<void>;
  readonly describeError?: (error: unknown) => string;
};

export type RunningWorker = {
  /** Why `/readyz` fails; undefined means ready. */
  readonly notReady: () => string | undefined;
  /** Called before each scrape. */
  readonly measure: (metrics: PrometheusMetrics) => void;
  readonly close: () => Promise<void>;
};

/** Runs a subcommand. Exits with 2 after a usage error, and with 1 after any other. */
export async function runProgram(program: Program): Promise<void> {
  // A closed log pipe must not end the process.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
  onTerminationSignal(() => process.exit(0));
  const specs = { ...program.flags, help: helpFlag };
  try {
    const flags = parseFlags(program.args ?? process.argv.slice(3), specs);
    if (flags.has("help")) process.stdout.write(helpText(program.usage, program.summary, specs));
    else await program.run(flags);
  } catch (error) {
    printFailure(program.describeError?.(error) ?? error);
    process.exit(error instanceof UsageError ? 2 : 1);
  }
}

/** @throws {UsageError} unless `--config` names a valid file */
export function readConfig<Options>(
  flags: Flags,
  validate: (options: Options) => unknown,
): WorkerFile<Options> {
  const path = flags.get("config");
  if (path === undefined) throw new UsageError("--config FILE is required; see --help");
  return readWorkerFile(path, process.env, validate);
}

/** Starts a worker and its HTTP endpoint, and closes both on a termination signal. */
export async function serveWorker<Options>(
  { options, http }: WorkerFile<Options>,
  start: (options: Options, logger: Logger) => Promise<RunningWorker>,
): Promise<void> {
  const metrics = new PrometheusMetrics();
  const logger = openPinoLogger({
    onLost: (lines) => metrics.count("holdfast_log_lines_lost_total", lines),
  });
  const worker = await start(options, logger);
  const server = new HttpServer({
    notReady: worker.notReady,
    metricsType: metrics.contentType,
    metrics: () => {
      worker.measure(metrics);
      return metrics.text();
    },
  });
  onStopRequest(() => {
    void Promise.allSettled([worker.close(), server.close()]).then(() => {
      logger.flush();
      process.exit(0);
    });
  });
  if (http !== undefined) await server.listen(http);
}

/** Publishes counters without labels, which the worker counts itself. */
export function exportTotals(
  metrics: PrometheusMetrics,
  totals: Readonly<Record<string, number>>,
): void {
  for (const [name, value] of Object.entries(totals)) {
    metrics.setRows({ name, kind: "counter" }, [{ labels: {}, value }]);
  }
}
