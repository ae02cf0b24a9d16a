// Scenarios for change data capture (PROTOCOL §14). Rows change in a simulated database while
// readers load them into the cache. In the end, no stale row may remain cached.

import { fromUtf8 } from "../../../../src/base/bytes.js";
import { after } from "../../../../src/base/time.js";
import type { ShardResult } from "../../../../src/driver/shard/shard-call.js";
import type { DataRequest, GetReply, SetRequest } from "../../../../src/model/data-request.js";
import { SimDatabase } from "../../../world/sim/sim-database.js";
import type { RunningNode, SimNode } from "../../../world/sim/sim-node.js";
import { SimOrigin, type SimOriginOptions } from "../../../world/sim/sim-origin.js";
import type { Directed } from "../directed.js";
import {
  awaitOldLeases,
  awaitSuccessor,
  call,
  getRequest,
  identityOf,
  pickRoles,
  setRequest,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { fillRequest, loadRequest } from "../loads/load-leases.js";

const namespace = "loose";

/** A database behind the cluster, with readers and workers. */
class OriginFixture {
  readonly database: SimDatabase;
  /** Where readers load from. */
  source: "primary" | "replica" = "primary";
  readonly #stage: Stage;
  #reading = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.database = new SimDatabase(stage.cluster.scheduler);
  }

  /** Enables write-through for the namespace. */
  writeThrough(): this {
    const stage = this.#stage;
    const config = { write_policy: "write_through" };
    const isSet = stage.admin(stage.leader(), "write_through", (admin, options, done) => {
      admin.setNamespace({ name: namespace, config, expectVersion: 0 }, options, done);
    });
    stage.assume(isSet, "the namespace writes through");
    awaitOldLeases(stage);
    return this;
  }

  worker(more: Partial<SimOriginOptions> = {}): SimOrigin {
    const { scheduler, random, listener, nodes } = this.#stage.cluster;
    const options = { scheduler, random: random.fork(), listener, nodes: [...nodes.keys()] };
    return new SimOrigin({ ...options, database: this.database, namespace, ...more });
  }

  follow(worker: SimOrigin): SimOrigin {
    this.#stage.until("a worker that follows the log", () => worker.isFollowing);
    return worker;
  }

  /** Reads the key continuously, and loads it on a miss. */
  keepReading(key: string): void {
    const { scheduler, random, nodes } = this.#stage.cluster;
    const turn = ++this.#reading;
    const again = (): void => {
      if (turn !== this.#reading) return;
      const node = random.pick([...nodes.values()]);
      const request = loadRequest({ namespace, key }, { leaseMs: 500 });
      this.#send(node.id, request, (reply) => {
        const lease = reply?.lease?.stamp;
        const row = this.database.read(key, this.source);
        if (lease !== undefined && row !== undefined) {
          scheduler.after(random.float() * 5, () => {
            this.#send(
              node.id,
              { ...fillRequest({ namespace, key }, lease, row), tags: [] },
              () => undefined,
            );
          });
        }
        scheduler.after(random.float() * 20, again);
      });
    };
    again();
  }

  stopReading(): void {
    this.#reading++;
  }

  /** Reads until the key is in the cache. */
  warm(key: string): void {
    const row = this.database.read(key, this.source);
    this.keepReading(key);
    for (let tries = 0; tries < 200 && this.cached(key) !== row; tries++) this.#stage.runFor(10);
    this.stopReading();
    this.#stage.assume(this.cached(key) === row, `${row} is in the cache`);
  }

  /** The value that a reader gets from the cache now. */
  cached(key: string): string | undefined {
    const request = getRequest(key, "linearizable", namespace);
    for (let tries = 0; ; tries++) {
      const nodes = this.#stage.others().filter(({ running }) => running !== undefined);
      const node = nodes[tries % nodes.length] ?? this.#stage.leader();
      const answer = call(this.#stage, node, request);
      this.#stage.demand(tries < 10_000, "I22", `${key} cannot be read`);
      if (answer.kind !== "reply" || answer.reply.kind !== "get") continue;
      return answer.reply.status === "HIT" ? fromUtf8(answer.reply.value) : undefined;
    }
  }

  /** Once the worker has finished, the cache holds the current row or none. */
  check(worker: SimOrigin, keys: readonly string[]): void {
    this.#stage.until("a quiet database", () => this.database.isQuiet);
    this.#stage.eventually("the end of the log", () => worker.isDone);
    // A value that a reader had read before is either rejected or cached by now.
    this.#stage.runFor(600);
    for (const key of keys) {
      const cached = this.cached(key);
      const row = this.database.read(key);
      const isFresh = cached === undefined || cached === row;
      this.#stage.demand(isFresh, "I25", `the cache has ${cached} of ${key}, the database ${row}`);
    }
  }

  #send(to: string, request: DataRequest, done: (reply: GetReply | undefined) => void): void {
    this.#stage.cluster.listener.ask(
      to as never,
      { kind: "data", request, epoch: 0 },
      800,
      (got) => {
        done(got.kind === "reply" && got.reply.kind === "get" ? got.reply : undefined);
      },
    );
  }
}

