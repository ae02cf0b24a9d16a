// Which handshakes with another cluster stop a node or fail its health check.
import { expect, it } from "vitest";
import { ForeignClusters } from "../../src/driver/foreign-clusters.js";

function nodeOf({ clusterId = "a", ids = ["n1", "n2", "n3"], isStandalone = true } = {}) {
  const world = { now: 0, stops: 0, meet: (_peer: object): void => undefined };
  const nodes = new Map(
    ids.map((id) => [id, { address: `${id}:1`, state: id === "n3" ? "GONE" : "ACTIVE" }]),
  );
  const ports = {
    clock: { now: () => world.now },
    logger: { warn: () => undefined, error: () => undefined },
    transport: { onForeignPeer: (meet: typeof world.meet) => Object.assign(world, { meet }) },
  };
  const foreign = new ForeignClusters({
    node: { self: { id: "n1" }, start: { isStandalone }, peers: new Map(), ports },
    state: () => ({ clusterId, nodes }),
    onSuperseded: () => world.stops++,
  } as never);
  return { world, foreign };
}

it.each([
  ["a successor at a member's address", { node: "n2", cluster: "a.b", address: "n2:1" }, 1],
  ["a later successor", { node: "n2", cluster: "a.b.c", address: "n2:1" }, 1],
  ["a successor that calls", { node: "n2", cluster: "a.b" }, 0],
  ["a successor at another address", { node: "n2", cluster: "a.b", address: "test:1" }, 0],
  ["a successor on a removed machine", { node: "n3", cluster: "a.b", address: "n3:1" }, 0],
  ["an unrelated cluster", { node: "n2", cluster: "ab", address: "n2:1" }, 0],
])("stops only for a successor that took a member's place: %s", (_, peer, stops) => {
  const { world } = nodeOf();
  world.meet(peer);
  world.meet(peer);
  expect(world.stops).toBe(stops);
});

it.each([
  ["a lone node without flags", {}, true],
  ["a node with --voters or --join", { isStandalone: false }, false],
  ["a node that once had another member", { ids: ["n1", "n3"] }, false],
  ["a recovered node", { clusterId: "x.a" }, false],
])("stops once called, but only if it may be an emptied member: %s", (_, setup, isProblem) => {
  const { world, foreign } = nodeOf({ ids: ["n1"], ...setup });
  world.meet({ node: "n2", cluster: "x" });
  // A partition from the caller must not let it serve again.
  world.now += 60_000;
  foreign.tick(world.now as never);
  expect([foreign.problem !== undefined, world.stops]).toEqual([isProblem, Number(isProblem)]);
});
