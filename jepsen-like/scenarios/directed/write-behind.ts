// Scenarios for write-behind (PROTOCOL §14). Workers, nodes and transactions fail or are delayed.
// In the end, the database must have every acknowledged write, and the cache must agree with it.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { after } from "../../../src/base/time.js";
import type { Executed } from "../../../src/driver/shard/shard-call.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import type { AssignedTask, OriginWorkers } from "../../../src/service/origin/origin-workers.js";
import type { RunningNode, SimNode } from "../../world/sim/sim-node.js";
import { SimTable } from "../../world/sim/sim-table.js";
import type { Directed } from "./directed.js";
import { merge } from "./merges.js";
import { castOf, castWithoutLeader, comeBack, depose, setRequest, settle } from "./parts.js";
import { stopAll } from "./restarts.js";
import type { Stage } from "./stage.js";

const namespace = "later";
const config = { origin: "read_through", write_policy: "write_behind", max_bytes: "4mb" };
const writeMs = 3000;

/** A database table behind the cluster, with an origin worker on each node. */
class Shop {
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
    const isMade = stage.admin(stage.node(1), "a namespace", (admin, options, done) => {
      admin.createNamespace({ name: namespace, config }, options, done);
    });
    stage.assume(isMade, "there is a namespace");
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
  begin(request: DataRequest, at: SimNode): { answer: Executed | undefined } {
    const asked: { answer: Executed | undefined } = { answer: undefined };
    const { cache, clock, process } = this.#stage.running(at);
    this.connect();
    process.run("client", () => {
      const options = { deadline: after(clock.now(), writeMs), mayForward: true, epoch: 0 };
      cache.execute(request, options, (executed) => {
        asked.answer = executed;
      });
    });
    return asked;
  }

  /** Runs a request. Returns undefined if its node died or did not respond in time. */
  ask(request: DataRequest, at?: SimNode): Executed | undefined {
    const stage = this.#stage;
    const running = stage.others().filter((node) => node.running !== undefined);
    const asked = this.begin(request, at ?? stage.cluster.random.pick(running));
    const end = stage.now + writeMs + 500;
    while (asked.answer === undefined && stage.now < end) stage.runFor(1);
    return asked.answer;
  }

  write(key: string, value: string, at?: SimNode): void {
    const written = this.ask(setRequest(key, value, { namespace }), at);
    this.#stage.demand(written?.ok === true, "I22", `the set of ${key} fails: ${why(written)}`);
  }

