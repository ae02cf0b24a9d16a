// Voter changes use joint consensus (§6): both majorities are required, any leader continues the
// change, and changes without a quorum are refused.
import { describe, expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { planVoters } from "../../../src/core/raft/voter-change.js";
import { nodeId } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";

function startChange(voters: readonly string[]): Cluster {
  const cluster = new Cluster({ learners: ["n4", "n5"] });
  cluster.elect("n1");
  cluster.run();
  const change = { kind: "changeVoters", voters: voters.map(nodeId) } as const;
  expect(cluster.raft("n1").proposeMembership(change, cluster.now)).toMatchObject({ ok: true });
  return cluster;
}

const votersOf = (cluster: Cluster, name: string) =>
  cluster.status(name).membership.voters.map(({ id }) => id);

describe("a change of voters", () => {
  it("goes through a joint configuration, and demoted voters become learners", () => {
    const cluster = startChange(["n1", "n2", "n4"]);
    cluster.run();
    const joint = cluster.status("n1").membership;
    expect(joint.votersOutgoing?.map(({ id }) => id)).toEqual(["n1", "n2", "n3"]);
    cluster.raft("n1").proposeMembership({ kind: "leaveJoint" }, cluster.now);
    cluster.run();
    expect(votersOf(cluster, "n4")).toEqual(["n1", "n2", "n4"]);
    expect(cluster.status("n3").membership.learners.map(({ id }) => id)).toContain("n3");
  });

  it("commits nothing while either majority is unavailable", () => {
    const cluster = startChange(["n1", "n4", "n5"]);
    cluster.shouldDrop = ({ to }) => to === "n4" || to === "n5";
    cluster.run();
    const before = cluster.status("n1").commitIndex;
    cluster.propose("n1", "a");
    cluster.run();
    expect(cluster.status("n1").commitIndex).toBe(before);
  });

  it("cannot remove the leader, which must transfer leadership first", () => {
    const cluster = new Cluster({ learners: ["n4"] });
    cluster.elect("n1");
    cluster.run();
    const change = { kind: "changeVoters", voters: ["n2", "n3", "n4"].map(nodeId) } as const;
    expect(cluster.raft("n1").proposeMembership(change, cluster.now)).toEqual({
      ok: false,
      reason: "LEADER_LEAVES",
    });
  });
});

describe("planVoters", () => {
  const request = { add: [], remove: [], force: false };
  const plan = (cluster: Cluster, more: Partial<Parameters<typeof planVoters>[2]>) =>
    planVoters(
      cluster.status("n1"),
      nodeId("n1"),
      { ...request, ...more },
      instant(cluster.now - 500),
    );

  it("refuses a change without a reachable quorum, unless forced", () => {
    const cluster = new Cluster({ learners: ["n4"] });
    cluster.elect("n1");
    cluster.run();
    cluster.crash("n3");
    cluster.advance(1000);
    expect(plan(cluster, { remove: [nodeId("n2")] })).toEqual({
      ok: false,
      reason: "the change would lose the quorum: a quorum needs 2 of n1, n3; responding: n1",
    });
    expect(plan(cluster, { remove: [nodeId("n2")], force: true })).toMatchObject({ ok: true });
    const replaced = plan(cluster, { add: [nodeId("n4")], remove: [nodeId("n3")] });
    expect(replaced).toEqual({ ok: true, voters: ["n1", "n2", "n4"] });
  });

  it("refuses unknown nodes, adding a voter twice and removing a non-voter", () => {
    const cluster = new Cluster({ learners: ["n4"] });
    cluster.elect("n1");
    cluster.run();
    expect(plan(cluster, { add: [nodeId("n9")] })).toMatchObject({ ok: false });
    expect(plan(cluster, { add: [nodeId("n2")] })).toMatchObject({ ok: false });
    expect(plan(cluster, { remove: [nodeId("n4")] })).toMatchObject({ ok: false });
  });
});
