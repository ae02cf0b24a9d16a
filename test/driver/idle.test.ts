// The ticks and messages of an idle cluster, counted in the simulator.
import { beforeAll, describe, expect, it } from "vitest";
import { missingForLiveness } from "../../jepsen-like/invariants/liveness.js";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { SimCluster } from "../../jepsen-like/world/sim/sim-cluster.js";
import type { RunningNode } from "../../jepsen-like/world/sim/sim-node.js";
import { utf8 } from "../../src/base/bytes.js";
import { after, type Instant } from "../../src/base/time.js";
import type { DataRequest } from "../../src/model/data-request.js";
import type { Shard } from "../../src/model/shard-map.js";
import { slotOf } from "../../src/model/slot.js";

const shards = 24;
const seconds = 10;

let cluster: SimCluster;
let nodes: readonly RunningNode[];

beforeAll(() => {
  const knobs = { ...directedKnobs(5), shards };
  cluster = new SimCluster({ seed: 5, knobs, isInsync: () => false });
  cluster.network.faultsDisabled = true;
  cluster.bootAll();
  for (let ms = 0; missingForLiveness(cluster) !== undefined; ms += 100) {
    if (ms > 15_000) throw new Error(`the cluster lacks ${missingForLiveness(cluster)}`);
    cluster.runFor(100);
  }
  cluster.runFor(5000);
  nodes = [...cluster.nodes.values()].flatMap(({ running }) => running ?? []);
});

describe("an idle cluster", () => {
  it("ticks rarely and sends one heartbeat for all replicas on a node", () => {
    let ticks = 0;
    const sent = { raft: 0, lease: 0, replication: 0, call: 0, answer: 0, memory: 0 };
    for (const { driver } of nodes) driver.onTick(() => ticks++);
    cluster.network.intercept = ({ message }) => {
      sent[message.kind]++;
      return false;
    };
    cluster.runFor(seconds * 1000);
    cluster.network.intercept = undefined;
    expect(nodes).toHaveLength(3);
    // Most ticks do nothing but heartbeats.
    expect(ticks / seconds / nodes.length).toBeLessThan(3);
    // Five heartbeats a second to two followers, and their responses.
    expect(sent.raft / seconds).toBeLessThan(22);
    expect(sent.lease / seconds).toBeLessThan(24);
    // One request and response in each direction between three pairs, once a second.
    expect(sent.replication / seconds).toBeLessThan(15);
    expect(sent.call / seconds).toBeLessThan(8);
    expect(missingForLiveness(cluster)).toBeUndefined();
  });

  it("needs five exchanges per second with each voter", () => {
    const links = new Map<string, { at: number; frames: number; exchanges: number }>();
    cluster.network.intercept = ({ from, to, message }) => {
      if (message.kind !== "raft" && message.kind !== "lease") return false;
      const { now } = cluster.scheduler;
      const link = links.get(`${from} ${to}`) ?? { at: 0, frames: 0, exchanges: 0 };
      // The messages of one turn form one frame. Simulated delays split a few by up to 3 ms.
      if (now - link.at > 0.3) link.frames++;
      if (now - link.at > 5) link.exchanges++;
      links.set(`${from} ${to}`, { ...link, at: now });
      return false;
    };
    cluster.runFor(seconds * 1000);
    cluster.network.intercept = undefined;
    expect(links.size).toBe(4);
    for (const { frames, exchanges } of links.values()) {
      expect(exchanges / seconds).toBeLessThanOrEqual(5);
      expect(frames / seconds).toBeLessThan(6);
    }
  });

  it("ticks every 100 ms while a listener has pending work", () => {
    let left = 20;
    nodes[0]?.driver.onTick(() => --left > 0 && "again");
    cluster.runFor(3300);
    expect(left).toBeLessThanOrEqual(0);
  });

  it("checks its replicas twice a second, not on every tick", () => {
    const replicas = nodes.flatMap(({ driver }) => [...driver.shardDrivers()]);
    let visits = 0;
    for (const { replica } of replicas) {
      for (const name of ["tick", "recordIdle"] as const) {
        const visit = replica[name].bind(replica);
        replica[name] = (now) => {
          visits++;
          visit(now);
        };
      }
    }
    cluster.runFor(seconds * 1000);
    // Each check calls both methods.
    expect(visits / seconds / replicas.length).toBeCloseTo(4, 0);
  });

  it("leaves other replicas idle while one shard is busy", () => {
    const [shard] = cluster.control.newest.shards;
    const primary = nodes.find(({ driver }) => driver.self === shard?.primary?.node);
    if (shard === undefined || primary === undefined) throw new Error("shard 0 has no primary");
    const { driver, process, clock } = primary;
    const ticks = new Map<number, number>();
    for (const { shard: id, replica } of driver.shardDrivers()) {
      const tick = replica.tick.bind(replica);
      replica.tick = (now) => {
        ticks.set(id, (ticks.get(id) ?? 0) + 1);
        tick(now);
      };
    }
    for (let ms = 0; ms < 2000; ms += 10) {
      process.run("client", () => {
        driver.shard(shard.id)?.execute(incrementIn(shard), callAt(clock.now()));
      });
      cluster.runFor(10);
    }
    expect(ticks.get(shard.id)).toBeGreaterThanOrEqual(19);
    ticks.delete(shard.id);
    expect([Math.min(...ticks.values()), Math.max(...ticks.values())]).toEqual([4, 4]);
  });

  it("ticks soon after an event", () => {
    const ticks: number[] = [];
    for (let round = 0; round < 10; round++) {
      const [shard] = cluster.control.newest.shards;
      const primary = nodes.find(({ driver }) => driver.self === shard?.primary?.node);
      if (shard === undefined || primary === undefined) throw new Error("shard 0 has no primary");
      const { driver, process, clock } = primary;
      if (round === 0) driver.onTick((now) => ticks.push(now));
      cluster.runFor(500 + 13 * round);
      const startedAt = clock.peek();
      let isApplied = false;
      process.run("client", () => {
        const call = { deadline: after(clock.now(), 1000), now: clock.now() };
        const respond = ({ ok }: { readonly ok: boolean }) => {
          isApplied = ok;
        };
        driver.shard(shard.id)?.execute(incrementIn(shard), { ...call, respond });
      });
      cluster.runFor(40);
      expect(isApplied).toBe(true);
      cluster.runFor(70);
      expect(ticks.at(-1)).toBeGreaterThan(startedAt);
    }
  });
});

