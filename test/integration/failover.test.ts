// kill -9 of a node under load: no acknowledged write is lost, the history explains the failover,
// and the node rejoins.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Random } from "../../src/base/random.js";
import { type HistoryView, type LossView, text } from "../../src/sdk/index.js";
import { cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";
import { zipf } from "../support/traces/draws.js";
import { LedgerLoad } from "./ledger-load.js";

/**
 * Every key is verified after each kill. HOLDFAST_LOAD_KEYS=100000 runs the load at its full size.
 */
const keys = Number(process.env["HOLDFAST_LOAD_KEYS"] ?? 8000);

const traceLength = 60_000;

let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.start();
  const { admin } = cluster.client;
  const config = { write_concern: "insync", eviction: "none", max_bytes: "256mb" };
  const { index } = await admin.createNamespace("ledger", config);
  await admin.waitEffective("ledger", index, { timeoutMs: 20_000 });
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
});

type Victim = { readonly id: string; readonly leader: boolean; readonly led: readonly number[] };

/** Picks a node based on the cluster's current state. */
async function pickVictim(target: "most-primaries" | "leader" | "follower"): Promise<Victim> {
  const { admin } = cluster.client;
  const status = await cluster.untilHealthy();
  const nodes = [...status.nodes].sort((a, b) => b.primaries - a.primaries);
  const node = nodes.find(({ id }) => {
    if (target === "most-primaries") return true;
    return (target === "leader") === (id === status.leader);
  });
  if (node === undefined) throw new Error(`no ${target}`);
  const shards = await admin.shards();
  const primaryShards = shards.filter(({ record }) => record.primary?.node === node.id);
  return {
    id: node.id,
    leader: node.id === status.leader,
    led: primaryShards.map(({ record }) => record.id),
  };
}

/** Gives a node the requested number of primaries, so that killing it has an effect. */
async function giveShards(node: string, wanted: number): Promise<void> {
  const { admin } = cluster.client;
  const shards = (await admin.shards()).map(({ record }) => record);
  const primaryShards = shards.filter(({ primary }) => primary?.node === node).length;
  const ready = shards.filter(
    ({ primary, inSync }) =>
      primary?.node !== node && inSync.some((member) => member.node === node),
  );
  for (const { id } of ready.slice(0, Math.max(0, wanted - primaryShards))) {
    await admin.failover({ shard: id, to: node, reason: "a share for the test" });
  }
  await eventually(async () => {
    const { nodes } = await admin.status();
    const actual = nodes.find(({ id }) => id === node)?.primaries;
    expect(actual).toBeGreaterThanOrEqual(Math.min(wanted, primaryShards + ready.length));
  });
}

/** The cluster's history records after a log index. */
async function recordsAfter(index: number): Promise<{ rows: HistoryView[]; losses: LossView[] }> {
  const { admin } = cluster.client;
  const rows = (await admin.history()).filter((row) => row.index > index);
  const losses = (await admin.losses()).filter((loss) => loss.toEpoch > index);
  return { rows, losses };
}

/**
 * Asserts that the history lists a failover, with node and reason, for each of the victim's shards.
 */
async function expectExplained(victim: Victim, since: number): Promise<void> {
  const { rows, losses } = await recordsAfter(since);
  const failovers = rows.filter((row) => row.kind === "failover" && row.from === victim.id);
  const moved = new Set(failovers.flatMap((row) => row.shards));
  // Primaries return to a node automatically, perhaps just before the kill.
  const primaryShards = new Set(victim.led);
  for (const { kind, shards, from, to } of rows) {
    for (const shard of kind === "hand-over" ? shards : []) {
      if (from === victim.id) primaryShards.delete(shard);
      if (to === victim.id) primaryShards.add(shard);
    }
  }
  expect(moved).toEqual(primaryShards);
  for (const { to, reason } of failovers) {
    expect(to).toMatch(/^n[123]$/);
    expect(to).not.toBe(victim.id);
    expect(reason).toMatch(/\w+ \w+/);
  }
  expect(rows.some((row) => row.kind === "fence" && row.from === victim.id)).toBe(true);
  const listed = new Set(losses.filter((loss) => !loss.clean).map((loss) => loss.shard));
  expect([...primaryShards].filter((shard) => !listed.has(shard))).toEqual([]);
}

