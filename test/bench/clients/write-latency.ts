// `npm run bench -- clients --only writes`: the latency of writes with and without near caches.
// Giving the near caches a core of their own separates the work that they cause on the nodes from
// their competition for cores.

import { execFileSync } from "node:child_process";
import { availableParallelism } from "node:os";
import { table } from "../../../cli/output/table.js";
import { text } from "../../../src/sdk/index.js";
import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, log } from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { median, quantile, rounded } from "../../support/samples.js";
import { cpuOf, type Items, keyPerPrimary, pacedSets, startReaders, sum, warmUp } from "./load.js";

/** The process IDs of the nodes and of the applications with near caches. */
type Processes = { readonly nodes: readonly number[]; readonly readers: readonly number[] };

type Row = {
  readonly cores: "shared" | "separate";
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly nodesCpuPercent: number;
  readonly readersCpuPercent: number;
};

const rampMs = 1000;

export async function benchWriteLatency(spec: BenchOptions): Promise<BenchResult> {
  if (process.platform !== "linux" || availableParallelism() < 2) {
    throw new Error("--only writes requires Linux and at least two cores");
  }
  const measureMs = spec.quick ? 2000 : 8000;
  log("starting 3 nodes");
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort: spec.basePort });
  const nodes = (await cluster.untilHealthy()).nodes.map(({ pid }) => pid ?? 0);
  const items = cluster.client.namespace("default", { codec: text });
  const keys = keyPerPrimary(cluster.client.map);
  await Promise.all(keys.map((key) => items.set(key, "0")));
  await warmUp(items);
  const before = await measure(items, { nodes, readers: [] }, measureMs);

  log(`connecting ${spec.clients} clients`);
  const readers = await startReaders(cluster.addresses, spec.clients, keys, 0);
  await Promise.all(readers.map((one) => one.call("startReading", keys, rampMs)));
  const during = await measure(items, { nodes, readers: readers.map(({ pid }) => pid) }, measureMs);
  const counts = await Promise.all(readers.map((one) => one.call("stopReading")));
  await Promise.all(readers.map((one) => one[Symbol.asyncDispose]()));

  // A second baseline shows how much of a difference is due to warming up, or to the machine.
  log("measuring without them again");
  const after = await measure(items, { nodes, readers: [] }, measureMs);

  const rows = [before, during, after].flatMap((phase) =>
    phase.map((row) => ({ nearCaches: phase === during ? spec.clients : 0, ...row })),
  );
  const reads = sum(counts.map((one) => one.reads));
  const nearHits = sum(counts.map((one) => one.hits));
  const heads = ["NEAR CACHES", "CORES", "P50 MS", "P99 MS", "NODES CPU %", "READERS CPU %"];
  const columns = heads.map((head) => ({ head }));
  return {
    versions: { holdfast: holdfastVersion() },
    text: `${table(columns, rows.map(Object.values))}\n${nearHits} hits in ${reads} reads`,
    record: { rows, reads, nearHits },
  };
}

/** The readers' core is reserved even without readers, so that the rows can be compared. */
async function measure(items: Items, { nodes, readers }: Processes, ms: number): Promise<Row[]> {
  const last = availableParallelism() - 1;
  const rows: Row[] = [];
  await pacedSets(items, ms);
  for (const cores of ["separate", "shared"] as const) {
    pin([process.pid, ...nodes], `0-${cores === "shared" ? last : last - 1}`);
    pin(readers, `${cores === "shared" ? 0 : last}-${last}`);
    const sets = pacedSets(items, ms);
    const [latencies, ofNodes, ofReaders] = await Promise.all([
      sets,
      cpuOf(nodes, () => sets),
      cpuOf(readers, () => sets),
    ]);
    rows.push({
      cores,
      p50Ms: rounded(median(latencies)),
      p99Ms: rounded(quantile(latencies, 0.99)),
      nodesCpuPercent: ofNodes.percent,
      readersCpuPercent: ofReaders.percent,
    });
  }
  return rows;
}

function pin(pids: readonly number[], cores: string): void {
  for (const pid of pids) {
    execFileSync("taskset", ["--all-tasks", "--pid", "--cpu-list", cores, `${pid}`]);
  }
}
