// The behaviour that §§5–7 of the Raft paper require beyond Figure 2. Quorums of joint
// configurations (§6) are in quorum.test.ts.

import { describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import type { MessageOf } from "../../../src/core/raft/message.js";
import { makeSnapshot } from "../../../src/core/raft/snapshot.js";
import { logIndex, term } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";
import { member, membershipOf } from "./sim-node.js";
import { append, heartbeat, ofKind, receivers, SingleNode, vote } from "./single-node.js";

const granted = { kind: "voteReply", preVote: false, granted: true } as const;
const refused = { kind: "voteReply", preVote: false, granted: false } as const;

/** A group whose logs are given by their terms. */
function groupWithLogs(logs: Readonly<Record<string, readonly number[]>>, hardTerm: number) {
  const cluster = new Cluster({ voters: Object.keys(logs) });
  for (const [name, terms] of Object.entries(logs)) {
    const seeded = new SingleNode({ voters: Object.keys(logs), log: terms, term: hardTerm });
    cluster.node(name).crash();
    cluster.node(name).disk = seeded.node.disk;
    cluster.restart(name);
  }
  return cluster;
}

describe("§5.1 Raft basics", () => {
  it("adopts a higher term from a peer's message", () => {
    const node = new SingleNode({ term: 2 });
    node.receive("n2", 6, vote([0, 0]));
    expect(node.status.term).toBe(6);
  });

  it("steps down as candidate or leader on a response with a higher term", () => {
    const candidate = new SingleNode();
    candidate.campaign();
    candidate.receive("n2", 2, refused);
    expect(candidate.status).toMatchObject({ role: "follower", term: 2 });
    const leader = new SingleNode();
    leader.becomeLeader();
    leader.receive("n2", 2, { kind: "heartbeatReply", readToken: undefined });
    expect(leader.status).toMatchObject({ role: "follower", term: 2 });
  });

  it("answers votes and appends from an old term with its own term, and changes nothing", () => {
    const node = new SingleNode({ term: 5, log: [1] });
    expect(node.receive("n2", 4, vote([9, 4]))).toMatchObject([{ ...refused, term: 5 }]);
    expect(node.receive("n2", 4, append([1, 1], [4]))).toMatchObject([{ term: 5 }]);
    expect(node.terms).toEqual([1]);
    expect(node.status.leader).toBeUndefined();
  });
});

describe("§5.2 Leader election", () => {
  it("boots as a follower, even with a stored vote for itself", () => {
    expect(new SingleNode().status.role).toBe("follower");
    expect(new SingleNode({ term: 3, votedFor: "n1" }).status.role).toBe("follower");
  });

  it("does not campaign while heartbeats keep arriving", () => {
    const node = new SingleNode();
    for (let i = 0; i < 20; i++) {
      node.advance(250);
      node.receive("n3", 1, heartbeat);
    }
    expect(node.status).toMatchObject({ role: "follower", leader: "n3", term: 1 });
  });

  it("refuses a second candidate in a term in which it has voted", () => {
    const node = new SingleNode();
    expect(node.receive("n3", 1, vote([0, 0]))).toMatchObject([granted]);
    expect(node.receive("n2", 1, vote([0, 0]))).toMatchObject([refused]);
  });

  it("contacts every voter and learner as soon as it is elected", () => {
    const node = new SingleNode({ learners: ["n4"] });
    expect(receivers(ofKind(node.becomeLeader(), "append"))).toEqual(["n2", "n3", "n4"]);
  });

  it("abandons its campaign on a heartbeat of the same term", () => {
    const node = new SingleNode();
    node.campaign();
    node.receive("n3", 1, heartbeat);
    expect(node.status).toMatchObject({ role: "follower", leader: "n3" });
  });

  it("keeps campaigning and stores nothing on an append from an old term", () => {
    const node = new SingleNode({ term: 4 });
    node.campaign();
    node.receive("n3", 4, append([0, 0], [4]));
    expect(node.status).toMatchObject({ role: "candidate", term: 5, lastIndex: 0 });
  });

  it("times out at varying moments within the configured range", () => {
    const times = new Set<number>();
    for (let seed = 1; seed <= 30; seed++) {
      const cluster = new Cluster({ seed });
      while (cluster.status("n1").role === "follower") cluster.advance(25, ["n1"]);
      times.add(cluster.now);
    }
    expect(Math.min(...times)).toBeGreaterThanOrEqual(300);
    expect(Math.max(...times)).toBeLessThanOrEqual(625);
    expect(times.size).toBeGreaterThan(5);
  });

  it("elects a leader among five simultaneously started nodes, for every seed", () => {
    for (let seed = 1; seed <= 30; seed++) {
      const cluster = new Cluster({ seed, voters: ["n1", "n2", "n3", "n4", "n5"] });
      cluster.advance(2500);
      expect(cluster.leader(), `seed ${seed}`).toBeDefined();
    }
  });
});

describe("§5.3 Log replication", () => {
  it("sends a proposal to all followers without waiting for any response", () => {
    const node = new SingleNode({ voters: ["n1", "n2", "n3", "n4", "n5"] });
    node.becomeLeader();
    for (const name of ["n2", "n3", "n4", "n5"]) node.ack(name, 1);
    expect(receivers(ofKind(node.propose("a"), "append"))).toEqual(["n2", "n3", "n4", "n5"]);
  });

  it("catches a follower up after a long partition", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.isolate("n3");
    for (let i = 0; i < 50; i++) cluster.propose("n1", `w${i}`);
    cluster.advance(5000, ["n1", "n2"]);
    cluster.heal("n3");
    cluster.advance(1000, ["n1", "n2"]);
    expect(cluster.node("n3").applied).toHaveLength(50);
  });

  it("commits an entry of its term when three of five voters have it", () => {
    const node = new SingleNode({ voters: ["n1", "n2", "n3", "n4", "n5"] });
    node.becomeLeader();
    node.ack("n2", 1);
    expect(node.status.commitIndex).toBe(0);
    node.ack("n3", 1);
    expect(node.status.commitIndex).toBe(1);
  });

  it("commits and applies inherited entries together with its first own entry", () => {
    const node = new SingleNode({ log: [1, 1, 2] });
    node.becomeLeader();
    node.ack("n2", 4);
    expect(node.status.commitIndex).toBe(4);
    expect(node.node.applied).toEqual(["1/1", "2/1", "3/2"]);
  });

  it("announces a new commit index immediately, and again in heartbeats", () => {
    const node = new SingleNode();
    node.becomeLeader();
    // Sent immediately, not with the next heartbeat.
    expect(ofKind(node.ack("n2", 1), "commit", "n2")).toMatchObject([{ commitIndex: 1 }]);
    expect(ofKind(node.advance(100), "heartbeat", "n2")).toMatchObject([{ commitIndex: 1 }]);
  });

  it("applies committed commands on every node in the order proposed", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.propose("n1", "a", "b");
    cluster.propose("n1", "c");
    // No time passes: followers need no heartbeat to learn of the commit.
    cluster.run();
    for (const node of cluster.nodes.values()) expect(node.applied).toEqual(["a", "b", "c"]);
  });

  it("keeps its log as leader when it receives a conflicting append (Leader Append-Only)", () => {
    const node = new SingleNode({ log: [1, 1] });
    node.becomeLeader();
    node.propose("a");
    const before = node.terms;
    node.receive("n2", 2, append([1, 1], [2, 2]));
    expect(node.terms).toEqual(before);
    expect(node.status).toMatchObject({ role: "leader", droppedMessages: 1 });
  });

  it("repairs 50 conflicting entries of one term with at most two rejections", () => {
    const long = Array.from({ length: 50 }, () => 2);
    const cluster = groupWithLogs({ n1: [1, 1, 3], n2: [1, 1, 3], n3: [1, 1, ...long] }, 3);
    cluster.isolate("n3");
    cluster.elect("n1");
    cluster.heal();
    let rejected = 0;
    cluster.onDelivery = ({ kind }) => {
      if (kind === "appendRejected") rejected++;
    };
    cluster.advance(500, ["n1"]);
    expect(cluster.node("n3").log()).toEqual(cluster.node("n1").log());
    expect(rejected).toBeLessThanOrEqual(2);
  });

  it("converges the divergent logs of Figure 7 on the new leader's log", () => {
    const cluster = groupWithLogs(
      {
        n1: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
        n2: [1, 1, 1, 4, 4, 5, 5, 6, 6],
        n3: [1, 1, 1, 4],
        n4: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
        n5: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
        n6: [1, 1, 1, 4, 4, 4, 4],
        n7: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
      },
      7,
    );
    cluster.elect("n1");
    cluster.advance(500, ["n1"]);
    const terms = cluster
      .node("n1")
      .log()
      .map((entry) => entry.term);
    expect(terms).toEqual([1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8]);
    for (const node of cluster.nodes.values()) {
      expect(
        node.log().map((entry) => entry.term),
        node.id,
      ).toEqual(terms);
    }
  });
});

