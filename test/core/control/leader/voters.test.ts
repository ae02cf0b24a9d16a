// Automatic voter selection by cluster size and zone.
import { expect, it } from "vitest";
import {
  nextVoters,
  surplusVoter,
  targetVoterCount,
} from "../../../../src/core/control/leader/voters.js";
import type { ControlState, NodeRecord } from "../../../../src/core/control/state/control-state.js";
import { initialControlState } from "../../../../src/core/control/state/control-state.js";
import { nodeId } from "../../../../src/model/ids.js";

/** Nodes n1, n2, … in these zones. */
function stateOf(zones: readonly string[], down: readonly string[] = []): ControlState {
  const nodes = zones.map((zone, at): [ReturnType<typeof nodeId>, NodeRecord] => {
    const id = nodeId(`n${at + 1}`);
    const state = down.includes(id) ? "DRAINING" : "ACTIVE";
    return [id, { id, region: "here", zone, state } as NodeRecord];
  });
  return { ...initialControlState, nodes: new Map(nodes) };
}

const ids = (...names: string[]) => names.map(nodeId);
const others = ids("n2", "n3", "n4", "n5", "n6");

it("a cluster has one, three or five voters", () => {
  expect([1, 2, 3, 4, 5, 6, 100].map(targetVoterCount)).toEqual([1, 1, 3, 3, 5, 5, 5]);
});

it("voters are added as nodes join, keeping an odd count", () => {
  expect(nextVoters(stateOf(["a", "b"]), ids("n1"), others)).toEqual([]);
  expect(nextVoters(stateOf(["a", "b", "c"]), ids("n1"), others)).toEqual(ids("n2", "n3"));
  expect(nextVoters(stateOf(["a", "b", "c"]), ids("n1", "n2"), others)).toEqual(ids("n3"));
  expect(nextVoters(stateOf(["a", "b", "c"]), ids("n1"), ids("n3"))).toEqual([]);
  expect(nextVoters(stateOf(["a", "b", "c", "d", "e"]), ids("n1"), ids("n2", "n4", "n5"))).toEqual(
    ids("n2", "n4"),
  );
});

it("voters are spread across zones and exclude departing nodes", () => {
  const zones = ["a", "a", "a", "b", "c"];
  expect(nextVoters(stateOf(zones), ids("n1"), others).slice(0, 2)).toEqual(ids("n4", "n5"));
  expect(nextVoters(stateOf(zones, ["n4"]), ids("n1"), others)).toEqual(ids("n5", "n2"));
});

it.each([
  ["aabc", [], "n2"],
  ["abcc", [], "n3"],
  ["aabc", ["n4"], undefined],
  ["aabb", [], undefined],
  ["abcd", [], undefined],
  ["aaabc", [], undefined],
])("of voters in the zones %s, with %j leaving, %s is surplus", (zones, leaving, surplus) => {
  const state = stateOf([...zones], leaving);
  expect(surplusVoter(state, [...state.nodes.keys()], nodeId("n1"))).toBe(surplus);
});

it("no votes are added that would give one region the majority", () => {
  const spread = (regions: readonly string[]) => {
    const { nodes, ...state } = stateOf(regions);
    const placed = new Map([...nodes].map(([id, node]) => [id, { ...node, region: node.zone }]));
    const settings = { ...state.settings, home: "eu" };
    return nextVoters({ ...state, settings, nodes: placed }, ids("n1", "n2", "n3"), others);
  };
  expect(spread(["eu", "us", "ap", "eu", "eu"])).toEqual([]);
  expect(spread(["eu", "us", "ap", "eu", "us"])).toEqual(ids("n4", "n5"));
});

it("no voter is ever demoted", () => {
  expect(nextVoters(stateOf(["a"]), ids("n1", "n2", "n3"), others)).toEqual([]);
});
