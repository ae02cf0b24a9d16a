// The workload of `cachectl bench`: random reads and writes from concurrent workers for a fixed
// time.

import { createHistogram } from "node:perf_hooks";
import { CacheError, type NamespaceClient } from "../../src/sdk/index.js";
import { recordMs } from "./latency.js";
import { Outcomes, retry } from "./persistent.js";

export type LoadPlan = {
  readonly items: Pick<NamespaceClient<Uint8Array>, "lookup" | "set">;
  readonly seconds: number;
  readonly concurrency: number;
  readonly valueBytes: number;
  /** The fraction of reads, 0 to 1. */
  readonly reads: number;
  /** The number of distinct keys. */
  readonly keys: number;
};

/** Preparation fails if a key cannot be written within this time. */
const fillTimeoutMs = 5000;

/** A workload and its measurements so far. */
export class SteadyLoad {
  readonly latencies = createHistogram();
  readonly outcomes = new Outcomes();
  operations = 0;
  #seconds = 0;
  #stopped = false;

  /** Stops the workload once the in-flight operations complete. */
  stop(): void {
    this.#stopped = true;
  }

  /** Successful operations per second. */
  get opsPerSecond(): number {
    const succeeded = this.operations - this.outcomes.errors;
    return this.#seconds === 0 ? 0 : succeeded / this.#seconds;
  }

  /**
   * Writes every key once, so that reads find them. Not measured.
   * @throws {CacheError} when a key cannot be written within the timeout
   */
  async fill(plan: LoadPlan): Promise<void> {
    const value = new Uint8Array(plan.valueBytes).fill(0x78);
    let next = 0;
    await this.#runWorkers(plan, async () => {
      while (next < plan.keys && !this.#stopped) {
        const key = keyOf(next++);
        const outcomes = new Outcomes();
        await retry(
          async (options) => void (await plan.items.set(key, value, options())),
          outcomes,
          fillTimeoutMs,
        );
        if (outcomes.lastError !== undefined) throw preloadError(key, outcomes.lastError);
      }
    });
  }

  /** Runs the load. @throws errors that a retry cannot fix */
  async run(plan: LoadPlan): Promise<void> {
    const value = new Uint8Array(plan.valueBytes).fill(0x79);
    const startedAt = performance.now();
    const endsAt = startedAt + plan.seconds * 1000;
    await this.#runWorkers(plan, async () => {
      while (!this.#stopped && !this.outcomes.isDown && performance.now() < endsAt) {
        const key = keyOf(Math.floor(Math.random() * plan.keys));
        await this.#runOperation(Math.random() < plan.reads, key, value, plan.items);
      }
    });
    this.#seconds = (performance.now() - startedAt) / 1000;
  }

  async #runWorkers(plan: LoadPlan, work: () => Promise<void>): Promise<void> {
    try {
      await Promise.all(Array.from({ length: plan.concurrency }, work));
    } catch (error) {
      this.#stopped = true;
      throw error;
    }
  }

  async #runOperation(
    isRead: boolean,
    key: string,
    value: Uint8Array,
    items: LoadPlan["items"],
  ): Promise<void> {
    const startedAt = performance.now();
    await retry(async (options) => {
      if (isRead) await items.lookup(key, options());
      else await items.set(key, value, options());
    }, this.outcomes);
    this.operations++;
    recordMs(this.latencies, performance.now() - startedAt);
  }
}

/** The error for a failed preload, before the workload has started. */
function preloadError(key: string, cause: CacheError): CacheError {
  const code = cause.outcome === "refused" ? cause.code : "NO_PRIMARY";
  const text = `benchmark not started: cannot write key ${key}: ${cause.message}`;
  return new CacheError(code, text, { cause });
}

function keyOf(number: number): string {
  return `bench:${number}`;
}