/** What happens to the worker that writes. */
type WorkerOutcome = "answers" | "dies before the commit" | "dies after the commit";

/** A node's listener for write-through requests. */
class WriteListener {
  readonly #stage: Stage;
  readonly #node: SimNode;
  readonly #process: RunningNode["process"];
  /** Disconnects its worker. */
  readonly close: () => void;

  /** @param lateMs the delay until each commit is visible and acknowledged */
  constructor(
    stage: Stage,
    database: SimDatabase,
    node: SimNode,
    { lateMs, fate = "answers" }: { readonly lateMs: number; readonly fate?: WorkerOutcome },
  ) {
    this.#stage = stage;
    this.#node = node;
    const { scheduler } = stage.cluster;
    const { services, process } = stage.running(node);
    this.#process = process;
    const worker = services.origins.workers.join(({ id, task }) => {
      if (task.kind !== "write" || task.value === undefined) return;
      const isCommitted = fate !== "dies before the commit";
      if (isCommitted) database.commit(fromUtf8(task.key), fromUtf8(task.value), lateMs);
      const end = { kind: "item", value: task.value, tags: [], ttlMs: undefined } as const;
      const finish = () => (fate === "answers" ? worker.complete(id, end) : worker.close());
      const afterMs = fate === "answers" ? lateMs + 1 : 1;
      scheduler.after(afterMs, () => process.run("client", finish));
    });
    worker.updateView({ name: "sim", loadsFor: [], writesFor: [namespace], flushesFor: [] });
    this.close = () => process.run("client", () => worker.close());
  }

  /** Whether the node's process has ended, and with it all writes. */
  get isGone(): boolean {
    return this.#node.running?.process !== this.#process;
  }

  /** Starts a write. The returned object receives the response. */
  begin(request: SetRequest): { answer: ShardResult | undefined } {
    const pending: { answer: ShardResult | undefined } = { answer: undefined };
    const { cache, clock, process } = this.#stage.running(this.#node);
    process.run("client", () => {
      const options = { deadline: after(clock.now(), 20_000), mayForward: true, epoch: 0 };
      cache.execute(request, options, (executed) => {
        pending.answer = executed;
      });
    });
    return pending;
  }

  write(request: SetRequest): ShardResult | undefined {
    const pending = this.begin(request);
    this.#stage.eventually("the end of a write", () => pending.answer !== undefined);
    return pending.answer;
  }
}

const overtakenWrite: Directed = {
  name: "write-through-overtaken",
  rule: "PROTOCOL §14 a key whose write cannot be cached is invalidated before the reply",
  script(stage) {
    const fixture = new OriginFixture(stage).writeThrough();
    const { shard, primary, backups } = pickRoles(stage);
    const key = stage.keyIn(shard);
    fixture.database.commit(key, "old");
    awaitOldLeases(stage);
    const listener = new WriteListener(stage, fixture.database, backups[0], { lateMs: 6000 });
    const written = listener.begin(setRequest(key, "new", { namespace }));
    stage.runFor(100);
    // The lease ends with its primary, and a reader loads the old row.
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
    fixture.warm(key);
    stage.assume(written.answer === undefined, "the write goes on");
    stage.eventually("the end of the write", () => written.answer !== undefined);
    const row = fixture.database.read(key);
    const cached = fixture.cached(key);
    const isFresh = written.answer?.ok !== true || cached === undefined || cached === row;
    stage.demand(isFresh, "I25", `${cached} is cached after ${row} was acknowledged`);
  },
};

