// When a logical replication stream counts as broken, in virtual time.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ChangeFeed } from "../../../../src/core/changes/change-feed.js";
import { parseSnapshot } from "../../../../src/core/changes/log-position.js";
import { FeedDriver, type FeedPorts } from "../../../../src/workers/origin/cdc/feed-driver.js";

beforeEach(() => {
  vi.useFakeTimers({
    toFake: [
      ...(["setTimeout", "clearTimeout", "setInterval", "clearInterval"] as const),
      ...(["setImmediate", "performance"] as const),
    ],
  });
});
afterEach(() => {
  vi.useRealTimers();
});

const createFeed = () => new ChangeFeed({ from: 1n, replicas: 0 });
const portsWith = (overrides: Partial<FeedPorts>): FeedPorts => ({
  snapshot: async () => parseSnapshot("100:100:"),
  replicas: 0,
  replayed: async () => 0n,
  invalidate: async () => undefined,
  countItems: async () => 0,
  confirm: () => undefined,
  ping: () => undefined,
  isServed: async () => true,
  pause: () => undefined,
  ...overrides,
});

it("keeps a silent stream open while the database is busy with it", async () => {
  let isServed = true;
  const driver = new FeedDriver(createFeed(), portsWith({ isServed: async () => isServed }));
  let failure: unknown;
  const running = driver.run().catch((error: unknown) => {
    failure = error;
  });
  const advanceSilently = async (ms: number) => {
    vi.advanceTimersByTime(ms);
    await vi.advanceTimersByTimeAsync(0);
  };
  for (let time = 0; time < 10; time++) await advanceSilently(25_000);
  expect(failure).toBeUndefined();
  isServed = false;
  await advanceSilently(25_000);
  await running;
  expect(failure).toMatchObject({ message: "the database dropped the replication stream" });
});

it("continues with other changes while some wait for a shard without a primary", async () => {
  const feed = createFeed();
  const receipts: (() => void)[] = [];
  const sent: string[] = [];
  const invalidate: FeedPorts["invalidate"] = (targets) => {
    for (const [, { keys }] of targets.entries()) sent.push(...keys);
    return sent.length < 4 ? new Promise((resolve) => receipts.push(resolve)) : Promise.resolve();
  };
  const driver = new FeedDriver(feed, portsWith({ invalidate }));
  const running = driver.run();
  for (let id = 1; id <= 5; id++) {
    feed.begin(id, BigInt(10 * id));
    feed.change("users", (to) => to.addKey("users", `${id}`));
    feed.commit(BigInt(10 * id + 1));
    driver.schedule();
    await vi.advanceTimersByTimeAsync(1000);
  }
  expect(sent).toEqual(["1", "2", "3", "4", "5"]);
  expect(feed.confirmed).toBe(1n);
  for (const receipt of receipts) receipt();
  await vi.advanceTimersByTimeAsync(0);
  expect(feed.confirmed).toBe(51n);
  driver.stop();
  await running;
});
