// An old primary accepts an item with invalid tags while its replica already runs this checkout.
import { Redis } from "ioredis";
import { slotOfText } from "../../../src/model/slot.js";
import type { ProcessCluster } from "../../support/cluster.js";

/** @throws {Error} unless the replica reports the item and acknowledges later writes */
export async function writeInvalidItem(cluster: ProcessCluster, replica: string): Promise<void> {
  const shards = (await cluster.client.admin.shards()).map(({ record }) => record);
  const shard = shards.find(({ primary, inSync }) => {
    return primary?.node !== replica && inSync.some(({ node }) => node === replica);
  });
  if (shard === undefined) throw new Error(`${replica} is the replica of no shard`);
  const { lo, hi } = shard.slots;
  const keys = Array.from({ length: 1000 }, (_, at) => `invalid-${at}`);
  const key = keys.find((one) => lo <= slotOfText(one) && slotOfText(one) <= hi) ?? "";
  const redis = new Redis(cluster.redisPort);
  try {
    await redis.call("HOLDFAST.SET", key, "value", "TAGS", "");
    await redis.set(`{${key}}later`, "value");
    if ((await redis.wait(1, 30_000)) !== 1) throw new Error(`${replica} no longer follows`);
  } finally {
    redis.disconnect();
  }
  const { nodes } = await cluster.untilHealthy();
  const address = nodes.find(({ id }) => id === replica)?.httpAddress;
  const metrics = await (await fetch(`http://${address}/metrics`)).text();
  if (/^holdfast_invalid_items_dropped_total\S* [1-9]/m.test(metrics)) return;
  throw new Error(`${replica} did not report the invalid item`);
}
