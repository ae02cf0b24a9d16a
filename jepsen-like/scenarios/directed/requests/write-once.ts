// Scenarios in which the SDK's attempts overlap, because nodes and origin workers stall. Each call
// must still take effect at most once (PROTOCOL §5 and §14).

import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import { after } from "../../../../src/base/time.js";
import type { ShardResult } from "../../../../src/driver/shard/shard-call.js";
import type { cache } from "../../../../src/gen/messages.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { SetResult } from "../../../../src/sdk/call/operation.js";
import { checkOriginCommits, type OriginCall } from "../../../invariants/origin-commits.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { type SdkCall, SimSdk } from "../../../world/sim/sim-sdk.js";
import { invalidRow, SimWriteWorkers } from "../../../world/sim/sim-write-workers.js";
import type { Directed } from "../directed.js";
import { StandbyStage, standbyKnobs } from "../failover/standby-stage.js";
import { call, getRequest, identityOf, pickRoles, setRequest } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

const namespace = "loose";
const stallMs = 2000;
/** With this lease, a stall causes no failover. */
const longLease = { settings: { ...settingsForLease(6000), copies: 3 } };

function configure(stage: Stage, config: Record<string, string>, name = namespace): void {
  const isSet = stage.admin(stage.leader(), "the settings", (admin, options, done) => {
    admin.setNamespace({ name, config, expectVersion: 0 }, options, done);
  });
  stage.assume(isSet, "the namespace has its settings");
  stage.runFor(500);
}

function ended<Result>(stage: Stage, running: SdkCall<Result>): SdkCall<Result> {
  stage.eventually("the end of a call", () => running.endedAt !== undefined);
  return running;
}

function read(stage: Stage, key: string): string | undefined {
  const response = call(stage, stage.leader(), getRequest(key, "linearizable", namespace));
  const reply = response.kind === "reply" ? response.reply : undefined;
  stage.demand(reply !== undefined, "I22", `${key} cannot be read`);
  return reply?.kind === "get" && reply.status === "HIT" ? fromUtf8(reply.value) : undefined;
}

/** A write-through table, and the calls that have written to it. */
class Table {
  readonly workers: SimWriteWorkers;
  readonly sdk: SimSdk;
  readonly calls: OriginCall[] = [];
  readonly #stage: Stage;
  #keys = 0;
  #isWriting = false;

  /** @param nodes those that have workers */
  constructor(stage: Stage, nodes: readonly SimNode[] = stage.others()) {
    this.#stage = stage;
    configure(stage, { origin: "read_through", write_policy: "write_through" });
    this.workers = new SimWriteWorkers(stage.cluster, namespace);
    for (const node of nodes) this.workers.connect(stage.running(node));
    this.sdk = new SimSdk(stage.cluster, namespace);
  }

  set(key: string, condition?: cache.v1.Condition.$Properties): SdkCall<SetResult> {
    const value = this.#stage.value();
    const running = this.sdk.set(key, value, condition);
    this.calls.push({ key, value, call: running });
    return running;
  }

  /** Runs concurrent writers during the faults, and then checks the commit history. */
  writeDuring(faults: () => void): void {
    const stage = this.#stage;
    this.#isWriting = true;
    for (let writer = 0; writer < 8; writer++) this.#advance(this.#writer());
    faults();
    this.#isWriting = false;
    for (const one of this.calls) ended(stage, one.call);
    stage.until("idle workers", () => this.workers.isIdle);
    stage.runFor(100);
    stage.assume(this.sdk.retries > 0, "some calls were retried");
    checkOriginCommits(this.calls, this.workers.commits);
  }

  *#writer(): Generator<SdkCall<unknown>, never> {
    for (;;) {
      const key = `row-${++this.#keys}`;
      const first = this.set(key);
      yield first;
      const ifVersion = first.result?.version ?? 1;
      // These two compete.
      this.set(key, { ifVersion });
      yield this.set(key, { ifVersion });
      // The deletes of released SDKs may repeat, but must not disturb other calls.
      const hasIdentity = this.#keys % 5 !== 0;
      const deleted = this.sdk.delete(key, hasIdentity);
      if (hasIdentity) this.calls.push({ key, value: undefined, call: deleted });
      yield deleted;
      yield this.set(key, this.#keys % 2 === 0 ? { ifPresent: true } : undefined);
    }
  }

  #advance(writer: Generator<SdkCall<unknown>, never>, last?: SdkCall<unknown>): void {
    const { scheduler, random } = this.#stage.cluster;
    scheduler.after(400 * random.float(), () => {
      const isBusy = last !== undefined && last.endedAt === undefined;
      if (this.#isWriting) this.#advance(writer, isBusy ? last : writer.next().value);
    });
  }
}

