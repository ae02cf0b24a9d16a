// Scenarios that run Redis commands while their shards fail over, are handed over, split, merged
// and restarted.

import { utf8 } from "../../../../src/base/bytes.js";
import { slotOf } from "../../../../src/model/slot.js";
import { RedisLoad, redisNamespace } from "../../redis-workload.js";
import type { Directed } from "../directed.js";
import { awaitSuccessor, handTo, rolesOfShard } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { stopAll } from "../persistence/restarts.js";

/** The shard of the first group of keys. */
function busyShard(stage: Stage): number {
  const slot = slotOf(utf8("a"));
  return stage.shardWhere(({ slots }) => slots.lo <= slot && slot <= slots.hi).id;
}

const throughChanges: Directed = {
  name: "redis-through-changes",
  rule: "I29 Redis transactions, scripts, waits and stream groups are linearizable",
  script(stage) {
    const { cluster } = stage;
    const isCreated = stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
      admin.createNamespace(redisNamespace, options, done);
    });
    stage.assume(isCreated, "there is a namespace");
    const load = new RedisLoad(cluster, cluster.random.fork());
    load.start(3, 150);
    const work = (): void => {
      stage.runFor(1500);
      stage.eventually("a healthy cluster", () => stage.isHealthy());
    };
    work();
    const { shard, primary } = rolesOfShard(stage, busyShard(stage));
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
    primary.boot();
    work();
    handTo(stage, shard, rolesOfShard(stage, shard).backups[0]);
    work();
    stage.split(shard);
    stage.eventually("a split", () => cluster.shardCount === 4);
    work();
    stage.merge(shard, 3);
    stage.eventually("a merge", () => cluster.shardCount === 3);
    work();
    stopAll(stage);
    cluster.bootAll();
    work();
    load.stop();
    load.readAll();
    stage.eventually("the last replies", () => load.busy() === undefined);
    load.check();
    stage.assume(cluster.facts.redisTransactions > 100, "many transactions were checked");
  },
};

export const redisScenarios: readonly Directed[] = [throughChanges];
