// The topology that a node reports to Redis Cluster clients after it has lost a connection.
import { expect, it } from "vitest";
import { ClusterView } from "../../../src/api/resp/cluster-view.js";
import { Peers } from "../../../src/api/resp/peers.js";
import { instant } from "../../../src/base/time.js";
import type { CallHandler } from "../../../src/driver/peer-calls.js";
import { type NodeId, nodeId } from "../../../src/model/ids.js";
import type { ShardMap } from "../../../src/model/shard-map.js";

const [a, b, leader] = [nodeId("a"), nodeId("b"), nodeId("leader")];
const ids = [a, b, leader];
const memberOf = (node: NodeId) => ({ node, incarnation: 1 });
const replicaSets = [
  [a, b],
  [a, leader],
  [b, a],
  [leader, a],
];
const map = {
  nodes: new Map(ids.map((id) => [id, { id, incarnation: 1, state: "ACTIVE" }])),
  shards: replicaSets.map((nodes, id) => {
    const inSync = nodes.map(memberOf);
    return { id, slots: { lo: id, hi: id }, primary: inSync[0], inSync };
  }),
} as unknown as ShardMap;

type Call = { to: NodeId; payload: Uint8Array; decode: (payload: Uint8Array) => unknown };

/** Three listeners. Each shard has one slot, and each node's host is its name. */
class Listeners {
  holdsLease = true;
  isLeaderFrozen = false;
  /** Whether packets are lost, on connections that have not timed out yet. */
  losesPackets = false;
  readonly timers: (() => void)[] = [];
  readonly #cuts = new Set<string>();
  readonly #handlers = new Map<NodeId, CallHandler>();
  readonly #view: ClusterView;

  constructor() {
    const peers = this.#start(a);
    for (const id of [b, leader]) this.#start(id);
    this.#view = new ClusterView({ self: a, map: () => map, peers, isServed: () => true });
  }

  cut(one: NodeId, others: readonly NodeId[]): void {
    for (const other of others) this.#cuts.add([one, other].sort().join());
  }

  /** The owner of each slot, according to node `a`. */
  async owners(): Promise<string[]> {
    const owners: string[] = [];
    for (const [lo, hi, [host]] of (await this.#view.slots()) as [number, number, [string]][]) {
      for (let slot = lo; slot <= hi; slot++) owners[slot] = host;
    }
    return owners;
  }

  #start(self: NodeId): Peers {
    const isConnected = (to: NodeId): boolean => !this.#cuts.has([self, to].sort().join());
    const serve = (method: string, handler: CallHandler): void => {
      if (method === "door") this.#handlers.set(self, handler);
    };
    const call = ({ to, payload, decode }: Call, done: (outcome: unknown) => void): void => {
      const reply = (bytes: Uint8Array) => done({ kind: "answered", answer: decode(bytes) });
      if (!isConnected(to)) done({ kind: "unsent" });
      else if (this.losesPackets) done({ kind: "timed-out" });
      else if (to !== leader || !this.isLeaderFrozen) {
        setImmediate(() => this.#handlers.get(to)?.({ from: self, payload, remaining: 1, reply }));
      }
    };
    return new Peers({
      self,
      map: () => map,
      calls: { serve, call } as never,
      clock: { now: () => instant(0), wall: () => 0 },
      timers: { after: (_ms: number, work: () => void) => this.timers.push(work) } as never,
      address: () => `${self}:6379`,
      isConnected,
      holdsLease: () => this.holdsLease,
      leader: () => leader,
      receive: () => 0,
      rows: () => [],
    });
  }
}

async function setUp(): Promise<Listeners> {
  const listeners = new Listeners();
  expect(await listeners.owners()).toEqual([a, a, b, leader]);
  return listeners;
}

it("keeps listing a primary that the leader still reaches", async () => {
  const listeners = await setUp();
  listeners.cut(a, [b]);
  expect(await listeners.owners()).toEqual([a, a, b, leader]);
});

it("claims the slots of a killed node", async () => {
  const listeners = await setUp();
  listeners.cut(b, [a, leader]);
  expect(await listeners.owners()).toEqual([a, a, a, leader]);
});

it("claims the slots of a killed leader throughout the election", async () => {
  const listeners = await setUp();
  listeners.cut(leader, [a, b]);
  expect(await listeners.owners()).toEqual([a, a, b, a]);
  listeners.holdsLease = false;
  expect(await listeners.owners()).toEqual([a, a, b, a]);
});

it("does not keep a client waiting for a frozen leader", async () => {
  const listeners = await setUp();
  listeners.isLeaderFrozen = true;
  listeners.cut(a, [b]);
  const owners = listeners.owners();
  for (const work of listeners.timers) work();
  expect(await owners).toEqual([a, a, a, leader]);
});

it("lists an isolated node's slots under their backups, until it has a lease again", async () => {
  const listeners = await setUp();
  listeners.holdsLease = false;
  listeners.cut(a, [leader]);
  expect(await listeners.owners(), "the leader may have failed").toEqual([a, a, b, leader]);
  listeners.cut(a, [b]);
  expect(await listeners.owners()).toEqual([b, leader, b, leader]);
  listeners.holdsLease = true;
  expect(await listeners.owners()).toEqual([a, a, b, leader]);
});

it("notices isolation before its connections time out", async () => {
  const listeners = await setUp();
  listeners.losesPackets = true;
  expect(await listeners.owners()).toEqual([a, a, b, leader]);
  listeners.holdsLease = false;
  expect(await listeners.owners()).toEqual([b, leader, b, leader]);
});

it("keeps its own slots if its backups were killed", async () => {
  const listeners = await setUp();
  listeners.cut(a, [b, leader]);
  await listeners.owners();
  listeners.holdsLease = false;
  expect(await listeners.owners()).toEqual([a, a, a, a]);
});
