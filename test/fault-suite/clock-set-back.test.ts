// A node whose wall clock is behind its checkpoint treats the outage as unbounded. The checkers
// permit stale items only in shards for which it becomes the first primary.
import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import {
  createNamespaces,
  statusOf,
} from "../../jepsen-like/scenarios/directed/failover/outages.js";
import { call, setRequest } from "../../jepsen-like/scenarios/directed/fixture/parts.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import { stopAll } from "../../jepsen-like/scenarios/directed/persistence/restarts.js";
import type { SimNode } from "../../jepsen-like/world/sim/sim-node.js";
import { limits } from "../../src/model/limits.js";

const shards = [0, 1, 2];
const expiring = { namespace: "mortal" };

/** A cluster with a value in every shard. */
function populatedCluster(): Stage {
  const stage = new Stage({ seed: 1, knobs: directedKnobs(1) });
  stage.boot();
  for (const shard of shards) {
    const key = stage.keyIn(shard);
    stage.set(key);
    stage.perform({ key, action: { f: "set", value: stage.value(), ttlMs: 600_000 }, ...expiring });
  }
  return stage;
}

/** The shards whose value is missed once the cluster is healthy. */
function missedShards(stage: Stage): number[] {
  stage.eventually("a healthy cluster", () => stage.isHealthy());
  for (const shard of shards) stage.get(stage.keyIn(shard), expiring);
  return shards.filter((shard) => stage.get(stage.keyIn(shard)) === undefined);
}

/** Forges a read that misses an acknowledged write to the shard, either a new or an earlier one. */
function forgeLoss(stage: Stage, shard: number, when: "before" | "after"): void {
  const key = stage.keyIn(shard);
  if (when === "after") stage.set(key);
  stage.runFor(10);
  const read = stage.perform({ key, action: { f: "get" } });
  Object.assign(read, { answer: { ...read.answer, value: undefined, version: 0 } });
}

function restartAll(stage: Stage, node: SimNode, jump: "before its start" | "after its start") {
  stopAll(stage);
  stage.runFor(1000);
  if (jump === "before its start") node.jumpWall(-15_000);
  stage.cluster.bootAll();
  if (jump === "after its start") node.jumpWall(-15_000);
}

it.each(["before its start", "after its start"] as const)(
  "exempts the shard of a primary whose clock was set back %s",
  (jump) => {
    const stage = populatedCluster();
    restartAll(stage, stage.primary(1), jump);
    expect(missedShards(stage)).toEqual([1]);
    stage.finish();
  },
);

it.each([
  { shard: 0, when: "before" },
  { shard: 1, when: "after" },
] as const)("finds a loss in shard $shard of a value from $when the restart", ({ shard, when }) => {
  const stage = populatedCluster();
  restartAll(stage, stage.primary(1), "before its start");
  stage.eventually("a healthy cluster", () => stage.isHealthy());
  if (when === "after") expect(missedShards(stage)).toEqual([1]);
  forgeLoss(stage, shard, when);
  expect(() => stage.finish()).toThrow(/no order explains/);
});

it.each([
  { name: "back twice", jumps: [-60_000, -60_000] },
  { name: "ahead by decades", jumps: [50 * 365 * 24 * 3_600_000] },
])("still stores items with a TTL after the clocks were set $name", ({ jumps }) => {
  const stage = populatedCluster();
  const nodes = stage.others();
  const key = stage.keyIn(0);
  for (const jump of jumps) {
    stopAll(stage);
    for (const node of nodes) node.jumpWall(jump);
    stage.cluster.bootAll();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    expect(stage.get(key, expiring)).toBeUndefined();
    const value = stage.value();
    stage.perform({ key, action: { f: "set", value, ttlMs: 600_000 }, ...expiring });
    expect(stage.get(key, expiring)).toBe(value);
  }
});

const dayMs = 24 * 3_600_000;
const wrongClocks = [
  { name: "back", jumpMs: -120_000 },
  { name: "ahead by decades", jumpMs: 50 * 365 * dayMs },
];

it.each(
  wrongClocks.flatMap((clock) => [
    { ...clock, source: "checkpoint" },
    { ...clock, source: "journal" },
  ]),
)("ages no item of a $source after the clocks were set $name", ({ jumpMs, source }) => {
  const stage = populatedCluster();
  const nodes = stage.others();
  createNamespaces(stage, { sessions: { eviction: "none", durable: "true" } });
  const [long, short] = [stage.keyIn(0, "long"), stage.keyIn(0, "short")];
  call(stage, stage.primary(0), setRequest(long, "v", { namespace: "sessions", ttl: 14 * dayMs }));
  call(stage, stage.primary(0), setRequest(short, "v", { namespace: "sessions", ttl: 60_000 }));
  stage.runFor(2000);
  if (source === "checkpoint") stopAll(stage);
  else for (const node of nodes) stage.kill(node);
  for (const node of nodes) node.jumpWall(jumpMs);
  stage.cluster.bootAll();
  const statuses = (): string[] => [long, short].map((key) => statusOf(stage, "sessions", key));
  stage.runFor(20_000);
  expect(statuses()).toEqual(["HIT", "HIT"]);
  stage.runFor(60_000);
  expect(statuses()).toEqual(["HIT", "MISS"]);
});

