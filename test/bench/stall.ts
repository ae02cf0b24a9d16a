// `npm run bench -- stall`: how long a large request delays a node's other clients. The delay is
// the CPU time of the node's main thread between a PING on another connection and its reply.

import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { table } from "../../cli/output/table.js";
import { BenchCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";
import { quantile } from "../support/samples.js";
import { batchOf, type Command, RespClient } from "./mix/resp-client.js";

const nodes = ["n1", "n2", "n3"];
const proxyOffset = 50;
const httpOffset = 100;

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

type Setup = { readonly client: RespClient; readonly basePort: number };
/** Prepares the data, and returns the request to measure. */
type Case = (setup: Setup) => Promise<(round: number) => Promise<unknown>>;

const many = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

function repeated(commands: (round: number) => Command[]): Case {
  return async ({ client }) =>
    (round) =>
      client.send(batchOf(commands(round)));
}

/** One script writes 64 MiB, in values of the given size. */
function largeWrite(command: string, bytes: number): Case {
  const script = `for i = 1, ${2 ** 26 / bytes} do redis.call(${command}, ARGV[1]) end`;
  return repeated(() => [
    ["DEL", "{large}"],
    ["EVAL", script, 1, "{large}", "x".repeat(bytes)],
  ]);
}

const cases: Record<string, Case> = {
  zadd: repeated((round) => {
    const scores = many(65_000, (at) => [(at * (7907 + round)) % 100_003, `player:${at}`]);
    return [["ZADD", "board", ...scores.flat()]];
  }),
  multi: repeated(() => [["MULTI"], ...many(17_000, (at) => ["INCR", `{m}${at}`]), ["EXEC"]]),
  async http({ basePort }) {
    const post = async (command: Command, status: number): Promise<void> => {
      const url = `http://127.0.0.1:${basePort + httpOffset}/`;
      const headers = { authorization: "Bearer none" };
      const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(command) });
      const text = await response.text();
      if (response.status !== status) throw new Error(`HTTP ${response.status}: ${text}`);
    };
    return async () => {
      await post(["SADD", "ids", ...many(2_000_000, (at) => at)], 400);
      await post(["MSET", ...many(30, (at) => [`page:${at}`, "x".repeat(500_000)]).flat()], 200);
    };
  },
  async mget({ client }) {
    const keys = many(600, (at) => `page:${at}`);
    for (const key of keys) await client.load([["SETRANGE", key, 499_999, "x"]]);
    return async () => {
      // 64 MB are served, and 300 MB exceed the limit of a reply.
      await client.load([["MGET", ...keys.slice(0, 128)]]);
      await client.load([["MGET", ...keys]]).catch((error: Error) => {
        if (!/would exceed/.test(error.message)) throw error;
      });
    };
  },
  strings: largeWrite("'SET', KEYS[1] .. i", 2 ** 20),
  list: largeWrite("'RPUSH', KEYS[1]", 2 ** 10),
  keys: largeWrite("'SET', KEYS[1] .. i", 2 ** 11),
  // These come last, since their subscriptions persist.
  async subscribers({ client, basePort }) {
    const subscribe = async (): Promise<void> => {
      const subscriber = await RespClient.open(basePort + proxyOffset);
      await subscriber.load([["SUBSCRIBE", "events"]]);
    };
    for (let at = 0; at < 5000; at += 250) await Promise.all(many(250, subscribe));
    return () => client.load(many(10, () => ["PUBLISH", "events", "x".repeat(1000)]));
  },
  async patterns({ client, basePort }) {
    const subscriber = await RespClient.open(basePort + proxyOffset);
    await client.load([["CONFIG", "SET", "notify-keyspace-events", "K$"]]);
    await subscriber.load(many(5000, (at) => ["PSUBSCRIBE", `__keyspace@0__:user:${at}:*`]));
    return () => client.load([["MSET", ...many(1000, (at) => [`user:${at}:{a}`, "on"]).flat()]]);
  },
};

async function bench({ basePort, quick, only }: BenchOptions): Promise<BenchResult> {
  // With a long lease, other work on the machine cannot cause a failover.
  const options = { nodes: nodes.length, basePort, memory: "1gb", leaseMs: 10_000 };
  await using cluster = await BenchCluster.start(options);
  using client = await RespClient.open(basePort + proxyOffset);
  const longest = new Int32Array(new SharedArrayBuffer(4));
  const targets = nodes.map((id, at) => {
    return { port: basePort + proxyOffset + at, pid: cluster.program(id).pid };
  });
  const worker = new Worker(pinger, { eval: true, execArgv: [], workerData: { targets, longest } });
  await once(worker, "online");
  const record: Record<string, number[]> = {};
  for (const [name, prepare] of Object.entries(cases)) {
    if (only?.has(name) === false) continue;
    const request = await prepare({ client, basePort });
    await delay(500);
    const samples: number[] = [];
    for (let round = 0; round < (quick ? 3 : 5); round++) {
      Atomics.store(longest, 0, 0);
      await request(round);
      await client.load([["WAIT", 1, 10_000]]);
      await delay(500);
      samples.push(Atomics.load(longest, 0));
    }
    log(`${name}: ${samples.join(", ")} ms`);
    record[name] = samples;
    await client.load([["FLUSHDB"]]);
  }
  await worker.terminate();
  const text = table(
    [{ head: "CASE" }, { head: "MEDIAN MS", align: "right" }, { head: "MAX MS", align: "right" }],
    Object.entries(record).map(([name, ms]) => [name, quantile(ms, 0.5), Math.max(...ms)]),
  );
  return { versions: { holdfast: holdfastVersion() }, text, record };
}

runBench("bench stall", bench, Object.keys(cases));
