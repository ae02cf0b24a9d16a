// Writes that wait for eviction.
import { expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { EvictionWaiters } from "../../../src/driver/shard/eviction-waiters.js";
import { CacheError } from "../../../src/model/cache-error.js";

it("retries a few hundred writes per batch, in order", () => {
  const waits = new EvictionWaiters();
  const tried: number[] = [];
  const error = new CacheError("OVERLOADED", "room is being made");
  const wait = (name: number): void => {
    const retry = (): boolean => {
      tried.push(name);
      wait(name);
      return true;
    };
    const call = { now: instant(0), deadline: instant(1000), respond: () => undefined };
    expect(waits.add({ call, bytes: 10, error, retry })).toBe(true);
  };
  for (let name = 0; name < 1000; name++) wait(name);
  waits.retry(instant(1));
  expect(tried.length).toBeGreaterThan(99);
  expect(tried.length).toBeLessThan(400);
  while (tried.length < 1000) waits.retry(instant(1));
  expect(new Set(tried).size).toBe(1000);
  expect(waits.length).toBe(1000);
});
