// Catch-ups over slow links. Beyond 200 ms for a round trip, a replica repeats its report, and gets
// a second response in the same round.
import { expect, it } from "vitest";
import { noFaults, World } from "./world.js";

function joinOver(world: World, faults: World["faults"], items: number): void {
  world.withReplicas("n1");
  for (let i = 0; i < items; i++) {
    world.primary.set(`k${i}`, "x".repeat(i % 7 === 0 ? 400 : 20), world.instant);
  }
  world.faults = faults;
  world.start("n2");
  world.join("n2");
}

function expectConvergence(world: World): void {
  world.faults = noFaults;
  world.run(4000);
  expect(world.shard.inSync).toHaveLength(2);
  expect(world.node("n2").digest()).toBe(world.primary.digest());
}

it.each(
  [50, 120, 300].flatMap((delayMs) =>
    [0, 20].flatMap((jitterMs) => [0, 0.02].map((lose) => ({ delayMs, jitterMs, lose }))),
  ),
)("copies every item while others are deleted: %o", ({ delayMs, jitterMs, lose }) => {
  const world = new World(5, { chunkBytes: 512, inSyncTimeoutMs: 5000 });
  joinOver(world, { lose, repeat: 0, delay: [delayMs, delayMs + jitterMs] }, 300);
  for (let i = 0; i < 200; i++) {
    world.primary.delete(`k${(i * 53) % 300}`, world.instant);
    world.run(25);
  }
  expectConvergence(world);
});

it.each([150, 300])("copies every item if the log ends between two reports: %i ms", (delayMs) => {
  const world = new World(1, { logRecordsMax: 50, inSyncTimeoutMs: 5000 });
  let hasResumed = false;
  let chunks = 0;
  world.onSend = (_from, _to, message) => {
    hasResumed ||= message.kind === "resume" && message.cursor > 0;
    return hasResumed || message.kind !== "chunk" || chunks++ !== 4;
  };
  joinOver(world, { ...noFaults, delay: [delayMs, delayMs] }, 1000);
  for (let step = 0; step < 1000 && !hasResumed; step++) world.step();
  expect(hasResumed).toBe(true);
  world.run(delayMs + 10);
  for (let i = 0; i < 1000; i += 10) {
    world.primary.delete(`k${i}`, world.instant);
    if (i % 50 === 0) world.step();
  }
  world.run(3000);
  expectConvergence(world);
});

it.each([0, 120, 300])("sends each item once with a delay of %i ms", (delayMs) => {
  const world = new World(1, { chunkBytes: 512, inSyncTimeoutMs: 5000 });
  let items = 0;
  world.onSend = (_from, _to, message) => {
    if (message.kind === "chunk" || message.kind === "changes") items += message.items.length;
    return true;
  };
  joinOver(world, { ...noFaults, delay: [delayMs, delayMs] }, 300);
  world.run(2000);
  expectConvergence(world);
  expect(items).toBe(300);
});
