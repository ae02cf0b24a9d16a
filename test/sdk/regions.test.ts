// Clients of a multi-region cluster: read routing, read-your-writes and behaviour during a
// partition.
import { beforeEach, expect, it, vi } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { IdentitySource } from "../../src/model/identity-source.js";
import {
  clientId,
  configVersion,
  epoch,
  incarnation,
  mapVersion,
  nodeId,
  shardId,
  slot,
} from "../../src/model/ids.js";
import { SlotSequences } from "../../src/model/slot-sequences.js";
import { FrameReader } from "../../src/protocol/wire/frame-reader.js";
import { FrameWriter } from "../../src/protocol/wire/frame-writer.js";
import { ResultFrame } from "../../src/protocol/wire/reply-frames.js";
import type { Attempt } from "../../src/sdk/call/attempt.js";
import { errorOfMessage } from "../../src/sdk/call/call-failure.js";
import { NodeHealth } from "../../src/sdk/call/node-health.js";
import { OperationRun } from "../../src/sdk/call/operation-run.js";
import { alwaysReachable, ClusterReachability } from "../../src/sdk/call/reachability.js";
import { RelayRoutes } from "../../src/sdk/call/relay-routes.js";
import { dataBackoff, RetryBudget } from "../../src/sdk/call/retry-policy.js";
import { Events } from "../../src/sdk/events.js";
import { type ReadMode, text } from "../../src/sdk/index.js";
import { Fallback } from "../../src/sdk/load/fallback.js";
import { Router } from "../../src/sdk/map/router.js";
import { clusterMapOf } from "../../src/sdk/map/shard-view.js";
import { NamespaceClient } from "../../src/sdk/namespace-client.js";

const { Status } = cache.v1.GetResponse;
const { ReadMode: Mode } = cache.v1;
const member = (id: string) => ({ node: nodeId(id), incarnation: incarnation(1) });

type SentRequest = { readonly at: string; readonly operation: cache.v1.SessionOperation };
type Reply = cache.v1.SessionResult.$Properties | "cut off" | "silent";

const pingAny = async () => undefined;

/** A client in region `us` of a cluster whose only shard has its primary in `eu`. */
class World {
  readonly requests: SentRequest[] = [];
  readonly health = new NodeHealth();
  readonly router = new Router(["eu1:1"], this.health, { region: "us", zone: "" });
  readonly fallback = new Fallback();
  respond: (sent: SentRequest) => Reply = () => ({ get: { status: Status.MISS, loadStamp: 5 } });
  now = 1000;
  /** Whether an unresponsive primary responds to a presence check. */
  hasRecovered = false;
  /** Nodes that respond when the client probes for a route out of its region. */
  reachable: string[] = [];
  readonly items: NamespaceClient<string>;

  /** @param extraNodes nodes without a replica, with their regions */
  constructor(mode: ReadMode, extraNodes: Readonly<Record<string, string>> = {}) {
    const { router, fallback, health } = this;
    const regions = { eu1: "eu", us1: "us", ...extraNodes };
    const nodes = Object.entries(regions).map(([id, region]) => {
      const address = { address: `${id}:1`, httpAddress: "", zone: id };
      const state = "ACTIVE" as const;
      return { id: nodeId(id), region, ...address, state, incarnation: incarnation(1) };
    });
    const shard = {
      id: shardId(0),
      slots: { lo: slot(0), hi: slot(16_383) },
      epoch: epoch(7),
      configVersion: configVersion(7),
      primary: member("eu1"),
      backups: [],
      joining: [],
      inSync: [member("eu1")],
      followers: [member("us1")],
      takeover: "clean" as const,
      primaryAddress: "",
    };
    const readPolicies = new Map([["users", { mode, maxStalenessMs: 1000 }]]);
    const parts = { clusterId: "c", mapVersion: mapVersion(7), shards: [shard], nodes };
    router.updateMap(clusterMapOf({ ...parts, readPolicies }), 0);
    const now = () => this.now;
    const relays = new RelayRoutes({ now, ping: async () => this.hasRecovered });
    const ping = async (address: string) => this.reachable.includes(address);
    this.items = new NamespaceClient("users", text, {
      router,
      streams: { submit: (attempt) => this.#submit(attempt), cancel: () => undefined },
      identities: new IdentitySource(clientId("c")),
      budget: new RetryBudget(),
      reachability: new ClusterReachability({
        health,
        now,
        nodes: router,
        pingAny,
        ping,
        relays,
      }),
      relays,
      own: new SlotSequences(),
      backoff: dataBackoff,
      fallback,
      settings: { timeoutMs: 5000, tryTimeoutMs: 600, attemptsMax: 100 },
      now,
      events: new Events(),
      invalidator: { run: () => Promise.reject(new Error("not here")) },
      keys: { page: () => Promise.resolve({ keys: [], cursor: 0 }) },
    });
  }

  /** Where the requests went since the last check. */
  destinations(): string[] {
    return this.requests.splice(0).map(({ at }) => at);
  }

  #submit(attempt: Attempt): void {
    const request = new FrameWriter();
    const fields = { tag: 0, deadlineMs: 1, epoch: attempt.epoch, ackedUpTo: 0 };
    attempt.operation.write(request, fields);
    const [operation] = cache.v1.SessionRequest.decode(request.written).operations;
    if (operation === undefined) throw new Error("an empty frame");
    const sent = { at: attempt.address, operation };
    this.requests.push(sent);
    queueMicrotask(() => {
      const reply = this.respond(sent);
      if (reply === "silent") {
        this.health.recordTimeout(attempt.address, this.now, this.now);
        attempt.owner.onOverdue(attempt);
      } else if (reply === "cut off") {
        const { Outcome } = cache.v1.Error;
        const refusal = { code: "NO_PRIMARY", outcome: Outcome.REFUSED, cutOff: true };
        attempt.owner.onFailure(attempt, errorOfMessage(refusal));
      } else attempt.owner.onResponse(attempt, read(attempt, reply));
    });
  }
}

