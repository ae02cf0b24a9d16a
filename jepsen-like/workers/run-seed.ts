// Runs one seed of a worker scenario against real processes: one round for each of its faults.

import { setTimeout as delay } from "node:timers/promises";
import { Random } from "../../src/base/random.js";
import { Violation } from "../../src/drill/checkers/violation.js";
import { boot, heal } from "../scenarios/live/healing.js";
import { HarnessFailure } from "../scenarios/live/live-report.js";
import { LiveCluster } from "../world/live/live-cluster.js";
import { awaitProgress, watchSafety } from "./checks.js";
import { Clients } from "./clients.js";
import { workerFaults } from "./faults.js";
import type { ModelContext, WorkerModel, WorkerScenario } from "./model.js";
import { WorkerPool } from "./worker-pool.js";

export type SeedOptions = {
  readonly seed: number;
  readonly faults: readonly string[];
  readonly basePort?: number | undefined;
  readonly log: (line: string) => void;
};

export type WorkerReport = {
  readonly requests: number;
  readonly injected: readonly string[];
  readonly violation: Violation | undefined;
};

type Run = ModelContext & {
  readonly model: WorkerModel;
  readonly workers: WorkerPool;
  readonly clients: Clients;
  readonly injected: string[];
};

/** The lease is long enough that a busy machine causes no failover by itself. */
const clusterOptions = { nodes: 3, shards: 3, leaseMs: 2000 };
/** Generous, since the machine may be busy. */
const readyMsMax = 60_000;
/** The time for a worker that has just woken, or for bytes that were held, to do harm. */
const aftermathMs = 1500;

/** @throws when the run itself failed and says nothing about the worker */
export async function runWorkerSeed(
  scenario: WorkerScenario,
  { seed, faults, basePort, log: print }: SeedOptions,
): Promise<WorkerReport> {
  const start = performance.now();
  const log = (line: string): void => {
    print(`${((performance.now() - start) / 1000).toFixed(1).padStart(7)} ${line}`);
  };
  const random = new Random(seed);
  await using cluster = await LiveCluster.start({ ...clusterOptions, basePort });
  const startModel = async (): Promise<WorkerModel> => {
    await boot(cluster);
    await cluster.operator.setCluster({ auto_split: "off" });
    return scenario.start({ cluster, random: random.fork(), log });
  };
  await using model = await startModel().catch((error: unknown) => {
    for (const line of cluster.lastOutput(4)) log(line);
    throw error;
  });
  await using workers = new WorkerPool(cluster, model);
  await using clients = new Clients(model);
  const run: Run = { cluster, random, log, model, workers, clients, injected: [] };
  try {
    await startFirstWorker(run);
    for (const [round, fault] of faults.entries()) await runRound(run, round, fault);
    if (model.finish !== undefined) {
      await model.finish();
      await drain(run, "at the end");
    }
    return { requests: clients.requests, injected: run.injected, violation: undefined };
  } catch (error) {
    for (const line of [...cluster.lastOutput(4), ...workers.lastOutput(6)]) log(line);
    if (!(error instanceof Violation)) throw error;
    log(`the logs stay in ${cluster.keepData()}`);
    return { requests: clients.requests, injected: run.injected, violation: error };
  }
}

async function startFirstWorker({ workers, model }: Run): Promise<void> {
  await workers.start();
  for (
    const deadline = performance.now() + readyMsMax;
    !(await model.isReady());
    await delay(100)
  ) {
    workers.checkNoCrash();
    if (performance.now() > deadline) throw new HarnessFailure("the worker did not start");
  }
}

async function runRound(run: Run, round: number, name: string): Promise<void> {
  const { cluster, model, workers, clients, random, log } = run;
  const inject = model.faults?.[name] ?? workerFaults[name];
  if (inject === undefined) throw new HarnessFailure(`there is no fault ${name}`);
  const worker = random.pick(workers.running());
  for (const other of workers.running()) if (other !== worker) await other.kill();
  clients.start();
  await model.beforeFault?.(round);
  await watchSafety(model, random.between(500, 1500));

  log(name);
  const startWorker = (as?: string) => workers.start(as);
  const fault = await inject({ cluster, model, worker, startWorker, random: random.fork(), log });
  run.injected.push(name);
  await watchSafety(model, fault.lastsMs);
  // The clients then stay stopped, because their next writes would hide a late one.
  if (fault.isTolerated) await drain(run, `during ${name}`);
  await fault.undo?.();
  await heal(cluster, name, log);
  await watchSafety(model, aftermathMs);
  await drain(run, `after ${name}`);
}

async function drain({ model, workers, clients, log }: Run, when: string): Promise<void> {
  await clients.stop();
  workers.checkNoCrash();
  const size = await awaitProgress(model, when);
  workers.checkNoCrash();
  log(`${when}, a backlog of ${size} has drained`);
}
