// Scenarios for full caches: which items survive eviction, and that no node exceeds its memory
// (PROTOCOL §C2).

import { healthOf } from "../../../../src/model/cluster-health.js";
import { shardId } from "../../../../src/model/ids.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { replicasOf } from "../../../../src/model/shard-map.js";
import { healthFacts } from "../../../../src/service/admin/health-facts.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { pickRoles, rolesOffLeader } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { fullSyncs } from "../persistence/restarts.js";
import { threeRegions } from "../regions/regions.js";

const mib = 1024 ** 2;
const valueBytes = 16_000;
/** The number of values that fit in 1 MiB of node memory. */
const perMib = 56;
const twoReplicas = { ...settingsForLease(1000), copies: 2 };
const pool = { max_bytes: "auto", eviction: "lru" };

type Batch = {
  readonly namespace: string;
  readonly count: number;
  /** The shards to write to, round-robin. Default: all. */
  readonly shards?: readonly number[];
  readonly ttlMs?: number;
};

/**
 * Writes values, eight at a time, and checks that no node runs out of memory. Returns the keys that
 * were stored.
 */
function tryToWrite(stage: Stage, { namespace, count, ttlMs, ...batch }: Batch): string[] {
  const { shards = stage.cluster.control.newest.shards.map(({ id }) => id) } = batch;
  const stored: string[] = [];
  for (let from = 0; from < count; from += 8) {
    const writes = Array.from({ length: Math.min(8, count - from) }, (_, at) => {
      const shard = shards[(from + at) % shards.length] ?? 0;
      const value = stage.value();
      const action = {
        f: "set",
        value: value.padEnd(valueBytes, "."),
        ...(ttlMs && { ttlMs }),
      } as const;
      return stage.begin({
        namespace,
        key: stage.keyIn(shard, value),
        action,
        at: [stage.primary(shard)],
      });
    });
    stage.eventually(
      "the end of some writes",
      () => isWithinMemory(stage) && writes.every(({ done }) => done),
    );
    for (const { operation } of writes) if (operation.ending === "ok") stored.push(operation.key);
  }
  return stored;
}

function write(stage: Stage, batch: Batch): string[] {
  const keys = tryToWrite(stage, batch);
  const text = `${keys.length} of ${batch.count} writes to ${batch.namespace} succeeded`;
  stage.demand(keys.length === batch.count, "I22", text);
  return keys;
}

function isWithinMemory(stage: Stage): true {
  for (const { id, running } of stage.cluster.nodes.values()) {
    for (const { shard, replica } of running?.driver.shardDrivers() ?? []) {
      stage.demand(!replica.isOutOfMemory, "I41", `${id} has run out of memory for shard ${shard}`);
    }
  }
  return true;
}

function requirePresent(
  stage: Stage,
  namespace: string,
  keys: readonly string[],
  lostMax = 0,
): void {
  const at = [...stage.cluster.nodes.values()].filter(({ running }) => running !== undefined);
  const lost = keys.filter((key) => stage.get(key, { namespace, at }) === undefined).length;
  stage.demand(
    lost <= lostMax,
    "I42",
    `${lost} of ${keys.length} items of ${namespace} were evicted`,
  );
}

function shardsOn(stage: Stage, node: SimNode, hasReplica = true): number[] {
  return stage.cluster.control.newest.shards
    .filter((shard) => replicasOf(shard).some((member) => member.node === node.id) === hasReplica)
    .map(({ id }) => id);
}

function shardLedBy(stage: Stage, node: SimNode): number {
  return stage.shardWhere(({ primary }) => primary?.node === node.id).id;
}

function create(stage: Stage, name: string, config: Record<string, string>): void {
  const isDone = stage.admin(stage.leader(), `namespace ${name}`, (admin, options, done) => {
    admin.createNamespace({ name, config }, options, done);
  });
  stage.assume(isDone, `namespace ${name} can be created`);
  // Wait until every primary has applied the settings.
  stage.runFor(stage.settings.leaseMs);
}

