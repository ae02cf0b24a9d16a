// After the cutover, keys in the source server stay whole, and only deleted ones are removed.
import { describe, expect, it, onTestFinished } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import type { KeyCommand } from "../../../src/redis/rdb/key-content.js";
import { openSource } from "../../../src/workers/importer/databases.js";
import { readKey, TornRead } from "../../../src/workers/importer/key-reader.js";
import { writeKey } from "../../../src/workers/importer/key-writer.js";
import { sourceAddressOf } from "../../../src/workers/importer/source-address.js";
import { SourceOnlyKeys } from "../../../src/workers/importer/source-only-keys.js";
import { tempKeyOf } from "../../../src/workers/importer/temporary-keys.js";
import { eventually } from "../../eventually.js";
import { hasRedis7, RedisProcess } from "../../support/redis-server.js";
import { MigrationStage, names } from "./migration-stage.js";

const key = utf8("k");

async function open({ url }: RedisProcess) {
  const server = await openSource(sourceAddressOf({ url }), 0);
  onTestFinished(() => server.close());
  return server;
}

describe.skipIf(!hasRedis7())("a key in the source (needs redis-server 7 or newer)", () => {
  const part: KeyCommand = ["RPUSH", ...names("new", 2000)];

  it.each([
    ["a later part", [part, part, ["NOSUCHCOMMAND"]]],
    [
      "a command of its only transaction",
      [
        ["XADD", "1-1", "a", 1],
        ["XSETID", "0-1"],
      ],
    ],
  ] as const)("keeps its value if %s fails", async (_, parts) => {
    await using source = await RedisProcess.start();
    const [server, redis] = [await open(source), source.client()];
    await redis.rpush("k", "old");
    await expect(writeKey(server, key, { expiresAt: undefined, parts }, "whole")).rejects.toThrow();
    expect([await redis.keys("*"), await redis.lrange("k", 0, -1)]).toEqual([["k"], ["old"]]);
  });

  it.each(["replace", "if-absent"] as const)("is not created in part in mode %s", async (mode) => {
    await using source = await RedisProcess.start();
    const parts: KeyCommand[] = [
      ["XADD", "1-1", "a", 1],
      ["XSETID", "0-1"],
    ];
    const writing = writeKey(await open(source), key, { expiresAt: undefined, parts }, mode);
    await expect(writing).rejects.toThrow("XSETID");
    expect(await source.client().dbsize()).toBe(0);
  });

  it("keeps its value until the last part of a large one has arrived", async () => {
    await using source = await RedisProcess.start();
    const [server, redis] = [await open(source), source.client()];
    await redis.rpush("k", "old");
    const seen: unknown[] = [];
    async function* parts() {
      for (let count = 0; count < 3; count++) {
        yield part;
        seen.push([await redis.llen("k"), await redis.ttl("k")]);
      }
    }
    await writeKey(server, key, { expiresAt: undefined, parts: parts() }, "whole");
    expect(seen).toEqual(Array(3).fill([1, -1]));
    expect([await redis.llen("k"), await redis.ttl("k"), await redis.dbsize()]).toEqual([
      6000, -1, 1,
    ]);
  });

  it.each(["SADD", "RPUSH"])("is never made of pages that %s has torn", async (add) => {
    await using source = await RedisProcess.start({ flags: ["--rename-command", "DUMP", ""] });
    const [server, redis] = [await open(source), source.client()];
    await redis.call(add, "k", ...names("old", 3000));
    const content = await readKey(server, key, { isTracked: true, hasChanged: async () => true });
    const read = async (): Promise<void> => {
      for await (const _ of content?.parts ?? [])
        await (add === "SADD" ? redis.del("k") : redis.lpop("k"));
    };
    await expect(read()).rejects.toThrow(TornRead);
  });

  it("keeps its value, and evicts no other, while there is no room for a second copy", async () => {
    const flags = ["--maxmemory-policy", "allkeys-lru"];
    await using stage = await MigrationStage.start("eviction=none", flags);
    const { redis, holdfast } = stage;
    await redis.mset(names("small", 500).flatMap((name) => [name, 1]));
    await redis.rpush("large", ...names("x".repeat(200), 10_000));
    await stage.cutOver();
    const used = Number(/used_memory:(\d+)/.exec(await redis.info("memory"))?.[1]);
    await redis.config("SET", "maxmemory", used + 2 * 2 ** 20);
    await holdfast.rpush("large", "last");
    await eventually(async () =>
      expect((await stage.run("import status")).out).toMatch(/skipped "large": .* has no room/),
    );
    expect(await redis.info("stats")).toContain("evicted_keys:0");
    expect(await redis.llen("large")).toBe(10_000);
    await redis.config("SET", "maxmemory", 0);
    await eventually(async () => expect(await redis.lindex("large", -1)).toBe("last"));
    await eventually(async () => expect(await stage.status()).toMatchObject({ skipped: 0 }));
  });

  it("is invisible to scans and imports while it is temporary", async () => {
    await using stage = await MigrationStage.start();
    await stage.redis.set(Buffer.from(tempKeyOf(key)), "abandoned", "EX", 1000);
    await stage.redis.set("k", 1);
    await stage.redis.save();
    for (const from of [stage.url, `${stage.source.folder}/dump.rdb`]) {
      expect((await stage.must(`import ${from}`)).out).toContain("imported 1 key\n");
      await stage.holdfast.flushall();
    }
    await stage.follow();
    expect(await stage.holdfast.keys("*")).toEqual(["k"]);
    await stage.must("import switch");
    expect(await stage.holdfast.keys("*")).toEqual(["k"]);
  });

  it("is removed after a gap if it was deleted, but not if Holdfast never had it", async () => {
    await using stage = await MigrationStage.start("eviction=none max_item_bytes=1kb");
    const { redis, holdfast } = stage;
    await redis.mset("deleted", 1, "kept", 1, "refused", "x".repeat(2000));
    await redis.setrange("oversized", 9_000_000, "x");
    await stage.cutOver(" --allow-incomplete");
    await redis.set("direct", 1);
    await holdfast.set("later", 1);
    await stage.untilSourceOnlyStored(2);
    await eventually(async () => expect(await redis.get("later")).toBe("1"));
    await stage.stopImporter();
    await holdfast.del("deleted");
    await holdfast.del("later");
    await stage.follow();
    const expected = ["direct", "kept", "oversized", "refused"];
    expect((await redis.keys("*")).sort()).toEqual(expected);
    await stage.must("import back");
    expect((await redis.keys("*")).sort()).toEqual(expected);
  });

  it("stays listed in an importer's next term, whichever list is newer", () => {
    const [older, newer] = [SourceOnlyKeys.atCutover(), SourceOnlyKeys.atCutover()];
    older.add(utf8("stored"));
    newer.add(utf8("remembered"));
    const resumed = SourceOnlyKeys.resume(older.toRecord(), newer);
    expect(["stored", "remembered", "k"].map((name) => resumed.has(utf8(name)))).toEqual([
      true,
      true,
      false,
    ]);
    expect([
      resumed.isKnown(key),
      SourceOnlyKeys.resume(undefined, undefined).isKnown(key),
    ]).toEqual([true, false]);
  });

  it("stays if there are too many to list, and a rollback then needs --force", async () => {
    await using stage = await MigrationStage.start();
    await stage.cutOver();
    await stage.redis.mset(names("direct", 1100).flatMap((name) => [name, 1]));
    await stage.untilSourceOnlyStored(1000);
    await eventually(async () =>
      expect((await stage.run("import status")).out).toContain("may stay"),
    );
    expect((await stage.run("import back")).err).toContain("too many keys that Holdfast never had");
    await stage.must("import back --force");
    expect(await stage.redis.dbsize()).toBe(1100);
  });

  it("is sampled even if only the copy has it", async () => {
    await using stage = await MigrationStage.start();
    await stage.redis.set("swapped", 1);
    await stage.follow();
    // Change tracking does not report this.
    await stage.redis.swapdb(0, 1);
    await eventually(async () =>
      expect(await stage.status()).toMatchObject({ differentKeys: ['"swapped"'] }),
    );
  });
});
