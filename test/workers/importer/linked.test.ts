// Live migrations in two linked clusters: only the clients' changes reach the other source server.
import { expect, it, onTestFinished } from "vitest";
import type { Epoch } from "../../../src/model/ids.js";
import { relayedChanges } from "../../../src/redis/commands/relayed-changes.js";
import { bytesOf, textOf } from "../../../src/redis/types/args.js";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { forwardRequest } from "../../../src/service/forward.js";
import { clusterAsRedis } from "../../../src/workers/importer/cluster-side.js";
import {
  clusterOf,
  Importer,
  importServer,
  listImports,
} from "../../../src/workers/importer/index.js";
import { finishImport } from "../../../src/workers/importer/operations.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { hasRedis7, RedisProcess } from "../../support/redis-server.js";
import { startLinkedPair } from "../link/linked-pair.js";

it.each([
  ["deletes", "DEL a b;RPUSH a 1;SET c 1", ":0 :1 +OK", "ab"],
  ["net-deletes", "DEL a b;RPUSH a 1", ":0 :1", "b"],
  ["deletes", "EXPIRE a 9;EXPIRE b 0;GETEX c;RENAME d e", ":1 :0 $1 +OK", "bd"],
  ["deletes", "SREM a x;HDEL b f;ZREMRANGEBYRANK c 0 1;LTRIM d 1 0", ":1 :0 :2 +OK", "acd"],
  ["deletes", "LPOP a;SPOP b;SMOVE c x m;RPOPLPUSH d y;BZPOPMIN e f 0", "$1 _ :1 $1 *3", "acdef"],
  ["deletes", "SINTERSTORE a x;SINTERSTORE b x;SORT x STORE c;SORT y", ":0 :1 :0 *0", "ac"],
  ["deletes", "HEXPIRE a 0 FIELDS 1 f;HEXPIRE b 9 FIELDS 1 f", "*1 *1", "a"],
  ["net-deletes", "SREM a x;SREM b x;SADD a y", ":1 :1 :1", "b"],
  ["writes", "SET a 1 NX;LPOP b;INCR c;GET d;SETNX e 1", "$-1 _ -ERR $1 :0", ""],
  [
    "writes",
    "MSET a 1 b 1;HDEL c f;SUNIONSTORE d x;COPY x e;SET f 1 GET",
    "+OK :0 :1 :1 _",
    "abcdef",
  ],
] as const)("with link=%s, finds the changes of %s", (link, lines, replies, keys) => {
  const words = (line: string) => line.split(" ").map(bytesOf);
  const changed = relayedChanges(link, lines.split(";").map(words), words(replies), 0);
  expect(changed.map(textOf).join("")).toBe(keys);
});

it("tells another node that a delete is only for links", () => {
  const { encode, decode } = forwardRequest;
  const request = { kind: "delete", namespace: "n", key: bytesOf("k"), linksOnly: true } as const;
  expect(decode(encode({ epoch: 1 as Epoch, request })).request).toMatchObject({ linksOnly: true });
});

async function follow(cache: CacheClient, source: RedisProcess): Promise<Importer> {
  await source.client().multi().mset("deleted", 1, "set", 1).hset("hash", "f", 1).exec();
  const importer = await Importer.start(
    { url: source.url },
    { ...clusterOf(cache), isExplicit: true },
  );
  await eventually(async () =>
    expect((await listImports(cache))[0]?.status?.isComplete).toBe(true),
  );
  return importer;
}

it.skipIf(!hasRedis7()).each([
  ["deletes", "false", ["hash", "set"]],
  ["writes", "true", ["hash"]],
])("with link=%s and one_slot=%s, an import spares other sources", async (link, one_slot, left) => {
  await using pair = await startLinkedPair({ default: { link, one_slot } });
  await using euSource = await RedisProcess.start();
  await using usSource = await RedisProcess.start();
  await using _us = await follow(pair.us, usSource);
  await using _eu = await follow(pair.eu, euSource);
  const items = pair.eu.namespace("default", { codec: text });
  await items.delete("deleted");
  await items.set("set", "2");
  await finishImport(pair.eu, "default", true);
  await pair.awaitDelivery();
  expect((await euSource.client().keys("*")).sort()).toEqual(["hash", "set"]);
  expect((await usSource.client().keys("*")).sort()).toEqual(left);
});

