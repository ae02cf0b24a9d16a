// Two peer transports on loopback: in-order delivery, reconnection after a restart, and bounded
// memory when a peer stops reading.
import { hash, randomBytes } from "node:crypto";
import { connect as connectHttp2 } from "node:http2";
import { connect as connectTcp, createServer, type Socket } from "node:net";
import { Client } from "@grpc/grpc-js";
import { afterEach, expect, it, vi } from "vitest";
import { LinkProxy } from "../../../jepsen-like/world/live/link-proxy.js";
import { peerServiceDefinition } from "../../../src/gen/services.js";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import { type ClusterId, type NodeId, nodeId } from "../../../src/model/ids.js";
import { PeerDialer } from "../../../src/platform/peer/peer-dialer.js";
import type { Logger } from "../../../src/ports/logger.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";
import {
  carriers,
  connect,
  listenOnLoopback,
  type Node,
  n1,
  n2,
  noopLogger,
  raftMessage,
  running,
  startNode,
  stopAll,
  text,
  untilSettled,
} from "./peer-nodes.js";
import { stallingProxy } from "./stalling-proxy.js";

afterEach(stopAll);

it("reports a broken connection on both nodes, but not one that was retired", async () => {
  const [a, b] = [await startNode(n1), await startNode(n2)];
  const lost: NodeId[] = [];
  for (const { transport } of [a, b]) transport.onLoss((peer) => lost.push(peer));
  connect(a, b);
  await untilSettled(a, b);
  expect(lost).toEqual([]);
  for (const stream of b.accepted) stream.end();
  await eventually(() => expect(new Set(lost)).toEqual(new Set([n1, n2])));
});

it("reports messages that were queued for a connection that never opened", async () => {
  const { transport } = await startNode(n1);
  const lost = new Promise((resolve) => transport.onLoss(resolve));
  transport.setAddress(n2, `127.0.0.1:${await freePort()}`);
  expect(transport.send(n2, "bulk", { kind: "call", payload: Buffer.from("x") })).toBe(true);
  expect(await lost).toBe(n2);
});

it.each(["connects", "rejoins"])("dials a removed node only after it %s", async (event) => {
  const [a, b] = [await startNode(n1), await startNode(n2)];
  a.transport.setRemoved(new Set([n2]));
  a.transport.setAddress(n2, `127.0.0.1:${b.port}`);
  // During an attempt to connect, the message would be queued.
  expect(a.transport.send(n2, "control", raftMessage("early"))).toBe(false);
  if (event === "connects") b.transport.setAddress(n1, `127.0.0.1:${a.port}`);
  else a.transport.setRemoved(new Set());
  await eventually(() => expect(a.transport.peerInfo(n2)?.address).toBe(`127.0.0.1:${b.port}`));
});

it.each(["n1", "n2", "both"])(
  "settles on one connection without losing or reordering a message (%s first)",
  async (first) => {
    const a = await startNode(n1);
    const b = await startNode(n2);
    const unreachable = "127.0.0.1:1";
    if (first !== "both") {
      a.transport.setAddress(n2, first === "n1" ? `127.0.0.1:${b.port}` : unreachable);
      b.transport.setAddress(n1, first === "n2" ? `127.0.0.1:${a.port}` : unreachable);
      await eventually(() => {
        expect([a.transport.isConnected(n2), b.transport.isConnected(n1)]).toEqual([true, true]);
      });
    }
    connect(a, b);
    const sent: string[] = [];
    const sendTimer = setInterval(() => {
      const body = String(sent.length);
      sent.push(body);
      // Some messages must be split into parts.
      const payload = Buffer.from(body.padEnd(sent.length % 8 === 0 ? 600_000 : 10));
      a.transport.send(n2, "bulk", { kind: "replication", payload });
      b.transport.send(n1, "bulk", { kind: "replication", payload });
    }, 1);
    try {
      await untilSettled(a, b);
    } finally {
      clearInterval(sendTimer);
    }
    await eventually(() => {
      for (const { received } of [a, b]) {
        expect(received.map(({ message }) => text(message).trim())).toEqual(sent);
      }
    });
  },
);

