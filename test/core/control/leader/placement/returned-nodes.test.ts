// A node that returns to shards with surplus replicas regains its share once they are dropped.
import { expect, it } from "vitest";
import { loadsOf } from "../../../../../src/core/control/leader/placement/rebalance.js";
import { World } from "../coordinator-world.js";

function replicaCounts(world: World): number[] {
  return [...loadsOf(world.state).values()].map(({ copies }) => copies);
}

it("plans a returned node's share only after surplus in-sync replicas are dropped", () => {
  const world = World.serving({ nodes: 3, shards: 24, isNew: true, settings: { copies: 3 } });
  for (const name of ["n1", "n2"]) {
    world.shutDown(name);
    world.start(name);
    world.run(5000, () => world.state.shards.every(({ inSync }) => inSync.length === 3));
  }
  world.isDropped = (_to, { kind }) => kind === "drop-request";
  const change = { leaseMs: undefined, copies: 2, autoUpgrade: undefined };
  expect(world.commit({ kind: "change-settings", change }).ok).toBe(true);
  // The new leader finds the returns in the history while the surplus makes the shares look even.
  world.electLeader();
  world.run(1000);
  expect(replicaCounts(world)).toEqual([24, 24, 24]);
  world.isDropped = () => false;
  world.run(5000, () => world.commands("begin-moves").length > 0);
  const targets = world.commands("begin-moves")[0]?.items.map(({ to }) => to.node);
  expect(new Set(targets), `replica counts: ${replicaCounts(world)}`).toEqual(new Set(["n1"]));
});
