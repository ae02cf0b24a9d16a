// How fast clients load while they cannot reach the cache.
import { expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { OriginRateLimiter } from "../../../src/sdk/load/origin-rate-limiter.js";

it("sums the nodes' reports and expires old ones", () => {
  const limiter = new OriginRateLimiter(() => 0.5);
  expect([limiter.perSecond, limiter.take(0, 0)]).toEqual([undefined, 0]);
  limiter.setRate("n1", 2, 0);
  limiter.setRate("n2", 3, 10_000);
  limiter.setRate("n1", 4, 10_000);
  expect(limiter.perSecond).toBe(7);
  limiter.setRate("n2", 1, 80_000);
  expect(limiter.perSecond).toBe(1);
  limiter.setRate("n2", 0, 80_000);
  expect(limiter.perSecond).toBeUndefined();
});

it("spreads the loads of many clients over time, from the first moment on", () => {
  const random = new Random(7);
  const loads: number[] = [];
  for (let client = 0; client < 1000; client++) {
    const limiter = new OriginRateLimiter(() => random.float());
    limiter.setRate("n1", 0.3, 0);
    for (let at = limiter.take(0, 10_000); at !== undefined; at = limiter.take(0, 10_000))
      loads.push(at);
  }
  for (let second = 0; second < 10; second++) {
    const started = loads.filter((at) => Math.floor(at / 1000) === second).length;
    expect(started).toBeGreaterThan(200);
    expect(started).toBeLessThan(400);
  }
});

it("refuses a load that would start too late, and leaves its slot to others", () => {
  const limiter = new OriginRateLimiter(() => 0.5);
  limiter.setRate("n1", 1, 0);
  expect([limiter.take(0, 600), limiter.take(0, 600), limiter.take(0, 2000)]).toEqual([
    500,
    undefined,
    1500,
  ]);
});
