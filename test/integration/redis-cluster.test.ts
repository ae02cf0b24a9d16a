// Redis Cluster clients against real processes: acknowledged writes survive a node failure and a
// full restart, and atomic operations stay atomic.
import { setTimeout as delay } from "node:timers/promises";
import { Cluster, Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { slotOf } from "../../src/model/slot.js";
import { type CapturedProcess, exitStatusOf } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";

let cluster: RealCluster;
let client: Cluster;

const connectClient = (): Cluster => {
  const listeners = ["n1", "n2", "n3"].map((node) => ({
    host: "127.0.0.1",
    port: cluster.redisPort(node, "cluster"),
  }));
  const clusterRetryStrategy = () => 100;
  return new Cluster(listeners, { clusterRetryStrategy, slotsRefreshTimeout: 5000 });
};

beforeAll(async () => {
  cluster = await RealCluster.start();
  const { admin } = cluster.client;
  const { index } = await admin.setNamespace("default", { write_concern: "insync" });
  await admin.waitEffective("default", index, { timeoutMs: 20_000 });
  client = connectClient();
});
afterAll(async () => {
  client.disconnect();
  await cluster[Symbol.asyncDispose]();
});

// This test runs first, while n2 still has its share of primaries.
it("serves blocked clients in order after a failover and a handover", async () => {
  const proxyOf = (node: string) => new Redis(cluster.redisPort(node, "proxy"), "127.0.0.1");
  const shards = (await cluster.client.admin.shards()).map(({ record }) => record);
  const isAtN2 = (key: string): boolean => {
    const slot = slotOf(utf8(key));
    const home = shards.find(({ slots }) => slots.lo <= slot && slot <= slots.hi);
    return home?.primary?.node === "n2";
  };
  const key = Array.from({ length: 1000 }, (_, at) => `queue:${at}`).find(isAtN2) ?? "";
  const [pusher, disconnecting] = [proxyOf("n1"), proxyOf("n3")];
  const consumers = ["n3", "n1", "n3"].map(proxyOf);
  const pops: Promise<unknown>[] = [];
  for (const consumer of [disconnecting, ...consumers]) {
    const other = consumer.duplicate();
    const before = /blocked_clients:(\d+)/.exec(await other.info("clients"))?.[1];
    pops.push(consumer.blpop(key, 0).catch((error: Error) => error.message));
    await eventually(async () => {
      expect(await other.info("clients")).toContain(`blocked_clients:${Number(before) + 1}\r`);
    });
    // Nodes report a client's wait time in whole milliseconds, and with some delay.
    await delay(500);
    other.disconnect();
  }
  cluster.signal("n2", "SIGKILL");
  disconnecting.disconnect();
  await eventually(() => pusher.llen(key));
  cluster.restart("n2");
  await cluster.untilHealthy();
  await pusher.rpush(key, "a", "b", "c", "d");
  expect(await Promise.all(pops.slice(1))).toEqual(["a", "b", "c"].map((one) => [key, one]));
  expect(await pusher.lrange(key, 0, -1)).toEqual(["d"]);
  for (const one of [pusher, ...consumers]) one.disconnect();
});

/** Each step increments both keys, so a partial step would show. The client may retry it. */
async function incrementBoth(index: number): Promise<void> {
  const keys = [`{${index}}:a`, `{${index}}:b`] as const;
  const replies = await client.multi().incr(keys[0]).incr(keys[1]).exec();
  for (const [error] of replies ?? []) if (error) throw error;
}

it("preserves acknowledged writes and atomicity when a node dies", async () => {
  const acked = new Map<number, number>();
  let isDone = false;
  const work = async (first: number): Promise<void> => {
    for (let at = first; !isDone; at = (at + 8) % 64) {
      await incrementBoth(at).then(
        () => acked.set(at, (acked.get(at) ?? 0) + 1),
        () => undefined,
      );
    }
  };
  const load = Promise.all(Array.from({ length: 8 }, (_, first) => work(first)));
  await eventually(() => expect(acked.size).toBe(64));
  cluster.signal("n2", "SIGKILL");
  const before = new Map(acked);
  // Every slot is served again.
  await eventually(() => {
    for (const [at, times] of before) expect(acked.get(at)).toBeGreaterThan(times);
  });
  isDone = true;
  await load;
  for (const [at, times] of acked) {
    const [a, b] = await client.mget(`{${at}}:a`, `{${at}}:b`);
    expect(a, `both counters of ${at}`).toBe(b);
    expect(Number(a)).toBeGreaterThanOrEqual(times);
  }
  cluster.restart("n2");
  await cluster.untilHealthy();
});

it("proxies the keys of another node that dies or restarts", async () => {
  const redis = new Redis(cluster.redisPort("n1", "proxy"), "127.0.0.1");
  const view = new Redis(cluster.redisPort("n1", "cluster"), "127.0.0.1");
  /** The number of replies per key, and all errors. */
  const acked = new Map<number, number>();
  const errors = new Set<string>();
  let isDone = false;
  const work = async (first: number): Promise<void> => {
    for (let at = first; !isDone; at = (at + 8) % 64) {
      await redis.set(`over:${at}`, "v").then(
        () => acked.set(at, (acked.get(at) ?? 0) + 1),
        (error: Error) => errors.add(error.message),
      );
    }
  };
  const load = Promise.all(Array.from({ length: 8 }, (_, first) => work(first)));
  const untilAllServed = async (): Promise<void> => {
    const before = new Map(acked);
    await eventually(() => {
      for (let at = 0; at < 64; at++) {
        expect(acked.get(at) ?? 0).toBeGreaterThan(before.get(at) ?? 0);
      }
    });
  };
  await untilAllServed();
  let program: CapturedProcess | undefined;
  for (const signal of ["SIGKILL", "SIGTERM"] as const) {
    cluster.signal("n2", signal);
    await untilAllServed();
    // The other nodes stop advertising a dead node's port.
    await eventually(async () => {
      const slots = JSON.stringify(await view.cluster("SLOTS"));
      expect(slots).not.toContain(`${cluster.redisPort("n2", "cluster")}`);
    });
    if (program !== undefined) await exitStatusOf(program);
    program = cluster.restart("n2");
    await cluster.untilHealthy();
  }
  isDone = true;
  await load;
  redis.disconnect();
  view.disconnect();
  // On a busy machine a request may time out first, with a retryable error.
  for (const error of errors)
    expect(error).toMatch(/^(CLUSTERDOWN|INDETERMINATE|TIMEOUT|TRYAGAIN) /);
});

it("reports other nodes' subscriptions on any node's proxy port", async () => {
  const [one, other] = ["n1", "n2"].map((node) => new Redis(cluster.redisPort(node, "proxy")));
  if (one === undefined || other === undefined) throw new Error("no clients");
  const [subscriber, patternSubscriber] = [one.duplicate(), other.duplicate()];
  await subscriber.subscribe("news");
  await subscriber.ssubscribe("part");
  await patternSubscriber.psubscribe("ne*");
  for (const client of [one, other]) {
    await eventually(async () => {
      expect(await client.pubsub("NUMSUB", "news", "none")).toEqual(["news", 1, "none", 0]);
    });
    expect(await client.pubsub("CHANNELS", "n*")).toEqual(["news"]);
    expect(await client.pubsub("SHARDNUMSUB", "part")).toEqual(["part", 1]);
    expect(await client.pubsub("NUMPAT")).toBe(1);
    const lines = String(await client.client("LIST"))
      .trim()
      .split("\n");
    expect(lines.filter((line) => / sub=1 | psub=1 /.test(line))).toHaveLength(2);
    expect(new Set(lines.map((line) => line.split(" ")[0])).size).toBe(lines.length);
  }
  for (const client of [one, other, subscriber, patternSubscriber]) client.disconnect();
});

it("finds all keys again after a restart of the whole cluster", async () => {
  await Promise.all(Array.from({ length: 200 }, (_, at) => client.set(`kept:${at}`, `${at}`)));
  client.disconnect();
  await cluster.end();
  await cluster.startAgain();
  client = connectClient();
  for (let at = 0; at < 200; at++) expect(await client.get(`kept:${at}`)).toBe(`${at}`);
});
