// `holdfast purge`: runs the worker that purges CDN and proxy caches.

import type { Logger } from "../ports/logger.js";
import { type PurgeOptions, purgeSettings } from "../workers/purge/purge-options.js";
import { PurgeWorker } from "../workers/purge/purge-worker.js";
import {
  exportTotals,
  type RunningWorker,
  readConfig,
  runProgram,
  serveWorker,
} from "./worker-program.js";

async function start(options: PurgeOptions, logger: Logger): Promise<RunningWorker> {
  const reasonOf = (error: unknown) => (error instanceof Error ? error.message : String(error));
  const worker = await PurgeWorker.start(options, {
    onFullPurge: (reason) => logger.warn("purging all pages", { reason }),
    onFailure: (cache, error) => logger.warn("purge failed", { cache, reason: reasonOf(error) }),
    onPurged: (cache, keys, ms) => {
      logger.info("purge completed", { cache, keys: keys?.length ?? "all", ms: Math.ceil(ms) });
    },
    onWarning: (message, fields) => logger.warn(message, fields),
  });
  return {
    notReady: () => worker.status().problem,
    measure: (metrics) => {
      const { purged, failures, following } = worker.status();
      exportTotals(metrics, {
        holdfast_purged_total: purged,
        holdfast_purge_failures_total: failures,
      });
      metrics.gauge("holdfast_purge_followed_shards", following.shards);
    },
    close: () => worker.close(),
  };
}

void runProgram({
  usage: "purge",
  summary: "Purge pages from CDN and proxy caches when their tags are invalidated.",
  flags: { config: { value: "FILE", help: "YAML file with cache, purge and namespaces" } },
  run: (flags) => serveWorker(readConfig(flags, purgeSettings), start),
});
