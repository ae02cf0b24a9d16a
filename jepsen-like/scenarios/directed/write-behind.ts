// Scenarios for write-behind (PROTOCOL §14). Workers, nodes and transactions fail or are delayed.
// In the end, the database must have every acknowledged write, and the cache must agree with it.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { after } from "../../../src/base/time.js";
import type { ShardResult } from "../../../src/driver/shard/shard-call.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import type { AssignedTask, OriginWorkers } from "../../../src/service/origin/origin-workers.js";
import type { RunningNode, SimNode } from "../../world/sim/sim-node.js";
import { SimTable } from "../../world/sim/sim-table.js";
import type { Directed } from "./directed.js";
import { merge } from "./merges.js";
import { awaitOldLeases, depose, pickRoles, rejoin, rolesOffLeader, setRequest } from "./parts.js";
import { stopAll } from "./restarts.js";
import type { Stage } from "./stage.js";

const namespace = "later";
const config = { origin: "read_through", write_policy: "write_behind", max_bytes: "4mb" };
const writeMs = 3000;

/** A database table behind the cluster, with an origin worker on each node. */
class OriginFixture {
  readonly table: SimTable;
  /** Whether workers run flushes. Loads always run. */
  isOpen = true;
  /** The probability that a worker disconnects instead of responding. */
  lossChance = 0;
  readonly #stage: Stage;
  readonly #connected = new Set<RunningNode["process"]>();

  constructor(stage: Stage) {
    this.#stage = stage;
    this.table = new SimTable(stage.cluster.scheduler);
    stage.until("version 2", () => stage.cluster.control.newest.clusterVersion >= 2);
    const isCreated = stage.admin(stage.node(1), "a namespace", (admin, options, done) => {
      admin.createNamespace({ name: namespace, config }, options, done);
    });
    stage.assume(isCreated, "there is a namespace");
    this.connect();
    // Its origin is fenced, so that increments need not wait.
    stage.runFor(500);
  }

  /** Connects a worker to every process that has none. */
  connect(): void {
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
    link.updateView({ name: "sim", loadsFor: all, writesFor: [], flushesFor: all });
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
    } else if (task.kind === "load") {
      const value = this.table.read(task.key);
      scheduler.after(random.float() * 5, () => {
        if (value === undefined) done({ kind: "not-found" });
        else done({ kind: "item", value: utf8(value), tags: [], ttlMs: undefined });
      });
    }
  }
}

function outcomeText(executed: ShardResult | undefined): string {
  if (executed === undefined) return "no answer";
  return executed.ok ? executed.reply.kind : `${executed.error.code} ${executed.error.message}`;
}

const lostWrite: Directed = {
  name: "behind-lost-write",
  rule: "PROTOCOL §14 a batch is sent once all in-sync replicas have its record",
  script(stage) {
    const db = new OriginFixture(stage);
    const cast = pickRoles(stage);
    const key = stage.keyIn(cast.shard);
    db.write(key, "old");
    db.catchUp();
    awaitOldLeases(stage);
    const next = depose(stage, cast, () => {
      db.begin(setRequest(key, "lost", { namespace }), cast.primary);
    });
    rejoin(stage, cast, next);
    db.check(key, (row) => row === "old");
  },
};

const changedMeanwhile: Directed = {
  name: "behind-changed-meanwhile",
  rule: "PROTOCOL §14 a flush cleans only the version that it wrote",
  script(stage) {
    const db = new OriginFixture(stage);
    const key = stage.keyIn(pickRoles(stage).shard);
    db.table.lateMs = 300;
    db.write(key, "first");
    stage.until("a transaction", () => db.table.running > 0);
    db.write(key, "second");
    db.check(key, (row) => row === "second");
  },
};

const lateTransaction: Directed = {
  name: "behind-late-transaction",
  rule: "PROTOCOL §14 a delayed batch never overwrites a newer one",
  script(stage) {
    const db = new OriginFixture(stage);
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard);
    awaitOldLeases(stage);
    db.table.lateMs = 6000;
    db.write(key, "first");
    stage.until("a transaction", () => db.table.running > 0);
    db.table.lateMs = 1;
    stage.kill(primary);
    stage.eventually("a successor", () => stage.cluster.primaryOf(shard) !== primary);
    db.write(key, "second", stage.others(primary)[0]);
    db.check(key, (row) => row === "second");
  },
};

const coldStart: Directed = {
  name: "behind-cold-start",
  rule: "PROTOCOL §14 a value loaded before the fence was set may be outdated",
  script(stage) {
    const db = new OriginFixture(stage);
    const key = stage.keyIn(pickRoles(stage).shard);
    db.write(key, "old");
    db.catchUp();
    db.table.lateMs = 15_000;
    db.write(key, "late");
    stage.until("a transaction", () => db.table.running > 0);
    db.isOpen = false;
    const nodes = stage.others();
    for (const node of nodes) stage.kill(node);
    for (const node of nodes) node.boot();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    db.table.lateMs = 1;
    stage.assume(db.read(key) === "old", "a reader loads the row from before");
    stage.until("the end of the transaction", () => db.table.running === 0);
    db.isOpen = true;
    const { id } = stage.cluster.control.newest.namespaces.get(namespace) ?? {};
    stage.eventually("a fence", () => {
      const { shards } = stage.cluster.control.newest;
      return shards.every((shard) => {
        const replica = stage.primary(shard.id).running?.driver.shard(shard.id);
        return id !== undefined && replica?.store.isFenced(id) === true;
      });
    });
    db.check(key, (row) => row === "late");
  },
};

