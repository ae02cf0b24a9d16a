// What a cluster must contain after it has started on an archive, by the archive's name.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Redis } from "ioredis";
import { expect } from "vitest";
import { connect, text } from "../../src/sdk/index.js";
import { LinkWorker } from "../../src/workers/link/link-worker.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { startOneNode } from "../server/one-node.js";
import { expectedItems, readBack } from "./checkpoint-items.js";
import { queueContents, readQueue } from "./durable-items.js";
import { invalidTags, keptKey } from "./invalid-items.js";
import { kindsAt } from "./kinds/all.js";
import type { Site } from "./kinds/kind.js";
import { folderOf, type Release, readFixture } from "./releases.js";
import type { RecordedState } from "./stores.js";

const atLeast = (min: number) => expect.toSatisfy((value: number) => value >= min);
const pathOf = (release: Release, name: string) => join(folderOf(release), name);

async function checkControlState({ client, addresses }: Site, release: Release): Promise<void> {
  const facts: RecordedState = JSON.parse(readFixture(release, "known.json"));
  const { admin } = client;
  const policies = facts.namespaces.map(({ effectiveVersion: _, ...stored }) => {
    const policy = { ...stored, config: { ...stored.config } };
    // Raising the cluster version to 4 removes the former default limit.
    if (release.clusterVersion < 4 && policy.config.maxStepElements === 20_000) {
      policy.config.maxStepElements = 0;
    }
    if (!policy.config.maxBytesPct) return policy;
    // An automatic size grows as soon as the cluster has raised its version, and shrinks
    // when a node is removed.
    const maxBytes = atLeast(addresses.length < 3 ? 1 : policy.config.maxBytes);
    const config = { ...policy.config, maxBytes };
    return { ...policy, configVersion: atLeast(policy.configVersion), config };
  });
  await eventually(async () => expect(await admin.namespaces()).toMatchObject(policies));
  expect((await admin.shards()).map(({ record }) => record.slots.lo)).toEqual(facts.slots);
  // Copy progress is reported by live nodes, and is not persisted.
  const operations = facts.operations.map(({ progress: _, ...operation }) => operation);
  // New events follow those already in the stores.
  const listed = await admin.operations({ ended: true });
  expect(listed.slice(0, operations.length)).toMatchObject(operations);
  const [history, losses] = [await admin.history(), await admin.losses()];
  expect(history.slice(0, facts.history.length)).toMatchObject(facts.history);
  expect(losses.slice(0, facts.losses.length)).toMatchObject(facts.losses);
  const items = client.namespace("users", { codec: text });
  await items.set("ada", "here", { timeoutMs: 30_000 });
  expect(await items.get("ada", { timeoutMs: 30_000 })).toBe("here");
}

async function checkItems({ client, redisPort }: Site): Promise<void> {
  expect(await readBack(client, redisPort)).toEqual(expectedItems);
}

async function checkQueue({ redisPort }: Site): Promise<void> {
  expect(await eventually(() => readQueue(redisPort))).toEqual(queueContents);
}

/** The exported policy applies, and the link has no gap. */
async function checkLink(source: Site, release: Release): Promise<void> {
  await checkQueue(source);
  await using target = await startOneNode();
  const cache = source.addresses.join();
  // The upgrade step: an export has the former default, which version 11 replaces.
  const [file, exported] = [join(source.folder, "policy.yaml"), pathOf(release, "policy.yaml")];
  writeFileSync(file, readFileSync(exported, "utf8").replace("  recovery_timeout: 2m\n", ""));
  const policy = ["-f", file, "--prune", "--timeout=60s", "--endpoints"];
  // A busy cluster causes warnings that pass, unlike those about the policy.
  await eventually(async () => {
    expect(await cachectl(["diff", ...policy, cache])).toMatchObject({ code: 0, err: "" });
  }, 500);
  expect(await cachectl(["apply", "--wait", ...policy, target.address])).toMatchObject({
    code: 0,
  });
  await using client = await connect({ endpoints: [target.address], timeoutMs: 30_000 });
  const items = client.namespace("linked", { codec: text });
  const keys = ["in-backlog", "in-link-log", "untouched"];
  for (const key of keys) await items.set(key, "cached");
  const state = join(source.folder, "state.json");
  copyFileSync(pathOf(release, "link-state.json"), state);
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
}

/** Only the invalid items are lost, and they are reported. */
async function checkInvalidItems(cluster: Site): Promise<void> {
  await checkItems(cluster);
  const redis = new Redis(cluster.redisPort, { db: 3 });
  const keys = Object.keys(invalidTags).filter((key) => key !== keptKey);
  const values = await redis.mget(keys.flatMap((key) => [key, `{${key}}later`]));
  redis.disconnect();
  expect(values).toEqual(keys.flatMap(() => [null, "valid"]));
  let dropped = 0;
  const { nodes } = await cluster.client.admin.status();
  for (const { httpAddress } of nodes.filter(({ pid }) => pid !== null)) {
    const metrics = await (await fetch(`http://${httpAddress}/metrics`)).text();
    dropped += Number(/^holdfast_invalid_items_dropped_total\S* (\d+)/m.exec(metrics)?.[1]);
  }
  expect(dropped).toBe(keys.length);
}

async function checkApplications(site: Site): Promise<void> {
  const kinds = kindsAt(site.version).filter(([, kind]) => !kind.isUnavailable);
  const results = await Promise.allSettled(kinds.map(([, kind]) => kind.check(site)));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

/** Each split has ended one way or the other, without a loss, and all replicas agree. */
async function checkSplits(site: Site): Promise<void> {
  const { admin } = site.client;
  await checkItems(site);
  const splits = (await admin.operations({ ended: true })).filter(({ kind }) => kind === "split");
  expect(splits).toHaveLength(4);
  const done = splits.filter(({ phase }) => phase === "done");
  expect(await admin.shards()).toHaveLength(4 + done.length);
  for (const { state } of await admin.replicas.verify()) expect(state).toBe("equal");
}

/** Version 1 stores no items. */
async function checkFirstVersion({ client }: Site): Promise<void> {
  const kept = (await client.admin.namespaces()).find(({ name }) => name === "kept");
  expect(kept?.config).toMatchObject({ eviction: "none", maxBytes: 8 * 2 ** 20 });
  const items = client.namespace("kept", { codec: text });
  await items.set("ada", "here");
  expect(await items.get("ada")).toBe("here");
}

type Check = (site: Site, release: Release) => Promise<unknown>;

export const archiveChecks: Readonly<Record<string, Check>> = {
  "stores.br": checkControlState,
  "items.br": checkItems,
  "journals.br": checkQueue,
  "linked.br": checkLink,
  "invalid-items.br": checkInvalidItems,
  "applications.br": checkApplications,
  "split.br": checkSplits,
  "held.br": (site) => checkItems(site).then(() => checkApplications(site)),
  "held-at-1.br": checkFirstVersion,
};
