// The load generator of the upgrade check detects errors and lost writes.
import { afterEach, beforeEach, expect, it } from "vitest";
import * as sdk from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { Refusal } from "../sdk/fake-node.js";
import { namespaces, VerifyingLoad } from "./upgrade/verifying-load.js";

let cluster: FakeCluster;
let load: VerifyingLoad;

beforeEach(async () => {
  cluster = await FakeCluster.start();
  const [namespace] = cluster.namespaces.values();
  for (const name of Object.keys(namespaces)) {
    if (namespace !== undefined) cluster.namespaces.set(name, { ...namespace, name });
  }
  load = await VerifyingLoad.start("client", sdk, cluster.endpoints);
  await eventually(() => expect(load.operations).toBeGreaterThan(100));
});

afterEach(() => cluster[Symbol.asyncDispose]());

it("reports nothing on a healthy cluster", async () => {
  await load.stop();
  expect([load.errors, load.lost]).toEqual([[], []]);
});

it("detects the loss of acknowledged writes", async () => {
  cluster.items.clear();
  await load.stop();
  expect(load.lost).toContainEqual(expect.stringMatching(/holds undefined, acknowledged was \d/));
  expect(load.errors).toEqual([]);
});

it("reports an error that persists across retries", async () => {
  for (const node of cluster.nodes) {
    node.intercept = (kind) => (kind === "set" ? new Refusal("CORRUPT", "torn") : undefined);
  }
  await eventually(() => expect(load.errors).not.toEqual([]));
  await load.stop();
  expect(load.errors[0]).toBe("client: set: CORRUPT torn");
});
