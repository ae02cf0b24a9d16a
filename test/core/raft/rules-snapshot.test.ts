// Rule R6: snapshots are atomic and verified, and the log is compacted only up to one.

import { describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { makeSnapshot } from "../../../src/core/raft/snapshot.js";
import { logIndex, term } from "../../../src/model/ids.js";
import { Cluster } from "./cluster.js";
import { membershipOf } from "./sim-node.js";
import { SingleNode } from "./single-node.js";

describe("R6 snapshots", () => {
  it("R6 the log is purged only up to a snapshot of applied state", () => {
    const node = new SingleNode({ log: [1, 1, 1], commit: 2 });
    expect(() => node.raft.makeSnapshot(logIndex(3), utf8("[]"))).toThrow(/applied/);
    const snapshot = node.raft.makeSnapshot(logIndex(2), utf8("[]"));
    if (snapshot === undefined) throw new Error("no snapshot");
    expect(() => node.raft.compact(logIndex(3), snapshot)).toThrow(/R6/);
    node.raft.compact(logIndex(1), snapshot);
    expect(node.status).toMatchObject({ purgedIndex: 1, snapshotIndex: 2, lastIndex: 3 });
  });

  it("R6 the membership of a snapshot counts as committed as soon as it is accepted", () => {
    const node = new SingleNode({ learners: ["n9"] });
    const data = utf8("[]");
    const membership = membershipOf(["n1", "n2"], []);
    const { meta } = makeSnapshot({
      lastIndex: logIndex(5),
      lastTerm: term(2),
      membership,
      state: data,
    });
    node.deliver("n2", 3, { kind: "snapshotChunk", meta, offset: 0, data });
    expect(node.raft.committedMembership()).toEqual(membership);
    node.drain();
    expect(node.raft.committedMembership()).toEqual(membership);
  });

  it("R6 a snapshot's state, position, membership and hard state are installed in one batch", () => {
    const cluster = new Cluster({ config: { snapshotChunkBytes: 10 } });
    cluster.elect("n1");
    cluster.isolate("n3");
    cluster.propose("n1", "alpha", "beta", "gamma");
    cluster.run();
    cluster.node("n1").compact();
    cluster.heal();
    const chunks: number[] = [];
    cluster.onDelivery = (message) => {
      if (message.kind === "snapshotChunk") chunks.push(message.data.length);
    };
    cluster.advance(500);
    expect(chunks.length).toBeGreaterThan(2);
    expect(Math.max(...chunks)).toBeLessThanOrEqual(10);
    expect(cluster.node("n3")).toMatchObject({ installs: 1, applied: ["alpha", "beta", "gamma"] });
    cluster.crash("n3");
    cluster.restart("n3");
    expect(cluster.node("n3").applied).toEqual(["alpha", "beta", "gamma"]);
  });

  it("R6 a damaged snapshot is not installed, and is requested again", () => {
    const cluster = new Cluster({ config: { snapshotChunkBytes: 10 } });
    cluster.elect("n1");
    cluster.isolate("n3");
    cluster.propose("n1", "alpha", "beta");
    cluster.run();
    cluster.node("n1").compact();
    cluster.heal();
    let damaged = 0;
    cluster.shouldDrop = (message) => {
      if (message.kind === "snapshotChunk" && message.offset === 10 && damaged === 0) {
        damaged++;
        cluster.network.unshift({ ...message, data: utf8("XXXXXXXXXX") });
        return true;
      }
      return false;
    };
    cluster.advance(1000);
    expect(damaged).toBe(1);
    expect(cluster.node("n3")).toMatchObject({ installs: 1, applied: ["alpha", "beta"] });
  });

  it("R6 a transfer resumes, even from another leader's identical snapshot", () => {
    const cluster = new Cluster({ config: { snapshotChunkBytes: 4, maxInflightChunks: 1 } });
    cluster.elect("n1");
    cluster.isolate("n3");
    cluster.propose("n1", "alpha", "beta", "gamma", "delta");
    cluster.run();
    cluster.node("n1").compact();
    cluster.node("n2").compact();
    cluster.heal();
    const offsets: number[] = [];
    cluster.shouldDrop = (message) => {
      if (message.kind !== "snapshotChunk") return false;
      if (offsets.length >= 4 && message.from === "n1") return true;
      offsets.push(message.offset);
      return false;
    };
    cluster.advance(300);
    cluster.crash("n1");
    cluster.elect("n2");
    cluster.advance(500);
    expect(cluster.node("n3").applied).toEqual(["alpha", "beta", "gamma", "delta"]);
    // Only the first chunk is sent by both leaders, since it probes the follower's offset.
    expect(offsets.filter((offset) => offset === 4)).toHaveLength(1);
  });

  it("R6 lost chunks and responses delay a transfer but never abort it", () => {
    const cluster = new Cluster({ config: { snapshotChunkBytes: 5, maxInflightChunks: 4 } });
    cluster.elect("n1");
    cluster.isolate("n3");
    cluster.propose("n1", ...Array.from({ length: 20 }, (_, i) => `word${i}`));
    cluster.run();
    cluster.node("n1").compact();
    cluster.heal();
    let count = 0;
    cluster.shouldDrop = ({ kind }) => {
      if (kind !== "snapshotChunk" && kind !== "snapshotReply") return false;
      count++;
      return count % 3 === 0;
    };
    cluster.advance(6000);
    expect(cluster.node("n3").applied).toHaveLength(20);
  });
});
