// Rule R9: a membership names {id, storeId}; the same id on another store is not that member.

import { describe, expect, it } from "vitest";
import { logIndex, term } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";
import { member } from "./sim-node.js";
import { ofKind, receivers, SingleNode, vote } from "./single-node.js";

const granted = { kind: "voteReply", preVote: false, granted: true } as const;
const refused = { kind: "voteReply", preVote: false, granted: false } as const;
const preGranted = { kind: "voteReply", preVote: true, granted: true } as const;
const five = ["n1", "n2", "n3", "n4", "n5"];

describe("R9 a voter with a different store id", () => {
  it("R9 its votes and pre-votes do not count", () => {
    const node = new SingleNode();
    node.timeOut();
    node.receive("n2", 1, preGranted, "empty");
    expect(node.status.role).toBe("preCandidate");
    node.receive("n3", 1, preGranted);
    node.receive("n2", 1, granted, "empty");
    expect(node.status.role).toBe("candidate");
    node.receive("n3", 1, granted);
    expect(node.status.role).toBe("leader");
  });

  it("R9 its acknowledgements do not count, but it receives entries", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.ack("n2", 1, "empty");
    expect(node.status).toMatchObject({ commitIndex: 0 });
    expect(node.status.peers[0]).toMatchObject({ storeMatches: false, matchIndex: 1 });
    expect(ofKind(node.propose("a"), "append", "n2")).toHaveLength(1);
    node.ack("n2", 2, "empty");
    expect(node.status.commitIndex).toBe(0);
    // The original store returns, with the entries that it had acknowledged.
    node.ack("n2", 1);
    expect(node.status.commitIndex).toBe(1);
    node.ack("n2", 1, "empty");
    expect(node.status.commitIndex).toBe(1);
  });

  it("R9 acknowledgements from its original store still count", () => {
    const node = new SingleNode({ voters: five });
    node.becomeLeader();
    node.ack("n2", 1);
    node.ack("n2", 0, "empty");
    node.ack("n3", 1);
    expect(node.status.commitIndex).toBe(1);
  });

  it("R9 it does not confirm reads", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.ack("n2", 1);
    node.raft.readIndex(1);
    node.drain();
    const reply = { kind: "heartbeatReply", readToken: { term: term(1), counter: 1 } } as const;
    node.receive("n3", 1, reply, "empty");
    expect(node.node.reads).toEqual([]);
  });

  it("R9 it does not count towards check-quorum", () => {
    const node = new SingleNode();
    node.becomeLeader();
    const reply = { kind: "heartbeatReply", readToken: undefined } as const;
    for (let i = 0; i < 7; i++) {
      node.advance(100);
      node.receive("n2", 1, reply, "empty");
    }
    expect(node.status.role).toBe("follower");
  });

  it("R9 it neither campaigns nor grants", () => {
    const node = new SingleNode({ store: "empty" });
    expect(node.advance(5000)).toEqual([]);
    expect(node.receive("n2", 9, vote([9, 9]))).toEqual([]);
    expect(node.receive("n2", 9, vote([9, 9], { preVote: true }))).toEqual([]);
    node.receive("n2", 9, { kind: "timeoutNow" });
    expect(node.status).toMatchObject({ role: "learner", votedFor: undefined });
  });

  it("R9 it times out a silent leader, as a voter does", () => {
    const heartbeat = { commitIndex: logIndex(0), commitTerm: term(0), readToken: undefined };
    for (const store of [undefined, "empty"]) {
      const node = new SingleNode(store === undefined ? {} : { store });
      node.receive("n2", 1, { kind: "heartbeat", ...heartbeat });
      expect(node.status.leader).toBe("n2");
      node.advance(1000);
      expect(node.status.leader).toBeUndefined();
    }
  });

  it("R9 it gets no vote, and its term is ignored", () => {
    const node = new SingleNode({ term: 3 });
    expect(node.receive("n2", 9, vote([9, 9]), "empty")).toEqual([]);
    expect(node.receive("n2", 9, vote([9, 9], { preVote: true }), "empty")).toEqual([]);
    node.receive("n2", 9, refused, "empty");
    expect(node.status).toMatchObject({ term: 3, droppedMessages: 1 });
  });

  it("R9 leadership is not transferred to it", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.ack("n2", 1, "empty");
    node.ack("n3", 1);
    expect(node.raft.transferLeadership(member("n2").id, node.now)).toBe(false);
    expect(node.raft.transferLeadership(member("n3").id, node.now)).toBe(true);
    expect(receivers(ofKind(node.drain(), "timeoutNow"))).toEqual(["n3"]);
  });

  it("R9 a group survives one lost disk, and the empty node follows without a vote", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.propose("n1", "a");
    cluster.run();
    cluster.node("n3").crash();
    cluster.add("n3", "empty");
    cluster.checker.restarted(member("n3").id);
    cluster.advance(1000);
    expect(cluster.node("n3").applied).toEqual(["a"]);
    expect(cluster.status("n3").role).toBe("learner");
    // Only one other valid voter remains, which is not a majority.
    cluster.crash("n2");
    cluster.propose("n1", "b");
    cluster.run();
    expect(cluster.node("n1").applied).toEqual(["a"]);
    cluster.advance(1000);
    expect(cluster.leader()).toBeUndefined();
  });
});
