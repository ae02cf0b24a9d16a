// Measures CPU time per operation, and latency at a fixed request rate. The servers alternate, so
// that a change in the machine's load affects all of them.

import { setTimeout as delay } from "node:timers/promises";
import { processCpuUs, threadCpuUs } from "../../support/machine.js";
import { median, rounded, type Summary, summarize } from "../../support/samples.js";
import { type Load, loadFixture, respLoad, type Subject } from "./loads.js";
import { batchOf, RespClient } from "./resp-client.js";
import { common, sequence, type Workload } from "./workloads.js";

export type RunLengths = {
  /** CPU milliseconds per server process: the target for one turn, and the warm-up limit. */
  readonly turnMs: number;
  readonly warmUpMsMax: number;
  readonly turns: number;
  readonly latencySeconds: number;
};

/** Bounds the memory for encoded requests. */
const operationsMax = 64_000;
const batchSize = 32;
/**
 * If the main threads' share of CPU time is below this, V8 is still compiling in the background.
 */
const warmMainShare = 0.95;
/** Compilation comes in bursts, so that share is taken over this many turns. */
const windowTurns = 3;

type Turn = { readonly us: number; readonly totalMs: number; readonly mainShare: number };

class Runner {
  readonly #subject: Subject;
  readonly #load: Load;
  readonly #turnMs: number;
  readonly #warmUpMsMax: number;
  #count = 2 * batchSize;

  constructor(subject: Subject, load: Load, { turnMs, warmUpMsMax }: RunLengths) {
    this.#subject = subject;
    this.#load = load;
    // Redis needs less time for the same number of operations.
    const scale =
      subject.primaries.length === 0 ? subject.pids.length : subject.primaries.length / 4;
    this.#turnMs = turnMs * scale;
    this.#warmUpMsMax = warmUpMsMax * scale;
  }

  /** Measures one turn, and adjusts the length of the next one. */
  async turn(): Promise<Turn> {
    const subject = this.#subject;
    const count = this.#count;
    const run = await this.#load.plan(sequence(count, (at) => subject.operations + at));
    subject.operations += count;
    const before = await this.#cpuUsed();
    await run();
    const { all, main } = await this.#cpuUsed();
    const totalMs = (all - before.all) / 1000;
    const next = Math.min(operationsMax, count * Math.min(8, this.#turnMs / totalMs));
    this.#count = batchSize * Math.ceil(next / batchSize);
    const mainShare = (main - before.main) / (all - before.all);
    return { us: (1000 * totalMs) / count, totalMs, mainShare };
  }

  /** Runs until compilation has settled. Returns false if the time limit is reached first. */
  async warmUp(): Promise<boolean> {
    for (let spentMs = 0; spentMs < this.#warmUpMsMax; ) {
      let [allMs, mainMs] = [0, 0];
      while (allMs < windowTurns * this.#turnMs) {
        const { totalMs, mainShare } = await this.turn();
        allMs += totalMs;
        mainMs += totalMs * mainShare;
      }
      // The first period may end before V8 has found anything to compile.
      if (spentMs > 0 && mainMs >= warmMainShare * allMs) return true;
      spentMs += allMs;
    }
    return false;
  }

  /** CPU microseconds so far. Replicas finish after the client has its replies. */
  async #cpuUsed(): Promise<{ readonly all: number; readonly main: number }> {
    await delay(10);
    const sum = (cpuOf: (pid: number) => number): number =>
      this.#subject.pids.reduce((total, pid) => total + cpuOf(pid), 0);
    return { all: sum(processCpuUs), main: sum(threadCpuUs) };
  }
}

/** The median microseconds per operation of each subject. */
export async function cpuPerOperation(
  subjects: readonly Subject[],
  open: (subject: Subject) => Load | Promise<Load>,
  effort: RunLengths,
): Promise<{ readonly us: number[]; readonly isSettled: boolean }> {
  const loads: Load[] = [];
  try {
    const sides = [];
    for (const subject of subjects) {
      const load = await open(subject);
      loads.push(load);
      const runner = new Runner(subject, load, effort);
      sides.push({ runner, isSettled: await runner.warmUp(), samples: [] as number[] });
    }
    // V8 discards compiled code of a process that idles, which would favor the one warmed last.
    for (let turn = -effort.turns; turn < effort.turns; turn++) {
      // Otherwise each server would always follow the same other one.
      const order = turn % 2 === 0 ? sides : sides.toReversed();
      for (const { runner, samples } of order) {
        const { us } = await runner.turn();
        if (turn >= 0) samples.push(us);
      }
    }
    const us = sides.map(({ samples }) => rounded(median(samples)));
    return { us, isSettled: sides.every(({ isSettled }) => isSettled) };
  } finally {
    for (const load of loads) await load[Symbol.asyncDispose]();
  }
}

export const requestsPerSecond = 5000;
/** Mostly reads, as in a cache. */
const latencyMix: readonly Workload[] = [
  ...[common.get, common.setex, common.get, common.hget, common.get, common.hset],
  ...[common.get, common.hgetall, common["mget-20"], common["multi-incr-expire"]],
];

export type Latencies = {
  /** By subject. */
  readonly cold: Summary[];
  readonly warm: Summary[];
  readonly isSettled: boolean;
};

/** The latency of servers that have just started and been filled, and again after warming up. */
export async function measureLatency(
  subjects: readonly Subject[],
  effort: RunLengths,
  isProxied: boolean,
): Promise<Latencies> {
  const mix: Workload = {
    operation(n) {
      const commands = latencyMix[n % latencyMix.length]?.operation(n) ?? [];
      // twemproxy has no transactions, so all servers get their commands as a pipeline.
      return isProxied && commands[0]?.[0] === "MULTI" ? commands.slice(1, -1) : commands;
    },
  };
  for (const subject of subjects)
    for (const { needs } of latencyMix) await loadFixture(subject, needs);
  const cold = await measureAlternating(subjects, mix, effort.latencySeconds);
  let isSettled = true;
  for (const subject of subjects) {
    await using load = await respLoad(subject, mix, 1);
    if (!(await new Runner(subject, load, effort).warmUp())) isSettled = false;
  }
  return { cold, warm: await measureAlternating(subjects, mix, effort.latencySeconds), isSettled };
}

async function measureAlternating(
  subjects: readonly Subject[],
  mix: Workload,
  seconds: number,
): Promise<Summary[]> {
  const samples = subjects.map((): number[] => []);
  for (let second = 0; second < seconds; second++) {
    for (const [at, one] of subjects.entries())
      samples[at]?.push(...(await runOneSecond(one, mix)));
  }
  return samples.map(summarize);
}

/** Sends requests on schedule, whether or not earlier ones have their replies. */
async function runOneSecond(subject: Subject, { operation }: Workload): Promise<number[]> {
  const batches = sequence(requestsPerSecond, () => batchOf(operation(subject.operations++)));
  const clients = await Promise.all(sequence(31, () => RespClient.open(subject.port)));
  // Accepting the connections is not part of the measurement.
  await Promise.all(clients.map((client) => client.load([["PING"]])));
  const times: Promise<number>[] = [];
  const start = performance.now();
  for (const [at, batch] of batches.entries()) {
    if (performance.now() < start + (1000 * at) / requestsPerSecond) await delay(1);
    const sentAt = performance.now();
    const client = clients[at % clients.length] as RespClient;
    times.push(client.send(batch).then(() => performance.now() - sentAt));
  }
  try {
    return await Promise.all(times);
  } finally {
    for (const client of clients) client[Symbol.dispose]();
  }
}
