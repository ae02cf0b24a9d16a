// Holdfast's additional Raft rules R1–R9. Test names include the rule number.

import { describe, expect, it } from "vitest";
import { DecodeError, Reader, Writer } from "../../../src/base/binary.js";
import { utf8 } from "../../../src/base/bytes.js";
import { instant } from "../../../src/base/time.js";
import { index } from "../../../src/core/raft/log-entry.js";
import { logIndex, term } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";
import { append, heartbeat, ofKind, SingleNode, vote } from "./single-node.js";

const granted = { kind: "voteReply", preVote: false, granted: true } as const;
const preGranted = { kind: "voteReply", preVote: true, granted: true } as const;
const five = ["n1", "n2", "n3", "n4", "n5"];

describe("R1 one synced batch before anything that promises durability", () => {
  it("R1 term, vote and entries of one Ready are in one batch", () => {
    const node = new SingleNode();
    node.deliver("n2", 4, append([0, 0], [4, 4]));
    const before = node.node.disk.syncs;
    node.drain();
    expect(node.node.disk.syncs).toBe(before + 1);
    const batch = node.batches.at(-1);
    expect(batch?.hardState).toMatchObject({ term: 4, lastDurableIndex: 2 });
    expect(batch?.entries).toHaveLength(2);
  });

  it("R1 an acknowledgement of entries waits for the batch that holds them", () => {
    const node = new SingleNode();
    node.deliver("n2", 1, append([0, 0], [1]));
    expect(ofKind(node.node.begin(), "appendAccepted")).toEqual([]);
    expect(ofKind(node.node.begin(), "appendAccepted")).toEqual([]);
    node.node.persist();
    expect(ofKind(node.node.finish(), "appendAccepted")).toMatchObject([{ matchIndex: 1 }]);
  });

  it("R1 entries that arrive during a write are acknowledged only after the next batch", () => {
    const node = new SingleNode();
    node.deliver("n2", 1, append([0, 0], [1]));
    node.node.begin();
    node.deliver("n2", 1, append([1, 1], [1]));
    node.node.persist();
    expect(node.node.finish()).toMatchObject([{ matchIndex: 1 }]);
    expect(node.drain()).toMatchObject([{ matchIndex: 2 }]);
  });

  it("R1 a candidate asks for votes, and counts its own, only once its vote is durable", () => {
    const node = new SingleNode();
    node.timeOut();
    node.deliver("n2", 1, preGranted);
    expect(node.node.begin()).toEqual([]);
    node.deliver("n2", 1, granted);
    expect(node.status.role).toBe("candidate");
    node.node.persist();
    expect(ofKind(node.node.finish(), "vote")).toHaveLength(2);
    expect(node.status.role).toBe("leader");
  });

  it("R1 the end of an earlier batch does not make a later vote durable", () => {
    const node = new SingleNode({ voters: ["n1"] });
    node.node.crash();
    node.node.start(node.now);
    node.node.begin();
    while (node.status.role !== "candidate") {
      node.now = instant(node.now + 25);
      node.raft.tick(node.now);
    }
    node.node.persist();
    node.node.finish();
    expect(node.status.role).toBe("candidate");
    node.drain();
    expect(node.status.role).toBe("leader");
  });

  it("R1 a leader counts itself only for entries that it has synced", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.ack("n2", 1);
    node.raft.propose([utf8("a")], node.now);
    node.node.begin();
    node.raft.propose([utf8("b")], node.now);
    node.deliver("n2", 1, { kind: "appendAccepted", matchIndex: logIndex(2) });
    node.node.persist();
    node.node.finish();
    expect(node.status).toMatchObject({ commitIndex: 2, durableIndex: 2 });
    node.deliver("n2", 1, { kind: "appendAccepted", matchIndex: logIndex(3) });
    expect(node.status.commitIndex).toBe(2);
    node.drain();
    expect(node.status.commitIndex).toBe(3);
  });

  it("R1 a leader sends entries at once but counts itself only after its own batch", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.ack("n2", 1);
    node.ack("n3", 1);
    node.raft.propose([utf8("a")], node.now);
    expect(ofKind(node.node.begin(), "append")).toHaveLength(2);
    node.deliver("n2", 1, { kind: "appendAccepted", matchIndex: logIndex(2) });
    node.deliver("n3", 1, { kind: "appendAccepted", matchIndex: logIndex(2) });
    expect(node.status.commitIndex).toBe(1);
    node.node.persist();
    node.node.finish();
    expect(node.status.commitIndex).toBe(2);
  });

  it("R1 a truncation that overlaps a batch in flight is repaired by the next", () => {
    const node = new SingleNode({ log: [1] });
    node.deliver("n2", 2, append([1, 1], [2, 2, 2]));
    node.node.begin();
    node.deliver("n3", 3, append([2, 2], [3]));
    node.node.persist();
    node.node.finish();
    expect(node.status.durableIndex).toBe(2);
    node.drain();
    expect(node.batches.at(-1)).toMatchObject({ truncateFrom: 3 });
    node.node.crash();
    node.node.start(node.now);
    expect(node.terms).toEqual([1, 2, 3]);
  });
});

