// A node's shared budget is briefly too small while its shards change one by one. That must not
// evict items.
import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import { stopAll } from "../../jepsen-like/scenarios/directed/persistence/restarts.js";
import type { SimNode } from "../../jepsen-like/world/sim/sim-node.js";

const shards = [0, 1, 2];

function bootCluster(nodes: number): Stage {
  const knobs = directedKnobs(1);
  const settings = { ...knobs.settings, copies: nodes };
  const stage = new Stage({ seed: 1, knobs: { ...knobs, nodes, voters: nodes, settings } });
  stage.boot();
  return stage;
}

/** Sets max_items=30: a share of about ten items per shard, and nine for the first. */
function setLimit(stage: Stage, overrides: Record<string, string> = {}): void {
  const request = { name: "strict", config: { max_items: "30", ...overrides }, expectVersion: 0 };
  const isDone = stage.admin(stage.leader(), "the limit", (admin, options, done) => {
    admin.setNamespace(request, options, done);
  });
  expect(isDone).toBe(true);
  stage.runFor(1000);
}

/** Writes 25 items into the first shard, and returns a function that counts those that are left. */
function fill(stage: Stage): () => number {
  const keys = Array.from({ length: 25 }, (_, at) => stage.keyIn(0, `k${at}`));
  for (const key of keys) stage.set(key);
  return () => keys.filter((key) => stage.get(key) !== undefined).length;
}

function handOver(stage: Stage, shard: number, to: SimNode): void {
  stage.handOver(shard, to);
  stage.until("the hand-over", () => stage.serves(to, shard));
  stage.runFor(500);
}

/** A single node with one full shard, which is starting to restore its replicas. */
function restartingNode(partMs: number, overrides: Record<string, string> = {}) {
  const stage = bootCluster(1);
  setLimit(stage, { max_bytes: "16mb", trusted_outage: "1h", ...overrides });
  const countLeft = fill(stage);
  stopAll(stage);
  stage.node(1).disk.partMsMax = partMs;
  stage.cluster.bootAll();
  return { stage, left: countLeft };
}

it("evicts nothing that fits a new limit", () => {
  const stage = bootCluster(1);
  const countLeft = fill(stage);
  setLimit(stage);
  expect(countLeft()).toBe(25);
});

it.each([1, 1000, 20_000])("evicts nothing during a restore at %i ms per part", (partMs) => {
  const { stage, left } = restartingNode(partMs);
  stage.eventually("a healthy cluster", () => stage.isHealthy(), 600_000);
  stage.runFor(40_000);
  expect(left()).toBe(25);
});

it.each([
  [{ max_bytes: "15mb" }, 25],
  [{ max_items: "29" }, 25],
  // Half of a share of 9, and half of an overdraft of 16 with room for 3 more.
  [{ max_items: "15" }, 4 + 9],
])("shrinks an overdraft as far as %j shrinks the limit", (lower, remaining) => {
  const stage = bootCluster(3);
  setLimit(stage, { max_bytes: "16mb" });
  const left = overdraw(stage);
  setLimit(stage, lower);
  expect(left()).toBe(remaining);
});

it.each([[shards], [shards.toReversed()]])(
  "keeps a full shard's items while shards %j are handed over, but not indefinitely",
  (order) => {
    const stage = bootCluster(3);
    setLimit(stage);
    const [from, to] = [stage.node(2), stage.node(3)];
    for (const shard of shards) handOver(stage, shard, from);
    const countLeft = fill(stage);
    for (const shard of order) handOver(stage, shard, to);
    expect(countLeft()).toBe(25);
    handOver(stage, 1, from);
    handOver(stage, 2, stage.node(1));
    // Meanwhile, writes may add another eighth, which is three items.
    for (const at of [1, 2, 3, 4]) stage.set(stage.keyIn(0, `more${at}`));
    expect(countLeft()).toBe(24);
    stage.runFor(32_000);
    // The leader may have rebalanced the primaries.
    const primaryShards = shards.filter((shard) => stage.serves(stage.primary(0), shard));
    expect(primaryShards.length).toBeLessThan(3);
    expect(countLeft()).toBeLessThanOrEqual(10 * primaryShards.length);
    expect(countLeft()).toBeGreaterThanOrEqual(10 * primaryShards.length - 4);
  },
);

/** One node is primary for all shards, and hands the full one over to a node without primaries. */
function overdraw(stage: Stage): () => number {
  for (const shard of shards) handOver(stage, shard, stage.node(2));
  const countLeft = fill(stage);
  handOver(stage, 0, stage.node(3));
  return countLeft;
}

it("accepts writes meanwhile in a no-eviction namespace", () => {
  const stage = bootCluster(3);
  setLimit(stage, { eviction: "none" });
  const countLeft = overdraw(stage);
  stage.set(stage.keyIn(0, "one more"));
  expect(countLeft()).toBe(25);
});

it("accepts no-eviction writes as soon as a restarted node serves", () => {
  const { stage, left } = restartingNode(200, { eviction: "none" });
  stage.until("the full shard", () => stage.serves(stage.node(1), 0));
  const action = { f: "set", value: stage.value() } as const;
  expect(stage.perform({ key: stage.keyIn(0, "one more"), action }).ending).toBe("ok");
  expect(left()).toBe(25);
});

it("enforces a no-eviction limit however often the full shard is handed over", () => {
  const stage = bootCluster(3);
  setLimit(stage, { eviction: "none" });
  overdraw(stage);
  let accepted = 25;
  const acceptsWrite = () => {
    const key = stage.keyIn(0, `more${accepted}`);
    return stage.perform({ key, action: { f: "set", value: stage.value() } }).ending === "ok";
  };
  for (let turn = 0; turn < 6; turn++) {
    while (acceptsWrite()) accepted++;
    handOver(stage, 0, stage.primary(0) === stage.node(3) ? stage.node(1) : stage.node(3));
  }
  expect(accepted).toBe(30);
});

it("does not delay a new limit", () => {
  const stage = bootCluster(3);
  const countLeft = overdraw(stage);
  setLimit(stage);
  expect(countLeft()).toBe(9);
});
