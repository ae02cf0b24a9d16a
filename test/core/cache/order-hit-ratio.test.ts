// Hit ratios: each policy against its reference implementation, the default against the best
// policy, and the optimum against an exhaustive search.
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { AdaptiveOrder } from "../../../src/core/cache/eviction/adaptive-order.js";
import { ShadowCaches } from "../../../src/core/cache/eviction/shadow-caches.js";
import { backAndForth, loop } from "../../support/traces/draws.js";
import { familyTrace } from "../../support/traces/families.js";
import { optimalHits } from "../../support/traces/optimum.js";
import { ItemArrays, OrderCache } from "../../support/traces/order-cache.js";
import { mixedSizes, type PolicyName, sharded, simulate } from "../../support/traces/simulate.js";
import { readTrace, type Trace, traceOf } from "../../support/traces/trace.js";

function ratio(trace: Trace, policy: PolicyName, percent: number): number {
  const capacity = Math.round((trace.distinct * percent) / 100);
  return simulate(trace, policy, capacity, undefined).hits / trace.requests.length;
}

function family(name: string): Trace {
  const trace = familyTrace(name);
  if (trace === undefined) throw new Error(`no family ${name}`);
  return trace;
}

/** The hit count of the default policy when it adapts using `trials`. */
function run(trace: Trace, trials: ShadowCaches, capacity: number): number {
  const items = new ItemArrays(trace.distinct, undefined);
  const order = new AdaptiveOrder(items, trials);
  const cache = new OrderCache(order, items, trace.distinct, capacity);
  return trace.requests.reduce((hits, key) => hits + (cache.request(key) ? 1 : 0), 0);
}

/** The optimal hit count, found by exhaustive search. */
function bruteForceHits(requests: readonly number[], capacity: number): number {
  const best = (at: number, held: readonly number[]): number => {
    const key = requests[at];
    if (key === undefined) return 0;
    if (held.includes(key)) return 1 + best(at + 1, held);
    if (held.length < capacity) return best(at + 1, [...held, key]);
    const choices = held.map((victim) => [...held.filter((one) => one !== victim), key]);
    return Math.max(...choices.map((choice) => best(at + 1, choice)));
  };
  return best(0, []);
}

describe("the optimum", () => {
  it("matches an exhaustive search", () => {
    const random = new Random(1);
    for (let round = 0; round < 200; round++) {
      const requests = Array.from({ length: 12 }, () => random.between(0, 4));
      const trace = traceOf("short", requests, ["a", "b", "c", "d", "e"]);
      expect(optimalHits(trace, 2)).toBe(bruteForceHits(requests, 2));
    }
  });
});

describe("s3fifo", () => {
  it.each(["zipf-1.0", "scans-and-zipf", "bursts"])(
    "matches the published algorithm's hit ratio on %s",
    (name) => {
      const trace = family(name);
      const paper = ratio(trace, "ref-s3fifo", 5);
      expect(ratio(trace, "s3fifo", 5)).toBeGreaterThan(paper - 0.01);
    },
  );
});

describe("tinylfu", () => {
  it("widens its window where requests come in bursts", () => {
    const trace = family("recency-weak");
    expect(ratio(trace, "tinylfu", 5)).toBeGreaterThan(ratio(trace, "ref-tinylfu", 5) + 0.1);
  });
});

