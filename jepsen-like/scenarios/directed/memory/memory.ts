// Scenarios for memory pressure. After other nodes fail, a node may host more replicas than it has
// memory for. Only primaries may evict, even if the full node is another one.

import type { Directed } from "../directed.js";
import { pickRoles, recordsOf } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { fullCacheScenarios } from "./full-caches.js";

const namespace = "bulk";
const budget = 1024 ** 2;
const rounds = 40;
/** Concurrent writes, to keep the run short. */
const writesPerRound = 16;
const valueBytes = 2000;
const pauseMs = 25;

/** Writes more than the budget, a little at a time. */
function fill(stage: Stage): void {
  for (let round = 0; round < rounds; round++) {
    const writes = Array.from({ length: writesPerRound }, (_, at) =>
      stage.begin({
        namespace,
        key: `${namespace}-${round}-${at}`,
        action: { f: "set", value: stage.value().padEnd(valueBytes, ".") },
        insync: false,
      }),
    );
    stage.eventually("the end of some writes", () => writes.every(({ done }) => done));
    const refused = writes.find(({ operation }) => operation.ending !== "ok");
    const why = refused?.operation.error;
    stage.demand(refused === undefined, "I22", `a write that has room elsewhere ended ${why}`);
    stage.runFor(pauseMs);
  }
}

/** One node has a replica of every shard, but memory for only a third of the data. */
const oneNodeShort: Directed = {
  name: "one-node-short-of-memory",
  rule: "§8 budgets: replicas keep up with their shards on nodes that are short of memory",
  knobs: { lastNodeBytes: budget / 3 },
  script(stage) {
    const config = { max_bytes: `${budget}`, write_concern: "async" };
    stage.admin(stage.node(1), `namespace ${namespace}`, (admin, options, done) => {
      admin.createNamespace({ name: namespace, config }, options, done);
    });
    // Wait until every primary has applied the settings.
    stage.runFor(stage.settings.leaseMs);
    fill(stage);
    const { copies } = stage.settings;
    stage.eventually("all replicas in sync", () =>
      stage.cluster.control.newest.shards.every(({ inSync }) => inSync.length === copies),
    );
    // The replicas must also stay in sync.
    fill(stage);
    const behind = stage.cluster.control.newest.shards.find(({ inSync }) => inSync.length < copies);
    stage.demand(behind === undefined, "I22", `shard ${behind?.id} has lost a replica`);
  },
};

/** The coldest items of a node belong to a shard that it hands over, and then backs up. */
const evictionInHandOver: Directed = {
  name: "eviction-in-hand-over",
  rule: "§C2 a write evicts only items of shards that may log a record",
  knobs: { shards: 8 },
  script(stage) {
    const config = { max_items: "32", eviction: "lru", write_concern: "async" };
    stage.admin(stage.node(1), `namespace ${namespace}`, (admin, options, done) => {
      admin.createNamespace({ name: namespace, config }, options, done);
    });
    stage.runFor(stage.settings.leaseMs);
    const { shard, primary, backups } = pickRoles(stage);
    const other = stage.shardWhere((one) => one.id !== shard && one.primary?.node === primary.id);
    const write = (id: number, count: number): void => {
      for (let i = 0; i < count; i++) {
        stage.set(stage.keyIn(id, stage.value()), { namespace, insync: false, at: [primary] });
      }
    };
    const replica = () => stage.running(primary).driver.shard(shard as never)?.replica;
    // The release cannot end while the backups lack these records.
    const lost = backups.map((to) =>
      stage.drop({ from: primary, to, replication: recordsOf(shard) }),
    );
    write(shard, 4);
    stage.handOver(shard, backups[0]);
    stage.until("the release begins", () => replica()?.releasing() === true);
    write(other.id, 16);
    for (const rule of lost) rule.release();
    stage.eventually("the handover", () => replica()?.role() !== "primary");
    write(other.id, 16);
  },
};

export const memoryScenarios: readonly Directed[] = [
  oneNodeShort,
  evictionInHandOver,
  ...fullCacheScenarios,
];
