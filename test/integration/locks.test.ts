// Locks and rate limits in a real cluster with node failures, as seen by an application's database.
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { slotOfText } from "../../src/model/slot.js";
import { connect } from "../../src/sdk/index.js";
import { sharedCluster } from "../support/real-cluster.js";

const cluster = sharedCluster();
const lockConfig = {
  eviction: "none",
  write_concern: "insync",
  min_in_sync: "2",
  max_bytes: "16mb",
};

it("runs the guide's Redis example, keeps its lock through FLUSHALL, and reuses its name", async () => {
  const guide = readFileSync(new URL("../../docs/guides/locks.md", import.meta.url), "utf8");
  const settings = /namespace create locks (.*)/.exec(guide)?.[1]?.split(" ") ?? [];
  const [, db, line = ""] = /redis-cli -p 7451 -n (\d+) HOLDFAST.LOCK (.*)/.exec(guide) ?? [];
  const { admin } = cluster().client;
  const config = Object.fromEntries(settings.map((setting) => setting.split("=")));
  const { index } = await admin.createNamespace("guide", config);
  await admin.waitEffective("guide", index, { timeoutMs: 60_000 });
  const redis = new Redis(cluster().redisPort("n1", "proxy"), "127.0.0.1", { db: Number(db) });
  onTestFinished(() => redis.disconnect());
  const lock = async (...args: string[]) =>
    ((await redis.call("HOLDFAST.LOCK", args)) as [number])[0];
  const [, key = "", owner = ""] = line.split(" ");
  expect(await lock(...line.split(" "))).toBeGreaterThan(0);
  await lock("LEAVE", key, owner);
  const fence = await lock("TAKE", key, owner, "1h");
  await redis.flushall();
  expect(await lock("TAKE", key, "another", "1h")).toBe(0);
  expect(await lock("RENEW", key, owner, "1h")).toBe(fence);
});

it("keeps locks through a primary crash and fences late writes", async () => {
  const { client, endpoints } = cluster();
  const { index } = await client.admin.createNamespace("locks", lockConfig);
  await client.admin.waitEffective("locks", index, { timeoutMs: 20_000 });
  const others = await Promise.all([1, 2].map(() => connect({ endpoints, shared: false })));
  const clients = [client, ...others];
  /** The row that the lock protects, with its fencing token. */
  const row = { fence: 0, writes: 0 };
  const fences: number[] = [];
  let holders = 0;
  let maxHolders = 0;
  const work = async (at: number): Promise<void> => {
    const locks = clients[at % clients.length]?.namespace("locks");
    for (let round = 0; round < 8; round++) {
      await locks?.lock(
        "job",
        async ({ fence }) => {
          maxHolders = Math.max(maxHolders, ++holders);
          await delay(10);
          expect(fence).toBeGreaterThan(row.fence);
          row.fence = fence;
          row.writes++;
          fences.push(fence);
          holders--;
        },
        { ttl: "10s" },
      );
    }
  };
  const workers = Promise.all([0, 1, 2, 3, 4].map(work));
  while (row.writes < 10) await delay(5);
  const { map } = client;
  const victim = map.shards[map.slotTable[slotOfText("job")] ?? -1]?.primary?.node ?? "";
  cluster().signal(victim, "SIGKILL");
  await workers;
  expect(maxHolders).toBe(1);
  expect(row.writes).toBe(40);
  expect(new Set(fences).size).toBe(40);
  cluster().restart(victim);
  for (const one of others) await one.close();
});

it("enforces a rate limit exactly across processes", async () => {
  await cluster().untilHealthy();
  const { endpoints } = cluster();
  const clients = await Promise.all([1, 2, 3].map(() => connect({ endpoints, shared: false })));
  const events = Array.from({ length: 300 }, (_, at) => clients[at % 3]);
  const limit = { max: 47, per: "10m" };
  const results = await Promise.all(
    events.map((one) => one?.namespace("default").limit("signups", limit)),
  );
  expect(results.filter((result) => result?.allowed)).toHaveLength(47);
  for (const one of clients) await one.close();
});
