// Scenarios for hot keys (PROTOCOL §15). They must be detected in time and offloaded for as long as
// they are hot, and no read may be staler than its caller allows.

import { bytesEqual, fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import type { GetRequest } from "../../../../src/model/data-request.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { SimHot } from "../../../world/sim/sim-hot.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { awaitSuccessor, call } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

/** Each node serves 500 requests per second and holds only some of the shards. */
const knobs = {
  nodes: 4,
  voters: 3,
  shards: 4,
  settings: { ...settingsForLease(1000), copies: 2 },
  requestMs: 2,
} as const;
/** A hot key must be detected within this time. */
const detectionMs = 2100;

/** Clients that read the same key, at the given combined rate. */
function fleet(stage: Stage, key: () => string, perSecond: number): readonly SimHot[] {
  const { scheduler, random, listener, nodes, facts, nearHits: hits } = stage.cluster;
  const common = { scheduler, listener, nodes, facts, hits, key, namespace: "strict" };
  const everyMs = 4000 / perSecond;
  const clients = [1, 2, 3, 4].map((id) => {
    return new SimHot({ ...common, id, random: random.fork(), everyMs });
  });
  for (const client of clients) client.start();
  return clients;
}

/** The key's hot key state on its primary. */
function hotState(stage: Stage, shard: number, key: string) {
  const list = stage.primary(shard).running?.driver.hotKeys.list ?? [];
  return list.find((one) => bytesEqual(one.key, utf8(key)));
}

function untilHot(stage: Stage, shard: number, key: string): void {
  const from = stage.now;
  stage.eventually(`${key} is hot`, () => hotState(stage, shard, key) !== undefined);
  const after = Math.round(stage.now - from);
  stage.demand(after <= detectionMs, "I30", `${key} was found hot after ${after} ms`);
}

function sum(clients: readonly SimHot[], count: "nearReads" | "nodeReads"): number {
  return clients.reduce((all, client) => all + client[count], 0);
}

const persistent: Directed = {
  name: "hot-key-lasts",
  rule: "§15 near cache hits count as reads, or a hot key looks cold and flaps",
  knobs,
  script(stage) {
    const { id: shard } = stage.shardOffLeader();
    const key = stage.keyIn(shard);
    stage.set(key);
    const clients = fleet(stage, () => key, 400);
    untilHot(stage, shard, key);
    stage.runFor(1000);
    const before = sum(clients, "nodeReads");
    for (let second = 0; second < 40; second++) {
      stage.runFor(1000);
      const isHot = hotState(stage, shard, key) !== undefined;
      stage.demand(isHot, "I30", `${key} is no longer hot under the same load`);
    }
    const reads = sum(clients, "nodeReads") - before;
    stage.demand(reads < 400, "I30", `nodes served ${reads} reads of a near-cached key`);
    for (const client of clients) client.stop();
  },
};

const moving: Directed = {
  name: "hot-key-moves",
  rule: "§15 a hot key is found within two seconds, wherever it is",
  knobs,
  script(stage) {
    const holders = stage.cluster.control.newest.shards.map(({ id }) => {
      const key = stage.keyIn(id);
      stage.set(key);
      return { id, key };
    });
    let current = holders[0]?.key ?? "";
    const clients = fleet(stage, () => current, 400);
    for (const { id, key } of holders) {
      current = key;
      const from = stage.now;
      untilHot(stage, id, key);
      stage.set(key);
      stage.runFor(5000 - (stage.now - from));
    }
    for (const client of clients) client.stop();
  },
};

const rewritten: Directed = {
  name: "hot-key-rewritten",
  rule: "§15 a key that is written as often as it is read is not near-cached",
  knobs,
  script(stage) {
    const { id: shard } = stage.shardOffLeader();
    const key = stage.keyIn(shard);
    stage.set(key);
    const clients = fleet(stage, () => key, 200);
    const writeFor = (milliseconds: number): void => {
      for (const end = stage.now + milliseconds; stage.now < end; stage.runFor(3)) stage.set(key);
    };
    writeFor(3000);
    const state = hotState(stage, shard, key);
    stage.demand(state?.isKept === false, "I30", `${key} is write-heavy but near-cached`);
    const before = sum(clients, "nearReads");
    writeFor(2000);
    const near = sum(clients, "nearReads") - before;
    stage.demand(near === 0, "I30", `${near} near cache hits on a write-heavy key`);
    for (const client of clients) client.stop();
  },
};

const orphaned: Directed = {
  name: "hot-key-primary-dies",
  rule: "§15 a new primary learns from the clients that a key is hot",
  knobs,
  script(stage) {
    const { id: shard } = stage.shardOffLeader();
    const primary = stage.primary(shard);
    const key = stage.keyIn(shard);
    stage.set(key);
    const clients = fleet(stage, () => key, 400);
    untilHot(stage, shard, key);
    stage.runFor(3000);
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
    stage.set(key);
    const before = sum(clients, "nodeReads");
    untilHot(stage, shard, key);
    stage.runFor(2000);
    const reads = sum(clients, "nodeReads") - before;
    stage.demand(reads < 400, "I30", `nodes served ${reads} reads after the failover`);
    for (const client of clients) client.stop();
  },
};

const strict: Directed = {
  name: "hot-key-read-strictly",
  rule: "§15 a cached value serves only reads that allow staleness",
  knobs,
  script(stage) {
    const { id: shard } = stage.shardOffLeader();
    const key = stage.keyIn(shard);
    const old = stage.set(key);
    const clients = fleet(stage, () => key, 400);
    const [client] = clients;
    untilHot(stage, shard, key);
    stage.runFor(1000);
    stage.assume(client !== undefined && client.nearReads > 0, `${old} is near-cached`);
    // It misses the change, and its cached value may be used for almost a second more.
    if (client !== undefined) client.isPaused = true;
    const value = stage.set(key);
    let seen: string | undefined;
    client?.read(undefined, (answer) => {
      seen = answer;
    });
    stage.until("a response", () => seen !== undefined);
    stage.demand(seen === value, "linearizability", `a read returns ${seen} after ${value}`);
    for (const one of clients) one.stop();
  },
};

/** The maximum age of a bounded read at a node without a replica. */
const maxStalenessMs = 400;

function readAt(stage: Stage, node: SimNode, key: string) {
  const request: GetRequest = {
    kind: "get",
    namespace: "strict",
    key: utf8(key),
    readMode: "bounded",
    maxStalenessMs,
  };
  const attempt = call(stage, node, request);
  const reply = attempt.kind === "reply" ? attempt.reply : undefined;
  stage.assume(reply?.kind === "get" && reply.status === "HIT", `${node.id} answers`);
  if (reply?.kind !== "get") throw new Error("unreachable: it was assumed");
  return { value: fromUtf8(reply.value), by: reply.servedBy.node };
}

const cachedRead: Directed = {
  name: "remembered-read-age",
  rule: "§15 a cached response respects the reader's staleness bound",
  knobs,
  script(stage) {
    const { id: shard, primary, backups } = stage.shardOffLeader();
    const holders = [primary, ...backups].map((member) => member?.node);
    const outsider = stage.others().find(({ id }) => !holders.includes(id));
    if (outsider === undefined) throw new Error("unreachable: two replicas on four nodes");
    const key = stage.keyIn(shard);
    const old = stage.set(key);
    readAt(stage, outsider, key);
    const again = readAt(stage, outsider, key);
    stage.assume(again.by === outsider.id && again.value === old, `${outsider.id} cached it`);
    stage.set(key);
    stage.runFor(maxStalenessMs);
    const { value } = readAt(stage, outsider, key);
    stage.demand(value !== old, "I19", `${outsider.id} still returns ${old}, which is too old`);
  },
};

export const hotKeyScenarios: readonly Directed[] = [
  persistent,
  moving,
  rewritten,
  orphaned,
  strict,
  cachedRead,
];
