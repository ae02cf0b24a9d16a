// Catch-ups over slow links. Beyond 200 ms for a round trip, a replica repeats its report, and gets
// a second response in the same round.
import { expect, it } from "vitest";
import { introducedIn } from "../../../src/model/feature-versions.js";
import { ItemRun } from "../../../src/model/item-run.js";
import { noFaults, World } from "./world.js";

function joinOver(
  world: World,
  faults: World["faults"],
  items: number,
  version: number = introducedIn.checkedScans,
): void {
  world.clusterVersion = version;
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
  world.onSend = (_from, _to, message) => {
    hasResumed ||= message.kind === "resume" && message.cursor > 0;
    return hasResumed || message.kind !== "chunk" || message.from !== 4;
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

it.each([1, 7, 8].flatMap((version) => [0, 1, 5].map((emptied) => ({ version, emptied }))))(
  "copies every item although the replica missed some of the hottest: %o",
  ({ version, emptied }) => {
    const world = new World(1, { chunkBytes: 512 });
    let chunks = 0;
    // The replica sees the same when it has accepted this part of another scan.
    world.onSend = (_from, _to, message) => {
      if (message.kind === "chunk" && chunks++ === emptied) {
        Object.assign(message, { items: new ItemRun(0, new Uint8Array()) });
      }
      return true;
    };
    joinOver(world, noFaults, 300, version);
    expectConvergence(world);
    expect(chunks).toBeGreaterThan(emptied);
  },
);

// A repeated report lists the hottest items again, so the two chunks in flight are sent twice.
it.each([
  [0, 0],
  [120, 12],
  [300, 12],
])("with a delay of %i ms, sends %i items twice", (delayMs, repeated) => {
  const world = new World(1, { chunkBytes: 512, inSyncTimeoutMs: 5000 });
  let items = 0;
  world.onSend = (_from, _to, message) => {
    if (message.kind === "chunk" || message.kind === "changes") items += message.items.length;
    return true;
  };
  joinOver(world, { ...noFaults, delay: [delayMs, delayMs] }, 300);
  world.run(2000);
  expectConvergence(world);
  expect(items).toBe(300 + repeated);
});
