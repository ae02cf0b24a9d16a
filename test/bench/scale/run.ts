// `npm run bench -- scale`: what the control plane's leader has to do as the cluster grows to 500
// nodes and 16,384 shards. The leader is the real one; nodes, network and time are simulated, and
// only its own work is counted. With `--full`, it simulates complete nodes instead (full.ts).

import { table } from "../../../cli/output/table.js";
import { UsageError } from "../../../src/server/config/flags.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { median, rounded } from "../../support/samples.js";
import { LargeCluster } from "./cluster.js";
import { benchFull, fullSizes } from "./full.js";

/** A size and what it costs. */
type Row = {
  readonly nodes: number;
  readonly shards: number;
  /** The leader's CPU time for a second of heartbeats. */
  readonly heartbeatMs: number;
  /** Microseconds to apply a change of one shard, compute a client's delta, and encode it. */
  readonly deltaUs: number;
  readonly deltaBytes: number;
};

const sizes = [
  { nodes: 31, shards: 1024 },
  { nodes: 62, shards: 2048 },
  { nodes: 125, shards: 4096 },
  { nodes: 250, shards: 8192 },
  { nodes: 500, shards: 16_384 },
] as const;
/** Each size is measured in one region, and spread over several with a home. */
const regionCounts = [1, 5] as const;
const rounds = { quick: 3, full: 9 } as const;
const changes = { quick: 60, full: 200 } as const;
/** Allows for noise, which can make a linear cost appear slightly superlinear. */
const exponentMax = 1.15;

/** The slope of a log-log fit through the points; 1 means linear growth. */
function exponentOf(points: readonly (readonly [size: number, cost: number])[]): number {
  const logs = points.map(([size, cost]) => [Math.log(size), Math.log(cost)] as const);
  const mean = (at: 0 | 1): number => logs.reduce((sum, one) => sum + one[at], 0) / logs.length;
  const [x, y] = [mean(0), mean(1)];
  const covariance = logs.reduce((sum, one) => sum + (one[0] - x) * (one[1] - y), 0);
  return rounded(covariance / logs.reduce((sum, one) => sum + (one[0] - x) ** 2, 0));
}

function measureSize(size: (typeof sizes)[number], regions: number, options: BenchOptions): Row {
  const effort = options.quick ? "quick" : "full";
  const cluster = new LargeCluster({ ...size, regions });
  // Warm up until the code is compiled and the first leases are granted.
  cluster.run(2000);
  const seconds = Array.from({ length: rounds[effort] }, () => cluster.run(1000));
  const deltas = Array.from({ length: changes[effort] }, (_, at) => cluster.change(at));
  const row = {
    ...size,
    heartbeatMs: rounded(median(seconds)),
    deltaUs: Math.round(median(deltas.map(({ ms }) => ms)) * 1000),
    deltaBytes: median(deltas.map(({ bytes }) => bytes)),
  };
  const where = regions === 1 ? "" : ` in ${regions} regions`;
  log(
    `${size.nodes} nodes${where}, ${size.shards} shards: ${row.heartbeatMs} ms, ${row.deltaUs} µs`,
  );
  return row;
}

/** One table of rows, and how the costs grow. */
function measureGrowth(regions: number, options: BenchOptions) {
  const rows = sizes.map((size) => measureSize(size, regions, options));
  const exponents = {
    heartbeat: exponentOf(rows.map((row) => [row.shards, row.heartbeatMs])),
    delta: exponentOf(rows.map((row) => [row.shards, row.deltaUs])),
  };
  const met = exponents.heartbeat <= exponentMax && exponents.delta <= exponentMax;
  const heads = ["NODES", "SHARDS", "HEARTBEATS", "OF A CORE", "MAP DELTA", "BYTES"];
  const cells = rows.map(({ nodes, shards, heartbeatMs, deltaUs, deltaBytes }) => [
    nodes,
    shards,
    `${heartbeatMs} ms/s`,
    `${rounded(heartbeatMs / 10)} %`,
    `${deltaUs} µs`,
    deltaBytes,
  ]);
  const { heartbeat, delta } = exponents;
  const text = [
    regions === 1 ? "In one region" : `In ${regions} regions, one of them home`,
    table(
      heads.map((head) => ({ head, align: "right" as const })),
      cells,
    ),
    `Grows as size^${heartbeat} and size^${delta}; linear is 1: ${met ? "met" : "missed"}`,
  ].join("\n");
  return { text, record: { rows, exponents, met } };
}

async function bench(options: BenchOptions): Promise<BenchResult> {
  if (options.full) return benchFull(options);
  if (options.only !== undefined) throw new UsageError("--only requires --full");
  const [single, spread] = regionCounts.map((regions) => measureGrowth(regions, options));
  if (single === undefined || spread === undefined) throw new Error("unreachable: two spreads");
  const head =
    "The leader's processor time for heartbeats, and that of a node with a client for one change";
  return {
    versions: { Holdfast: holdfastVersion() },
    text: [head, single.text, spread.text].join("\n\n"),
    record: { ...single.record, inRegions: { regions: regionCounts[1], ...spread.record } },
  };
}

runBench("bench scale", bench, fullSizes);