describe("R2 truncate only at a real conflict", () => {
  it("R2 an older, shorter append truncates nothing", () => {
    const node = new SingleNode({ log: [1, 1, 1, 1] });
    node.receive("n2", 1, append([1, 1], [1]));
    node.receive("n2", 1, append([0, 0], []));
    expect(node.terms).toEqual([1, 1, 1, 1]);
    expect(node.batches.every(({ truncateFrom }) => truncateFrom === undefined)).toBe(true);
  });

  it("R2 a truncation at or below the commit index stops the process", () => {
    const node = new SingleNode({ log: [1, 1, 1], commit: 2 });
    expect(() => node.receive("n2", 2, append([1, 1], [2]))).toThrow(/R2/);
  });

  it("R2 committed entries are protected even before they are durable locally", () => {
    const node = new SingleNode({ log: [1] });
    node.deliver("n2", 1, append([1, 1], [1, 1], 3));
    expect(node.status.commitIndex).toBe(1);
    expect(() => node.deliver("n3", 2, append([1, 1], [2]))).toThrow(/R2/);
  });
});

describe("R3 only entries of the current term commit by counting", () => {
  it("R3 a leader commits entries of earlier terms only with one of its own", () => {
    const node = new SingleNode({ log: [1, 1, 2] });
    node.becomeLeader();
    node.ack("n2", 3);
    node.ack("n3", 3);
    expect(node.status.commitIndex).toBe(0);
    node.ack("n3", 4);
    expect(node.status.commitIndex).toBe(4);
  });

  it("R3 learners are never counted", () => {
    const node = new SingleNode({ learners: ["n8", "n9"] });
    node.becomeLeader();
    node.ack("n8", 1);
    node.ack("n9", 1);
    expect(node.status.commitIndex).toBe(0);
  });

  it("R3 a learner does not campaign, but votes in case it has been promoted", () => {
    const node = new SingleNode({ voters: ["n2", "n3", "n4"], learners: ["n1"] });
    expect(node.advance(5000)).toEqual([]);
    expect(node.receive("n2", 9, vote([9, 9]))).toMatchObject([
      { kind: "voteReply", granted: true },
    ]);
    expect(node.status.role).toBe("learner");
  });
});

