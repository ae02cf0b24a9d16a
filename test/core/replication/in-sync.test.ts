// The in-sync set: which replicas an acknowledgement waits for, and when a change of the set is
// proposed.
import { describe, expect, it } from "vitest";
import { contactMs } from "../../../src/core/replication/contacts.js";
import { World } from "./world.js";

describe("an addition", () => {
  it("counts the replica before it is proposed at all", () => {
    const world = new World(1).withReplicas("n1");
    world.start("n2");
    world.join("n2");
    const { replica } = world.primary;
    // Writes continue, so the replica lags when its acks start to count. Then the link breaks.
    for (let i = 0; replica.status().replicas[0]?.state !== "streaming"; i++) {
      world.step();
      world.primary.set(`k${i}`, "1", world.instant);
    }
    expect(world.proposals).toHaveLength(0);
    world.cutLink("n1", "n2");
    world.dropInFlight();
    const written = world.primary.set("b", "2", world.instant);
    world.run(300);
    expect(world.proposals).toHaveLength(0);
    expect(replica.acked()).toBeLessThan(written);
    // A candidate that was never proposed cannot block writes indefinitely.
    world.run(400);
    expect(replica.acked()).toBe(written);
    expect(world.shard.inSync).toHaveLength(1);
  });

  it("is proposed only once the replica has all records from before it was counted", () => {
    const world = new World(1).withReplicas("n1");
    world.autoCommit = false;
    world.start("n2");
    const acks: number[] = [];
    let barrier = 0;
    world.onSend = (_from, _to, message) => {
      if (message.kind === "ack") acks.push(message.sequence);
      return true;
    };
    world.join("n2");
    for (let i = 0; i < 40 && world.proposals.length === 0; i++) {
      world.step();
      if (barrier === 0 && world.node("n2").replica.status().activity === "following") {
        barrier = world.primary.set("late", "x", world.instant);
        world.runEffects();
      }
    }
    expect(world.proposals).toHaveLength(1);
    expect(barrier).toBeGreaterThan(0);
    expect(Math.max(...acks)).toBeGreaterThanOrEqual(barrier);
  });

  it("makes every ack need the proposed replica until a newer record resolves it", () => {
    const world = new World(1).withReplicas("n1");
    world.autoCommit = false;
    world.start("n2");
    world.join("n2");
    world.run(100);
    expect(world.proposals.length).toBeGreaterThan(0);
    const [proposal] = world.proposals;
    world.cutLink("n1", "n2");
    const written = world.primary.set("a", "1", world.instant);
    // Neither a timeout nor a redelivered shard record resolves the proposal.
    for (let i = 0; i < 10; i++) {
      world.run(500);
      world.broadcast();
      expect(world.primary.replica.acked()).toBeLessThan(written);
    }
    // The first proposal may still commit. It does, and the replica's acks continue to count.
    expect(proposal && world.tryCommit(proposal)).toBe(true);
    world.step();
    expect(world.primary.replica.acked()).toBeLessThan(written);
    // The new proposal resolves it.
    world.autoCommit = true;
    world.run(600);
    expect(world.shard.inSync).toEqual([world.node("n1").member]);
    expect(world.primary.replica.acked()).toBe(written);
  });

  it("retries an unresolved proposal with the same expected version", () => {
    const world = new World(1).withReplicas("n1");
    world.autoCommit = false;
    world.start("n2");
    world.join("n2");
    world.run(1000);
    expect(world.proposals.length).toBeGreaterThan(3);
    expect(new Set(world.proposals.map(({ expect }) => expect.configVersion)).size).toBe(1);
  });

  it("is not proposed for a replica that the leader is removing", () => {
    const world = new World(1).withReplicas("n1", "n2");
    const { member } = world.node("n2");
    world.proposals.length = 0;
    for (let round = 0; round < 20; round++) {
      world.primary.replica.shrink(member, world.instant);
      world.run(100);
    }
    expect(world.proposals.flatMap(({ inSync }) => inSync)).not.toContainEqual(member);
    expect(world.shard.inSync).toEqual([world.node("n1").member]);
    expect(world.node("n2").replica.last()).toBe(world.primary.replica.last());
  });

  it("is proposed again if the leader cancels the replica's removal", () => {
    const world = new World(1).withReplicas("n1", "n2", "n3");
    world.primary.replica.shrink(world.node("n2").member, world.instant);
    world.run(100);
    expect(world.shard.inSync).toHaveLength(2);
    // n3 is lost before n2's replica is dropped, so the leader withdraws the drop.
    world.commit({
      backups: world.shard.backups.filter(({ node }) => node !== "n3"),
      inSync: world.shard.inSync.filter(({ node }) => node !== "n3"),
    });
    world.run(2000);
    expect(world.shard.inSync.map(({ node }) => node).sort()).toEqual(["n1", "n2"]);
  });

  it("is proposed again for a replica that was dropped and rejoined in the same epoch", () => {
    const world = new World(1).withReplicas("n1", "n2");
    const { member } = world.node("n2");
    world.primary.replica.shrink(member, world.instant);
    world.run(500);
    world.commit({ backups: [] });
    world.run(100);
    world.join("n2");
    world.run(1000);
    expect(world.shard.inSync).toHaveLength(2);
  });
});