it.each([
  { source: "checkpoint", fault: "ahead at its start" },
  { source: "journal", fault: "ahead at its start" },
  { source: "checkpoint", fault: "behind until its stop" },
  { source: "journal", fault: "behind until its stop" },
])("expires no item of a $source if one clock was a month $fault", ({ source, fault }) => {
  for (const wrong of shards) {
    const stage = populatedCluster();
    const [nodes, node] = [stage.others(), stage.primary(wrong)];
    if (fault === "behind until its stop") node.jumpWall(-30 * dayMs);
    createNamespaces(stage, { sessions: { eviction: "none", durable: "true" } });
    const keys = shards.map((shard) => stage.keyIn(shard, "session"));
    for (const key of keys) {
      call(stage, node, setRequest(key, "v", { namespace: "sessions", ttl: 14 * dayMs }));
    }
    stage.runFor(2000);
    if (source === "checkpoint") stopAll(stage);
    else for (const one of nodes) stage.kill(one);
    node.jumpWall(30 * dayMs);
    stage.cluster.bootAll();
    stage.runFor(20_000);
    expect(keys.map((key) => statusOf(stage, "sessions", key))).toEqual(["HIT", "HIT", "HIT"]);
  }
});

it.each(wrongClocks)("trusts no outage after the clocks were set $name", ({ jumpMs }) => {
  const stage = populatedCluster();
  const nodes = stage.others();
  createNamespaces(stage, { rows: { trusted_outage: `${limits.ttlMsMax}ms` } });
  const key = stage.keyIn(0);
  call(stage, stage.primary(0), setRequest(key, "v", { namespace: "rows" }));
  stopAll(stage);
  for (const node of nodes) node.jumpWall(jumpMs);
  stage.cluster.bootAll();
  stage.eventually("a healthy cluster", () => stage.isHealthy());
  expect(statusOf(stage, "rows", key)).toBe("MISS");
});

/** The primary of shard 1 restarts alone, and is handed the shard again. */
function restartOne(stage: Stage, whileDown: (node: SimNode) => void): void {
  const node = stage.primary(1);
  node.terminate();
  stage.until("its exit", () => node.running === undefined);
  whileDown(node);
  node.boot();
  stage.eventually("a healthy cluster", () => stage.isHealthy());
  stage.runFor(1000);
  stage.handOver(1, node);
  stage.until("it is primary", () => stage.serves(node, 1));
}

it("exempts nothing if the other nodes kept running, even once that node is primary", () => {
  const stage = populatedCluster();
  restartOne(stage, (node) => node.jumpWall(-15_000));
  forgeLoss(stage, 1, "before");
  expect(() => stage.finish()).toThrow(/no order explains/);
});

it("keeps the items of a written shard when one node alone had its clock set back", () => {
  const stage = populatedCluster();
  restartOne(stage, (node) => {
    node.jumpWall(-15_000);
    stage.set(stage.keyIn(1, "other"), { at: stage.others(node) });
  });
  expect(missedShards(stage)).toEqual([]);
  stage.finish();
});

it("keeps an unwritten shard's items after one node's long outage", () => {
  const stage = populatedCluster();
  restartOne(stage, () => stage.runFor(70_000));
  expect(missedShards(stage)).toEqual([]);
});

it("keeps those items if the primary changes before that node's report arrives", () => {
  const stage = populatedCluster();
  const node = stage.primary(1);
  node.terminate();
  stage.until("its exit", () => node.running === undefined);
  stage.runFor(70_000);
  const reports = stage.drop({
    from: node,
    replication: ({ kind, shard }) => kind === "resume" && shard === 1,
  });
  node.boot();
  stage.until("its report", () => reports.seen > 0);
  const [successor] = stage.others(node, stage.primary(1));
  if (successor === undefined) throw new Error("unreachable: there are three nodes");
  stage.handOver(1, successor);
  stage.until("the next epoch", () => stage.serves(successor, 1));
  stage.runFor(100);
  reports.stop();
  stage.eventually("a healthy cluster", () => stage.isHealthy());
  stage.runFor(1000);
  stage.handOver(1, node);
  stage.until("it is primary", () => stage.serves(node, 1));
  expect(missedShards(stage)).toEqual([]);
});

it("does not permit stale items if the clock was not set back", () => {
  const stage = populatedCluster();
  stopAll(stage);
  for (const node of stage.others()) node.jumpWall(120_000);
  stage.cluster.bootAll();
  expect(missedShards(stage)).toEqual(shards);
  expect(() => stage.finish()).toThrow(/no order explains/);
});
