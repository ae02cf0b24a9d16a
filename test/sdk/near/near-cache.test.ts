// The near cache against a real node: values are served in-process until any client changes them,
// and concurrently changed values are never cached.
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { type CacheClient, connect, json, text } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";

let node: OneNode;
let near: CacheClient;
let other: CacheClient;
beforeAll(async () => {
  node = await startOneNode();
  near = await connect({ endpoints: [node.address], near: { maxBytes: "1mb" } });
  other = await connect({ endpoints: [node.address] });
});
afterAll(async () => {
  await near.close();
  await other.close();
  await node[Symbol.asyncDispose]();
});

const hits = (): number => near.near?.hits ?? 0;
const items = () => near.namespace("default", { codec: text });
const otherItems = () => other.namespace("default", { codec: text });

/** Reads until the near cache serves the value. */
async function untilCached(key: string): Promise<string | undefined> {
  return eventually(async () => {
    const before = hits();
    const value = await items().get(key);
    if (hits() === before) throw new Error(`${key} is not near`);
    return value;
  });
}

/** Reads until the value changes. */
const untilChanged = (key: string, from: string | undefined): Promise<void> =>
  eventually(async () => expect(await items().get(key)).not.toBe(from));

beforeEach(async () => {
  await otherItems().set("warm", "1");
  await untilCached("warm");
});

it("serves a cached value until another client changes it", async () => {
  await otherItems().set("a", "one", { tags: ["red"] });
  expect(await untilCached("a")).toBe("one");
  expect(await items().lookup("a")).toMatchObject({ status: "HIT", value: "one", node: "n1" });
  await otherItems().set("a", "two", { tags: ["red"] });
  await untilChanged("a", "one");
  expect(await untilCached("a")).toBe("two");
  await otherItems().invalidateTags(["red"]);
  await untilChanged("a", "two");
  await otherItems().set("a", "three");
  expect(await untilCached("a")).toBe("three");
  await otherItems().invalidateAll();
  await untilChanged("a", "three");
});

it("never serves a value that this client has since changed", async () => {
  for (let i = 0; i < 50; i++) {
    await items().set("own", `${i}`, { tags: ["own"] });
    expect(await items().get("own")).toBe(`${i}`);
    expect(await items().get("own")).toBe(`${i}`);
  }
  await untilCached("own");
  await items().invalidateTags(["own"]);
  expect(await items().get("own")).toBeUndefined();
  await items().set("own", "1");
  await untilCached("own");
  await items().increment("own");
  expect(await items().get("own")).toBe("2");
  await untilCached("own");
  await items().delete("own");
  expect(await items().get("own")).toBeUndefined();
});

it("bypasses the near cache on request, and caches values per codec", async () => {
  await otherItems().set("b", "7");
  await untilCached("b");
  const before = hits();
  await items().get("b", { readMode: "linearizable" });
  expect(hits()).toBe(before);
  await eventually(async () => {
    await items().get("b", { maxStalenessMs: 900 });
    expect(hits()).toBe(before + 1);
  });
  expect(await near.namespace("default", { codec: json<number>() }).get("b")).toBe(7);
  expect(await near.session().namespace("default", { codec: text }).get("b")).toBe("7");
});

it("stops caching and drops its entries when the namespace disallows it", async () => {
  await node.call("AdminService.CreateNamespace", { name: "private" });
  const privateItems = near.namespace("private", { codec: text });
  await eventually(() => privateItems.set("a", "1"));
  await eventually(async () => {
    const before = hits();
    await privateItems.get("a");
    expect(hits()).toBe(before + 1);
  });
  const { index } = await other.admin.setNamespace("private", { near_allowed: "false" });
  await other.admin.waitEffective("private", index);
  await eventually(async () => {
    const before = hits();
    await privateItems.get("a");
    expect(hits()).toBe(before);
  });
  const before = hits();
  for (let i = 0; i < 10; i++) await privateItems.get("a");
  expect(hits()).toBe(before);
});

it("stays within its size limit", async () => {
  const value = "x".repeat(10_000);
  for (let i = 0; i < 200; i++) {
    await items().set(`big-${i}`, value);
    await items().get(`big-${i}`);
  }
  expect(near.near?.bytes).toBeLessThanOrEqual(1024 * 1024);
  expect(near.near?.items).toBeGreaterThan(50);
});