/** Writes through the cache while readers load, and kills each of the participants. */
const throughStorm: Directed = {
  name: "write-through-storm",
  rule: "I25 after an acknowledged write_through, no reader gets an older row",
  script(stage) {
    const fixture = new OriginFixture(stage).writeThrough();
    const { random } = stage.cluster;
    const worker = fixture.follow(fixture.worker());
    const keys = ["a", "b", "c"];
    for (const key of keys) fixture.database.commit(key, stage.value());
    for (let turn = 0; turn < 10; turn++) {
      const key = random.pick(keys);
      const value = stage.value();
      fixture.keepReading(key);
      const node = random.pick(stage.others().filter(({ running }) => running !== undefined));
      const lateMs = random.pick([1, 1, 30, 300]);
      const dies = ["dies before the commit", "dies after the commit"] as const;
      const outcome = random.chance(0.7) ? "answers" : random.pick(dies);
      const listener = new WriteListener(stage, fixture.database, node, { lateMs, fate: outcome });
      const identity = identityOf(`writer-${turn}`, 1);
      const written = listener.begin(setRequest(key, value, { namespace, identity }));
      stage.runFor(random.float() * 60);
      if (random.chance(0.4)) {
        const victim = random.pick(stage.others());
        if (victim.running !== undefined) stage.kill(victim);
        stage.runFor(random.float() * 300);
        victim.boot();
      }
      stage.until("the end of a write", () => written.answer !== undefined || listener.isGone);
      if (!listener.isGone && written.answer?.ok === true) {
        const cached = fixture.cached(key);
        const isFresh = cached === undefined || cached === value;
        stage.demand(isFresh, "I25", `${cached} is cached after ${value} was acknowledged`);
      }
      stage.until("a quiet database", () => fixture.database.isQuiet);
      if (!listener.isGone) listener.close();
    }
    fixture.stopReading();
    fixture.check(worker, keys);
    worker.disconnect();
  },
};

const repeatedWrite: Directed = {
  name: "write-through-repeated",
  rule: "PROTOCOL §14 a repeated write does not reach the origin a second time",
  script(stage) {
    const fixture = new OriginFixture(stage).writeThrough();
    const { shard, backups } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const listener = new WriteListener(stage, fixture.database, backups[0], { lateMs: 1 });
    const identity = identityOf("writer", 1);
    const first = setRequest(key, "first", { namespace, identity });
    stage.demand(listener.write(first)?.ok === true, "I22", "the first write fails");
    listener.write(setRequest(key, "second", { namespace, identity: identityOf("another", 1) }));
    // The first writer did not get its response.
    listener.write(first);
    const row = fixture.database.read(key);
    stage.demand(row === "second", "I16", `the row is ${row} after a repetition`);
  },
};

const lateCommit: Directed = {
  name: "origin-late-commit",
  rule: "PROTOCOL §14 a commit is invalidated once readers see it, not when it appears in the log",
  script(stage) {
    const fixture = new OriginFixture(stage);
    const worker = fixture.follow(fixture.worker());
    fixture.database.commit("row", "old");
    fixture.warm("row");
    fixture.keepReading("row");
    fixture.database.commit("row", "new", 300);
    stage.runFor(400);
    fixture.stopReading();
    fixture.check(worker, ["row"]);
  },
};

const lateBulk: Directed = {
  name: "origin-late-bulk",
  rule: "PROTOCOL §14 everything is invalidated for a large transaction once readers see it",
  script(stage) {
    const fixture = new OriginFixture(stage);
    const worker = fixture.follow(fixture.worker());
    fixture.database.commit("row", "old");
    fixture.warm("row");
    fixture.keepReading("row");
    fixture.database.commit("row", "new", 300, 5000);
    stage.runFor(400);
    fixture.stopReading();
    fixture.check(worker, ["row"]);
  },
};

const deadWorker: Directed = {
  name: "origin-dead-worker",
  rule: "PROTOCOL §14 a position is confirmed once all earlier invalidations are acknowledged",
  script(stage) {
    const fixture = new OriginFixture(stage);
    const first = fixture.follow(fixture.worker());
    fixture.database.commit("row", "old");
    stage.until("the end of the log", () => first.isDone);
    fixture.warm("row");
    const { listener, nodes } = stage.cluster;
    for (const id of nodes.keys()) listener.setCut(id, true);
    fixture.database.commit("row", "new");
    stage.runFor(100);
    first.disconnect();
    for (const id of nodes.keys()) listener.setCut(id, false);
    fixture.check(fixture.follow(fixture.worker()), ["row"]);
  },
};

