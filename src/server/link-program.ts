// `holdfast link`: runs the worker that forwards invalidations to other regions' clusters, with its
// log, health check and metrics.

import { HttpServer } from "../api/http/server.js";
import { type LinkWorkerOptions, linkSettings } from "../link/link-options.js";
import { type LinkStatus, LinkWorker } from "../link/link-worker.js";
import { onEndSignal } from "../platform/end-signals.js";
import { openPinoLogger } from "../platform/pino-logger.js";
import { PrometheusMetrics } from "../platform/prometheus-metrics.js";
import { printFailure } from "./config/failure.js";
import { type FlagSpecs, helpFlag, helpText, parseFlags, UsageError } from "./config/flags.js";
import { readWorkerFile } from "./config/worker-file.js";

const flags: FlagSpecs = {
  config: { value: "FILE", help: "YAML file with cache, targets and state" },
  help: helpFlag,
};
const summary = "Forward this region's invalidations to the clusters of other regions.";

async function run(words: readonly string[]): Promise<void> {
  const given = parseFlags(words, flags);
  if (given.has("help")) {
    process.stdout.write(helpText("link", summary, flags));
    return;
  }
  const path = given.get("config");
  if (path === undefined) throw new UsageError("--config FILE is required; see --help");
  const { options, http } = readWorkerFile(path, process.env, linkSettings);
  await work(options, http);
}

async function work(options: LinkWorkerOptions, listen: string | undefined): Promise<void> {
  const metrics = new PrometheusMetrics();
  const logger = openPinoLogger({
    onLost: (lines) => metrics.count("holdfast_log_lines_lost_total", lines),
  });
  const worker = await LinkWorker.start(options, {
    onInfo: (message, fields) => logger.info(message, fields),
    onWarning: (message, fields) => logger.warn(message, fields),
  });
  const server = new HttpServer({
    notReady: () => notReady(worker.status()),
    metricsType: metrics.contentType,
    metrics: () => {
      const total = (name: string, count: "delivered" | "gaps"): void => {
        const rows = worker
          .status()
          .map((one) => ({ labels: { link: one.name }, value: one[count] }));
        metrics.show({ name, kind: "counter" }, rows);
      };
      total("holdfast_link_delivered_total", "delivered");
      total("holdfast_link_gaps_total", "gaps");
      return metrics.text();
    },
  });
  if (listen !== undefined) await server.listen(listen);
  logger.info("link worker started", {
    links: worker
      .status()
      .map(({ name }) => name)
      .join(","),
  });
  // Under `holdfast dev`, the worker ends with its starter.
  process.once("disconnect", () => process.kill(process.pid, "SIGTERM"));
  onEndSignal(() => {
    const done = (): void => {
      logger.flush();
      process.exit(0);
    };
    Promise.all([worker.close(), server.close()]).then(done, done);
  });
}

/** An unreachable target does not count: it must not block a rollout in this region. */
function notReady(links: readonly LinkStatus[]): string | undefined {
  const behind = links.find(({ following }) => following.shards < following.of);
  const { shards, of } = behind?.following ?? {};
  return behind && `link ${behind.name} receives invalidations from only ${shards} of ${of} shards`;
}

for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
onEndSignal(() => process.exit(0));
run(process.argv.slice(3)).catch((error: unknown) => {
  printFailure(error);
  process.exit(error instanceof UsageError ? 2 : 1);
});