const readsSurviveFailover: Directed = {
  name: "hot-items-after-failover",
  rule: "§C2 a backup learns which items its primary's clients read",
  knobs: { shards: 1 },
  script(stage) {
    const namespace = "pages";
    create(stage, namespace, { max_items: "8", eviction: "lru", write_concern: "insync" });
    const { shard, primary } = pickRoles(stage);
    for (let at = 0; at < 8; at++) stage.set(`old-${at}`, { namespace });
    stage.get("old-0", { namespace });
    stage.runFor(1000);
    stage.kill(primary);
    const others = stage.others(primary);
    stage.eventually("a failover", () => others.some((node) => stage.serves(node, shard)));
    for (let at = 0; at < 4; at++) stage.set(`new-${at}`, { namespace, at: others });
    const isKept = stage.get("old-0", { namespace, at: others }) !== undefined;
    stage.demand(isKept, "I42", "the only item that was read is evicted first");
  },
};

const delayedGrant: Directed = {
  name: "grant-is-not-heard",
  rule: "§C2 memory is granted again only after its holder has confirmed the lower limit",
  knobs: { lastNodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    const [stale, busy, small] = [stage.node(1), stage.node(2), stage.node(3)];
    stage.hold({ from: small, to: stale, kind: "memory" });
    // Its reports still refer to the previous grant.
    for (let round = 0; round < 2; round++) {
      write(stage, { namespace: "pages", count: perMib, shards: [shardLedBy(stage, busy)] });
      if (round === 0)
        write(stage, { namespace: "pages", count: 2, shards: [shardLedBy(stage, stale)] });
    }
    // This uses up that grant, a sixth of the node. I41 does not cover a primary that goes beyond
    // it because the node seems unresponsive.
    write(stage, { namespace: "pages", count: 8, shards: [shardLedBy(stage, stale)] });
    stage.runFor(100);
    isWithinMemory(stage);
  },
};

const silentNode: Directed = {
  name: "node-grants-nothing",
  rule: "§C2 no write waits for an unresponsive node",
  knobs: { lastNodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    stage.drop({ from: stage.node(3), kind: "memory" });
    write(stage, { namespace: "pages", count: 32, shards: [shardLedBy(stage, stage.node(1))] });
  },
};

const reservations: Directed = {
  name: "pool-beside-reservations",
  rule: "§C2 the pool uses unused reservations, and gives them back",
  knobs: { nodeBytes: mib },
  script(stage) {
    create(stage, "fixed", { max_bytes: "1mb", eviction: "lru" });
    create(stage, "pages", pool);
    create(stage, "jobs", { ...pool, eviction: "none" });
    requirePresent(stage, "pages", write(stage, { namespace: "pages", count: 40 }));
    const fixed = write(stage, { namespace: "fixed", count: 18 });
    write(stage, { namespace: "pages", count: perMib });
    const jobs = tryToWrite(stage, { namespace: "jobs", count: perMib });
    fixed.push(...write(stage, { namespace: "fixed", count: 9 }));
    requirePresent(stage, "fixed", fixed);
    requirePresent(stage, "jobs", jobs);
  },
};

const hotBesideFlood: Directed = {
  name: "hot-tag-beside-a-flood",
  rule: "§C2 cold data is evicted first, whichever namespace or primary is largest",
  knobs: { nodeBytes: 2 * mib },
  script(stage) {
    create(stage, "shop", pool);
    create(stage, "pages", pool);
    // The hot shard gets memory by evicting other primaries' cold data.
    write(stage, { namespace: "pages", count: 2 * perMib });
    const hot: string[] = [];
    for (let round = 0; round < 15; round++) {
      hot.push(...write(stage, { namespace: "shop", count: 4, shards: [0] }));
      requirePresent(stage, "shop", hot.slice(-4));
      stage.runFor(300);
    }
    for (let round = 0; round < 6; round++) {
      write(stage, { namespace: "pages", count: 24 });
      stage.runFor(300);
    }
    // Its new items look cold until they are read, and LRU then evicts an old one.
    requirePresent(stage, "shop", hot, 3);
  },
};

