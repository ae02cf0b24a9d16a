// Read replicas receive every record, and no write waits for them.
import { describe, expect, it } from "vitest";
import { withFollowers } from "../../../src/model/shard-map.js";
import { World } from "./world.js";

function withReadReplica(): World {
  const world = new World(1).withReplicas("n1", "n2");
  world.start("n3");
  world.commit(withFollowers(world.shard, [world.node("n3").member]));
  world.run(300);
  return world;
}

describe("a read replica", () => {
  it("gets all items and every later record", () => {
    const world = withReadReplica();
    const last = world.primary.set("a", "1", world.instant);
    world.run(50);
    const { replica } = world.node("n3");
    expect(replica.role()).toBe("follower");
    expect(replica.position()).toMatchObject({ last, complete: true, staged: false });
  });

  it("is never proposed for the in-sync set, and delays no acknowledgement", () => {
    const world = withReadReplica();
    world.run(1000);
    expect(world.shard.inSync).toHaveLength(2);
    world.cutLink("n1", "n3");
    const written = world.primary.set("a", "1", world.instant);
    world.run(20);
    expect(world.primary.replica.acked()).toBe(written);
    expect(world.primary.replica.achieved(written)).toBe(2);
    expect(world.proposals.every(({ inSync }) => inSync.length <= 2)).toBe(true);
  });

  it("keeps its data when it becomes a backup, and vice versa", () => {
    const world = withReadReplica();
    const [n2, n3] = [world.node("n2").member, world.node("n3").member];
    const fullSyncCount = () =>
      world.events.filter(({ event }) => event.kind === "snapshot-begun").length;
    const before = fullSyncCount();
    world.commit({ joining: [n3], followers: undefined });
    world.run(300);
    expect(world.shard.inSync).toContainEqual(n3);
    world.commit({ backups: [n3], inSync: [world.primary.member, n3], followers: [n2] });
    const last = world.primary.set("a", "1", world.instant);
    world.run(300);
    expect(world.shard.inSync).not.toContainEqual(n2);
    expect(world.node("n2").replica.last()).toBe(last);
    expect(fullSyncCount()).toBe(before);
  });
});

describe("a replica that was ahead of the promoted read replica", () => {
  /** The primary n1 is down, and n3 took over without its last records. */
  const takeOver = (world: World, act: () => void) => {
    world.start("n3");
    world.commit(withFollowers(world.shard, [world.node("n3").member]));
    world.run(300);
    world.isolate("n3");
    act();
    world.run(50);
    world.heal();
    for (const name of ["n1", "n2"]) world.isolate(name);
    const { member } = world.node("n3");
    world.commit({ backups: world.shard.inSync, inSync: [member], followers: undefined });
    const epoch = (world.shard.configVersion + 1) as never;
    const takeoverFields = { beginning: "kept", takeover: "fenced", staleEpoch: epoch } as const;
    world.commit({ epoch, ordinal: world.shard.ordinal + 1, primary: member, ...takeoverFields });
  };
  const loggedKinds = (world: World) => {
    const { records } = world.node("n3").replica;
    const kinds: (string | undefined)[] = [];
    for (let at = 0; at < records.end; at++) kinds.push(records.at(at)?.record.kind);
    return kinds;
  };

  it("reports its changes on return, and the new primary logs them as invalidations", () => {
    const world = new World(1).withReplicas("n1", "n2");
    takeOver(world, () => world.primary.set("late", "1", world.instant));
    expect(loggedKinds(world)).not.toContain("delete");
    world.heal();
    world.run(1500);
    expect(loggedKinds(world)).toContain("delete");
    expect(world.shard.inSync).toHaveLength(3);
  });

  it("reports nothing for namespaces that the new primary has dropped", () => {
    const world = new World(1).withReplicas("n1", "n2");
    takeOver(world, () => world.primary.set("late", "1", world.instant));
    const { replica } = world.node("n3");
    replica.log([{ kind: "drop", namespace: 7 as never, version: 99 }], world.instant);
    world.heal();
    world.run(1500);
    expect(loggedKinds(world)).not.toContain("delete");
  });

  it("reports whole namespaces if its log does not reach back far enough", () => {
    const world = new World(1, { logRecordsMax: 8 }).withReplicas("n1", "n2");
    takeOver(world, () => {
      for (let i = 0; i < 40; i++) world.primary.set(`late${i}`, "1", world.instant);
    });
    world.heal();
    world.run(2500);
    expect(loggedKinds(world)).toContain("invalidate-namespace");
    expect(world.shard.inSync).toHaveLength(3);
  });
});
