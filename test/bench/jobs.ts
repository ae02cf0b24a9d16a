// `npm run bench -- jobs`: the CPU time of three nodes for one job (LPUSH and BRPOP), by payload
// size, beside the last release. BASELINE may name the folder of another build. The workers' node
// has no replica of the queue, so every pop is forwarded, and its reply is stored for retries.

import { table } from "../../cli/output/table.js";
import { latestRelease } from "../compat/releases.js";
import { shippedBuildOf } from "../compat/upgrade/release-build.js";
import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";
import { jobDatabase, type Load, type Subject } from "./mix/loads.js";
import { cpuPerOperation } from "./mix/measure.js";
import { batchOf, RespClient } from "./mix/resp-client.js";

/** The smallest comes last, when most code is compiled, since its difference is the smallest. */
const sizes = [6000, 100_000, 1000];
const workers = 8;
const proxyOffset = 50;
const nodeIds = ["n1", "n2", "n3"];
const full = { turnMs: 150, warmUpMsMax: 3000, turns: 11, latencySeconds: 0 };
const quick = { turnMs: 50, warmUpMsMax: 100, turns: 1, latencySeconds: 0 };

async function createQueue(cluster: ProcessCluster, basePort: number): Promise<Subject> {
  const { admin } = cluster.client;
  const { index } = await admin.createNamespace("jobs", {
    redis_db: `${jobDatabase}`,
    one_slot: "true",
    eviction: "none",
    write_concern: "insync",
    max_bytes: "64mb",
  });
  await admin.waitEffective("jobs", index);
  const hosts = (await admin.shards()).flatMap(({ record }) => record.inSync);
  const entry = nodeIds.findIndex((id) => !hosts.some(({ node }) => node === id));
  if (entry < 0) throw new Error("every node has a replica of the queue");
  const pids = nodeIds.map((id) => cluster.program(id).pid ?? 0);
  const port = basePort + proxyOffset + entry;
  return { name: "Holdfast", port, primaries: [], pids, fixtures: new Set(), operations: 0 };
}

async function queueLoad({ port }: Subject, bytes: number): Promise<Load> {
  const clients = await Promise.all(Array.from({ length: workers }, () => RespClient.open(port)));
  for (const client of clients) await client.load([["SELECT", jobDatabase]]);
  const push = batchOf([["LPUSH", "queue", "x".repeat(bytes)]]);
  const pop = batchOf([["BRPOP", "queue", 10]]);
  const work = async (client: RespClient, count: number): Promise<void> => {
    for (let done = 0; done < count; done++) {
      await client.send(push);
      await client.send(pop);
    }
  };
  return {
    plan: async (jobs) => () => Promise.all(clients.map((one) => work(one, jobs.length / workers))),
    async [Symbol.asyncDispose]() {
      for (const client of clients) client[Symbol.dispose]();
    },
  };
}

async function bench({ basePort, quick: isQuick }: BenchOptions): Promise<BenchResult> {
  const release = process.env["BASELINE"] ?? shippedBuildOf(latestRelease.commit);
  const options = { nodes: nodeIds.length, shards: 1, leaseMs: 10_000, memory: "1gb" };
  const baselinePort = basePort + 10;
  await using own = await ProcessCluster.start({ ...options, basePort });
  await using baseline = await ProcessCluster.start({
    ...options,
    basePort: baselinePort,
    release,
  });
  const subjects = [await createQueue(own, basePort), await createQueue(baseline, baselinePort)];
  const rows = [];
  for (const bytes of sizes) {
    log(`jobs of ${bytes} bytes`);
    const open = (subject: Subject) => queueLoad(subject, bytes);
    rows.push({ bytes, ...(await cpuPerOperation(subjects, open, isQuick ? quick : full)) });
  }
  const text = table(
    ["JOB BYTES", "CPU µs", "BASELINE", "RATIO", "WARMED UP"].map((head) => ({ head })),
    rows.map(({ bytes, isSettled, us: [now = 0, before = 0] }) => [
      ...[`${bytes}`, now.toFixed(0), before.toFixed(0), (now / before).toFixed(2)],
      isSettled ? "yes" : "no",
    ]),
  );
  return { versions: { holdfast: holdfastVersion() }, text, record: { rows } };
}

runBench("bench jobs", bench);
