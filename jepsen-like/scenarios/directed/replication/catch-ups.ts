// Scenarios for replicas that catch up with collections and write-behind items (PROTOCOL §6.5, §7).

import { scanEnd } from "../../../../src/model/shard-store.js";
import { removePages } from "../../../world/sim/page-damage.js";
import { redisRequest, repliesText } from "../../../world/sim/redis-requests.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  call,
  depose,
  getRequest,
  handTo,
  isInSync,
  pickRoles,
  rejoin,
  send,
  setRequest,
  statusText,
  waitFor,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { namespace, OriginFixture } from "../origins/origin-fixture.js";
import {
  awaitHealthy,
  crashAll,
  createDurable,
  jobs,
  knobsWith,
} from "../persistence/durable-parts.js";

/** Without the periodic comparison of replicas, a client sees the damage first. */
const knobs = { defersChecks: true };

/** A list of several pages. */
const elements = Array<string>(20).fill("x".repeat(1000)).join(" ");

function redis(stage: Stage, at: SimNode, name: string, line: string): string {
  const answer = call(stage, at, redisRequest(name, [line]));
  if (answer.kind === "error") return answer.error.message;
  const reply = answer.kind === "reply" ? answer.reply : undefined;
  return reply?.kind === "step" ? repliesText(reply.result) : statusText(answer);
}

const splitDuringScan: Directed = {
  name: "split-restarts-the-scan",
  rule: "I21 a backup that is split during its resynchronization keeps the pages of collections",
  knobs,
  script(stage) {
    createDurable(stage);
    const { shard, primary, backups } = pickRoles(stage);
    const [backup] = backups;
    // A backup that misses a split needs a scan, as does one that falls out of the log.
    stage.cut([backup], stage.others(backup));
    stage.until("its removal", () => !isInSync(stage, shard, backup));
    stage.split(shard);
    stage.until("a split", () => stage.cluster.shardCount === 4);
    const keys = Array.from({ length: 40 }, (_, at) => stage.keyIn(shard, `queue${at}`));
    for (const key of keys) redis(stage, primary, jobs, `RPUSH ${key} ${elements}`);
    // Slow acknowledgements make the scan last as long as that of a larger shard.
    stage.cluster.network.degrade(backup.id, primary.id, { delayMs: 60, dropChance: 0 });
    const chunks = stage.watch({
      replication: (one) => one.shard === shard && one.kind === "chunk" && one.to < scanEnd,
    });
    stage.reconnect([backup], stage.others(backup));
    stage.until("the scan", () => chunks.seen > 0);
    stage.split(shard, stage.shard(shard).slots.hi);
    stage.until("another split", () => stage.cluster.shardCount === 5);
    awaitHealthy(stage);
    handTo(stage, shard, backup);
    const replies = keys.map((key) => redis(stage, backup, jobs, `LRANGE ${key} 0 -1`));
    const wrong = replies.filter((reply) => reply !== elements);
    const text = `${wrong.length} of ${keys.length} lists are damaged: ${wrong[0]?.slice(0, 80)}`;
    stage.demand(wrong.length === 0, "I10", text);
  },
};

const dirtyWithoutItem: Directed = {
  name: "rewind-keeps-unflushed-items",
  rule: "I26 a rewind keeps an unflushed item whose key was reloaded at the deposed primary",
  knobs,
  script(stage) {
    const db = new OriginFixture(stage);
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const key = stage.keyIn(shard);
    // The item expires as soon as it is flushed, so the next read loads it.
    db.table.lateMs = 50;
    db.execute(setRequest(key, "written", { namespace, ttl: 20 }));
    stage.until("a transaction", () => db.table.running > 0);
    const next = depose(stage, cast, () => {
      stage.runFor(100);
      db.isOpen = false;
      db.begin(getRequest(key, "linearizable", namespace), primary);
    });
    rejoin(stage, cast, next);
    awaitHealthy(stage);
    handTo(stage, shard, primary);
    db.isOpen = true;
    const replica = stage.running(primary).driver.shard(stage.shard(shard).id);
    const isFlushed = () => replica?.store.hasDirty() === false;
    stage.demand(waitFor(stage, isFlushed, 10_000), "I26", `${key} stays unflushed`);
  },
};