it("delivers both ways if only one side can dial, without marking the other reachable", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  a.transport.setAddress(n2, "127.0.0.1:1");
  b.transport.setAddress(n1, `127.0.0.1:${a.port}`);
  await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
  a.transport.send(n2, "control", raftMessage("to the caller"));
  b.transport.send(n1, "control", raftMessage("from the caller"));
  await eventually(() => expect([a.received.length, b.received.length]).toEqual([1, 1]));
  expect(a.transport.peerInfo(n2)?.address).toBeUndefined();
});

it("sends nothing to an unverified caller that claims the peer's id", async () => {
  const a = await startNode(n1);
  const foreignNode = await startNode(n2);
  a.transport.onPeerConnect(() => "beside");
  a.transport.setAddress(n2, "127.0.0.1:1");
  foreignNode.transport.setAddress(n1, `127.0.0.1:${a.port}`);
  foreignNode.transport.send(n1, "control", raftMessage("it is me"));
  await eventually(() => expect(a.received.length).toBe(1));
  expect(a.transport.isConnected(n2)).toBe(false);
});

it("delivers a dialed peer's messages only after the node accepts that process", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  let handshakes = 0;
  a.transport.onPeerConnect(() => (++handshakes < 4 ? "later" : "welcome"));
  a.transport.setAddress(n2, `127.0.0.1:${b.port}`);
  b.transport.setAddress(n1, "127.0.0.1:1");
  await eventually(() => {
    b.transport.send(n1, "control", raftMessage(String(handshakes)));
    expect(a.received.length).toBeGreaterThan(0);
  });
  expect(a.received.map(({ message }) => text(message))).not.toContain("3");
  expect(handshakes).toBe(4);
});

it("lets a control message overtake megabytes of bulk data on a slow link", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  const probe = createServer();
  const port = await listenOnLoopback(probe);
  await new Promise((resolve) => probe.close(resolve));
  const proxy = await LinkProxy.listen(port, b.port);
  running.push({ stop: () => proxy.close() });
  proxy.setShape({ kind: "throttle", bytesPerSecond: 2_000_000 });
  a.transport.setAddress(n2, `127.0.0.1:${port}`);
  await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
  const kib = 1024;
  for (const size of [100, 3000, 100]) {
    a.transport.send(n2, "bulk", { kind: "replication", payload: new Uint8Array(size * kib) });
  }
  await eventually(() => expect(b.received.length).toBe(1));
  a.transport.send(n2, "control", raftMessage("urgent"));
  await eventually(() => expect(b.received.length).toBe(4));
  const sizes = b.received.map(({ message }) => message.payload.length);
  expect(sizes).toEqual([100 * kib, "urgent".length, 3000 * kib, 100 * kib]);
});

it("reports congestion at both ends, but only while data arrives", async () => {
  const [a, b] = [await startNode(n1), await startNode(n2)];
  const port = await freePort();
  const proxy = await LinkProxy.listen(port, b.port);
  running.push({ stop: () => proxy.close() });
  connect(a, { ...b, port });
  await untilSettled(a, b);
  const ends = (ms: number) => [
    a.transport.hasRecentTraffic(n2, ms),
    b.transport.hasRecentTraffic(n1, ms),
  ];
  const sendRecords = async (count: number) => {
    for (let sent = 0; sent < count; sent++) {
      a.transport.send(n2, "bulk", { kind: "replication", payload: new Uint8Array(500) });
      await new Promise(setImmediate);
    }
  };
  await sendRecords(5);
  await eventually(() => expect(b.received.length).toBe(5));
  expect(ends(60_000)).toEqual([false, false]);
  proxy.setShape({ kind: "blackhole" });
  await sendRecords(400);
  expect(ends(60_000)).toEqual([false, false]);
  proxy.setShape({ kind: "delay", delayMs: 20 });
  await eventually(() => expect(ends(60_000)).toEqual([true, true]));
  proxy.setShape({ kind: "blackhole" });
  await eventually(() => expect(ends(100)).toEqual([false, false]));
});

