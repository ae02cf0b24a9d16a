// Submits jobs to a program continuously, and records their outcomes per stage.

import { setTimeout as delay } from "node:timers/promises";
import type { Program, RedisAddress, RunningProgram } from "./program.js";

/** The outcomes of the jobs of one stage. */
export type Account = {
  added: number;
  /** Jobs whose submission had an unknown outcome. */
  unsure: number;
  /** The number of duplicate job executions. */
  repeated: number;
  /** Jobs that were added but have not completed. */
  readonly open: Set<number>;
  readonly errors: string[];
};

function emptyAccount(): Account {
  return { added: 0, unsure: 0, repeated: 0, open: new Set(), errors: [] };
}

export class JobLedger implements AsyncDisposable {
  readonly program: Program;
  #account = emptyAccount();
  /** Indexed by job number. */
  readonly #jobs: { readonly account: Account; isDone: boolean }[] = [];
  readonly #running: Promise<RunningProgram>;

  constructor(program: Program, address: RedisAddress) {
    this.program = program;
    this.#running = program.start(address, {
      done: (job) => this.#done(job),
      error: (text) => this.#account.errors.push(text),
    });
  }

  /** Starts a new stage. Each job counts towards the stage in which it was added. */
  beginStage(): Account {
    this.#account = emptyAccount();
    return this.#account;
  }

  /** Adds jobs sequentially while `goesOn` returns true. */
  async produce(pauseMs: number, goesOn: () => boolean): Promise<void> {
    const running = await this.#running;
    const account = this.#account;
    while (goesOn()) {
      const entry = { account, isDone: false };
      const job = this.#jobs.push(entry) - 1;
      try {
        await running.add(job);
        account.added++;
        if (!entry.isDone) account.open.add(job);
      } catch (error) {
        account.unsure++;
        account.errors.push(String(error));
      }
      // Slow down on a busy machine.
      await delay(pauseMs * 2 ** Math.min(account.open.size, 7));
    }
  }

  /** See {@link RunningProgram.verify}. */
  async verify(): Promise<void> {
    await (await this.#running).verify?.();
  }

  #done(job: number): void {
    const entry = this.#jobs[job];
    if (entry === undefined) throw new Error(`${this.program.name} ran unknown job ${job}`);
    if (entry.isDone) entry.account.repeated++;
    entry.isDone = true;
    entry.account.open.delete(job);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await (await this.#running)[Symbol.asyncDispose]();
  }
}