describe("the default policy", () => {
  const baselines = ["lru", "ref-arc", "ref-s3fifo", "ref-tinylfu"] as const;

  it.each([
    "zipf-0.8",
    "loop",
    "loop-and-zipf",
    "one-hit-wonders",
    "drift-slow",
    "recency-weak",
    "ten-times-middle",
    "phases-short",
    "two-passes",
    "sessions",
  ])("is within a point of the best policy on %s", (name) => {
    const trace = family(name);
    const best = Math.max(...baselines.map((baseline) => ratio(trace, baseline, 5)));
    expect(ratio(trace, "adaptive", 5)).toBeGreaterThan(best - 0.01);
  });

  it("is near the best policy for thousands of items with decaying popularity", () => {
    const trace = family("tokens");
    const capacity = 7000;
    const hits = (policy: PolicyName) => simulate(trace, policy, capacity, undefined).hits;
    const best = Math.max(...baselines.map(hits));
    expect(hits("adaptive")).toBeGreaterThan(best - 0.02 * trace.requests.length);
  });

  it.each([2, 3, 5])(
    "is within a point of the best where two loops alternate, at %i %%",
    (percent) => {
      // Each rule retains different keys, so switching rules loses those that the previous rule
      // kept.
      const short = Array.from({ length: 300 }, (_, key) => key);
      const long = Array.from({ length: 3000 }, (_, key) => 300 + key);
      const rounds = Array.from({ length: 30 }, (_, round) => [
        ...short,
        ...(round % 3 === 0 ? long : []),
        ...short,
      ]);
      const names = [...short, ...long].map(String);
      const trace = traceOf("two loops", rounds.flat(), names);
      const best = Math.max(...baselines.map((baseline) => ratio(trace, baseline, percent)));
      expect(ratio(trace, "adaptive", percent)).toBeGreaterThan(best - 0.01);
    },
  );

  it.each([
    ["in turn", loop(0, 1011), 1011, 100, [10, 20, 50]],
    ["back and forth", backAndForth(750), 750, 12, [50]],
  ] as const)("is near the best policy where keys come %s", (name, draw, keys, times, at) => {
    const requests = Array.from({ length: keys * times }, draw);
    const names = Array.from({ length: keys }, (_, key) => `${key}`);
    const trace = traceOf(name, requests, names);
    for (const percent of at) {
      const best = Math.max(...baselines.map((baseline) => ratio(trace, baseline, percent)));
      // In a loop, the 4% of the memory that new items are guaranteed yield no hits.
      expect(ratio(trace, "adaptive", percent)).toBeGreaterThan(0.96 * best - 0.01);
    }
  });

  it("is near the best policy where shards are small", () => {
    const trace = family("zipf-0.8");
    const hits = (policy: PolicyName) =>
      sharded(trace, 16, undefined).reduce(
        (sum, [part]) => sum + simulate(part, policy, 60, undefined).hits,
        0,
      );
    const best = Math.max(hits("lru"), hits("ref-s3fifo"), hits("ref-tinylfu"));
    expect(hits("adaptive")).toBeGreaterThan(best - 0.015 * trace.requests.length);
  });

  it("counts bytes where items differ in size", () => {
    const trace = family("zipf-0.8");
    const sizes = mixedSizes(trace);
    const budget = Math.round(sizes.reduce((sum, size) => sum + size, 0) / 20);
    const { hits, hitBytes, bytes } = simulate(trace, "adaptive", budget, sizes);
    expect(hitBytes / bytes).toBeLessThan(hits / trace.requests.length + 0.05);
    expect(hits).toBeGreaterThan(simulate(trace, "lru", budget, sizes).hits);
  });

  it("keeps its hit ratio after failover to a replica with cold shadow caches", () => {
    const trace = family("zipf-0.8");
    const half = trace.requests.length / 2;
    const empty = () => {
      const items = new ItemArrays(trace.distinct, undefined);
      return new OrderCache(
        new AdaptiveOrder(items, new ShadowCaches()),
        items,
        trace.distinct,
        500,
      );
    };
    const [old, successor] = [empty(), empty()];
    for (const key of trace.requests.slice(0, half)) old.request(key);
    successor.copy(old);
    const next = trace.requests.slice(half, half + 20_000);
    const hits = (cache: OrderCache) => next.filter((key) => cache.request(key)).length;
    expect(hits(successor)).toBeGreaterThan(hits(old) - 0.01 * next.length);
  });

  it("adapts after a large cache shrinks", () => {
    const trace = family("recency-weak");
    const trials = new ShadowCaches();
    run(family("uniform"), trials, 20_000);
    const fresh = run(trace, new ShadowCaches(), 200);
    expect(run(trace, trials, 200)).toBeGreaterThan(fresh - 0.01 * trace.requests.length);
  });

  const traces = new URL("../../../../shared/traces/", import.meta.url);
  const files = ["cache2k-web12", "lirs-multi3", "lirs-2_pools", "lirs-sprite"];
  it.runIf(existsSync(traces)).each(files)("is within a point of the best on %s", async (name) => {
    const trace = await readTrace(fileURLToPath(new URL(`${name}.txt.gz`, traces)));
    for (const percent of [5, 10]) {
      const best = Math.max(...baselines.map((baseline) => ratio(trace, baseline, percent)));
      expect(ratio(trace, "adaptive", percent)).toBeGreaterThan(best - 0.01);
    }
  });
});