it.skipIf(!hasRedis7())(
  "forwards neither a one-time import nor a script's idle calls",
  async () => {
    await using pair = await startLinkedPair({ default: { link: "writes" } });
    await using euSource = await RedisProcess.start();
    await using usSource = await RedisProcess.start();
    await using _us = await follow(pair.us, usSource);
    await euSource.client().multi().set("set", 1).hset("hash", "f", 1).exec();
    const reports = { onBegin: () => () => undefined, onWarning: () => undefined };
    await importServer(
      { url: euSource.url },
      { ...clusterOf(pair.eu), ...reports, existing: "keep" },
    );
    await pair.awaitDelivery();
    expect(await usSource.client().dbsize()).toBe(3);

    const us = clusterAsRedis(clusterOf(pair.us), {
      namespace: "default",
      term: 0,
      configVersion: 0,
    });
    const script = "redis.call('set', 'set', 2, 'NX') redis.call('hset', 'hash', 'f', 2)";
    await us.callAll("EVAL", script, 1, "set").finally(() => us.close());
    await pair.awaitDelivery();
    const left = [];
    for await (const key of pair.eu.namespace("default").keys()) left.push(key);
    expect(left).toEqual(["set"]);
  },
);

it.skipIf(!hasRedis7())("forwards the keys of a script whose calls are unknown", async () => {
  await using pair = await startLinkedPair({ default: { link: "deletes" } });
  await using source = await RedisProcess.start();
  await using _importer = await follow(pair.eu, source);
  const us = pair.us.namespace("default", { codec: text });
  for (const key of ["deleted", "hash", "set"]) await us.set(key, "old");
  const header = { namespace: "default", term: 0, configVersion: 0 };
  const eu = clusterAsRedis(clusterOf(pair.eu), header);
  onTestFinished(() => eu.close());
  const failing = "redis.call('del', KEYS[1]) error('no')";
  await expect(eu.callAll("EVAL", failing, 1, "deleted")).rejects.toThrow("no");
  const long =
    "for i = 1, 3000 do redis.call('hlen', KEYS[1]) end redis.call('hdel', KEYS[1], 'f')";
  await eu.callAll("EVAL", long, 1, "hash");
  await pair.awaitDelivery();
  expect(await us.getMany(["deleted", "hash", "set"])).toEqual([undefined, undefined, "old"]);
});

it.skipIf(!hasRedis7())("reports a link's flush that an importing region skips", async () => {
  await using pair = await startLinkedPair({ default: { link: "deletes" } });
  await using source = await RedisProcess.start();
  await using _importer = await follow(pair.us, source);
  const [eu, us] = [pair.eu.namespace("default"), pair.us.namespace("default", { codec: text })];
  const run = (line: string) =>
    cachectl([...line.split(" "), "--endpoints", pair.us.endpoints.join(), "--timeout", "60s"]);
  const report = "namespace default skipped a linked cluster's flush";
  await eu.invalidateAll();
  await eu.invalidateKeys(["deleted"], { wait: "all" });
  await pair.awaitDelivery();
  expect((await run("health")).out).toContain(report);
  await run("link dismiss default");
  expect((await run("health")).out).not.toContain(report);

  await eu.invalidateAll();
  await expect(eu.invalidateAll({ wait: "all", timeoutMs: 500 })).rejects.toThrow();
  await pair.awaitDelivery();
  const cutover = "import switch --force --allow-eviction";
  expect(await run(cutover)).toMatchObject({ code: 1, err: expect.stringContaining(report) });
  await run("link dismiss default");
  await eventually(async () => expect(await run(cutover)).toMatchObject({ code: 0 }));
  expect(await us.getMany(["set", "deleted"])).toEqual(["1", undefined]);
  await eu.invalidateAll({ wait: "all" });
  expect(await us.get("set")).toBeUndefined();
  await eventually(async () => expect((await run("health")).out).not.toContain(report));
  expect(await source.client().get("set")).toBe("1");
  expect((await run("import back")).err).toContain("has lost data in slots 0–16383");
  expect(await source.client().get("set")).toBe("1");
});

it.skipIf(!hasRedis7())("spares the source when a client fails over after a flush", async () => {
  await using pair = await startLinkedPair({ default: { link: "deletes" } });
  await using source = await RedisProcess.start();
  await using _importer = await follow(pair.us, source);
  const fallback = [{ endpoints: pair.us.endpoints }];
  await using cache = await connect({ endpoints: pair.eu.endpoints, fallback, timeoutMs: 20_000 });
  const items = cache.namespace("default", { codec: text });
  await pair.stopLinks();
  await items.invalidateAll();
  await pair.stopEu();
  expect(await items.get("set")).toBeUndefined();
  expect(await source.client().dbsize()).toBe(3);
  expect(await items.getOrLoad("set", async () => "2")).toBe("2");
  expect(await items.get("set")).toBe("2");
});
