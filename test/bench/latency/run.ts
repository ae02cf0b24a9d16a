// `npm run bench -- latency`: read latency on three nodes with five million items, at rest and
// during background work, beside Redis Cluster and the latest release. Needs 8 GB.

import { writeFileSync } from "node:fs";
import { table } from "../../../cli/output/table.js";
import { UsageError } from "../../../src/server/config/flags.js";
import { latestRelease } from "../../compat/releases.js";
import { shippedBuildOf } from "../../compat/upgrade/release-build.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion, repoRoot } from "../../support/machine.js";
import { RedisCluster } from "../../support/redis-cluster.js";
import { newestRedis } from "../../support/redis-server.js";
import { rounded } from "../../support/samples.js";
import { measureHoldfast } from "./holdfast-phases.js";
import { firstReadItem } from "./items.js";
import { plot, type Row } from "./plot.js";
import type { PathName, Phases } from "./reader.js";
import { fillRedis, measureRedis } from "./redis-phases.js";

const pathNames: Readonly<Record<PathName, string>> = {
  empty: "No request",
  near: "Near cache hit",
  sdk: "SDK",
  proxy: "Proxy port",
  grpc: "gRPC",
  redis: "Redis Cluster",
};

async function bench(options: BenchOptions): Promise<BenchResult> {
  const { basePort, quick, only } = options;
  const items = options.items || (quick ? 300_000 : 5_000_000);
  if (items < 2 * firstReadItem) throw new UsageError(`--items: at least ${2 * firstReadItem}`);
  const isChosen = (part: string): boolean => only?.has(part) ?? true;
  const peer = isChosen("redis") ? newestRedis() : undefined;
  await using cluster =
    peer && (await RedisCluster.start(basePort + 150, { program: peer.program, replicas: true }));
  if (cluster) await fillRedis(cluster, items);
  const redisPort = cluster?.masters[0]?.port;
  const plan = { basePort, items, phaseMs: quick ? 4000 : 15_000, redisPort };
  let [baseline, current, redis]: [Phases, Phases, Phases] = [{}, {}, {}];
  if (isChosen("baseline")) {
    log("the latest release");
    baseline = await measureHoldfast(shippedBuildOf(latestRelease.commit), plan);
  }
  if (isChosen("current")) {
    log("this checkout");
    current = await measureHoldfast(repoRoot, plan, async (reader) => {
      if (cluster) redis = await measureRedis(cluster, reader);
    });
  }
  if (options.plot !== "") writeFileSync(options.plot, plot(rowsOf(current, redis)));
  const [before, now] = [ratiosOf(baseline, baseline, redis), ratiosOf(current, baseline, redis)];
  const ratios = Object.keys(now).map((name) => [name, before[name] ?? "", now[name] ?? ""]);
  return {
    versions: { Holdfast: holdfastVersion(), ...(peer && { peer: peer.name }) },
    text: [
      `${items} items, latency in ms`,
      latencyTable(rowsOf(isChosen("current") ? current : baseline, redis)),
      table([{ head: "RATIO" }, { head: "LATEST RELEASE" }, { head: "THIS CHECKOUT" }], ratios),
    ].join("\n\n"),
    record: { items, ...now, phases: current, redis, baseline: { ...before, phases: baseline } },
  };
}

/** A ratio is null if one of its parts was not measured. */
function ratiosOf(phases: Phases, baseline: Phases, peer: Phases): Record<string, number | null> {
  const ratio = (a?: number, b?: number) => (a && b ? rounded(a / b) : null);
  const { sdk, redis } = phases.rest?.paths ?? {};
  const p99ToRedis = (phase: keyof Phases) =>
    ratio(phases[phase]?.paths.sdk?.p99, peer[phase]?.paths.redis?.p99);
  const toRedis = {
    restP99Ratio: ratio(sdk?.p99, redis?.p99),
    moveP99ToRedis: p99ToRedis("move"),
    restartP99ToRedis: p99ToRedis("restart"),
    rebuildP99ToRedis: p99ToRedis("rebuild"),
  };
  const compared = Object.values(toRedis);
  return {
    restP50Ratio: ratio(sdk?.p50, redis?.p50),
    ...toRedis,
    worstP99ToRedis: compared.every((one) => one !== null) ? Math.max(...compared) : null,
    invalidationP99Ratio: ratio(phases.invalidation?.paths.sdk?.p99, sdk?.p99),
    moveP99Ratio: ratio(phases.move?.paths.sdk?.p99, sdk?.p99),
    verifyP99ToMove: ratio(phases.verify?.paths.sdk?.p99, phases.move?.paths.sdk?.p99),
    rebuildP99Ratio: ratio(phases.rebuild?.paths.sdk?.p99, sdk?.p99),
    rebuildP50Ratio: ratio(phases.rebuild?.paths.sdk?.p50, sdk?.p50),
    restartRatio: ratio(phases.restart?.seconds, baseline.restart?.seconds),
    rebuildTimeRatio: ratio(phases.rebuild?.seconds, baseline.rebuild?.seconds),
  };
}

function rowsOf(own: Phases, redis: Phases): Row[] {
  return (Object.keys(own) as (keyof Phases)[]).flatMap((phase) => {
    const paths = { ...own[phase]?.paths, ...redis[phase]?.paths };
    return Object.entries(pathNames).flatMap(([name, path]) => {
      const latency = paths[name as PathName];
      return latency ? { phase, path, latency } : [];
    });
  });
}

function latencyTable(rows: readonly Row[]): string {
  const heads = ["PHASE", "PATH", "P50", "P99", "P99.9", "READS", "FAILED", "MISSED"];
  return table(
    heads.map((head) => ({ head })),
    rows.map(({ phase, path, latency }) => [phase, path, ...Object.values(latency)]),
  );
}

runBench("bench latency", bench, ["current", "baseline", "redis"]);
