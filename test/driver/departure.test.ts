// Graceful shutdown: what a node waits for, and to which voter it transfers leadership.
import { expect, it } from "vitest";
import { instant } from "../../src/base/time.js";
import { Departure, type DepartureOptions } from "../../src/driver/departure.js";
import { incarnation, nodeId } from "../../src/model/ids.js";

const member = (id: string) => ({ node: nodeId(id), incarnation: incarnation(1) });

/** Node n1 during shutdown, in a cluster that the test controls. */
function stoppingNode() {
  const shard = { primary: member("n2"), inSync: [member("n2"), member("n1")] };
  const world = {
    now: 0,
    role: "follower",
    leader: "n2" as string | undefined,
    voters: ["n1", "n2", "n3"],
    isChanging: false,
    peers: [] as { id: string; voter: boolean; storeMatches: boolean; matchIndex: number }[],
    shard,
    copy: { member: member("n2"), bytesScanned: 0, inSync: false, awaitsJournal: false },
    states: { n2: "ACTIVE", n3: "ACTIVE" } as Record<string, string>,
    isAwaited: false,
    successors: [] as string[],
    hasExited: false,
  };
  const options = {
    self: nodeId("n1"),
    raft: {
      status: () => {
        const { role, peers, leader } = world;
        return { role, peers, leader, transferee: world.successors.at(-1) };
      },
      membership: () => ({
        voters: world.voters.map((id) => ({ id })),
        votersOutgoing: world.isChanging ? [] : undefined,
        learners: [],
      }),
      transferLeadership: (to: string) => world.successors.push(to),
    },
    member: () => member("n1"),
    replicas: () => [world.copy],
    state: () => ({
      settings: { autoVoters: true },
      shards: [world.shard],
      nodes: new Map(
        Object.entries(world.states).map(([id, state]) => [
          id,
          { id, state, memoryBytes: 1, isAwaited: id === "n1" && world.isAwaited },
        ]),
      ),
    }),
    wake: () => undefined,
  } as unknown as DepartureOptions;
  const departure = new Departure(options, instant(0));
  const step = () => {
    world.hasExited = departure.step(instant(world.now)) === "over";
  };
  step();
  return { world, step };
}

it("waits until a remaining primary drops its replica from the in-sync set", () => {
  const { world, step } = stoppingNode();
  step();
  expect(world.hasExited).toBe(false);
  world.shard = { ...world.shard, inSync: [member("n2")] };
  step();
  expect(world.hasExited).toBe(true);
});

it.each([
  ["progresses", (now: number) => ({ bytesScanned: Math.min(now, 8000) }), 11_000],
  ["never starts", () => ({}), 3000],
  ["keeps starting over", (now: number) => ({ bytesScanned: now % 2000 }), 4500],
  ["is being journaled", (now: number) => ({ awaitsJournal: now <= 6000 }), 9000],
  ["ends and needs a handover", (now: number) => ({ inSync: now >= 2000 }), 5000],
])("exits three seconds after the last progress of a copy that %s", (_, copyAt, exitAt) => {
  const { world, step } = stoppingNode();
  world.shard = { primary: member("n1"), inSync: [member("n1")] };
  for (; world.now < 20_000; world.now += 500) {
    Object.assign(world.copy, copyAt(world.now));
    step();
    if (world.hasExited) break;
  }
  expect(world.now).toBe(exitAt);
});

it.each([
  ["a handover", { pendingOp: 7 }, {}, 600],
  ["a backup that has not joined the epoch", {}, { inSync: true, state: "probing" }, 600],
  ["nothing", {}, { inSync: true, state: "streaming" }, 100],
])("waits at most 500 ms for %s when all nodes stop", (_, shard, copy, exitAt) => {
  const { world, step } = stoppingNode();
  world.states = { n2: "DRAINING", n3: "DRAINING" };
  world.shard = { primary: member("n1"), inSync: [member("n1"), member("n2")], ...shard };
  Object.assign(world.copy, copy);
  for (world.now = 100; world.now < 5000; world.now += 100) {
    step();
    if (world.hasExited) break;
  }
  expect(world.now).toBe(exitAt);
});

it("does not wait to leave the in-sync sets if its exit ends the quorum", () => {
  const { world, step } = stoppingNode();
  world.states = { n2: "ACTIVE", n3: "FENCED" };
  step();
  expect(world.hasExited).toBe(true);
});

it("transfers its vote first if the remaining voters would lack a quorum", () => {
  const { world, step } = stoppingNode();
  world.shard = { primary: member("n2"), inSync: [member("n2")] };
  world.states = { n2: "ACTIVE", n3: "FENCED", n4: "ACTIVE" };
  step();
  expect(world.hasExited).toBe(false);
  world.voters = ["n2", "n3", "n4"];
  step();
  expect(world.hasExited).toBe(true);
});

it("waits for a membership change to finish", () => {
  const { world, step } = stoppingNode();
  world.shard = { primary: member("n2"), inSync: [member("n2")] };
  world.states = { n2: "ACTIVE", n3: "ACTIVE" };
  world.isChanging = true;
  step();
  expect(world.hasExited).toBe(false);
  world.isChanging = false;
  step();
  expect(world.hasExited).toBe(true);
});

it("exits only after its planned return is logged, even if all nodes stop", () => {
  const { world, step } = stoppingNode();
  world.shard = { primary: member("n2"), inSync: [member("n2")] };
  world.states = { n1: "ACTIVE", n2: "DRAINING" };
  step();
  expect(world.hasExited).toBe(false);
  world.states = { n1: "DRAINING", n2: "DRAINING" };
  step();
  expect(world.hasExited).toBe(false);
  world.isAwaited = true;
  step();
  expect(world.hasExited).toBe(true);
});

it("announces no shutdown without a leader or in a single-node cluster", () => {
  for (const isSingleNode of [true, false]) {
    const { world, step } = stoppingNode();
    world.shard = { primary: member("n2"), inSync: [member("n2")] };
    world.states = isSingleNode ? { n1: "ACTIVE" } : { n1: "ACTIVE", n2: "DRAINING" };
    if (!isSingleNode) world.leader = undefined;
    step();
    expect(world.hasExited).toBe(true);
  }
});

it("does not wait for a primary that leaves as well", () => {
  const { world, step } = stoppingNode();
  world.states["n2"] = "LEAVING";
  step();
  expect(world.hasExited).toBe(true);
});

it("transfers leadership to the most up-to-date voter once its replicas are not needed", () => {
  const { world, step } = stoppingNode();
  world.role = "leader";
  world.peers = [
    { id: "learner", voter: false, storeMatches: true, matchIndex: 9 },
    { id: "replaced", voter: true, storeMatches: false, matchIndex: 8 },
    { id: "behind", voter: true, storeMatches: true, matchIndex: 5 },
    { id: "heir", voter: true, storeMatches: true, matchIndex: 7 },
  ];
  step();
  expect(world.successors).toEqual([]);
  world.shard = { ...world.shard, inSync: [member("n2")] };
  step();
  step();
  expect(world.successors).toEqual(["heir"]);
  expect(world.hasExited).toBe(false);
  world.role = "follower";
  step();
  expect(world.hasExited).toBe(true);
});

it("exits after three seconds without progress, even if it is still needed", () => {
  const { world, step } = stoppingNode();
  world.now = 2999;
  step();
  expect(world.hasExited).toBe(false);
  world.now = 3000;
  step();
  expect(world.hasExited).toBe(true);
});