it("reports congestion over gRPC, where each direction has its own connection", async () => {
  const options = { carrier: "grpc" } as const;
  const [a, b] = [await startNode(n1, 0, options), await startNode(n2, 0, options)];
  connect(a, b);
  const send = (bytes: number) =>
    a.transport.send(n2, "bulk", { kind: "replication", payload: new Uint8Array(bytes) });
  const ends = (ms: number) => [
    a.transport.hasRecentTraffic(n2, ms),
    b.transport.hasRecentTraffic(n1, ms),
  ];
  for (let sent = 0; sent < 8; sent++) send(1024 * 1024);
  await eventually(() => expect(b.received.length).toBe(8));
  await eventually(() => expect(ends(200)).toEqual([false, false]));
  const quietSince = performance.now();
  send(12 * 1024);
  await eventually(() => expect(ends(performance.now() - quietSince)).toEqual([true, true]));
});

it.each([
  ["dialing", 100 * 1024, 1],
  ["dialing", 500, 200],
  ["accepting", 100 * 1024, 1],
])(
  "notices a loss of bandwidth before an ack is due (%s side, %i B)",
  async (side, size, count) => {
    const [a, b] = [await startNode(n1), await startNode(n2)];
    const proxy = await stallingProxy(b.port, running);
    connect(a, { ...b, port: proxy.port });
    await untilSettled(a, b);
    const [sender, receiver, to] = side === "dialing" ? [a, b, n2] : [b, a, n1];
    const send = (bytes: number) =>
      sender.transport.send(to, "bulk", { kind: "replication", payload: new Uint8Array(bytes) });
    const ends = (ms: number) => [
      a.transport.hasRecentTraffic(n2, ms),
      b.transport.hasRecentTraffic(n1, ms),
    ];
    // A fast transfer raises the interval between acks to 256 KiB.
    for (let sent = 0; sent < 8; sent++) send(1024 * 1024);
    await eventually(() => expect(receiver.received.length).toBe(8));
    await eventually(() => expect(ends(200)).toEqual([false, false]));
    const quietSince = performance.now();
    proxy.bytesMax = 12 * 1024;
    for (let sent = 0; sent < count; sent++) send(size);
    await eventually(() => expect(ends(performance.now() - quietSince)).toEqual([true, true]));
    expect(receiver.received.length).toBeLessThan(8 + count);
    await eventually(() => expect(ends(200)).toEqual([false, false]));
  },
);

it("lets cross-region calls overtake replication on a slow link", async () => {
  const [a, b] = [await startNode(n1), await startNode(n2)];
  const port = await freePort();
  const proxy = await LinkProxy.listen(port, b.port);
  running.push({ stop: () => proxy.close() });
  proxy.setShape({ kind: "throttle", bytesPerSecond: 2_000_000 });
  a.transport.setAddress(n2, `127.0.0.1:${port}`);
  a.transport.setRemote(n2, true);
  await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
  const [one, two, three] = [1, 2, 3].map(() => randomBytes(500_000));
  const [small, large] = [randomBytes(10), randomBytes(300_000)];
  for (const payload of [one, two, three] as Buffer[]) {
    a.transport.send(n2, "bulk", { kind: "replication", payload });
  }
  for (const payload of [small, large]) a.transport.send(n2, "bulk", { kind: "call", payload });
  await eventually(() => expect(b.received.length).toBe(5));
  const hashOf = (bytes: Uint8Array | undefined) => hash("md5", bytes ?? "");
  const order = b.received.map(({ message }) => hashOf(message.payload));
  expect(order.slice(0, 3).sort()).toEqual([small, one, large].map(hashOf).sort());
  expect(order.slice(3)).toEqual([two, three].map(hashOf));
});

it("detects a half-open connection and converges on a new one", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  const proxy = await stallingProxy(b.port, running);
  a.transport.setAddress(n2, `127.0.0.1:${proxy.port}`);
  b.transport.setAddress(n1, `127.0.0.1:${a.port}`);
  await untilSettled(a, b);
  proxy.stuck = true;
  await eventually(() => {
    b.transport.send(n1, "control", raftMessage("is anybody there?"));
    expect(a.received.length).toBeGreaterThan(0);
  });
  proxy.stuck = false;
  await untilSettled(a, b);
});

