// `npm run bench:overload`: what one of three nodes still completes in time when requests arrive at
// a multiple of its capacity, and what a pause of one node costs a full cache.

import { setTimeout as delay } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { table } from "../../cli/output/table.js";
import { boot } from "../../jepsen-like/scenarios/live/healing.js";
import { LiveCluster } from "../../jepsen-like/world/live/live-cluster.js";
import { utf8 } from "../../src/base/bytes.js";
import { slotOf } from "../../src/model/slot.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { BenchCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, runBench, say } from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";

const timeoutMs = 1000;
/** After the overload: the load as a part of the capacity, and how long it is watched. */
const normal = { load: 0.5, seconds: 7, successRate: 0.99, stepMs: 250 };

type Figures = Record<string, number>;
type Send = (turn: number) => Promise<unknown>;

/** Replies per second while this many requests are in flight. */
async function capacityOf(send: Send, inFlight: number, seconds: number): Promise<number> {
  const from = performance.now();
  let turn = 0;
  const loop = async (): Promise<void> => {
    while (performance.now() - from < seconds * 1000) await send(turn++);
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return (turn * 1000) / (performance.now() - from);
}

/**
 * Sends at a fixed rate, however long replies take. A request's time runs from when it was due.
 * @param ended gets both times in milliseconds from the start
 */
async function offer(
  send: Send,
  { perSecond, seconds }: { readonly perSecond: number; readonly seconds: number },
  ended: (isInTime: boolean, dueMs: number, endedMs: number) => void,
): Promise<void> {
  const from = performance.now();
  for (let turn = 0; turn < perSecond * seconds; await delay(2)) {
    const due = Math.min(seconds, (performance.now() - from) / 1000) * perSecond;
    for (; turn < due; turn++) {
      const dueMs = (turn * 1000) / perSecond;
      const end = (isOk: boolean): void => {
        const endedMs = performance.now() - from;
        ended(isOk && endedMs - dueMs <= timeoutMs, dueMs, endedMs);
      };
      send(turn).then(
        () => end(true),
        () => end(false),
      );
    }
  }
}

/**
 * Timely replies per second over the whole overload, and the time until success rates are normal.
 */
async function overload(
  send: Send,
  capacity: number,
  times: number,
  seconds: number,
): Promise<{ goodput: number; recoverySeconds: number }> {
  let timely = 0;
  await offer(send, { perSecond: capacity * times, seconds }, (isInTime, _, endedMs) => {
    if (isInTime && endedMs <= seconds * 1000) timely++;
  });
  const { stepMs, successRate } = normal;
  const perSecond = capacity * normal.load;
  const failures = new Array<number>((normal.seconds * 1000) / stepMs).fill(0);
  await offer(send, { perSecond, seconds: normal.seconds }, (isInTime, dueMs) => {
    const step = Math.floor(dueMs / stepMs);
    if (!isInTime) failures[step] = (failures[step] ?? 0) + 1;
  });
  await delay(timeoutMs * 1.1);
  const allowed = ((perSecond * stepMs) / 1000) * (1 - successRate);
  const steps = failures.findLastIndex((count) => count > allowed) + 1;
  return { goodput: timely / seconds / capacity, recoverySeconds: (steps * stepMs) / 1000 };
}

/**
 * Lets a process run for 5 ms in every 40, as a CPU quota does. A node with a whole core serves
 * more than this process could ask for.
 */
function limitCpu(pid: number): Worker {
  const program = `const cell = new Int32Array(new SharedArrayBuffer(4));
    for (;;) for (const [signal, ms] of [["SIGSTOP", 35], ["SIGCONT", 5]]) {
      process.kill(${pid}, signal);
      Atomics.wait(cell, 0, 0, ms);
    }`;
  return new Worker(program, { eval: true, execArgv: [] });
}

async function keysOn({ admin }: CacheClient, node: string): Promise<string[]> {
  const led = (await admin.shards()).filter(({ record }) => record.primary?.node === node);
  return Array.from({ length: 1500 }, (_, at) => `key:${at}`).filter((key) => {
    const slot = slotOf(utf8(key));
    return led.some(({ record: { slots } }) => slots.lo <= slot && slot <= slots.hi);
  });
}

async function limited(
  by: "cpu" | "bandwidth",
  { basePort, quick }: BenchOptions,
): Promise<Figures> {
  await using cluster = await LiveCluster.start({ nodes: 3, shards: 3, leaseMs: 1000, basePort });
  await boot(cluster);
  await using client = await connect({ endpoints: [...cluster.clientAddresses().values()] });
  // Either would move the load away from the limited node.
  await client.admin.setCluster({ auto_split: "off", auto_balance: "off" });
  const { leader, nodes } = await client.admin.status();
  const node = nodes.find(({ id, primaries }) => id !== leader && primaries > 0);
  if (!node?.pid) throw new Error("no follower leads a shard");
  const keys = await keysOn(client, node.id);
  // Otherwise the client would go around the narrow link through other nodes.
  const endpoints = [cluster.network.clientAddressOf(node.id)];
  await using direct = await connect({ endpoints, endpointsOnly: true });
  const items = (by === "cpu" ? client : direct).namespace("default");
  const sender =
    (options: { readonly timeoutMs: number }): Send =>
    (turn) => {
      const key = keys[turn % keys.length] ?? "";
      return by === "cpu" ? items.increment(key, 1, options) : items.get(key, options);
    };
  if (by === "bandwidth") await Promise.all(keys.map((key) => items.set(key, "x".repeat(10_000))));
  const patient = sender({ timeoutMs: 30_000 });
  await capacityOf(patient, 256, 2);
  const lossesBefore = (await client.admin.losses()).length;
  const quota = by === "cpu" ? limitCpu(node.pid) : undefined;
  if (by === "bandwidth")
    cluster.network.setClientLink(node.id, { kind: "throttle", bytesPerSecond: 2e6 });
  try {
    const capacity = await capacityOf(patient, by === "cpu" ? 512 : 32, 4);
    const seconds = quick ? 5 : 12;
    const twice = await overload(sender({ timeoutMs }), capacity, 2, seconds);
    const fivefold = await overload(sender({ timeoutMs }), capacity, 5, seconds);
    return {
      capacity,
      goodputAt2x: twice.goodput,
      goodputAt5x: fivefold.goodput,
      recoverySeconds: Math.max(twice.recoverySeconds, fivefold.recoverySeconds),
      failovers: (await client.admin.losses()).length - lossesBefore,
    };
  } finally {
    await quota?.terminate();
    process.kill(node.pid, "SIGCONT");
  }
}

async function pause({ basePort, quick }: BenchOptions): Promise<Figures> {
  await using cluster = await BenchCluster.start({ nodes: 3, basePort, memory: "32mb" });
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
  await cluster.untilWhole();
  return { itemsKeptAfterPause: (await count((key) => items.get(key))) / before };
}

const parts = {
  cpu: (options: BenchOptions) => limited("cpu", options),
  bandwidth: (options: BenchOptions) => limited("bandwidth", options),
  pause,
};

async function bench(options: BenchOptions): Promise<BenchResult> {
  const worst: Figures = {};
  const each: Record<string, Figures> = {};
  const rows: (string | number)[][] = [];
  for (const [name, part] of Object.entries(parts)) {
    if (options.only?.has(name) === false) continue;
    say(name);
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

runBench("bench:overload", bench, Object.keys(parts));
