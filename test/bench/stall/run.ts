// `npm run bench -- stall`: how long a large request delays a node's other clients. The delay is
// the CPU time of the node's main thread between a PING on another connection and its reply.

import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { table } from "../../../cli/output/table.js";
import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { RespClient } from "../mix/resp-client.js";
import { type Case, proxyOffset, type Setup } from "./case.js";
import { grpcCases } from "./grpc-cases.js";
import { redisCases } from "./redis-cases.js";

const nodes = ["n1", "n2", "n3"];
const cases: Readonly<Record<string, Case>> = { ...grpcCases, ...redisCases };
/** Elections start after 300 ms. */
const targetMs = 200;

/** Runs in its own thread, so that a busy client does not count as a busy node. */
const pinger = `
const { workerData: { targets, longest } } = require("node:worker_threads");
for (const { port, pid } of targets) {
  const path = "/proc/" + pid + "/schedstat";
  const cpuMs = () => parseInt(require("node:fs").readFileSync(path)) / 1e6;
  const socket = require("node:net").connect({ host: "127.0.0.1", port, noDelay: true });
  let before;
  const ping = () => { socket.write("PING\\r\\n"); before = cpuMs(); };
  socket.on("error", () => {}).on("connect", ping).on("data", () => {
    longest[0] = Math.max(longest[0], cpuMs() - before);
    setTimeout(ping, 5);
  });
}`;

/** Each case gets a new cluster, since cold code takes several times as long. */
async function measure(prepare: Case, basePort: number, rounds: number): Promise<number[]> {
  // With a long lease, other work on the machine cannot cause a failover.
  const options = { nodes: nodes.length, basePort, memory: "2gb", leaseMs: 10_000 };
  await using cluster = await ProcessCluster.start(options);
  const resources: Disposable[] = [];
  const use: Setup["use"] = (resource) => {
    resources.push(resource);
    return resource;
  };
  const client = use(await RespClient.open(basePort + proxyOffset));
  const longest = new Int32Array(new SharedArrayBuffer(4));
  const targets = nodes.map((id, at) => {
    return { port: basePort + proxyOffset + at, pid: cluster.program(id).pid };
  });
  const worker = new Worker(pinger, { eval: true, execArgv: [], workerData: { targets, longest } });
  try {
    await once(worker, "online");
    const request = await prepare({ client, cache: cluster.client, basePort, use });
    await delay(500);
    const samples: number[] = [];
    for (let round = 0; round < rounds; round++) {
      Atomics.store(longest, 0, 0);
      await request(round);
      await client.load([["WAIT", 1, 10_000]]);
      await delay(500);
      samples.push(Atomics.load(longest, 0));
    }
    return samples;
  } finally {
    await worker.terminate();
    for (const resource of resources) resource[Symbol.dispose]();
  }
}

async function bench({ basePort, quick, only }: BenchOptions): Promise<BenchResult> {
  const record: Record<string, number[]> = {};
  for (const [name, prepare] of Object.entries(cases)) {
    if (only?.has(name) === false) continue;
    const samples = await measure(prepare, basePort, quick ? 1 : 3);
    log(`${name}: ${samples.join(", ")} ms`);
    record[name] = samples;
  }
  const rows = Object.entries(record).map(([name, ms]) => [name, ms[0] ?? 0, Math.max(...ms)]);
  const heads = ["COLD MS", "MAX MS"].map((head) => ({ head, align: "right" }) as const);
  const misses = Object.keys(record).filter((name) => record[name]?.some((ms) => ms >= targetMs));
  const verdict = `${targetMs} ms or more: ${misses.join(", ") || "none"}`;
  const text = `${table([{ head: "CASE" }, ...heads], rows)}\n${verdict}`;
  return { versions: { holdfast: holdfastVersion() }, text, record };
}

runBench("bench stall", bench, Object.keys(cases));
