// The invalidations of the change feed and the positions that it confirms, without any database.
import { expect, it } from "vitest";
import { ChangeFeed } from "../../../src/core/changes/change-feed.js";
import {
  formatLsn,
  isVisibleIn,
  parseLsn,
  parseSnapshot,
} from "../../../src/core/changes/log-position.js";
import { Targets } from "../../../src/core/changes/targets.js";

const snapshotAt = (next: number, ...running: number[]) =>
  parseSnapshot(`${Math.min(next, ...running)}:${next}:${running.join(",")}`);

/** A feed with one committed transaction that changes these keys. */
function feedWith({ id = 7, keys = ["a"], end = 100n, replicas = 0 } = {}) {
  const feed = new ChangeFeed({ from: 10n, replicas });
  commit(feed, id, keys, end);
  return feed;
}

function commit(feed: ChangeFeed, id: number, keys: readonly string[], end: bigint): void {
  feed.begin(id, end - 1n);
  for (const key of keys) feed.change("users", (to) => to.addKey("users", key));
  feed.commit(end);
}

function keysOf(batch: ReturnType<ChangeFeed["take"]>): string[] {
  return [...(batch?.targets.entries() ?? [])].flatMap(([, { keys }]) => [...keys]);
}

it("invalidates a commit only once readers see it", () => {
  const feed = feedWith();
  expect(feed.take()).toBeUndefined();
  feed.onSnapshot(snapshotAt(9, 7));
  expect(feed.awaitsSnapshot).toBe(true);
  expect(feed.take()).toBeUndefined();
  feed.onSnapshot(snapshotAt(9));
  expect(keysOf(feed.take())).toEqual(["a"]);
  expect(feed.awaitsSnapshot).toBe(false);
});

it("confirms a position once all earlier invalidations are acknowledged", () => {
  const feed = feedWith();
  feed.onSnapshot(snapshotAt(8));
  const first = feed.take();
  commit(feed, 8, ["b"], 200n);
  feed.onSnapshot(snapshotAt(9));
  const second = feed.take();
  expect(feed.confirmed).toBe(10n);
  if (second) feed.acknowledge(second);
  expect(feed.confirmed).toBe(10n);
  if (first) feed.acknowledge(first);
  expect(feed.confirmed).toBe(200n);
  expect(feed.lag).toBe(0n);
});

it("invalidates a visible commit ahead of an invisible one, but confirms them in order", () => {
  const feed = feedWith();
  commit(feed, 8, ["b"], 200n);
  feed.onSnapshot(snapshotAt(9, 7));
  const batch = feed.take();
  expect(keysOf(batch)).toEqual(["b"]);
  if (batch) feed.acknowledge(batch);
  expect(feed.confirmed).toBe(10n);
});

it("confirms the received WAL position when nothing is pending", () => {
  const feed = new ChangeFeed({ from: 10n, replicas: 0 });
  feed.advanceTo(50n);
  expect(feed.confirmed).toBe(50n);
  feed.begin(7, 99n);
  feed.advanceTo(60n);
  feed.change("users", (to) => to.addKey("users", "a"));
  feed.commit(100n);
  feed.advanceTo(150n);
  expect(feed.confirmed).toBe(50n);
  feed.onSnapshot(snapshotAt(8));
  const batch = feed.take();
  if (batch) feed.acknowledge(batch);
  expect(feed.confirmed).toBe(150n);
});

it("invalidates a second time once the replicas have the change", () => {
  const feed = feedWith({ replicas: 1 });
  feed.onSnapshot(snapshotAt(8));
  const first = feed.take();
  if (first) feed.acknowledge(first);
  feed.advanceTo(300n);
  expect(feed.confirmed).toBe(10n);
  expect(feed.awaitedReplay(0)).toBe(100n);
  feed.onReplayed(0, 99n);
  expect(feed.take()).toBeUndefined();
  feed.onReplayed(0, 100n);
  const second = feed.take();
  expect(keysOf(second)).toEqual(["a"]);
  expect(feed.confirmed).toBe(10n);
  if (second) feed.acknowledge(second);
  expect(feed.confirmed).toBe(300n);
});

it("releases WAL despite a dead replica if no other worker can resume from it", () => {
  const feed = new ChangeFeed({ from: 10n, replicas: 1, hasSuccessors: false });
  commit(feed, 7, ["a"], 100n);
  feed.onSnapshot(snapshotAt(8));
  const first = feed.take();
  expect(feed.discardable).toBe(10n);
  if (first) feed.acknowledge(first);
  expect([feed.discardable, feed.confirmed]).toEqual([100n, 10n]);
  // The keys must still be invalidated for readers of the replica.
  feed.onReplayed(0, 100n);
  expect(keysOf(feed.take())).toEqual(["a"]);
});

it("applies backpressure to a large transaction until its changes are sent", () => {
  const feed = new ChangeFeed({ from: 0n, replicas: 0 });
  feed.begin(7, 99n);
  let at = 0;
  let sent = 0;
  const change = () => {
    const key = `${at++}`;
    feed.change("users", (to) => to.addKey("users", key));
  };
  change();
  feed.onSnapshot(snapshotAt(8));
  for (; at < 100_000; ) {
    while (!feed.isFull && at < 100_000) change();
    for (let batch = feed.take(); batch; batch = feed.take()) {
      expect(batch.targets.size).toBeLessThanOrEqual(4096);
      sent += batch.targets.size;
      feed.acknowledge(batch);
    }
  }
  feed.commit(100n);
  expect([sent, feed.confirmed]).toEqual([100_000, 100n]);
});

