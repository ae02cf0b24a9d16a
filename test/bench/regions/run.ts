// `npm run bench -- regions`: five nodes in three regions with round trips of 80 to 150 ms, a
// client process in each, and a single-region cluster as the baseline.

import { table } from "../../../cli/output/table.js";
import { slotOf } from "../../../src/model/slot.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  runBench,
  type TimeBudget,
} from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { median, quantile, rounded } from "../../support/samples.js";
import { oneWayMs, type RegionClient, RegionCluster } from "./region-cluster.js";

const full = { windows: 12, invalidations: 120, deletes: 300, refusals: 300 };
const quick = { windows: 4, invalidations: 30, deletes: 60, refusals: 60 };
const shards = 16;
const windowMs = 1000;
const home = "eu";
/** The port offset of the baseline cluster. */
const secondOffset = 400;
const keys = Array.from({ length: 400 }, (_, at) => `key-${at}`);

async function bench(options: BenchOptions, _budget: TimeBudget): Promise<BenchResult> {
  const size = options.quick ? quick : full;
  log("starting five nodes in three regions, and two in one");
  const layout = { shards, regions: ["eu", "eu", "us", "us", "ap"] };
  await using multi = await RegionCluster.start({ ...layout, basePort: options.basePort });
  const baselineOptions = {
    shards,
    regions: ["eu", "eu"],
    basePort: options.basePort + secondOffset,
  };
  await using single = await RegionCluster.start(baselineOptions);
  await multi.setHome(home);
  for (const cluster of [multi, single]) await cluster.createNamespace();
  const [eu, us, ap] = [
    await multi.client("eu"),
    await multi.client("us"),
    await multi.client("ap"),
  ];
  const baseline = await single.client("eu");
  await eu.call("write", { keys, value: "v" });
  await baseline.call("write", { keys, value: "v" });

  log("reads");
  const reads = await measureReads({
    remote: [us, ap],
    alone: baseline,
    writer: eu,
    windows: size.windows,
  });
  log("deletes at home");
  const deleteRatio = await compareDeletes(eu, baseline, size.deletes);
  log("invalidations");
  const invalidationMs = await measureInvalidations(eu, [us, ap], size.invalidations);
  log("a region is cut off");
  const refusalMs = await measureRefusals(multi, us, size.refusals);
  log("the home region dies");
  const homeLost = await loseHome(multi, eu, us);

  const metrics = { ...reads, invalidationMs, deleteRatio, homeLost, refusalMs };
  return { versions: { holdfast: holdfastVersion() }, text: tableOf(metrics), record: metrics };
}

/** Alternates between remote reads and the single-region baseline, so that noise affects both. */
async function measureReads(parts: {
  readonly remote: readonly RegionClient[];
  readonly alone: RegionClient;
  readonly writer: RegionClient;
  readonly windows: number;
}) {
  const { remote, alone, writer, windows } = parts;
  // JIT warm-up.
  for (const client of [...remote, alone]) await client.call("read", { keys, ms: windowMs });
  const [remoteTimes, baseTimes]: [number[], number[]] = [[], []];
  let [local, all] = [0, 0];
  for (let turn = 0; turn < windows; turn++) {
    const changed = keys.slice(0, 20);
    for (const client of remote) {
      const reading = client.call("read", { keys, ms: windowMs });
      await writer.call("write", { keys: changed, value: `v${turn}` });
      const { times, local: localReads, failed } = await reading;
      remoteTimes.push(...times);
      local += localReads;
      all += times.length + failed;
      const compared = alone.call("read", { keys, ms: windowMs });
      await writer.call("write", { keys: changed, value: `w${turn}` });
      baseTimes.push(...(await compared).times);
    }
  }
  const [farP99, baseP99] = [quantile(remoteTimes, 0.99), quantile(baseTimes, 0.99)];
  return {
    localReadShare: Math.round((10_000 * local) / all) / 10_000,
    readP99Ratio: rounded(farP99 / baseP99),
    readMs: { p50: rounded(median(remoteTimes)), p99: rounded(farP99) },
    aloneReadMs: { p50: rounded(median(baseTimes)), p99: rounded(baseP99) },
  };
}

async function compareDeletes(eu: RegionClient, baseline: RegionClient, count: number) {
  const times: Record<"eu" | "alone", number[]> = { eu: [], alone: [] };
  const batchSize = 20;
  for (let done = 0; done < count; done += batchSize) {
    const batch = Array.from({ length: batchSize }, (_, at) => `gone-${done + at}`);
    for (const [name, client] of [
      ["eu", eu],
      ["alone", baseline],
    ] as const) {
      await client.call("write", { keys: batch, value: "v" });
      times[name].push(...(await client.call("remove", { keys: batch })).times);
    }
  }
  return rounded(median(times.eu) / median(times.alone));
}

