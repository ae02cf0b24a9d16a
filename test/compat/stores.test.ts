// Data directories of released versions open intact: every entry keeps its meaning, and current
// nodes resume from them. A restarted cluster mostly waits for old leases, so two run at a time.
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ControlState } from "../../src/core/control/state/control-state.js";
import { stateHash } from "../../src/core/control/state/state-hash.js";
import { recover } from "../../src/core/raft/recovery.js";
import { ControlMachine } from "../../src/driver/raft/control-machine.js";
import { logIndex } from "../../src/model/ids.js";
import { openLogStore } from "../../src/platform/level-log-store.js";
import { connect, text } from "../../src/sdk/index.js";
import { LinkWorker } from "../../src/workers/link/link-worker.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { startRedisNode } from "../redis/redis-node.js";
import { startOneNode } from "../server/one-node.js";
import { repoRoot } from "../tooling/scratch.js";
import { expectedItems, readBack } from "./checkpoint-items.js";
import { durableSince, exportsSince, queueContents, readQueue } from "./durable-items.js";
import { invalidItemsFile, invalidTags, keptKey } from "./invalid-items.js";
import { folderOf, readFixture, releases } from "./releases.js";
import { type RecordedState, unpack } from "./stores.js";
import { startMixedCluster } from "./upgrade/mixed-cluster.js";

/** The control state that a store holds, up to an index. */
async function stateIn(
  directory: string,
  through = Number.POSITIVE_INFINITY,
): Promise<ControlState> {
  const opened = await openLogStore(directory);
  await opened.close();
  const recovered = recover(opened.stored, { voters: [], learners: [] });
  if (!recovered.ok) throw new Error(recovered.detail);
  const { snapshot, entries } = recovered.stored;
  const machine = new ControlMachine((index, reason) => {
    throw new Error(`entry ${index}: ${reason}`);
  });
  if (snapshot !== undefined) machine.restore(snapshot.state, snapshot.meta.lastIndex);
  const first = snapshot?.meta.lastIndex ?? logIndex(0);
  machine.apply(entries.filter(({ index }) => index > first && index <= through));
  return machine.state;
}

const atLeast = (min: number) => expect.toSatisfy((value: number) => value >= min);

for (const release of releases) {
  describe(`stores of release ${release.commit.slice(0, 7)}`, () => {
    const facts: RecordedState = JSON.parse(readFixture(release, "known.json"));
    const populate = (folder: string) =>
      unpack(readFileSync(join(folderOf(release), "stores.br")), folder);
    let folder = "";
    beforeAll(() => {
      folder = mkdtempSync(join(tmpdir(), "holdfast-stores-"));
      populate(folder);
    });
    afterAll(() => rmSync(folder, { recursive: true, force: true }));

    it("replay from the log to exactly the release's state", async () => {
      for (const node of ["n1", "n2", "n3"]) {
        const state = await stateIn(join(folder, node), facts.index);
        const hash = stateHash(state).toString(16).padStart(8, "0");
        expect([node, state.appliedIndex, hash]).toEqual([node, facts.index, facts.stateHash]);
      }
    });

    it("hold its policies in a snapshot", async () => {
      const state = await stateIn(join(folder, "recovered"));
      expect([...state.namespaces.values()]).toMatchObject(
        facts.namespaces.map(({ name, generation, config }) => ({ name, generation, config })),
      );
      expect(state.shards.map(({ slots }) => slots.lo)).toEqual(facts.slots);
      expect([...state.nodes.values()].map(({ id, state: nodeState }) => [id, nodeState])).toEqual([
        ["n1", "GONE"],
        ["n2", "GONE"],
        ["n3", "GONE"],
      ]);
    });

    it.concurrent("can start a cluster on the current code", async ({ expect }) => {
      await using cluster = await startMixedCluster({ build: repoRoot, shards: 1, populate });
      const { admin } = cluster.client;
      const policies = facts.namespaces.map(({ effectiveVersion: _, ...stored }) => {
        const policy = { ...stored, config: { ...stored.config } };
        // Raising the cluster version to 4 removes the former default limit.
        if (release.clusterVersion < 4 && policy.config.maxStepElements === 20_000) {
          policy.config.maxStepElements = 0;
        }
        if (!policy.config.maxBytesPct) return policy;
        // An automatic size grows as soon as the cluster has raised its version.
        const config = { ...policy.config, maxBytes: atLeast(policy.config.maxBytes) };
        return { ...policy, configVersion: atLeast(policy.configVersion), config };
      });
      await expect.poll(() => admin.namespaces(), { timeout: 60_000 }).toMatchObject(policies);
      expect((await admin.shards()).map(({ record }) => record.slots.lo)).toEqual(facts.slots);
      // Copy progress is reported by live nodes, and is not persisted.
      const operations = facts.operations.map(({ progress: _, ...operation }) => operation);
      // New events follow those already in the stores.
      const listed = await admin.operations({ ended: true });
      expect(listed.slice(0, operations.length)).toMatchObject(operations);
      const [history, losses] = [await admin.history(), await admin.losses()];
      expect(history.slice(0, facts.history.length)).toMatchObject(facts.history);
      expect(losses.slice(0, facts.losses.length)).toMatchObject(facts.losses);
      const items = cluster.client.namespace("users", { codec: text });
      await items.set("ada", "here", { timeoutMs: 30_000 });
      expect(await items.get("ada", { timeoutMs: 30_000 })).toBe("here");
    });

    // Nodes of the first release did not persist items.
    if (release.clusterVersion === 1) return;
    it.concurrent("contain checkpointed items of every type", async () => {
      const bytes = readFileSync(join(folderOf(release), "items.br"));
      const options = { build: repoRoot, shards: 1, populate: (at: string) => unpack(bytes, at) };
      await using cluster = await startMixedCluster({ ...options, hasRedis: true });
      expect(await readBack(cluster.client, cluster.redisPort)).toEqual(expectedItems);
    });
  });
}