describe("R4 ReadIndex", () => {
  const heartbeatReply = (counter: number, inTerm = 1) =>
    ({ kind: "heartbeatReply", readToken: { term: term(inTerm), counter } }) as const;

  function leaderOf(voters: readonly string[]): SingleNode {
    const node = new SingleNode({ voters });
    node.becomeLeader();
    for (const name of voters) if (name !== "n1") node.ack(name, 1);
    return node;
  }

  it("R4 a read is confirmed by a quorum that answers its round", () => {
    const node = leaderOf(five);
    expect(node.raft.readIndex(77)).toBe(true);
    const tokens = ofKind(node.drain(), "heartbeat").map(({ readToken }) => readToken);
    expect(tokens).toEqual(Array(4).fill({ term: 1, counter: 1 }));
    node.receive("n2", 1, heartbeatReply(1));
    node.receive("n2", 1, heartbeatReply(1));
    expect(node.node.reads).toEqual([]);
    node.receive("n3", 1, heartbeatReply(1));
    expect(node.node.reads).toEqual([{ token: 77, outcome: "confirmed", index: 1 }]);
  });

  it("R4 requests share a round; those that come while it is in flight wait for the next", () => {
    const node = leaderOf(["n1", "n2", "n3"]);
    node.raft.readIndex(1);
    node.raft.readIndex(2);
    node.drain();
    node.raft.readIndex(3);
    expect(ofKind(node.drain(), "heartbeat")).toEqual([]);
    const next = node.receive("n2", 1, heartbeatReply(1));
    expect(node.node.reads.map(({ token }) => token)).toEqual([1, 2]);
    expect(ofKind(next, "heartbeat")[0]?.readToken).toEqual({ term: 1, counter: 2 });
    // A response to the earlier round does not confirm the later one.
    node.receive("n3", 1, heartbeatReply(1));
    expect(node.node.reads).toHaveLength(2);
    node.receive("n3", 1, heartbeatReply(2));
    expect(node.node.reads).toHaveLength(3);
  });

  it("R4 responses with an unknown or missing token are dropped", () => {
    const node = leaderOf(["n1", "n2", "n3"]);
    node.raft.readIndex(1);
    node.drain();
    node.receive("n2", 1, heartbeatReply(2));
    node.receive("n2", 1, heartbeatReply(1, 0));
    node.receive("n2", 1, { kind: "heartbeatReply", readToken: undefined });
    expect(node.node.reads).toEqual([]);
  });

  it("R4 nothing is confirmed before this term's no-op is committed", () => {
    const node = new SingleNode({ log: [1, 1] });
    node.becomeLeader();
    node.raft.readIndex(1);
    expect(ofKind(node.drain(), "heartbeat")).toEqual([]);
    const sent = node.ack("n2", 3);
    expect(ofKind(sent, "heartbeat", "n2")).toHaveLength(1);
    node.receive("n2", 2, heartbeatReply(1, 2));
    expect(node.node.reads).toEqual([{ token: 1, outcome: "confirmed", index: 3 }]);
  });

  it("R4 pending reads are aborted on step-down, and a follower accepts none", () => {
    const node = leaderOf(["n1", "n2", "n3"]);
    node.raft.readIndex(1);
    node.drain();
    node.raft.readIndex(2);
    node.receive("n2", 5, heartbeat);
    expect(node.node.reads).toEqual([
      { token: 1, outcome: "aborted" },
      { token: 2, outcome: "aborted" },
    ]);
    expect(node.raft.readIndex(3)).toBe(false);
  });

  it("R4 a lost round is retried with the heartbeats, under the same token", () => {
    const node = leaderOf(["n1", "n2", "n3"]);
    node.raft.readIndex(1);
    node.drain();
    const retried = ofKind(node.advance(100), "heartbeat", "n3");
    expect(retried[0]?.readToken).toEqual({ term: 1, counter: 1 });
  });

  it("R4 a group of one confirms at once", () => {
    const node = new SingleNode({ voters: ["n1"], learners: ["n2"] });
    node.becomeLeader();
    node.raft.readIndex(1);
    node.drain();
    expect(node.node.reads).toEqual([{ token: 1, outcome: "confirmed", index: 1 }]);
  });

  it("R4 a stale leader confirms no reads", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.isolate("n1");
    cluster.raft("n1").readIndex(5);
    cluster.run();
    cluster.advance(700, ["n2", "n3"]);
    expect(cluster.leader()?.id).not.toBe("n1");
    cluster.heal();
    cluster.run();
    cluster.advance(300);
    expect(cluster.node("n1").reads).toEqual([{ token: 5, outcome: "aborted" }]);
  });

  it("R4 more reads than the cap are refused", () => {
    const node = new SingleNode({ config: { maxPendingReads: 2 } });
    node.becomeLeader();
    expect([1, 2, 3].map((token) => node.raft.readIndex(token))).toEqual([true, true, false]);
  });
});