async function measureInvalidations(
  eu: RegionClient,
  remote: readonly RegionClient[],
  count: number,
) {
  const times: number[] = [];
  for (let turn = 0; turn < count; turn++) {
    const key = `told-${turn}`;
    await eu.call("write", { keys: [key], value: "v" });
    // Every region must have the key before it is deleted.
    await Promise.all(remote.map((client) => client.call("count", { keys: [key], value: "v" })));
    const misses = remote.map((client) => client.call("awaitMiss", { key }));
    const { startedAt } = await eu.call("remove", { keys: [key] });
    times.push(Math.max(...(await Promise.all(misses))) - startedAt);
  }
  const longestMs = Math.max(...remote.map(({ region }) => oneWayMs(home, region)));
  return { p50: rounded(median(times)), p99: rounded(quantile(times, 0.99)), oneWayMs: longestMs };
}

/** Measures from when the region detects the partition. */
async function measureRefusals(multi: RegionCluster, us: RegionClient, count: number) {
  multi.setCut("us", true);
  const cutAt = performance.now();
  await multi.untilRejecting(us);
  const knownAfterMs = Math.round(performance.now() - cutAt);
  const { times, stored } = await us.call("tryWrites", { count });
  multi.setCut("us", false);
  return { p99: rounded(quantile(times, 0.99)), knownAfterMs, stored };
}

async function loseHome(multi: RegionCluster, eu: RegionClient, us: RegionClient) {
  await multi.setHome(home, "region");
  const wanted = Array.from({ length: 500 }, (_, at) => `kept-${at}`);
  const acked = await eu.call("write", { keys: wanted, value: "kept" });
  const killedAt = performance.timeOrigin + performance.now();
  multi.kill(home);
  const ms = (await us.call("awaitWrites", { keys: keyPerShard() })) - killedAt;
  const survived = await us.call("count", { keys: acked, value: "kept" });
  return { ms: Math.round(ms), lostAcked: acked.length - survived, acked: acked.length };
}

/** One key per shard, assuming that the slots are divided evenly. */
function keyPerShard(): string[] {
  const byNumber = new Map<number, string>();
  for (let at = 0; byNumber.size < shards; at++) {
    const key = `shard-${at}`;
    const shard = Math.floor((slotOf(Buffer.from(key)) * shards) / 16_384);
    if (!byNumber.has(shard)) byNumber.set(shard, key);
  }
  return [...byNumber.values()];
}

type Metrics = {
  readonly localReadShare: number;
  readonly readP99Ratio: number;
  readonly invalidationMs: { readonly p99: number; readonly oneWayMs: number };
  readonly deleteRatio: number;
  readonly homeLost: { readonly ms: number; readonly lostAcked: number };
  readonly refusalMs: { readonly p99: number };
};

function tableOf(metrics: Metrics): string {
  const { localReadShare, readP99Ratio, invalidationMs, deleteRatio, homeLost, refusalMs } =
    metrics;
  const targetMs = invalidationMs.oneWayMs + 20;
  const rows: readonly (readonly [string, number, string, boolean])[] = [
    ["reads answered in the region", localReadShare, "≥ 0.99", localReadShare >= 0.99],
    ["their p99, to a single region's", readP99Ratio, "≤ 1.3", readP99Ratio <= 1.3],
    [
      "invalidation seen everywhere, p99 ms",
      invalidationMs.p99,
      `≤ ${targetMs}`,
      invalidationMs.p99 <= targetMs,
    ],
    ["deletes at home, to a single region's", deleteRatio, "≤ 1.1", deleteRatio <= 1.1],
    ["home lost: all shards serve after ms", homeLost.ms, "≤ 10000", homeLost.ms <= 10_000],
    ["home lost: acknowledged writes lost", homeLost.lostAcked, "0", homeLost.lostAcked === 0],
    ["refusal in a cut-off region, p99 ms", refusalMs.p99, "≤ 50", refusalMs.p99 <= 50],
  ];
  const right = (head: string) => ({ head, align: "right" as const });
  const heads = [{ head: "FIGURE" }, right("VALUE"), right("TARGET"), { head: "MET" }];
  return table(
    heads,
    rows.map(([name, value, target, isMet]) => [name, value, target, isMet ? "yes" : "NO"]),
  );
}

runBench("bench regions", bench);
