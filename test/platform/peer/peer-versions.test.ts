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

/** The hello of the first release. */
const firstHello = cache.v1.PeerHello.create({ protocol: 1, from: "n2", to: "n1", lane: 1 });

describe("a node of the first release", () => {
  it("is assumed to support only version 1", () => {
    expect(peerInfoOf(firstHello)).toMatchObject({
      version: 1,
      versions: { oldest: 1, newest: 1 },
    });
  });

  it("is sent its own protocol number until the version is raised", () => {
    const local = handshakeOf(n1, 1, 2);
    expect(local.helloFor(n2).protocol).toBe(1);
    expect(local.rejectionReason(n2, peerInfoOf(firstHello))).toBeUndefined();
    local.version = 2;
    expect(local.helloFor(n2).protocol).toBe(2);
    expect(local.rejectionReason(n2, peerInfoOf(firstHello))).toBe(
      "the cluster has version 2, but the release on n2 supports only 1: install a compatible release",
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
