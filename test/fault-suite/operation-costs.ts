// Measures the frames and bytes that operations cause in a simulated cluster: between nodes, on the
// streams of near caches, and as pushes to Redis clients. The request and its reply do not count.

import { errorOf } from "../../jepsen-like/protocols/call.js";
import { Client } from "../../jepsen-like/protocols/client.js";
import type { Command, Protocol } from "../../jepsen-like/protocols/ports.js";
import { hashTagIn } from "../../jepsen-like/scenarios/live/live-workloads.js";
import type { SimRequest } from "../../jepsen-like/world/sim/sim-listener.js";
import { SimNear } from "../../jepsen-like/world/sim/sim-near.js";
import { utf8 } from "../../src/base/bytes.js";
import { Random } from "../../src/base/random.js";
import { nodeId } from "../../src/model/ids.js";
import { allReplicasOf, type Shard } from "../../src/model/shard-map.js";
import type { Count, FrameCounts } from "../support/frame-counts.js";
import { SimFleet } from "../support/sim-fleet.js";

export type Costs = ReadonlyMap<string, Count>;
type Operation = () => Promise<unknown>;

/** The node that receives all operations. */
const entry = nodeId("n2");
const idleSeconds = 3;
const repeats = 40;
/** Long enough for all repeats, and for the messages that follow with a delay. */
const windowMs = 600;
const nearNamespace = "loose";
/** Timers send these, in bursts that would hide an operation. They count for the idle second. */
const periodicKinds = ["raft", "lease", "age", "hot-keys", "transfers"];

/** Turns off the random stalls of near cache streams, which would merge frames. */
class SteadyRandom extends Random {
  override chance(): boolean {
    return false;
  }
}

export async function measureCosts(size: { nodes: number; clients: number }): Promise<Costs> {
  const { nodes, clients } = size;
  using fleet = new SimFleet({ nodes, shards: nodes });
  await fleet.boot([nearNamespace]);
  const prefix = `{${hashTagIn(remoteShard(fleet).slots)}}`;
  const nearCaches: SimNear[] = [];
  for (let id = 0; id < clients; id++) nearCaches.push(await addBystander(fleet, id, prefix));
  // Near caches close their streams soon after ten seconds without a read.
  await fleet.runFor(13_000);
  const idle = await fleet.count(() => fleet.runFor(1000 * idleSeconds));
  const ofClients = sumWithout(idle, [...periodicKinds, "replication"]);
  const ofNodes = difference(idle.total, ofClients);
  const costs = new Map([
    // Most frames are between the leader and each of the other nodes.
    ["an idle second, per node", share(ofNodes, idleSeconds * (nodes - 1))],
    ["an idle second, for all clients", share(ofClients, idleSeconds)],
  ]);
  for (const near of nearCaches) keepReading(fleet, near, `${prefix}read`);
  await fleet.runFor(1000);
  const background = await countWindow(fleet, async () => undefined);
  const probes = await fleet.count(() => fleet.runFor(1200));
  costs.set("a period of near cache hits", probes.byKind.get("near") ?? { frames: 0, bytes: 0 });
  for (const [name, operation] of Object.entries(operationsOf(fleet, prefix))) {
    // The first call may open a connection or fill a table.
    await fleet.run(operation());
    await fleet.runFor(20);
    const extra = difference(await countWindow(fleet, operation), background);
    costs.set(name, share(extra, repeats));
  }
  return costs;
}

function operationsOf(fleet: SimFleet, prefix: string): Record<string, Operation> {
  const [redis, sdk] = [connect(fleet, entry, "proxy"), connect(fleet, entry, "session")];
  let names = 0;
  const key = (): string => `${prefix}${++names}`;
  const invalidate = (namespace: string, targets: { keys?: Uint8Array[]; tags: string[] }) =>
    ask(fleet, { kind: "invalidate", namespace, wholeNamespace: false, ...targets });
  const invalidateTag = () => invalidate("default", { tags: [`tag-${++names}`] });
  return {
    "SDK get": () => sdk(["GET", key()]),
    "SDK set": () => sdk(["SET", key(), "v"]),
    GET: () => redis(["GET", key()]),
    SET: () => redis(["SET", key(), "v"]),
    DEL: () => redis(["DEL", key()]),
    MGET: () => redis(["MGET", key(), key()]),
    LPUSH: () => redis(["LPUSH", key(), "v"]),
    MULTI: () => redis(["MULTI"], ["INCR", key()], ["HSET", key(), "f", "v"], ["EXEC"]),
    INFO: () => redis(["INFO"]),
    DBSIZE: () => redis(["DBSIZE"]),
    "key invalidation": () => invalidate("default", { keys: [utf8(key())], tags: [] }),
    "write in a near-cached namespace": () => ask(fleet, increment(key())),
    "tag invalidation": invalidateTag,
    "32 concurrent tag invalidations": () => Promise.all(Array.from({ length: 32 }, invalidateTag)),
    // Last, because a publisher keeps renewing its subscriber tables for a while.
    "PUBLISH to nobody": () => redis(["PUBLISH", "unused", "m"]),
    "PUBLISH to one subscriber": () => redis(["PUBLISH", "channel-0", "m"]),
    SPUBLISH: () => redis(["SPUBLISH", key(), "m"]),
  };
}

