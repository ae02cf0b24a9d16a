// A copy stops if its target may have the better data, until the operator chooses a side.
import { describe, expect, it } from "vitest";
import { connect } from "../../../src/sdk/index.js";
import { ImportStateStore } from "../../../src/workers/importer/import-state-store.js";
import { clusterOf, Importer } from "../../../src/workers/importer/index.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { startRedisNode } from "../../redis/redis-node.js";
import { hasRedis7 } from "../../support/redis-server.js";
import { MigrationStage, names } from "./migration-stage.js";
import { SourceNodes } from "./source-nodes.js";

const keys = names("cart", 200);
const valuesOf = (value: string): string[] => keys.map(() => value);
const pairsOf = (value: string): string[] => keys.flatMap((key) => [key, value]);

async function follow(denied: readonly string[] = []): Promise<MigrationStage> {
  const stage = await MigrationStage.start();
  await stage.redis.call("ACL", "SETUSER", "mover", "on", ...denied);
  await stage.redis.mset(pairsOf("old"));
  await stage.follow();
  return stage;
}

async function crash({ source }: MigrationStage): Promise<void> {
  process.kill(source.pid, "SIGKILL");
  await source.restart();
}

/** Also waits until the next importer would know of the stop. */
async function untilStopped(stage: MigrationStage, reason: RegExp): Promise<void> {
  const store = new ImportStateStore(stage.cache);
  await eventually(async () => {
    expect((await store.gateRecord("default"))?.stop?.reason ?? "").toMatch(reason);
    expect((await stage.status())?.trouble ?? "").toMatch(reason);
  });
  expect((await stage.run("import status")).code).toBe(1);
}

describe.skipIf(!hasRedis7())("a source that returns empty (needs redis-server 7 or newer)", () => {
  it.each([[[]], [["-info"]]])("leaves the copy for a cutover, with ACL %j", async (denied) => {
    await using stage = await follow(denied);
    await crash(stage);
    await stage.redis.call("ACL", "SETUSER", "mover", "on", ...denied);
    await stage.redis.mset("cart:0", "remains", "added", 1);
    await untilStopped(stage, /lacks 199 of its 200 copied keys/);
    await stage.stopImporter();
    // Applications that refill the source do not end the stop.
    await stage.redis.mset(pairsOf("remains"));
    await stage.startImporter();
    expect((await stage.run("import switch --force")).err).toContain("switch --keep-copy");
    expect((await stage.run("import finish --force")).err).toContain("Holdfast's copy");
    await stage.must("import switch --keep-copy");
    expect(await stage.holdfast.mget(keys)).toEqual(valuesOf("old"));
    await eventually(async () => expect(await stage.redis.mget(keys)).toEqual(valuesOf("old")));
    await stage.untilCopied();
    expect(await stage.redis.get("added")).toBe("1");
  });

  it("is noticed by the next importer, and empties the copy only on request", async () => {
    await using stage = await follow();
    await stage.stopImporter();
    await crash(stage);
    await stage.redis.set("added", 1);
    await stage.startImporter();
    await untilStopped(stage, /lacks 200 of its 200/);
    expect((await stage.run("import resume")).err).toContain("--yes");
    await stage.must("import resume --yes");
    await stage.must("import switch");
    expect(await stage.holdfast.keys("*")).toEqual(["added"]);
  });

  it("is not mistaken for one that restarts with its data, or is flushed", async () => {
    await using stage = await follow();
    await stage.redis.save();
    await crash(stage);
    await stage.must("import switch");
    await stage.must("import back");
    await stage.untilCopied();
    await stage.stopImporter();
    await stage.redis.flushdb();
    await stage.cutOver();
    expect(await stage.holdfast.dbsize()).toBe(0);
  });

  it("may be one node of a Redis Cluster", async () => {
    await using source = await SourceNodes.start({ isCluster: true, databases: [0] });
    await using node = await startRedisNode();
    await using cache = await connect({ endpoints: [node.endpoint], shared: false });
    for (const one of source.clients())
      await Promise.allSettled(keys.map((key) => one.set(key, "old")));
    await using importer = await Importer.start({ url: source.url() }, clusterOf(cache));
    await eventually(() => expect(importer.statuses()).toMatchObject([{ isComplete: true }]));
    const [, , last] = source.servers;
    process.kill(last?.pid ?? expect.unreachable(), "SIGKILL");
    await last?.restart();
    await eventually(() => expect(importer.statuses()[0]?.stop?.reason).toContain(`${last?.port}`));
    await source.untilUp();
    const line = ["import", "switch", "--keep-copy", "--allow-eviction", "--max-pause", "1m"];
    expect(await cachectl([...line, "--endpoints", node.endpoint])).toMatchObject({ code: 0 });
    expect(await node.client().mget(keys)).toEqual(valuesOf("old"));
  });
});

