// Scenarios in which a shard skips a tag invalidation, or must not (PROTOCOL §C3).

import { utf8 } from "../../../../src/base/bytes.js";
import { sequence, shardId } from "../../../../src/model/ids.js";
import { redisRequest } from "../../../world/sim/redis-requests.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  awaitSuccessor,
  call,
  getRequest,
  handTo,
  rolesOfShard,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { LinkStage } from "../links/link-stage.js";
import { fillRequest, loadRequest } from "../loads/load-leases.js";
import { awaitHealthy, crashAll, retry } from "../persistence/durable-parts.js";
import { stopAll } from "../persistence/restarts.js";
import { threeRegions } from "../regions/regions.js";
import { beginInvalidation } from "./fan-outs.js";
import { nearClient, neverCached, warm } from "./near-caches.js";
import { keyOf, namespace, SkipStage } from "./skip-stage.js";

const loads: Directed = {
  name: "skips-loads",
  rule: "C3 a skip, hard or soft, rejects earlier loads of its tag and no others",
  script(stage) {
    const tags = new SkipStage(stage);
    tags.buildFilter();
    for (const soft of [false, true]) {
      const name = `plain-${soft}`;
      const before = tags.beginLoad();
      tags.skip(name, { soft });
      const after = tags.beginLoad();
      tags.endTooLate(name, before);
      tags.store(`other-${soft}`, { loadStamp: before });
      tags.store(name, { loadStamp: after });
      tags.invalidate(name, { soft });
      tags.demandGone(name);
    }
    const item = { namespace, key: keyOf("leased") };
    const miss = retry(stage, loadRequest(item));
    tags.skip("red");
    for (const other of ["a", "b", "c", "d"]) {
      tags.beginLoad();
      tags.skip(other);
      stage.runFor(150);
    }
    retry(stage, fillRequest(item, miss.kind === "get" ? miss.loadStamp : 0));
    tags.demandGone("leased");

    const [backup] = rolesOfShard(stage, tags.shard).backups;
    stage.runFor(50);
    const atBackup = tags.beginLoad(backup);
    tags.skip("remote");
    stage.demand(!tags.set("remote", { loadStamp: atBackup }), "I23", "a late load is stored");
    stage.runFor(50);
    tags.store("remote", { loadStamp: tags.beginLoad(backup) });
  },
};

const changes: Readonly<Record<string, (stage: Stage, shard: number) => void>> = {
  handover: (stage, shard) => handTo(stage, shard, rolesOfShard(stage, shard).backups[0]),
  failover(stage, shard) {
    const primary = stage.primary(shard);
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
    primary.boot();
  },
  split(stage, shard) {
    stage.split(shard);
    stage.eventually("a split", () => stage.cluster.shardCount === 4);
  },
  merge(stage) {
    stage.merge(2, 3);
    stage.eventually("a merge", () => stage.cluster.shardCount === 3);
  },
  restart(stage) {
    stopAll(stage);
    stage.cluster.bootAll();
  },
  recovery: (stage) => crashAll(stage),
};

const epochs: Directed = {
  name: "skips-through-changes",
  rule: "C3 a new primary rejects earlier tagged loads, and finds the tags that it inherits",
  script(stage) {
    const tags = new SkipStage(stage, "durable");
    tags.buildFilter();
    for (const [name, change] of Object.entries(changes)) {
      tags.store(name);
      const stamp = tags.beginLoad();
      tags.skip(`late-${name}`);
      change(stage, tags.shard);
      awaitHealthy(stage);
      tags.endTooLate(`late-${name}`, stamp);
      tags.store(`fresh-${name}`, { loadStamp: tags.beginLoad() });
      tags.buildFilter();
      tags.invalidate(name);
      tags.demandGone(name);
    }
  },
};