function read(attempt: Attempt, reply: cache.v1.SessionResult.$Properties): unknown {
  const bytes = cache.v1.SessionResult.encode(reply).finish();
  const reader = new FrameReader();
  const result = new ResultFrame();
  reader.open(Buffer.from(bytes));
  result.read(reader, bytes.length);
  return attempt.operation.read(reader, result, attempt.address);
}

const hit = (value: string): cache.v1.SessionResult.$Properties => ({
  get: { status: Status.HIT, value: Buffer.from(value), version: 3 },
});

beforeEach(() => vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));

it("reads locally as the namespace allows, and from the primary on request", async () => {
  const world = new World("bounded");
  world.respond = () => hit("v");
  expect(await world.items.get("k")).toBe("v");
  expect(await world.items.getMany(["k", "l"])).toEqual(["v", "v"]);
  expect(world.requests.map(({ operation }) => operation.get?.readMode)).toEqual(
    Array.from({ length: 3 }, () => Mode.BOUNDED),
  );
  expect(world.destinations()).toEqual(["us1:1", "us1:1", "us1:1"]);
  await world.items.get("k", { readMode: "linearizable" });
  expect(world.destinations()).toEqual(["eu1:1"]);
});

it("sends its write positions to replicas for read-your-writes", async () => {
  const world = new World("bounded");
  world.respond = ({ operation }) => {
    return operation.set ? { set: { status: 1, version: 41, achieved: 1 } } : hit("v");
  };
  await world.items.get("k");
  await world.items.set("k", "v");
  await world.items.get("k");
  const reads = world.requests.flatMap(({ operation }) => operation.get ?? []);
  expect(reads.map(({ atLeast }) => atLeast)).toEqual([0, 41]);
});

it("provides monotonic reads in session mode", async () => {
  const world = new World("session");
  world.respond = () => hit("v");
  await world.items.get("k");
  await world.items.get("k");
  expect(world.requests.map(({ operation }) => operation.get?.atLeast)).toEqual([0, 3]);
});

it("takes a load lease from the primary only for keys that the local replica lacks", async () => {
  const world = new World("bounded");
  world.respond = () => hit("near");
  expect(await world.items.getOrLoad("k", () => "loaded")).toBe("near");
  expect(world.destinations()).toEqual(["us1:1"]);
  const token = Buffer.from([5]);
  world.respond = ({ operation, at }) => {
    if (operation.fill) return { fill: { status: 1, version: 6 } };
    const lease = at === "eu1:1" ? { token, stamp: 5, expiresMs: 1000 } : null;
    return { get: { status: Status.MISS, loadStamp: 5, lease } };
  };
  expect(await world.items.getOrLoad("l", () => "loaded")).toBe("loaded");
  expect(world.destinations()).toEqual(["us1:1", "eu1:1", "eu1:1"]);
});

