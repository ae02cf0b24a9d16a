// The fast path for gets, sets and deletes: what it serves and declines, and its lease checks.
import { expect, it } from "vitest";
import { deleteLocally } from "../../src/api/resp/batch/local-deletes.js";
import { utf8 } from "../../src/base/bytes.js";
import { instant } from "../../src/base/time.js";
import { epoch } from "../../src/model/ids.js";
import { backup, self, shard, state } from "../driver/shard/single-primary.js";
import { fastPathClient } from "./fast-path-client.js";

it("serves a batch in order, and counts its requests", () => {
  const { fastPath, get, set, meter } = fastPathClient();
  expect(fastPath.begin()).toBe(true);
  expect([get(), set("a"), get(), set("b"), set("long"), get()].join()).toBe(
    "miss,true,a,true,true,long",
  );
  expect(fastPath.end()).toBe(true);
  const counts = [...meter.rows()].map(({ operation, latencies }) => {
    return [operation, latencies.counts.reduce((sum, count) => sum + count)];
  });
  expect(Object.fromEntries(counts)).toEqual({ get: 3, set: 3 });
});

it("releases no reply if the lease expired during the batch", () => {
  const { fastPath, node, get } = fastPathClient();
  fastPath.begin();
  expect(get()).toBe("miss");
  node.now = 1000;
  expect(fastPath.end()).toBe(false);
});

it("begins no batch at the very end of a lease", () => {
  const { fastPath, node } = fastPathClient();
  node.now = 998;
  expect(fastPath.begin()).toBe(false);
});

it("declines a request with another epoch", () => {
  const { fastPath, get } = fastPathClient();
  fastPath.begin();
  expect([4, 5, 6].map((at) => get("loose", at))).toEqual([undefined, "miss", undefined]);
});

it.each(["release", "new primary", "seal"])("stops serving after a %s", (change) => {
  const { fastPath, driver, get, set } = fastPathClient();
  fastPath.begin();
  expect(set("a")).toBe(true);
  const next = shard(9, [backup], { epoch: epoch(9), ordinal: 2, primary: backup });
  if (change === "release") driver.beginRelease(1, instant(10));
  else if (change === "seal") driver.seal(instant(10));
  else driver.configure({ ...next, backups: [self] }, state, instant(10));
  expect([get(), set("b")]).toEqual([undefined, false]);
});

it("stops serving when an in-sync backup announces its seal", () => {
  const { fastPath, driver, set } = fastPathClient();
  fastPath.begin();
  expect(set("a")).toBe(true);
  driver.receive(
    backup,
    { kind: "sealing", shard: driver.shard, epoch: epoch(5), round: 0 },
    instant(10),
  );
  expect(set("b")).toBe(false);
});

it("neither acknowledges nor exposes an insync set before it is replicated", () => {
  const { fastPath, driver, get, set } = fastPathClient();
  const responses: object[] = [];
  fastPath.begin();
  const before = driver.replica.last();
  expect([set("a", "strict"), driver.replica.last()]).toEqual([false, before]);
  expect(set("a", "strict", true)).toBe(true);
  driver.fastPath.awaitReplicas(fastPath.item, instant(99), {
    release: (version) => responses.push({ version }),
    fail: (error) => responses.push({ error }),
  });
  driver.settleReplies();
  expect([get("strict"), responses]).toEqual([undefined, []]);
  driver.configure(shard(6, [self]), state, instant(20));
  driver.settleReplies();
  expect(responses).toMatchObject([{ error: { message: "not enough in-sync replicas" } }]);
  expect(set("b", "strict", true)).toBe(false);
});

it("neither acknowledges nor exposes a delete before it is replicated", () => {
  const { fastPath, get, set, remove } = fastPathClient();
  fastPath.begin();
  expect([set("a"), fastPath.item.insync]).toEqual([true, false]);
  expect([remove(), fastPath.item.insync, get(), remove()]).toEqual([true, true, undefined, false]);
});

it.each([
  ["its backup has left the in-sync set", { kind: "delete", existed: true }],
  ["its primary is deposed", { code: "INDETERMINATE" }],
])("holds the reply to a Redis DEL until %s", async (event, expected) => {
  const { fastPath, driver, set } = fastPathClient();
  fastPath.begin();
  set("a");
  const reply = deleteLocally(fastPath, { kind: "delete", namespace: "loose", key: utf8("k") });
  driver.settleReplies();
  expect(await Promise.race([reply, "held"])).toBe("held");
  if ("code" in expected) driver.stop();
  else driver.configure(shard(6, [self]), state, instant(20));
  driver.settleReplies();
  expect(await reply, event).toMatchObject(expected);
});

it("leaves a delete to the general path while an earlier set may be waiting", () => {
  const { fastPath, pacer, get, set, remove } = fastPathClient();
  fastPath.begin();
  set("a");
  pacer.isPacing = true;
  expect([remove(), get()]).toEqual([undefined, "a"]);
});

it.each([
  [{ oneSlot: true }, undefined, false],
  [{ import: "following" }, undefined, false],
  [{ import: "returning" }, undefined, false],
  [{ writePolicy: "write_through" }, "a", false],
  [{ origin: "read_through" }, "a", true],
] as const)("adapts when the namespace changes to %j", (config, read, isWritten) => {
  const { fastPath, configure, get, set } = fastPathClient();
  fastPath.begin();
  set("a");
  fastPath.end();
  configure(config);
  fastPath.begin();
  expect([get(), set("b")]).toEqual([read, isWritten]);
});

it("leaves a miss to the origin", () => {
  const { fastPath, configure, get } = fastPathClient();
  configure({ origin: "read_through" });
  fastPath.begin();
  expect(get()).toBeUndefined();
});
