// What the cluster loses after the cutover stays in the source server.
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, it, vi } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { after } from "../../../src/base/time.js";
import { slotOf } from "../../../src/model/slot.js";
import { Copier } from "../../../src/workers/importer/copier.js";
import { DatabaseImport } from "../../../src/workers/importer/database-import.js";
import { eventually } from "../../eventually.js";
import { hasRedis7 } from "../../support/redis-server.js";
import { MigrationStage, names } from "./migration-stage.js";

const sessions = names("session", 200);
const problem = /has lost data in slots .* --force` keeps .* --accept-loss` replaces/;

async function cutOver(settings?: string, flags?: readonly string[]): Promise<MigrationStage> {
  const stage = await MigrationStage.start(settings, flags);
  await stage.redis.mset(sessions.flatMap((key) => [key, "ada"]));
  await stage.redis.rpush("jobs", ...names("job", 1000));
  // The source would keep the keys that an evicting namespace may not.
  await stage.cutOver(settings?.includes("eviction=adaptive") ? " --allow-eviction" : "");
  return stage;
}

/** Records a loss as a primary does, without the restart that would lose every slot. */
function reportLoss({ node: { running } }: MigrationStage, key: string): Promise<unknown> {
  const slots = [{ lo: slotOf(utf8(key)), hi: slotOf(utf8(key)) }];
  const deadline = after(running.node.options.ports.clock.now(), 60_000);
  return new Promise((done) => {
    const command = { kind: "report-import-loss", name: "default", slots } as const;
    running.node.submit(command, { requestId: key, deadline }, done);
  });
}

describe.skipIf(!hasRedis7())("a loss after the cutover (needs redis-server 7 or newer)", () => {
  it("stops the copy of its slots at once, and no other", async () => {
    await using stage = await cutOver();
    await reportLoss(stage, "jobs");
    await stage.holdfast.del("jobs");
    await stage.holdfast.set("other", 1);
    await eventually(async () => expect(await stage.redis.get("other")).toBe("1"));
    await stage.untilCopied();
    expect(await stage.redis.llen("jobs")).toBe(1000);
    expect((await stage.run("import back")).err).toMatch(problem);
    expect((await stage.run("import back --force --accept-loss")).code).toBe(2);
    await stage.must("import back --accept-loss");
    expect([await stage.redis.exists("jobs"), await stage.redis.dbsize()]).toEqual([0, 201]);
    expect((await stage.run("health")).out).not.toMatch(problem);
  });

  it("is neither caused nor forgotten by resharding", async () => {
    await using stage = await cutOver();
    await reportLoss(stage, "jobs");
    for (const line of ["shard split 0", "shard merge 1 2"]) await stage.must(`${line} --wait`);
    await stage.holdfast.del("jobs");
    await stage.holdfast.del("session:0");
    await eventually(async () => expect(await stage.redis.exists("session:0")).toBe(0));
    await stage.untilCopied();
    const slot = slotOf(utf8("jobs"));
    expect((await stage.cache.admin.namespace("default")).lostSlots).toEqual([
      { lo: slot, hi: slot },
    ]);
    expect([await stage.redis.llen("jobs"), await stage.redis.dbsize()]).toEqual([1000, 200]);
  });

  it("is known to a new importer, and a forced rollback keeps the source's data", async () => {
    await using stage = await cutOver();
    await stage.stopImporter();
    await stage.restartNode("lost");
    await stage.holdfast.rpush("jobs", "after the loss");
    for (const line of ["import status", "health"])
      expect((await stage.run(line)).out).toMatch(problem);
    await stage.follow();
    expect(await stage.run("import back")).toMatchObject({
      code: 1,
      err: expect.stringMatching(problem),
    });
    expect((await stage.must("import back --force")).err).toContain("may be outdated");
    await stage.untilCopied();
    await stage.must("import switch");
    expect([await stage.holdfast.llen("jobs"), await stage.holdfast.dbsize()]).toEqual([1000, 201]);
    expect((await stage.run("import status")).out).not.toMatch(problem);
  });

  it("does not make a forced rollback skip the changes in other slots", async () => {
    await using stage = await cutOver();
    await stage.stopImporter();
    await reportLoss(stage, "jobs");
    await stage.holdfast.del("session:0");
    using changePhase = vi.spyOn(DatabaseImport.prototype, "changePhase");
    const { prune } = Copier.prototype;
    using slowPass = vi.spyOn(Copier.prototype, "prune");
    slowPass.mockImplementationOnce(async function (this: Copier) {
      await eventually(() => expect(changePhase).toHaveBeenCalled());
      await delay(500);
      await prune.call(this);
    });
    await Promise.all([stage.follow(), stage.must("import back --force")]);
    expect(await stage.redis.exists("session:0")).toBe(0);
    expect(await stage.redis.llen("jobs")).toBe(1000);
  });

  it("does not stop the copy after the next cutover", async () => {
    await using stage = await cutOver();
    await stage.stopImporter();
    await reportLoss(stage, "jobs");
    await stage.follow();
    await stage.must("import back --force");
    // These periodic tasks would correct an outdated list of lost slots.
    using _guard = vi.spyOn(DatabaseImport.prototype, "guardSource").mockResolvedValue();
    using _inspect = vi.spyOn(DatabaseImport.prototype, "inspect").mockResolvedValue();
    await stage.must("import switch");
    await stage.holdfast.rpush("jobs", "after the second cutover");
    await eventually(async () => expect(await stage.redis.llen("jobs")).toBe(1001));
  });

  it.each(["none", "adaptive"])("includes stale items with eviction=%s", async (eviction) => {
    await using stage = await cutOver(`eviction=${eviction} trusted_outage=1ms`);
    await stage.stopImporter();
    await stage.restartNode("kept");
    await stage.follow();
    expect((await stage.run("history")).out).not.toContain("cold-start");
    expect(await stage.redis.dbsize()).toBe(201);
    expect((await stage.run("import back")).err).toMatch(problem);
  });

  it("does not include durable data that its journal restores", async () => {
    await using stage = await cutOver("eviction=none write_concern=insync durable=true");
    await stage.restartNode("lost");
    await eventually(() => stage.holdfast.del("jobs"));
    await eventually(async () => expect(await stage.redis.dbsize()).toBe(200));
    await stage.must("import back");
    expect(await stage.redis.dbsize()).toBe(200);
  });

  it("counts as eviction between two caches, and leaves the source warm", async () => {
    await using stage = await cutOver("eviction=adaptive", ["--maxmemory-policy", "allkeys-lru"]);
    await stage.restartNode("lost");
    await stage.holdfast.set("session:0", "grace");
    await eventually(async () => expect(await stage.redis.get("session:0")).toBe("grace"));
    await eventually(async () => expect((await stage.run("health")).out).not.toMatch(problem));
    await stage.stopImporter();
    await stage.follow();
    expect(await stage.redis.dbsize()).toBe(201);
    await stage.must("import back");
    expect(await stage.redis.keys("*")).toEqual(["session:0"]);
  });
});
