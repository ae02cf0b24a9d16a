// Graceful shutdown: what a node waits for, and to which voter it transfers leadership.
import { expect, it } from "vitest";
import { instant } from "../../src/base/time.js";
import { depart } from "../../src/driver/departure.js";
import { incarnation, nodeId } from "../../src/model/ids.js";

type Options = Parameters<typeof depart>[0];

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
    states: { n2: "ACTIVE" } as Record<string, string>,
    successors: [] as string[],
    hasExited: false,
  };
  let next: (() => void) | undefined;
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
    clock: { now: () => instant(world.now) },
    timers: { after: (_: number, work: () => void) => (next = work) },
    state: () => ({
      clusterVersion: 3,
      settings: { autoVoters: true },
      shards: [world.shard],
      nodes: new Map(
        Object.entries(world.states).map(([id, state]) => [id, { id, state, memoryBytes: 1 }]),
      ),
    }),
    wake: () => undefined,
  } as unknown as Options;
  const step = () => {
    const work = next;
    next = undefined;
    work?.();
  };
  depart(options, { until: instant(1000), untilReplicated: instant(5000) }, () => {
    world.hasExited = true;
  });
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

it("waits longer with a shard's last replica, while another node can take it", () => {
  const soleReplica = { primary: member("n1"), inSync: [member("n1")] };
  const { world, step } = stoppingNode();
  world.shard = soleReplica;
  world.now = 1500;
  step();
  expect(world.hasExited).toBe(false);
  // There is no leader to place the replica.
  world.leader = undefined;
  step();
  expect(world.hasExited).toBe(true);
});

it.each([
  [1500, 4500],
  [4000, 5000],
])("can hand over a shard that it copied until %i ms, but exits at %i", (copiedAt, deadline) => {
  const { world, step } = stoppingNode();
  world.shard = { primary: member("n1"), inSync: [member("n1")] };
  world.now = copiedAt;
  step();
  world.shard.inSync.push(member("n2"));
  world.now = deadline - 1;
  step();
  expect(world.hasExited).toBe(false);
  world.now = deadline;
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

it("times out while holding a shard's last replica", () => {
  const { world, step } = stoppingNode();
  world.shard = { primary: member("n1"), inSync: [member("n1")] };
  world.now = 5000;
  step();
  expect(world.hasExited).toBe(true);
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

it("exits at its deadline even if it is still needed", () => {
  const { world, step } = stoppingNode();
  world.now = 999;
  step();
  expect(world.hasExited).toBe(false);
  world.now = 1000;
  step();
  expect(world.hasExited).toBe(true);
});