const smallAmongLarge: Directed = {
  name: "small-node-among-large",
  rule: "§C2 a full node evicts nothing from shards whose nodes have room",
  knobs: { shards: 12, settings: twoReplicas, lastNodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    const small = stage.node(3);
    const old = write(stage, {
      namespace: "pages",
      count: 16,
      shards: shardsOn(stage, small, false),
    });
    write(stage, { namespace: "pages", count: 2 * perMib, shards: shardsOn(stage, small) });
    requirePresent(stage, "pages", old);
  },
};

const replacement: Directed = {
  name: "replica-joins-a-full-node",
  rule: "§C2 a replica is filled once its node has made room",
  knobs: { shards: 6, settings: { ...twoReplicas, returnWaitMs: 3000 }, nodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    write(stage, { namespace: "pages", count: 2 * perMib });
    const hot = write(stage, { namespace: "pages", count: 12 });
    requirePresent(stage, "pages", hot);
    stage.runFor(600);
    const lost = stage.others(stage.leader())[0] ?? stage.node(3);
    stage.kill(lost);
    const isRestored = (): boolean =>
      stage.cluster.control.newest.shards.every(
        ({ inSync }) => inSync.filter(({ node }) => node !== lost.id).length === 2,
      );
    stage.eventually("all replicas", () => isWithinMemory(stage) && isRestored(), 60_000);
    requirePresent(stage, "pages", hot);
  },
};

const cannotSucceed: Directed = {
  name: "replica-can-never-fit",
  rule: "§C2 nothing is evicted for a replica whose unevictable items do not fit",
  knobs: { shards: 6, settings: twoReplicas, lastNodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    create(stage, "jobs", { max_bytes: "64mb", eviction: "none" });
    const small = stage.node(3);
    const [shard = 0] = shardsOn(stage, small, false);
    write(stage, { namespace: "jobs", count: 80, shards: [shard] });
    const pages = write(stage, { namespace: "pages", count: 24, shards: shardsOn(stage, small) });
    stage.move(shard, small);
    stage.until("the move", () => shardsOn(stage, small).includes(shard));
    stage.runFor(3000);
    isWithinMemory(stage);
    // Its shard grows beyond that node, which neither limits these writes nor stores them.
    for (let round = 0; round < 10; round++) {
      write(stage, { namespace: "jobs", count: 8, shards: [shard] });
      stage.runFor(300);
    }
    pages.push(...write(stage, { namespace: "pages", count: 8, shards: shardsOn(stage, small) }));
    requirePresent(stage, "pages", pages);
    const others = shardsOn(stage, small).filter((one) => one !== shard);
    tryToWrite(stage, { namespace: "jobs", count: perMib + 8, shards: others });
    write(stage, { namespace: "jobs", count: 8, shards: [shard] });
    stage.cancelMove(shard);
  },
};

const shedFollower: Directed = {
  name: "read-replica-is-shed",
  rule: "§C2 a read replica that is discarded frees its memory, and returns later",
  knobs: threeRegions(),
  script(stage) {
    create(stage, "pages", pool);
    write(stage, { namespace: "pages", count: 8, shards: [0] });
    const { running } = stage.node(3);
    const driver = running?.driver.shard(shardId(0));
    const bytes = (): number => driver?.store.usage().bytes ?? 0;
    const hasAll = (): boolean => bytes() >= 8 * valueBytes;
    stage.until("the items at the read replica", hasAll);
    running?.process.run("signal", () => driver?.replica.shed(running.clock.now()));
    write(stage, { namespace: "pages", count: 1, shards: [0] });
    stage.eventually("free memory", () => bytes() === 0);
    stage.eventually("the return of the read replica", hasAll);
  },
};

const onlyWithTtl: Directed = {
  name: "volatile-keeps-lasting-items",
  rule: "§C2 volatile policies evict only items with a TTL, from the moment they are set",
  knobs: { shards: 1 },
  script(stage) {
    const namespace = "tags";
    create(stage, namespace, { max_bytes: "512kb", eviction: "lru" });
    const persistent = write(stage, { namespace, count: 30 });
    stage.admin(stage.leader(), "the policy", (admin, options, done) => {
      const config = { eviction: "volatile-lfu" };
      admin.setNamespace({ name: namespace, config, expectVersion: 0 }, options, done);
    });
    stage.runFor(stage.settings.leaseMs);
    write(stage, { namespace, count: 16, ttlMs: 600_000 });
    persistent.push(...tryToWrite(stage, { namespace, count: 8 }));
    stage.demand(persistent.length === 31, "I42", `${persistent.length} items without a TTL fit`);
    requirePresent(stage, namespace, persistent);
  },
};