it("drops the connection immediately when the accepting side redials", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  const proxy = await stallingProxy(b.port, running);
  a.transport.setAddress(n2, `127.0.0.1:${proxy.port}`);
  b.transport.setAddress(n1, `127.0.0.1:${a.port}`);
  await untilSettled(a, b);
  proxy.stuck = true;
  // A new address makes n2 close the connection without n1 noticing.
  b.transport.setAddress(n1, `[::ffff:127.0.0.1]:${a.port}`);
  b.transport.send(n1, "control", raftMessage("here again"));
  await eventually(() => expect(a.received.length).toBe(1));
  a.transport.send(n2, "control", raftMessage("on the new connection"));
  await eventually(() => expect(b.received.length).toBe(1));
});

it.each(carriers)(
  "delivers both ways, in order within a lane, with kind and sender (%s)",
  async (carrier) => {
    const a = await startNode(n1);
    const b = await startNode(n2, 0, { carrier });
    connect(a, b);
    for (let i = 0; i < 1000; i++) a.transport.send(n2, "bulk", raftMessage(`a${i}`));
    b.transport.send(n1, "control", { kind: "lease", payload: Buffer.from("b") });
    await eventually(() => expect(b.received.length).toBe(1000));
    await eventually(() => expect(a.received.length).toBe(1));
    expect(b.received.map((one) => text(one.message))).toEqual(
      Array.from({ length: 1000 }, (_, i) => `a${i}`),
    );
    expect(b.received[0]).toMatchObject({ from: n1, message: { kind: "raft" } });
    expect(a.received[0]).toMatchObject({ from: n2, message: { kind: "lease" } });
  },
);

it("compresses cross-region messages where it helps, and keeps their order", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  a.transport.setRemote(n2, true);
  connect(a, b);
  const pages = Buffer.from("a page of text, again and again; ".repeat(4000));
  const noise = randomBytes(pages.length);
  const sent = [pages, noise, Buffer.from("short"), pages, noise];
  for (const payload of sent) {
    a.transport.send(n2, "bulk", { kind: "replication", payload });
    // Send each message in its own frame.
    await new Promise((resolve) => setImmediate(resolve));
  }
  await eventually(() => expect(b.received.length).toBe(sent.length));
  for (const [at, { message }] of b.received.entries()) {
    expect(Buffer.compare(message.payload, sent[at] ?? noise)).toBe(0);
  }
  const all = sent.reduce((sum, { length }) => sum + length, 0);
  expect(a.transport.sentBytesTo(n2)).toBeLessThan(all - 0.8 * pages.length);
});

it.each(carriers)("bypasses the proxy configured in the environment (%s)", async (carrier) => {
  // Nothing listens at the proxy address, so proxied traffic would never arrive.
  for (const name of ["grpc_proxy", "http_proxy"]) vi.stubEnv(name, "http://127.0.0.1:1");
  for (const name of ["no_grpc_proxy", "no_proxy"]) vi.stubEnv(name, "");
  try {
    const a = await startNode(n1);
    const b = await startNode(n2, 0, { carrier });
    connect(a, b);
    a.transport.send(n2, "control", raftMessage("a"));
    await eventually(() => expect(b.received.length).toBe(1));
  } finally {
    vi.unstubAllEnvs();
  }
});

it("lets a distant peer behind a gRPC proxy send megabytes unacknowledged", async () => {
  const { port } = await startNode(n1, 0, { carrier: "grpc" });
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  running.push({ stop: () => session.destroy() });
  session.request({
    ":method": "POST",
    ":path": peerServiceDefinition.exchange.path,
    "content-type": "application/grpc",
    te: "trailers",
  });
  const mib = 1024 * 1024;
  await eventually(() => {
    expect(session.remoteSettings.initialWindowSize).toBeGreaterThanOrEqual(4 * mib);
    expect(session.state.remoteWindowSize).toBeGreaterThanOrEqual(4 * mib);
  });
});