it("keeps its leader through a stall longer than the heartbeat interval", () => {
  const leader = cluster.leader()?.running;
  if (leader === undefined) throw new Error("no leader");
  const { term } = leader.driver.raftStatus();
  for (let round = 0; round < 20; round++) {
    leader.process.pause();
    cluster.runFor(240);
    leader.process.resume();
    cluster.runFor(500 + 13 * round);
  }
  expect(leader.driver.raftStatus()).toMatchObject({ role: "leader", term });
});

it("times out a silent replica no later than a busy cluster does", () => {
  for (let round = 0; round < 5; round++) {
    cluster.runFor(6000);
    const [shard] = cluster.control.newest.shards;
    const primary = nodes.find(({ driver }) => driver.self === shard?.primary?.node);
    if (shard === undefined || primary === undefined) throw new Error("shard 0 has no primary");
    const { driver, process, clock } = primary;
    const inSyncCount = () => driver.state.shards[0]?.inSync.length ?? 0;
    const before = inSyncCount();
    // Use increasing delays after the last check of the replicas.
    cluster.runFor(Math.ceil(500 - (clock.peek() % 500)) + 90 * (round + 1));
    cluster.network.intercept = ({ message }) => message.kind === "replication";
    process.run("client", () => {
      const call = { deadline: after(clock.now(), 1000), now: clock.now() };
      driver.shard(shard.id)?.execute(incrementIn(shard), { ...call, respond: () => undefined });
    });
    cluster.runFor(driver.state.settings.inSyncTimeoutMs + 150);
    cluster.network.intercept = undefined;
    expect(inSyncCount()).toBeLessThan(before);
  }
});

/** Builds a write to a key in the shard. */
function incrementIn({ slots }: Shard): DataRequest {
  let key = utf8("key");
  for (let number = 0; slotOf(key) < slots.lo || slotOf(key) > slots.hi; number++) {
    key = utf8(`key-${number}`);
  }
  return {
    kind: "increment",
    namespace: "default",
    key,
    delta: 1,
    initial: 0,
    ttl: "none",
    writeConcern: "async",
    identity: undefined,
  };
}

function callAt(now: Instant) {
  return { deadline: after(now, 1000), now, respond: () => undefined };
}