it("invalidates everything once if a transaction changes more rows than are cached", () => {
  const feed = new ChangeFeed({ from: 0n, replicas: 0 });
  const sent: string[] = [];
  const sendAll = () => {
    for (let batch = feed.take(); batch; batch = feed.take()) {
      for (const [name, { isWhole, keys }] of batch.targets.entries()) {
        sent.push(isWhole ? name : `${keys.size} of ${name}`);
      }
      feed.acknowledge(batch);
    }
  };
  feed.begin(7, 99n);
  const change = (namespace: string, count: number) => {
    for (let at = 0; at < count; at++)
      feed.change(namespace, (to) => to.addKey(namespace, `${at}`));
  };
  change("users", 4096);
  expect(feed.awaitedItems).toBe("users");
  feed.setItemCount("users", 5000);
  change("orders", 3);
  change("users", 903);
  expect(feed.isCovered("users")).toBe(false);
  change("users", 50_000);
  expect(feed.isCovered("users")).toBe(true);
  // Readers may load old rows until they see the transaction.
  sendAll();
  expect(sent).toEqual([]);
  feed.onSnapshot(snapshotAt(8));
  sendAll();
  change("users", 50_000);
  sendAll();
  expect(sent).toEqual(["users", "3 of orders"]);
  feed.commit(100n);
  expect(feed.confirmed).toBe(100n);
  expect(feed.isCovered("orders")).toBe(false);
  // The next transaction's rows are not among those that were invalidated.
  feed.begin(8, 199n);
  expect(feed.isCovered("users")).toBe(false);
});

it("invalidates a target once per transaction, however many rows map to it", () => {
  const feed = new ChangeFeed({ from: 0n, replicas: 0 });
  feed.begin(7, 99n);
  feed.change("users", (to) => to.addTag("users", "org:1"));
  feed.onSnapshot(snapshotAt(8));
  const first = feed.take();
  expect(first?.targets.size).toBe(1);
  for (let row = 0; row < 10_000; row++) {
    feed.change("users", (to) => to.addTag("users", "org:1"));
  }
  expect([feed.take(), feed.awaitedItems]).toEqual([undefined, undefined]);
  feed.change("users", (to) => to.addNamespace("users"));
  const second = feed.take();
  expect([...(second?.targets.entries() ?? [])]).toMatchObject([["users", { isWhole: true }]]);
  feed.commit(100n);
  for (const batch of [first, second]) if (batch) feed.acknowledge(batch);
  expect(feed.confirmed).toBe(100n);
});

it("includes unsent keys in a whole-namespace invalidation", () => {
  const feed = new ChangeFeed({ from: 0n, replicas: 0 });
  feed.begin(7, 99n);
  feed.onSnapshot(snapshotAt(8));
  for (let at = 0; at < 9000; at++) {
    feed.change("users", (to) => to.addKey("users", `${at}`));
    feed.setItemCount("users", 9000);
  }
  feed.commit(100n);
  for (let batch = feed.take(); batch; batch = feed.take()) {
    expect([...batch.targets.entries()]).toMatchObject([["users", { isWhole: true }]]);
    expect(feed.confirmed).toBe(0n);
    feed.acknowledge(batch);
  }
  expect(feed.confirmed).toBe(100n);
});

it("tracks 64-bit transaction ids across 32-bit wraparound", () => {
  const epoch = 3n << 32n;
  const snapshot = parseSnapshot(`${epoch - 5n}:${epoch + 10n}:${epoch - 2n},${epoch + 4n}`);
  const last = 2 ** 32;
  expect(
    [last - 6, last - 2, last - 1, 3, 4, 9, 10].map((id) => isVisibleIn(snapshot, id)),
  ).toEqual([true, false, true, true, false, true, false]);
});

it("parses and formats LSNs like PostgreSQL", () => {
  expect(parseLsn("16/B374D848")).toBe(0x16_b374_d848n);
  expect(formatLsn(0x16_0000_00ffn)).toBe("16/FF");
});

it.each([2, 5000, 30_000, 100_001])("repeats the %i keys that precede a query's tag", (count) => {
  const feed = new ChangeFeed({ from: 10n, replicas: 0 });
  const drain = () => {
    const all = new Targets();
    for (let batch = feed.take(); batch !== undefined; batch = feed.take()) {
      expect(feed.confirmed).toBe(10n);
      all.addAll(batch.targets);
      feed.acknowledge(batch);
    }
    const users = new Map(all.entries()).get("users");
    return users?.isWhole ? "all" : users?.keys.size;
  };
  feed.begin(7, 99n);
  feed.onSnapshot(snapshotAt(9));
  for (let key = 0; key < count; key++) feed.change("users", (to) => to.addKey("users", `${key}`));
  expect(drain()).toBe(count);
  feed.change("queries", (to) => to.addTag("queries", "teams"), true);
  feed.change("users", (to) => to.addKey("users", "later"));
  drain();
  feed.commit(100n);
  expect(drain()).toBe(count > 100_000 ? "all" : count);
  expect(feed.confirmed).toBe(100n);
});
