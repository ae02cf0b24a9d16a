// Ten thousand clients reconnect after a node outage: the rate and timing of their connections.
import { EventEmitter } from "node:events";
import { type Client, Metadata } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Random } from "../../src/base/random.js";
import {
  configVersion,
  epoch,
  incarnation,
  mapVersion,
  nodeId,
  shardId,
  slot,
} from "../../src/model/ids.js";
import { slotCount } from "../../src/model/slot.js";
import { NodeHealth } from "../../src/sdk/call/node-health.js";
import { slowBackoff } from "../../src/sdk/call/retry-policy.js";
import { Router } from "../../src/sdk/map/router.js";
import { clusterMapOf } from "../../src/sdk/map/shard-view.js";
import { TopologyWatcher } from "../../src/sdk/map/topology.js";
import { SimulatedClient, SimulatedNode, VirtualTime, type World } from "./reconnect-fleet.js";

const clientCount = 10_000;
const names = ["n1", "n2", "n3"];

/** A shard map with one shard for each of the given primaries. */
function mapOf(version: number, primaries: readonly string[], others: readonly string[] = []) {
  const member = (id: string) => ({ node: nodeId(id), incarnation: incarnation(1) });
  const width = Math.ceil(slotCount / names.length);
  const shards = primaries.map((primary, id) => ({
    id: shardId(id),
    slots: { lo: slot(id * width), hi: slot(Math.min(slotCount, (id + 1) * width) - 1) },
    epoch: epoch(version),
    configVersion: configVersion(version),
    primary: member(primary),
    backups: [],
    joining: [],
    inSync: [member(primary)],
    takeover: "clean" as const,
    primaryAddress: primary,
  }));
  const location = { httpAddress: "", region: "", zone: "", incarnation: incarnation(1) };
  const nodes = [...new Set([...primaries, ...others])].map((id) => ({
    ...location,
    id: nodeId(id),
    address: id,
    state: "ACTIVE" as const,
  }));
  return clusterMapOf({ clusterId: "c", mapVersion: mapVersion(version), shards, nodes });
}

/** The highest count in any 100 ms interval from `from` on. */
const peak = (buckets: readonly number[], from: number): number =>
  buckets.slice(from / 100).reduce((max, one) => Math.max(max, one ?? 0), 0);

let time: VirtualTime;

beforeEach(() => {
  time = new VirtualTime();
  const random = new Random(7);
  vi.spyOn(Math, "random").mockImplementation(() => random.float());
  vi.stubGlobal("setTimeout", time.setTimeout);
  vi.stubGlobal("clearTimeout", time.clearTimeout);
});

afterEach(() => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

const outageAt = 8000;

/** Clients that have worked with all nodes until `outageAt`, when the first node dies. */
function startFleet(nodeCount: number, intervalMs: number, count = clientCount) {
  const nodes = new Map(names.slice(0, nodeCount).map((id) => [id, new SimulatedNode(id)]));
  const map = mapOf(1, nodeCount === 1 ? names.map(() => "n1") : names);
  const world: World = { time, nodes, random: new Random(1), map };
  const clients = Array.from({ length: count }, () => new SimulatedClient(world, intervalMs));
  const learn = (next: World["map"]): void => {
    world.map = next;
    for (const client of clients) client.learn();
  };
  learn(map);
  time.advanceTo(outageAt);
  const [node, other] = [...nodes.values()] as [SimulatedNode, SimulatedNode];
  const before = { linked: node.openChannels.size, requests: peak(node.requests, 0) };
  node.alive = false;
  node.disconnect();
  return { node, other, clients, learn, before };
}

it("staggers reconnects and uses other nodes meanwhile", () => {
  const { node, other, clients, learn, before } = startFleet(3, 1500);
  time.advanceTo(outageAt + 1500);
  learn(mapOf(2, ["n2", "n2", "n3"], ["n1"]));
  const recoveryAt = outageAt + 4000;
  time.advanceTo(recoveryAt);
  node.alive = true;
  time.advanceTo(recoveryAt + 6000);
  learn(mapOf(3, names));
  time.advanceTo(recoveryAt + 10_000);
  expect(node.openChannels.size).toBeGreaterThanOrEqual(before.linked);
  expect(peak(node.connections, outageAt)).toBeLessThan(250);
  expect(peak(node.requests, recoveryAt)).toBeLessThan(2 * before.requests);
  expect(peak(other.requests, outageAt)).toBeLessThan(4 * before.requests);
  expect(clients.reduce((sum, { failures }) => sum + failures, 0)).toBe(0);
});

it("reconnects in little over two seconds if there is no other node", () => {
  const { node, clients, before } = startFleet(1, 6000);
  const recoveryAt = outageAt + 2000;
  time.advanceTo(recoveryAt);
  node.alive = true;
  time.advanceTo(recoveryAt + 2500);
  expect(peak(node.connections, outageAt)).toBeLessThan(clientCount / 8);
  expect(peak(node.requests, recoveryAt)).toBeLessThan(5 * before.requests);
  expect(clients.filter(({ waiting }) => waiting > 0).length).toBeLessThan(50);
  expect(clients.reduce((sum, { failures }) => sum + failures, 0)).toBe(0);
});

it("reconnects soon after a partition that dropped packets silently", () => {
  const { node, before } = startFleet(1, 1500, 10);
  node.alive = true;
  node.partitioned = true;
  time.advanceTo(outageAt + 60_000);
  node.partitioned = false;
  time.advanceTo(outageAt + 73_000);
  expect(node.openChannels.size).toBe(before.linked);
});

it("staggers topology subscriptions on the next node", () => {
  const watches: number[] = [];
  const streams: EventEmitter[] = [];
  const makeServerStreamRequest = (): EventEmitter => {
    const bucket = Math.floor(time.now / 100);
    watches[bucket] = (watches[bucket] ?? 0) + 1;
    const stream = new EventEmitter();
    streams.push(stream);
    return stream;
  };
  const now = (): number => time.now;
  const sleep = (): Promise<void> => Promise.resolve();
  for (let client = 0; client < clientCount; client++) {
    const router = new Router(names, new NodeHealth(), { region: "", zone: "" });
    const channel = () => ({ makeServerStreamRequest }) as unknown as Client;
    const pool = {
      channel,
      trackCall: () => {},
      untrackCall: () => {},
      isClosed: false,
      headers: new Metadata(),
    };
    new TopologyWatcher({ pool, router, backoff: slowBackoff, now, sleep }).watch();
  }
  time.advanceTo(outageAt);
  for (const stream of [...streams]) stream.emit("error", new Error("reset"));
  time.advanceTo(outageAt + 1100);
  expect(streams).toHaveLength(2 * clientCount);
  expect(peak(watches, outageAt)).toBeLessThan(clientCount / 8);
});
