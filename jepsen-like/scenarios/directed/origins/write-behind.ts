// Scenarios for write-behind (PROTOCOL §14). Workers, nodes and transactions fail or are delayed.
// In the end, the database must have every acknowledged write, and the cache must agree with it.

import { utf8 } from "../../../../src/base/bytes.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import type { Directed } from "../directed.js";
import {
  awaitOldLeases,
  depose,
  pickRoles,
  rejoin,
  rolesOffLeader,
  setRequest,
} from "../fixture/parts.js";
import { stopAll } from "../persistence/restarts.js";
import { merge } from "../resharding/merges.js";
import { namespace, OriginFixture } from "./origin-fixture.js";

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

const recreatedFence: Directed = {
  name: "behind-recreated-fence",
  rule: "PROTOCOL §14 a batch is written only under the registration that preceded it",
  script(stage) {
    const db = new OriginFixture(stage);
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard);
    awaitOldLeases(stage);
    db.table.lateMs = 15_000;
    db.write(key, "first");
    stage.until("a transaction", () => db.table.running > 0);
    db.table.lateMs = 1;
    stage.kill(primary);
    stage.eventually("a successor", () => stage.cluster.primaryOf(shard) !== primary);
    db.write(key, "second", stage.others(primary)[0]);
    stage.until("the second write", () => db.row(key) === "second" && !db.hasUnflushed());
    stage.assume(db.table.running > 0, "the first transaction is still delayed");
    db.table.recreateFence();
    db.check(key, (row) => row === "second");
    db.write(key, "third", stage.others(primary)[0]);
    db.check(key, (row) => row === "third");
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

const awaitedReplicas = (name: string, nextPolicy?: string): Directed => ({
  name,
  rule: "PROTOCOL §14 a shard that may have dirty items is never reset automatically",
  knobs: { nodes: 4, voters: 1, shards: 8 },
  script(stage) {
    const db = new OriginFixture(stage);
    const { shard, primary, backups } = rolesOffLeader(stage);
    const key = stage.keyIn(shard);
    db.isOpen = false;
    db.write(key, "only here");
    if (nextPolicy !== undefined) db.setPolicy(nextPolicy);
    awaitOldLeases(stage);
    for (const node of [primary, ...backups]) stage.pause(node);
    stage.runFor(stage.settings.coldAfterMs + 3000);
    for (const node of [primary, ...backups]) stage.resume(node);
    stage.eventually("a primary", () => stage.serves(stage.primary(shard), shard));
    db.isOpen = true;
    db.check(key, (row) => row === "only here");
    if (nextPolicy === undefined) return;
    stage.runFor(31_000);
    const { mayHaveBacklog } = stage.cluster.control.newest.namespaces.get(namespace) ?? {};
    stage.demand(!mayHaveBacklog, "I22", "cold starts still wait for a backlog that is flushed");
  },
});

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
  recreatedFence,
  coldStart,
  awaitedReplicas("behind-awaits-copies"),
  awaitedReplicas("behind-awaits-backlog", "write_through"),
  restarted,
  merged,
  oldFiles,
  storm,
];