describe("R5 votes are denied while a leader is active", () => {
  it("R5 pre-votes are denied too", () => {
    const node = new SingleNode();
    node.receive("n2", 1, heartbeat);
    expect(node.receive("n3", 2, vote([9, 9], { preVote: true }))).toEqual([]);
  });

  it("R5 a leader denies them while it leads", () => {
    const node = new SingleNode();
    node.becomeLeader();
    expect(node.receive("n3", 9, vote([9, 9]))).toEqual([]);
    expect(node.status).toMatchObject({ role: "leader", term: 1 });
  });

  it("R5 the vote request of a leadership transfer passes", () => {
    const node = new SingleNode();
    node.receive("n2", 1, heartbeat);
    expect(node.receive("n3", 2, vote([9, 1], { transfer: true }))).toMatchObject([granted]);
  });

  it("R5 a node that returns from a partition causes no election", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.isolate("n3");
    cluster.advance(5000);
    expect(cluster.status("n3")).toMatchObject({ role: "preCandidate", term: 1 });
    cluster.heal();
    cluster.advance(1000);
    for (const name of ["n1", "n2", "n3"]) {
      expect(cluster.status(name)).toMatchObject({ term: 1, leader: "n1" });
    }
  });

  it("R5 a follower with a higher term can rejoin, because the leader steps down", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    const ahead = new SingleNode({ term: 9 });
    cluster.node("n3").crash();
    cluster.node("n3").disk = ahead.node.disk;
    cluster.restart("n3");
    cluster.advance(2000);
    expect(cluster.leader()?.raft.status().term).toBeGreaterThan(9);
  });

  it("R5 an election after a leader's death takes less than two longest timeouts", () => {
    for (let seed = 1; seed <= 50; seed++) {
      const cluster = new Cluster({ seed });
      cluster.elect("n1");
      cluster.crash("n1");
      const crashedAt = cluster.now;
      while (cluster.leader() === undefined) cluster.advance(25);
      expect(cluster.now - crashedAt, `seed ${seed}`).toBeLessThanOrEqual(1200);
    }
  });
});

describe("R12 a node with a slow disk", () => {
  /** A follower of n2 whose disk took 800 ms for an entry; the leader has just died. */
  const slowFollower = () => {
    const node = new SingleNode();
    node.deliver("n2", 1, append([0, 0], [1]));
    node.node.begin();
    for (let passed = 0; passed < 800; passed += 25) {
      node.now = instant(node.now + 25);
      node.raft.tick(node.now);
      node.deliver("n2", 1, heartbeat);
    }
    node.node.persist();
    node.node.finish();
    return node;
  };

  it("R12 campaigns soon if no other node does", () => {
    const node = slowFollower();
    expect(ofKind(node.advance(1500), "vote"), "others go first").toEqual([]);
    expect(ofKind(node.advance(1500), "vote")).not.toEqual([]);
  });

  it("R12 defers to other candidates while they campaign", () => {
    const node = slowFollower();
    for (let passed = 0; passed < 8000; passed += 500) {
      expect(ofKind(node.advance(500), "vote")).toEqual([]);
      node.receive("n3", 2, vote([1, 1], { preVote: true }));
    }
  });

  it("R12 does not defer to a candidate that it could not vote for", () => {
    const node = slowFollower();
    const sent = Array.from({ length: 6 }, () => {
      node.receive("n3", 2, vote([0, 0], { preVote: true }));
      return ofKind(node.advance(500), "vote");
    });
    expect(sent.flat()).not.toEqual([]);
  });
});

describe("R8 integer range", () => {
  it("R8 counters are safe integers with room above, decoded in one place", () => {
    const frame = (value: number) => new Reader(new Writer().varint(value).finish());
    expect(index.read(frame(2 ** 52))).toBe(2 ** 52);
    expect(() => index.read(frame(2 ** 52 + 1))).toThrow(DecodeError);
    expect(() => index.read(new Reader(new Uint8Array(8).fill(0xff)))).toThrow(DecodeError);
  });
});
