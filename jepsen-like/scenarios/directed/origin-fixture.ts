// A write-behind namespace with a simulated table and workers.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { after } from "../../../src/base/time.js";
import type { ShardResult } from "../../../src/driver/shard/shard-call.js";
import { CacheError } from "../../../src/model/cache-error.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import type { TableMapping } from "../../../src/model/flush.js";
import type { AssignedTask, OriginWorkers } from "../../../src/service/origin/origin-workers.js";
import type { RunningNode, SimNode } from "../../world/sim/sim-node.js";
import { SimTable } from "../../world/sim/sim-table.js";
import { setRequest } from "./parts.js";
import type { Stage } from "./stage.js";

export const namespace = "later";
const config = { origin: "read_through", write_policy: "write_behind", max_bytes: "4mb" };
const writeMs = 3000;

/** A database table behind the cluster, with an origin worker on each node. */
export class OriginFixture {
  readonly table: SimTable;
  /** Whether workers run flushes. Loads always run. */
  isOpen = true;
  /** The probability that a worker disconnects instead of responding. */
  lossChance = 0;
  /** Whether new processes get a worker. */
  isConnecting: boolean;
  /** Whether loads fail, as when the database is down. */
  failsLoads = false;
  readonly #stage: Stage;
  readonly #connected = new Set<RunningNode["process"]>();

  /** @param isConnecting whether workers connect from the start */
  constructor(stage: Stage, mapping?: TableMapping, isConnecting = true) {
    this.isConnecting = isConnecting;
    this.#stage = stage;
    this.table = new SimTable(stage.cluster.scheduler, mapping);
    stage.until("version 2", () => stage.cluster.control.newest.clusterVersion >= 2);
    const isCreated = stage.admin(stage.node(1), "a namespace", (admin, options, done) => {
      admin.createNamespace({ name: namespace, config }, options, done);
    });
    stage.assume(isCreated, "there is a namespace");
    this.connect();
    // Its origin is fenced, so that increments need not wait.
    stage.runFor(500);
  }

  setPolicy(policy: string): void {
    const stage = this.#stage;
    const isSet = stage.admin(stage.node(1), "a policy change", (admin, options, done) => {
      const change = { name: namespace, config: { write_policy: policy }, expectVersion: 0 };
      admin.setNamespace(change, options, done);
    });
    stage.assume(isSet, "the policy has changed");
    stage.runFor(300);
  }

  /** Connects a worker to every process that has none. */
  connect(): void {
    if (!this.isConnecting) return;
    for (const { running } of this.#stage.cluster.nodes.values()) {
      if (running !== undefined && !this.#connected.has(running.process)) this.#connect(running);
    }
  }

  /** Starts a request at a node. The returned object receives the response. */
  begin(request: DataRequest, at: SimNode): { answer: ShardResult | undefined } {
    const pending: { answer: ShardResult | undefined } = { answer: undefined };
    const { cache, clock, process } = this.#stage.running(at);
    this.connect();
    process.run("client", () => {
      const options = { deadline: after(clock.now(), writeMs), mayForward: true, epoch: 0 };
      cache.execute(request, options, (executed) => {
        pending.answer = executed;
      });
    });
    return pending;
  }

  /** Runs a request. Returns undefined if its node died or did not respond in time. */
  execute(request: DataRequest, at?: SimNode): ShardResult | undefined {
    const stage = this.#stage;
    const running = stage.others().filter((node) => node.running !== undefined);
    const pending = this.begin(request, at ?? stage.cluster.random.pick(running));
    const end = stage.now + writeMs + 500;
    while (pending.answer === undefined && stage.now < end) stage.runFor(1);
    return pending.answer;
  }

  write(key: string, value: string, at?: SimNode): void {
    const written = this.execute(setRequest(key, value, { namespace }), at);
    this.#stage.demand(
      written?.ok === true,
      "I22",
      `the set of ${key} fails: ${outcomeText(written)}`,
    );
  }

  /** The value that a client reads. */
  read(key: string): string | undefined {
    const request = { kind: "get", namespace, key: utf8(key), readMode: undefined } as const;
    for (let tries = 0; ; tries++) {
      const read = this.execute(request);
      if (read?.ok && read.reply.kind === "get") {
        return read.reply.status === "HIT" ? fromUtf8(read.reply.value) : undefined;
      }
      this.#stage.demand(tries < 20, "I22", `${key} cannot be read: ${outcomeText(read)}`);
      this.#stage.runFor(100);
    }
  }

  row(key: string): string | undefined {
    return this.table.read(utf8(key));
  }

  /** Waits until all writes are flushed to the table. */
  catchUp(): void {
    this.connect();
    this.#stage.eventually("the flush of all writes", () => {
      this.connect();
      return this.table.running === 0 && !this.#isDirty();
    });
  }

  /** Checks that the table has every write, and that the cache agrees. */
  check(key: string, isExpected: (row: string | undefined) => boolean): void {
    this.catchUp();
    const [row, cached] = [this.row(key), this.read(key)];
    this.#stage.demand(isExpected(row), "I26", `the table has ${row} of ${key}`);
    this.#stage.demand(
      row === cached,
      "I26",
      `the table has ${row} of ${key}, the cache ${cached}`,
    );
  }

  #isDirty(): boolean {
    const { nodes, control } = this.#stage.cluster;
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
    const { scheduler, random } = this.#stage.cluster;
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
    const { scheduler, random } = this.#stage.cluster;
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

export function outcomeText(executed: ShardResult | undefined): string {
  if (executed === undefined) return "no answer";
  return executed.ok ? executed.reply.kind : `${executed.error.code} ${executed.error.message}`;
}
