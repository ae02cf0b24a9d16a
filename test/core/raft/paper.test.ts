// One test for each rule in Figure 2 of the Raft paper. (Ongaro, Ousterhout: In Search of an
// Understandable Consensus Algorithm, extended version.) Where pre-vote or check-quorum precedes a
// rule, the test goes through it.

import { describe, expect, it } from "vitest";
import { logIndex } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";
import {
  append,
  entriesOf,
  heartbeat,
  ofKind,
  receivers,
  SingleNode,
  vote,
} from "./single-node.js";

const granted = { kind: "voteReply", preVote: false, granted: true } as const;
const refused = { kind: "voteReply", preVote: false, granted: false } as const;

/** A follower with no leader contact, so that R5 does not make it ignore vote requests. */
const follower = (initial = {}) => new SingleNode({ ...initial });

describe("Figure 2, State", () => {
  it("the term starts at 0 and never decreases", () => {
    const node = follower();
    expect(node.status.term).toBe(0);
    node.receive("n2", 5, heartbeat);
    expect(node.status.term).toBe(5);
    node.receive("n3", 4, heartbeat);
    expect(node.status.term).toBe(5);
  });

  it("a vote is recorded, and cleared when the term changes", () => {
    const node = follower();
    expect(node.status.votedFor).toBeUndefined();
    node.receive("n2", 1, vote([0, 0]));
    expect(node.status.votedFor).toBe("n2");
    node.receive("n3", 2, heartbeat);
    expect(node.status.votedFor).toBeUndefined();
  });

  it("entries are numbered from 1 and carry the proposing leader's term", () => {
    const node = follower({ voters: ["n1"] });
    node.becomeLeader();
    node.propose("a");
    expect(node.node.log().map(({ index, term }) => [index, term])).toEqual([
      [1, 1],
      [2, 1],
    ]);
    expect(node.node.applied).toEqual(["a"]);
  });

  it("a vote response is held back until the vote is synced", () => {
    const node = follower();
    node.deliver("n2", 3, vote([0, 0]));
    expect(ofKind(node.node.begin(), "voteReply")).toEqual([]);
    expect(node.node.outstanding?.hardState).toMatchObject({ term: 3, votedFor: "n2" });
    node.node.persist();
    expect(ofKind(node.node.finish(), "voteReply")).toMatchObject([{ to: "n2", granted: true }]);
  });

  it("term, vote and log survive a restart", () => {
    const node = follower({ log: [1, 1] });
    node.receive("n2", 3, vote([2, 1]));
    node.node.crash();
    node.node.start(node.now);
    expect(node.status).toMatchObject({ term: 3, votedFor: "n2", lastIndex: 2 });
  });

  it("the commit index starts at 0 and ignores a lower value from the leader", () => {
    const node = follower({ log: [1, 1, 1] });
    expect(node.status.commitIndex).toBe(0);
    node.receive("n2", 1, append([3, 1], [], 2));
    expect(node.status.commitIndex).toBe(2);
    node.receive("n2", 1, append([3, 1], [], 1));
    expect(node.status.commitIndex).toBe(2);
  });

  it("the applied index starts at 0 and follows the commit index", () => {
    const node = follower({ log: [1, 1, 1] });
    expect(node.status.appliedIndex).toBe(0);
    node.receive("n2", 1, append([3, 1], [], 2));
    expect(node.status.appliedIndex).toBe(2);
    expect(node.node.applied).toEqual(["1/1", "2/1"]);
  });

  it("a new leader first probes each follower at the end of its own log", () => {
    const node = follower({ log: [1, 1, 1] });
    const sent = ofKind(node.becomeLeader(), "append");
    expect(sent.map(({ prevIndex }) => prevIndex)).toEqual([3, 3]);
  });

  it("a follower's match index starts at 0 and ignores stale acknowledgements", () => {
    const node = follower({ log: [1, 1, 1] });
    node.becomeLeader();
    expect(node.status.peers.map(({ matchIndex }) => matchIndex)).toEqual([0, 0]);
    node.ack("n2", 4);
    node.ack("n2", 2);
    expect(node.status.peers.map(({ matchIndex }) => matchIndex)).toEqual([4, 0]);
  });
});

