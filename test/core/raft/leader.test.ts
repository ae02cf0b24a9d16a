// Leader behaviour other than replication: check-quorum, process pauses, leadership transfer and
// membership.

import { describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { instant } from "../../../src/base/time.js";
import { idleTimingFor } from "../../../src/core/raft/config.js";
import { logIndex, nodeId } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";
import { member } from "./sim-node.js";
import { append, heartbeat, ofKind, SingleNode, vote } from "./single-node.js";

const reply = { kind: "heartbeatReply", readToken: undefined } as const;

describe("check-quorum", () => {
  it("a leader without quorum contact for the maximum election timeout steps down", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.advance(575);
    expect(node.status.role).toBe("leader");
    node.advance(75);
    expect(node.status).toMatchObject({ role: "follower", leader: undefined, term: 1 });
  });

  it("a leader in contact with one of two followers stays leader", () => {
    const node = new SingleNode();
    node.becomeLeader();
    for (let i = 0; i < 20; i++) {
      node.advance(300);
      node.receive("n3", 1, reply);
    }
    expect(node.status.role).toBe("leader");
  });

  it("learners do not count towards the quorum", () => {
    const node = new SingleNode({ learners: ["n4", "n5"] });
    node.becomeLeader();
    for (let i = 0; i < 4; i++) {
      node.advance(200);
      for (const name of ["n4", "n5"]) node.receive(name, 1, reply);
    }
    expect(node.status.role).toBe("follower");
  });
});

describe("heartbeats", () => {
  const heartbeatCount = (sent: readonly { readonly kind: string }[]) =>
    sent.filter(({ kind }) => kind === "heartbeat").length;

  it("go to every follower once an interval", () => {
    const node = new SingleNode();
    node.becomeLeader();
    expect(heartbeatCount(node.advance(300))).toBe(2 * 4);
  });

  it("are skipped right after a ReadIndex round, but never far apart", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.receive("n2", 1, { kind: "appendAccepted", matchIndex: logIndex(1) });
    node.advance(50);
    expect(node.raft.readIndex(1)).toBe(true);
    expect(heartbeatCount(node.drain())).toBe(2);
    expect(heartbeatCount(node.advance(25)), "the interval ends 25 ms after the round").toBe(0);
    expect(heartbeatCount(node.advance(75)), "and the next one is due").toBe(2);
  });

  it("slow down while all followers are caught up and responding", () => {
    const node = new SingleNode();
    node.becomeLeader();
    const caughtUp = { kind: "appendAccepted", matchIndex: logIndex(1) } as const;
    node.receive("n2", 1, caughtUp);
    expect(heartbeatCount(node.advance(300)), "n3 lacks an entry").toBe(2 * 4);
    node.receive("n3", 1, caughtUp);
    const kinds: string[] = [];
    for (let passed = 0; passed < 600; passed += 25) {
      for (const from of ["n2", "n3"]) node.receive(from, 1, reply);
      kinds.push(...node.advance(25).flatMap(({ kind, to }) => (to === "n2" ? kind : [])));
    }
    expect(kinds.slice(-6)).toEqual(Array(6).fill("heartbeat"));
    expect(kinds.length).toBeLessThanOrEqual(7);
    node.raft.propose([utf8("a")], node.now);
    node.drain();
    expect(heartbeatCount(node.advance(300)), "an entry is in flight").toBeGreaterThanOrEqual(
      2 * 3,
    );
  });

  it("speed up again once a follower misses one", () => {
    const node = new SingleNode();
    node.raft.setTiming(idleTimingFor(1000, false));
    node.becomeLeader();
    const caughtUp = { kind: "appendAccepted", matchIndex: logIndex(1) } as const;
    for (const from of ["n2", "n3"]) node.receive(from, 1, caughtUp);
    const heartbeatsIn600Ms = (responders: readonly string[]): number => {
      let count = 0;
      for (let passed = 0; passed < 600; passed += 25) {
        for (const from of responders) node.receive(from, 1, reply);
        count += heartbeatCount(node.advance(25)) / 2;
      }
      return count;
    };
    expect(heartbeatsIn600Ms(["n2", "n3"])).toBe(3);
    heartbeatsIn600Ms(["n2"]);
    expect(heartbeatsIn600Ms(["n2"])).toBe(8);
  });
});

