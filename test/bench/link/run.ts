// `npm run bench -- link`: latency and freshness of three linked regions, 80 to 200 ms apart. Each
// cluster has three nodes, or one with --quick.

import { setTimeout as delay } from "node:timers/promises";
import type { ProcessCluster } from "../../support/cluster.js";
import { log, runBench } from "../../support/command-line.js";
import { median, rounded, summarize } from "../../support/samples.js";
import { itemsOf, LinkedBench, oneWayMs, type Region } from "./linked-bench.js";
import { backlogRate, regionLoss } from "./outages.js";

const value = "x".repeat(200);
const operations = {
  set: (cluster: ProcessCluster, key: string) => itemsOf(cluster, "pages").set(key, value),
  get: (cluster: ProcessCluster, key: string) => itemsOf(cluster, "pages").get(key),
  miss: (cluster: ProcessCluster, key: string) =>
    itemsOf(cluster, "pages").getOrLoad(`missing ${key}`, () => value),
};

/** Each operation's median in each region, divided by that of the unlinked cluster. */
async function localRatios(bench: LinkedBench, msEach: number): Promise<Record<string, number>> {
  const all = [{ name: "unlinked", cluster: bench.unlinked }, ...bench.regions];
  const ratios: Record<string, number> = {};
  let written = 0;
  for (const [what, operate] of Object.entries(operations)) {
    const times = all.map((): number[] => []);
    // The clusters alternate, so that the machine's noise affects all alike.
    const warmAt = performance.now() + msEach / 3;
    for (let turn = 0; performance.now() < warmAt + msEach; turn += 10) {
      const isWarm = performance.now() > warmAt;
      if (what === "set") written = turn + 10;
      for (const [at, { name, cluster }] of all.entries()) {
        for (let one = turn; one < turn + 10; one++) {
          const startedAt = performance.now();
          await operate(cluster, `${name} ${what === "get" ? one % written : one}`);
          if (isWarm) times[at]?.push(performance.now() - startedAt);
        }
      }
    }
    const [unlinked = 0, ...linked] = times.map(median);
    for (const [at, { name }] of bench.regions.entries()) {
      ratios[`${what} in ${name}`] = rounded((linked[at] ?? 0) / unlinked);
    }
  }
  return ratios;
}

/** From the start of a delete until the last region misses, beyond the one-way delay to each. */
async function invalidationDelays({ regions }: LinkedBench, rounds: number): Promise<number[]> {
  const delays: number[] = [];
  await Promise.all(
    regions.map(async (from) => {
      const others = regions.filter((one) => one !== from);
      for (let round = 0; round < rounds; round++) {
        const key = `${from.name} ${round}`;
        await Promise.all(others.map(({ cluster }) => itemsOf(cluster, "rows").set(key, value)));
        const startedAt = performance.now();
        const seen = others.map(async (to) => {
          await delay(oneWayMs(from, to));
          while ((await itemsOf(to.cluster, "rows").get(key)) !== undefined) await delay(1);
          return performance.now() - startedAt - oneWayMs(from, to);
        });
        await itemsOf(from.cluster, "rows").delete(key);
        delays.push(Math.max(...(await Promise.all(seen))));
      }
    }),
  );
  return delays;
}

function readRow({ cluster, readPool }: Region, id: number, onLoad = (): void => undefined) {
  return itemsOf(cluster, "rows").getOrLoad(`${id}`, async () => {
    onLoad();
    const { rows } = await readPool.query("SELECT version FROM rows WHERE id = $1", [id]);
    return `${rows[0].version}`;
  });
}

/** 3,600 calls for 300 keys in a partitioned region. */
async function loadsPerKey(bench: LinkedBench, region: Region): Promise<number> {
  const ids = Array.from({ length: 300 }, (_, at) => 100 + at);
  let loads = 0;
  bench.partition(region);
  for (let round = 0; round < 12; round++, await delay(300)) {
    await Promise.all(ids.map((id) => readRow(region, id, () => void loads++)));
  }
  bench.partition(undefined);
  return rounded(loads / ids.length);
}

