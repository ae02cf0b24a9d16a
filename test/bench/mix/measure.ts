// Measures CPU time per operation, and latency at a fixed request rate. The servers take turns, so
// that a change in the machine's load affects all of them.

import { setTimeout as delay } from "node:timers/promises";
import { processorUsOfThread, processorUsOfThreads } from "../../support/machine.js";
import { median, type Summary, summarize } from "../../support/samples.js";
import { type Load, provide, type Subject } from "./loads.js";
import { batchOf, RespClient } from "./resp-client.js";
import { common, sequence, type Workload } from "./workloads.js";

export type Effort = {
  /** Milliseconds of a server process's CPU time in one turn, and for compiling beforehand. */
  readonly turnMs: number;
  readonly warmUpMs: number;
  readonly turns: number;
};

/** Bounds the memory for encoded requests. */
const operationsMax = 64_000;
const unit = 32;
/** While the main threads have less of the CPU time, V8 is still compiling in others. */
const warmMainShare = 0.9;
const warmUpsMax = 5;

type Turn = { readonly us: number; readonly totalMs: number; readonly mainShare: number };

class Runner {
  readonly #subject: Subject;
  readonly #load: Load;
  #count = 2 * unit;

  constructor(subject: Subject, load: Load) {
    this.#subject = subject;
    this.#load = load;
  }

  /** Measures one turn, and adjusts the length of the next one to `targetMs`. */
  async turn(targetMs: number): Promise<Turn> {
    const subject = this.#subject;
    const count = this.#count;
    const run = await this.#load.plan(sequence(count, (at) => subject.operations + at));
    subject.operations += count;
    const before = await this.#used();
    await run();
    const { all, main } = await this.#used();
    const totalMs = (all - before.all) / 1000;
    const next = Math.min(operationsMax, count * Math.min(8, targetMs / totalMs));
    this.#count = unit * Math.ceil(next / unit);
    const mainShare = (main - before.main) / (all - before.all);
    return { us: (1000 * totalMs) / count, totalMs, mainShare };
  }

  async warmUp(leastMs: number, turnMs: number): Promise<void> {
    for (let spentMs = 0, isWarm = false; spentMs < leastMs * (isWarm ? 1 : warmUpsMax); ) {
      const { totalMs, mainShare } = await this.turn(turnMs);
      spentMs += totalMs;
      isWarm = mainShare >= warmMainShare;
    }
  }

  /** Microseconds so far. Replicas finish after the client has its replies. */
  async #used(): Promise<{ readonly all: number; readonly main: number }> {
    await delay(10);
    const sum = (of: (pid: number) => number): number =>
      this.#subject.pids.reduce((total, pid) => total + of(pid), 0);
    return { all: sum(processorUsOfThreads), main: sum(processorUsOfThread) };
  }
}

/** The median microseconds per operation of each subject. The first one is Holdfast. */
export async function cpuPerOperation(
  subjects: readonly Subject[],
  open: (subject: Subject) => Load | Promise<Load>,
  { turnMs, warmUpMs, turns }: Effort,
): Promise<number[]> {
  const loads: Load[] = [];
  try {
    const sides = [];
    for (const subject of subjects) {
      const load = await open(subject);
      const isHoldfast = loads.push(load) === 1;
      const runner = new Runner(subject, load);
      const ms = isHoldfast ? turnMs * subject.pids.length : turnMs / 4;
      await runner.warmUp(isHoldfast ? warmUpMs * subject.pids.length : ms / 2, ms);
      sides.push({ runner, ms, samples: [] as number[] });
    }
    for (let turn = 0; turn < turns; turn++) {
      for (const { runner, ms, samples } of sides) samples.push((await runner.turn(ms)).us);
    }
    return sides.map(({ samples }) => median(samples));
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
const warmUpSeconds = 3;

/** The latency of each subject, from turns of one second. */
export async function latencies(subjects: readonly Subject[], seconds: number): Promise<Summary[]> {
  const samples = subjects.map((): number[] => []);
  for (let second = -warmUpSeconds; second < seconds; second++) {
    for (const [at, subject] of subjects.entries()) {
      const measured = await oneSecond(subject);
      if (second >= 0) samples[at]?.push(...measured);
    }
  }
  return samples.map(summarize);
}

/** Sends requests on schedule, whether or not earlier ones have their replies. */
async function oneSecond(subject: Subject): Promise<number[]> {
  for (const { needs } of latencyMix) await provide(subject, needs);
  const clients = await Promise.all(sequence(31, () => RespClient.open(subject.port)));
  const batches = sequence(requestsPerSecond, (at) =>
    batchOf(latencyMix[at % latencyMix.length]?.operation(subject.operations++) ?? []),
  );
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
