// Data directories that released nodes left open whole: every entry means what it meant, and nodes
// of today go on from there.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ControlState } from "../../src/control/state/control-state.js";
import { stateHash } from "../../src/control/state/state-hash.js";
import { ControlMachine } from "../../src/driver/raft/control-machine.js";
import { logIndex } from "../../src/model/ids.js";
import { openLogStore } from "../../src/platform/level-log-store.js";
import { recover } from "../../src/raft/recovery.js";
import { text } from "../../src/sdk/index.js";
import { home } from "../house/scratch.js";
import { invalidItemsFile, invalidTags } from "./invalid-items.js";
import { filled, readBack } from "./kept-items.js";
import { folderOf, leftBy, releases } from "./releases.js";
import { type StoredFacts, unpack } from "./stores.js";
import { MixedCluster } from "./upgrade/mixed-cluster.js";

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

for (const release of releases) {
  describe(`stores of release ${release.commit.slice(0, 7)}`, () => {
    const facts: StoredFacts = JSON.parse(leftBy(release, "known.json"));
    const furnish = (folder: string) =>
      unpack(readFileSync(join(folderOf(release), "stores.br")), folder);
    let folder = "";
    beforeAll(() => {
      folder = mkdtempSync(join(tmpdir(), "holdfast-stores-"));
      furnish(folder);
    });
    afterAll(() => rmSync(folder, { recursive: true, force: true }));

    it("hold the very state that the release had, in a log", async () => {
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
      expect([...state.nodes.values()].map(({ id, state: its }) => [id, its])).toEqual([
        ["n1", "GONE"],
        ["n2", "GONE"],
        ["n3", "GONE"],
      ]);
    });

    it("are what a cluster of today goes on with", async () => {
      await using cluster = await MixedCluster.start({ build: home, shards: 1, furnish });
      await cluster.untilWhole();
      const { admin } = cluster.client;
      const namespaces = await admin.namespaces();
      const policies = facts.namespaces.map(({ effectiveVersion: _, ...policy }) => policy);
      expect(namespaces).toMatchObject(policies);
      expect((await admin.shards()).map(({ record }) => record.slots.lo)).toEqual(facts.slots);
      // How much was copied is told by the nodes that copied it, and is in no store.
      const operations = facts.operations.map(({ progress: _, ...operation }) => operation);
      // Events since the stores were left come behind those that they hold.
      const begun = await admin.operations({ ended: true });
      expect(begun.slice(0, operations.length)).toMatchObject(operations);
      const [history, losses] = [await admin.history(), await admin.losses()];
      expect(history.slice(0, facts.history.length)).toMatchObject(facts.history);
      expect(losses.slice(0, facts.losses.length)).toMatchObject(facts.losses);
      const items = cluster.client.namespace("users", { codec: text });
      await items.set("ada", "here", { timeoutMs: 30_000 });
      expect(await items.get("ada", { timeoutMs: 30_000 })).toBe("here");
    });

    // Nodes of the first release kept no items.
    it.skipIf(release.clusterVersion === 1)("hold the items of a stop, of each kind", async () => {
      const bytes = readFileSync(join(folderOf(release), "items.br"));
      const options = { build: home, shards: 1, furnish: (at: string) => unpack(bytes, at) };
      await using cluster = await MixedCluster.start({ ...options, hasRedis: true });
      await cluster.untilWhole();
      expect(await readBack(cluster.client, cluster.redisPort)).toEqual(filled);
    });
  });
}

it("checkpoints with invalid items lose only those, and report them", async () => {
  const furnish = (folder: string) => unpack(readFileSync(invalidItemsFile), folder);
  await using cluster = await MixedCluster.start({
    build: home,
    shards: 1,
    furnish,
    hasRedis: true,
  });
  const { nodes } = await cluster.untilWhole();
  expect(await readBack(cluster.client, cluster.redisPort)).toEqual(filled);
  const redis = new Redis(cluster.redisPort, { db: 3 });
  const keys = Object.keys(invalidTags);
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
