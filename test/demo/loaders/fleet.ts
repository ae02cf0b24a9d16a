// The application processes of the origin benchmark, demo:cold and demo:stampede, and the simulated
// database that they share, which counts their loads.

import { EventEmitter, once } from "node:events";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { builtProgram } from "../../../jepsen-like/pool/worker-program.js";
import { repoRoot } from "../../support/machine.js";
import { Subprocess } from "../../support/subprocess.js";
import type { Burst, LoaderApi, Target } from "./client.js";

/** The concurrent loads, `at` milliseconds into a burst. */
type Sample = { readonly at: number; readonly running: number };

export type BurstReport = {
  readonly failed: number;
  /** By error code. */
  readonly failures: Readonly<Record<string, number>>;
  readonly loads: number;
  /** The peak of concurrent loads. */
  readonly most: number;
  readonly tookMs: number;
  readonly samples: readonly Sample[];
  readonly responses: readonly { readonly row: number; readonly ms: number }[];
};

const sampleMs = 20;

export class LoaderFleet implements AsyncDisposable {
  /** Whether loads fail. */
  isDown = false;
  /** The version of every row. A load returns the version at its start. */
  row = 1;
  readonly #events = new EventEmitter();
  #children: readonly Subprocess<LoaderApi>[] = [];
  #running = 0;
  #peak = 0;
  #loads = 0;

  static async start(target: Target, { processes = 4, loadMs = 20 } = {}): Promise<LoaderFleet> {
    const fleet = new LoaderFleet();
    const program = await builtProgram(join(repoRoot, "test/demo/loaders/client.ts"));
    const options = {
      args: [JSON.stringify(target)],
      handlers: { load: () => fleet.#load(loadMs) },
    };
    fleet.#children = await Promise.all(
      Array.from({ length: processes }, () => Subprocess.start<LoaderApi>(program, options)),
    );
    return fleet;
  }

  /** Resolves when this many more loads have begun. */
  async untilLoads(count: number): Promise<void> {
    const goal = this.#loads + count;
    const signal = AbortSignal.timeout(120_000);
    while (this.#loads < goal) await once(this.#events, "load", { signal });
  }

  /** Runs all callers concurrently. */
  async run(burst: Burst): Promise<BurstReport> {
    const before = this.#loads;
    this.#peak = this.#running;
    const startedAt = performance.now();
    const samples: Sample[] = [];
    const sampling = setInterval(() => {
      samples.push({ at: performance.now() - startedAt, running: this.#running });
    }, sampleMs);
    const callers = Math.ceil(burst.callers / this.#children.length);
    const calls = this.#children.map((child) => child.call("run", { ...burst, callers }));
    const outcomes = (await Promise.all(calls).finally(() => clearInterval(sampling))).flat();
    const errors = outcomes.filter((outcome) => "code" in outcome);
    const failures: Record<string, number> = {};
    for (const { code } of errors) failures[code] = (failures[code] ?? 0) + 1;
    return {
      failures,
      failed: errors.length,
      loads: this.#loads - before,
      most: this.#peak,
      tookMs: Math.round(performance.now() - startedAt),
      samples,
      responses: outcomes.filter((outcome) => "row" in outcome),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child[Symbol.asyncDispose]()));
  }

  async #load(ms: number): Promise<string> {
    const { isDown, row } = this;
    this.#loads++;
    this.#peak = Math.max(this.#peak, ++this.#running);
    this.#events.emit("load");
    await delay(ms);
    this.#running--;
    if (isDown) throw new Error("the database is down");
    return `${row}`;
  }
}