const deposed: Directed = {
  name: "skips-deposed-primary",
  rule: "C3 a primary skips only under its lease, which may outlast the start of the next epoch",
  script(stage) {
    const tags = new SkipStage(stage);
    awaitOldLeases(stage);
    tags.buildFilter();
    const { shard, primary } = tags;
    stage.cut([primary], stage.others(primary));
    stage.until("a new epoch", () => {
      const next = stage.cluster.primaryOf(shard);
      const replica = next?.running?.driver.shard(shardId(shard))?.replica;
      return next !== primary && replica?.isPrimary() === true;
    });
    const stamp = tags.beginLoad(tags.primary);
    const isEarly = !stage.serves(tags.primary, shard);
    awaitSuccessor(stage, shard, primary);
    if (isEarly) tags.endTooLate("early", stamp);
    tags.store("new");
    if (tags.invalidate("new", {}, primary) !== undefined) tags.demandGone("new");
  },
};

const unreplicated: Directed = {
  name: "skips-unreplicated-overwrite",
  rule: "C3 a filter is not used while a backup has an item that its scan did not see",
  script(stage) {
    const tags = new SkipStage(stage);
    awaitOldLeases(stage);
    const { shard, primary } = tags;
    tags.store("old");
    stage.drop({ from: primary, replication: aboutShard(shard) }, "strip");
    tags.store("old", { tags: [], writeConcern: "async" });
    const part = tags.invalidate("old");
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
    if (part === undefined) tags.invalidate("old");
    tags.demandGone("old");
  },
};

const unjournaled: Directed = {
  name: "skips-unjournaled-overwrite",
  rule: "C3 a filter is not used while a journal has an item that its scan did not see",
  script(stage) {
    const tags = new SkipStage(stage, "durable");
    stage.changeSettings({ journal: "synced" });
    tags.store("old");
    stage.runFor(1500);
    const survivor = tags.primary;
    survivor.disk.journal.hangsUntil = stage.now + 600;
    tags.store("old", { tags: [], writeConcern: "async" });
    stage.runFor(150);
    const part = tags.invalidate("old");
    crashAll(stage, { power: "lost", survivor });
    awaitHealthy(stage);
    if (part === undefined) tags.invalidate("old");
    tags.demandGone("old");
  },
};

const readReplica: Directed = {
  name: "skips-read-replica",
  rule: "C3 a filter waits for read replicas, and a client reads its own invalidation there",
  knobs: threeRegions(),
  script(stage) {
    const tags = new SkipStage(stage);
    const [to = tags.primary] = stage.region("ap");
    tags.store("old");
    stage.runFor(300);
    const lag = stage.drop({ to, replication: aboutShard(tags.shard) }, "strip");
    tags.store("old", { tags: [], value: utf8("newer") });
    // After a region failover, only logged invalidations are repeated.
    stage.demand(!tags.skips("old"), "I23", "a tag is skipped that a read replica holds");
    const atLeast = sequence(tags.invalidate("old")?.sequence ?? 0);
    const key = utf8(keyOf("old"));
    const read = call(stage, to, { kind: "get", namespace, key, readMode: "any", atLeast });
    const value = read.kind === "reply" && read.reply.kind === "get" ? read.reply.value : [];
    stage.demand(value.length === "newer".length, "I23", `an old value: ${statusText(read)}`);
    lag.discard();
    tags.buildFilter();
  },
};

const fence: Directed = {
  name: "skips-receipt-as-fence",
  rule: "C3 the receipt of a skip covers all acknowledged changes, for clients that fail back",
  knobs: threeRegions(),
  script(stage) {
    const tags = new SkipStage(stage);
    const [to = tags.primary] = stage.region("ap");
    tags.store("old");
    tags.buildFilter();
    const lag = stage.drop({ to, replication: aboutShard(tags.shard) }, "strip");
    tags.invalidate("old");
    const atLeast = sequence(tags.invalidate("fence")?.sequence ?? 0);
    const key = utf8(keyOf("old"));
    const read = call(stage, to, { kind: "get", namespace, key, readMode: "any", atLeast });
    stage.demand(statusText(read) === "MISS", "I23", `a ${statusText(read)} after the fence`);
    lag.discard();
  },
};

