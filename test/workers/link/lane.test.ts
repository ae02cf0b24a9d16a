// What a lane delivers from a backlog, and how fast, in simulated time.
import { expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { instant } from "../../../src/base/time.js";
import { Lane, type LaneOptions } from "../../../src/core/changes/link/lane.js";
import type { Batch } from "../../../src/core/changes/link/name-set.js";

const [keyCount, keyBytes, roundTripMs, timeoutMs] = [30_000, 200, 280, 5000];

it.each([
  [100_000_000, 10_000],
  [200_000, 900],
])("at %i bytes a second, delivers %i keys a second without a timeout", (bandwidth, minRate) => {
  const lane = new Lane({ replicas: 0, isSelf: false });
  const names = Array.from({ length: keyCount }, (_, at) => `${at}`.padEnd(keyBytes, "x"));
  lane.add({ namespace: "pages", kind: "keys", soft: false, names }, instant(0));
  const responses: { readonly at: number; readonly batch: Batch }[] = [];
  const delivered = new Set<string>();
  let [now, busyUntil, deliveredAt, sent] = [0, 0, 0, 0];
  for (; lane.size > 0; now += 2) {
    for (const task of lane.ready(instant(now))) {
      if (task.kind !== "send") continue;
      sent += task.batch.names.length;
      busyUntil =
        Math.max(now, busyUntil) + (1000 * keyBytes * task.batch.names.length) / bandwidth;
      responses.push({ at: busyUntil + roundTripMs, batch: task.batch });
      expect(busyUntil + roundTripMs - now).toBeLessThan(timeoutMs / 2);
    }
    const due = responses.splice(0, responses.findLastIndex(({ at }) => at <= now) + 1);
    if (delivered.size < keyCount) deliveredAt = now;
    for (const { batch } of due) {
      lane.onSent(batch, true, instant(now));
      for (const name of batch.names) delivered.add(name);
    }
  }
  expect((1000 * keyCount) / deliveredAt).toBeGreaterThan(minRate);
  expect(sent).toBe(2 * keyCount);
});

// A target that is importing ignores flushes, so only the names remove its stale keys.
it.each(["whole", "gap"] as const)("delivers the keys around a pending %s flush", (kind) => {
  const lane = new Lane({ replicas: 0, isSelf: false });
  const scope = { namespace: "pages", soft: false };
  lane.add({ ...scope, kind: "keys", names: ["before"] }, instant(0));
  lane.add({ ...scope, kind, names: [] }, instant(0));
  lane.add({ ...scope, kind: "keys", names: ["after"] }, instant(0));
  const delivered: string[] = [];
  for (let now = 0; now < 100; now++) {
    for (const task of lane.ready(instant(now))) {
      if (task.kind !== "send") continue;
      delivered.push(...(task.batch.kind === kind ? ["flush"] : task.batch.names));
      lane.onSent(task.batch, true, instant(now));
    }
  }
  expect(delivered.toSorted()).toEqual(["after", "before", "flush"]);
});

/** Drives a lane by hand. Each batch has a namespace of its own, so that it is a request too. */
function driven(options: Partial<LaneOptions> = {}) {
  const lane = new Lane({ replicas: 0, isSelf: false, ...options });
  const inFlight = new Map<string, Batch>();
  const state = { now: 0, replayed: 0n };
  const step = (ms: number): string[] => {
    state.now += ms;
    const now = instant(state.now);
    return lane.ready(now).flatMap((task) => {
      if (task.kind === "position") lane.onPosition(1n, now);
      if (task.kind === "replayed") lane.onReplayed(0, state.replayed, now);
      if (task.kind !== "send") return [];
      inFlight.set(task.batch.namespace, task.batch);
      return task.batch.namespace;
    });
  };
  return {
    lane,
    state,
    step,
    add(namespace: string) {
      lane.add({ namespace, kind: "keys", soft: false, names: ["key"] }, instant(state.now));
    },
    end(namespace: string, isConfirmed = true) {
      lane.onSent(inFlight.get(namespace) as Batch, isConfirmed, instant(state.now));
    },
  };
}

it("sends each invalidation once while responses take their usual time", () => {
  const { lane, step, add, end } = driven();
  for (const name of ["a", "b", "c"]) {
    add(name);
    expect([...step(5), ...step(300)]).toEqual([name]);
    end(name);
  }
  expect([step(5), lane.confirmed]).toEqual([[], 3]);
});

it("retries a failed request, and sends it no third time", () => {
  const { lane, step, add, end } = driven();
  add("a");
  step(5);
  end("a", false);
  expect(step(100)).toEqual(["a"]);
  end("a");
  expect([step(5), step(5), lane.confirmed]).toEqual([[], [], 1]);
});

it("repeats a page only after the product that it has overtaken is confirmed", () => {
  const { lane, step, add, end } = driven();
  const names = ["other", "product", "page"];
  for (const name of names) add(name);
  step(5);
  end("page");
  step(400);
  end("other");
  expect([step(100), step(100)]).toEqual([[], []]);
  end("product");
  expect([...step(5), ...step(5)].toSorted()).toEqual(names.toSorted());
  expect(lane.confirmed).toBe(0);
  for (const name of names) end(name);
  expect(lane.confirmed).toBe(3);
});

it.each([
  [20, []],
  [500, ["page", "product"]],
])("after a replica releases invalidations %i ms apart, repeats %j", (apartMs, repeats) => {
  const { state, step, add, end } = driven({ replicas: 1, isSelf: true });
  add("product");
  step(5);
  step(apartMs);
  add("page");
  step(5);
  state.replayed = 1n;
  expect([...step(20), ...step(5)]).toEqual(["product", "page"]);
  end("page");
  end("product");
  expect([...step(5), ...step(5)].toSorted()).toEqual(repeats);
});

it("confirms the other shards while one shard's log cannot be read, and repeats them later", () => {
  const { lane, state, step, add, end } = driven();
  lane.onSourceLate(instant(0), instant(0));
  add("page");
  step(5);
  end("page");
  step(1100);
  expect(lane.confirmed).toBe(1);
  add("product");
  lane.onSourceLate(undefined, instant(state.now));
  expect(step(5)).toEqual(["product"]);
  end("product");
  expect([...step(5), ...step(5)].toSorted()).toEqual(["page", "product"]);
});

/**
 * Invalidates a key every 20 ms for 20 s, while some requests are late and some are lost.
 * Returns the longest lag, and when each key first and last reached the target.
 */
function stream(seed: number, lateShare: number, lostShare: number) {
  const lane = new Lane({ replicas: 0, isSelf: false });
  const random = new Random(seed);
  const keys: { first: number; last: number }[] = [];
  let responses: { at: number; batch: Batch; isLost: boolean }[] = [];
  let lagMs = 0;
  for (let now = 0; now < 20_000 || (lane.size > 0 && now < 40_000); now += 4) {
    const names = [`${now / 20}`];
    if (now % 20 === 0 && now < 20_000)
      lane.add({ namespace: "pages", kind: "keys", soft: false, names }, instant(now));
    for (const { batch, isLost } of responses.filter(({ at }) => at <= now)) {
      lane.onSent(batch, !isLost, instant(now));
      for (const key of isLost ? [] : batch.names.map(Number))
        keys[key] = { first: keys[key]?.first ?? now, last: now };
    }
    responses = responses.filter(({ at }) => at > now);
    for (const task of lane.ready(instant(now))) {
      if (task.kind !== "send") continue;
      const at = now + 80 + (random.chance(lateShare) ? 900 * random.float() : 0);
      responses.push({ at, batch: task.batch, isLost: random.chance(lostShare) });
    }
    lagMs = Math.max(lagMs, lane.lagMs(instant(now)));
  }
  return { lagMs, keys };
}

it.each([
  [0.02, 0],
  [0.3, 0],
  [0.9, 0],
  [0.3, 0.02],
])(
  "keeps confirming, and repairs the order, with %f of requests late and %f lost",
  (late, lost) => {
    for (let seed = 1; seed <= 5; seed++) {
      const { lagMs, keys } = stream(seed, late, lost);
      expect(lagMs).toBeLessThan(lost > 0 ? 8000 : 3500);
      expect(Object.keys(keys)).toHaveLength(1000);
      let productsAt = 0;
      for (const [at, page] of keys.slice(25).entries()) {
        productsAt = Math.max(productsAt, keys[at]?.first ?? 0);
        expect(page.last).toBeGreaterThanOrEqual(productsAt);
      }
    }
  },
);

it("repeats a page only after the retry of a product that fails later", () => {
  const { step, add, end } = driven();
  for (const name of ["other", "product", "page"]) add(name);
  step(5);
  end("page");
  step(400);
  end("other");
  step(5);
  add("later");
  step(5);
  end("product", false);
  // This ends the backoff, which would hold the repeats back too.
  end("later");
  expect([step(100), step(100), step(100)]).toEqual([["product"], [], []]);
  end("product");
  expect([...step(5), ...step(5)]).toContain("page");
});
