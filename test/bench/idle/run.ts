// `npm run bench -- idle`: the CPU time and wake-ups of an idle cluster, compared with bare
// processes with the same messages. Every timer and heartbeat shows here.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../../cli/output/table.js";
import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion, processCpuUs, repoRoot } from "../../support/machine.js";
import { rounded } from "../../support/samples.js";

const nodes = 3;
/** Percent of a core that the whole cluster may use. */
const targetPercent = 2;
/** The settling time after the cluster starts, and the duration of the measurement. */
const fullMs = { rest: 60_000, look: 30_000 };
const quickMs = { rest: 15_000, look: 20_000 };
/** The offset of the bare processes' ports from the base port. */
const barePortOffset = 190;
const listenMsMax = 60_000;

/** What one node used, on average. */
type NodeCost = {
  readonly node: string;
  /** Percent of one core, summed over all threads. */
  readonly percent: number;
  /** The share of its main thread. The others mostly compile, for some minutes after a start. */
  readonly mainPercent: number;
  /** How often its main thread was scheduled. */
  readonly wakesPerSecond: number;
};

type Reading = {
  readonly at: number;
  readonly us: number;
  readonly mainUs: number;
  readonly wakes: number;
};

async function bench(options: BenchOptions): Promise<BenchResult> {
  const ms = options.quick ? quickMs : fullMs;
  log(`starting ${nodes} nodes`);
  const bare = await startBare(options.basePort + barePortOffset);
  await using cluster = await ProcessCluster.start({ nodes, basePort: options.basePort });
  // A client keeps connections alive.
  await cluster.client.close();
  log(`${ms.rest / 1000} s of rest, then ${ms.look / 1000} s of measuring`);
  await delay(ms.rest);
  const ids = Array.from({ length: nodes }, (_, at) => `n${at + 1}`);
  const [costs, bareCosts] = await Promise.all([
    Promise.all(ids.map((id) => measure(id, cluster.program(id).pid ?? 0, ms.look))),
    Promise.all(bare.map(({ pid = 0 }, at) => measure(`bare ${at + 1}`, pid, ms.look))),
  ]);
  const [percent, barePercent] = [percentOf(costs), percentOf(bareCosts)];
  const met = percent <= targetPercent;
  return {
    versions: { holdfast: holdfastVersion() },
    text: textOf(costs, bareCosts, met),
    record: { ...ms, costs, percent, barePercent, targetPercent, met },
  };
}

/** Starts the bare processes. They exit with this one. */
async function startBare(firstPort: number): Promise<ChildProcess[]> {
  const program = join(repoRoot, "test/bench/idle/bare.ts");
  const ports = Array.from({ length: nodes }, (_, at) => String(firstPort + at));
  const bare = ports.map((port) =>
    fork(program, [port, ...ports], { execArgv: ["--import", "tsx"] }),
  );
  const signal = AbortSignal.timeout(listenMsMax);
  await Promise.all(bare.map((child) => once(child, "message", { signal })));
  for (const child of bare) child.send("start");
  return bare;
}

function percentOf(costs: readonly NodeCost[]): number {
  return rounded(costs.reduce((sum, one) => sum + one.percent, 0));
}

function sampleUsage(pid: number): Reading {
  const status = readFileSync(`/proc/${pid}/status`, "latin1");
  const wakes = Number(status.match(/^voluntary_ctxt_switches:\s+(\d+)/m)?.[1]);
  const mainUs = Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, "latin1"), 10) / 1000;
  return { at: performance.now(), us: processCpuUs(pid), mainUs, wakes };
}

async function measure(node: string, pid: number, durationMs: number): Promise<NodeCost> {
  const before = sampleUsage(pid);
  await delay(durationMs);
  const after = sampleUsage(pid);
  const ms = after.at - before.at;
  return {
    node,
    percent: rounded((after.us - before.us) / ms / 10),
    mainPercent: rounded((after.mainUs - before.mainUs) / ms / 10),
    wakesPerSecond: Math.round(((after.wakes - before.wakes) / ms) * 1000),
  };
}

function textOf(costs: readonly NodeCost[], bare: readonly NodeCost[], met: boolean): string {
  const rightAligned = (head: string) => ({ head, align: "right" as const });
  const rows = [...costs, ...bare].map((one) => {
    return [one.node, one.percent, one.mainPercent, one.wakesPerSecond];
  });
  const heads = ["% OF A CORE", "MAIN THREAD", "WAKE-UPS/S"].map(rightAligned);
  const target = `target ${targetPercent}, ${met ? "met" : "not met"}`;
  return [
    table([{ head: "NODE" }, ...heads], rows),
    "",
    `Whole cluster: ${percentOf(costs)} % of a core; ${target}`,
    `Bare processes with the same messages: ${percentOf(bare)} %`,
  ].join("\n");
}

runBench("bench idle", bench);
