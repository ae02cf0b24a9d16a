// Replication of a shard with large tables, or with ten years of epochs.
import { expect, it } from "vitest";
import { encodeFrame } from "../../../jepsen-like/world/encode-frame.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { CheckpointReader } from "../../../src/core/replication/checkpoint-reader.js";
import { isLost, type Lineage } from "../../../src/core/replication/lineage.js";
import { clientId, sequence, shardTime } from "../../../src/model/ids.js";
import { allParts } from "./sealed-parts.js";
import { noFaults, testShard, World } from "./world.js";

const chunkBytes = 1000;

/** A primary whose tables need about twenty parts. */
function withLargeTables(seed: number): World {
  const world = new World(seed, { chunkBytes });
  world.withReplicas("n1").start("n2");
  const outcome = { status: "MISS", value: 0, expiresAt: shardTime(0) } as const;
  for (let requestSeq = 1; requestSeq <= 1000; requestSeq++) {
    const dedupe = { clientId: clientId("c"), requestSeq, ackedUpTo: 0, outcome };
    world.primary.replica.log([{ kind: "outcome", dedupe, insync: false }], world.instant);
  }
  return world;
}

function expectRepaired(world: World): void {
  expect(world.shard.inSync, world.describe()).toHaveLength(2);
  expect(world.node("n2").digest()).toBe(world.primary.digest());
  expect(world.node("n2").store.outcomes.bytes).toBe(world.primary.store.outcomes.bytes);
}

it.each([20, 150])("keeps two parts of the tables in flight, %i ms apart", (delay) => {
  const world = withLargeTables(1);
  world.faults = { ...noFaults, delay: [delay, delay] };
  let [received, inFlightMax] = [0, 0];
  world.onSend = (_from, _to, message) => {
    if (message.kind === "part-ack") received = message.received;
    if (message.kind === "tables") {
      inFlightMax = Math.max(inFlightMax, message.offset + message.bytes.length - received);
    }
    return true;
  };
  world.join("n2");
  world.run(5 * delay);
  world.primary.set("meanwhile", "v", world.instant);
  world.run(50 * delay);
  expectRepaired(world);
  expect(inFlightMax).toBe(2 * chunkBytes);
});

it("survives the loss of any messages", () => {
  for (let first = 0; first < 45; first++) {
    const world = withLargeTables(first);
    let count = 0;
    world.onSend = () => ++count <= first || count > first + 1 + (first % 4);
    world.join("n2");
    world.run(2000);
    expectRepaired(world);
  }
});

it("repairs, searches and checkpoints a shard after ten years at 100,000 records a second", () => {
  const epochs = Math.ceil((10 * 365 * 86_400 * 100_000) / 2 ** 31);
  const world = new World(1).withReplicas("n1");
  while (world.shard.ordinal < epochs) world.installPrimary("n1");
  let largest = 0;
  let lineage: Lineage = [];
  world.onSend = (from, to, message) => {
    const frame = { from: from.incarnation, to: to.incarnation, allowance: 1, messages: [message] };
    largest = Math.max(largest, encodeFrame(frame).length);
    if (message.kind === "resume") lineage = message.lineage;
    return true;
  };
  world.start("n2");
  world.join("n2");
  world.run(400);
  world.installPrimary("n2");
  world.run(100);
  expectRepaired(world);
  expect(lineage).toHaveLength(epochs);
  expect(largest).toBeLessThan(300_000);

  let reads = 0;
  const counted = new Proxy(lineage, { get: (...access) => ++reads && Reflect.get(...access) });
  expect(isLost(counted, sequence(epochs * 2 ** 32))).toBe(false);
  expect(reads).toBeLessThan(10);

  let restored = 0;
  const reader = new CheckpointReader(
    () => createCacheEngine().open(testShard),
    () => restored++,
  );
  for (const part of allParts(world.primary.replica.seal(world.instant))) reader.addPart(part);
  expect(restored).toBe(1);
});