describe("Figure 2, AppendEntries RPC", () => {
  it("1. stores nothing from an old term, and responds with its own", () => {
    const node = follower({ term: 3, log: [1] });
    const sent = node.receive("n2", 2, append([1, 1], [2]));
    expect(ofKind(sent, "appendAccepted")).toEqual([]);
    expect(sent).toMatchObject([{ to: "n2", term: 3 }]);
    expect(node.terms).toEqual([1]);
  });

  it("2. rejects an append whose preceding entry is missing or has another term", () => {
    const node = follower({ log: [1, 2] });
    expect(node.receive("n2", 3, append([2, 3], [3]))).toMatchObject([{ kind: "appendRejected" }]);
    expect(node.receive("n2", 3, append([5, 3], [3]))).toMatchObject([{ kind: "appendRejected" }]);
    expect(node.terms).toEqual([1, 2]);
  });

  it("3. truncates its log from the first conflict, in memory and on disk", () => {
    const node = follower({ log: [1, 2, 2, 2] });
    node.receive("n2", 3, append([1, 1], [3]));
    expect(node.terms).toEqual([1, 3]);
    expect([...node.node.disk.entries.keys()]).toEqual([1, 2]);
  });

  it("4. stores only the missing suffix of an overlapping append", () => {
    const node = follower({ log: [1, 1, 1] });
    node.receive("n2", 1, append([1, 1], [1]));
    expect(node.terms).toEqual([1, 1, 1]);
    node.receive("n2", 1, append([1, 1], [1, 1, 1]));
    expect(node.terms).toEqual([1, 1, 1, 1]);
    expect(node.node.disk.entries.size).toBe(4);
  });

  it("5. commits no further than the append has verified its log", () => {
    const node = follower({ log: [1, 1, 1] });
    // The third entry is not known to match the leader's log.
    node.receive("n2", 2, append([1, 1], [1], 3));
    expect(node.status.commitIndex).toBe(2);
    node.receive("n2", 2, append([2, 1], [2], 3));
    expect(node.status.commitIndex).toBe(3);
  });
});

describe("Figure 2, RequestVote RPC", () => {
  it("1. refuses a candidate from an old term, and responds with its own", () => {
    const node = follower({ term: 3 });
    expect(node.receive("n2", 2, vote([9, 2]))).toMatchObject([{ ...refused, term: 3 }]);
  });

  it("2. votes for one candidate per term, even on a retry, and never for a lagging log", () => {
    const node = follower({ log: [1, 2] });
    expect(node.receive("n2", 3, vote([1, 2]))).toMatchObject([refused]);
    expect(node.receive("n3", 3, vote([2, 2]))).toMatchObject([granted]);
    expect(node.receive("n3", 3, vote([2, 2]))).toMatchObject([granted]);
    expect(node.receive("n2", 3, vote([5, 2]))).toMatchObject([refused]);
  });
});

describe("Figure 2, Rules for All Servers", () => {
  it("applies newly committed entries in order", () => {
    const node = follower({ log: [1, 1, 1] });
    node.receive("n2", 1, append([3, 1], [], 3));
    expect(node.node.applied).toEqual(["1/1", "2/1", "3/1"]);
  });

  it("steps down and adopts a higher term from an append, heartbeat or vote response", () => {
    for (const body of [append([0, 0], []), heartbeat, refused, granted]) {
      const node = follower();
      node.becomeLeader();
      node.receive("n2", 7, body);
      expect(node.status).toMatchObject({ term: 7, role: "follower" });
    }
  });
});

describe("Figure 2, Rules for Followers", () => {
  it("answers vote requests, appends and heartbeats", () => {
    const node = follower();
    expect(node.receive("n2", 1, vote([0, 0]))).toMatchObject([granted]);
    expect(node.receive("n2", 1, append([0, 0], [1]))).toMatchObject([{ kind: "appendAccepted" }]);
    expect(node.receive("n2", 1, heartbeat)).toMatchObject([{ kind: "heartbeatReply" }]);
  });

  it("campaigns after a silence, but appends and granted votes postpone that", () => {
    const silent = follower();
    silent.advance(625);
    expect(silent.status.role).toBe("preCandidate");

    const withLeader = follower();
    for (let i = 0; i < 10; i++) {
      withLeader.advance(200);
      withLeader.receive("n2", 1, append([0, 0], []));
    }
    expect(withLeader.status.role).toBe("follower");

    const voter = follower();
    for (let i = 1; i <= 10; i++) {
      voter.advance(200);
      voter.receive("n2", i, vote([0, 0]));
    }
    expect(voter.status).toMatchObject({ role: "follower", term: 10 });
  });
});