const firstStart: Directed = {
  name: "origin-first-start",
  rule: "PROTOCOL §14 the mapped namespaces are invalidated after the slot was created",
  script(stage) {
    const fixture = new OriginFixture(stage);
    fixture.database.commit("row", "old");
    fixture.warm("row");
    fixture.database.commit("row", "new");
    fixture.check(fixture.follow(fixture.worker()), ["row"]);
  },
};

const lostSlot: Directed = {
  name: "origin-lost-slot",
  rule: "PROTOCOL §14 after a lost slot, a new one is made and the namespaces are invalidated",
  script(stage) {
    const fixture = new OriginFixture(stage);
    const first = fixture.follow(fixture.worker());
    fixture.database.commit("row", "old");
    stage.until("the end of the log", () => first.isDone);
    fixture.warm("row");
    first.disconnect();
    fixture.database.commit("row", "new");
    fixture.database.loseSlots();
    const next = fixture.worker();
    stage.eventually("a worker that follows the log", () => next.isFollowing);
    fixture.check(next, ["row"]);
  },
};

const hiddenAtStart: Directed = {
  name: "origin-hidden-at-start",
  rule: "PROTOCOL §14 the first invalidation waits for what was committed before the slot",
  script(stage) {
    const fixture = new OriginFixture(stage);
    fixture.database.commit("row", "old");
    fixture.warm("row");
    fixture.keepReading("row");
    fixture.database.commit("row", "new", 400);
    const worker = fixture.worker();
    stage.runFor(500);
    fixture.stopReading();
    fixture.check(fixture.follow(worker), ["row"]);
  },
};

/** The database loses its last commit, which is already cached. */
function restored(name: string, rule: string, asNew: boolean): Directed {
  return {
    name,
    rule,
    script(stage) {
      const fixture = new OriginFixture(stage);
      const worker = fixture.follow(fixture.worker());
      fixture.database.commit("row", "old");
      stage.until("the end of the log", () => worker.isDone);
      stage.runFor(50);
      const backup = fixture.database.backUp();
      fixture.database.commit("row", "lost");
      stage.until("the end of the log", () => worker.isDone);
      fixture.warm("row");
      worker.disconnect();
      fixture.database.restore(backup, asNew);
      // A new process has no state, so it must detect the change from the slot's name.
      const next = asNew ? fixture.worker() : worker;
      if (!asNew) next.connect();
      fixture.check(fixture.follow(next), ["row"]);
    },
  };
}

const laggingReplica: Directed = {
  name: "origin-lagging-replica",
  rule: "PROTOCOL §14 once a replica has a change, it is invalidated again for its readers",
  script(stage) {
    const fixture = new OriginFixture(stage);
    fixture.source = "replica";
    fixture.database.replicaLagMs = 300;
    const worker = fixture.follow(fixture.worker({ hasReplica: true }));
    fixture.database.commit("row", "old");
    stage.runFor(400);
    fixture.warm("row");
    fixture.keepReading("row");
    fixture.database.commit("row", "new");
    stage.runFor(400);
    fixture.stopReading();
    fixture.check(worker, ["row"]);
  },
};

/** Another table takes the name of the mapped one, while its rows are cached. */
function replaced(name: string, rule: string, isFollowed: boolean): Directed {
  return {
    name,
    rule,
    script(stage) {
      const fixture = new OriginFixture(stage);
      const worker = fixture.follow(fixture.worker());
      fixture.database.commit("row", "old");
      stage.until("the end of the log", () => worker.isDone);
      fixture.warm("row");
      const { listener, nodes } = stage.cluster;
      if (isFollowed) for (const id of nodes.keys()) listener.setCut(id, true);
      else worker.disconnect();
      fixture.database.replaceTable(new Map([["row", "new"]]));
      // The worker has reached the end of the log, but is not done until the cache is invalidated.
      if (isFollowed) stage.runFor(100);
      for (const id of nodes.keys()) listener.setCut(id, false);
      fixture.check(isFollowed ? worker : fixture.follow(fixture.worker()), ["row"]);
    },
  };
}

const awayAndBack: Directed = {
  name: "origin-table-away-and-back",
  rule: "PROTOCOL §14 changes skipped under another schema snapshot are still invalidated",
  script(stage) {
    const fixture = new OriginFixture(stage);
    const first = fixture.follow(fixture.worker());
    fixture.database.commit("row", "old");
    stage.until("the end of the log", () => first.isDone);
    fixture.warm("row");
    const { listener, nodes } = stage.cluster;
    for (const id of nodes.keys()) listener.setCut(id, true);
    fixture.database.isRenamed = true;
    stage.runFor(100);
    fixture.database.commit("row", "new");
    stage.runFor(100);
    first.disconnect();
    fixture.database.isRenamed = false;
    for (const id of nodes.keys()) listener.setCut(id, false);
    fixture.check(fixture.follow(fixture.worker()), ["row"]);
  },
};