it.each(carriers)(
  "delivers a message of the largest value, and refuses a larger one (%s)",
  async (carrier) => {
    const a = await startNode(n1);
    const b = await startNode(n2, 0, { carrier });
    connect(a, b);
    const payload = new Uint8Array(9 * 1024 * 1024).fill(7);
    expect(a.transport.send(n2, "bulk", { kind: "replication", payload })).toBe(true);
    await eventually(() => expect(b.received.length).toBe(1));
    expect(b.received[0]?.message.payload.length).toBe(payload.length);
    const huge = new Uint8Array(17 * 1024 * 1024);
    expect(a.transport.send(n2, "bulk", { kind: "replication", payload: huge })).toBe(false);
  },
);

it("drops and reports messages to an unknown or unreachable node", async () => {
  const a = await startNode(n1);
  expect(a.transport.send(n2, "control", raftMessage("x"))).toBe(false);
  a.transport.setAddress(n2, "127.0.0.1:1");
  await eventually(() => {
    expect(a.transport.send(n2, "control", raftMessage("x"))).toBe(false);
    expect(a.metrics.dropped.get("disconnected")).toBeGreaterThan(0);
  });
});

it("reconnects to a peer that restarts on the same address with any release", async () => {
  const used: unknown[] = [];
  const debug: Logger["debug"] = (_text, fields) => void used.push(fields?.["carrier"]);
  const a = await startNode(n1, 0, { logger: { ...noopLogger, debug } });
  let port = 0;
  for (const carrier of ["socket", "grpc", "socket"] as const) {
    const b = await startNode(n2, port, { carrier });
    port = b.port;
    connect(a, b);
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
    await eventually(() => expect(used.at(-1)).toBe(carrier));
    a.transport.send(n2, "control", raftMessage("hello again"));
    await eventually(() => expect(b.received.length).toBe(1));
    b.stop();
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(false));
  }
});

it("redials immediately when a restarted peer connects", async () => {
  // Force the maximum backoff, so that no retry happens by chance.
  const random = vi.spyOn(Math, "random").mockReturnValue(0.999);
  try {
    const a = await startNode(n1);
    const attempts: number[] = [];
    const refusing = createServer((socket) => {
      attempts.push(performance.now());
      socket.destroy();
    });
    const port = await new Promise<number>((resolve) => {
      refusing.listen(0, "127.0.0.1", () => {
        const address = refusing.address();
        resolve(typeof address === "object" && address !== null ? address.port : 0);
      });
    });
    a.transport.setAddress(n2, `127.0.0.1:${port}`);
    const expectBackoff = (): void => {
      const pauses = attempts.map((at, number) => at - (attempts[number - 1] ?? at));
      expect(Math.max(...pauses)).toBeGreaterThan(900);
    };
    await eventually(expectBackoff);
    await new Promise((resolve) => refusing.close(resolve));
    const b = await startNode(n2, port);
    b.transport.setAddress(n1, `127.0.0.1:${a.port}`);
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
  } finally {
    random.mockRestore();
  }
});

it("leaks nothing from attempts to reach a peer that is not up yet", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2, 0, { carrier: "grpc" });
  const open = new Set<Socket>();
  const lateProxy = createServer((inner) => {
    const outer = connectTcp(b.port, "127.0.0.1");
    inner.pipe(outer).pipe(inner);
    for (const socket of [inner, outer]) socket.on("error", () => {});
    open.add(inner);
    outer.on("close", () => inner.destroy());
    inner.on("close", () => open.delete(inner));
  });
  const port = await listenOnLoopback(lateProxy);
  await new Promise((resolve) => lateProxy.close(resolve));
  const address = `127.0.0.1:${port}`;
  using failures = vi.spyOn(PeerDialer.prototype, "disconnect");
  using calls = vi.spyOn(Client.prototype, "makeBidiStreamRequest");
  const channels = () =>
    (calls.mock.contexts as Client[]).filter((one) =>
      one.getChannel().getTarget().endsWith(address),
    );
  a.transport.setAddress(n2, address);
  await eventually(() => {
    const dialers = failures.mock.contexts as PeerDialer[];
    expect(dialers.filter((one) => one.address === address).length).toBeGreaterThan(2);
  });
  // A gRPC channel that has failed connects once more later, even if it is closed.
  expect(channels()).toHaveLength(0);
  await listenOnLoopback(lateProxy, port);
  await eventually(() => expect([a.transport.isConnected(n2), open.size]).toEqual([true, 1]));
  expect(channels()).not.toHaveLength(0);
  for (const socket of open) socket.destroy();
  lateProxy.close();
});