describe("Figure 2, Rules for Candidates", () => {
  it("campaigns in the next term", () => {
    const node = follower({ term: 4 });
    node.campaign();
    expect(node.status).toMatchObject({ role: "candidate", term: 5 });
  });

  it("persists its own vote with the new term", () => {
    const node = follower();
    node.campaign();
    expect(node.status.votedFor).toBe("n1");
    expect(node.batches.at(-1)?.hardState).toMatchObject({ term: 1, votedFor: "n1" });
  });

  it("waits a fresh timeout before campaigning again", () => {
    const node = follower();
    node.campaign();
    node.advance(275);
    expect(node.status).toMatchObject({ role: "candidate", term: 1 });
  });

  it("requests a vote from every peer, with its last index and term", () => {
    const node = follower({ voters: ["n1", "n2", "n3", "n4", "n5"], log: [1, 1] });
    const sent = ofKind(node.campaign(), "vote");
    expect(receivers(sent)).toEqual(["n2", "n3", "n4", "n5"]);
    expect(sent[0]).toMatchObject({ term: 2, lastIndex: 2, lastTerm: 1, preVote: false });
  });

  it("wins with three distinct votes of five", () => {
    const node = follower({ voters: ["n1", "n2", "n3", "n4", "n5"] });
    node.campaign();
    node.receive("n2", 1, granted);
    // A duplicate vote does not count twice.
    node.receive("n2", 1, granted);
    expect(node.status.role).toBe("candidate");
    node.receive("n3", 1, granted);
    expect(node.status.role).toBe("leader");
  });

  it("follows a peer that sends an append in the same term", () => {
    const node = follower();
    node.campaign();
    node.receive("n2", 1, append([0, 0], [1]));
    expect(node.status).toMatchObject({ role: "follower", leader: "n2", term: 1 });
  });

  it("campaigns again in a higher term after an undecided election", () => {
    const node = follower();
    node.campaign();
    node.campaign();
    expect(node.status).toMatchObject({ role: "candidate", term: 2 });
  });
});

describe("Figure 2, Rules for Leaders", () => {
  it("sends every follower a no-op entry once elected", () => {
    const node = follower();
    const sent = ofKind(node.becomeLeader(), "append");
    // Unlike in the paper, the initial heartbeats already carry the no-op entry of §8.
    expect(receivers(sent)).toEqual(["n2", "n3"]);
    expect(sent[0]?.entries).toMatchObject([{ index: 1, term: 1, kind: "noop" }]);
  });

  it("sends periodic heartbeats without any proposals", () => {
    const node = follower();
    node.becomeLeader();
    const beats = ofKind(node.advance(300), "heartbeat", "n2");
    expect(beats.length).toBeGreaterThanOrEqual(3);
    expect(beats.length).toBeLessThanOrEqual(5);
  });

  it("logs a proposal immediately, but applies it only once it is committed", () => {
    const node = follower();
    node.becomeLeader();
    node.ack("n2", 1);
    node.propose("a");
    expect(node.terms).toEqual([1, 1]);
    expect(node.node.applied).toEqual([]);
    node.ack("n2", 2);
    expect(node.node.applied).toEqual(["a"]);
  });

  it("pipelines each proposal after the entries already sent", () => {
    const node = follower();
    node.becomeLeader();
    node.ack("n2", 1);
    const [sent] = ofKind(node.propose("a", "b"), "append", "n2");
    expect(sent?.entries.map(({ index }) => index)).toEqual([2, 3]);
    expect(ofKind(node.propose("c"), "append", "n2")[0]).toMatchObject({ prevIndex: 3 });
  });

  it("advances a follower's progress on its acknowledgement", () => {
    const node = follower({ log: [1, 1] });
    node.becomeLeader();
    node.ack("n2", 3);
    expect(node.status.peers[0]).toMatchObject({ id: "n2", matchIndex: 3, nextIndex: 4 });
  });

  it("resends from the follower's hint after a rejection", () => {
    const node = follower({ log: [1, 1, 2, 2] });
    node.becomeLeader();
    const body = {
      kind: "appendRejected",
      prevIndex: logIndex(4),
      hintIndex: logIndex(1),
    } as const;
    const hintTerm = entriesOf(1, [1])[0]?.term;
    if (hintTerm === undefined) throw new Error("no term");
    const sent = node.receive("n2", 3, { ...body, hintTerm });
    expect(ofKind(sent, "append", "n2")).toMatchObject([{ prevIndex: 1, prevTerm: 1 }]);
    expect(ofKind(sent, "append", "n2")[0]?.entries).toHaveLength(4);
  });

  it("commits the highest entry of its own term that a quorum has", () => {
    const node = follower({ voters: ["n1", "n2", "n3", "n4", "n5"], log: [1, 1] });
    node.becomeLeader();
    node.propose("a");
    node.ack("n2", 4);
    expect(node.status.commitIndex).toBe(0);
    // A majority has index 2, but it is of an earlier term.
    node.ack("n3", 2);
    expect(node.status.commitIndex).toBe(0);
    node.ack("n3", 3);
    expect(node.status.commitIndex).toBe(3);
    node.ack("n4", 4);
    expect(node.status.commitIndex).toBe(4);
  });

  it("a group applies every command once on every node, in the same order", () => {
    const cluster = new Cluster();
    cluster.advance(1000);
    const leader = cluster.leader();
    expect(leader).toBeDefined();
    for (let i = 0; i < 20; i++) cluster.propose(leader?.id ?? "", `w${i}`);
    cluster.run();
    const commands = Array.from({ length: 20 }, (_, i) => `w${i}`);
    for (const node of cluster.nodes.values()) expect(node.applied).toEqual(commands);
  });
});
