// `npm run bench -- tags`: invalidates five million distinct tags, more than nodes can track.
// Reports how many unrelated items survive, the nodes' memory use, and receipt latency before,
// during and after.

// Imported first, so that the client runs with a node's engine flags.
import "../../src/server/engine-flags.js";
import { table } from "../../cli/output/table.js";
import type { NamespaceClient } from "../../src/sdk/index.js";
import { ProcessCluster, withRetries } from "../support/cluster.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  runBench,
  type TimeBudget,
} from "../support/command-line.js";
import { holdfastVersion, residentBytes } from "../support/machine.js";
import { rounded, type Summary, summarize } from "../support/samples.js";

const full = { tags: 5_000_000, items: 20_000 };
const quick = { tags: 300_000, items: 5000 };
/** Each tag is a record in every shard and replica, so more shards would only lengthen the run. */
const shards = 4;
/** Tags per request, and requests in flight. */
const batch = 1000;
const concurrency = 4;
/** The number of memory samples. By the second, nodes have reached their tag limit. */
const samples = 10;
const receipts = 200;
/** Time reserved for the measurements after the last tags. */
const measuringMs = 20_000;
const mib = 2 ** 20;
const targets = { alive: 1, memoryGrowth: 1.25, receipt: 1.25 };

/** A sample taken after a number of tags. */
type LoadSample = {
  readonly tags: number;
  readonly tagsPerSecond: number;
  /** The memory of the largest node. */
  readonly memoryMib: number;
};

async function bench(spec: BenchOptions, budget: TimeBudget): Promise<BenchResult> {
  const size = spec.quick ? quick : full;
  log("starting 3 nodes");
  const options = { nodes: 3, basePort: spec.basePort, memory: "64mb", shards };
  await using cluster = await ProcessCluster.start(options);
  const items = cluster.client.namespace("default");
  const keys = Array.from({ length: size.items }, (_, at) => `item:${at}`);
  const value = Buffer.alloc(100, "v");
  const hasTime = () => budget.fits(measuringMs);
  let loaded = 0;
  const load = async (): Promise<void> => {
    while (loaded < keys.length) {
      const at = loaded++;
      const tags = [`kept:${at % 100}`];
      await withRetries(hasTime, () => items.set(keys[at] ?? "", value, { tags }));
    }
  };
  await Promise.all(Array.from({ length: 64 }, load));
  await measure(items, "warm-up");
  const before = await measure(items, "before");
  const loadSamples: LoadSample[] = [];
  let tags = 0;
  while (tags < size.tags && budget.fits(measuringMs)) {
    const from = performance.now();
    const until = Math.round((size.tags / samples) * (loadSamples.length + 1));
    const done = tags;
    tags = await invalidate(items, tags, until, budget);
    const tagsPerSecond = Math.round((tags - done) / ((performance.now() - from) / 1000));
    loadSamples.push({ tags, tagsPerSecond, memoryMib: await memoryOf(cluster) });
    log(`${tags} tags`);
  }
  const after = await measure(items, "after");
  const found = await withRetries(hasTime, () => items.getMany(keys, { timeoutMs: 10_000 }));
  const alive = found.filter((item) => item !== undefined).length / keys.length;
  const memory = loadSamples.map(({ memoryMib }) => memoryMib);
  const ratios = {
    alive: rounded(alive),
    memoryGrowth: memory.length < 3 ? null : rounded((memory.at(-1) ?? 0) / (memory[1] ?? 0)),
    receipt: rounded(after.p50Ms / before.p50Ms),
  };
  return {
    versions: { holdfast: holdfastVersion() },
    text: [
      sampleTable(loadSamples),
      "",
      receiptTable({ before, after }),
      "",
      ratioTable(ratios),
    ].join("\n"),
    record: {
      shards,
      tags,
      items: keys.length,
      looks: loadSamples,
      receipts: { before, after },
      ratios,
      targets,
    },
  };
}

/** Invalidates unused tags, up to a count; fewer when there is no time left. */
async function invalidate(
  items: NamespaceClient<Uint8Array>,
  from: number,
  to: number,
  budget: TimeBudget,
): Promise<number> {
  let next = from;
  const send = async (): Promise<void> => {
    while (next < to && budget.fits(measuringMs)) {
      const first = next;
      next = Math.min(to, first + batch);
      const tags = Array.from({ length: next - first }, (_, at) => `user:${first + at}`);
      await withRetries(
        () => budget.fits(measuringMs),
        () => items.invalidateTags(tags, { timeoutMs: 10_000 }),
      );
    }
  };
  await Promise.all(Array.from({ length: concurrency }, send));
  return next;
}

/** Measures the receipt latency of sequential single-tag invalidations. */
async function measure(items: NamespaceClient<Uint8Array>, name: string): Promise<Summary> {
  const times: number[] = [];
  for (let i = 0; i < receipts; i++) {
    const since = performance.now();
    await items.invalidateTags([`${name}:${i}`]);
    times.push(performance.now() - since);
  }
  return summarize(times);
}

async function memoryOf(cluster: ProcessCluster): Promise<number> {
  const { nodes } = await cluster.client.admin.status();
  return Math.round(Math.max(...nodes.map(({ pid }) => residentBytes(pid ?? 0))) / mib);
}

const rightAligned = (head: string) => ({ head, align: "right" as const });

function sampleTable(samples: readonly LoadSample[]): string {
  const cells = samples.map(({ tags, tagsPerSecond, memoryMib }) => [
    tags,
    tagsPerSecond,
    memoryMib,
  ]);
  return table(["TAGS", "A SECOND", "LARGEST NODE MiB"].map(rightAligned), cells);
}

function receiptTable(times: Readonly<Record<string, Summary>>): string {
  const cells = Object.entries(times).map(([name, { p50Ms, p99Ms }]) => [name, p50Ms, p99Ms]);
  return table([{ head: "RECEIPTS" }, rightAligned("P50 ms"), rightAligned("P99")], cells);
}

function ratioTable(ratios: Readonly<Record<keyof typeof targets, number | null>>): string {
  const cells = (Object.keys(targets) as (keyof typeof targets)[]).map((name) => {
    const [value, target] = [ratios[name], targets[name]];
    const wanted = `${name === "alive" ? "≥" : "≤"} ${target}`;
    if (value === null) return [name, "not measured", wanted, ""];
    const isMet = name === "alive" ? value >= target : value <= target;
    return [name, value, wanted, isMet ? "yes" : "NO"];
  });
  return table(
    [{ head: "FIGURE" }, rightAligned("VALUE"), rightAligned("TARGET"), { head: "MET" }],
    cells,
  );
}

runBench("bench tags", bench);