describe("a shrink", () => {
  it("is proposed when a replica's ack times out", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.autoCommit = false;
    world.cutLink("n1", "n2");
    world.proposals.length = 0;
    const written = world.primary.set("a", "1", world.instant);
    world.run(380);
    expect(world.proposals).toHaveLength(0);
    world.run(150);
    expect(world.proposals.slice(-1)[0]?.inSync).toEqual([world.primary.member]);
    // Writes stay unacknowledged until the proposal commits.
    expect(world.primary.replica.acked()).toBeLessThan(written);
    world.autoCommit = true;
    world.run(250);
    expect(world.primary.replica.acked()).toBe(written);
  });

  it("spares a congested backup while the only other one is leaving", () => {
    const world = new World(1).withReplicas("n1", "n2", "n3");
    world.autoCommit = false;
    world.cutLink("n1", "n2");
    world.primary.congested.add("n2");
    world.proposals.length = 0;
    world.primary.set("a", "1", world.instant);
    for (let round = 0; round < 15; round++) {
      world.primary.replica.shrink(world.node("n3").member, world.instant);
      world.run(100);
    }
    const proposed = world.proposals.map(({ inSync }) => inSync.map(({ node }) => node).join());
    expect(new Set(proposed)).toEqual(new Set(["n1,n2"]));
  });

  it("is proposed for an idle replica only if it stops responding", () => {
    const world = new World(1).withReplicas("n1", "n2", "n3");
    world.run(3000);
    expect(world.shard.inSync).toHaveLength(3);
    world.cutLink("n1", "n2");
    world.run(contactMs + 600);
    const left = world.shard.inSync.map(({ node }) => node);
    expect(left.sort()).toEqual(["n1", "n3"]);
  });

  it("is proposed for a replica that responds but makes no progress", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.onSend = (_from, to, message) =>
      to.node !== "n2" || message.kind !== "append" || message.records.length === 0;
    const written = world.primary.set("a", "1", world.instant);
    world.run(900);
    expect(world.shard.inSync).toEqual([world.primary.member]);
    expect(world.primary.replica.acked()).toBe(written);
  });

  it("does not follow from a pause of the primary itself", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.now += 4000;
    world.step();
    world.run(300);
    expect(world.shard.inSync).toHaveLength(2);
    expect(world.events.some(({ event }) => event.kind === "lagging")).toBe(false);
  });

  it("is undone when the replica returns", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.cutLink("n1", "n2");
    world.run(contactMs + 600);
    expect(world.shard.inSync).toHaveLength(1);
    world.primary.set("a", "1", world.instant);
    world.heal();
    world.run(400);
    expect(world.shard.inSync).toHaveLength(2);
    expect(world.node("n2").valueOf("a")).toBe("1");
    expect(world.events.filter(({ event }) => event.kind === "snapshot-begun")).toHaveLength(1);
  });
});

it("acks writes immediately without backups, and counts the replicas that have them", () => {
  const world = new World(1).withReplicas("n1");
  const alone = world.primary.set("a", "1", world.instant);
  expect(world.primary.replica.acked()).toBe(alone);
  expect(world.primary.replica.achieved(alone)).toBe(1);
  const pair = new World(1).withReplicas("n1", "n2");
  const written = pair.primary.set("a", "1", pair.instant);
  expect(pair.primary.replica.achieved(written)).toBe(1);
  pair.run(20);
  expect(pair.primary.replica.achieved(written)).toBe(2);
  expect(pair.primary.replica.inSyncCount()).toBe(2);
});