  /** The value that a client reads. */
  read(key: string): string | undefined {
    const request = { kind: "get", namespace, key: utf8(key), readMode: undefined } as const;
    for (let tries = 0; ; tries++) {
      const read = this.ask(request);
      if (read?.ok && read.reply.kind === "get") {
        return read.reply.status === "HIT" ? fromUtf8(read.reply.value) : undefined;
      }
      this.#stage.demand(tries < 20, "I22", `${key} cannot be read: ${why(read)}`);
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
  judge(key: string, isRight: (row: string | undefined) => boolean): void {
    this.catchUp();
    const [row, cached] = [this.row(key), this.read(key)];
    this.#stage.demand(isRight(row), "I26", `the table has ${row} of ${key}`);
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
    const link = workers.join((given) => {
      this.#perform(given, (end) => {
        if (isDead) return;
        isDead = random.chance(this.lossChance);
        if (!isDead) run(() => link.ended(given.id, end));
        else {
          run(() => link.close());
          scheduler.after(20, () => run(() => this.#join(workers, process)));
        }
      });
    });
    const all = [namespace];
    link.show({ name: "sim", loadsFor: all, writesFor: [], flushesFor: all });
  }

  #perform(
    given: AssignedTask,
    done: (end: Parameters<ReturnType<OriginWorkers["join"]>["ended"]>[1]) => void,
  ): void {
    const { scheduler, random } = this.#stage.cluster;
    const { task } = given;
    if (task.kind === "flush" && !this.isOpen) {
      scheduler.after(20, () => this.#perform(given, done));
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

function why(executed: Executed | undefined): string {
  if (executed === undefined) return "no answer";
  return executed.ok ? executed.reply.kind : `${executed.error.code} ${executed.error.message}`;
}

const lostWrite: Directed = {
  name: "behind-lost-write",
  rule: "PROTOCOL §14 a batch is sent once all in-sync replicas have its record",
  script(stage) {
    const shop = new Shop(stage);
    const cast = castOf(stage);
    const key = stage.keyIn(cast.shard);
    shop.write(key, "old");
    shop.catchUp();
    settle(stage);
    const next = depose(stage, cast, () => {
      shop.begin(setRequest(key, "lost", { namespace }), cast.primary);
    });
    comeBack(stage, cast, next);
    shop.judge(key, (row) => row === "old");
  },
};

const changedMeanwhile: Directed = {
  name: "behind-changed-meanwhile",
  rule: "PROTOCOL §14 a flush cleans only the version that it wrote",
  script(stage) {
    const shop = new Shop(stage);
    const key = stage.keyIn(castOf(stage).shard);
    shop.table.lateMs = 300;
    shop.write(key, "first");
    stage.until("a transaction", () => shop.table.running > 0);
    shop.write(key, "second");
    shop.judge(key, (row) => row === "second");
  },
};

const lateTransaction: Directed = {
  name: "behind-late-transaction",
  rule: "PROTOCOL §14 a delayed batch never overwrites a newer one",
  script(stage) {
    const shop = new Shop(stage);
    const { shard, primary } = castOf(stage);
    const key = stage.keyIn(shard);
    settle(stage);
    shop.table.lateMs = 6000;
    shop.write(key, "first");
    stage.until("a transaction", () => shop.table.running > 0);
    shop.table.lateMs = 1;
    stage.kill(primary);
    stage.eventually("a successor", () => stage.cluster.primaryOf(shard) !== primary);
    shop.write(key, "second", stage.others(primary)[0]);
    shop.judge(key, (row) => row === "second");
  },
};

const newLife: Directed = {
  name: "behind-cold-start",
  rule: "PROTOCOL §14 a value loaded before the fence was set may be outdated",
  script(stage) {
    const shop = new Shop(stage);
    const key = stage.keyIn(castOf(stage).shard);
    shop.write(key, "old");
    shop.catchUp();
    shop.table.lateMs = 15_000;
    shop.write(key, "late");
    stage.until("a transaction", () => shop.table.running > 0);
    shop.isOpen = false;
    const nodes = stage.others();
    for (const node of nodes) stage.kill(node);
    for (const node of nodes) node.boot();
    stage.eventually("a healthy cluster", () => stage.isWhole());
    shop.table.lateMs = 1;
    stage.assume(shop.read(key) === "old", "a reader loads the row from before");
    stage.until("the end of the transaction", () => shop.table.running === 0);
    shop.isOpen = true;
    const { id } = stage.cluster.control.newest.namespaces.get(namespace) ?? {};
    stage.eventually("a fence", () => {
      const { shards } = stage.cluster.control.newest;
      return shards.every((shard) => {
        const replica = stage.primary(shard.id).running?.driver.shard(shard.id);
        return id !== undefined && replica?.store.isFenced(id) === true;
      });
    });
    shop.judge(key, (row) => row === "late");
  },
};

const awaitedReplicas: Directed = {
  name: "behind-awaits-copies",
  rule: "PROTOCOL §14 a shard that may have dirty items is never reset automatically",
  knobs: { nodes: 4, voters: 1, shards: 8 },
  script(stage) {
    const shop = new Shop(stage);
    const { shard, primary, backups } = castWithoutLeader(stage);
    const key = stage.keyIn(shard);
    shop.isOpen = false;
    shop.write(key, "only here");
    settle(stage);
    for (const node of [primary, ...backups]) stage.pause(node);
    stage.runFor(stage.settings.coldAfterMs + 3000);
    for (const node of [primary, ...backups]) stage.resume(node);
    stage.eventually("a primary", () => stage.serves(stage.primary(shard), shard));
    shop.isOpen = true;
    shop.judge(key, (row) => row === "only here");
  },
};

const restarted: Directed = {
  name: "behind-restart",
  rule: "PROTOCOL §14 dirty items outlive a stop of the whole cluster and a split",
  script(stage) {
    const shop = new Shop(stage);
    const { shard } = castOf(stage);
    const keys = ["a", "b", "c", "d"].map((prefix) => stage.keyIn(shard, prefix));
    for (const key of keys) shop.write(key, "old");
    shop.catchUp();
    shop.isOpen = false;
    for (const key of keys) shop.write(key, "new");
    const { length } = stage.cluster.control.newest.shards;
    stage.split(shard);
    stage.eventually("a split", () => stage.cluster.control.newest.shards.length > length);
    stage.eventually("a healthy cluster", () => stage.isWhole());
    stopAll(stage);
    stage.runFor(1000);
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isWhole());
    for (const key of keys) {
      stage.demand(shop.read(key) === "new", "I26", `the cache has lost the change of ${key}`);
    }
    shop.isOpen = true;
    for (const key of keys) shop.judge(key, (row) => row === "new");
  },
};

const merged: Directed = {
  name: "behind-merge",
  rule: "PROTOCOL §14 dirty items of merged shards reach their origin",
  script(stage) {
    const shop = new Shop(stage);
    const keys = [0, 1, 2].map((shard) => stage.keyIn(shard));
    for (const key of keys) shop.write(key, "old");
    shop.catchUp();
    shop.isOpen = false;
    for (const key of keys) shop.write(key, "new");
    merge(stage);
    for (const key of keys) {
      stage.demand(shop.read(key) === "new", "I26", `the cache has lost the change of ${key}`);
    }
    shop.isOpen = true;
    for (const key of keys) shop.judge(key, (row) => row === "new");
  },
};

const oldFiles: Directed = {
  name: "behind-old-files",
  rule: "PROTOCOL §14 dirty items in a restored backup are not written again",
  script(stage) {
    const shop = new Shop(stage);
    const key = stage.keyIn(castOf(stage).shard);
    shop.isOpen = false;
    shop.write(key, "old");
    stopAll(stage);
    const putBack = stage.others().map(({ disk }) => disk.copyCheckpoint());
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isWhole());
    shop.isOpen = true;
    shop.write(key, "new");
    shop.catchUp();
    for (const node of stage.others()) stage.kill(node);
    for (const put of putBack) put();
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isWhole());
    shop.judge(key, (row) => row === "new");
  },
};

/** Combines all faults, chosen by the seed. */
const storm: Directed = {
  name: "behind-storm",
  rule: "I26 the table gets every acknowledged write, in order, despite crashes and delays",
  script(stage) {
    const shop = new Shop(stage);
    const { random } = stage.cluster;
    shop.lossChance = random.pick([0, 0.1, 0.3]);
    const keys = ["a", "b", "c", "d"].map((prefix) => stage.keyIn(random.between(0, 2), prefix));
    const sure = new Map<string, string | undefined>();
    const possible = new Map<string, Set<string | undefined>>();
    const counts = { sure: 0, possible: 0 };
    const counter = stage.keyIn(0, "counter");
    for (let turn = 0; turn < 40; turn++) {
      shop.table.lateMs = random.pick([1, 1, 20, 300, 2000]);
      const key = random.pick(keys);
      const value = random.chance(0.2) ? undefined : stage.value();
      const request: DataRequest =
        value === undefined
          ? { kind: "delete", namespace, key: utf8(key) }
          : setRequest(key, value, { namespace });
      const written = shop.ask(request);
      if (written?.ok) sure.set(key, value);
      else if (written?.error.outcome !== "refused") {
        possible.set(key, (possible.get(key) ?? new Set()).add(value));
      }
      const terms = { ttl: "default", writeConcern: undefined, identity: undefined } as const;
      const change = { kind: "increment", delta: 1, initial: 0, ...terms } as const;
      const added = shop.ask({ ...change, namespace, key: utf8(counter) });
      if (added?.ok) counts.sure++;
      else if (added?.error.outcome !== "refused") counts.possible++;
      if (random.chance(0.15)) {
        const node = random.pick(stage.others());
        stage.kill(node);
        stage.runFor(random.float() * 1500);
        node.boot();
        // If all replicas were killed, the loss would be recorded, and nothing promised.
        stage.eventually("a healthy cluster", () => stage.isWhole());
      } else stage.runFor(random.float() * 200);
    }
    shop.table.lateMs = 1;
    shop.lossChance = 0;
    for (const key of keys) {
      const others = possible.get(key) ?? new Set();
      shop.judge(key, (row) => row === sure.get(key) || others.has(row));
    }
    shop.judge(counter, (row) => {
      const sum = Number(row ?? 0);
      return sum >= counts.sure && sum <= counts.sure + counts.possible;
    });
  },
};

export const writeBehindScenarios: readonly Directed[] = [
  lostWrite,
  changedMeanwhile,
  lateTransaction,
  newLife,
  awaitedReplicas,
  restarted,
  merged,
  oldFiles,
  storm,
];