describe("§5.4 Safety", () => {
  it("compares a candidate's last term before its log length", () => {
    const node = new SingleNode({ log: [1, 1, 1, 2] });
    expect(node.receive("n2", 4, vote([9, 1]))).toMatchObject([refused]);
    expect(node.receive("n2", 5, vote([1, 3]))).toMatchObject([granted]);
  });

  it("refuses a candidate with the same last term but a shorter log", () => {
    const node = new SingleNode({ log: [1, 2, 2] });
    expect(node.receive("n2", 4, vote([2, 2]))).toMatchObject([refused]);
    expect(node.receive("n2", 5, vote([3, 2]))).toMatchObject([granted]);
  });

  it("leaves an inherited entry uncommitted even when a majority has it (Figure 8)", () => {
    const node = new SingleNode({ voters: ["n1", "n2", "n3", "n4", "n5"], log: [1, 2], term: 3 });
    node.becomeLeader();
    node.ack("n2", 2);
    node.ack("n3", 2);
    node.ack("n4", 2);
    expect(node.status.commitIndex).toBe(0);
    node.ack("n2", 3);
    node.ack("n3", 3);
    expect(node.status.commitIndex).toBe(3);
  });
});

describe("§5.5 Follower and candidate crashes", () => {
  it("delivers missed entries to a follower after its restart", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.crash("n3");
    cluster.propose("n1", "a");
    cluster.advance(1000);
    cluster.restart("n3");
    cluster.advance(300);
    expect(cluster.node("n3").applied).toEqual(["a"]);
  });

  it("answers a duplicate append identically, and stores and applies it only once", () => {
    const node = new SingleNode({ log: [1] });
    const body = append([1, 1], [1, 1], 2);
    const first = node.receive("n2", 1, body);
    expect(node.receive("n2", 1, body)).toEqual(first);
    expect(node.terms).toEqual([1, 1, 1]);
    expect(node.node.applied).toEqual(["1/1", "2/1"]);
  });
});

