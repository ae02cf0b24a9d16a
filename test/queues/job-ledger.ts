// Submits jobs to a program continuously, and records their outcomes per stage.

import { setTimeout as delay } from "node:timers/promises";
import type { Program, RedisAddress, RunningProgram } from "./program.js";

/** The outcomes of the jobs of one stage. */
export type StageStats = {
  added: number;
  /** Jobs whose submission had an unknown outcome. */
  unsure: number;
  /** The number of duplicate job executions. */
  repeated: number;
  /** Jobs that were added but have not completed. */
  readonly pending: Set<number>;
  readonly errors: string[];
};

function emptyStats(): StageStats {
  return { added: 0, unsure: 0, repeated: 0, pending: new Set(), errors: [] };
}

export class JobLedger implements AsyncDisposable {
  readonly program: Program;
  #stats = emptyStats();
  /** Indexed by job number. */
  readonly #jobs: { readonly stats: StageStats; isDone: boolean }[] = [];
  readonly #running: Promise<RunningProgram>;

  constructor(program: Program, address: RedisAddress) {
    this.program = program;
    this.#running = program.start(address, {
      done: (job) => this.#markDone(job),
      error: (text) => this.#stats.errors.push(text),
    });
  }

  /** Starts a new stage. Each job counts towards the stage in which it was added. */
  beginStage(): StageStats {
    this.#stats = emptyStats();
    return this.#stats;
  }

  /** Adds jobs sequentially while `isActive` returns true. */
  async produce(pauseMs: number, isActive: () => boolean): Promise<void> {
    const running = await this.#running;
    const stats = this.#stats;
    while (isActive()) {
      const entry = { stats, isDone: false };
      const job = this.#jobs.push(entry) - 1;
      try {
        await running.add(job);
        stats.added++;
        if (!entry.isDone) stats.pending.add(job);
      } catch (error) {
        stats.unsure++;
        stats.errors.push(String(error));
      }
      // Slow down on a busy machine.
      await delay(pauseMs * 2 ** Math.min(stats.pending.size, 7));
    }
  }

  /** See {@link RunningProgram.verify}. */
  async verify(): Promise<void> {
    await (await this.#running).verify?.();
  }

  #markDone(job: number): void {
    const entry = this.#jobs[job];
    if (entry === undefined) throw new Error(`${this.program.name} ran unknown job ${job}`);
    if (entry.isDone) entry.stats.repeated++;
    entry.isDone = true;
    entry.stats.pending.delete(job);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await (await this.#running)[Symbol.asyncDispose]();
  }
}
