// The peer handshake between different releases, and its rejections.
import { describe, expect, it } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { type NodeId, nodeId } from "../../../src/model/ids.js";
import { Handshake, peerInfoOf } from "../../../src/platform/peer/peer-hello.js";

const n1 = nodeId("n1");
const n2 = nodeId("n2");
const versionRange = (oldest: number, newest: number) => ({
  versions: { oldest, newest },
  holdsVersion: false,
});

function handshakeOf(self: NodeId, oldest: number, newest: number, version = oldest): Handshake {
  const handshake = new Handshake(self, versionRange(oldest, newest));
  handshake.version = version;
  return handshake;
}

const helloInfo = (from: Handshake, to: NodeId) =>
  peerInfoOf(cache.v1.PeerHello.decode(cache.v1.PeerHello.encode(from.helloFor(to)).finish()));

describe("a node of this release", () => {
  const rc3 = { oldest: 1, newest: 10 };
  const peerOf = (versions: typeof rc3, version: number, cluster: string) => ({
    versions,
    version,
    cluster,
    holdsVersion: false,
  });
  const firstRelease = peerInfoOf(cache.v1.PeerHello.create({ protocol: 1, from: "n2", to: "n1" }));
  const nodeAt = (version: number, cluster: string): Handshake => {
    const handshake = handshakeOf(n1, 10, 11, version);
    handshake.cluster = cluster;
    return handshake;
  };
  const advice = "n2 runs below cluster version 10: stop all nodes before you start this release";

  it.each([
    ["the first release", firstRelease],
    ["1.0.0-rc.2", peerOf({ oldest: 1, newest: 9 }, 9, "c")],
    ["1.0.0-rc.3 held at version 9", peerOf(rc3, 9, "c")],
    ["1.0.0-rc.3 held at version 1", peerOf(rc3, 1, "c")],
  ])("refuses %s before its migration, with the upgrade step", (_, peer) => {
    expect(nodeAt(9, "c").rejectionReason(n2, peer)).toContain(advice);
  });

  it("does not join a cluster below version 10", () => {
    expect(nodeAt(1, "").rejectionReason(n2, peerOf(rc3, 9, "c"))).toContain(advice);
  });

  it.each([
    ["another node that has yet to migrate", nodeAt(9, "c"), helloInfo(nodeAt(1, "c"), n1)],
    ["1.0.0-rc.3 at version 10, when it lags", nodeAt(9, "c"), peerOf(rc3, 10, "c")],
    ["1.0.0-rc.3 that has not applied its log", nodeAt(10, "c"), peerOf(rc3, 1, "c")],
    ["1.0.0-rc.3 as a founder of a new cluster", nodeAt(1, ""), peerOf(rc3, 1, "")],
  ])("accepts %s", (_, node, peer) => {
    expect(node.rejectionReason(n2, peer)).toBeUndefined();
  });

  it("keeps its version while it replays old entries", () => {
    const node = nodeAt(10, "c");
    node.version = 4;
    expect(node.rejectionReason(n2, peerOf(rc3, 1, "c"))).toBeUndefined();
  });

  it("refuses an older release after its migration", () => {
    expect(nodeAt(10, "c").rejectionReason(n2, firstRelease)).toBe(
      "the cluster has version 10, but the release on n2 supports only 1: install a compatible release",
    );
  });
});

describe("releases that share a version", () => {
  it("connect regardless of what each knows about the cluster", () => {
    const raised = handshakeOf(n1, 1, 2, 2);
    const fresh = handshakeOf(n2, 2, 3);
    expect(raised.rejectionReason(n2, helloInfo(fresh, n1))).toBeUndefined();
    expect(fresh.rejectionReason(n1, helloInfo(raised, n2))).toBeUndefined();
  });

  it("disconnect when one does not support the cluster version", () => {
    const raised = handshakeOf(n1, 2, 3, 3);
    const older = handshakeOf(n2, 1, 2, 2);
    expect(raised.rejectionReason(n2, helloInfo(older, n1))).toContain("on n2 supports 1 to 2");
    expect(older.rejectionReason(n1, helloInfo(raised, n2))).toContain("on n2 supports 1 to 2");
  });
});
