// npm run acceptance -- queues: real programs keep running while nodes of a real cluster are killed
// and restarted. None may lose a job, or do one twice, where it would not on Redis.

import { setTimeout as delay } from "node:timers/promises";
import { until } from "../eventually.js";
import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { allPrograms, createQueueDatabase, queueDatabase, queuePrimary } from "./all-programs.js";
import { Balancer } from "./balancer.js";
import { JobLedger, type StageStats } from "./job-ledger.js";
import type { Program } from "./program.js";

const nodes = ["n1", "n2", "n3"];
const pauseMs = 150;
/** How long a killed node stays down, and how long the load continues after a stage. */
const settleMs = 2000;
/** Pending jobs count as lost after this long without progress. */
const timeoutMs = 45_000;

type Stage = {
  readonly name: string;
  /** How often it drops the programs' connections. */
  readonly disconnects: number;
  /** Whether nodes shut down gracefully instead of being killed. */
  readonly isPlanned?: boolean;
  readonly run: () => Promise<unknown>;
};

type Row = { readonly stage: Stage; readonly program: Program; readonly stats: StageStats };

const flagOf = ({ name }: Program): string => name.toLowerCase().replace(/^socket\.io, /, "");

async function check({ basePort, only }: BenchOptions): Promise<BenchResult> {
  const programs = allPrograms.filter((program) => only?.has(flagOf(program)) ?? true);
  const missing = programs.flatMap((program) => program.missing?.() ?? []);
  if (missing.length > 0) throw new Error(`install ${missing.join(", ")}, or choose with --only`);
  await using cluster = await ProcessCluster.start({ nodes: nodes.length, basePort, shards: 4 });
  await createQueueDatabase(cluster.client);
  const portOf = (node: string): number => basePort + 50 + nodes.indexOf(node);
  const primary = await queuePrimary(cluster.client);
  const nonPrimary = nodes.find((node) => node !== primary) ?? primary;
  await using balancer = await Balancer.start([portOf(nonPrimary)]);
  const address = { host: "127.0.0.1", port: balancer.port, db: queueDatabase };
  const ledgers = programs.map((program) => new JobLedger(program, address));
  const restart = async (node: string, method: "kill" | "terminate"): Promise<void> => {
    const program = cluster.program(node);
    program[method]();
    await program.ended();
    if (method === "kill") await delay(settleMs);
    program.start();
    await cluster.untilHealthy();
  };
  const restartAll = async (method: "kill" | "terminate"): Promise<void> => {
    balancer.ports = nodes.map(portOf);
    for (const node of nodes) await restart(node, method);
  };
  const stages: Stage[] = [
    { name: "kill -9 of the primary", disconnects: 0, run: () => restart(primary, "kill") },
    {
      name: "rolling restart",
      disconnects: nodes.length,
      isPlanned: true,
      run: () => restartAll("terminate"),
    },
    { name: "kill -9 of each node", disconnects: nodes.length, run: () => restartAll("kill") },
  ];
  const rows: Row[] = [];
  try {
    for (const stage of stages) rows.push(...(await runStage(stage, ledgers)));
    const text = rows.map(lineOf).join("\n");
    if (rows.some(isBroken)) throw new Error(`a guarantee was violated:\n${text}`);
    for (const ledger of ledgers) await ledger.verify();
    return { versions: {}, text, record: { rows: rows.map(recordOf) } };
  } finally {
    await Promise.all(ledgers.map((ledger) => ledger[Symbol.asyncDispose]()));
  }
}

async function runStage(stage: Stage, ledgers: readonly JobLedger[]): Promise<Row[]> {
  log(stage.name);
  const rows = ledgers.map((one) => ({ stage, program: one.program, stats: one.beginStage() }));
  let isOver = false;
  const producing = ledgers.map((ledger) => ledger.produce(pauseMs, () => !isOver));
  for (const { program, stats } of rows) {
    await until(`${program.name} does jobs`, () => stats.added - stats.pending.size >= 2);
  }
  await stage.run();
  await delay(settleMs);
  isOver = true;
  await Promise.all(producing);
  const pendingCount = (): number => rows.reduce((sum, { stats }) => sum + stats.pending.size, 0);
  for (
    let [before, since] = [pendingCount(), performance.now()];
    pendingCount() > 0;
    await delay(100)
  ) {
    if (pendingCount() < before) [before, since] = [pendingCount(), performance.now()];
    if (performance.now() - since > timeoutMs) break;
  }
  for (const row of rows) {
    for (const error of new Set(row.stats.errors)) log(`  ${row.program.name}: ${error}`);
    // A job's number determines its kind, such as delayed or dependent.
    const lost = [...row.stats.pending];
    if (lost.length > 0) log(`  ${row.program.name}: lost jobs ${lost.join(", ")}`);
    log(lineOf(row));
  }
  return rows;
}

function isBroken({ stage: { disconnects, isPlanned }, program, stats }: Row): boolean {
  // The server has rejected a command that Redis would accept.
  if (stats.errors.some((text) => /\b(ERR|WRONGTYPE|CROSSSLOT) /.test(text))) return true;
  if (stats.repeated > disconnects * program.perDisconnect.repeated) return true;
  if (disconnects > 0 && program.isSubscriber === true) return false;
  if (isPlanned === true && program.toleratesRestarts === true) return stats.pending.size > 0;
  return stats.pending.size > disconnects * program.perDisconnect.lost;
}

function recordOf({ stage, program, stats }: Row) {
  const { added, unsure, repeated, pending, errors } = stats;
  const counts = { added, unsure, lost: pending.size, repeated, errors: errors.length };
  return { stage: stage.name, program: program.name, ...counts };
}

function lineOf(row: Row): string {
  const { stage, program, ...counts } = recordOf(row);
  const cells = Object.entries(counts).map(([name, count]) => `${`${count}`.padStart(5)} ${name}`);
  return `${stage.padEnd(24)}${program.padEnd(20)}${cells.join("")}${isBroken(row) ? "  ✗" : ""}`;
}

// Socket.IO does not await what it publishes. Such a message then counts as lost.
process.on("unhandledRejection", (error) => log(`unhandled: ${String(error)}`));
runBench("acceptance queues", check, allPrograms.map(flagOf));
