// Fencing by epoch, incarnation and round: which messages are rejected, deferred or ignored.

import { describe, expect, it } from "vitest";
import { encodeFrame } from "../../../jepsen-like/world/encode-frame.js";
import { decodeFrame } from "../../../src/core/replication/codec.js";
import { contactMs } from "../../../src/core/replication/contacts.js";
import type { Ack, ReplicationMessage, Tables } from "../../../src/core/replication/message.js";
import { epoch, incarnation, sequence } from "../../../src/model/ids.js";
import { World } from "./world.js";

/** Records all messages of one kind. */
function capture<K extends ReplicationMessage["kind"]>(
  world: World,
  kind: K,
): Extract<ReplicationMessage, { kind: K }>[] {
  const seen: Extract<ReplicationMessage, { kind: K }>[] = [];
  world.onSend = (_from, _to, message) => {
    if (message.kind === kind) seen.push(message as Extract<ReplicationMessage, { kind: K }>);
    return true;
  };
  return seen;
}

describe("a message of another epoch", () => {
  it("is refused when lower", () => {
    const world = new World(1).withReplicas("n1", "n2", "n3");
    world.cutLink("n1", "n2");
    world.stale.add("n1");
    world.installPrimary("n2", { lost: "n1" });
    world.cutLinks.clear();
    const old = world.node("n1");
    const stale = old.set("a", "stale", world.instant);
    world.dropped.length = 0;
    world.run(300);
    expect(world.dropped).toContain("stale-epoch");
    expect(world.node("n3").valueOf("a")).toBeUndefined();
    expect(old.replica.acked()).toBeLessThan(stale);
  });

  it("is held when higher, and never acted on under the lower one", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.stale.add("n2");
    world.installPrimary("n1");
    const behind = world.node("n2").replica;
    const last = behind.last();
    world.primary.set("a", "1", world.instant);
    world.run(200);
    expect(behind.last()).toBe(last);
    expect(behind.epoch()).toBeLessThan(world.shard.epoch);
    world.stale.clear();
    world.broadcast();
    // The deferred message triggers an immediate resume request.
    world.run(20);
    expect(world.node("n2").valueOf("a")).toBe("1");
  });

  it("is copied when held, since its buffer is borrowed", () => {
    const setUp = (dropsMessages: boolean): World => {
      const world = new World(1).withReplicas("n1", "n2");
      if (dropsMessages) world.stale.add("n2");
      world.installPrimary("n1");
      world.primary.set("a", "lent", world.instant);
      return world;
    };
    // Records are sent only to replicas that resumed in their epoch, so take them from an identical
    // cluster.
    const ahead = setUp(false);
    const frames: Uint8Array[] = [];
    ahead.onSend = (from, to, message) => {
      if (message.kind !== "append" || message.records.length === 0) return true;
      const header = { from: from.incarnation, to: to.incarnation };
      frames.push(encodeFrame({ ...header, allowance: 1, messages: [message] }).slice());
      return true;
    };
    ahead.run(50);

    const world = setUp(true);
    world.cutLink("n1", "n2");
    world.dropInFlight();
    const replica = world.node("n2");
    for (const borrowed of frames) {
      for (const message of decodeFrame(borrowed).messages) {
        replica.replica.receive(world.primary.member, message, world.instant);
      }
      borrowed.fill(0xee);
    }
    expect(replica.valueOf("a")).toBeUndefined();
    world.stale.clear();
    world.broadcast();
    expect(replica.valueOf("a")).toBe("lent");
  });

  it("is held in a bounded queue", () => {
    const world = new World(1).withReplicas("n1", "n2");
    world.stale.add("n2");
    world.installPrimary("n1");
    world.run(4000);
    expect(world.dropped).toContain("held-too-many");
  });
});

describe("an ack", () => {
  const ackOf = (world: World, overrides: Partial<Ack>): Ack => ({
    kind: "ack",
    shard: world.shard.id,
    epoch: world.shard.epoch,
    round: 1,
    sequence: world.primary.replica.last(),
    staged: sequence(0),
    cursor: 2 ** 32,
    ...overrides,
  });

  it("from another incarnation is ignored", () => {
    const world = new World(1).withReplicas("n1", "n2");
    const acks = capture(world, "ack");
    world.run(contactMs);
    world.cutLink("n1", "n2");
    const written = world.primary.set("a", "1", world.instant);
    const round = acks.at(-1)?.round ?? 0;
    const { node } = world.node("n2").member;
    const forged = ackOf(world, { round });
    world.primary.replica.receive({ node, incarnation: incarnation(1) }, forged, world.instant);
    expect(world.primary.replica.acked()).toBeLessThan(written);
    world.primary.replica.receive(world.node("n2").member, forged, world.instant);
    expect(world.primary.replica.acked()).toBe(written);
  });

  it("from an earlier round or beyond the log is ignored", () => {
    const world = new World(1).withReplicas("n1", "n2");
    const acks = capture(world, "ack");
    world.run(contactMs);
    world.cutLink("n1", "n2");
    const written = world.primary.set("a", "1", world.instant);
    const round = acks.at(-1)?.round ?? 0;
    const { member } = world.node("n2");
    const { replica } = world.primary;
    replica.receive(member, ackOf(world, { round: round - 1 }), world.instant);
    replica.receive(member, ackOf(world, { round: round + 1 }), world.instant);
    const beyond = sequence(written + 1);
    replica.receive(member, ackOf(world, { round, sequence: beyond }), world.instant);
    expect(replica.acked()).toBeLessThan(written);
    world.runEffects();
    expect(world.dropped.slice(-3)).toEqual(["stale-round", "stale-round", "ack-beyond-last"]);
  });
});