const rewindAfterRestart: Directed = {
  name: "rewind-after-restart-keeps-pages",
  rule: "I21 a rewind after a restart keeps the pages that it does not fetch",
  knobs: { ...knobs, shards: 16 },
  script(stage) {
    createDurable(stage, jobs, { max_bytes: "1mb" });
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const [key, other] = [stage.keyIn(shard, "queue"), stage.keyIn(shard, "other")];
    redis(stage, primary, jobs, `RPUSH ${key} ${elements}`);
    // The namespace is a tenth full, but this shard has more than its even share.
    redis(stage, primary, jobs, `SET ${stage.keyIn(shard, "large")} ${"x".repeat(80_000)}`);
    const next = depose(stage, cast, () => {
      const request = redisRequest(jobs, [`RPUSH ${key} lost`]);
      send(stage, primary, { kind: "data", request, epoch: 0 }, 100);
    });
    primary.terminate();
    stage.until("its exit", () => primary.running === undefined);
    redis(stage, next, jobs, `SET ${other} 1`);
    primary.boot();
    rejoin(stage, cast, next);
    awaitHealthy(stage);
    handTo(stage, shard, primary);
    const reply = redis(stage, primary, jobs, `LRANGE ${key} 0 -1`);
    stage.demand(reply === elements, "I10", `the list is damaged: ${reply.slice(0, 80)}`);
  },
};

const lostFlush: Directed = {
  name: "rewind-undoes-lost-flush",
  rule: "I21 a lost namespace invalidation does not remove items that become clean in the rewind",
  knobs,
  script(stage) {
    const db = new OriginFixture(stage);
    const cast = pickRoles(stage);
    db.isOpen = false;
    // This write occupies the deposed primary's only batch.
    db.write(stage.keyIn(cast.shard, "first"), "written");
    stage.runFor(300);
    db.write(stage.keyIn(cast.shard), "written");
    const next = depose(stage, cast, () => {
      const whole = { namespace, tags: [], wholeNamespace: true };
      send(stage, cast.primary, { kind: "invalidate", ...whole }, 100);
    });
    db.isOpen = true;
    db.catchUp();
    rejoin(stage, cast, next);
  },
};

const damageStopsNothing: Directed = {
  name: "damaged-collection-stops-nothing",
  rule: "§18 a collection that lacks pages stops no move, split, checkpoint or recovery",
  knobs: knobsWith(2),
  script(stage) {
    createDurable(stage);
    const run = (line: string): string => redis(stage, stage.leader(), jobs, line);
    for (const key of ["broken", "intact"]) run(`RPUSH ${key} ${elements}`);
    const replicasOn = (node: SimNode) => [...stage.running(node).driver.shardDrivers()];
    for (const { store } of stage.others().flatMap(replicasOn)) removePages(store, "broken");
    const [target = stage.node(1)] = stage.others().filter((node) => !isInSync(stage, 0, node));
    stage.move(0, target);
    stage.eventually("the move", () => stage.serves(target, 0));
    stage.split(0);
    stage.eventually("the split", () => stage.cluster.shardCount === 2);
    awaitHealthy(stage);
    for (const node of stage.others()) node.close();
    stage.eventually("all exits", () => stage.others().every(({ running }) => !running));
    stage.cluster.bootAll();
    awaitHealthy(stage);
    const isWarm = stage.cluster.control.newest.history.every(({ kind }) => kind !== "cold-start");
    stage.demand(isWarm, "I22", "the checkpoints were not restored");
    crashAll(stage);
    awaitHealthy(stage);
    stage.assume(run("LRANGE broken 0 -1") !== elements, "the list is still damaged");
    run("DEL broken");
    run(`RPUSH broken ${elements}`);
    for (const key of ["broken", "intact"]) {
      stage.demand(run(`LRANGE ${key} 0 -1`) === elements, "I44", `${key} is damaged`);
    }
  },
};

export const catchUpScenarios: readonly Directed[] = [
  splitDuringScan,
  dirtyWithoutItem,
  rewindAfterRestart,
  lostFlush,
  damageStopsNothing,
];
