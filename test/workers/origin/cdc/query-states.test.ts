// The worker's decisions for query caching: which tables it pauses, when near caches count as up to
// date, and when it publishes a heartbeat.

import { expect, it, onTestFinished, vi } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { parseLsn } from "../../../../src/core/changes/log-position.js";
import { CacheError } from "../../../../src/model/cache-error.js";
import type { SetOptions } from "../../../../src/sdk/index.js";
import {
  type Heartbeat,
  heartbeatKey,
  type Watermark,
} from "../../../../src/sdk/query-contract.js";
import { NearConfirmation } from "../../../../src/workers/origin/cdc/near-confirmation.js";
import { afterQueries } from "../../../../src/workers/origin/cdc/queries-first.js";
import {
  QueryHeartbeat,
  type QueryHeartbeatDeps,
} from "../../../../src/workers/origin/cdc/query-heartbeat.js";
import { QueryWatermark } from "../../../../src/workers/origin/cdc/query-watermark.js";
import { UnreadTables } from "../../../../src/workers/origin/cdc/unread-tables.js";
import { eventually } from "../../../eventually.js";

it("never skips a change while a reader may use results from before it", () => {
  const random = new Random(1);
  const tables = new UnreadTables(3000);
  const last = { active: 0, skip: -3000, generation: -1 };
  let [hasReaders, isBusy] = [true, true];
  for (let now = 0; now < 2_000_000; now += 1000) {
    if (random.float() < 0.2) hasReaders = !hasReaders;
    if (random.float() < 0.05) isBusy = !isBusy;
    const sent = Array.from({ length: isBusy ? 20 : 1 }, () => tables.recordChange("t"));
    if (sent.includes(false)) {
      expect(now - last.active).toBeGreaterThan(3000);
      last.skip = now;
    }
    if (tables.stateOf("t") === "active") {
      expect(now - last.skip).toBeGreaterThanOrEqual(3000);
      expect(tables.generationOf("t") > last.generation).toBe(now === 0 || last.skip > last.active);
      last.generation = tables.generationOf("t");
      last.active = now;
    }
    tables.updateStates(new Set(hasReaders ? [] : tables.candidates()), now);
  }
  expect(last.generation).toBeGreaterThan(20);
});

it("never shows a lower watermark, even after evictions and late writes", async () => {
  const random = new Random(1);
  const store: { item?: { value: Partial<Watermark>; version: number } | undefined } = {};
  const late: (() => unknown)[] = [];
  let [version, visible] = [0, 0];
  const set = async (_key: unknown, value: unknown, { ifVersion }: SetOptions = {}) => {
    const apply = () => {
      const stored = ifVersion === undefined || ifVersion === store.item?.version;
      if (stored) store.item = { value: value as Watermark, version: ++version };
      return { stored, version, achieved: 1 };
    };
    if (random.chance(0.8)) return apply();
    late.push(apply);
    throw new CacheError("DEADLINE_EXCEEDED", "timed out");
  };
  const remove = async () => {
    store.item = undefined;
  };
  const { signal } = new AbortController();
  const watermark = new QueryWatermark({
    items: { store: set },
    key: "k",
    epoch: "e",
    isNeeded: () => random.chance(0.8),
    remove,
    signal,
  });
  for (let position = 1n; position < 1000n; position++) {
    if (random.chance(0.5)) void watermark.renew();
    await watermark.raise(position);
    if (random.chance(0.1)) await remove();
    if (random.chance(0.3)) late.shift()?.();
    const published = store.item?.value.position;
    if (published === undefined) continue;
    expect(parseLsn(published)).toBe(position);
    visible++;
  }
  expect(visible).toBeGreaterThan(250);
});

function nearCaches(fenced: readonly string[]) {
  const requests: { resolve(value?: unknown): void; reject(error: unknown): void }[] = [];
  const confirmed: bigint[] = [];
  const near = new NearConfirmation({
    invalidate: () => new Promise((resolve, reject) => void requests.push({ resolve, reject })),
    fencedNodes: () => fenced,
    onConfirmed: (position) => confirmed.push(position),
    signal: new AbortController().signal,
  });
  const request = async (at: number) => {
    await eventually(() => expect(requests).toHaveLength(at + 1));
    return requests[at];
  };
  return { near, request, confirmed };
}

it("continues invalidating while a near cache is frozen, but confirms nothing to writers", async () => {
  const { near, request, confirmed } = nearCaches([]);
  near.onInvalidated(1n);
  (await request(0))?.resolve();
  await eventually(() => expect(confirmed).toEqual([1n]));
  const inSync = vi.fn(async () => undefined);
  for (const position of [2n, 3n]) {
    await near.send(["tag"], inSync);
    near.onInvalidated(position);
  }
  expect(inSync).toHaveBeenCalledTimes(2);
  (await request(1))?.resolve();
  const barrier = await request(2);
  expect(confirmed).toEqual([1n]);
  barrier?.resolve();
  await eventually(() => expect(confirmed).toEqual([1n, 3n]));
});

