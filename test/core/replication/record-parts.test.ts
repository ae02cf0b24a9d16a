// Records that are too large for one message, on a network that drops, duplicates and reorders
// messages.

import { expect, it } from "vitest";
import { digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { shardTime } from "../../../src/model/ids.js";
import { noFaults, World } from "./world.js";

const settings = { wholeRecordBytesMax: 20_000, chunkBytes: 1000, inFlightBytesMax: 2000 };
const large = (letter: string): string => letter.repeat(40_000);

function expectEqual(world: World, name: string): void {
  const last = world.primary.replica.last();
  expect(world.node(name).replica.last()).toBe(last);
  expect(world.node(name).digest()).toBe(digestOf(world.journal.replay(last), shardTime(0)));
}

it("keeps a replica in sync while a record takes longer than the timeout", () => {
  const world = new World(1, settings).withReplicas("n1", "n2");
  world.faults = { ...noFaults, delay: [40, 40] };
  const proposals = world.proposals.length;
  world.primary.set("large", large("a"), world.instant);
  world.primary.set("next", "b", world.instant);
  world.run(1000);
  expect(world.node("n2").valueOf("large")).toBeUndefined();
  expect(world.node("n2").valueOf("next")).toBeUndefined();
  world.run(1500);
  expectEqual(world, "n2");
  expect(world.proposals).toHaveLength(proposals);
});

it("leaves nothing of a record whose primary fails during the transfer", () => {
  const world = new World(2, settings).withReplicas("n1", "n2", "n3");
  world.faults = { ...noFaults, delay: [20, 20] };
  world.primary.set("large", large("a"), world.instant);
  world.run(200);
  world.isolate("n1");
  world.installPrimary("n2");
  world.run(200);
  world.primary.set("other", large("b"), world.instant);
  world.run(3000);
  expectEqual(world, "n3");
  expect(world.node("n3").valueOf("large")).toBeUndefined();
  expect(world.node("n3").valueOf("other")).toBe(large("b"));
});

it.each([1, 2, 3, 4, 5, 6])("recovers from lost and repeated parts, seed %i", (seed) => {
  const world = new World(seed, settings).withReplicas("n1", "n2");
  world.faults = { lose: 0.03 * seed, repeat: 0.1, delay: [1, seed] };
  for (const letter of "abc") {
    world.primary.set(letter, large(letter), world.instant);
    world.primary.set("small", letter, world.instant);
    world.run(150);
  }
  world.faults = noFaults;
  world.run(3000);
  expectEqual(world, "n2");
});

it("notices that a whole window of parts was lost", () => {
  const world = new World(3, settings).withReplicas("n1", "n2");
  let lost = 0;
  world.onSend = (_from, _to, { kind }) => kind !== "record-part" || ++lost > 2;
  world.primary.set("large", large("a"), world.instant);
  world.run(1000);
  expectEqual(world, "n2");
});