describe("a ReadIndex request that carries the member's term", () => {
  const requester = (name: string) => member(name);

  it("needs no round if the member and the leader form a quorum", () => {
    const node = new SingleNode({ learners: ["n4"] });
    node.becomeLeader();
    const { term } = node.status;
    expect(
      node.raft.readIndexFor(requester("n2"), term),
      "nothing is committed yet",
    ).toBeUndefined();
    node.receive("n2", 1, { kind: "appendAccepted", matchIndex: logIndex(1) });
    expect(node.raft.readIndexFor(requester("n2"), term)).toBe(1);
    expect(node.raft.readIndexFor(requester("n2"), (term - 1) as typeof term)).toBeUndefined();
    expect(node.raft.readIndexFor(requester("n4"), term), "a learner").toBeUndefined();
    expect(node.raft.readIndexFor(requester("n1"), term), "the leader alone").toBeUndefined();
    const impostor = { ...requester("n2"), storeId: requester("n3").storeId };
    expect(node.raft.readIndexFor(impostor, term), "another store").toBeUndefined();
  });

  it("needs a round if they do not, or if the node is not the leader", () => {
    const node = new SingleNode({ voters: ["n1", "n2", "n3", "n4", "n5"] });
    expect(node.raft.readIndexFor(requester("n2"), node.status.term)).toBeUndefined();
    node.becomeLeader();
    for (const name of ["n2", "n3"]) {
      node.receive(name, 1, { kind: "appendAccepted", matchIndex: logIndex(1) });
    }
    expect(node.status.commitIndex).toBe(1);
    expect(node.raft.readIndexFor(requester("n2"), node.status.term)).toBeUndefined();
  });
});

describe("process pauses", () => {
  it("a resumed leader gives its followers time to respond before stepping down", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.now = instant(node.now + 5000);
    node.raft.tick(node.now);
    expect(node.status.role).toBe("leader");
    node.advance(650);
    expect(node.status.role).toBe("follower");
  });

  it("a resumed follower processes pending messages before campaigning", () => {
    const node = new SingleNode();
    node.receive("n2", 1, heartbeat);
    node.now = instant(node.now + 5000);
    node.raft.tick(node.now);
    expect(node.drain()).toEqual([]);
    node.receive("n2", 1, heartbeat);
    node.advance(275);
    expect(node.status).toMatchObject({ role: "follower", leader: "n2" });
  });
});

describe("pre-vote", () => {
  it("a request changes no term or vote", () => {
    const node = new SingleNode({ term: 4 });
    const sent = ofKind(node.timeOut(), "vote");
    expect(sent).toMatchObject([
      { preVote: true, term: 5 },
      { preVote: true, term: 5 },
    ]);
    expect(node.status).toMatchObject({ term: 4, votedFor: undefined });
    expect(node.batches.every(({ hardState }) => hardState === undefined)).toBe(true);
  });

  it("a grant records no vote and does not reset the election timer", () => {
    const node = new SingleNode();
    node.advance(275);
    const granted = { kind: "voteReply", preVote: true, granted: true, term: 1 };
    expect(node.receive("n2", 1, vote([0, 0], { preVote: true }))).toMatchObject([granted]);
    expect(node.receive("n3", 1, vote([0, 0], { preVote: true }))).toMatchObject([granted]);
    expect(node.status).toMatchObject({ term: 0, votedFor: undefined });
    node.advance(350);
    expect(node.status.role).toBe("preCandidate");
  });

  it("is refused to a log that is behind, with the voter's own term", () => {
    const node = new SingleNode({ log: [1, 2], term: 6 });
    expect(node.receive("n2", 7, vote([1, 1], { preVote: true }))).toMatchObject([
      { granted: false, term: 6 },
    ]);
    expect(node.receive("n2", 3, vote([9, 2], { preVote: true }))).toMatchObject([
      { granted: false, term: 6 },
    ]);
  });

  it("a late grant from an earlier round is ignored", () => {
    const node = new SingleNode();
    node.timeOut();
    node.receive("n2", 5, heartbeat);
    node.receive("n2", 1, { kind: "voteReply", preVote: true, granted: true });
    expect(node.status).toMatchObject({ role: "follower", term: 5 });
  });
});

describe("leadership transfer", () => {
  it("the target is notified once it has caught up, and wins immediately", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.propose("n1", "a");
    const from = cluster.now;
    expect(cluster.raft("n1").transferLeadership(nodeId("n2"), cluster.now)).toBe(true);
    cluster.run();
    expect(cluster.now).toBe(from);
    expect(cluster.status("n2")).toMatchObject({ role: "leader", term: 2 });
    expect(cluster.node("n2").applied).toEqual(["a"]);
    expect(cluster.status("n1")).toMatchObject({ role: "follower", leader: "n2" });
  });

  it("blocks proposals, and is aborted after the maximum election timeout", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.isolate("n2");
    cluster.raft("n1").transferLeadership(nodeId("n2"), cluster.now);
    cluster.run();
    expect(cluster.propose("n1", "a")).toEqual({ ok: false, reason: "TRANSFERRING" });
    expect(cluster.raft("n1").transferLeadership(nodeId("n3"), cluster.now)).toBe(false);
    cluster.advance(700, ["n1"]);
    expect(cluster.propose("n1", "a")).toMatchObject({ ok: true });
    expect(cluster.status("n1")).toMatchObject({ role: "leader", transferee: undefined });
  });

  it("a lost message to the successor is sent again", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.run();
    let lost = 0;
    cluster.shouldDrop = ({ kind }) => kind === "timeoutNow" && lost++ === 0;
    cluster.raft("n1").transferLeadership(nodeId("n3"), cluster.now);
    cluster.advance(200);
    expect(lost).toBeGreaterThan(0);
    expect(cluster.leader()?.id).toBe("n3");
  });

  it("cannot target the leader, a learner or an unknown node, or start on a follower", () => {
    const cluster = new Cluster({ learners: ["n4"] });
    cluster.elect("n1");
    for (const name of ["n1", "n4", "n7"]) {
      expect(cluster.raft("n1").transferLeadership(nodeId(name), cluster.now), name).toBe(false);
    }
    expect(cluster.raft("n2").transferLeadership(nodeId("n1"), cluster.now)).toBe(false);
  });
});