it.each([
  [10, 0],
  [5000, 1],
])("invalidates mapped items after queries that take %i ms", async (ms, early) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const sendMapped = vi.fn(async () => undefined);
  void afterQueries(new Promise((resolve) => setTimeout(resolve, ms)), sendMapped);
  await vi.advanceTimersByTimeAsync(ms - 1);
  expect(sendMapped).toHaveBeenCalledTimes(early);
  await vi.advanceTimersByTimeAsync(1);
  expect(sendMapped).toHaveBeenCalledTimes(early + 1);
});

it.each([true, false])("waits briefly for near caches (frozen: %s)", async (isFrozen) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { near, request } = nearCaches([]);
  await near.send(["tag"], async () => undefined);
  const onApplied = vi.fn();
  void near.awaitApplied().then(onApplied);
  await vi.advanceTimersByTimeAsync(100);
  expect(onApplied).not.toHaveBeenCalled();
  if (!isFrozen) (await request(0))?.resolve();
  await vi.advanceTimersByTimeAsync(isFrozen ? 100 : 0);
  expect(onApplied).toHaveBeenCalled();
});

it("combines invalidations, and confirms only what near caches have applied", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const random = new Random(1);
  const [logged, applied, sent] = [new Set<string>(), new Set<string>(), new Set<number>()];
  const seen = { requests: 0, confirmed: 0, early: 0, invalidated: 0 };
  const near = new NearConfirmation({
    async invalidate(tags) {
      const covered = [...logged, ...tags];
      const ms = ++seen.requests % 60 === 0 ? 250 : 20 * random.float();
      await new Promise((resolve) => setTimeout(resolve, ms));
      for (const tag of covered) applied.add(tag);
    },
    fencedNodes: () => [],
    onConfirmed(position) {
      while (seen.confirmed < position) if (!applied.has(`${++seen.confirmed}`)) seen.early++;
    },
    signal: new AbortController().signal,
  });
  const changes = 1000;
  for (let at = 1; at <= changes; at++) {
    const sendInSync = async () => void logged.add(`${at}`);
    void near.send([`${at}`], sendInSync).then(() => {
      sent.add(at);
      while (sent.has(seen.invalidated + 1)) seen.invalidated++;
      near.onInvalidated(BigInt(seen.invalidated));
    });
    await vi.advanceTimersByTimeAsync(2);
  }
  await vi.advanceTimersByTimeAsync(1000);
  expect(seen).toMatchObject({ confirmed: changes, early: 0 });
  // Only those behind the slow requests take the ordinary path.
  expect(logged.size).toBeGreaterThan(100);
  expect(seen.requests + logged.size).toBeLessThan(changes / 2);
});

it("waits for near caches, but not for fenced nodes", async () => {
  const { near, request, confirmed } = nearCaches(["far"]);
  near.onInvalidated(1n);
  for (const [at, missing] of [["far", "client"], [], ["far"]].entries()) {
    const details = { kind: "answered", unreached: [{ missing }] };
    (await request(at))?.reject(new CacheError("INDETERMINATE", "unconfirmed", { details }));
    expect(confirmed).toEqual([]);
  }
  await eventually(() => expect(confirmed).toEqual([1n]));
});

it("publishes no heartbeat while it is behind, and then one for writers first", async () => {
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const stored: (Heartbeat & { readonly ttl: number })[] = [];
  const set = async (key: string, value: Heartbeat, { ifPresent = false, ttl = "" }) => {
    const isStored = key === heartbeatKey("db") && (!ifPresent || stored.length > 0);
    if (isStored) stored.push({ ...value, ttl: Number.parseInt(ttl, 10) });
    return { stored: isStored };
  };
  const invalidated = vi.fn(() => 4n);
  void new QueryHeartbeat({
    ...{ databaseId: "db", maxStalenessMs: 60_000, signal: abort.signal, invalidated },
    ...{ database: { rows: async () => [{ at: "0/5" }] }, items: { store: set } },
    ...{ board: () => ({ id: "board" }), onError: () => undefined },
  } as unknown as QueryHeartbeatDeps).run();
  await eventually(() => expect(invalidated.mock.calls.length).toBeGreaterThan(5));
  expect(stored).toEqual([]);
  invalidated.mockReturnValue(5n);
  await eventually(() =>
    expect(stored.slice(0, 2)).toMatchObject([{ board: null }, { board: "board" }]),
  );
  // The lag counts against the bound.
  expect(stored[0]?.ttl).toBeLessThan(60_000 - 20);
});
