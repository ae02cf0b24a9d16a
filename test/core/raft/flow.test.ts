// Batching and flow control: many proposals share few syncs and appends, and an unresponsive
// follower uses no more than the configured limits.

import { describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { defaultRaftConfig } from "../../../src/core/raft/config.js";
import { entryBytes } from "../../../src/core/raft/log-entry.js";
import { logIndex } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";
import { append, ofKind, SingleNode } from "./single-node.js";

describe("batching", () => {
  it("1,000 concurrent proposals take fewer than 100 syncs", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.run();
    const syncs = () => [...cluster.nodes.values()].map((node) => node.disk.syncs);
    const before = syncs();
    let appends = 0;
    cluster.onDelivery = ({ kind }) => {
      if (kind === "append") appends++;
    };
    // 1,000 clients, each with one proposal, arriving 20 at a time between two turns of the driver.
    for (let turn = 0; turn < 50; turn++) {
      for (let i = 0; i < 20; i++) cluster.propose("n1", `w${turn * 20 + i}`);
      cluster.settle();
      cluster.deliverNext();
    }
    cluster.run();
    for (const node of cluster.nodes.values()) expect(node.applied).toHaveLength(1000);
    for (const [i, count] of syncs().entries()) expect(count - (before[i] ?? 0)).toBeLessThan(100);
    // Two followers; each turn may also announce a commit.
    expect(appends).toBeLessThan(400);
  });

  it("proposals between two Readys share one batch and one append per follower", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.ack("n2", 1);
    const before = node.node.batchesWithEntries;
    for (let i = 0; i < 100; i++) node.raft.propose([utf8(`w${i}`)], node.now);
    const appends = ofKind(node.drain(), "append", "n2");
    expect(appends).toHaveLength(1);
    expect(appends[0]?.entries).toHaveLength(100);
    expect(node.node.batchesWithEntries).toBe(before + 1);
  });

  it("proposals made during a write all join the next batch", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.raft.propose([utf8("a")], node.now);
    node.node.begin();
    for (let i = 0; i < 50; i++) node.raft.propose([utf8(`w${i}`)], node.now);
    node.node.persist();
    node.node.finish();
    node.drain();
    expect(node.batches.at(-1)?.entries).toHaveLength(50);
  });
});

