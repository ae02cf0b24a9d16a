// `holdfast link`: runs the worker that forwards invalidations to other regions' clusters.

import type { PrometheusMetrics } from "../platform/prometheus-metrics.js";
import type { Logger } from "../ports/logger.js";
import { type LinkWorkerOptions, linkSettings } from "../workers/link/link-options.js";
import { type LinkStatus, LinkWorker } from "../workers/link/link-worker.js";
import { type RunningWorker, readConfig, runProgram, serveWorker } from "./worker-program.js";

async function start(options: LinkWorkerOptions, logger: Logger): Promise<RunningWorker> {
  const worker = await LinkWorker.start(options, {
    onInfo: (message, fields) => logger.info(message, fields),
    onWarning: (message, fields) => logger.warn(message, fields),
  });
  const names = worker.status().map(({ name }) => name);
  logger.info("link worker started", { links: names.join(",") });
  return {
    notReady: () => notReady(worker.status()),
    measure: (metrics) => measure(worker.status(), metrics),
    close: () => worker.close(),
  };
}

function measure(links: readonly LinkStatus[], metrics: PrometheusMetrics): void {
  const total = (name: string, count: "delivered" | "gaps"): void => {
    const rows = links.map((link) => ({ labels: { link: link.name }, value: link[count] }));
    metrics.setRows({ name, kind: "counter" }, rows);
  };
  total("holdfast_link_delivered_total", "delivered");
  total("holdfast_link_gaps_total", "gaps");
}

/** An unreachable target does not count: it must not block a rollout in this region. */
function notReady(links: readonly LinkStatus[]): string | undefined {
  const lagging = links.find(({ following }) => following.shards < following.of);
  const { shards, of } = lagging?.following ?? {};
  return (
    lagging && `link ${lagging.name} receives invalidations from only ${shards} of ${of} shards`
  );
}

// Under `holdfast dev`, the worker stops when its parent disconnects or exits. A real signal would
// end it at once on Windows.
process.once("disconnect", () => process.emit("SIGTERM", "SIGTERM"));
if (process.send !== undefined && !process.connected) process.exit(0);

void runProgram({
  usage: "link",
  summary: "Forward this region's invalidations to the clusters of other regions.",
  flags: { config: { value: "FILE", help: "YAML file with cache and targets" } },
  run: (flags) => serveWorker(readConfig(flags, linkSettings), start),
});
