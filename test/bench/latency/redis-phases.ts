// The phases of the latency benchmark on Redis Cluster. Redis has no tag invalidation.

import { rmSync } from "node:fs";
import { join } from "node:path";
import { utf8 } from "../../../src/base/bytes.js";
import { slotOf } from "../../../src/model/slot.js";
import type { RedisCluster } from "../../support/redis-cluster.js";
import type { RedisProcess } from "../../support/redis-server.js";
import { batchOf, type Command, RespClient } from "../mix/resp-client.js";
import { keyOf, ttlSeconds, value } from "./items.js";
import { until } from "./poll.js";
import type { Phases, Reader } from "./reader.js";

/** As many as one of Holdfast's 16 shards has. */
const movedSlots = 1024;
const setsPerBatch = 5000;

export async function fillRedis(cluster: RedisCluster, items: number): Promise<void> {
  for (const { port } of cluster.masters) {
    using client = await RespClient.open(port);
    const isOwn = cluster.client.slots.map(([master]) => master === `127.0.0.1:${port}`);
    const sets: Command[] = [];
    for (let item = 0; item < items; item++) {
      const key = keyOf(item);
      if (isOwn[slotOf(utf8(key))]) sets.push(["SET", key, value, "EX", ttlSeconds]);
      if (sets.length === setsPerBatch) await client.send(batchOf(sets.splice(0)));
    }
    await client.load(sets);
  }
  await Promise.all(cluster.replicas.map(untilInSync));
}

export async function measureRedis(cluster: RedisCluster, reader: Reader): Promise<Phases> {
  // Two of the six servers hold as many items as one of Holdfast's three nodes.
  const restartTwo = (mode: "SAVE" | "NOSAVE") => () =>
    Promise.all(cluster.replicas.slice(0, 2).map((replica) => restart(replica, mode)));
  return {
    move: await reader.during(["redis"], () => cluster.reshard(0, 2, movedSlots)),
    restart: await reader.during(["redis"], restartTwo("SAVE")),
    rebuild: await reader.during(["redis"], restartTwo("NOSAVE")),
  };
}

async function restart(replica: RedisProcess, mode: "SAVE" | "NOSAVE"): Promise<void> {
  rmSync(join(replica.folder, "dump.rdb"), { force: true });
  // The server closes the connection instead of replying.
  const client = replica.client({ retryStrategy: () => null });
  await client.call("SHUTDOWN", mode).catch(() => undefined);
  await replica.restart();
  await untilInSync(replica);
}

async function untilInSync(replica: RedisProcess): Promise<void> {
  const client = replica.client();
  const isInSync = async () => (await client.info("replication")).includes("link_status:up");
  await until("a Redis replica is in sync", isInSync);
  client.disconnect();
}
