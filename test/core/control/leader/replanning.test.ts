// A leader that replans only after changes behaves exactly like one that replans on every tick: the
// same messages and proposals at the same times.
import { expect, it } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { resolve, type Step } from "../commands/random-commands.js";
import { World } from "./coordinator-world.js";

const seeds = Array.from({ length: 40 }, (_, seed) => seed + 1);
const historyMs = 30_000;
const names = ["n1", "n2", "n3", "n4", "n5"];
const regions = ["eu", "eu", "us", "us", "ap"];

/** Requests from operators and primaries while a leader is active. */
const requests: readonly Step["kind"][] = [
  "begin-drain",
  "set-node-state",
  "begin-moves",
  "begin-split",
  "hand-over-shard",
  "cancel-operation",
  "create-namespace",
  "set-namespace",
  "flush-namespace",
  "change-settings",
  "report-loss",
];

/** Injects one random fault or change. */
function injectFault(world: World, random: Random): void {
  const pick = <T>(values: readonly T[]): T => values[random.between(0, values.length - 1)] as T;
  const name = pick(names);
  const node = world.node(name);
  const faults: (() => void)[] = [
    () => {
      node.alive = false;
    },
    () => world.start(name, pick([`store-${name}`, `disk-${random.between(0, 99)}`])),
    () => {
      node.canSend = !node.canSend;
    },
    () => {
      node.canReceive = !node.canReceive;
    },
    () => {
      node.reportsPositions = !node.reportsPositions;
    },
    () => {
      node.releases = !node.releases;
    },
    () => {
      node.leaving = !node.leaving;
    },
    () => {
      node.lagMs = node.lagMs === 0 ? 5000 : 0;
    },
    () => {
      node.namespacesVersion = node.namespacesVersion === undefined ? 0 : undefined;
    },
    () => {
      world.catchesUp = !world.catchesUp;
    },
    () => {
      world.holdReads = !world.holdReads;
      if (!world.holdReads) world.endHeldReads(random.chance(0.5) ? "aborted" : undefined);
    },
    () => {
      world.holdProposals = !world.holdProposals;
      const held = world.heldProposals.splice(0);
      for (const proposal of held) {
        if (random.chance(0.8)) world.endProposal(proposal);
        else world.coordinator.proposalDone(proposal.token, "lost", world.now);
      }
    },
    () => world.electLeader(),
  ];
  const request = (): void => {
    const choices = Array.from({ length: 12 }, () => random.between(0, 1000));
    const step = { kind: pick(requests), choices, stale: false, requestId: undefined };
    world.commit(resolve(world.state, step));
  };
  if (random.chance(0.4)) request();
  else pick(faults)();
}

/** Clears most faults, so that the leader can finish its pending operations. */
function heal(world: World): void {
  world.holdReads = false;
  world.endHeldReads();
  world.holdProposals = false;
  for (const proposal of world.heldProposals.splice(0)) world.endProposal(proposal);
  world.catchesUp = true;
  for (const [id, node] of world.nodes) {
    const isActive = world.state.nodes.get(id)?.state === "ACTIVE";
    if (!node.alive || !isActive) world.start(id, `disk-${world.state.appliedIndex}`);
    const healthy: Partial<typeof node> = {
      canSend: true,
      canReceive: true,
      reportsPositions: true,
    };
    Object.assign(world.node(id), { ...healthy, releases: true, leaving: false, lagMs: 0 });
    world.node(id).namespacesVersion = undefined;
  }
}

/** A log of the leader's actions, with one line per instant. */
function actionsOf(seed: number, plansAlways: boolean): readonly string[] {
  const random = new Random(seed);
  const layout = seed % 2 === 0 ? { regions } : { nodes: names.length, settings: { copies: 3 } };
  const world = new World({ ...layout, shards: 8, plansAlways, isNew: seed % 3 !== 0 });
  world.isDropped = () => random.chance(0.02);
  world.isLate = () => random.chance(0.5);
  world.electLeader();
  const end = world.now + historyMs;
  while (world.now < end) {
    world.run(random.between(25, 2500));
    if (random.chance(0.2)) heal(world);
    else injectFault(world, random);
  }
  heal(world);
  world.run(10_000);
  const sent = world.sent
    .filter(({ message }) => message.kind !== "confirmation")
    .map(({ at, to, message }) => ({ at, action: `${to} ${JSON.stringify(message)}` }));
  const proposed = world.proposed.map(({ at, command }) => ({
    at,
    action: JSON.stringify(command),
  }));
  return [...sent, ...proposed]
    .sort((a, b) => a.at - b.at)
    .map(({ at, action }) => `${at} ${action}`);
}

it.each(seeds)("behaves like a leader that replans on every tick (seed %d)", (seed) => {
  const [always, lazy] = [actionsOf(seed, true), actionsOf(seed, false)];
  const firstDiff = always.findIndex((action, at) => action !== lazy[at]);
  expect(lazy[firstDiff], `action ${firstDiff} of ${always.length}`).toBe(always[firstDiff]);
  expect(lazy).toHaveLength(always.length);
  expect(always.length).toBeGreaterThan(5);
});
