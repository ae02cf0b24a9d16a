// When `node drain` and `node remove` consider a node's vote dispensable.
import { expect, it } from "vitest";
import { awaitSpareVote, voteNeedOf } from "../../cli/needed-vote.js";
import { type AdminClient, CacheError } from "../../src/sdk/index.js";

const all = ["n1", "n2", "n3"];

it.each([
  { need: "spare", voters: all },
  { need: "spare", voters: ["n1"] },
  { need: "needed", voters: ["n1", "n3"] },
  { need: "needed", voters: all, down: "n2" },
  { need: "needed", voters: all, removed: "n2" },
  { need: "needed", voters: all, lostVotes: ["n2"] },
  { need: "unknown", voters: ["n1"], outgoing: "n3" },
  { need: "uncommitted", voters: ["n1"], lastIndex: 8 },
])("judges the vote of n3: %j", ({ need, voters, lostVotes = [], lastIndex = 7, ...faults }) => {
  const peers = ["n2", "n3"].map((node) => {
    const voter = voters.includes(node) || node === faults.outgoing;
    return { node, voter, flow: "replicate", matchIndex: 7, nextIndex: 8 };
  });
  const nodes = all.map((id) => {
    const state = id === faults.removed ? "GONE" : "ACTIVE";
    return { id, pid: id === faults.down ? null : 1, state } as const;
  });
  const leader = { node: "n1", role: "leader", commitIndex: 7, lastIndex } as const;
  expect(voteNeedOf("n3", { ...leader, voters, peers, lostVotes }, nodes)).toBe(need);
});

it("gives up without an error if the cluster does not respond", async () => {
  const admin = { status: () => Promise.reject(new CacheError("NO_LEADER", "no response")) };
  expect(await awaitSpareVote(admin as unknown as AdminClient, "n3", 10)).toBe(false);
});
