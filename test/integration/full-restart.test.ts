// kill -9 of all nodes, then a restart on the same data: the control state is intact, epochs only
// increase, and the caches start empty and report it.
import { afterEach, describe, expect, it } from "vitest";
import { text } from "../../src/sdk/index.js";
import { exitStatusOf } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";

let cluster: RealCluster;
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
});

/** The state that must survive. */
async function durableState() {
  const { admin } = cluster.client;
  const { clusterId, term } = await admin.status();
  const namespaces = await admin.namespaces();
  const records = (await admin.shards()).map(({ record }) => record);
  const [history, losses] = [await admin.history(), await admin.losses()];
  return { clusterId, term, namespaces, records, history, losses };
}

type DurableState = Awaited<ReturnType<typeof durableState>>;

function expectIntact(before: DurableState, after: DurableState): void {
  expect(after.clusterId).toBe(before.clusterId);
  expect(after.term).toBeGreaterThan(before.term);
  // Effective settings change with the epochs; the configured policies do not.
  const policies = ({ namespaces }: DurableState) =>
    namespaces.map(({ effectiveVersion: _, ...policy }) => policy);
  expect(policies(after)).toEqual(policies(before));
  expect(after.records.map(({ id, slots }) => ({ id, slots }))).toEqual(
    before.records.map(({ id, slots }) => ({ id, slots })),
  );
  for (const [at, record] of after.records.entries()) {
    const earlier = before.records[at];
    // Every primary's process is a new one, so every shard must have a new epoch too.
    expect(record.epoch).toBeGreaterThan(earlier?.epoch ?? 0);
    expect(record.configVersion).toBeGreaterThan(earlier?.configVersion ?? 0);
  }
  expect(after.history.slice(0, before.history.length)).toEqual(before.history);
  expect(after.losses.slice(0, before.losses.length)).toEqual(before.losses);
}

/** All replicas lost their items. The loss is reported per shard, and is never partial. */
async function expectEmptyAndReported(before: DurableState, after: DurableState): Promise<void> {
  const newLosses = after.losses.slice(before.losses.length);
  const reported = new Set(newLosses.filter((loss) => !loss.clean).map((loss) => loss.shard));
  expect(before.records.filter(({ id }) => !reported.has(id))).toEqual([]);
  expect(after.history.some((row) => row.kind === "cold-start")).toBe(true);
  const items = cluster.client.namespace("users", { codec: text });
  for (let number = 0; number < 50; number++) {
    expect(await items.get(`user-${number}`, { timeoutMs: 15_000 })).toBeUndefined();
  }
}

/** Starts a cluster with varied namespace settings, some items and unequal epochs. */
async function setUpCluster(): Promise<void> {
  cluster = await RealCluster.start();
  const { admin } = cluster.client;
  const config = { eviction: "lfu", max_bytes: "8mb", write_concern: "insync", ttl_default: "10m" };
  const { index } = await admin.createNamespace("users", config);
  await admin.createNamespace("orders", { max_items: "1000", eviction: "none" });
  await admin.createNamespace("passing", {});
  await admin.setNamespace("orders", { max_items: "2000" });
  await admin.flushNamespace("orders", { acceptLoss: true });
  await admin.deleteNamespace("passing");
  await admin.waitEffective("users", index, { timeoutMs: 20_000 });
  const items = cluster.client.namespace("users", { codec: text });
  await Promise.all(Array.from({ length: 50 }, (_, number) => items.set(`user-${number}`, "here")));
  for (const shard of [0, 7, 15]) await admin.failover({ shard }, { timeoutMs: 15_000 });
  await cluster.untilHealthy();
}

describe("a stop of the whole cluster", () => {
  it("keeps every item with its time to live, and loses nothing", async () => {
    await setUpCluster();
    const before = await durableState();
    cluster.starter.child.kill("SIGINT");
    expect(await exitStatusOf(cluster.starter)).toBe(0);
    await cluster.startAgain();
    const after = await durableState();
    expectIntact(before, after);
    expect(after.losses).toEqual(before.losses);
    const items = cluster.client.namespace("users", { codec: text });
    for (let number = 0; number < 50; number++) {
      const lookup = await items.lookup(`user-${number}`);
      expect(lookup).toMatchObject({ status: "HIT", value: "here" });
      expect(lookup.status === "HIT" && lookup.ttlMs).toBeLessThan(600_000);
    }
  });
});

describe("kill -9 of all nodes", () => {
  it("leaves namespaces, policies, shard map and epochs intact, twice", async () => {
    await setUpCluster();
    let before = await durableState();
    for (const node of ["n1", "n2", "n3"]) cluster.signal(node, "SIGKILL");
    await eventually(() => expect(cluster.starter.output()).toMatch(/(?:has ended[\s\S]*){3}/));
    // The launcher outlives the nodes and prints commands that restart them.
    expect(cluster.starter.child.exitCode).toBeNull();
    for (const node of ["n1", "n2", "n3"]) {
      expect(cluster.starter.output()).toContain(`npx holdfast --config ${cluster.configOf(node)}`);
      cluster.restart(node);
    }
    await cluster.untilHealthy();
    let after = await durableState();
    expectIntact(before, after);
    await expectEmptyAndReported(before, after);

    before = after;
    for (const node of ["n1", "n2", "n3"]) cluster.signal(node, "SIGKILL");
    cluster.starter.child.kill("SIGTERM");
    expect(await exitStatusOf(cluster.starter)).toBe(0);
    await cluster.startAgain();
    after = await durableState();
    expectIntact(before, after);
    const items = cluster.client.namespace("users", { codec: text });
    await items.set("user-1", "new", { timeoutMs: 15_000 });
    expect(await items.lookup("user-1")).toMatchObject({ status: "HIT", value: "new" });
  });
});
