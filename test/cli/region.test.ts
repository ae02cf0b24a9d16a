// `cachectl region`: the confirmation prompt before a region is abandoned.
import { afterEach, beforeEach, expect, it } from "vitest";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { cachectl } from "./run-cachectl.js";

let cluster: FakeCluster;
let at: string[];

beforeEach(async () => {
  cluster = await FakeCluster.start();
  at = ["--endpoints", cluster.endpoints.join(",")];
  cluster.settings["home"] = "eu";
  await cachectl([...at, "namespace", "create", "sessions", "eviction=none"]);
});
afterEach(() => cluster[Symbol.asyncDispose]());

const abandonArgs = ["region", "home", "us", "--lost"];

it("asks for confirmation before abandoning a region with live nodes", async () => {
  const refused = await cachectl([...at, ...abandonArgs], { confirms: false });
  expect(refused.err).toContain("eu is not lost: n1 still responds.");
  expect(refused.code).not.toBe(0);
  expect(cluster.settings).toEqual({ home: "eu" });
  expect((await cachectl([...at, ...abandonArgs], { confirms: true })).code).toBe(0);
  expect(cluster.settings).toEqual({ home: "us", lost_region: "eu" });
});

it("stops a script, unless it has --yes", async () => {
  expect(await cachectl([...at, ...abandonArgs])).toMatchObject({ code: 1 });
  expect(cluster.settings).toEqual({ home: "eu" });
  expect((await cachectl([...at, ...abandonArgs, "--yes"])).code).toBe(0);
});

it("does not prompt for a pure cache", async () => {
  await cachectl([...at, "namespace", "delete", "sessions", "--yes"]);
  expect((await cachectl([...at, ...abandonArgs])).code).toBe(0);
});

it("does not prompt when no node in the region responds", async () => {
  await cluster.node("n1").stop();
  const { code, err } = await cachectl([...at, ...abandonArgs], { confirms: false });
  expect([code, err]).toEqual([0, ""]);
});