/** Changes and reads ten rows in all regions, through one fault after another. */
async function runWithFaults(bench: LinkedBench) {
  const counts = { stale: 0, reads: 0, receipts: 0, unconfirmed: 0 };
  /** The newest version that each region has confirmed, by row. */
  const confirmed = new Map(bench.regions.map((one) => [one, new Array<number>(10).fill(0)]));
  let isStopped = false;
  /** Its loaders use the primary. */
  const eu = bench.regions[0] as Region;
  const write = async (region: Region, wait: "region" | "all"): Promise<void> => {
    for (let turn = 0; !isStopped; turn++, await delay(50)) {
      const id = (7 * turn + bench.regions.indexOf(region)) % 10;
      const update = "UPDATE rows SET version = version + 1 WHERE id = $1 RETURNING version";
      const [row] = (await eu.readPool.query<{ version: number }>(update, [id])).rows;
      const items = itemsOf(region.cluster, "rows");
      const confirming = items.invalidateKeys([`${id}`], { wait, timeoutMs: 2000 });
      const receipt = await confirming.catch(() => undefined);
      counts[receipt ? "receipts" : "unconfirmed"]++;
      for (const [one, minVersion] of receipt ? confirmed : []) {
        if (wait === "all" || one === region)
          minVersion[id] = Math.max(minVersion[id] ?? 0, row?.version ?? 0);
      }
    }
  };
  const read = async (region: Region): Promise<void> => {
    for (let id = 0; !isStopped; id = (id + 1) % 10, await delay(2)) {
      const minVersion = confirmed.get(region)?.[id] ?? 0;
      const version = await readRow(region, id).catch(() => undefined);
      if (version !== undefined) counts.reads++;
      if (Number(version) < minVersion) counts.stale++;
    }
  };
  const running = bench.regions.flatMap((one) => [
    read(one),
    write(one, "all"),
    write(one, "region"),
  ]);
  try {
    for (const region of bench.regions) await injectFaults(bench, region);
  } finally {
    isStopped = true;
    await Promise.all(running);
  }
  return counts;
}

async function injectFaults(bench: LinkedBench, region: Region): Promise<void> {
  const node = region.cluster.program("n1");
  log(`faults in ${region.name}`);
  const faults: readonly (readonly [begin: () => unknown, end: () => unknown])[] = [
    [() => bench.partition(region), () => bench.partition(undefined)],
    [() => bench.killWorker(region), () => bench.startWorker(region)],
    [() => node.kill(), () => node.start()],
    [
      () => bench.replica.sql("SELECT pg_wal_replay_pause()"),
      () => bench.replica.sql("SELECT pg_wal_replay_resume()"),
    ],
  ];
  for (const [begin, end] of faults) {
    await begin();
    await delay(1500);
    await end();
    await bench.untilIdle();
    await delay(500);
  }
}

runBench("bench link", async ({ basePort, quick }) => {
  await using bench = await LinkedBench.start(basePort, quick ? 1 : 3);
  log("local operations");
  const ratios = await localRatios(bench, quick ? 8000 : 20_000);
  await bench.untilIdle();
  log(`${JSON.stringify(ratios)}; invalidations`);
  const extra = summarize(await invalidationDelays(bench, quick ? 70 : 200));
  log(`${JSON.stringify(extra)}; a partition`);
  const loadsPerKeyPartitioned = await loadsPerKey(bench, bench.regions[2] as Region);
  log(`${loadsPerKeyPartitioned} loads per key; faults`);
  const faults = await runWithFaults(bench);
  const [eu, us] = bench.regions as [Region, Region];
  log(`${JSON.stringify(faults)}; a backlog`);
  const backlogKeysPerSecond = await backlogRate(bench, eu, us, quick ? 30_000 : 60_000);
  log(`${backlogKeysPerSecond} keys per second; the loss of a region`);
  const loss = await regionLoss(bench, eu, us);
  const targets = {
    localRatio: Math.max(...Object.values(ratios)),
    invalidationExtraMsP99: extra.p99Ms,
    loadsPerKeyPartitioned,
    staleAfterReceipt: faults.stale,
    failoverSeconds: Math.max(...loss.seconds),
    staleAfterFailback: loss.stale,
    backlogKeysPerSecond,
  };
  const text = Object.entries(targets).map(([name, figure]) => `${name.padEnd(24)} ${figure}`);
  return {
    versions: {},
    text: text.join("\n"),
    record: { ...targets, ratios, extra, faults, loss },
  };
});
