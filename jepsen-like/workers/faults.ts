// The faults that every kind of worker must survive.

import { setTimeout as delay } from "node:timers/promises";
import { HarnessFailure } from "../scenarios/live/live-report.js";
import type { FaultContext, WorkerFault, WorkerModel } from "./model.js";

/** How long to look for a moment at which the worker is midway. */
const midwayMsMax = 5000;
/** Makes the worker's exchanges with its server long enough to be hit. */
const midwayDelayMs = 15;

/** Pauses the worker, midway if such a moment comes. */
async function pauseMidway({ worker, model, log }: FaultContext): Promise<void> {
  worker.serverLink.setShape({ kind: "delay", delayMs: midwayDelayMs });
  const deadline = performance.now() + midwayMsMax;
  for (;;) {
    while (performance.now() < deadline && !(await model.isMidway())) await delay(5);
    worker.pause();
    // What the worker has already sent may still end its work.
    await delay(3 * midwayDelayMs);
    const isMidway = await model.isMidway();
    if (isMidway || performance.now() >= deadline) {
      log(`${worker.id} is hit ${isMidway ? "midway" : "while idle"}`);
      break;
    }
    worker.resume();
  }
  worker.serverLink.setShape({ kind: "open" });
}

const kill: WorkerFault = async (context) => {
  await pauseMidway(context);
  await context.worker.kill();
  await delay(context.random.between(0, 1000));
  await context.startWorker();
  return { lastsMs: 1000, isTolerated: false };
};

/** The worker wakes only after its successor has drained the backlog. */
const freeze: WorkerFault = async (context) => {
  await pauseMidway(context);
  await context.startWorker();
  const lastsMs = context.random.between(1000, 3000);
  return { lastsMs, isTolerated: true, undo: () => context.worker.resume() };
};

/** The worker must reconnect by itself. What it sent before arrives afterwards. */
function silence(begin: (context: FaultContext) => () => void): WorkerFault {
  return async (context) => {
    await pauseMidway(context);
    const undo = begin(context);
    context.worker.resume();
    return { lastsMs: context.random.between(1000, 3000), isTolerated: true, undo };
  };
}

/** A second process with the same name, as after cloning a machine. */
const duplicate: WorkerFault = async ({ worker, startWorker, random }) => {
  await startWorker(worker.id);
  return { lastsMs: random.between(3000, 5000), isTolerated: true };
};

const slowServer: WorkerFault = async ({ worker, random }) => {
  worker.serverLink.setShape({ kind: "delay", delayMs: random.pick([50, 300, 1500]) });
  const undo = (): void => worker.serverLink.setShape({ kind: "open" });
  return { lastsMs: random.between(2000, 5000), isTolerated: false, undo };
};

const restartServer: WorkerFault = async (context) => {
  await pauseMidway(context);
  const restarted = context.model.restartServer();
  context.worker.resume();
  await restarted;
  return { lastsMs: 1000, isTolerated: false };
};

/** The server is as far away as another zone, so that each round trip counts. */
export function backlogOf(add: (model: WorkerModel) => Promise<void>): WorkerFault {
  return async ({ worker, model }) => {
    worker.serverLink.setShape({ kind: "delay", delayMs: 2, returnDelayMs: 0 });
    await add(model);
    const undo = (): void => worker.serverLink.setShape({ kind: "open" });
    return { lastsMs: 1000, isTolerated: true, undo };
  };
}

/** Kills all replicas of a shard. The worker is paused, so that it acts on what it read before. */
const loseShard: WorkerFault = async (context) => {
  const { cluster, model, worker, random, log } = context;
  const shards = [...(await cluster.primaries()).values()].flat().sort((a, b) => a.id - b.id);
  if (shards.length === 0) throw new HarnessFailure("no shard has a primary");
  const placed = shards.map(({ id, slots, primary, backups }) => {
    return { id, slots, nodes: [primary, ...backups].flatMap((replica) => replica?.node ?? []) };
  });
  const victims = random.pick(placed).nodes;
  const lost = placed.filter(({ nodes }) => nodes.every((node) => victims.includes(node)));
  await pauseMidway(context);
  await Promise.all(victims.map((node) => cluster.node(node).kill()));
  model.noteLoss(lost.map(({ slots }) => slots));
  log(`killed ${victims.join(" and ")}, with shard ${lost.map(({ id }) => id).join(" and ")}`);
  cluster.healAll();
  return { lastsMs: random.between(0, 4000), isTolerated: false, undo: () => worker.resume() };
};

export const workerFaults: Readonly<Record<string, WorkerFault>> = {
  kill,
  freeze,
  "silent-server": silence(({ worker }) => worker.serverLink.silence()),
  "silent-cache": silence(({ cluster }) => cluster.network.silenceClients()),
  duplicate,
  "slow-server": slowServer,
  "restart-server": restartServer,
  backlog: backlogOf((model) => model.addBacklog()),
  "lose-shard": loseShard,
};