function stall(stage: Stage, node: SimNode): void {
  stage.pause(node);
  stage.runFor(stallMs);
  stage.resume(node);
}

const stalls: Directed = {
  name: "write-through-stalls",
  rule: "I16 a write that is merely slow commits once, and returns its result",
  knobs: longLease,
  script(stage) {
    const table = new Table(stage);
    table.writeDuring(() => {
      for (const node of stage.others(stage.leader())) {
        table.workers.stall(stallMs, stage.cluster.random.pick([0, 1]));
        stage.runFor(stallMs + 500);
        stall(stage, node);
        stage.runFor(500);
      }
    });
    const error = table.calls.find((one) => one.call.error)?.call.error;
    stage.demand(error === undefined, "I22", `a slow write failed: ${error?.message}`);
  },
};

const failovers: Directed = {
  name: "write-through-failovers",
  rule: "I16 a call commits at most once, never if rejected, and never after its acknowledgement",
  script(stage) {
    const table = new Table(stage);
    const { random } = stage.cluster;
    const restart = (node: SimNode): void => {
      stage.kill(node);
      stage.runFor(random.between(50, stallMs));
      node.boot();
      stage.until("a new process", () => node.running !== undefined);
      table.workers.connect(stage.running(node));
    };
    const faults = [
      restart,
      (node: SimNode) => stall(stage, node),
      (node: SimNode) => stage.handOver(random.between(0, 2), node),
      () => stage.split(random.between(0, 2)),
    ];
    table.writeDuring(() => {
      for (let turn = 0; turn < 3; turn++) {
        table.workers.stall(random.pick([stallMs, 3 * stallMs]), random.pick([0, 1]));
        stage.runFor(random.between(0, 1000));
        random.pick(faults)(random.pick(stage.others()));
        stage.runFor(500);
        stage.eventually("good health", () => stage.isHealthy());
      }
    });
  },
};

const promotion: Directed = {
  name: "write-through-promotion",
  rule: "I16 a call commits at most once, even if a promoted standby has missed its claim",
  knobs: { ...standbyKnobs(), shards: 5 },
  script(stage) {
    const table = new Table(stage);
    const on = new StandbyStage(stage);
    table.writeDuring(() => {
      on.stall();
      // The workers commit, but their results arrive too late for the primary.
      table.workers.stall(stallMs / 2);
      table.set(on.key("row"));
      stage.runFor(stage.cluster.random.between(20, 500));
      on.crash();
      stage.runFor(stallMs);
    });
  },
};

const slowResult: Directed = {
  name: "write-through-slow-result",
  rule: "PROTOCOL §14 a client awaits the attempt that owns the claim",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const table = new Table(stage, [primary]);
    const key = stage.keyIn(shard);
    table.workers.stall(stallMs);
    const { result, error } = ended(stage, table.set(key));
    stage.demand(result?.stored === true, "I22", `a node without workers ended a write: ${error}`);
    for (const node of backups) table.workers.connect(stage.running(node));
    table.workers.stall(stallMs);
    const rejected = ended(stage, table.sdk.set(key, invalidRow)).error;
    const isExact = rejected?.code === "ORIGIN_FAILED" && rejected.outcome === "refused";
    stage.demand(isExact, "I22", `a slow rejection was reported as ${rejected}`);
  },
};

const resentClaim: Directed = {
  name: "write-through-claim-resent",
  rule: "PROTOCOL §14 the owner of a claim keeps it through a failover",
  script(stage) {
    const { workers } = new Table(stage);
    const { shard, primary, backups } = pickRoles(stage);
    const identity = identityOf("writer", 1);
    const request = setRequest(stage.keyIn(shard), "new", { namespace, identity });
    const { id, epoch } = stage.shard(shard);
    const lastAt = (node: SimNode): number => stage.running(node).driver.lastSequenceOf(id);
    const before = lastAt(primary);
    const results: ShardResult[] = [];
    const { cache: service, clock, process } = stage.running(backups[0]);
    process.run("client", () => {
      const options = { deadline: after(clock.now(), 10_000), mayForward: true, epoch };
      service.execute(request, options, (result) => results.push(result));
    });
    stage.until("a replicated claim", () => backups.every((node) => lastAt(node) > before));
    stage.kill(primary);
    stage.eventually("the end of the write", () => results.length > 0);
    const isWritten = results[0]?.ok === true && workers.commits.length === 1;
    stage.demand(isWritten, "I22", "an ordinary failover failed a write");
  },
};

