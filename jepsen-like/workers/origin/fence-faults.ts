// Faults that concern the fence tables of write-behind.

import { setTimeout as delay } from "node:timers/promises";
import { demand } from "../../../src/drill/checkers/violation.js";
import { connect } from "../../../src/sdk/index.js";
import type { TestPostgres } from "../../../test/workers/origin/own-postgres.js";
import { boot, retryCachectl } from "../../scenarios/live/healing.js";
import { HarnessFailure } from "../../scenarios/live/live-report.js";
import { LiveCluster } from "../../world/live/live-cluster.js";
import { LiveWorker } from "../../world/live/live-worker.js";
import { awaitProgress } from "../checks.js";
import type { FaultContext, InjectedFault, WorkerFault } from "../model.js";
import { createNamespaces, workerFileOf } from "./setup.js";

const waitMsMax = 60_000;

export function fenceFaults(postgres: TestPostgres): Record<string, WorkerFault> {
  return {
    "spare-cluster": async (context) => {
      await withSecondCluster(context, postgres, () => delay(2500));
      return { lastsMs: 1000, isTolerated: true };
    },
    "rival-cluster": async (context) => {
      await withSecondCluster(context, postgres, (rival) => takeFence(context, rival));
      const undo = () => retryCachectl(context.cluster, "origin", "reclaim");
      return { lastsMs: 0, isTolerated: false, undo };
    },
    "drop-fence": (context) => dropFence(context, postgres),
  };
}

async function holdsSoon(condition: () => Promise<boolean>): Promise<boolean> {
  for (const deadline = performance.now() + waitMsMax; performance.now() < deadline; ) {
    if (await condition()) return true;
    await delay(200);
  }
  return false;
}

/** Another cluster runs the same worker file, for as long as `use` takes. */
async function withSecondCluster(
  { cluster }: FaultContext,
  postgres: TestPostgres,
  use: (second: LiveCluster) => Promise<void>,
): Promise<void> {
  const registered = async () => (await postgres.sql("SELECT FROM holdfast.caches")).length;
  const before = await registered();
  await using second = await LiveCluster.start({ ...cluster.options, nodes: 1 });
  await boot(second);
  await createNamespaces(second, "write_behind");
  const endpoints = [...second.clientAddresses().values()];
  await using _worker = await LiveWorker.start({
    id: "second",
    directory: second.directory,
    serverPort: postgres.port,
    fileOf: (serverPort) => workerFileOf("write_behind", { name: "second", endpoints, serverPort }),
  });
  if (!(await holdsSoon(async () => (await registered()) > before))) {
    throw new HarnessFailure("the second cluster did not register");
  }
  await use(second);
}

/**
 * A write through the rival must fail and leave the fence alone, until an operator moves it. These
 * sets have a condition that fails, so they change no row.
 */
async function takeFence({ cluster }: FaultContext, rival: LiveCluster): Promise<void> {
  const rejectsWrites = async (one: LiveCluster): Promise<boolean> => {
    const endpoints = [...one.clientAddresses().values()];
    await using cache = await connect({ endpoints, shared: false });
    const error = await cache
      .namespace("items")
      .set("absent", "{}", { ifPresent: true })
      .catch(String);
    return typeof error === "string" && error.includes("origin reclaim");
  };
  const isReported = async (one: LiveCluster): Promise<boolean> =>
    (await one.operator.cachectl("health")).output.includes("origin reclaim");
  const isStopped = async (one: LiveCluster) => (await rejectsWrites(one)) && isReported(one);
  demand(await holdsSoon(() => isStopped(rival)), "health", () => "the rival takes writes");
  demand(!(await isReported(cluster)), "health", () => "a write has taken the fence");
  await retryCachectl(rival, "origin", "reclaim");
  const isNamed = await holdsSoon(() => isReported(cluster));
  demand(isNamed, "health", () => "health does not name the command that takes the fence back");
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
