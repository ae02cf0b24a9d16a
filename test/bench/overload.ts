// `npm run bench -- overload`: what one of three nodes still completes in time when requests arrive
// at a multiple of its capacity, and what a pause of one node costs a full cache.

import { setTimeout as delay } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { table } from "../../cli/output/table.js";
import { boot } from "../../jepsen-like/scenarios/live/healing.js";
import { LiveCluster } from "../../jepsen-like/world/live/live-cluster.js";
import { utf8 } from "../../src/base/bytes.js";
import { slotOf } from "../../src/model/slot.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";

const topology = { nodes: 3, shards: 3, leaseMs: 1000 };
const timeoutMs = 1000;
/** The recovery phase: its load as a fraction of capacity, and its duration. */
const recoveryPhase = { load: 0.5, seconds: 7, successRate: 0.99, stepMs: 250 };
/** An overload is repeated if the capacity changed by more than this fraction meanwhile. */
const driftMax = 0.2;
const roundsMax = 3;

type Load = { readonly perSecond: number; readonly seconds: number };
type Round = { readonly capacity: number; readonly goodput: number; readonly drift: number };
type Metrics = Record<string, number>;
type Send = (turn: number, call: { readonly timeoutMs: number }) => Promise<unknown>;

/** Replies per second while this many requests are in flight. */
async function measureCapacity(send: Send, inFlight: number, seconds: number): Promise<number> {
  const from = performance.now();
  let turn = 0;
  const loop = async (): Promise<void> => {
    while (performance.now() - from < seconds * 1000) await send(turn++, { timeoutMs: 30_000 });
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return (turn * 1000) / (performance.now() - from);
}

/**
 * Sends at a fixed rate, however long replies take. A request's latency is measured from when it
 * was due.
 * @param onComplete gets both times in milliseconds from the start
 */
async function runOpenLoop(
  send: Send,
  { perSecond, seconds }: Load,
  onComplete: (isInTime: boolean, dueMs: number, endedMs: number) => void,
): Promise<void> {
  const from = performance.now();
  for (let turn = 0; turn < perSecond * seconds; await delay(2)) {
    const due = Math.min(seconds, (performance.now() - from) / 1000) * perSecond;
    for (; turn < due; turn++) {
      const dueMs = (turn * 1000) / perSecond;
      const end = (isOk: boolean): void => {
        const endedMs = performance.now() - from;
        onComplete(isOk && endedMs - dueMs <= timeoutMs, dueMs, endedMs);
      };
      send(turn, { timeoutMs }).then(
        () => end(true),
        () => end(false),
      );
    }
  }
}

/**
 * Timely replies per second over the whole overload, and the seconds until calls succeed again.
 */
async function overload(
  send: Send,
  capacity: number,
  load: Load,
): Promise<{ timely: number; recovery: number }> {
  const { seconds } = load;
  let timely = 0;
  await runOpenLoop(send, load, (isInTime, _, endedMs) => {
    if (isInTime && endedMs <= seconds * 1000) timely++;
  });
  const { stepMs, successRate } = recoveryPhase;
  const perSecond = capacity * recoveryPhase.load;
  const failures = new Array<number>((recoveryPhase.seconds * 1000) / stepMs).fill(0);
  await runOpenLoop(send, { perSecond, seconds: recoveryPhase.seconds }, (isInTime, dueMs) => {
    const step = Math.floor(dueMs / stepMs);
    if (!isInTime) failures[step] = (failures[step] ?? 0) + 1;
  });
  await delay(timeoutMs * 1.1);
  const allowed = ((perSecond * stepMs) / 1000) * (1 - successRate);
  const steps = failures.findLastIndex((count) => count > allowed) + 1;
  return { timely: timely / seconds, recovery: (steps * stepMs) / 1000 };
}

/**
 * Lets a process run for 5 ms in every 40, as a CPU quota does. A node with a whole core serves
 * more than this process could request. Where Linux reports it, time spent waiting for a core does
 * not count: otherwise the other processes take up to two thirds of the quota.
 */
function limitCpu(pid: number): Worker {
  const program = `const { existsSync, readFileSync } = require("node:fs");
    const file = "/proc/${pid}/schedstat";
    const times = () =>
      existsSync(file) ? readFileSync(file, "utf8").split(" ").map((ns) => ns / 1e6) : [0, 0];
    const cell = new Int32Array(new SharedArrayBuffer(4));
    const hold = (signal, ms) => {
      const from = performance.now();
      if (ms > 0) process.kill(${pid}, signal);
      Atomics.wait(cell, 0, 0, ms);
      return performance.now() - from;
    };
    for (let quotaMs = 5, before = times(); ; ) {
      const openMs = hold("SIGCONT", quotaMs);
      const periodMs = openMs + hold("SIGSTOP", Math.max(1, 40 - openMs));
      const after = times();
      const [ranMs, waitedMs] = after.map((ms, at) => ms - before[at]);
      quotaMs = Math.min(20, quotaMs + periodMs / 8 - Math.max(ranMs, openMs - waitedMs));
      before = after;
    }`;
  return new Worker(program, { eval: true, execArgv: [] });
}

/** Waits for the handovers that even out a new cluster, which would move the load. */
async function untilBalanced({ admin }: CacheClient): Promise<void> {
  for (
    const deadline = performance.now() + 30_000;
    performance.now() < deadline;
    await delay(200)
  ) {
    if ((await admin.nodes()).every(({ primaries }) => primaries === 1)) return;
  }
  throw new Error("the primaries were not balanced within 30 s");
}

async function epochsOf({ admin }: CacheClient): Promise<number[]> {
  return (await admin.shards()).map(({ record }) => record.epoch);
}

async function keysOn({ admin }: CacheClient, node: string): Promise<string[]> {
  const primaryShards = (await admin.shards()).filter(
    ({ record }) => record.primary?.node === node,
  );
  return Array.from({ length: 1500 }, (_, at) => `key:${at}`).filter((key) => {
    const slot = slotOf(utf8(key));
    return primaryShards.some(({ record: { slots } }) => slots.lo <= slot && slot <= slots.hi);
  });
}

/** Chooses the node to limit, and keys that it serves. */
async function chooseTarget(
  client: CacheClient,
): Promise<{ id: string; pid: number; keys: string[] }> {
  // Either would move the load away from the limited node.
  await client.admin.setCluster({ auto_split: "off", auto_balance: "off" });
  await untilBalanced(client);
  const { leader, nodes } = await client.admin.status();
  const node = nodes.find(({ id }) => id !== leader);
  if (!node?.pid) throw new Error("no follower is running");
  return { id: node.id, pid: node.pid, keys: await keysOn(client, node.id) };
}

/**
 * Compares each overload with the mean of the capacities before and after it, since on a
 * virtual machine they can halve or double within seconds. Goodput comes from the steadiest round;
 * recovery and failovers count in every round.
 * @param concurrencies the one with the best throughput measures the capacity
 */
async function measure(
  client: CacheClient,
  send: Send,
  concurrencies: readonly number[],
  { quick }: BenchOptions,
): Promise<Metrics> {
  const epochs = await epochsOf(client);
  const rates: number[] = [];
  for (const inFlight of concurrencies) rates.push(await measureCapacity(send, inFlight, 2));
  const inFlight = concurrencies[rates.indexOf(Math.max(...rates))] ?? 1;
  let latest = await measureCapacity(send, inFlight, 4);
  let recoverySeconds = 0;
  const steadiestRound = async (times: number): Promise<Round> => {
    let best: Round = { capacity: 0, goodput: 0, drift: Number.POSITIVE_INFINITY };
    for (let left = quick ? 1 : roundsMax; left > 0 && best.drift > driftMax; left--) {
      const before = latest;
      // A capacity from a slow moment would not overload the node once it is fast again.
      rates.push(before);
      const load = { perSecond: times * Math.max(...rates), seconds: quick ? 5 : 12 };
      const { timely, recovery } = await overload(send, before, load);
      rates.push(timely);
      recoverySeconds = Math.max(recoverySeconds, recovery);
      latest = await measureCapacity(send, inFlight, 4);
      const [from, during, to] = [before, timely, latest].map(Math.round);
      log(`${times}x: ${during} timely replies/s; capacity ${from} before, ${to} after`);
      const capacity = (before + latest) / 2;
      const drift = Math.max(before, timely, latest) / Math.min(before, latest) - 1;
      if (drift < best.drift) best = { capacity, goodput: timely / capacity, drift };
    }
    return best;
  };
  const twice = await steadiestRound(2);
  const fivefold = await steadiestRound(5);
  return {
    capacity: twice.capacity,
    capacityDrift: Math.max(twice.drift, fivefold.drift),
    goodputAt2x: twice.goodput,
    goodputAt5x: fivefold.goodput,
    recoverySeconds,
    failovers: (await epochsOf(client)).filter((epoch, at) => epoch !== epochs[at]).length,
  };
}

/** Uses no proxies: they run in this process, so heartbeats would wait for the load generator. */
async function cpu(options: BenchOptions): Promise<Metrics> {
  const { basePort } = options;
  await using cluster = await ProcessCluster.start({ ...topology, memory: "512mb", basePort });
  const { client } = cluster;
  const { pid, keys } = await chooseTarget(client);
  const items = client.namespace("default");
  const send: Send = (turn, call) => items.increment(keys[turn % keys.length] ?? "", 1, call);
  // Throughput rises for about 6 s while the code is compiled, and far longer under the quota.
  await measureCapacity(send, 256, 8);
  const quota = limitCpu(pid);
  try {
    return await measure(client, send, [512, 1024, 2048], options);
  } finally {
    await quota.terminate();
    process.kill(pid, "SIGCONT");
  }
}

async function bandwidth(options: BenchOptions): Promise<Metrics> {
  await using cluster = await LiveCluster.start({ ...topology, basePort: options.basePort });
  await boot(cluster);
  await using client = await connect({ endpoints: [...cluster.clientAddresses().values()] });
  const { id, keys } = await chooseTarget(client);
  // Otherwise the client would go around the narrow link through other nodes.
  const endpoints = [cluster.network.clientAddressOf(id)];
  await using direct = await connect({ endpoints, endpointsOnly: true });
  const items = direct.namespace("default");
  const send: Send = (turn, call) => items.get(keys[turn % keys.length] ?? "", call);
  await Promise.all(keys.map((key) => items.set(key, "x".repeat(10_000))));
  await measureCapacity(send, 256, 2);
  cluster.network.setClientLink(id, { kind: "throttle", bytesPerSecond: 2e6 });
  return await measure(client, send, [32], options);
}

async function pause({ basePort, quick }: BenchOptions): Promise<Metrics> {
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort, memory: "32mb" });
  const items = cluster.client.namespace("default");
  const count = async (call: (key: string) => Promise<unknown>): Promise<number> => {
    let found = 0;
    for (let from = 0; from < 6000; from += 50) {
      const calls = Array.from({ length: 50 }, (_, at) => call(`page:${from + at}`));
      found += (await Promise.all(calls)).filter((value) => value !== undefined).length;
    }
    return found;
  };
  await count((key) => items.set(key, "x".repeat(8000)));
  const before = await count((key) => items.get(key));
  const { pid } = cluster.program("n3");
  if (pid === undefined) throw new Error("n3 is not running");
  process.kill(pid, "SIGSTOP");
  await delay(quick ? 5000 : 20_000);
  process.kill(pid, "SIGCONT");
  await delay(3000);
  await cluster.untilHealthy();
  return { itemsKeptAfterPause: (await count((key) => items.get(key))) / before };
}

const parts = { cpu, bandwidth, pause };

async function bench(options: BenchOptions): Promise<BenchResult> {
  const worst: Metrics = {};
  const each: Record<string, Metrics> = {};
  const rows: (string | number)[][] = [];
  for (const [name, part] of Object.entries(parts)) {
    if (options.only?.has(name) === false) continue;
    log(name);
    each[name] = await part(options);
    for (const [figure, exact] of Object.entries(each[name])) {
      const value = Number(exact.toFixed(3));
      const worse = figure.startsWith("goodput") ? Math.min : Math.max;
      if (figure !== "capacity") worst[figure] = worse(worst[figure] ?? value, value);
      rows.push([name, figure, value]);
    }
  }
  const text = table(
    [{ head: "RUN" }, { head: "FIGURE" }, { head: "VALUE", align: "right" }],
    rows,
  );
  return { versions: { holdfast: holdfastVersion() }, text, record: { ...worst, runs: each } };
}

runBench("bench overload", bench, Object.keys(parts));
