// Runs seeds on all cores: child processes that each run one seed at a time. A process that dies or
// hangs fails its current seed, and another takes its place.

import { type ChildProcess, fork } from "node:child_process";
import { availableParallelism } from "node:os";
import { RingBuffer } from "../../src/base/ring-buffer.js";
import type { CheckCounts } from "../../src/drill/checkers/violation.js";
import { importTypeScript, optimizeLate } from "../../test/support/node-options.js";
import { noAvailability } from "../scenarios/availability.js";
import { noCoverage } from "../scenarios/coverage.js";
import type { Plan } from "../scenarios/plan.js";
import type { SeedReport } from "../scenarios/seed-report.js";
import { measuresCoverage, workerProgram } from "./worker-program.js";

/** A job for a worker: a seed of a scenario by its name, or a plan. */
export type SeedJob =
  | { readonly scenario: string; readonly seed: number }
  | { readonly plan: Plan };

/** The result of a job, and how long it took on its core. */
export type FinishedJob = SeedReport & {
  /** Absent if the process died. */
  readonly checks?: CheckCounts;
  readonly milliseconds: number;
};

export type PoolOptions = {
  /** Child processes; default: the number of cores. */
  readonly workers?: number;
  /**
   * Milliseconds after which a seed's process is killed. The default is 15 minutes, since long runs
   * yield the CPU to other work.
   */
  readonly seedMsMax?: number;
};

const seedMsMaxDefault = 900_000;
/** How long a new process may take to be ready for its first seed, also at low priority. */
const startMsMax = 300_000;
const deadlineParts = 30;
/** Seeds allocate heavily and occupy every core, so extra GC threads only add contention. */
export const engineOptions: readonly string[] = [
  "--max-semi-space-size=32",
  "--single-threaded-gc",
  optimizeLate,
];
/** How many jobs the fastest worker may be ahead of the slowest. */
const aheadMax = 64;

/**
 * Runs seeds of a scenario on all cores.
 * @param options `seeds` is consumed lazily as workers become free, so a generator may end the run
 * at any time
 * @param onReport is called once for every seed, in the order of `seeds`, regardless of completion
 * order
 * @throws when a process cannot be started
 */
export function runSeeds(
  options: PoolOptions & { readonly scenario: string; readonly seeds: Iterable<number> },
  onReport: (report: FinishedJob) => void,
): Promise<void> {
  const { scenario, seeds } = options;
  return runJobs(jobsOf(scenario, seeds), options, onReport);
}

function* jobsOf(scenario: string, seeds: Iterable<number>): Generator<SeedJob> {
  for (const seed of seeds) yield { scenario, seed };
}

/** Runs any jobs, as {@link runSeeds} does. */
export async function runJobs(
  jobs: Iterable<SeedJob>,
  options: PoolOptions,
  onReport: (report: FinishedJob) => void,
): Promise<void> {
  const { workers = availableParallelism(), seedMsMax = seedMsMaxDefault } = options;
  const queue = new OrderedQueue(jobs, onReport);
  const running = Array.from({ length: workers }, () => work(queue, seedMsMax));
  try {
    await Promise.all(running);
  } catch (error) {
    queue.close();
    await Promise.allSettled(running);
    throw error;
  }
}

/** One worker of the pool: takes jobs until there are none, and replaces its process if needed. */
async function work(queue: OrderedQueue, seedMsMax: number): Promise<void> {
  let child: ChildProcess | undefined;
  try {
    for (let next = await queue.next(); next !== undefined; next = await queue.next()) {
      child ??= await start();
      const result = await sendJob(child, next.job, seedMsMax);
      if (typeof result === "string") {
        child.kill("SIGKILL");
        child = undefined;
      }
      queue.finish(next.index, typeof result === "string" ? crashReport(next.job, result) : result);
    }
  } finally {
    if (measuresCoverage && child?.connected) {
      // A process writes its coverage only if it exits by itself.
      child.disconnect();
      await nextMessage(child, startMsMax);
    }
    child?.kill("SIGKILL");
  }
}