describe("membership", () => {
  it("a learner is added, caught up and removed", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.propose("n1", "a");
    cluster.run();
    cluster.add("n4");
    const added = { kind: "addLearners", members: [member("n4")] } as const;
    expect(cluster.raft("n1").proposeMembership(added, cluster.now)).toMatchObject({ ok: true });
    cluster.run();
    expect(cluster.node("n4").applied).toEqual(["a"]);
    expect(cluster.status("n2").membership.learners).toEqual([member("n4")]);
    const removed = { kind: "removeLearner", id: nodeId("n4") } as const;
    cluster.raft("n1").proposeMembership(removed, cluster.now);
    cluster.propose("n1", "b");
    cluster.run();
    expect(cluster.status("n1").peers.map(({ id }) => id)).toEqual(["n2", "n3"]);
    expect(cluster.node("n4").applied).toEqual(["a"]);
  });

  it("one change at a time, and none before this term's no-op is committed", () => {
    const node = new SingleNode();
    node.becomeLeader();
    const change = (name: string) =>
      node.raft.proposeMembership({ kind: "addLearners", members: [member(name)] }, node.now);
    expect(change("n4")).toEqual({ ok: false, reason: "CHANGE_IN_FLIGHT" });
    node.ack("n2", 1);
    expect(change("n4")).toMatchObject({ ok: true });
    expect(change("n5")).toEqual({ ok: false, reason: "CHANGE_IN_FLIGHT" });
    node.drain();
    node.ack("n2", 2);
    expect(change("n5")).toMatchObject({ ok: true });
  });

  it("an invalid change is refused, as is any change on a follower", () => {
    const node = new SingleNode({ learners: ["n4"] });
    const changes = [
      { kind: "addLearners", members: [member("n2")] },
      { kind: "addLearners", members: [member("n4")] },
      { kind: "addLearners", members: [member("n5"), member("n5")] },
      { kind: "removeLearner", id: nodeId("n2") },
      { kind: "rebindLearner", member: member("n3", "other") },
    ] as const;
    expect(node.raft.proposeMembership(changes[0], node.now)).toMatchObject({
      reason: "NOT_LEADER",
    });
    node.becomeLeader();
    node.ack("n2", 1);
    for (const change of changes) {
      expect(node.raft.proposeMembership(change, node.now)).toMatchObject({
        reason: "INVALID_CHANGE",
      });
    }
  });

  it("a learner with a new store id restarts replication", () => {
    const node = new SingleNode({ learners: ["n4"] });
    node.becomeLeader();
    node.ack("n2", 1);
    node.ack("n4", 1);
    const rebound = { kind: "rebindLearner", member: member("n4", "new") } as const;
    expect(node.raft.proposeMembership(rebound, node.now)).toMatchObject({ ok: true });
    node.drain();
    expect(node.status.peers.find(({ id }) => id === "n4")).toMatchObject({
      flow: "probe",
      matchIndex: 0,
      storeMatches: true,
    });
  });

  it("survives restarts and snapshots", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.run();
    const added = { kind: "addLearners", members: [member("n4")] } as const;
    cluster.raft("n1").proposeMembership(added, cluster.now);
    cluster.run();
    cluster.crash("n2");
    cluster.restart("n2");
    expect(cluster.status("n2").membership.learners).toEqual([member("n4")]);
    cluster.advance(200);
    cluster.node("n2").compact();
    cluster.crash("n2");
    cluster.restart("n2");
    expect(cluster.status("n2").membership.learners).toEqual([member("n4")]);
  });
});

describe("proposals", () => {
  it("are accepted only by the leader", () => {
    const node = new SingleNode();
    expect(node.raft.propose([utf8("a")], node.now)).toEqual({ ok: false, reason: "NOT_LEADER" });
    node.receive("n2", 1, append([0, 0], [1]));
    expect(node.raft.propose([utf8("a")], node.now)).toEqual({ ok: false, reason: "NOT_LEADER" });
  });

  it("get their index and term", () => {
    const node = new SingleNode();
    node.becomeLeader();
    const first = node.raft.propose([utf8("a"), utf8("b")], node.now);
    expect(first).toEqual({ ok: true, firstIndex: 2, term: 1 });
    const second = node.raft.propose([utf8("c")], node.now);
    expect(second).toEqual({ ok: true, firstIndex: 4, term: 1 });
  });
});
