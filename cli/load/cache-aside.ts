// The workload of `cachectl replay`: a cache-aside client that looks up each key of a trace and
// stores a value on a miss. Requests for the same key run one at a time, as with single-flight
// loading, so the hit ratio does not depend on the concurrency.

import { createHistogram } from "node:perf_hooks";
import type { NamespaceClient } from "../../src/sdk/index.js";
import { recordMs } from "./latency.js";
import { Outcomes, retry } from "./persistent.js";
import type { TraceReader } from "./trace-reader.js";

export type ReplayPlan = {
  readonly trace: Pick<TraceReader, "next">;
  readonly items: Pick<NamespaceClient<Uint8Array>, "lookup" | "set">;
  readonly concurrency: number;
  readonly valueBytes: number;
  /** Milliseconds after which a request counts as failed. Default: ten seconds. */
  readonly timeoutMs?: number | undefined;
};

/** The progress of a replay. Its counts grow while it runs. */
export class Replay {
  readonly latencies = createHistogram();
  readonly outcomes = new Outcomes();
  requests = 0;
  hits = 0;
  /** The last running request for each key. */
  readonly #inFlight = new Map<string, Promise<void>>();
  #stopped = false;

  /** Ends the replay after the running requests. */
  stop(): void {
    this.#stopped = true;
  }

  /** Replays to the end of the trace. @throws errors that a retry cannot fix */
  async run(plan: ReplayPlan): Promise<void> {
    const value = new Uint8Array(plan.valueBytes).fill(0x78);
    const work = async (): Promise<void> => {
      while (!this.#stopped && !this.outcomes.isDown) {
        const next = plan.trace.next();
        const key = typeof next === "object" ? await next : next;
        if (key === undefined) return;
        const request = () => this.#request(Buffer.from(key, "latin1"), value, plan);
        const before = this.#inFlight.get(key);
        const current = before === undefined ? request() : before.then(request);
        this.#inFlight.set(key, current);
        await current;
        if (this.#inFlight.get(key) === current) this.#inFlight.delete(key);
      }
    };
    try {
      await Promise.all(Array.from({ length: plan.concurrency }, work));
    } finally {
      this.#stopped = true;
    }
  }

  async #request(key: Uint8Array, value: Uint8Array, plan: ReplayPlan): Promise<void> {
    const { items, timeoutMs } = plan;
    const startedAt = performance.now();
    let hit = false;
    const done = await retry(
      async (options) => {
        const lookup = await items.lookup(key, options());
        hit = lookup.status === "HIT";
        if (lookup.status === "MISS") {
          await items.set(key, value, { loadStamp: lookup.loadStamp, ...options() });
        }
      },
      this.outcomes,
      timeoutMs,
    );
    this.requests++;
    if (done && hit) this.hits++;
    recordMs(this.latencies, performance.now() - startedAt);
  }
}