const moveOffFullNode: Directed = {
  name: "move-off-a-full-node",
  rule: "§7 a removed replica is dropped at once if its node is short of memory",
  knobs: { nodes: 4, voters: 3, shards: 4, settings: twoReplicas, lastNodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    const small = stage.node(4);
    const moved = shardLedBy(stage, small);
    write(stage, { namespace: "pages", count: perMib, shards: [moved] });
    const target = stage.others(small).find((node) => !shardsOn(stage, node).includes(moved));
    stage.move(moved, target ?? small);
    stage.until("the end of the move", () => !shardsOn(stage, small).includes(moved));
    const startedAt = stage.cluster.scheduler.now;
    write(stage, { namespace: "pages", count: 16, shards: shardsOn(stage, small) });
    const ms = stage.cluster.scheduler.now - startedAt;
    stage.demand(ms < stage.settings.leaseMs, "I22", `writes waited ${ms} ms for memory`);
  },
};

/** The bytes of all shards, as their primaries hold them. */
function storedBytes(stage: Stage): number {
  const bytes = stage.cluster.control.newest.shards.map(
    ({ id }) => stage.primary(id).running?.driver.shard(id)?.store.usage().bytes ?? 0,
  );
  return bytes.reduce((sum, more) => sum + more, 0);
}

function isRebuilt(stage: Stage, shard: number, without: SimNode): boolean {
  return stage.shard(shard).inSync.filter(({ node }) => node !== without.id).length === 2;
}

const shortAbsence: Directed = {
  name: "full-cache-outlasts-an-absence",
  rule: "§6.8 a rebuild that would evict waits for the absent node",
  knobs: { shards: 6, settings: twoReplicas, nodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    write(stage, { namespace: "pages", count: 2 * perMib });
    stage.runFor(1000);
    const before = storedBytes(stage);
    for (const node of [stage.node(3), stage.leader()]) {
      stage.cut([node], stage.others(node));
      stage.runFor(6000);
      stage.reconnect([node], stage.others(node));
      stage.eventually("a healthy cluster", () => stage.isHealthy());
    }
    const left = storedBytes(stage);
    stage.demand(left >= before, "I42", `${left} of ${before} bytes are left`);
  },
};

const cutInFullCache: Directed = {
  name: "full-cache-outlasts-a-cut",
  rule: "§6.8 a rebuild that would evict waits for a cut link, until return_wait has passed",
  knobs: { shards: 6, settings: { ...twoReplicas, returnWaitMs: 10_000 }, nodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    write(stage, { namespace: "pages", count: 2 * perMib });
    stage.runFor(1000);
    const before = storedBytes(stage);
    const { shard, primary, backups } = rolesOffLeader(stage);
    stage.cut([primary], backups);
    stage.runFor(8000);
    const left = storedBytes(stage);
    stage.demand(left >= before, "I42", `${left} of ${before} bytes are left`);
    stage.eventually("a reachable backup", () => isRebuilt(stage, shard, backups[0]), 20_000);
  },
};

const outdatedReturn: Directed = {
  name: "full-node-returns-outdated",
  rule: "§12 items that are set aside never keep a catch-up paused",
  knobs: { shards: 3, nodeBytes: 4 * mib },
  script(stage) {
    create(stage, "pages", pool);
    write(stage, { namespace: "pages", count: 4 * perMib });
    const node = stage.node(3);
    node.terminate();
    stage.until("its exit", () => node.running === undefined);
    write(stage, { namespace: "pages", count: perMib });
    stage.runFor(3000);
    // The simulator's replication logs are large, but a rebuilt replica starts with none.
    for (const other of stage.others(node)) {
      stage.kill(other);
      other.boot();
      stage.runFor(8000);
    }
    const lists = stage.hold({ from: node, replication: ({ kind }) => kind === "kept" });
    const before = fullSyncs(stage);
    node.boot();
    stage.until("the resynchronizations", () => fullSyncs(stage) >= before + 3);
    write(stage, { namespace: "pages", count: 12 });
    stage.runFor(300);
    lists.release();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
  },
};

