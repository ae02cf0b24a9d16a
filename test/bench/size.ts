// `npm run bench -- size`: compares the predictions of `cachectl size` with clusters sized
// accordingly. They must keep all items, stay within their containers, and use about the predicted
// CPU time.

import { type LoadPlan, SteadyLoad } from "../../cli/load/steady-load.js";
import { table } from "../../cli/output/table.js";
import { coresFor, sizeCluster, tagInvalidationUs, type Workload } from "../../cli/sizing.js";
import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion, processCpuUs, residentBytes } from "../support/machine.js";
import { rounded } from "../support/samples.js";

const mib = 1024 ** 2;
const defaults = { keyBytes: 12, tags: 0, copies: 2, regions: 1, survive: "zone" } as const;
const longTimeout = { timeoutMs: 60_000 };
const cases = [
  { items: 320_000, valueBytes: 100 },
  { items: 40_000, valueBytes: 1000 },
  { items: 4500, valueBytes: 10_000 },
  // A holdout case: it validates the cost model, so the model must not be fitted to it.
  { items: 15_000, valueBytes: 3000, copies: 3 },
];

const tagLayouts = [
  { nodes: 3, shards: 16 },
  { nodes: 3, shards: 512 },
  { nodes: 9, shards: 64 },
];

type Row = { valueBytes: number; what: string; predicted: number; measured: number };

async function bench({ basePort, quick, only }: BenchOptions): Promise<BenchResult> {
  const rows: Row[] = [];
  for (const one of only?.has("items") === false ? [] : cases) {
    const workload = { ...defaults, ...one, reads: 0, writes: 0, inFlight: 1, memoryBytesMax: 1e9 };
    rows.push(...(await measureCase(workload, { basePort, seconds: quick ? 5 : 15 })));
  }
  for (const layout of only?.has("tags") === false ? [] : tagLayouts) {
    rows.push(...(await measureTags(layout, { basePort, seconds: quick ? 2 : 5 })));
  }
  const heads = ["VALUE", "WHAT", "PREDICTED", "MEASURED"].map((head) => ({ head }));
  const text = table(heads, rows.map(Object.values));
  return { versions: { holdfast: holdfastVersion() }, text, record: { rows } };
}

async function measureCase(
  workload: Workload,
  { basePort, seconds }: { readonly basePort: number; readonly seconds: number },
): Promise<Row[]> {
  const { items: keys, valueBytes } = workload;
  const { itemBytes, maxBytes, regions } = sizeCluster(workload);
  const [home] = regions;
  if (home === undefined) throw new Error("no region");
  const { nodes, memoryBytes, containerBytes } = home;
  log(`${keys} values of ${valueBytes} bytes on ${nodes} nodes of ${memoryBytes / mib} MB`);
  const memory = `${memoryBytes}`;
  await using cluster = await ProcessCluster.start({ nodes, basePort, memory, leaseMs: 10_000 });
  const { admin } = cluster.client;
  const pids = Array.from({ length: nodes }, (_, at) => cluster.program(`n${at + 1}`).pid ?? 0);
  await admin.setCluster({ copies: `${workload.copies}` }, longTimeout);
  await cluster.untilHealthy();
  await admin.setNamespace("default", { max_bytes: `${maxBytes}` }, longTimeout);
  const items = cluster.client.namespace("default");
  const plan: LoadPlan = { items, keys, valueBytes, seconds, concurrency: 256, reads: 1 };
  await new SteadyLoad().fill(plan);
  const [stats] = (await admin.namespaceStats({ name: "default" }, longTimeout)).stats;
  const rows: Row[] = [];
  const addRow = (what: string, predicted: number, value: number): void => {
    rows.push({ valueBytes, what, predicted: rounded(predicted), measured: rounded(value) });
    log(`  ${what}: ${rounded(value)}`);
  };
  addRow("items kept", keys, stats?.items ?? 0);
  addRow("bytes an item", itemBytes, (stats?.bytes ?? 0) / (stats?.items ?? 1));
  for (const inFlight of [64, 1]) {
    for (const reads of [1, 0]) {
      const million = { ...workload, inFlight, reads: reads * 1e6, writes: (1 - reads) * 1e6 };
      const us = await cpuUsPerRequest(pids, { ...plan, concurrency: inFlight, reads });
      const what = `µs a ${reads === 1 ? "read" : "write"}, ${inFlight} in flight`;
      addRow(what, coresFor(home, nodes, million), us);
    }
  }
  addRow("container, MB", containerBytes / mib, Math.max(...pids.map(residentBytes)) / mib);
  return rows;
}

/** CPU microseconds per request over all nodes, after a warm-up. */
async function cpuUsPerRequest(pids: readonly number[], plan: LoadPlan): Promise<number> {
  const used = (): number => pids.reduce((sum, pid) => sum + processCpuUs(pid), 0);
  await new SteadyLoad().run(plan);
  const [load, before] = [new SteadyLoad(), used()];
  await load.run(plan);
  return (used() - before) / load.operations;
}

/** CPU microseconds per tag invalidation on the busiest node, which is the coordinator. */
async function measureTags(
  layout: (typeof tagLayouts)[number],
  { basePort, seconds }: { readonly basePort: number; readonly seconds: number },
): Promise<Row[]> {
  const { nodes, shards } = layout;
  const options = { nodes, shards, basePort, memory: "256mb", leaseMs: 4000 };
  await using cluster = await ProcessCluster.start(options);
  const pids = Array.from({ length: nodes }, (_, at) => cluster.program(`n${at + 1}`).pid ?? 0);
  const items = cluster.client.namespace("default");
  let tags = 0;
  const measure = async (inFlight: number): Promise<number> => {
    const [first, before] = [tags, pids.map(processCpuUs)];
    const end = performance.now() + 1000 * seconds;
    const invalidate = async (): Promise<void> => {
      while (performance.now() < end) await items.invalidateTags([`tag:${tags++}`], longTimeout);
    };
    await Promise.all(Array.from({ length: inFlight }, invalidate));
    const used = pids.map((pid, at) => processCpuUs(pid) - (before[at] ?? 0));
    return Math.max(...used) / (tags - first);
  };
  const rows: Row[] = [];
  for (const inFlight of [1, 64]) await measure(inFlight);
  for (const inFlight of [1, 64]) {
    const what = `µs a tag, ${nodes} nodes, ${shards} shards, ${inFlight} in flight`;
    const predicted = tagInvalidationUs({ ...layout, regions: 1 }, inFlight);
    const measured = await measure(inFlight);
    log(`${what}: ${rounded(measured)}`);
    rows.push({ valueBytes: 0, what, predicted: rounded(predicted), measured: rounded(measured) });
  }
  return rows;
}

runBench("bench size", bench, ["items", "tags"]);
