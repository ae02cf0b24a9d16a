// `holdfast purge`: runs the worker that purges CDN and proxy caches, with its log, health check
// and metrics.

import { HttpServer } from "../api/http/server.js";
import { onEndSignal } from "../platform/end-signals.js";
import { openPinoLogger } from "../platform/pino-logger.js";
import { PrometheusMetrics } from "../platform/prometheus-metrics.js";
import { type PurgeOptions, purgeSettings } from "../purge/purge-options.js";
import { type PurgeStatus, PurgeWorker } from "../purge/purge-worker.js";
import { printFailure } from "./config/failure.js";
import { type FlagSpecs, helpFlag, helpText, parseFlags, UsageError } from "./config/flags.js";
import { readWorkerFile } from "./config/worker-file.js";

const flags: FlagSpecs = {
  config: { value: "FILE", help: "YAML file with cache, purge and namespaces" },
  help: helpFlag,
};
const summary = "Purge pages from CDN and proxy caches when their tags are invalidated.";

async function run(words: readonly string[]): Promise<void> {
  const given = parseFlags(words, flags);
  if (given.has("help")) {
    process.stdout.write(helpText("purge", summary, flags));
    return;
  }
  const path = given.get("config");
  if (path === undefined) throw new UsageError("--config FILE is required; see --help");
  const { options, http } = readWorkerFile(path, process.env, purgeSettings);
  await work(options, http);
}

async function work(options: PurgeOptions, listen: string | undefined): Promise<void> {
  const metrics = new PrometheusMetrics();
  const logger = openPinoLogger({
    onLost: (lines) => metrics.count("holdfast_log_lines_lost_total", lines),
  });
  const reasonOf = (error: unknown) => (error instanceof Error ? error.message : String(error));
  const worker = await PurgeWorker.start(options, {
    onAll: (reason) => logger.warn("purging all pages", { reason }),
    onFailure: (cache, error) => logger.warn("purge failed", { cache, reason: reasonOf(error) }),
    onPurged: (cache, keys, ms) => {
      logger.info("purge completed", { cache, keys: keys?.length ?? "all", ms: Math.ceil(ms) });
    },
    onWarning: (message, fields) => logger.warn(message, fields),
  });
  const server = new HttpServer({
    notReady: () => notReady(worker.status()),
    metricsType: metrics.contentType,
    metrics: () => {
      const { purged, failures, following } = worker.status();
      const total = (name: string, value: number): void => {
        metrics.show({ name, kind: "counter" }, [{ labels: {}, value }]);
      };
      total("holdfast_purged_total", purged);
      total("holdfast_purge_failures_total", failures);
      metrics.gauge("holdfast_purge_followed_shards", following.shards);
      return metrics.text();
    },
  });
  if (listen !== undefined) await server.listen(listen);
  onEndSignal(() => {
    const done = (): void => {
      logger.flush();
      process.exit(0);
    };
    Promise.all([worker.close(), server.close()]).then(done, done);
  });
}

function notReady({ following, errors }: PurgeStatus): string | undefined {
  const [error] = errors;
  if (error !== undefined) return error.join(": ");
  const { shards, of } = following;
  return shards < of ? `receives invalidations from only ${shards} of ${of} shards` : undefined;
}

for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
onEndSignal(() => process.exit(0));
run(process.argv.slice(3)).catch((error: unknown) => {
  printFailure(error);
  process.exit(error instanceof UsageError ? 2 : 1);
});
