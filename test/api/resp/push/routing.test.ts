// Which nodes a published message goes to, in virtual time and over links that stall and break.
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { Peers } from "../../../../src/api/resp/peers.js";
import {
  type ChannelKind,
  noSubscriptions,
  PubSub,
  type Subscriber,
} from "../../../../src/api/resp/push/pubsub.js";
import { Random } from "../../../../src/base/random.js";
import { instant } from "../../../../src/base/time.js";
import { PeerCalls } from "../../../../src/driver/peer-calls.js";
import { type NodeId, nodeId } from "../../../../src/model/ids.js";
import type { PeerMessage } from "../../../../src/ports/peer-transport.js";
import { bytesOf, textOf } from "../../../../src/redis/types/args.js";

const [a, b, c] = [nodeId("a"), nodeId("b"), nodeId("c")];
const ids = [a, b, c];
const kinds = ["channel", "pattern", "shard"] as const;

type Node = { calls: PeerCalls; peers: Peers; pubsub: PubSub; onLoss: (peer: NodeId) => void };
type Subscription = { isConfirmed: boolean; received: string[]; end: () => void };

class Cluster {
  /** The directions, such as "ab", that hold their messages back. */
  readonly stalled = new Set<string>();
  readonly disconnected = new Set<NodeId>();
  /** The kind and receiver of each request that has arrived. */
  readonly requests: string[] = [];
  readonly #members = new Map(ids.map((id) => [id, { id, state: "ACTIVE", incarnation: 0 }]));
  readonly #nodes = new Map<NodeId, Node>();
  #inFlight: (PeerMessage & { from: NodeId; to: NodeId })[] = [];
  readonly #timers = new Set<{ at: number; work: () => void }>();
  #now = 0;

  constructor() {
    for (const id of ids) this.start(id);
  }

