// The duration of topology changes in simulated time, where only messages, disks and timers take
// time. No change should wait for the leader's next tick.
import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import { utf8 } from "../../src/base/bytes.js";
import { rareFields, type SetRecord } from "../../src/model/data-record.js";
import type { ShardId } from "../../src/model/ids.js";
import { replicasOf } from "../../src/model/shard-map.js";

/** Less than the time between two ticks of a node. */
const tickMs = 25;

/** A healthy cluster with two replicas of each shard, short network delays and fast disks. */
function healthyCluster(seed: number, shards: number): Stage {
  const { settings, network, disk, ...others } = directedKnobs(seed);
  const knobs = {
    ...others,
    shards,
    settings: { ...settings, copies: 2 },
    network: { ...network, delayMsMin: 0.2, delayMsMax: 0.8 },
    disk: { ...disk, syncMsMin: 0.3, syncMsMax: 1 },
  };
  const stage = new Stage({ seed, knobs, print: undefined });
  stage.boot();
  stage.runFor(2 * stage.fullLeaseMs);
  return stage;
}

it.each([1, 2, 3])(
  "a changed setting is soon known to be in effect everywhere (seed %i)",
  (seed) => {
    const stage = healthyCluster(seed, 6);
    const leader = stage.leader();
    for (let turn = 1; turn <= 5; turn++) {
      stage.runFor(turn * 7);
      const since = stage.now;
      const config = { max_items: String(1000 + turn) };
      const isSet = stage.admin(leader, "a change", (admin, options, done) => {
        admin.setNamespace({ name: "strict", config, expectVersion: 0 }, options, done);
      });
      expect(isSet).toBe(true);
      const record = () => stage.cluster.control.newest.namespaces.get("strict");
      stage.eventually("the change in effect", () => {
        return record()?.effectiveVersion === record()?.version;
      });
      expect(record()?.config.maxItems).toBe(1000 + turn);
      expect(stage.now - since).toBeLessThan(tickMs);
    }
  },
);

it.each([1, 2, 3])("no shard of a stopping node lacks a primary for long (seed %i)", (seed) => {
  const stage = healthyCluster(seed, 48);
  const [victim] = stage.others(stage.leader());
  if (victim === undefined) throw new Error("the cluster has three nodes");
  const victimShards = () => {
    const { shards } = stage.cluster.control.newest;
    return shards.filter(({ primary }) => primary?.node === victim.id).map(({ id }) => id);
  };
  const shards = victimShards();
  expect(shards.length).toBeGreaterThan(12);
  const servedAt = new Map(shards.map((id) => [id, stage.now]));
  let longestMs = 0;
  victim.terminate();
  while (victim.running !== undefined) {
    stage.runFor(0.5);
    for (const [id, since] of servedAt) {
      const nodes = [...stage.cluster.nodes.values()];
      if (nodes.some((node) => stage.serves(node, id))) servedAt.set(id, stage.now);
      else longestMs = Math.max(longestMs, stage.now - since);
    }
  }
  expect(victimShards()).toEqual([]);
  expect(longestMs).toBeGreaterThan(0);
  expect(longestMs).toBeLessThan(tickMs / 2);
});

/** Raises the budget of namespace `loose`, and fills each of these shards with 50 kB items. */
function fill(stage: Stage, shards: readonly ShardId[], items: number): void {
  const config = { max_bytes: "1gb" };
  stage.admin(stage.leader(), "room", (admin, options, done) => {
    admin.setNamespace({ name: "loose", config, expectVersion: 0 }, options, done);
  });
  stage.runFor(100);
  for (const id of shards) {
    const { process, driver, clock } = stage.running(stage.primary(id));
    process.run("client", () => {
      const replica = driver.shard(id);
      const namespace = replica?.store.resolve("loose")?.id;
      if (replica === undefined || namespace === undefined) throw new Error(`no shard ${id}`);
      const value = new Uint8Array(50_000);
      const records = Array.from({ length: items }, (_, at): SetRecord => {
        const named = { kind: "set", namespace, key: utf8(`item-${at}`), value } as const;
        return { ...named, stamp: replica.replica.last(), ...rareFields.usual, dedupe: undefined };
      });
      replica.replica.log(records, clock.now());
    });
    stage.runFor(100);
  }
}

it.each([
  { seed: 1, items: 0, msMax: 8 },
  { seed: 2, items: 0, msMax: 8 },
  { seed: 3, items: 0, msMax: 8 },
  { seed: 1, items: 63, msMax: 40 },
])(
  "shards move one after the other without waiting for a timer (seed $seed, $items items)",
  ({ seed, items, msMax }) => {
    const stage = healthyCluster(seed, 64);
    const [from, to] = stage.others(stage.leader());
    if (from === undefined || to === undefined) throw new Error("the cluster has three nodes");
    const moved = stage.cluster.control.newest.shards
      .filter(({ primary }) => primary?.node === from.id)
      .filter((shard) => replicasOf(shard).every(({ node }) => node !== to.id))
      .map(({ id }) => id);
    expect(moved.length).toBeGreaterThan(8);
    if (items > 0) fill(stage, moved, items);
    const since = stage.now;
    for (const id of moved) stage.move(id, to);
    stage.eventually("the end of the moves", () => moved.every((id) => stage.serves(to, id)));
    expect((stage.now - since) / moved.length).toBeLessThan(msMax);
  },
);