/** Waits until every shard serves again while the victim is down. */
async function untilServing(victim: Victim): Promise<void> {
  await eventually(async () => {
    const { shards, nodes } = await cluster.client.admin.status();
    expect(shards.serving).toBe(shards.total);
    const killedNode = nodes.find(({ id }) => id === victim.id);
    expect(killedNode).toMatchObject({ pid: null, primaries: 0 });
  });
}

const ledgers: LedgerLoad[] = [];

async function killUnderLoad(kind: "most-primaries" | "leader"): Promise<void> {
  const { appliedIndex } = await cluster.untilHealthy();
  const victim = await pickVictim(kind);
  const items = cluster.client.namespace("ledger", { codec: text });
  const load = new LedgerLoad({ items, prefix: kind, keys });
  ledgers.push(load);
  const running = load.run();
  const progressed = eventually(() => expect(load.progress).toBeGreaterThan(0.3));
  await Promise.race([progressed, running]);
  expect(load.progress).toBeLessThan(1);
  cluster.signal(victim.id, "SIGKILL");
  await running;
  const { errors, longestErrorMs } = load.outcomes;
  const { acknowledged, deleted } = load;
  const target = `${victim.id}${victim.leader ? ", the leader," : ""}`;
  console.info(
    `${target} killed with ${victim.led.length} primaries: ${acknowledged} acknowledged, ` +
      `${deleted} deletes, ${errors} errors, retries: ${load.retries}; ` +
      `longest ${Math.round(longestErrorMs)} ms`,
  );
  expect(errors).toBe(0);
  expect(longestErrorMs).toBeGreaterThan(0);
  await untilServing(victim);
  await expectExplained(victim, appliedIndex);
  for (const one of ledgers) expect(await one.verify()).toEqual([]);
  cluster.restart(victim.id);
  await cluster.untilHealthy();
  for (const one of ledgers) expect(await one.verify()).toEqual([]);
}

describe("kill -9 during an in-sync load", () => {
  it("of the node with most primaries loses no acknowledged write or delete", async () => {
    await killUnderLoad("most-primaries");
  });

  it("of the Raft leader loses no acknowledged write or delete", async () => {
    await killUnderLoad("leader");
  });
});

/** Writes a trace with a skewed key distribution, and returns its path. */
function writeTrace(): string {
  const keyNumbers = Array.from({ length: traceLength }, zipf(new Random(1), 8000, 0.8));
  const path = join(cluster.data, "trace.txt");
  writeFileSync(path, `${keyNumbers.join("\n")}\n`);
  return path;
}

describe("kill -9 during a replay", () => {
  it("continues the trace, and no request fails permanently", async () => {
    const file = writeTrace();
    await giveShards((await pickVictim("follower")).id, 4);
    const victim = await pickVictim("follower");
    expect(victim.led.length).toBeGreaterThanOrEqual(4);
    const { appliedIndex } = await cluster.client.admin.status();
    const args = ["replay", file, "--namespace", "replayed", "--create", "--eviction", "lru"];
    const more = ["--items", "2000", "--value-bytes", "100", "--concurrency", "64"];
    // No request fails permanently, however slow the machine is.
    const timeouts = ["--timeout", "5m"];
    const replay = cachectlJson([...cluster.ctl, ...timeouts, ...args, ...more]);
    await eventually(async () => {
      const metrics = await (await fetch(`http://${cluster.httpOf(victim.id)}/metrics`)).text();
      const byRole = metrics.matchAll(/holdfast_cached_items\{namespace="replayed",.*\} (\d+)/g);
      expect([...byRole].reduce((sum, [, items]) => sum + Number(items), 0)).toBeGreaterThan(200);
    });
    cluster.signal(victim.id, "SIGKILL");
    const { code, json, err } = await replay;
    console.info(`replay over the death of ${victim.id}: ${JSON.stringify(json)}`);
    expect(code, err).toBe(0);
    const { requests, errors, hitRatio, longestErrorMs } = json as Record<string, number>;
    expect(requests).toBe(traceLength);
    expect(errors).toBe(0);
    expect(hitRatio).toBeGreaterThan(0.1);
    expect(longestErrorMs).toBeGreaterThan(0);
    await untilServing(victim);
    await expectExplained(victim, appliedIndex);
    cluster.restart(victim.id);
    await cluster.untilHealthy();
    for (const one of ledgers) expect(await one.verify()).toEqual([]);
  });
});