const urgentRebuild: Directed = {
  name: "full-cache-with-sessions",
  rule: "§6.8 a shard with unevictable items is rebuilt at once",
  knobs: { shards: 6, settings: twoReplicas, nodeBytes: mib },
  script(stage) {
    create(stage, "pages", pool);
    create(stage, "sessions", { ...pool, eviction: "none", write_concern: "insync" });
    const lost = stage.node(3);
    const shard = shardLedBy(stage, lost);
    write(stage, { namespace: "sessions", count: 1, shards: [shard] });
    write(stage, { namespace: "pages", count: 2 * perMib });
    stage.kill(lost);
    stage.eventually("a second replica of the sessions", () => isRebuilt(stage, shard, lost));
  },
};

const returnToFullSessions: Directed = {
  name: "full-sessions-await-room",
  rule: "§6.8 replicas that do not fit on the surviving nodes go to the node that returns",
  knobs: { shards: 12, settings: twoReplicas, nodeBytes: mib },
  script(stage) {
    create(stage, "sessions", { max_bytes: "8mb", eviction: "none", write_concern: "insync" });
    write(stage, { namespace: "sessions", count: 60 });
    for (const node of [stage.node(3), stage.node(1)]) {
      stage.kill(node);
      stage.runFor(8000);
      const { shards } = stage.cluster.control.newest;
      stage.assume(
        shards.some(({ joining }) => joining.length > 0),
        "some replicas do not fit",
      );
      node.boot();
      stage.eventually("all backups", () => stage.isHealthy(), 5000);
    }
  },
};

/** The summary that `cachectl health` would get from this node. */
function healthAt(stage: Stage, node: SimNode): string {
  const { process, admin } = stage.running(node);
  let summary = "";
  process.run("client", () => {
    admin.status((status) => {
      ({ summary } = healthOf(healthFacts({ ...status, polled: status })));
    });
  });
  stage.until("the status", () => summary !== "");
  return summary;
}

const stalledSessions: Directed = {
  name: "last-replica-of-sessions-stalls",
  rule: "§6.7 a shard that may hold unevictable items waits for recovery_timeout",
  knobs: { settings: { ...twoReplicas, copies: 1, coldAfterMs: 1000, recoveryTimeoutMs: 8000 } },
  script(stage) {
    create(stage, "sessions", { ...pool, eviction: "none" });
    const { id } = stage.shardOffLeader();
    const holder = stage.primary(id);
    const sessions = write(stage, { namespace: "sessions", count: 2, shards: [id] });
    stage.pause(holder);
    stage.runFor(5000);
    const summary = healthAt(stage, stage.others(holder, stage.leader())[0] ?? stage.leader());
    const wait = `up to [45] s more for ${holder.id} .* namespace sessions: .* discards all`;
    stage.demand(new RegExp(wait).test(summary), "health", `the wait is unexplained: ${summary}`);
    stage.resume(holder);
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    requirePresent(stage, "sessions", sessions);
    stage.kill(holder);
    stage.eventually("a cold start", () =>
      stage.others(holder).some((one) => stage.serves(one, id)),
    );
  },
};

const idleNamespace: Directed = {
  name: "idle-namespace-beside-a-busy-one",
  rule: "§C2 an idle namespace releases its memory",
  knobs: { nodeBytes: 2 * mib },
  script(stage) {
    create(stage, "old", pool);
    create(stage, "pages", pool);
    write(stage, { namespace: "old", count: 2 * perMib });
    requirePresent(stage, "pages", write(stage, { namespace: "pages", count: 72 }));
  },
};

export const fullCacheScenarios: readonly Directed[] = [
  shortAbsence,
  cutInFullCache,
  outdatedReturn,
  urgentRebuild,
  returnToFullSessions,
  stalledSessions,
  idleNamespace,
  moveOffFullNode,
  readsSurviveFailover,
  delayedGrant,
  silentNode,
  reservations,
  hotBesideFlood,
  smallAmongLarge,
  replacement,
  cannotSucceed,
  shedFollower,
  onlyWithTtl,
];
