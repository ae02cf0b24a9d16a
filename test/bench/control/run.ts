// `npm run bench -- control`: control plane commit latency compared with etcd, and the time for a
// shard map change to reach every node and client. Select parts with `--only commit,map`.

import { table } from "../../../cli/output/table.js";
import { ProcessCluster } from "../../support/cluster.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  runBench,
  type TimeBudget,
} from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { type CommitResult, type CommitStats, measureCommits } from "./commit.js";
import { etcdVersion } from "./etcd-peer.js";
import { type MapChangeResult, measureMapChanges } from "./map-change.js";

const full = { runs: 7, changes: 200, handOvers: 128 };
const quick = { runs: 5, changes: 100, handOvers: 48 };
/** The offset of etcd's ports from the cluster's. */
const etcdPortOffset = 150;

async function bench(options: BenchOptions, budget: TimeBudget): Promise<BenchResult> {
  const { runs, changes, handOvers } = options.quick ? quick : full;
  const isSelected = (part: string) => options.only === undefined || options.only.has(part);
  log("starting 3 nodes");
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort: options.basePort });
  const etcdPort = options.basePort + etcdPortOffset;
  const mapChange = isSelected("map")
    ? await measureMapChanges(cluster, handOvers, budget)
    : undefined;
  const commit = isSelected("commit")
    ? await measureCommits(cluster, { runs, changes, etcdPort }, budget)
    : undefined;
  return {
    versions: { holdfast: holdfastVersion(), etcd: etcdVersion() ?? "not installed: skipped" },
    text: [
      ...(commit === undefined ? [] : commitLines(commit)),
      ...(mapChange === undefined ? [] : mapChangeLines(mapChange)),
    ].join("\n"),
    record: { commit, mapChange },
  };
}

const rightAligned = (head: string) => ({ head, align: "right" as const });

function commitLines(result: CommitResult): string[] {
  const { runs, changesPerRun, bare, change, sdkChange, effective, etcdPut } = result;
  const heads = ["MEDIAN MS", "P99 MS", "MAX MS", "RATIO", "TARGET"];
  const times = ({ medianOfRunsMs, p99Ms, maxMs }: CommitStats) => [medianOfRunsMs, p99Ms, maxMs];
  const row = (name: string, figures: typeof bare) => {
    const { ratio, targetRatio, met } = figures;
    return [name, ...times(figures), ratio ?? "", targetRatio, met === null ? "" : yesOrNo(met)];
  };
  const peer =
    "skipped" in etcdPut
      ? ["etcd put", `skipped: ${etcdPut.skipped}`]
      : ["etcd put, at its leader", ...times(etcdPut)];
  return [
    `Commit, 3 voters that sync: medians of ${runs} alternating runs of ${changesPerRun} changes`,
    table(
      [{ head: "WHAT" }, ...heads.map(rightAligned), { head: "MET" }],
      [
        row("command without effect, at the leader", bare),
        [...peer, ...Array<string>(7 - peer.length).fill("")],
        row("namespace set, at the leader", change),
        row("namespace set, by the SDK", sdkChange),
        row("the same, until in effect everywhere", effective),
      ],
    ),
    "",
  ];
}

function mapChangeLines(result: MapChangeResult): string[] {
  const { nodes, clients, changes, spread, sinceRequest, met } = result;
  const heads = ["SAMPLES", "P50 MS", "P99 MS", "MAX MS", "TARGET"];
  const cells = ({ samples, p50Ms, p99Ms, maxMs }: typeof spread) => [samples, p50Ms, p99Ms, maxMs];
  return [
    `Map change seen by ${nodes} nodes and ${clients} clients: ${changes} shards handed over`,
    table(
      [{ head: "FROM" }, ...heads.map(rightAligned), { head: "MET" }],
      [
        ["applied at the first node", ...cells(spread), `p99 ${result.targetP99Ms}`, yesOrNo(met)],
        ["request of the hand-over", ...cells(sinceRequest), "", ""],
      ],
    ),
  ];
}

function yesOrNo(met: boolean): string {
  return met ? "yes" : "NO";
}

runBench("bench control", bench, ["map", "commit"]);
