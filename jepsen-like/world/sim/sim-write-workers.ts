// Origin workers that write through to one table, which records every commit. A stalled worker
// commits when it resumes, even if its node has given up or ended.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { CacheError } from "../../../src/model/cache-error.js";
import type { OriginTask, TaskOutcome } from "../../../src/service/origin/origin-workers.js";
import type { SimCluster } from "./sim-cluster.js";
import type { RunningNode } from "./sim-node.js";

/** A committed transaction. An undefined value is a delete. */
export type Commit = {
  readonly key: string;
  readonly value: string | undefined;
  readonly at: number;
};

/** The value that the table's constraint rejects. */
export const invalidRow = "invalid";
const workers = 2;

export class SimWriteWorkers {
  readonly rows = new Map<string, string>();
  readonly commits: Commit[] = [];
  readonly #cluster: SimCluster;
  readonly #namespace: string;
  readonly #stalledUntil: number[] = new Array(workers).fill(0);
  #running = 0;

  constructor(cluster: SimCluster, namespace: string) {
    this.#cluster = cluster;
    this.#namespace = namespace;
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  /** @param worker 0 or 1; undefined means both */
  stall(ms: number, worker?: number): void {
    const until = this.#cluster.now + ms;
    if (worker === undefined) this.#stalledUntil.fill(until);
    else this.#stalledUntil[worker] = until;
  }

  /** Connects the workers to a node's process. */
  connect({ services, process }: RunningNode): void {
    const names = [this.#namespace];
    const mappings = { [this.#namespace]: { isRow: false, columns: [] } };
    // Nodes prefer the worker that connected first.
    for (const worker of this.#cluster.random.pick([
      [0, 1],
      [1, 0],
    ])) {
      const link = services.origins.workers.join(({ id, task }) => {
        this.#whenRunning(worker, () => {
          const outcome = this.#perform(task);
          this.#whenRunning(worker, () => process.run("client", () => link.complete(id, outcome)));
        });
      });
      link.updateView({
        name: `w${worker}`,
        loadsFor: names,
        writesFor: names,
        flushesFor: [],
        mappings,
      });
    }
  }

  #whenRunning(worker: number, work: () => void): void {
    const { scheduler, random, now } = this.#cluster;
    const stalledMs = Math.max(0, (this.#stalledUntil[worker] ?? 0) - now);
    this.#running++;
    scheduler.after(stalledMs + 1 + 5 * random.float(), () => {
      this.#running--;
      work();
    });
  }

  #perform(task: OriginTask): TaskOutcome {
    if (task.kind !== "load" && task.kind !== "write") throw new Error(`unexpected ${task.kind}`);
    const key = fromUtf8(task.key);
    const row = this.rows.get(key);
    if (task.kind === "load") return outcomeOf(row);
    const { condition } = task;
    const expected = condition?.value === undefined ? row : fromUtf8(condition.value);
    if (condition && (row === undefined || row !== expected)) return { kind: "condition-not-met" };
    const value = task.value && fromUtf8(task.value);
    if (value === invalidRow) {
      return { kind: "failed", error: new CacheError("ORIGIN_FAILED", "a constraint is violated") };
    }
    if (value === undefined) this.rows.delete(key);
    else this.rows.set(key, value);
    this.commits.push({ key, value, at: this.#cluster.now });
    return outcomeOf(value);
  }
}

function outcomeOf(row: string | undefined): TaskOutcome {
  if (row === undefined) return { kind: "not-found" };
  return { kind: "item", value: utf8(row), tags: [], ttlMs: undefined };
}