for (const release of releases.filter(({ clusterVersion }) => clusterVersion >= durableSince)) {
  describe(`release ${release.commit.slice(0, 7)}`, () => {
    const pathOf = (name: string) => join(folderOf(release), name);
    const startFrom = (name: string) => {
      const populate = (folder: string) => unpack(readFileSync(pathOf(name)), folder);
      return startMixedCluster({ build: repoRoot, shards: 1, populate, hasRedis: true });
    };

    it.concurrent("wrote journals that restore a durable namespace after a crash", async () => {
      await using cluster = await startFrom("journals.br");
      expect(await eventually(() => readQueue(cluster.redisPort))).toEqual(queueContents);
    });

    it.concurrent("wrote a policy that applies, and a link that has no gap", async (test) => {
      await using source = await startFrom("linked.br");
      await using target = await startOneNode();
      expect(await eventually(() => readQueue(source.redisPort))).toEqual(queueContents);
      const cache = source.addresses.join();
      const policy = ["-f", pathOf("policy.yaml"), "--prune", "--timeout=60s", "--endpoints"];
      expect(await cachectl(["diff", ...policy, cache])).toMatchObject({ code: 0, err: "" });
      expect(await cachectl(["apply", "--wait", ...policy, target.address])).toMatchObject({
        code: 0,
      });
      await using client = await connect({ endpoints: [target.address], timeoutMs: 30_000 });
      const items = client.namespace("linked", { codec: text });
      const keys = ["in-backlog", "in-link-log", "untouched"];
      for (const key of keys) await items.set(key, "cached");
      const folder = mkdtempSync(join(tmpdir(), "holdfast-link-"));
      test.onTestFinished(() => rmSync(folder, { recursive: true }));
      const state = join(folder, "state.json");
      copyFileSync(pathOf("link-state.json"), state);
      await using worker = await LinkWorker.start(
        { cache, state, targets: { us: { cache: target.address } } },
        { onInfo: () => undefined, onWarning: () => undefined },
      );
      await eventually(async () => {
        expect(await items.get("in-link-log")).toBeUndefined();
        expect(worker.status()).toMatchObject([{ pending: 0, following: { shards: 4 } }]);
      });
      const values = await Promise.all(keys.map((key) => items.get(key)));
      expect([...values, worker.status()[0]?.gaps]).toEqual([undefined, undefined, "cached", 0]);
    });

    if (release.clusterVersion < exportsSince) return;
    it("exported an RDB file that restores its namespaces and data", async () => {
      await using node = await startRedisNode();
      const flags = ["--endpoints", node.endpoint, "--timeout=60s"];
      const { code, out, err } = await cachectl(["import", pathOf("export.rdb"), ...flags]);
      expect(code, out + err).toBe(0);
      expect(await readQueue(node.proxy)).toEqual(queueContents);
      expect(await node.client().get("plain")).toBe("value");
    });
  });
}

it("checkpoints with invalid items lose only those, and report them", async () => {
  const populate = (folder: string) => unpack(readFileSync(invalidItemsFile), folder);
  await using cluster = await startMixedCluster({
    build: repoRoot,
    shards: 1,
    populate,
    hasRedis: true,
  });
  const { nodes } = await cluster.untilHealthy();
  expect(await readBack(cluster.client, cluster.redisPort)).toEqual(expectedItems);
  const redis = new Redis(cluster.redisPort, { db: 3 });
  const keys = Object.keys(invalidTags).filter((key) => key !== keptKey);
  const values = await redis.mget(keys.flatMap((key) => [key, `{${key}}later`]));
  redis.disconnect();
  expect(values).toEqual(keys.flatMap(() => [null, "valid"]));
  let dropped = 0;
  for (const { httpAddress } of nodes) {
    const metrics = await (await fetch(`http://${httpAddress}/metrics`)).text();
    dropped += Number(/^holdfast_invalid_items_dropped_total\S* (\d+)/m.exec(metrics)?.[1]);
  }
  expect(dropped).toBe(keys.length);
});