it("follows a peer to a new address", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  connect(a, b);
  await untilSettled(a, b);
  const moved = await startNode(n2);
  // The replaced process still dials.
  a.transport.onPeerConnect(() => "beside");
  a.transport.setAddress(n2, `127.0.0.1:${moved.port}`);
  await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
  await a.transport.send(n2, "control", raftMessage("there"));
  await eventually(() => expect(moved.received.length).toBe(1));
  expect(b.received.length).toBe(0);
});

it("tries every candidate address of a peer and learns the right one", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  const received: string[] = [];
  b.transport.onPeerConnect(({ node, address }) => {
    received.push(`${node} ${address}`);
    return "welcome";
  });
  a.transport.setAddress(n2, "127.0.0.1:1", `127.0.0.1:${b.port}`);
  await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
  expect(new Set(received)).toEqual(new Set(["n1 n1.example:7401"]));
  // An additional address is no reason to disconnect the peer.
  a.transport.setAddress(n2, "127.0.0.1:1", "127.0.0.1:2", `127.0.0.1:${b.port}`);
  expect(a.transport.isConnected(n2)).toBe(true);
});

it("warns when a peer can connect but cannot be dialed back", async () => {
  const warnings: unknown[] = [];
  const logger = {
    ...noopLogger,
    warn: (text: string, fields?: object) => warnings.push({ text, ...fields }),
  };
  const a = await startNode(n1, 0, { logger });
  const b = await startNode(n2);
  b.transport.setAddress(n1, `127.0.0.1:${a.port}`);
  a.transport.setAddress(n2, "127.0.0.1:1");
  const text = "one-way connectivity: cannot reach a peer that reaches this node";
  await eventually(() => {
    expect(warnings).toEqual([
      expect.objectContaining({ text, peer: "n2", address: "127.0.0.1:1" }),
    ]);
  });
});

it.each(carriers)(
  "rejects a node of another cluster, even at a former peer's address (%s)",
  async (carrier) => {
    const a = await startNode(n1);
    const foreignNode = await startNode(n2, 0, { carrier });
    const peer = await startNode(n2, 0, { carrier });
    for (const { transport } of [a, peer]) transport.setCluster("ours" as ClusterId);
    a.transport.setAddress(n2, `127.0.0.1:${foreignNode.port}`, `127.0.0.1:${peer.port}`);
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
    // A node without a cluster id may be about to join this cluster.
    a.transport.send(n2, "control", raftMessage("one"));
    await eventually(() => expect(foreignNode.received.length).toBe(1));
    foreignNode.transport.setCluster("theirs" as ClusterId);
    await eventually(() => {
      a.transport.send(n2, "control", raftMessage("two"));
      expect(peer.received.length).toBeGreaterThan(0);
    });
    expect(foreignNode.received).toHaveLength(1);
  },
);

it.each([n1, nodeId("renamed")])("reports another cluster at a dialed address (%s)", async (id) => {
  const next = await startNode(id);
  const old = await startNode(n2);
  const dialed: unknown[] = [];
  const callers: unknown[] = [];
  old.transport.onForeignPeer((peer) => dialed.push(peer));
  next.transport.onForeignPeer((peer) => callers.push(peer));
  next.transport.setCluster("lost.next" as ClusterId);
  old.transport.setCluster("lost" as ClusterId);
  const address = `127.0.0.1:${next.port}`;
  old.transport.setAddress(n1, address);
  await eventually(() => expect(dialed[0]).toEqual({ node: n1, cluster: "lost.next", address }));
  expect(callers[0]).toEqual(id === n1 ? { node: n2, cluster: "lost" } : undefined);
});