describe("a late response", () => {
  it("cannot reset a replica that has since become in-sync", () => {
    const world = new World(1).withReplicas("n1");
    world.start("n2");
    const tables = capture(world, "tables");
    world.primary.set("a", "1", world.instant);
    world.join("n2");
    world.run(300);
    expect(world.shard.inSync).toHaveLength(2);
    expect(tables.length).toBeGreaterThan(0);
    const replica = world.node("n2");
    const last = replica.replica.last();
    for (const late of tables) replica.replica.receive(world.primary.member, late, world.instant);
    expect(replica.replica.last()).toBe(last);
    expect(replica.valueOf("a")).toBe("1");
    expect(replica.replica.position()).toMatchObject({ complete: true });
  });

  /**
   * n2 becomes in-sync without learning of it. `tables` is the message that its catch-up received.
   */
  function unawareInSync(): { world: World; tables: Tables } {
    const world = new World(1).withReplicas("n1");
    world.start("n2");
    const tables = capture(world, "tables");
    world.primary.set("a", "1", world.instant);
    world.join("n2");
    world.stale.add("n2");
    world.run(300);
    expect(world.shard.inSync).toHaveLength(2);
    const [first] = tables;
    if (first === undefined) throw new Error("no tables were sent");
    return { world, tables: first };
  }

  it("cannot reset a replica without a pending request, even if its map is stale", () => {
    const { world, tables } = unawareInSync();
    const replica = world.node("n2");
    replica.replica.receive(world.primary.member, tables, world.instant);
    expect(replica.valueOf("a")).toBe("1");
  });

  it("from an earlier round cannot reset a replica that has requested again", () => {
    const { world, tables } = unawareInSync();
    const replica = world.node("n2");
    world.onSend = (_from, to, message) => to.node !== "n2" || message.kind !== "append";
    world.primary.set("b", "1", world.instant);
    world.run(50);
    world.onSend = (from) => from.node !== "n2";
    world.run(500);
    expect(replica.replica.status().activity).toBe("resuming");
    replica.replica.receive(world.primary.member, tables, world.instant);
    expect(replica.valueOf("a")).toBe("1");
    world.onSend = undefined;
    world.run(500);
    expect(replica.valueOf("b")).toBe("1");
  });

  it("cannot reset a replica that knows it is in-sync, whatever it requested", () => {
    const { world, tables } = unawareInSync();
    const replica = world.node("n2");
    world.stale.clear();
    world.broadcast();
    let round = 0;
    world.onSend = (from, to, message) => {
      if (message.kind === "resume") round = message.round;
      const lost = message.kind === "append" && message.records.length > 0;
      return from.node !== "n2" && !(to.node === "n2" && lost);
    };
    world.primary.set("b", "1", world.instant);
    world.run(300);
    expect(round).toBeGreaterThan(tables.round);
    replica.replica.receive(world.primary.member, { ...tables, round }, world.instant);
    expect(replica.valueOf("a")).toBe("1");
  });

  it("is refused from anyone but the primary", () => {
    const world = new World(1).withReplicas("n1", "n2", "n3");
    const appends = capture(world, "append");
    world.primary.set("a", "1", world.instant);
    world.run(100);
    const [append] = appends;
    if (append === undefined) throw new Error("nothing was sent");
    world.dropped.length = 0;
    world.node("n2").replica.receive(world.node("n3").member, append, world.instant);
    world.primary.replica.receive(world.node("n3").member, append, world.instant);
    world.runEffects();
    expect(world.dropped).toEqual(["wrong-role", "wrong-role"]);
  });
});

it("asserts that one sequence names one record (I9)", () => {
  const world = new World(1).withReplicas("n1", "n2");
  const appends = capture(world, "append");
  world.primary.set("a", "1", world.instant);
  world.run(100);
  const append = appends.find(({ records }) => records.length > 0);
  if (append === undefined) throw new Error("nothing was sent");
  const records = [...append.records].map(({ sequence, time }) => ({
    sequence,
    time,
    record: { kind: "epoch", epoch: epoch(99) } as const,
  }));
  const forged = { ...append, records };
  const replica = world.node("n2").replica;
  expect(() => replica.receive(world.primary.member, forged, world.instant)).toThrow("I9");
  expect(() => replica.receive(world.primary.member, append, world.instant)).not.toThrow();
});