/** The shard of all keys. It has no replica on the entry node, so that paths are equally long. */
function remoteShard({ cluster }: SimFleet): Shard {
  const shard = cluster.control.newest.shards.find((one) =>
    allReplicasOf(one).every(({ node }) => node !== entry),
  );
  if (shard === undefined) throw new Error(`${entry} has a replica of every shard`);
  return shard;
}

/** An application instance with a near cache, a tracked key and a channel of its own. */
async function addBystander(fleet: SimFleet, id: number, prefix: string): Promise<SimNear> {
  const { scheduler, listener, nodes, facts, nearHits: hits } = fleet.cluster;
  const key = `${prefix}read`;
  // Tracking on the key's primary would cost no frames, and only in the small cluster.
  const primary = remoteShard(fleet).primary?.node;
  const others = [...nodes.keys()].filter((node) => node !== entry && node !== primary);
  const redis = connect(fleet, others[id % 2] ?? entry, "proxy");
  await fleet.run(redis(["HELLO", 3], ["CLIENT", "TRACKING", "ON"], ["GET", key]));
  const target = { protocol: "proxy", node: "n3", namespace: "default" } as const;
  const push = (message: unknown) => fleet.counts?.add("clients", "push", `${message}`.length);
  const subscriber = fleet.redis.connect(target, { reply: push, push, closed: () => undefined });
  subscriber.send([["SUBSCRIBE", `channel-${id}`]]);
  await fleet.run(ask(fleet, increment(key)));
  const near = new SimNear({
    ...{ id, scheduler, listener, nodes, facts, hits },
    random: new SteadyRandom(id),
    clockRate: 1,
    next: () => ({ namespace: nearNamespace, key }),
    onFrame: ({ length }) => fleet.counts?.add("clients", "near", length),
  });
  near.follow();
  near.read(nearNamespace, key);
  return near;
}

function keepReading(fleet: SimFleet, near: SimNear, key: string): void {
  near.read(nearNamespace, key, () => fleet.clock.after(100, () => keepReading(fleet, near, key)));
}

function connect(
  { clock, redis: network }: SimFleet,
  node: string,
  protocol: Protocol,
): (...commands: Command[]) => Promise<void> {
  const context = { clock, network, nextId: () => 0 };
  const client = new Client(0, context, { protocol, node, namespace: "default" });
  return async (...commands) => {
    for (const { command, reply } of await client.pipeline(commands)) {
      if (errorOf(reply) !== undefined) throw new Error(`${command[0]}: ${errorOf(reply)}`);
    }
  };
}

function increment(key: string): SimRequest {
  const item = { namespace: nearNamespace, key: utf8(key), ttl: "none" } as const;
  const defaults = { initial: 0, writeConcern: undefined, identity: undefined };
  return { kind: "data", epoch: 0, request: { kind: "increment", delta: 1, ...item, ...defaults } };
}

function ask({ cluster }: SimFleet, request: SimRequest): Promise<void> {
  return new Promise((resolve, reject) => {
    cluster.listener.ask(entry, request, 2000, (attempt) => {
      if (attempt.kind === "reply" || (attempt.kind === "receipt" && attempt.complete)) resolve();
      else reject(new Error(`the request failed: ${JSON.stringify(attempt)}`));
    });
  });
}

async function countWindow(fleet: SimFleet, operation: Operation): Promise<Count> {
  const end = fleet.cluster.now + windowMs;
  const counts = await fleet.count(async () => {
    for (let done = 0; done < repeats; done++) await fleet.run(operation());
    await fleet.runFor(Math.max(0, end - fleet.cluster.now));
  });
  return sumWithout(counts, periodicKinds);
}

function sumWithout({ total, byKind }: FrameCounts, kinds: readonly string[]): Count {
  return kinds.flatMap((kind) => byKind.get(kind) ?? []).reduce(difference, total);
}

function difference(a: Count, b: Count): Count {
  return { frames: a.frames - b.frames, bytes: a.bytes - b.bytes };
}

function share({ frames, bytes }: Count, parts: number): Count {
  return { frames: Math.max(0, frames) / parts, bytes: Math.max(0, bytes) / parts };
}