/** Starts a process and waits until it is ready. */
async function start(): Promise<ChildProcess> {
  const child = fork(await workerProgram(), {
    execArgv: [...engineOptions, ...(measuresCoverage ? importTypeScript : [])],
    // Standard output belongs to the caller of the pool.
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  const result = await nextMessage(child, startMsMax);
  if (typeof result === "string" && result !== "ready") {
    child.kill("SIGKILL");
    throw new Error(`a process of the pool could not be started: ${result}`);
  }
  return child;
}

function sendJob(
  child: ChildProcess,
  job: SeedJob,
  seedMsMax: number,
): Promise<FinishedJob | string> {
  const result = nextMessage(child, seedMsMax);
  // If the process has died, its exit event reports that.
  child.send(job, () => undefined);
  return result;
}

/** The next message of a process, or the reason why there will be none. */
function nextMessage(child: ChildProcess, msMax: number): Promise<FinishedJob | string> {
  return new Promise((resolve) => {
    // Count the timeout in ticks, so that a pause of the entire run uses up at most one.
    let partsLeft = deadlineParts;
    const timeout = setInterval(() => {
      if (--partsLeft === 0) finish(`did not end within ${msMax} ms`);
    }, msMax / deadlineParts);
    const onMessage = (message: unknown): void => finish(message as FinishedJob | string);
    const onExit = (code: number | null, signal: string | null): void => {
      finish(`the process died (${signal ?? `exit code ${code}`})`);
    };
    const onError = (error: Error): void => finish(`the process failed: ${error.message}`);
    const finish = (result: FinishedJob | string): void => {
      clearInterval(timeout);
      child.off("message", onMessage).off("exit", onExit).off("error", onError);
      resolve(result);
    };
    child.once("message", onMessage).once("exit", onExit).once("error", onError);
    if (child.exitCode !== null || child.signalCode !== null) {
      onExit(child.exitCode, child.signalCode);
    }
  });
}

/** The report of a seed whose process ended too early. */
function crashReport(job: SeedJob, reason: string): FinishedJob {
  return {
    seed: "plan" in job ? job.plan.seed : job.seed,
    failure: { by: "process", message: reason },
    traceHash: "",
    virtualMs: 0,
    steps: 0,
    operations: 0,
    faults: {},
    coverage: noCoverage,
    availability: noAvailability,
    lastEvents: [],
    milliseconds: 0,
  };
}

/** Hands out jobs in order, and passes on their results in the same order. */
class OrderedQueue {
  readonly #jobs: Iterator<SeedJob>;
  readonly #onReport: (report: FinishedJob) => void;
  /** Results that wait for earlier ones, by position. */
  readonly #early = new Map<number, FinishedJob>();
  readonly #waiting = new RingBuffer<() => void>();
  #taken = 0;
  #delivered = 0;
  #closed = false;

  constructor(jobs: Iterable<SeedJob>, onReport: (report: FinishedJob) => void) {
    this.#jobs = jobs[Symbol.iterator]();
    this.#onReport = onReport;
  }

  /** The next job, once no other is too far behind; undefined when there is none. */
  async next(): Promise<{ readonly index: number; readonly job: SeedJob } | undefined> {
    while (!this.#closed && this.#taken >= this.#delivered + aheadMax) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    if (this.#closed) return undefined;
    const { done, value } = this.#jobs.next();
    if (done === true) {
      this.close();
      return undefined;
    }
    return { index: this.#taken++, job: value };
  }

  /** Stores a job's result and delivers all results that are now in order. */
  finish(index: number, report: FinishedJob): void {
    this.#early.set(index, report);
    for (;;) {
      const next = this.#early.get(this.#delivered);
      if (next === undefined) break;
      this.#early.delete(this.#delivered++);
      this.#onReport(next);
    }
    this.#wakeAll();
  }

  /** Hands out no more jobs. */
  close(): void {
    this.#closed = true;
    this.#wakeAll();
  }

  #wakeAll(): void {
    for (let wake = this.#waiting.shift(); wake !== undefined; wake = this.#waiting.shift()) wake();
  }
}