describe("§6 Cluster membership changes", () => {
  it("ignores a higher-term vote request shortly after a heartbeat", () => {
    const node = new SingleNode();
    node.receive("n2", 1, heartbeat);
    node.advance(275);
    expect(node.receive("n3", 9, vote([9, 9]))).toEqual([]);
    expect(node.status).toMatchObject({ term: 1, votedFor: undefined });
  });

  it("grants votes again once the leader has been silent for the shortest election timeout", () => {
    const node = new SingleNode();
    node.receive("n2", 1, heartbeat);
    node.advance(300);
    expect(node.receive("n3", 9, vote([9, 9]))).toMatchObject([granted]);
  });

  it("sends entries to learners, but commits nothing on their acknowledgements", () => {
    const node = new SingleNode({ voters: ["n1", "n2", "n3"], learners: ["n4", "n5"] });
    node.becomeLeader();
    node.ack("n4", 1);
    node.ack("n5", 1);
    expect(node.status.commitIndex).toBe(0);
    node.ack("n3", 1);
    expect(node.status.commitIndex).toBe(1);
    expect(ofKind(node.propose("a"), "append", "n4")).toHaveLength(1);
  });

  it("applies a membership change on append, and reverts it on truncation", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.ack("n2", 1);
    node.raft.proposeMembership({ kind: "addLearners", members: [member("n4")] }, node.now);
    const sent = node.drain();
    expect(node.status.membership.learners).toEqual([member("n4")]);
    expect(ofKind(sent, "append", "n4")).toHaveLength(1);
    // Another leader's log overwrites the entry, which reverts its effect.
    node.receive("n3", 2, append([1, 1], [2]));
    expect(node.status.membership.learners).toEqual([]);
  });
});

/** A chunk of a leader's snapshot at index 5 of term 2. */
function chunk(offset: number, length: number, state = "abcdefgh"): MessageOf<"snapshotChunk"> {
  const bytes = utf8(JSON.stringify([state]));
  const membership = membershipOf(["n1", "n2", "n3"], ["n9"]);
  const at = { lastIndex: logIndex(5), lastTerm: term(2), membership, state: bytes };
  const { meta } = makeSnapshot(at);
  const data = bytes.subarray(offset, offset + length);
  const { id: from, storeId: fromStoreId } = member("n2");
  const envelope = { from, fromStoreId, to: member("n1").id, term: term(3) };
  return { ...envelope, kind: "snapshotChunk", meta, offset, data };
}

