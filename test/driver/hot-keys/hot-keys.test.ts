// Hot key detection: thresholds, accuracy and duration.
import { describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { SpaceSaving } from "../../../src/base/space-saving.js";
import { instant } from "../../../src/base/time.js";
import { HotKeys } from "../../../src/driver/hot-keys/hot-keys.js";
import { KeySampler } from "../../../src/driver/hot-keys/key-sampler.js";
import { namespaceId } from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";

const namespace = {
  id: namespaceId(7),
  name: "pages",
  version: 1,
  generation: 1,
  config: defaultNamespaceConfig,
  shareBytes: 0,
  shareItems: 0,
};
const hotKey = utf8("viral");

/** A node that can serve 10,000 small requests per second, and its clock. */
function node() {
  let requestCount = 0;
  let now = 0;
  const hot = new HotKeys(() => {
    const busy = Math.min(1, requestCount / 10_000);
    requestCount = 0;
    return busy;
  });
  hot.tick(instant(0));
  const request = (key: Uint8Array, kind: "read" | "write" = "read", bytes = 10): void => {
    requestCount++;
    if (hot.sampler.shouldSample()) hot.sampler[kind](namespace, key, bytes);
  };
  const random = new Random(3);
  return {
    hot,
    request,
    /** Simulates one second with the given requests for the hot key and for random keys. */
    second(uses: { viral?: number; writes?: number; others?: number; near?: number }): void {
      const { viral: reads = 0, writes = 0, others = 0, near = 0 } = uses;
      for (let i = 0; i < Math.max(reads, writes, others); i++) {
        if (i < reads) request(hotKey);
        if (i < writes) request(hotKey, "write");
        if (i < others) request(utf8(`other ${random.between(0, 100_000)}`));
      }
      if (near > 0) hot.sampler.recordNearHits(namespace, hotKey, near);
      now += 1000;
      hot.tick(instant(now));
    },
    get hint() {
      return hot.hint(namespace, hotKey);
    },
  };
}

it("finds any item above the sketch's frequency threshold", () => {
  const sketch = new SpaceSaving(8);
  const counters = new Set<number>();
  const random = new Random(1);
  for (let i = 0; i < 20_000; i++) {
    const hash = i % 5 === 0 ? 42 : random.u32();
    const existing = sketch.find(hash);
    const counter = existing >= 0 ? existing : sketch.take(hash);
    sketch.add(counter, 1);
    counters.add(counter);
  }
  expect(sketch.find(42)).toBeGreaterThanOrEqual(0);
  expect(counters.size).toBe(8);
});

it("estimates each key's share from a small sample", () => {
  const sampler = new KeySampler();
  const requests = 400_000;
  let checks = 0;
  for (let i = 0; i < requests; i++) {
    if (!sampler.shouldSample()) continue;
    checks++;
    sampler.read(namespace, i % 4 === 0 ? hotKey : utf8(`${i}`), 0);
  }
  const { uses, cost } = sampler.drain();
  expect(checks).toBeLessThan(12_000);
  expect(cost / requests).toBeCloseTo(1, 1);
  const [costliest] = uses.toSorted((a, b) => b.cost - a.cost);
  expect(costliest?.key).toEqual(hotKey);
  expect((costliest?.reads ?? 0) / requests).toBeCloseTo(0.25, 1);
});

describe("a key", () => {
  it("is hot within two seconds of using a tenth of the node's capacity", () => {
    const { hot, second } = node();
    second({ others: 5000 });
    expect(hot.list).toEqual([]);
    second({ viral: 3000, others: 2000 });
    expect(hot.list).toMatchObject([{ namespace: "pages", key: hotKey, isKept: true }]);
    expect(hot.list[0]?.weight).toBeCloseTo(0.3, 1);
  });

  it("is not hot on a nearly idle node", () => {
    const { hot, second } = node();
    for (let i = 0; i < 5; i++) second({ viral: 500 });
    expect(hot.list).toEqual([]);
  });

  it("is not hot at twenty requests a second, whatever else keeps the node busy", () => {
    const hot = new HotKeys(() => 0.1);
    for (let second = 0; second < 5; second++) {
      for (let i = 0; i < 20; i++) hot.sampler.read(namespace, hotKey, 200);
      hot.tick(instant(second * 1000));
    }
    expect(hot.list).toEqual([]);
  });

  it("stays hot while near caches serve it, and for 30 s more", () => {
    const world = node();
    world.second({ viral: 5000 });
    for (let i = 0; i < 60; i++) world.second({ viral: 2, others: 500, near: 5000 });
    expect(world.hint).toEqual({ ms: 30_000, keep: true });
    expect(world.hot.list[0]).toMatchObject({ nearReads: 5000 });
    for (let i = 0; i < 29; i++) world.second({ others: 500 });
    expect(world.hint).toBeDefined();
    for (let i = 0; i < 2; i++) world.second({ others: 500 });
    expect(world.hint).toBeUndefined();
  });

  it("is not near-cached if it is written as often as it is read", () => {
    const world = node();
    world.second({ viral: 3000, writes: 3000 });
    expect(world.hint).toEqual({ ms: 30_000, keep: false });
    world.second({ viral: 6000, writes: 10 });
    expect(world.hint?.keep).toBe(true);
  });

  it("is not near-cached if the namespace forbids it", () => {
    const { hot, second } = node();
    second({ viral: 5000 });
    const config = { ...defaultNamespaceConfig, nearAllowed: false };
    expect(hot.hint({ ...namespace, config }, hotKey)?.keep).toBe(false);
    expect(hot.hint({ ...namespace, name: "other" }, hotKey)).toBeUndefined();
  });
});
