// Redis listeners redirect clients to other nodes' cluster ports, except to a node that is failing
// over.
import { expect, it } from "vitest";
import { ClusterView } from "../../../src/api/resp/cluster-view.js";
import { Peers } from "../../../src/api/resp/peers.js";
import { type Instant, instant } from "../../../src/base/time.js";
import { initialControlState } from "../../../src/core/control/state/control-state.js";
import { shardMapOf } from "../../../src/core/control/state/shard-map-view.js";
import { incarnation, mapVersion, nodeId, shardId, slot } from "../../../src/model/ids.js";
import type { Shard } from "../../../src/model/shard-map.js";

const [self, other] = [nodeId("n1"), nodeId("n2")];

/** Two nodes, with all primaries on the remote one. */
async function setUp() {
  const state = { now: instant(0) as Instant, isConnected: true, isFrozen: false };
  const pending: ((outcome: unknown) => void)[] = [];
  const primary = { node: other, incarnation: incarnation(2) };
  const slots = { lo: slot(0), hi: slot(16_383) };
  const shards = [{ id: shardId(0), slots, primary, inSync: [primary] } as unknown as Shard];
  const node = (id: typeof self) => ({ id, incarnation: incarnation(2), state: "ACTIVE" });
  const nodes = new Map([self, other].map((id) => [id, node(id)]));
  const control = { ...initialControlState, shards, nodes, mapVersion: mapVersion(1) };
  const map = () => shardMapOf(control as never);
  const answer = { address: "127.0.0.1:7552", receivers: 1 };
  const peers = new Peers({
    self,
    map,
    calls: {
      serve: () => undefined,
      call: (_request: unknown, receive: (outcome: unknown) => void) => {
        if (state.isFrozen) pending.push(receive);
        else receive({ kind: "answered", answer });
      },
    } as never,
    clock: { now: () => state.now, wall: () => 0 },
    timers: { after: () => undefined } as never,
    address: () => "127.0.0.1:7551",
    isConnected: () => state.isConnected,
    holdsLease: () => true,
    leader: () => undefined,
    receive: () => 0,
    rows: () => [],
  });
  await peers.awaitAddresses();
  const view = new ClusterView({ self, map, peers, isServed: () => true });
  return { state, peers, view, pending };
}

it("does not redirect to a recently lost node until it is known to be alive", async () => {
  const { state, peers, view } = await setUp();
  const ports = async () => JSON.stringify(await view.slots());
  expect(peers.addressOf(other)).toBe("127.0.0.1:7552");
  expect(await ports()).toContain("7552");
  state.isConnected = false;
  expect(peers.addressOf(other)).toBeUndefined();
  // Its slots are served through this node, which waits for their next owner.
  expect(await ports()).toContain("7551");
  expect(await ports()).not.toContain("7552");
  state.now = instant(5000);
  // The peer still has all primaries, so it is unreachable only from this node.
  expect(peers.addressOf(other)).toBe("127.0.0.1:7552");
  state.isConnected = true;
  peers.tick(state.now);
  state.isConnected = false;
  expect(peers.addressOf(other)).toBeUndefined();
});

it("stops waiting for a frozen node after one timeout, until it responds again", async () => {
  const { state, peers, pending } = await setUp();
  const bytes = Uint8Array.of(1);
  const published = { namespace: "n", channel: bytes, message: bytes, isSharded: false };
  const message = { kind: "messages", messages: [published] } as const;
  state.isFrozen = true;
  const first = peers.broadcast(message);
  pending.pop()?.({ kind: "timed-out" });
  expect(await first).toBe(0);
  expect(await peers.broadcast(message)).toBe(0);
  expect(pending, "it is still sent").toHaveLength(1);
  state.isFrozen = false;
  peers.tick(instant(5000));
  expect(await peers.broadcast(message)).toBe(1);
});
