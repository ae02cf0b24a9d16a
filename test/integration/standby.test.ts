// A backup pauses and then its primary is killed, on real processes: the unchanged values survive,
// no deleted one returns, and the operator is told.
import { expect, it } from "vitest";
import { slotOfText } from "../../src/model/slot.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";

it("promotes a backup that was paused before its primary crashed", async () => {
  // A lease after its pause the backup is replaced, which must not happen first on a busy machine.
  await using cluster = await RealCluster.start({ flags: ["--lease-ms", "8000"] });
  const { client } = cluster;
  const { leader } = await cluster.untilHealthy();
  const shards = async () => (await client.admin.shards()).map(({ record }) => record);
  const shard = (await shards()).find(({ inSync }) => inSync.every(({ node }) => node !== leader));
  const primary = shard?.primary?.node;
  const backup = shard?.inSync.find(({ node }) => node !== primary)?.node;
  if (!shard || !primary || !backup) throw new Error("every shard has a replica on the leader");
  const keys = Array.from({ length: 1000 }, (_, at) => `key${at}`).filter((key) => {
    return shard.slots.lo <= slotOfText(key) && slotOfText(key) <= shard.slots.hi;
  });
  const deleted = keys.slice(0, 5);
  const cache = client.namespace("default");
  await Promise.all(keys.map((key) => cache.set(key, "old", { writeConcern: "insync" })));

  cluster.signal(backup, "SIGSTOP");
  // These fill the replication window, so that the deletes are not even in the socket buffers.
  const filler = "x".repeat(256 * 1024);
  for (let count = 0; count < 48; count++) await cache.set(`{${keys[0]}}filler`, filler);
  for (const key of deleted) await cache.delete(key, { timeoutMs: 20_000 });
  cluster.signal(primary, "SIGKILL");
  cluster.signal(backup, "SIGCONT");

  const values = await eventually(() => Promise.all(keys.map((key) => cache.get(key))));
  expect(keys.filter((_, at) => values[at] === undefined)).toEqual(deleted);
  const standby = {
    keptItems: keys.length - deleted.length,
    droppedItems: expect.toBeOneOf([5, 6]),
  };
  await eventually(async () => {
    const losses = await client.admin.losses();
    expect(losses.find((loss) => loss.shard === shard.id)).toMatchObject({ standby });
  });
  const { out } = await cachectl([...cluster.ctl, "losses"]);
  expect(out).toMatch(new RegExp(` standby +\\d+ dropped, ${standby.keptItems} kept\\n`));
});
