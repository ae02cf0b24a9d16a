// A wait for all regions must not succeed in a cluster whose invalidations do not leave it.
import { afterAll, beforeAll, expect, it } from "vitest";
import { oneWayLinks } from "../../../src/model/links.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { type LinkedPair, startLinkedPair } from "./linked-pair.js";

let pair: LinkedPair;
beforeAll(async () => {
  pair = await startLinkedPair({ pages: { link: "deletes" }, prices: {}, carts: {} });
});
afterAll(() => pair[Symbol.asyncDispose]());

const health = async (): Promise<string> =>
  (await cachectl(["--endpoints", `${pair.us.endpoints[0]}`, "health"])).out;

it.each([
  ["deletes", "eu", ["prices"], false],
  ["deletes", "eu,self", ["prices"], false],
  ["deletes", "self", ["prices"], true],
  ["deletes", "", ["prices"], true],
  ["none", "eu", ["prices"], true],
  ["none", "eu", ["pages"], false],
  ["none", "", undefined, false],
])("link=%s, links=%s, receiving %j: one-way is %s", (link, links, forwarded, isOneWay) => {
  const incomingLinks = [{ clusterId: "1", name: "eu", address: "", namespaces: ["*"], forwarded }];
  const namespaces = new Map([["prices", { config: { link } }]]);
  const found = oneWayLinks({ settings: { links, incomingLinks }, namespaces }, "prices");
  expect(found).toEqual(isOneWay ? incomingLinks : []);
});

it("fails only the waits for all in a namespace that is linked in the other region", async () => {
  const { eu, us } = pair;
  const prices = us.namespace("prices");
  await eu.admin.setNamespace("prices", { link: "deletes" });
  await eventually(async () => {
    expect(await health()).toMatch(/namespace prices receives invalidations from \w+ but forwards/);
  }, 100);
  const all = { wait: "all", timeoutMs: 1500 } as const;
  const failure = { code: "INDETERMINATE" };
  await Promise.all([
    expect(prices.invalidateTags(["t"], all)).rejects.toThrow("(not linked from here)"),
    expect(prices.invalidateKeys(["k"], all)).rejects.toMatchObject(failure),
    expect(prices.invalidateAll(all)).rejects.toMatchObject(failure),
  ]);
  await prices.invalidateTags(["t"], { wait: "all", local: true });
  await prices.invalidateTags(["t"], { wait: "region" });
  await us.namespace("carts").invalidateTags(["t"], { wait: "all" });
  await eu.namespace("prices").invalidateTags(["t"], { wait: "all" });

  await us.admin.setNamespace("prices", { link: "deletes" });
  await prices.invalidateTags(["t"], { wait: "all" });
  await eventually(async () => expect(await health()).not.toContain("prices"), 100);
});

it("keeps a region's links when another region's exported policy is applied", async () => {
  const { eu, us } = pair;
  await us.admin.policy.apply(await eu.admin.policy.export());
  expect((await us.admin.cluster()).links).toEqual(["eu"]);
  await pair.awaitDelivery();
});
