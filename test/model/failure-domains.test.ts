// Replicas and voters are spread across zones and machines, and health reports co-located voters.
import { expect, it } from "vitest";
import { placeShards } from "../../src/core/control/leader/placement/placement.js";
import { criticalDomain } from "../../src/model/failure-domains.js";
import { nodeId } from "../../src/model/ids.js";

const nodes = ["a1", "a2", "a3", "b1", "b2", "c1"].map((id) => {
  const address = `${id[0]}:740${id[1]}`;
  return { id: nodeId(id), region: "r", zone: "z", address, memoryBytes: 1 };
});

it("puts a shard's replicas on different machines of one zone", () => {
  const owners = placeShards({ nodes, shardCount: 32, replicationFactor: 2 });
  expect(owners.filter(([one, other]) => one?.[0] === other?.[0])).toEqual([]);
});

it("names the zone or machine whose loss would cost the quorum", () => {
  expect(criticalDomain(nodes, ["a1", "a2", "b1"])).toEqual({ name: "machine a", votes: 2 });
  expect(criticalDomain(nodes, ["a1", "a2", "b1", "b2", "c1"])).toBeUndefined();
  expect(criticalDomain(nodes.slice(0, 3), ["a1", "a2", "a3"])).toBeUndefined();
  const zoned = nodes.map((node) => (node.id === "c1" ? { ...node, zone: "y" } : node));
  expect(criticalDomain(zoned, ["a1", "b1", "c1"])).toEqual({ name: "zone z", votes: 2 });
});
