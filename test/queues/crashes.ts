// npm run acceptance -- crashes: BullMQ loses no acknowledged job when all nodes are killed, 20
// times.

import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, runBench } from "../support/command-line.js";
import { createQueueDatabase, queueDatabase } from "./all-programs.js";
import { runCrashTrial } from "./crash-trial.js";

async function check({ basePort, quick }: BenchOptions): Promise<BenchResult> {
  const nodes = ["n1", "n2", "n3"];
  await using cluster = await ProcessCluster.start({ nodes: nodes.length, basePort });
  await createQueueDatabase(cluster.client, { durable: "true" });
  const address = { host: "127.0.0.1", port: basePort + 50, db: queueDatabase };
  const rounds = quick ? 3 : 20;
  const trial = await runCrashTrial(cluster, { nodes, rounds, address });
  const { acknowledged, lost, repeated, outcomes } = trial;
  const jobs = `${acknowledged} jobs acknowledged, ${lost} lost, ${repeated} repeated`;
  const text = `${rounds} crashes: ${jobs}; recoveries: ${JSON.stringify(outcomes)}`;
  if (lost > 0 || Object.keys(outcomes).join() !== "exact") throw new Error(text);
  return { versions: {}, text, record: { rounds, ...trial } };
}

runBench("acceptance crashes", check);
