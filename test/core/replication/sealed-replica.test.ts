// Replica checkpoints, written at shutdown and read at the next start.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { CheckpointReader } from "../../../src/core/replication/checkpoint-reader.js";
import { LogMemory } from "../../../src/core/replication/log-memory.js";
import { ReplicaData } from "../../../src/core/replication/replica-data.js";
import { restoreInto } from "../../../src/core/replication/sealed-replica.js";
import { lostSuffix } from "../../../src/core/replication/staging.js";
import { shardId } from "../../../src/model/ids.js";
import type { Member } from "../../../src/model/shard-map.js";
import type { ShardStore } from "../../../src/model/shard-store.js";
import { primary } from "../../driver/shard/single-primary.js";
import { identityOf, invalidateRequest, setRequest } from "../cache/requests.js";
import { allParts } from "./sealed-parts.js";

it("includes items whose invalidation may still be rolled back", () => {
  const { driver, send } = primary();
  const namespace = "loose";
  send(setRequest("plain", "v", { namespace, identity: identityOf("c", 1) }));
  send(setRequest("tagged", "v", { namespace, tags: ["green"], identity: identityOf("c", 2) }));
  // This record never reaches the backup, so it may be rolled back.
  send(invalidateRequest(["green"], namespace));
  expect(driver.store.walk(0, 10_000).items).toHaveLength(1);

  const restored: ShardStore[] = [];
  const reader = new CheckpointReader(
    () => createCacheEngine().open(shardId(0)),
    (store) => restored.push(store),
  );
  for (const part of allParts(driver.seal(instant(20)))) reader.addPart(part);
  const [store] = restored;
  expect(store?.walk(0, 10_000).items).toHaveLength(1);
  expect(store?.walkAll(0, 10_000).items).toHaveLength(2);
});

it("restores nothing from a skipped checkpoint", () => {
  const { driver, send } = primary();
  send(setRequest("plain", "v", { namespace: "loose", identity: identityOf("c", 1) }));
  const restored: ShardStore[] = [];
  const reader = new CheckpointReader(
    () => undefined,
    (loaded) => restored.push(loaded),
  );
  for (const part of allParts(driver.seal(instant(20)))) reader.addPart(part);
  expect(restored).toEqual([]);
});

it("rewinds to its last invalidation of a tag, and no further", () => {
  const { driver, send } = primary();
  const namespace = "loose";
  send(setRequest("tagged", "v", { namespace, tags: ["green"], identity: identityOf("c", 1) }));
  const beforeInvalidation = driver.replica.last();
  send(invalidateRequest(["green"], namespace));
  const invalidation = driver.replica.last();
  send(setRequest("plain", "v", { namespace, identity: identityOf("c", 2) }));

  const log = { recordsMax: 100, memory: new LogMemory() };
  const replicas: ReplicaData[] = [];
  const reader = new CheckpointReader(
    () => createCacheEngine().open(shardId(0)),
    (store, restored) => {
      const replica = new ReplicaData(driver.record?.primary as Member, store, log);
      restoreInto(replica, restored, instant(30));
      replicas.push(replica);
    },
  );
  for (const part of allParts(driver.seal(instant(20)))) reader.addPart(part);
  const replica = replicas[0] as ReplicaData;
  expect(lostSuffix(replica, invalidation)?.names).toHaveLength(1);
  expect(lostSuffix(replica, beforeInvalidation)).toBeUndefined();
});

it("forgets the outage of its checkpoint in a full resynchronization", () => {
  const self = primary().driver.record?.primary as Member;
  const log = { recordsMax: 100, memory: new LogMemory() };
  const replica = new ReplicaData(self, createCacheEngine().open(shardId(0)), log);
  replica.outageMs = 60_000;
  replica.restart();
  expect(replica.outageMs).toBeUndefined();
});
