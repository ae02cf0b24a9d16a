// Drains and moves with replicas that never fit, node failures and pending splits. A stalled drain
// must not block other work.
import { describe, expect, it } from "vitest";
import { slot } from "../../../../../src/model/ids.js";
import {
  expectationOf,
  hasMember,
  replicasOf,
  type Shard,
  sameMember,
} from "../../../../../src/model/shard-map.js";
import { World } from "../coordinator-world.js";

function replicasOn(world: World, node: string): number {
  return world.state.shards.flatMap(replicasOf).filter((member) => member.node === node).length;
}

function drain(world: World, name: string): void {
  const node = world.member(name);
  expect(world.commit({ kind: "begin-drain", node, reason: "test" }).ok).toBe(true);
}

/** A shard with the given primary and backup. */
function shardOn(world: World, primary: string, backup: string): Shard {
  const match = world.state.shards.find(
    (shard) => shard.primary?.node === primary && shard.backups[0]?.node === backup,
  );
  if (match === undefined) throw new Error(`no shard of ${primary} has its backup on ${backup}`);
  return match;
}

/** Maintains in-sync sets as primaries do, except that some shards never fit on `fullNode`. */
function catchUpExcept(world: World, fullNode: string, oversizedShards: ReadonlySet<number>): void {
  for (const { id } of world.state.shards) {
    const shard = world.shard(id);
    const primary = shard.primary && world.nodes.get(shard.primary.node);
    if (primary === undefined || !primary.serves(shard, world.state, world.now)) continue;
    const by = primary.member;
    const inSync = replicasOf(shard).filter((member) => {
      if (sameMember(member, by)) return true;
      if (oversizedShards.has(id) && member.node === fullNode && !hasMember(shard.inSync, member))
        return false;
      const isFenced = world.state.nodes.get(member.node)?.state === "FENCED";
      const isAlive = world.nodes.get(member.node)?.alive === true;
      return isAlive && !isFenced && !primary.hasDropRequest(shard, member);
    });
    const isSame = inSync.length === shard.inSync.length;
    if (isSame && inSync.every((member) => hasMember(shard.inSync, member))) continue;
    world.commit({ kind: "change-in-sync", expect: expectationOf(shard), by, inSync });
  }
}

describe("a move whose source replica cannot be dropped yet", () => {
  it("does not block the rest of a drain", () => {
    const world = World.serving({ nodes: 6, shards: 48 });
    const oversized = shardOn(world, "n1", "n6");
    world.catchesUp = false;
    const by = world.member("n1");
    const shrink = { expect: expectationOf(oversized), by, inSync: [by] };
    expect(world.commit({ kind: "change-in-sync", ...shrink }).ok).toBe(true);
    drain(world, "n1");
    world.run(60_000, () => {
      catchUpExcept(world, "n6", new Set([oversized.id]));
      return replicasOn(world, "n1") === 0;
    });
    expect(replicasOn(world, "n1")).toBeLessThanOrEqual(1);
  });

  it("ends when the third of three nodes is dead", () => {
    const world = World.serving({ nodes: 3, shards: 12 });
    const items = world.state.shards
      .filter(({ primary, backups }) => primary?.node === "n1" && backups[0]?.node === "n3")
      .map(({ id }) => ({ shard: id, from: world.member("n1"), to: world.member("n2") }));
    expect(items.length).toBeGreaterThan(0);
    world.commit({ kind: "begin-moves", items, together: true, parent: 0, reason: "test" });
    world.node("n3").alive = false;
    world.run(60_000, () => world.state.inProgress.size === 0);
    expect([...world.state.inProgress.values()]).toEqual([]);
  });

  it("returns shards to a recovered node although another node is full", () => {
    const world = World.serving({ nodes: 4, shards: 24, settings: { copies: 3 } });
    world.catchesUp = false;
    const all = new Set<number>(world.state.shards.map(({ id }) => id));
    const isFullyReplicated = (): boolean => {
      catchUpExcept(world, "n4", all);
      const isShort = world.state.shards.some(({ inSync }) => inSync.length < 3);
      return !isShort && world.state.inProgress.size === 0;
    };
    world.node("n3").alive = false;
    world.run(40_000, () => isFullyReplicated() && false);
    world.start("n3");
    world.run(300_000, isFullyReplicated);
    expect(isFullyReplicated()).toBe(true);
  });
});

describe("a drain", () => {
  it("continues when a shard whose only replica is draining has a pending split", () => {
    const world = World.serving({ nodes: 6, shards: 24 });
    const match = shardOn(world, "n1", "n2");
    world.node("n2").alive = false;
    drain(world, "n1");
    const at = slot(match.slots.lo + 1);
    const split = { kind: "begin-split", shard: match.id, at, reason: "test" } as const;
    expect(world.commit(split).ok).toBe(true);
    world.run(60_000, () => replicasOn(world, "n1") === 0);
    expect(replicasOn(world, "n1")).toBe(0);
  });

  it.each([
    { copies: 1, drained: ["n1"] },
    { copies: 2, drained: ["n1", "n2", "n3"] },
  ])("moves a few replicas at a time where all are on drained nodes: %o", ({ copies, drained }) => {
    const world = World.serving({ nodes: 7, shards: 140, settings: { copies } });
    for (const name of drained) drain(world, name);
    world.catchesUp = false;
    let max = 0;
    world.run(500, () => {
      const joining = world.state.shards.reduce((sum, shard) => sum + shard.joining.length, 0);
      max = Math.max(max, joining);
      return false;
    });
    expect(max).toBeGreaterThan(0);
    expect(max).toBeLessThanOrEqual(4);
  });
});
