// A database table behind a write-behind namespace, with an origin worker on each node.

import { utf8 } from "../../../src/base/bytes.js";
import { CacheError } from "../../../src/model/cache-error.js";
import type { TableMapping } from "../../../src/model/flush.js";
import type { AssignedTask, OriginWorkers } from "../../../src/service/origin/origin-workers.js";
import type { SimCluster } from "./sim-cluster.js";
import type { RunningNode } from "./sim-node.js";
import { SimTable } from "./sim-table.js";

const namespace = "later";

export const behindNamespace = {
  name: namespace,
  config: { origin: "read_through", write_policy: "write_behind", max_bytes: "4mb" },
} as const;

export class SimFlushWorkers {
  readonly table: SimTable;
  /** Whether workers run flushes. Loads always run. */
  isOpen = true;
  /** The probability that a worker disconnects instead of responding. */
  lossChance = 0;
  /** Whether new processes get a worker. */
  isConnecting = true;
  /** Whether loads fail, as when the database is down. */
  failsLoads = false;
  readonly #cluster: SimCluster;
  readonly #connected = new Set<RunningNode["process"]>();

  constructor(cluster: SimCluster, mapping?: TableMapping) {
    this.#cluster = cluster;
    this.table = new SimTable(cluster.scheduler, mapping);
  }

  /** Connects a worker to every process that has none. */
  connect(): void {
    if (!this.isConnecting) return;
    for (const { running } of this.#cluster.nodes.values()) {
      if (running !== undefined && !this.#connected.has(running.process)) this.#connect(running);
    }
  }

  hasUnflushed(): boolean {
    const { nodes, control } = this.#cluster;
    return control.newest.shards.some(({ id, primary }) => {
      const replica = primary && nodes.get(primary.node)?.running?.driver.shard(id);
      return replica === undefined || replica.store.hasDirty();
    });
  }

  #connect({ services, process }: RunningNode): void {
    this.#connected.add(process);
    this.#join(services.origins.workers, process);
  }

  /** Connects a worker. A lost response means that it crashed, and another replaces it. */
  #join(workers: OriginWorkers, process: RunningNode["process"]): void {
    const { scheduler, random } = this.#cluster;
    const run = (work: () => void): void => process.run("client", work);
    let isDead = false;
    const link = workers.join((assigned) => {
      this.#perform(assigned, (end) => {
        if (isDead) return;
        isDead = random.chance(this.lossChance);
        if (!isDead) run(() => link.complete(assigned.id, end));
        else {
          run(() => link.close());
          scheduler.after(20, () => run(() => this.#join(workers, process)));
        }
      });
    });
    const all = [namespace];
    const { mapping } = this.table;
    const mappings = mapping === undefined ? {} : { [namespace]: mapping };
    link.updateView({ name: "sim", loadsFor: all, writesFor: all, flushesFor: all, mappings });
  }

  #perform(
    assigned: AssignedTask,
    done: (end: Parameters<ReturnType<OriginWorkers["join"]>["complete"]>[1]) => void,
  ): void {
    const { scheduler, random } = this.#cluster;
    const { task } = assigned;
    if (task.kind === "flush" && !this.isOpen) {
      scheduler.after(20, () => this.#perform(assigned, done));
    } else if (task.kind === "flush") {
      this.table.flush(task.parts, (flushed) => done({ kind: "flushed", ...flushed }));
    } else if (task.kind === "load" && this.failsLoads) {
      const error = new CacheError("ORIGIN_FAILED", "the database is down");
      scheduler.after(1, () => done({ kind: "failed", error }));
    } else if (task.kind === "load" || task.kind === "write") {
      if (task.kind === "write") this.table.write(task);
      const value = this.table.read(task.key);
      scheduler.after(random.float() * 5, () => {
        if (value === undefined) done({ kind: "not-found" });
        else done({ kind: "item", value: utf8(value), tags: [], ttlMs: undefined });
      });
    }
  }
}