describe("caps", () => {
  const config = {
    maxInflightMessages: 8,
    maxInflightBytes: 10_000,
    maxAppendBytes: 3000,
    maxUncommittedBytes: 50_000,
  };

  it("in-flight and buffered entries for a paused follower stay within the limits", () => {
    const cluster = new Cluster({ config });
    cluster.elect("n1");
    cluster.run();
    const before = { messages: 0, bytes: 0 };
    cluster.shouldDrop = ({ to }) => to === "n3";
    const inFlight = { ...before };
    cluster.onDelivery = (message) => {
      if (message.to !== "n3" || message.kind !== "append" || message.entries.length === 0) return;
      inFlight.messages++;
      for (const entry of message.entries) inFlight.bytes += entryBytes(entry);
    };
    let longest = 0;
    for (let i = 0; i < 2000; i++) {
      cluster.propose("n1", "x".repeat(500));
      cluster.run();
      if (i % 100 === 99) for (const name of ["n1", "n2"]) cluster.node(name).compact(50);
      longest = Math.max(longest, cluster.node("n1").log().length);
      const peer = cluster.status("n1").peers.find(({ id }) => id === "n3");
      expect(peer?.inflightMessages).toBeLessThanOrEqual(config.maxInflightMessages);
      expect(peer?.inflightBytes).toBeLessThanOrEqual(config.maxInflightBytes);
    }
    expect(inFlight.bytes).toBeLessThanOrEqual(config.maxInflightBytes);
    expect(longest).toBeLessThanOrEqual(151);
    expect(cluster.node("n2").applied).toHaveLength(2000);
    // Heartbeats continue but appends do not, even after a long time.
    cluster.advance(3000);
    expect(inFlight.bytes).toBeLessThanOrEqual(config.maxInflightBytes);
    cluster.shouldDrop = () => false;
    cluster.advance(1000);
    expect(cluster.node("n3").applied).toHaveLength(2000);
  });

  it("a snapshot to a paused follower has at most four chunks in flight", () => {
    const cluster = new Cluster({ config: { snapshotChunkBytes: 100 } });
    cluster.elect("n1");
    cluster.isolate("n3");
    for (let i = 0; i < 50; i++) cluster.propose("n1", "x".repeat(100));
    cluster.run();
    cluster.node("n1").compact();
    cluster.heal();
    let chunks = 0;
    cluster.shouldDrop = ({ kind }) => kind === "snapshotReply";
    cluster.onDelivery = ({ kind }) => {
      if (kind === "snapshotChunk") chunks++;
    };
    cluster.advance(100);
    expect(chunks).toBe(defaultRaftConfig.maxInflightChunks);
  });

  it("uncommitted bytes are capped: further proposals are refused until some commit", () => {
    const node = new SingleNode({ config });
    node.becomeLeader();
    node.ack("n2", 1);
    let accepted = 0;
    while (node.raft.propose([new Uint8Array(968)], node.now).ok) accepted++;
    expect(accepted).toBe(50);
    expect(node.raft.propose([utf8("")], node.now)).toEqual({ ok: false, reason: "OVERLOADED" });
    expect(node.status.uncommittedBytes).toBe(config.maxUncommittedBytes);
    node.drain();
    node.ack("n2", 11);
    expect(node.status.uncommittedBytes).toBe(40_000);
    expect(node.raft.propose([new Uint8Array(968)], node.now).ok).toBe(true);
  });

  it("a proposal is accepted or refused as a whole", () => {
    const node = new SingleNode({ config });
    node.becomeLeader();
    const big = Array.from({ length: 60 }, () => new Uint8Array(968));
    const last = node.status.lastIndex;
    expect(node.raft.propose(big, node.now)).toEqual({ ok: false, reason: "OVERLOADED" });
    expect(node.status.lastIndex).toBe(last);
  });

  it("the count of uncommitted bytes returns to zero, even across leader changes", () => {
    const cluster = new Cluster({ config });
    cluster.elect("n1");
    for (let i = 0; i < 20; i++) cluster.propose("n1", `w${i}`);
    cluster.settle();
    cluster.raft("n1").transferLeadership(cluster.node("n2").id, cluster.now);
    cluster.run();
    cluster.advance(500);
    expect(cluster.leader()?.id).toBe("n2");
    for (const name of ["n1", "n2", "n3"]) expect(cluster.status(name).uncommittedBytes).toBe(0);
  });

  it("appends are limited to maxAppendBytes, and a larger entry is sent alone", () => {
    const node = new SingleNode({ config });
    node.becomeLeader();
    node.ack("n2", 1);
    node.raft.propose([new Uint8Array(1000), new Uint8Array(1000)], node.now);
    node.raft.propose([new Uint8Array(1000), new Uint8Array(5000)], node.now);
    const sizes = ofKind(node.drain(), "append", "n2").map(({ entries }) => entries.length);
    expect(sizes).toEqual([2, 1, 1]);
  });

  it("an entry larger than the remaining window waits until the window is empty", () => {
    const node = new SingleNode({ config: { ...config, maxInflightBytes: 4000 } });
    node.becomeLeader();
    node.ack("n2", 1);
    node.raft.propose([new Uint8Array(1000), new Uint8Array(9000)], node.now);
    expect(ofKind(node.drain(), "append", "n2")).toHaveLength(1);
    expect(ofKind(node.ack("n2", 2), "append", "n2")[0]?.entries).toMatchObject([{ index: 3 }]);
  });

  it("returns at most maxCommittedPerTake entries to apply at once", () => {
    const node = new SingleNode({ config: { maxCommittedPerTake: 10 } });
    node.becomeLeader();
    for (let i = 0; i < 35; i++) node.raft.propose([utf8(`w${i}`)], node.now);
    node.drain();
    node.node.appliedCounts = [];
    node.ack("n2", 36);
    expect(node.node.appliedCounts).toEqual([10, 10, 10, 6]);
    expect(node.node.applied).toHaveLength(35);
  });

  it("reports a role change before entries committed under it", () => {
    const node = new SingleNode({ log: [1] });
    node.node.appliedCounts = [];
    node.deliver("n2", 2, append([1, 1], [], 1));
    expect(node.status.commitIndex).toBe(1);
    node.node.begin();
    node.node.persist();
    node.node.begin();
    expect(node.node.appliedCounts).toEqual([]);
    node.node.finish();
    expect(node.node.roles.at(-1)).toMatchObject({ leader: "n2", term: 2 });
    expect(node.node.appliedCounts).toEqual([1]);
  });

  it("lets committed entries be applied while a later batch is written", () => {
    const node = new SingleNode();
    node.becomeLeader();
    node.raft.propose([utf8("first")], node.now);
    node.drain();
    node.raft.propose([utf8("second")], node.now);
    node.node.begin();
    expect(node.node.outstanding?.entries).toHaveLength(1);
    node.deliver("n2", node.status.term, { kind: "appendAccepted", matchIndex: logIndex(2) });
    node.node.begin();
    expect(node.node.outstanding?.entries).toHaveLength(1);
    expect(node.node.applied).toEqual(["first"]);
  });
});

