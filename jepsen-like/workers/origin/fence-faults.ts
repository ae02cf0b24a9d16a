// Faults that concern the fence tables of write-behind.

import { setTimeout as delay } from "node:timers/promises";
import type { TestPostgres } from "../../../test/workers/origin/own-postgres.js";
import { boot } from "../../scenarios/live/healing.js";
import { HarnessFailure } from "../../scenarios/live/live-report.js";
import { LiveCluster } from "../../world/live/live-cluster.js";
import { LiveWorker } from "../../world/live/live-worker.js";
import { awaitProgress } from "../checks.js";
import type { FaultContext, InjectedFault, WorkerFault } from "../model.js";
import { createNamespaces, workerFileOf } from "./setup.js";

const registrationMsMax = 60_000;

export function fenceFaults(postgres: TestPostgres): Record<string, WorkerFault> {
  return {
    "spare-cluster": (context) => runSpareCluster(context, postgres),
    "drop-fence": (context) => dropFence(context, postgres),
  };
}

/** Another cluster runs the same worker file for a while, without traffic. */
async function runSpareCluster(
  { cluster }: FaultContext,
  postgres: TestPostgres,
): Promise<InjectedFault> {
  const registered = async () => (await postgres.sql("SELECT FROM holdfast.caches")).length;
  const before = await registered();
  await using spare = await LiveCluster.start({ ...cluster.options, nodes: 1 });
  await boot(spare);
  await createNamespaces(spare, "write_behind");
  const endpoints = [...spare.clientAddresses().values()];
  await using _worker = await LiveWorker.start({
    id: "spare",
    directory: spare.directory,
    serverPort: postgres.port,
    fileOf: (serverPort) => workerFileOf("write_behind", { name: "spare", endpoints, serverPort }),
  });
  const deadline = performance.now() + registrationMsMax;
  while ((await registered()) === before) {
    if (performance.now() > deadline) throw new HarnessFailure("the spare cluster did not start");
    await delay(100);
  }
  await delay(2500);
  return { lastsMs: 1000, isTolerated: true };
}

/** The tables vanish while a frozen worker holds batches that its successor has overtaken. */
async function dropFence(
  { worker, model, startWorker, random }: FaultContext,
  postgres: TestPostgres,
): Promise<InjectedFault> {
  const drop = () => postgres.sql("DROP SCHEMA IF EXISTS holdfast CASCADE");
  if (random.chance(0.5)) {
    await drop();
    return { lastsMs: 1000, isTolerated: true };
  }
  worker.pause();
  await startWorker();
  const undo = async (): Promise<void> => {
    await drop();
    // One more write has the successor create the tables again.
    await model.request(0);
    await awaitProgress(model, "after the fence tables were dropped");
    worker.resume();
  };
  return { lastsMs: 2500, isTolerated: true, undo };
}