  /** Starts a new process. Its peers notice only when it registers. */
  start(self: NodeId): void {
    const clock = { now: () => instant(this.#now), wall: () => 0 };
    const isConnected = (to: NodeId): boolean =>
      this.#node(self).calls === calls &&
      !this.disconnected.has(self) &&
      !this.disconnected.has(to);
    let onLoss: Node["onLoss"] = () => undefined;
    const calls: PeerCalls = new PeerCalls({
      clock,
      identity: { unique: () => "1" } as never,
      transport: {
        send: (to, _lane, { kind, payload }) =>
          isConnected(to) &&
          this.#inFlight.push({ from: self, to, kind, payload: new Uint8Array(payload) }) > 0,
        onLoss: (listener) => {
          onLoss = listener;
        },
        peerInfo: () => undefined,
      },
    });
    const after = (ms: number, work: () => void) => this.#timers.add({ at: this.#now + ms, work });
    const peers = new Peers({
      self,
      calls,
      clock,
      isConnected,
      timers: { after } as never,
      map: () => ({ nodes: this.#members, shards: [] }) as never,
      address: () => "",
      holdsLease: () => true,
      leader: () => undefined,
      rows: () => [],
      receive: (request) => {
        this.requests.push(`${request.kind} ${self}`);
        if (request.kind === "table-lease") return pubsub.remote.grantLease(request).then(Number);
        if (request.kind === "subscribers") pubsub.remote.receive(request);
        return request.kind === "messages" ? pubsub.deliver(request.messages) : 0;
      },
    });
    const pubsub: PubSub = new PubSub(peers, () => true);
    this.#nodes.set(self, { calls, peers, pubsub, onLoss });
  }

  register(id: NodeId): void {
    this.#members.set(id, { id, state: "ACTIVE", incarnation: this.#now });
  }

  #node(id: NodeId): Node {
    return this.#nodes.get(id) as Node;
  }

  /** Breaks a node's connections, which loses the messages on them. */
  reset(id: NodeId): void {
    this.#inFlight = this.#inFlight.filter(({ from, to }) => from !== id && to !== id);
    for (const other of ids) {
      this.#node(other).onLoss(id);
      this.#node(id).onLoss(other);
    }
  }

  /** In each step, messages travel one hop. */
  async run(steps: number, stepMs = 1): Promise<void> {
    for (let step = 0; step < steps; step++) {
      this.#now += stepMs;
      for (const message of this.#inFlight.splice(0)) {
        const { from, to, kind, payload } = message;
        if (this.stalled.has(from + to)) this.#inFlight.push(message);
        else if (kind === "call")
          queueMicrotask(() => this.#node(to).calls.receiveCall(from, payload));
        else queueMicrotask(() => this.#node(to).calls.receiveResponse(from, payload));
      }
      for (const timer of this.#timers) {
        if (timer.at <= this.#now && this.#timers.delete(timer)) timer.work();
      }
      for (const { calls, peers, pubsub } of this.#nodes.values()) {
        for (const part of [calls, peers, pubsub.remote]) part.tick(instant(this.#now));
      }
      await nextTurn();
    }
  }

  subscribe(at: NodeId, kind: ChannelKind, name: string): Subscription {
    const { pubsub } = this.#node(at);
    const received: string[] = [];
    const subscriber = {
      kind: "proxy",
      subscribed: noSubscriptions(),
      subscribedBytes: 0,
      may: () => true,
      push: ({ items }: { items: Uint8Array[] }) =>
        received.push(textOf(items.at(-1) as Uint8Array)),
    } as unknown as Subscriber;
    pubsub.subscribe(subscriber, kind, name);
    const ready = pubsub.remote.awaitPropagation(false);
    const end = (): void => void pubsub.unsubscribeAll(subscriber);
    const subscription = { isConfirmed: ready === undefined, received, end };
    void ready?.then(() => {
      subscription.isConfirmed = true;
    });
    return subscription;
  }

  publish(at: NodeId, kind: ChannelKind, name: string, text = ""): Promise<number> {
    const fields = { channel: bytesOf(name), message: bytesOf(text), isSharded: kind === "shard" };
    return this.#node(at).pubsub.publish([{ namespace: "n", ...fields }]);
  }

  /** Publishes on node a. Returns the number of receivers, followed by the requests. */
  async trace(name: string, kind: ChannelKind = "channel"): Promise<unknown[]> {
    await this.run(6);
    this.requests.length = 0;
    const count = this.publish(a, kind, name);
    await this.run(6);
    return [await count, ...this.requests];
  }
}

/** A cluster in which node a has just published. */
async function started(): Promise<Cluster> {
  const cluster = new Cluster();
  await cluster.trace("first");
  return cluster;
}

it.each(kinds)("sends a message only to nodes with a %s subscription", async (kind) => {
  const cluster = await started();
  const subscription = cluster.subscribe(b, kind, kind === "pattern" ? "*oo?" : "room");
  expect(await cluster.trace("room", kind)).toEqual([1, "messages b"]);
  expect(await cluster.trace("hall", kind)).toEqual([0]);
  subscription.end();
  expect(await cluster.trace("room", kind)).toEqual([0]);
  await cluster.run(50, 200);
  expect(cluster.requests, "idle traffic").toEqual([]);
});

it("keeps publishing without a wait while an unrelated node hangs", async () => {
  const cluster = await started();
  cluster.stalled.add("ac").add("ca");
  for (let step = 0; step < 100; step++) {
    expect(await Promise.race([cluster.publish(a, "shard", "room"), nextTurn("waits")])).toBe(0);
    await cluster.run(1, 50);
  }
});

it("delays a confirmation only for a connected publisher, until its lease ends", async () => {
  const cluster = await started();
  cluster.stalled.add("bc");
  const first = cluster.subscribe(b, "channel", "first");
  await cluster.run(4);
  cluster.stalled.add("ba");
  const second = cluster.subscribe(b, "channel", "second");
  await cluster.run(20, 100);
  expect([first.isConfirmed, second.isConfirmed]).toEqual([true, false]);
  cluster.disconnected.add(a);
  expect(cluster.subscribe(b, "channel", "third").isConfirmed).toBe(true);
  cluster.disconnected.clear();
  await cluster.run(7, 100);
  expect(second.isConfirmed).toBe(true);
});

/** Ways in which node a's table lacks a subscription that node b has confirmed. */
const staleTables: Record<string, (cluster: Cluster) => Promise<Subscription>> = {
  "a reconnection": async (cluster) => {
    cluster.disconnected.add(a);
    cluster.reset(a);
    const subscription = cluster.subscribe(b, "channel", "room");
    await cluster.run(1);
    cluster.disconnected.clear();
    return subscription;
  },
  "a lease request that overtakes an update": async (cluster) => {
    await cluster.run(1, 3000);
    cluster.stalled.add("ba");
    cluster.subscribe(b, "channel", "earlier");
    await cluster.run(1);
    const subscription = cluster.subscribe(b, "channel", "room");
    void cluster.publish(a, "channel", "other");
    await cluster.run(2);
    cluster.stalled.add("ab").delete("ba");
    await cluster.run(2);
    return subscription;
  },
  "the first part of a resent table": async (cluster) => {
    for (let at = 0; at < 20; at++) cluster.subscribe(b, "channel", `${at}`.padEnd(16_000));
    const subscription = cluster.subscribe(b, "channel", "room");
    await cluster.run(8);
    cluster.register(a);
    cluster.stalled.add("ab");
    await cluster.run(3, 250);
    return subscription;
  },
};

it.each(Object.entries(staleTables))("delivers and counts after %s", async (_name, prepare) => {
  const cluster = await started();
  expect((await prepare(cluster)).isConfirmed).toBe(true);
  const count = cluster.publish(a, "channel", "room");
  cluster.stalled.clear();
  await cluster.run(6);
  expect(await count).toBe(1);
});

it.each(kinds)("delivers to a %s name that is too long for the table", async (kind) => {
  const cluster = await started();
  const long = "x".repeat(70_000);
  const subscription = cluster.subscribe(b, kind, kind === "pattern" ? `[${long}]` : long);
  expect((await cluster.trace(kind === "pattern" ? "x" : long, kind))[0]).toBe(1);
  subscription.end();
  expect(await cluster.trace("x", kind)).toEqual([0]);
});

it("does not skip a node whose table has overflowed, until it is complete again", async () => {
  const cluster = await started();
  cluster.disconnected.add(c);
  const fillers = Array.from({ length: 2100 }, (_, at) =>
    cluster.subscribe(b, "channel", `${at}`.padEnd(16_000)),
  );
  const last = cluster.subscribe(b, "channel", "last");
  while (!last.isConfirmed) await cluster.run(1);
  expect(await cluster.trace("last")).toEqual([1, "messages b"]);
  for (const { end } of fillers) end();
  await cluster.run(300);
  for (let round = 0; round < 8; round++) {
    await cluster.run(1, 300);
    expect((await cluster.trace("last"))[0]).toBe(1);
    await cluster.trace("other");
  }
  expect(await cluster.trace("other")).toEqual([0]);
});

it.each([1, 2, 3, 4, 5, 6])("delivers in order after a confirmation (seed %i)", async (seed) => {
  const random = new Random(seed);
  const cluster = await started();
  type Entry = { at: NodeId; kind: ChannelKind; name: string; subscription: Subscription };
  let entries: Entry[] = [];
  const expected: { entry: Entry; from: NodeId; text: string }[] = [];
  const fail = (id: NodeId): void => {
    cluster.reset(id);
    if (random.chance(0.5)) cluster.disconnected.add(id);
    if (random.chance(0.5)) return;
    entries = entries.filter(({ at }) => at !== id);
    cluster.start(id);
  };
  const publish = (from: NodeId, entry: Entry, text: string): void => {
    void cluster.publish(from, entry.kind, entry.name, text);
    const isCut = cluster.disconnected.has(from) || cluster.disconnected.has(entry.at);
    if (entry.subscription.isConfirmed && !isCut) expected.push({ entry, from, text });
  };
  const act = (step: number): void => {
    const [at, kind, name] = [random.pick(ids), random.pick(kinds), `name${step}`];
    if (random.chance(0.2)) cluster.disconnected.clear();
    if (random.chance(0.02)) cluster.register(at);
    if (random.chance(0.1)) cluster.stalled.add(at + random.pick(ids));
    if (random.chance(0.03)) cluster.stalled.clear();
    entries.push({ at, kind, name, subscription: cluster.subscribe(at, kind, name) });
    for (const from of ids)
      publish(from, random.pick(entries.slice(-random.pick([2, 40]))), `${from}${step}`);
  };
  for (let round = 0; round < 10; round++) {
    fail(random.pick(ids));
    for (let step = 0; step < 60; step++) {
      act(1000 + round * 60 + step);
      await cluster.run(1, random.pick([1, 50, 200]));
    }
    cluster.stalled.clear();
    await cluster.run(3);
    expect(expected.length).toBeGreaterThan(0);
    for (const { entry, from, text } of expected.splice(0)) {
      const received = entry.subscription.received.filter((one) => one.startsWith(from));
      expect(received).toContain(text);
      expect(received).toEqual([...new Set(received)].sort());
    }
  }
});
