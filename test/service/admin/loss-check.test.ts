// When a node refuses a request without `accept_loss`, and when it must not.
import { expect, it } from "vitest";
import { setRequest } from "../../../jepsen-like/scenarios/directed/fixture/parts.js";
import { threeRegions } from "../../../jepsen-like/scenarios/directed/regions/regions.js";
import { previousRelease } from "../../../jepsen-like/world/sim/sim-network.js";
import { cache } from "../../../src/gen/messages.js";
import { allKinds, kinds, OnlyCopies } from "../../data-safety/only-copies.js";

const refused = "LOSS_NOT_ACCEPTED";
const { GONE } = cache.v1.NodeAddress.State;

/** Stops both replicas of shard 0, which leaves a quorum in a cluster of five. */
function killFirstShard({ state, stage }: OnlyCopies): string[] {
  const ids = state.shards[0]?.inSync.map(({ node }) => node) ?? [];
  for (const node of stage.others().filter(({ id }) => ids.includes(id))) stage.kill(node);
  stage.runFor(10_000);
  return ids;
}

it("names the data, and tells only an older client to upgrade", async () => {
  const site = new OnlyCopies();
  await site.fill();
  const remove = (name: string, more = {}) => site.call("deleteNamespace", { name, ...more });
  await expect(remove("durable")).rejects.toThrow(/discard 6 durable items.*upgrade cachectl/);
  await expect(remove("unflushed", { acceptLoss: false })).rejects.toThrow(
    /discard 3 unflushed database writes; an origin worker can flush the writes first$/,
  );
});

it("refuses nothing where no such data exists", async () => {
  const site = new OnlyCopies();
  for (const kind of allKinds) await site.create(kind, kinds[kind]);
  await site.create("cache", {});
  site.execute([
    setRequest("copy", "value", { namespace: "cache" }),
    setRequest("evictable", "value", { namespace: "volatile", ttl: 60_000 }),
    setRequest("expired", "value", { namespace: "durable", ttl: 1 }),
    setRequest("flushed", "value", { namespace: "unevictable" }),
  ]);
  const flush = await site.call("flushNamespace", { name: "unevictable", acceptLoss: true });
  await site.call("waitEffective", { name: "unevictable", version: flush["index"] });
  for (const name of [...allKinds, "cache"]) {
    expect(await site.outcomeOf("deleteNamespace", { name }), name).toBe("ok");
  }
});

it("repeats the result of a request that was applied before the items arrived", async () => {
  const site = new OnlyCopies();
  await site.create("sessions", kinds.unevictable);
  const request = { name: "sessions", requestId: "first" };
  const { index } = await site.call("flushNamespace", request);
  site.settle();
  site.execute([setRequest("ada", "value", { namespace: "sessions" })]);
  expect(await site.call("flushNamespace", request)).toMatchObject({ index });
});

it("refuses while a shard cannot be examined, and keeps its last replicas", async () => {
  const site = new OnlyCopies({ nodes: 5, voters: 5 });
  for (const kind of allKinds) await site.create(kind, kinds[kind]);
  await site.create("cache", {});
  const [node] = killFirstShard(site);
  for (const name of allKinds) {
    await expect(site.call("deleteNamespace", { name })).rejects.toThrow("unavailable shards");
  }
  expect(await site.outcomeOf("deleteNamespace", { name: "cache" })).toBe("ok");
  expect(await site.outcomeOf("setNodeState", { node, state: GONE })).toBe(refused);
  expect(await site.outcomeOf("setNodeState", { node, state: GONE, acceptLoss: true })).toBe("ok");
});

it("gives up a region that responds only if the loss is accepted", async () => {
  const site = new OnlyCopies(threeRegions());
  await site.create("sessions", kinds.unevictable);
  const request = { settings: { home: "us", lost_region: "eu" }, dryRun: true };
  await expect(site.call("setCluster", request)).rejects.toThrow("region eu is not lost");
  expect(await site.outcomeOf("setCluster", { ...request, acceptLoss: true })).toBe("ok");
  for (const node of site.stage.region("eu")) site.stage.kill(node);
  site.stage.runFor(10_000);
  expect(await site.outcomeOf("setCluster", { ...request, dryRun: false })).toBe("ok");
});

it("checks only newer clients and policies below cluster version 11", async () => {
  const site = new OnlyCopies({ release: previousRelease });
  await site.fill();
  expect(site.state.clusterVersion).toBe(10);
  const prune = { policy: {}, pruneNamespaces: true };
  expect(await site.outcomeOf("applyPolicy", prune)).toBe(refused);
  for (const name of allKinds) {
    expect(await site.outcomeOf("deleteNamespace", { name, acceptLoss: false })).toBe(refused);
    expect(await site.outcomeOf("deleteNamespace", { name })).toBe("ok");
  }
});

it("lets no setting end the wait for absent journals unasked", async () => {
  const site = new OnlyCopies({ nodes: 5, voters: 5 });
  const holders = await site.fill("", ["durable"]);
  const undo = { name: "durable", config: { durable: "false" } };
  expect(await site.outcomeOf("setNamespace", { ...undo, dryRun: true })).toBe("ok");
  killFirstShard(site);
  site.stage.runFor(300_000);
  expect(site.state.shards[0]?.recovery).toBeDefined();
  expect(await site.outcomeOf("setNamespace", undo)).toBe(refused);
  expect(await site.outcomeOf("setCluster", { settings: { journal: "off" } })).toBe("CONFLICT");
  site.startAll();
  expect(site.lost(holders)).toEqual([]);
});
