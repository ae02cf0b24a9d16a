// Two of three nodes are paused or dead: the last one refuses writes promptly with a specific error
// and still reports its status, and the cluster heals once quorum returns.
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, describe, expect, it } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { adminServiceDefinition as admin, cacheServiceDefinition } from "../../src/gen/services.js";
import { slotOf } from "../../src/model/slot.js";
import { text } from "../../src/sdk/index.js";
import { exitStatusOf } from "../built-programs.js";
import { cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";
import { type CallResult, RawClient } from "./wire-call.js";

/** This deadline is never reached, since every call is rejected long before. */
const deadlineMs = 60_000;
/** The survivor's lease has usually expired after this time. */
const leaseEndMs = 4000;

const { get, set, increment } = cacheServiceDefinition;
const { Outcome } = cache.v1.Error;
/** The errors of a node that has no primary for a key, or whose forward got no response. */
const codes = ["NO_PRIMARY", "INDETERMINATE", "NOT_ENOUGH_REPLICAS"];

let cluster: RealCluster;
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
});

/** One key for every shard of the default 16. */
function keyPerShard(): Buffer[] {
  const byShard = new Map<number, Buffer>();
  for (let number = 0; byShard.size < 16; number++) {
    const key = Buffer.from(`minority-${number}`);
    const shard = Math.floor(slotOf(key) / 1024);
    if (!byShard.has(shard)) byShard.set(shard, key);
  }
  return [...byShard.values()];
}

const keys = keyPerShard();
const item = (key: Buffer) => ({ namespace: "default", key });

/** Sends one node a read and a write for every shard, concurrently. */
function probeAllShards(raw: RawClient): Promise<CallResult<unknown>[]> {
  const value = Buffer.from("late");
  return Promise.all(
    keys.flatMap((key): Promise<CallResult<unknown>>[] => [
      raw.tryCall(set, { ...item(key), value }, deadlineMs),
      raw.tryCall(increment, { ...item(Buffer.from(`${key}-n`)) }, deadlineMs),
      raw.tryCall(get, item(key), deadlineMs),
    ]),
  );
}

/** Once its lease expires, the survivor promptly rejects everything with a specific error. */
async function expectRefusals(survivor: string, label: string): Promise<void> {
  using raw = new RawClient(cluster.addressOf(survivor));
  const untilAllFail = async () => {
    await delay(leaseEndMs);
    // On a slow machine leases are longer, and may outlast some rounds.
    return eventually(async () => {
      const round = await probeAllShards(raw);
      expect(round.filter(({ ok }) => ok)).toEqual([]);
      return round;
    });
  };
  // The rounds overlap, since each waits 30 s for a failover.
  const [first, second] = await Promise.all([probeAllShards(raw), untilAllFail()]);
  // The first requests may succeed while the lease is still valid, but none may hang.
  for (const result of first) if (!result.ok) expect(codes).toContain(result.refusal.code);
  const refusals = second.map((result) => {
    if (result.ok) throw new Error(`answered: ${JSON.stringify(result.reply)}`);
    return result.refusal;
  });
  for (const { code, outcome, message } of refusals) {
    expect(codes, message).toContain(code);
    expect(outcome).toBe(code === "INDETERMINATE" ? Outcome.INDETERMINATE : Outcome.REFUSED);
  }
  const counts = codes.map((one) => `${refusals.filter(({ code }) => code === one).length} ${one}`);
  const longest = Math.max(...refusals.map(({ elapsedMs }) => elapsedMs));
  console.info(`${label}: ${counts.join(", ")}; longest ${Math.round(longest)} ms`);
}

/** The survivor reports its view, whether queried alone or with all nodes. */
async function expectStatus(survivor: string): Promise<void> {
  for (const endpoints of [cluster.addressOf(survivor), cluster.endpoints.join(",")]) {
    const { code, json } = await cachectlJson(["status", "--endpoints", endpoints]);
    expect(code).toBe(0);
    const { leader, nodes, shards } = json as Record<string, unknown> & { nodes: object[] };
    expect(leader).toBeNull();
    // Each shard has a replica on an unresponsive node.
    expect(shards).toMatchObject({ total: 16, serving: 0, underReplicated: 16 });
    const alive = nodes.filter((node) => "pid" in node && node.pid !== null);
    expect(alive).toMatchObject([{ id: survivor }]);
  }
}

async function expectAdminRefusal(survivor: string): Promise<void> {
  using raw = new RawClient(cluster.addressOf(survivor));
  const refusal = await raw.expectError(admin.createNamespace, { name: "never" }, 2000);
  expect(["NO_LEADER", "INDETERMINATE"]).toContain(refusal.code);
}

/** With two of three nodes up, every shard serves and new writes are acknowledged by both. */
async function expectTwoServe(): Promise<void> {
  const items = cluster.client.namespace("default", { codec: text });
  await eventually(async () => {
    const { shards, leader } = await cluster.client.admin.status();
    expect(leader).not.toBeNull();
    expect(shards).toMatchObject({ total: 16, serving: 16, underReplicated: 0 });
  });
  for (const key of keys) {
    // On a busy machine a replica may leave the in-sync set for a moment.
    await eventually(async () => {
      const written = await items.set(key, "again", { writeConcern: "insync", timeoutMs: 15_000 });
      expect(written).toMatchObject({ stored: true, achieved: 2 });
    });
  }
}

/** Starts a cluster with an item in every shard. Returns the survivor and the two others. */
async function setUpCluster(): Promise<{ survivor: string; others: [string, string] }> {
  cluster = await RealCluster.start();
  const items = cluster.client.namespace("default", { codec: text });
  await Promise.all(keys.map((key) => items.set(key, "early", { timeoutMs: 15_000 })));
  const { leader } = await cluster.untilHealthy();
  const followers = ["n1", "n2", "n3"].filter((id) => id !== leader);
  const [survivor = "", other = ""] = followers;
  return { survivor, others: [leader ?? "", other] };
}

describe("one of three nodes", () => {
  it("refuses writes while the others are paused, and recovers when they resume", async () => {
    const { survivor, others } = await setUpCluster();
    for (const other of others) cluster.signal(other, "SIGSTOP");
    await expectRefusals(survivor, "two stopped");
    await expectAdminRefusal(survivor);
    await expectStatus(survivor);
    const [leader, other] = others;
    cluster.signal(other, "SIGCONT");
    await expectTwoServe();
    cluster.signal(leader, "SIGCONT");
    await cluster.untilHealthy();
    const items = cluster.client.namespace("default", { codec: text });
    for (const key of keys) expect(await items.get(key, { timeoutMs: 15_000 })).toBe("again");
  });

  it("refuses writes while the others are dead, and recovers when they restart", async () => {
    const { survivor, others } = await setUpCluster();
    for (const other of others) cluster.signal(other, "SIGKILL");
    await expectRefusals(survivor, "two killed");
    await expectAdminRefusal(survivor);
    await expectStatus(survivor);
    await eventually(() => expect(cluster.starter.output()).toMatch(/(?:has ended[\s\S]*){2}/));
    const [first, second] = others;
    cluster.restart(second);
    await expectTwoServe();
    const last = cluster.restart(first);
    await cluster.untilHealthy();
    last.child.kill("SIGTERM");
    expect(await exitStatusOf(last)).toBe(0);
  });
});