it("fails writes fast while its region is partitioned, and recovers afterwards", async () => {
  const world = new World("bounded");
  let isPartitioned = true;
  world.respond = ({ at, operation }) => {
    if (!isPartitioned)
      return operation.set ? { set: { status: 1, version: 9, achieved: 1 } } : hit("v");
    return at === "us1:1" ? "cut off" : "silent";
  };
  await expect(world.items.set("k", "v")).rejects.toThrow();
  world.destinations();
  for (let write = 0; write < 5; write++) {
    await expect(world.items.set("k", "v")).rejects.toMatchObject({ code: "NO_PRIMARY" });
  }
  // One request each, to the nodes in the client's region.
  expect(world.destinations()).toEqual(Array.from({ length: 5 }, () => "us1:1"));
  isPartitioned = false;
  expect(await world.items.set("k", "v")).toMatchObject({ stored: true });
  expect(world.destinations()).toEqual(["us1:1"]);
});

it("probes all other nodes in parallel once a node reports a partition", async () => {
  const others = ["eu1:1", "eu2:1", "ap1:1"];
  for (const reachable of [[], ["ap1:1"]]) {
    const sent: string[] = [];
    const reachability = new ClusterReachability({
      pingAny,
      health: new NodeHealth(),
      now: () => 1000,
      nodes: { addresses: ["us1:1", ...others], nearby: [], elsewhere: others },
      ping: async (address) => {
        sent.push(address);
        return reachable.includes(address);
      },
    });
    expect(reachability.recordPartition("us1:1")).toBe(false);
    expect(sent).toEqual(others);
    await vi.advanceTimersByTimeAsync(0);
    expect(reachability.recordPartition("us1:1")).toBe(reachable.length === 0);
    reachability.close();
  }
});

it("trusts its region's partition reports until a remote node responds", async () => {
  for (const isReachable of [false, true]) {
    const reachability = new ClusterReachability({
      pingAny,
      health: new NodeHealth(),
      now: () => 1000,
      nodes: {
        addresses: ["us1:1", "us2:1", "eu1:1"],
        nearby: ["us1:1", "us2:1"],
        elsewhere: ["eu1:1"],
      },
      ping: async () => isReachable,
    });
    expect(reachability.recordPartition("us1:1")).toBe(false);
    expect(reachability.recordPartition("us2:1")).toBe(true);
    await vi.advanceTimersByTimeAsync(0);
    expect(reachability.recordPartition("us1:1")).toBe(!isReachable);
    reachability.close();
  }
});

it("does not mistake a local response for a remote one", async () => {
  const nearby = ["us1:1", "us2:1", "us3:1"];
  const sent: string[] = [];
  const reachability = new ClusterReachability({
    pingAny,
    health: new NodeHealth(),
    now: () => 1000,
    nodes: { addresses: [...nearby, "eu1:1"], nearby, elsewhere: ["eu1:1"] },
    ping: async (address) => {
      sent.push(address);
      return address !== "eu1:1";
    },
  });
  expect(reachability.recordPartition("us1:1")).toBe(false);
  expect(reachability.nextLocalNode).toBe("us2:1");
  await vi.advanceTimersByTimeAsync(0);
  expect(reachability.recordPartition("us2:1")).toBe(false);
  expect(reachability.recordPartition("us3:1")).toBe(true);
  expect(sent).toEqual(["eu1:1"]);
  reachability.close();
});

it("routes around a dead link until the primary responds again", async () => {
  const world = new World("linearizable", { ap1: "ap" });
  const stored = { set: { status: 1, version: 9, achieved: 1 } };
  world.respond = ({ at }) => (at === "ap1:1" ? stored : "silent");
  await world.items.set("k", "v");
  expect(world.destinations()).toEqual(expect.arrayContaining(["eu1:1", "ap1:1"]));
  for (let turn = 0; turn < 3; turn++) await world.items.set("k", "v");
  expect(world.destinations()).toEqual(["ap1:1", "ap1:1", "ap1:1"]);
  world.respond = () => stored;
  world.hasRecovered = true;
  world.now += 1500;
  await world.items.set("k", "v");
  await vi.advanceTimersByTimeAsync(0);
  await world.items.set("k", "v");
  expect(world.destinations().at(-1)).toBe("eu1:1");
});