const awaitedReplicas: Directed = {
  name: "behind-awaits-copies",
  rule: "PROTOCOL §14 a shard that may have dirty items is never reset automatically",
  knobs: { nodes: 4, voters: 1, shards: 8 },
  script(stage) {
    const db = new OriginFixture(stage);
    const { shard, primary, backups } = rolesOffLeader(stage);
    const key = stage.keyIn(shard);
    db.isOpen = false;
    db.write(key, "only here");
    awaitOldLeases(stage);
    for (const node of [primary, ...backups]) stage.pause(node);
    stage.runFor(stage.settings.coldAfterMs + 3000);
    for (const node of [primary, ...backups]) stage.resume(node);
    stage.eventually("a primary", () => stage.serves(stage.primary(shard), shard));
    db.isOpen = true;
    db.check(key, (row) => row === "only here");
  },
};

const restarted: Directed = {
  name: "behind-restart",
  rule: "PROTOCOL §14 dirty items outlive a stop of the whole cluster and a split",
  script(stage) {
    const db = new OriginFixture(stage);
    const { shard } = pickRoles(stage);
    const keys = ["a", "b", "c", "d"].map((prefix) => stage.keyIn(shard, prefix));
    for (const key of keys) db.write(key, "old");
    db.catchUp();
    db.isOpen = false;
    for (const key of keys) db.write(key, "new");
    const { length } = stage.cluster.control.newest.shards;
    stage.split(shard);
    stage.eventually("a split", () => stage.cluster.control.newest.shards.length > length);
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    stopAll(stage);
    stage.runFor(1000);
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    for (const key of keys) {
      stage.demand(db.read(key) === "new", "I26", `the cache has lost the change of ${key}`);
    }
    db.isOpen = true;
    for (const key of keys) db.check(key, (row) => row === "new");
  },
};

const merged: Directed = {
  name: "behind-merge",
  rule: "PROTOCOL §14 dirty items of merged shards reach their origin",
  script(stage) {
    const db = new OriginFixture(stage);
    const keys = [0, 1, 2].map((shard) => stage.keyIn(shard));
    for (const key of keys) db.write(key, "old");
    db.catchUp();
    db.isOpen = false;
    for (const key of keys) db.write(key, "new");
    merge(stage);
    for (const key of keys) {
      stage.demand(db.read(key) === "new", "I26", `the cache has lost the change of ${key}`);
    }
    db.isOpen = true;
    for (const key of keys) db.check(key, (row) => row === "new");
  },
};

const oldFiles: Directed = {
  name: "behind-old-files",
  rule: "PROTOCOL §14 dirty items in a restored backup are not written again",
  script(stage) {
    const db = new OriginFixture(stage);
    const key = stage.keyIn(pickRoles(stage).shard);
    db.isOpen = false;
    db.write(key, "old");
    stopAll(stage);
    const putBack = stage.others().map(({ disk }) => disk.copyCheckpoint());
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    db.isOpen = true;
    db.write(key, "new");
    db.catchUp();
    for (const node of stage.others()) stage.kill(node);
    for (const put of putBack) put();
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    db.check(key, (row) => row === "new");
  },
};

/** Combines all faults, chosen by the seed. */
const storm: Directed = {
  name: "behind-storm",
  rule: "I26 the table gets every acknowledged write, in order, despite crashes and delays",
  script(stage) {
    const db = new OriginFixture(stage);
    const { random } = stage.cluster;
    db.lossChance = random.pick([0, 0.1, 0.3]);
    const keys = ["a", "b", "c", "d"].map((prefix) => stage.keyIn(random.between(0, 2), prefix));
    const acked = new Map<string, string | undefined>();
    const possible = new Map<string, Set<string | undefined>>();
    const counts = { sure: 0, possible: 0 };
    const counter = stage.keyIn(0, "counter");
    for (let turn = 0; turn < 40; turn++) {
      db.table.lateMs = random.pick([1, 1, 20, 300, 2000]);
      const key = random.pick(keys);
      const value = random.chance(0.2) ? undefined : stage.value();
      const request: DataRequest =
        value === undefined
          ? { kind: "delete", namespace, key: utf8(key) }
          : setRequest(key, value, { namespace });
      const written = db.execute(request);
      if (written?.ok) acked.set(key, value);
      else if (written?.error.outcome !== "refused") {
        possible.set(key, (possible.get(key) ?? new Set()).add(value));
      }
      const terms = { ttl: "default", writeConcern: undefined, identity: undefined } as const;
      const change = { kind: "increment", delta: 1, initial: 0, ...terms } as const;
      const added = db.execute({ ...change, namespace, key: utf8(counter) });
      if (added?.ok) counts.sure++;
      else if (added?.error.outcome !== "refused") counts.possible++;
      if (random.chance(0.15)) {
        const node = random.pick(stage.others());
        stage.kill(node);
        stage.runFor(random.float() * 1500);
        node.boot();
        // If all replicas were killed, the loss would be recorded, and nothing promised.
        stage.eventually("a healthy cluster", () => stage.isHealthy());
      } else stage.runFor(random.float() * 200);
    }
    db.table.lateMs = 1;
    db.lossChance = 0;
    for (const key of keys) {
      const others = possible.get(key) ?? new Set();
      db.check(key, (row) => row === acked.get(key) || others.has(row));
    }
    db.check(counter, (row) => {
      const sum = Number(row ?? 0);
      return sum >= counts.sure && sum <= counts.sure + counts.possible;
    });
  },
};

export const writeBehindScenarios: readonly Directed[] = [
  lostWrite,
  changedMeanwhile,
  lateTransaction,
  coldStart,
  awaitedReplicas,
  restarted,
  merged,
  oldFiles,
  storm,
];
