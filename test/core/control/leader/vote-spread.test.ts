// Voter placement after a home region is configured.
import { expect, it } from "vitest";
import { nextSwap, voterSpreadProblem } from "../../../../src/core/control/leader/vote-spread.js";
import type { NodeRecord } from "../../../../src/core/control/state/control-state.js";
import { type NodeId, nodeId } from "../../../../src/model/ids.js";
import { defaultSettings } from "../../../../src/model/settings.js";

const settings = { ...defaultSettings, home: "eu" };

/** Nodes n1, n2, … in these regions. */
function nodesIn(...regions: string[]): ReadonlyMap<NodeId, NodeRecord> {
  return new Map(
    regions.map((region, at) => {
      const id = nodeId(`n${at + 1}`);
      return [id, { id, region, state: "ACTIVE" } as NodeRecord];
    }),
  );
}

/** The voters' regions once placement has converged. */
function finalVoterRegions(regions: readonly string[], first: readonly string[]): string[] {
  const nodes = nodesIn(...regions);
  let voters = first.map(nodeId);
  for (let moves = 0; moves < 10; moves++) {
    const swap = nextSwap({ nodes, settings }, voters, [...nodes.keys()]);
    if (swap === undefined) return voters.map((id) => nodes.get(id)?.region ?? "").sort();
    voters = [...voters.filter((id) => id !== swap.remove), swap.add];
  }
  throw new Error("voter placement did not converge");
}

it("keeps voters that already suit the home region", () => {
  const nodes = nodesIn("eu", "eu", "us", "us", "ap");
  expect(voterSpreadProblem(nodes, "eu", [...nodes.keys()])).toBeUndefined();
  expect(voterSpreadProblem(nodes, "ap", [...nodes.keys()])).toBeUndefined();
  expect(voterSpreadProblem(nodes, "", [...nodes.keys()])).toBeUndefined();
});

it("moves a vote to the home region, but not from a region that needs it", () => {
  expect(finalVoterRegions(["eu", "eu", "us", "us", "ap"], ["n3", "n4", "n5"])).toEqual([
    "ap",
    "eu",
    "us",
  ]);
});

it("gives home and any one other region a majority, with many regions", () => {
  const regions = ["eu", "us", "ap", "sa", "af", "eu"];
  expect(
    finalVoterRegions(regions, ["n1", "n2", "n3", "n4", "n5"]).filter((one) => one === "eu"),
  ).toEqual(["eu", "eu"]);
});

it("considers one candidate per region, however many nodes there are", () => {
  const nodes = nodesIn("eu", "us", "us", ...Array.from({ length: 300 }, () => "us"));
  let reads = 0;
  const counted = new Proxy(nodes, {
    get(target, name) {
      reads++;
      const value: unknown = Reflect.get(target, name);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
  const voters = ["n1", "n2", "n3"].map(nodeId);
  expect(nextSwap({ nodes: counted, settings }, voters, [...nodes.keys()])).toBeUndefined();
  expect(reads).toBeLessThan(3 * nodes.size);
});

it("leaves no region a majority alone, except home where there are only two", () => {
  const three = ["eu", "eu", "eu", "us", "ap"];
  expect(finalVoterRegions(three, ["n1", "n2", "n3"])).not.toEqual(["eu", "eu", "eu"]);
  const two = ["eu", "eu", "us", "us", "us"];
  expect(finalVoterRegions(two, ["n1", "n3", "n4"])).toEqual(["eu", "eu", "us"]);
});
