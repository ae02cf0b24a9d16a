// Scenarios for replicated shard metadata (PROTOCOL §5, §6.5, §8): the clock, invalidations and
// namespace settings. A replica may change them only as its primary's records say.

import { utf8 } from "../../../../src/base/bytes.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import type { Directed } from "../directed.js";
import { call, getRequest, handTo, pickRoles, restart, setRequest } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { demandKnown, demandRejected } from "../invalidation/tags.js";

const expiringSet = (stage: Stage, key: string, ttlMs: number) =>
  ({ namespace: "mortal", key, action: { f: "set", value: stage.value(), ttlMs } }) as const;

const expiryByRecord: Directed = {
  name: "replication-expiry-by-record",
  rule: "§5 nothing but a record removes an item: a backup never expires on its own",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    stage.perform(expiringSet(stage, stage.keyIn(shard), 200));
    stage.runFor(50);
    stage.pause(primary);
    stage.runFor(400);
    stage.cluster.checkCluster();
    stage.resume(primary);
    stage.runFor(200);
  },
};

const evictByRecord: Directed = {
  name: "replication-evict-by-record",
  rule: "§5 nothing but a record removes an item: a backup never evicts on its own",
  script(stage) {
    const { shard } = pickRoles(stage);
    for (let i = 0; i < 8; i++) stage.set(stage.keyIn(shard, `many-${i}`));
    stage.runFor(50);
    stage.cluster.checkCluster();
  },
};

const timeBehind: Directed = {
  name: "replication-shard-time-behind",
  rule: "§5 a new primary continues from the shard's time, even if its replica is new",
  script(stage) {
    const { shard, backups } = pickRoles(stage);
    const [successor] = backups;
    stage.runFor(8000);
    restart(stage, shard, successor);
    const set = expiringSet(stage, stage.keyIn(shard), 800);
    stage.perform(set);
    handTo(stage, shard, successor);
    stage.runFor(4500);
    stage.perform({ ...set, action: { f: "get" } });
  },
};

const timeAhead: Directed = {
  name: "replication-shard-time-ahead",
  rule: "§5 a replica adopts the current primary's time, even if it is earlier",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    for (let sleep = 0; sleep < 3; sleep++) {
      stage.assume(primary.sleep(), "a machine falls asleep");
      stage.runFor(600);
      primary.wake();
      stage.runFor(400);
    }
    const set = expiringSet(stage, stage.keyIn(shard), 1500);
    stage.perform(set);
    handTo(stage, shard, backups[0]);
    stage.runFor(300);
    stage.perform({ ...set, action: { f: "get" } });
  },
};

const tables: Directed = {
  name: "replication-tables-caught-up",
  rule: "§6.5 a replica that caught up in full knows what was invalidated before it joined",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [successor] = backups;
    const { slots } = stage.shard(shard);
    const key = stage.keyIn(shard, "late");
    const invalidate = { kind: "invalidate", slots, wait: "IN_SYNC" } as const;
    const invalidations: readonly DataRequest[] = [
      { kind: "delete", namespace: "strict", key: utf8(key) },
      { ...invalidate, namespace: "tagged", tags: ["red"] },
      { ...invalidate, namespace: "loose", tags: [] },
    ];
    const fills = invalidations.map(({ namespace }) => {
      const miss = call(stage, primary, getRequest(key, "linearizable", namespace));
      const loadStamp =
        miss.kind === "reply" && miss.reply.kind === "get" ? miss.reply.loadStamp : 0;
      return setRequest(key, "x", { namespace, tags: ["red"], loadStamp });
    });
    for (const request of invalidations) call(stage, primary, request);
    restart(stage, shard, successor);
    for (const late of fills) demandKnown(stage, shard, successor, late);
    handTo(stage, shard, successor);
    for (const late of fills) demandRejected(stage, successor, late);
  },
};

const flush: Directed = {
  name: "replication-flush",
  rule: "§8 a flush is effective once every shard's primary logged the namespace's config",
  script(stage) {
    const { shard } = pickRoles(stage);
    const red = { namespace: "tagged", key: stage.keyIn(shard), tags: ["red"] };
    stage.perform({ ...red, action: { f: "set", value: "red:1" } });
    stage.runFor(1);
    const { ending } = stage.perform({ namespace: "tagged", key: "", action: { f: "flush" } });
    stage.assume(ending === "ok", "a flush succeeds");
    stage.runFor(1);
    stage.perform({ ...red, action: { f: "get" } });
  },
};

export const replicaScenarios: readonly Directed[] = [
  expiryByRecord,
  evictByRecord,
  timeBehind,
  timeAhead,
  tables,
  flush,
];