describe("§7 Log compaction (Figure 13: InstallSnapshot RPC)", () => {
  it("1. installs nothing from an old term, and responds with its own", () => {
    const node = new SingleNode({ term: 4 });
    expect(node.receive("n2", 3, chunk(0, 100))).toMatchObject([{ term: 4 }]);
    expect(node.node.installs).toBe(0);
  });

  it("2. restarts the transfer on the first chunk of another snapshot", () => {
    const node = new SingleNode();
    node.receive("n2", 3, chunk(0, 4));
    // Chunks of different snapshots must not be mixed.
    node.receive("n2", 3, chunk(0, 4, "ABCDEFGH"));
    node.receive("n2", 3, chunk(4, 100, "ABCDEFGH"));
    expect(node.node.applied).toEqual(["ABCDEFGH"]);
  });

  it("3. assembles chunks in order, and requests the missing offset after a gap", () => {
    const node = new SingleNode();
    node.receive("n2", 3, chunk(0, 4));
    expect(node.receive("n2", 3, chunk(8, 100))).toMatchObject([{ nextOffset: 4 }]);
    node.receive("n2", 3, chunk(4, 100));
    expect(node.node.applied).toEqual(["abcdefgh"]);
  });

  it("4. acknowledges a partial snapshot without installing it", () => {
    const node = new SingleNode();
    const sent = node.receive("n2", 3, chunk(0, 4));
    expect(sent).toMatchObject([{ kind: "snapshotReply", lastIndex: 5, nextOffset: 4 }]);
    expect(node.node.installs).toBe(0);
  });

  it("5. recovers an installed snapshot after a crash", () => {
    const node = new SingleNode();
    const sent = node.receive("n2", 3, chunk(0, 100));
    expect(sent).toMatchObject([{ kind: "appendAccepted", matchIndex: 5 }]);
    node.node.crash();
    node.node.start(node.now);
    expect(node.status).toMatchObject({ snapshotIndex: 5, commitIndex: 5, appliedIndex: 5 });
    expect(node.node.applied).toEqual(["abcdefgh"]);
  });

  it("6. skips the install if its log already has the snapshot's last entry", () => {
    const node = new SingleNode({ log: [1, 1, 2, 2, 2, 2, 2], term: 3 });
    const sent = node.receive("n2", 3, chunk(0, 100));
    expect(sent).toMatchObject([{ kind: "appendAccepted", matchIndex: 5 }]);
    expect(node.status).toMatchObject({ lastIndex: 7, commitIndex: 5 });
    expect(node.node.installs).toBe(0);
  });

  it("7. purges a log that conflicts with the snapshot, in memory and on disk", () => {
    const node = new SingleNode({ log: [1, 1, 1, 1, 1, 1, 1], term: 3 });
    node.receive("n2", 3, chunk(0, 100));
    expect(node.status).toMatchObject({ lastIndex: 5, purgedIndex: 5 });
    expect(node.node.disk.entries.size).toBe(0);
  });

  it("8. replaces its applied state and membership with the snapshot's", () => {
    const node = new SingleNode({ log: [1, 1], commit: 2 });
    expect(node.node.applied).toEqual(["1/1", "2/1"]);
    node.receive("n2", 3, chunk(0, 100));
    expect(node.node.applied).toEqual(["abcdefgh"]);
    expect(node.status.membership.learners).toEqual([member("n9")]);
  });

  it("checks the first append after an install against the snapshot's position", () => {
    const node = new SingleNode();
    node.receive("n2", 3, chunk(0, 100));
    expect(node.receive("n2", 3, append([5, 3], [3]))).toMatchObject([{ kind: "appendRejected" }]);
    expect(node.receive("n2", 3, append([5, 2], [3]))).toMatchObject([{ matchIndex: 6 }]);
  });

  it("answers a snapshot below its commit index without reapplying anything", () => {
    const node = new SingleNode({ log: [1, 1, 1, 1, 1, 1, 1], commit: 6, term: 3 });
    const sent = node.receive("n2", 3, chunk(0, 100));
    expect(sent).toMatchObject([{ kind: "appendAccepted", matchIndex: 6 }]);
    expect(node.node.applied).toHaveLength(6);
  });

  it("falls back to a snapshot for a follower behind the compacted log", () => {
    const node = new SingleNode({ log: [1, 1, 1, 1] });
    node.becomeLeader();
    node.ack("n2", 5);
    node.node.compact();
    const rejected = { kind: "appendRejected", prevIndex: logIndex(4), hintIndex: logIndex(1) };
    const sent = node.receive("n3", 2, { ...rejected, kind: "appendRejected", hintTerm: term(1) });
    const [first] = ofKind(sent, "snapshotChunk", "n3");
    expect(first).toMatchObject({ offset: 0, meta: { lastIndex: 5, lastTerm: 2 } });
    expect(ofKind(sent, "append", "n3")).toEqual([]);
  });
});