const unrestored: Directed = {
  name: "skips-unrestored-near-value",
  rule: "§12 near caches drop the items that a partial checkpoint lacks",
  knobs: { shards: 1 },
  script(stage) {
    const tags = new SkipStage(stage);
    const item = [namespace, keyOf("old"), "old"] as const;
    tags.store("old");
    const near = nearClient(stage);
    warm(stage, near, item);
    stopAll(stage);
    for (const { disk } of stage.others()) disk.damageCheckpoint("last items");
    stage.cluster.bootAll();
    awaitHealthy(stage);
    const read = call(stage, tags.primary, getRequest(keyOf("old"), "linearizable", namespace));
    stage.assume(statusText(read) === "MISS", "the checkpoint lacks the item");
    tags.store("new");
    stage.runFor(3000);
    warm(stage, near, [namespace, keyOf("new"), "new"]);
    neverCached(stage, near, item);
    near.stop();
  },
};

const evicted: Directed = {
  name: "skips-evicted-near-value",
  rule: "C3 near caches drop evicted items, whose tags a later filter lacks",
  script(stage) {
    const tags = new SkipStage(stage, { max_items: "12", eviction: "lru" });
    const item = [namespace, keyOf("old"), "old"] as const;
    tags.store("old");
    const near = nearClient(stage, [tags.primary]);
    warm(stage, near, item);
    for (let at = 0; at < 20; at++) tags.store(`filler-${at}`);
    tags.buildFilter();
    // The home shard's event would remove the value, too.
    stage.assume(stage.primary(0) !== tags.primary, "the home shard is on another node");
    stage.cluster.listener.setCut(stage.primary(0).id, true);
    tags.skip("old");
    stage.runFor(1000);
    neverCached(stage, near, item);
    near.stop();
  },
};

const moved: Directed = {
  name: "skips-renamed-during-scan",
  rule: "C3 a filter has the tags that RENAME and COPY carry behind its scan",
  script(stage) {
    const tags = new SkipStage(stage);
    const names = Array.from({ length: 150 }, (_, at) => `item-${at}`);
    for (const name of names) tags.store(name);
    // Only an invalidation would start the background job, so the scan stops after this step.
    const driver = stage.running(tags.primary).driver.shard(shardId(tags.shard));
    driver?.store.skips.build(driver.replica.last(), 64);
    stage.assume(driver?.store.skips.isScanning === true, "the scan takes several steps");
    const some = names.slice(0, 30);
    for (const [at, name] of some.entries()) {
      const keys = `${keyOf(name)} ${keyOf(`moved-${name}`)}`;
      const lines = at % 2 === 0 ? [`RENAME ${keys}`] : [`COPY ${keys}`, `DEL ${keyOf(name)}`];
      retry(stage, redisRequest(namespace, lines));
    }
    tags.buildFilter();
    tags.invalidate("", { tags: some });
    for (const name of some) tags.demandGone(`moved-${name}`);
  },
};

const linked: Directed = {
  name: "skips-linked",
  rule: "C3 a link delivers a tag that no shard of its source holds",
  script(stage) {
    const links = new LinkStage(stage, [{}, {}]);
    for (const key of ["key-0", "key-1", "key-2"]) links.cache(links.region(1), key);
    for (const key of ["key-0", "key-1", "key-2"]) {
      links.changed(links.region(0), key, { by: "tag", soft: key === "key-2" });
      stage.runFor(100);
    }
    links.finish({ allowsGaps: false });
  },
};

