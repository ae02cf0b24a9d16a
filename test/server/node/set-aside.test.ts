// Which old checkpoints a node sets aside, and which of them it gives up first.
import { existsSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { SealedReplicas } from "../../../src/core/control/commands/command.js";
import { type NamespaceId, namespaceId, shardId } from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import type { Member } from "../../../src/model/shard-map.js";
import type { Inventory } from "../../../src/server/node/set-aside/inventory.js";
import { OldCheckpoints } from "../../../src/server/node/set-aside/old-checkpoints.js";
import { hasLostData, holderOf } from "../../../src/server/node/set-aside/verdict.js";
import { World } from "../../core/control/leader/coordinator-world.js";

function inventory(hasUnflushed: boolean, ids: readonly NamespaceId[], epoch = 0): Inventory {
  return new Map([[shardId(0), { epoch, hasUnflushed, namespaces: new Set(ids) }]]);
}

/** Folders from oldest to newest, each of which takes one byte of an otherwise full disk. */
async function onFullDisk(...folders: string[]) {
  const data = mkdtempSync(join(tmpdir(), "holdfast-set-aside-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const files: OldCheckpoints = new OldCheckpoints(data, {
    freeBytes: () => folders.length - files.folders().length,
    readInventory: async (folder) =>
      inventory(folder.endsWith("unflushed"), folder.endsWith("cache") ? [] : [namespaceId(1)]),
  });
  for (const [at, folder] of folders.entries()) {
    mkdirSync(join(data, folder), { recursive: true });
    writeFileSync(join(data, folder, "copies"), "");
    utimesSync(join(data, folder, "copies"), at, at);
    await files.inventoryOf(join(data, folder));
  }
  return { data, files, left: () => files.folders().map((folder) => basename(folder)) };
}

it("gives up only retired caches for evictable items", async () => {
  const names = ["set-aside/a-unflushed", "set-aside/b", "set-aside/c-cache", "retired/d"];
  const { files, left } = await onFullDisk(...names, "retired/e-cache");
  expect(await files.makeRoom({ essential: 0, wanted: 9 })).toEqual([]);
  expect([left(), files.markers()]).toEqual([["d", "a-unflushed", "b", "c-cache"], []]);
});

it("yields essential space, unflushed changes last, and never a journal", async () => {
  const { data, files, left } = await onFullDisk("set-aside/a-unflushed", "set-aside/store-b");
  const journal = join(data, "set-aside/store-b/1.journal");
  writeFileSync(journal, "");
  expect(await files.makeRoom({ essential: 1, wanted: 9 })).toHaveLength(1);
  expect(left()).toEqual(["a-unflushed"]);
  expect((await files.makeRoom({ essential: 2, wanted: 9 })).join()).toContain("database writes");
  expect([left(), files.markers().length, existsSync(journal)]).toEqual([[], 2, true]);
});

it("sets aside only irreplaceable data from before a cold start", () => {
  const settings = { recoveryTimeoutMs: 10_000 };
  const world = World.serving({ regions: ["eu", "eu", "eu", "eu", "eu"], shards: 1, settings });
  const [sessions = [], orders = []] = [false, true].map((durable) => {
    const changes = { eviction: "none", writeConcern: "insync", durable } as const;
    const name = `durable-${durable}`;
    world.commit({
      kind: "create-namespace",
      name,
      config: { ...defaultNamespaceConfig, ...changes },
    });
    return [world.state.namespaces.get(name)?.id ?? expect.unreachable()];
  });
  const { epoch, slots, inSync } = world.shard(0);
  const sealed = { incarnation: 1, copies: [{ shard: 0, ...slots }] } as unknown as SealedReplicas;
  const outsider = { node: "n9", incarnation: 1 } as Member;
  const isLost = (found: Inventory | undefined) => hasLostData(sealed, found, world.state);
  expect(holderOf(sealed, world.state, inSync[0] as Member)).toBe("self");
  expect(holderOf(sealed, world.state, outsider)).toBe("primaries");

  for (const { node } of inSync) world.node(node).alive = false;
  world.run(5000);
  expect(holderOf(sealed, world.state, outsider)).toBe("unknown");
  expect(isLost(inventory(true, sessions, epoch))).toBe(false);

  world.run(20_000);
  expect(isLost(inventory(true, [], epoch))).toBe(true);
  expect(isLost(inventory(false, sessions, epoch))).toBe(true);
  expect(isLost(undefined)).toBe(true);
  expect(isLost(inventory(false, orders, epoch))).toBe(false);
  expect(isLost(inventory(true, sessions, world.shard(0).epoch))).toBe(false);
});

it("keeps the file of a primary whose last writes are lost, or whose journal may be", () => {
  const { state } = World.serving({ regions: ["eu", "eu", "eu"], shards: 1 });
  const [shard = expect.unreachable()] = state.shards;
  const config = { ...defaultNamespaceConfig, eviction: "none" };
  const namespaces = new Map([
    ["sessions", { id: 7, config }],
    ["orders", { id: 8, config: { ...config, durable: true } }],
  ]);
  const sealed = { incarnation: 5, copies: [{ shard: 0, ...shard.slots, last: 100 }] } as never;
  const isLost = (id: number, loss: object) => {
    const losses = [{ shard: 0, toEpoch: shard.epoch + 1, keptThrough: 99, ...loss }];
    const found = inventory(false, [namespaceId(id)], shard.epoch);
    return hasLostData(sealed, found, { ...state, namespaces, losses } as never);
  };
  expect(isLost(7, { from: { incarnation: 5 } })).toBe(true);
  expect(isLost(7, { from: { incarnation: 5 }, keptThrough: 100 })).toBe(false);
  expect(isLost(7, { from: { incarnation: 6 } })).toBe(false);
  const outcomes = ["exact", "lossy", "lost"];
  expect(outcomes.map((durable) => isLost(8, { durable }))).toEqual([false, true, true]);
  const closed = { ...state, shards: [{ ...shard, recovery: {} }] } as never;
  expect(holderOf(sealed, closed, shard.inSync[0] as Member)).toBe("unknown");
});