const leftTooSoon: Directed = {
  name: "origin-left-too-soon",
  rule: "PROTOCOL §14 a worker saves no WAL position until the namespaces are invalidated",
  script(stage) {
    const fixture = new OriginFixture(stage);
    const first = fixture.follow(fixture.worker({ mayBeKept: false }));
    fixture.database.commit("row", "old");
    stage.until("the end of the log", () => first.isDone);
    fixture.warm("row");
    const { listener, nodes } = stage.cluster;
    for (const id of nodes.keys()) listener.setCut(id, true);
    fixture.database.replaceTable(new Map([["row", "new"]]));
    stage.runFor(100);
    first.shutDown();
    for (const id of nodes.keys()) listener.setCut(id, false);
    fixture.check(fixture.follow(fixture.worker({ mayBeKept: false })), ["row"]);
  },
};

/** Combines all faults, chosen by the seed. */
const storm: Directed = {
  name: "origin-storm",
  rule: "I25 no stale row stays cached under crashes, lag and restores",
  script(stage) {
    const fixture = new OriginFixture(stage);
    const { random } = stage.cluster;
    const hasReplica = random.chance(0.3);
    if (hasReplica) fixture.source = "replica";
    fixture.database.replicaLagMs = hasReplica ? random.between(1, 200) : 0;
    const options = { hasReplica, mayBeKept: random.chance(0.8) };
    const keys = ["a", "b", "c"];
    for (const key of keys) fixture.database.commit(key, stage.value());
    let worker = fixture.worker(options);
    let backup = fixture.database.backUp();
    for (let turn = 0; turn < 12; turn++) {
      fixture.keepReading(random.pick(keys));
      const free = fixture.database.snapshot().running.size === 0;
      if (free) {
        const [lateMs, others] = [random.pick([0, 0, 30, 200]), random.pick([0, 0, 0, 5000])];
        fixture.database.commit(random.pick(keys), stage.value(), lateMs, others);
      }
      // Replacing a table waits for the locks of running writers.
      const isUnlocked = fixture.database.snapshot().running.size === 0;
      if (isUnlocked && random.chance(0.1)) {
        fixture.database.replaceTable(new Map(keys.map((key) => [key, stage.value()])));
      }
      stage.runFor(random.float() * 120);
      const outcome = random.float();
      if (outcome < 0.15) {
        if (outcome < 0.1) worker.shutDown();
        else worker.disconnect();
        worker = fixture.worker(options);
      } else if (outcome < 0.25) {
        const node = random.pick(stage.others());
        if (node.running !== undefined) stage.kill(node);
        stage.runFor(random.float() * 100);
        node.boot();
      } else if (outcome < 0.3) backup = fixture.database.backUp();
      else if (outcome < 0.35) {
        const asNew = random.chance(0.5);
        // A lost commit is undetectable if no worker has ever received it.
        if (!asNew) stage.until("the end of the log", () => worker.isDone);
        worker.disconnect();
        fixture.database.restore(backup, asNew);
        if (asNew) worker = fixture.worker(options);
        else worker.connect();
      }
    }
    fixture.stopReading();
    fixture.check(worker, keys);
    worker.disconnect();
  },
};

export const originScenarios: readonly Directed[] = [
  lateCommit,
  lateBulk,
  deadWorker,
  firstStart,
  lostSlot,
  hiddenAtStart,
  restored("origin-promoted", "PROTOCOL §14 a slot belongs to one database timeline", true),
  restored(
    "origin-restored-disk",
    "PROTOCOL §14 a WAL that ends before the consumed position is a different history",
    false,
  ),
  laggingReplica,
  replaced("origin-table-replaced", "PROTOCOL §14 the worker detects a replaced table", true),
  replaced(
    "origin-table-replaced-unseen",
    "PROTOCOL §14 a slot's name identifies the schema snapshot that it was read with",
    false,
  ),
  awayAndBack,
  leftTooSoon,
  overtakenWrite,
  repeatedWrite,
  throughStorm,
  storm,
];