const barrier: Directed = {
  name: "skips-barrier",
  rule: "C3 wait: all covers the earlier changes of a shard that lacks its tag",
  script(stage) {
    const tags = new SkipStage(stage);
    const { shard, primary } = tags;
    const isConfirmed = (): boolean => tags.invalidate("absent", { wait: "ALL" }) !== undefined;
    tags.buildFilter();
    stage.runFor(1500);
    tags.skip("absent", { wait: "ALL" });
    const lag = stage.drop({ from: primary, replication: aboutShard(shard) }, "strip");
    tags.store("old", { writeConcern: "async" });
    stage.demand(!isConfirmed(), "I23", "a barrier passes a change that no backup has");
    lag.discard();
    stage.runFor(1500);

    const near = nearClient(stage, [primary]);
    const item = [namespace, keyOf("old"), "old"] as const;
    warm(stage, near, item);
    tags.skip("absent", { wait: "ALL" });
    stage.cluster.listener.setCut(primary.id, true);
    const [other = primary] = stage.others(primary);
    tags.invalidate("", { tags: [], keys: [utf8(keyOf("old"))] }, other);
    if (isConfirmed()) neverCached(stage, near, item);
    near.stop();
  },
};

const linkedBarrier: Directed = {
  name: "skips-barrier-linked",
  rule: "C3 wait: all is logged in every shard if a link must confirm it",
  script(stage) {
    const links = new LinkStage(stage, [{}, {}]);
    const invalidate = (): boolean =>
      links.changed(links.region(0), "absent", { by: "tag", wait: "ALL" });
    for (let round = 0; round < 3; round++) {
      stage.runFor(1500);
      const before = sequencesOf(stage);
      stage.demand(invalidate(), "I22", "the link does not confirm");
      const isLogged = sequencesOf(stage).every((last, at) => last !== before[at]);
      stage.demand(isLogged, "I49", "a shard skips a barrier that waits for a link");
    }
    links.finish({ allowsGaps: false });
  },
};

const cost: Directed = {
  name: "skips-cost",
  rule: "C3 a round costs a call per node, and records only at home and where its tags are",
  knobs: { shards: 32 },
  script(stage) {
    const tags = new SkipStage(stage);
    for (const count of [1, 16]) {
      const names = Array.from({ length: count }, (_, at) => `row-${count}-${at}`);
      for (const name of names) tags.store(name);
      tags.buildFilter();
      const before = sequenceSum(stage);
      const calls = stage.watch({ kind: "call" });
      const frames = stage.watch({
        replication: (message) => message.kind === "append" && message.records.length > 0,
      });
      const results = names.map((name) => {
        const what = { namespace, tags: [name], wholeNamespace: false };
        return beginInvalidation(stage, stage.primary(0), 1000, what);
      });
      stage.eventually("the receipts", () => results.every(([one]) => one?.ok));
      const records = sequenceSum(stage) - before;
      const seen = `${records} records, ${calls.seen} calls and ${frames.seen} frames of records`;
      // Each of the two shards has two backups. A receipt may need a second call per node.
      // The first invalidation has a round of its own.
      const most = 4 * Math.min(count, 2);
      const isCheap = records === 2 * count && calls.seen <= most && frames.seen <= most;
      stage.demand(isCheap, "I22", `${count} invalidations took ${seen}`);
      for (const rule of [calls, frames]) rule.stop();
      for (const name of names) tags.demandGone(name);
    }
    stage.runFor(1500);
    const before = sequenceSum(stage);
    tags.skip("barrier", { wait: "ALL" });
    const records = sequenceSum(stage) - before;
    stage.demand(records === 1, "I22", `wait: all took ${records} records`);
  },
};

function sequencesOf(stage: Stage): number[] {
  const { shards } = stage.cluster.control.newest;
  return shards.map(({ id }) => stage.running(stage.primary(id)).driver.lastSequenceOf(id));
}

function sequenceSum(stage: Stage): number {
  return sequencesOf(stage).reduce((sum, last) => sum + last, 0);
}

export const tagSkipScenarios: readonly Directed[] = [
  loads,
  epochs,
  deposed,
  unreplicated,
  unjournaled,
  readReplica,
  fence,
  unrestored,
  evicted,
  moved,
  linked,
  barrier,
  linkedBarrier,
  cost,
];
