// A one-time import succeeds only if it is complete, even if either side restarts meanwhile.
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { RedisServer } from "../../../src/workers/importer/redis-server.js";
import { hasRedis7 } from "../../support/redis-server.js";
import { MigrationStage, names } from "./migration-stage.js";

const count = 3000;

/** Imports the keys, and runs the interruption before each listed page of the source's scans. */
async function importWith(
  stage: MigrationStage,
  isDue: (page: number) => boolean,
  interrupt: () => Promise<unknown>,
) {
  await stage.redis.mset(names("user", count).flatMap((key) => [key, "ada"]));
  await stage.redis.save();
  await stage.holdfast.set("user:0", "existing");
  const { scan } = RedisServer.prototype;
  let page = 0;
  const spy = vi.spyOn(RedisServer.prototype, "scan");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (this: RedisServer, ...args) {
    if (isDue(++page)) await interrupt();
    return scan.apply(this, args);
  });
  return stage.run(`import ${stage.url} --json`);
}

async function restartSource({ source }: MigrationStage): Promise<void> {
  process.kill(source.pid, "SIGKILL");
  await source.restart();
}

describe.skipIf(!hasRedis7())("a one-time import (needs redis-server 7 or newer)", () => {
  const isMidway = (page: number): boolean => page === 12;

  it("repeats its pass after the source has restarted", async () => {
    await using stage = await MigrationStage.start();
    const { code, out, err } = await importWith(stage, isMidway, () => restartSource(stage));
    expect([code, await stage.holdfast.dbsize()]).toEqual([0, count]);
    expect(JSON.parse(out)).toMatchObject([{ copied: count - 1, kept: 1 }]);
    expect(err).toContain("copying all keys again");
  });

  it("repeats its pass after the cluster has lost its items", async () => {
    await using stage = await MigrationStage.start();
    const { code } = await importWith(stage, isMidway, () => stage.restartNode("lost"));
    expect([code, await stage.holdfast.dbsize()]).toEqual([0, count]);
  });

  it("needs one pass if the source closes idle connections", async () => {
    await using stage = await MigrationStage.start("eviction=none", ["--timeout", "2"]);
    const { code, err } = await importWith(stage, isMidway, () => delay(3500));
    expect([code, err]).toEqual([0, expect.not.stringContaining("again")]);
  });

  it("fails if the source returns empty", async () => {
    await using stage = await MigrationStage.start();
    const { code, err } = await importWith(stage, isMidway, async () => {
      await stage.redis.flushall();
      await stage.redis.save();
      await restartSource(stage);
    });
    expect([code, err]).toEqual([1, expect.stringContaining(`had ${count} keys, but has 0`)]);
  });

  it("fails if every pass is interrupted", async () => {
    await using stage = await MigrationStage.start();
    const disconnect = () => stage.redis.call("CLIENT", "KILL", "USER", "mover");
    const { code, err } = await importWith(stage, (page) => page % 15 === 0, disconnect);
    expect([code, err]).toEqual([1, expect.stringContaining("in each of 5 passes")]);
  });
});