it("keeps the relay for infrequent calls, and drops it once the link is back", async () => {
  const world = new World("bounded", { ap1: "ap" });
  world.reachable = ["ap1:1"];
  world.respond = ({ at, operation }) => {
    if (at !== "ap1:1") return at === "us1:1" ? "cut off" : "silent";
    return operation.set ? { set: { status: 1, version: 9, achieved: 1 } } : hit("v");
  };
  await expect(world.items.get("k")).rejects.toMatchObject({ code: "NO_PRIMARY" });
  await vi.advanceTimersByTimeAsync(0);
  world.destinations();
  for (let call = 0; call < 2; call++) {
    world.now += 30_000;
    const read = world.items.get("k");
    await vi.advanceTimersByTimeAsync(500);
    expect(await read).toBe("v");
    await world.items.set("k", "v");
    expect(world.destinations()).toEqual(["us1:1", "ap1:1", "ap1:1"]);
  }
  // The link recovers, and only local reads follow. Then the whole region is partitioned.
  [world.hasRecovered, world.reachable, world.respond] = [true, [], () => hit("v")];
  world.now += 30_000;
  await world.items.get("k");
  await vi.advanceTimersByTimeAsync(0);
  world.respond = ({ at }) => (at === "us1:1" ? "cut off" : "silent");
  await expect(world.items.get("k")).rejects.toMatchObject({ code: "NO_PRIMARY" });
  expect(world.destinations()).toEqual(["us1:1", "us1:1"]);
});

it("asks its own region about partitions after a remote node times out", async () => {
  const world = new World("bounded", { eu2: "eu", eu3: "eu" });
  world.respond = ({ at }) => (at === "us1:1" ? "cut off" : "silent");
  await expect(world.items.set("k", "v")).rejects.toMatchObject({ code: "INDETERMINATE" });
  expect(world.destinations()).toEqual(["eu1:1", "us1:1"]);
  await expect(world.items.set("k", "v")).rejects.toMatchObject({ code: "NO_PRIMARY" });
  expect(world.destinations()).toEqual(["us1:1"]);
});

it("sends no remote read once all local nodes have reported a partition", async () => {
  const world = new World("bounded", { us2: "us", ap1: "ap" });
  world.respond = ({ at }) => (at.startsWith("us") ? "cut off" : "silent");
  // Each read is rejected once before any of them retries.
  const reads = Array.from({ length: 8 }, () => world.items.get("k").catch(({ code }) => code));
  await vi.advanceTimersByTimeAsync(900);
  expect(await Promise.all(reads)).toEqual(reads.map(() => "NO_PRIMARY"));
  expect(new Set(world.destinations())).toEqual(new Set(["us1:1", "us2:1"]));
});

it("stops waiting for a remote read once its region is known to be partitioned", () => {
  const { router } = new World("bounded");
  const reachability = { entry: undefined as string | undefined };
  const failedAttempt = (address: string, anyReplica: boolean) => {
    const parts = { router, reachability, settings: { timeoutMs: 5000 }, now: () => 0 };
    const noop = () => undefined;
    const run = new OperationRun(parts as never, { anyReplica } as never, {}, noop, noop);
    return run.isUnreachable({ address } as Attempt);
  };
  expect(failedAttempt("eu1:1", true)).toBe(false);
  reachability.entry = "us1:1";
  const all = [
    failedAttempt("eu1:1", true),
    failedAttempt("us1:1", true),
    failedAttempt("eu1:1", false),
  ];
  expect(all).toEqual([true, false, false]);
});

it("keeps fallback-loaded values only for the staleness that readers accept", async () => {
  const world = new World("bounded");
  world.respond = () => "cut off";
  world.health.recordTimeout("eu1:1", world.now, world.now);
  const loader = vi.fn(() => "loaded");
  await world.items.getOrLoad("k", loader);
  world.now += 900;
  expect(await world.items.getOrLoad("k", loader)).toBe("loaded");
  expect(loader).toHaveBeenCalledTimes(1);
  world.now += 200;
  await world.items.getOrLoad("k", loader);
  expect(loader).toHaveBeenCalledTimes(2);
});

it("sends hot key reads to the local replica, not to a node that would forward them", () => {
  const { router, now } = new World("bounded", { us2: "us" });
  const tried: string[] = [];
  const parts = {
    router,
    streams: {
      submit: ({ address }: Attempt) => void tried.push(address),
      cancel: () => undefined,
      openAt: (address: string) => (address === "us1:1" ? 9 : 0),
    },
    reachability: alwaysReachable,
    settings: { timeoutMs: 5000, tryTimeoutMs: 600, attemptsMax: 100 },
    now: () => now,
  };
  const operation = { kind: "get", slot: slot(0), requestSeq: 0, anyReplica: true, spreads: true };
  const noop = () => undefined;
  for (let read = 0; read < 8; read++) {
    new OperationRun(parts as never, operation as never, {}, noop, noop).begin();
  }
  expect(new Set(tried)).toEqual(new Set(["us1:1"]));
});
