// A client's connections when nodes join and leave.
import type { Client } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ChannelPool } from "../../../src/sdk/call/channel-pool.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { SimulatedChannel, SimulatedNode, VirtualTime } from "../reconnect-fleet.js";

let time: VirtualTime;
let node: SimulatedNode;
let health: NodeHealth;
let pool: ChannelPool;
let isMember: boolean;

beforeEach(() => {
  time = new VirtualTime();
  vi.stubGlobal("setTimeout", time.setTimeout);
  vi.stubGlobal("clearTimeout", time.clearTimeout);
  node = new SimulatedNode("n1");
  health = new NodeHealth();
  const make = (): Client => {
    const channel = new SimulatedChannel(node, time);
    const close = (): void => void node.openChannels.delete(channel);
    return { getChannel: () => channel, close } as unknown as Client;
  };
  isMember = true;
  pool = new ChannelPool({ health, now: () => time.now, make, isMember: () => isMember });
});

afterEach(() => {
  vi.unstubAllGlobals();
});

const attempts = (): number => node.connections.reduce((sum, one) => sum + (one ?? 0), 0);

const connect = (): void => void pool.channel("n1").getChannel().getConnectivityState(true);

it("connects once for all calls", () => {
  connect();
  connect();
  time.advanceTo(100);
  expect(node.openChannels.size).toBe(1);
  expect(attempts()).toBe(1);
});

it("keeps reconnecting to a dead node until it leaves the cluster", () => {
  connect();
  time.advanceTo(100);
  node.alive = false;
  node.disconnect();
  time.advanceTo(60_000);
  expect(attempts()).toBeGreaterThan(4);
  pool.forget("n1");
  const before = attempts();
  time.advanceTo(200_000);
  expect(attempts()).toBe(before);
  expect(health.anySuspect(time.now)).toBe(false);
});

it("dials a non-member only on demand", () => {
  isMember = false;
  node.alive = false;
  connect();
  time.advanceTo(60_000);
  expect(attempts()).toBe(1);
});
