// Measures CPU time per operation, and latency at a fixed request rate. The servers take turns, so
// that a change in the machine's load affects all of them.

import { setTimeout as delay } from "node:timers/promises";
import { processorUsOfThreads } from "../../support/machine.js";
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

class Runner {
  readonly #subject: Subject;
  readonly #load: Load;
  #count = 2 * unit;

  constructor(subject: Subject, load: Load) {
    this.#subject = subject;
    this.#load = load;
  }

  /** Returns the microseconds per operation, and adjusts the next turn's length to `targetMs`. */
  async turn(targetMs: number): Promise<{ readonly us: number; readonly totalMs: number }> {
    const subject = this.#subject;
    const count = this.#count;
    const run = await this.#load.plan(sequence(count, (at) => subject.operations + at));
    subject.operations += count;
    const before = await this.#settledUs();
    await run();
    const totalMs = ((await this.#settledUs()) - before) / 1000;
    const next = Math.min(operationsMax, count * Math.min(8, targetMs / totalMs));
    this.#count = unit * Math.ceil(next / unit);
    return { us: (1000 * totalMs) / count, totalMs };
  }

  /** Replicas finish after the client has its replies. */
  async #settledUs(): Promise<number> {
    await delay(10);
    return this.#subject.pids.reduce((sum, pid) => sum + processorUsOfThreads(pid), 0);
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
      let left = isHoldfast ? warmUpMs * subject.pids.length : ms / 2;
      while (left > 0) left -= (await runner.turn(ms)).totalMs;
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