describe("recovery of a stream", () => {
  it("pipelined appends that are lost are found by the next heartbeat", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.run();
    cluster.shouldDrop = ({ kind, to }) => kind === "append" && to === "n3";
    for (let i = 0; i < 5; i++) {
      cluster.propose("n1", `w${i}`);
      cluster.run();
    }
    cluster.shouldDrop = () => false;
    cluster.advance(100);
    expect(cluster.node("n3").applied).toHaveLength(5);
  });

  it("entries that were lost and then compacted are replaced by a snapshot", () => {
    const cluster = new Cluster();
    cluster.elect("n1");
    cluster.run();
    cluster.shouldDrop = ({ kind, to }) => kind === "append" && to === "n3";
    cluster.propose("n1", "a", "b");
    cluster.run();
    cluster.node("n1").compact();
    cluster.shouldDrop = () => false;
    cluster.advance(300);
    expect(cluster.node("n3")).toMatchObject({ installs: 1, applied: ["a", "b"] });
  });

  it("a snapshot that becomes outdated in transit is followed by another", () => {
    const cluster = new Cluster({ config: { snapshotChunkBytes: 5, maxInflightChunks: 1 } });
    cluster.elect("n1");
    cluster.isolate("n3");
    cluster.propose("n1", "first", "second");
    cluster.run();
    cluster.node("n1").compact();
    cluster.heal();
    let chunks = 0;
    cluster.onDelivery = ({ kind }) => {
      if (kind !== "snapshotChunk" || ++chunks !== 2) return;
      cluster.propose("n1", "third");
      const leader = cluster.node("n1");
      cluster.settleNode(leader);
      leader.raft.step(
        {
          kind: "appendAccepted",
          matchIndex: logIndex(4),
          from: cluster.node("n2").id,
          fromStoreId: cluster.node("n2").options.self.storeId,
          to: leader.id,
          term: leader.raft.status().term,
        },
        cluster.now,
      );
      cluster.settleNode(leader);
      leader.compact();
    };
    cluster.advance(600);
    expect(cluster.node("n3")).toMatchObject({
      installs: 2,
      applied: ["first", "second", "third"],
    });
  });
});

it("batches a burst of entries for many learners, without delaying commits", () => {
  const learners = Array.from({ length: 20 }, (_, at) => `n${at + 4}`);
  const cluster = new Cluster({ learners });
  cluster.elect("n1");
  cluster.advance(100);
  let messages = 0;
  cluster.onDelivery = ({ to, kind }) => {
    if (learners.includes(to) && kind !== "heartbeat") messages++;
  };
  for (let entry = 0; entry < 30; entry++) {
    cluster.propose("n1", `entry ${entry}`);
    cluster.run();
  }
  const { lastIndex, commitIndex } = cluster.status("n1");
  expect(commitIndex).toBe(lastIndex);
  cluster.advance(25);
  for (const name of learners) expect(cluster.status(name).commitIndex).toBe(lastIndex);
  expect(messages).toBe(2 * learners.length);
});