const mismatch: Directed = {
  name: "write-through-version-mismatch",
  rule: "PROTOCOL §14 a failed version condition does not fail its competitors",
  script(stage) {
    const table = new Table(stage);
    const old = ended(stage, table.set("row")).result?.version ?? 0;
    const current = ended(stage, table.set("row")).result?.version ?? 0;
    const loser = ended(stage, table.set("row", { ifVersion: old })).result;
    const winner = ended(stage, table.set("row", { ifVersion: current })).result;
    stage.demand(winner?.stored === true, "I22", "a set with the current version was rejected");
    const isRejected = loser?.stored === false && loser.version === current;
    stage.demand(isRejected, "I16", `an old version gave ${JSON.stringify(loser)}`);
    checkOriginCommits(table.calls, table.workers.commits);
  },
};

const lateCommit: Directed = {
  name: "write-through-late-commit",
  rule: "PROTOCOL §14 a result that arrives after the deadline invalidates the key",
  script(stage) {
    const table = new Table(stage);
    table.workers.rows.set("row", "old");
    table.workers.stall(4 * stallMs);
    const { error } = ended(stage, table.set("row"));
    stage.demand(error?.code === "INDETERMINATE", "I16", `a write in doubt ended with ${error}`);
    // Only the task that has already arrived stays stalled.
    table.workers.stall(0);
    stage.runFor(500);
    stage.assume(read(stage, "row") === "old", "the old row is cached");
    stage.runFor(2 * stallMs);
    stage.demand(read(stage, "row") === table.calls[0]?.value, "I25", "the old row stays cached");
  },
};

/** The first attempt waits at a paused node until the key has been set again. */
function repeatedDelete(name: string, config: Record<string, string>): Directed {
  return {
    name,
    rule: "I16 a repeated delete of more than a copy has no effect",
    knobs: { nodes: 4, ...longLease },
    script(stage) {
      configure(stage, config, "strict");
      const { shard, primary, backups } = pickRoles(stage);
      const key = stage.keyIn(shard);
      stage.set(key);
      const [relay = primary] = stage.others(primary, ...backups);
      stage.pause(relay);
      const at = [relay, primary];
      const deletion = { key, action: { f: "delete" }, deduplicated: true, at } as const;
      // The client begins at a random one of the two nodes.
      while (stage.perform(deletion).attempts === 1);
      // Operations that meet at one instant count as concurrent.
      stage.runFor(1);
      stage.set(key, { at: [primary] });
      stage.resume(relay);
      stage.runFor(100);
      stage.get(key);
    },
  };
}

const copyDelete: Directed = {
  name: "copy-delete-repeated",
  rule: "I16 a retried delete returns its first result, also on another primary",
  knobs: { nodes: 4 },
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const identity = identityOf("redeemer", 1);
    const request = { kind: "delete", namespace, key: utf8(key), identity } as const;
    const remove = (when: string): void => {
      const response = call(stage, stage.primary(shard), request);
      const reply = response.kind === "reply" ? response.reply : undefined;
      stage.demand(reply?.kind === "delete" && reply.existed, "I16", `no item was found ${when}`);
    };
    ended(stage, new SimSdk(stage.cluster, namespace).set(key, "code"));
    remove("at first");
    remove("by a retry");
    const [spare = primary] = stage.others(primary, ...backups);
    stage.move(shard, spare);
    stage.until("the move", () => stage.serves(spare, shard));
    remove("after a move");
    stage.kill(spare);
    stage.until("a failover", () => stage.others(spare).some((one) => stage.serves(one, shard)));
    remove("after a failover");
  },
};

const repeatedLimit: Directed = {
  name: "limit-repeated",
  rule: "I16 a repeated rate limit request counts once, and a denied one is not logged",
  knobs: longLease,
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const sdk = new SimSdk(stage.cluster, namespace);
    const key = stage.keyIn(shard);
    const first = sdk.limit(key, 2);
    stall(stage, primary);
    stage.runFor(500);
    stage.assume(sdk.retries > 0, "the request was repeated");
    const second = ended(stage, sdk.limit(key, 2));
    const areAllowed = [first, second].every(({ result }) => result?.allowed);
    stage.demand(areAllowed, "I16", "two calls exceeded a limit of two");
    const last = (): number => stage.running(primary).driver.lastSequenceOf(stage.shard(shard).id);
    const before = last();
    const isDenied = ended(stage, sdk.limit(key, 2)).result?.allowed === false;
    stage.demand(isDenied && last() === before, "I16", "the third call was allowed or logged");
  },
};

export const writeOnceScenarios: readonly Directed[] = [
  stalls,
  failovers,
  promotion,
  slowResult,
  resentClaim,
  mismatch,
  lateCommit,
  repeatedDelete("unevictable-delete-repeated", { eviction: "none" }),
  repeatedDelete("behind-delete-repeated", {
    origin: "read_through",
    write_policy: "write_behind",
  }),
  copyDelete,
  repeatedLimit,
];
