// Failed voters are replaced by other nodes, or the group shrinks.
import { expect, it } from "vitest";
import {
  nextVoterStep,
  type VoterInput,
} from "../../../src/core/control/leader/voter-replacement.js";
import type { ControlState } from "../../../src/core/control/state/control-state.js";
import type { NodeId } from "../../../src/model/ids.js";

const ids = ["n1", "n2", "n3", "n4", "n5", "n6"] as NodeId[];
const [n1, , n3, n4, n5, n6] = ids as [NodeId, NodeId, NodeId, NodeId, NodeId, NodeId];
const nodes = new Map(ids.map((id) => [id, { id, region: "", zone: "" }]));
const state = { nodes } as unknown as ControlState;
const five = ids.slice(0, 5);

function step(request: Partial<VoterInput>) {
  const noNodes = { gone: [], wiped: [], leaving: [], eligible: [] };
  return nextVoterStep(state, { voters: five, ...noNodes, ...request });
}

it("changes nothing while no voter is lost", () => {
  expect(step({ eligible: [n6] })).toBeUndefined();
});

it("replaces a lost voter with a node that has caught up", () => {
  expect(step({ gone: [n5], eligible: [n6] })).toEqual({ add: [n6], remove: [n5] });
  expect(step({ leaving: [n4], eligible: [n6] })).toEqual({ add: [n6], remove: [n4] });
});

it("shrinks from five voters to three only when two are lost", () => {
  expect(step({ gone: [n5] })).toBeUndefined();
  expect(step({ gone: [n4, n5] })).toEqual({ add: [], remove: [n4, n5] });
  expect(step({ leaving: [n4, n5] })).toBeUndefined();
});

it("shrinks from four voters to three when one is lost", () => {
  expect(step({ voters: ids.slice(0, 4), gone: [n4] })).toEqual({ add: [], remove: [n4] });
  expect(step({ voters: ids.slice(0, 2), gone: [n1] })).toBeUndefined();
});

it("keeps three voters", () => {
  expect(step({ voters: ids.slice(0, 3), gone: [n1, n3] })).toBeUndefined();
});

it("demotes a voter that lost its disk, so that its node can be promoted again", () => {
  expect(step({ voters: ids.slice(0, 3), wiped: [n3] })).toEqual({ add: [], remove: [n3] });
});