describe.skipIf(!hasRedis7())("a source after the cutover (needs redis-server 7 or newer)", () => {
  /** Moves the last importer's final check into the past. */
  async function backdate({ cache }: MigrationStage, ms: number): Promise<void> {
    const store = new ImportStateStore(cache);
    const record = (await store.gateRecord("default")) ?? expect.unreachable();
    await store.setGateRecord("default", { ...record, checkedAt: Date.now() - ms });
  }

  it("keeps the writes of applications that fell back to it", async () => {
    await using stage = await follow();
    await stage.must("import switch");
    await stage.stopImporter();
    const application = stage.source.client();
    await application.mset(...pairsOf("new"), "added", 1);
    await stage.startImporter();
    await untilStopped(stage, /clients use the source directly .*mset/);
    application.disconnect();
    await stage.holdfast.flushdb();
    expect((await stage.run("import back")).err).toContain("back --force");
    await stage.must("import back --force");
    await stage.untilCopied();
    expect(await stage.redis.mget(...keys, "added")).toEqual([...valuesOf("new"), "1"]);
  });

  it("keeps them if a pool's health check was their last command", async () => {
    await using stage = await follow();
    await stage.must("import switch");
    await stage.stopImporter();
    const application = stage.source.client();
    await application.mset(pairsOf("new"));
    await application.ping();
    await stage.startImporter();
    await untilStopped(stage, /clients use the source directly .*ping/);
    expect(await stage.redis.mget(keys)).toEqual(valuesOf("new"));
  });

  it("keeps them while the importer runs, until the operator resumes the copy", async () => {
    await using stage = await follow();
    await stage.must("import switch");
    const application = stage.source.client();
    await application.mset(pairsOf("new"));
    await untilStopped(stage, /clients use the source directly/);
    await stage.holdfast.set("cart:0", "old");
    await stage.untilIdle();
    expect(await stage.redis.mget(keys)).toEqual(valuesOf("new"));
    application.disconnect();
    await stage.must("import resume --yes");
    await eventually(async () => expect(await stage.redis.mget(keys)).toEqual(valuesOf("old")));
  });

  it("is spared after a long interruption if its clients cannot be listed", async () => {
    await using stage = await follow(["-client|list"]);
    await stage.must("import switch --ignore-clients");
    await stage.stopImporter();
    // A takeover leaves applications no time to return.
    await backdate(stage, 0);
    await stage.follow();
    await stage.stopImporter();
    await stage.redis.mset(pairsOf("new"));
    await backdate(stage, 60_000);
    await stage.startImporter();
    await untilStopped(stage, /may have returned .*\+client\|list/);
    expect(await stage.redis.mget(keys)).toEqual(valuesOf("new"));
  });

  it("gets no evictions from a namespace that begins to evict", async () => {
    await using stage = await follow();
    await stage.must("import switch");
    await stage.holdfast.config("SET", "maxmemory-policy", "allkeys-lru");
    // To the importer, an eviction looks like a delete.
    await stage.holdfast.del("cart:0");
    await untilStopped(stage, /lets the namespace evict/);
    expect(await stage.redis.dbsize()).toBe(200);
  });
});