it("rejects a different node at the peer's address", async () => {
  const a = await startNode(n1);
  const other = await startNode(nodeId("n3"));
  a.transport.setAddress(n2, `127.0.0.1:${other.port}`);
  await eventually(() => {
    a.transport.send(n2, "control", raftMessage("x"));
    expect(a.metrics.dropped.get("disconnected")).toBeGreaterThan(0);
  });
  expect(a.transport.isConnected(n2)).toBe(false);
  expect(other.received.length).toBe(0);
});

it.each(carriers)(
  "tracks a peer's supported versions, and disconnects when the cluster exceeds them (%s)",
  async (carrier) => {
    const a = await startNode(n1);
    const facts = { versions: { oldest: 1, newest: supportedVersions.oldest }, holdsVersion: true };
    const b = await startNode(n2, 0, { facts, carrier });
    connect(a, b);
    await eventually(() => expect(a.transport.peerInfo(n2)).toMatchObject(facts));
    await eventually(() => expect(b.transport.isConnected(n1)).toBe(true));
    a.transport.setVersion(supportedVersions.newest);
    expect(a.transport.peerInfo(n2)).toBeUndefined();
    expect(a.transport.send(n2, "control", raftMessage("x"))).toBe(false);
    await eventually(() => expect(b.transport.isConnected(n1)).toBe(false));
    const expectDrops = () => expect(b.metrics.dropped.get("disconnected") ?? 0).toBeGreaterThan(2);
    await eventually(() => {
      b.transport.send(n1, "control", raftMessage("y"));
      expectDrops();
    });
    expect(a.received).toEqual([]);
  },
);

it.each(carriers)(
  "bounds the queue for a stuck peer, detects it and reconnects elsewhere (%s)",
  async (carrier) => {
    const queueBytesMax = 1024 * 1024;
    const a = await startNode(n1, 0, { queueBytesMax });
    const b = await startNode(n2, 0, { carrier });
    const proxy = await stallingProxy(b.port, running);
    a.transport.setAddress(n2, `127.0.0.1:${proxy.port}`);
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
    proxy.stuck = true;
    const payload = new Uint8Array(64 * 1024);
    let accepted = 0;
    await eventually(() => {
      for (let i = 0; i < 100; i++) {
        if (a.transport.send(n2, "bulk", { kind: "replication", payload })) accepted++;
      }
      expect(a.metrics.dropped.get("full")).toBeGreaterThan(100);
    });
    expect(accepted * payload.length).toBeLessThan(queueBytesMax + 16 * 1024 * 1024);
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(false));
    proxy.stuck = false;
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
  },
);

it("closes an unresponsive connection, but not an idle one", async () => {
  const a = await startNode(n1);
  const b = await startNode(n2);
  const proxy = await stallingProxy(b.port, running);
  a.transport.setAddress(n2, `127.0.0.1:${proxy.port}`);
  b.transport.setAddress(n1, `127.0.0.1:${a.port}`);
  await untilSettled(a, b);
  vi.useFakeTimers({ toFake: ["performance"] });
  try {
    const expectDelivery = async (from: Node, to: Node, name: NodeId) => {
      const before = to.received.length;
      from.transport.send(name, "control", raftMessage("hello"));
      await eventually(() => expect(to.received.length).toBe(before + 1));
    };
    for (let second = 0; second < 5; second++) {
      vi.advanceTimersByTime(900);
      await expectDelivery(a, b, n2);
      await expectDelivery(b, a, n1);
    }
    vi.advanceTimersByTime(60_000);
    await expectDelivery(a, b, n2);
    vi.advanceTimersByTime(900);
    await expectDelivery(a, b, n2);
    a.transport.setLease(3000);
    for (let second = 0; second < 2; second++) {
      vi.advanceTimersByTime(900);
      await expectDelivery(a, b, n2);
    }
    expect(a.transport.isConnected(n2)).toBe(true);
    vi.advanceTimersByTime(900);
    a.transport.send(n2, "control", raftMessage("is anybody there?"));
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(false));
    await eventually(() => expect(a.transport.isConnected(n2)).toBe(true));
  } finally {
    vi.useRealTimers();
  }
});
